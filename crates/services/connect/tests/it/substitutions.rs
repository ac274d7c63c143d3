//! Tests that a sink's converter does not replace a null without a sign.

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
fn a_null_that_a_sinks_converter_replaces_is_counted_and_is_a_gap() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let events = [
        event(Value::Null, json!({"tier": null})),
        event(Value::Null, json!({"tier": null})).replace(':', " : "),
        event(Value::Null, json!({"tier": 3})),
        event(Value::Null, json!({})),
        event(json!({"tier": null}), json!({"tier": 3})),
    ];
    produce(&broker, "t", &Vec::from_iter(events.iter().map(String::as_str)));

    let converter = json!({"value.converter": "JsonConverter"});
    let chosen = json!({"value.converter.replace.null.with.default": true});
    worker.put_sink("unaware", "t", converter.clone());
    worker.put_sink("aware", "t", merged(converter, chosen));
    for name in ["unaware", "aware"] {
        eventually(|| worker.first_offset(name), json!({"kafka_offset": 5}));
        assert!(with(name, |system| system.stored[0].contains("tier=3")), "{name}");
    }

    assert_eq!(worker.tasks("unaware", "gauges"), json!([{"nulls_replaced_by_converter": 2}]));
    let warnings = worker.tasks("unaware", "warnings").to_string();
    assert!(warnings.contains("such as tier") && warnings.contains("with.default=false"));
    let gaps = |name| open_gaps(&worker, name, &["subject", "kind"]);
    assert_eq!(gaps("unaware"), json!([["t", "replaced-nulls"]]));
    assert_eq!((gaps("aware"), worker.tasks("aware", "gauges")), (json!([]), json!([null])));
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
