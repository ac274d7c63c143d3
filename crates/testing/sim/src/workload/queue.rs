//! One producer's batches for one partition, as Kafka's own client keeps them: in order, sent again
//! in order, never dropped before they are acknowledged.

use std::collections::VecDeque;

use headwater_records::Codec;

use super::Topic;
use super::record::{Identity, UnsentRecord, encode};
use crate::history::PartitionId;

/// A batch that is not acknowledged.
#[derive(Clone, Debug)]
pub struct Batch {
    /// The serial number that the workload's producer gave the batch's first record. It also
    /// identifies the batch.
    pub first: u64,
    /// The batch's records.
    pub drafts: Vec<UnsentRecord>,
    /// The sequence number of the batch's first record.
    pub base_sequence: i32,
    /// The batch's compression codec.
    pub codec: Codec,
}

#[derive(Debug)]
pub struct Queue {
    /// The target topic.
    pub topic: Topic,
    /// The target partition.
    pub place: PartitionId,
    /// The serial number that the simulated producer gives to the next record in this queue.
    pub next_number: u64,
    /// The unacknowledged batches, in order.
    pub batches: VecDeque<Batch>,
    /// The number of batches at the front that are in flight.
    pub sent: usize,
    next_sequence: i32,
    /// The number of the first record in the newest acknowledged batch.
    newest_acknowledged: u64,
    /// Whether the partition has state for this producer. Until it does, the broker accepts any
    /// sequence number, so only one batch may be in flight.
    pub known: bool,
    /// A batch failed: sending pauses until all in-flight batches have a response, then restarts
    /// from the first.
    pub rewinding: bool,
}

impl Queue {
    /// Creates a simulated producer's empty queue of unacknowledged batches for one partition.
    #[must_use]
    pub fn new(topic: &Topic, partition: i32) -> Self {
        Self {
            topic: topic.clone(),
            place: PartitionId { topic: topic.id, partition },
            next_number: 0,
            batches: VecDeque::new(),
            sent: 0,
            next_sequence: 0,
            newest_acknowledged: 0,
            known: false,
            rewinding: false,
        }
    }

    /// Appends a batch to the queue.
    pub fn push(&mut self, drafts: Vec<UnsentRecord>, codec: Codec) {
        let count = drafts.len();
        let first = self.next_number;
        let base_sequence = self.next_sequence;
        self.next_number += count as u64;
        self.next_sequence = advance(base_sequence, count);
        self.batches.push_back(Batch { first, drafts, base_sequence, codec });
    }

    /// Marks the next batch as sent, and returns its first record's number and its bytes.
    pub fn take(&mut self, identity: Identity) -> Option<(u64, Vec<u8>)> {
        if self.rewinding || (!self.known && self.sent > 0) {
            return None;
        }
        let batch = self.batches.get(self.sent)?;
        self.sent += 1;
        let sequence = if identity == Identity::NONE { -1 } else { batch.base_sequence };
        let bytes = encode(&batch.drafts, identity, sequence, batch.codec);
        Some((batch.first, bytes))
    }

    /// Removes an acknowledged batch.
    pub fn acknowledged(&mut self, first: u64) -> Option<Batch> {
        let at = self.batches.iter().position(|batch| batch.first == first)?;
        self.sent = self.sent.saturating_sub(1);
        self.newest_acknowledged = self.newest_acknowledged.max(first);
        let batch = self.batches.remove(at);
        // Limit sending to one in-flight batch while an earlier batch awaits a retry. Otherwise
        // later batches could evict it from the broker's producer state.
        self.known = self.batches.front().is_none_or(|next| next.first > self.newest_acknowledged);
        batch
    }

    /// Marks all queued batches as unsent, so that they are resent in order, for example on a new
    /// connection.
    pub fn rewind(&mut self) {
        self.sent = 0;
        self.rewinding = false;
    }

    /// Restarts the sequences at 0 for a new producer id, after the log lost the producer's state.
    pub fn renumber(&mut self) {
        self.rewind();
        self.known = false;
        let mut sequence = 0;
        for batch in &mut self.batches {
            batch.base_sequence = sequence;
            sequence = advance(sequence, batch.drafts.len());
        }
        self.next_sequence = sequence;
    }
}

/// Advances a producer sequence number by `count`, wrapping to 0 after 2^31 − 1.
fn advance(sequence: i32, count: usize) -> i32 {
    ((i64::from(sequence) + count as i64) % (i64::from(i32::MAX) + 1)) as i32
}
