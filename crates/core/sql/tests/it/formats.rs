//! Tests the binary formats by comparing them with the JSON mapping of `headwater_schema`, and by
//! reading corrupt records.

use std::error::Error;

use headwater_schema::{Frame, JsonOptions, RecordCodec, SchemaId};
use headwater_sql::{
    Field, Host, Planned, RecordReader, Type, Value, ValueErrorKind, WriteLimits, cast, read_json,
};
use headwater_testkit::{Random, seeds};
use headwater_topology::{Part, RawRecord, TestDriver};

use crate::scripts::Session;

const COLUMNS: &str = "o BOOLEAN, i INT, b BIGINT, d DOUBLE, m DECIMAL(6, 2), t STRING, y BYTES, \
                       dt DATE, tm TIME, ts TIMESTAMP";
const VALUES: &str = "TRUE, -7, 5000000000, 0.25, -12.5, 'a,é', TO_BYTES('hi', 'utf8'), \
                      '1969-12-31', '01:02:03.004', '2024-02-29T10:00:00.5'";
const ROW: &str = r#"true | -7 | 5000000000 | 0.25 | -12.50 | "a,é" | "aGk=" | "1969-12-31" | "01:02:03.004" | "2024-02-29T10:00:00.500""#;

/// Creates a session with the stream `s` and inserts one row, which has a column of every type that
/// `format` supports.
fn filled(format: &str) -> Session {
    let mut session = Session::new();
    let is_flat = format == "DELIMITED";
    let (columns, values, row) = match is_flat {
        true => ("", "", ""),
        false => (
            ", a ARRAY<ARRAY<INT>>, p MAP<STRING, STRUCT<f STRING>>",
            ", ARRAY[ARRAY[1, -2]], MAP('k' := STRUCT(f := 'x'))",
            r#" | [[1,-2]] | {"k":{"F":"x"}}"#,
        ),
    };
    let lines = session.run(&format!(
        "CREATE STREAM s ({COLUMNS}{columns}) WITH (KAFKA_TOPIC='s', VALUE_FORMAT='{format}', PARTITIONS=1);
         INSERT INTO s VALUES ({VALUES}{values}); SELECT * FROM s;"
    ));
    assert_eq!(lines[1..], [format!("{ROW}{row}")], "{format}: {lines:?}");
    session
}

fn value(session: &Session) -> &[u8] {
    session.world.topics["s"].records[0].value.as_deref().expect("a value")
}

fn codec(session: &Session, subject: &str) -> (SchemaId, RecordCodec) {
    let (id, schema) =
        session.world.registry.latest_schema(subject).expect("available").expect("registered");
    schema.validate().expect("a registry would accept it");
    (
        SchemaId::Id(id),
        schema
            .codec()
            .expect("a codec")
            .with_options(JsonOptions { protobuf_declared_names: true, ..JsonOptions::default() }),
    )
}

#[test]
fn another_decoder_reads_what_is_written_and_the_columns_come_back_from_the_registry() {
    let mut found = String::new();
    for format in ["AVRO", "PROTOBUF", "JSON_SR"] {
        let mut session = filled(format);
        let (codec, record) = codec(&session, "s-value")
            .1
            .open(&Frame::read(None, value(&session)).expect("a frame"))
            .expect("a record");
        codec.validate(record).expect("valid");
        codec.to_json(record, &mut found).expect("readable");
        found.push('\n');
        session.run(&format!(
            "CREATE STREAM inferred WITH (KAFKA_TOPIC='s', VALUE_FORMAT='{format}');"
        ));
        assert_eq!(
            session.run("SELECT * FROM inferred;"),
            session.run("SELECT * FROM s;"),
            "{format}"
        );
    }
    headwater_testkit::script::compare(
        &std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/decoded.jsonl"),
        &found,
    );
}

