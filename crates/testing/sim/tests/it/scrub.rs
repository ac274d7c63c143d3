//! A bit flips in a segment of a running node, and the replica is repaired from another one.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{NodeId, PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::admin::{ElectionType, NewTopic};
use headwater_log::disk::read_whole;
use headwater_sim::server::Server;
use headwater_storage::partition::Partition;

use crate::compacted_replicas::{administer, write};
use crate::three::{TOPIC, ThreeNodes};

const SEGMENT: &str = "t-0/00000000000000000000.log";
/// One byte position in each of these parts of a record batch: the base offset, the length, the
/// leader epoch, the magic byte and the records.
const FIELDS: [u64; 5] = [7, 11, 14, 16, 70];

fn name() -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
}

fn replica(node: &Server) -> Arc<Partition> {
    node.broker().unwrap().partitions.partition(&name()).unwrap()
}

/// Reads the first `len` bytes of a node's first segment file, which excludes any preallocated
/// zeros after the batches.
fn segment(node: &Server, len: usize) -> Vec<u8> {
    let mut bytes = read_whole(&node.disks()[0], SEGMENT, u64::MAX).unwrap().unwrap_or_default();
    bytes.truncate(len);
    bytes
}

/// Starts a three-node cluster with a partition replicated on nodes 1 and 2, and writes `count`
/// batches to it. Each segment holds 12 batches.
fn two_replicas(count: usize) -> ThreeNodes {
    with_two_replicas(ThreeNodes::new(1, &[]), count)
}

fn with_two_replicas(three: ThreeNodes, count: usize) -> ThreeNodes {
    let configs = vec![("internal.segment.bytes".to_owned(), Some("1000".to_owned()))];
    three.create(NewTopic { assignments: vec![(0, vec![1, 2])], configs, ..NewTopic::new(TOPIC) });
    write(&three, "all", "key", count);
    three
}

/// Corrupts the node's segment by flipping a bit in byte `byte` of batch number `batch`. Returns
/// the original bytes of the first eight batches.
fn flip(node: &Server, batch: u64, byte: u64) -> Vec<u8> {
    let size = headwater_records::BatchHeader::parse(&segment(node, 1_000)).unwrap().size();
    let before = segment(node, 8 * size);
    node.disks()[0].flip_bit(SEGMENT, (batch * size as u64 + byte) * 8 + 1).unwrap();
    before
}

fn add_third_replica(three: &ThreeNodes) {
    administer(three, async |admin| {
        let moves = vec![(name(), Some(vec![1, 2, 3]))];
        assert!(admin.alter_partition_reassignments(moves, true).await.unwrap()[0].1.is_ok());
    });
}

#[test]
fn d7_a_damaged_leader_hands_over_and_does_not_block_a_new_replica() {
    // The last case corrupts the active segment, which the leader verifies only when a follower
    // makes no progress.
    for (count, byte) in FIELDS.map(|byte| (30, byte)).into_iter().chain([(8, 70)]) {
        let three = two_replicas(count);
        let whole = flip(&three.nodes[0], 1, byte);
        add_third_replica(&three);
        let is_repaired = |it: &ThreeNodes| {
            it.all_in_sync() && it.nodes.iter().all(|node| segment(node, whole.len()) == whole)
        };
        let took_ms = three.until(is_repaired);
        assert!(took_ms < 10_000, "byte {byte}: {took_ms} ms, so it took the scrub");
        assert!(three.all_partitions(|partition| partition.leader == NodeId(2)), "byte {byte}");
    }
}

#[test]
fn d7_a_leader_that_is_elected_again_before_its_repair_soon_hands_over_again() {
    let three =
        with_two_replicas(ThreeNodes::with_voters(1, &[], PlantedBug::Nothing, vec![3]), 30);
    let [damaged, healthy, _] = &three.nodes[..] else { panic!("three nodes") };
    let whole = flip(damaged, 1, 70);
    // Slow down the network link, so that the damaged replica rejoins the ISR well before it
    // fetches the data for its repair.
    three.sim.set_link_delay(damaged.node(), healthy.node(), Duration::from_millis(400));
    three.until(|it| it.all_partitions(|it| it.leader == healthy.id() && it.isr.len() == 2));
    administer(&three, async |admin| {
        admin.elect_leaders(ElectionType::Preferred, Some(&[name()])).await.unwrap();
    });
    three.until(|it| it.all_partitions(|it| it.leader == damaged.id()));
    three.sim.run_for(Duration::from_secs(1));
    assert_ne!(segment(damaged, whole.len()), whole);
    three.sim.set_link_delay(damaged.node(), healthy.node(), Duration::ZERO);
    let took_ms = three.until(|_| segment(damaged, whole.len()) == whole);
    assert!(took_ms < 15_000, "{took_ms} ms");
}

#[test]
fn d8_the_scrub_has_a_follower_repaired_while_it_stays_in_the_isr() {
    let three = two_replicas(30);
    let follower = &three.nodes[1];
    let whole = flip(follower, 1, FIELDS[0]);
    three.until(|_| replica(follower).directory().counters.repairs.get() == 1);
    assert_eq!(segment(follower, whole.len()), whole);
    assert!(three.all_partitions(|partition| partition.partition_epoch == 0));
}

#[test]
fn d7_replicas_that_are_damaged_in_different_places_repair_each_other() {
    let three = two_replicas(30);
    let whole = flip(&three.nodes[0], 1, 70);
    flip(&three.nodes[1], 5, 70);
    three.until(|it| it.nodes[..2].iter().all(|node| segment(node, whole.len()) == whole));
}

#[test]
fn d10_without_a_healthy_copy_the_range_is_named_and_the_partition_stays_writable() {
    let three = two_replicas(30);
    for node in &three.nodes[..2] {
        flip(node, 1, 70);
    }
    three.sim.run_for(Duration::from_secs(80));
    for node in &three.nodes[..2] {
        let damage = replica(node).damage();
        assert_eq!(
            damage.iter().map(|it| (it.offsets.start.0, it.offsets.end.0)).collect::<Vec<_>>(),
            [(1, 2)]
        );
    }
    assert!(
        three.all_partitions(|it| it.isr.len() == 2 && it.leader_epoch.0 <= 2),
        "leadership does not flap"
    );
    write(&three, "all", "key", 1);
}
