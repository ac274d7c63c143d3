//! The values that a column holds only without their last digits.
//!
//! A sink of SQL cuts a time to microseconds, as a SELECT does, and removes the error of binary
//! floating point from a decimal. Any other digit is data, which only a setting lets it round away.

use headwater_connect_data::BigDecimal;
use headwater_connect_data::bigdecimal::{RoundingMode, ToPrimitive as _};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::{MAX_PRECISION, Type};

use super::kinds::Origin;
use super::values::{self, Conversion, Input, MAX_NUMBER_BYTES, MICROSECOND};

/// The most digits with which a program prints a 64-bit float, and the error of a few operations.
const FLOAT_DIGITS: u64 = 17;
const FLOAT_ERROR: f64 = 1e-15;

/// The nearest value of `ty`, for an input that has no exact one.
pub(super) fn rounded(input: Input<'_>, ty: &Type, conversion: &Conversion) -> Option<Datum> {
    let is_declared = conversion.origin == Origin::Declaration;
    match ty {
        Type::Time | Type::Timestamp | Type::TimestampTz if is_declared => {
            let nanos = match input {
                Input::Value(value, schema) if let Some(count) = value.as_i64() => {
                    i128::from(count) * values::unit(schema, ty)
                }
                // SQL writes microseconds as a fraction of its milliseconds.
                Input::Json(text, _) if !text.starts_with('"') => {
                    let nanos = values::unscaled(&number(input)?, MAX_PRECISION, 6)?;
                    return values::time(nanos - nanos.rem_euclid(MICROSECOND), ty);
                }
                _ => values::parse_time(&input.text()?, ty)?,
            };
            let cut = nanos.rem_euclid(MICROSECOND);
            values::time(nanos - cut, ty).filter(|_| cut > 0)
        }
        Type::Float | Type::Double if conversion.rounds_numbers && input.text().is_none() => {
            values::parse(&number(input)?.to_scientific_notation(), ty)
        }
        Type::Decimal { scale, .. } => {
            let number = number(input)?;
            let fraction = i64::from(*scale) + 1..=MAX_NUMBER_BYTES as i64;
            if !fraction.contains(&number.fractional_digit_count()) {
                return None;
            }

            let nearest = number.with_scale_round((*scale).into(), RoundingMode::HalfUp);
            let (error, size) = ((&number - &nearest).abs().to_f64()?, nearest.abs().to_f64()?);
            let is_float_error = number.digits() <= FLOAT_DIGITS && error <= size * FLOAT_ERROR;
            let may_round = conversion.rounds_decimals || is_declared && is_float_error;
            values::decimal(&nearest, ty).filter(|_| may_round && nearest != number)
        }
        _ => None,
    }
}

fn number(input: Input<'_>) -> Option<BigDecimal> {
    let text = input.text().or_else(|| match input {
        Input::Json(text, _) => Some(text.into()),
        Input::Value(value, schema) => values::text(value, schema).map(Into::into),
    });
    text.filter(|it| it.len() <= MAX_NUMBER_BYTES)?.parse().ok()
}
