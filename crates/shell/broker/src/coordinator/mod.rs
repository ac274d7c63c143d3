//! Coordinators: one for each partition of an internal topic that this node leads.
//!
//! A coordinator is a state machine (`headwater_coordinator`) and the log of its partition.
//! [`CoordinatorRuntime`] starts and stops coordinators according to the metadata, and routes each
//! request by its key. Each is a separate task (`driver.rs`): it loads the partition, decides on
//! requests in arrival order, appends, applies, and holds responses and effects back until the
//! records that they depend on are committed (`pending.rs`).
//!
//! To add a kind of coordinator, implement a state machine and a [`CoordinatorService`];
//! [`GroupService`] is an example.

mod driver;
mod fatal_errors;
mod group_metrics;
mod groups;
mod internal_topic;
mod load;
mod pending;
mod place;
mod rebalance_log;
mod relocation;
mod runtime;
mod shard;
mod shares;
#[cfg(test)]
mod tests;
mod transactions;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use headwater_coordinator::{Machine, Operation, Ticket};
use headwater_records::Codec;
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick};
use headwater_storage::partition::Partition;

pub use crate::transaction_end::TransactionEnd;
pub use group_metrics::{EventCounts, GroupCounts, GroupMetrics};
pub use groups::{GroupCoordinators, GroupService, OFFSETS_TOPIC};
pub use internal_topic::InternalTopic;
pub use runtime::{CoordinatorCounts, CoordinatorMetrics, CoordinatorRuntime, SharedImage};
pub use shares::{SHARE_STATE_TOPIC, ShareCoordinators, ShareService};
pub use transactions::{
    ProducerIdSource, TRANSACTIONS_TOPIC, TransactionCoordinators, TransactionService,
};

/// The Produce version whose validation rules apply to the coordinator's batches.
const APPEND_VERSION: i16 = 12;

type Context<'a, M> = headwater_coordinator::Context<'a, <M as Machine>::Config>;
type Decision<M> = headwater_coordinator::Decision<M>;

/// The topic, configuration and effects of one kind of coordinator.
pub trait CoordinatorService: Send + Sync + 'static {
    /// The state machine that a partition's records are replayed into.
    type Machine: Machine;

    /// The name of the internal topic in which this kind of coordinator stores its state, such as
    /// `__consumer_offsets`.
    const TOPIC: &'static str;

    /// The coordinator's name in log messages.
    const NAME: &'static str;

    /// What this coordinator stores, as named in log messages, such as "transactions".
    const CONTENT: &'static str;

    /// How many side effects of committed operations, such as writing transaction markers, one
    /// coordinator runs concurrently.
    const EFFECTS_AT_ONCE: usize = 1;

    /// The current configuration of the state machine.
    fn config(&self) -> Arc<<Self::Machine as Machine>::Config>;

    /// How records are compressed.
    fn codec(&self) -> Codec {
        Codec::None
    }

    /// The number of bytes to read at a time when a coordinator loads its partition.
    fn load_buffer_bytes(&self) -> usize {
        5 * 1024 * 1024
    }

    /// All group ids or transactional ids in a partition's state machine.
    fn keys(machine: &Self::Machine) -> BTreeSet<Arc<str>>;

    /// Extracts the group id or transactional id from a record key. Implemented only by
    /// coordinators whose records may have to move to another partition after an upgrade (see
    /// `relocation`).
    fn subject(_record_key: &[u8]) -> Option<Subject> {
        None
    }

    /// Returns the record key of the last tombstone to write when deleting the coordinator's state
    /// for `key`, such as a group id. It is needed even if no record with that key exists, as for a
    /// group that has only committed offsets.
    fn last_record_key(_key: &str) -> Option<Vec<u8>> {
        None
    }

    /// Called after a partition has been loaded.
    fn loaded(&self, _partition: &Partition, _machine: &Self::Machine, _took: Duration) {}

    /// Logs a coordinator event and updates its metrics. `lines` limits the rate of log messages
    /// for the coordinator partition.
    fn happened(
        &self,
        machine: &Self::Machine,
        event: <Self::Machine as Machine>::Event,
        lines: &LineLimit,
        now: Tick,
    );

    /// Runs a coordinator operation's side effect once its records are committed, and returns the
    /// follow-up operation. Side effects start in operation order, and are cancelled when this node
    /// loses the partition's leadership.
    fn carry_out(
        &self,
        effect: <Self::Machine as Machine>::Effect,
        surroundings: EffectContext,
    ) -> LocalBoxFuture<'static, Outcome<Self::Machine>>;
}

/// The group or transactional id that a record belongs to.
pub struct Subject {
    /// The group id or transactional id that the coordinator request refers to.
    pub key: String,
    /// This record's position in the order in which the records of its group or transactional id
    /// must be tombstoned; `None` if it does not depend on other records.
    pub part: Option<u8>,
}

/// The runtime, partition and metadata that a coordinator's asynchronous side effects can use.
pub struct EffectContext {
    /// The async runtime, which provides clocks and threads.
    pub runtime: Runtime,
    /// The coordinator's partition.
    pub partition: Arc<Partition>,
    /// A handle to the current metadata image.
    pub image: SharedImage,
}

/// A type-erased operation.
pub type BoxedOperation<M> = Box<dyn AnyOperation<M>>;

/// Builds the coordinator operation that records the result of an asynchronous side effect. It is
/// called again if that operation's write fails, because no client would retry it.
pub type Outcome<M> = Box<dyn Fn() -> BoxedOperation<M>>;

/// Wraps the coordinator operation that must run after a side effect completes, so that it can be
/// cloned for each retry.
pub fn outcome<M: Machine>(operation: impl Operation<M> + Clone) -> Outcome<M> {
    Box::new(move || Box::new(operation.clone()))
}

/// The object-safe form of [`Operation`].
pub trait AnyOperation<M: Machine>: Send {
    /// The key that routes the operation, such as a group id; see [`Operation::key`].
    fn key(&self) -> Option<&str>;

    /// Runs the operation on the state machine ([`Operation::decide`]). `ticket` identifies the
    /// request for its reply.
    fn decide(self: Box<Self>, machine: &M, context: &Context<'_, M>, ticket: u64) -> Decision<M>;
}

impl<M: Machine, O: Operation<M>> AnyOperation<M> for O {
    fn key(&self) -> Option<&str> {
        Operation::key(self)
    }

    fn decide(self: Box<Self>, machine: &M, context: &Context<'_, M>, ticket: u64) -> Decision<M> {
        Operation::decide(*self, machine, context, Ticket::new(ticket))
    }
}
