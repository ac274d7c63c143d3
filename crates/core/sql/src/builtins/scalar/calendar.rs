//! The calendar functions of standard SQL, in UTC.

use bigdecimal::BigDecimal;

use super::{integer, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::temporal::{self, DAY_MS};
use crate::types::Type;
use crate::value::{Outcome, Value};

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("ADD_INTERVAL", &["(timestamp TIMESTAMP, months BIGINT, milliseconds BIGINT) TIMESTAMP"],
        "What `timestamp + INTERVAL …` computes. A day that the month lacks becomes its last.",
        ("ADD_INTERVAL(DATE '2024-01-31', 1, 0)", "2024-02-29T00:00:00.000"), Plain(add_interval)),
    Function::new("DATE_PART", &["(field STRING, timestamp TIMESTAMP) BIGINT"],
        "The YEAR, QUARTER, MONTH, ISO WEEK, DAY, DOW (Sunday is 0), ISODOW, DOY, HOUR, MINUTE, SECOND or EPOCH. `EXTRACT(field FROM timestamp)` gives the same as a DECIMAL.",
        ("DATE_PART('week', DATE '2021-01-03')", "53.0"), Prepared(|call| with_unit(call, |field, ms| part(field, ms).map(Value::BigInt)))),
    Function::new("DATE_TRUNC", &["(unit STRING, timestamp TIMESTAMP) TIMESTAMP"], "The start of the second, minute, hour, day, week (Monday), month, quarter or year.",
        ("DATE_TRUNC('quarter', DATE '2024-05-17')", "2024-04-01T00:00:00.000"), Prepared(|call| with_unit(call, |unit, ms| truncate(unit, ms).map(Value::Timestamp)))),
    Function::new("NORMALIZE_TIMESTAMP", &["(text STRING) STRING"], "A date with a time in one spelling, which sorts by time. Any other text is unchanged.",
        ("NORMALIZE_TIMESTAMP('2024-01-31 12:00+01:00')", "2024-01-31T11:00:00.000"), Plain(normalize)),
    Function::new("NOW", &["() TIMESTAMP"], "The current time.", ("NOW()", "1970-01-02T00:00:00.001"), Prepared(now)),
    Function::new("TIMESTAMP_DIFFERENCE", &["(end TIMESTAMP, start TIMESTAMP) BIGINT"], "What `end - start` computes: the milliseconds from one timestamp to another.",
        ("TIMESTAMP_DIFFERENCE(TIMESTAMP '2024-01-31 00:01', TIMESTAMP '2024-01-31')", "60000"),
        Prepared(difference)),
];

fn now(call: &Call<'_>) -> Result<Bound, ValueError> {
    let host = call.host.clone();
    Ok(Box::new(move |_| Ok(Value::Timestamp(host.now_ms()))))
}

/// With PostgreSQL's values, the operator has a decimal result, whose places are the microseconds.
fn difference(call: &Call<'_>) -> Result<Bound, ValueError> {
    let is_exact = *call.result != Type::BigInt;
    Ok(Box::new(move |args| {
        let ms = integer(args, 0).checked_sub(integer(args, 1)).ok_or_else(out_of_range)?;
        if !is_exact {
            return Ok(ms.into());
        }
        let micros = i128::from(args[0].micros()) - i128::from(args[1].micros());
        Ok(BigDecimal::new((i128::from(ms) * 1_000 + micros).into(), 3).into())
    }))
}

fn normalize(args: &[Value]) -> Outcome {
    let written = text(args, 0);
    let Some(ms) = temporal::parse_date_with_time(written) else { return Ok(args[0].clone()) };
    let fraction = written.split_once('.').and_then(|(_, rest)| rest.split(['Z', '+', '-']).next());
    let below_ms =
        fraction.and_then(|digits| digits.get(3..)).unwrap_or_default().trim_end_matches('0');
    Ok(format!("{}{below_ms}", Value::Timestamp(ms).display(&Type::Timestamp)).into())
}

fn out_of_range() -> ValueError {
    ValueError::out_of_range("The timestamp is out of range.")
}

fn with_unit(call: &Call<'_>, body: fn(&str, i64) -> Option<Value>) -> Result<Bound, ValueError> {
    let unit = call.constants[0]
        .as_ref()
        .and_then(Value::as_str)
        .ok_or_else(|| ValueError::argument("the unit must be a constant."))?
        .to_uppercase();
    body(&unit, 0).ok_or_else(|| ValueError::argument(format!("there is no unit {unit}.")))?;
    Ok(Box::new(move |args| body(&unit, integer(args, 1)).ok_or_else(out_of_range)))
}

/// The day of the week for a number of days since 1970; Monday is 0.
fn weekday(days: i64) -> i64 {
    (days + 3).rem_euclid(7)
}

fn part(field: &str, ms: i64) -> Option<i64> {
    let days = ms.div_euclid(DAY_MS);
    let (year, month, day) = temporal::civil(days);
    let day_of_year = |days| Some(days - i64::from(temporal::days(temporal::civil(days).0, 1, 1)?));
    Some(match field {
        "YEAR" => year,
        "QUARTER" => (month + 2) / 3,
        "MONTH" => month,
        // Compute the ISO 8601 week number from the week's Thursday, which determines the year that
        // the week belongs to.
        "WEEK" => day_of_year(days - weekday(days) + 3)? / 7 + 1,
        "DAY" => day,
        "DOW" => (weekday(days) + 1) % 7,
        "ISODOW" => weekday(days) + 1,
        "DOY" => day_of_year(days)? + 1,
        "HOUR" => ms.rem_euclid(DAY_MS) / 3_600_000,
        "MINUTE" => ms.rem_euclid(3_600_000) / 60_000,
        "SECOND" => ms.rem_euclid(60_000) / 1_000,
        "EPOCH" => ms.div_euclid(1_000),
        _ => return None,
    })
}

fn truncate(unit: &str, ms: i64) -> Option<i64> {
    let days = ms.div_euclid(DAY_MS);
    let (year, month, _) = temporal::civil(days);
    match temporal::calendar_unit(unit)? {
        (0, unit_ms) if unit_ms <= DAY_MS => ms.checked_sub(ms.rem_euclid(unit_ms)),
        (0, _) => (days - weekday(days)).checked_mul(DAY_MS),
        (months, _) => {
            Some(i64::from(temporal::days(year, month - (month - 1) % months, 1)?) * DAY_MS)
        }
    }
}

fn add_interval(args: &[Value]) -> Outcome {
    let ms = integer(args, 0);
    let (year, month, day) = temporal::civil(ms.div_euclid(DAY_MS));
    let months = (year * 12 + month - 1).saturating_add(integer(args, 1));
    let days = (1..=day)
        .rev()
        .find_map(|day| temporal::days(months.div_euclid(12), months.rem_euclid(12) + 1, day));
    let sum = days.and_then(|days| {
        (i64::from(days) * DAY_MS + ms.rem_euclid(DAY_MS)).checked_add(integer(args, 2))
    });
    Ok(Value::Timestamp(sum.ok_or_else(out_of_range)?).with_micros(args[0].micros()))
}
