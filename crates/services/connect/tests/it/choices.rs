//! Tests that a sink stops before a record for which the user must give a setting.

use serde_json::{Value, json};

use crate::connectors::with;
use crate::support::{Worker, broker, eventually, merged, options, produce};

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
