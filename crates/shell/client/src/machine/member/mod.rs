//! Group membership state machines, one per protocol. Inputs are times in milliseconds and responses; outputs are requests and the
//! steps that a poll must run.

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
    /// Drop all partitions, which may have new owners, then call `released`.
    Lose,
    /// Revoke the partitions that are not in this list, commit their offsets, then call `revoked` with this variant's `u64`.
    Revoke(u64, Vec<TopicPartition>),
    /// Apply this assignment, then call `assigned`.
    Assign(Vec<TopicPartition>),
}

/// A side effect of a response, for the caller to apply.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Look up the coordinator again.
    FindCoordinator,
    /// Fail the next poll with this error.
    Tell(Error),
}
