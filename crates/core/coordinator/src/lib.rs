//! The contract between a coordinator and its driver.
//!
//! One partition of an internal topic (`__consumer_offsets`) adds up to one [`Machine`]. An [`Operation`] looks at it and gives
//! a [`Decision`]: records, replies, soft changes, events and effects, all as values. Nothing has changed by then. The driver
//!
//! 1. appends the records as one batch, or as several where [`Decision::independent`] allows it,
//! 2. calls [`Machine::apply`] at the offsets that they got, then [`Machine::apply_soft`],
//! 3. sends the replies and starts the effects when the records are committed, and everything that was written before about the
//!    same key ([`Operation::key`]).
//!
//! If an append fails, only the batches before it have taken effect: the request is answered with [`append_error`], and others that wait
//! go on waiting.
//!
//! Invariants: replaying the log gives the same machine, but for what is soft; a ticket takes an answer of its operation's own
//! type; an effect never starts for records that can still be lost.
//!
//! What it does not know: logs, threads, clocks, and which coordinators there are.
//!
//! The roles are those of `CoordinatorShard` and `CoordinatorResult` in Apache Kafka's `coordinator-common`.

mod context;
mod decision;
mod machine;
mod operations;

pub use context::{ChangedTopics, Context};
pub use decision::{Decision, Operation, Reply, Ticket, TransactionalWrite, append_error};
pub use machine::Machine;
