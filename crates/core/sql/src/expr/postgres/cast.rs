//! PostgreSQL's casts.

use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive};

use super::interval::Interval;
use super::{
    CHAR, INTERVAL, JSONB, REAL, TEXTUAL, UUID, arrays, integer, is_number, is_timestamp, json,
    numbers, out_of_range, time,
};
use crate::builtins::Bound;
use crate::cast::{self, fit_decimal, invalid, parse_boolean, parse_decimal};
use crate::error::{ValueError, ValueErrorKind};
use crate::expr::{Expr, standard};
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};

/// Whether [`convert`] supports these types. A declared TIMESTAMP has no cast to text, because that
/// differs between PostgreSQL's types with and without a time zone.
pub(crate) fn is_supported(from: &Type, to: &Type) -> bool {
    match (from, to) {
        (Type::Array(from), Type::Array(to)) => is_supported(from, to),
        (Type::String, Type::Array(item)) => !item.is_nested() && is_supported(from, item),
        (Type::Timestamp, Type::String) => false,
        (Type::String, other) | (other, Type::String) => {
            !other.is_nested() && *other != Type::Bytes
        }
        (Type::Boolean, Type::Integer)
        | (Type::Integer | &JSONB, Type::Boolean)
        | (Type::Time, &INTERVAL) => true,
        (Type::Date, _) => is_timestamp(to),
        _ if is_timestamp(from) => is_timestamp(to) || to.is_temporal(),
        _ => (is_number(from) || *from == JSONB) && is_number(to),
    }
}

pub(crate) fn convert(value: &Value, from: &Type, to: &Type) -> Outcome {
    match (value, to) {
        (Value::String(text), Type::String) if *from == CHAR => {
            Ok(text.trim_end_matches(' ').into())
        }
        (Value::String(text), &UUID) => super::text::uuid(text),
        (Value::String(_), _) if TEXTUAL.contains(to) => Ok(value.clone()),
        (Value::Null, _) | (Value::String(_), Type::String) => Ok(value.clone()),
        (Value::Array(items), Type::Array(to)) if let Type::Array(from) = from => {
            let items = items.iter().map(|item| convert(item, from, to));
            items.collect::<Result<Vec<_>, _>>().map(Value::from)
        }
        (Value::String(json), Type::Boolean) if *from == JSONB => {
            json.parse().map(Value::Boolean).map_err(|_| invalid(json, to))
        }
        (Value::String(json), Type::Integer | Type::BigInt) if *from == JSONB => {
            from_decimal(parse_decimal(json).ok_or_else(|| invalid(json, to))?, to)
        }
        (Value::String(text), _) => parse(text.trim_ascii(), to).ok_or_else(|| unparsed(text, to)),
        (_, Type::String) => to_text(value, from).map(Value::from),
        (Value::Date(_) | Value::Timestamp(_), _) => time::convert(value, to),
        (_, &INTERVAL) => Interval { micros: integer(value), ..Interval::default() }.to_value(),
        (Value::Boolean(value), _) => Ok(i32::from(*value).into()),
        (_, Type::Boolean) => Ok((integer(value) != 0).into()),
        (_, Type::Double) => to_double(value),
        (_, &REAL) => to_real(value),
        (Value::Double(number), Type::Decimal { .. }) if *from == REAL => {
            parse(&format!("{number:.5e}"), to).ok_or_else(|| out_of_range(to))
        }
        // PostgreSQL keeps 15 significant digits of a double, and 6 of a REAL.
        (Value::Double(number), Type::Decimal { .. }) => {
            parse(&format!("{number:.14e}"), to).ok_or_else(|| out_of_range(to))
        }
        (Value::Double(number), _) => from_integer(number.round_ties_even().to_i64(), to),
        (_, &Type::Decimal { precision, scale }) => cast::fit_number(value, precision, scale),
        (Value::Decimal(number), _) => from_decimal(number.big().into_owned(), to),
        _ => from_integer(value.as_i64(), to),
    }
}

/// The cast of an array, a map or a struct of a stream, or of a text to the time of a stream.
pub(super) fn prepare_parts(call: &Expr) -> Result<Bound, ValueError> {
    fn of_part(value: &Value, from: &Type, to: &Type) -> Outcome {
        match value {
            _ if standard::has_own_cast(from, to) => convert(value, from, to),
            Value::String(text) if to.is_temporal() => cast::parse_exactly(text, to),
            _ => cast::cast_with(value, from, to, of_part),
        }
    }

    let (from, to) = (call.args[0].ty.clone(), call.ty.clone());
    Ok(Box::new(move |args| of_part(&args[0], &from, &to)))
}

pub(super) fn to_double(value: &Value) -> Outcome {
    let number = value.as_f64().filter(|it| it.is_finite() || matches!(value, Value::Double(_)));
    number.map(Value::from).ok_or_else(|| out_of_range(&Type::Double))
}

fn to_real(value: &Value) -> Outcome {
    let wide = super::double(&to_double(value)?);
    let narrow = f64::from(wide as f32);
    let fits = narrow.is_finite() == wide.is_finite() && (narrow == 0.0) == (wide == 0.0);
    if fits { Ok(narrow.into()) } else { Err(out_of_range(&REAL)) }
}

