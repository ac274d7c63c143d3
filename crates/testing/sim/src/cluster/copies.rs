//! Which nodes have an intact copy of a partition, as their disks show it and whatever the controller believes.

use std::sync::Arc;

use headwater_base::{NodeId, TopicIdPartition};
use headwater_metadata::Partition as Registration;
use headwater_records::batches;

use super::ledger::segments;
use super::world::World;
use crate::server::Server;

/// A partition in the newest metadata.
#[derive(Clone)]
pub(super) struct Assigned {
    pub id: TopicIdPartition,
    pub topic: String,
    /// Name of its directory in a log directory.
    pub folder: String,
    pub registration: Arc<Registration>,
}

/// A batch with a flipped bit.
pub(super) struct Damage {
    pub node: NodeId,
    pub folder: String,
    /// As it is after the flip.
    pub batch: Vec<u8>,
}

impl Damage {
    /// Whether the batch has left the replica's segments: repaired, compacted away or deleted.
    pub(super) fn is_gone(&self, server: &Server) -> bool {
        let has_it = |segment: &Vec<u8>| segment.windows(self.batch.len()).any(|bytes| bytes == self.batch);
        server.disks().iter().all(|disk| match segments(disk, &self.folder) {
            Ok(segments) => !segments.iter().any(has_it),
            Err(error) => error.kind() == std::io::ErrorKind::NotFound,
        })
    }
}

impl World {
    /// All partitions.
    pub(super) fn assigned(&self) -> Vec<Assigned> {
        let topics = self.image.iter().flat_map(|image| image.topics.iter());
        let partitions = topics.flat_map(|topic| topic.partitions().map(move |partition| (topic, partition)));
        partitions
            .map(|(topic, (partition, registration))| Assigned {
                id: TopicIdPartition { topic_id: topic.id, partition },
                topic: topic.name.to_string(),
                folder: format!("{}-{partition}", topic.name),
                registration: registration.clone(),
            })
            .collect()
    }

    /// Whether a node has every committed record of a partition, undamaged and on a disk that can be read.
    pub(super) fn has_copy(&self, partition: &Assigned, node: NodeId) -> bool {
        if self.damaged.get(&partition.id).is_some_and(|damage| damage.node == node) {
            return false;
        }
        let Some(last) = self.replicas.last_committed(partition.id) else { return true };
        let disks = self.server(node).disks();
        let mut found = disks.iter().flat_map(|disk| segments(disk, &partition.folder).unwrap_or_default());
        found.any(|segment| {
            batches(&segment)
                .map_while(Result::ok)
                .any(|batch| last.is(batch.header()) && batch.verify_crc().is_ok())
        })
    }

    /// Whether a replica other than that of `node` has such a copy.
    pub(super) fn has_copy_elsewhere(&self, partition: &Assigned, node: NodeId) -> bool {
        partition.registration.replicas.iter().any(|other| *other != node && self.has_copy(partition, *other))
    }
}
