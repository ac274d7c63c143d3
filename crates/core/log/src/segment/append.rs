//! Appending to the active segment, and sealing it.

use std::io;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::BatchHeader;

use super::timestamps::roll_timestamp;
use super::{Located, Preallocation, RECENT_BATCHES, Segment, State, TimestampOffset};
use crate::disk::{DiskFile, OpenMode, ReadMode};
use crate::error::LogError;
use crate::index::offset::OffsetEntry;
use crate::index::time::TimeEntry;
use crate::index::{IndexFile, transaction};
use crate::names::FileKind;
use crate::producer::AbortedTransaction;

impl Segment {
    /// Appends `bytes`, the batches described by `headers`. A failed write is rolled back by
    /// truncating the file; the error's flag is true if that failed too.
    pub(crate) fn append(
        &self,
        bytes: &[u8],
        headers: &[BatchHeader],
        ahead: Preallocation,
    ) -> Result<(), (LogError, bool)> {
        let mut state = self.lock();
        let sound = |error| (error, false);
        let position = self.valid_size(&mut state).map_err(sound)?;
        self.load_tail(&mut state, ReadMode::MayWait).map_err(sound)?;
        let file = self.log_file(&mut state).map_err(sound)?;

        let end = position + bytes.len() as u64;
        if end > state.allocated {
            self.make_room(&file, &mut state, position, end, ahead)?;
        }

        if let Err(source) = file.write_at(bytes, position) {
            // Sync the truncation, so that the discarded bytes cannot reappear among later writes
            // after a power loss.
            let truncated = file.truncate(position).and_then(|()| file.sync_data());
            (state.allocated, state.reserved) = (position, 0);
            return Err((self.failed(FileKind::Log)(source), truncated.is_err()));
        }

        state.size = Some(end);
        state.fresh_from.get_or_insert(position);
        state.allocated = state.allocated.max(end);
        let mut position = position;
        for header in headers {
            self.index_batch(&mut state, Located { position, header: *header });
            position += header.size() as u64;
        }

        // Flush full index buffers and ignore errors: unwritten entries stay in memory, and the
        // next segment roll or checkpoint reports the error.
        let full =
            |state: &State| state.offsets.as_ref().is_some_and(|offsets| offsets.wants_flush());
        if full(&state) {
            let _ = self.flush_indexes(&mut state);
        }
        Ok(())
    }

    /// Updates the indexes for a batch that has been written to the file.
    pub(super) fn index_batch(&self, state: &mut State, located: Located) {
        let header = &located.header;
        let max =
            state.max_timestamp.get_or_insert(TimestampOffset { timestamp: -1, offset: self.base });
        if header.max_timestamp > max.timestamp {
            *max =
                TimestampOffset { timestamp: header.max_timestamp, offset: header.last_offset() };
        }
        let max = *max;
        if located.position == 0 {
            state.first_timestamp = roll_timestamp(header);
        }
        if state.unindexed_bytes > u64::from(self.index_interval_bytes) {
            let relative_offset = self.relative(header.last_offset());
            if let Some(offsets) = &mut state.offsets {
                offsets.push(OffsetEntry { relative_offset, position: located.position as u32 });
            }
            self.note_time(state, max);
            state.unindexed_bytes = 0;
        }
        state.unindexed_bytes += header.size() as u64;
        if state.recent.len() == RECENT_BATCHES {
            state.recent.pop_front();
        }
        state.recent.push_back(located);
    }

    fn note_time(&self, state: &mut State, max: TimestampOffset) {
        let Some(times) = &mut state.times else { return };
        let newer = times.last().map_or(max.timestamp >= 0, |last| max.timestamp > last.timestamp);
        if newer {
            let relative_offset = self.relative(max.offset);
            times.push(TimeEntry { timestamp: max.timestamp, relative_offset });
        }
    }

    pub(super) fn flush_indexes(&self, state: &mut State) -> Result<(), LogError> {
        if let Some(times) = &mut state.times {
            times.flush().map_err(self.failed(FileKind::TimeIndex))?;
        }
        if let Some(offsets) = &mut state.offsets {
            offsets.flush().map_err(self.failed(FileKind::Index))?;
        }
        self.flush_aborted(state)
    }

    pub(super) fn flush_aborted(&self, state: &mut State) -> Result<(), LogError> {
        let Some(aborted) = &state.aborted else { return Ok(()) };
        if state.aborted_stored == aborted.len() {
            return Ok(());
        }
        let mut bytes = Vec::new();
        aborted[state.aborted_stored..]
            .iter()
            .for_each(|entry| transaction::encode(entry, &mut bytes));
        let position = (state.aborted_stored * transaction::ENTRY_SIZE) as u64;
        let written = self.transaction_index()?.write_at(&bytes, position);
        written.map_err(self.failed(FileKind::TransactionIndex))?;
        state.aborted_stored = aborted.len();
        Ok(())
    }

