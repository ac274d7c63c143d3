//! Tests previewing and resending dead-letter records through the console. `headwater-redrive`
//! tests the dead-letter header formats and the delivery guarantees.

use headwater_client::Record;
use headwater_test_broker::TestBroker;
use serde_json::{Value, json};

use crate::support::World;

pub fn letter(topic: &str, source: &str, value: impl Into<Vec<u8>>) -> Record {
    Record::new(topic, value)
        .with_header("__streams.errors.topic", source)
        .with_header("__streams.errors.exception", "E")
}

/// Sends a console request with a streamed JSON Lines response, and returns the last line.
#[track_caller]
pub fn outcome(world: &World, line: &str, request: Value) -> Value {
    let reply = world.send(line, request);
    reply.ok();
    serde_json::from_str(reply.text().lines().last().unwrap()).unwrap()
}

#[test]
fn a_redrive_filters_and_edits_avro_and_sends_only_what_the_preview_counted() {
    let world = World::new(TestBroker::builder().topic("t", 1).topic("dlq", 1), &[]);
    let schema = r#"{"type":"record","name":"R","fields":[{"name":"n","type":"int"},{"name":"s","type":"string"}]}"#;
    world.send("POST /registry/subjects/t-value/versions", json!({"schema": schema})).ok();
    let avro = |n: u8| letter("dlq", "t", [0, 0, 0, 0, 1, 2 * n, 2, b'x']);
    world.produce([avro(1), avro(2), letter("dlq", "_schemas", r#"{"n":3}"#)]);

    let mut request = json!({"filter": "value.n > 1", "edits": ["value.s=fixed"]});
    let preview =
        outcome(&world, "POST /topics/dlq/dead-letters", request.clone())["report"].take();
    assert_eq!(
        (&preview["selected"], &preview["filtered_out"]),
        (&json!(1), &json!(1)),
        "{preview}"
    );
    assert_eq!(preview["skipped"][0]["reason"], "protected_topic");
    assert_eq!(preview["edit_example"], json!([r#"{"n":2,"s":"x"}"#, r#"{"n":2,"s":"fixed"}"#]));
    let unfit = outcome(
        &world,
        "POST /topics/dlq/dead-letters",
        json!({"source": "t", "edits": ["value.n=text"]}),
    );
    assert_eq!(unfit["report"]["skipped"][0]["reason"], "cannot_edit");

    world.produce([avro(4)]);
    request["end_offsets"] = preview["end_offsets"].clone();
    assert_eq!(outcome(&world, "POST /topics/dlq/redrive", request.clone())["report"]["sent"], 1);
    assert_eq!(outcome(&world, "POST /topics/dlq/redrive", request)["report"]["sent"], 0);
    let value = world.get("/topics/t/records/0/0").ok()["value"].take();
    assert_eq!(
        (&value["format"], &value["text"]),
        (&json!("avro"), &json!(r#"{"n":2,"s":"fixed"}"#))
    );

    world
        .send("POST /topics/dlq/dead-letters", json!({"filter": "value.n >"}))
        .error(400, "incomplete");
    world
        .send("POST /topics/dlq/dead-letters", json!({"edits": ["n=1"]}))
        .error(400, "is not a path");
    world.send("POST /topics/absent/redrive", json!({})).error(404, "no topic");
    assert_eq!(
        outcome(&world, "POST /topics/dlq/redrive", json!({"to": "_schemas"}))["error"]["kind"],
        "invalid"
    );
}
