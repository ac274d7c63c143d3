//! Looks up offsets in a segment by timestamp.

use headwater_base::{LeaderEpoch, Offset};
use headwater_records::{BatchHeader, BatchView, Scratch};

use super::scan::HeaderScan;
use super::{Located, Segment, State, TimestampOffset};
use crate::disk::{DiskFile, ReadMode};
use crate::error::LogError;
use crate::names::FileKind;

/// Maximum uncompressed size of one batch's records in a timestamp search.
pub(super) const RECORDS_LIMIT: usize = 256 << 20;
/// How many empty batches at the start of a segment are skipped to find its first timestamp.
const MAX_LEADING_FILLERS: usize = 8;

/// The timestamp from which `segment.ms` is measured if this batch is a segment's first. `None` for
/// the empty batch that covers a gap in an exact copy, because the records after it decide.
pub(super) fn roll_timestamp(header: &BatchHeader) -> Option<i64> {
    (header.record_count > 0 || header.max_timestamp >= 0).then_some(header.max_timestamp)
}

impl Segment {
    /// The segment's largest timestamp; −1 if no record has one.
    pub(crate) fn max_timestamp(&self) -> Result<TimestampOffset, LogError> {
        let mut state = self.lock();
        self.load_tail(&mut state, ReadMode::MayWait)?;
        Ok(state.max_timestamp.unwrap_or(TimestampOffset { timestamp: -1, offset: self.base }))
    }

    /// The time that determines the segment's age: the largest record timestamp, or else the file's
    /// modification time, if known.
    pub(crate) fn largest_timestamp(&self) -> Result<Option<i64>, LogError> {
        let max = self.max_timestamp()?.timestamp;
        if max >= 0 {
            return Ok(Some(max));
        }
        let mut state = self.lock();
        self.log_file(&mut state)?.modified_ms().map_err(self.failed(FileKind::Log))
    }

    /// Computes the segment's age, for local retention and for the delay before it is copied to
    /// remote storage. If the largest record timestamp is in the future, which would keep the
    /// segment on disk, the file's modification time is used instead.
    pub(crate) fn local_age_ms(&self, now_ms: i64) -> Result<i64, LogError> {
        self.with_temporary_handles(|| {
            let time_ms = match self.largest_timestamp()? {
                Some(largest) if largest <= now_ms => Some(largest),
                _ => self.file()?.modified_ms().map_err(self.failed(FileKind::Log))?,
            };
            Ok(time_ms.map_or(0, |time_ms| now_ms.saturating_sub(time_ms)))
        })
    }

    /// Copies the modification time of `other`, whose records this segment now holds.
    pub(crate) fn copy_modified_time(&self, other: &Segment) -> Result<(), LogError> {
        let modified_ms = other.file()?.modified_ms().map_err(other.failed(FileKind::Log))?;
        let Some(modified_ms) = modified_ms else { return Ok(()) };
        self.file()?.set_modified_ms(modified_ms).map_err(self.failed(FileKind::Log))
    }

    /// The largest timestamp of the first batch, from which `segment.ms` is measured.
    pub(crate) fn first_timestamp(&self) -> Result<Option<i64>, LogError> {
        let mut state = self.lock();
        if state.first_timestamp.is_none() {
            let size = self.valid_size(&mut state)?;
            let mut scan = HeaderScan::lookup(self.log_file(&mut state)?, 0, size);
            for _ in 0..=MAX_LEADING_FILLERS {
                let Some(Ok(located)) = scan.next().map_err(self.failed(FileKind::Log))? else {
                    break;
                };
                state.first_timestamp = roll_timestamp(&located.header);
                if state.first_timestamp.is_some() {
                    break;
                }
            }
        }
        Ok(state.first_timestamp)
    }

    /// The time from which `max.compaction.lag.ms` is measured. The file's modification time
    /// replaces a first timestamp that is missing or in the future.
    pub(crate) fn lag_start_ms(&self, now_ms: i64) -> Result<Option<i64>, LogError> {
        match self.first_timestamp()? {
            Some(first) if !(1..=now_ms).contains(&first) => {
                self.file()?.modified_ms().map_err(self.failed(FileKind::Log))
            }
            first => Ok(first),
        }
    }

