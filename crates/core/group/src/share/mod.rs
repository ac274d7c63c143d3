//! Share groups (KIP-932): membership, assignment, and the list of partitions that have share
//! state.
//!
//! Several members may read one partition, so nothing is ever revoked: a member moves to its target
//! assignment with its next heartbeat. A group is `Empty` or `Stable`, has no committed offsets,
//! and never expires.
//!
//! The share coordinator stores which records a group has consumed, and a partition is assigned
//! only after its state is initialized there. Initialization and deletion each take three steps:
//! the group coordinator records the intent, the broker calls the share coordinator, and the group
//! coordinator records the outcome (`state.rs`).

mod assignor;
mod describe;
mod heartbeat;
mod record;
mod state;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use headwater_base::ErrorCode;
use headwater_protocol::messages::share_group_describe_response::DescribedGroup;

use crate::assignor::TopicPartitions;
pub use crate::config::share::ShareConfig;
use crate::decision::Decision;
pub use crate::record::share::ShareRecord;
use crate::state::share::group::ShareGroup;
use crate::state::{Group, Shard};
pub use describe::DescribeShareGroup;
pub(crate) use heartbeat::deadline_passed;
pub use heartbeat::{HeartbeatOutcome, InvalidHeartbeat, ShareGroupHeartbeat, check_heartbeat};
pub use state::{
    BeginStateDeletion, BeginStateReset, Initialization, InitializedPartitions, StateDeleted,
    StateInitialized,
};

/// The Kafka error code and message of a failed share group operation.
pub type ShareError = (ErrorCode, String);

headwater_coordinator::operations! { Shard,
    ShareGroupHeartbeat => Result<HeartbeatOutcome, ShareError>, |it| Some(&it.request.group_id),
        |shard, context, ticket, it| answered(ticket, shard.share_heartbeat(context, &it));
    DescribeShareGroup => DescribedGroup, |it| Some(&it.group),
        |shard, context, ticket, it| Decision::answer(
            ticket, shard.describe_share_group(context, it.group)
        );
    InitializedPartitions => TopicPartitions, |it| Some(&it.group),
        |shard, _context, ticket, it| Decision::answer(
            ticket, shard.initialized_partitions(&it.group)
        );
    BeginStateReset => Result<Initialization, ShareError>, |it| Some(&it.group),
        |shard, context, ticket, it| answered(ticket, shard.begin_state_reset(context, it));
    StateInitialized => Result<(), ShareError>, |it| Some(&it.group),
        |shard, _context, ticket, it| answered(ticket, shard.state_initialized(&it));
    BeginStateDeletion => Result<TopicPartitions, ShareError>, |it| Some(&it.group),
        |shard, context, ticket, it| answered(ticket, shard.begin_state_deletion(context, &it));
    StateDeleted => Result<(), ShareError>, |it| Some(&it.group),
        |shard, _context, ticket, it| answered(ticket, shard.state_deleted(&it));
}

/// The result of a share group operation: its state changes and return value, or an error, in which
/// case nothing changes.
type Decided<T> = Result<(Decision, T), ShareError>;

fn answered<T: Send + 'static>(
    ticket: crate::decision::Ticket<Result<T, ShareError>>,
    decided: Decided<T>,
) -> Decision {
    match decided {
        Ok((decision, result)) => Decision { replies: vec![ticket.reply(Ok(result))], ..decision },
        Err(error) => Decision::answer(ticket, Err(error)),
    }
}

impl Shard {
    /// The share group with this id.
    fn share_group(&self, id: &str) -> Result<&Arc<ShareGroup>, ShareError> {
        match self.groups.get(id) {
            Some(Group::Share(group)) => Ok(group),
            Some(_) => {
                Err((ErrorCode::GroupIdNotFound, format!("Group {id} is not a share group.")))
            }
            None => Err((ErrorCode::GroupIdNotFound, format!("Group {id} not found."))),
        }
    }

    /// The share group with this id, or a new one if the id is free.
    fn share_group_or_new(&self, id: &str) -> Result<Arc<ShareGroup>, ShareError> {
        if self.groups.contains_key(id) {
            return self.share_group(id).cloned();
        }
        Ok(Arc::new(ShareGroup::new(Arc::from(id))))
    }
}
