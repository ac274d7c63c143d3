//! PostgreSQL's arithmetic: an overflow is an error, and a decimal rounds away from zero.

use bigdecimal::{BigDecimal, RoundingMode, Signed, Zero};

use super::cast::{from_decimal, to_double};
use super::{MIN_PADDED_PLACES, integer, out_of_range};
use crate::ast::Arithmetic;
use crate::builtins::aggregate::exact::decimal;
use crate::error::ValueError;
use crate::expr::operators;
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};

pub(crate) fn arithmetic(operator: Arithmetic, args: &[Value], ty: &Type) -> Outcome {
    let is_division = operator == Arithmetic::Divide;
    match (&args[0], &args[1]) {
        (a, b) if operators::overflows(operator, a, b) => Err(out_of_range(ty)),
        (Value::Decimal(a), Value::Decimal(b)) if is_division && !b.big().is_zero() => {
            divide(&a.big(), &b.big(), ty)
        }
        (&Value::Double(a), &Value::Double(b)) if is_division && b == 0.0 && !a.is_nan() => {
            Err(ValueError::division_by_zero())
        }
        (left @ &Value::Double(a), right @ &Value::Double(b)) if a.is_finite() && b.is_finite() => {
            let result = operators::arithmetic(operator, left, right, ty)?;
            let is_product = is_division || operator == Arithmetic::Multiply;
            let underflows = is_product && result.as_f64() == Some(0.0) && a != 0.0 && b != 0.0;
            if underflows || result.as_f64().is_some_and(f64::is_infinite) {
                return Err(out_of_range(ty));
            }
            Ok(result)
        }
        (a, b) => operators::arithmetic(operator, a, b, ty),
    }
}

fn divide(dividend: &BigDecimal, divisor: &BigDecimal, ty: &Type) -> Outcome {
    let scale = quotient_scale(dividend, divisor);
    fit_inexact(&operators::divide(dividend, divisor, scale + 1), scale, ty)
}

/// Rounds a result to PostgreSQL's `scale`, and fails if that of `ty` would cut more than its last
/// digits.
pub(super) fn fit_inexact(number: &BigDecimal, scale: i64, ty: &Type) -> Outcome {
    const MIN_DIGITS: u64 = 12;

    let rounded = number.with_scale_round(scale, RoundingMode::HalfUp);
    match from_decimal(rounded.clone(), ty)? {
        Value::Decimal(kept) if kept.big().digits() < MIN_DIGITS && *kept.big() != rounded => {
            Err(out_of_range(ty))
        }
        kept => Ok(kept),
    }
}

/// Removes the zeros that a quotient or a captured NUMERIC has only because its column has one
/// scale.
pub(super) fn without_padding(number: &BigDecimal) -> BigDecimal {
    if number.fractional_digit_count() < MIN_PADDED_PLACES {
        return number.clone();
    }
    number.with_scale(number.normalized().fractional_digit_count().max(0))
}

/// The place and the value of a number's first digit in PostgreSQL's base of 10,000.
pub(super) fn first_digit(number: &BigDecimal) -> (i64, BigDecimal) {
    let (unscaled, scale) = number.abs().into_bigint_and_scale();
    let exponent = if number.is_zero() { 0 } else { number.digits() as i64 - scale - 1 };
    let weight = exponent.div_euclid(4);
    (weight, BigDecimal::new(unscaled, scale + 4 * weight).with_scale(0))
}

/// The scale at which PostgreSQL rounds a quotient. It aims at 16 significant digits, and estimates
/// their place from the operands' first digits.
pub(super) fn quotient_scale(dividend: &BigDecimal, divisor: &BigDecimal) -> i64 {
    let [(a_weight, a_digit), (b_weight, b_digit)] = [dividend, divisor].map(first_digit);
    let weight = a_weight - b_weight - i64::from(a_digit <= b_digit);
    (16 - 4 * weight).max(dividend.fractional_digit_count()).max(divisor.fractional_digit_count())
}

