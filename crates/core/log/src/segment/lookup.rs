//! Looks up batches in a segment by offset.

use headwater_base::Offset;
use headwater_records::{BatchHeader, HEADER_SIZE};

use super::scan::{HeaderScan, ScanError, check_offsets};
use super::{Located, RECENT_BATCHES, Segment, State};
use crate::disk::ReadMode;
use crate::error::LogError;
use crate::index::offset::OffsetEntry;
use crate::names::FileKind;

/// The callback of a segment scan. It receives each batch header and a function that reads the
/// whole batch.
pub(crate) type BatchVisitor<'a> = &'a mut dyn FnMut(
    &BatchHeader,
    &mut dyn FnMut() -> Result<Vec<u8>, LogError>,
) -> Result<(), LogError>;

impl Segment {
    /// The batch that contains `target`, or else the next one. `None` if no such batch starts
    /// before byte `end`.
    pub(crate) fn locate(
        &self,
        target: Offset,
        end: u64,
        mode: ReadMode,
    ) -> Result<Option<Located>, LogError> {
        let mut state = self.lock();
        let end = end.min(self.valid_size(&mut state)?);
        self.locate_in(&mut state, target, end, mode)
    }

    pub(super) fn locate_in(
        &self,
        state: &mut State,
        target: Offset,
        end: u64,
        mode: ReadMode,
    ) -> Result<Option<Located>, LogError> {
        if let Some(first) = state.recent.front()
            && first.header.base_offset <= target
        {
            let slot = state.recent.partition_point(|batch| batch.header.last_offset() < target);
            return Ok(state.recent.get(slot).filter(|batch| batch.end() <= end).copied());
        }

        if let (Some(first), Some(last)) = (state.seen.first(), state.seen.last())
            && first.header.base_offset <= target
            && target <= last.header.last_offset()
        {
            let slot = state.seen.partition_point(|batch| batch.header.last_offset() < target);
            return Ok(state.seen.get(slot).filter(|batch| batch.end() <= end).copied());
        }

        self.load_tail(state, mode)?;
        if let Some(found) = self.search(state, target, end, mode)? {
            return Ok(found);
        }

        self.rebuild_indexes(state, mode)?;
        match self.search(state, target, end, mode)? {
            Some(found) => Ok(found),
            None => Err(self.damaged(
                0,
                self.base,
                "batches that fit the index just built",
                "others".to_owned(),
            )),
        }
    }

    /// Finds the batch for `target` by index lookup and scan. The outer `None` means that the index
    /// does not match the batches.
    #[allow(clippy::option_option)]
    fn search(
        &self,
        state: &mut State,
        target: Offset,
        end: u64,
        mode: ReadMode,
    ) -> Result<Option<Option<Located>>, LogError> {
        if state.offsets.is_none() {
            return Ok(Some(None));
        }

        let entry = self.floor_entry(state, target, mode)?;
        let start = entry.map_or(0, |entry| u64::from(entry.position));
        // Treat an index entry with position 0 as invalid: the first batch is never indexed, so the
        // index file was zeroed or truncated.
        if entry.is_some() && start == 0 {
            return Ok(None);
        }

        let mut scan = HeaderScan::lookup(self.log_file(state)?, start, end)
            .reading(mode)
            .skipping(&state.damage);
        let mut entry = entry;

        loop {
            match scan.next().map_err(self.failed(FileKind::Log))? {
                None => {
                    // Validate the index entry before reporting that there is no batch: an entry
                    // that points past the end of the segment would hide all later batches.
                    let matches =
                        entry.map_or(Ok(true), |entry| self.entry_matches(state, entry, mode))?;
                    return Ok(matches.then_some(None));
                }
                Some(Err(_)) if entry.is_some() => return Ok(None),
                Some(Err(broken)) => return Err(self.broken(scan.position(), target, &broken)),
                Some(Ok(located)) => {
                    if let Some(entry) = entry.take()
                        && !self.ends_at(&located.header, entry)
                    {
                        return Ok(None);
                    }
                    if located.header.last_offset() >= target {
                        state.seen.clear();
                        state.seen.push(located);
                        state.seen.extend(scan.buffered().take(RECENT_BATCHES - 1));
                        return Ok(Some(Some(located)));
                    }
                }
            }
        }
    }

