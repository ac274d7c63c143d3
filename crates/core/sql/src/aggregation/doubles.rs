//! Finds the rows with which a floating-point aggregate overflows. As in PostgreSQL, only an
//! infinite argument may make it infinite.

use super::{AggregationError, Compiled};
use crate::error::ValueError;
use crate::value::Value;

/// Below this, not even a sum of squares can overflow.
const LARGE: f64 = 1e140;

fn is_large(value: &Value) -> bool {
    match value {
        Value::Double(number) => number.abs() > LARGE,
        Value::Array(items) | Value::Struct(items) => items.iter().any(is_large),
        _ => false,
    }
}

fn is_finite(value: &Value) -> bool {
    match value {
        Value::Double(number) => number.is_finite(),
        Value::Array(items) | Value::Struct(items) => items.iter().all(is_finite),
        _ => true,
    }
}

impl Compiled {
    /// Fails if adding `row` to `state` would overflow. A rounded addition cannot be undone, so this
    /// must precede every change of the group.
    #[inline]
    pub(super) fn check_range(&self, state: &Value, row: &[Value]) -> Result<(), AggregationError> {
        self.with_args(row, |args| match is_large(state) || args.iter().any(is_large) {
            true => self.try_on_copy(state, args).map_err(|failure| self.overflow(failure)),
            false => Ok(()),
        })
    }

    #[cold]
    fn try_on_copy(&self, state: &Value, args: &[Value]) -> Result<(), ValueError> {
        // An exact state has decimals, which overflow only when the result is rounded.
        let is_in_range = |state: &Value| {
            is_finite(state)
                && !self.aggregator.result(state).as_f64().is_some_and(f64::is_infinite)
        };

        let mut later = state.clone();
        self.aggregator.add(&mut later, args, 0)?;
        if is_in_range(state) && args.iter().all(is_finite) && !is_in_range(&later) {
            return Err(ValueError::out_of_range("overflows DOUBLE."));
        }
        Ok(())
    }
}
