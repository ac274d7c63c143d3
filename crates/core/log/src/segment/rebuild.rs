//! Loads a segment's indexes, and rebuilds them if they are missing or invalid.

use std::collections::VecDeque;
use std::io;

use headwater_base::Offset;

use super::scan::{HeaderScan, ScanError, check_offsets};
use super::{Segment, State, TimestampOffset};
use crate::disk::{OpenMode, ReadMode, read_whole_in};
use crate::error::LogError;
use crate::index::offset::OffsetEntry;
use crate::index::time::TimeEntry;
use crate::index::{IndexFile, transaction};
use crate::names::FileKind;
use crate::producer::AbortedTransaction;

/// A transaction index larger than this is treated as corrupt.
const MAX_TRANSACTION_INDEX: u64 = 1 << 30;

impl Segment {
    /// Loads the indexes and the state derived from the last batches, unless they are already
    /// loaded.
    pub(super) fn load_tail(&self, state: &mut State, mode: ReadMode) -> Result<(), LogError> {
        if state.offsets.is_some() && state.times.is_some() && state.max_timestamp.is_some() {
            return Ok(());
        }
        self.check_retired(state)?;
        match self.load_what_fits(state, mode) {
            Ok(true) => Ok(()),
            Ok(false) => self.rebuild_indexes(state, mode),
            Err(error) => {
                state.forget_indexes();
                Err(error)
            }
        }
    }

    /// Loads the segment's indexes. Returns false if they are missing, outdated or inconsistent
    /// with the segment's last batches.
    fn load_what_fits(&self, state: &mut State, mode: ReadMode) -> Result<bool, LogError> {
        Ok(!state.indexes_outdated
            && self.load_indexes(state, mode)?
            && self.walk_tail(state, mode)?
            && state.max_timestamp.map(|max| max.timestamp) >= state.expected.max_timestamp
            && self.last_time_fits(state, mode)?)
    }

    /// Whether the last time index entry matches its batch.
    fn last_time_fits(&self, state: &mut State, mode: ReadMode) -> Result<bool, LogError> {
        let Some(entry) = state.times.as_ref().and_then(IndexFile::last) else { return Ok(true) };
        let size = self.valid_size(state)?;
        let offset = self.base + i64::from(entry.relative_offset);
        let located = self.locate_in(state, offset, size, mode)?;
        Ok(located.is_some_and(|located| located.header.max_timestamp == entry.timestamp))
    }

    /// Opens the offset and time indexes. Returns false if one is missing or invalid.
    fn load_indexes(&self, state: &mut State, mode: ReadMode) -> Result<bool, LogError> {
        let size = self.valid_size(state)?;
        let offsets =
            IndexFile::<OffsetEntry>::load(self.disk.clone(), self.path(FileKind::Index), mode);
        let times =
            IndexFile::<TimeEntry>::load(self.disk.clone(), self.path(FileKind::TimeIndex), mode);
        let offsets = offsets.map_err(self.failed(FileKind::Index))?;
        let times = times.map_err(self.failed(FileKind::TimeIndex))?;
        let (Some(mut offsets), Some(mut times)) = (offsets, times) else { return Ok(false) };
        let sane =
            are_sane(&mut offsets, &mut times, size, mode).map_err(self.failed(FileKind::Index))?;
        state.offsets = Some(offsets);
        state.times = Some(times);
        Ok(sane)
    }

