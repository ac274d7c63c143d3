//! Tests that a replica with corruption in the middle of its log replaces the log with the
//! leader's, unless it is the last in-sync replica.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_log::disk::{Disk, OpenMode, read_whole};
use headwater_sim::server::{Phase, Roles, Server, Shape};

use crate::three::{TOPIC, ThreeNodes, start};

const SEGMENT: &str = "00000000000000000000.log";

fn segment(node: &Server, folder: &str) -> Vec<u8> {
    let bytes =
        read_whole(&node.disks()[0], &format!("{folder}/{SEGMENT}"), u64::MAX).unwrap().unwrap();
    headwater_records::batches(&bytes)
        .map_while(Result::ok)
        .flat_map(|batch| batch.bytes().to_vec())
        .collect()
}

/// Overwrites part of the second batch, and returns the original segment.
fn damage(node: &Server) -> Vec<u8> {
    let whole = segment(node, &format!("{TOPIC}-0"));
    let file = node.disks()[0].open(&format!("{TOPIC}-0/{SEGMENT}"), OpenMode::Existing).unwrap();
    file.write_at(&[7; 40], 100).unwrap();
    whole
}

fn strays(node: &Server) -> usize {
    node.disks()
        .iter()
        .flat_map(|disk| disk.list("").unwrap())
        .filter(|entry| entry.name.ends_with("-stray"))
        .count()
}

#[test]
fn d12_a_damaged_replica_fetches_everything_from_its_leader() {
    for was_gone in [Duration::ZERO, Duration::from_secs(20)] {
        let three = ThreeNodes::under_load(1);
        let node = &three.nodes[2];
        node.kill();
        let whole = damage(node);
        three.sim.run_for(was_gone);
        start(node);
        three.until(|it| strays(node) == 1 && it.all_in_sync());
        assert!(segment(node, &format!("{TOPIC}-0")).starts_with(&whole));
        three.pause_ms();
    }
}

#[test]
fn the_damaged_log_of_the_last_replica_in_sync_stays_as_it_is() {
    let three = ThreeNodes::with_voters(1, &[], headwater_base::PlantedBug::Nothing, vec![3]);
    three.create_topic();
    (0..3).for_each(|partition| three.write(partition));
    three.pause_ms();
    let [first, second, last] = &three.nodes[..] else { panic!("three nodes") };
    for node in [first, second] {
        node.kill();
        three.until(|it| it.all_partitions(|partition| !partition.isr.contains(&node.id())));
    }
    last.kill();
    damage(last);
    start(last);
    three.until(|_| last.phase() == Phase::Serving);
    three.sim.run_for(Duration::from_secs(5));
    assert_eq!(strays(last), 0);
    assert_eq!(last.broker().unwrap().partitions.topic(TOPIC).unwrap().unopened(), 1);
    let image = three.image().unwrap();
    let damaged = image.topics.by_name(TOPIC).unwrap().partitions().next().unwrap().1;
    assert!(
        !damaged.has_leader() && damaged.isr.is_empty(),
        "it cannot serve, so it is not elected: {damaged:?}"
    );
}

#[test]
fn a_damaged_log_is_replaced_in_its_own_log_directory() {
    let roles = Roles {
        voters: vec![1, 2, 3],
        brokers: vec![1, 2, 3],
        static_voters: false,
        features: BTreeMap::new(),
    };
    let shape =
        |_| Shape { cores: 1, directories: 2, overrides: BTreeMap::new(), transaction_version: 0 };
    let three = ThreeNodes::with_roles(1, headwater_base::PlantedBug::Nothing, &roles, shape);
    three.create_topic();
    (0..3).for_each(|partition| three.write(partition));
    three.until(|it| it.acknowledged().iter().all(|count| *count >= 10));
    let node = &three.nodes[2];
    node.kill();
    // Damage two partitions, chosen so that placing their replacement logs like new replicas would
    // swap their log directories.
    for partition in 0..2 {
        let path = format!("{TOPIC}-{partition}/{SEGMENT}");
        let file =
            node.disks().iter().find_map(|disk| disk.open(&path, OpenMode::Existing).ok()).unwrap();
        file.write_at(&[7; 40], 100).unwrap();
    }
    start(node);
    three.until(|it| strays(node) == 2 && it.all_in_sync());
}
