//! Coordinators: one for each partition of an internal topic that this node leads.
//!
//! A coordinator is a state machine (`headwater_coordinator`) and the log of its partition. [`CoordinatorRuntime`] starts and stops
//! coordinators according to the metadata, and routes each request by its key. Each is a separate task (`driver.rs`): it loads the
//! partition, decides on requests in arrival order, appends, applies, and holds responses and effects back until the records that they
//! depend on are committed (`pending.rs`).
//!
//! A new kind of coordinator is a machine and a [`CoordinatorService`], as [`GroupService`] is for groups.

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
pub use transactions::{ProducerIdSource, TRANSACTIONS_TOPIC, TransactionCoordinators, TransactionService};

/// The Produce version whose validation rules apply to the coordinator's batches.
const APPEND_VERSION: i16 = 12;

type Context<'a, M> = headwater_coordinator::Context<'a, <M as Machine>::Config>;
type Decision<M> = headwater_coordinator::Decision<M>;

/// The topic, configuration and effects of one kind of coordinator.
pub trait CoordinatorService: Send + Sync + 'static {
    /// The state machine that a partition's records are replayed into.
    type Machine: Machine;

    /// The internal topic.
    const TOPIC: &'static str;

    /// The coordinator's name in log messages.
    const NAME: &'static str;

    /// The name of its data in log messages, such as "transactions".
    const CONTENT: &'static str;

    /// The maximum number of effects that one coordinator runs concurrently.
    const EFFECTS_AT_ONCE: usize = 1;

    /// The current configuration of the state machine.
    fn config(&self) -> Arc<<Self::Machine as Machine>::Config>;

    /// How records are compressed.
    fn codec(&self) -> Codec {
        Codec::None
    }

    /// How much of a partition is read at once.
    fn load_buffer_bytes(&self) -> usize {
        5 * 1024 * 1024
    }

    /// The keys of everything that a partition holds.
    fn keys(machine: &Self::Machine) -> BTreeSet<Arc<str>>;

    /// The group or transactional id that a record key belongs to. Needed only for coordinator kinds that earlier builds had
    /// (`relocation`).
    fn subject(_record_key: &[u8]) -> Option<Subject> {
        None
    }

    /// The record key whose tombstone deletes `key` even if that record was never written, as for a group with only offsets.
    fn last_record_key(_key: &str) -> Option<Vec<u8>> {
        None
    }

    /// Called after a partition has been loaded.
    fn loaded(&self, _partition: &Partition, _machine: &Self::Machine, _took: Duration) {}

    /// Logs and counts an event. `lines` is the partition's log rate limit.
    fn happened(
        &self,
        machine: &Self::Machine,
        event: <Self::Machine as Machine>::Event,
        lines: &LineLimit,
        now: Tick,
    );

    /// Runs an effect whose decision is committed, and returns the follow-up operation. Effects start in decision order and are
    /// cancelled when the leadership ends.
    fn carry_out(
        &self,
        effect: <Self::Machine as Machine>::Effect,
        surroundings: EffectContext,
    ) -> LocalBoxFuture<'static, Outcome<Self::Machine>>;
}

/// The group or transactional id that a record belongs to.
pub struct Subject {
    /// The group, or the transactional id.
    pub key: String,
    /// The record's position in the deletion order of its group or transactional id, whose records form a unit; `None` for a
    /// self-contained record.
    pub part: Option<u8>,
}

/// The resources available to an effect.
pub struct EffectContext {
    /// Clocks and threads.
    pub runtime: Runtime,
    /// The coordinator's partition.
    pub partition: Arc<Partition>,
    /// A handle to the current metadata image.
    pub image: SharedImage,
}

/// A type-erased operation.
pub type BoxedOperation<M> = Box<dyn AnyOperation<M>>;

/// Builds an effect's follow-up operation. Called again after each failed write, because no client would retry it.
pub type Outcome<M> = Box<dyn Fn() -> BoxedOperation<M>>;

/// Wraps an operation as an effect's outcome.
pub fn outcome<M: Machine>(operation: impl Operation<M> + Clone) -> Outcome<M> {
    Box::new(move || Box::new(operation.clone()))
}

/// The object-safe form of [`Operation`].
pub trait AnyOperation<M: Machine>: Send {
    /// [`Operation::key`].
    fn key(&self) -> Option<&str>;

    /// [`Operation::decide`], with the number of its ticket.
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
