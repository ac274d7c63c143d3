//! Tests what a source task writes when records share their headers or are grouped by partition.

use headwater_client::admin::IsolationLevel;
use headwater_connect_data::{Header, Record, SchemaAndValue};
use headwater_connector_api::now_ms;
use headwater_records::partitioner::partition_for_key;
use headwater_testkit::Random;
use serde_json::{Value, json};

use crate::connectors::with;
use crate::support::{Worker, broker, committed_values, eventually, merged, options, read};

const PARTITIONS: i32 = 3;

/// Records with repeated keys, and runs of the same headers.
fn keyed_records(topic: &str) -> Vec<Record> {
    let random = &mut Random::new(1);
    let first = Header::new("a", SchemaAndValue::string("1"));
    let choices = [
        Header { key: "b".into(), ..first.clone() },
        Header { value: SchemaAndValue::string("2"), ..first.clone() },
        first,
    ];

    let mut headers = Vec::new();
    let record = |number: i32| {
        if random.one_in(3) {
            headers = (0..random.below(3)).map(|_| random.pick(&choices).clone()).collect();
        }
        let [key, value] = [number % 50, number].map(|it| SchemaAndValue::string(it.to_string()));
        Record { headers: headers.clone(), ..Record::new(topic, key, value) }
    };
    (0..300).map(record).collect()
}

fn text(data: &SchemaAndValue) -> &str {
    data.value.as_str().unwrap()
}

fn in_first_partition(mut records: Vec<Record>) -> Vec<Record> {
    records.retain(|it| partition_for_key(text(&it.key).as_bytes(), PARTITIONS) == 0);
    records
}

fn values(records: &[Record]) -> Vec<String> {
    records.iter().map(|record| text(&record.value).to_owned()).collect()
}

fn start(worker: &Worker, name: &str, records: Vec<Record>, settings: Value) {
    let topics = json!({
        "topic.creation.default.partitions": PARTITIONS,
        "topic.creation.default.replication.factor": 1,
    });
    with(name, |system| system.prepared = records);
    worker.put_source(name, merged(topics, settings));
}

#[test]
fn a_large_batch_keeps_its_partitions_order_and_headers() {
    for exactly_once in ["disabled", "enabled"] {
        let broker = broker();
        let setting = "headwater.connect.exactly.once.source.support";
        let worker = Worker::open(&options(&broker).set(setting, exactly_once));
        let name = &format!("grouped-{exactly_once}");
        start(&worker, name, keyed_records(name), json!({}));

        let expected = in_first_partition(keyed_records(name));
        eventually(|| committed_values(&broker, name), values(&expected));

        let written = read(&broker, name, IsolationLevel::ReadCommitted);
        for (written, record) in written.iter().zip(&expected) {
            let headers = record.headers.iter();
            let headers = headers.map(|it| (it.key.to_string(), Some(text(&it.value).into())));
            assert_eq!(written.headers, Vec::from_iter(headers));
        }
    }
}

#[test]
fn a_large_batch_follows_the_partitioner_and_the_error_tolerance() {
    let broker = broker();
    let setting = "headwater.connect.exactly.once.source.support";
    let worker = Worker::open(&options(&broker).set(setting, "disabled"));

    let class = "org.apache.kafka.clients.producer.RoundRobinPartitioner";
    let settings = json!({"producer.override.partitioner.class": class});
    start(&worker, "in-turn", keyed_records("in-turn"), settings);
    let every_third = Vec::from_iter(keyed_records("in-turn").into_iter().step_by(3));
    eventually(|| committed_values(&broker, "in-turn"), values(&every_third));

    for (name, tolerance) in [("skips-one", "all"), ("fails-at-one", "none")] {
        let mut records = keyed_records(name);
        let value = SchemaAndValue::string("x".repeat(1 << 21));
        records.insert(100, Record { value, ..records[0].clone() });
        start(&worker, name, records, json!({"errors.tolerance": tolerance}));
    }
    let others = in_first_partition(keyed_records("skips-one"));
    eventually(|| committed_values(&broker, "skips-one"), values(&others));
    worker.await_states("fails-at-one", &["FAILED"]);
}

#[test]
fn a_restore_stops_before_a_record_that_the_retention_would_delete() {
    const DAY_MS: i64 = 86_400_000;
    let broker = broker();
    let worker = Worker::open(&options(&broker));

    for (name, age_days, retention_ms, is_kept) in [
        ("young", 1, None, true),
        ("expired", 20, None, false),
        ("unlimited", 20, Some(-1), true),
        ("brief", 2, Some(DAY_MS), false),
    ] {
        let record = Record {
            timestamp_ms: Some(now_ms() - age_days * DAY_MS),
            partition: Some(0),
            ..Record::new(name, SchemaAndValue::NULL, SchemaAndValue::string("old"))
        };
        let mut settings = json!({"restores": true});
        if let Some(ms) = retention_ms {
            settings["topic.creation.default.retention.ms"] = ms.into();
        }
        start(&worker, name, vec![record], settings);

        if is_kept {
            eventually(|| committed_values(&broker, name), vec!["old".to_owned()]);
        } else {
            worker.await_states(name, &["FAILED"]);
            assert!(worker.tasks(name, "trace").to_string().contains("retention.ms=-1"));
            assert_eq!(committed_values(&broker, name), [""; 0]);
        }
    }
}
