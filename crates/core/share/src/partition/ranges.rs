//! Tracks the delivery state of every offset between a share partition's start and end offsets,
//! stored as indexed offset ranges.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use super::store::DeadLetterCause;

/// Consecutive offsets; the end is exclusive.
pub(super) type Span = Range<i64>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lock {
    pub member: Arc<str>,
    pub deadline_ms: i64,
}

/// The state that a record enters when its share state write is committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Released,
    Accepted,
    Archived,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The record can be acquired. With per-key ordering, it must first wait for earlier records
    /// with the same key.
    Available,
    /// The record was released, and becomes available at this monotonic time.
    BackingOff {
        until_ms: i64,
    },
    /// The record becomes available at this wall-clock time.
    Scheduled {
        wall_ms: i64,
    },
    Acquired(Lock),
    /// The record's new delivery state is being written to the share coordinator. If the write
    /// fails, the record becomes acquired again under its previous `lock`; if it had no lock, the
    /// write is retried.
    Storing {
        outcome: Outcome,
        lock: Option<Lock>,
    },
    DeadLetterDue(DeadLetterCause),
    /// The record was accepted or archived.
    Finished,
}

#[derive(Clone, Debug)]
pub(super) struct OffsetRange {
    pub end: i64,
    pub phase: Phase,
    pub delivery_count: i16,
    /// The offsets that were first acquired in one batch with this range (Kafka's `InFlightBatch`).
    /// Redelivery throttling applies per batch.
    pub in_flight_batch: Span,
    /// The hash of the record's key, set only if the share group delivers in order per key. The
    /// range then covers a single record.
    pub key_hash: Option<u64>,
}

/// The numbers of offsets by delivery state.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    /// The number of offsets that are acquired, or whose acknowledgement is being stored.
    pub locked: i64,
    pub dead_letters_due: i64,
    pub finished: i64,
}

/// The delivery states of a share partition's offsets, as contiguous ranges that start at the first
/// unfinished record. The secondary indexes identify a range by its first offset.
#[derive(Debug, Default)]
pub(super) struct Ranges {
    start: i64,
    end: i64,
    ranges: BTreeMap<i64, OffsetRange>,
    counts: Counts,
    /// The start offsets of the ranges that can be delivered now: they are available, and no
    /// earlier record with the same key is unfinished.
    deliverable: BTreeSet<i64>,
    /// The monotonic expiry time of each acquisition lock and redelivery back-off, with the first
    /// offset of its range.
    deadlines: BTreeSet<(i64, i64)>,
    /// The records that are scheduled for later delivery, ordered by wall-clock delivery time.
    scheduled: BTreeSet<(i64, i64)>,
    /// The key hash and offset of each record that is not yet acknowledged or archived, used to
    /// deliver each key's records in order.
    keys: BTreeSet<(u64, i64)>,
}

impl Ranges {
    pub(super) fn new(start: i64) -> Self {
        Self { start, end: start, ..Self::default() }
    }

    pub(super) fn start(&self) -> i64 {
        self.start
    }

    /// The share partition's end offset: the first offset that it has not yet read from the log.
    pub(super) fn end(&self) -> i64 {
        self.end
    }

    pub(super) fn counts(&self) -> Counts {
        self.counts
    }

    pub(super) fn unfinished(&self) -> i64 {
        self.end - self.start - self.counts.finished
    }

    /// Iterates over the offset ranges that overlap `span`, yielding each range with its
    /// intersection with `span`.
    pub(super) fn overlapping(&self, span: Span) -> impl Iterator<Item = (Span, &OffsetRange)> {
        let from =
            self.ranges.range(..=span.start).next_back().map_or(span.start, |(first, _)| *first);
        self.ranges
            .range(from..span.end.max(from))
            .map(move |(first, range)| (span.start.max(*first)..span.end.min(range.end), range))
            .filter(|(part, _)| !part.is_empty())
    }

