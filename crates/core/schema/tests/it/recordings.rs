//! Checks this crate's results against every response recorded from Confluent Schema Registry; see
//! `testdata/README.md`.

use std::collections::BTreeMap;

use headwater_schema::{Schema, SchemaType, guid};
use serde_json::Value;

use crate::{reasons, register, testdata};

pub fn recorded_schemas(kind: SchemaType) -> Vec<Value> {
    let rows = testdata(&format!("{}-schemas.jsonl", kind.as_str().to_lowercase()));
    rows.lines().map(|row| serde_json::from_str(row).expect("a row is JSON")).collect()
}

/// Compares our schema texts with Confluent's recorded ones, and returns the accepted schemas by
/// number.
fn check_schemas(kind: SchemaType, differences: &mut Vec<String>) -> BTreeMap<String, Schema> {
    let mut schemas = BTreeMap::new();
    for row in recorded_schemas(kind) {
        let sent = row["sent"].as_str().expect("every row has a text");
        let result = register(kind, sent, &[]);
        let mut compare = |what: &str, ours: Option<&str>, recorded: Option<&str>| {
            if ours != recorded {
                let error = result.as_ref().err();
                differences.push(format!(
                    "{} {what}: {ours:?} {error:?}, recorded {recorded:?}",
                    row["n"]
                ));
            }
        };

        compare("stored", result.as_ref().ok().map(Schema::canonical), row["stored"].as_str());
        let Ok(schema) = &result else { continue };
        let normalized = schema.validate_normalized().ok().map(|()| schema.normalized());
        compare("normalized", normalized.as_deref(), row["normalized"].as_str());

        let ours = format!("{:032x}", u128::from_be_bytes(guid(schema.canonical(), &[], &[])));
        compare(
            "GUID",
            Some(&ours),
            row["guid"].as_str().map(|guid| guid.replace('-', "")).as_deref(),
        );

        let again = register(kind, schema.canonical(), &[]);
        compare(
            "stored again",
            again.as_ref().ok().map(Schema::canonical),
            Some(schema.canonical()),
        );
        schemas.insert(row["n"].to_string(), schema.clone());
    }

    schemas
}

fn check(kind: SchemaType, expected_pairs: usize) {
    let mut differences = Vec::new();
    let schemas = check_schemas(kind, &mut differences);
    let pairs = testdata(&format!("{}-pairs.tsv", kind.as_str().to_lowercase()));
    assert_eq!(pairs.lines().skip(1).count(), expected_pairs);
    for row in pairs.lines().skip(1) {
        let [old, new, verdict, recorded] = row.split('\t').collect::<Vec<_>>()[..] else {
            panic!("{row}")
        };
        let (Some(old), Some(new)) = (schemas.get(old), schemas.get(new)) else {
            differences.push(format!("{row}: a schema was refused"));
            continue;
        };
        let ours = reasons(new, old);
        if verdict != "fails" && (ours != recorded || ours.is_empty() != (verdict == "yes")) {
            differences.push(format!("{row}: ours is {ours:?}"));
        }
    }
    assert!(
        differences.is_empty(),
        "{} differences:\n{}",
        differences.len(),
        differences.join("\n")
    );
}

#[test]
fn avro_equals_the_recordings() {
    check(SchemaType::Avro, 790);
}

#[test]
fn protobuf_equals_the_recordings() {
    check(SchemaType::Protobuf, 712);
}

#[test]
fn json_schema_equals_the_recordings() {
    check(SchemaType::Json, 900);
}
