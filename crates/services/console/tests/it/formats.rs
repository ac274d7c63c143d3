//! Tests of the console's record format detection, and of producing, downloading and importing
//! records.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::Record;
use headwater_test_broker::TestBroker;
use serde_json::{Value, json};

use crate::support::{World, encoded};

fn input(kind: &str, text: &str) -> Value {
    json!({"type": kind, "text": text})
}

/// Produces a record through the console's API, and returns it as read back through that API.
fn round_trip(world: &World, key: Value, value: Value) -> Value {
    let produced = world.send("POST /topics/t/records", json!({"key": key, "value": value})).ok();
    world.get(&format!("/topics/t/records/0/{}", produced["offset"].as_str().unwrap())).ok()
}

#[test]
fn formats_are_detected_for_each_record() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let big = r#"{"id":18446744073709551615}"#;
    for (kind, typed, format, text) in [
        ("json", big, "json", big),
        ("msgpack", big, "msgpack", big),
        ("text", "{not JSON", "text", "{not JSON"),
        ("text", "שלום <script>", "text", "שלום <script>"),
        ("text", "", "empty", ""),
        ("null", "", "null", ""),
        ("hex", "91 01 ff", "hex", "9101ff"),
    ] {
        let record = round_trip(&world, input(kind, typed), input(kind, typed));
        for part in ["key", "value"] {
            assert_eq!(
                (&record[part]["format"], &record[part]["text"]),
                (&json!(format), &json!(text)),
                "{part} {typed}"
            );
        }
    }
    for (kind, text) in [("int32", "7"), ("int64", "70000"), ("int64", "-9007199254740993")] {
        let key = round_trip(&world, input(kind, text), input("null", ""))["key"].take();
        assert_eq!(
            (&key["format"], &key["text"], &key["error"]),
            (&json!("integer"), &json!(text), &Value::Null)
        );
    }
    let forced = world.get("/topics/t/records/0/2?value_format=json&key_format=hex").ok();
    assert!(
        forced["value"]["error"].as_str().unwrap().starts_with("This is not JSON")
            && forced["key"]["format"] == "hex"
    );
    let check = world
        .send(
            "POST /topics/t/check",
            json!({"key": input("int32", "x"), "value": input("json", "{}")}),
        )
        .ok();
    assert!(check["key_error"].is_string() && check["value_error"].is_null());

    let envelope =
        input("json", r#"{"schema":{"type":"struct","optional":false},"payload":{"id":7}}"#);
    round_trip(&world, envelope.clone(), envelope);
    let row = world.scan("t", "limit=1").of_type("row")[0].clone();
    assert_eq!(
        (&row["key"]["text"], &row["value"]["fields"][0]["path"]),
        (&json!(r#"{"id":7}"#), &json!(["payload", "id"]))
    );

    let wide: serde_json::Map<_, _> =
        (100..999).map(|n| (format!("f{n}"), json!("x".repeat(1_000)))).collect();
    let large =
        round_trip(&world, input("null", ""), input("json", &Value::Object(wide).to_string()));
    assert_eq!(large["value"]["text"].as_str().unwrap().len(), large["value"]["size"]);
    let page = world.scan("t", "limit=1&columns=f998");
    let value = &page.of_type("row")[0]["value"];
    assert!(value.to_string().len() < 2_048 && value["truncated"] == true);
    assert_eq!(value["fields"].as_array().unwrap().last().unwrap()["path"], json!(["f998"]));
}

#[test]
fn records_with_schemas_go_through_the_registry() {
    let mut world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let avro = r#"{"type":"record","name":"Flight","fields":[{"name":"delay_min","type":"int"}]}"#;
    let json_schema =
        r#"{"title":"Flight","type":"object","properties":{"delay_min":{"type":"integer"}}}"#;
    let protobuf = r#"syntax = "proto3"; message Flight { int32 delay_min = 1; }"#;
    for (id, kind, schema, format, prefix) in [
        (1, "AVRO", avro, "avro", 5),
        (2, "JSON", json_schema, "json_schema", 5),
        (3, "PROTOBUF", protobuf, "protobuf", 6),
    ] {
        let subject = if id == 1 { "t-value" } else { kind };
        let registered = world.send(
            &format!("POST /registry/subjects/{subject}/versions"),
            json!({"schemaType": kind, "schema": schema}),
        );
        assert_eq!(registered.ok()["id"], id);
        assert_eq!(world.get(&format!("/schemas/{id}")).ok()["example"], r#"{"delay_min":0}"#);
        let typed = |text: &str| json!({"type": "schema", "id": id, "text": text});
        let value =
            round_trip(&world, input("null", ""), typed(r#"{"delay_min": 41}"#))["value"].take();
        assert_eq!(
            (&value["format"], &value["text"], &value["prefix_bytes"]),
            (&json!(format), &json!(r#"{"delay_min":41}"#), &json!(prefix))
        );
        assert_eq!(
            value["schema"],
            json!({"id": id, "name": "Flight", "subject": subject, "version": 1})
        );
        let wrong = json!({"key": input("null", ""), "value": typed(r#"{"delay_min": "late"}"#)});
        world.send("POST /topics/t/records", wrong).error(400, "delay_min");
    }
    assert_eq!(
        world.get("/topics/t/schemas").ok()["value"]["outline"]["fields"][0]["field_type"],
        "int"
    );
    world.produce([Record::new("t", [0, 0, 0, 0, 1, 2, 3]), Record::new("t", [0, 0, 0, 0, 99, 2])]);
    let search =
        |world: &World| world.scan("t", &format!("filter={}", encoded("value.delay_min > 40")));
    assert_eq!(
        (search(&world).offsets(), &search(&world).end()["progress"]["undecodable"]),
        (vec![2, 1, 0], &json!(2))
    );
    let unfit = world.get("/topics/t/records/0/3").ok()["value"].take();
    assert!(
        unfit["text"] == "00000000010203"
            && unfit["error"].as_str().unwrap().starts_with("Schema 1: "),
        "{unfit}"
    );
    world.get("/registry/subjects/%2E%2e/config").error(400, "segment");

    // Start a second console for the same brokers, which uses the first one's schema registry as an
    // external registry.
    let registry = format!("{}/registry", world.url());
    let bootstrap = world.broker.bootstrap_servers().to_owned();
    let outside =
        World::with(TestBroker::builder(), &[("schema.registry.url", &registry)], |options| {
            options.names = vec!["console".to_owned()];
            options.client.insert("bootstrap.servers".to_owned(), bootstrap);
        });
    assert_eq!(
        (search(&outside).offsets(), &outside.get("/registry/subjects/t-value/versions").ok()),
        (vec![2, 1, 0], &json!([1]))
    );
    world.options.names = vec!["console".to_owned()];
    world.restart();
    world.get("/registry/subjects").error(501, "schema.registry.url");
    assert_eq!(search(&world).end()["progress"]["undecodable"], 5);
}

#[test]
fn a_download_and_a_copy_restore_every_byte() {
    let world = World::new(
        TestBroker::builder().topic("t", 1).topic("imported", 1).topic("copied", 1),
        &[],
    );
    let values: [&[u8]; 8] = [
        b"{\"a\": 1.10}",
        b"{\n \"a\": 1\n}",
        b" [1] ",
        b"null",
        b"\"quoted\"",
        b"",
        &[0xff, 0],
        &[0x91, 1],
    ];
    let record = |bytes: &[u8]| {
        Record::new("t", bytes).with_key(bytes).with_header("h", bytes).with_header("h", "again")
    };
    world.produce(values.map(record).into_iter().chain([Record {
        topic: "t".to_owned(),
        headers: vec![("h".to_owned(), None)],
        ..Record::default()
    }]));

    let download = world.get("/topics/t/download?format=jsonl&start=oldest");
    assert_eq!(download.header("content-disposition"), "attachment; filename=\"t.jsonl\"");
    assert!(
        download.text().lines().next().unwrap().contains(r#""value":{"a": 1.10},"#),
        "{}",
        download.text()
    );

    let imported = world
        .raw(
            "POST /api/topics/imported/import",
            "Content-Type: application/octet-stream\r\n",
            &download.body,
        )
        .ok();
    assert_eq!((&imported["format"], &imported["written"]), (&json!("download"), &json!(9)));

    let ids: Vec<_> =
        (0..9).map(|offset| json!({"partition": 0, "offset": offset.to_string()})).collect();
    world.send("POST /topics/copied/copy", json!({"source_topic": "t", "records": ids})).ok();

    for offset in 0..9 {
        let parts = |topic: &str| {
            let mut record = world.get(&format!("/topics/{topic}/records/0/{offset}")).ok();
            ["key", "value", "headers"].map(|part| record[part].take())
        };
        assert_eq!(
            parts("t")[1]["base64"],
            json!(values.get(offset).map(|bytes| BASE64_STANDARD.encode(bytes)))
        );
        assert_eq!((parts("imported"), parts("copied")), (parts("t"), parts("t")));
    }

    world.raw("POST /api/topics/copied/import", "", b"{\"a\":1}\n{").error(400, "Line 2");
    assert_eq!(world.get("/topics/copied").ok()["stats"]["records"], 9);
    world.raw("POST /api/topics/absent/import", "", b"a").error(404, "no topic absent");
}

#[test]
fn no_cell_of_a_csv_download_is_a_formula() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let texts = ["=1+1", "+1", "-1+1", "@SUM(A1)", " =1", "\t=1", "-1.5", "a\",=1\n=2"];
    world.produce(texts.map(|text| Record::new("t", text).with_key(text)));
    let file = world.get("/topics/t/download?format=csv&start=oldest").body;
    let rows: Vec<_> =
        csv::Reader::from_reader(&*file).into_records().map(Result::unwrap).collect();
    let expected = ["'=1+1", "'+1", "'-1+1", "'@SUM(A1)", "' =1", "'\t=1", "-1.5", "a\",=1\n=2"];
    assert_eq!(
        rows.iter().map(|row| (&row[3], &row[4])).collect::<Vec<_>>(),
        expected.map(|text| (text, text))
    );
}

#[test]
fn a_download_says_whether_records_remain() {
    let world = World::new(TestBroker::builder().topic("t", 1).topic("copy", 1), &[]);
    // Each record is larger than a chunk of the response.
    let texts = ["tea", "milk", "tea", "milk"].map(|word| word.repeat(20_000));
    world.produce(texts.map(|text| Record::new("t", text)));

    for (query, rows, is_truncated) in [
        ("limit=3", 3, true),
        ("limit=4", 4, false),
        ("limit=5", 4, false),
        ("limit=1&filter=tea", 1, true),
        ("limit=2&filter=tea", 2, false),
    ] {
        let get = |route: &str| world.get(&format!("/topics/t/{route}start=oldest&{query}"));
        assert_eq!(get("download-preview?").ok(), json!({"truncated": is_truncated}), "{query}");
        assert_eq!(get("download?format=csv&").text().lines().count(), 1 + rows, "{query}");

        let file = get("download?format=jsonl&").text();
        let marks =
            file.lines().map(|it| serde_json::from_str::<Value>(it).unwrap()["truncated"].take());
        let mut expected = vec![Value::Null; rows];
        expected[rows - 1] = json!(is_truncated.then_some(true));
        assert_eq!(Vec::from_iter(marks), expected, "{query}");

        let imported = world.raw("POST /api/topics/copy/import", "", file.as_bytes()).ok();
        assert_eq!(imported["written"], rows);
        assert_eq!(imported.to_string().contains("stopped at its limit"), is_truncated, "{query}");
    }
}
