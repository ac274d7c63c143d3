//! Floating-point sums and statistics of a table, whose rows can be retracted.
//!
//! Subtracting a double from a rounded sum does not undo its addition: 1 + 1e20 - 1e20 is 0, and an
//! infinity never leaves. So these aggregates keep their sums as exact decimals, count the values
//! that are not finite, and round only the result. It then depends on the current rows alone.

use bigdecimal::BigDecimal;

use super::numeric::Statistic;
use super::{Aggregator, items};
use crate::error::ValueError;
use crate::types::Type;
use crate::value::Value;

// The positions in the state. The counts are BIGINT and the sums DECIMAL.
const ROWS: usize = 0;
const NANS: usize = 1;
const POSITIVE_INFINITIES: usize = 2;
const NEGATIVE_INFINITIES: usize = 3;
const X: usize = 4;
const XX: usize = 5;
const Y: usize = 6;
const YY: usize = 7;
const XY: usize = 8;

/// The aggregator of a statistic, or of the sum if there is none.
struct Exact(Option<Statistic>);

/// The exact aggregator for a function with this result type; `None` if its usual one is exact.
pub(crate) fn without_rounding(name: &str, result: &Type) -> Option<Box<dyn Aggregator>> {
    let statistic = match name {
        _ if *result != Type::Double => return None,
        "SUM" | "SUM_LIST" => None,
        "AVG" => Some(Statistic::Mean),
        "STDDEV_SAMP" | "VAR_SAMP" => Some(Statistic::Variance),
        "VAR_POP" => Some(Statistic::PopulationVariance),
        "STDDEV_POP" => Some(Statistic::PopulationDeviation),
        "STDDEV_SAMPLE" => Some(Statistic::Deviation),
        "CORRELATION" => Some(Statistic::Correlation),
        _ => return None,
    };
    Some(Box::new(Exact(statistic)))
}

/// Adds `count` copies of a double to the state of a sum, which is NULL at first.
pub(crate) fn add_to_sum(state: &mut Value, number: &Value, count: i64) {
    if state.is_null() {
        *state = Exact(None).initial();
    }
    change(items(state), std::slice::from_ref(number), count);
}

/// The result for a state of [`add_to_sum`].
pub(crate) fn sum(state: &Value) -> Value {
    Exact(None).result(state)
}

/// Like [`sum`], but only an infinite value makes it infinite.
pub(crate) fn checked_sum(state: &Value) -> Result<Value, ValueError> {
    let counts = state.as_slice().map_or(&[][..], |state| &state[NANS..X]);
    let has_only_finite = counts.iter().all(|count| count.as_i64() == Some(0));
    match sum(state) {
        Value::Double(total) if has_only_finite && !total.is_finite() => {
            Err(ValueError::out_of_range("The result is outside the range of DOUBLE."))
        }
        total => Ok(total),
    }
}

pub(crate) fn decimal(value: &Value) -> BigDecimal {
    match value {
        Value::Decimal(number) => number.big().into_owned(),
        _ => value.as_i64().unwrap_or(0).into(),
    }
}

fn rounded(number: BigDecimal) -> f64 {
    Value::Decimal(number.into()).as_f64().expect("a decimal has a nearest double")
}

fn add_count(slot: &mut Value, by: i64) {
    *slot = Value::BigInt(slot.as_i64().unwrap_or(0) + by);
}

fn add_sum(slot: &mut Value, by: BigDecimal) {
    *slot = Value::Decimal((decimal(slot) + by).into());
}

/// Adds a row's arguments to the state `count` times, or removes them if that is negative.
fn change(state: &mut [Value], args: &[Value], count: i64) {
    if let Value::Array(elements) = &args[0] {
        return elements.chunks(1).for_each(|element| change(state, element, count));
    }
    let (Some(x), Some(y)) = (args[0].as_f64(), args.get(1).map_or(Some(0.0), Value::as_f64))
    else {
        return;
    };

    add_count(&mut state[ROWS], count);
    let (Ok(exact_x), Ok(exact_y)) = (BigDecimal::try_from(x), BigDecimal::try_from(y)) else {
        let position = match x {
            f64::INFINITY => POSITIVE_INFINITIES,
            f64::NEG_INFINITY => NEGATIVE_INFINITIES,
            _ => NANS,
        };
        return add_count(&mut state[position], count);
    };

    for (position, slot) in state.iter_mut().enumerate().skip(X) {
        let term = match position {
            X => exact_x.clone(),
            XX => &exact_x * &exact_x,
            Y => exact_y.clone(),
            YY => &exact_y * &exact_y,
            _ => &exact_x * &exact_y,
        };
        add_sum(slot, term * BigDecimal::from(count));
    }
}

