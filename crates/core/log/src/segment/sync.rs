//! Making a segment durable.

use std::io;
use std::sync::Arc;

use super::{Segment, State};
use crate::disk::DiskFile;
use crate::error::LogError;
use crate::log::SyncKind;
use crate::names::FileKind;

/// Whatever the disk calls it, a failed sync is not one of the failures that pass.
pub(crate) fn for_good(error: io::Error) -> io::Error {
    io::Error::other(error.to_string())
}

impl Segment {
    /// Syncs its batches, for a checkpoint its indexes too, without its lock. Files that were not open are not left open:
    /// a start behind a kill may have more segments to sync than a process may have files. One that has left the log
    /// needs no sync.
    ///
    /// # Errors
    /// The disk's; also when its `.log` is not to be found under its name any more: what is synced of a file without a name
    /// is gone with the process.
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
        files.iter().try_for_each(|file| file.sync_data().map_err(for_good))?;
        files.first().map_or(Ok(()), |file| self.check_name(&**file))
    }

    /// The `.log` file, which is not left open for this.
    pub(crate) fn batches_file(&self) -> Result<Arc<dyn DiskFile>, LogError> {
        let mut state = self.lock();
        let was_open = state.log.is_some();
        let file = self.log_file(&mut state)?;
        state.keep_open(was_open);
        Ok(file)
    }

    /// Whether the `.log` file is where it belongs. Names that the log itself changes change under the segment's lock, or
    /// behind its retirement.
    fn check_name(&self, file: &dyn DiskFile) -> io::Result<()> {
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
    /// Gives the `.log` file back that was opened for a moment.
    pub(super) fn keep_open(&mut self, was_open: bool) {
        if !was_open {
            self.log = None;
        }
    }
}
