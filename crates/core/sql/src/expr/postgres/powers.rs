//! Roots, powers, logarithms and trigonometry.
//!
//! Doubles use the `libm` crate and not the system's library, because every server must compute
//! the same bits to retract a row. Decimals keep about 16 significant digits, as in PostgreSQL.

use std::f64::consts::LOG10_E;

use bigdecimal::{BigDecimal, One, Signed, ToPrimitive, Zero};

use super::numbers::{first_digit, fit_inexact};
use super::{double, out_of_range};
use crate::error::ValueError;
use crate::expr::operators::divide;
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};

const SIGNIFICANT_DIGITS: i64 = 16;
/// The places that intermediate results have beyond those of the result.
const GUARD_PLACES: i64 = 40;

fn undefined() -> ValueError {
    ValueError::argument("The function is not defined for this number.")
}

/// Applies a function of doubles, which must not create a NaN or an infinity.
pub(super) fn of_doubles(args: &[Value], function: impl Fn(f64, f64) -> f64) -> Outcome {
    let (x, y) = (double(&args[0]), args.get(1).map_or(0.0, double));
    match function(x, y) {
        result if result.is_nan() && !x.is_nan() && !y.is_nan() => Err(undefined()),
        result if result.is_infinite() && x.is_finite() && y.is_finite() => {
            Err(out_of_range(&Type::Double))
        }
        result => Ok(result.into()),
    }
}

/// Like [`of_doubles`], for a function whose result may be too small for a double.
fn without_underflow(args: &[Value], function: fn(f64, f64) -> f64) -> Outcome {
    let result = of_doubles(args, function)?;
    if double(&result) == 0.0 && args.iter().map(double).all(|it| it.is_finite() && it != 0.0) {
        return Err(out_of_range(&Type::Double));
    }
    Ok(result)
}

fn places(args: &[Value]) -> i64 {
    let decimals = args.iter().filter_map(Value::as_decimal);
    decimals.map(|it| it.fractional_digit_count()).fold(0, i64::max)
}

fn estimate(number: &BigDecimal) -> f64 {
    Value::from(number.clone()).as_f64().unwrap_or(f64::INFINITY)
}

/// The square root, cut after `scale` places.
pub(super) fn root(number: &BigDecimal, scale: i64) -> BigDecimal {
    BigDecimal::new(number.with_scale(2 * scale).into_bigint_and_scale().0.sqrt(), scale)
}

/// Takes roots until the number is near 1, and then sums the series of 2 artanh((x-1)/(x+1)).
fn logarithm(number: &BigDecimal, scale: i64) -> Result<BigDecimal, ValueError> {
    if !number.is_positive() {
        return Err(undefined());
    }

    let one = BigDecimal::one();
    let (mut near, mut factor) = (number.clone(), 2_i64);
    while (&near - &one).abs() > BigDecimal::new(1.into(), 1) {
        near = root(&near, scale);
        factor *= 2;
    }

    let mut power = divide(&(&near - &one), &(&near + &one), scale);
    let square = (&power * &power).with_scale(scale);
    let (mut sum, mut exponent) = (BigDecimal::zero(), 1_i64);
    while !power.is_zero() {
        sum += divide(&power, &exponent.into(), scale);
        power = (power * &square).with_scale(scale);
        exponent += 2;
    }
    Ok(sum * BigDecimal::from(factor))
}

/// The power of ten of e to the `exponent`, if a decimal can have it.
fn magnitude(exponent: &BigDecimal, ty: &Type) -> Result<i64, ValueError> {
    let digits = estimate(exponent) * LOG10_E;
    if digits.abs() < MAX_PRECISION.into() { Ok(digits as i64) } else { Err(out_of_range(ty)) }
}

/// Sums Taylor's series for a small fraction of the exponent, and squares the sum repeatedly.
fn exponential(exponent: &BigDecimal, scale: i64) -> BigDecimal {
    const SQUARINGS: u32 = 16;

    let small = divide(exponent, &(1_i64 << SQUARINGS).into(), scale);
    let (mut sum, mut term, mut index) = (BigDecimal::zero(), BigDecimal::one(), 1_i64);
    while !term.is_zero() {
        sum += &term;
        term = divide(&(term * &small), &index.into(), scale);
        index += 1;
    }
    (0..SQUARINGS).fold(sum, |power, _| (&power * &power).with_scale(scale))
}

