//! Tests how a Connect worker handles outages, bad records and failing connector tasks.

use headwater_client::admin::IsolationLevel;
use serde_json::json;

use crate::connectors::with;
use crate::support::{
    Worker, broker, committed_values, eventually, numbers, options, produce, read,
};

#[test]
fn bad_records_go_to_the_dead_letter_queue_and_an_outage_is_retried() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "t", &[r#""a""#, "{", r#""b""#]);
    let settings = json!({
        "value.converter": "JsonConverter", "value.converter.schemas.enable": false,
        "errors.tolerance": "all", "errors.retry.delay.max.ms": 50,
        "errors.deadletterqueue.topic.name": "dead", "errors.deadletterqueue.context.headers.enable": true,
    });
    worker.put_sink("tolerant", "t", settings);
    eventually(|| worker.first_offset("tolerant"), json!({"kafka_offset": 3}));
    with("tolerant", |system| system.is_down = true);
    produce(&broker, "t", &[r#""refused""#, r#""c""#]);
    eventually(|| with("tolerant", |system| system.starts >= 3), true);
    assert_eq!(worker.tasks("tolerant", "state"), json!(["RUNNING"]));
    assert_eq!(worker.tasks("tolerant", "retrying"), json!(["No connection with pin "]));
    with("tolerant", |system| system.is_down = false);
    eventually(|| worker.first_offset("tolerant"), json!({"kafka_offset": 5}));
    assert_eq!(with("tolerant", |system| system.stored.clone()), ["a", "b", "c"]);
    assert_eq!(worker.tasks("tolerant", "retrying"), json!([null]));

    let summary = |letter: &headwater_client::shared::ConsumerRecord| {
        let header = |name: &str| {
            String::from_utf8_lossy(letter.header(&format!("__connect.errors.{name}")).unwrap())
                .into_owned()
        };
        assert_eq!(letter.header("own"), Some(&b"kept"[..]));
        format!(
            "{} {}",
            letter.text(),
            ["topic", "partition", "offset", "connector.name", "task.id", "stage", "class.name"]
                .map(header)
                .join(" ")
        )
    };
    let letters: Vec<_> =
        read(&broker, "dead", IsolationLevel::ReadCommitted).iter().map(summary).collect();
    assert_eq!(
        letters,
        [
            "{ t 0 1 tolerant 0 VALUE_CONVERTER org.apache.kafka.connect.json.JsonConverter",
            "\"refused\" t 0 3 tolerant 0 TASK_PUT test.MemoryTask"
        ]
    );
}

#[test]
fn a_sink_commits_what_it_has_buffered_before_a_record_that_cannot_be_converted() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "t", &[r#""a""#, r#""b""#, "{", r#""c""#]);
    let json = json!({"value.converter": "JsonConverter", "value.converter.schemas.enable": false});
    worker.put_sink("converting", "t", json);

    for starts in 1..=2 {
        eventually(|| with("converting", |system| system.starts), starts);
        worker.await_states("converting", &["FAILED"]);
        assert_eq!(worker.first_offset("converting"), json!({"kafka_offset": 2}));
        assert_eq!(with("converting", |system| system.stored.clone()), ["a", "b"]);
        worker.ask("POST /connectors/converting/restart?includeTasks=true&onlyFailed=true");
    }
}

#[test]
fn a_failed_task_reports_its_cause_and_restarts_without_affecting_others() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));

    produce(&broker, "t", &["refused"]);
    with("buggy", |system| system.panics = true);
    with("unreachable", |system| system.is_down = true);

    worker.put_source("healthy", json!({}));
    worker.put_source("buggy", json!({}));
    worker.put_source("unreachable", json!({"pin": "s3cret", "errors.retry.timeout": 1}));
    worker.put_sink("strict", "t", json!({}));

    for (name, cause) in [
        ("buggy", "a planted bug"),
        ("unreachable", "longer than errors.retry.timeout: No connection with pin [hidden]"),
        (
            "strict",
            "the record at offset 0 of t-0 failed in stage TASK_PUT (test.MemoryTask): The system \
             refuses it.",
        ),
    ] {
        worker.await_states(name, &["FAILED"]);
        let trace = worker.tasks(name, "trace");
        assert!(trace[0].as_str().unwrap().contains(cause), "{trace}");
    }
    assert_eq!(worker.first_offset("strict"), json!(null));

    with("buggy", |system| system.panics = false);
    for name in ["healthy", "buggy"] {
        worker.ask(&format!("POST /connectors/{name}/restart?includeTasks=true&onlyFailed=true"));
        with(name, |system| system.available = 3);
        eventually(|| committed_values(&broker, name), numbers(0..3));
    }

    assert_eq!(with("healthy", |system| system.starts), 1);
    assert!(!committed_values(&broker, "_headwater-connect-status").concat().contains("s3cret"));
}

#[test]
fn a_record_that_kafka_refuses_is_reported_to_a_source_that_confirms() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    // With the small `max.request.size` the producer rejects the oversized record; with the large
    // one the broker does.
    for (name, limit) in [("confirming", 1 << 20), ("confirming-more", 1 << 23)] {
        with(name, |system| (system.available, system.oversized) = (25, Some(13)));
        worker.put_source(
            name,
            json!({"confirm": true, "producer.override.max.request.size": limit}),
        );
        eventually(|| committed_values(&broker, name), numbers(0..25));
        assert_eq!(with(name, |system| (system.rejected.clone(), system.starts)), (vec![3], 1));
    }
}

#[test]
fn a_record_that_kafka_refuses_is_skipped_only_if_that_is_tolerated() {
    let broker = broker();
    let worker = Worker::open(
        &options(&broker).set("headwater.connect.exactly.once.source.support", "disabled"),
    );
    for tolerance in ["all", "none"] {
        with(tolerance, |system| (system.available, system.oversized) = (5, Some(3)));
        worker.put_source(tolerance, json!({"errors.tolerance": tolerance}));
    }
    eventually(|| worker.first_offset("all"), json!({"next": 5}));
    assert_eq!(committed_values(&broker, "all"), numbers([0, 1, 2, 4]));
    worker.await_states("none", &["FAILED"]);
    let trace = worker.tasks("none", "trace")[0].to_string();
    assert!(trace.contains("max.request.size") && trace.contains("Its topic is none"), "{trace}");
    assert_eq!(worker.first_offset("none"), json!(null));
}
