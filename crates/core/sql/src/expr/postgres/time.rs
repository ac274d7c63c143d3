//! PostgreSQL's date and time functions, in UTC and for the years 1 to 9999.

use std::ops::Range;

use bigdecimal::BigDecimal;

use super::cast::from_decimal;
use super::{integer, string};
use crate::error::ValueError;
use crate::temporal::{self, civil};
use crate::types::Type;
use crate::value::{Outcome, Value};

// Durations in microseconds.
const MILLISECOND: i64 = 1_000;
const SECOND: i64 = 1_000 * MILLISECOND;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

const SUPPORTED: Range<i64> = -62_135_596_800 * SECOND..253_402_300_800 * SECOND;

const MONTHS: &str =
    "January February March April May June July August September October November December";
const WEEKDAYS: &str = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday";

fn checked(micros: Option<i64>) -> Result<i64, ValueError> {
    micros
        .filter(|micros| SUPPORTED.contains(micros))
        .ok_or_else(|| ValueError::out_of_range("A view computes only with the years 1 to 9999."))
}

/// A date, time or timestamp in microseconds since 1970.
fn instant(value: &Value) -> Result<i64, ValueError> {
    checked(integer(value).checked_mul(match value {
        Value::Date(_) => DAY,
        Value::Time(_) => MILLISECOND,
        _ => 1,
    }))
}

/// Casts a date or timestamp.
pub(super) fn convert(value: &Value, to: &Type) -> Outcome {
    let micros = instant(value)?;
    let date = Value::Date(micros.div_euclid(DAY) as i32);
    Ok(match to {
        Type::Timestamp => Value::Timestamp(micros),
        Type::Date => date,
        _ => date.display(&Type::Date).to_string().into(),
    })
}

/// Parses `23:59`, `23:59:59` or `23:59:59.999999` into microseconds.
fn time_of_day(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let is_complete = whole.len() == 8 || text.len() == 5 && fraction.is_empty();
    if !is_complete || fraction.len() > 6 || text.starts_with("24") {
        return None;
    }

    let seconds = i64::from(temporal::parse_time(text)?) / 1_000;
    Some(seconds * SECOND + format!("{fraction:0<6}").parse::<i64>().ok()?)
}

/// Parses the ISO 8601 forms that mean the same with and without a time zone.
pub(super) fn parse(text: &str, ty: &Type) -> Option<Value> {
    if *ty == Type::Time {
        let micros = time_of_day(text).filter(|micros| micros % MILLISECOND == 0)?;
        return Some(Value::Time((micros / MILLISECOND) as i32));
    }

    let (date, time) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let time = ["Z", "+00", "+00:00"].iter().find_map(|it| time.strip_suffix(it)).unwrap_or(time);
    let days = temporal::parse_date(date).filter(|_| date.len() == 10)?;
    let micros = instant(&Value::Date(days)).ok()? + time_of_day(time)?;
    Some(if *ty == Type::Date { Value::Date(days) } else { Value::Timestamp(micros) })
}

/// Parses an interval such as `1 year 2 mons` or `3 days 04:00:00` into months and microseconds.
pub(crate) fn parse_interval(text: &str) -> Option<(i64, i64)> {
    let text = text.to_ascii_lowercase();
    let mut words = text.split_ascii_whitespace().peekable();
    words.peek()?;

    let (mut months, mut micros) = (0_i64, 0_i64);
    while let Some(word) = words.next() {
        if word.contains(':') {
            micros = micros.checked_add(time_of_day(word)?)?;
            continue;
        }

        let count = i64::from(word.parse::<i32>().ok()?);
        let (unit_months, unit_ms) = temporal::calendar_unit(match words.next()? {
            "mon" | "mons" => "month",
            "min" | "mins" => "minute",
            "sec" | "secs" => "second",
            unit => unit,
        })?;
        months += count * unit_months;
        micros = micros.checked_add(count.checked_mul(unit_ms * MILLISECOND)?)?;
    }
    Some((months, micros))
}

pub(super) fn add_days(args: &[Value], _: &Type) -> Outcome {
    let micros = checked((integer(&args[0]) + integer(&args[1])).checked_mul(DAY))?;
    Ok(Value::Date((micros / DAY) as i32))
}

pub(super) fn days_between(args: &[Value], _: &Type) -> Outcome {
    Ok(Value::Integer(((instant(&args[0])? - instant(&args[1])?) / DAY) as i32))
}

/// Adds months, and then microseconds. A day that the new month lacks becomes its last one.
pub(super) fn add_interval(args: &[Value], _: &Type) -> Outcome {
    let micros = instant(&args[0])?;
    let (year, month, day) = civil(micros.div_euclid(DAY));
    let months = year * 12 + month - 1 + integer(&args[1]);

    let (year, month) = (months.div_euclid(12), months.rem_euclid(12) + 1);
    let days = (1..=day).rev().find_map(|day| temporal::days(year, month, day));
    let moved =
        days.and_then(|it| i64::from(it).checked_mul(DAY)?.checked_add(micros.rem_euclid(DAY)));
    checked(moved.and_then(|micros| micros.checked_add(integer(&args[2])))).map(Value::Timestamp)
}

fn first_day(year: i64, month: i64) -> i64 {
    temporal::days(year, month, 1).expect("the year is in the supported range").into()
}

fn days_since_monday(days: i64) -> i64 {
    (days + 3).rem_euclid(7)
}

fn unsupported(what: &str, name: &str) -> ValueError {
    ValueError::argument(format!("A materialized view does not support the {what} '{name}'."))
}