    /// Whether an index entry points at a batch with its offset. Index files have no checksum, and
    /// can change after they are loaded.
    fn entry_matches(
        &self,
        state: &mut State,
        entry: OffsetEntry,
        mode: ReadMode,
    ) -> Result<bool, LogError> {
        let position = u64::from(entry.position);
        let batch =
            match state.recent.iter().rev().find(|batch| batch.position == position).copied() {
                Some(batch) => Some(batch),
                None => {
                    let size = self.valid_size(state)?;
                    let mut scan =
                        HeaderScan::new(self.log_file(state)?, position, size, HEADER_SIZE)
                            .reading(mode);
                    scan.peek().map_err(self.failed(FileKind::Log))?
                }
            };
        Ok(batch.is_some_and(|batch| self.ends_at(&batch.header, entry)))
    }

    /// Whether the batch ends at the index entry's offset. The addition is checked, because the
    /// header may be arbitrary bytes.
    pub(super) fn ends_at(&self, header: &BatchHeader, entry: OffsetEntry) -> bool {
        header.base_offset.0.checked_add(header.last_offset_delta.into())
            == Some(self.base.0 + i64::from(entry.relative_offset))
    }

    /// The last index entry whose batch ends at or before `target`.
    pub(super) fn floor_entry(
        &self,
        state: &mut State,
        target: Offset,
        mode: ReadMode,
    ) -> Result<Option<OffsetEntry>, LogError> {
        let relative = self.relative(target);
        let Some(offsets) = state.offsets.as_mut().filter(|_| target >= self.base) else {
            return Ok(None);
        };
        let mut floor = || {
            let after = offsets.partition_point(mode, |entry| entry.relative_offset <= relative)?;
            after.checked_sub(1).map(|slot| offsets.read(slot, mode)).transpose()
        };
        floor().map_err(self.failed(FileKind::Index))
    }

    /// The largest known batch boundary up to position `limit`. `start` must be a batch boundary.
    ///
    /// The batch boundary comes from the last offset index entry within `limit`, so it may be
    /// slightly before the largest one that fits. If the index has no entry after `start`, the
    /// batch headers are scanned.
    pub(crate) fn aligned_end(
        &self,
        start: u64,
        limit: u64,
        mode: ReadMode,
    ) -> Result<u64, LogError> {
        let (file, indexed) = {
            let mut state = self.lock();
            let known =
                state.recent.iter().rev().find(|batch| batch.end() <= limit).map(Located::end);
            if let Some(end) = known.filter(|end| *end >= start) {
                return Ok(end);
            }
            (self.log_file(&mut state)?, self.last_indexed(&mut state, limit, mode)?)
        };
        if let Some(position) = indexed.filter(|position| *position > start) {
            return Ok(position);
        }
        let mut scan = HeaderScan::lookup(file, start, limit).reading(mode);
        while let Some(Ok(_)) = scan.next().map_err(self.failed(FileKind::Log))? {}
        Ok(scan.position())
    }

    /// The position of the last indexed batch that starts at or before `limit`.
    fn last_indexed(
        &self,
        state: &mut State,
        limit: u64,
        mode: ReadMode,
    ) -> Result<Option<u64>, LogError> {
        self.load_tail(state, mode)?;
        let Some(offsets) = &mut state.offsets else { return Ok(None) };
        let mut last_before = || {
            let after =
                offsets.partition_point(mode, |entry| u64::from(entry.position) <= limit)?;
            after.checked_sub(1).map(|slot| offsets.read(slot, mode)).transpose()
        };
        let Some(entry) = last_before().map_err(self.failed(FileKind::Index))? else {
            return Ok(None);
        };
        Ok(self.entry_matches(state, entry, mode)?.then_some(u64::from(entry.position)))
    }

