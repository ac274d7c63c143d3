//! Gives each replica the role that the metadata says.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{NodeId, TopicIdPartition};
use headwater_metadata::{Image, LeaderRecoveryState, Partition as Registration, TopicImage, directory};

use super::Replicas;
use super::open::is_replaceable;
use crate::data::Placed;
use crate::partition::Partition;
use crate::partition::table::TopicPartitions;

impl Replicas {
    /// Takes over what was opened of a topic, and lets requests find what this node has of it.
    pub(super) fn follow(
        &self,
        topic: &TopicImage,
        opened: &BTreeMap<TopicIdPartition, Arc<Partition>>,
        is_registered: bool,
    ) {
        let known = self.storage.partitions.topic_by_id(topic.id);
        let node = self.node_id();
        let mut partitions = vec![None; topic.partition_count()];
        let mut elsewhere = BTreeSet::new();
        for (index, registration) in topic.partitions() {
            let slot = index.0 as usize;
            if !registration.replicas.contains(&node) {
                elsewhere.insert(slot);
                continue;
            }
            let id = TopicIdPartition { topic_id: topic.id, partition: index };
            let before = known.as_ref().and_then(|known| known.partitions.get(slot)?.clone());
            let partition = before.or_else(|| opened.get(&id).cloned());
            if let Some(partition) = &partition {
                if is_registered && self.may_leave_lost_directory(registration) {
                    self.storage
                        .data
                        .place_differs(Placed { partition: id, directory: partition.directory().id });
                }
                if registration.leader == node && !is_registered && self.is_replicated(registration) {
                    // The process before this one led. Followers may have records of that epoch which a power loss has taken here,
                    // and nobody would see that others came in their place.
                    let without_leader =
                        Registration { leader: NodeId::NONE, ..Registration::clone(registration) };
                    partition.follow_registration(node, &without_leader).wake();
                } else {
                    partition.follow_registration(node, registration).wake();
                }
            }
            if let Some(slot) = partitions.get_mut(slot) {
                *slot = partition;
            }
        }
        self.storage.partitions.put(TopicPartitions {
            name: Arc::clone(&topic.name),
            id: topic.id,
            partitions,
            elsewhere,
        });
    }

    /// Whether a replica that was reported as lost can have its real directory again. Until another replica leads, `LOST` tells an
    /// unclean election that this one is empty, and it is all that keeps Apache Kafka's controller from electing it cleanly.
    fn may_leave_lost_directory(&self, registration: &Registration) -> bool {
        let node = self.node_id();
        match registration.directory(node) {
            Some(directory::LOST) => is_replaceable(registration, node) || !self.is_replicated(registration),
            // An unclean election has chosen it, and has left the directory to this broker.
            Some(directory::UNASSIGNED) => {
                registration.leader == node
                    && registration.leader_recovery_state == LeaderRecoveryState::Recovering
            }
            _ => false,
        }
    }

    /// Whether the image has the registration of this process. What it leads from then on, it leads in new epochs.
    pub(super) fn is_registered(&self, image: &Image) -> bool {
        image.cluster.broker(self.node_id()).is_some_and(|broker| broker.epoch == self.storage.broker_epoch())
    }

    /// Whether other nodes say which records are committed, or may do so.
    pub(super) fn is_replicated(&self, registration: &Registration) -> bool {
        *registration.replicas != [self.node_id()]
    }
}
