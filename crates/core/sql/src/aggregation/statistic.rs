//! The mean, variance and deviation of integers and decimals. As in PostgreSQL, they are decimals,
//! and nothing is rounded before the result.

use crate::ast::Arithmetic;
use crate::builtins::Aggregator;
use crate::builtins::aggregate::decimal::add;
use crate::builtins::aggregate::exact::decimal;
use crate::builtins::aggregate::items;
use crate::error::ValueError;
use crate::expr::postgres::{numbers, statistics};
use crate::types::Type;
use crate::value::Value;

/// `None` for other functions, and for a result of type DOUBLE.
pub(super) fn of_decimals(name: &'static str, result: &Type) -> Option<Box<dyn Aggregator>> {
    let statistic = match (name, result) {
        (_, Type::Double) => return None,
        ("AVG", _) => DecimalStatistic::Mean(result.clone()),
        ("STDDEV_SAMPLE", _) => DecimalStatistic::Spread("STDDEV_SAMP", result.clone()),
        ("STDDEV_POP" | "VAR_POP" | "VAR_SAMP", _) => {
            DecimalStatistic::Spread(name, result.clone())
        }
        _ => return None,
    };
    Some(Box::new(statistic))
}

/// The mean, or a variance or deviation with its name in PostgreSQL. Each has the type of its result.
/// The state has the count, the sum and, except for the mean, the sum of the squares.
enum DecimalStatistic {
    Mean(Type),
    Spread(&'static str, Type),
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
            DecimalStatistic::Spread(name, ty) => statistics::spread(name, sums, ty),
        };
        result.unwrap_or_default()
    }
}
