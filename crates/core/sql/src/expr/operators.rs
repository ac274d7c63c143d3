//! Evaluates SQL operators, such as arithmetic, on operands that have the same type.

use std::cmp::Ordering;

use bigdecimal::num_bigint::BigInt;
use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive, Zero};

use crate::ast::{Arithmetic, Comparison};
use crate::cast::fit_decimal;
use crate::error::ValueError;
use crate::limits::MAX_VALUE_BYTES;
use crate::types::Type;
use crate::value::{Outcome, Value};

/// Applies an arithmetic operator. Integers wrap around, as in Java.
pub(super) fn arithmetic(operator: Arithmetic, left: &Value, right: &Value, ty: &Type) -> Outcome {
    macro_rules! integers {
        ($a:ident, $b:ident) => {
            match operator {
                Arithmetic::Add => $a.wrapping_add(*$b),
                Arithmetic::Subtract => $a.wrapping_sub(*$b),
                Arithmetic::Multiply => $a.wrapping_mul(*$b),
                _ if *$b == 0 => return Err(ValueError::division_by_zero()),
                Arithmetic::Divide => $a.wrapping_div(*$b),
                Arithmetic::Remainder => $a.wrapping_rem(*$b),
            }
        };
    }

    Ok(match (left, right, ty) {
        (Value::Integer(a), Value::Integer(b), _) => Value::Integer(integers!(a, b)),
        (Value::BigInt(a), Value::BigInt(b), _) => Value::BigInt(integers!(a, b)),
        (Value::Double(a), Value::Double(b), _) => Value::Double(match operator {
            Arithmetic::Add => a + b,
            Arithmetic::Subtract => a - b,
            Arithmetic::Multiply => a * b,
            Arithmetic::Divide => a / b,
            Arithmetic::Remainder => a % b,
        }),
        (Value::Decimal(a), Value::Decimal(b), &Type::Decimal { precision, scale }) => {
            let small = a.small().zip(b.small()).and_then(|(a, b)| match operator {
                Arithmetic::Add => a.checked_add(b),
                Arithmetic::Subtract => a.checked_sub(b),
                Arithmetic::Multiply => a.checked_mul(b),
                Arithmetic::Divide | Arithmetic::Remainder => None,
            });
            if let Some(result) = small.and_then(|it| it.fit(precision, scale)) {
                return Ok(Value::Decimal(result));
            }

            let (a, b) = (&*a.big(), &*b.big());
            let exact = match operator {
                Arithmetic::Add => a + b,
                Arithmetic::Subtract => a - b,
                Arithmetic::Multiply => a * b,
                _ if b.is_zero() => return Err(ValueError::division_by_zero()),
                Arithmetic::Divide => divide(a, b, i64::from(scale) + 1),
                Arithmetic::Remainder => a % b,
            };
            return fit_decimal(exact, precision, scale);
        }
        (Value::String(a), Value::String(b), _) if a.len() + b.len() > MAX_VALUE_BYTES => {
            return Err(ValueError::limit(format!(
                "The string would be longer than {MAX_VALUE_BYTES} bytes."
            )));
        }
        (Value::String(a), Value::String(b), _) => [&**a, &**b].concat().into(),
        _ => Value::Null,
    })
}

/// Whether the exact result of [`arithmetic`] is outside the range of its integer type.
pub(super) fn overflows(operator: Arithmetic, left: &Value, right: &Value) -> bool {
    macro_rules! integers {
        ($a:ident, $b:ident) => {
            match operator {
                Arithmetic::Add => $a.checked_add(*$b).is_none(),
                Arithmetic::Subtract => $a.checked_sub(*$b).is_none(),
                Arithmetic::Multiply => $a.checked_mul(*$b).is_none(),
                Arithmetic::Divide => *$b != 0 && $a.checked_div(*$b).is_none(),
                Arithmetic::Remainder => false,
            }
        };
    }
    match (left, right) {
        (Value::Integer(a), Value::Integer(b)) => integers!(a, b),
        (Value::BigInt(a), Value::BigInt(b)) => integers!(a, b),
        _ => false,
    }
}

/// Whether a number that is cast to an integer type is outside its range. The number may be inside
/// an array, a map or a struct.
pub(super) fn cast_overflows(value: &Value, from: &Type, to: &Type) -> bool {
    let whole = match (value, from, to) {
        (Value::BigInt(number), _, Type::Integer) => Some(*number),
        (Value::Double(number), _, Type::Integer | Type::BigInt) => number.to_i64(),
        (Value::Decimal(number), _, Type::Integer | Type::BigInt) => {
            number.big().with_scale(0).to_i64()
        }
        (Value::Array(items), Type::Array(from), Type::Array(to)) => {
            return items.iter().any(|item| cast_overflows(item, from, to));
        }
        (Value::Map(entries), Type::Map(from_key, from), Type::Map(to_key, to)) => {
            return entries.iter().any(|(key, value)| {
                cast_overflows(key, from_key, to_key) || cast_overflows(value, from, to)
            });
        }
        (Value::Struct(values), Type::Struct(from), Type::Struct(to)) => {
            return values.iter().zip(from).any(|(value, from)| {
                to.iter().any(|to| to.name == from.name && cast_overflows(value, &from.ty, &to.ty))
            });
        }
        _ => return false,
    };
    whole.is_none_or(|whole| *to == Type::Integer && i32::try_from(whole).is_err())
}

