//! Counts, sums, extremes and statistics.

use std::cmp::Ordering;

use super::{Aggregator, items};
use crate::cast::{cast, fit_decimal};
use crate::error::ValueError;
use crate::types::Type;
use crate::value::Value;

pub(super) struct Count;

impl Count {
    fn change(state: &mut Value, by: i64) -> Result<(), ValueError> {
        *state = Value::BigInt(state.as_i64().unwrap_or(0) + by);
        Ok(())
    }

    fn of(args: &[Value]) -> i64 {
        i64::from(!args.iter().any(Value::is_null))
    }
}

impl Aggregator for Count {
    fn initial(&self) -> Value {
        Value::BigInt(0)
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        Count::change(state, Count::of(args))
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        Count::change(state, -Count::of(args))
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        Count::change(state, other.as_i64().unwrap_or(0))
    }
}

/// The SUM aggregate function for the given numeric type. For an array argument, it adds up the
/// elements.
pub(super) struct Sum(pub Type);

impl Sum {
    fn change(&self, state: &mut Value, value: &Value, sign: i32) -> Result<(), ValueError> {
        let overflow = || {
            ValueError::out_of_range(format!(
                "overflows {}. CAST its argument to a wider type.",
                self.0
            ))
        };

        *state = match (&*state, value, &self.0) {
            (_, Value::Array(items), _) => {
                let mut sum = state.clone();
                items.iter().try_for_each(|item| self.change(&mut sum, item, sign))?;
                sum
            }
            (Value::Integer(sum), Value::Integer(number), _) => {
                if sign < 0 { sum.checked_sub(*number) } else { sum.checked_add(*number) }
                    .ok_or_else(overflow)?
                    .into()
            }
            (Value::BigInt(sum), Value::BigInt(number), _) => {
                if sign < 0 { sum.checked_sub(*number) } else { sum.checked_add(*number) }
                    .ok_or_else(overflow)?
                    .into()
            }
            (Value::Double(sum), Value::Double(number), _) => {
                (sum + number * f64::from(sign)).into()
            }
            (Value::Decimal(sum), Value::Decimal(number), &Type::Decimal { precision, scale }) => {
                fit_decimal(
                    if sign < 0 {
                        &*sum.big() - &*number.big()
                    } else {
                        &*sum.big() + &*number.big()
                    },
                    precision,
                    scale,
                )
                .map_err(|_| overflow())?
            }
            _ => return Ok(()),
        };

        Ok(())
    }
}

impl Aggregator for Sum {
    fn initial(&self) -> Value {
        cast(&Value::Integer(0), &Type::Integer, &self.0).expect("every numeric type has zero")
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        self.change(state, &args[0], 1)
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        self.change(state, &args[0], -1)
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        self.change(state, other, 1)
    }
}

/// The MIN and MAX aggregate functions. The field is `Less` for MIN, which keeps the smallest
/// non-null value, and `Greater` for MAX, which keeps the largest.
pub(super) struct Extreme(pub Ordering);

impl Aggregator for Extreme {
    fn initial(&self) -> Value {
        Value::Null
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        self.merge(state, &args[0])
    }

    fn can_subtract(&self) -> bool {
        true
    }

    /// The state cannot tell the next extreme. So the aggregation of a table keeps all values in a
    /// sorted store, and passes the extreme of the remaining ones as the argument.
    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        state.clone_from(&args[0]);
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        if !other.is_null() && (state.is_null() || other.cmp(state) == self.0) {
            *state = other.clone();
        }
        Ok(())
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Statistic {
    Mean,
    Variance,
    Deviation,
    PopulationVariance,
    PopulationDeviation,
    Correlation,
}

/// The aggregator for statistics such as variance and correlation. Its state has the count, the
/// sums of x and y, and the sums of products of their deviations from the means (xx, yy, xy).
/// States are combined with Chan's formula, which avoids the precision loss of a sum of squares.
/// Each statistic stores only the numbers that it needs.
pub(super) struct Moments(pub Statistic);

/// The state of a statistical aggregate over inputs x and y: the row count, then the running sums
/// x, xx, y, yy and xy that [`Moments`] defines.
type Sums = [f64; 6];

impl Moments {
    fn read(state: &Value) -> Sums {
        let numbers = state.as_slice().unwrap_or_default();
        std::array::from_fn(|index| numbers.get(index).and_then(Value::as_f64).unwrap_or(0.0))
    }

    /// Merges the count and sums of a set of rows into the state of a statistical aggregate. A
    /// negative count removes those rows instead.
    fn combine(state: &mut Value, [m, x, xx, y, yy, xy]: Sums) -> Result<(), ValueError> {
        let [n, sum_x, sum_xx, sum_y, sum_yy, sum_xy] = Moments::read(state);
        let total = n + m;
        let (dx, dy, weight) = if n * m == 0.0 {
            (0.0, 0.0, 0.0)
        } else {
            (x / m - sum_x / n, y / m - sum_y / n, n * m / total)
        };
        let spread =
            |sum: f64, product: f64| if total > 1.0 { sum + product * weight } else { 0.0 };
        let sums = [
            total,
            sum_x + x,
            spread(sum_xx + xx, dx * dx),
            sum_y + y,
            spread(sum_yy + yy, dy * dy),
            spread(sum_xy + xy, dx * dy),
        ];
        for (slot, sum) in items(state).iter_mut().zip(sums) {
            *slot = Value::Double(if total == 0.0 { 0.0 } else { sum });
        }
        Ok(())
    }

    fn change(state: &mut Value, args: &[Value], sign: f64) -> Result<(), ValueError> {
        match (args[0].as_f64(), args.get(1).map_or(Some(0.0), Value::as_f64)) {
            (Some(x), Some(y)) => {
                Moments::combine(state, [sign, sign * x, 0.0, sign * y, 0.0, 0.0])
            }
            _ => Ok(()),
        }
    }
}

impl Aggregator for Moments {
    fn initial(&self) -> Value {
        let count = match self.0 {
            Statistic::Mean => 2,
            Statistic::Correlation => 6,
            _ => 3,
        };
        Value::structure(vec![Value::Double(0.0); count])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        Moments::change(state, args, 1.0)
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        Moments::change(state, args, -1.0)
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        Moments::combine(state, Moments::read(other))
    }

    fn result(&self, state: &Value) -> Value {
        let [count, sum, xx, _, yy, xy] = Moments::read(state);
        // As in PostgreSQL, an infinite value has no distance from the mean.
        let squares = if sum.is_finite() { xx.max(0.0) } else { f64::NAN };
        let variance = if count < 2.0 { 0.0 } else { squares / (count - 1.0) };
        Value::Double(match self.0 {
            Statistic::Mean if count == 0.0 => 0.0,
            Statistic::Mean => sum / count,
            Statistic::Variance => variance,
            Statistic::Deviation => variance.sqrt(),
            Statistic::PopulationVariance => squares / count.max(1.0),
            Statistic::PopulationDeviation => (squares / count.max(1.0)).sqrt(),
            Statistic::Correlation => xy / (xx * yy).sqrt(),
        })
    }
}
