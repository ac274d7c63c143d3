//! Decides whether an input file is still being uploaded. This determines whether a last line
//! without a line break is read, since it may be incomplete.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use super::Settings;

/// The time without a write after which a line that waits for its line break is reported.
const STALL_TIME: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Upload {
    /// The file may still be growing, so only lines that end in a line break are read.
    Active,
    /// The file was not modified recently. A last line without a line break is read if its syntax
    /// proves that it is complete.
    Idle,
    /// Like `Idle`, but for long, and no timeout will end the wait.
    Stalled,
    /// The file is complete, so its last line needs no line break.
    Finished,
}

impl Upload {
    pub fn of(metadata: &Metadata, settings: &Settings) -> io::Result<Self> {
        // Use the absolute difference as the file's age, because another machine's clock can set a
        // modification time in the future.
        let age = metadata.modified()?.elapsed().unwrap_or_else(|future| future.duration());
        // A write sets both ctime and mtime. A later ctime indicates a finished upload: a rename,
        // or restoring the mode or mtime after a copy.
        let is_finalized =
            (metadata.ctime(), metadata.ctime_nsec()) > (metadata.mtime(), metadata.mtime_nsec());
        let minimum_age = &settings.minimum_age;
        let timeout = settings.upload_timeout.or(minimum_age.is_set.then_some(minimum_age.value));

        Ok(if age < minimum_age.value {
            Self::Active
        } else if is_finalized || timeout.is_some_and(|timeout| age >= timeout) {
            Self::Finished
        } else if timeout.is_none() && age >= STALL_TIME {
            Self::Stalled
        } else {
            Self::Idle
        })
    }
}
