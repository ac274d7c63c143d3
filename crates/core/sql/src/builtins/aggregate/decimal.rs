//! The sum of BIGINT values, which is a decimal as in PostgreSQL.

use bigdecimal::BigDecimal;

use super::Aggregator;
use super::exact::decimal;
use crate::error::ValueError;
use crate::value::Value;

/// Adds a number `sign` times. A sum of integers stays a BIGINT while it fits, which is much faster.
pub(crate) fn add(sum: &mut Value, number: &Value, sign: i64) {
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
