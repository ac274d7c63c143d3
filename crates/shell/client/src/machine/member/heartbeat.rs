//! Builds ConsumerGroupHeartbeat requests (`ConsumerHeartbeatRequestManager.HeartbeatState`). A
//! request has all fields on joining and after a failure, and otherwise only those that have
//! changed.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::Uuid;
use headwater_protocol::messages::consumer_group_heartbeat_request::{
    ConsumerGroupHeartbeatRequest, TopicPartitions,
};

use super::consumer::{Interest, Settings};

/// Sets of partition indexes, keyed by topic id.
pub type Partitions = BTreeMap<Uuid, BTreeSet<i32>>;

/// An assignment with a local epoch. Each new assignment increments it, so that partitions which
/// are assigned again are also acknowledged again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LocalAssignment {
    number: i64,
    pub(super) partitions: Partitions,
}

impl LocalAssignment {
    /// The initial value, before the member has received an assignment from the coordinator.
    pub(super) const NONE: LocalAssignment =
        LocalAssignment { number: -1, partitions: Partitions::new() };

    /// The new target assignment; `None` if it is unchanged.
    pub(super) fn next(&self, partitions: Partitions) -> Option<LocalAssignment> {
        let known = self.number >= 0 && self.partitions == partitions;
        (!known).then(|| LocalAssignment { number: self.number + 1, partitions })
    }

    /// Returns an assignment that has this one's sequence number but only the given subset of its
    /// partitions.
    pub(super) fn part(&self, partitions: Partitions) -> LocalAssignment {
        LocalAssignment { number: self.number, partitions }
    }
}

/// The field values last sent to the coordinator.
#[derive(Debug, Default)]
pub(super) struct Sent {
    timeout: bool,
    topics: Option<Vec<String>>,
    /// The subscription regex last sent; `None` if it is unknown which one the coordinator has.
    pattern: Option<Option<String>>,
    assignor: bool,
    local: Option<LocalAssignment>,
}

/// The fields that identify the member in a heartbeat.
pub(super) struct Identity<'a> {
    pub(super) settings: &'a Settings,
    pub(super) member_id: &'a str,
    pub(super) epoch: i32,
}

impl Identity<'_> {
    /// A request with only the member's identity.
    pub(super) fn bare(&self) -> ConsumerGroupHeartbeatRequest {
        ConsumerGroupHeartbeatRequest {
            group_id: self.settings.group.clone(),
            member_id: self.member_id.to_owned(),
            member_epoch: self.epoch,
            instance_id: self.settings.instance_id.clone(),
            ..ConsumerGroupHeartbeatRequest::default()
        }
    }
}

impl Sent {
    /// Whether the subscription still has to be sent.
    pub(super) fn lacks(&self, interest: &Interest) -> bool {
        self.topics.as_ref() != Some(&interest.topics)
            || self.pattern.as_ref() != Some(&interest.pattern)
    }

    /// Builds the next request. With `joining` it has all fields.
    pub(super) fn request(
        &mut self,
        who: &Identity<'_>,
        joining: bool,
        interest: &Interest,
        local: &LocalAssignment,
    ) -> ConsumerGroupHeartbeatRequest {
        let mut request = who.bare();

        if joining || !self.timeout {
            let timeout = i32::try_from(who.settings.max_poll_interval_ms).unwrap_or(i32::MAX);
            request.rebalance_timeout_ms = timeout;
            self.timeout = true;
        }
        if joining || self.topics.as_ref() != Some(&interest.topics) {
            request.subscribed_topic_names = Some(interest.topics.clone());
            self.topics = Some(interest.topics.clone());
        }

        if joining || self.pattern.as_ref() != Some(&interest.pattern) {
            // An empty string removes a regex subscription. A joining member has none to remove.
            let ends = (!joining).then(String::new);
            request.subscribed_topic_regex = interest.pattern.clone().or(ends);
            self.pattern = Some(interest.pattern.clone());
        }
        if joining || !self.assignor {
            request.server_assignor.clone_from(&who.settings.assignor);
            self.assignor = true;
        }

        if joining || self.local.as_ref() != Some(local) {
            let topic = |(id, partitions): (&Uuid, &BTreeSet<i32>)| TopicPartitions {
                topic_id: *id,
                partitions: partitions.iter().copied().collect(),
            };
            request.topic_partitions = Some(local.partitions.iter().map(topic).collect());
            self.local = Some(local.clone());
        }
        if joining {
            request.rack_id.clone_from(&who.settings.rack);
        }

        request
    }
}
