//! PostgreSQL's built-in range types. A value is the text that PostgreSQL prints for it in UTC.
//!
//! The first argument of each function is the name of the range type.

use super::{LOCAL_TIMESTAMP, TIMESTAMPTZ, cast, numbers, out_of_range, string, time};
use crate::cast::parse_decimal;
use crate::error::ValueError;
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};

/// The scale of a bound of a NUMRANGE as a value of its own.
const BOUND_SCALE: u32 = 40;

/// The type of the bounds of the range type `name`; `None` for any other type.
pub(crate) fn bound_type(name: &str) -> Option<Type> {
    Some(match name {
        "INT4RANGE" => Type::Integer,
        "INT8RANGE" => Type::BigInt,
        "NUMRANGE" => Type::decimal(MAX_PRECISION, BOUND_SCALE),
        "DATERANGE" => Type::Date,
        "TSRANGE" => LOCAL_TIMESTAMP,
        "TSTZRANGE" => TIMESTAMPTZ,
        _ => return None,
    })
}

fn type_of(args: &[Value]) -> Type {
    bound_type(string(&args[0])).expect("the planner passes a range type")
}

fn malformed() -> ValueError {
    ValueError::mismatch("The text is no range.")
}

/// A place among the values of a type. Lower and upper bounds have one order in this form.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Bound {
    BeforeAll,
    At(Value, Offset),
    AfterAll,
}

/// An exclusive upper bound is just before its value, and an exclusive lower bound just after it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Offset {
    Before,
    Inclusive,
    After,
}

impl Bound {
    fn value(&self) -> Option<&Value> {
        if let Bound::At(value, _) = self { Some(value) } else { None }
    }

    fn is_inclusive(&self) -> bool {
        matches!(self, Bound::At(_, Offset::Inclusive))
    }

    /// Replaces a bound that has the offset `old` by one at the next integer or date.
    fn advance(&mut self, old: Offset, new: Offset, ty: &Type) -> Result<(), ValueError> {
        let next = match *self {
            Bound::At(_, offset) if offset != old => return Ok(()),
            Bound::At(Value::Integer(number), _) => number.checked_add(1).map(Value::Integer),
            Bound::At(Value::BigInt(number), _) => number.checked_add(1).map(Value::BigInt),
            Bound::At(Value::Date(days), _) if ![i32::MIN, i32::MAX].contains(&days) => {
                Some(Value::Date(days + 1))
            }
            _ => return Ok(()),
        };

        *self = Bound::At(next.ok_or_else(|| out_of_range(ty))?, new);
        Ok(())
    }

    fn to_text(&self, ty: &Type) -> Result<String, ValueError> {
        Ok(match self.value() {
            None => String::new(),
            Some(Value::Date(i32::MAX) | Value::Timestamp(i64::MAX)) => "infinity".to_owned(),
            Some(Value::Date(i32::MIN) | Value::Timestamp(i64::MIN)) => "-infinity".to_owned(),
            Some(Value::Decimal(number)) => {
                numbers::without_padding(&number.big()).to_plain_string()
            }
            Some(time @ Value::Timestamp(_)) => format!("\"{}\"", cast::to_text(time, ty)?),
            Some(value) => cast::to_text(value, ty)?,
        })
    }
}

/// The lower and the upper bound; `None` for the empty range.
type Range = Option<[Bound; 2]>;

fn unless_empty([lower, upper]: [Bound; 2]) -> Range {
    (lower <= upper).then_some([lower, upper])
}

/// The canonical form of a range. `brackets` is a text such as `[)`, and NULL is no bound.
fn build([low, high]: [Value; 2], brackets: &str, ty: &Type) -> Result<Range, ValueError> {
    let (lower_offset, upper_offset) = match brackets {
        "[)" => (Offset::Inclusive, Offset::Before),
        "[]" => (Offset::Inclusive, Offset::Inclusive),
        "()" => (Offset::After, Offset::Before),
        "(]" => (Offset::After, Offset::Inclusive),
        _ => return Err(ValueError::argument("The bounds of a range are [), [], () or (].")),
    };
    if !low.is_null() && !high.is_null() && low > high {
        return Err(ValueError::argument("The lower bound of a range is above its upper bound."));
    }

    let lower = if low.is_null() { Bound::BeforeAll } else { Bound::At(low, lower_offset) };
    let upper = if high.is_null() { Bound::AfterAll } else { Bound::At(high, upper_offset) };
    let Some([mut lower, mut upper]) = unless_empty([lower, upper]) else { return Ok(None) };

    lower.advance(Offset::After, Offset::Inclusive, ty)?;
    upper.advance(Offset::Inclusive, Offset::Before, ty)?;
    Ok(unless_empty([lower, upper]))
}

