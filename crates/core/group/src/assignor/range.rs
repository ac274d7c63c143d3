//! `range`: each topic is split into one contiguous range per subscriber, in the same member order
//! for every topic, so that topics with equal partition counts are co-partitioned
//! (`RangeAssignor`).
//!
//! Static members come first, sorted by instance id, so that restarting them does not change the
//! order.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use headwater_base::Uuid;

use super::{
    GroupAssignment, GroupSpec, MemberSpec, PartitionCounts, TopicPartitions, UnknownTopic,
    unchanged_or_new,
};

/// The state of splitting one topic into ranges.
struct RangeSplit {
    /// The topic's next unassigned partition, out of `count` partitions.
    next: i32,
    count: i32,
    /// The base number of partitions per member. `extra` counts the members that are still to get
    /// one more.
    quota: i32,
    extra: i32,
}

pub(super) fn assign(
    group: &GroupSpec<'_>,
    counts: &dyn PartitionCounts,
) -> Result<GroupAssignment, UnknownTopic> {
    let mut subscribers: BTreeMap<Uuid, i32> = BTreeMap::new();
    for topic in group.members.iter().flat_map(|member| member.subscribed) {
        *subscribers.entry(*topic).or_default() += 1;
    }
    let mut cuts = BTreeMap::new();
    for (topic, subscribers) in subscribers {
        let count = counts.partition_count(topic).ok_or(UnknownTopic(topic))?;
        cuts.insert(
            topic,
            RangeSplit { next: 0, count, quota: count / subscribers, extra: count % subscribers },
        );
    }
    let mut order: Vec<usize> = (0..group.members.len()).collect();
    order.sort_by(|&left, &right| by_place(&group.members[left], &group.members[right]));

    let mut targets: Vec<TopicPartitions> = vec![BTreeMap::new(); group.members.len()];
    for member in order {
        for topic in group.members[member].subscribed {
            let Some(cut) = cuts.get_mut(topic) else { continue };
            let mut quota = cut.quota;
            if cut.extra > 0 {
                quota += 1;
                cut.extra -= 1;
            }
            let end = (cut.next + quota).min(cut.count);
            if cut.next < end {
                targets[member].insert(*topic, (cut.next..end).collect());
            }
            cut.next = end;
        }
    }
    Ok(unchanged_or_new(group, targets))
}

fn by_place(left: &MemberSpec<'_>, right: &MemberSpec<'_>) -> Ordering {
    match (left.instance_id, right.instance_id) {
        (Some(left), Some(right)) => java_order(left, right),
        (Some(_), None) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
        (None, None) => java_order(left.member_id, right.member_id),
    }
}

/// Java's UTF-16 string order, which differs from Rust's for code points above U+FFFF.
fn java_order(left: &str, right: &str) -> Ordering {
    if left.is_ascii() && right.is_ascii() {
        left.cmp(right)
    } else {
        left.encode_utf16().cmp(right.encode_utf16())
    }
}
