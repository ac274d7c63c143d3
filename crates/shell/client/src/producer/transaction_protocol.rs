//! The two versions of the transaction protocol.
//!
//! | | first | second (KIP-890) |
//! | --- | --- | --- |
//! | used when | `transaction.version` is 0, 1 or unknown | it is 2 |
//! | a partition is added by | AddPartitionsToTxn, before its first batch is sent | Produce |
//! | a group's offsets are added by | AddOffsetsToTxn | TxnOffsetCommit |
//! | the epoch is bumped | after a failure | with every EndTxn |
//!
//! A transaction keeps the protocol version with which it began. If `transaction.version` is raised
//! to 2 while the producer runs, the producer bumps its epoch before its first KIP-890 transaction.

use std::ops::RangeInclusive;

use crate::net::cluster::Cluster;

/// The version of the transaction protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum TransactionProtocol {
    #[default]
    First,
    Second,
}

impl TransactionProtocol {
    /// The protocol for the finalized `transaction.version` that the brokers have reported.
    pub(super) fn of(cluster: &Cluster) -> TransactionProtocol {
        match cluster.finalized_level("transaction.version") {
            ..=1 => TransactionProtocol::First,
            _ => TransactionProtocol::Second,
        }
    }

    fn since(self, second: i16) -> RangeInclusive<i16> {
        match self {
            TransactionProtocol::First => 0..=second - 1,
            TransactionProtocol::Second => second..=i16::MAX,
        }
    }

    /// Returns the range of Produce request versions that may be used with this transaction
    /// protocol version.
    pub(super) fn produce(self) -> RangeInclusive<i16> {
        self.since(12)
    }

    /// The EndTxn versions of this protocol.
    pub(super) fn end(self) -> RangeInclusive<i16> {
        self.since(5)
    }

    /// Returns the TxnOffsetCommit versions that this version of the transaction protocol uses.
    /// Version 6 needs topic ids, and the request has only names.
    pub(super) fn commit_offsets(self) -> RangeInclusive<i16> {
        let (first, last) = self.since(5).into_inner();
        first..=last.min(5)
    }
}
