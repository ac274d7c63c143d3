//! A share group as its records describe it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::ErrorCode;

use super::ShareError;
use super::state::StateTopics;
use crate::assignor::TopicPartitions;
use crate::state::{Group, Shard};

/// The member epoch of a member that leaves.
pub(super) const LEAVE_EPOCH: i32 = -1;

#[derive(Clone, Debug)]
pub(crate) struct ShareGroup {
    pub(crate) id: Arc<str>,
    pub(crate) epoch: i32,
    pub(super) metadata_hash: i64,
    /// The group epoch for which `targets` were computed.
    pub(super) assignment_epoch: i32,
    /// The wall-clock time at which `targets` were computed; 0 if unknown.
    pub(super) assignment_timestamp_ms: i64,
    pub(crate) members: BTreeMap<Arc<str>, ShareMember>,
    pub(super) targets: BTreeMap<Arc<str>, TopicPartitions>,
    pub(super) topics: StateTopics,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShareMember {
    pub(super) subscription: Subscription,
    pub(super) assignment: Assignment,
}

/// A member's client metadata and subscribed topics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Subscription {
    pub(super) rack_id: Option<String>,
    pub(super) client_id: String,
    pub(super) client_host: String,
    pub(super) topics: BTreeSet<String>,
}

/// The assignment last sent to a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Assignment {
    pub(super) epoch: i32,
    pub(super) previous_epoch: i32,
    pub(super) partitions: TopicPartitions,
}

impl Default for Assignment {
    fn default() -> Self {
        Self { epoch: 0, previous_epoch: -1, partitions: TopicPartitions::new() }
    }
}

impl ShareGroup {
    /// A group without records. Its epochs start at 1, because a member joins with epoch 0.
    pub(super) fn new(id: Arc<str>) -> Self {
        Self {
            id,
            epoch: 1,
            metadata_hash: 0,
            assignment_epoch: 1,
            assignment_timestamp_ms: 0,
            members: BTreeMap::new(),
            targets: BTreeMap::new(),
            topics: StateTopics::default(),
        }
    }

    /// Kafka's name for the group's state.
    pub(crate) fn state_name(&self) -> &'static str {
        if self.members.is_empty() { "Empty" } else { "Stable" }
    }

    /// The subscriptions of all members but one.
    pub(super) fn subscriptions_without<'a>(
        &'a self,
        member: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a BTreeSet<String>)> {
        let others = self.members.iter().filter(move |(id, _)| &***id != member);
        others.map(|(id, other)| (&**id, &other.subscription.topics))
    }
}

impl Shard {
    /// The share group with this id.
    pub(super) fn share_group(&self, id: &str) -> Result<&Arc<ShareGroup>, ShareError> {
        match self.groups.get(id) {
            Some(Group::Share(group)) => Ok(group),
            Some(_) => Err((ErrorCode::GroupIdNotFound, format!("Group {id} is not a share group."))),
            None => Err((ErrorCode::GroupIdNotFound, format!("Group {id} not found."))),
        }
    }

    /// The share group with this id, or a new one if the id is free.
    pub(super) fn share_group_or_new(&self, id: &str) -> Result<Arc<ShareGroup>, ShareError> {
        if self.groups.contains_key(id) {
            return self.share_group(id).cloned();
        }
        Ok(Arc::new(ShareGroup::new(Arc::from(id))))
    }
}
