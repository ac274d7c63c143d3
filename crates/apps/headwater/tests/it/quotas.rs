//! End-to-end tests of client quotas on a real node (cases E2 and E4). Only one throttled rate is
//! measured here; the broker's tests measure the others in virtual time.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use headwater_protocol::header::read_response_header;
use headwater_protocol::messages::alter_client_quotas_request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use headwater_protocol::messages::alter_client_quotas_response::AlterClientQuotasResponse;
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::create_topics_response::CreateTopicsResponse;
use headwater_protocol::messages::delete_topics_request::DeleteTopicsRequest;
use headwater_protocol::messages::delete_topics_response::DeleteTopicsResponse;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_protocol::{ApiKey, Message, Reader};

use crate::client::{Client, batch, frame_of, produce_request};
use crate::metrics::scrape;
use crate::node::{Node, TestDir};

/// Sets a client quota. An entity name of `None` selects the default entity.
fn set(node: &Node, entity: &[(&str, Option<&str>)], key: &str, value: f64) {
    let part = |(kind, name): &(&str, Option<&str>)| EntityData {
        entity_type: (*kind).to_owned(),
        entity_name: name.map(str::to_owned),
    };
    let ops = vec![OpData { key: key.to_owned(), value, remove: false }];
    let entries = vec![EntryData { entity: entity.iter().map(part).collect(), ops }];
    let request = AlterClientQuotasRequest { entries, validate_only: false };
    let answer: AlterClientQuotasResponse =
        node.client().call(ApiKey::AlterClientQuotas, 1, &request);
    assert_eq!(answer.entries[0].error_code, 0, "{:?}", answer.entries[0].error_message);
}

/// Sends a request with this client id. The client ignores `throttle_time_ms`.
fn call<M: Message>(
    client: &mut Client,
    name: &str,
    key: ApiKey,
    version: i16,
    body: &impl Message,
) -> M {
    client.send_raw(&frame_of(name, key, version, 1, body)).unwrap();
    let frame = client.receive().expect("an answer");
    let mut reader = Reader::new(&frame);
    read_response_header(&mut reader, key, version).unwrap();
    M::decode_message(&mut reader, version).unwrap()
}

fn write(client: &mut Client, name: &str, topic: &str) -> i32 {
    let request = produce_request(topic, -1, &[(0, batch(&[&"x".repeat(1_000)]))]);
    let answer: ProduceResponse = call(client, name, ApiKey::Produce, 9, &request);
    assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
    answer.throttle_time_ms
}

/// Whether the node has muted the connection. A short timeout is enough, because responses are
/// normally fast and the tests' throttle times are much longer.
fn is_muted(client: &mut Client, name: &str) -> bool {
    client
        .send_raw(&frame_of(name, ApiKey::ApiVersions, 0, 2, &ApiVersionsRequest::default()))
        .unwrap();
    client.stream.set_read_timeout(Some(Duration::from_millis(200))).unwrap();
    client.stream.peek(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
}

#[test]
fn e2_a_client_over_its_quota_is_muted_and_others_are_served() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let metrics = node.metrics(&folder);
    let mut neighbour = node.client();
    neighbour.create_topic("t", 1, &[]);

    // Set quotas of one byte per second, so that transferring one kilobyte throttles a client for
    // over 15 minutes.
    set(&node, &[("client-id", Some("writer"))], "producer_byte_rate", 1.0);
    set(
        &node,
        &[("user", Some("ANONYMOUS")), ("client-id", Some("reader"))],
        "consumer_byte_rate",
        1.0,
    );

    let (mut writer, mut reader) = (node.client(), node.client());
    let told_ms = write(&mut writer, "writer", "t");
    assert!(told_ms > 900_000, "{told_ms} ms");

    let partitions =
        vec![FetchPartition { partition_max_bytes: 1 << 20, ..FetchPartition::default() }];
    let topics = vec![FetchTopic { topic: "t".to_owned(), partitions, ..FetchTopic::default() }];
    let request = FetchRequest { max_bytes: 1 << 20, topics, ..FetchRequest::default() };
    let answer: FetchResponse = call(&mut reader, "reader", ApiKey::Fetch, 12, &request);
    assert!(
        answer.responses[0].partitions[0].records.bytes().is_some_and(|bytes| bytes.len() > 1_000)
    );
    assert!(answer.throttle_time_ms > 900_000, "{} ms", answer.throttle_time_ms);

    assert!(is_muted(&mut writer, "writer") && is_muted(&mut reader, "reader"));
    for _ in 0..20 {
        assert_eq!(write(&mut neighbour, "free", "t"), 0);
    }

    let seen = scrape(metrics);
    for labels in [
        &[("resource", "Produce"), ("clientId", "writer")][..],
        &[("resource", "Fetch"), ("user", "ANONYMOUS"), ("clientId", "reader")],
    ] {
        // Accept a byte rate of 0: it is the mean of the recent quota windows, and may have dropped
        // again on a very slow machine.
        assert!(seen.get("kafka_server_quota_byte_rate", labels) >= 0.0);
        assert!(seen.find("kafka_server_quota_throttle_time", labels).is_some());
    }
    assert_eq!(
        seen.count("kafka_server_quota_byte_rate"),
        2,
        "only clients with a quota are measured"
    );
}