    /// Scans from the last index entry to the end of the segment. Returns false if the entry does
    /// not match the batches.
    pub(super) fn walk_tail(&self, state: &mut State, mode: ReadMode) -> Result<bool, LogError> {
        let size = self.valid_size(state)?;
        let last = state.offsets.as_ref().and_then(IndexFile::last);
        let start = last.map_or(0, |entry| u64::from(entry.position));
        let mut max = match state.times.as_ref().and_then(IndexFile::last) {
            Some(entry) => TimestampOffset {
                timestamp: entry.timestamp,
                offset: self.base + i64::from(entry.relative_offset),
            },
            None => TimestampOffset { timestamp: -1, offset: self.base },
        };

        let mut scan = HeaderScan::lookup(self.log_file(state)?, start, size)
            .reading(mode)
            .skipping(&state.damage);
        let mut recent = VecDeque::new();
        let mut expected =
            last.map_or(self.base, |entry| self.base + i64::from(entry.relative_offset));
        let mut entry = last;

        while let Some(found) = scan.next().map_err(self.failed(FileKind::Log))? {
            let located = match found {
                Ok(located) => located,
                Err(_) if last.is_some() => return Ok(false),
                Err(broken) => return Err(self.broken(scan.position(), expected, &broken)),
            };

            let header = &located.header;
            let fits = match entry.take() {
                // An indexed batch must match its offset index entry, and its timestamp must not
                // exceed the time index's maximum, which was updated when the batch was indexed.
                Some(entry) => {
                    header.last_offset() == self.base + i64::from(entry.relative_offset)
                        && header.max_timestamp <= max.timestamp
                }
                None => header.base_offset >= expected,
            };
            if !fits {
                return Ok(false);
            }

            expected = header.next_offset();
            if header.max_timestamp > max.timestamp {
                max = TimestampOffset {
                    timestamp: header.max_timestamp,
                    offset: header.last_offset(),
                };
            }
            if recent.len() == super::RECENT_BATCHES {
                recent.pop_front();
            }
            recent.push_back(located);
        }

        // The time index must not refer to offsets beyond the last batch.
        if max.offset >= expected && max.timestamp >= 0 {
            return Ok(false);
        }

        state.recent = recent;
        state.unindexed_bytes = size - start;
        state.max_timestamp = Some(max);
        Ok(true)
    }

    /// Rebuilds the offset and time indexes. A partial index is discarded on failure, because it
    /// would hide the later batches.
    pub(super) fn rebuild_indexes(
        &self,
        state: &mut State,
        mode: ReadMode,
    ) -> Result<(), LogError> {
        self.build_indexes(state, mode).inspect_err(|_| state.forget_indexes())?;
        state.indexes_outdated = false;
        self.flush_indexes(state)
    }

    fn build_indexes(&self, state: &mut State, mode: ReadMode) -> Result<(), LogError> {
        let size = self.valid_size(state)?;
        state.start_indexes(self);
        let mut scan =
            HeaderScan::walk(self.log_file(state)?, 0, size).reading(mode).skipping(&state.damage);
        let mut expected = self.base;
        while let Some(found) = scan.next().map_err(self.failed(FileKind::Log))? {
            let checked: Result<_, ScanError> = found
                .and_then(|located| check_offsets(&located.header, expected).map(|()| located));
            let located =
                checked.map_err(|broken| self.broken(scan.position(), expected, &broken))?;
            expected = located.header.next_offset();
            self.index_batch(state, located);
        }
        Ok(())
    }

