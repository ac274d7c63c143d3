//! Records of all three schema types.

mod avro;
mod framing;
mod json;
mod lossless;
mod protobuf;
pub mod python;
mod rows;

use headwater_schema::{AvroStyle, JsonOptions, RecordCodec, RecordError, SchemaType};

use crate::register;

pub fn codec(kind: SchemaType, text: &str) -> RecordCodec {
    register(kind, text, &[])
        .and_then(|schema| schema.codec())
        .unwrap_or_else(|error| panic!("{error}: {text:.300}"))
}

pub fn in_style(codec: &RecordCodec, avro_style: AvroStyle) -> RecordCodec {
    codec.clone().with_options(JsonOptions { avro_style, ..JsonOptions::default() })
}

/// Converts a record to JSON, and checks that the output is appended and that an error leaves none.
pub fn to_json(codec: &RecordCodec, record: &[u8]) -> Result<String, RecordError> {
    let mut out = "[".to_owned();
    let result = codec.to_json(record, &mut out);
    assert!(out.starts_with('[') && (result.is_ok() || out.len() == 1), "{out}");
    result.map(|()| out.split_off(1))
}

/// Encodes JSON as a record, and checks that the output is appended and valid and that an error
/// leaves none.
pub fn from_json(codec: &RecordCodec, text: &str) -> Result<Vec<u8>, RecordError> {
    let mut out = vec![7];
    let result = codec.from_json(text, &mut out);
    assert!(out.remove(0) == 7 && (result.is_ok() || out.is_empty()), "{text}");
    result.map(|()| {
        assert_eq!(codec.validate(&out), Ok(()), "{text}");
        out
    })
}

/// Encodes JSON text as a record and decodes it again. Returns the resulting JSON, or on failure
/// the invalid field and the error message.
fn round_trip(codec: &RecordCodec, text: &str) -> String {
    from_json(codec, text)
        .and_then(|record| to_json(codec, &record))
        .unwrap_or_else(|error| briefly(&error))
}

fn briefly(error: &RecordError) -> String {
    let message = error.to_string();
    format!("{}: {}", error.field, message.split_once(": ").expect("it has a problem").1)
}

#[track_caller]
fn assert_round_trips(codec: &RecordCodec, cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        assert_eq!(round_trip(codec, text), *expected, "{text}");
    }
}

pub fn from_hex(hex: &str) -> Vec<u8> {
    (0..hex.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal"))
        .collect()
}

#[test]
fn a_codec_can_be_shared_between_threads() {
    let codec = codec(SchemaType::Json, r#"{"title":"T","pattern":"^a"}"#);
    assert_eq!((codec.kind(), codec.record_name()), (SchemaType::Json, Some("T")));
    std::thread::scope(|scope| _ = scope.spawn(|| assert_eq!(codec.validate(br#""a""#), Ok(()))));
}
