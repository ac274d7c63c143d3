//! Tests replication of compacted topics, where compaction removes the batches from which a new
//! replica would learn the start offsets of leader epochs.

use std::time::Duration;

use headwater_base::{NodeId, PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, NewTopic, ResourceType,
};
use headwater_client::config::properties;
use headwater_client::{Admin, Producer, Record};
use headwater_log::disk::{Disk, read_whole};
use headwater_sim::server::{Phase, Server};

use crate::three::{TOPIC, ThreeNodes, start};

const UNCOMMITTED: &str = "never committed";

pub fn write(three: &ThreeNodes, acks: &str, key: &'static str, count: usize) {
    let runtime = three.clients.clone();
    let mut config = three.client();
    config.extend(properties([("acks", acks), ("enable.idempotence", "false")]));
    three.sim.run_until(async move {
        let producer = Producer::from_properties(&runtime, &config).unwrap();
        for _ in 0..count {
            producer.send(Record::new(TOPIC, "value").with_key(key)).await.unwrap();
        }
    });
}

pub fn administer(three: &ThreeNodes, work: impl AsyncFnOnce(&Admin) + 'static) {
    let runtime = three.clients.clone();
    let config = three.client();
    three
        .sim
        .run_until(async move { work(&Admin::from_properties(&runtime, &config).unwrap()).await });
}

fn holds(node: &Server, key: &str) -> bool {
    let disk = &node.disks()[0];
    let folder = format!("{TOPIC}-0");
    disk.list(&folder).unwrap().iter().filter(|file| file.name.ends_with(".log")).any(|file| {
        let bytes =
            read_whole(disk, &format!("{folder}/{}", file.name), u64::MAX).unwrap().unwrap();
        bytes.windows(key.len()).any(|window| window == key.as_bytes())
    })
}

#[test]
fn uncommitted_records_are_truncated_although_compaction_hid_the_divergence() {
    let three = ThreeNodes::new(1, &[("log.cleaner.backoff.ms", "100")]);
    let [first, copy, compacting] = &three.nodes[..] else { panic!("three nodes") };
    three.until(ThreeNodes::all_serve);
    administer(&three, async |admin| {
        let configs = [("cleanup.policy", "compact"), ("internal.segment.bytes", "1000")];
        let configs = configs.map(|(key, value)| (key.to_owned(), Some(value.to_owned()))).into();
        let topic =
            NewTopic { assignments: vec![(0, vec![1, 3])], configs, ..NewTopic::new(TOPIC) };
        assert!(admin.create_topics(vec![topic], false).await.unwrap()[0].1.is_ok());
    });
    write(&three, "all", "first", 1);
    three.sim.set_link(first.node(), compacting.node(), false);
    write(&three, "1", UNCOMMITTED, 1);
    first.kill();
    three.sim.reset_connections(first.node(), compacting.node());
    three.sim.set_link(first.node(), compacting.node(), true);

    write(&three, "all", "overwritten", 30);
    three.sim.run_for(Duration::from_secs(1));
    administer(&three, async |admin| {
        let partition = TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) };
        let moves = vec![(partition, Some(vec![2, 1, 3]))];
        assert!(admin.alter_partition_reassignments(moves, true).await.unwrap()[0].1.is_ok());
    });
    three.until(|it| it.all_partitions(|partition| partition.isr.contains(&copy.id())));
    compacting.stop();
    three.until(|_| compacting.phase() == Phase::Stopped);
    assert!(holds(first, UNCOMMITTED) && !holds(compacting, UNCOMMITTED));

    start(first);
    three
        .until(|it| it.all_partitions(|it| it.leader == NodeId(2) && it.isr.contains(&first.id())));
    assert!(holds(first, "first") && !holds(first, UNCOMMITTED));
}

/// Runs a scenario in which a former leader with uncommitted records rejoins the ISR, and returns
/// whether it wrongly keeps them. The new leader has replicated a compacted log, and its high
/// watermark is 0 because it crashed while the ISR was below `min.insync.replicas`.
fn keeps_uncommitted(count: usize, planted: PlantedBug) -> bool {
    let no_checkpoints = [
        ("replica.high.watermark.checkpoint.interval.ms", "999999"),
        ("log.flush.offset.checkpoint.interval.ms", "999999"),
    ];
    let three = ThreeNodes::with_voters(1, &no_checkpoints, planted, vec![2]);
    let [first, compacting, copy] = &three.nodes[..] else { panic!("three nodes") };
    let configs = [("cleanup.policy", "compact"), ("internal.segment.bytes", "1000")];
    let configs = configs.map(|(key, value)| (key.to_owned(), Some(value.to_owned()))).into();
    three.create(NewTopic { assignments: vec![(0, vec![1, 2])], configs, ..NewTopic::new(TOPIC) });
    write(&three, "all", "first", 1);
    three.sim.set_link(first.node(), compacting.node(), false);
    write(&three, "1", UNCOMMITTED, count);
    first.kill();
    three.sim.reset_connections(first.node(), compacting.node());
    three.sim.set_link(first.node(), compacting.node(), true);

    write(&three, "all", "overwritten", 30);
    three.sim.run_for(Duration::from_secs(80));
    administer(&three, async |admin| {
        let partition = TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) };
        assert!(
            admin
                .alter_partition_reassignments(vec![(partition, Some(vec![3, 1]))], true)
                .await
                .unwrap()[0]
                .1
                .is_ok()
        );
    });
    three.until(|it| it.all_partitions(|partition| partition.isr.contains(&copy.id())));
    administer(&three, async |admin| {
        let name = "min.insync.replicas".to_owned();
        let value = Some("2".to_owned());
        let change = AlterConfig { name, operation: AlterOperation::Set, value };
        let topic = ConfigResource::new(ResourceType::Topic, TOPIC);
        assert!(
            admin.incremental_alter_configs(vec![(topic, vec![change])], false).await[0].1.is_ok()
        );
    });
    three.until(|it| it.all_partitions(|partition| partition.leader == copy.id()));
    copy.kill();
    start(copy);
    three.until(|it| {
        copy.phase() == Phase::Serving
            && it.all_partitions(|partition| partition.leader == copy.id())
    });

    start(first);
    three.until(|it| it.all_partitions(|partition| partition.isr.contains(&first.id())));
    assert!(holds(first, "first") && holds(first, "overwritten"));
    holds(first, UNCOMMITTED)
}

/// A follower must remove uncommitted records at offsets that the leader has compacted away. With
/// one such record, the follower's log ends inside the leader's offset gap; with many, it is first
/// truncated to the end of that gap.
#[test]
fn uncommitted_records_are_truncated_although_the_leader_has_no_high_watermark() {
    for count in [1, 40] {
        assert!(!keeps_uncommitted(count, PlantedBug::Nothing), "{count}");
        assert!(keeps_uncommitted(count, PlantedBug::UnprovenRecordsKept), "{count}");
    }
}
