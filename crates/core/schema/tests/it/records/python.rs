//! Tests against random records encoded by Python's `protobuf` and `fastavro`.
//! `HEADWATER_PYTHON_RECORDS` can name a larger file to use instead of the checked-in sample.

use headwater_schema::{JsonOptions, RecordCodec, SchemaType};
use serde_json::Value;

use super::{codec, from_hex, from_json, to_json};
use crate::testdata;

/// Loads the test cases for one schema from the Python client's recorded output. Returns the
/// schema's codec, and each JSON line with its encoded record.
pub fn rows(schema: &str) -> (RecordCodec, Vec<(Value, Vec<u8>)>) {
    let text = match std::env::var("HEADWATER_PYTHON_RECORDS") {
        Ok(path) => std::fs::read_to_string(path).expect("the file of records is readable"),
        Err(_) => testdata("records-python.jsonl"),
    };
    let rows = text.lines().map(|row| serde_json::from_str::<Value>(row).expect("a row is JSON"));
    let with_record =
        |row: Value| (row.clone(), from_hex(row["record"].as_str().expect("a record")));
    let rows: Vec<_> = rows.filter(|row| row["schema"] == schema).map(with_record).collect();
    assert!(rows.len() >= 15, "only {} records of {schema}", rows.len());
    let kind = if schema.ends_with(".proto") { SchemaType::Protobuf } else { SchemaType::Avro };
    (codec(kind, &testdata(schema)), rows)
}

/// Rounds the `float` fields to 32 bits for comparison. A float can have two shortest decimal
/// forms, such as 454855.12 and 454855.13, and Python and this crate choose differently.
fn with_exact_floats(value: Value) -> Value {
    let member = |(name, value): (String, Value)| match value.as_f64() {
        Some(number) if name == "aFloat" || name == "a_float" => {
            (name, f64::from(number as f32).into())
        }
        _ => (name, with_exact_floats(value)),
    };
    if let Value::Object(members) = value {
        members.into_iter().map(member).collect()
    } else {
        value
    }
}

#[test]
fn protobuf_records_convert_as_in_python() {
    for (codec, rows) in ["everything.proto", "legacy.proto"].map(rows) {
        for (row, record) in rows {
            assert_eq!(codec.validate(&record), Ok(()), "{row}");
            let mut expected = row["encoded"].as_str().map_or(record.clone(), from_hex);

            for (form, is_verbose) in [("json", false), ("verbose", true)] {
                let Some(written) = row.get(form) else { continue };
                let options = JsonOptions {
                    protobuf_declared_names: is_verbose,
                    protobuf_defaults: is_verbose,
                    ..JsonOptions::default()
                };
                let codec = codec.clone().with_options(options);
                let json = &with_exact_floats(written.clone());
                let parsed = |record: &[u8]| {
                    with_exact_floats(
                        serde_json::from_str(&to_json(&codec, record).expect("it prints"))
                            .expect("JSON"),
                    )
                };

                assert_eq!(&parsed(&record), json, "{row}");
                let mut encoded = from_json(&codec, &written.to_string())
                    .unwrap_or_else(|error| panic!("{error}: {row}"));
                assert_eq!(&parsed(&encoded), json, "{row}");

                // Compare the sorted bytes, because the order of a Protobuf map's entries is
                // undefined.
                encoded.sort_unstable();
                expected.sort_unstable();
                assert_eq!(encoded, expected, "{row}");
            }
        }
    }
}

#[test]
fn avro_records_with_logical_types_convert_as_in_python() {
    let (codec, rows) = rows("payment.avsc");
    for (row, record) in rows {
        assert_eq!(to_json(&codec, &record).as_deref(), Ok(row["json"].as_str().expect("text")));
        let written = row.get("written").unwrap_or(&row["json"]).as_str().expect("text");
        let encoded = from_json(&codec, written).unwrap_or_else(|error| panic!("{error}: {row}"));
        // Allow a difference of one byte, because `fastavro` writes some negative decimals with a
        // redundant byte.
        assert!(
            encoded == record
                || encoded.len() + 1 == record.len() && written.contains(r#""amount":-"#),
            "{row}"
        );
        assert_eq!(to_json(&codec, &encoded), to_json(&codec, &record));
    }
}
