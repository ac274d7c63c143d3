//! Server-side partition assignors of the consumer protocol.
//!
//! Pure functions from a [`GroupSpec`] to a target assignment. They depend only on their input and
//! its order, so every node computes the same result. Like Kafka's two assignors, they ignore racks
//! (`org.apache.kafka.coordinator.group.assignor` of 4.3.1).
//!
//! To add an assignor, create a file in this module and an entry in [`ASSIGNORS`].

mod balancer;
mod heterogeneous;
mod homogeneous;
mod range;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use headwater_base::Uuid;

/// Partitions by topic. Each list is sorted, non-empty and free of duplicates.
pub type TopicPartitions = BTreeMap<Uuid, Vec<i32>>;

/// Whether all members subscribe to the same topic names, including names of topics that do not
/// exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubscriptionType {
    Homogeneous,
    Heterogeneous,
}

/// An assignor's input for one member.
#[derive(Clone, Debug)]
pub struct MemberSpec<'a> {
    pub member_id: &'a str,
    /// The id of a static member.
    pub instance_id: Option<&'a str>,
    /// The subscribed topics that exist, sorted and without duplicates.
    pub subscribed: &'a [Uuid],
    /// The member's target assignment, not its owned partitions. A rejoining static member inherits
    /// that of its old member id.
    pub assigned: Arc<TopicPartitions>,
}

/// An assignor's input for a group.
#[derive(Clone, Debug)]
pub struct GroupSpec<'a> {
    /// The members, in ascending order of their ids.
    pub members: Vec<MemberSpec<'a>>,
    /// Whether all members have the same subscription.
    pub subscription_type: SubscriptionType,
}

/// Provides the partition counts of topics (`SubscribedTopicDescriber`).
pub trait PartitionCounts {
    /// The number of partitions; `None` if there is no such topic.
    fn partition_count(&self, topic: Uuid) -> Option<i32>;
}

impl PartitionCounts for BTreeMap<Uuid, i32> {
    fn partition_count(&self, topic: Uuid) -> Option<i32> {
        self.get(&topic).copied()
    }
}

/// A member subscribes to a topic whose partition count is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownTopic(pub Uuid);

impl fmt::Display for UnknownTopic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a member is subscribed to topic {}, of which nothing is known", self.0)
    }
}

/// The new target assignment of each member, in the order of the [`GroupSpec`]. An unchanged
/// assignment reuses its `Arc`.
pub type GroupAssignment = Vec<Arc<TopicPartitions>>;

type Assign = fn(&GroupSpec<'_>, &dyn PartitionCounts) -> Result<GroupAssignment, UnknownTopic>;

/// A server-side partition assignor.
pub struct Assignor {
    /// The assignor's name in requests and in the configuration.
    pub name: &'static str,
    assign: Assign,
}

impl Assignor {
    /// The assignor of this name.
    #[must_use]
    pub fn by_name(name: &str) -> Option<&'static Assignor> {
        ASSIGNORS.iter().find(|assignor| assignor.name == name)
    }

    /// Computes a group's target assignment.
    ///
    /// # Errors
    /// If a member subscribes to an unknown topic.
    pub fn assign(
        &self,
        group: &GroupSpec<'_>,
        counts: &dyn PartitionCounts,
    ) -> Result<GroupAssignment, UnknownTopic> {
        if group.members.is_empty() {
            return Ok(Vec::new());
        }
        (self.assign)(group, counts)
    }
}

impl fmt::Debug for Assignor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

/// All assignors; the first is the default of `group.consumer.assignors`.
pub static ASSIGNORS: [Assignor; 2] = [
    Assignor { name: "uniform", assign: uniform },
    Assignor { name: "range", assign: range::assign },
];

/// `uniform`: balances partition counts while moving as few partitions as it can
/// (`UniformAssignor`).
fn uniform(
    group: &GroupSpec<'_>,
    counts: &dyn PartitionCounts,
) -> Result<GroupAssignment, UnknownTopic> {
    match group.subscription_type {
        SubscriptionType::Homogeneous => homogeneous::assign(group, counts),
        SubscriptionType::Heterogeneous => heterogeneous::assign(group, counts),
    }
}

/// A partition's owner as index into [`GroupSpec::members`].
type Owner = u32;

/// Marks an unassigned partition.
const UNASSIGNED: Owner = Owner::MAX;

/// The owner of each partition while a target assignment is computed.
struct Owners {
    by_topic: BTreeMap<Uuid, Vec<Owner>>,
}

impl Owners {
    fn new<'a>(
        topics: impl IntoIterator<Item = &'a Uuid>,
        counts: &dyn PartitionCounts,
    ) -> Result<Self, UnknownTopic> {
        let mut by_topic = BTreeMap::new();
        for topic in topics {
            if !by_topic.contains_key(topic) {
                let count = counts.partition_count(*topic).ok_or(UnknownTopic(*topic))?;
                by_topic.insert(*topic, vec![UNASSIGNED; usize::try_from(count).unwrap_or(0)]);
            }
        }
        Ok(Self { by_topic })
    }

    /// The owner of a partition, if there is such a partition.
    fn of(&mut self, topic: Uuid, partition: i32) -> Option<&mut Owner> {
        self.by_topic.get_mut(&topic)?.get_mut(usize::try_from(partition).ok()?)
    }

    /// Converts the owners to a target assignment for each member.
    fn into_assignment(self, group: &GroupSpec<'_>) -> GroupAssignment {
        let mut targets: Vec<TopicPartitions> = vec![BTreeMap::new(); group.members.len()];
        for (topic, owners) in self.by_topic {
            for (partition, owner) in (0..).zip(owners) {
                if owner != UNASSIGNED {
                    targets[owner as usize].entry(topic).or_default().push(partition);
                }
            }
        }
        unchanged_or_new(group, targets)
    }
}

/// Reuses the `Arc` of each member whose target assignment is unchanged.
fn unchanged_or_new(group: &GroupSpec<'_>, targets: Vec<TopicPartitions>) -> GroupAssignment {
    let both = group.members.iter().zip(targets);
    both.map(|(member, target)| {
        if *member.assigned == target { Arc::clone(&member.assigned) } else { Arc::new(target) }
    })
    .collect()
}
