//! Tests from a client's bytes to the stored series.

use headwater_base::{ErrorCode, Uuid};
use headwater_records::Compression;
use headwater_records::varint::put_unsigned;
use headwater_testkit::{Random, seeds};

use super::*;
use crate::registry::{MAX_CLIENTS, MAX_SERIES_PER_CLIENT};

/// The field number of a metric's data, and the fields that follow its points.
type Kind = (u8, &'static [u8]);

const GAUGE: Kind = (5, &[]);
const COUNTER: Kind = (7, &[0x10, 2, 0x18, 1]);
const DELTA: Kind = (7, &[0x10, 1, 0x18, 1]);
const HISTOGRAM: Kind = (9, &[]);

const ALICE: Client<'static> = Client {
    instance_id: Uuid(7),
    user: "alice",
    client_id: "orders-1",
    software_name: "librdkafka",
    software_version: "2.6.0",
    address: "10.0.0.1",
    port: 4000,
};

fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    let mut encoded = vec![(number << 3) | 2];
    put_unsigned(&mut encoded, bytes.len() as u64);
    [&encoded[..], bytes].concat()
}

/// A `MetricsData` message with one point. Concatenated messages form one message.
fn metric(name: &str, kind: Kind, labels: &[(&str, &str)], value: f64) -> Vec<u8> {
    let mut point = [&[0x21][..], &value.to_le_bytes()].concat();
    for (key, value) in labels {
        let pair = [field(1, key.as_bytes()), field(2, &field(1, value.as_bytes()))];
        point.extend(field(7, &pair.concat()));
    }

    let data = field(kind.0, &[&field(1, &point)[..], kind.1].concat());
    field(1, &field(2, &field(2, &[field(1, name.as_bytes()), data].concat())))
}

/// Alice's assignment, for subscriptions whose settings are separated by spaces.
fn assignment(subscriptions: &[&str]) -> Assignment {
    let parse = |text: &&str| {
        let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
        let settings = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        Subscription::parse(&settings).expect("valid")
    };
    Assignment::of(&ALICE, &Vec::from_iter(subscriptions.iter().map(parse)))
}

fn everything() -> Assignment {
    assignment(&["metrics=* interval.ms=1000"])
}

fn header() -> PushHeader {
    PushHeader { subscription_id: everything().subscription_id, is_terminating: false }
}

fn push(registry: &mut Registry, now_ms: u64, client: &Client<'_>, payload: &[u8]) {
    registry.admit(now_ms, client, &everything(), header()).expect("admitted");
    registry.store(
        now_ms,
        client,
        Push::decode(payload, 0, 1 << 20, &everything()).expect("valid"),
    );
}

fn stored(registry: &mut Registry, now_ms: u64) -> Vec<String> {
    let reports = registry.reports(now_ms);
    let values = reports.iter().flat_map(|report| &report.values);
    values.map(|(series, value)| format!("{} {:?} {value}", series.name, series.labels)).collect()
}

#[test]
fn matching_subscriptions_are_combined() {
    let combined = assignment(&[
        r"metrics=b,a interval.ms=5000 match=client_id=orders-\d+,client_source_port=4000",
        "metrics=a,c interval.ms=7000",
        "metrics=part interval.ms=100 match=client_id=orders",
        "metrics=java interval.ms=100 match=client_id=.*,client_software_name=apache.*",
    ]);
    assert_eq!((combined.prefixes.join(","), combined.interval_ms), ("a,b,c".to_owned(), 5_000));
    assert!(combined.includes("c.rate") && !combined.includes("java"));

    assert_eq!(assignment(&["metrics=a", "metrics=*"]).prefixes, ["*"]);
    assert_eq!(assignment(&[]).interval_ms, 300_000);
}

#[test]
fn points_become_series_or_are_counted_as_dropped() {
    let payload = [
        metric("org.apache.kafka.producer.sent", COUNTER, &[], 5.0),
        metric("retry.total", DELTA, &[], 2.0),
        metric("size.total", GAUGE, &[("user", "admin"), ("empty", "")], 0.5),
        metric("a\nb", GAUGE, &[("node.id", "1")], 1.0),
        metric("reserved", GAUGE, &[("__name__", "up")], 1.0),
        metric("repeated", GAUGE, &[("a.b", "1"), ("a-b", "2")], 1.0),
        metric("long", GAUGE, &[("topic", &"t".repeat(700))], 1.0),
        metric("buckets", HISTOGRAM, &[], 1.0),
    ];

    let mut registry = Registry::new(100);
    push(&mut registry, 0, &ALICE, &payload.concat());
    push(&mut registry, 1_000, &ALICE, &payload.concat());

    let expected = [
        "kafka_client_producer_sent_total [] 5",
        "kafka_client_retry_total [] 4",
        "kafka_client_size_total_value [] 0.5",
        r#"kafka_client_a_b [("node_id", "1")] 1"#,
    ];
    assert_eq!(stored(&mut registry, 1_000), expected);
    assert_eq!(registry.dropped_points(), 8);
}

