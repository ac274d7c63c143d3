//! Functions of dates and times. Without a zone they use UTC, so that a result does not depend on
//! the server.

use headwater_java::date_time_formatter::{DateTimeFormatter, ExactTime};

use super::{Compiled, integer, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::temporal::DAY_MS;
use crate::types::Type;
use crate::value::{Outcome, Value};
use crate::zone::{BundledRules, Zone};

const OF_DATE: &[&str] = &["(unit UNIT, count INT, date DATE) DATE"];
const OF_TIME: &[&str] = &["(unit UNIT, count INT, time TIME) TIME"];
const OF_TIMESTAMP: &[&str] = &["(unit UNIT, count INT, timestamp TIMESTAMP) TIMESTAMP"];

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("CONVERT_TZ", &["(timestamp TIMESTAMP, from STRING, to STRING) TIMESTAMP"], "The local time of one zone as that of another.",
        ("CONVERT_TZ(FROM_UNIXTIME(0), 'UTC', 'Asia/Tokyo')", "1970-01-01T09:00:00.000"), Prepared(convert_tz)),
    Function::new("DATEADD", OF_DATE, "A later date. The unit is MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS.",
        ("DATEADD(DAYS, 31, FROM_DAYS(0))", "1970-02-01"), Plain(|args| shift(args, 1))),
    Function::new("DATESUB", OF_DATE, "An earlier date.", ("DATESUB(HOURS, 24, FROM_DAYS(0))", "1969-12-31"), Plain(|args| shift(args, -1))),
    Function::new("DATETOSTRING", &["(days INT, pattern STRING) STRING"], "As FORMAT_DATE, for days since 1970.",
        ("DATETOSTRING(1, 'dd.MM.yyyy')", "02.01.1970"), Prepared(format_date)),
    Function::new("FORMAT_DATE", &["(date DATE, pattern STRING) STRING"], "A date as text. Patterns are those of Java's DateTimeFormatter, with English names.",
        ("FORMAT_DATE(FROM_DAYS(0), 'EEEE, MMM d')", "Thursday, Jan 1"), Prepared(format_date)),
    Function::new("FORMAT_TIME", &["(time TIME, pattern STRING) STRING"], "A time as text.", ("FORMAT_TIME(PARSE_TIME('13:05', 'HH:mm'), 'h:mm a')", "1:05 PM"),
        Prepared(|call| with_pattern(call, |pattern, args| Ok(pattern.format_time(exact_time(args))?.into())))),
    Function::new("FORMAT_TIMESTAMP", &["(timestamp TIMESTAMP, pattern STRING) STRING", "(timestamp TIMESTAMP, pattern STRING, zone STRING) STRING"],
        "A timestamp as text, in a zone that is by default UTC.",
        ("FORMAT_TIMESTAMP(FROM_UNIXTIME(0), 'yyyy-MM-dd HH:mm z', 'America/New_York')", "1969-12-31 19:00 EST"), Prepared(format_timestamp)),
    Function::new("FROM_DAYS", &["(days INT) DATE"], "The date of a number of days since 1970.",
        ("FROM_DAYS(365)", "1971-01-01"), Plain(|args| Ok(Value::Date(integer(args, 0) as i32)))),
    Function::new("FROM_UNIXTIME", &["(milliseconds BIGINT) TIMESTAMP"], "The timestamp of a number of milliseconds since 1970, such as ROWTIME.",
        ("FROM_UNIXTIME(1500)", "1970-01-01T00:00:01.500"), Plain(|args| Ok(Value::Timestamp(integer(args, 0))))),
    Function::new("PARSE_DATE", &["(text STRING, pattern STRING) DATE"], "The date at the start of a text. A month or day that is too large continues in the next year or month.",
        ("PARSE_DATE('2/30/2024', 'MM/dd/yyyy')", "2024-03-01"),
        Prepared(|call| with_pattern(call, |pattern, args| Ok(Value::Date(pattern.parse_date_leniently::<BundledRules>(text(args, 0))?))))),
    Function::new("PARSE_TIME", &["(text STRING, pattern STRING) TIME"], "The time in a text.", ("PARSE_TIME('1:05:09 pm', 'h:mm:ss a')", "13:05:09"),
        Prepared(|call| with_pattern(call, |pattern, args| Ok(parse_time(pattern, args)?.with_micros(0))))),
    Function::new("PARSE_TIMESTAMP", &["(text STRING, pattern STRING) TIMESTAMP", "(text STRING, pattern STRING, zone STRING) TIMESTAMP"],
        "The timestamp in a text. The zone, by default UTC, applies unless the text has one.",
        ("PARSE_TIMESTAMP('2024-07-01 12:00', 'yyyy-MM-dd HH:mm', 'Europe/Berlin')", "2024-07-01T10:00:00.000"),
        Prepared(|call| with_zone(call, |pattern, zone, args| Ok(parse_timestamp(pattern, zone, args)?.with_micros(0))))),
    Function::new("STRINGTODATE", &["(text STRING, pattern STRING) INT"], "The date in a text, as days since 1970.", ("STRINGTODATE('19700111', 'yyyyMMdd')", "10"),
        Prepared(|call| with_pattern(call, |pattern, args| Ok(pattern.parse_date::<BundledRules>(text(args, 0))?.into())))),
    Function::new("STRINGTOTIMESTAMP", &["(text STRING, pattern STRING) BIGINT", "(text STRING, pattern STRING, zone STRING) BIGINT"],
        "As PARSE_TIMESTAMP, in milliseconds since 1970.", ("STRINGTOTIMESTAMP('01:00:02 +01:00', 'HH:mm:ss xxx')", "2000"),
        Prepared(|call| with_zone(call, |pattern, zone, args| Ok(pattern.parse_timestamp(text(args, 0), zone)?.0.into())))),
    Function::new("TIMEADD", OF_TIME, "A later time, which continues after midnight.",
        ("TIMEADD(HOURS, 2, PARSE_TIME('23:00:01', 'HH:mm:ss'))", "01:00:01"), Plain(|args| shift(args, 1))),
    Function::new("TIMESTAMPADD", OF_TIMESTAMP, "A later timestamp.", ("TIMESTAMPADD(MINUTES, 90, FROM_UNIXTIME(0))", "1970-01-01T01:30:00.000"), Plain(|args| shift(args, 1))),
    Function::new("TIMESTAMPSUB", OF_TIMESTAMP, "An earlier timestamp.", ("TIMESTAMPSUB(DAYS, 1, FROM_UNIXTIME(0))", "1969-12-31T00:00:00.000"), Plain(|args| shift(args, -1))),
    Function::new("TIMESTAMPTOSTRING", &["(milliseconds BIGINT, pattern STRING) STRING", "(milliseconds BIGINT, pattern STRING, zone STRING) STRING"],
        "As FORMAT_TIMESTAMP, for milliseconds since 1970.", ("TIMESTAMPTOSTRING(1500, 'HH:mm:ss.SSS')", "00:00:01.500"), Prepared(format_timestamp)),
    Function::new("TIMESUB", OF_TIME, "An earlier time, which continues before midnight.",
        ("TIMESUB(SECONDS, 1, PARSE_TIME('00', 'HH'))", "23:59:59"), Plain(|args| shift(args, -1))),
    Function::new("UNIX_DATE", &["() INT", "(date DATE) INT"], "The days since 1970 of a date, by default of today.", ("UNIX_DATE(FROM_DAYS(7))", "7"),
        Prepared(|call| or_now(call, DAY_MS, |days| (days as i32).into()))),
    Function::new("UNIX_TIMESTAMP", &["() BIGINT", "(timestamp TIMESTAMP) BIGINT"], "The milliseconds since 1970 of a timestamp, by default of now.",
        ("UNIX_TIMESTAMP(FROM_UNIXTIME(7))", "7"), Prepared(|call| or_now(call, 1, Value::BigInt))),
];

