//! Times in views. Between a query's inputs and its result, a TIME is a BIGINT of microseconds. A
//! [`Value::Timestamp`] counts microseconds too, and its lowest and highest numbers are PostgreSQL's
//! infinities.
//!
//! The decoders read the time 24:00 as midnight. So a record with such a value is decoded a second
//! time, with column types that keep what is stored.

use std::sync::Arc;

use super::Format;
use crate::temporal::DAY_MS;
use crate::types::{Field, Type};
use crate::value::Value;

/// The type that makes the Avro and Protobuf decoders return a time as it is stored. No column can be
/// declared with it.
pub(super) const AS_STORED: Type = Type::Null;

/// The columns with which a format's TIME values are read as they are stored; `None` if the format
/// has no 24:00.
pub(crate) fn stored_columns(columns: &[Field], format: Format) -> Option<Vec<Field>> {
    let stored = match format {
        Format::Avro | Format::Protobuf => AS_STORED,
        Format::Json | Format::JsonSr | Format::Delimited => Type::String,
        _ => return None,
    };

    let column = |Field { name, ty }: &Field| {
        let ty = match ty {
            Type::Time => stored.clone(),
            Type::Array(item) if **item == Type::Time => Type::array(stored.clone()),
            Type::Struct(fields) => Type::Struct(stored_columns(fields, format)?),
            _ => ty.clone(),
        };
        Some(Field::new(name, ty))
    };
    columns.iter().map(column).collect()
}

pub(crate) fn has_midnight(row: &[Value]) -> bool {
    row.iter().any(|it| matches!(it, Value::Time(0)) || it.as_slice().is_some_and(has_midnight))
}

/// Converts the times of a decoded row, its structs and its arrays. `stored` is empty, or the same
/// row as it is read with [`stored_columns`].
pub(crate) fn convert(row: &mut [Value], stored: &[Value]) {
    for (index, value) in row.iter_mut().enumerate() {
        let stored = stored.get(index).unwrap_or(&Value::Null);
        let parts = stored.as_slice().unwrap_or_default();
        let micros = i64::from(value.micros());
        match value {
            Value::Timestamp(ms) | Value::FineTimestamp(ms, _) => {
                *value = Value::Timestamp(ms.saturating_mul(1_000).saturating_add(micros));
            }
            Value::Time(0) if is_end_of_day(stored) => *value = Value::BigInt(DAY_MS * 1_000),
            Value::Time(ms) | Value::FineTime(ms, _) => {
                *value = Value::BigInt(i64::from(*ms) * 1_000 + micros);
            }
            Value::Array(items) if items.iter().any(is_time) => {
                convert(&mut Arc::make_mut(items)[..], parts);
            }
            Value::Struct(fields) => convert(&mut Arc::make_mut(fields)[..], parts),
            _ => {}
        }
    }
}

/// Whether a time that was read as midnight is stored as 24:00, in any unit.
fn is_end_of_day(stored: &Value) -> bool {
    let text = stored.as_str().unwrap_or_default();
    text.starts_with("24:") || stored.as_i64().or_else(|| text.parse().ok()) >= Some(DAY_MS)
}

fn is_time(value: &Value) -> bool {
    matches!(value, Value::Time(_) | Value::Timestamp(_)) || value.micros() > 0
}

/// A value as a view writes it. A timestamp becomes ISO 8601 text, because readers would take a
/// number for milliseconds.
pub(crate) fn written(value: &Value) -> Value {
    match *value {
        Value::Timestamp(i64::MAX) => "infinity".into(),
        Value::Timestamp(i64::MIN) => "-infinity".into(),
        Value::Timestamp(micros) => {
            let ms = Value::Timestamp(micros.div_euclid(1_000));
            format!("{}{:03}Z", ms.display(&Type::Timestamp), micros.rem_euclid(1_000)).into()
        }
        Value::Array(ref items) if items.iter().any(is_time) => {
            Vec::from_iter(items.iter().map(written)).into()
        }
        _ => value.clone(),
    }
}
