//! Compares column values independently of their representation.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::mem::discriminant;

use headwater_connect_data::Value;
use headwater_connector_api::tables::is_unavailable;
use headwater_table_repair::{NULL, UNAVAILABLE};

/// Hashes a value, independently of the width of a number, the scale of a decimal, and the order of
/// a map.
pub(super) fn digest(value: &Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    match value {
        Value::Null => return NULL,
        marker if is_unavailable(marker) => return UNAVAILABLE,
        Value::String(text) => text.hash(&mut hasher),
        Value::Bytes(bytes) => bytes.hash(&mut hasher),
        Value::Boolean(flag) => flag.hash(&mut hasher),
        Value::Float32(number) => f64::from(*number).to_bits().hash(&mut hasher),
        Value::Float64(number) => number.to_bits().hash(&mut hasher),
        Value::Decimal(number) => number.normalized().into_bigint_and_exponent().hash(&mut hasher),
        Value::Array(items) => items.iter().for_each(|item| hasher.write_u64(digest(item))),
        Value::Struct(fields) => {
            fields.values().iter().for_each(|item| hasher.write_u64(digest(item)))
        }
        Value::Map(entries) => {
            BTreeMap::from_iter(entries.iter().map(|(key, value)| (digest(key), digest(value))))
                .hash(&mut hasher)
        }
        other => other.as_i64().or(other.epoch_ms()).hash(&mut hasher),
    }
    hasher.finish()
}

/// Hashes a serialized key or header.
pub(super) fn bytes_digest(bytes: Option<&[u8]>) -> u64 {
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    hasher.finish()
}

/// Whether a converter has kept a value, possibly as another type such as bytes as Base64 text.
pub(super) fn is_preserved(sent: &Value, received: &Value) -> bool {
    match (sent, received) {
        (Value::Null, _) | (_, Value::Null) => sent.is_null() && received.is_null(),
        (Value::Array(sent), Value::Array(received)) => {
            sent.len() == received.len()
                && sent.iter().zip(received).all(|(a, b)| is_preserved(a, b))
        }
        (Value::Struct(sent), _) => sent.iter().all(|(field, sent)| {
            received.get(&field.name).is_none_or(|received| is_preserved(sent, received))
        }),
        (Value::Float32(sent), Value::Float32(received)) if sent.is_nan() => received.is_nan(),
        (Value::Float64(sent), Value::Float64(received)) if sent.is_nan() => received.is_nan(),
        (Value::Float32(_), Value::Float32(_)) | (Value::Float64(_), Value::Float64(_)) => {
            sent == received
        }
        (Value::Map(sent), Value::Map(received)) => sent.len() == received.len(),
        _ if discriminant(sent) == discriminant(received) => digest(sent) == digest(received),
        _ => sent.as_i64().zip(received.as_i64()).is_none_or(|(sent, received)| sent == received),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_converter_may_change_a_type_but_not_a_value() {
        let array = |item: Value| Value::Array(vec![item]);
        for (sent, received, expected) in [
            (Value::Int16(7), Value::Int64(7), true),
            (Value::Int64(1 << 40), Value::Int32(0), false),
            (Value::Bytes(vec![1]), "AQ==".into(), true),
            (Value::Float64(f64::NAN), Value::Float64(-f64::NAN), true),
            (Value::Null, Value::Int32(0), false),
            (array(Value::Null), array("".into()), false),
            ("é".into(), "?".into(), false),
        ] {
            assert_eq!(is_preserved(&sent, &received), expected, "{sent:?}");
        }
    }
}
