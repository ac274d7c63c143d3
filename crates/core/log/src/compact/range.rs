//! Computes the cleanable range of a log (`LogCleanerManager.cleanableOffsets`, `LogToClean`).

use std::sync::Arc;

use headwater_base::Offset;

use crate::error::LogError;
use crate::log::Log;
use crate::segment::Segment;

/// How long a segment stays open although its records are overdue for compaction, if the lag is
/// longer. Otherwise a stream of old timestamps would have the whole log compacted without a pause.
const MIN_OPEN_MS: i64 = 60_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleanable {
    /// The offset at which the previous compaction ended.
    pub first_dirty: Offset,
    /// Base offset of the first segment that must not be compacted.
    pub first_uncleanable: Offset,
    /// Set if the cleaner checkpoint is out of range and must be reset to `first_dirty`.
    pub reset: Option<Reset>,
    /// The size in bytes of the already compacted part of the log, before `first_dirty`.
    pub clean_bytes: u64,
    /// The size in bytes of the dirty (not yet compacted) part of the log that is eligible for
    /// compaction.
    pub cleanable_bytes: u64,
    /// By how many milliseconds the oldest dirty record exceeds `max.compaction.lag.ms`.
    pub overdue_ms: i64,
}

/// Why a cleaner checkpoint was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reset {
    /// The checkpoint is below the log start offset.
    BeforeStart,
    /// The log cleaner's checkpointed offset is above the log end offset, so compaction restarts at
    /// the log start offset.
    BehindEnd,
}

impl Cleanable {
    /// All bytes that a compaction would read.
    #[must_use]
    pub fn total_bytes(&self) -> u64 {
        self.clean_bytes + self.cleanable_bytes
    }

    /// Share of the bytes that was never compacted, 0 to 1.
    #[must_use]
    pub fn dirty_ratio(&self) -> f64 {
        match self.total_bytes() {
            0 => 0.0,
            total => self.cleanable_bytes as f64 / total as f64,
        }
    }

    /// Whether there are cleanable bytes, and either the dirty ratio exceeds `min_ratio` or
    /// compaction is overdue.
    #[must_use]
    pub fn is_due(&self, min_ratio: f64) -> bool {
        self.cleanable_bytes > 0 && (self.overdue_ms > 0 || self.dirty_ratio() > min_ratio)
    }
}

/// A snapshot of a log's segments and offsets, for computing the cleanable range without the log's
/// lock.
pub struct Extent {
    segments: Arc<Vec<Arc<Segment>>>,
    start: Offset,
    end: Offset,
    last_stable: Offset,
    min_lag_ms: i64,
    max_lag_ms: i64,
}

impl Log {
    /// Rolls the active segment if its first record is older than `max.compaction.lag.ms`, because
    /// only closed segments are compacted.
    ///
    /// # Errors
    /// I/O errors.
    pub fn roll_if_overdue(&mut self, now_ms: i64) -> Result<(), LogError> {
        let lag_ms = self.config().max_compaction_lag_ms;
        let Some(active) = self.active() else { return Ok(()) };
        let is_overdue = active.size()? > 0
            && active.lag_start_ms(now_ms)?.is_some_and(|it| now_ms.saturating_sub(it) > lag_ms);

        if is_overdue { self.roll_if_open_for(lag_ms.min(MIN_OPEN_MS), now_ms) } else { Ok(()) }
    }

    /// Takes a snapshot of the log's segments and offsets.
    #[must_use]
    pub fn extent(&self, high_watermark: Offset) -> Extent {
        Extent {
            segments: self.shared_segments(),
            start: self.log_start_offset(),
            end: self.log_end_offset(),
            last_stable: self.last_stable_offset(high_watermark),
            min_lag_ms: self.config().min_compaction_lag_ms.max(0),
            max_lag_ms: self.config().max_compaction_lag_ms.max(0),
        }
    }
}

impl Extent {
    /// The cleanable range, given the cleaner checkpoint. `None` if the log has no segment. May
    /// read segment files that are not loaded yet.
    ///
    /// # Errors
    /// I/O errors; [`LogError::Replaced`] when segments have left the log meanwhile.
    pub fn cleanable(
        &self,
        checkpoint: Option<Offset>,
        now_ms: i64,
    ) -> Result<Option<Cleanable>, LogError> {
        let Some(active) = self.segments.last().map(|active| active.base()) else {
            return Ok(None);
        };

        let (first_dirty, reset) = match checkpoint.unwrap_or(self.start) {
            at if at < self.start => (self.start, Some(Reset::BeforeStart)),
            at if at > self.end => (self.start, Some(Reset::BehindEnd)),
            at => (at, None),
        };

        let mut uncleanable = active.min(self.last_stable);
        if self.min_lag_ms > 0
            && let Some(young) =
                self.first_younger(first_dirty, now_ms.saturating_sub(self.min_lag_ms))?
        {
            uncleanable = uncleanable.min(young);
        }
        let inactive = self.inactive_from(uncleanable.max(first_dirty));
        let first_uncleanable = inactive.first().map_or(active, |segment| segment.base());

        let before =
            |upper: Offset| self.segments.partition_point(|segment| segment.base() < upper);
        let dirty =
            self.index_of(first_dirty.min(first_uncleanable)).min(before(first_uncleanable));
        let bytes = |from: usize, to: usize| -> Result<u64, LogError> {
            self.segments[from..to].iter().map(|segment| segment.size()).sum()
        };

        Ok(Some(Cleanable {
            first_dirty,
            first_uncleanable,
            reset,
            clean_bytes: bytes(0, before(first_dirty))?,
            cleanable_bytes: bytes(dirty, before(first_uncleanable))?,
            overdue_ms: self.overdue_ms(first_dirty, now_ms)?,
        }))
    }

    /// Index of the last segment with a base offset of at most `offset`, or 0 if there is none.
    fn index_of(&self, offset: Offset) -> usize {
        self.segments.partition_point(|segment| segment.base() <= offset).saturating_sub(1)
    }

    /// The segments from the one that holds `from` on, without the active one.
    fn inactive_from(&self, from: Offset) -> &[Arc<Segment>] {
        match self.segments.split_last() {
            Some((active, others)) if from < active.base() => &others[self.index_of(from)..],
            _ => &[],
        }
    }

    /// Base offset of the first dirty segment with records newer than `time_ms`.
    fn first_younger(&self, first_dirty: Offset, time_ms: i64) -> Result<Option<Offset>, LogError> {
        for segment in self.inactive_from(first_dirty) {
            // A segment of unknown age counts as too recent, unless it is empty.
            let young = segment.largest_timestamp()?.is_none_or(|largest| largest > time_ms);
            if young && segment.size()? > 0 {
                return Ok(Some(segment.base()));
            }
        }
        Ok(None)
    }

    fn overdue_ms(&self, first_dirty: Offset, now_ms: i64) -> Result<i64, LogError> {
        let limit = now_ms.saturating_sub(self.max_lag_ms);
        let mut earliest = i64::MAX;
        // Without `max.compaction.lag.ms` no record is ever overdue, so avoid opening the files.
        let dirty = if self.max_lag_ms == i64::MAX { &[] } else { self.inactive_from(first_dirty) };
        for segment in dirty {
            if let Some(first) = segment.lag_start_ms(now_ms)? {
                earliest = earliest.min(first);
            }
        }
        Ok(if earliest < limit { limit - earliest } else { 0 })
    }
}
