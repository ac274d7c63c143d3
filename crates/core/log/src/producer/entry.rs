//! The state of one producer (`ProducerStateEntry`).

use headwater_base::{Offset, ProducerEpoch};
use headwater_records::BatchHeader;

/// Number of recent batches that are retained per producer for duplicate detection.
pub const BATCHES_TO_RETAIN: usize = 5;

/// The metadata of a batch, retained for duplicate detection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchMetadata {
    /// Sequence number of the batch's last record.
    pub last_sequence: i32,
    /// Offset of the batch's last record.
    pub last_offset: Offset,
    /// Last offset minus first offset.
    pub offset_delta: i32,
    /// The batch's largest timestamp, in milliseconds.
    pub timestamp: i64,
}

impl BatchMetadata {
    /// Extracts the metadata from a batch header.
    #[must_use]
    pub fn of(batch: &BatchHeader) -> BatchMetadata {
        BatchMetadata {
            last_sequence: batch.last_sequence(),
            last_offset: batch.last_offset(),
            offset_delta: batch.last_offset_delta,
            timestamp: batch.max_timestamp,
        }
    }

    pub(crate) fn has_sequences_of(&self, batch: &BatchHeader) -> bool {
        self.last_sequence == batch.last_sequence() && self.first_sequence() == batch.base_sequence
    }

    /// Offset of the batch's first record.
    #[must_use]
    pub fn first_offset(&self) -> Offset {
        Offset(self.last_offset.0 - i64::from(self.offset_delta))
    }

    /// Sequence number of the batch's first record, allowing for the wraparound from 2³¹−1 to 0.
    #[must_use]
    pub fn first_sequence(&self) -> i32 {
        let first = self.last_sequence.wrapping_sub(self.offset_delta);
        if self.last_sequence < self.offset_delta {
            // The sequence numbers wrapped around within this batch. They wrap modulo 2³¹, not 2³².
            i32::MAX
                .wrapping_sub(self.offset_delta.wrapping_sub(self.last_sequence))
                .wrapping_add(1)
        } else {
            first
        }
    }
}

/// State of one producer in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerEntry {
    /// The highest producer epoch seen; −1 if none.
    pub epoch: ProducerEpoch,
    /// Epoch of the transaction coordinator that wrote the last marker; −1 when there was none.
    pub coordinator_epoch: i32,
    /// Timestamp of the producer's last batch or marker, in milliseconds.
    pub last_timestamp: i64,
    /// When the broker wrote the last batch, if that was long after its timestamp; otherwise −1.
    pub(super) backfilled_ms: i64,
    /// First offset of the producer's open transaction.
    pub transaction_first_offset: Option<Offset>,
    pub(super) batches: [BatchMetadata; BATCHES_TO_RETAIN],
    pub(super) count: u8,
    /// Whether the producer's recent batches are all known. False after loading a snapshot, which
    /// holds only the last batch.
    pub(super) complete: bool,
}

const NOTHING: BatchMetadata =
    BatchMetadata { last_sequence: -1, last_offset: Offset(-1), offset_delta: 0, timestamp: -1 };

impl Default for ProducerEntry {
    fn default() -> Self {
        ProducerEntry {
            epoch: ProducerEpoch::NONE,
            coordinator_epoch: -1,
            last_timestamp: -1,
            backfilled_ms: -1,
            transaction_first_offset: None,
            batches: [NOTHING; BATCHES_TO_RETAIN],
            count: 0,
            complete: true,
        }
    }
}

impl ProducerEntry {
    /// The retained batches of the current epoch, oldest first.
    #[must_use]
    pub fn batches(&self) -> &[BatchMetadata] {
        &self.batches[..usize::from(self.count)]
    }

    /// The producer's most recent batch.
    #[must_use]
    pub fn last_batch(&self) -> Option<&BatchMetadata> {
        self.batches().last()
    }

    /// Sequence number of the last record, −1 without any.
    #[must_use]
    pub fn last_sequence(&self) -> i32 {
        self.last_batch().map_or(-1, |batch| batch.last_sequence)
    }

