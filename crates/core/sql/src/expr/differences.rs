//! The differences of dates and of timestamps. There is no type for intervals, so two dates differ
//! by a number of days, and two timestamps by a number of milliseconds.

use super::standard::with_places;
use super::{Expr, Op};
use crate::ast::{Arithmetic, Literal};
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::temporal::DAY_MS;
use crate::types::Type;

pub(crate) const DIFFERENCE: &str = "TIMESTAMP_DIFFERENCE";
/// The type of a difference of timestamps that keeps its microseconds.
pub(crate) const EXACT_DIFFERENCE: Type = Type::Decimal { precision: 22, scale: 3 };

fn call(name: &str, ty: Type, args: Vec<Expr>) -> Expr {
    Expr::new(Op::Call(name.to_owned()), ty, args)
}

fn apply(operator: Arithmetic, left: Expr, right: Expr) -> Expr {
    Expr::new(Op::Arithmetic(operator), left.ty.clone(), vec![left, right])
}

fn bigint(number: i64) -> Expr {
    Expr::literal(Literal::BigInt(number), Type::BigInt)
}

/// Adds or subtracts with a date or timestamp; `None` if the operator does not apply to the types.
pub(crate) fn arithmetic(operator: Arithmetic, left: &Expr, right: &Expr) -> Option<Expr> {
    let difference = || {
        let times = [left, right].map(|time| time.clone().cast(&Type::Timestamp));
        call(DIFFERENCE, Type::BigInt, times.into())
    };
    let shift = |name, date: &Expr, days: &Expr| {
        call(name, Type::Date, vec![bigint(DAY_MS), days.clone(), date.clone()])
    };

    Some(match (&left.ty, operator, &right.ty) {
        (Type::Date, Arithmetic::Subtract, Type::Date) => {
            apply(Arithmetic::Divide, difference(), bigint(DAY_MS)).cast(&Type::Integer)
        }
        (Type::Date | Type::Timestamp, Arithmetic::Subtract, Type::Date | Type::Timestamp) => {
            difference()
        }
        (Type::Date, Arithmetic::Add, Type::Integer) => shift("DATEADD", left, right),
        (Type::Integer, Arithmetic::Add, Type::Date) => shift("DATEADD", right, left),
        (Type::Date, Arithmetic::Subtract, Type::Integer) => shift("DATESUB", left, right),
        _ => return None,
    })
}

/// The milliseconds of an INTERVAL that is compared with a difference.
pub(crate) fn interval(months: i64, milliseconds: i64) -> Result<Expr> {
    if months != 0 {
        return Err(Error::new(
            "Months and years have no fixed length. Add the INTERVAL to one of the timestamps.",
        ));
    }
    Ok(bigint(milliseconds))
}

/// EXTRACT from a difference, with the results that PostgreSQL gives for an interval.
pub(crate) fn extract(field: &Expr, difference: Expr, dialect: Dialect) -> Result<Expr> {
    let is_exact = dialect == Dialect::Postgres && matches!(difference.ty, Type::Decimal { .. });
    let field = if let Op::Literal(literal) = &field.op { literal.text() } else { String::new() };
    let seconds = |ms: Expr| {
        let thousand = Expr::literal(Literal::Double(1_000.0), Type::Double);
        apply(Arithmetic::Divide, ms.cast(&Type::Double), thousand)
    };
    let ms = || {
        let args = [difference.clone(), Expr::literal(Literal::Integer(0), Type::Integer)];
        let whole = if is_exact { with_places("TRUNC", &args) } else { difference.clone() };
        whole.cast(&Type::BigInt)
    };
    let below = |unit_ms| apply(Arithmetic::Remainder, ms(), bigint(unit_ms));

    Ok(match field.to_uppercase().as_str() {
        "EPOCH" => seconds(difference.clone()),
        "DAY" => apply(Arithmetic::Divide, ms(), bigint(DAY_MS)),
        "HOUR" => apply(Arithmetic::Divide, below(DAY_MS), bigint(3_600_000)),
        "MINUTE" => apply(Arithmetic::Divide, below(3_600_000), bigint(60_000)),
        "SECOND" if is_exact => {
            let minute = bigint(60_000).cast(&Type::decimal(5, 0));
            seconds(apply(Arithmetic::Remainder, difference.clone(), minute))
        }
        "SECOND" => seconds(below(60_000)),
        _ => {
            return Err(Error::new(
                "A difference of timestamps has the fields EPOCH, DAY, HOUR, MINUTE and SECOND.",
            ));
        }
    })
}