    /// The segment's aborted transactions, read at first use. An invalid file fails with
    /// `InvalidData`, which makes the log rebuild the index.
    pub(super) fn load_aborted<'a>(
        &self,
        state: &'a mut State,
        mode: ReadMode,
    ) -> Result<&'a mut Vec<AbortedTransaction>, LogError> {
        if state.aborted.is_none() {
            self.check_retired(state)?;
            let failed = self.failed(FileKind::TransactionIndex);
            let path = self.path(FileKind::TransactionIndex);
            let bytes = read_whole_in(self.disk.as_ref(), &path, MAX_TRANSACTION_INDEX, mode);
            let bytes = bytes.map_err(LogError::io(&path))?.unwrap_or_default();
            let aborted = transaction::decode(&bytes, self.base)
                .filter(|entries| {
                    state.keeps_unverified_transactions()
                        || state.expected.accepts_transactions(&bytes, entries)
                })
                .ok_or_else(|| {
                    io::Error::new(io::ErrorKind::InvalidData, "not a transaction index")
                })
                .map_err(failed)?;
            state.aborted_stored = aborted.len();
            state.aborted = Some(aborted);
        }
        Ok(state.aborted.get_or_insert_default())
    }

    /// Collects the aborted transactions with records in `from..upper`. Returns true if no later
    /// segment can have more, and `None` if the transaction index is missing or invalid; see
    /// [`Segment::aborted`].
    pub(crate) fn collect_aborted(
        &self,
        from: Offset,
        upper: Offset,
        found: &mut Vec<AbortedTransaction>,
        mode: ReadMode,
    ) -> Result<Option<bool>, LogError> {
        let mut state = self.lock();
        if !self.knows_aborted(&mut state, mode)? {
            return Ok(None);
        }
        let entries = self.load_aborted(&mut state, mode)?;
        let first = entries.partition_point(|entry| entry.last_offset < from);
        for entry in &entries[first..] {
            if entry.first_offset < upper {
                found.push(*entry);
            }
            if entry.last_stable_offset >= upper {
                return Ok(Some(true));
            }
        }
        Ok(Some(false))
    }

    /// Whether the transaction index exists and is valid.
    pub(super) fn knows_aborted(
        &self,
        state: &mut State,
        mode: ReadMode,
    ) -> Result<bool, LogError> {
        if state.aborted.is_some() {
            return Ok(true);
        }
        self.check_retired(state)?;
        let path = self.path(FileKind::TransactionIndex);
        if !self.disk.exists(&path).map_err(LogError::io(&path))? {
            return Ok(false);
        }
        match self.load_aborted(state, mode) {
            Ok(_) => Ok(true),
            Err(LogError::Io { source, .. }) if source.kind() == io::ErrorKind::InvalidData => {
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    /// The segment's aborted transactions; `None` if they are unknown because the index is invalid
    /// or missing. Kafka writes no index for a segment without aborts; this log writes one after
    /// scanning the segment.
    pub(crate) fn aborted(&self) -> Result<Option<Vec<AbortedTransaction>>, LogError> {
        let mut state = self.lock();
        if !self.knows_aborted(&mut state, ReadMode::MayWait)? {
            return Ok(None);
        }
        self.load_aborted(&mut state, ReadMode::MayWait).map(|aborted| Some(aborted.clone()))
    }

    /// Replaces the transaction index durably, so that a removed entry cannot reappear.
    pub(crate) fn set_aborted(&self, entries: Vec<AbortedTransaction>) -> Result<(), LogError> {
        let mut state = self.lock();
        self.check_retired(&state)?;
        let mut bytes = Vec::with_capacity(entries.len() * transaction::ENTRY_SIZE);
        entries.iter().for_each(|entry| transaction::encode(entry, &mut bytes));
        let path = self.path(FileKind::TransactionIndex);
        let file = self.disk.open(&path, OpenMode::Create).map_err(LogError::io(&path))?;
        file.truncate(bytes.len() as u64).map_err(LogError::io(&path))?;
        file.write_at(&bytes, 0).and_then(|()| file.sync_data()).map_err(LogError::io(&path))?;
        state.expected.transaction_index = Some(transaction::Checksum::of(&bytes));
        state.aborted_stored = entries.len();
        state.aborted = Some(entries);
        Ok(())
    }
}

/// Whether the entries of both indexes are ascending and point into a file of `size` bytes.
pub(super) fn are_sane(
    offsets: &mut IndexFile<OffsetEntry>,
    times: &mut IndexFile<TimeEntry>,
    size: u64,
    mode: ReadMode,
) -> io::Result<bool> {
    let start = OffsetEntry { relative_offset: 0, position: 0 };
    let grows = |a: &OffsetEntry, b: &OffsetEntry| {
        a.relative_offset < b.relative_offset
            && a.position < b.position
            && u64::from(b.position) < size
    };
    if !offsets.is_sorted(mode, start, grows)? {
        return Ok(false);
    }
    let start = TimeEntry { timestamp: -1, relative_offset: 0 };
    times.is_sorted(mode, start, |a, b| {
        a.timestamp < b.timestamp && a.relative_offset <= b.relative_offset
    })
}

impl State {
    /// Drops the in-memory indexes, so that the next use reloads them.
    pub(super) fn forget_indexes(&mut self) {
        self.offsets = None;
        self.times = None;
        self.max_timestamp = None;
        self.recent = VecDeque::new();
        self.seen = Vec::new();
    }

    /// Resets the offset and time indexes to empty, so that a scan from the first batch can rebuild
    /// them.
    pub(super) fn start_indexes(&mut self, segment: &Segment) {
        self.offsets = Some(IndexFile::empty(segment.disk.clone(), segment.path(FileKind::Index)));
        self.times =
            Some(IndexFile::empty(segment.disk.clone(), segment.path(FileKind::TimeIndex)));
        self.max_timestamp = Some(TimestampOffset { timestamp: -1, offset: segment.base });
        self.unindexed_bytes = 0;
        self.first_timestamp = None;
        self.recent = VecDeque::new();
        self.seen = Vec::new();
    }
}
