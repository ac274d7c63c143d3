//! Debezium's representations of dates and times. No time zone of the machine is involved.
//!
//! This module does its own calendar arithmetic, because PostgreSQL's years, from 4713 BC to
//! 5874897, exceed the range of date libraries.

use std::fmt::Write as _;

use headwater_connect_data::{SchemaBuilder, SchemaType, Value, choices};
use headwater_java::calendar::civil;
pub use headwater_java::calendar::days_from_civil;

use crate::values::named;

pub const SECOND_US: i64 = 1_000_000;
pub const DAY_US: i64 = 86_400 * SECOND_US;

choices! {
    /// `time.precision.mode`.
    pub enum TimeMode {
        Adaptive = "adaptive",
        AdaptiveTimeMicroseconds = "adaptive_time_microseconds",
        Connect = "connect",
        IsoString = "isostring",
        Microseconds = "microseconds",
        Nanoseconds = "nanoseconds",
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Milliseconds for a time or timestamp, and days for a date.
    Milliseconds,
    Microseconds,
    Nanoseconds,
    /// Values use Kafka Connect's logical types Date, Time and Timestamp.
    Connect,
    IsoString,
}

impl TimeMode {
    pub fn date_unit(self) -> Unit {
        match self {
            Self::Connect => Unit::Connect,
            Self::IsoString => Unit::IsoString,
            _ => Unit::Milliseconds,
        }
    }

    /// The unit for a time column whose precision is `digits`.
    pub fn time_unit(self, digits: usize) -> Unit {
        if self == Self::AdaptiveTimeMicroseconds {
            Unit::Microseconds
        } else {
            self.timestamp_unit(digits)
        }
    }

    pub fn timestamp_unit(self, digits: usize) -> Unit {
        match self {
            Self::Connect => Unit::Connect,
            Self::IsoString => Unit::IsoString,
            Self::Adaptive | Self::AdaptiveTimeMicroseconds if digits <= 3 => Unit::Milliseconds,
            Self::Nanoseconds => Unit::Nanoseconds,
            _ => Unit::Microseconds,
        }
    }
}

/// A conversion returns None if the value does not fit the unit.
impl Unit {
    pub fn date_schema(self) -> SchemaBuilder {
        match self {
            Self::Connect => SchemaBuilder::date(),
            Self::IsoString => named(SchemaType::String, "time.IsoDate"),
            _ => named(SchemaType::Int32, "time.Date"),
        }
    }

    pub fn time_schema(self) -> SchemaBuilder {
        match self {
            Self::Connect => SchemaBuilder::time(),
            Self::Milliseconds => named(SchemaType::Int32, "time.Time"),
            Self::Microseconds => named(SchemaType::Int64, "time.MicroTime"),
            Self::Nanoseconds => named(SchemaType::Int64, "time.NanoTime"),
            Self::IsoString => named(SchemaType::String, "time.IsoTime"),
        }
    }

    pub fn timestamp_schema(self) -> SchemaBuilder {
        match self {
            Self::Connect => SchemaBuilder::timestamp(),
            Self::Milliseconds => named(SchemaType::Int64, "time.Timestamp"),
            Self::Microseconds => named(SchemaType::Int64, "time.MicroTimestamp"),
            Self::Nanoseconds => named(SchemaType::Int64, "time.NanoTimestamp"),
            Self::IsoString => named(SchemaType::String, "time.IsoTimestamp"),
        }
    }

    pub fn date(self, days: i64) -> Option<Value> {
        Some(match self {
            Self::IsoString => format!("{}Z", iso_date(days)).into(),
            Self::Connect => Value::Date(days.try_into().ok()?),
            _ => Value::Int32(days.try_into().ok()?),
        })
    }

    pub fn time(self, us: i64) -> Option<Value> {
        Some(match self {
            Self::Milliseconds => Value::Int32((us / 1000).try_into().ok()?),
            Self::Microseconds => Value::Int64(us),
            Self::Nanoseconds => Value::Int64(us.checked_mul(1000)?),
            Self::Connect => Value::Time((us / 1000).try_into().ok()?),
            Self::IsoString => with_iso_time(String::new(), us.rem_euclid(DAY_US), 0).into(),
        })
    }

    pub fn timestamp(self, instant: Instant) -> Option<Value> {
        let us = i128::from(instant.days) * i128::from(DAY_US) + i128::from(instant.us);
        Some(match self {
            Self::Milliseconds => Value::Int64(us.div_euclid(1000).try_into().ok()?),
            Self::Microseconds => Value::Int64(us.try_into().ok()?),
            Self::Nanoseconds => Value::Int64((us * 1000).try_into().ok()?),
            Self::Connect => Value::Timestamp(us.div_euclid(1000).try_into().ok()?),
            Self::IsoString => instant.iso(0).into(),
        })
    }
}

/// A point in time in UTC.
#[derive(Clone, Copy, Debug)]
pub struct Instant {
    /// Days since 1970-01-01.
    pub days: i64,
    /// Microseconds since midnight.
    pub us: i64,
}

impl Instant {
    pub fn from_ms(ms: i64) -> Self {
        Self { days: ms.div_euclid(DAY_US / 1000), us: ms.rem_euclid(DAY_US / 1000) * 1000 }
    }

    /// Formats the instant as ISO 8601 with `digits` decimals, or with as many as needed if
    /// `digits` is 0.
    pub fn iso(self, digits: usize) -> String {
        with_iso_time(iso_date(self.days) + "T", self.us, digits)
    }
}

/// Formats days since 1970-01-01 as an ISO date, as Java's `LocalDate` does. This is the inverse of
/// [`days_from_civil`].
fn iso_date(days: i64) -> String {
    let (year, month, day) = civil(days);
    match year {
        0..=9999 => format!("{year:04}-{month:02}-{day:02}"),
        _ => format!("{year:+05}-{month:02}-{day:02}"),
    }
}

/// Appends `13:14:15.123Z`, with `digits` decimals, or with as many as the value needs if that
/// is 0.
fn with_iso_time(mut text: String, us: i64, digits: usize) -> String {
    let seconds = us / SECOND_US;
    let fraction = us % SECOND_US;
    let _ = write!(
        text,
        "{:02}:{:02}:{:02}.{fraction:06}",
        seconds / 3600,
        seconds / 60 % 60,
        seconds % 60
    );
    let length = match digits {
        0 => text.trim_end_matches('0').trim_end_matches('.').len(),
        _ => text.len() - 6 + digits,
    };
    text.truncate(length);
    text + "Z"
}