#[test]
fn what_another_encoder_writes_is_read() {
    let avro = r#"AVRO {"type":"record","name":"R","fields":[{"name":"at","type":{"type":"long","logicalType":"timestamp-micros"}},
        {"name":"either","type":["null","int","string"]},{"name":"next","type":["null","R"]},{"name":"tags","type":{"type":"map","values":"float"}},
        {"name":"kind","type":{"type":"enum","name":"K","symbols":["A","B"]}},
        {"name":"fare","type":{"type":"fixed","name":"F","size":4,"logicalType":"decimal","precision":6,"scale":2}}]}"#;
    let protobuf = "PROTOBUF syntax = 'proto3'; message R { sint32 s = 1; fixed32 f = 2; repeated sint64 list = 3; map<int32, string> names = 4;
        oneof pay { string card = 5; bool cash = 6; } R next = 7; enum K { A = 0; B = 1; } K kind = 8; }";

    let cases = [
        (
            avro,
            r#"{"at":"1970-01-01T00:00:01.002003Z","either":"x","tags":{"a":0.5},"kind":"B","fare":-1.25,
                "next":{"at":"1970-01-01T00:00:00Z","either":1,"next":null,"tags":{"b":1},"kind":"A","fare":0}}"#,
            r#""1970-01-01T00:00:01.002003" | {"INT":null,"STRING":"x"} | {"a":0.5} | "B" | -1.25"#,
        ),
        (
            protobuf,
            r#"{"s":-3,"f":4294967295,"list":[-1,2],"names":{"7":"x"},"cash":false,"next":{"s":1},"kind":"B"}"#,
            r#"-3 | 4294967295 | [-1,2] | {"7":"x"} | null | false | "B""#,
        ),
    ];

    for (schema, json, row) in cases {
        let mut session = Session::new();
        session.run(&format!("schema t-value {}", schema.replace('\n', " ")));
        let (id, codec) = codec(&session, "t-value");
        let mut framed = codec.prefix(id);
        codec.from_json(json, &mut framed).expect("it fits");

        // Produce the record twice: with its schema id in a header, and with the id as a prefix of
        // the value.
        let (prefix, bare) = framed.split_at(codec.prefix(id).len());
        let headers = vec![("__value_schema_id".to_owned(), Some(prefix.to_vec()))];
        for (value, headers) in [(bare.to_vec(), headers), (framed, Vec::new())] {
            session
                .world
                .produce("t", RawRecord { key: None, value: Some(value), timestamp: 0, headers })
                .expect("no query");
        }
        assert_eq!(session.run("SELECT * FROM t;")[1..], [row, row]);
    }
}

#[test]
fn damaged_records_are_read_or_refused() {
    for format in ["AVRO", "PROTOBUF", "PROTOBUF_NOSR", "JSON", "JSON_SR", "DELIMITED"] {
        let session = filled(format);
        let reader = RecordReader::new(
            session.world.catalog.collection("S").expect("created"),
            &session.world.host,
        )
        .expect("a reader");
        let mut refused = 0;
        for seed in seeds(1_000) {
            let random = &mut Random::new(seed);
            let mut bytes = value(&session).to_vec();
            for _ in 0..=random.below(3) {
                let at = random.below(bytes.len());
                match random.below(3) {
                    0 => bytes[at] = random.next_u64() as u8,
                    1 => drop(bytes.splice(at..at, vec![0xff; random.below(10)])),
                    _ => bytes.truncate(at + 1),
                }
            }
            let read = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                reader.read(Part::Value, &bytes)
            }));
            refused +=
                usize::from(read.unwrap_or_else(|_| panic!("{format}, seed {seed}")).is_err());
        }
        assert!(refused > 0, "{format}");
    }
}

