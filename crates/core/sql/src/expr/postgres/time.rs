//! PostgreSQL's date and time functions, in UTC and for the years 1 to 9999.

use std::ops::Range;

use bigdecimal::{BigDecimal, ToPrimitive};
use jiff::Timestamp;
use jiff::tz::{self, TimeZone};

use super::cast::from_decimal;
use super::interval::Interval;
use super::{TIMESTAMPTZ, double, integer, out_of_range, session_zone, string, unsupported};
use crate::error::ValueError;
use crate::format::logical::from_units;
use crate::temporal::{self, civil};
use crate::types::Type;
use crate::value::{Outcome, Value};

// Durations in microseconds.
pub(super) const MILLISECOND: i64 = 1_000;
pub(super) const SECOND: i64 = 1_000 * MILLISECOND;
pub(super) const MINUTE: i64 = 60 * SECOND;
pub(super) const HOUR: i64 = 60 * MINUTE;
pub(super) const DAY: i64 = 24 * HOUR;

pub(super) const SUPPORTED: Range<i64> = -62_135_596_800 * SECOND..253_402_300_800 * SECOND;

fn checked(micros: Option<i64>) -> Result<i64, ValueError> {
    micros
        .filter(|micros| SUPPORTED.contains(micros))
        .ok_or_else(|| ValueError::out_of_range("Functions compute only with the years 1 to 9999."))
}

/// A date, time or timestamp in microseconds since 1970.
pub(super) fn instant(value: &Value) -> Result<i64, ValueError> {
    checked(integer(value).checked_mul(match value {
        Value::Date(_) => DAY,

        _ => 1,
    }))
}

/// Converts the time or the timestamp of a stream, which counts milliseconds.
pub(super) fn in_microseconds(args: &[Value], ty: &Type) -> Outcome {
    let micros = match args[0].in_units(MILLISECOND) {
        Some(infinite @ (i64::MIN | i64::MAX)) => infinite,
        finite => checked(finite)?,
    };
    Ok(if *ty == Type::Time { micros.into() } else { Value::Timestamp(micros) })
}

/// A timestamp as the queries of streams have it.
pub(super) fn in_milliseconds(args: &[Value], _: &Type) -> Outcome {
    from_units(integer(&args[0]), MILLISECOND, &Type::Timestamp)
}

/// Converts the dates by which a source represents `infinity` and `-infinity` to those of the texts.
pub(super) fn with_own_infinity(value: &Value) -> Value {
    match value {
        Value::Date(2_146_033_979) => Value::Date(i32::MAX),
        Value::Date(-2_147_472_691) => Value::Date(i32::MIN),
        other => other.clone(),
    }
}

/// Casts a date or timestamp to another type of time.
pub(super) fn convert(value: &Value, to: &Type) -> Outcome {
    Ok(match (value, to) {
        (_, Type::Date) => Value::Date(instant(value)?.div_euclid(DAY) as i32),
        (_, Type::Time) => instant(value)?.rem_euclid(DAY).into(),
        (Value::Timestamp(_), _) => value.clone(),
        // A comparison with a timestamp casts every date, so this has no limit of years.
        _ => Value::Timestamp(match with_own_infinity(value) {
            Value::Date(i32::MAX) => i64::MAX,
            Value::Date(i32::MIN) => i64::MIN,
            date => integer(&date).checked_mul(DAY).ok_or_else(|| out_of_range(to))?,
        }),
    })
}

