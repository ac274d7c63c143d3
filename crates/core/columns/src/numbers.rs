//! Arithmetic and casts. Each kernel gives up where a result is out of range or would be rounded.

use std::borrow::Cow;

use arrow_buffer::NullBuffer;

use crate::column::Column;
use crate::datum::{Kind, ordered_double, to_double};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

#[inline]
pub(crate) fn power(exponent: u8) -> Option<i64> {
    10_i64.checked_pow(exponent.into())
}

/// Appends zeros to each number.
pub(crate) fn scaled(slots: &[i64], zeros: u8) -> Option<Cow<'_, [i64]>> {
    if zeros == 0 {
        return Some(slots.into());
    }
    let factor = power(zeros)?;
    computed(slots.iter().copied(), None, |slot| slot.checked_mul(factor)).map(Cow::Owned)
}

/// The slots of two columns of numbers in a form in which they compare as their values do.
pub(crate) fn comparable<'a>(a: &'a Column, b: &'a Column) -> Option<[Cow<'a, [i64]>; 2]> {
    match (a.kind(), b.kind()) {
        (Kind::Double, Kind::Double) => {
            Some([a, b].map(|it| it.slots().iter().copied().map(ordered_double).collect()))
        }
        (Kind::Decimal { places: x, .. }, Kind::Decimal { places: y, .. }) => {
            Some([scaled(a.slots(), x.max(y) - x)?, scaled(b.slots(), x.max(y) - y)?])
        }
        (x, y) => (x == y && x.is_whole()).then(|| [a.slots().into(), b.slots().into()]),
    }
}

/// The result for each row; `None` if one that is not NULL has none.
#[inline]
fn computed<T>(
    operands: impl Iterator<Item = T> + Clone,
    nulls: Option<&NullBuffer>,
    compute: impl Fn(T) -> Option<i64>,
) -> Option<Vec<i64>> {
    let mut has_failed = false;
    let results = Vec::from_iter(operands.clone().map(|operand| {
        let result = compute(operand);
        has_failed |= result.is_none();
        result.unwrap_or(0)
    }));

    if has_failed && operands.zip(nulls?).any(|(it, is_valid)| is_valid && compute(it).is_none()) {
        return None;
    }
    Some(results)
}

/// Computes a number of the given kind from each slot of a column of numbers.
pub fn map(column: &Column, kind: Kind, compute: impl Fn(i64) -> Option<i64>) -> Option<Column> {
    let slots = computed(column.slots().iter().copied(), column.nulls().as_ref(), compute)?;
    Some(column.with_slots(kind, slots))
}

fn of_integers(
    operator: Operator,
    [a, b]: [&[i64]; 2],
    nulls: Option<&NullBuffer>,
) -> Option<Vec<i64>> {
    let pairs = a.iter().copied().zip(b.iter().copied());
    match operator {
        Operator::Add => computed(pairs, nulls, |(a, b)| a.checked_add(b)),
        Operator::Subtract => computed(pairs, nulls, |(a, b)| a.checked_sub(b)),
        Operator::Multiply => computed(pairs, nulls, |(a, b)| a.checked_mul(b)),
        Operator::Divide => computed(pairs, nulls, |(a, b)| a.checked_div(b)),
        Operator::Remainder => computed(pairs, nulls, |(a, b)| a.checked_rem(b)),
    }
}

#[inline]
fn of_doubles(operator: Operator, a: f64, b: f64) -> Option<i64> {
    let (result, is_product) = match operator {
        Operator::Add => (a + b, false),
        Operator::Subtract => (a - b, false),
        Operator::Multiply => (a * b, true),
        Operator::Divide => (a / b, true),
        Operator::Remainder => return None,
    };
    let underflows = is_product && result == 0.0 && a != 0.0 && b != 0.0;
    (result.is_finite() && !underflows).then(|| result.to_bits().cast_signed())
}

/// A sum of decimals has the larger scale of its operands, and a product the sum of their scales.
pub fn arithmetic(operator: Operator, a: &Column, b: &Column) -> Option<Column> {
    let nulls = NullBuffer::union(a.nulls().as_ref(), b.nulls().as_ref());
    let integers = |slots| of_integers(operator, slots, nulls.as_ref());

    let (kind, slots) = match (a.kind(), b.kind()) {
        (Kind::Integer, Kind::Integer) | (Kind::BigInt, Kind::BigInt) => {
            let slots = integers([a.slots(), b.slots()])?;
            return to_integer(&Column::new(Kind::BigInt, slots, nulls, None), a.kind());
        }
        (Kind::Double, Kind::Double) => {
            let pairs = a.slots().iter().zip(b.slots());
            let compute = |(a, b): (&i64, &i64)| of_doubles(operator, to_double(*a), to_double(*b));
            (Kind::Double, computed(pairs, nulls.as_ref(), compute)?)
        }
        (Kind::Decimal { places: x, scale: s }, Kind::Decimal { places: y, scale: t }) => {
            match operator {
                Operator::Add | Operator::Subtract => {
                    let [a, b] = comparable(a, b)?;
                    let slots = of_integers(operator, [&a, &b], nulls.as_ref())?;
                    (Kind::Decimal { places: x.max(y), scale: s.max(t) }, slots)
                }
                Operator::Multiply => {
                    let (places, scale) = (x.checked_add(y)?, s.checked_add(t)?);
                    (Kind::Decimal { places, scale }, integers([a.slots(), b.slots()])?)
                }
                Operator::Divide | Operator::Remainder => return None,
            }
        }
        _ => return None,
    };
    Some(Column::new(kind, slots, nulls, None))
}

/// Converts integers to [`Kind::Integer`] or [`Kind::BigInt`].
pub fn to_integer(column: &Column, kind: Kind) -> Option<Column> {
    match (column.kind(), kind) {
        (Kind::Integer, _) | (Kind::BigInt, Kind::BigInt) => Some(column.with_kind(kind)),
        (Kind::BigInt, _) => map(column, kind, |slot| i32::try_from(slot).ok().map(i64::from)),
        _ => None,
    }
}

/// Converts integers or decimals to `DECIMAL(precision, scale)`.
pub fn to_decimal(column: &Column, precision: u32, scale: u32) -> Option<Column> {
    let places = column.kind().places()?;
    let digits = precision.checked_sub(scale.checked_sub(places.into())?)?;
    let kind = Kind::Decimal { places, scale: scale.try_into().ok()? };

    match digits.try_into().ok().and_then(power) {
        Some(end) => map(column, kind, |slot| (-end < slot && slot < end).then_some(slot)),
        None => Some(column.with_kind(kind)),
    }
}

/// Converts integers or decimals to the nearest doubles.
pub fn to_doubles(column: &Column) -> Option<Column> {
    // A quotient is rounded once if both of its operands are exact.
    let divisor = power(column.kind().places()?)? as f64;
    map(column, Kind::Double, |slot| {
        let is_exact = slot.unsigned_abs() <= 1 << f64::MANTISSA_DIGITS;
        is_exact.then(|| (slot as f64 / divisor).to_bits().cast_signed())
    })
}
