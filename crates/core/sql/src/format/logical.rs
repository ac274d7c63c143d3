//! The logical types of Kafka Connect and Debezium, which give a number, a text or a pair of fields
//! another meaning.
//!
//! A logical type applies only to a column of the type that it stands for. Any other column gets
//! the stored value, so a BIGINT column has the microseconds of a `MicroTimestamp`.

use bigdecimal::BigDecimal;

use super::{adapt, from_number, internal};
use crate::cast;
use crate::error::ValueError;
use crate::temporal::{self, DAY_MS, INFINITY_MS, MINUS_INFINITY_MS};
use crate::types::Type;
use crate::value::{Outcome, Value};

/// The start of the year 10000.
const YEAR_10000_MS: i64 = 253_402_300_800_000;

/// The logical types whose values cannot be read without their schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Logical {
    Year,
    Date,
    Time {
        units_per_ms: i64,
    },
    Timestamp {
        units_per_ms: i64,
    },
    /// The unscaled value of a decimal.
    Decimal {
        scale: i64,
    },
}

impl Logical {
    /// The logical type of a Connect schema with this name and parameter `scale`.
    pub fn named(name: &str, scale: Option<i64>) -> Option<Logical> {
        let simple = name
            .strip_prefix("io.debezium.time.")
            .or_else(|| name.strip_prefix("org.apache.kafka.connect.data."))?;
        Some(match simple {
            "Year" => Logical::Year,
            "Date" => Logical::Date,
            "Time" => Logical::Time { units_per_ms: 1 },
            "MicroTime" | "MicroDuration" => Logical::Time { units_per_ms: 1_000 },
            "NanoTime" | "NanoDuration" => Logical::Time { units_per_ms: 1_000_000 },
            "Timestamp" => Logical::Timestamp { units_per_ms: 1 },
            "MicroTimestamp" => Logical::Timestamp { units_per_ms: 1_000 },
            "NanoTimestamp" => Logical::Timestamp { units_per_ms: 1_000_000 },
            "Decimal" => Logical::Decimal { scale: scale? },
            _ => return None,
        })
    }

    /// Whether a column of type `ty` gets another value than the stored one.
    pub fn changes(self, ty: &Type) -> bool {
        match (self, ty) {
            (Logical::Date, Type::Date)
            | (Logical::Timestamp { units_per_ms: 1 }, Type::Timestamp) => false,
            (Logical::Decimal { .. }, _) => ty.is_numeric(),
            _ => ty.is_temporal(),
        }
    }

    /// Converts a stored integer, or an unscaled decimal, to the type of its column.
    pub fn convert(self, stored: &Value, ty: &Type) -> Outcome {
        let meant = match (self, stored.as_i64(), stored.as_decimal()) {
            (Logical::Decimal { scale }, _, Some(unscaled)) => {
                BigDecimal::new(unscaled.as_bigint_and_exponent().0, scale).into()
            }
            (Logical::Year, Some(year), _) => Value::Date(
                temporal::days(year, 1, 1)
                    .ok_or_else(|| ValueError::out_of_range("The year does not exist."))?,
            ),
            (Logical::Date, Some(days), _) => from_number(days, &Type::Date)?,
            (Logical::Time { units_per_ms }, Some(units), _) => {
                // PostgreSQL allows the time 24:00, which is midnight here, as it is in a text.
                let ms = units.div_euclid(units_per_ms);
                from_units(if ms == DAY_MS { 0 } else { units }, units_per_ms, &Type::Time)?
            }
            (Logical::Timestamp { units_per_ms }, Some(units), _) => {
                return timestamp_as(from_units(units, units_per_ms, &Type::Timestamp)?, ty);
            }
            _ => return Ok(Value::Null),
        };
        adapt(meant, ty)
    }
}

/// Converts a stored number of time units. The highest and the lowest timestamp are infinite.
pub(crate) fn from_units(units: i64, units_per_ms: i64, ty: &Type) -> Outcome {
    Ok(match (units, ty) {
        (i64::MAX, Type::Timestamp) => Value::Timestamp(INFINITY_MS),
        (i64::MIN, Type::Timestamp) => Value::Timestamp(MINUS_INFINITY_MS),
        _ => {
            let micros = units.rem_euclid(units_per_ms) * 1_000 / units_per_ms;
            from_number(units.div_euclid(units_per_ms), ty)?.with_micros(micros as u16)
        }
    })
}