/// Whether a cast to an integer type, which drops the fraction, differs from rounding.
pub(super) fn cast_truncates(value: &Value, to: &Type) -> bool {
    match (value, to) {
        (Value::Double(number), Type::Integer | Type::BigInt) => {
            number.is_finite() && number.round_ties_even() != number.trunc()
        }
        (Value::Decimal(number), Type::Integer | Type::BigInt) => {
            let number = number.big();
            number.with_scale_round(0, RoundingMode::HalfUp) != number.with_scale(0)
        }
        _ => false,
    }
}

/// Tells from a function's arguments whether its result is outside the range of its integer type.
pub(super) type OverflowTest = fn(&[Value]) -> bool;

/// The overflow test of a function, if the function can overflow.
pub(super) fn overflow_test(function: &str) -> Option<OverflowTest> {
    match function {
        "ABS" => Some(|args| matches!(args, [Value::Integer(i32::MIN) | Value::BigInt(i64::MIN)])),
        "ROUND" | "TRUNC" => {
            Some(|args| matches!(args, [Value::Double(it)] if it.to_i64().is_none()))
        }
        _ => None,
    }
}

/// The quotient, cut off after `scale` digits.
pub(super) fn divide(dividend: &BigDecimal, divisor: &BigDecimal, scale: i64) -> BigDecimal {
    let (divisor, divisor_scale): (BigInt, i64) = divisor.as_bigint_and_exponent();
    let (dividend, _) = dividend.with_scale(scale + divisor_scale).into_bigint_and_scale();
    BigDecimal::new(dividend / divisor, scale)
}

pub(super) fn negate(value: &Value) -> Value {
    match value {
        Value::Integer(number) => Value::Integer(number.wrapping_neg()),
        Value::BigInt(number) => Value::BigInt(number.wrapping_neg()),
        Value::Double(number) => Value::Double(-number),
        Value::Decimal(number) => (-&*number.big()).into(),
        _ => Value::Null,
    }
}

/// Applies a comparison operator. A comparison with NULL is false, except for IS DISTINCT FROM.
pub(super) fn compare(operator: Comparison, left: &Value, right: &Value) -> bool {
    let order = match (left, right) {
        _ if operator == Comparison::Distinct => return left != right,
        (Value::Null, _) | (_, Value::Null) => return false,
        (Value::Double(a), Value::Double(b)) if a.is_nan() || b.is_nan() => {
            return operator == Comparison::NotEqual;
        }
        _ => left.cmp(right),
    };
    accepts(operator, order)
}

pub(super) fn accepts(operator: Comparison, order: Ordering) -> bool {
    match operator {
        Comparison::Equal => order.is_eq(),
        Comparison::NotEqual | Comparison::Distinct => order.is_ne(),
        Comparison::Less => order.is_lt(),
        Comparison::LessOrEqual => order.is_le(),
        Comparison::Greater => order.is_gt(),
        Comparison::GreaterOrEqual => order.is_ge(),
    }
}

/// Looks up an array element or a map value. Array indexes start at 1, or at −1 from the end.
pub(super) fn subscript(collection: &Value, index: &Value) -> Value {
    let found = match (collection, index) {
        (Value::Array(items), Value::BigInt(index)) => {
            let position = if *index < 0 { items.len() as i64 + index } else { index - 1 };
            usize::try_from(position).ok().and_then(|position| items.get(position))
        }
        (Value::Map(entries), key) => entries.get(key),
        _ => None,
    };
    found.cloned().unwrap_or_default()
}

/// Matches a LIKE pattern. It backtracks only to the last `%`, so the time is at most the product
/// of the lengths.
pub(super) fn like(text: &str, pattern: &str, escape: Option<char>) -> bool {
    let mut text = text.chars();
    let mut pattern = pattern.chars();
    let mut retry = None;
    loop {
        let is_match = match pattern.next() {
            symbol @ Some(_) if symbol == escape => text.next() == pattern.next().or(symbol),
            Some('%') => {
                retry = Some((text.clone(), pattern.clone()));
                true
            }
            Some('_') => text.next().is_some(),
            None if text.as_str().is_empty() => return true,
            symbol => symbol.is_some() && text.next() == symbol,
        };
        if !is_match {
            let Some((rest, after)) = &mut retry else { return false };
            if rest.next().is_none() {
                return false;
            }
            (text, pattern) = (rest.clone(), after.clone());
        }
    }
}
