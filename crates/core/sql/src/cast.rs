//! Conversions between types.

use std::borrow::Cow;

use bigdecimal::num_bigint::BigInt;
use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive, Zero};

use crate::error::ValueError;
use crate::limits::MAX_PRECISION;
use crate::temporal::{self, DAY_MS};
use crate::types::Type;
use crate::value::{Outcome, Value};

/// Whether CAST converts values of one type to the other.
pub(crate) fn is_castable(from: &Type, to: &Type) -> bool {
    match (from, to) {
        _ if from == to => true,
        (Type::Null, _) => true,
        (Type::Bytes, _) | (_, Type::Bytes) => false,
        (_, Type::String) => true,
        (Type::String, _) => !to.is_nested(),
        (Type::Timestamp, Type::Date | Type::Time) | (Type::Date, Type::Timestamp) => true,
        (Type::Array(from), Type::Array(to)) => is_castable(from, to),
        (Type::Map(from_key, from), Type::Map(to_key, to)) => {
            is_castable(from_key, to_key) && is_castable(from, to)
        }
        (Type::Struct(from), Type::Struct(to)) => to.iter().all(|to| {
            from.iter().all(|from| from.name != to.name || is_castable(&from.ty, &to.ty))
        }),
        _ => from.is_numeric() && to.is_numeric(),
    }
}

/// Converts a value as ksqlDB's CAST does. Integers wrap around, decimals round half up, and structs match
/// their fields by name.
pub fn cast(value: &Value, from: &Type, to: &Type) -> Outcome {
    cast_with(value, from, to, cast)
}

/// Like [`cast`], with the conversion for the parts of an array, a map or a struct.
pub(crate) fn cast_with(
    value: &Value,
    from: &Type,
    to: &Type,
    cast: impl Fn(&Value, &Type, &Type) -> Outcome,
) -> Outcome {
    let unsupported = || ValueError::mismatch(format!("{from} cannot be cast to {to}."));

    Ok(match (value, from, to) {
        (Value::Null, ..) | (Value::String(_), _, Type::String) => value.clone(),
        (_, _, Type::String) => value.display(from).to_string().into(),
        (Value::String(text), ..) => return parse(text, to),
        (Value::Double(number), _, Type::Integer) => Value::Integer(*number as i32),
        (Value::Double(number), _, Type::BigInt) => Value::BigInt(*number as i64),
        (Value::Decimal(number), _, Type::Integer | Type::BigInt) => {
            let low_bits =
                number.big().with_scale(0).into_bigint_and_scale().0 & BigInt::from(u64::MAX);
            return cast(&Value::BigInt(low_bits.to_u64().unwrap_or(0) as i64), &Type::BigInt, to);
        }
        (_, _, Type::Integer) => Value::Integer(value.as_i64().ok_or_else(unsupported)? as i32),
        (_, _, Type::BigInt) => Value::BigInt(value.as_i64().ok_or_else(unsupported)?),
        (_, _, Type::Double) => Value::Double(value.as_f64().ok_or_else(unsupported)?),
        (Value::Double(number), _, Type::Decimal { .. }) => {
            return parse(&format!("{number:e}"), to);
        }
        (_, _, &Type::Decimal { precision, scale }) => {
            if !matches!(value, Value::Decimal(_)) && value.as_i64().is_none() {
                return Err(unsupported());
            }
            return fit_number(value, precision, scale);
        }
        (Value::Timestamp(ms) | Value::FineTimestamp(ms, _), _, Type::Date) => {
            Value::Date(ms.div_euclid(DAY_MS) as i32)
        }
        (Value::Timestamp(ms) | Value::FineTimestamp(ms, _), _, Type::Time) => {
            Value::Time(ms.rem_euclid(DAY_MS) as i32).with_micros(value.micros())
        }
        (Value::Date(days), _, Type::Timestamp) => Value::Timestamp(i64::from(*days) * DAY_MS),
        _ if from == to => value.clone(),
        (Value::Array(items), Type::Array(from), Type::Array(to)) => {
            items.iter().map(|item| cast(item, from, to)).collect::<Result<Vec<_>, _>>()?.into()
        }
        (Value::Map(entries), Type::Map(from_key, from), Type::Map(to_key, to)) => {
            let entry = |(key, value)| Ok((cast(key, from_key, to_key)?, cast(value, from, to)?));
            Value::map(entries.iter().map(entry).collect::<Result<Vec<_>, ValueError>>()?)
        }
        (Value::Struct(values), Type::Struct(from), Type::Struct(to)) => {
            let fields = to.iter().map(|to| {
                let found = from.iter().zip(values.iter()).find(|(from, _)| from.name == to.name);
                found.map_or(Ok(Value::Null), |(from, value)| cast(value, &from.ty, &to.ty))
            });
            Value::structure(fields.collect::<Result<Vec<_>, _>>()?)
        }
        _ => return Err(unsupported()),
    })
}

