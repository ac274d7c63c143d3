//! Memberships of groups, one machine for each protocol. Moments come in as milliseconds, answers as values; what comes out
//! are requests and what a poll has to do.

pub mod classic;
pub mod consumer;
pub(crate) mod custom;
mod heartbeat;
pub(crate) mod rebalance;

use headwater_base::TopicPartition;

use crate::error::Error;

/// What a poll does for the membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Todo {
    /// Nothing.
    Nothing,
    /// What is read may be with others; `released` when nothing is read any more.
    Lose,
    /// What is not among these is given up; `revoked` with the number when that is committed.
    Revoke(u64, Vec<TopicPartition>),
    /// These are read from now on; then `assigned`.
    Assign(Vec<TopicPartition>),
}

/// What else follows from an answer.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// The coordinator is to be looked for.
    FindCoordinator,
    /// The next poll fails with this.
    Tell(Error),
}
