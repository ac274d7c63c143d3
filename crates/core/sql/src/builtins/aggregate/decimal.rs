//! The sum, mean and deviation of integers and decimals. As in PostgreSQL, they are decimals, and
//! nothing is rounded before the result.

use bigdecimal::BigDecimal;

use super::exact::decimal;
use super::{Aggregator, items};
use crate::ast::Arithmetic;
use crate::error::ValueError;
use crate::expr::postgres::{numbers, statistics};
use crate::types::Type;
use crate::value::Value;

/// Adds a number `sign` times. A sum of integers stays a BIGINT while it fits, which is much faster.
fn add(sum: &mut Value, number: &Value, sign: i64) {
    if !number.is_null() {
        let term = number.as_i64().and_then(|it| it.checked_mul(sign));
        *sum = match sum.as_i64().zip(term).and_then(|(sum, term)| sum.checked_add(term)) {
            Some(total) => total.into(),
            None => (decimal(sum) + decimal(number) * BigDecimal::from(sign)).into(),
        };
    }
}

/// The sum of BIGINT values.
pub(super) struct WideSum;

impl Aggregator for WideSum {
    fn initial(&self) -> Value {
        Value::BigInt(0)
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        self.merge(state, &args[0])
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        add(state, &args[0], -1);
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        add(state, other, 1);
        Ok(())
    }

    fn result(&self, state: &Value) -> Value {
        decimal(state).into()
    }
}

/// The mean or the sample deviation, with the type of the result. The state has the count, the sum
/// and, for the deviation, the sum of the squares.
pub(super) enum DecimalStatistic {
    Mean(Type),
    Deviation(Type),
}

impl DecimalStatistic {
    fn change(state: &mut Value, number: &Value, sign: i64) -> Result<(), ValueError> {
        let sums = items(state);
        add(&mut sums[0], &i64::from(!number.is_null()).into(), sign);
        add(&mut sums[1], number, sign);
        if let Some(squares) = sums.get_mut(2) {
            let square = number.as_i64().and_then(|it| it.checked_mul(it)).map(Value::from);
            add(squares, &square.unwrap_or_else(|| decimal(number).square().into()), sign);
        }
        Ok(())
    }
}

impl Aggregator for DecimalStatistic {
    fn initial(&self) -> Value {
        let count = if matches!(self, DecimalStatistic::Mean(_)) { 2 } else { 3 };
        Value::structure(vec![Value::BigInt(0); count])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        Self::change(state, &args[0], 1)
    }

    fn can_subtract(&self) -> bool {
        true
    }

    fn subtract(&self, state: &mut Value, args: &[Value]) -> Result<(), ValueError> {
        Self::change(state, &args[0], -1)
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        let others = other.as_slice().unwrap_or_default();
        items(state).iter_mut().zip(others).for_each(|(sum, other)| add(sum, other, 1));
        Ok(())
    }

    /// The type has room for every result, so only too few values leave none.
    fn result(&self, state: &Value) -> Value {
        let sums = state.as_slice().expect("the state is a struct");
        let result = match self {
            DecimalStatistic::Mean(ty) => {
                let operands = [&sums[1], &sums[0]].map(|it| decimal(it).into());
                numbers::arithmetic(Arithmetic::Divide, &operands, ty)
            }
            DecimalStatistic::Deviation(ty) => statistics::sample_deviation(sums, ty),
        };
        result.unwrap_or_default()
    }
}