/// Parses a string as a value of type `to`, ignoring surrounding spaces.
pub(crate) fn parse(text: &str, to: &Type) -> Outcome {
    let trimmed = text.trim();
    let whole = || {
        trimmed
            .parse()
            .ok()
            .or_else(|| parse_decimal(trimmed).filter(BigDecimal::is_integer)?.to_i64())
    };
    let value = match *to {
        Type::String => Some(text.into()),
        Type::Boolean => Some(Value::Boolean(parse_boolean(trimmed) == Some(true))),
        Type::Integer => whole().and_then(|number| i32::try_from(number).ok()).map(Value::Integer),
        Type::BigInt => whole().map(Value::BigInt),
        Type::Double => trimmed.parse().ok().map(Value::Double),
        Type::Decimal { precision, scale } => parse_decimal(trimmed)
            .map(|number| fit_decimal(number, precision, scale))
            .transpose()?,
        Type::Date => temporal::parse_timestamp(trimmed)
            .and_then(|_| temporal::parse_date(trimmed.split(['T', ' ']).next()?))
            .map(Value::Date),
        Type::Time => temporal::parse_time(trimmed).map(Value::Time),
        Type::Timestamp => temporal::parse_timestamp(trimmed).map(Value::Timestamp),
        _ => None,
    };
    value.ok_or_else(|| invalid(text, to))
}

/// Like [`parse`], but a time keeps its microseconds.
pub(crate) fn parse_exactly(text: &str, to: &Type) -> Outcome {
    let micros = if to.is_temporal() { temporal::micros_of_text(text) } else { 0 };
    Ok(parse(text, to)?.with_micros(micros))
}

pub(crate) fn invalid(text: &str, ty: &Type) -> ValueError {
    const MAX_QUOTED_BYTES: usize = 60;
    let example = match ty {
        Type::Date => ", such as '2024-01-31'",
        Type::Time => ", such as '23:59:59.999'",
        Type::Timestamp => ", such as '2024-01-31T23:59:59.999'",
        _ => "",
    };
    ValueError::mismatch(format!(
        "'{}' is not a valid {ty}{example}.",
        &text[..text.floor_char_boundary(MAX_QUOTED_BYTES)]
    ))
}

/// Parses a boolean: `true`, `yes`, `false`, `no`, or a prefix of one of them.
pub(crate) fn parse_boolean(text: &str) -> Option<bool> {
    let begins = |word: &str| {
        !text.is_empty() && word.get(..text.len()).is_some_and(|it| it.eq_ignore_ascii_case(text))
    };
    (begins("true") || begins("yes"))
        .then_some(true)
        .or((begins("false") || begins("no")).then_some(false))
}

/// Parses a decimal; `None` if it is invalid, or its length or exponent exceeds every DECIMAL type.
pub(crate) fn parse_decimal(text: &str) -> Option<BigDecimal> {
    const MAX_DIGITS: usize = 4 * MAX_PRECISION as usize;
    let number: BigDecimal =
        Some(text).filter(|it| it.len() <= MAX_DIGITS && !it.contains('_'))?.parse().ok()?;
    (number.fractional_digit_count().unsigned_abs() <= MAX_DIGITS as u64).then_some(number)
}

/// Like [`fit_decimal`], for a decimal or an integer.
#[inline]
pub(crate) fn fit_number(number: &Value, precision: u32, scale: u32) -> Outcome {
    if let Some(fitted) = number.as_exact().and_then(|it| it.fit(precision, scale)) {
        return Ok(Value::Decimal(fitted));
    }
    let big =
        number.as_decimal().map_or_else(|| number.as_i64().unwrap_or(0).into(), Cow::into_owned);
    fit_decimal(big, precision, scale)
}

/// Rounds half up to the scale, and fails if the number has more digits than the precision.
pub fn fit_decimal(number: BigDecimal, precision: u32, scale: u32) -> Outcome {
    let rounded = if number.fractional_digit_count() == i64::from(scale) {
        number
    } else {
        number.with_scale_round(scale.into(), RoundingMode::HalfUp)
    };
    if rounded.digits() > u64::from(precision) && !rounded.is_zero() {
        return Err(ValueError::out_of_range(format!(
            "{} does not fit into DECIMAL({precision}, {scale}).",
            rounded.to_plain_string()
        )));
    }
    Ok(rounded.into())
}

/// The smallest DECIMAL type that can hold `number` without losing digits.
pub(crate) fn decimal_type(number: &BigDecimal) -> Type {
    let digits = number.digits() as i64;
    let scale = number.fractional_digit_count();
    let whole = if number.is_zero() { 1 } else { (digits - scale).max(0) };
    Type::decimal((whole + scale.max(0)) as u32, scale.max(0) as u32)
}
