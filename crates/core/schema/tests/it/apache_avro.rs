//! Random schemas and records against Apache Avro for Java. `conformance/oracles/avro/run` sets
//! `HEADWATER_AVRO_PAIRS` to a larger file than the sample.

use headwater_schema::{AvroStyle, RecordCodec, Schema, SchemaType};
use serde_json::Value;

use crate::records::{from_hex, from_json, in_style, to_json};
use crate::{reasons, register, testdata};

pub fn rows() -> Vec<Value> {
    let text = match std::env::var("HEADWATER_AVRO_PAIRS") {
        Ok(path) => std::fs::read_to_string(path).expect("the file of pairs is readable"),
        Err(_) => testdata("avro-apache.jsonl"),
    };
    text.lines().map(|row| serde_json::from_str(row).expect("a row is JSON")).collect()
}

fn parse(text: &Value) -> Option<Schema> {
    register(SchemaType::Avro, text.as_str().expect("a schema is text"), &[]).ok()
}

/// Returns the Avro codec and encoded record of a recorded test case, if the case includes a
/// record.
pub fn record(row: &Value) -> Option<(RecordCodec, Vec<u8>)> {
    let bytes = from_hex(row["record"].as_str()?);
    let schema = parse(&row["old"]).expect("Java accepts it");
    // Strip the length prefix if the top-level type is `bytes`, because Confluent's serializers
    // omit it.
    let is_bytes =
        schema.canonical() == r#""bytes""# || schema.canonical().starts_with(r#"{"type":"bytes""#);
    let length =
        if is_bytes { 1 + bytes.iter().take_while(|byte| **byte >= 0x80).count() } else { 0 };
    Some((
        in_style(&schema.codec().expect("it compiles"), AvroStyle::Standard),
        bytes[length..].to_vec(),
    ))
}

#[test]
fn a_record_resolves_to_every_schema_that_java_calls_compatible() {
    let mut resolved = 0;
    for row in rows().iter().filter(|row| row["reasons"] == "") {
        let (Some((old, bytes)), Some(new)) = (record(row), parse(&row["new"])) else { continue };
        let (new, mut out) = (new.codec().expect("it compiles"), Vec::new());
        assert_eq!(
            new.resolve(&old, &bytes, &mut out).and_then(|()| new.validate(&out)),
            Ok(()),
            "{row}"
        );
        resolved += 1;
    }
    assert!(resolved > 50, "{resolved}");
}

#[test]
fn texts_and_incompatibilities_equal_javas() {
    let mut differences = Vec::new();
    let mut verdicts = [0, 0];
    for row in rows() {
        let (old, new) = (parse(&row["old"]), parse(&row["new"]));
        if old.is_none() || new.as_ref().map(Schema::canonical) != row["stored"].as_str() {
            differences.push(format!("stored {:?}: {row}", new.as_ref().map(Schema::canonical)));
        } else if let (Some(old), Some(new), Some(expected)) = (old, new, row["reasons"].as_str()) {
            let ours = reasons(&new, &old);
            verdicts[usize::from(ours.is_empty())] += 1;
            // Accept any incompatibility where Apache Avro throws because two aliases match;
            // Confluent reports such schemas as incompatible.
            if ours != expected && (expected != "fails" || ours.is_empty()) {
                differences.push(format!("reasons {ours:?}: {row}"));
            }
        }
    }
    assert!(
        differences.is_empty(),
        "{} differences:\n{}",
        differences.len(),
        differences.join("\n")
    );
    assert!(
        verdicts.iter().all(|count| *count >= 50),
        "too few incompatible or compatible pairs: {verdicts:?}"
    );
}

#[test]
fn records_convert_as_in_java() {
    let mut count = 0;
    for row in rows() {
        let Some((codec, bytes)) = record(&row) else { continue };
        let json = row["json"].as_str().expect("a record has its JSON");
        assert_eq!(codec.validate(&bytes), Ok(()), "{row}");
        assert_eq!(to_json(&codec, &bytes).as_deref(), Ok(json), "{row}");
        assert_eq!(
            from_json(&codec, json).and_then(|it| to_json(&codec, &it)).as_deref(),
            Ok(json),
            "{row}"
        );
        count += 1;
    }
    assert!(count >= 100, "only {count} records");
}
