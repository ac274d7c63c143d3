//! Tests that a gap is stored with its offset, is shown, and ends only by a repair or an
//! acknowledgement.

use headwater_client::Record;
use headwater_client::admin::NewTopic;
use headwater_client::shared::SharedProducer;
use headwater_connector_api::gaps::Repair;
use serde_json::{Value, json};

use crate::connectors::with;
use crate::support::{Worker, admin, block_on, broker, committed_values, eventually, options};

/// The given fields of each open gap in a connector's status.
pub fn open_gaps(worker: &Worker, name: &str, fields: &[&str]) -> Value {
    let status = worker.ask(&format!("GET /connectors/{name}/status"));
    let gaps = status["gaps"].as_array().into_iter().flatten();
    gaps.map(|gap| Value::from_iter(fields.iter().map(|field| gap[field].clone()))).collect()
}

/// The path of a connector's first gap.
fn gap_path(worker: &Worker, name: &str) -> String {
    let gaps = worker.ask(&format!("GET /connectors/{name}/gaps"));
    format!("/connectors/{name}/gaps/{}", gaps["gaps"][0]["id"].as_str().unwrap())
}

fn advance(worker: &Worker, name: &str, available: i64) {
    with(name, |system| system.available = available);
    eventually(|| worker.first_offset(name), json!({"next": available}));
}

#[test]
fn a_gap_outlives_its_worker_until_it_is_acknowledged() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("lossy", |system| system.lost = vec![1, 2, 5]);
    worker.put_source("lossy", json!({"pin": "8341-secret"}));
    advance(&worker, "lossy", 4);

    // The offset is stored, so the gap must be too.
    let fields = ["subject", "cause", "first_position", "position", "occurrences"];
    let expected = json!([["numbers", "A number is lost (pin [hidden]).", "1", "2", 2]]);
    assert_eq!(open_gaps(&worker, "lossy", &fields), expected);
    let offsets = worker.ask("GET /connectors/lossy/offsets");
    assert_eq!(offsets["offsets"].as_array().unwrap().len(), 1);
    drop(worker);

    let worker = Worker::open(&options(&broker));
    worker.await_states("lossy", &["RUNNING"]);
    assert_eq!(open_gaps(&worker, "lossy", &fields), expected);
    eventually(|| worker.tasks("lossy", "warnings"), json!([["A number is lost (pin [hidden])."]]));

    let gap = gap_path(&worker, "lossy");
    for (request, status) in [
        (format!("POST {gap}/repair"), 400),
        (format!("POST {gap}/acknowledge?revision=1"), 409),
        ("POST /connectors/lossy/gaps/unknown/acknowledge".to_owned(), 404),
        (format!("POST {gap}/acknowledge"), 204),
    ] {
        assert_eq!(worker.raw(&request, "", "").0, status, "{request}");
    }
    assert_eq!(open_gaps(&worker, "lossy", &fields), json!([]));
    assert_eq!(worker.tasks("lossy", "warnings"), json!([null]));
    assert_eq!(worker.ask("GET /connectors/lossy/gaps")["gaps"][0]["state"], "ACKNOWLEDGED");

    advance(&worker, "lossy", 7);
    assert_eq!(open_gaps(&worker, "lossy", &["position", "occurrences"]), json!([["5", 1]]));
}

#[test]
fn a_repair_ends_its_gap_only_when_its_records_are_committed() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("mended", |system| (system.lost, system.repair) = (vec![0], Repair::Task));
    worker.put_source("mended", json!({"transaction.boundary": "connector"}));
    advance(&worker, "mended", 2);
    assert_eq!(open_gaps(&worker, "mended", &["state"]), json!([["OPEN"]]));

    // The first repair is in a transaction that the stop aborts.
    with("mended", |system| system.is_in_transaction = true);
    worker.ask(&format!("POST {}/repair", gap_path(&worker, "mended")));
    eventually(|| with("mended", |system| system.repair_requests), 1);
    worker.ask("PUT /connectors/mended/stop");
    worker.await_states("mended", &[]);
    assert_eq!(open_gaps(&worker, "mended", &["state"]), json!([["REPAIRING"]]));

    with("mended", |system| system.is_in_transaction = false);
    worker.ask("PUT /connectors/mended/resume");
    eventually(|| open_gaps(&worker, "mended", &["state"]), json!([]));
    assert_eq!(committed_values(&broker, "mended"), ["0:1", "repair"]);
    assert_eq!(with("mended", |system| system.repair_requests), 2);
}

