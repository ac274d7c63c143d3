//! The metadata with which a recovered quorum begins.
//!
//! The survivor's log may lack the last committed records, and brokers may have written leader
//! epochs and producer ids from those records into their logs. The brokers' logs are on other
//! machines, so each counter is raised by a margin that the missing records cannot have used up. A
//! coordinator's epoch is the leader epoch of its partition, and so is raised too.
//!
//! Quorum recovery does not change partition leaders or ISRs. The new controller handles them as
//! after a restart of the whole cluster.

use std::collections::BTreeMap;

use headwater_base::{NodeId, TopicPartition};
use headwater_metadata::{Changes, Image, Partition};

const EPOCH_MARGIN: i32 = 1_000_000;
/// The amount by which quorum recovery raises the next producer id: a million blocks.
const PRODUCER_ID_MARGIN: i64 = 1_000_000_000;

/// Returns a copy of the metadata image with its leader epochs, partition epochs and next producer
/// id increased by safety margins; `None` on overflow.
#[must_use]
pub fn advanced(image: &Image) -> Option<Image> {
    let next_producer_id =
        Some(image.next_producer_id.unwrap_or(0).checked_add(PRODUCER_ID_MARGIN)?);
    let mut advanced = Image { next_producer_id, ..image.clone() };
    let mut changes = Changes::default();
    for topic in image.topics.iter() {
        for (index, partition) in topic.partitions() {
            let mut record = partition.to_record(topic.id, index.0);
            record.leader_epoch = record.leader_epoch.checked_add(EPOCH_MARGIN)?;
            record.partition_epoch = record.partition_epoch.checked_add(EPOCH_MARGIN)?;
            advanced
                .replay(&record.into(), &mut changes)
                .expect("the record is made from the same image");
        }
    }
    Some(advanced)
}

/// Lists the partitions for which `node` may lack committed records, grouped by the set of brokers
/// that have a complete replica.
#[must_use]
pub fn partitions_elsewhere(
    image: &Image,
    node: NodeId,
) -> BTreeMap<Vec<NodeId>, Vec<TopicPartition>> {
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for topic in image.topics.iter() {
        for (index, partition) in topic.partitions() {
            let mut complete = complete_replicas(partition);
            if !complete.contains(&node) {
                complete.sort_unstable();
                let name = TopicPartition { topic: topic.name.to_string(), partition: index };
                found.entry(complete).or_default().push(name);
            }
        }
    }
    found.values_mut().for_each(|names| names.sort());
    found
}

/// The replicas that can lead without an unclean election.
fn complete_replicas(partition: &Partition) -> Vec<NodeId> {
    let complete = [&*partition.isr, &*partition.eligible_leader_replicas].concat();
    if complete.is_empty() { partition.last_known_elr.to_vec() } else { complete }
}

/// The data that a node loses when it replaces its own metadata with that of a recovered quorum.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RejoinLosses {
    /// The partitions that may elect an out-of-date replica as leader, grouped by the node ids of
    /// those replicas. The node that rejoins the recovered cluster would then truncate the records
    /// that those replicas lack.
    pub truncated: BTreeMap<Vec<NodeId>, Vec<TopicPartition>>,
    /// Partitions that the recovered metadata does not assign to the node. The node renames their
    /// directories as stray.
    pub unassigned: Vec<TopicPartition>,
}

/// Determines what `node` loses by rejoining a recovered quorum, by comparing its `own` metadata
/// with the `recovered` metadata. Partition epochs show which is newer only if `recovered` is the
/// state at the time of recovery (`is_recovery_point`).
#[must_use]
pub fn rejoin_losses(
    own: &Image,
    recovered: &Image,
    is_recovery_point: bool,
    node: NodeId,
) -> RejoinLosses {
    let mut losses = RejoinLosses::default();
    for topic in own.topics.iter() {
        for (index, partition) in topic.partitions().filter(|(_, it)| it.replicas.contains(&node)) {
            let name = TopicPartition { topic: topic.name.to_string(), partition: index };
            let Some(other) = recovered
                .topics
                .partition(topic.id, index)
                .filter(|it| it.replicas.contains(&node))
            else {
                losses.unassigned.push(name);
                continue;
            };

            let may_be_newer = !is_recovery_point
                || partition.partition_epoch > other.partition_epoch - EPOCH_MARGIN;
            let complete = complete_replicas(partition);
            let mut stale = complete_replicas(other);
            stale.retain(|replica| *replica != node && !complete.contains(replica));
            stale.sort_unstable();
            if may_be_newer && !stale.is_empty() {
                losses.truncated.entry(stale).or_default().push(name);
            }
        }
    }

    losses.truncated.values_mut().chain([&mut losses.unassigned]).for_each(|names| names.sort());
    losses
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, Uuid};
    use headwater_protocol::metadata::partition_record::PartitionRecord;
    use headwater_protocol::metadata::topic_record::TopicRecord;

    use super::*;

    const TOPIC: Uuid = Uuid(500);

    /// A metadata image with one partition for each pair of an ISR and an ELR.
    fn image(leader_epoch: i32, partitions: &[(&[i32], &[i32])]) -> Image {
        let mut image = Image::default();
        let mut changes = Changes::default();
        let topic = TopicRecord { name: "t".to_owned(), topic_id: TOPIC };
        image.replay(&topic.into(), &mut changes).expect("replayed");
        for (partition_id, (isr, eligible)) in (0..).zip(partitions) {
            let record = PartitionRecord {
                partition_id,
                topic_id: TOPIC,
                replicas: vec![1, 2, 3],
                isr: isr.to_vec(),
                eligible_leader_replicas: Some(eligible.to_vec()),
                leader_epoch,
                partition_epoch: 9,
                ..PartitionRecord::default()
            };
            image.replay(&record.into(), &mut changes).expect("replayed");
        }
        image
    }

    #[test]
    fn counters_are_raised_and_never_wrap() {
        let after = advanced(&image(4, &[(&[2], &[3])])).expect("no overflow");
        let partition = after.topics.partition(TOPIC, PartitionIndex(0)).expect("it stays");
        assert_eq!((partition.leader_epoch.0, partition.partition_epoch), (1_000_004, 1_000_009));
        assert_eq!(
            (&*partition.isr, &*partition.eligible_leader_replicas),
            (&[NodeId(2)][..], &[NodeId(3)][..])
        );
        assert_eq!(after.next_producer_id, Some(1_000_000_000));
        assert_eq!(advanced(&image(i32::MAX - 1, &[(&[1], &[])])), None);
    }

    #[test]
    fn a_node_whose_metadata_are_not_newer_truncates_nothing() {
        let own = image(0, &[(&[2, 3], &[])]);
        let recovered = advanced(&image(0, &[(&[1, 2, 3], &[])])).expect("no overflow");
        assert_eq!(rejoin_losses(&own, &recovered, true, NodeId(2)), RejoinLosses::default());
        assert!(
            rejoin_losses(&own, &recovered, false, NodeId(2))
                .truncated
                .contains_key(&vec![NodeId(1)])
        );
    }

    #[test]
    fn a_node_has_a_partition_if_it_is_in_sync_or_eligible() {
        let image = image(0, &[(&[1, 2], &[]), (&[2], &[1]), (&[3, 2], &[]), (&[2], &[3])]);
        let names = [2, 3].map(|index| TopicPartition {
            topic: "t".to_owned(),
            partition: PartitionIndex(index),
        });
        let expected = BTreeMap::from([(vec![NodeId(2), NodeId(3)], names.to_vec())]);
        assert_eq!(partitions_elsewhere(&image, NodeId(1)), expected);
    }
}
