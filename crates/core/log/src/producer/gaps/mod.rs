//! Keeps a batch from overtaking an earlier one of its producer: a leader believes a gap in the
//! sequence numbers only when the producer repeats it.
//!
//! A batch can arrive before its predecessor, because that one was refused or went to the previous
//! leader. Both of Kafka's immediate answers then cause damage:
//!
//! - A log that does not know the producer accepts any sequence number (KAFKA-15591), and
//!   librdkafka reports the earlier batch as delivered too. Requiring sequence 0 instead would stop
//!   the producers that outlive their state or their topic.
//! - Otherwise the batch is out of order. librdkafka then bumps its epoch and renumbers the
//!   unacknowledged batches of all partitions, so those that were appended are stored twice.
//!
//! Clients retry their oldest batch first. So the leader answers a gap with a retriable
//! error, and gives Kafka's answer when that batch returns without a lower one before it.
//! [`SequenceGaps`] sees the lower batches that reach the partition, and [`ConnectionSequences`]
//! those that are refused on the way. Neither is stored, because forgetting costs only a retry.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use headwater_base::{ProducerEpoch, ProducerId};
use headwater_records::BatchHeader;
use headwater_records::header::increment_sequence;

use super::entry::ProducerEntry;

/// The most producers with a gap that a partition remembers.
const MAX_PRODUCERS: usize = 10_000;
/// The most refused batches that are remembered for one producer. Clients have five in flight.
const MAX_BATCHES: usize = 128;
/// The time without a retry after which a producer's gap may be forgotten to make room.
const ABANDONED_AFTER_MS: i64 = 60_000;
/// The most pairs of a producer and a partition that a connection remembers.
const MAX_PAIRS: usize = 16_384;

/// Whether `sequence` comes after `other`. Sequence numbers wrap from 2³¹−1 to 0.
fn is_after(sequence: i32, other: i32) -> bool {
    (1..1 << 30).contains(&(sequence.wrapping_sub(other) & i32::MAX))
}

/// Whether the log lacks the batch before `batch`, as far as the producer's state shows.
fn has_gap(producer: Option<&ProducerEntry>, batch: &BatchHeader) -> bool {
    match producer {
        // The log refuses a fenced epoch, whatever its sequence number is.
        Some(it) if it.epoch > batch.producer_epoch => false,
        Some(it) if it.epoch == batch.producer_epoch => {
            is_after(batch.base_sequence, increment_sequence(it.last_sequence(), 1))
        }
        _ => batch.base_sequence != 0,
    }
}

/// How a batch relates to its producer's earlier batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gap {
    /// No earlier batch is missing.
    None,
    /// An earlier batch may still arrive, so this one must get a retriable error.
    Suspected,
    /// The producer has repeated the batch as its oldest, so the log decides.
    Confirmed,
}

/// The batches that a partition's leader has refused because of a gap, in its current leader epoch.
#[derive(Debug, Default)]
pub struct SequenceGaps(BTreeMap<(ProducerId, ProducerEpoch), RefusedBatches>);

#[derive(Debug, Default)]
struct RefusedBatches {
    /// The first sequence number of each batch, in ascending order.
    sequences: Vec<i32>,
    last_seen_ms: i64,
}

impl SequenceGaps {
    /// Classifies an idempotent batch. The leader must call this even for a batch that it refuses
    /// for another reason. `is_pipelined` is the result of [`ConnectionSequences::receive`].
    pub fn check(
        &mut self,
        producer: Option<&ProducerEntry>,
        batch: &BatchHeader,
        is_pipelined: bool,
        now_ms: i64,
    ) -> Gap {
        if !has_gap(producer, batch) {
            self.forget(batch);
            return Gap::None;
        }

        let key = (batch.producer_id, batch.producer_epoch);
        if self.0.len() == MAX_PRODUCERS && !self.0.contains_key(&key) {
            self.0.retain(|_, it| (0..ABANDONED_AFTER_MS).contains(&(now_ms - it.last_seen_ms)));
            if self.0.len() == MAX_PRODUCERS {
                return Gap::Suspected;
            }
        }

        let RefusedBatches { sequences, last_seen_ms } = self.0.entry(key).or_default();
        let is_repeated = sequences.contains(&batch.base_sequence);
        *last_seen_ms = now_ms;

        // The producer still has this batch, so none of the higher ones is its oldest.
        sequences.retain(|&earlier| is_after(batch.base_sequence, earlier));
        if sequences.len() < MAX_BATCHES {
            sequences.push(batch.base_sequence);
        } else if !is_pipelined {
            *sequences = vec![batch.base_sequence];
        }

        if is_repeated && !is_pipelined { Gap::Confirmed } else { Gap::Suspected }
    }

    /// Forgets the refused batches of the producer of `batch`.
    pub fn forget(&mut self, batch: &BatchHeader) {
        self.0.remove(&(batch.producer_id, batch.producer_epoch));
    }
}

/// The epoch and first sequence number of the last batch that one connection has received for each
/// pair of a producer and a partition.
#[derive(Debug, Default)]
pub struct ConnectionSequences {
    /// The value is `None` after [`Self::acknowledge`].
    by_pair: BTreeMap<u64, Option<(ProducerEpoch, i32)>>,
    /// The keys of `by_pair`, from which one to evict is picked by its index.
    pairs: Vec<u64>,
    evictions: u64,
}

impl ConnectionSequences {
    /// Notes a batch, and returns whether it may follow a lower one on this connection. If so, it
    /// is not the start of a retry. `pair` is a hash of the producer id and the partition.
    pub fn receive(&mut self, pair: u64, batch: &BatchHeader) -> bool {
        let last = self.by_pair.insert(pair, Some((batch.producer_epoch, batch.base_sequence)));
        if let Some(last) = last {
            return last.is_some_and(|(epoch, sequence)| {
                epoch == batch.producer_epoch && is_after(batch.base_sequence, sequence)
            });
        }
        if self.pairs.len() < MAX_PAIRS {
            self.pairs.push(pair);
            return false;
        }

        // Evict an arbitrary pair. If the oldest went first, a client that cycles through more
        // pairs than the limit would never have a retry recognized.
        self.evictions += 1;
        let index = pair.wrapping_add(self.evictions) as usize % MAX_PAIRS;
        self.by_pair.remove(&std::mem::replace(&mut self.pairs[index], pair));

        // This pair's previous batch may have been evicted too.
        true
    }

    /// Notes that a batch has succeeded. If it is the pair's last, the next one cannot overtake it.
    pub fn acknowledge(&mut self, pair: u64, epoch: ProducerEpoch, sequence: i32) {
        if let Some(last) = self.by_pair.get_mut(&pair) {
            last.take_if(|last| *last == (epoch, sequence));
        }
    }
}
