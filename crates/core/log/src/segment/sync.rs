//! Making a segment durable.

use std::io;
use std::sync::Arc;

use super::{Segment, State};
use crate::disk::DiskFile;
use crate::error::LogError;
use crate::names::FileKind;

/// Which of a log's files an fsync covers: only the records, or also the indexes, producer
/// snapshots and leader epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncKind {
    /// Syncs only the records.
    Data,
    /// Syncs records, indexes, producer snapshots and leader epochs.
    Checkpoint,
}

/// Drops the error's kind and code, so that a failed sync is never classified as transient.
pub(crate) fn into_permanent(error: io::Error) -> io::Error {
    io::Error::other(error.to_string())
}

impl Segment {
    /// Syncs the segment's `.log` file, and for a checkpoint also its indexes, without holding its
    /// lock. A file that had to be opened for the sync is closed afterwards, because after a crash
    /// there may be more segments to sync than the open file limit allows. Does nothing if the
    /// segment was removed from the log.
    ///
    /// # Errors
    /// I/O errors. Also fails if the `.log` no longer exists under its name: an unlinked file's
    /// data is lost when the process exits, even if it was synced.
    pub(crate) fn sync(&self, kind: SyncKind) -> io::Result<()> {
        let files = match kind {
            SyncKind::Data => self.batches_file().map(|file| vec![file]),
            SyncKind::Checkpoint => self.files(),
        };
        let files = match files {
            Ok(files) => files,
            Err(LogError::Replaced(_)) => return Ok(()),
            Err(error) => return Err(error.into_io()),
        };
        files.iter().try_for_each(|file| file.sync_data().map_err(into_permanent))?;
        files.first().map_or(Ok(()), |file| self.check_name(&**file))
    }

    /// Returns a handle to the segment's `.log` file. If the file was closed, it is opened for the
    /// caller only, and the segment does not cache the handle.
    pub(crate) fn batches_file(&self) -> Result<Arc<dyn DiskFile>, LogError> {
        let mut state = self.lock();
        let was_open = state.log.is_some();
        let file = self.log_file(&mut state)?;
        state.keep_open(was_open);
        Ok(file)
    }

    /// Checks that no other program has removed, renamed or replaced the segment's open `.log`
    /// file. The log's own renames cannot race with this: they hold the segment's lock, or happen
    /// after the segment has left the log.
    pub(crate) fn check_name(&self, file: &dyn DiskFile) -> io::Result<()> {
        let state = self.lock();
        let path = self.path(FileKind::Log);
        if state.retired || self.disk.leads_to(&path, file)? {
            return Ok(());
        }
        let words = format!("{path}: the file was removed, renamed or replaced by another program");
        Err(io::Error::new(io::ErrorKind::NotFound, words))
    }
}

impl State {
    /// Closes the `.log` file unless `was_open`, so that a temporary access does not leave a file
    /// descriptor open.
    pub(super) fn keep_open(&mut self, was_open: bool) {
        if !was_open {
            self.log = None;
        }
    }
}
