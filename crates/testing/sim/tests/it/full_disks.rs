//! A node whose disk is full leaves its partitions to the other replicas, and returns when there is
//! space.

use std::time::Duration;

use headwater_base::PlantedBug;
use headwater_client::Admin;
use headwater_client::admin::NewTopic;
use headwater_log::disk::{Fault, FaultKind, Space};
use headwater_sim::server::Server;

use crate::three::ThreeNodes;

const TOTAL: u64 = 1 << 30;

fn set_free(node: &Server, free: u64) {
    node.disks()[0].report_space(Space { total: TOTAL, free });
}

/// Starts a three-node cluster and writes to three partitions. Free disk space is so low that the
/// nodes check it at every append.
fn nearly_full(planted: PlantedBug) -> ThreeNodes {
    let three = ThreeNodes::with_bug(1, &[], planted);
    three.nodes.iter().for_each(|node| set_free(node, TOTAL / 20 + 500));
    three.create_topic();
    (0..3).for_each(|partition| three.write(partition));
    three.pause_ms();
    three
}

fn partition_epochs(three: &ThreeNodes) -> Vec<i32> {
    let image = three.image().unwrap();
    image
        .topics
        .by_name(crate::three::TOPIC)
        .unwrap()
        .partitions()
        .map(|(_, it)| it.partition_epoch)
        .collect()
}

#[test]
fn d6_writes_go_on_without_the_full_node_and_it_returns_with_space() {
    let three = nearly_full(PlantedBug::Nothing);
    let full = &three.nodes[0];
    set_free(full, 0);
    three.until(|it| it.all_partitions(|partition| !partition.isr.contains(&full.id())));
    let pause_ms = three.pause_ms();
    assert!(pause_ms < 2_000, "{pause_ms} ms");

    // Free only enough space for a few records; the node must not rejoin the ISR.
    set_free(full, TOTAL / 20 + 500);
    let epochs = partition_epochs(&three);
    three.sim.run_for(Duration::from_secs(12));
    assert_eq!(partition_epochs(&three), epochs, "the ISR does not flap");
    assert!(three.pause_ms() < 500);

    set_free(full, TOTAL / 2);
    assert!(three.until(ThreeNodes::all_in_sync) < 5_000);
}

#[test]
fn without_the_handover_a_partition_takes_no_writes() {
    let three = nearly_full(PlantedBug::FullDiskStaysInIsr);
    set_free(&three.nodes[0], 0);
    three.sim.run_for(Duration::from_secs(1));
    let before = three.acknowledged();
    three.sim.run_for(Duration::from_secs(10));
    assert_eq!(three.acknowledged(), before);
}

#[test]
fn d6_with_all_disks_full_every_partition_keeps_a_leader() {
    let three = nearly_full(PlantedBug::Nothing);
    three.nodes.iter().for_each(|node| set_free(node, 0));
    three.sim.run_for(Duration::from_secs(10));
    assert!(three.all_partitions(|partition| partition.isr.contains(&partition.leader)));
    three.nodes.iter().for_each(|node| set_free(node, TOTAL / 2));
    three.until(ThreeNodes::all_in_sync);
    three.pause_ms();
}

#[test]
fn an_active_controller_that_cannot_append_makes_way_for_another() {
    let three = ThreeNodes::under_load(1);
    let full = three.find(true).unwrap();
    let path = "__cluster_metadata-0/0".to_owned();
    let error = std::io::ErrorKind::StorageFull;
    full.disks()[0].inject(Fault {
        kind: FaultKind::Write,
        path,
        after: 0,
        times: 1_000_000,
        error,
    });

    let clients = three.clients.clone();
    let config = three.client();
    let is_created = three.sim.run_until(async move {
        let admin = Admin::from_properties(&clients, &config).unwrap();
        for attempt in 0..20 {
            let topic = NewTopic::new(&format!("topic-{attempt}"));
            if admin
                .create_topics(vec![topic], false)
                .await
                .is_ok_and(|created| created[0].1.is_ok())
            {
                return true;
            }
            clients.sleep(Duration::from_secs(1)).await;
        }
        false
    });

    assert!(is_created);
    assert_ne!(three.find(true).unwrap().id(), full.id());
}

#[test]
fn a_broker_that_cannot_append_metadata_is_fenced_until_it_can() {
    let three = ThreeNodes::under_load(1);
    let full = three.find(false).unwrap();
    let path = "__cluster_metadata-0/0".to_owned();
    let error = std::io::ErrorKind::StorageFull;
    full.disks()[0].inject(Fault {
        kind: FaultKind::Write,
        path,
        after: 0,
        times: 1_000_000,
        error,
    });
    three.create(NewTopic::new("later"));
    three.until(|it| {
        it.image().is_some_and(|image| image.cluster.broker(full.id()).unwrap().fenced)
    });
    assert!(
        three.all_partitions(|partition| partition.has_leader() && partition.leader != full.id())
    );
    full.disks()[0].heal();
    three.until(ThreeNodes::all_in_sync);
    three.pause_ms();
}
