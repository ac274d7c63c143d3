//! The contents of a transaction marker: decided by the coordinator, written by the partition
//! leader.

use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use headwater_records::control::TransactionMarker;

/// The end of a producer's transaction, as its coordinator decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionEnd {
    pub producer_id: ProducerId,
    pub producer_epoch: ProducerEpoch,
    /// True if the transaction is committed, false if it is aborted.
    pub committed: bool,
    /// The leader epoch of the coordinator's partition.
    pub coordinator_epoch: i32,
    /// The `transaction.version` level that the client uses.
    pub transaction_version: i16,
}

impl TransactionEnd {
    /// Encodes the marker as a control batch.
    #[must_use]
    pub fn batch(&self, wall_ms: i64) -> Vec<u8> {
        let marker =
            TransactionMarker { commit: self.committed, coordinator_epoch: self.coordinator_epoch };
        let producer = (self.producer_id, self.producer_epoch);
        // Use placeholders for the offset and leader epoch, which the append assigns.
        marker.batch(Offset::ZERO, LeaderEpoch::NONE, producer, wall_ms)
    }
}
