//! Values as text: Java's `toString`, and the literals of Kafka's `Values.convertToString`.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::{FloatText, SimpleDateFormat, decimal_text};
use crate::Value;
use crate::value::DAY_MS;

pub(super) const DATE_PATTERN: &str = "yyyy-MM-dd";
pub(super) const TIME_PATTERN: &str = "HH:mm:ss.SSS'Z'";
pub(super) const TIMESTAMP_PATTERN: &str = "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'";

/// Formats a value as Java's `toString` does, except that a byte array is printed in base64 instead
/// of as an object address.
impl fmt::Display for Value {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => formatter.write_str("null"),
            Self::Boolean(value) => value.fmt(formatter),
            Self::Int8(_) | Self::Int16(_) | Self::Int32(_) | Self::Int64(_) => {
                self.as_i64().unwrap_or_default().fmt(formatter)
            }
            Self::Float32(value) => FloatText(*value).fmt(formatter),
            Self::Float64(value) => FloatText(*value).fmt(formatter),
            Self::String(text) => formatter.write_str(text),
            Self::Bytes(bytes) => formatter.write_str(&STANDARD.encode(bytes)),
            Self::Decimal(decimal) => formatter.write_str(&decimal_text(decimal)),
            Self::Date(_) | Self::Time(_) | Self::Timestamp(_) => {
                let format = SimpleDateFormat::constant("EEE MMM dd HH:mm:ss zzz y");
                formatter.write_str(&format.format(self.epoch_ms().unwrap_or_default()))
            }
            Self::Array(items) => {
                write!(formatter, "[{}]", join(items.iter().map(Self::to_string), ", "))
            }
            Self::Map(entries) => {
                write!(
                    formatter,
                    "{{{}}}",
                    join(entries.iter().map(|(key, value)| format!("{key}={value}")), ", ")
                )
            }
            Self::Struct(value) => {
                let present = value.iter().filter(|(_, value)| !value.is_null());
                let fields = present.map(|(field, value)| format!("{}={value}", field.name));
                write!(formatter, "Struct{{{}}}", join(fields, ","))
            }
        }
    }
}

fn join(items: impl Iterator<Item = String>, separator: &str) -> String {
    items.collect::<Vec<_>>().join(separator)
}

/// Formats a value as Kafka's `SimpleHeaderConverter` does. [`super::parse_literal`] parses the
/// result.
pub fn literal_text(value: &Value) -> String {
    let entry = |key: &Value, value: &Value| format!("{}:{}", embedded(key), embedded(value));
    match value {
        Value::Date(_) | Value::Time(_) | Value::Timestamp(_) => {
            let epoch_ms = value.epoch_ms().unwrap_or_default();
            // Omit the date only for TIME and TIMESTAMP values on 1970-01-01. Kafka omits it for
            // every value before 1970-01-02, which loses information.
            let pattern = match epoch_ms {
                0..DAY_MS if !matches!(value, Value::Date(_)) => TIME_PATTERN,
                _ if epoch_ms % DAY_MS == 0 => DATE_PATTERN,
                _ => TIMESTAMP_PATTERN,
            };
            SimpleDateFormat::constant(pattern).format(epoch_ms)
        }
        Value::Array(items) => format!("[{}]", join(items.iter().map(embedded), ",")),
        Value::Map(entries) => {
            format!("{{{}}}", join(entries.iter().map(|(key, value)| entry(key, value)), ","))
        }
        Value::Struct(value) => {
            let fields = value.iter().map(|(field, value)| {
                entry(&field.name.clone().into(), value.or_default(&field.schema))
            });
            format!("{{{}}}", join(fields, ","))
        }
        other => other.to_string(),
    }
}

fn embedded(value: &Value) -> String {
    let text = literal_text(value);
    match value {
        Value::String(_) | Value::Bytes(_) => {
            format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
        }
        _ => text,
    }
}