fn timestamp_as(timestamp: Value, ty: &Type) -> Outcome {
    match timestamp.as_i64() {
        // An infinite timestamp is beyond the range of dates.
        Some(ms) if *ty == Type::Date => {
            from_number(ms.div_euclid(DAY_MS).clamp(i32::MIN.into(), i32::MAX.into()), ty)
        }
        _ => adapt(timestamp, ty),
    }
}

/// Whether a timestamp is so late that its number was probably in a finer unit than milliseconds.
pub(crate) fn is_implausible(value: &Value) -> bool {
    matches!(value, Value::Timestamp(ms) | Value::FineTimestamp(ms, _) if (YEAR_10000_MS..INFINITY_MS).contains(ms))
}

/// What a change event has by default in place of a large value that its update did not change.
pub(super) const UNAVAILABLE_VALUE: &[u8] = b"__debezium_unavailable_value";

pub(crate) fn is_unavailable(value: &Value) -> bool {
    match value {
        Value::String(text) => text.as_bytes() == UNAVAILABLE_VALUE,
        _ => value.as_bytes() == Some(UNAVAILABLE_VALUE),
    }
}

/// Parses the text of a record's field as a number, date or time. Besides what CAST accepts, these
/// are Debezium's spellings: `Z` after a date or time, years with a sign, and infinities.
pub(super) fn parse_text(text: &str, ty: &Type) -> Outcome {
    let exact = |time: Value| time.with_micros(temporal::micros_of_text(text));
    cast::parse_exactly(text, ty).or_else(|error| match (text, ty) {
        ("infinity", Type::Date | Type::Timestamp) => {
            timestamp_as(Value::Timestamp(INFINITY_MS), ty)
        }
        ("-infinity", Type::Date | Type::Timestamp) => {
            timestamp_as(Value::Timestamp(MINUS_INFINITY_MS), ty)
        }
        ("POSITIVE_INFINITY", Type::Double) => Ok(f64::INFINITY.into()),
        ("NEGATIVE_INFINITY", Type::Double) => Ok(f64::NEG_INFINITY.into()),
        (_, Type::Time) if let Some(ms) = text.strip_suffix('Z').and_then(temporal::parse_time) => {
            Ok(exact(Value::Time(ms)))
        }
        _ if ty.is_temporal() && text.contains('-') => {
            timestamp_as(exact(Value::Timestamp(parse_instant(text).ok_or(error)?)), ty)
        }
        _ => Err(error),
    })
}

/// Parses a date or timestamp in UTC whose year may have a sign and more than four digits. A view
/// writes a local timestamp without `Z`.
fn parse_instant(text: &str) -> Option<i64> {
    let zoned = text.strip_suffix('Z');
    let text = zoned.unwrap_or(text);
    let (year, rest) = text.split_at(text.get(1..)?.find('-')? + 1);
    if zoned.is_none() && (year.len() < 4 || !rest.contains('T')) {
        return None;
    }
    let year: i64 = year.parse().ok()?;

    // The calendar repeats after 400 years, so parse the same day of a year with four digits.
    let ms = temporal::parse_timestamp(&format!("{:04}{rest}", year.rem_euclid(400)))?;
    let cycle_days = i64::from(temporal::days(2400, 1, 1)? - temporal::days(2000, 1, 1)?);
    year.div_euclid(400).checked_mul(cycle_days * DAY_MS)?.checked_add(ms)
}

/// The names of the fields of Debezium's `VariableScaleDecimal`, in their order.
pub(super) const VARIABLE_DECIMAL: [&str; 2] = ["scale", "value"];

/// Converts the two fields of a `VariableScaleDecimal` to the type of its column.
pub(super) fn variable_decimal(scale: &Value, digits: &Value, ty: &Type) -> Outcome {
    let (scale, digits) = scale
        .as_i64()
        .zip(digits.as_bytes())
        .ok_or_else(|| ValueError::mismatch("The decimal lacks its scale or its value."))?;
    adapt(internal::decimal(digits, scale)?, ty)
}
