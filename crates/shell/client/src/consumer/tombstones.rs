//! Detects that compaction may have removed a tombstone before a task could read it.
//!
//! Both of these must hold: the unread records can be older than the topic's `delete.retention.ms`,
//! and offsets are missing among them. Record timestamps cannot show that age, because producers
//! choose them, so the task commits the time up to which it has read everything.

use std::collections::{BTreeMap, BTreeSet};

use super::BatchInfo;

/// The committed time is rounded down to this fraction of the retention, so that the offsets of an
/// idle task rarely change.
const STEPS_PER_RETENTION: i64 = 32;
const MAX_PRODUCERS: usize = 1_000;

/// The place of a transactional record among those of its producer.
#[derive(Clone, Copy, Debug)]
pub struct Origin {
    producer_id: i64,
    producer_epoch: i16,
    /// The offset and the sequence number with which the record's batch began.
    base_offset: i64,
    base_sequence: i32,
}

impl Origin {
    /// The origin of a batch's records, if they are transactional.
    #[must_use]
    pub fn of(batch: &BatchInfo) -> Option<Self> {
        batch.is_transactional.then_some(Self {
            producer_id: batch.producer_id,
            producer_epoch: batch.producer_epoch,
            base_offset: batch.base_offset,
            base_sequence: batch.base_sequence,
        })
    }
}

/// Watches one compacted partition that is read as a table.
#[derive(Debug)]
pub struct TombstoneWatch {
    retention_ms: i64,
    /// Every unread tombstone of a row that the task has was written after this time. `None`
    /// before the first record.
    caught_up_ms: Option<i64>,
    /// An end offset of the partition, and when it was seen.
    goal: Option<(i64, i64)>,
    next_offset: Option<i64>,
    /// The transactional producers whose marker can explain a missing offset.
    producers: BTreeSet<i64>,
    /// The epoch and the next sequence number of each transactional producer.
    sequences: BTreeMap<i64, (i16, i32)>,
    /// Whether nothing has been read since the task resumed, possibly just before a marker.
    has_resumed: bool,
}

impl TombstoneWatch {
    /// Begins at a committed offset, with the time that [`Self::commit`] has returned for it.
    #[must_use]
    pub fn new(retention_ms: i64, offset: Option<i64>, caught_up_ms: Option<i64>) -> Self {
        TombstoneWatch {
            retention_ms,
            caught_up_ms,
            goal: None,
            next_offset: offset,
            producers: BTreeSet::new(),
            sequences: BTreeMap::new(),
            has_resumed: true,
        }
    }

    /// Applies a change of the topic's `delete.retention.ms`.
    pub fn set_retention_ms(&mut self, retention_ms: i64) {
        self.retention_ms = retention_ms;
    }

    /// Takes the offsets of newly fetched records, each with its origin if it is
    /// transactional. Returns the first offset at which a tombstone may have expired.
    pub fn observe(
        &mut self,
        records: impl Iterator<Item = (i64, Option<Origin>)>,
        position: i64,
        end_offset: Option<i64>,
        now_ms: i64,
    ) -> Option<i64> {
        let mut missing = None;
        for (offset, origin) in records {
            let producer = origin.map(|it| it.producer_id);
            self.caught_up_ms.get_or_insert(now_ms);
            if std::mem::take(&mut self.has_resumed) {
                self.producers.extend(producer);
            }

            let lacks_predecessor = origin.is_some_and(|it| self.lacks_predecessor(offset, it));
            missing =
                missing.or(self.next_offset.filter(|_| lacks_predecessor)).or(self.skip_to(offset));
            self.next_offset = Some(offset + 1);
            if self.producers.len() < MAX_PRODUCERS {
                self.producers.extend(producer);
            }
        }

        // The offset at which the task has resumed can be the marker of its last transaction.
        if !self.has_resumed || self.next_offset != Some(position - 1) {
            missing = missing.or(self.skip_to(position));
        }

        // A goal is kept while the log grows, or a busy task would never reach one.
        if let Some(end) = end_offset.filter(|end| self.goal.is_none_or(|(goal, _)| *end <= goal)) {
            self.goal = Some((end, now_ms));
        }

        missing.filter(|_| self.is_overdue(now_ms))
    }

    /// Whether the record that its producer wrote before this one is missing. A marker takes an offset
    /// but no sequence number, and is never inside a batch.
    fn lacks_predecessor(&mut self, offset: i64, origin: Origin) -> bool {
        let Origin { producer_id, producer_epoch, base_offset, base_sequence } = origin;
        let sequence_at =
            |offset: i64| base_sequence.wrapping_add((offset - base_offset) as i32) & i32::MAX;

        let last = self.sequences.insert(producer_id, (producer_epoch, sequence_at(offset + 1)));
        if self.sequences.len() > MAX_PRODUCERS {
            self.sequences.pop_first();
        }
        match last {
            Some((epoch, next)) => {
                sequence_at(offset) > if epoch == producer_epoch { next } else { 0 }
            }
            None => self.next_offset.is_some_and(|next| offset > next.max(base_offset)),
        }
    }

