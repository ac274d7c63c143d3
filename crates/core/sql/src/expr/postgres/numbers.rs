//! PostgreSQL's arithmetic: an overflow is an error, and a decimal rounds away from zero.

use bigdecimal::{BigDecimal, RoundingMode, Signed, Zero};

use super::cast::from_decimal;
use super::{integer, out_of_range};
use crate::ast::Arithmetic;
use crate::error::ValueError;
use crate::expr::operators;
use crate::types::Type;
use crate::value::{Outcome, Value};

pub(super) fn arithmetic(operator: Arithmetic, args: &[Value], ty: &Type) -> Outcome {
    let is_division = operator == Arithmetic::Divide;
    match (&args[0], &args[1]) {
        (a, b) if operators::overflows(operator, a, b) => Err(out_of_range(ty)),
        (Value::Decimal(a), Value::Decimal(b)) if is_division && !b.is_zero() => divide(a, b, ty),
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

/// Divides as PostgreSQL does, and fails if the scale of `ty` would cut more than the last digits.
fn divide(dividend: &BigDecimal, divisor: &BigDecimal, ty: &Type) -> Outcome {
    const MIN_DIGITS: u64 = 12;

    let scale = quotient_scale(dividend, divisor);
    let quotient = operators::divide(dividend, divisor, scale + 1)
        .with_scale_round(scale, RoundingMode::HalfUp);
    match from_decimal(quotient.clone(), ty)? {
        Value::Decimal(kept) if kept.digits() < MIN_DIGITS && *kept != quotient => {
            Err(out_of_range(ty))
        }
        kept => Ok(kept),
    }
}

/// The scale at which PostgreSQL rounds a quotient. It aims at 16 significant digits, and estimates
/// their place from the operands' first digits in base 10,000.
fn quotient_scale(dividend: &BigDecimal, divisor: &BigDecimal) -> i64 {
    let first_digit = |number: &BigDecimal| {
        let (unscaled, scale) = number.abs().into_bigint_and_scale();
        let exponent = if number.is_zero() { 0 } else { number.digits() as i64 - scale - 1 };
        let weight = exponent.div_euclid(4);
        (weight, BigDecimal::new(unscaled, scale + 4 * weight).with_scale(0))
    };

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
        Value::Decimal(number) => from_decimal(number.signum(), ty),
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
    match &args[0] {
        Value::Decimal(number) => {
            from_decimal(number.with_scale_round(args.get(1).map_or(0, integer), mode), ty)
        }
        number => Ok(number.as_f64().map(of_double).into()),
    }
}

pub(super) fn sqrt(args: &[Value], _: &Type) -> Outcome {
    if args[0] < Value::Double(0.0) {
        return Err(ValueError::argument("A negative number has no square root."));
    }
    Ok(args[0].as_f64().map(f64::sqrt).into())
}