#[test]
fn protobuf_groups_are_read_and_written() {
    // Test a Protobuf group, and the nested message that a schema registry stores for that group's
    // descriptor.
    for (declaration, written) in [
        ("repeated group Line = 1 { optional int32 n = 2; }", [0x0b, 0x10, 8, 0x0c]),
        ("repeated Line line = 1; message Line { optional int32 n = 2; }", [0x0a, 2, 0x10, 8]),
    ] {
        let mut session = Session::new();
        session.run(&format!("schema s-value PROTOBUF message R {{ {declaration} }}"));
        session
            .run("CREATE STREAM s WITH (KAFKA_TOPIC='s', VALUE_FORMAT='PROTOBUF', PARTITIONS=1);");
        session.run("INSERT INTO s VALUES (ARRAY[STRUCT(n := 8)]);");
        assert_eq!(value(&session)[6..], written);
        // A record with two `Line` groups and an unknown group between them.
        let value = Some(vec![0, 0, 0, 0, 1, 0, 0x0b, 0x10, 7, 0x0c, 0x4b, 0x4c, 0x0b, 0x0c]);
        session
            .world
            .produce("s", RawRecord { key: None, value, timestamp: 0, headers: Vec::new() })
            .expect("no query");
        assert_eq!(
            session.run("SELECT * FROM s;")[1..],
            [r#"[{"N":8}]"#, r#"[{"N":7},{"N":null}]"#]
        );
    }
}

#[test]
fn value_errors_have_a_kind_and_keep_their_source() {
    let truncated = read_json("[1,", &Type::array(Type::Integer)).expect_err("an invalid value");
    assert_eq!(truncated.kind(), ValueErrorKind::Malformed);
    assert!(truncated.source().is_some_and(|source| source.is::<serde_json::Error>()));
    assert_eq!(
        read_json("true", &Type::Integer).expect_err("an invalid value").kind(),
        ValueErrorKind::Mismatch
    );
    let overflow = cast(&Value::Integer(100), &Type::Integer, &Type::decimal(2, 0))
        .expect_err("an invalid value");
    assert_eq!(overflow.kind(), ValueErrorKind::OutOfRange);
    assert_eq!(overflow.to_string(), "100 does not fit into DECIMAL(2, 0).");
}

/// Creates a session whose topic `t` has one record with this schema and payload.
fn with_record(schema: &str, payload: &[u8]) -> Session {
    let mut session = Session::new();
    session.run(&format!("schema t-value {}", schema.replace('\n', " ")));
    let (id, codec) = codec(&session, "t-value");
    let value = Some([&codec.prefix(id)[..], payload].concat());
    session
        .world
        .produce("t", RawRecord { key: None, value, timestamp: 0, headers: Vec::new() })
        .expect("no query");
    session
}

#[test]
fn protobuf_defaults_in_maps_and_repeated_occurrences_follow_the_encoding_rules() {
    let schema = "PROTOBUF syntax = 'proto3'; message R { map<string, int32> m = 1; oneof o { int32 n = 2; P q = 3; } P p = 4;
        message P { int32 x = 1; int32 y = 2; } }";
    for (payload, row) in [
        (&b"\x0a\x00\x0a\x03\x0a\x01a"[..], r#"{"":0,"a":0} | null | null | null"#),
        (b"\x1a\x02\x08\x01\x10\x05", "{} | 5 | null | null"),
        (b"\x1a\x02\x08\x01\x10\x05\x1a\x02\x10\x02", r#"{} | null | {"X":0,"Y":2} | null"#),
        (b"\x22\x02\x08\x01\x22\x02\x10\x02", r#"{} | null | null | {"X":1,"Y":2}"#),
    ] {
        assert_eq!(with_record(schema, payload).run("SELECT * FROM t;")[1..], [row]);
    }
}

#[test]
fn base64_decimals_are_read_with_the_scale_of_their_schema() {
    let decimal = r#"{"oneOf":[{"type":"null"},{"type":"number","title":"org.apache.kafka.connect.data.Decimal","connect.type":"bytes",
        "connect.parameters":{"scale":"3","connect.decimal.precision":"12"}}]}"#;
    let schema = r#"JSON {"type":"object","properties":{"a":@,"b":{"type":"array","items":@},
        "c":{"type":"object","additionalProperties":@},"d":{"type":"string"}}}"#;
    let record = br#"{"d":"1234","b":["1234",1.5,"2.5",null],"c":{"k":"/w=="},"a":"AI8="}"#;
    let mut session = with_record(&schema.replace('@', decimal), record);
    assert_eq!(
        session.run("SELECT * FROM t;")[1..],
        [r#"0.143 | [-2658.824,1.500,2.500,null] | {"k":-0.001} | "1234""#]
    );
    session.run(
        "CREATE STREAM s (a DECIMAL(9, 5), d DECIMAL(6, 1)) WITH (KAFKA_TOPIC='t', \
         VALUE_FORMAT='JSON_SR');",
    );
    assert_eq!(session.run("SELECT * FROM s;")[1..], ["0.14300 | 1234.0"]);
}