#[test]
fn a_writer_gets_its_quota_within_a_tenth_and_its_neighbour_is_not_held_back() {
    const BYTES_A_SECOND: f64 = 20_000.0;
    let folder = TestDir::new();
    // Use few quota windows, because the first ones allow a burst.
    let node = Node::start_with(&folder, &["quota.window.num=2"]);
    let (mut writer, mut neighbour) = (node.client(), node.client());
    neighbour.create_topic("t", 1, &[]);
    set(&node, &[("client-id", Some("writer"))], "producer_byte_rate", BYTES_A_SECOND);
    // Use acks=1 and a low request rate, so that a busy machine keeps up.
    let request = produce_request("t", 1, &[(0, batch(&[&"x".repeat(2_000)]))]);
    let bytes = frame_of("writer", ApiKey::Produce, 9, 1, &request).len() as f64;
    let begun = Instant::now();
    let mut answered = Vec::new();
    while begun.elapsed() < Duration::from_secs(13) {
        let answer: ProduceResponse = call(&mut writer, "writer", ApiKey::Produce, 9, &request);
        assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
        answered.push(begun.elapsed().as_secs_f64());
        let answer: ProduceResponse = call(&mut neighbour, "free", ApiKey::Produce, 9, &request);
        assert_eq!(answer.throttle_time_ms, 0);
    }
    answered.retain(|seconds| *seconds >= 3.0);
    let rate = bytes * (answered.len() - 1) as f64 / (answered[answered.len() - 1] - answered[0]);
    assert!((0.9..=1.1).contains(&(rate / BYTES_A_SECOND)), "{rate} bytes a second");
}

#[test]
fn a_client_over_its_request_quota_is_throttled() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);
    // Set a request quota of one microsecond per second, which any client exceeds.
    set(&node, &[("client-id", None)], "request_percentage", 0.000_1);
    let mut client = node.client();
    let throttle_ms =
        (0..1_000).map(|_| write(&mut client, "busy", "t")).find(|time_ms| *time_ms > 0);
    let throttle_ms = throttle_ms.expect("a thousand requests take longer than ten microseconds");
    assert!(throttle_ms <= 1_000, "{throttle_ms} ms, more than a window");
}

#[test]
fn e4_changes_beyond_a_quota_are_refused() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &["controller.quota.window.num=1"]);
    set(&node, &[("user", None)], "controller_mutation_rate", 0.1);
    let mut client = node.client();

    let mut create = |name: &str, partitions: i32, version: i16| {
        let name = name.to_owned();
        let num_partitions = partitions;
        let topic = CreatableTopic {
            name,
            num_partitions,
            replication_factor: 1,
            ..CreatableTopic::default()
        };
        let request = CreateTopicsRequest { topics: vec![topic], ..CreateTopicsRequest::default() };
        let answer: CreateTopicsResponse = client.call(ApiKey::CreateTopics, version, &request);
        (answer.topics[0].error_code, answer.throttle_time_ms)
    };

    let (code, throttle_ms) = create("first", 10, 7);
    assert_eq!((code, throttle_ms), (0, 0), "a client that owes nothing may take any number");

    let (code, throttle_ms) = create("second", 1, 7);
    assert_eq!(code, 89, "THROTTLING_QUOTA_EXCEEDED");
    assert!(
        (50_000..=99_000).contains(&throttle_ms),
        "9.9 partitions at one in ten seconds: {throttle_ms} ms"
    );

    // Use a new connection, because the throttled one is muted for 90 seconds. A request version
    // that predates THROTTLING_QUOTA_EXCEEDED succeeds, with a throttle time.
    let mut client = node.client();
    let request = DeleteTopicsRequest {
        topic_names: vec!["first".to_owned()],
        timeout_ms: 10_000,
        ..DeleteTopicsRequest::default()
    };
    let answer: DeleteTopicsResponse = client.call(ApiKey::DeleteTopics, 4, &request);
    assert_eq!(answer.responses[0].error_code, 0);
    assert!(answer.throttle_time_ms > 100_000, "{} ms", answer.throttle_time_ms);
}

#[test]
fn quotas_apply_after_a_restart_unless_disabled() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);
    set(&node, &[("client-id", None)], "producer_byte_rate", 10.0);
    node.stop();
    let throttle_ms = |overrides: &[&str]| {
        let node = Node::start_with(&folder, overrides);
        let throttle_ms = write(&mut node.client(), "any", "t");
        node.stop();
        throttle_ms
    };
    assert!(throttle_ms(&[]) > 80_000);
    assert_eq!(throttle_ms(&["headwater.not.enforced=client.quotas"]), 0);
}
