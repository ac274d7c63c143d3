//! Random schemas and records against Apache Avro for Java. `conformance/oracles/avro/run` sets
//! `HEADWATER_AVRO_PAIRS` to a larger file than the sample.

use headwater_schema::{Schema, SchemaType, UnionStyle};
use serde_json::Value;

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

/// The schema and the bytes of a row's record, if it has one.
pub fn record(row: &Value) -> Option<(Schema, Vec<u8>)> {
    let hex = row["record"].as_str()?;
    let bytes =
        (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal"));
    Some((parse(&row["old"]).expect("Java accepts it"), bytes.collect()))
}

#[test]
fn texts_and_incompatibilities_equal_javas() {
    let (mut differences, mut verdicts) = (Vec::new(), [0, 0]);
    for row in rows() {
        let (old, new) = (parse(&row["old"]), parse(&row["new"]));
        if old.is_none() || new.as_ref().map(Schema::canonical) != row["stored"].as_str() {
            differences.push(format!("stored {:?}: {row}", new.as_ref().map(Schema::canonical)));
        } else if let (Some(old), Some(new), Some(expected)) = (old, new, row["reasons"].as_str()) {
            let ours = reasons(&new, &old);
            verdicts[usize::from(ours.is_empty())] += 1;
            // Java throws if two aliases match, and Confluent then reports the pair as incompatible.
            if ours != expected && (expected != "fails" || ours.is_empty()) {
                differences.push(format!("reasons {ours:?}: {row}"));
            }
        }
    }
    assert!(differences.is_empty(), "{} differences:\n{}", differences.len(), differences.join("\n"));
    assert!(
        verdicts.iter().all(|count| *count >= 50),
        "too few incompatible or compatible pairs: {verdicts:?}"
    );
}

#[test]
fn records_print_as_in_java() {
    let mut count = 0;
    for row in rows() {
        let Some((schema, bytes)) = record(&row) else { continue };
        let records = schema.avro_records().expect("it is Avro");
        assert_eq!(records.validate(&bytes), Ok(()), "{row}");
        assert_eq!(
            records.to_json(&bytes, UnionStyle::Tagged, 1 << 20).ok().as_deref(),
            row["json"].as_str(),
            "{row}"
        );
        count += 1;
    }
    assert!(count >= 100, "only {count} records");
}
