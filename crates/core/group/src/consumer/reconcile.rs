//! One reconciliation step from a member's current assignment to its target
//! (`CurrentAssignmentBuilder`).
//!
//! | state | what happens | next |
//! |---|---|---|
//! | Stable, in the target's epoch | unsubscribed topics are revoked | Stable, or UnrevokedPartitions |
//! | Stable, in an earlier epoch | the next assignment is computed | see below |
//! | UnrevokedPartitions, not revoked yet | nothing | the same |
//! | UnrevokedPartitions, revoked | the next assignment is computed | see below |
//! | UnreleasedPartitions | the next assignment is computed | see below |
//! | Unknown, owns no partitions | the next assignment is computed | see below |
//! | Unknown, may own partitions | the member is fenced | |
//!
//! Revocation comes first: the member stays in its epoch, in UnrevokedPartitions, until it reports
//! that it owns none of the revoked partitions. It then advances to the target's epoch and gets the
//! partitions that are free. It is in UnreleasedPartitions while others own the rest, and then
//! Stable.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_protocol::messages::consumer_group_heartbeat_request::TopicPartitions as Owned;

use crate::assignor::TopicPartitions;
use crate::state::consumer::assignment::{PartitionEpochs, holds};
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::{ConsumerMember, MemberState};

/// The inputs of a member's reconciliation.
pub(super) struct Reconciliation<'a> {
    /// The group, to look up partition owners.
    pub(super) group: &'a ConsumerGroup,
    /// The epoch of the target assignment.
    pub(super) epoch: i32,
    /// The member's target assignment.
    pub(super) target: Arc<TopicPartitions>,
    /// The subscribed topics that exist.
    pub(super) subscribed: BTreeSet<Uuid>,
    /// This request changed the member's subscription.
    pub(super) subscription_changed: bool,
    /// The partitions that the member reports as owned; `None` if the request omits them.
    pub(super) owned: Option<&'a [Owned]>,
}

/// The error for a fenced member, which must abandon all its partitions and rejoin.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Fenced;

impl Reconciliation<'_> {
    /// The member after one reconciliation step; `None` if it is unchanged.
    pub(super) fn step(&self, member: &ConsumerMember) -> Result<Option<ConsumerMember>, Fenced> {
        Ok(match member.state {
            MemberState::Stable if member.epoch != self.epoch => {
                Some(self.difference(member, member.epoch))
            }
            MemberState::UnrevokedPartitions if !self.still_has(&member.revoking) => {
                Some(self.difference(member, member.epoch))
            }
            MemberState::Stable | MemberState::UnrevokedPartitions => {
                self.subscription_changed.then(|| self.drop_unwanted(member)).flatten()
            }
            MemberState::UnreleasedPartitions => Some(self.difference(member, member.epoch)),
            MemberState::Unknown if self.owned.is_some_and(<[_]>::is_empty) => {
                Some(self.difference(member, self.epoch))
            }
            MemberState::Unknown => return Err(Fenced),
        })
    }

    /// Whether the member may still own any of these partitions.
    fn still_has(&self, partitions: &PartitionEpochs) -> bool {
        let Some(owned) = self.owned else { return true };
        owned.iter().any(|topic| {
            topic.partitions.iter().any(|index| holds(partitions, topic.topic_id, *index))
        })
    }

    /// Revokes the partitions of unsubscribed topics immediately, because the member must not
    /// consume them.
    fn drop_unwanted(&self, member: &ConsumerMember) -> Option<ConsumerMember> {
        let (assigned, unwanted): (PartitionEpochs, PartitionEpochs) = member
            .assigned
            .clone()
            .into_iter()
            .partition(|(topic, _)| self.subscribed.contains(topic));
        if unwanted.is_empty() {
            return None;
        }
        let mut revoking = member.revoking.clone();
        for (topic, partitions) in unwanted {
            revoking.entry(topic).or_default().extend(partitions);
        }
        let next = ConsumerMember { assigned, ..member.in_epoch(member.epoch) };
        if self.still_has(&revoking) {
            Some(ConsumerMember { state: MemberState::UnrevokedPartitions, revoking, ..next })
        } else {
            Some(next)
        }
    }

    fn difference(&self, member: &ConsumerMember, epoch: i32) -> ConsumerMember {
        let mut assigned = PartitionEpochs::new();
        let mut revoking = PartitionEpochs::new();
        let mut coming: Vec<(Uuid, i32)> = Vec::new();
        let mut some_unreleased = false;

        let shall_have = |topic: Uuid, partition: i32| {
            let target = self.target.get(&topic).filter(|_| self.subscribed.contains(&topic));
            target.is_some_and(|partitions| partitions.binary_search(&partition).is_ok())
        };
        for (topic, partitions) in &member.assigned {
            for (partition, since) in partitions {
                let to = if shall_have(*topic, *partition) { &mut assigned } else { &mut revoking };
                to.entry(*topic).or_default().insert(*partition, *since);
            }
        }

        for (topic, partitions) in
            self.target.iter().filter(|(topic, _)| self.subscribed.contains(topic))
        {
            for partition in
                partitions.iter().filter(|index| !holds(&member.assigned, *topic, **index))
            {
                let free = self.group.owner_epoch(*topic, *partition).is_none()
                    || holds(&member.revoking, *topic, *partition);
                if free {
                    coming.push((*topic, *partition));
                } else {
                    some_unreleased = true;
                }
            }
        }

        if !revoking.is_empty() && self.still_has(&revoking) {
            let state = MemberState::UnrevokedPartitions;
            return ConsumerMember { state, assigned, revoking, ..member.in_epoch(epoch) };
        }

        for (topic, partition) in coming {
            assigned.entry(topic).or_default().insert(partition, self.epoch);
        }
        let state =
            if some_unreleased { MemberState::UnreleasedPartitions } else { MemberState::Stable };
        ConsumerMember {
            state,
            assigned,
            revoking: PartitionEpochs::new(),
            ..member.in_epoch(self.epoch)
        }
    }
}
