//! The interface between a coordinator's state machine and its driver, the runtime that appends its
//! records and sends its responses.
//!
//! A [`Machine`] is the state of one partition of an internal topic (`__consumer_offsets`). An
//! [`Operation`] reads it without changing it and returns a [`Decision`]: records, replies, soft
//! (in-memory) changes, events and effects. The driver
//!
//! 1. appends the records as one batch, or as several where [`Decision::independent`] allows it,
//! 2. calls [`Machine::apply`] at the offsets that they got, then [`Machine::apply_soft`],
//! 3. sends the replies and starts the effects once these records and all earlier ones for the same
//!    key ([`Operation::key`]) are committed.
//!
//! If an append fails, only the batches before it have taken effect: the request fails with
//! [`append_error`], and other pending requests keep waiting.
//!
//! Invariants: replaying the log reproduces the coordinator's state, except for its in-memory
//! (soft) part; a pending request accepts only its operation's response type; a side effect never
//! starts before the records that it depends on are committed.
//!
//! Out of scope: log storage, threads, clocks and the concrete coordinators.
//!
//! [`Machine`] and [`Decision`] correspond to `CoordinatorShard` and `CoordinatorResult` in Apache
//! Kafka's `coordinator-common`.

mod context;
mod decision;
mod machine;
mod operations;

pub use context::{ChangedTopics, Context};
pub use decision::{Decision, Operation, Reply, Ticket, TransactionalWrite, append_error};
pub use machine::Machine;