    /// The first record from `from` on whose timestamp is not smaller than `timestamp`.
    ///
    /// The start position is looked up under the segment's lock. The batches are scanned without
    /// it, because with out-of-order timestamps the scan may cover the whole segment and would
    /// block appends.
    pub(crate) fn find_by_timestamp(
        &self,
        timestamp: i64,
        from: Offset,
    ) -> Result<Option<(TimestampOffset, LeaderEpoch)>, LogError> {
        let (file, start, size) = {
            let mut state = self.lock();
            let size = self.valid_size(&mut state)?;
            self.load_tail(&mut state, ReadMode::MayWait)?;
            let start = match self.start_for_timestamp(&mut state, timestamp, from, size)? {
                Some(start) => start,
                None => {
                    self.rebuild_indexes(&mut state, ReadMode::MayWait)?;
                    self.start_for_timestamp(&mut state, timestamp, from, size)?.unwrap_or(0)
                }
            };
            (self.log_file(&mut state)?, start, size)
        };

        let mut scan = HeaderScan::lookup(file.clone(), start, size).skipping(&self.damage());
        while let Some(found) = scan.next().map_err(self.failed(FileKind::Log))? {
            let located = found.map_err(|broken| self.broken(scan.position(), from, &broken))?;
            if located.header.max_timestamp < timestamp || located.header.last_offset() < from {
                continue;
            }
            let fits = |at: i64, offset: Offset| at >= timestamp && offset >= from;
            if let Some(found) = self.find_record(&*file, &located, fits)? {
                return Ok(Some((found, located.header.leader_epoch)));
            }
        }

        Ok(None)
    }

    /// Uses the time index to find the file position from which to scan for `timestamp`; `None` if
    /// the index is inconsistent with the segment's batches.
    fn start_for_timestamp(
        &self,
        state: &mut State,
        timestamp: i64,
        from: Offset,
        size: u64,
    ) -> Result<Option<u64>, LogError> {
        let Some(times) = &mut state.times else { return Ok(Some(0)) };

        let mut floor = || {
            let after =
                times.partition_point(ReadMode::MayWait, |entry| entry.timestamp <= timestamp)?;
            after.checked_sub(1).map(|slot| times.read(slot, ReadMode::MayWait)).transpose()
        };
        let entry = floor().map_err(self.failed(FileKind::TimeIndex))?;

        let mut start = 0;
        if let Some(entry) = entry {
            let offset = self.base + i64::from(entry.relative_offset);
            match self.locate_in(state, offset, size, ReadMode::MayWait)? {
                Some(located) if located.header.max_timestamp == entry.timestamp => {
                    start = located.position
                }
                _ => return Ok(None),
            }
        }

        if from > self.base
            && let Some(located) = self.locate_in(state, from, size, ReadMode::MayWait)?
        {
            start = start.max(located.position);
        }
        Ok(Some(start))
    }

    /// The first record that has the segment's largest timestamp.
    pub(crate) fn find_max_timestamp(
        &self,
        max: TimestampOffset,
    ) -> Result<Option<(TimestampOffset, LeaderEpoch)>, LogError> {
        let Some(located) = self.locate(max.offset, u64::MAX, ReadMode::MayWait)? else {
            return Ok(None);
        };
        let found = self.find_record(&*self.file()?, &located, |at, _| at == max.timestamp)?;
        Ok(found.map(|found| (found, located.header.leader_epoch)))
    }

    fn find_record(
        &self,
        file: &dyn DiskFile,
        located: &Located,
        fits: impl Fn(i64, Offset) -> bool,
    ) -> Result<Option<TimestampOffset>, LogError> {
        let mut bytes = vec![0; located.header.size()];
        let read = file.read_at(&mut bytes, located.position);
        bytes.truncate(read.map_err(self.failed(FileKind::Log))?);
        let damaged = |found: String| {
            self.damaged(located.position, located.header.base_offset, "readable records", found)
        };
        let batch = BatchView::parse(&bytes).map_err(|error| damaged(error.to_string()))?;
        batch.verify_crc().map_err(|error| damaged(error.to_string()))?;
        let mut space = Vec::new();
        let records = batch.records(&mut Scratch::new(), &mut space, RECORDS_LIMIT);
        for record in records.map_err(|error| damaged(error.to_string()))? {
            let record = record.map_err(|error| damaged(error.to_string()))?;
            if fits(record.timestamp, record.offset) {
                return Ok(Some(TimestampOffset {
                    timestamp: record.timestamp,
                    offset: record.offset,
                }));
            }
        }
        Ok(None)
    }
}
