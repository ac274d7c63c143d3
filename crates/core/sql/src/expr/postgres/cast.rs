//! PostgreSQL's casts.

use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive};

use super::{integer, out_of_range, time};
use crate::cast::{cast, fit_decimal, invalid, parse_boolean, parse_decimal};
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};

/// Whether [`convert`] supports these types. A TIMESTAMP has no cast to text, because that differs
/// between PostgreSQL's types with and without a time zone.
pub(crate) fn is_supported(from: &Type, to: &Type) -> bool {
    match (from, to) {
        (Type::String, _) => !to.is_nested() && *to != Type::Bytes,
        (Type::Boolean | Type::Date, Type::String)
        | (Type::Boolean, Type::Integer)
        | (Type::Integer, Type::Boolean)
        | (Type::Date, Type::Timestamp)
        | (Type::Timestamp, Type::Date) => true,
        (_, Type::String) => from.digits().is_some(),
        _ => from.is_numeric() && to.is_numeric(),
    }
}

pub(crate) fn convert(value: &Value, to: &Type) -> Outcome {
    match (value, to) {
        (Value::String(_), Type::String) => Ok(value.clone()),
        (Value::String(text), _) => parse(text.trim_ascii(), to).ok_or_else(|| invalid(text, to)),
        (Value::Date(_) | Value::Timestamp(_), _) => time::convert(value, to),
        (_, Type::String) => cast(value, &Type::Null, to),
        (Value::Boolean(value), _) => Ok(i32::from(*value).into()),
        (_, Type::Boolean) => Ok((integer(value) != 0).into()),
        (_, Type::Double) => {
            let number = value.as_f64().filter(|number| number.is_finite());
            number.map(Value::from).ok_or_else(|| out_of_range(to))
        }
        // PostgreSQL keeps 15 significant digits of a double.
        (Value::Double(number), Type::Decimal { .. }) => {
            parse(&format!("{number:.14e}"), to).ok_or_else(|| out_of_range(to))
        }
        (Value::Double(number), _) => from_integer(number.round_ties_even().to_i64(), to),
        (Value::Decimal(number), _) => from_decimal((**number).clone(), to),
        (_, Type::Decimal { .. }) => from_decimal(integer(value).into(), to),
        _ => from_integer(value.as_i64(), to),
    }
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
            (precision < MAX_PRECISION || value.as_decimal() == Some(&number)).then_some(value)
        }
        _ => time::parse(text, to),
    }
}
