//! Tests that the console loses no data: searches find every matching record, editing a record
//! changes only the edited fields, and importing a download restores its records.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::Record;
use headwater_test_broker::TestBroker;
use headwater_testkit::{Random, seeds};
use serde_json::{Value, json};

use crate::support::{World, now_ms};

fn register(world: &World, subject: &str, kind: &str, schema: &str) -> Value {
    world
        .send(
            &format!("POST /registry/subjects/{subject}/versions"),
            json!({"schemaType": kind, "schema": schema}),
        )
        .ok()["id"]
        .take()
}

/// Generates random records with Avro string keys, random partitions, out-of-order timestamps and
/// some tombstones.
fn random_records(random: &mut Random, base: i64) -> Vec<Record> {
    let record = |number: usize| Record {
        topic: "t".to_owned(),
        partition: Some(random.below(4) as i32),
        timestamp: Some(base + random.below(100) as i64),
        key: Some(vec![0, 0, 0, 0, 1, 2, *random.pick(b"abc")]),
        value: (!random.one_in(4)).then(|| number.to_string().into_bytes()),
        headers: Vec::new(),
    };
    (0..60).map(record).collect()
}

#[test]
fn each_search_equals_a_full_scan() {
    let world = World::new(TestBroker::builder().topic("t", 4), &[]);
    register(&world, "t-key", "AVRO", r#""string""#);
    let base = now_ms() - 1_000;
    let records = random_records(&mut Random::new(0), base);
    world.produce(records.clone());

    for seed in seeds(30) {
        let mut random = Random::new(seed);
        let from = base + random.below(80) as i64;
        let to = from + random.below(60) as i64;
        let key = random.one_in(2).then(|| *random.pick(b"abc"));
        let (start, direction, latest) = *random.pick(&[
            ("oldest", "forward", false),
            ("newest", "backward", false),
            ("newest", "backward", true),
        ]);

        let mut expected = Vec::new();
        for partition in 0..4 {
            let log: Vec<_> = records.iter().filter(|it| it.partition == Some(partition)).collect();
            for (offset, record) in log.iter().enumerate() {
                let is_replaced = log[offset + 1..]
                    .iter()
                    .any(|it| it.key == record.key && it.timestamp < Some(to));
                let is_match = (from..to).contains(&record.timestamp.unwrap())
                    && key.is_none_or(|key| record.key.as_ref().unwrap().ends_with(&[key]))
                    && !(latest && (is_replaced || record.value.is_none()));
                expected.extend(is_match.then_some((i64::from(partition), offset as i64)));
            }
        }

        let filter = key.map(|key| format!("key:{}", char::from(key))).unwrap_or_default();
        let query = format!(
            "direction={direction}&latest={latest}&from={from}&to={to}&filter={filter}&limit=7"
        );
        let mut found = world.scan_all("t", start, &query).positions();
        found.sort_unstable();
        assert_eq!(found, expected, "seed {seed}: {query}");
    }
}

#[test]
fn an_imported_download_is_the_same_topic_and_a_copy_keeps_its_partition() {
    let world =
        World::new(TestBroker::builder().topic("t", 4).topic("same", 4).topic("small", 1), &[]);
    register(&world, "t-key", "AVRO", r#""string""#);
    world.produce(random_records(&mut Random::new(1), now_ms() - 1_000));
    let download =
        |topic: &str| world.get(&format!("/topics/{topic}/download?format=jsonl")).text();
    let import = |topic: &str| {
        world.raw(&format!("POST /api/topics/{topic}/import"), "", download("t").as_bytes()).ok()
    };
    assert_eq!(import("same")["written"], 60);

    // The copy has its own subject, on which the label of its schema depends.
    let (original, copy) = (download("t"), download("same"));
    let label = |file: &str| {
        let (_, rest) = file.split_once(r#""label":""#).unwrap();
        rest.split('"').next().unwrap().to_owned()
    };
    assert_eq!(
        copy,
        original.replace("t-key", "same-key").replace(&label(&original), &label(&copy))
    );

    assert_eq!(
        import("small")["warnings"],
        json!(["This topic has no partition 3, so the keys choose the partitions."])
    );
    for partition in 0..4 {
        let request =
            json!({"source_topic": "t", "records": [{"partition": partition, "offset": "0"}]});
        assert_eq!(world.send("POST /topics/t/copy", request).ok()["last"]["partition"], partition);
    }
}

#[test]
fn csv_is_imported_and_shown_with_the_schema_of_the_topics_context() {
    let world = World::new(TestBroker::builder().topic("t", 1).topic("dlq", 1), &[]);
    let schema = |field: &str| {
        format!(r#"{{"type":"record","name":"R","fields":[{{"name":"{field}","type":"int"}}]}}"#)
    };
    assert_eq!(
        register(&world, "stock-value", "AVRO", &schema("count")),
        register(&world, ":.eu:t-value", "AVRO", &schema("cents"))
    );
    assert_eq!(world.get("/schemas/1").ok()["example"], r#"{"count":0}"#);
    assert_eq!(
        world.get("/topics/t/schemas").ok()["value"]["outline"]["example"],
        r#"{"cents":0}"#
    );
    world.raw("POST /api/topics/t/import?schema_id=1", "", b"cents\n1\n").ok();
    world.produce([
        Record::new("dlq", [0, 0, 0, 0, 1, 2]).with_header("__connect.errors.topic", "t")
    ]);
    for topic in ["t", "dlq"] {
        let value = world.get(&format!("/topics/{topic}/records/0/0")).ok()["value"].take();
        assert_eq!(
            [&value["text"], &value["schema"]["subject"]],
            [r#"{"cents":1}"#, ":.eu:t-value"]
        );
    }
}

#[test]
fn an_edit_in_the_form_or_in_a_redrive_changes_only_its_field() {
    let world = World::new(TestBroker::builder().topic("t", 1).topic("dlq", 1), &[]);

    let event = |name| {
        json!({
            "type": "record",
            "name": name,
            "fields": [{"name": "cents", "type": "int"}]
        })
    };
    let fields = json!([
        {"name": "memo", "type": "string"},
        {"name": "event", "type": [event("Credit"), event("Debit")]}
    ]);
    register(
        &world,
        "entry",
        "AVRO",
        &json!({"type": "record", "name": "Entry", "fields": fields}).to_string(),
    );
    register(
        &world,
        "order",
        "PROTOBUF",
        "syntax = 'proto3'; message Placed { string memo = 1; } message Refunded { string memo = \
         1; }",
    );

    // Test values: a `Debit` record, a Protobuf `Refunded` with an unknown field, and a MessagePack
    // map with an integer key and a binary value.
    let values = |memo: u8| {
        [
            vec![0, 0, 0, 0, 1, 2, memo, 2, 14],
            vec![0, 0, 0, 0, 2, 2, 2, 0x0a, 1, memo, 0x48, 7],
            vec![0x82, 9, 0xa1, memo, 1, 0xc4, 1, 7],
        ]
    };
    world.produce(
        values(b'X')
            .map(|value| Record::new("dlq", value).with_header("__connect.errors.topic", "t")),
    );

    let value_at = |topic: &str, offset: usize| {
        world.get(&format!("/topics/{topic}/records/0/{offset}")).ok()["value"].take()
    };
    for (offset, kind) in ["schema", "schema", "msgpack"].into_iter().enumerate() {
        let shown = value_at("dlq", offset);
        let text = shown["text"].as_str().unwrap().replace('X', "Y");
        let input = json!({
            "type": kind,
            "id": shown["schema"]["id"],
            "text": text,
            "original": shown["base64"]
        });
        world.send("POST /topics/t/records", json!({"key": {"type": "null"}, "value": input})).ok();
    }

    world.send("POST /topics/dlq/redrive", json!({"edits": ["value.memo=Y"]})).ok();
    for (offset, expected) in values(b'Y').iter().cycle().take(5).enumerate() {
        assert_eq!(
            value_at("t", offset)["base64"],
            BASE64_STANDARD.encode(expected),
            "offset {offset}"
        );
    }
}

#[test]
fn an_imported_file_may_have_any_number_of_open_brackets() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let import = |query: &str, file: &str| {
        world.raw(&format!("POST /api/topics/t/import{query}"), "", file.as_bytes())
    };
    for file in [format!("n,range\n{}", "1,[0..5)\n".repeat(200)), "if (a) {\n".repeat(200)] {
        assert_eq!(import("", &file).ok()["records"], 200);
    }
    let deep = format!(r#"{{"a":{}{}}}"#, "[".repeat(100_000), "]".repeat(100_000));
    assert_eq!(import("?key_field=a", &deep).ok()["records"], 1);
    register(&world, "t-value", "JSON", "{}");
    assert!(import("?schema_id=1", &deep).text().contains("its JSON has more than"));
    assert!(
        world
            .raw("POST /api/topics/t/records", "", deep.as_bytes())
            .text()
            .contains("nested more than 100")
    );
}

#[test]
fn msgpack_input_with_a_duplicate_member_is_refused() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let value = json!({"type": "msgpack", "text": r#"{"a": [{"n": 1, "n": 2}]}"#});
    let response =
        world.send("POST /topics/t/records", json!({"key": {"type": "null"}, "value": value}));
    assert!(response.text().contains("'n' occurs twice, as 1 and as 2"));
}
