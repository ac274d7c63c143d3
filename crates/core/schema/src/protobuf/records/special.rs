//! Protobuf well-known types with a special JSON mapping, and the parsing and formatting of those
//! that map to strings, such as `Timestamp` and `Duration`.

use super::compile::camel_case;
use crate::record::time::{self, SECOND};

/// The largest Protobuf `Duration`: about 10,000 years.
const MAX_DURATION_SECONDS: i128 = 315_576_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Special {
    Any,
    Duration,
    Timestamp,
    FieldMask,
    /// A well-known type such as `Struct`, `ListValue` or `Int32Value`, which is represented in
    /// JSON by the value of its only field.
    Wrapper,
    Value,
}

impl Special {
    pub fn of(full_name: &str) -> Option<Self> {
        Some(match full_name.strip_prefix("google.protobuf.")? {
            "Any" => Self::Any,
            "Duration" => Self::Duration,
            "Timestamp" => Self::Timestamp,
            "FieldMask" => Self::FieldMask,
            "Value" => Self::Value,
            "Struct" | "ListValue" | "DoubleValue" | "FloatValue" | "Int64Value"
            | "UInt64Value" | "Int32Value" | "UInt32Value" | "BoolValue" | "StringValue"
            | "BytesValue" => Self::Wrapper,
            _ => return None,
        })
    }
}

pub fn print_timestamp(seconds: i128, nanos: i128) -> Option<String> {
    time::print_date_time(seconds * SECOND + nanos)
        .filter(|_| (0..SECOND).contains(&nanos))
        .map(|text| text + "Z")
}

/// Parses a timestamp into seconds and nanoseconds. A time without an offset is in UTC.
pub fn parse_timestamp(text: &str) -> Option<(i128, i128)> {
    let (written, offset) = time::parse_date_time(text)?;
    let nanos = written - offset.unwrap_or(0);
    time::print_date(nanos.div_euclid(time::DAY))
        .map(|_| (nanos.div_euclid(SECOND), nanos.rem_euclid(SECOND)))
}

pub fn print_duration(seconds: i128, nanos: i128) -> Option<String> {
    let is_valid =
        seconds.abs() <= MAX_DURATION_SECONDS && nanos.abs() < SECOND && seconds * nanos >= 0;
    let sign = if seconds < 0 || nanos < 0 { "-" } else { "" };
    is_valid.then(|| format!("{sign}{}{}s", seconds.abs(), time::print_fraction(nanos.abs())))
}

pub fn parse_duration(text: &str) -> Option<(i128, i128)> {
    let (sign, unsigned) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    let (seconds, nanos) = time::split_fraction(unsigned.strip_suffix('s')?)?;
    let seconds = i128::from(seconds.parse::<u64>().ok()?);
    (seconds <= MAX_DURATION_SECONDS).then_some((sign * seconds, sign * nanos))
}

/// Converts a `FieldMask` path to its JSON form; `None` if that would be read back as another path.
pub fn print_mask_path(path: &str) -> Option<String> {
    Some(camel_case(path)).filter(|printed| !path.contains(',') && parse_mask_path(printed) == path)
}

pub fn parse_mask_path(text: &str) -> String {
    let snake_case =
        |c: char| c.is_ascii_uppercase().then_some('_').into_iter().chain([c.to_ascii_lowercase()]);
    text.chars().flat_map(snake_case).collect()
}
