//! Finds the values that lose a part in their column, where no schema tells so in advance: numbers
//! without a fixed scale, and timestamps as text.

use bigdecimal::BigDecimal;

use super::logical::{self, VARIABLE_DECIMAL};
use super::{adapt, internal};
use crate::cast;
use crate::types::{Field, Type};
use crate::value::{Outcome, Value};

/// What a column does to a value that it cannot hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Loss {
    #[error("A number is rounded to the column's scale.")]
    Digits,
    #[error("A number loses its fraction.")]
    Fraction,
    #[error("A timestamp keeps only its date.")]
    TimeOfDay,
}

impl Loss {
    /// What a column of type `ty` loses of a number or timestamp with this text.
    pub fn of_text(text: &str, ty: &Type) -> Option<Loss> {
        let scale = match ty {
            Type::Decimal { scale, .. } => *scale as usize,
            Type::Integer | Type::BigInt => 0,
            Type::Date => return has_time_of_day(text).then_some(Loss::TimeOfDay),
            _ => return None,
        };

        // Most numbers fit, and need not be parsed a second time.
        let tail =
            &text.as_bytes()[text.bytes().position(|it| matches!(it, b'.' | b'e' | b'E'))?..];
        if let [b'.', digits @ ..] = tail
            && digits.len() <= scale
            && digits.iter().all(u8::is_ascii_digit)
        {
            return None;
        }
        Loss::of_number(&cast::parse_decimal(text.trim())?, ty)
    }

    fn of_number(number: &BigDecimal, ty: &Type) -> Option<Loss> {
        let (scale, loss) = match ty {
            Type::Decimal { scale, .. } => (*scale, Loss::Digits),
            _ => (0, Loss::Fraction),
        };
        (number.normalized().fractional_digit_count() > scale.into()).then_some(loss)
    }

    /// What [`narrow`] loses of `stored`.
    pub(super) fn of_value(stored: &Value, ty: &Type) -> Option<Loss> {
        match (stored, stored.as_slice()) {
            (Value::String(text), _) => Loss::of_text(text, ty),
            // A float gains digits as a double, which its writer never had.
            (&Value::Double(number), _) if f64::from(number as f32) == number => {
                Loss::of_text(&(number as f32).to_string(), ty)
            }
            (Value::Double(number), _) => Loss::of_text(&number.to_string(), ty),
            (_, Some([scale, digits])) => {
                let number = internal::decimal(digits.as_bytes()?, scale.as_i64()?).ok()?;
                Loss::of_number(&*number.as_decimal()?, ty)
            }
            _ => None,
        }
    }
}

fn has_time_of_day(timestamp: &str) -> bool {
    let Some((_, time)) = timestamp.trim().split_once(['T', ' ']) else { return false };
    time.trim_start_matches(['0', ':', '.']).starts_with(|it: char| it.is_ascii_digit())
}

/// The type that holds every `VariableScaleDecimal`.
pub(super) fn variable_decimal_type() -> Type {
    let [scale, digits] = VARIABLE_DECIMAL;
    Type::Struct(vec![Field::new(scale, Type::Integer), Field::new(digits, Type::Bytes)])
}

/// Converts a text, a double or a value of [`variable_decimal_type`] to the type of its column.
pub(super) fn narrow(stored: &Value, ty: &Type) -> Outcome {
    match stored.as_slice() {
        Some([scale, digits]) => logical::variable_decimal(scale, digits, ty),
        _ => adapt(stored.clone(), ty),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_changed_value_is_a_loss() {
        let price = Type::decimal(9, 2);
        for text in ["1", "-1.25", "1.2500", "125e-2", "1.255E1", "0.000", "NaN"] {
            assert_eq!(Loss::of_text(text, &price), None, "{text}");
        }
        for text in ["-1.251", "1e-3", " 0.001 "] {
            assert_eq!(Loss::of_text(text, &price), Some(Loss::Digits), "{text}");
        }
        assert_eq!(Loss::of_text("1.2e-9", &Type::decimal(9, 5)), Some(Loss::Digits));

        assert_eq!(Loss::of_value(&f64::from(0.1_f32).into(), &price), None);
        assert_eq!(Loss::of_value(&0.101.into(), &price), Some(Loss::Digits));

        assert_eq!(Loss::of_text("2.0", &Type::BigInt), None);
        assert_eq!(Loss::of_text("2.5", &Type::Integer), Some(Loss::Fraction));

        assert_eq!(Loss::of_text("2026-11-01T00:00:00.000+01:00", &Type::Date), None);
        assert_eq!(Loss::of_text("2026-11-01 00:00:01", &Type::Date), Some(Loss::TimeOfDay));
    }
}
