//! Membership of a share group. Nothing is revoked: an assignment takes effect at once, and locks
//! do not depend on it.

use std::collections::BTreeSet;

use headwater_base::{ErrorCode, PartitionIndex, TopicIdPartition};
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;

/// While a member has no partitions it sends heartbeats at least this often: the coordinator
/// assigns a partition only after it has initialized its state, usually just after the join.
const UNASSIGNED_INTERVAL_MS: u64 = 100;
/// How many heartbeats are sent at a shortened interval while the member has no assignment after a
/// subscription change. The number is limited because a subscribed topic may not exist for a long
/// time.
const EARLY_HEARTBEATS: u32 = 6;

#[derive(Debug)]
pub(crate) struct ShareMember {
    group: String,
    id: String,
    rack: Option<String>,
    epoch: i32,
    topics: Vec<String>,
    /// The subscribed topics sent in the last heartbeat; `None` if that heartbeat failed or none
    /// was sent yet.
    sent_topics: Option<Vec<String>>,
    assignment: BTreeSet<TopicIdPartition>,
    next_heartbeat_ms: u64,
    early_heartbeats: u32,
    /// The application has not polled for `max.poll.interval.ms`.
    is_stalled: bool,
}

impl ShareMember {
    pub(crate) fn new(group: String, id: String, rack: Option<String>) -> Self {
        Self {
            group,
            id,
            rack,
            epoch: JOIN_EPOCH,
            topics: Vec::new(),
            sent_topics: None,
            assignment: BTreeSet::new(),
            next_heartbeat_ms: 0,
            early_heartbeats: 0,
            is_stalled: false,
        }
    }

    pub(crate) fn topics(&self) -> &[String] {
        &self.topics
    }

    pub(crate) fn assignment(&self) -> &BTreeSet<TopicIdPartition> {
        &self.assignment
    }

    /// Sets the subscribed topics. With an empty set, the member leaves its group.
    pub(crate) fn subscribe(&mut self, topics: BTreeSet<String>) {
        self.topics = topics.into_iter().collect();
        (self.next_heartbeat_ms, self.early_heartbeats) = (0, 0);
    }

    /// Sets whether the application has stopped polling, and returns whether that is a change. Such
    /// a member leaves the group, so that its partitions are reassigned, and rejoins at the next
    /// poll.
    pub(crate) fn set_stalled(&mut self, is_stalled: bool) -> bool {
        std::mem::replace(&mut self.is_stalled, is_stalled) != is_stalled
    }

    fn wants_membership(&self) -> bool {
        !self.topics.is_empty() && !self.is_stalled
    }

    /// When the next heartbeat is due.
    pub(crate) fn deadline_ms(&self) -> Option<u64> {
        match self.wants_membership() {
            true => Some(self.next_heartbeat_ms),
            false => (self.epoch != JOIN_EPOCH).then_some(0),
        }
    }

    /// Builds the next heartbeat. A leave heartbeat is not retried, because the session timeout
    /// removes the member anyway.
    pub(crate) fn heartbeat(&mut self) -> ShareGroupHeartbeatRequest {
        let mut request = ShareGroupHeartbeatRequest {
            group_id: self.group.clone(),
            member_id: self.id.clone(),
            member_epoch: self.epoch,
            ..ShareGroupHeartbeatRequest::default()
        };
        if !self.wants_membership() {
            self.reset();
            request.member_epoch = LEAVE_EPOCH;
        } else if self.sent_topics.as_ref() != Some(&self.topics) {
            request.rack_id.clone_from(&self.rack);
            request.subscribed_topic_names = Some(self.topics.clone());
            self.sent_topics = Some(self.topics.clone());
        }
        request
    }