fn shift(args: &[Value], sign: i64) -> Outcome {
    let ms = sign * integer(args, 0) * integer(args, 1);
    let base = integer(args, 2);
    let shifted = match args[2] {
        Value::Date(_) => i32::try_from((base * DAY_MS + ms) / DAY_MS).ok().map(Value::Date),
        Value::Time(_) | Value::FineTime(..) => {
            Some(Value::Time((base + ms).rem_euclid(DAY_MS) as i32))
        }
        _ => base.checked_add(ms).map(Value::Timestamp),
    };
    let shifted = shifted.ok_or_else(|| ValueError::out_of_range("The result is out of range."))?;
    Ok(shifted.with_micros(args[2].micros()))
}

fn or_now(call: &Call<'_>, unit_ms: i64, convert: fn(i64) -> Value) -> Result<Bound, ValueError> {
    let host = call.host.clone();
    Ok(Box::new(move |args| {
        Ok(convert(
            args.first()
                .and_then(Value::as_i64)
                .unwrap_or_else(|| host.now_ms().div_euclid(unit_ms)),
        ))
    }))
}

fn compile_pattern(pattern: &str) -> Result<DateTimeFormatter, ValueError> {
    Ok(DateTimeFormatter::compile(pattern)?)
}

fn find_zone(id: &str) -> Result<Zone, ValueError> {
    Ok(Zone::find(id)?)
}

