//! Determines which nodes have an intact copy of a partition, from their disks and independently of
//! the controller's state.

use std::sync::Arc;

use headwater_base::{LeaderEpoch, NodeId, Offset, TopicIdPartition};
use headwater_log::disk::{Disk, MemDisk};
use headwater_metadata::Partition as Registration;
use headwater_records::batches;

use super::ledger::{first_segment, segments};
use super::world::World;
use crate::history::PartitionId;
use crate::server::Server;

/// A partition's id, directory name and replica assignment, according to the newest metadata.
#[derive(Clone)]
pub(super) struct Assigned {
    pub id: TopicIdPartition,
    pub topic: String,
    /// The partition's directory name within a log directory.
    pub folder: String,
    pub registration: Arc<Registration>,
}

/// Corruption that the simulation injected into one replica: a flipped bit in a batch, or batches
/// missing from a segment.
pub(super) struct Damage {
    pub node: NodeId,
    pub folder: String,
    /// `None` if the injected damage is missing batches.
    pub batch: Option<FlippedBatch>,
}

pub(super) struct FlippedBatch {
    /// The batch's bytes, including the flipped bit.
    pub bytes: Vec<u8>,
    pub next_offset: Offset,
}

impl Damage {
    /// Whether the corrupted batch is below the replica's log start offset. No replica serves those
    /// records, so their bytes stay as they are until the segment is deleted.
    pub(super) fn is_below_log_start(&self, server: &Server) -> bool {
        let Some(batch) = &self.batch else { return false };
        let replicas = server.broker().map(|broker| broker.partitions.all()).unwrap_or_default();
        replicas
            .iter()
            .any(|it| it.name.to_string() == self.folder && it.extent().0 >= batch.next_offset)
    }

    /// Whether the corrupted batch is no longer in the replica's segments, because it was repaired,
    /// compacted away or deleted.
    pub(super) fn is_gone(&self, server: &Server) -> bool {
        let Some(FlippedBatch { bytes: batch, .. }) = &self.batch else {
            // The injected damage removed batches, so there are no corrupt bytes to search for.
            // Treat it as repaired once the replica reports no damage. That is safe because the
            // simulation then compares the replica's whole log with the committed batches.
            let replicas =
                server.broker().map(|broker| broker.partitions.all()).unwrap_or_default();
            return replicas
                .iter()
                .any(|it| it.name.to_string() == self.folder && it.damage().is_empty())
                || server
                    .disks()
                    .iter()
                    .all(|disk| matches!(disk.exists(&self.folder), Ok(false)));
        };
        let has_it = |segment: &Vec<u8>| segment.windows(batch.len()).any(|bytes| bytes == batch);
        server.disks().iter().all(|disk| match segments(disk, &self.folder) {
            Ok(segments) => !segments.iter().any(has_it),
            Err(error) => error.kind() == std::io::ErrorKind::NotFound,
        })
    }
}

impl World {
    /// Lists every partition in the simulated cluster's metadata, with its directory name and
    /// replica assignment.
    pub(super) fn assigned(&self) -> Vec<Assigned> {
        let topics = self.image.iter().flat_map(|image| image.topics.iter());
        let partitions =
            topics.flat_map(|topic| topic.partitions().map(move |partition| (topic, partition)));
        partitions
            .map(|(topic, (partition, registration))| Assigned {
                id: TopicIdPartition { topic_id: topic.id, partition },
                topic: topic.name.to_string(),
                folder: format!("{}-{partition}", topic.name),
                registration: registration.clone(),
            })
            .collect()
    }

    /// Picks an undamaged partition of a long-lived topic that has an intact copy on a node other
    /// than `node`.
    pub(super) fn pick_repairable(&mut self, node: NodeId) -> Option<Assigned> {
        let mut partitions = self.assigned();
        partitions.retain(|it| {
            self.plan.topics.iter().any(|topic| topic.name == it.topic)
                && !self.damaged.contains_key(&it.id)
                && self.has_copy_elsewhere(it, node)
        });
        (!partitions.is_empty()).then(|| self.random.pick(&partitions))
    }

    /// Notes that the replica on `node` is damaged; see [`Damage::batch`].
    pub(super) fn note_damage(
        &mut self,
        partition: Assigned,
        node: NodeId,
        batch: Option<FlippedBatch>,
    ) {
        let place =
            PartitionId { topic: partition.id.topic_id, partition: partition.id.partition.0 };
        self.client.history.borrow_mut().partition(place).has_damaged_replica = true;
        self.damaged.insert(partition.id, Damage { node, folder: partition.folder, batch });
        self.has_lost_copies = true;
    }

    /// Whether a node has every committed record of a partition, undamaged and on a disk that can
    /// be read or in remote storage.
    pub(super) fn has_copy(&self, partition: &Assigned, node: NodeId) -> bool {
        if self.damaged.get(&partition.id).is_some_and(|damage| damage.node == node) {
            return false;
        }
        let disks = self.server(node).disks();
        let Some(last) = self.replicas.last_committed(partition.id) else {
            // All committed records were deleted. A log that ends before them is still no copy: as
            // leader it would reuse their offsets. Neither is the log of a former leader that
            // reaches them only with its own uncommitted records.
            let start = self.replicas.log_start(partition.id);
            let epoch = self.replicas.last_committed_epoch(partition.id);
            return start == Offset::ZERO
                || disks.iter().any(|disk| reaches(disk, &partition.folder, start, epoch));
        };
        if self.replicas.is_tiered(partition.id)
            && disks.iter().any(|disk| first_segment(disk, &partition.folder) >= Some(last.end))
        {
            return true;
        }
        let mut found =
            disks.iter().flat_map(|disk| segments(disk, &partition.folder).unwrap_or_default());
        found.any(|segment| {
            batches(&segment)
                .map_while(Result::ok)
                .any(|batch| last.is(batch.header()) && batch.verify_crc().is_ok())
        })
    }

    /// Whether a node other than `node` has an intact copy of the partition.
    pub(super) fn has_copy_elsewhere(&self, partition: &Assigned, node: NodeId) -> bool {
        partition
            .registration
            .replicas
            .iter()
            .any(|other| *other != node && self.has_copy(partition, *other))
    }
}

/// Whether the log in `directory` ends at or after `offset`, in `epoch` or a later one.
fn reaches(disk: &MemDisk, directory: &str, offset: Offset, epoch: LeaderEpoch) -> bool {
    let reaches_offset = |segment: &Vec<u8>| {
        batches(segment)
            .map_while(Result::ok)
            .any(|it| it.next_offset() >= offset && it.header().leader_epoch >= epoch)
    };
    first_segment(disk, directory) >= Some(offset)
        || segments(disk, directory).unwrap_or_default().iter().any(reaches_offset)
}