pub(super) fn negate(args: &[Value], ty: &Type) -> Outcome {
    match &args[0] {
        Value::Integer(i32::MIN) | Value::BigInt(i64::MIN) => Err(out_of_range(ty)),
        number => Ok(operators::negate(number)),
    }
}

pub(super) fn abs(args: &[Value], ty: &Type) -> Outcome {
    Ok(negate(args, ty)?.max(args[0].clone()))
}

pub(super) fn sign(args: &[Value], ty: &Type) -> Outcome {
    match &args[0] {
        Value::Decimal(number) => from_decimal(number.big().signum(), ty),
        Value::Double(number) if number.abs() > 0.0 => Ok(number.signum().into()),
        _ => Ok(Value::Double(0.0)),
    }
}

pub(super) fn ceil(args: &[Value], ty: &Type) -> Outcome {
    rounded(args, ty, RoundingMode::Ceiling, f64::ceil)
}

pub(super) fn floor(args: &[Value], ty: &Type) -> Outcome {
    rounded(args, ty, RoundingMode::Floor, f64::floor)
}

pub(super) fn round(args: &[Value], ty: &Type) -> Outcome {
    rounded(args, ty, RoundingMode::HalfUp, f64::round_ties_even)
}

pub(super) fn trunc(args: &[Value], ty: &Type) -> Outcome {
    rounded(args, ty, RoundingMode::Down, f64::trunc)
}

fn rounded(args: &[Value], ty: &Type, mode: RoundingMode, of_double: fn(f64) -> f64) -> Outcome {
    // No number has digits beyond the largest precision.
    let limit = i64::from(MAX_PRECISION) + 1;
    let places = args.get(1).map(|places| integer(places).clamp(-limit, limit));

    match (&args[0], places) {
        (Value::Decimal(number), _) => {
            from_decimal(number.big().with_scale_round(places.unwrap_or(0), mode), ty)
        }
        // PostgreSQL has no places for a double. Its printed digits are rounded, as in ksqlDB.
        (Value::Double(number), Some(places)) => {
            match format!("{number:e}").parse::<BigDecimal>() {
                Ok(digits) => to_double(&digits.with_scale_round(places, mode).into()),
                Err(_) => Ok(args[0].clone()),
            }
        }
        (number, _) => Ok(number.as_f64().map(of_double).into()),
    }
}

pub(super) fn div(args: &[Value], ty: &Type) -> Outcome {
    match decimal(&args[1]) {
        divisor if divisor.is_zero() => Err(ValueError::division_by_zero()),
        divisor => from_decimal(operators::divide(&decimal(&args[0]), &divisor, 0), ty),
    }
}

pub(super) fn width_bucket(args: &[Value], ty: &Type) -> Outcome {
    let [number, first, last, count] = [0, 1, 2, 3].map(|index| decimal(&args[index]));
    if first == last || !count.is_positive() {
        return Err(ValueError::argument("WIDTH_BUCKET needs two bounds and a positive count."));
    }

    let (distance, width) = (number - &first, last - first);
    if (&distance * &width).is_negative() {
        return Ok(Value::Integer(0));
    }
    from_decimal(operators::divide(&(distance * &count), &width, 0).min(count) + 1, ty)
}

pub(super) fn bitwise(args: &[Value], operator: fn(i64, i64) -> i64) -> Outcome {
    let bits = operator(integer(&args[0]), integer(&args[1]));
    Ok(if matches!(args[0], Value::Integer(_)) { (bits as i32).into() } else { bits.into() })
}

/// As in PostgreSQL on x86-64 and ARM, the distance counts modulo the number of bits.
pub(super) fn shift(
    args: &[Value],
    narrow: fn(i32, u32) -> i32,
    wide: fn(i64, u32) -> i64,
) -> Outcome {
    let distance = integer(&args[1]) as u32;
    Ok(match args[0] {
        Value::Integer(number) => narrow(number, distance).into(),
        ref number => wide(integer(number), distance).into(),
    })
}