fn with_pattern(
    call: &Call<'_>,
    body: fn(&DateTimeFormatter, &[Value]) -> Outcome,
) -> Result<Bound, ValueError> {
    Ok(Compiled::new(call, 1, compile_pattern)?.bind(body))
}

fn with_zone(
    call: &Call<'_>,
    body: fn(&DateTimeFormatter, &Zone, &[Value]) -> Outcome,
) -> Result<Bound, ValueError> {
    bind_with_zone(call.constants, body)
}

fn bind_with_zone(
    constants: &[Option<Value>],
    body: fn(&DateTimeFormatter, &Zone, &[Value]) -> Outcome,
) -> Result<Bound, ValueError> {
    let pattern = Compiled::of(constants, 1, compile_pattern)?;
    let mut zone = Compiled::of(constants, 2, find_zone)?;
    if constants.len() < 3 {
        zone.constant = Some(Zone::utc());
    }
    Ok(Box::new(move |args| {
        pattern.with(args, |pattern| zone.with(args, |zone| body(pattern, zone, args)))
    }))
}

fn exact_time(args: &[Value]) -> ExactTime {
    (integer(args, 0), args[0].micros())
}

fn parse_time(pattern: &DateTimeFormatter, args: &[Value]) -> Outcome {
    let (ms, micros) = pattern.parse_time::<BundledRules>(text(args, 0))?;
    Ok(Value::Time(ms as i32).with_micros(micros))
}

fn parse_timestamp(pattern: &DateTimeFormatter, zone: &Zone, args: &[Value]) -> Outcome {
    let (ms, micros) = pattern.parse_timestamp(text(args, 0), zone)?;
    Ok(Value::Timestamp(ms).with_micros(micros))
}

/// Prepares PARSE_TIME or PARSE_TIMESTAMP as PostgreSQL's dialect has them, with microseconds.
pub(crate) fn prepare_exact_parse(
    constants: &[Option<Value>],
    result: &Type,
) -> Result<Bound, ValueError> {
    match result {
        Type::Time => Ok(Compiled::of(constants, 1, compile_pattern)?.bind(parse_time)),
        _ => bind_with_zone(constants, parse_timestamp),
    }
}

fn format_date(call: &Call<'_>) -> Result<Bound, ValueError> {
    with_pattern(call, |pattern, args| Ok(pattern.format_date(integer(args, 0) as i32)?.into()))
}

fn format_timestamp(call: &Call<'_>) -> Result<Bound, ValueError> {
    with_zone(call, |pattern, zone, args| {
        Ok(pattern.format_timestamp(exact_time(args), zone)?.into())
    })
}

fn convert_tz(call: &Call<'_>) -> Result<Bound, ValueError> {
    let from = Compiled::new(call, 1, find_zone)?;
    let to = Compiled::new(call, 2, find_zone)?;
    Ok(Box::new(move |args| {
        let at = integer(args, 0);
        let converted = from.with(args, |from| {
            to.with(args, |to| Ok(Value::Timestamp(to.offset_ms(at)? - from.offset_ms(at)? + at)))
        })?;
        Ok(converted.with_micros(args[0].micros()))
    }))
}
