//! The operations of the transaction coordinator, with their response types.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId, TopicPartition};
use headwater_coordinator::Ticket;
use headwater_protocol::messages::describe_transactions_response::TransactionState as DescribedTransaction;

use crate::config::TransactionConfig;
use crate::list::{ListTransactions, ListedTransaction};
use crate::record::TransactionRecord;
use crate::state::Shard;
use crate::timers::TimerKey;
use crate::transaction::ProducerIdAndEpoch;

/// The context of a coordinator operation: the configuration, the clocks and the cluster metadata.
pub type Context<'a> = headwater_coordinator::Context<'a, TransactionConfig>;

/// The outcome of a transaction operation.
pub type Decision = headwater_coordinator::Decision<Shard>;

/// Why an operation was not carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// An error to return to the client.
    Error(ErrorCode),
    /// The caller must retry the operation with a new producer id.
    NeedsProducerId,
}

impl From<ErrorCode> for Refusal {
    fn from(error: ErrorCode) -> Self {
        Self::Error(error)
    }
}

/// The result of an operation.
pub type Outcome<T> = Result<T, Refusal>;

/// An InitProducerId request with a transactional id. It initializes a producer for that id, and
/// fences the previous one.
#[derive(Clone, Debug)]
pub struct InitProducerId {
    /// `transactional.id`.
    pub transactional_id: String,
    /// `transaction.timeout.ms`.
    pub timeout_ms: i32,
    /// The current id and epoch of a producer that recovers from an error.
    pub expected: Option<ProducerIdAndEpoch>,
    /// An unused producer id, supplied after [`Refusal::NeedsProducerId`].
    pub new_producer_id: Option<ProducerId>,
}

/// AddPartitionsToTxn: adds partitions to the transaction, and begins one if none is open.
#[derive(Clone, Debug)]
pub struct AddPartitions {
    /// `transactional.id`.
    pub transactional_id: String,
    /// The producer id and epoch in the request.
    pub producer: ProducerIdAndEpoch,
    pub partitions: BTreeSet<TopicPartition>,
    /// The level of `transaction.version` that the client uses.
    pub client_version: i16,
    /// Whether the response may wait for the markers of the previous transaction.
    pub may_wait: bool,
}

/// AddPartitionsToTxn that only asks whether partitions belong to the transaction.
#[derive(Clone, Debug)]
pub struct VerifyPartitions {
    /// `transactional.id`.
    pub transactional_id: String,
    /// The producer id and epoch in the request.
    pub producer: ProducerIdAndEpoch,
    pub partitions: BTreeSet<TopicPartition>,
}

/// EndTxn: the transaction commits or aborts.
#[derive(Clone, Debug)]
pub struct EndTransaction {
    /// `transactional.id`.
    pub transactional_id: String,
    /// The producer id and epoch in the request.
    pub producer: ProducerIdAndEpoch,
    /// True to commit, false to abort.
    pub committed: bool,
    /// The level of `transaction.version` that the client uses.
    pub client_version: i16,
    /// An unused producer id, supplied after [`Refusal::NeedsProducerId`].
    pub new_producer_id: Option<ProducerId>,
    /// A lower bound on the wall-clock time at which the client sent the request, used to detect a
    /// delayed EndTxn.
    pub sent_after_ms: i64,
}

/// Aborts a timed-out transaction whose producer has exhausted its epochs.
#[derive(Clone, Debug)]
pub struct AbortTimedOut {
    /// `transactional.id`.
    pub transactional_id: String,
    /// The producer of the transaction.
    pub producer: ProducerIdAndEpoch,
    /// An unused producer id.
    pub new_producer_id: ProducerId,
}

/// Notifies the coordinator that a transaction's commit or abort marker has been written to all of
/// its partitions that still exist.
#[derive(Clone, Debug)]
pub struct MarkersWritten {
    /// `transactional.id`.
    pub transactional_id: String,
    /// The producer id and epoch with which the transaction markers were written.
    pub producer: ProducerIdAndEpoch,
}

/// Writes a no-op record. The response waits for its commit, which proves that this node is still
/// the coordinator.
#[derive(Clone, Debug)]
pub struct ConfirmLeadership {
    /// The transactional id that selects the coordinator.
    pub transactional_id: String,
}

/// DescribeTransactions, of one transactional id.
#[derive(Clone, Debug)]
pub struct DescribeTransaction {
    /// `transactional.id`.
    pub transactional_id: String,
}

/// An action that the broker performs for the transaction coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send transaction markers to the partitions.
    WriteMarkers(WriteMarkers),
    /// Allocate a producer id for a timed-out transaction, then run [`AbortTimedOut`].
    AbortWithNewProducerId(Arc<str>, ProducerIdAndEpoch),
}

/// An instruction to write a transaction's commit or abort marker to each of its partitions
/// (WriteTxnMarkers). Afterwards, the [`MarkersWritten`] operation completes the transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriteMarkers {
    /// `transactional.id`.
    pub transactional_id: Arc<str>,
    /// The producer id and epoch to write in the transaction markers.
    pub producer: ProducerIdAndEpoch,
    /// True for commit markers, false for abort markers.
    pub committed: bool,
    pub partitions: BTreeSet<TopicPartition>,
    /// The level of `transaction.version` that the client uses.
    pub transaction_version: i16,
}

/// A change to state that is not stored in the log.
#[derive(Clone, Debug)]
pub enum Soft {
    /// Sets the transaction fields that the transaction log does not store: the last producer epoch
    /// and, at `transaction.version` 0, the previous producer id.
    Unwritten {
        /// The transactional id.
        id: Arc<str>,
        /// The producer's epoch before the last bump; see [`crate::Transaction::last_epoch`].
        last_epoch: ProducerEpoch,
        /// The producer id before the last state change; see
        /// [`crate::Transaction::previous_producer_id`].
        previous_producer_id: ProducerId,
    },
    /// Sets a deadline in monotonic milliseconds, or cancels it.
    Timer(TimerKey, Option<i64>),
    /// Keeps a request until the markers of its transactional id are written.
    WaitForMarkers(Arc<str>, Ticket<ErrorCode>, AddPartitions),
    /// Removes the waiting requests, and lets no others wait for the same markers.
    ExpireMarkerWait(Arc<str>),
    /// Removes the waiting requests, because the markers are written.
    EndMarkerWait(Arc<str>),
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
        |_shard, _context, ticket, _it| Decision {
            records: vec![TransactionRecord::no_op()],
            ..Decision::answer(ticket, ())
        };
    DescribeTransaction => DescribedTransaction, |it| Some(&it.transactional_id),
        |shard, _context, ticket, it| Decision::answer(ticket, shard.describe(it.transactional_id));
    ListTransactions => Vec<ListedTransaction>, |_it| None,
        |shard, context, ticket, it| Decision::answer(ticket, shard.list(context, &it));
}