    /// The acquirable offset ranges that overlap `span`; see [`Self::overlapping`].
    pub(super) fn deliverable(&self, span: Span) -> impl Iterator<Item = (Span, &OffsetRange)> {
        let from = self.deliverable.range(..=span.start).next_back().copied().unwrap_or(span.start);
        self.deliverable
            .range(from..span.end.max(from))
            .map(|first| (*first, &self.ranges[first]))
            .map(move |(first, range)| (span.start.max(first)..span.end.min(range.end), range))
            .filter(|(part, _)| !part.is_empty())
    }

    pub(super) fn first_deliverable(&self) -> Option<i64> {
        self.deliverable.first().copied()
    }

    /// The ranges that are acquired or backing off, by their deadlines.
    pub(super) fn by_deadline(&self) -> impl Iterator<Item = (i64, Span, &OffsetRange)> {
        self.deadlines.iter().map(|&(at_ms, first)| {
            let range = &self.ranges[&first];
            (at_ms, first..range.end, range)
        })
    }

    pub(super) fn first_scheduled(&self) -> Option<(i64, Span)> {
        self.scheduled.first().map(|&(wall_ms, first)| (wall_ms, first..self.ranges[&first].end))
    }

    /// Appends a range from the current end offset up to `end`, with the given delivery phase and
    /// count.
    pub(super) fn push(&mut self, end: i64, phase: Phase, delivery_count: i16) {
        let first = self.end;
        if end > first {
            self.end = end;
            self.insert(
                first,
                OffsetRange {
                    end,
                    phase,
                    delivery_count,
                    in_flight_batch: first..end,
                    key_hash: None,
                },
            );
            self.normalize(first);
        }
    }

    /// Applies `change` to each offset range in `span`, after splitting the ranges that cross the
    /// bounds of `span`. Callers must assign record key hashes to ranges in offset order.
    pub(super) fn update(&mut self, span: Span, mut change: impl FnMut(Span, &mut OffsetRange)) {
        let mut offset = span.start;
        loop {
            // Finished offset ranges are merged and removed during the loop, so each iteration
            // looks its range up again.
            offset = offset.max(self.start);
            if offset >= span.end.min(self.end) {
                return;
            }
            self.split_at(offset);
            if self.ranges[&offset].end > span.end {
                self.split_at(span.end);
            }
            let mut range = self.remove(offset);
            let (end, key_before) = (range.end, range.key_hash);
            change(offset..end, &mut range);
            if range.phase == Phase::Finished {
                range.key_hash = None;
            }
            if let Some(key_hash) = key_before.filter(|key_hash| range.key_hash != Some(*key_hash))
            {
                self.release_key(key_hash, offset);
            }
            self.insert(offset, range);
            self.normalize(offset);
            offset = end;
        }
    }

    pub(super) fn set_phase(&mut self, span: Span, phase: &Phase) {
        self.update(span, |_, range| range.phase = phase.clone());
    }

    /// Groups the never-acquired offsets of `span` into one in-flight batch. Adjacent available
    /// ranges without key ordering are merged, so that a fetch's cost does not depend on its number
    /// of record batches.
    pub(super) fn form_in_flight_batch(&mut self, span: Span) {
        let is_plain =
            |range: &OffsetRange| range.phase == Phase::Available && range.key_hash.is_none();
        let mut joined = Vec::new();
        let mut previous = None::<&mut OffsetRange>;
        for (first, range) in self.ranges.range_mut(span.clone()) {
            range.in_flight_batch = span.clone();
            match &mut previous {
                Some(previous) if is_plain(previous) && is_plain(range) => {
                    debug_assert_eq!(previous.end, *first, "offset ranges are contiguous");
                    previous.end = range.end;
                    joined.push(*first);
                }
                _ => previous = Some(range),
            }
        }
        for first in joined {
            self.ranges.remove(&first);
            self.deliverable.remove(&first);
        }
    }

    /// Moves the start offset to at least `offset`, whatever the state of the records below it.
    pub(super) fn remove_below(&mut self, offset: i64) {
        self.set_phase(self.start..offset, &Phase::Finished);
        self.push(offset, Phase::Finished, 0);
    }

    fn split_at(&mut self, offset: i64) {
        let Some((&first, range)) = self.ranges.range(..offset).next_back() else { return };
        if range.end > offset {
            let tail = self.remove(first);
            self.insert(first, OffsetRange { end: offset, ..tail.clone() });
            self.insert(offset, tail);
        }
    }

