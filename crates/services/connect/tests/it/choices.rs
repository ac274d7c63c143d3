//! Tests that a sink stops before a record for which the user must give a setting.

use headwater_client::Record;
use headwater_client::shared::SharedProducer;
use serde_json::{Value, json};

use crate::connectors::with;
use crate::support::{Worker, block_on, broker, eventually, merged, options, produce};

fn event(operation: &str) -> String {
    let columns = json!([{"field": "id", "type": "int32"}]);
    let row =
        |field| json!({"field": field, "type": "struct", "optional": true, "fields": columns});
    let fields = [row("before"), row("after"), json!({"field": "op", "type": "string"})];
    let schema = json!({"type": "struct", "name": "shop.Envelope", "fields": fields});
    json!({"schema": schema, "payload": {"after": {"id": 1}, "op": operation}}).to_string()
}

fn unwrapped_event(operation: &str) -> String {
    let schema = json!({"type": "struct", "fields": [{"field": "__op", "type": "string"}]});
    json!({"schema": schema, "payload": {"__op": operation}}).to_string()
}

#[test]
fn a_sink_commits_the_records_before_an_update_and_continues_there_once_its_setting_is_given() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    for (topic, encode) in [("events", event as fn(&str) -> String), ("rows", unwrapped_event)] {
        let values = ["c", "c", "u", "c"].map(encode);
        produce(&broker, topic, &values.each_ref().map(String::as_str));
    }

    let unwrapping = json!({"transforms": "row", "transforms.row.type": "ExtractNewRecordState"});
    let cases: [(&str, &str, Value); 4] = [
        ("undecided", "events", json!({})),
        ("undecided-tolerant", "events", json!({"errors.tolerance": "all"})),
        ("undecided-unwrapping", "events", unwrapping),
        ("undecided-rows", "rows", json!({})),
    ];
    for (name, topic, settings) in cases {
        let stored = || with(name, |system| system.stored.len());
        let settings = merged(settings, json!({"value.converter": "JsonConverter"}));
        worker.put_sink(name, topic, settings.clone());

        eventually(|| worker.tasks(name, "state"), json!(["FAILED"]));
        let trace = worker.tasks(name, "trace").to_string();
        let expected = format!(
            "The record at offset 2 of {topic}-0 is an update, and updates is not set. Set \
             updates=replace to replace the item, or updates=add to add one."
        );
        assert!(trace.contains(&expected), "{trace}");
        assert_eq!((stored(), worker.first_offset(name)), (2, json!({"kafka_offset": 2})));

        worker.put_sink(name, topic, merged(settings, json!({"updates": "add"})));
        eventually(|| worker.first_offset(name), json!({"kafka_offset": 4}));
        assert_eq!(stored(), 4);
    }
}

#[test]
fn a_sink_stops_before_a_record_that_its_converters_would_change() {
    const ROUNDS: &str = "headwater.round.numbers";
    const REPLACES: &str = "headwater.replace.invalid.bytes";
    const BINARY: &[u8] = b"\0\0\0\xff";

    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    let text = json!({
        "key.converter": "StringConverter", "value.converter": "StringConverter", "errors.tolerance": "all"
    });
    let with_text = |more| merged(text.clone(), more);
    let plain_json = with_text(
        json!({"value.converter": "JsonConverter", "value.converter.schemas.enable": "false"}),
    );
    let whole = with_text(json!({"whole": "true"}));

    for (name, settings, record, choice) in [
        (
            "decimal",
            &plain_json,
            Record::new("decimal", r#"{"a":1234567890.123456789}"#),
            Some(ROUNDS),
        ),
        ("integer", &plain_json, Record::new("integer", "[18446744073709551617]"), Some(ROUNDS)),
        (
            "float",
            &plain_json,
            Record::new("float", r#"[0.30000000000000004,"18446744073709551617"]"#),
            None,
        ),
        ("value", &text, Record::new("value", BINARY), Some(REPLACES)),
        ("character", &text, Record::new("character", "\u{fffd}"), None),
        ("key", &whole, Record::new("key", "1").with_key(BINARY), Some(REPLACES)),
        ("header", &whole, Record::new("header", "1").with_header("h", BINARY), Some(REPLACES)),
        (
            "unused",
            &text,
            Record::new("unused", "1").with_key(BINARY).with_header("h", BINARY),
            None,
        ),
    ] {
        produce(&broker, name, &["1"]);
        block_on(producer.send(record.with_partition(0))).unwrap();
        worker.put_sink(name, name, settings.clone());

        if let Some(choice) = choice {
            eventually(|| worker.tasks(name, "state"), json!(["FAILED"]));
            assert!(
                worker.tasks(name, "trace").to_string().contains(&format!("{choice}=true")),
                "{name}"
            );
            assert_eq!(worker.first_offset(name), json!({"kafka_offset": 1}), "{name}");
            worker.put_sink(name, name, merged(settings.clone(), json!({choice: "true"})));
        }
        eventually(|| worker.first_offset(name), json!({"kafka_offset": 2}));
    }

    let texts = ["007", "1.10", "1234e567", " 5", "null", "12"];
    let record = Record::new("texts", "1").with_partition(0);
    block_on(producer.send(texts.iter().fold(record, |it, text| it.with_header("h", *text))))
        .unwrap();
    worker.put_sink("texts", "texts", whole);
    eventually(|| with("texts", |system| json!(system.stored)), json!(texts));
}
