//! Tests log compaction while client and admin requests run against the same topic.

use std::time::Duration;

use headwater_records::{BatchBuilder, BatchOptions};
use headwater_testkit::wait_until;

use crate::client::{Client, now_ms};
use crate::configuration::{TOPIC, alter};
use crate::membership::{User, says};
use crate::node::{Node, TestDir, log_of};

/// Produces `batches` batches, each with the same ten keys.
fn fill(client: &mut Client, topic: &str, batches: usize) {
    for round in 0..batches {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        for key in 0..10 {
            let value = format!("{round} {}", "x".repeat(90));
            builder.append(
                now_ms(),
                Some(format!("key {key}").as_bytes()),
                Some(value.as_bytes()),
                &[],
            );
        }
        assert_eq!(client.produce_one(topic, builder.build()).error_code, 0);
    }
}

/// Settings that make the log cleaner start immediately, and throttle it so that compacting a test
/// log takes several seconds.
const SLOW: [&str; 2] = ["log.cleaner.backoff.ms=10", "log.cleaner.io.max.bytes.per.second=200000"];

#[test]
fn compaction_stops_once_a_policy_change_is_acknowledged() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &SLOW);
    let mut client = node.client();
    client.create_topic("t", 1, &[("internal.segment.bytes", "10000")]);
    fill(&mut client, "t", 300);
    assert_eq!(alter(&mut client, TOPIC, "t", "cleanup.policy", Some("compact")), None);
    wait_until("a first piece being compacted", || client.read_all("t", 0).len() < 3_000);
    assert_eq!(alter(&mut client, TOPIC, "t", "cleanup.policy", Some("delete")), None);
    let left = client.read_all("t", 0).len();
    assert!(left > 1_000, "{left} records: the cleaner was through before");
    std::thread::sleep(Duration::from_secs(3));
    assert_eq!(client.read_all("t", 0).len(), left);
    // Compaction resumes when the policy is set again.
    assert_eq!(alter(&mut client, TOPIC, "t", "cleanup.policy", Some("compact")), None);
    wait_until("the rest being compacted", || client.read_all("t", 0).len() < left);
    assert!(!log_of(&folder).contains("ERROR"), "{}", log_of(&folder));
}

#[test]
fn a_topic_can_be_deleted_and_recreated_during_compaction() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &[&SLOW[..], &["log.segment.delete.delay.ms=0"]].concat());
    let mut client = node.client();
    for round in 0..4 {
        let config = [("cleanup.policy", "compact"), ("internal.segment.bytes", "10000")];
        client.create_topic("t", 1, &config);
        fill(&mut client, "t", 60 + round);
        wait_until("a first piece being compacted", || client.read_all("t", 0).len() < 600);
        client.delete_topic("t");
    }
    let log = log_of(&folder);
    assert!(!log.contains("ERROR") && !log.contains("WARN"), "{log}");
}

/// The cleaner applies time and size retention to compacted topics after each round, without
/// waiting for the periodic retention check.
#[test]
fn retention_applies_to_compacted_topics_after_each_cleaner_round() {
    let folder = TestDir::new();
    let node = Node::start_with(
        &folder,
        &["log.cleaner.backoff.ms=50", "log.initial.task.delay.ms=3600000"],
    );
    let mut client = node.client();
    let config = [
        ("cleanup.policy", "compact,delete"),
        ("internal.segment.bytes", "10000"),
        ("retention.ms", "300"),
    ];
    client.create_topic("t", 1, &config);
    fill(&mut client, "t", 30);
    wait_until("retention", || client.fetch("t", 0, 300).log_start_offset == 300);
}

#[test]
fn a_deleted_key_leaves_every_replica_of_a_quiet_partition_after_a_restart() {
    let user = User::with_own_address();
    let start = "start --data data --cluster 3 --listen HOST:9092 --background --services off \
                 --override log.cleaner.backoff.ms=200";
    user.ok(start);
    user.ok("kafka-topics --bootstrap-server HOST:9092 --create --topic t --partitions 1 \
             --replication-factor 3 --config cleanup.policy=compact");
    user.produce("t --key-separator :", "ann:Oslo\nbob:Rome\neve:Bern");
    says(&user.ok("topics delete-key t ann --yes"), &["no deadline", "max.compaction.lag.ms=1d"]);

    user.ok("topics config t max.compaction.lag.ms=10s file.delete.delay.ms=0");
    says(&user.ok("topics delete-key t eve --yes"), &["after at most 10 s"]);
    user.ok("stop --all");
    user.ok(start);

    for node in 1..=3 {
        let directory = user.folder.path().join(format!("data/node-{node}/t-0"));
        let has = |value: &[u8]| {
            let files = std::fs::read_dir(&directory).unwrap();
            let mut contents = files.filter_map(|it| std::fs::read(it.unwrap().path()).ok());
            contents.any(|bytes| bytes.windows(value.len()).any(|it| it == value))
        };
        wait_until("the values are gone", || has(b"Rome") && !has(b"Oslo") && !has(b"Bern"));
    }
}
