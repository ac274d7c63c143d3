//! Variances, correlations and regressions. They are computed from exact sums, from which a row can
//! be retracted without a rounding error.

use bigdecimal::{BigDecimal, One, RoundingMode, Zero};

use super::numbers::{fit_inexact, quotient_scale};
use super::powers::root;
use super::{cast, string};
use crate::builtins::aggregate::exact::decimal;
use crate::expr::operators::divide;
use crate::types::Type;
use crate::value::{Outcome, Value};

// The positions of the sums. As in SQL, the first argument is Y.
const NOT_FINITE: usize = 0;
const ROWS: usize = 1;
const Y: usize = 2;
const YY: usize = 3;
const X: usize = 4;
const XX: usize = 5;
const XY: usize = 6;

/// Adds `count` copies of one or two numbers to the sums, which are NULL at first.
pub(crate) fn add_moments(sums: &mut Value, numbers: &[Value], count: i64) {
    let exact = |value: &Value| match value {
        Value::Double(number) => BigDecimal::try_from(*number).ok(),
        _ => Some(decimal(value)),
    };
    let terms = match numbers.iter().map(exact).collect::<Option<Vec<_>>>().as_deref() {
        Some([y]) => vec![0.into(), 1.into(), y.clone(), y * y],
        Some([y, x]) => vec![0.into(), 1.into(), y.clone(), y * y, x.clone(), x * x, x * y],
        _ => vec![BigDecimal::one(); 2],
    };

    let mut totals = sums.as_slice().map_or_else(|| vec![Value::Null; XY + 1], <[_]>::to_vec);
    for (total, term) in totals.iter_mut().zip(terms) {
        *total = (decimal(total) + term * BigDecimal::from(count)).into();
    }
    *sums = Value::structure(totals);
}

/// The variance or deviation `name`, from the count, the sum, and the sum of the squares.
pub(crate) fn spread(name: &str, sums: &[Value], ty: &Type) -> Outcome {
    let mut all = vec![Value::Null; XY + 1];
    all[ROWS..=YY].clone_from_slice(sums);
    statistic(&[name.into(), Value::structure(all)], ty)
}

/// Computes the aggregate function that the first argument names from the sums in the second.
pub(super) fn statistic(args: &[Value], ty: &Type) -> Outcome {
    const DOUBLE_GUARD_PLACES: i64 = 20;

    // The scale of a sum depends on retracted rows, and must not affect the result.
    let (name, sums) = (string(&args[0]), args[1].as_slice().unwrap_or_default());
    let sum = |position: usize| decimal(&sums[position]).normalized();
    let spread = |products, a, b| sum(ROWS) * sum(products) - sum(a) * sum(b);
    let (xx, yy, xy) = (spread(XX, X, X), spread(YY, Y, Y), spread(XY, X, Y));

    let pairs = sum(ROWS) * (sum(ROWS) - BigDecimal::from(i32::from(name.ends_with("_SAMP"))));
    if !pairs.is_zero() && !sum(NOT_FINITE).is_zero() {
        return Ok(f64::NAN.into());
    }

    let (dividend, divisor) = match name {
        "COVAR_POP" | "COVAR_SAMP" => (xy, pairs),
        "CORR" => (xy.abs() * xy, xx * yy),
        "REGR_SLOPE" => (xy, xx),
        "REGR_INTERCEPT" => (sum(Y) * &xx - sum(X) * xy, sum(ROWS) * xx),
        _ => (yy, pairs),
    };
    if divisor.is_zero() {
        return Ok(Value::Null);
    }

    let takes_root = name == "CORR" || name.starts_with("STDDEV");
    let scale = quotient_scale(&dividend, &divisor).max(0);
    if *ty == Type::Double {
        let quotient = divide(&dividend, &divisor, scale + DOUBLE_GUARD_PLACES);
        let number = super::double(&cast::to_double(&quotient.into())?);
        return Ok(if takes_root { number.abs().sqrt().copysign(number) } else { number }.into());
    }

    let quotient =
        divide(&dividend, &divisor, scale + 1).with_scale_round(scale, RoundingMode::HalfUp);
    fit_inexact(&if takes_root { root(&quotient, scale + 1) } else { quotient }, scale, ty)
}