    /// Sets the producer epoch. A change discards the batches of the old epoch.
    pub(super) fn set_epoch(&mut self, epoch: ProducerEpoch) {
        if self.epoch != epoch {
            self.epoch = epoch;
            self.count = 0;
            self.complete = true;
        }
    }

    /// Marks this producer state as incomplete: the log may contain further batches from the
    /// producer's current epoch.
    pub(super) fn set_incomplete(&mut self) {
        self.complete = false;
    }

    /// Whether the entry holds all recent batches needed for duplicate detection.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.complete || usize::from(self.count) == BATCHES_TO_RETAIN
    }

    /// Completes the producer's recent batches for duplicate detection by prepending the older
    /// batches in `before` (oldest first), as far as they fit.
    pub(super) fn complete(&mut self, before: &[BatchMetadata]) {
        self.complete = true;
        let room = BATCHES_TO_RETAIN - usize::from(self.count);
        let before = &before[before.len().saturating_sub(room)..];
        self.batches.rotate_right(before.len());
        self.batches[..before.len()].copy_from_slice(before);
        self.count += before.len() as u8;
    }

    /// Adds a batch, and evicts the oldest one if the entry is full.
    pub(super) fn add_batch(&mut self, epoch: ProducerEpoch, batch: BatchMetadata) {
        self.set_epoch(epoch);
        if usize::from(self.count) == BATCHES_TO_RETAIN {
            self.batches.rotate_left(1);
            self.count -= 1;
        }
        self.batches[usize::from(self.count)] = batch;
        self.count += 1;
        self.last_timestamp = batch.timestamp;
        self.backfilled_ms = -1;
    }

    /// The retained batch with exactly the sequence numbers of `batch`, if `batch` has the current
    /// epoch.
    #[must_use]
    pub fn find_duplicate(&self, batch: &BatchHeader) -> Option<BatchMetadata> {
        if batch.producer_epoch != self.epoch {
            return None;
        }
        self.batches().iter().find(|known| known.has_sequences_of(batch)).copied()
    }

    /// Notes that the producer's last batch was written at about `now_ms`. Apache Kafka counts the
    /// expiration from the batch's timestamp alone, and so forgets a producer of old records while
    /// it is still retrying.
    pub(super) fn note_write(&mut self, now_ms: i64, expiration_ms: i64) {
        if now_ms.saturating_sub(self.last_timestamp) > expiration_ms / 2 {
            self.backfilled_ms = now_ms;
        }
    }

    /// The time from which the producer counts as idle.
    pub(super) fn idle_since_ms(&self) -> i64 {
        self.last_timestamp.max(self.backfilled_ms)
    }

    /// Whether the producer has been idle for `expiration_ms`. A producer with an open transaction
    /// never expires.
    #[must_use]
    pub fn is_expired(&self, now_ms: i64, expiration_ms: i64) -> bool {
        self.transaction_first_offset.is_none()
            && now_ms.saturating_sub(self.idle_since_ms()) >= expiration_ms
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_sequence_wraps() {
        let batch = |last_sequence, offset_delta| BatchMetadata {
            last_sequence,
            last_offset: Offset(100),
            offset_delta,
            timestamp: 0,
        };
        assert_eq!(batch(9, 9).first_sequence(), 0);
        assert_eq!(batch(0, 1).first_sequence(), i32::MAX);
        assert_eq!(batch(3, 5).first_sequence(), i32::MAX - 1);
        assert_eq!(batch(9, 4).first_offset(), Offset(96));
    }

    #[test]
    fn five_batches_are_kept_and_a_new_epoch_forgets_them() {
        let mut entry = ProducerEntry::default();
        for index in 0..7 {
            let batch = BatchMetadata {
                last_sequence: index,
                last_offset: Offset(i64::from(index)),
                offset_delta: 0,
                timestamp: 1,
            };
            entry.add_batch(ProducerEpoch(0), batch);
        }
        let sequences: Vec<i32> = entry.batches().iter().map(|batch| batch.last_sequence).collect();
        assert_eq!(sequences, [2, 3, 4, 5, 6]);
        entry.set_epoch(ProducerEpoch(1));
        assert!(entry.batches().is_empty() && entry.last_sequence() == -1);
    }
}