#[test]
fn a_setting_requests_repairs_and_one_that_fails_leaves_its_gap_open() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    for (name, repair) in [("automatic", Repair::Task), ("unverifiable", Repair::Verification)] {
        with(name, |system| (system.lost, system.repair) = (vec![0], repair));
        worker.put_source(name, json!({"gaps.auto.repair": true}));
        advance(&worker, name, 2);
    }

    let state = || worker.ask("GET /connectors/automatic/gaps")["gaps"][0]["state"].clone();
    eventually(state, json!("REPAIRED"));
    assert_eq!(committed_values(&broker, "automatic"), ["0:1", "repair"]);

    let failure = || open_gaps(&worker, "unverifiable", &["state", "repair_error"])[0].clone();
    eventually(|| failure()[1].is_string(), true);
    assert_eq!(failure()[0], "OPEN");
    assert!(failure()[1].to_string().contains("can be verified"), "{}", failure());
}

#[test]
fn a_gap_is_stored_even_if_the_poll_that_reports_it_fails() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    with("failing-at-gap", |it| (it.lost, it.fails_at_gap, it.available) = (vec![0], true, 1));
    worker.put_source("failing-at-gap", json!({}));
    worker.await_states("failing-at-gap", &["FAILED"]);
    assert_eq!(open_gaps(&worker, "failing-at-gap", &["kind"]), json!([["lost"]]));
}

#[test]
fn a_topic_that_is_recreated_during_a_stop_is_a_gap_unless_the_offsets_are_reset() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let admin = admin(&broker);
    let names = ["writer", "reader", "reset-reader"];
    worker.put_source("writer", json!({}));
    advance(&worker, "writer", 2);
    names[1..].iter().for_each(|name| worker.put_sink(name, "writer", json!({})));

    let stored_ids = || {
        let values = committed_values(&broker, "_headwater-connect-offsets");
        values.iter().filter(|value| value.contains("offsets_topic_id")).count()
    };
    eventually(stored_ids, 3);
    for name in names {
        worker.ask(&format!("PUT /connectors/{name}/stop"));
        worker.await_states(name, &[]);
    }
    eventually(|| worker.raw("DELETE /connectors/reset-reader/offsets", "", "").0, 200);

    // The brokers delete the sinks' offsets with the topic.
    block_on(admin.delete_topic("writer")).unwrap();
    block_on(admin.create_topic(NewTopic::new("writer"))).unwrap();
    eventually(|| worker.first_offset("reader"), Value::Null);
    for name in names {
        worker.ask(&format!("PUT /connectors/{name}/resume"));
    }
    advance(&worker, "writer", 3);

    eventually(stored_ids, 6);
    let recreated = json!([["writer", "topic-recreated", 1]]);
    for (name, expected) in names.into_iter().zip([recreated.clone(), recreated, json!([])]) {
        assert_eq!(
            open_gaps(&worker, name, &["subject", "kind", "occurrences"]),
            expected,
            "{name}"
        );
    }
}

