//! Offsets by timestamp.

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};

use super::Log;
use crate::error::LogError;
use crate::segment::time_bounds::RangeSearch;
use crate::segment::{Segment, TimestampOffset};

/// An offset lookup by timestamp, which runs without the log's lock.
pub struct TimeSearch {
    segments: Arc<Vec<Arc<Segment>>>,
    /// The local log start offset when the search was planned.
    from: Offset,
    /// The log end offset at that time.
    end: Offset,
}

impl Log {
    /// Plans a timestamp search over the current segments.
    #[must_use]
    pub fn plan_time_search(&self) -> TimeSearch {
        let (from, end) = (self.local_start_offset(), self.log_end_offset());
        TimeSearch { segments: Arc::clone(&self.segments), from, end }
    }

    /// The leader epoch of the record at `offset`, as ListOffsets returns it for the earliest
    /// offset.
    #[must_use]
    pub fn epoch_for_offset(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.epochs.epoch_for_offset(offset)
    }
}

impl TimeSearch {
    /// The local log start offset when the search was planned.
    #[must_use]
    pub fn from(&self) -> Offset {
        self.from
    }

    /// The first record whose timestamp is not smaller than `timestamp` (milliseconds), and the
    /// epoch of its batch.
    ///
    /// # Errors
    /// I/O errors and corruption; [`LogError::Replaced`] if the log has changed and the search must
    /// be planned again.
    pub fn offset_for_timestamp(
        &self,
        timestamp: i64,
    ) -> Result<Option<(TimestampOffset, LeaderEpoch)>, LogError> {
        let first =
            self.segments.partition_point(|segment| segment.base() <= self.from).saturating_sub(1);
        for segment in self.segments.iter().skip(first) {
            if segment.max_timestamp()?.timestamp < timestamp {
                continue;
            }
            if let Some(found) = segment.find_by_timestamp(timestamp, self.from)? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// The first part of `offsets`, or with `is_backward` the last, that can have a record of
    /// `times`. The offsets that the search passes before that part have none. It reads a limited
    /// amount, and offsets outside the local log always count.
    ///
    /// # Errors
    /// As [`TimeSearch::offset_for_timestamp`].
    pub fn next_in_times(
        &self,
        times: &RangeInclusive<i64>,
        offsets: Range<Offset>,
        is_backward: bool,
    ) -> Result<Option<Range<Offset>>, LogError> {
        let within = |start: Offset, end: Offset| start.max(offsets.start)..end.min(offsets.end);
        let (below, above) = (within(offsets.start, self.from), within(self.end, offsets.end));
        let (before, after) = if is_backward { (above, below) } else { (below, above) };

        let mut search = RangeSearch::new(times.clone(), is_backward);
        search.include(before);

        for index in search.order(0..self.segments.len() as i64) {
            let (segment, next) =
                (&self.segments[index as usize], self.segments.get(index as usize + 1));
            let end = next.map_or(self.end, |next| next.base());
            let part = within(segment.base().max(self.from), end);
            if part.is_empty() {
                continue;
            }

            let visit = || segment.search_times(&mut search, part, end);
            let flow = if next.is_some() { segment.with_temporary_handles(visit) } else { visit() };
            if flow?.is_break() {
                return Ok(search.found);
            }
        }

        search.include(after);
        Ok(search.found)
    }

    /// The first record that has the largest timestamp of the log.
    ///
    /// # Errors
    /// As [`TimeSearch::offset_for_timestamp`].
    pub fn max_timestamp(&self) -> Result<Option<(TimestampOffset, LeaderEpoch)>, LogError> {
        let mut best: Option<(TimestampOffset, usize)> = None;
        for (index, segment) in self.segments.iter().enumerate() {
            let max = segment.max_timestamp()?;
            if max.timestamp >= 0 && best.is_none_or(|(best, _)| max.timestamp > best.timestamp) {
                best = Some((max, index));
            }
        }
        match best {
            Some((max, index)) => self.segments[index].find_max_timestamp(max),
            None => Ok(None),
        }
    }
}
