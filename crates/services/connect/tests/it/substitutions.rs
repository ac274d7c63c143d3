//! Tests that a sink's converter keeps a null, and does not skip a change event without a sign.

use serde_json::{Value, json};

use crate::connectors::with;
use crate::gaps::open_gaps;
use crate::support::{Worker, broker, eventually, merged, options, produce};

/// A change event of a table whose column `tier` has the default 3.
fn event(before: Value, after: Value) -> String {
    let columns = json!([{"field": "tier", "type": "int32", "optional": true, "default": 3}]);
    let row =
        |field| json!({"field": field, "type": "struct", "optional": true, "fields": columns});
    let fields = [row("before"), row("after")];
    let schema = json!({"type": "struct", "name": "shop.Envelope", "fields": fields});
    let payload = Value::from_iter([("before", before), ("after", after)]);
    json!({"schema": schema, "payload": payload}).to_string()
}

#[test]
fn a_sink_gets_a_null_unless_its_converter_is_set_to_replace_it() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "t", &[&event(Value::Null, json!({"tier": null}))]);

    let converter = json!({"value.converter": "JsonConverter"});
    let chosen = json!({"value.converter.replace.null.with.default": true});
    worker.put_sink("unaware", "t", converter.clone());
    worker.put_sink("aware", "t", merged(converter, chosen));
    for (name, is_replaced) in [("unaware", false), ("aware", true)] {
        eventually(|| worker.first_offset(name), json!({"kafka_offset": 1}));
        assert_eq!(with(name, |system| system.stored[0].contains("tier=3")), is_replaced);
        assert_eq!(open_gaps(&worker, name, &["kind"]), json!([]));
    }
}

#[test]
fn a_skipped_change_event_is_a_gap_without_debeziums_headers() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(
        &broker,
        "t",
        &[&event(Value::Null, json!({"tier": 1})), &event(Value::Null, json!({"tier": "gold"}))],
    );

    worker.put_sink(
        "headless",
        "t",
        json!({"value.converter": "JsonConverter", "errors.tolerance": "all"}),
    );
    eventually(|| open_gaps(&worker, "headless", &["kind"]), json!([["skipped-events"]]));
}
