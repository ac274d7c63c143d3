//! Finds the times that lose digits when they are cut to milliseconds. For that a record is decoded
//! a second time, with column types that keep the stored values.

use super::Format;
use crate::types::{Field, Type};
use crate::value::Value;

/// The type that makes the Avro and Protobuf decoders return a time with all its digits. No column
/// can be declared with it.
pub(super) const AS_STORED: Type = Type::Null;

/// The columns with which a format's times are read as they are stored; `None` if the format has
/// only milliseconds.
pub(crate) fn stored_columns(columns: &[Field], format: Format) -> Option<Vec<Field>> {
    let stored = match format {
        Format::Avro | Format::Protobuf => AS_STORED,
        Format::Json | Format::JsonSr | Format::Delimited => Type::String,
        _ => return None,
    };

    let column = |Field { name, ty }: &Field| {
        let ty = match ty {
            Type::Time | Type::Timestamp => stored.clone(),
            Type::Struct(fields) => Type::Struct(stored_columns(fields, format)?),
            _ => ty.clone(),
        };
        Some(Field::new(name, ty))
    };
    columns.iter().map(column).collect()
}

/// Whether `stored` has digits that `time`, which was read from it, lacks.
pub(crate) fn is_truncated(time: &Value, stored: &Value) -> bool {
    let ms = match *time {
        Value::Timestamp(ms) => ms,
        Value::Time(ms) => ms.into(),
        _ => return false,
    };
    let has_remainder = |units: i64| {
        let is_cut = |per_ms: &i64| units.div_euclid(*per_ms) == ms && units % per_ms != 0;
        units != ms && [1_000, 1_000_000].iter().any(is_cut)
    };

    let Value::String(text) = stored else { return stored.as_i64().is_some_and(has_remainder) };
    match text.rsplit_once('.') {
        Some((_, fraction)) => {
            fraction.bytes().take_while(u8::is_ascii_digit).skip(3).any(|digit| digit != b'0')
        }
        None => text.parse().is_ok_and(has_remainder),
    }
}
