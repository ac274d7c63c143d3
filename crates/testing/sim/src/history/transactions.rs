//! Records the requests and responses of transactional producers and `read_committed` consumers, as
//! input for the transaction invariants. This module checks nothing.

use std::collections::{BTreeMap, BTreeSet};

use super::{PartitionId, RecordId};

/// A producer id and epoch. The tuples sort in the order in which the coordinator issues them.
pub type Producer = (i64, i16);

/// A transaction's outcome, as known to its producer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Outcome {
    /// No commit was requested, so the transaction can only abort.
    #[default]
    Open,
    /// A commit was requested, but no response reported its outcome.
    Unknown,
    /// The EndTxn response confirmed the commit.
    Committed,
    /// The EndTxn response confirmed the abort, or reported that this producer could no longer
    /// commit.
    Aborted,
}

/// The simulation's record of one transaction: its transactional id, its records, and the outcome
/// that its producer observed.
#[derive(Clone, Debug, Default)]
pub struct Transaction {
    /// The index of the transactional id that the transaction belongs to.
    pub id: u32,
    /// The outcome, as known to the producer.
    pub outcome: Outcome,
    /// The transaction's records with their partitions. A commit is requested only after all are
    /// acknowledged.
    pub records: BTreeSet<(PartitionId, RecordId)>,
    /// The transaction includes a consumer offset commit.
    pub has_offsets: bool,
}

/// One response to a `read_committed` fetch.
#[derive(Clone, Debug)]
pub struct CommittedRead {
    /// The node incarnation that responded.
    pub incarnation: usize,
    /// The partition that was fetched.
    pub place: PartitionId,
    /// The fetch offset.
    pub from: i64,
    /// The exclusive end of the returned offset range.
    pub to: i64,
    /// The records that a consumer delivers from this range.
    pub records: Vec<(i64, RecordId)>,
}

/// The result of an OffsetFetch with `require_stable` for a transactional id's group.
#[derive(Clone, Copy, Debug)]
pub struct FetchedOffsets {
    /// The node incarnation that responded.
    pub incarnation: usize,
    /// The transactional id.
    pub id: u32,
    /// The latest transaction with consumer offsets whose commit was acknowledged before this
    /// OffsetFetch was sent.
    pub floor: Option<u32>,
    /// The transaction that committed the returned offsets; `None` if there are none.
    pub transaction: Option<u32>,
}

/// The records and consumer offsets that transactions have committed by the end of a simulation
/// scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LastCommitted {
    /// Offsets of the records that a `read_committed` consumer gets.
    pub records: BTreeMap<(PartitionId, RecordId), Vec<i64>>,
    /// Maps each transactional id that has committed consumer offsets to the number of the
    /// transaction that committed them.
    pub offsets: BTreeMap<u32, u32>,
}

#[derive(Debug, Default)]
pub struct TransactionHistory {
    /// All transactions, by number. Those of one transactional id are numbered in the order in
    /// which they may commit.
    pub transactions: BTreeMap<u32, Transaction>,
    /// The newest producer that each transactional id is known to have.
    pub newest: BTreeMap<u32, Producer>,
    /// The numbers of InitProducerId requests and responses per transactional id.
    pub initializations: BTreeMap<u32, (u64, u64)>,
    /// Requests that were accepted from a producer after it was fenced.
    pub after_fence: Vec<String>,
    /// All `read_committed` fetch results.
    pub reads: Vec<CommittedRead>,
    /// The results of the clients' requests for committed offsets.
    pub fetched: Vec<FetchedOffsets>,
    /// The committed data that was read at the end of the simulation, once before and once after a
    /// clean restart.
    pub last: Vec<LastCommitted>,
    /// Partitions whose last stable offset is stuck.
    pub hanging: Vec<String>,
}

impl TransactionHistory {
    /// Begins a transaction of a transactional id and returns its number.
    pub fn begin(&mut self, id: u32) -> u32 {
        let number = self.transactions.last_key_value().map_or(0, |(last, _)| last + 1);
        self.transactions.insert(number, Transaction { id, ..Transaction::default() });
        number
    }

    /// Records a producer id and epoch that was issued for a transactional id.
    pub fn initialized(&mut self, id: u32, producer: Producer) {
        let newest = self.newest.entry(id).or_insert(producer);
        *newest = producer.max(*newest);
    }

    /// The number of a transactional id's last committed transaction that included consumer
    /// offsets.
    #[must_use]
    pub fn last_with_offsets(&self, id: u32) -> Option<u32> {
        let committed = self.transactions.iter().rev().find(|(_, transaction)| {
            transaction.id == id
                && transaction.has_offsets
                && transaction.outcome == Outcome::Committed
        });
        committed.map(|(number, _)| *number)
    }

    /// Whether the final read of committed data, at the end of the simulation, returned any record
    /// of this transaction.
    #[must_use]
    pub fn is_there(&self, number: u32) -> bool {
        let Some(last) = self.last.last() else { return false };
        let transaction = self.transactions.get(&number);
        transaction
            .is_some_and(|it| it.records.iter().any(|record| last.records.contains_key(record)))
    }
}
