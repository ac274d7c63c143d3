//! The state built from one partition of `__consumer_offsets`.

pub(crate) mod classic;
pub(crate) mod consumer;
pub(crate) mod offsets;
pub(crate) mod share;
pub(crate) mod streams;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::classic::group::{ClassicGroup, ClassicState};
use self::consumer::group::ConsumerGroup;
use self::offsets::Offsets;
use self::share::group::ShareGroup;
use self::streams::group::StreamsGroup;
use crate::timers::Timers;

/// A group of one of the protocols.
#[derive(Clone, Debug)]
pub(crate) enum Group {
    /// The group leader computes the assignment.
    Classic(Arc<ClassicGroup>),
    /// The coordinator computes the assignment (KIP-848).
    Consumer(Arc<ConsumerGroup>),
    /// Members share partitions (KIP-932).
    Share(Arc<ShareGroup>),
    /// The coordinator assigns the tasks of a topology (KIP-1071).
    Streams(Arc<StreamsGroup>),
}

impl Group {
    /// Kafka's name for the group's protocol.
    pub(crate) fn protocol_name(&self) -> &'static str {
        match self {
            Group::Share(_) => "share",
            Group::Classic(_) => "classic",
            Group::Consumer(_) => "consumer",
            Group::Streams(_) => streams::PROTOCOL,
        }
    }

    /// Kafka's name for the group's state.
    pub(crate) fn state_name(&self) -> &'static str {
        match self {
            Group::Share(group) => group.state_name(),
            Group::Classic(group) => group.state.name(),
            Group::Consumer(group) => group.state().name(),
            Group::Streams(group) => group.state_name(),
        }
    }

    /// Whether the group is in the `Empty` state.
    pub(crate) fn is_empty(&self) -> bool {
        match self {
            Group::Share(group) => group.members.is_empty(),
            Group::Classic(group) => group.state == ClassicState::Empty,
            Group::Consumer(group) => group.members.is_empty(),
            Group::Streams(group) => group.members.is_empty(),
        }
    }

    /// Whether members consume a topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        match self {
            // Always false for a share group: it has no committed offsets that a subscription could
            // protect from deletion.
            Group::Share(_) => false,
            Group::Classic(group) => group.is_subscribed_to(topic),
            Group::Consumer(group) => group.is_subscribed_to(topic),
            Group::Streams(group) => group.is_subscribed_to(topic),
        }
    }
}

/// The time and epoch for which a consumer group's topic metadata is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refresh {
    /// The monotonic time in milliseconds at which the topic metadata expires.
    pub(crate) deadline_ms: i64,
    /// The group epoch after the last topic metadata refresh. A lower current epoch means that the
    /// records written by that refresh were lost.
    pub(crate) epoch: i32,
}

#[derive(Clone, Debug, Default)]
pub struct Shard {
    pub(crate) groups: BTreeMap<Arc<str>, Group>,
    pub(crate) offsets: Offsets,
    pub(crate) timers: Timers,
    /// The consumer groups whose topics have not changed since their last metadata refresh.
    pub(crate) refreshes: BTreeMap<Arc<str>, Refresh>,
    /// For each group whose subscription regexes are being matched against topic names, the
    /// deadline of that job.
    pub(crate) resolving: BTreeMap<Arc<str>, i64>,
    /// The state of streams groups that is not in the log.
    pub(crate) streams: BTreeMap<Arc<str>, streams::soft::SoftState>,
    /// The offset of the last metadata update that created topics.
    pub(crate) new_topics_version: i64,
}

impl Shard {
    /// Returns the group with this group id, if it exists and uses the classic protocol.
    pub(crate) fn classic(&self, id: &str) -> Option<&Arc<ClassicGroup>> {
        match self.groups.get(id) {
            Some(Group::Classic(group)) => Some(group),
            _ => None,
        }
    }

    /// Removes a group with its timers and in-memory state.
    pub(crate) fn forget(&mut self, id: &str) {
        if let Some((id, _)) = self.groups.remove_entry(id) {
            self.timers.forget(&id);
            self.streams.remove(&id);
            self.refreshes.remove(&id);
            self.resolving.remove(&id);
        }
    }

    /// The ids of all groups, including those that only have offsets.
    #[must_use]
    pub fn group_ids(&self) -> BTreeSet<Arc<str>> {
        self.groups.keys().cloned().chain(self.offsets.all().map(|(group, ..)| group)).collect()
    }

    /// How many groups there are, by state.
    #[must_use]
    pub fn group_counts(&self) -> BTreeMap<&'static str, usize> {
        let mut counts = BTreeMap::new();
        for group in self.groups.values() {
            *counts.entry(group.state_name()).or_insert(0) += 1;
        }
        counts
    }

    /// How many groups there are, by protocol and state, in Kafka's names.
    #[must_use]
    pub fn counts_by_protocol(&self) -> BTreeMap<(&'static str, &'static str), usize> {
        let mut counts = BTreeMap::new();
        for group in self.groups.values() {
            *counts.entry((group.protocol_name(), group.state_name())).or_insert(0) += 1;
        }
        counts
    }

    /// Kafka's name for a group's protocol.
    #[must_use]
    pub fn protocol_of(&self, group: &str) -> Option<&'static str> {
        self.groups.get(group).map(Group::protocol_name)
    }

    /// Committed offsets: group, topic, partition, next offset to consume.
    #[must_use]
    pub fn committed_offsets(&self) -> Vec<(Arc<str>, Arc<str>, i32, i64)> {
        self.offsets.all().collect()
    }

    /// How many offsets are committed.
    #[must_use]
    pub fn offset_count(&self) -> usize {
        self.offsets.len()
    }

    /// The number of running group and member timers.
    #[must_use]
    pub fn timer_count(&self) -> usize {
        self.timers.len()
    }

    /// Dumps the coordinator's persistent state as text. Two coordinators that applied the same
    /// records produce the same dump.
    #[must_use]
    pub fn replicated(&self) -> String {
        let mut text = String::new();
        for group in self.groups.values() {
            match group {
                Group::Share(group) => text.push_str(&format!("{group:?}\n")),
                Group::Classic(group) => {
                    if let Some(stored) = &group.stored {
                        text.push_str(&format!("{} {stored:?}\n", group.id));
                    }
                }
                Group::Consumer(group) => text.push_str(&format!("{group:?}\n")),
                Group::Streams(group) => text.push_str(&format!("{group:?}\n")),
            }
        }
        text.push_str(&self.offsets.describe());
        text
    }
}
