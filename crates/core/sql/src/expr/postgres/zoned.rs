//! The functions of a TIMESTAMPTZ whose result depends on a time zone, which is their first argument.

use super::interval::Interval;
use super::time::{self, DAY, MILLISECOND, SECOND};
use super::{LOCAL_TIMESTAMP, TIMESTAMPTZ, arrays, cast, integer, session_zone, string};
use crate::error::ValueError;
use crate::temporal;
use crate::types::Type;
use crate::value::{Outcome, Value};

fn to_local(zone: &Value, instant: &Value) -> Outcome {
    convert(&[zone.clone(), instant.clone()], &LOCAL_TIMESTAMP)
}

fn to_instant(zone: &Value, local: &Value) -> Outcome {
    convert(&[zone.clone(), local.clone()], &TIMESTAMPTZ)
}

/// A cast between the two kinds of timestamps. Unlike AT TIME ZONE, it keeps an infinite one.
pub(super) fn convert(args: &[Value], ty: &Type) -> Outcome {
    match args[1] {
        Value::Timestamp(i64::MIN | i64::MAX) => Ok(args[1].clone()),
        _ => time::at_time_zone(args, ty),
    }
}

/// Months and days keep the local time of day, and the rest is elapsed time.
pub(super) fn add_interval(args: &[Value], ty: &Type) -> Outcome {
    let (zone, Interval { months, days, micros }) = (&args[0], Interval::of(&args[2]));
    let none = Interval::default();

    let mut instant = args[1].clone();
    for part in [Interval { months, ..none }, Interval { days, ..none }] {
        if part.length() != 0 {
            let moved = time::add_interval(&[to_local(zone, &instant)?, part.to_value()?], ty)?;
            instant = to_instant(zone, &moved)?;
        }
    }
    time::add_interval(&[instant, Interval { micros, ..none }.to_value()?], ty)
}

/// A unit below a day keeps the offset, which tells the two passes of a repeated hour apart.
pub(super) fn date_trunc(args: &[Value], ty: &Type) -> Outcome {
    let [zone, unit, instant] = args else { unreachable!("it has three arguments") };
    let local = to_local(zone, instant)?;
    let truncated = time::date_trunc(&[unit.clone(), local.clone()], ty)?;

    match temporal::calendar_unit(string(unit)) {
        Some((0, unit_ms)) if unit_ms * MILLISECOND < DAY => {
            Ok(Value::Timestamp(integer(instant) - (integer(&local) - integer(&truncated))))
        }
        _ => to_instant(zone, &truncated),
    }
}

pub(super) fn series(args: &[Value], _: &Type) -> Outcome {
    let (zone, step) = (&args[0], &args[3]);
    let next =
        |time: &Value| add_interval(&[zone.clone(), time.clone(), step.clone()], &TIMESTAMPTZ);
    arrays::series_by(&args[1..], &next)
}

pub(crate) fn to_text(args: &[Value], _: &Type) -> Outcome {
    let local = to_local(&args[0], &args[1])?;
    let text = time::to_text(&local, &LOCAL_TIMESTAMP)?;

    let offset = integer(&local) - integer(&args[1]);
    let sign = if offset < 0 { '-' } else { '+' };
    Ok(format!("{text}{sign}{}", session_zone::offset_text(offset.abs() / SECOND)).into())
}

/// TO_JSONB of a TIMESTAMPTZ, or of an array of them.
pub(super) fn to_json(args: &[Value], _: &Type) -> Outcome {
    fn encode(zone: &Value, value: &Value) -> Result<String, ValueError> {
        Ok(match value {
            Value::Array(items) => {
                let items = items.iter().map(|item| encode(zone, item));
                format!("[{}]", items.collect::<Result<Vec<_>, _>>()?.join(", "))
            }
            Value::Null => "null".to_owned(),
            _ => {
                let text = to_text(&[zone.clone(), value.clone()], &Type::String)?;
                let text = string(&text).replace(' ', "T");
                let has_minutes = text.rsplit(['+', '-']).next().is_some_and(|it| it.contains(':'));
                format!("\"{text}{}\"", if has_minutes { "" } else { ":00" })
            }
        })
    }
    encode(&args[0], &args[1]).map(Value::from)
}

/// A text without an offset is a local time.
pub(super) fn parse(args: &[Value], ty: &Type) -> Outcome {
    let parsed = cast::convert(&args[1], &Type::String, ty)?;
    if is_instant(string(&args[1])) { Ok(parsed) } else { to_instant(&args[0], &parsed) }
}

/// Like [`parse`], for each of an array of texts.
pub(super) fn parse_array(args: &[Value], _: &Type) -> Outcome {
    let instants = args[1].as_slice().unwrap_or_default().iter().map(|text| match text {
        Value::Null => Ok(Value::Null),
        _ => parse(&[args[0].clone(), text.clone()], &TIMESTAMPTZ),
    });
    instants.collect::<Result<Vec<_>, _>>().map(Value::from)
}

/// The text of a TSTZRANGE, with the offset of UTC in each bound that was a local time.
pub(super) fn bounds_with_offsets(args: &[Value], _: &Type) -> Outcome {
    let text = string(&args[1]).trim_ascii();
    let inner = text.strip_prefix(['[', '(']).and_then(|it| it.strip_suffix([']', ')']));
    let Some((low, high)) = inner.and_then(|it| it.split_once(',')) else {
        return Ok(args[1].clone());
    };

    let with_offset = |bound: &str| match bound.trim_matches('"') {
        local if local.is_empty() || local.trim_ascii().ends_with("infinity") => {
            Ok(bound.to_owned())
        }
        local => {
            cast::to_text(&parse(&[args[0].clone(), local.into()], &TIMESTAMPTZ)?, &TIMESTAMPTZ)
        }
    };
    let (opening, closing) = (&text[..1], &text[text.len() - 1..]);
    Ok(format!("{opening}{},{}{closing}", with_offset(low)?, with_offset(high)?).into())
}

/// Whether the text of a timestamp has the same meaning in all zones.
pub(crate) fn is_instant(text: &str) -> bool {
    let text = text.trim_ascii();
    let (_, time) = text.split_once(['T', ' ']).unwrap_or_default();
    text == "epoch" || time.contains(['Z', 'U', '+', '-'])
}