impl Aggregator for Exact {
    fn initial(&self) -> Value {
        let last = match self.0 {
            None | Some(Statistic::Mean) => X,
            Some(Statistic::Correlation) => XY,
            Some(_) => XX,
        };
        let mut state = vec![Value::BigInt(0); X];
        state.resize(last + 1, Value::Decimal(BigDecimal::from(0).into()));
        Value::structure(state)
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        change(items(state), args, 1);
        Ok(())
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        change(items(state), args, -1);
        Ok(())
    }

    fn merge(&self, _: &mut Value, _: &Value) -> Result<(), ValueError> {
        unreachable!("the aggregation of a table has no session windows")
    }

    fn result(&self, state: &Value) -> Value {
        let state = state.as_slice().expect("the state is a struct");
        let has = |position: usize| state[position].as_i64() != Some(0);
        let rows = state[ROWS].as_f64().unwrap_or(0.0);

        let not_finite = match (has(NANS), has(POSITIVE_INFINITIES), has(NEGATIVE_INFINITIES)) {
            (false, false, false) => None,
            (false, true, false) => Some(f64::INFINITY),
            (false, false, true) => Some(f64::NEG_INFINITY),
            _ => Some(f64::NAN),
        };
        let sum = || not_finite.unwrap_or_else(|| rounded(decimal(&state[X])));

        // The sum of the products of two arguments' deviations from their means, times the rows.
        let spread = |products: usize, a: usize, b: usize| {
            let [rows, products, a, b] = [ROWS, products, a, b].map(|it| decimal(&state[it]));
            if not_finite.is_some() { f64::NAN } else { rounded(rows * products - a * b) }
        };
        let variance = || if rows < 2.0 { 0.0 } else { spread(XX, X, X) / (rows * (rows - 1.0)) };
        let of_population = || spread(XX, X, X) / (rows * rows).max(1.0);

        Value::Double(match self.0 {
            None => sum(),
            Some(Statistic::Mean) => sum() / rows.max(1.0),
            Some(Statistic::Variance) => variance(),
            Some(Statistic::Deviation) => variance().sqrt(),
            Some(Statistic::PopulationVariance) => of_population(),
            Some(Statistic::PopulationDeviation) => of_population().sqrt(),
            Some(Statistic::Correlation) => {
                spread(XY, X, Y) / (spread(XX, X, X) * spread(YY, Y, Y)).sqrt()
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retracted_value_leaves_no_trace() {
        let cases = [
            ("SUM", 9.0),
            ("AVG", 3.0),
            ("STDDEV_SAMP", 4.0),
            ("STDDEV_SAMPLE", 2.0),
            ("VAR_POP", 8.0 / 3.0),
            ("CORRELATION", -1.0),
        ];
        let visitors = [0.1, 1e20, f64::MAX, 5e-324, f64::INFINITY, f64::NEG_INFINITY, f64::NAN];
        let args = |x: f64| [Value::Double(x), Value::Double(-x)];

        for (name, expected) in cases {
            let aggregator = without_rounding(name, &Type::Double).unwrap();
            let count = if name == "CORRELATION" { 2 } else { 1 };
            let mut state = aggregator.initial();
            for x in visitors.into_iter().chain([1.0, 3.0, 5.0]).chain(visitors) {
                aggregator.add(&mut state, &args(x)[..count], 0).unwrap();
            }
            assert!(aggregator.result(&state).as_f64().unwrap().is_nan(), "{name}");

            for x in visitors.into_iter().chain(visitors) {
                aggregator.subtract(&mut state, &args(x)[..count]).unwrap();
            }
            assert_eq!(aggregator.result(&state), Value::Double(expected), "{name}");
        }
    }

    #[test]
    fn the_sum_of_one_value_is_that_value() {
        let sum = without_rounding("SUM", &Type::Double).unwrap();
        for x in [0.1, -1e300, f64::MAX, f64::MIN_POSITIVE, 5e-324, f64::NEG_INFINITY] {
            let mut state = sum.initial();
            sum.add(&mut state, &[Value::Double(x)], 0).unwrap();
            assert_eq!(sum.result(&state), Value::Double(x));
        }
    }
}
