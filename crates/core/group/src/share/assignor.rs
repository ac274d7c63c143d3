//! The `simple` share group assignor (`SimpleAssignor`): assigns every partition to at least one
//! member, and at least one partition to every member.
//!
//! With M members and P partitions, each partition is shared by ⌈M / P⌉ members, and the members'
//! assignments differ in size by at most one. Members keep their partitions where that allows it.
//! If all members have the same subscription, the partitions of all topics are distributed
//! together, otherwise topic by topic.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use headwater_base::Uuid;

use crate::assignor::TopicPartitions;

/// The assignor name that ShareGroupDescribe reports.
pub(super) const NAME: &str = "simple";

type Partition = (Uuid, i32);

/// The assignor's input for one member.
pub(super) struct Candidate<'a> {
    /// The member's subscribed topics that have assignable partitions.
    pub(super) topics: BTreeSet<Uuid>,
    /// The member's previous target assignment.
    pub(super) previous: Option<&'a TopicPartitions>,
}

/// The target assignment of each member, in the order of `members`.
pub(super) fn assign(
    members: &[Candidate<'_>],
    assignable: &TopicPartitions,
) -> Vec<TopicPartitions> {
    let topics: Vec<Uuid> = assignable.keys().copied().collect();
    let is_homogeneous = members.windows(2).all(|pair| pair[0].topics == pair[1].topics);
    let mut targets = vec![TopicPartitions::new(); members.len()];
    for pool in topics.chunks(if is_homogeneous { topics.len().max(1) } else { 1 }) {
        let subscribes = |index: &usize| members[*index].topics.contains(&pool[0]);
        let subscribers: Vec<usize> = (0..members.len()).filter(subscribes).collect();
        let previous =
            subscribers.iter().map(|index| partitions_in(members[*index].previous, pool)).collect();
        let distributed = distribute(&partitions_in(Some(assignable), pool), previous);
        for (index, partitions) in subscribers.into_iter().zip(distributed) {
            for (topic, partition) in partitions {
                targets[index].entry(topic).or_default().push(partition);
            }
        }
    }
    targets
}

fn partitions_in(partitions: Option<&TopicPartitions>, topics: &[Uuid]) -> Vec<Partition> {
    let known = topics.iter().filter_map(|topic| partitions?.get_key_value(topic));
    known.flat_map(|(topic, indexes)| indexes.iter().map(|index| (*topic, *index))).collect()
}

/// Distributes partitions among members that all subscribe to those partitions' topics.
fn distribute(partitions: &[Partition], previous: Vec<Vec<Partition>>) -> Vec<BTreeSet<Partition>> {
    let members = previous.len();
    let mut assigned = vec![BTreeSet::new(); members];
    if members == 0 || partitions.is_empty() {
        return assigned;
    }

    let sharing = members.div_ceil(partitions.len());
    let slots = sharing * partitions.len();
    let mut free: BTreeMap<Partition, usize> = partitions.iter().map(|it| (*it, sharing)).collect();

    // If the partitions do not divide evenly, give the extra ones to the members that had the most,
    // so that few move.
    let mut order: Vec<usize> = (0..members).collect();
    order.sort_by_key(|member| Reverse(previous[*member].len()));

    let mut unfilled = VecDeque::new();
    for (rank, member) in order.into_iter().enumerate() {
        let quota = slots / members + usize::from(rank < slots % members);
        for partition in &previous[member] {
            if assigned[member].len() < quota
                && let Some(left @ 1..) = free.get_mut(partition)
            {
                *left -= 1;
                assigned[member].insert(*partition);
            }
        }
        if assigned[member].len() < quota {
            unfilled.push_back((member, quota));
        }
    }

    for (partition, left) in free {
        for _ in 0..left {
            // Pick a member that is below its quota and lacks this partition. If there is none, the
            // partition is shared by fewer members.
            let next =
                unfilled.iter().position(|(member, _)| !assigned[*member].contains(&partition));
            let Some((member, quota)) = next.and_then(|at| unfilled.remove(at)) else { break };
            assigned[member].insert(partition);
            if assigned[member].len() < quota {
                unfilled.push_back((member, quota));
            }
        }
    }

    assigned
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizes(assigned: &[BTreeSet<Partition>]) -> (usize, usize) {
        let sizes = || assigned.iter().map(BTreeSet::len);
        (sizes().min().expect("a member"), sizes().max().expect("a member"))
    }

    #[test]
    fn members_that_join_one_by_one_stay_balanced_and_cover_all_partitions() {
        for count in 1..=12 {
            let partitions: Vec<Partition> = (0..count).map(|index| (Uuid(1), index)).collect();
            let mut previous: Vec<Vec<Partition>> = Vec::new();
            for members in 1..=30 {
                previous.push(Vec::new());
                let assigned = distribute(&partitions, previous.clone());
                let (least, most) = sizes(&assigned);
                assert!(
                    least >= 1 && most - least <= 1,
                    "{members} members, {count} partitions: {assigned:?}"
                );
                let covered: BTreeSet<Partition> = assigned.iter().flatten().copied().collect();
                assert_eq!(covered.len(), partitions.len());
                if members <= partitions.len() {
                    let kept = |(now, before): (&BTreeSet<Partition>, &Vec<Partition>)| {
                        before.is_empty() || now.iter().all(|it| before.contains(it))
                    };
                    assert!(
                        assigned.iter().zip(&previous).all(kept),
                        "only the new member gains partitions"
                    );
                }
                previous = assigned.into_iter().map(Vec::from_iter).collect();
            }
        }
    }

    #[test]
    fn members_get_only_the_topics_of_their_subscription() {
        let assignable = TopicPartitions::from([(Uuid(1), vec![0, 1]), (Uuid(2), vec![0])]);
        let member = |topics: &[u128]| Candidate {
            topics: topics.iter().map(|it| Uuid(*it)).collect(),
            previous: None,
        };
        let targets = assign(&[member(&[1]), member(&[1, 2]), member(&[])], &assignable);
        assert_eq!(targets[0], TopicPartitions::from([(Uuid(1), vec![0])]));
        assert_eq!(targets[1], TopicPartitions::from([(Uuid(1), vec![1]), (Uuid(2), vec![0])]));
        assert_eq!(targets[2], TopicPartitions::new());
    }
}
