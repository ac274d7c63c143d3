//! Compares this registry with the REST responses and `_schemas` records in `testdata/`, which were
//! recorded from Confluent Schema Registry.

use headwater_client::shared::LogEntry;
use headwater_test_broker::TestBroker;
use serde_json::{Value, json};

use crate::support::{Instance, options, topic};

fn lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn exchanges() -> Vec<Value> {
    lines(include_str!("../../testdata/rest.jsonl"))
}

fn recorded_topic() -> Vec<(String, Option<String>)> {
    let pair = |line: &Value| {
        (line["key"].as_str().unwrap().to_owned(), line["value"].as_str().map(str::to_owned))
    };
    lines(include_str!("../../testdata/schemas-topic.jsonl")).iter().map(pair).collect()
}

/// Normalizes a JSON response for comparison with a recorded one, by removing message texts and
/// timestamp values.
fn comparable(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(comparable).collect(),
        Value::Object(members) => {
            let kept = members.iter().filter(|(name, _)| *name != "message").map(
                |(name, value)| match name.as_str() {
                    "ts" => (name.clone(), json!(value.is_i64())),
                    "messages" => (name.clone(), json!(value != &json!([]))),
                    _ => (name.clone(), comparable(value)),
                },
            );
            Value::Object(kept.collect())
        }
        other => other.clone(),
    }
}

fn replay(registry: &Instance, exchange: &Value) -> crate::support::Reply {
    let mut headers = json!({"Content-Type": "application/vnd.schemaregistry.v1+json"});
    headers
        .as_object_mut()
        .unwrap()
        .extend(exchange["headers"].as_object().cloned().unwrap_or_default());
    let headers = headers.as_object().unwrap().iter().filter(|(_, value)| *value != "");
    let headers: Vec<String> =
        headers.map(|(name, value)| format!("{name}: {}", value.as_str().unwrap())).collect();
    let body = exchange.get("body").map_or_else(
        || exchange["raw_body"].as_str().unwrap_or_default().to_owned(),
        Value::to_string,
    );
    registry.raw(
        exchange["method"].as_str().unwrap(),
        &format!("/registry{}", exchange["path"].as_str().unwrap()),
        &headers,
        &body,
    )
}

/// Whether the recorded request with this path is excluded from the comparison, because Headwater's
/// response differs from Confluent's on purpose.
fn is_excepted(path: &str) -> bool {
    // Exclude two subjects, which have their own tests. One has a control character, for which
    // Confluent returns Jetty's HTML error page. The other, `rs`, has rule sets, which Confluent's
    // community edition silently drops.
    path.starts_with("/subjects/a%01b/") || path.starts_with("/subjects/rs/")
}

#[test]
fn responses_and_records_equal_the_recordings() {
    let broker = TestBroker::start().unwrap();
    let registry = Instance::open(&options(broker.bootstrap_servers()));

    for (line, exchange) in exchanges().iter().enumerate() {
        let path = exchange["path"].as_str().unwrap();
        if is_excepted(path) {
            continue;
        }

        let reply = replay(&registry, exchange);
        let context = format!("line {}: {exchange}\n{reply:?}", line + 1);
        let (mut found, mut expected) = (comparable(&reply.body), comparable(&exchange["answer"]));
        if path == "/schemas/ids/1" && reply.status == 200 {
            // Do not compare `subject`: for a schema id with several subjects, Confluent's choice
            // depends on hash map order.
            (found["subject"], expected["subject"]) = (Value::Null, Value::Null);
        }
        if let Some(text) = expected.as_str() {
            expected = serde_json::from_str(text).unwrap_or(expected);
        }

        assert_eq!(
            (json!(reply.status), found),
            (exchange["status"].clone(), expected),
            "{context}"
        );
        assert!(
            exchange["content_type"].as_str().is_none_or(|recorded| recorded == reply.content_type),
            "{context}"
        );
        for reason in exchange["reasons"].as_array().into_iter().flatten() {
            let (kind, path) = reason.as_str().unwrap().split_once(' ').unwrap();
            let text = reply.body.to_string();
            assert!(
                text.contains(&format!("errorType:'{kind}'"))
                    && text.contains(&format!("path '{path}'")),
                "{context}"
            );
        }
    }

    // Exclude `_schemas` records that differ from Confluent's on purpose: our leader writes one
    // NOOP instead of two, and preserves the highest schema id when its last version is deleted.
    let is_compared = |(key, _): &(String, _)| {
        !["NOOP", "__headwater.max.id", "\"rs\""].iter().any(|word| key.contains(word))
    };
    let written: Vec<_> =
        topic(broker.bootstrap_servers(), Vec::new()).into_iter().filter(is_compared).collect();
    assert_eq!(written, recorded_topic().into_iter().filter(is_compared).collect::<Vec<_>>());
}