fn parse_bound(text: &str, ty: &Type) -> Outcome {
    let unquoted = text.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(text);
    match ty {
        _ if text.is_empty() => Ok(Value::Null),
        // A decimal keeps its own scale, which the text of the range shows.
        Type::Decimal { .. } => {
            cast::convert(&unquoted.into(), &Type::String, ty)?;
            parse_decimal(unquoted.trim_ascii()).map(Value::from).ok_or_else(malformed)
        }
        _ => cast::convert(&unquoted.into(), &Type::String, ty),
    }
}

/// Parses the argument at `index`.
fn parse(args: &[Value], index: usize) -> Result<Range, ValueError> {
    let (text, ty) = (string(&args[index]).trim_ascii(), type_of(args));
    if text.eq_ignore_ascii_case("empty") {
        return Ok(None);
    }

    let inner = text.strip_prefix(['[', '(']).and_then(|it| it.strip_suffix([']', ')']));
    let (low, high) = inner.and_then(|it| it.split_once(',')).ok_or_else(malformed)?;
    let brackets = [&text[..1], &text[text.len() - 1..]].concat();
    build([parse_bound(low, &ty)?, parse_bound(high, &ty)?], &brackets, &ty)
}

fn print(range: Range, ty: &Type) -> Outcome {
    let Some([lower, upper]) = range else { return Ok("empty".into()) };
    let opening = if lower.is_inclusive() { '[' } else { '(' };
    let closing = if upper.is_inclusive() { ']' } else { ')' };
    Ok(format!("{opening}{},{}{closing}", lower.to_text(ty)?, upper.to_text(ty)?).into())
}

pub(super) fn of_text(args: &[Value], _: &Type) -> Outcome {
    print(parse(args, 1)?, &type_of(args))
}

/// A constructor, whose further arguments are the two bounds and the brackets.
pub(super) fn of_bounds(args: &[Value], _: &Type) -> Outcome {
    let ty = type_of(args);
    let bounds = [&args[1], &args[2]].map(time::with_own_infinity);
    print(build(bounds, args[3].as_str().unwrap_or_default(), &ty)?, &ty)
}

/// The lower bound of the range, or its upper bound if the last argument is true.
fn chosen_bound(args: &[Value]) -> Result<Option<Bound>, ValueError> {
    let is_upper = args[2] == true.into();
    Ok(parse(args, 1)?.map(|[lower, upper]| if is_upper { upper } else { lower }))
}

pub(super) fn bound(args: &[Value], ty: &Type) -> Outcome {
    match chosen_bound(args)?.as_ref().and_then(Bound::value) {
        Some(Value::Decimal(number)) => cast::from_decimal(number.big().into_owned(), ty),
        value => Ok(value.cloned().into()),
    }
}

pub(super) fn includes_bound(args: &[Value], _: &Type) -> Outcome {
    Ok(chosen_bound(args)?.is_some_and(|bound| bound.is_inclusive()).into())
}

pub(super) fn is_unbounded(args: &[Value], _: &Type) -> Outcome {
    Ok(chosen_bound(args)?.is_some_and(|bound| bound.value().is_none()).into())
}

pub(super) fn is_empty(args: &[Value], _: &Type) -> Outcome {
    Ok(parse(args, 1)?.is_none().into())
}

/// The operator `@>` of two ranges.
pub(super) fn contains(args: &[Value], _: &Type) -> Outcome {
    Ok(Value::from(match (parse(args, 1)?, parse(args, 2)?) {
        (_, None) => true,
        (None, _) => false,
        (Some(outer), Some(inner)) => outer[0] <= inner[0] && inner[1] <= outer[1],
    }))
}

/// The operator `<<`.
pub(super) fn is_before(args: &[Value], _: &Type) -> Outcome {
    let both = parse(args, 1)?.zip(parse(args, 2)?);
    Ok(both.is_some_and(|([_, upper], [lower, _])| upper < lower).into())
}

/// The operator `*`. Of two equal bounds, it takes the spelling of the first range.
pub(super) fn intersection(args: &[Value], _: &Type) -> Outcome {
    let both = parse(args, 1)?.zip(parse(args, 2)?);
    let common = both.and_then(|([lower, upper], [other_lower, other_upper])| {
        unless_empty([other_lower.max(lower), upper.min(other_upper)])
    });
    print(common, &type_of(args))
}