#[test]
fn the_last_value_of_a_duplicate_json_key_is_read() {
    let wide =
        (0..70).map(|index| format!("c{index} INT")).collect::<Vec<_>>().join(", ") + ", i INT";

    for (object, expected) in [
        (r#"{"i":1,"i":2}"#, "2"),
        (r#"{"I":1,"I":2}"#, "2"),
        (r#"{"i":1,"i":null}"#, "null"),
        (r#"{"i":null,"i":2}"#, "2"),
        (r#"{"i":"x","i":2}"#, "2"),
        // The key that has the column's case takes precedence.
        (r#"{"I":1,"i":2}"#, "1"),
        (r#"{"I":null,"i":2}"#, "null"),
        (r#"{"i":"x","I":1,"i":2}"#, "1"),
    ] {
        for (columns, record, selected) in [
            ("i INT", "@", "i"),
            (wide.as_str(), "@", "i"),
            ("n STRUCT<i INT>", r#"{"n":{"i":7},"n":@}"#, "n->i"),
            ("a ARRAY<STRUCT<i INT>>", r#"{"a":false,"a":[@]}"#, "a[1]->i"),
            ("m MAP<STRING, STRUCT<i INT>>", r#"{"m":{"k":{"i":7},"k":@}}"#, "m['k']->i"),
            ("m MAP<STRING, STRUCT<i INT>>", r#"{"m":{"k":[],"k":@}}"#, "m['k']->i"),
        ] {
            let mut session = Session::new();
            let record = record.replace('@', object);
            session.run(&format!(
                "CREATE STREAM s ({columns}) WITH (KAFKA_TOPIC='s', VALUE_FORMAT='JSON', \
                 PARTITIONS=1);"
            ));
            session.run(&format!("send s - {record}"));
            assert_eq!(
                session.run(&format!("SELECT {selected} FROM s;"))[1..],
                [expected],
                "{record}"
            );
        }
    }

    let ty = Type::Struct(vec![Field::new("I", Type::Integer)]);
    let error = read_json(r#"{"i":1,"i":true}"#, &ty).expect_err("the last value is invalid");
    assert_eq!(error.kind(), ValueErrorKind::Mismatch);
}

#[test]
fn no_query_uses_a_string_that_is_not_utf8() {
    for format in ["AVRO", "PROTOBUF", "DELIMITED", "KAFKA"] {
        let mut session = Session::new();
        session.run(&format!(
            "CREATE STREAM s (k STRING KEY, t STRING) WITH (KAFKA_TOPIC='s', VALUE_FORMAT='{format}', \
             PARTITIONS=1); INSERT INTO s VALUES ('key', 'text\u{fffd}');"
        ));
        let valid = session.world.topics["s"].records[0].clone();
        let mut value = valid.value.clone().expect("a value");
        let at = value.windows(4).position(|it| it == b"text").expect("it is there");
        value[at] = 0xff;
        let bad_value = RawRecord { value: Some(value), ..valid.clone() };
        let bad_key = RawRecord { key: Some(vec![0xff]), ..valid.clone() };

        for (query, uses_key, uses_value) in [
            ("CREATE STREAM o AS SELECT * FROM s", true, true),
            ("CREATE TABLE o AS SELECT k, count(*) FROM s GROUP BY k", true, false),
            ("CREATE TABLE o AS SELECT t, count(*) FROM s GROUP BY t", false, true),
            ("CREATE MATERIALIZED VIEW o AS SELECT max(k) FROM s", true, false),
            ("CREATE MATERIALIZED VIEW o AS SELECT max(t) FROM s", false, true),
        ] {
            let Ok(Planned::Command(prepared)) = session.world.plan(query) else {
                panic!("{query}")
            };
            let plan = &prepared.command.query().expect("it has a query").plan;

            for (record, is_refused) in
                [(&valid, false), (&bad_key, uses_key), (&bad_value, uses_value)]
            {
                let built = plan.build("app", &session.world.host, WriteLimits::NONE).expect(query);
                let outcome = TestDriver::new(built.topology).send_raw("s", record.clone());
                let error = outcome.err().map(|it| it.to_string());
                let expected = is_refused.then_some(true);
                assert_eq!(error.map(|it| it.contains("not UTF-8")), expected, "{format}: {query}");
            }
        }
    }
}

#[test]
fn keys_that_are_not_utf8_do_not_become_one_row() {
    let mut session = Session::new();
    session.run(
        "CREATE TABLE t (k STRING PRIMARY KEY, v INT) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='JSON', \
         PARTITIONS=1);",
    );
    for key in [0xfe, 0xff] {
        let (key, value) = (Some(vec![key]), Some(b"{}".to_vec()));
        let record = RawRecord { key, value, timestamp: 0, headers: Vec::new() };
        session.world.produce("t", record).expect("no query");
    }

    let lines = session.run("SELECT count(*) FROM t;");
    assert_eq!(lines[1], "0", "{lines:?}");
    assert!(lines[2].contains("A string is not UTF-8."), "{lines:?}");
}

#[test]
fn a_select_cannot_read_a_string_that_is_not_utf8() {
    for format in ["AVRO", "PROTOBUF", "PROTOBUF_NOSR"] {
        // The first is in the column `t`, and the second in the map `p`.
        for (text, column) in [(&b"a,\xc3"[..], "t"), (b"k", "p"), (b"x", "p")] {
            let mut session = filled(format);
            let mut damaged = session.world.topics["s"].records[0].clone();
            let bytes = damaged.value.as_mut().expect("a value");
            let at = bytes.windows(text.len()).rposition(|it| it == text).expect("it is there");
            bytes[at] = 0xff;
            session.world.produce("s", damaged).expect("no query");

            let lines = session.run(&format!("SELECT count({column}) FROM s;"));
            assert_eq!(lines[1], "1", "{format}: {lines:?}");
            assert!(lines[2].contains("A string is not UTF-8."), "{format}: {lines:?}");
        }
    }
}