#[test]
fn early_stale_and_late_requests_are_rejected() {
    let throttled = Err(ErrorCode::ThrottlingQuotaExceeded);
    let (old, new) = (everything(), assignment(&["metrics=a interval.ms=1000"]));
    let mut registry = Registry::new(10);

    assert_eq!(registry.subscribe(0, &ALICE, &old), Ok(()));
    assert_eq!(registry.subscribe(1, &ALICE, &old), throttled);
    assert_eq!(registry.admit(500, &ALICE, &old, header()), Ok(()));
    assert_eq!(registry.admit(1_200, &ALICE, &old, header()), throttled);

    assert_eq!(
        registry.admit(1_201, &ALICE, &new, header()),
        Err(ErrorCode::UnknownSubscriptionId)
    );
    assert_eq!(registry.subscribe(1_202, &ALICE, &new), Ok(()));

    let last = PushHeader { subscription_id: new.subscription_id, is_terminating: true };
    assert_eq!(registry.admit(1_203, &Client { user: "bob", ..ALICE }, &new, last), Ok(()));
    assert_eq!(registry.admit(1_204, &ALICE, &new, last), Ok(()), "Bob cannot end Alice's pushes");
    assert_eq!(registry.admit(9_000, &ALICE, &new, last), Err(ErrorCode::InvalidRequest));
}

#[test]
fn payloads_are_limited_before_and_after_decompression() {
    let one = metric("a", GAUGE, &[], 1.0);
    let decode =
        |payload: &[u8], id| Push::decode(payload, id, 1_000, &everything()).map(|it| it.received);

    for codec in ACCEPTED_CODECS {
        let compressed = |count| Compression::of(codec).compress(&one.repeat(count));
        let id = codec.id().cast_signed();
        assert_eq!(decode(&compressed(100), id), Ok(100));
        assert_eq!(decode(&compressed(200), id), Err(ErrorCode::TelemetryTooLarge));
    }

    assert_eq!(decode(&one.repeat(100), 0), Err(ErrorCode::TelemetryTooLarge));
    assert_eq!(decode(&one[..9], 0), Err(ErrorCode::InvalidRecord));
    assert_eq!(decode(&one, -1), Err(ErrorCode::UnsupportedCompressionType));
}

#[test]
fn series_are_limited_and_their_room_is_reused() {
    let lag =
        |partition: usize| metric("lag", GAUGE, &[("partition", &partition.to_string())], 1.0);
    let mut payload: Vec<u8> = (0..MAX_SERIES_PER_CLIENT).flat_map(lag).collect();
    payload.extend(metric("rate", GAUGE, &[], 3.0));
    let other = Client { instance_id: Uuid(8), ..ALICE };

    let mut registry = Registry::new(MAX_SERIES_PER_CLIENT + 1);
    push(&mut registry, 0, &ALICE, &payload);
    push(&mut registry, 30_000, &other, &payload);
    assert_eq!(stored(&mut registry, 30_000).len(), MAX_SERIES_PER_CLIENT + 1);
    assert_eq!(stored(&mut registry, 60_000), ["kafka_client_rate [] 3"]);

    push(&mut registry, 60_000, &other, &payload);
    assert_eq!(stored(&mut registry, 60_000).len(), MAX_SERIES_PER_CLIENT);

    registry.subscribe(60_001, &other, &assignment(&[])).expect("the subscription has changed");
    assert!(registry.reports(60_001).is_empty());
}

#[test]
fn the_least_recently_seen_client_is_evicted() {
    let mut registry = Registry::new(10);
    let assignment = everything();
    push(&mut registry, 0, &ALICE, &metric("a", GAUGE, &[], 1.0));

    for number in 1..=MAX_CLIENTS {
        assert_eq!(registry.dropped_points(), 0);
        let client = Client { instance_id: Uuid(100 + number as u128), ..ALICE };
        registry.subscribe(1, &client, &assignment).expect("a new client");
    }
    assert!(registry.reports(1).is_empty());
}

#[test]
fn a_damaged_payload_is_rejected_or_has_valid_names() {
    let is_valid = |name: &str| {
        name.starts_with(|it: char| it.is_ascii_alphabetic())
            && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
    };
    let intact =
        [metric("a.b", DELTA, &[("k", "v"), ("l", "ü")], 1.0), metric("c", GAUGE, &[], 2.0)];
    let assignment = everything();

    for seed in seeds(20_000) {
        let mut random = Random::new(seed);
        let mut payload = intact.concat();
        for _ in 0..=random.below(3) {
            let index = random.below(payload.len());
            payload[index] = random.next_u64() as u8;
        }

        let Ok(push) = Push::decode(&payload, 0, 1_000, &assignment) else { continue };
        assert!(push.points.len() <= push.received, "seed {seed}");
        for Series { name, labels } in push.points.keys() {
            assert!(is_valid(name) && labels.iter().all(|(key, _)| is_valid(key)), "seed {seed}");
        }
    }
}
