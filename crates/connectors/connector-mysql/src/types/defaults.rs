//! Converts MySQL column defaults to Connect values, and supplies the epoch as the substitute for a
//! zero date in a NOT NULL column.

use headwater_change_events::time::SECOND_US;
use headwater_connect_data::{Schema, Value};

use super::{Cell, DateTime, Kind};

const EPOCH: DateTime = DateTime { year: 1970, month: 1, day: 1, us: 0 };

impl Kind {
    /// Converts the literal of a column's DEFAULT clause to a Connect value; `None` if Debezium
    /// would give the field no default.
    pub fn default_value(&self, literal: &str, schema: &Schema) -> Option<Value> {
        let number = match literal.to_ascii_lowercase().trim() {
            "true" => "1".to_owned(),
            "false" => "0".to_owned(),
            other => other.to_owned(),
        };

        let bits;
        let cell = match self {
            Self::Text(_) | Self::Enum { .. } => return Some(literal.into()),
            Self::Binary { mode, .. } => return Some(mode.value(literal.into())),
            Self::Boolean | Self::Integer { .. } | Self::Year => {
                let integer = number
                    .parse::<i128>()
                    .ok()
                    .or(number.parse::<f64>().ok().map(|it| it.round() as i128));
                Cell::Integer { bits: integer? as u64, bytes: 8 }
            }
            Self::Float32 | Self::Float64 => Cell::Double(number.parse().ok()?),
            Self::Decimal { .. } => Cell::Bytes(number.as_bytes()),
            Self::Bits { length } => {
                bits = u64::from_str_radix(&number, 2).ok().or(number.parse().ok())?.to_be_bytes();
                Cell::Bytes(
                    bits.get(8usize.checked_sub(length.unsigned_abs().div_ceil(8) as usize)?..)?,
                )
            }
            Self::Time(_) => Cell::Time(time_us(number.rsplit(' ').next()?)?),
            Self::Date { .. } | Self::DateTime { .. } | Self::Timestamp { .. } => {
                let time = date_time(&number).filter(|time| !time.is_zero());
                match time.filter(|time| *time != EPOCH || !matches!(self, Self::Timestamp { .. }))
                {
                    Some(time) => Cell::DateTime(time),
                    None => return self.epoch(schema).filter(|_| !schema.is_optional()),
                }
            }
            _ => return None,
        };

        self.value(&cell, schema)
    }

    /// Returns the Unix epoch (1970-01-01) as a value of this column type; `None` if the type has
    /// no date.
    pub fn epoch(&self, schema: &Schema) -> Option<Value> {
        let without_fraction =
            if let Self::Timestamp { .. } = self { &Self::Timestamp { digits: 0 } } else { self };
        without_fraction.value(&Cell::DateTime(EPOCH), schema)
    }
}

/// Parses a date and time such as `2024-02-29[ 13:14:15[.123]]`.
fn date_time(text: &str) -> Option<DateTime> {
    let (date, time) = text.split_once([' ', 't']).unwrap_or((text, "0"));
    let mut parts =
        date.split(|c: char| c.is_ascii_punctuation()).map(|part| part.parse::<u16>().ok());
    let (year, month, day) = (parts.next()??, parts.next()??, parts.next()??);
    Some(DateTime {
        year,
        month: month.try_into().ok()?,
        day: day.try_into().ok()?,
        us: time_us(time)?,
    })
}

/// Parses a time such as `[-]838[:59[:59[.123]]]` into microseconds.
fn time_us(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let part_s = |(part, unit): (&str, i64)| Some(i64::from(part.parse::<u16>().ok()?) * unit);
    let seconds: i64 = whole
        .trim_start_matches('-')
        .split(':')
        .zip([3600, 60, 1])
        .map(part_s)
        .sum::<Option<_>>()?;
    let us = seconds * SECOND_US + format!("{fraction:0<6}").get(..6)?.parse::<i64>().ok()?;
    Some(if text.starts_with('-') { -us } else { us })
}
