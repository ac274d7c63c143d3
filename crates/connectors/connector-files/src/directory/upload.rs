//! Decides whether an input file is still being uploaded. This determines whether a last line
//! without a line break is read, since it may be incomplete.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;

use super::Settings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Upload {
    /// The file may still be growing, so only lines that end in a line break are read.
    Active,
    /// The file was not modified recently. A last line without a line break is read if its syntax
    /// proves that it is complete.
    Idle,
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
        Ok(if age < *settings.minimum_age {
            Self::Active
        } else if is_finalized || age >= **settings.upload_timeout.or_alias(&settings.minimum_age) {
            Self::Finished
        } else {
            Self::Idle
        })
    }
}
