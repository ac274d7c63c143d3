//! The functions that have a kernel, which computes a whole column at a time.
//!
//! A kernel gives exactly the results of its function's body, or none. So a function needs no
//! kernel, and one may leave any case to the body.

use headwater_columns::numbers::{self, Operator};
use headwater_columns::{Column, Kind, texts};

use super::{CHAR, Function, MIN_PADDED_PLACES, TEXTUAL, UUID, is_timestamp, time};
use crate::expr::Expr;
use crate::types::Type;
use crate::value::Value;

/// The precision and the scale of a decimal.
type Digits = (u32, u32);

#[derive(Clone, Copy)]
pub(crate) enum Kernel {
    /// The body is called for each distinct row.
    Body,
    Arithmetic(Operator, Option<Digits>),
    ToInteger(Kind),
    ToDecimal(Digits),
    ToDouble,
    ToTimestamp,
    ToText,
    WithoutPadding,
    AsResult,
    Extract(Digits),
    Length,
    Substr,
    Like,
}

impl Kernel {
    pub fn of(function: Function, call: &Expr) -> Kernel {
        let digits = call.ty.digits().filter(|_| matches!(call.ty, Type::Decimal { .. }));
        match function {
            Function::Add => Kernel::Arithmetic(Operator::Add, digits),
            Function::Subtract => Kernel::Arithmetic(Operator::Subtract, digits),
            Function::Multiply => Kernel::Arithmetic(Operator::Multiply, digits),
            Function::Divide => Kernel::Arithmetic(Operator::Divide, digits),
            Function::Remainder => Kernel::Arithmetic(Operator::Remainder, digits),
            Function::Cast => match &call.ty {
                Type::Integer => Kernel::ToInteger(Kind::Integer),
                Type::BigInt => Kernel::ToInteger(Kind::BigInt),
                Type::Double => Kernel::ToDouble,
                Type::String if call.args[0].ty == CHAR => Kernel::WithoutPadding,
                ty if *ty == Type::String || *ty != UUID && TEXTUAL.contains(ty) => Kernel::ToText,
                ty if is_timestamp(ty) => Kernel::ToTimestamp,
                _ => digits.map_or(Kernel::Body, Kernel::ToDecimal),
            },
            Function::AsResult => Kernel::AsResult,
            Function::Extract => digits.map_or(Kernel::Body, Kernel::Extract),
            Function::Length => Kernel::Length,
            Function::Substr => Kernel::Substr,
            Function::Like => Kernel::Like,
            _ => Kernel::Body,
        }
    }

    /// `constant` gives the argument at an index, if all rows have the same.
    pub fn apply<'a>(
        self,
        args: &[Column],
        constant: impl Fn(usize) -> Option<&'a Value>,
    ) -> Option<Column> {
        let (first, count) = (args.first()?, |at| usize::try_from(constant(at)?.as_i64()?).ok());
        match self {
            Kernel::Body => None,
            Kernel::Arithmetic(operator, None) => numbers::arithmetic(operator, first, &args[1]),
            Kernel::Arithmetic(operator, Some((precision, scale))) => numbers::to_decimal(
                &numbers::arithmetic(operator, first, &args[1])?,
                precision,
                scale,
            ),
            Kernel::ToInteger(kind) => numbers::to_integer(first, kind),
            Kernel::ToDecimal((precision, scale)) => numbers::to_decimal(first, precision, scale),
            Kernel::ToDouble => numbers::to_doubles(first),
            Kernel::ToTimestamp if first.kind() == Kind::Timestamp => Some(first.clone()),
            Kernel::ToTimestamp => of_instants(first, Kind::Timestamp, Some),
            Kernel::ToText => (first.kind() == Kind::Text).then(|| first.clone()),
            Kernel::WithoutPadding => texts::without_trailing_spaces(first),
            Kernel::AsResult => as_result(first),
            Kernel::Extract((precision, scale)) => {
                let name = constant(0)?.as_str().filter(|name| time::field(name, 0).is_ok())?;
                let fields = of_instants(&args[1], Kind::BigInt, |it| time::field(name, it).ok())?;
                numbers::to_decimal(&fields, precision, scale)
            }
            Kernel::Length => texts::length(first),
            Kernel::Substr => {
                let length = if args.len() > 2 { count(2)? } else { usize::MAX };
                texts::part(first, count(1)?.checked_sub(1)?, length)
            }
            Kernel::Like => Some(texts::like(first, constant(1)?.as_str()?)?.to_column()),
        }
    }
}

/// Computes a number from the microseconds of each date or timestamp.
fn of_instants(times: &Column, kind: Kind, compute: impl Fn(i64) -> Option<i64>) -> Option<Column> {
    let unit = match times.kind() {
        Kind::Date => time::DAY,
        Kind::Timestamp => 1,
        _ => return None,
    };
    numbers::map(times, kind, |slot| {
        compute(slot.checked_mul(unit).filter(|micros| time::SUPPORTED.contains(micros))?)
    })
}

fn as_result(values: &Column) -> Option<Column> {
    match values.kind() {
        Kind::Decimal { scale, .. } if i64::from(scale) < MIN_PADDED_PLACES => Some(values.clone()),
        Kind::Date => of_instants(values, Kind::Date, |micros| Some(micros / time::DAY)),
        _ => of_instants(values, Kind::Timestamp, |micros| {
            (micros % time::MILLISECOND == 0).then_some(micros / time::MILLISECOND)
        }),
    }
}