    /// An upper bound of the offsets stored before byte `position`, if the offset index has one.
    pub(crate) fn offset_after(
        &self,
        position: u64,
        mode: ReadMode,
    ) -> Result<Option<Offset>, LogError> {
        let mut state = self.lock();
        self.load_tail(&mut state, mode)?;
        let Some(offsets) = &mut state.offsets else { return Ok(None) };
        let mut first_behind = || {
            let slot =
                offsets.partition_point(mode, |entry| u64::from(entry.position) < position)?;
            (slot < offsets.len()).then(|| offsets.read(slot, mode)).transpose()
        };
        let Some(entry) = first_behind().map_err(self.failed(FileKind::Index))? else {
            return Ok(None);
        };
        let is_valid =
            u64::from(entry.position) >= position && self.entry_matches(&mut state, entry, mode)?;
        Ok(is_valid.then(|| self.base + i64::from(entry.relative_offset)))
    }

    /// Finds the offset after the segment's last batch by scanning from the last index entry.
    /// Returns the base offset if the segment is empty.
    pub(crate) fn next_offset(&self) -> Result<Offset, LogError> {
        let mut state = self.lock();
        let end = self.valid_size(&mut state)?;
        let mode = ReadMode::MayWait;
        self.load_tail(&mut state, mode)?;
        if state.recent.is_empty() && end > 0 && !self.walk_tail(&mut state, mode)? {
            // Rebuild the indexes: the segment was closed after they were loaded, and they no
            // longer match its batches.
            self.rebuild_indexes(&mut state, mode)?;
        }
        Ok(state.recent.back().map_or(self.base, |last| last.header.next_offset())).inspect(|_| {
            debug_assert!(
                state.recent.back().is_none_or(|last| last.end() == end)
                    || !state.damage.is_empty()
            );
        })
    }

    /// Calls `see` for each batch from offset `from` on, with a function that reads the batch's
    /// bytes.
    pub(crate) fn walk(&self, from: Offset, see: BatchVisitor<'_>) -> Result<(), LogError> {
        let start = if from <= self.base {
            0
        } else {
            self.locate(from, u64::MAX, ReadMode::MayWait)?.map_or(u64::MAX, |at| at.position)
        };
        self.walk_bytes(start, u64::MAX, see)
    }

    /// Calls `see` for each batch between two byte positions, which must be batch boundaries; see
    /// [`Segment::walk`].
    pub(crate) fn walk_bytes(
        &self,
        start: u64,
        end: u64,
        see: BatchVisitor<'_>,
    ) -> Result<(), LogError> {
        let (file, size) = {
            let mut state = self.lock();
            (self.log_file(&mut state)?, self.valid_size(&mut state)?)
        };
        let end = end.min(size);
        let mut scan = HeaderScan::walk(file, start, end).skipping(&self.damage());
        let mut expected = self.base;
        while let Some(found) = scan.next().map_err(self.failed(FileKind::Log))? {
            let checked = found
                .and_then(|located| check_offsets(&located.header, expected).map(|()| located));
            let located =
                checked.map_err(|broken| self.broken(scan.position(), expected, &broken))?;
            expected = located.header.next_offset();
            let mut batch =
                || scan.batch(&located).map(<[u8]>::to_vec).map_err(self.failed(FileKind::Log));
            see(&located.header, &mut batch)?;
        }
        Ok(())
    }

    pub(super) fn broken(&self, position: u64, offset: Offset, broken: &ScanError) -> LogError {
        self.damaged(position, offset, "a batch", broken.to_string())
    }

    pub(crate) fn damaged(
        &self,
        position: u64,
        offset: Offset,
        expected: &str,
        found: String,
    ) -> LogError {
        LogError::Corrupt {
            file: self.path(FileKind::Log),
            position,
            offset,
            expected: expected.to_owned(),
            found,
        }
    }
}
