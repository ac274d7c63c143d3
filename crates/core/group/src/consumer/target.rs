//! Computes the target assignment of a group (`TargetAssignmentBuilder`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_metadata::Image;

use super::records;
use crate::assignor::{
    ASSIGNORS, Assignor, GroupSpec, MemberSpec, PartitionCounts, SubscriptionType, TopicPartitions,
    UnknownTopic,
};
use crate::decision::Context;
use crate::record::GroupRecord;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::ConsumerMember;

struct Counts<'a>(&'a Image);

impl PartitionCounts for Counts<'_> {
    fn partition_count(&self, topic: Uuid) -> Option<i32> {
        i32::try_from(self.0.topics.by_id(topic)?.partition_count()).ok()
    }
}

/// A new target assignment.
pub(super) struct Computed {
    /// The coordinator records that store the new target assignment of each member whose target
    /// changed.
    pub(super) records: Vec<GroupRecord>,
    /// The target assignment of the member that sent the request.
    pub(super) of_member: Arc<TopicPartitions>,
    /// The number of members in the assignment.
    pub(super) members: usize,
}

/// The assignor that most members ask for, or the configured one.
pub(super) fn assignor(
    context: &Context<'_>,
    group: &ConsumerGroup,
    old: &ConsumerMember,
    new: &ConsumerMember,
) -> &'static Assignor {
    let preferred = group.preferred_assignor(Some(old), Some(new));
    let configured = context.config.consumer.assignors.first();
    let named = |name: &String| Assignor::by_name(name);
    preferred
        .as_ref()
        .and_then(named)
        .or_else(|| configured.and_then(named))
        .unwrap_or(&ASSIGNORS[0])
}

/// Caches topic ids for members with identical subscriptions.
#[derive(Default)]
struct Lookups<'a> {
    known: Vec<(&'a BTreeSet<String>, Option<&'a str>, Vec<Uuid>)>,
}

/// The maximum number of distinct subscriptions whose resolved topic ids are cached.
const MAX_LOOKUPS: usize = 8;

impl<'a> Lookups<'a> {
    fn topics(
        &mut self,
        image: &Image,
        group: &'a ConsumerGroup,
        member: &'a ConsumerMember,
    ) -> Vec<Uuid> {
        let wanted = (&*member.subscribed, member.regex());
        if let Some(known) = self.known.iter().find(|known| (known.0, known.1) == wanted) {
            return known.2.clone();
        }
        let ids = group.topics_of(member).filter_map(|name| image.topics.id_of(name));
        let ids: Vec<Uuid> = ids.collect::<BTreeSet<Uuid>>().into_iter().collect();
        if self.known.len() < MAX_LOOKUPS {
            self.known.push((wanted.0, wanted.1, ids.clone()));
        }
        ids
    }
}

/// Computes the group's target assignment, including the member `changed`, which is new, updated,
/// or replaces a static member.
pub(super) fn compute(
    image: &Image,
    group: &ConsumerGroup,
    changed: &ConsumerMember,
    assignor: &Assignor,
    subscription_type: SubscriptionType,
) -> Result<Computed, UnknownTopic> {
    let replaced = changed.instance_id.as_ref().and_then(|instance| group.instances.get(instance));
    let others = group
        .members
        .values()
        .filter(|other| other.id != changed.id && Some(&other.id) != replaced);
    let mut members: Vec<&ConsumerMember> = others.map(|other| &**other).chain([changed]).collect();
    members.sort_unstable_by(|a, b| a.id.cmp(&b.id));

    let mut lookups = Lookups::default();
    let subscribed: Vec<Vec<Uuid>> =
        members.iter().map(|member| lookups.topics(image, group, member)).collect();
    let specs = members.iter().zip(&subscribed).map(|(member, subscribed)| MemberSpec {
        member_id: &member.id,
        instance_id: member.instance_id.as_deref(),
        subscribed,
        assigned: if member.id == changed.id {
            group.target_of_changed(changed)
        } else {
            group.target(&member.id)
        },
    });
    let spec = GroupSpec { members: specs.collect(), subscription_type };
    let targets = assignor.assign(&spec, &Counts(image))?;

    let mut computed =
        Computed { records: Vec::new(), of_member: Arc::default(), members: members.len() };
    for (member, target) in members.iter().zip(targets) {
        let same = group
            .targets
            .get(&member.id)
            .is_some_and(|old| Arc::ptr_eq(old, &target) || *old == target);
        if !same {
            computed.records.push(records::target(&group.id, &member.id, &target));
        }
        if member.id == changed.id {
            computed.of_member = target;
        }
    }

    Ok(computed)
}

impl ConsumerGroup {
    /// A member's existing target assignment, or that of the static member that it replaces.
    fn target_of_changed(&self, member: &ConsumerMember) -> Arc<TopicPartitions> {
        let holder = member.instance_id.as_ref().and_then(|instance| self.instances.get(instance));
        self.target(holder.unwrap_or(&member.id))
    }
}