#[test]
fn more_partitions_are_a_gap_of_any_source_that_writes_keys() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let keys = json!({
        "transforms": "wrap,key",
        "transforms.wrap.type": "org.apache.kafka.connect.transforms.HoistField$Value",
        "transforms.wrap.field": "id",
        "transforms.key.type": "org.apache.kafka.connect.transforms.ValueToKey",
        "transforms.key.fields": "id",
    });
    worker.put_source("keyed", keys);
    worker.put_source("keyless", json!({}));
    advance(&worker, "keyed", 2);
    advance(&worker, "keyless", 2);

    let counts_partitions = || {
        let mut values = committed_values(&broker, "_headwater-connect-offsets");
        values.retain(|value| value.contains("offsets_topic_id"));
        let mut found = Vec::from_iter(values.iter().map(|value| value.contains("partitions")));
        found.sort_unstable();
        found
    };
    eventually(counts_partitions, vec![false, true]);

    block_on(admin(&broker).create_partitions("keyed", 3)).unwrap();
    let gaps = || open_gaps(&worker, "keyed", &["subject", "kind", "is_repairable"]);
    eventually(gaps, json!([["keyed", "keys-moved", false]]));
    advance(&worker, "keyed", 4);
}

#[test]
fn another_format_of_keys_is_a_gap_unlike_a_setting_that_changes_no_key() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let mut settings = json!({
        "key.converter": "org.apache.kafka.connect.json.JsonConverter",
        "transforms": "wrap,key",
        "transforms.wrap.type": "org.apache.kafka.connect.transforms.HoistField$Value",
        "transforms.wrap.field": "id",
        "transforms.key.type": "org.apache.kafka.connect.transforms.ValueToKey",
        "transforms.key.fields": "id",
    });
    worker.put_source("keyed", settings.clone());
    advance(&worker, "keyed", 2);
    let stored = || committed_values(&broker, "_headwater-connect-offsets").concat();
    eventually(|| stored().contains(r#""key_format":"JsonConverter""#), true);

    settings["key.converter.decimal.format"] = json!("BASE64");
    settings["key.converter.schemas.cache.size"] = json!("10");
    settings["key.converter.schemas.enable"] = json!("false");
    worker.put_source("keyed", settings);
    let gaps = || open_gaps(&worker, "keyed", &["subject", "kind"]);
    eventually(gaps, json!([["keyed", "keys-moved"]]));
    let cause = open_gaps(&worker, "keyed", &["cause"]).to_string();
    assert!(cause.contains("from JsonConverter schemas.enable=false instead of JsonConverter,"));
}

#[test]
fn a_change_event_that_a_tolerant_sink_skips_is_a_gap_unlike_another_record() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    for (topic, header) in [("captured", "__debezium.context.runId"), ("plain", "own")] {
        for value in ["first", "refused", "last"] {
            let record = Record::new(topic, value).with_partition(0).with_header(header, "1");
            block_on(producer.send(record)).unwrap();
        }

        worker.put_sink(topic, topic, json!({"errors.tolerance": "all"}));
        eventually(|| worker.first_offset(topic), json!({"kafka_offset": 3}));
    }

    let gaps = |name| open_gaps(&worker, name, &["kind", "position"]);
    assert_eq!(gaps("captured"), json!([["skipped-events", "offset 1 of captured-0"]]));
    assert_eq!(gaps("plain"), json!([]));
}

#[test]
fn a_tombstone_without_its_delete_event_reaches_the_sink_or_is_a_gap() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    let tombstone = Record { value: None, ..Record::new("t", "").with_key("7") };
    block_on(producer.send(tombstone.with_partition(0))).unwrap();

    for (mode, records, gaps) in [
        ("tombstone", 1, json!([])),
        ("rewrite", 0, json!([["dropped-tombstone", "offset 0 of t-0"]])),
        ("drop", 0, json!([])),
    ] {
        let settings = json!({
            "transforms": "unwrap",
            "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
            "transforms.unwrap.delete.tombstone.handling.mode": mode,
        });
        worker.put_sink(mode, "t", settings);
        eventually(|| worker.first_offset(mode), json!({"kafka_offset": 1}));

        assert_eq!(with(mode, |system| system.stored.len()), records, "{mode}");
        assert_eq!(open_gaps(&worker, mode, &["kind", "position"]), gaps, "{mode}");
    }
}
