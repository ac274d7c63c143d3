//! Tests the connector lifecycle, from creation through pause, stop and restart to deletion.

use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use serde_json::json;

use crate::connectors::with;
use crate::support::{
    Worker, admin, block_on, broker, committed_values, eventually, numbers, options, produce, read,
};

#[test]
fn nothing_exists_before_the_first_connector() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    assert_eq!(worker.ask("GET /connectors/"), json!([]));
    assert_eq!(worker.raw("PUT /connectors/a/pause", "", "").0, 404);
    assert_eq!(
        worker.raw("PUT /connectors/a/config", "", r#"{"connector.class":"Numbers"}"#).0,
        400
    );
    assert_eq!(worker.ask("GET /health")["status"], "healthy");
    assert!(block_on(admin(&broker).list_topics()).unwrap().is_empty());
    assert!(block_on(admin(&broker).list_groups()).unwrap().is_empty());
}

#[test]
fn a_source_and_a_sink_continue_after_pause_restart_and_a_new_worker() {
    for exactly_once in ["enabled", "disabled"] {
        let broker = broker();
        let options =
            options(&broker).set("headwater.connect.exactly.once.source.support", exactly_once);
        let source = &format!("in-{exactly_once}");
        let sink = &format!("out-{exactly_once}");
        let advance = |available| {
            with(source, |system| system.available = available);
            eventually(|| with(sink, |system| system.stored.clone()), numbers(0..available));
        };
        let worker = Worker::open(&options);
        worker.put_source(source, json!({}));
        with(source, |system| system.available = 25);
        eventually(|| with(source, |system| system.committed), 25);
        worker.put_sink(sink, source, json!({}));
        advance(25);
        assert_eq!(worker.tasks(source, "progress")[0]["done"], 25);
        eventually(
            || worker.ask(&format!("GET /connectors/{sink}/topics"))[sink]["topics"].clone(),
            json!([source]),
        );
        eventually(|| worker.ask("GET /connectors?expand=lag")[sink]["lag"].clone(), json!(0));

        worker.ask(&format!("PUT /connectors/{sink}/pause"));
        worker.await_states(sink, &["PAUSED"]);
        with(source, |system| system.available = 30);
        eventually(
            || worker.ask("GET /connectors?expand=lag")[sink]["lag"].as_i64() >= Some(5),
            true,
        );
        assert_eq!(with(sink, |system| system.stored.len()), 25);
        worker.ask(&format!("PUT /connectors/{sink}/resume"));
        worker.ask(&format!("POST /connectors/{source}/tasks/0/restart"));
        eventually(|| with(source, |system| system.starts), 2);
        advance(40);

        drop(worker);
        // After a restart, the worker must resume its connectors by itself, without first receiving
        // a REST request.
        let worker = Worker::open(&options);
        advance(50);
        worker.ask(&format!("DELETE /connectors/{source}"));
        let last_status = || {
            read(&broker, "_headwater-connect-status", IsolationLevel::ReadCommitted)
                .into_iter()
                .rfind(|record| {
                    record.key.as_deref() == Some(format!("status-task-{source}-0").as_bytes())
                })
        };
        eventually(|| last_status().unwrap().value, None);
    }
}

#[test]
fn a_stopped_source_continues_at_altered_offsets_in_its_own_topic() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("altered", |system| system.available = 5);
    let creation = json!({
        "offsets.storage.topic": "own",
        "topic.creation.default.partitions": 1,
        "topic.creation.default.replication.factor": 1,
        "topic.creation.default.retention.ms": 123_456
    });

    worker.put_source("altered", creation);
    eventually(|| worker.first_offset("altered"), json!({"next": 5}));
    let settings = block_on(admin(&broker).topic_config("altered")).unwrap();
    assert!(
        settings
            .iter()
            .any(|it| it.name == "retention.ms" && it.value.as_deref() == Some("123456"))
    );

    worker.ask("PUT /connectors/altered/stop");
    worker.call(
        "PATCH /connectors/altered/offsets",
        &json!({"offsets": [{"partition": {"task": 0}, "offset": {"next": 3}}]}),
    );
    assert_eq!(committed_values(&broker, "own"), [r#"{"next":5}"#, r#"{"next":3}"#]);

    worker.ask("PUT /connectors/altered/resume");
    eventually(|| committed_values(&broker, "altered"), numbers((0..5).chain(3..5)));

    worker.ask("PUT /connectors/altered/stop");
    worker.ask("DELETE /connectors/altered/offsets");
    assert_eq!(worker.ask("GET /connectors/altered/offsets"), json!({"offsets": []}));
}

#[test]
fn a_request_to_stop_ends_after_the_tasks() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("lingering", |it| (it.available, it.stop_time) = (1, Duration::from_millis(500)));
    worker.put_source("lingering", json!({}));
    eventually(|| worker.first_offset("lingering"), json!({"next": 1}));

    worker.ask("PUT /connectors/lingering/stop");
    with("lingering", |system| assert_eq!(system.stops, system.starts));
}

#[test]
fn a_sink_commits_nothing_that_it_has_only_buffered() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "t", &["a", "b"]);
    with("buffering", |system| system.withholds = true);
    worker.put_sink("buffering", "t", json!({}));
    eventually(|| with("buffering", |system| system.buffered), 2);
    worker.ask("POST /connectors/buffering/restart?includeTasks=true");
    eventually(|| with("buffering", |system| system.starts), 2);
    assert_eq!(worker.first_offset("buffering"), json!({"kafka_offset": 0}));
    with("buffering", |system| system.withholds = false);
    eventually(|| worker.first_offset("buffering"), json!({"kafka_offset": 2}));
    assert_eq!(with("buffering", |system| system.stored.clone()), ["a", "b"]);
}

#[test]
fn an_incomplete_transaction_of_the_source_is_aborted() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("partial", |system| (system.available, system.is_in_transaction) = (25, true));
    worker.put_source("partial", json!({"transaction.boundary": "connector"}));
    eventually(|| read(&broker, "partial", IsolationLevel::ReadUncommitted).len(), 25);
    worker.ask("PUT /connectors/partial/pause");
    worker.await_states("partial", &["PAUSED"]);
    with("partial", |system| system.is_in_transaction = false);
    worker.ask("POST /connectors/partial/tasks/0/restart");
    eventually(|| with("partial", |system| system.starts), 2);
    assert!(committed_values(&broker, "partial").is_empty());
    worker.ask("PUT /connectors/partial/resume");
    eventually(|| committed_values(&broker, "partial"), numbers(0..25));
}
