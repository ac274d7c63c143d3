//! A marker file which states that a log directory's checkpoint of log start offsets is exact.
//!
//! A broker checkpoints a log start offset before it deletes the segments below it. A segment that
//! is missing above that offset is therefore lost, and must not move the log start offset. Apache
//! Kafka deletes segments first, and so does a broker whose disk has no space for the checkpoint.
//! Their logs start at their first segment instead.
//!
//! The file has the number of the broker's start (`replicas/rollback.rs`), so any other program
//! that registers as this broker makes it invalid. A failed checkpoint removes it, which needs no
//! space.

use std::io;

use headwater_log::LogError;
use headwater_log::disk::{Disk, read_whole, replace_whole};

use crate::run::Run;

const FILE: &str = ".headwater_starts";
const MAX_BYTES: u64 = 64;

/// Whether the marker exists and was written in `run`.
pub(crate) fn are_marked(disk: &dyn Disk, run: Run) -> bool {
    read_whole(disk, FILE, MAX_BYTES).is_ok_and(|found| found == Some(run.encode()))
}

pub(crate) fn mark(disk: &dyn Disk, run: Run) -> Result<(), LogError> {
    if are_marked(disk, run) {
        return Ok(());
    }
    replace_whole(disk, FILE, &run.encode()).map_err(failed)
}

pub(crate) fn unmark(disk: &dyn Disk) -> Result<(), LogError> {
    match disk.remove_file(FILE) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| disk.sync_dir("")).map_err(failed),
    }
}

fn failed(source: io::Error) -> LogError {
    LogError::Io { path: FILE.to_owned(), source }
}
