//! Transactions with node kills, late requests and producers that disappear.

mod producer;

use std::time::{Duration, Instant};

use headwater_base::ErrorCode;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use headwater_protocol::messages::offset_fetch_response::OffsetFetchResponse;

use crate::client::Client;
use crate::everyday;
use crate::node::{Node, TestDir};
use crate::released::unpack;
use crate::status::{line, said, status};
use producer::{NAME, Producer, Protocol, Step, committed};

const MINUTE_MS: i32 = 60_000;

fn started(folder: &TestDir, overrides: &[&str]) -> (Node, Client) {
    let node = Node::start_with(folder, overrides);
    let client = node.client();
    (node, client)
}

/// Fetches the group's committed offset. Fails with UNSTABLE_OFFSET_COMMIT while a transactional
/// offset commit is pending.
fn try_offset(client: &mut Client) -> Result<Option<i64>, ErrorCode> {
    let topic = OffsetFetchRequestTopics {
        name: NAME.to_owned(),
        partition_indexes: vec![0],
        ..OffsetFetchRequestTopics::default()
    };
    let group = OffsetFetchRequestGroup {
        group_id: NAME.to_owned(),
        topics: Some(vec![topic]),
        ..OffsetFetchRequestGroup::default()
    };
    let request = OffsetFetchRequest {
        groups: vec![group],
        require_stable: true,
        ..OffsetFetchRequest::default()
    };
    let answer: OffsetFetchResponse = client.call(ApiKey::OffsetFetch, 9, &request);
    let group = &answer.groups[0];
    assert_eq!(group.error_code, 0);
    let partition = &group.topics[0].partitions[0];
    match ErrorCode::from_code(partition.error_code) {
        ErrorCode::None => Ok(Some(partition.committed_offset).filter(|offset| *offset >= 0)),
        error => Err(error),
    }
}