pub(super) fn to_smallint(args: &[Value], _: &Type) -> Outcome {
    let number = integer(&args[0]).to_i16().map(|number| i32::from(number).into());
    number.ok_or_else(|| ValueError::out_of_range("The result is outside the range of SMALLINT."))
}

pub(crate) fn to_text(value: &Value, ty: &Type) -> Result<String, ValueError> {
    Ok(match (value, ty) {
        (Value::Date(_) | Value::Timestamp(_), _) | (_, Type::Time) => time::to_text(value, ty)?,
        (_, &INTERVAL) => Interval::of(value).to_string(),
        // -0 equals 0, so a retraction can have the one for the other.
        (Value::Double(number), &REAL) => float_text(*number as f32 + 0.0, f32::DIGITS),
        (Value::Double(number), _) => float_text(number + 0.0, f64::DIGITS),
        _ => value.display(ty).to_string(),
    })
}

/// The shortest text that identifies a float, with an exponent if it has more than `digits` digits.
fn float_text(number: impl std::fmt::Display + std::fmt::LowerExp, digits: u32) -> String {
    if let Some((mantissa, exponent)) = format!("{number:e}").split_once('e')
        && let Ok(exponent) = exponent.parse::<i64>()
        && !(-4..digits.into()).contains(&exponent)
    {
        return format!("{mantissa}e{exponent:+03}");
    }
    number.to_string().replace("inf", "Infinity")
}

/// A value as a SELECT returns it. A time with microseconds becomes text, because everywhere else
/// its number counts milliseconds.
pub(super) fn to_result(args: &[Value], ty: &Type) -> Outcome {
    Ok(match time::with_own_infinity(&args[0]) {
        Value::Array(items) => {
            let results = items.iter().map(|item| to_result(std::slice::from_ref(item), ty));
            results.collect::<Result<Vec<_>, _>>()?.into()
        }
        Value::Decimal(ref number) => numbers::without_padding(&number.big()).into(),
        Value::Date(i32::MAX) | Value::Timestamp(i64::MAX) => "infinity".into(),
        Value::Date(i32::MIN) | Value::Timestamp(i64::MIN) => "-infinity".into(),
        Value::Timestamp(micros) => {
            let ms = Value::Timestamp(micros.div_euclid(time::MILLISECOND));
            match micros.rem_euclid(time::MILLISECOND) {
                0 => ms,
                rest => format!("{}{rest:03}", ms.display(ty)).into(),
            }
        }
        other => other,
    })
}

/// Rounds a number to a decimal or integer type.
pub(crate) fn from_decimal(number: BigDecimal, to: &Type) -> Outcome {
    match *to {
        Type::Decimal { precision, scale } => fit_decimal(number, precision, scale),
        _ => from_integer(number.with_scale_round(0, RoundingMode::HalfUp).to_i64(), to),
    }
}

fn from_integer(number: Option<i64>, to: &Type) -> Outcome {
    let value = match to {
        Type::Integer => number.and_then(|it| it.try_into().ok()).map(Value::Integer),
        _ => number.map(Value::BigInt),
    };
    value.ok_or_else(|| out_of_range(to))
}

/// The error for a text that [`parse`] refuses. PostgreSQL tells a wrong form from a wrong value.
fn unparsed(text: &str, to: &Type) -> ValueError {
    use std::num::IntErrorKind::{NegOverflow, PosOverflow};

    let (error, text) = (invalid(text, to), text.trim_ascii());
    let overflows =
        text.parse::<i32>().is_err_and(|it| matches!(it.kind(), NegOverflow | PosOverflow));
    match to {
        Type::Integer | Type::BigInt if overflows => error.with_kind(ValueErrorKind::OutOfRange),
        _ if (*to == Type::Date || is_timestamp(to)) && time::has_no_such_day(text) => {
            error.with_kind(ValueErrorKind::NoSuchDay)
        }
        _ => error,
    }
}

fn parse(text: &str, to: &Type) -> Option<Value> {
    match *to {
        Type::Boolean => match text.to_ascii_lowercase().as_str() {
            "1" | "on" => Some(true.into()),
            "0" | "of" | "off" => Some(false.into()),
            word => parse_boolean(word).map(Value::from),
        },
        Type::Integer | Type::BigInt => from_integer(text.parse().ok(), to).ok(),
        Type::Double => {
            let number: f64 = text.parse().ok()?;
            let has_digits = text.split(['e', 'E']).next()?.contains(|it| matches!(it, '1'..='9'));
            let is_out_of_range = has_digits && (number.is_infinite() || number == 0.0);
            (!is_out_of_range).then_some(number.into())
        }
        Type::Decimal { precision, .. } => {
            // A NUMERIC without a precision must not round.
            let number = parse_decimal(text)?;
            let value = from_decimal(number.clone(), to).ok()?;
            (precision < MAX_PRECISION || value.as_decimal().as_deref() == Some(&number))
                .then_some(value)
        }
        Type::Array(_) => convert(&arrays::parse(text)?, &Type::array(Type::String), to).ok(),
        REAL => to_real(&parse(text, &Type::Double)?).ok(),
        INTERVAL => Interval::parse(text)?.to_value().ok(),
        JSONB => json::parse(text),
        _ => time::parse(text, to),
    }
}
