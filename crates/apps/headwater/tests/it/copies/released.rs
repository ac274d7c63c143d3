//! Upgrade tests: the exact copies that release 0.2.0 made are read and continued.

use std::collections::BTreeMap;

use headwater_client::consumer::{LogPosition, PositionCheck};
use headwater_client::{Consumer, ErrorCode, Producer, Record};
use headwater_records::batches;

use super::switch::mirror;
use super::{Node, partition, segments};
use crate::membership::{User, says};
use crate::released::KEEP_OFFSETS;
use crate::released_input::{committed_input, read_topic, user_with};

const ARCHIVE: &str = "e435415/exact-copy";
/// The offset that the group `TOPIC-readers` has committed. It is within an aborted transaction.
const GROUP_OFFSET: i64 = 45;
/// Each topic has 77 records and 3 markers.
const UNCOMPACTED_END_OFFSET: i64 = 80;
/// The compacted topics end in another transaction, which has 3 aborted records.
const COMPACTED_END_OFFSET: i64 = UNCOMPACTED_END_OFFSET + 4;

/// Starts the source and the target.
fn start(user: &User) -> [Node<'_>; 2] {
    [("source", 9092), ("target", 9093)].map(|(name, port)| {
        let folder = user.folder.path();
        std::fs::rename(folder.join(name), folder.join(port.to_string())).unwrap();
        Node::start(user, port, &[KEEP_OFFSETS])
    })
}

/// Whether the target's log of a topic has one of the empty batches that cover a gap.
fn has_empty_batch(user: &User, topic: &str) -> bool {
    segments(&user.folder.path().join(format!("target/{topic}-0")))
        .map(|path| std::fs::read(path).unwrap())
        .any(|segment| batches(&segment).map_while(Result::ok).any(|it| it.record_count == 0))
}

/// The input records that compaction left in the source before the release copied it.
fn copied_input(user: &User, topic: &str) -> Vec<(i64, Record)> {
    let mut records = committed_input(user);
    records.retain(|(_, record)| record.topic == topic);

    if topic != "uncompacted" {
        let last_offsets: BTreeMap<_, _> =
            records.iter().map(|(offset, record)| (record.key.clone(), *offset)).collect();
        records.retain(|(offset, record)| last_offsets[&record.key] == *offset);
    }
    records
}

fn records(node: Node<'_>, topic: &str) -> Vec<(i64, Record)> {
    read_topic(&format!("{}:{}", node.user.host, node.port), topic, 1)
}

/// Appends a record with a new key, and returns it.
fn append(node: Node<'_>, topic: &str, key: &str) -> Record {
    let record =
        Record::new(topic, "new").with_key(key).with_partition(0).with_timestamp(1_700_000_100_000);
    node.send("none", [record.clone()]);
    record
}

#[test]
fn a_promoted_copy_keeps_its_offsets_and_its_origin() {
    let user = user_with(ARCHIVE);
    assert!(has_empty_batch(&user, "promoted"));
    let [source, target] = start(&user);

    let mut expected = copied_input(&user, "promoted");
    expected.push((COMPACTED_END_OFFSET, append(target, "promoted", "after the upgrade")));
    assert_eq!(records(target, "promoted"), expected);
    assert_eq!(target.committed("promoted-readers", "promoted").offset, GROUP_OFFSET);

    // A position that a consumer stored in the source is valid up to the offset of the promotion.
    let topic_id = source.topic_id("promoted");
    target.client(async |runtime, _| {
        let consumer = Consumer::from_properties(runtime, &target.properties(&[]))?;
        for (offset, is_valid) in [(COMPACTED_END_OFFSET, true), (COMPACTED_END_OFFSET + 1, false)]
        {
            let position =
                (partition("promoted"), LogPosition { topic_id, offset, leader_epoch: 0 });
            let check = consumer.check_positions(vec![position]).await.remove(0).1?;
            assert_eq!(matches!(check, PositionCheck::Valid(_)), is_valid, "offset {offset}");
        }
        Ok(())
    });
}

#[test]
fn a_mirror_continues_and_switches_over() {
    let user = user_with(ARCHIVE);
    let topics = [("mirrored", COMPACTED_END_OFFSET), ("uncompacted", UNCOMPACTED_END_OFFSET)];
    assert!(topics.iter().all(|(topic, _)| has_empty_batch(&user, topic)));
    let [source, target] = start(&user);

    for (topic, end_offset) in topics {
        let mut expected = copied_input(&user, topic);
        assert_eq!(records(target, topic), expected);
        assert_eq!(target.committed(&format!("{topic}-readers"), topic).offset, GROUP_OFFSET);

        let refusal = target.client(async |runtime, _| {
            let producer = Producer::from_properties(runtime, &target.properties(&[]))?;
            Ok(producer.enqueue(Record::new(topic, "early").with_key("k")).await?.await.err())
        });
        assert_eq!(refusal.and_then(|error| error.code()), Some(ErrorCode::PolicyViolation));

        expected.push((end_offset, append(source, topic, "after the upgrade")));
        mirror(&user, 0, &format!("--topic {topic} --until-ready --verify"));
        assert_eq!(records(target, topic), expected);

        mirror(&user, 0, &format!("--topic {topic} --switch --execute"));
        expected.push((end_offset + 1, append(target, topic, "after the switch-over")));
        assert_eq!(records(target, topic), expected);
    }
}

/// The source is as long as the copy again, so only the leader epoch in the release's checkpoint
/// shows the truncation.
#[test]
fn a_checkpoint_detects_a_truncation_of_the_source() {
    let user = user_with(ARCHIVE);
    let [source, _] = start(&user);

    source.lose_last_batch("uncompacted");
    append(source, "uncompacted", "in place of the lost record");
    assert_eq!(source.extent("uncompacted"), [0, UNCOMPACTED_END_OFFSET]);

    says(&mirror(&user, 1, "--topic uncompacted --until-ready"), &["it was truncated"]);
}
