//! Whether a file may still grow. A stalled upload looks like a file whose last line has no line break.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;

use super::Settings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Upload {
    /// Only lines with a line break are read.
    Active,
    /// The file was not modified recently. A last line without a line break is read if its syntax proves that it is complete.
    Idle,
    /// The file is complete, so its last line needs no line break.
    Finished,
}

impl Upload {
    pub fn of(metadata: &Metadata, settings: &Settings) -> io::Result<Self> {
        // A time in the future comes from another machine's clock.
        let age = metadata.modified()?.elapsed().unwrap_or_else(|future| future.duration());
        // A write sets both ctime and mtime. A later ctime indicates a finished upload: a rename, or restoring the mode or mtime after
        // a copy.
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
