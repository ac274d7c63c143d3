//! Avro, JSON and Protobuf schemas. A registry can read each form that it stores or serves, storing
//! a schema again does not change it, and a codec accepts the records that it has encoded.
//!
//! An input is a schema and a record. Without a schema, the bytes are a Protobuf descriptor.

use data_encoding::{BASE64, HEXLOWER};
use headwater_schema::{RecordCodec, Schema, SchemaType};
use serde_json::Value;
use serde_json::value::RawValue;

use super::{Target, join_input, split_input};
use crate::fixtures;

pub const AVRO: Target = Target {
    name: "avro",
    seeds: avro_seeds,
    check: |input| check(SchemaType::Avro, input),
    max_heap_bytes: 64 << 20,
    is_text: true,
};

pub const JSON_SCHEMA: Target = Target {
    name: "json-schema",
    seeds: || recorded_schemas("json-schemas.jsonl", br#"{"a":"x","b":[1.5,null]}"#),
    check: |input| check(SchemaType::Json, input),
    ..AVRO
};

pub const PROTOBUF: Target = Target {
    name: "protobuf",
    seeds: protobuf_seeds,
    check: |input| check(SchemaType::Protobuf, input),
    ..AVRO
};

const TESTDATA: &str = "crates/core/schema/testdata";

fn recorded_schemas(file: &str, record: &[u8]) -> Vec<Vec<u8>> {
    let rows = fixtures::json_lines(TESTDATA, file);
    rows.iter().filter_map(|row| Some(join_input(row["sent"].as_str()?, record))).collect()
}

fn avro_seeds() -> Vec<Vec<u8>> {
    let with_record = |row: &Value| {
        let record = HEXLOWER.decode(row["record"].as_str()?.as_bytes()).ok()?;
        Some(join_input(row["old"].as_str()?, &record))
    };

    let mut seeds = recorded_schemas("avro-schemas.jsonl", &[0]);
    seeds.extend(fixtures::files(TESTDATA, ".avsc"));
    seeds
        .extend(fixtures::json_lines(TESTDATA, "avro-apache.jsonl").iter().filter_map(with_record));
    seeds
}

fn protobuf_seeds() -> Vec<Vec<u8>> {
    let mut seeds = recorded_schemas("protobuf-schemas.jsonl", &[]);
    seeds.extend(fixtures::texts(TESTDATA, ".proto").map(|it| join_input(&it, &[8, 1, 18, 0])));

    let descriptors = Vec::from_iter(seeds.iter().filter_map(|seed| {
        let schema = Schema::parse(SchemaType::Protobuf, split_input(seed)?.0, &[]).ok()?;
        Some(join_input("", &BASE64.decode(schema.formatted("serialized")?.as_bytes()).ok()?))
    }));
    [seeds, descriptors].concat()
}

fn check(kind: SchemaType, input: &[u8]) {
    let Some((text, data)) = split_input(input) else { return };
    let has_record = !text.is_empty() && !data.is_empty();
    let text = if text.is_empty() { &BASE64.encode(data) } else { text };
    let Ok(schema) = Schema::parse(kind, text, &[]) else { return };
    if schema.validate().is_err() {
        return;
    }

    // As in Java, the stored form of an Avro name lacks a leading dot, which changes its meaning.
    if kind != SchemaType::Avro || !text.contains("\".") {
        check_forms(&schema);
    }

    // Compiling a Protobuf codec is slow, so inputs without a record skip it.
    if has_record && let Ok(codec) = schema.codec() {
        check_record(&codec, data);
        if let Ok(outline) = schema.outline() {
            check_encoding(&codec, &outline.example);
        }
    }
}

fn check_forms(schema: &Schema) {
    let parse = |text: &str| Schema::parse(schema.kind(), text, &[]);

    let stored = parse(schema.canonical()).expect("the stored form is readable");
    assert_eq!(stored.canonical(), schema.canonical());
    // As with Confluent, some schemas are incompatible with themselves.
    let _ = stored.incompatibilities(schema);

    if schema.validate_normalized().is_ok() {
        let normalized = schema.normalized();
        let stored = parse(&normalized).expect("the normalized form is readable");
        assert_eq!(stored.normalized(), normalized);
    }

    for text in ["resolved", "serialized"].iter().filter_map(|format| schema.formatted(format)) {
        // A descriptor omits unknown imports, so it can be empty, which the registry refuses.
        if let Err(error) = parse(&text) {
            assert_eq!(error.to_string(), "The schema declares nothing");
            assert!(
                schema.canonical().lines().all(|it| it.is_empty() || it.starts_with("import "))
            );
        }
    }
}

fn check_record(codec: &RecordCodec, record: &[u8]) {
    let mut json = String::new();
    if codec.validate(record).and(codec.to_json(record, &mut json)).is_ok() {
        serde_json::from_str::<&RawValue>(&json).expect("a printed record is JSON");
        check_encoding(codec, &json);
    }
}

fn check_encoding(codec: &RecordCodec, json: &str) {
    let mut record = Vec::new();
    if codec.from_json(json, &mut record).is_ok() {
        assert_eq!(codec.validate(&record), Ok(()), "{json}");
    }
}
