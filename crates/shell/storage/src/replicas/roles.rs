//! Assigns each replica its role from the metadata.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{NodeId, TopicIdPartition};
use headwater_metadata::{
    Image, LeaderRecoveryState, Partition as Registration, TopicImage, directory,
};

use super::Replicas;
use super::open::is_replaceable;
use crate::data::DirectoryAssignment;
use crate::partition::Partition;
use crate::partition::table::TopicPartitions;

impl Replicas {
    /// Makes each local replica of `topic`, existing or newly opened, a leader or a follower
    /// according to the metadata, and publishes the replicas in the node's partition table.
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
                    self.storage.data.place_differs(DirectoryAssignment {
                        partition: id,
                        directory: partition.directory().id,
                    });
                }
                if registration.leader == node && !is_registered && self.is_replicated(registration)
                {
                    // Until this process has registered, do not lead in the leader epoch from
                    // before the restart. Followers may have records that this broker lost in a
                    // power failure, and new records with the same offsets and epoch would diverge
                    // undetected.
                    let without_leader =
                        Registration { leader: NodeId::NONE, ..Registration::clone(registration) };
                    partition.follow_registration(node, &without_leader).wake();
                } else {
                    partition.follow_registration(node, registration).wake();
                }
                if partition.has_key_versions() {
                    partition.start_key_upkeep();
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

    /// Whether a replica assigned to the `LOST` directory may report its real log directory again.
    /// It must stay in `LOST` until another replica leads. That assignment tells an unclean
    /// election that the replica is empty, and is all that keeps Apache Kafka's controller from
    /// choosing it in a clean election.
    fn may_leave_lost_directory(&self, registration: &Registration) -> bool {
        let node = self.node_id();
        match registration.directory(node) {
            Some(directory::LOST) => {
                is_replaceable(registration, node) || !self.is_replicated(registration)
            }
            // An unclean election can make this replica the leader with an UNASSIGNED directory. If
            // so, report its actual log directory to the controller.
            Some(directory::UNASSIGNED) => {
                registration.leader == node
                    && registration.leader_recovery_state == LeaderRecoveryState::Recovering
            }
            _ => false,
        }
    }

    /// Whether the metadata image contains this process's broker registration. Once it does, any
    /// partition that the broker leads has a newer leader epoch than in the previous process.
    pub(super) fn is_registered(&self, image: &Image) -> bool {
        image
            .cluster
            .broker(self.node_id())
            .is_some_and(|broker| broker.epoch == self.storage.broker_epoch())
    }

    /// Whether the partition has replicas on other nodes, on which commits may depend.
    pub(super) fn is_replicated(&self, registration: &Registration) -> bool {
        *registration.replicas != [self.node_id()]
    }
}
