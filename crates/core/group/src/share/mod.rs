//! Share groups (KIP-932): membership, assignment, and the list of partitions that have share state.
//!
//! Several members may read one partition, so nothing is ever revoked: a member moves to its target assignment with its next
//! heartbeat. A group is `Empty` or `Stable`, has no committed offsets, and never expires.
//!
//! Which records a group has consumed is stored by the share coordinator. A partition is assigned only after its state is
//! initialized there. That takes three steps, and so does deletion: an operation records the intent and returns the partitions,
//! the broker calls the share coordinator, and a second operation records the outcome (`state.rs`).

mod assignor;
mod describe;
mod group;
mod heartbeat;
mod record;
mod state;
#[cfg(test)]
mod tests;

use headwater_base::ErrorCode;
use headwater_protocol::messages::share_group_describe_response::DescribedGroup;

use crate::assignor::TopicPartitions;
use crate::config::Bounded;
use crate::decide::Decision;
use crate::state::Shard;
pub use describe::DescribeShareGroup;
pub(crate) use group::ShareGroup;
pub(crate) use heartbeat::deadline_passed;
pub use heartbeat::{HeartbeatOutcome, ShareGroupHeartbeat, check_heartbeat};
pub use record::ShareRecord;
pub use state::{
    BeginStateDeletion, BeginStateReset, Initialization, InitializedPartitions, StateDeleted,
    StateInitialized,
};

/// An error code with its message.
pub type ShareError = (ErrorCode, String);

/// The `group.share.*` settings that concern membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareConfig {
    /// `group.share.session.timeout.ms`, with the bounds for group overrides.
    pub session_timeout_ms: Bounded,
    /// `group.share.heartbeat.interval.ms`, with the bounds for group overrides.
    pub heartbeat_interval_ms: Bounded,
    /// `group.share.assignment.interval.ms`, with the bounds for group overrides.
    pub assignment_interval_ms: Bounded,
    /// `group.share.max.size`.
    pub max_size: usize,
    /// `group.share.initialize.retry.interval.ms`.
    pub initialize_retry_interval_ms: i32,
}

impl Default for ShareConfig {
    fn default() -> Self {
        Self {
            session_timeout_ms: Bounded { default: 45_000, min: 45_000, max: 60_000 },
            heartbeat_interval_ms: Bounded { default: 5_000, min: 5_000, max: 15_000 },
            assignment_interval_ms: Bounded { default: 1_000, min: 0, max: 15_000 },
            max_size: 200,
            initialize_retry_interval_ms: 30_000,
        }
    }
}

headwater_coordinator::operations! { Shard,
    ShareGroupHeartbeat => Result<HeartbeatOutcome, ShareError>, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| answered(ticket, shard.share_heartbeat(context, &it));
    DescribeShareGroup => DescribedGroup, |it| Some(&it.group),
        |shard, context, ticket, it| Decision::answer(ticket, shard.describe_share_group(context, it.group));
    InitializedPartitions => TopicPartitions, |it| Some(&it.group),
        |shard, _context, ticket, it| Decision::answer(ticket, shard.initialized_partitions(&it.group));
    BeginStateReset => Result<Initialization, ShareError>, |it| Some(&it.group),
        |shard, context, ticket, it| answered(ticket, shard.begin_state_reset(context, it));
    StateInitialized => Result<(), ShareError>, |it| Some(&it.group),
        |shard, _context, ticket, it| answered(ticket, shard.state_initialized(&it));
    BeginStateDeletion => Result<TopicPartitions, ShareError>, |it| Some(&it.group),
        |shard, context, ticket, it| answered(ticket, shard.begin_state_deletion(context, &it));
    StateDeleted => Result<(), ShareError>, |it| Some(&it.group),
        |shard, _context, ticket, it| answered(ticket, shard.state_deleted(&it));
}

/// A decision with its result, or the error of an operation that changes nothing.
type Decided<T> = Result<(Decision, T), ShareError>;

fn answered<T: Send + 'static>(
    ticket: crate::decide::Ticket<Result<T, ShareError>>,
    decided: Decided<T>,
) -> Decision {
    match decided {
        Ok((decision, result)) => Decision { replies: vec![ticket.reply(Ok(result))], ..decision },
        Err(error) => Decision::answer(ticket, Err(error)),
    }
}
