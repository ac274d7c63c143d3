//! The fast path for COUNT and SUM of a plain column, which updates the state in place without
//! evaluating an argument or calling an [`Aggregator`](crate::builtins::Aggregator).

use crate::expr::{Expr, Op};
use crate::types::Type;
use crate::value::Value;

#[derive(Clone, Copy)]
pub(super) enum DirectUpdate {
    CountRows,
    CountValues { column: usize },
    Sum { column: usize },
}

/// The column that an argument reads, if it at most widens an INTEGER to a BIGINT.
fn column_of(arg: &Expr) -> Option<usize> {
    match (&arg.op, &arg.ty, &arg.args[..]) {
        (Op::Column(index, _), ..) => Some(*index),
        (Op::Cast, Type::BigInt, [inner]) if inner.ty == Type::Integer => column_of(inner),
        _ => None,
    }
}

impl DirectUpdate {
    pub fn of(function: &str, args: &[Expr]) -> Option<DirectUpdate> {
        match (function, args) {
            ("COUNT", []) => Some(DirectUpdate::CountRows),
            ("COUNT", [arg]) => Some(DirectUpdate::CountValues { column: column_of(arg)? }),
            ("SUM", [arg]) => Some(DirectUpdate::Sum { column: column_of(arg)? }),
            _ => None,
        }
    }

    /// Adds a row to `state`. Returns `None` and changes nothing if the general path must handle
    /// the row: for a sum of another type, a NULL in a sum, or an overflow.
    #[inline(always)]
    pub fn apply(self, state: &mut Value, row: &[Value]) -> Option<()> {
        match (self, state) {
            (DirectUpdate::CountRows, Value::BigInt(count)) => *count += 1,
            (DirectUpdate::CountValues { column }, Value::BigInt(count)) => {
                *count += i64::from(!row[column].is_null());
            }
            (DirectUpdate::Sum { column }, state) => match (state, &row[column]) {
                (Value::BigInt(sum), Value::BigInt(it)) => *sum = sum.checked_add(*it)?,
                (Value::BigInt(sum), Value::Integer(it)) => *sum = sum.checked_add((*it).into())?,
                (Value::Double(sum), Value::Double(it)) => *sum += it,
                _ => return None,
            },
            _ => return None,
        }
        Some(())
    }
}