    /// Adds aborted transactions to the index; entries that cannot be written now stay buffered.
    /// Returns false if the index is missing or corrupt (see [`Segment::aborted`]), because a new
    /// index with only these entries would hide earlier aborts.
    pub(crate) fn add_aborted(&self, entries: &[AbortedTransaction]) -> Result<bool, LogError> {
        let mut state = self.lock();
        if !self.knows_aborted(&mut state, ReadMode::MayWait)? {
            return Ok(false);
        }
        self.load_aborted(&mut state, ReadMode::MayWait)?.extend_from_slice(entries);
        let _ = self.flush_aborted(&mut state);
        Ok(true)
    }

    /// Whether an index is full, or `last_offset` is too far from the base offset to be indexed.
    pub(crate) fn is_full(
        &self,
        last_offset: Offset,
        max_index_bytes: u32,
    ) -> Result<bool, LogError> {
        let mut state = self.lock();
        self.load_tail(&mut state, ReadMode::MayWait)?;
        let entries =
            |len: Option<u32>, size: u32| len.is_some_and(|len| len >= max_index_bytes / size);
        let full = entries(state.offsets.as_ref().map(|index| index.len()), 8)
            || entries(state.times.as_ref().map(|index| index.len()), 12);
        Ok(full || last_offset - self.base > i64::from(i32::MAX))
    }

    /// Flushes all buffered state, so that the segment's files are complete and valid for Kafka.
    /// Returns whether a file changed.
    pub(crate) fn seal(&self) -> Result<bool, LogError> {
        let mut state = self.lock();
        self.load_tail(&mut state, ReadMode::MayWait)?;
        let size = self.valid_size(&mut state)?;
        state.fresh_from = None;
        let padded = state.allocated > size;
        if padded {
            let file = self.log_file(&mut state)?;
            file.truncate(size).map_err(self.failed(FileKind::Log))?;
            (state.allocated, state.reserved) = (size, 0);
        }
        state.release_reserved();
        if let Some(max) = state.max_timestamp {
            self.note_time(&mut state, max);
        }
        let waiting = state.offsets.as_ref().is_some_and(IndexFile::wants_write)
            || state.times.as_ref().is_some_and(IndexFile::wants_write);
        self.flush_indexes(&mut state)?;
        self.known_transaction_index(&state)?;
        Ok(padded || waiting)
    }

    /// Opens or creates the transaction index. An existing file lists all aborted transactions; a
    /// missing file means that they are unknown.
    fn transaction_index(&self) -> Result<Arc<dyn DiskFile>, LogError> {
        let path = self.path(FileKind::TransactionIndex);
        self.disk.open(&path, OpenMode::Create).map_err(LogError::io(&path))
    }

    /// Opens the segment's transaction index. A missing file is created only if the segment's
    /// aborted transactions are loaded in memory; otherwise returns `None`.
    fn known_transaction_index(
        &self,
        state: &State,
    ) -> Result<Option<Arc<dyn DiskFile>>, LogError> {
        if state.aborted.is_some() {
            return self.transaction_index().map(Some);
        }
        let path = self.path(FileKind::TransactionIndex);
        match self.disk.open(&path, OpenMode::Existing) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            opened => opened.map(Some).map_err(LogError::io(&path)),
        }
    }

    /// Flushes the indexes and returns the segment's files for syncing, the `.log` first. Closes
    /// the segment's own index handles, so that checkpointing thousands of logs does not leave
    /// three files open for each.
    pub(crate) fn files(&self) -> Result<Vec<Arc<dyn DiskFile>>, LogError> {
        let mut state = self.lock();
        let was_open = state.log.is_some();
        self.load_tail(&mut state, ReadMode::MayWait)?;
        self.flush_indexes(&mut state)?;
        let mut files = vec![self.log_file(&mut state)?];
        if let Some(offsets) = &mut state.offsets {
            files.push(offsets.file().map_err(self.failed(FileKind::Index))?);
            offsets.close();
        }
        if let Some(times) = &mut state.times {
            files.push(times.file().map_err(self.failed(FileKind::TimeIndex))?);
            times.close();
        }
        files.extend(self.known_transaction_index(&state)?);
        state.keep_open(was_open);
        Ok(files)
    }
}
