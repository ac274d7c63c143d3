//! Tells how the decimals of a JSON record are written. Avro's JSON encoding has a string of a
//! decimal's bytes where other JSON has its digits, and some strings are valid in both.

use crate::avro::{Node, Primitive, Shape};
use crate::value::Value;
use crate::value::decimal::Decimal;

/// The forms of the decimals in JSON that was read in the plain style.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DecimalForms {
    /// A number, or a string of digits that cannot be the bytes of a decimal.
    pub has_digits: bool,
    /// A string that can only be bytes.
    pub has_bytes: bool,
    /// A string that was read as digits, although it can also be bytes: `"2"` is the byte 50.
    pub has_ambiguous: bool,
    /// A string of digits that was read as bytes, which its type requires in every style.
    pub has_digits_as_bytes: bool,
}

impl DecimalForms {
    #[must_use]
    pub fn union(self, other: Self) -> Self {
        Self {
            has_digits: self.has_digits || other.has_digits,
            has_bytes: self.has_bytes || other.has_bytes,
            has_ambiguous: self.has_ambiguous || other.has_ambiguous,
            has_digits_as_bytes: self.has_digits_as_bytes || other.has_digits_as_bytes,
        }
    }

    /// Notes the form of a value that has been encoded for `node`, if that is a decimal.
    pub(super) fn add(&mut self, node: &Node, value: &Value) {
        let size = match node.shape {
            Shape::Primitive(Primitive::Bytes) => None,
            Shape::Fixed(size) => Some(size),
            _ => return,
        };
        let Some(decimal) = node.logical else { return };

        match value {
            Value::String(text) if decimal.reads_strings_as_bytes() => {
                self.has_digits_as_bytes |= Decimal::parse(text).is_some();
            }
            Value::String(text) if text.contains(char::is_control) => self.has_bytes = true,
            Value::String(text)
                if size.is_none_or(|size| size == text.len())
                    && decimal.print_decimal(text.as_bytes()).is_some() =>
            {
                self.has_ambiguous = true;
            }
            _ => self.has_digits = true,
        }
    }
}
