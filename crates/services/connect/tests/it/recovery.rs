//! Tests of task recovery: retry back-off, restarting after a killed worker, and reconfiguration
//! while paused.

use headwater_client::Record;
use headwater_client::shared::SharedProducer;
use serde_json::json;

use crate::connectors::with;
use crate::support::{Worker, block_on, broker, committed_values, eventually, numbers, options};

#[test]
fn an_empty_poll_does_not_end_an_outage() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("flapping", |system| (system.is_down, system.starts_idle) = (true, true));
    worker.put_source("flapping", json!({"errors.retry.timeout": 500}));
    worker.await_states("flapping", &["FAILED"]);
}

#[test]
fn a_worker_aborts_the_transactions_of_its_killed_predecessor() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));

    with("killed", |system| system.available = 3);
    worker.put_source("killed", json!({}));
    eventually(|| worker.first_offset("killed"), json!({"next": 3}));
    drop(worker);

    let abandoned = [
        (
            "headwater-connect-killed-0",
            "_headwater-connect-offsets",
            r#"["killed",{"task":0}]"#,
            r#"{"next":5}"#,
        ),
        (
            "connect-cluster-headwater-connect",
            "_headwater-connect-configs",
            "target-state-killed",
            r#"{"state":"PAUSED"}"#,
        ),
    ];
    let _producers = abandoned.map(|(id, topic, key, value)| {
        block_on(async {
            let builder = SharedProducer::builder(broker.bootstrap_servers())
                .set("transaction.timeout.ms", 900_000);
            let mut producer = builder.build_transactional(id).await.unwrap();
            let transaction = producer.begin().await.unwrap();
            transaction
                .enqueue(Record::new(topic, value).with_key(key))
                .await
                .unwrap()
                .await
                .unwrap();
            // Leak the transaction to leave it open, because dropping it would abort it.
            std::mem::forget(transaction);
            producer
        })
    });

    with("killed", |system| system.available = 8);
    let _worker = Worker::open(&options(&broker));
    eventually(|| committed_values(&broker, "killed"), numbers(0..8));
}

#[test]
fn a_task_does_not_resume_with_settings_that_were_changed_during_its_pause() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    worker.put_source("changed", json!({}));
    worker.await_states("changed", &["RUNNING"]);
    worker.ask("PUT /connectors/changed/pause");
    worker.await_states("changed", &["PAUSED"]);
    worker.put_source("changed", json!({"topic": "new"}));
    with("changed", |system| (system.available, system.withholds_tasks) = (5, true));
    worker.ask("PUT /connectors/changed/resume");
    eventually(
        || worker.ask("GET /connectors/changed/status")["connector"]["retrying"].clone(),
        json!("No tasks yet"),
    );
    assert_eq!(worker.tasks("changed", "state"), json!(["PAUSED"]));
    with("changed", |system| system.withholds_tasks = false);
    eventually(|| committed_values(&broker, "new"), numbers(0..5));
}