    /// Handles a successful heartbeat response.
    pub(crate) fn succeeded(&mut self, now_ms: u64, response: &ShareGroupHeartbeatResponse) {
        if response.member_epoch <= JOIN_EPOCH {
            return;
        }
        self.epoch = response.member_epoch;
        if let Some(assignment) = &response.assignment {
            let partitions = assignment.topic_partitions.iter().flat_map(|topic| {
                let topic_id = topic.topic_id;
                topic.partitions.iter().map(move |index| TopicIdPartition {
                    topic_id,
                    partition: PartitionIndex(*index),
                })
            });
            self.assignment = partitions.collect();
        }
        let mut interval_ms = u64::try_from(response.heartbeat_interval_ms).unwrap_or(0).max(1);
        if self.sent_topics.as_ref() != Some(&self.topics) {
            interval_ms = 0;
        } else if self.assignment.is_empty() && self.early_heartbeats < EARLY_HEARTBEATS {
            interval_ms = interval_ms.min(UNASSIGNED_INTERVAL_MS << self.early_heartbeats);
            self.early_heartbeats += 1;
        }
        self.next_heartbeat_ms = now_ms + interval_ms;
    }

    /// Handles a failed heartbeat; `code` is set if the coordinator responded. Returns whether the
    /// member was removed from the group and must rejoin.
    pub(crate) fn failed(&mut self, retry_at_ms: u64, code: Option<ErrorCode>) -> bool {
        let is_removed =
            matches!(code, Some(ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId))
                || code == Some(ErrorCode::GroupIdNotFound) && self.epoch != JOIN_EPOCH;
        if is_removed {
            self.reset();
        }
        (self.sent_topics, self.next_heartbeat_ms) = (None, retry_at_ms);
        is_removed
    }

    fn reset(&mut self) {
        self.assignment.clear();
        (self.epoch, self.sent_topics, self.next_heartbeat_ms, self.early_heartbeats) =
            (JOIN_EPOCH, None, 0, 0);
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::Uuid;
    use headwater_protocol::messages::share_group_heartbeat_response::{
        Assignment, TopicPartitions,
    };

    use super::*;

    fn response(member_epoch: i32, partitions: Option<Vec<i32>>) -> ShareGroupHeartbeatResponse {
        let assignment = partitions.map(|partitions| Assignment {
            topic_partitions: vec![TopicPartitions { topic_id: Uuid(5), partitions }],
        });
        ShareGroupHeartbeatResponse {
            member_epoch,
            heartbeat_interval_ms: 5_000,
            assignment,
            ..Default::default()
        }
    }

    /// The epoch of the next heartbeat, and whether it carries the subscription.
    fn next(member: &mut ShareMember) -> (i32, bool) {
        let request = member.heartbeat();
        (request.member_epoch, request.subscribed_topic_names.is_some())
    }

    fn joined() -> ShareMember {
        let mut member = ShareMember::new("g".into(), "m".into(), None);
        assert_eq!(member.deadline_ms(), None);
        member.subscribe(["t".to_owned()].into());
        assert_eq!(next(&mut member), (0, true));
        member.succeeded(0, &response(1, Some(vec![])));
        assert_eq!(member.deadline_ms(), Some(100), "the first assignment is expected soon");
        assert_eq!(next(&mut member), (1, false));
        member.succeeded(100, &response(2, Some(vec![0, 1])));
        assert_eq!((member.deadline_ms(), member.assignment().len()), (Some(5_100), 2));
        member
    }

    #[test]
    fn a_failed_heartbeat_is_repeated_in_full_and_a_fenced_member_joins_again() {
        let mut member = joined();
        assert!(!member.failed(200, Some(ErrorCode::NotCoordinator)));
        assert_eq!((next(&mut member), member.assignment().len()), ((2, true), 2));
        assert!(member.failed(300, Some(ErrorCode::FencedMemberEpoch)));
        assert_eq!((next(&mut member), member.assignment().len()), ((0, true), 0));
    }

    #[test]
    fn a_subscription_that_changes_during_a_heartbeat_is_sent_at_once() {
        let mut member = joined();
        next(&mut member);
        member.subscribe(["u".to_owned()].into());
        member.succeeded(200, &response(2, None));
        assert_eq!((member.deadline_ms(), next(&mut member)), (Some(200), (2, true)));
    }

    #[test]
    fn a_stalled_member_leaves_once_and_joins_when_it_polls() {
        let mut member = joined();
        member.set_stalled(true);
        assert_eq!((member.deadline_ms(), next(&mut member)), (Some(0), (-1, false)));
        member.succeeded(200, &response(-1, None));
        assert_eq!(member.deadline_ms(), None);
        member.set_stalled(false);
        assert_eq!((member.deadline_ms(), next(&mut member)), (Some(0), (0, true)));
    }
}
