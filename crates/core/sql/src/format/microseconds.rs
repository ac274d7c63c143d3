//! Times in the PostgreSQL dialect. Between a query's inputs and its result, a TIME is a BIGINT of
//! microseconds. A [`Value::Timestamp`] counts microseconds too, and its lowest and highest numbers
//! are PostgreSQL's infinities.

use std::sync::Arc;

use super::precision::cut_nanoseconds;
use crate::types::Type;
use crate::value::Value;

/// Converts the times of a row and its structs from milliseconds. `stored` is the same row,
/// read with [`stored_columns`](super::precision::stored_columns).
pub(crate) fn restore(row: &mut [Value], stored: &[Value]) {
    for (index, value) in row.iter_mut().enumerate() {
        let stored = stored.get(index).unwrap_or(&Value::Null);
        match value {
            Value::Timestamp(time) => {
                *time = time
                    .saturating_mul(1_000)
                    .saturating_add(cut_nanoseconds(*time, stored) / 1_000);
            }
            Value::Time(ms) => {
                let ms = i64::from(*ms);
                *value = Value::BigInt(ms * 1_000 + cut_nanoseconds(ms, stored) / 1_000);
            }
            Value::Struct(fields) => {
                restore(&mut Arc::make_mut(fields)[..], stored.as_slice().unwrap_or_default());
            }
            _ => {}
        }
    }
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
        _ => value.clone(),
    }
}