pub(super) fn date_trunc(args: &[Value], _: &Type) -> Outcome {
    let (unit, micros) = (string(&args[0]), instant(&args[1])?);
    let days = micros.div_euclid(DAY);
    let (year, month, _) = civil(days);

    Ok(Value::Timestamp(match temporal::calendar_unit(unit) {
        None => return Err(unsupported("unit", unit)),
        Some((0, unit_ms)) if unit_ms * MILLISECOND > DAY => (days - days_since_monday(days)) * DAY,
        Some((0, unit_ms)) => micros - micros.rem_euclid(unit_ms * MILLISECOND),
        Some((months, _)) => first_day(year, month - (month - 1) % months) * DAY,
    }))
}

/// A field of a timestamp that is a whole number.
fn field(name: &str, micros: i64) -> Result<i64, ValueError> {
    let days = micros.div_euclid(DAY);
    let (year, month, day) = civil(days);
    // A week belongs to the year of its Thursday.
    let thursday = days - days_since_monday(days) + 3;
    let (week_year, ..) = civil(thursday);

    Ok(match name {
        "year" => year,
        "quarter" => (month + 2) / 3,
        "month" => month,
        "day" => day,
        "doy" => days - first_day(year, 1) + 1,
        "dow" => (days_since_monday(days) + 1) % 7,
        "isodow" => days_since_monday(days) + 1,
        "isoyear" => week_year,
        "week" => (thursday - first_day(week_year, 1)) / 7 + 1,
        "hour" => micros.rem_euclid(DAY) / HOUR,
        "minute" => micros.rem_euclid(HOUR) / MINUTE,
        _ => return Err(unsupported("field", name)),
    })
}

pub(super) fn extract(args: &[Value], ty: &Type) -> Outcome {
    let micros = instant(&args[1])?;
    let number = match string(&args[0]) {
        "epoch" => BigDecimal::new(micros.into(), 6),
        "second" => BigDecimal::new(micros.rem_euclid(MINUTE).into(), 6),
        name => field(name, micros)?.into(),
    };
    from_decimal(number, ty)
}

/// The patterns of TO_CHAR, each before those with which it begins.
const PATTERNS: &str = "YYYY IYYY YY MONTH Month MON Mon MM DAY Day DY Dy DDD DD IW Q HH24 HH12 HH \
                        MI SS MS US AM PM";

/// Formats a timestamp. Outside quotes it refuses every other letter, which may be a pattern in
/// PostgreSQL.
pub(super) fn to_char(args: &[Value], _: &Type) -> Outcome {
    let (micros, format) = (instant(&args[0])?, string(&args[1]));
    let refusal = || unsupported("format", format);
    // SSSS would be read as SS twice.
    if format.is_empty() || format.contains('\\') || format.to_uppercase().contains("SSSS") {
        return Err(refusal());
    }

    let mut result = String::new();
    let mut rest = format;
    while let Some(first) = rest.chars().next() {
        if first == '"' {
            let (quoted, after) = rest[1..].split_once('"').ok_or_else(refusal)?;
            result.push_str(quoted);
            rest = after;
        } else if first.is_ascii_alphabetic() {
            let unpadded = rest.strip_prefix("FM");
            rest = unpadded.unwrap_or(rest);
            let is_next = |it: &&str| rest.starts_with(it) || rest.starts_with(&it.to_lowercase());
            let length = PATTERNS.split(' ').find(is_next).ok_or_else(refusal)?.len();
            result.push_str(&formatted(&rest[..length], unpadded.is_none(), micros)?);
            rest = &rest[length..];
        } else {
            result.push(first);
            rest = &rest[first.len_utf8()..];
        }
    }
    Ok(result.into())
}

fn formatted(pattern: &str, is_padded: bool, micros: i64) -> Result<String, ValueError> {
    let width = |width: usize| if is_padded { width } else { 0 };
    let number = |number: i64, digits: usize| format!("{number:0digits$}", digits = width(digits));
    let name = |names: &'static str, number: i64| {
        names.split(' ').nth(number as usize - 1).expect("each month and weekday has a name")
    };

    let text = match pattern.to_uppercase().as_str() {
        "YYYY" => number(field("year", micros)?, 4),
        "IYYY" => number(field("isoyear", micros)?, 4),
        "YY" => number(field("year", micros)? % 100, 2),
        "Q" => number(field("quarter", micros)?, 1),
        "MONTH" => format!("{:1$}", name(MONTHS, field("month", micros)?), width(9)),
        "MON" => name(MONTHS, field("month", micros)?)[..3].to_owned(),
        "MM" => number(field("month", micros)?, 2),
        "IW" => number(field("week", micros)?, 2),
        "DAY" => format!("{:1$}", name(WEEKDAYS, field("isodow", micros)?), width(9)),
        "DY" => name(WEEKDAYS, field("isodow", micros)?)[..3].to_owned(),
        "DDD" => number(field("doy", micros)?, 3),
        "DD" => number(field("day", micros)?, 2),
        "HH24" => number(field("hour", micros)?, 2),
        "HH12" | "HH" => number((field("hour", micros)? + 11) % 12 + 1, 2),
        "MI" => number(field("minute", micros)?, 2),
        "SS" => number(micros.rem_euclid(MINUTE) / SECOND, 2),
        "MS" => format!("{:03}", micros.rem_euclid(SECOND) / MILLISECOND),
        "US" => format!("{:06}", micros.rem_euclid(SECOND)),
        _ => if field("hour", micros)? < 12 { "AM" } else { "PM" }.to_owned(),
    };

    Ok(match (pattern.starts_with(char::is_lowercase), pattern.ends_with(char::is_lowercase)) {
        (true, _) => text.to_lowercase(),
        (false, true) => text,
        (false, false) => text.to_uppercase(),
    })
}