fn offset(client: &mut Client) -> Option<i64> {
    let begun = Instant::now();
    loop {
        match try_offset(client) {
            Ok(offset) => return offset,
            Err(error) => assert_eq!(error, ErrorCode::UnstableOffsetCommit),
        }
        assert!(begun.elapsed() < Duration::from_secs(60), "an offset stays unstable");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Kills the node after each step. The producer repeats the step whose response it may have missed,
/// and continues.
#[test]
fn t6_killed_after_each_step_of_a_transaction() {
    let folder = TestDir::new();
    let (mut node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    let mut number = 0;
    for protocol in [Protocol::First, Protocol::Second] {
        let mut producer = Producer::new(&mut client, protocol, MINUTE_MS);
        for killed_behind in 0..protocol.steps().len() {
            number += 1;
            for (index, step) in protocol.steps().iter().enumerate() {
                let before = producer;
                assert_eq!(producer.make(&mut client, *step, number), ErrorCode::None, "{step:?}");
                if index == killed_behind {
                    node.kill();
                    (node, client) = started(&folder, &[]);
                    let mut repeated = before;
                    assert_eq!(
                        repeated.make(&mut client, *step, number),
                        ErrorCode::None,
                        "{step:?} again"
                    );
                    assert_eq!((repeated.id, repeated.epoch), (producer.id, producer.epoch));
                }
            }
            assert_eq!(offset(&mut client), Some(number));
            assert_eq!(committed(&mut client), (1..=number).collect::<Vec<_>>());
        }
    }
}

/// Kills the node before the EndTxn response, and starts a new producer. Records and offsets must
/// have the same outcome.
#[test]
fn t6_killed_while_a_transaction_ends() {
    let folder = TestDir::new();
    let (mut node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    let mut expected = Vec::new();
    for round in 1..=12 {
        let protocol = if round % 2 == 0 { Protocol::First } else { Protocol::Second };
        let mut producer = Producer::new(&mut client, protocol, MINUTE_MS);
        let steps = protocol.steps();
        for step in &steps[..steps.len() - 1] {
            assert_eq!(producer.make(&mut client, *step, round), ErrorCode::None, "{step:?}");
        }
        client.send(ApiKey::EndTxn, producer.end_version(), &producer.end_request(true));
        std::thread::sleep(Duration::from_micros(round.unsigned_abs() * 300));
        node.kill();
        (node, client) = started(&folder, &[]);
        Producer::new(&mut client, protocol, MINUTE_MS);
        let found = committed(&mut client);
        if found.last() == Some(&round) {
            expected.push(round);
        }
        assert_eq!(found, expected);
        assert_eq!(offset(&mut client), expected.last().copied(), "offsets without their records");
    }
}

#[test]
fn t4_t7_the_older_of_two_producers_is_fenced() {
    let folder = TestDir::new();
    let (_node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    for protocol in [Protocol::First, Protocol::Second] {
        let mut older = Producer::new(&mut client, protocol, MINUTE_MS);
        let before = committed(&mut client);
        let steps = protocol.steps();
        for step in &steps[..steps.len() - 1] {
            assert_eq!(older.make(&mut client, *step, 7), ErrorCode::None, "{step:?}");
        }
        assert_eq!(try_offset(&mut client), Err(ErrorCode::UnstableOffsetCommit));
        let mut newer = Producer::new(&mut client, protocol, MINUTE_MS);
        assert_eq!(committed(&mut client), before);
        assert_eq!(older.write(&mut client, 8), ErrorCode::InvalidProducerEpoch);
        assert_eq!(older.end(&mut client, true), ErrorCode::ProducerFenced);
        newer.transaction(&mut client, 9);
        assert_eq!(committed(&mut client), [before, vec![9]].concat());
        assert_eq!(offset(&mut client), Some(9));
    }
}

#[test]
fn t5_an_abandoned_transaction_times_out_and_unblocks_consumers() {
    let folder = TestDir::new();
    let often = ["transaction.abort.timed.out.transaction.cleanup.interval.ms=50"];
    let (node, mut client) = started(&folder, &often);
    client.create_topic(NAME, 1, &[]);
    for protocol in [Protocol::First, Protocol::Second] {
        // The transaction timeout must be longer than the fsyncs of the transaction's first two
        // steps.
        let mut producer = Producer::new(&mut client, protocol, 6_000);
        for step in &protocol.steps()[..2] {
            assert_eq!(producer.make(&mut client, *step, 1), ErrorCode::None, "{step:?}");
        }
        assert!(committed(&mut client).is_empty());
        assert_eq!(offset(&mut client), None);
        assert_ne!(producer.end(&mut client, true), ErrorCode::None);
    }
    node.stop();
}

/// `status` names the producer whose transaction blocks consumers.
#[test]
fn the_producer_that_blocks_a_partition_is_reported() {
    let folder = TestDir::new();
    let (node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    let mut producer = Producer::new(&mut client, Protocol::Second, MINUTE_MS);
    assert_eq!(producer.make(&mut client, Step::Write, 1), ErrorCode::None);
    let metrics = node.metrics(&folder).to_string();
    let begun = Instant::now();
    let text = loop {
        let text = said(&status(&["--metrics", &metrics]));
        assert_eq!(line(&text, "open"), "  open      1 transaction");
        // Poll until `status` reports the blocked partition; it omits short waits.
        if text.contains(" waits ") || begun.elapsed() > Duration::from_secs(40) {
            break text;
        }
        std::thread::sleep(Duration::from_millis(500));
    };
    assert!(begun.elapsed() >= Duration::from_secs(9), "{text}");
    let expected = format!(" for {NAME} (producer {})", producer.id);
    assert!(line(&text, "t-0 waits").ends_with(&expected), "{text}");
    assert_eq!(producer.make(&mut client, Step::Commit, 1), ErrorCode::None);
    assert_eq!(committed(&mut client), [1]);
    let text = said(&status(&["--metrics", &metrics, "--format", "json"]));
    let report: serde_json::Value = serde_json::from_str(&text).unwrap();
    let expected = serde_json::json!({"open": 0, "late_partitions": 0, "held_back": []});
    assert_eq!(report["transactions"], expected);
}

/// With KIP-890 each transaction has its own epoch, which identifies late requests of an earlier
/// one.
#[test]
fn n5_a_late_request_does_no_harm_to_the_next_transaction() {
    let folder = TestDir::new();
    let (node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    let mut producer = Producer::new(&mut client, Protocol::Second, MINUTE_MS);
    let late = producer;
    producer.transaction(&mut client, 1);
    assert_eq!(committed(&mut client), [1]);
    let mut other = node.client();
    assert_eq!(producer.make(&mut client, Step::Write, 2), ErrorCode::None);
    assert_eq!(late.write(&mut other, 100), ErrorCode::InvalidProducerEpoch);
    assert_eq!(producer.make(&mut client, Step::Commit, 2), ErrorCode::None);
    assert_eq!(late.write(&mut other, 100), ErrorCode::InvalidProducerEpoch);
    assert_eq!(committed(&mut client), [1, 2]);
}

#[test]
fn consume_shows_only_committed_records_by_default() {
    let folder = TestDir::new();
    let (node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    let mut producer = Producer::new(&mut client, Protocol::Second, 10 * MINUTE_MS);
    assert_eq!(producer.make(&mut client, Step::Write, 1), ErrorCode::None);
    assert_eq!(producer.end(&mut client, false), ErrorCode::None);
    producer.transaction(&mut client, 2);
    assert_eq!(committed(&mut client), [2]);
    assert_eq!(producer.make(&mut client, Step::Write, 3), ErrorCode::None);
    let run = |words| everyday::run(&node.address.to_string(), words, "");
    assert_eq!(run("consume t"), (0, "2\n".to_owned()));
    assert_eq!(run("consume t --uncommitted"), (0, "1\n2\n3\n".to_owned()));
}

#[test]
fn a_released_node_is_raised_to_the_second_protocol() {
    let folder = TestDir::new();
    let released = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/ac9e3a4");
    unpack(&released.join("start-clean.tar.zst"), folder.path());
    std::fs::rename(folder.path().join("start-clean"), folder.path().join("data")).unwrap();
    let (node, mut client) = started(&folder, &[]);
    client.create_topic(NAME, 1, &[]);
    Producer::new(&mut client, Protocol::First, MINUTE_MS).transaction(&mut client, 1);
    let features = |node: &Node, words: &str| {
        let (code, said) = everyday::run(
            "",
            &format!("kafka-features --bootstrap-server {} {words}", node.address),
            "",
        );
        assert_eq!(code, 0, "{said}");
        said.lines().find(|line| line.contains("transaction.version")).unwrap().to_owned()
    };
    assert!(features(&node, "describe").contains("FinalizedVersionLevel: 0"));
    features(&node, "upgrade --feature transaction.version=2");
    let mut producer = Producer::new(&mut client, Protocol::Second, MINUTE_MS);
    let epoch = producer.epoch;
    producer.transaction(&mut client, 2);
    assert_eq!(producer.epoch, epoch + 1, "each transaction has an epoch of its own");
    node.kill();
    let (node, mut client) = started(&folder, &[]);
    assert!(features(&node, "describe").contains("FinalizedVersionLevel: 2"));
    producer.transaction(&mut client, 3);
    assert_eq!((committed(&mut client), offset(&mut client)), (vec![1, 2, 3], Some(3)));
}