    fn is_overdue(&self, now_ms: i64) -> bool {
        self.caught_up_ms.is_some_and(|ms| now_ms - ms > self.retention_ms)
    }

    /// Returns the first skipped offset, unless transaction markers can explain all of them.
    fn skip_to(&mut self, offset: i64) -> Option<i64> {
        let next = self.next_offset.replace(offset)?;
        let open_transactions = self.producers.len() as i64;
        if offset - next == open_transactions {
            self.producers.clear();
        }
        (offset - next > open_transactions).then_some(next)
    }

    /// Returns the time to commit together with `offset`.
    pub fn commit(&mut self, offset: i64) -> Option<i64> {
        if let Some((_, seen_ms)) = self.goal.take_if(|(end, _)| offset >= *end)
            && offset > 0
        {
            self.caught_up_ms = self.caught_up_ms.max(Some(seen_ms));
        }

        let step_ms = (self.retention_ms / STEPS_PER_RETENTION).max(1);
        self.caught_up_ms.map(|ms| ms - ms % step_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RETENTION_MS: i64 = 32;

    /// Resumes at offset 10, where the task had caught up at the time 100.
    fn resume(offsets: &[i64], producer: Option<i64>, end: i64, now_ms: i64) -> Option<i64> {
        let records = offsets.iter().zip(0..).map(|(&base_offset, base_sequence)| {
            let origin =
                |producer_id| Origin { producer_id, producer_epoch: 0, base_offset, base_sequence };
            (base_offset, producer.map(origin))
        });
        TombstoneWatch::new(RETENTION_MS, Some(10), Some(100)).observe(
            records,
            end,
            Some(end),
            now_ms,
        )
    }

    #[test]
    fn a_loss_needs_both_a_missing_offset_and_an_expired_retention() {
        assert_eq!(resume(&[10, 12], None, 13, 133), Some(11));
        assert_eq!(resume(&[11], None, 12, 133), Some(10));
        assert_eq!(resume(&[], None, 20, 133), Some(10));

        assert_eq!(resume(&[10, 12], None, 13, 132), None);
        assert_eq!(resume(&[10, 11], None, 12, 9_999), None);
    }

    #[test]
    fn transaction_markers_are_no_loss() {
        assert_eq!(resume(&[11, 13, 14], Some(7), 16, 9_999), None);
        assert_eq!(resume(&[10, 14], Some(7), 16, 9_999), Some(11));
    }

    #[test]
    fn one_removed_record_of_a_transaction_is_no_marker() {
        // A record is its offset, its producer and epoch, and its batch's offset and sequence.
        let cases: [(&[_], _); 7] = [
            (&[(11, 7, 0, 10, 5)], Some(10)),
            (&[(10, 7, 0, 10, 5), (12, 7, 0, 10, 5)], Some(11)),
            (&[(10, 7, 0, 10, 5), (12, 7, 0, 12, 7)], Some(11)),
            (&[(10, 7, 0, 10, 5), (12, 8, 0, 12, 0), (15, 8, 1, 15, 0)], Some(13)),
            (&[(10, 7, 0, 8, 5), (12, 7, 0, 12, 8)], None),
            (&[(10, 7, 0, 10, 5), (12, 7, 1, 12, 0)], None),
            (&[(10, 7, 0, 10, i32::MAX), (11, 8, 0, 11, 0), (14, 7, 0, 14, 0)], None),
        ];

        for (records, expected) in cases {
            let end = records[records.len() - 1].0 + 2;
            let fetched = records.iter().map(
                |&(offset, producer_id, producer_epoch, base_offset, base_sequence)| {
                    (
                        offset,
                        Some(Origin { producer_id, producer_epoch, base_offset, base_sequence }),
                    )
                },
            );
            let mut watch = TombstoneWatch::new(RETENTION_MS, Some(10), Some(100));
            assert_eq!(watch.observe(fetched, end, Some(end), 9_999), expected, "{records:?}");
        }
    }

    #[test]
    fn a_first_read_has_the_retention_to_reach_the_end() {
        let mut watch = TombstoneWatch::new(RETENTION_MS, Some(0), None);
        assert_eq!(watch.observe([(5, None)].into_iter(), 6, Some(20), 100), None);
        assert_eq!(watch.observe([(9, None)].into_iter(), 10, Some(20), 130), None);
        assert_eq!(watch.commit(10), Some(100));
        assert_eq!(watch.observe([(19, None)].into_iter(), 20, Some(20), 140), Some(10));
    }

    #[test]
    fn an_idle_task_stays_caught_up() {
        let mut watch = TombstoneWatch::new(RETENTION_MS, Some(10), Some(100));
        assert_eq!(watch.observe([].into_iter(), 10, Some(10), 500), None);
        assert_eq!(watch.commit(10), Some(500));
    }
}
