//! Producer counters for application metrics.

use super::{Core, Producer};
use crate::machine::producer::Sent;

/// Totals since the producer was made, and its current backlog.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProducerCounters {
    /// Records that were acknowledged.
    pub records: u64,
    /// Records that failed after they were placed in a batch.
    pub failed_records: u64,
    /// Batches that were sent, retries included.
    pub batches: u64,
    /// Batches that were sent as retries.
    pub retries: u64,
    /// Bytes of the sent batches, after compression.
    pub sent_bytes: u64,
    /// The part of `buffer.memory` that unacknowledged records use now.
    pub buffered_bytes: u64,
}

impl Core {
    pub(super) fn count_batch(&self, sent: &Sent) {
        let attempts = self.machine.borrow().attempts((&sent.topic, sent.partition), sent.id);
        let counters = &mut *self.counters.borrow_mut();
        counters.batches += 1;
        counters.retries += u64::from(attempts > 1);
        counters.sent_bytes += sent.bytes.len() as u64;
    }
}

impl Producer {
    /// The producer's counters.
    #[must_use]
    pub fn counters(&self) -> ProducerCounters {
        let buffered_bytes = self.core.memory.capacity() - self.core.memory.available();
        ProducerCounters { buffered_bytes, ..*self.core.counters.borrow() }
    }
}
