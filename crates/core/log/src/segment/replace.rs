//! Segment replacement: renaming the new segment and retiring the old ones.

use std::io;
use std::sync::atomic::Ordering;

use super::{Segment, State};
use crate::disk::ReadMode;
use crate::error::LogError;
use crate::names::{FileKind, Stage, file_name, stage_suffix};

impl Segment {
    /// Renames the segment's files so that they have the suffix for `stage`, such as `.swap`. The
    /// `.log` file is renamed last. Readers are blocked meanwhile.
    pub(crate) fn rename(&self, stage: Stage) -> Result<(), LogError> {
        let mut state = self.lock();
        self.flush_indexes(&mut state)?;
        for kind in
            [FileKind::TransactionIndex, FileKind::TimeIndex, FileKind::Index, FileKind::Log]
        {
            let from = self.path(kind);
            let to = format!("{}/{}{}", self.dir, file_name(self.base, kind), stage_suffix(stage));
            self.disk.rename(&from, &to).map_err(LogError::io(&from))?;
        }
        self.stage.store(stage as u8, Ordering::Release);
        // The indexes store their old paths, so reload them at the next use.
        state.offsets = None;
        state.times = None;
        Ok(())
    }

    /// Prevents the segment from opening files. Readers that already hold a file handle can finish.
    pub(crate) fn retire(&self) {
        *self.lock() = State { retired: true, ..State::default() };
    }

    pub(super) fn check_retired(&self, state: &State) -> Result<(), LogError> {
        if state.retired { Err(LogError::Replaced(self.path(FileKind::Log))) } else { Ok(()) }
    }

    /// Whether the segment was replaced or removed from the log.
    pub(crate) fn is_retired(&self) -> bool {
        self.lock().retired
    }

    /// The sizes of the offset index and the time index, in bytes.
    pub(crate) fn index_bytes(&self) -> Result<(u64, u64), LogError> {
        let mut state = self.lock();
        self.load_tail(&mut state, ReadMode::MayWait)?;
        let bytes = |entries: Option<u32>, size: u64| u64::from(entries.unwrap_or(0)) * size;
        let offsets = bytes(state.offsets.as_ref().map(|index| index.len()), 8);
        Ok((offsets, bytes(state.times.as_ref().map(|index| index.len()), 12)))
    }

    /// Wraps an I/O error from reading the `.log` file.
    pub(crate) fn read_failed(&self, source: io::Error) -> LogError {
        LogError::Io { path: self.path(FileKind::Log), source }
    }
}
