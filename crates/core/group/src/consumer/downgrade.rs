//! A consumer group becomes a classic group when its last consumer-protocol member is gone
//! (`convertToClassicGroup`).

use std::sync::Arc;

use super::builder::DecisionBuilder;
use super::records::group_tombstones;
use crate::classic::{self, ClassicGroup, ClassicState, Member};
use crate::event::EventKind;
use crate::state::classic::embedded;
use crate::state::classic::group::CONSUMER;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::ConsumerMember;

/// The membership changes that accompany a downgrade.
pub(super) struct Downgrade<'a> {
    /// The members that leave the group as part of its downgrade to the classic protocol.
    pub(super) leaving: &'a [Arc<ConsumerMember>],
    /// A joining static member that replaces the member with the same instance id.
    pub(super) joining: Option<&'a ConsumerMember>,
    /// The reason to log for the rebalance that immediately follows the downgrade.
    pub(super) rebalance: String,
}

impl DecisionBuilder<'_> {
    /// Downgrades the group to the classic protocol if only classic members remain without those in
    /// `leaving`. Returns whether it did.
    pub(super) fn downgrade_without(&mut self, leaving: &[Arc<ConsumerMember>]) -> bool {
        let group = Arc::clone(&self.group);
        let leaving_classic = leaving.iter().filter(|member| member.classic.is_some()).count();
        let stay = group.members.len() - leaving.len();
        if group.classic_members - leaving_classic != stay || stay == 0 || !self.may_downgrade(stay)
        {
            return false;
        }
        let reason =
            format!("downgrade group {} from consumer to classic for member leaving", group.id);
        self.downgrade(&Downgrade { leaving, joining: None, rebalance: reason });
        true
    }

    /// Whether the group downgrades to the classic protocol when a classic member replaces the
    /// static member `replaced`.
    pub(super) fn downgrades_with(&self, replaced: &ConsumerMember) -> bool {
        let members = self.group.members.len();
        replaced.classic.is_none()
            && self.group.classic_members == members - 1
            && self.may_downgrade(members)
    }

    fn may_downgrade(&self, members: usize) -> bool {
        let config = self.context.config;
        config.consumer.migration.downgrades() && members <= config.max_size
    }

    pub(super) fn downgrade(&mut self, downgrade: &Downgrade<'_>) {
        let group = Arc::clone(&self.group);
        let replaced = downgrade.joining.and_then(|joining| {
            group.instances.get(joining.instance_id.as_ref()?).map(|holder| (holder, &joining.id))
        });
        // Write the replaced static member's tombstones under the new member id, because this
        // operation has already moved its records to that id.
        self.out.records.extend(group_tombstones(&group, |id| match &replaced {
            Some((holder, joining)) if ***holder == *id => joining,
            _ => id,
        }));
        let classic = self.classic_group(&group, downgrade);
        let members = classic.members.len();
        let reason = format!("the consumer group becomes a classic group with {members} members");
        self.event(EventKind::Migrated, group.epoch, reason);
        self.out.records.push(classic.record(|member| member.assignment.clone()));
        let mut work = classic::DecisionBuilder::new(self.context, &self.shard.timers, classic);
        let ids: Vec<Arc<str>> = work.group.members.keys().cloned().collect();
        ids.iter().for_each(|id| work.heard(id));
        work.prepare_rebalance(&downgrade.rebalance);
        let done = work.done();
        self.out.records.extend(done.records);
        self.out.replies.extend(done.replies);
        self.out.events.extend(done.events);
        // Keep only the classic group's in-memory changes, because the consumer group's tombstone
        // discards its in-memory state.
        self.out.soft = done.soft;
    }

    /// Converts a consumer group to a classic group (`ClassicGroup.fromConsumerGroup`).
    fn classic_group(&self, group: &ConsumerGroup, downgrade: &Downgrade<'_>) -> ClassicGroup {
        let mut classic = ClassicGroup::new(Arc::clone(&group.id), self.context.wall_ms);
        classic.state = ClassicState::Stable;
        classic.generation = group.epoch;
        classic.protocol_type = Some(Arc::from(CONSUMER));
        let replaced = downgrade.joining.and_then(|joining| joining.instance_id.as_ref());
        let goes = |member: &ConsumerMember| {
            downgrade.leaving.iter().any(|leaving| leaving.id == member.id)
                || replaced.is_some() && member.instance_id.as_ref() == replaced
        };
        let stay = group.members.values().map(|member| &**member).filter(|member| !goes(member));
        for member in stay.chain(downgrade.joining) {
            classic.put(Member::from_consumer(member));
        }
        classic.protocol = classic.elect_protocol();
        classic.subscribed = classic.read_subscriptions();
        let protocol = classic.protocol.clone().unwrap_or_default();
        let members: Vec<Arc<Member>> = classic.members.values().cloned().collect();
        for member in members {
            let holder =
                member.instance_id.as_ref().and_then(|instance| group.instances.get(instance));
            let target = group.target(holder.unwrap_or(&member.id));
            let version = embedded::version(member.metadata(&protocol)).unwrap_or(0);
            let assignment = embedded::assignment_bytes(self.context.image, &target, version);
            classic.put(Member { assignment, ..Member::clone(&member) });
        }
        classic
    }
}
