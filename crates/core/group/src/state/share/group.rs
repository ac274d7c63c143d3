//! The state of a share group, as built from its records in `__consumer_offsets`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::topics::StateTopics;
use crate::assignor::TopicPartitions;

/// The member epoch that a share group member sends in its heartbeat to leave the group.
pub(crate) const LEAVE_EPOCH: i32 = -1;

#[derive(Clone, Debug)]
pub(crate) struct ShareGroup {
    pub(crate) id: Arc<str>,
    pub(crate) epoch: i32,
    pub(crate) metadata_hash: i64,
    /// The group epoch for which `targets` were computed.
    pub(crate) assignment_epoch: i32,
    /// The wall-clock time at which `targets` were computed; 0 if unknown.
    pub(crate) assignment_timestamp_ms: i64,
    pub(crate) members: BTreeMap<Arc<str>, ShareMember>,
    pub(crate) targets: BTreeMap<Arc<str>, TopicPartitions>,
    pub(crate) topics: StateTopics,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShareMember {
    pub(crate) subscription: Subscription,
    pub(crate) assignment: Assignment,
}

/// A member's client metadata and subscribed topics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Subscription {
    pub(crate) rack_id: Option<String>,
    pub(crate) client_id: String,
    pub(crate) client_host: String,
    pub(crate) topics: BTreeSet<String>,
}

/// The assignment last sent to a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Assignment {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) partitions: TopicPartitions,
}

impl Default for Assignment {
    fn default() -> Self {
        Self { epoch: 0, previous_epoch: -1, partitions: TopicPartitions::new() }
    }
}

impl ShareGroup {
    /// Creates an empty share group. The group and assignment epochs start at 1, because member
    /// epoch 0 means a join.
    pub(crate) fn new(id: Arc<str>) -> Self {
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

    /// The subscribed topics of every member except `member`.
    pub(crate) fn subscriptions_without<'a>(
        &'a self,
        member: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a BTreeSet<String>)> {
        let others = self.members.iter().filter(move |(id, _)| &***id != member);
        others.map(|(id, other)| (&**id, &other.subscription.topics))
    }
}
