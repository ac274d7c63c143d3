//! Group membership state machines, one per protocol. Inputs are times in milliseconds and
//! responses; outputs are requests and the steps that a poll must run.

pub mod classic;
pub mod consumer;
pub(crate) mod custom;
mod heartbeat;
pub(crate) mod rebalance;

use headwater_base::TopicPartition;

use crate::error::Error;

/// A rebalance step that a poll must run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Todo {
    /// No step is due.
    Nothing,
    /// The poll must drop all assigned partitions, which other members may already own, and then
    /// report that by calling `released`.
    Lose,
    /// Revoke the partitions that are not in this list, commit their offsets, then call `revoked`
    /// with this variant's `u64`.
    Revoke(u64, Vec<TopicPartition>),
    /// The consumer must adopt these partitions as its assignment, then call `assigned` on the
    /// group member's state machine.
    Assign(Vec<TopicPartition>),
}

/// A side effect of a response, for the caller to apply.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// The caller must discover the group coordinator again with FindCoordinator.
    FindCoordinator,
    /// Fail the next poll with this error.
    Tell(Error),
}