#[test]
fn confluents_topic_is_taken_over() {
    let broker = TestBroker::start().unwrap();
    let entry = |(key, value): (String, Option<String>)| {
        value.map_or(LogEntry::delete(key.clone()), |value| LogEntry::put(key, value))
    };
    let mut entries: Vec<LogEntry> = recorded_topic().into_iter().map(entry).collect();
    entries.extend([
        LogEntry::put("not JSON", "{}"),
        LogEntry::put(r#"{"keytype":"KEK","name":"k","magic":0}"#, "{}"),
        LogEntry::put(
            r#"{"keytype":"ASSOC","resourceName":"orders","magic":0}"#,
            r#"{"subject":"s","guid":"g","resourceName":"orders","resourceNamespace":"lkc","resourceType":"topic","associationType":"value"}"#,
        ),
    ]);
    topic(broker.bootstrap_servers(), entries);

    let registry = Instance::open(&options(broker.bootstrap_servers()));
    for path in [
        "/subjects/i/versions",
        "/schemas/ids/16?format=serialized",
        "/subjects/nick/versions",
        "/contexts/.c/subjects",
    ] {
        let exchange = exchanges()
            .into_iter()
            .rfind(|exchange| exchange["path"] == path && exchange["method"] == "GET")
            .unwrap();
        assert_eq!(comparable(&registry.get(path).ok()), comparable(&exchange["answer"]), "{path}");
    }

    assert_eq!(
        registry
            .get("/associations/resources/-/orders?resourceType=topic&associationType=value")
            .ok()[0]["subject"],
        "s"
    );
    assert_eq!(
        registry.get("/associations/resources/-/orders?associationType=key").ok(),
        json!([])
    );
    assert_eq!(registry.register("new", "unseen").ok()["id"], 505);
}

#[test]
fn rule_sets_are_stored_and_bad_input_is_refused() {
    let broker = TestBroker::start().unwrap();
    let registry = Instance::open(&options(broker.bootstrap_servers()));
    let recorded = |prefix: &str| {
        exchanges().into_iter().find(|it| it["path"].as_str().unwrap().starts_with(prefix)).unwrap()
    };
    replay(&registry, &recorded("/subjects/rs/")).ok();
    let rule = json!({
        "name": "r",
        "kind": "CONDITION",
        "mode": "WRITE",
        "type": "CEL",
        "expr": "message.a > 0",
        "disabled": false
    });
    assert_eq!(
        registry.get("/schemas?ruleType=CEL").ok()[0]["ruleSet"],
        json!({"domainRules": [rule]})
    );
    assert_eq!(replay(&registry, &recorded("/subjects/a%01b/")).body["error_code"], 42208);

    let register = |schema: String| {
        registry.send(&[], "POST /subjects/big/versions", &json!({"schema": schema})).body["error_code"]
            .clone()
    };
    assert_eq!(
        register(format!(
            "{}\"int\"{}",
            r#"{"type":"array","items":"#.repeat(5000),
            "}".repeat(5000)
        )),
        42201
    );
    assert_eq!(
        register(format!(
            r#"{{"type":"fixed","name":"F","size":1,"doc":"{}"}}"#,
            "\\\"".repeat(300_000)
        )),
        42209
    );
    assert_eq!(registry.get("/subjects").ok(), json!(["rs"]));
}
