//! The `uniform` assignor for members with identical subscriptions
//! (`UniformHomogeneousAssignmentBuilder`).
//!
//! Partition counts differ by at most one. Members keep their partitions up to their quota; the
//! rest go to members below quota. The remainder of the division stays with members that already
//! have an extra partition, or else goes to the last members.

use headwater_base::Uuid;

use super::{GroupAssignment, GroupSpec, Owner, Owners, PartitionCounts, UNASSIGNED, UnknownTopic};

pub(super) fn assign(
    group: &GroupSpec<'_>,
    counts: &dyn PartitionCounts,
) -> Result<GroupAssignment, UnknownTopic> {
    let topics = group.members.first().map_or(&[][..], |member| member.subscribed);
    let mut owners = Owners::new(topics, counts)?;
    let total: usize = owners.by_topic.values().map(Vec::len).sum();
    let quota = total / group.members.len();
    let mut extra = total % group.members.len();

    let mut below = Vec::new();
    let mut revoked = Vec::new();
    let free = not_assigned(group, &owners);
    for (index, member) in (0..).zip(&group.members) {
        let mut may_have_more = extra > 0;
        let mut quota = quota + usize::from(may_have_more);
        for (topic, partitions) in member.assigned.iter() {
            for &partition in partitions {
                match owners.of(*topic, partition) {
                    Some(owner) if *owner == UNASSIGNED && quota > 0 => {
                        *owner = index;
                        quota -= 1;
                    }
                    Some(owner) if *owner == UNASSIGNED => revoked.push((*topic, partition)),
                    // Skip partitions that do not exist or whose topic is no longer subscribed.
                    _ => (),
                }
            }
        }
        if may_have_more && quota > 0 && group.members.len() - index as usize > extra {
            // Do not give this member one of the partitions left over by an even split: it has no
            // extra partition to keep, and enough later members can take one.
            quota -= 1;
            may_have_more = false;
        }
        if quota > 0 {
            below.push((index, quota));
        }
        extra -= usize::from(may_have_more);
    }
    hand_out(&mut owners, below, free, revoked);
    Ok(owners.into_assignment(group))
}

/// The unassigned partitions of the group's topics, sorted by topic and index.
fn not_assigned(group: &GroupSpec<'_>, owners: &Owners) -> Vec<(Uuid, i32)> {
    let mut marks = Owners { by_topic: owners.by_topic.clone() };
    for (index, member) in (0..).zip(&group.members) {
        for (topic, partitions) in member.assigned.iter() {
            for &partition in partitions {
                if let Some(owner) = marks.of(*topic, partition) {
                    *owner = index;
                }
            }
        }
    }
    let mut free = Vec::new();
    for (topic, marks) in marks.by_topic {
        free.extend(
            (0..)
                .zip(marks)
                .filter(|(_, owner)| *owner == UNASSIGNED)
                .map(|(partition, _)| (topic, partition)),
        );
    }
    free
}

/// Assigns the unassigned partitions first, then those revoked from members over quota.
fn hand_out(
    owners: &mut Owners,
    below: Vec<(Owner, usize)>,
    free: Vec<(Uuid, i32)>,
    revoked: Vec<(Uuid, i32)>,
) {
    let mut rest = free.into_iter().chain(revoked);
    for (member, quota) in below {
        for (topic, partition) in rest.by_ref().take(quota) {
            if let Some(owner) = owners.of(topic, partition) {
                *owner = member;
            }
        }
    }
    debug_assert!(rest.next().is_none(), "quotas add up to the number of partitions");
}
