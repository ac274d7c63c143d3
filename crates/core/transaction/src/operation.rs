//! Operations: what the coordinator can be asked, each with its answer.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId, TopicPartition};
use headwater_protocol::messages::describe_transactions_response::TransactionState as DescribedTransaction;

use crate::config::TransactionConfig;
use crate::list::{ListTransactions, ListedTransaction};
use crate::record::TransactionRecord;
use crate::state::Shard;
use crate::timers::TimerKey;
use crate::transaction::ProducerIdAndEpoch;

/// What a decision depends on beside state and operation.
pub type Context<'a> = headwater_coordinator::Context<'a, TransactionConfig>;

/// What was decided.
pub type Decision = headwater_coordinator::Decision<Shard>;

/// Why an operation was not carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The client is told so.
    Error(ErrorCode),
    /// It needs a new producer id: it has to be asked again with one.
    NeedsProducerId,
}

impl From<ErrorCode> for Refusal {
    fn from(error: ErrorCode) -> Self {
        Self::Error(error)
    }
}

/// What an operation gives.
pub type Outcome<T> = Result<T, Refusal>;

/// InitProducerId with a transactional id: a producer begins to write under it, and the one before is fenced.
#[derive(Clone, Debug)]
pub struct InitProducerId {
    /// `transactional.id`.
    pub transactional_id: String,
    /// `transaction.timeout.ms`.
    pub timeout_ms: i32,
    /// The producer that goes on after an error, if it is one.
    pub expected: Option<ProducerIdAndEpoch>,
    /// A producer id that nobody has.
    pub new_producer_id: Option<ProducerId>,
}

/// AddPartitionsToTxn: these partitions belong to the transaction, which begins if there is none.
#[derive(Clone, Debug)]
pub struct AddPartitions {
    /// `transactional.id`.
    pub transactional_id: String,
    /// Who asks.
    pub producer: ProducerIdAndEpoch,
    /// The partitions.
    pub partitions: BTreeSet<TopicPartition>,
    /// The level of `transaction.version` that the client speaks.
    pub client_version: i16,
}

/// AddPartitionsToTxn that only asks whether partitions belong to the transaction.
#[derive(Clone, Debug)]
pub struct VerifyPartitions {
    /// `transactional.id`.
    pub transactional_id: String,
    /// Who asks.
    pub producer: ProducerIdAndEpoch,
    /// The partitions.
    pub partitions: BTreeSet<TopicPartition>,
}

/// EndTxn: the transaction commits or aborts.
#[derive(Clone, Debug)]
pub struct EndTransaction {
    /// `transactional.id`.
    pub transactional_id: String,
    /// Who asks.
    pub producer: ProducerIdAndEpoch,
    /// Whether it commits.
    pub committed: bool,
    /// The level of `transaction.version` that the client speaks.
    pub client_version: i16,
    /// A producer id that nobody has.
    pub new_producer_id: Option<ProducerId>,
    /// The request was sent after this time of the wall clock.
    pub sent_after_ms: i64,
}

/// A transaction whose time is up aborts, with a new producer id.
#[derive(Clone, Debug)]
pub struct AbortTimedOut {
    /// `transactional.id`.
    pub transactional_id: String,
    /// Whose transaction it is.
    pub producer: ProducerIdAndEpoch,
    /// A producer id that nobody has.
    pub new_producer_id: ProducerId,
}

/// All partitions of a prepared transaction have their marker, or are gone.
#[derive(Clone, Debug)]
pub struct MarkersWritten {
    /// `transactional.id`.
    pub transactional_id: String,
    /// The producer of the markers.
    pub producer: ProducerIdAndEpoch,
}

/// Writes a record that changes nothing. The answer waits for its commit, which proves that the coordinator was not deposed.
#[derive(Clone, Debug)]
pub struct ConfirmLeadership {
    /// Selects the coordinator.
    pub transactional_id: String,
}

/// DescribeTransactions, of one transactional id.
#[derive(Clone, Debug)]
pub struct DescribeTransaction {
    /// `transactional.id`.
    pub transactional_id: String,
}

/// Work outside of the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Markers go to partitions.
    WriteMarkers(WriteMarkers),
    /// A transaction whose time is up needs a new producer id: [`AbortTimedOut`].
    AbortWithNewProducerId(Arc<str>, ProducerIdAndEpoch),
}

/// The end of a transaction, to be written into each of its partitions (WriteTxnMarkers). Then [`MarkersWritten`] completes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriteMarkers {
    /// `transactional.id`.
    pub transactional_id: Arc<str>,
    /// The producer of the markers.
    pub producer: ProducerIdAndEpoch,
    /// Whether it commits.
    pub committed: bool,
    /// The partitions.
    pub partitions: BTreeSet<TopicPartition>,
    /// The level of `transaction.version` that the client speaks.
    pub transaction_version: i16,
}

/// A change to what is not in the log.
#[derive(Clone, Debug)]
pub enum Soft {
    /// What a record of `transaction.version` 0, or any, does not carry of a transaction.
    Unwritten {
        /// The transactional id.
        id: Arc<str>,
        /// See [`crate::Transaction::last_epoch`].
        last_epoch: ProducerEpoch,
        /// See [`crate::Transaction::previous_producer_id`].
        previous_producer_id: ProducerId,
    },
    /// A deadline is set, in monotonic milliseconds, or taken away.
    Timer(TimerKey, Option<i64>),
}

headwater_coordinator::operations! { Shard,
    InitProducerId => Outcome<ProducerIdAndEpoch>, |it| Some(&it.transactional_id),
        |shard, context, ticket, it| shard.init_producer_id(context, ticket, &it);
    AddPartitions => ErrorCode, |it| Some(&it.transactional_id),
        |shard, context, ticket, it| shard.add_partitions(context, ticket, it);
    VerifyPartitions => Vec<(TopicPartition, ErrorCode)>, |it| Some(&it.transactional_id),
        |shard, _context, ticket, it| Decision::answer(ticket, shard.verify_partitions(it));
    EndTransaction => Outcome<ProducerIdAndEpoch>, |it| Some(&it.transactional_id),
        |shard, context, ticket, it| shard.end_transaction(context, ticket, &it);
    AbortTimedOut => (), |it| Some(&it.transactional_id),
        |shard, context, ticket, it| shard.abort_timed_out(context, ticket, &it);
    MarkersWritten => (), |it| Some(&it.transactional_id),
        |shard, context, ticket, it| shard.complete(context, ticket, &it);
    ConfirmLeadership => (), |it| Some(&it.transactional_id),
        |_shard, _context, ticket, _it| Decision { records: vec![TransactionRecord::no_op()], ..Decision::answer(ticket, ()) };
    DescribeTransaction => DescribedTransaction, |it| Some(&it.transactional_id),
        |shard, _context, ticket, it| Decision::answer(ticket, shard.describe(it.transactional_id));
    ListTransactions => Vec<ListedTransaction>, |_it| None,
        |shard, context, ticket, it| Decision::answer(ticket, shard.list(context, &it));
}
