//! What transactional producers did and were told, and what `read_committed` consumers got: the evidence for the invariants of
//! transactions. Nothing here judges.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::{Place, RecordId};

/// Producer id and epoch, in the order in which the coordinator gives them.
pub type Producer = (i64, i16);

/// What is known of a transaction's outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Outcome {
    /// Nobody asked for its commit: it can only abort.
    #[default]
    Open,
    /// Its commit was asked for, and no answer says what became of it.
    Unknown,
    /// EndTxn was answered: it is committed.
    Committed,
    /// EndTxn was answered: it is aborted, or was not this producer's to commit any more.
    Aborted,
}

/// One transaction.
#[derive(Clone, Debug, Default)]
pub struct Transaction {
    /// The number of its transactional id.
    pub id: u32,
    /// What is known of its outcome.
    pub outcome: Outcome,
    /// Its records and where they belong. A commit is asked for only when all of them are acknowledged.
    pub records: BTreeSet<(Place, RecordId)>,
    /// The offsets of its group are part of it.
    pub has_offsets: bool,
}

/// One answer to a `read_committed` fetch.
#[derive(Clone, Debug)]
pub struct CommittedRead {
    /// The life of the node that gave it.
    pub life: usize,
    /// Of which partition.
    pub place: Place,
    /// From this offset on.
    pub from: i64,
    /// Up to this one, exclusive.
    pub to: i64,
    /// What a consumer is given of it.
    pub records: Vec<(i64, RecordId)>,
}

/// The offsets of a transactional id's group, as somebody got them who wants stable ones.
#[derive(Clone, Copy, Debug)]
pub struct FetchedOffsets {
    /// The life of the node that gave them.
    pub life: usize,
    /// The transactional id.
    pub id: u32,
    /// The last transaction with offsets whose commit was acknowledged when they were asked for.
    pub floor: Option<u32>,
    /// The transaction that committed them; `None` if there are none.
    pub transaction: Option<u32>,
}

/// All that is committed at the end of a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LastCommitted {
    /// Offsets of the records that a `read_committed` consumer gets.
    pub records: BTreeMap<(Place, RecordId), Vec<i64>>,
    /// The transaction whose offsets count, for each transactional id that has any.
    pub offsets: BTreeMap<u32, u32>,
}

#[derive(Debug, Default)]
pub struct TransactionHistory {
    /// All transactions, by number. Those of one transactional id are numbered in the order in which they may commit.
    pub transactions: BTreeMap<u32, Transaction>,
    /// The newest producer that each transactional id is known to have.
    pub newest: BTreeMap<u32, Producer>,
    /// How often somebody asked to become the producer of a transactional id, and how often there was an answer.
    pub initializations: BTreeMap<u32, (u64, u64)>,
    /// What a producer was allowed to do after a newer one had begun.
    pub after_fence: Vec<String>,
    /// What was read.
    pub reads: Vec<CommittedRead>,
    /// Offsets that were fetched.
    pub fetched: Vec<FetchedOffsets>,
    /// What the final readers found: one before and one after a clean restart.
    pub last: Vec<LastCommitted>,
    /// Partitions whose last stable offset stands still.
    pub hanging: Vec<String>,
}

impl TransactionHistory {
    /// Begins a transaction of a transactional id; gives its number.
    pub fn begin(&mut self, id: u32) -> u32 {
        let number = self.transactions.last_key_value().map_or(0, |(last, _)| last + 1);
        self.transactions.insert(number, Transaction { id, ..Transaction::default() });
        number
    }

    /// A producer of a transactional id became known.
    pub fn initialized(&mut self, id: u32, producer: Producer) {
        let newest = self.newest.entry(id).or_insert(producer);
        *newest = producer.max(*newest);
    }

    /// The last transaction of an id with offsets whose commit was acknowledged.
    #[must_use]
    pub fn last_with_offsets(&self, id: u32) -> Option<u32> {
        let committed = self.transactions.iter().rev().find(|(_, transaction)| {
            transaction.id == id && transaction.has_offsets && transaction.outcome == Outcome::Committed
        });
        committed.map(|(number, _)| *number)
    }

    /// Whether a record of a transaction, or its offsets, are there at the end.
    #[must_use]
    pub fn is_there(&self, number: u32) -> bool {
        let Some(last) = self.last.last() else { return false };
        let transaction = self.transactions.get(&number);
        transaction.is_some_and(|it| it.records.iter().any(|record| last.records.contains_key(record)))
    }
}