pub(super) fn sqrt(args: &[Value], ty: &Type) -> Outcome {
    let Some(number) = args[0].as_decimal() else { return of_doubles(args, |x, _| x.sqrt()) };
    let number = &*number;
    if number.is_negative() {
        return Err(undefined());
    }

    let scale = (SIGNIFICANT_DIGITS - 2 * first_digit(number).0 - 1).max(places(args));
    fit_inexact(&root(number, scale + 1), scale, ty)
}

fn fit_logarithm(result: &BigDecimal, args: &[Value], ty: &Type) -> Outcome {
    let magnitude = if result.is_zero() { 0 } else { libm::log10(estimate(result).abs()) as i16 };
    fit_inexact(result, (SIGNIFICANT_DIGITS - i64::from(magnitude)).max(places(args)), ty)
}

pub(super) fn ln(args: &[Value], ty: &Type) -> Outcome {
    let Some(number) = args[0].as_decimal() else { return of_doubles(args, |x, _| libm::log(x)) };
    fit_logarithm(&logarithm(&number, places(args) + GUARD_PLACES)?, args, ty)
}

pub(super) fn log(args: &[Value], ty: &Type) -> Outcome {
    let scale = places(args) + GUARD_PLACES;
    let (base, number) = match args {
        [Value::Decimal(base), Value::Decimal(number)] => {
            (logarithm(&base.big(), scale)?, number.big())
        }
        [Value::Decimal(number)] => (logarithm(&10.into(), scale)?, number.big()),
        _ => return of_doubles(args, |x, _| libm::log10(x)),
    };
    let number = &*number;

    if base.is_zero() {
        return Err(ValueError::division_by_zero());
    }
    fit_logarithm(&divide(&logarithm(number, scale)?, &base, scale), args, ty)
}

pub(super) fn exp(args: &[Value], ty: &Type) -> Outcome {
    let Some(exponent) = args[0].as_decimal() else {
        return without_underflow(args, |x, _| libm::exp(x));
    };
    let exponent = &*exponent;

    let magnitude = magnitude(exponent, ty)?;
    let result = exponential(exponent, places(args) + magnitude.abs() + GUARD_PLACES);
    fit_inexact(&result, (SIGNIFICANT_DIGITS - magnitude).max(places(args)), ty)
}

pub(super) fn power(args: &[Value], ty: &Type) -> Outcome {
    const MAX_MULTIPLICATIONS: u32 = 16;

    let [Value::Decimal(base), Value::Decimal(exponent)] = args else {
        let (x, y) = (double(&args[0]), double(&args[1]));
        let is_undefined = x == 0.0 && y < 0.0 || x < 0.0 && y.floor() < y;
        return if is_undefined { Err(undefined()) } else { without_underflow(args, libm::pow) };
    };
    let (base, exponent) = (&*base.big(), &*exponent.big());

    let is_whole = exponent.is_integer();
    let scale_for = |magnitude: i64| (SIGNIFICANT_DIGITS - magnitude).max(places(args));
    if base.is_zero() && exponent.is_negative() || base.is_negative() && !is_whole {
        return Err(undefined());
    } else if let Some(count @ ..=MAX_MULTIPLICATIONS) = exponent.to_u32().filter(|_| is_whole) {
        let product = (0..count).fold(BigDecimal::one(), |product, _| product * base);
        return fit_inexact(&product, scale_for(0), ty);
    } else if base.is_zero() {
        return fit_inexact(base, 0, ty);
    }

    let natural_exponent = |scale| logarithm(&base.abs(), scale).map(|it| it * exponent);
    let scale = places(args) + exponent.digits() as i64 + GUARD_PLACES;
    let magnitude = magnitude(&natural_exponent(scale)?, ty)?;
    let scale = scale + magnitude.abs();

    let result = exponential(&natural_exponent(scale)?, scale);
    let result = if base.is_negative() && !exponent.half().is_integer() { -result } else { result };
    fit_inexact(&result, scale_for(if is_whole { 0 } else { magnitude }), ty)
}
