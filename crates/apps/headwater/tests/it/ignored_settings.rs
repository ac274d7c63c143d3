//! Invalid dynamic settings that are already in the metadata log.

use std::net::SocketAddr;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::envelope_request::EnvelopeRequest;
use headwater_protocol::messages::envelope_response::EnvelopeResponse;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_testkit::wait_until;

use crate::client::{Client, frame, now_ms};
use crate::controller_port::controller;
use crate::differential::alteration;
use crate::membership::{User, ended};
use crate::metrics::scrape;
use crate::node::{Node, TestDir};

const DAY_MS: i64 = 86_400_000;
const OFFSETS: &str = "__consumer_offsets";

/// Forwards a change without validating it, as a broker of release 0.3.0 does.
fn store_unchecked(controller: SocketAddr, change: &str) {
    let mut request = frame(ApiKey::IncrementalAlterConfigs, 1, 0, &alteration(change, false));
    let envelope = EnvelopeRequest {
        request_data: request.split_off(size_of::<i32>()),
        request_principal: Some(b"\0\0\x05User\x0aANONYMOUS\0\0".to_vec()),
        client_host_address: vec![127, 0, 0, 1],
    };

    let response: EnvelopeResponse =
        Client::connect(controller).call(ApiKey::Envelope, 0, &envelope);
    assert_eq!(response.error_code, 0);
}

fn produce_old_record(client: &mut Client, topic: &str) {
    let mut batch = BatchBuilder::new(BatchOptions::default());
    batch.append(now_ms() - 11 * DAY_MS, None, Some(b"old"), &[]);
    assert_eq!(client.produce_one(topic, batch.build()).error_code, 0);
}

fn wait_for_deletion(client: &mut Client, topic: &str, offset: i64) {
    wait_until("retention deletes the record", || client.fetch(topic, 0, offset).error_code == 1);
}

#[test]
fn an_invalid_retention_setting_deletes_nothing_and_is_reported_until_its_repair() {
    let overrides = ["log.retention.check.interval.ms=50", "log.initial.task.delay.ms=0"];
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &overrides);
    store_unchecked(controller(&folder), "broker: log.retention.ms=90d log.roll.ms=0");
    store_unchecked(controller(&folder), "broker:1 max.connections=0");
    node.stop();
    std::fs::remove_file(folder.path().join("log")).unwrap();

    let node = Node::start_with(&folder, &overrides);
    let mut client = node.client();
    client.create_topic("inherits", 1, &[]);
    client.create_topic("overrides", 1, &[("retention.ms", "1000")]);
    produce_old_record(&mut client, "inherits");

    // Three deletions in the other topic enclose a complete retention check.
    for offset in 0..3 {
        produce_old_record(&mut client, "overrides");
        wait_for_deletion(&mut client, "overrides", offset);
    }
    assert_eq!(client.read_all("inherits", 0).len(), 1);

    let gauges = || {
        let metrics = scrape(node.metrics(&folder));
        ["headwater_ignored_settings", "headwater_ignored_retention_settings"]
            .map(|name| metrics.get(name, &[]))
    };
    assert_eq!(gauges(), [3.0, 1.0]);

    let user = User::new();
    let doctor = format!("doctor --interval-s 0 --skip-services -s {}", node.address);
    let (is_ok, findings) = ended(user.spawn(&doctor));
    assert!(!is_ok, "{findings}");
    for text in ["Invalid value 90d", "log.roll.ms is ignored", "max.connections of broker 1"] {
        assert!(findings.contains(text), "{findings}");
    }

    for command in findings.lines().map(str::trim).filter(|it| it.starts_with("kafka-configs")) {
        user.ok(&command.replace("VALUE", &DAY_MS.to_string()));
    }
    assert_eq!(gauges(), [0.0, 0.0]);
    wait_for_deletion(&mut client, "inherits", 0);
}

#[test]
fn invalid_cleaner_settings_keep_tombstones_but_do_not_stop_the_coordinators_compaction() {
    let overrides = [
        "log.cleaner.backoff.ms=50",
        "log.cleaner.delete.retention.ms=0",
        "log.cleaner.min.cleanable.ratio=0",
        "log.flush.offset.checkpoint.interval.ms=50",
        "log.initial.task.delay.ms=0",
        "offsets.topic.num.partitions=1",
    ];
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &overrides);
    let invalid = "broker: log.cleaner.delete.retention.ms=7d log.cleaner.min.compaction.lag.ms=7d";
    store_unchecked(controller(&folder), invalid);

    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    client.create_topic(OFFSETS, 1, &[("cleanup.policy", "compact"), ("segment.ms", "1")]);

    let user = User::new();
    let groups = format!("kafka-consumer-groups --bootstrap-server {}", node.address);
    let commit = |group: &str| {
        user.ok(&format!(
            "{groups} --group {group} --topic t --reset-offsets --to-offset 0 --execute"
        ))
    };
    commit("deleted");
    user.ok(&format!("{groups} --group deleted --delete"));

    // One compaction would give the tombstones their horizon, and the next would remove them.
    for _ in 0..2 {
        commit("active");
        let (last, _) = client.read_all(OFFSETS, 0).pop().unwrap();
        wait_until("a compaction removes the commit", || {
            commit("active");
            client.read_all(OFFSETS, 0).iter().all(|(offset, _)| *offset != last)
        });
    }
    assert!(client.read_all(OFFSETS, 0).iter().any(|(_, value)| value.is_empty()));
}
