//! Finds the times that lose digits when they are cut to milliseconds. For that a record is decoded
//! a second time, with column types that keep the stored values.

use std::sync::Arc;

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
            Type::Array(item) if matches!(**item, Type::Time | Type::Timestamp) => {
                Type::array(stored.clone())
            }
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
    cut_nanoseconds(ms, stored) != 0
}

/// Replaces each timestamp in `value` that has lost microseconds by the text that a result has for it.
pub(crate) fn print_cut_times(value: &mut Value, stored: &Value) {
    match value {
        Value::Timestamp(ms) if let nanos @ 1.. = cut_nanoseconds(*ms, stored) => {
            let micros =
                if nanos < 1_000 { String::new() } else { format!("{:03}", nanos / 1_000) };
            *value = format!("{}{micros}", value.display(&Type::Timestamp)).into();
        }
        Value::Array(items) | Value::Struct(items) => {
            let pairs = Arc::make_mut(items).iter_mut().zip(stored.as_slice().unwrap_or_default());
            pairs.for_each(|(item, stored)| print_cut_times(item, stored));
        }
        _ => {}
    }
}

/// Whether the text of a time has more than milliseconds.
pub(crate) fn has_microseconds(text: &str) -> bool {
    text.contains('.') && cut_nanoseconds(0, &text.into()) != 0
}

/// What `stored` has beyond the milliseconds that were read from it.
pub(super) fn cut_nanoseconds(ms: i64, stored: &Value) -> i64 {
    let remainder = |units: i64| {
        let is_unit = |per_ms: &i64| units.div_euclid(*per_ms) == ms;
        let per_ms = [1, 1_000, 1_000_000].into_iter().find(is_unit).unwrap_or(1);
        units.rem_euclid(per_ms) * (1_000_000 / per_ms)
    };

    let Value::String(text) = stored else { return stored.as_i64().map_or(0, remainder) };
    let Some((_, fraction)) = text.rsplit_once('.') else {
        return text.parse().map_or(0, remainder);
    };
    let digits = fraction.bytes().take_while(u8::is_ascii_digit).chain(std::iter::repeat(b'0'));
    digits.skip(3).take(6).fold(0, |nanos, digit| 10 * nanos + i64::from(digit - b'0'))
}