/// Hours, minutes and seconds, without a sign and without trailing zeros.
pub(super) fn clock_text(micros: i64) -> String {
    let [hours, minutes, seconds, fraction] =
        [micros / HOUR, micros % HOUR / MINUTE, micros % MINUTE / SECOND, micros % SECOND]
            .map(i64::abs);
    let text = format!("{hours:02}:{minutes:02}:{seconds:02}.{fraction:06}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

pub(super) fn to_text(value: &Value, ty: &Type) -> Result<String, ValueError> {
    let date = convert(value, &Type::Date)?.display(&Type::Date).to_string();
    let time = clock_text(instant(value)?.rem_euclid(DAY));
    Ok(match *ty {
        Type::Date => date,
        Type::Time if integer(value) == DAY => clock_text(DAY),
        Type::Time => time,
        TIMESTAMPTZ => format!("{date} {time}+00"),
        _ => format!("{date} {time}"),
    })
}

fn digits(text: &str) -> Option<i64> {
    text.parse().ok().filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Parses `23:59`, `23:59:59` or `23:59:59.999999`, with any number of hours, into microseconds.
pub(super) fn parse_clock(text: &str) -> Option<i64> {
    let (hours, rest) = text.split_once(':')?;
    let (minutes, rest) = rest.split_once(':').unwrap_or((rest, "0"));
    let (seconds, fraction) = rest.split_once('.').unwrap_or((rest, ""));

    let [minutes, seconds] = [minutes, seconds].map(|it| digits(it).filter(|it| *it < 60));
    let fraction = digits(&format!("{fraction:0<6}")).filter(|_| fraction.len() <= 6)?;
    digits(hours)?.checked_mul(HOUR)?.checked_add(minutes? * MINUTE + seconds? * SECOND + fraction)
}

/// Parses a date that begins with its year, such as `2024-01-31`, `2024/1/31` or `20240131`. The
/// meaning of the others depends on a setting of PostgreSQL.
fn parse_date(text: &str) -> Option<i32> {
    let [year, month, day] = date_fields(text)?;
    temporal::days(year, month, day)
}

fn date_fields(text: &str) -> Option<[i64; 3]> {
    let [year, month, day] = match Vec::from_iter(text.splitn(3, ['-', '/']))[..] {
        [year, month, day] if year.len() == 4 => [year, month, day],
        [_] if text.len() == 8 => [text.get(..4)?, text.get(4..6)?, text.get(6..)?],
        _ => return None,
    };
    Some([digits(year)?, digits(month)?, digits(day)?])
}

/// Whether a text begins with the form of a date that does not exist, such as `2023-02-29`.
pub(super) fn has_no_such_day(text: &str) -> bool {
    let date = text.split(['T', ' ']).next().unwrap_or_default();
    date_fields(date).is_some() && parse_date(date).is_none()
}

pub(super) fn parse(text: &str, ty: &Type) -> Option<Value> {
    let time_of_day = |text: &str| parse_clock(text.trim_ascii()).filter(|micros| *micros < DAY);
    match (text, ty) {
        (_, Type::Time) => return time_of_day(text).map(Value::from),
        ("epoch", _) => return convert(&Value::Timestamp(0), ty).ok(),
        ("infinity", Type::Date) => return Some(Value::Date(i32::MAX)),
        ("-infinity", Type::Date) => return Some(Value::Date(i32::MIN)),
        ("infinity", _) => return Some(Value::Timestamp(i64::MAX)),
        ("-infinity", _) => return Some(Value::Timestamp(i64::MIN)),
        _ => {}
    }

    let (date, rest) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let (time, zone) = rest.split_at(rest.find(['Z', 'U', '+', '-']).unwrap_or(rest.len()));
    let local = i64::from(parse_date(date)?) * DAY + time_of_day(time)?;
    let shift_ms = temporal::parse_timestamp(&format!("1970T00{}", zone.trim_end_matches("UTC")))?;

    // Only TIMESTAMPTZ applies an offset, and a declared TIMESTAMP may or may not be one.
    let micros = match *ty {
        TIMESTAMPTZ => local + shift_ms * MILLISECOND,
        Type::Timestamp if shift_ms != 0 => return None,
        _ => local,
    };
    convert(&Value::Timestamp(checked(Some(micros)).ok()?), ty).ok()
}

pub(super) fn make_date(args: &[Value], ty: &Type) -> Outcome {
    let days = temporal::days(integer(&args[0]), integer(&args[1]), integer(&args[2]));
    convert(&Value::Date(days.ok_or_else(|| out_of_range(ty))?), ty)
}

pub(super) fn make_time(args: &[Value], ty: &Type) -> Outcome {
    let (hour, minute) = (integer(&args[0]), integer(&args[1]));
    let micros = (double(&args[2]) * 1e6).round_ties_even().to_i64();
    let micros =
        micros.filter(|it| hour >= 0 && (0..60).contains(&minute) && (0..=MINUTE).contains(it));

    let time = micros.map(|micros| hour * HOUR + minute * MINUTE + micros);
    time.filter(|time| *time < DAY).map(Value::from).ok_or_else(|| out_of_range(ty))
}

/// A period includes its start but not its end, and its two times can come in either order.
pub(super) fn overlaps(args: &[Value], _: &Type) -> Outcome {
    let mut periods = [0, 2].map(|index| {
        let (a, b) = (args[index].as_i64(), args[index + 1].as_i64());
        a.zip(b).map_or((a.or(b), None), |_| (a.min(b), a.max(b)))
    });
    periods.sort_unstable();

    Ok(match periods {
        [(Some(start), Some(end)), (Some(next), _)] if start < next && next < end => true.into(),
        [(start, Some(_)), (next, Some(_))] => (start == next).into(),
        _ => Value::Null,
    })
}

pub(super) fn from_epoch(args: &[Value], _: &Type) -> Outcome {
    // PostgreSQL rounds the time since its own epoch.
    const YEAR_2000: i64 = 946_684_800;
    let micros = ((double(&args[0]) - YEAR_2000 as f64) * 1e6).round_ties_even().to_i64();
    checked(micros.and_then(|it| it.checked_add(YEAR_2000 * SECOND))).map(Value::Timestamp)
}

/// PostgreSQL takes these abbreviations for fixed offsets, even if a zone has the same name.
const ABBREVIATIONS: [(&str, i8); 8] = [
    ("UTC", 0),
    ("GMT", 0),
    ("CET", 1),
    ("JST", 9),
    ("EST", -5),
    ("CST", -6),
    ("MST", -7),
    ("PST", -8),
];

/// AT TIME ZONE. The type of the result gives the direction.
pub(super) fn at_time_zone(args: &[Value], ty: &Type) -> Outcome {
    let name = string(&args[0]);
    let zone = match ABBREVIATIONS.iter().find(|it| it.0.eq_ignore_ascii_case(name)) {
        Some(&(_, hours)) => Some(TimeZone::fixed(tz::offset(hours))),
        None if let Some(own) = name.strip_prefix(session_zone::PREFIX) => session_zone::rules(own),
        None => TimeZone::get(name).ok().filter(|_| name.contains('/')),
    };
    let zone = zone.ok_or_else(|| unsupported("time zone", name))?;
    if matches!(args[1], Value::Timestamp(i64::MIN | i64::MAX)) {
        return Ok(args[1].clone());
    }

    let micros = instant(&args[1])?;
    let shifted = Timestamp::from_second(micros.div_euclid(SECOND)).ok().and_then(|time| {
        if *ty != TIMESTAMPTZ {
            return Some(micros + i64::from(zone.to_offset(time).seconds()) * SECOND);
        }
        let later = zone.to_ambiguous_timestamp(TimeZone::UTC.to_datetime(time)).later().ok()?;
        Some(later.as_second() * SECOND + micros.rem_euclid(SECOND))
    });
    checked(shifted).map(Value::Timestamp)
}

pub(super) fn date_bin(args: &[Value], _: &Type) -> Outcome {
    let stride = Interval::of(&args[0]);
    let length = stride.length().to_i64().filter(|length| *length > 0 && stride.months == 0);
    let length = length.ok_or_else(|| unsupported("stride", &stride.to_string()))?;

    let (micros, origin) = (instant(&args[1])?, instant(&args[2])?);
    checked(micros.checked_sub((micros - origin).rem_euclid(length))).map(Value::Timestamp)
}

pub(super) fn add_days(args: &[Value], _: &Type) -> Outcome {
    let micros = checked((integer(&args[0]) + integer(&args[1])).checked_mul(DAY))?;
    Ok(Value::Date((micros / DAY) as i32))
}

pub(super) fn days_between(args: &[Value], _: &Type) -> Outcome {
    Ok(Value::Integer(((instant(&args[0])? - instant(&args[1])?) / DAY) as i32))
}

/// Adds months, and then the rest. A day that the new month lacks becomes its last one.
pub(super) fn add_interval(args: &[Value], ty: &Type) -> Outcome {
    let (micros, interval) = (instant(&args[0])?, Interval::of(&args[1]));
    if *ty == Type::Time {
        return Ok((micros + interval.micros % DAY).rem_euclid(DAY).into());
    }

    let (year, month, day) = civil(micros.div_euclid(DAY));
    let months = year * 12 + month - 1 + interval.months;

    let (year, month) = (months.div_euclid(12), months.rem_euclid(12) + 1);
    let days = (1..=day).rev().find_map(|day| temporal::days(year, month, day));
    let moved = days.and_then(|it| {
        (i64::from(it) + interval.days).checked_mul(DAY)?.checked_add(micros.rem_euclid(DAY))
    });
    checked(moved.and_then(|micros| micros.checked_add(interval.micros))).map(Value::Timestamp)
}

fn first_day(year: i64, month: i64) -> i64 {
    temporal::days(year, month, 1).expect("the year is in the supported range").into()
}

fn days_since_monday(days: i64) -> i64 {
    (days + 3).rem_euclid(7)
}

/// The cast to a timestamp with fewer places. A half goes away from the year 2000, from which
/// PostgreSQL counts.
pub(super) fn round(args: &[Value], ty: &Type) -> Outcome {
    const YEAR_2000: i128 = 946_684_800_000_000;
    let micros = match args[0] {
        Value::Timestamp(micros) if micros != i64::MIN && micros != i64::MAX => micros,
        _ => return Ok(args[0].clone()),
    };

    let step = 10_i128.pow(6 - super::integer(&args[1]) as u32);
    let distance = i128::from(micros) - YEAR_2000;
    let rounded = YEAR_2000 + distance.signum() * ((distance.abs() + step / 2) / step * step);
    i64::try_from(rounded).map(Value::Timestamp).map_err(|_| super::out_of_range(ty))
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
pub(super) fn field(name: &str, micros: i64) -> Result<i64, ValueError> {
    let days = micros.div_euclid(DAY);
    let (year, month, day) = civil(days);
    // A week belongs to the year of its Thursday.
    let thursday = days - days_since_monday(days) + 3;
    let (week_year, ..) = civil(thursday);

    Ok(match name {
        "century" => (year + 99) / 100,
        "decade" => year / 10,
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
        "microsecond" => micros.rem_euclid(MINUTE),
        _ => return Err(unsupported("field", name)),
    })
}

pub(super) fn extract(args: &[Value], ty: &Type) -> Outcome {
    // A source's TIME can be 24:00.
    if matches!(args[1], Value::BigInt(DAY)) && string(&args[0]) == "hour" {
        return from_decimal(24.into(), ty);
    }

    let micros = instant(&args[1])?;
    let number = match string(&args[0]) {
        "epoch" => BigDecimal::new(micros.into(), 6),
        "second" => BigDecimal::new(micros.rem_euclid(MINUTE).into(), 6),
        "millisecond" => BigDecimal::new(micros.rem_euclid(MINUTE).into(), 3),
        name => field(name, micros)?.into(),
    };
    from_decimal(number, ty)
}