    /// If the records in the offset range at `first` need no further delivery, merges that range
    /// with adjacent finished ranges. If the result begins at the share partition's start offset,
    /// advances the start offset past it.
    fn normalize(&mut self, mut first: i64) {
        let is_finished = |range: &OffsetRange| range.phase == Phase::Finished;
        if !is_finished(&self.ranges[&first]) {
            return;
        }
        let mut range = self.remove(first);
        if self.ranges.get(&range.end).is_some_and(is_finished) {
            range.end = self.remove(range.end).end;
        }
        if let Some((&before, _)) =
            self.ranges.range(..first).next_back().filter(|(_, range)| is_finished(range))
        {
            self.remove(before);
            first = before;
        }
        if first == self.start {
            self.start = range.end;
        } else {
            self.insert(first, range);
        }
    }

    /// Removes a record from its key's delivery queue, and makes the next record with that key
    /// deliverable if it is available.
    fn release_key(&mut self, key_hash: u64, offset: i64) {
        self.keys.remove(&(key_hash, offset));
        if let Some(next) = self.first_of_key(key_hash)
            && self.ranges[&next].phase == Phase::Available
        {
            self.deliverable.insert(next);
        }
    }

    fn first_of_key(&self, key_hash: u64) -> Option<i64> {
        self.keys
            .range((key_hash, i64::MIN)..=(key_hash, i64::MAX))
            .next()
            .map(|(_, offset)| *offset)
    }

    fn insert(&mut self, first: i64, range: OffsetRange) {
        debug_assert!(
            self.start <= first && first < range.end && range.end <= self.end,
            "{first}..{} is out of bounds",
            range.end
        );
        debug_assert!(
            self.overlapping(first..range.end).next().is_none(),
            "{first}..{} overlaps a range",
            range.end
        );

        if let Some(key_hash) = range.key_hash {
            self.keys.insert((key_hash, first));
        }
        let is_first_of_key = |key_hash| self.first_of_key(key_hash) == Some(first);
        match range.phase {
            Phase::Available if range.key_hash.is_none_or(is_first_of_key) => {
                self.deliverable.insert(first)
            }
            Phase::BackingOff { until_ms: at_ms }
            | Phase::Acquired(Lock { deadline_ms: at_ms, .. }) => {
                self.deadlines.insert((at_ms, first))
            }
            Phase::Scheduled { wall_ms } => self.scheduled.insert((wall_ms, first)),
            _ => false,
        };

        self.count(&range.phase, range.end - first);
        debug_assert!(
            self.counts.locked + self.counts.dead_letters_due <= self.unfinished(),
            "an offset is counted twice: {:?}",
            self.counts
        );
        self.ranges.insert(first, range);
    }

    /// Removes and returns the offset range that starts at `first`. The range keeps its position in
    /// the delivery order of its record key.
    fn remove(&mut self, first: i64) -> OffsetRange {
        let range = self.ranges.remove(&first).expect("a range starts here");
        match range.phase {
            Phase::Available => self.deliverable.remove(&first),
            Phase::BackingOff { until_ms: at_ms }
            | Phase::Acquired(Lock { deadline_ms: at_ms, .. }) => {
                self.deadlines.remove(&(at_ms, first))
            }
            Phase::Scheduled { wall_ms } => self.scheduled.remove(&(wall_ms, first)),
            _ => false,
        };
        self.count(&range.phase, first - range.end);
        debug_assert!(
            self.counts.locked.min(self.counts.dead_letters_due).min(self.counts.finished) >= 0,
            "{:?}",
            self.counts
        );
        range
    }

    fn count(&mut self, phase: &Phase, offsets: i64) {
        match phase {
            Phase::Acquired(_) | Phase::Storing { .. } => self.counts.locked += offsets,
            Phase::DeadLetterDue(_) => self.counts.dead_letters_due += offsets,
            Phase::Finished => self.counts.finished += offsets,
            Phase::Available | Phase::BackingOff { .. } | Phase::Scheduled { .. } => {}
        }
    }
}
