//! The logical types that have a more readable form than their underlying types: decimals, dates
//! and times.

use crate::avro::{Node, Primitive, Shape};
use crate::record::time::{self, SECOND};
use crate::value::decimal::Decimal;

/// The maximum number of digits or bytes in a decimal. A longer one is treated as plain bytes,
/// because conversion takes quadratic time.
const MAX_DECIMAL_LENGTH: usize = 128;

/// An Avro logical type. `unit` is the length of the type's time unit in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub enum Logical {
    Decimal { precision: usize, scale: usize },
    Date,
    Time { unit: i128 },
    Timestamp { unit: i128, is_local: bool },
}

impl Logical {
    /// The logical type of a schema node. As the Avro specification requires, one that is invalid
    /// for its underlying type is ignored.
    pub fn of(node: &Node) -> Option<Self> {
        let name = node.properties.get_str("logicalType")?;
        let (family, unit) = match name.rsplit_once('-') {
            Some((family, "millis")) => (family, SECOND / 1000),
            Some((family, "micros")) => (family, 1000),
            Some((family, "nanos")) => (family, 1),
            _ => (name, 0),
        };
        match (&node.shape, family, unit) {
            (Shape::Primitive(Primitive::Int), "date", 0) => Some(Self::Date),
            (Shape::Primitive(Primitive::Int), "time", 1_000_000)
            | (Shape::Primitive(Primitive::Long), "time", 1000) => Some(Self::Time { unit }),
            (Shape::Primitive(Primitive::Long), "timestamp" | "local-timestamp", 1..) => {
                Some(Self::Timestamp { unit, is_local: family != "timestamp" })
            }
            (Shape::Primitive(Primitive::Bytes) | Shape::Fixed(_), "decimal", 0) => {
                let precision = node.properties.get("precision")?.as_integer()?;
                let scale =
                    node.properties.get("scale").map_or(Some(0), |scale| scale.as_integer())?;
                let is_valid = (1..=MAX_DECIMAL_LENGTH).contains(&precision) && scale <= precision;
                is_valid.then_some(Self::Decimal { precision, scale })
            }
            _ => None,
        }
    }

    /// Describes the valid values of this logical type, for an error message.
    pub fn describe(self) -> String {
        let precision = |unit: i128| format!("with at most {} decimals", 9 - unit.ilog10());
        match self {
            Self::Decimal { precision, scale } => {
                format!(
                    "a decimal with at most {} digits before the point and {scale} after it",
                    precision - scale
                )
            }
            Self::Date => "a date such as 2024-01-31".to_owned(),
            Self::Time { unit } => format!("a time such as 23:59:59 {}", precision(unit)),
            Self::Timestamp { unit, is_local } => {
                let zone = if is_local { "" } else { "Z" };
                format!("a timestamp such as 2024-01-31T23:59:59{zone} {}", precision(unit))
            }
        }
    }

    /// Formats a date, time or timestamp; `None` if the number is outside the range that the text
    /// can express.
    pub fn print_time(self, number: i64) -> Option<String> {
        let number = i128::from(number);
        match self {
            Self::Date => time::print_date(number),
            Self::Time { unit } => time::print_time(number * unit),
            Self::Timestamp { unit, is_local } => {
                Some(time::print_date_time(number * unit)? + if is_local { "" } else { "Z" })
            }
            Self::Decimal { .. } => None,
        }
    }

    /// Parses a date, time or timestamp without rounding. A timestamp without an offset is in UTC.
    pub fn parse_time(self, text: &str) -> Option<i64> {
        let (amount, unit) = match self {
            Self::Date => (time::parse_date(text)?, 1),
            Self::Time { unit } => (time::parse_time(text)?, unit),
            Self::Timestamp { unit, is_local } => match time::parse_date_time(text)? {
                (_, Some(_)) if is_local => return None,
                (written, offset) => (written - offset.unwrap_or(0), unit),
            },
            Self::Decimal { .. } => return None,
        };
        (amount % unit == 0).then_some(amount / unit)?.try_into().ok()
    }

    /// The JSON number for an unscaled integer in big-endian two's complement. `None` if it exceeds
    /// the precision.
    pub fn print_decimal(self, bytes: &[u8]) -> Option<String> {
        let Self::Decimal { precision, scale } = self else { return None };
        let is_negative = *bytes.first().filter(|_| bytes.len() <= MAX_DECIMAL_LENGTH)? >= 0x80;
        let mut magnitude = bytes.to_vec();
        if is_negative {
            negate(&mut magnitude);
        }
        let mut reversed = Vec::new();
        while magnitude.iter().any(|byte| *byte != 0) {
            let mut remainder = 0;
            for byte in &mut magnitude {
                let current = remainder << 8 | u16::from(*byte);
                (*byte, remainder) = ((current / 10) as u8, current % 10);
            }
            reversed.push(char::from(b'0' + remainder as u8));
        }
        if reversed.len() > precision {
            return None;
        }
        reversed.resize(reversed.len().max(scale + 1), '0');
        if scale > 0 {
            reversed.insert(scale, '.');
        }
        reversed.extend(is_negative.then_some('-'));
        Some(reversed.into_iter().rev().collect())
    }

    /// Encodes a decimal number's text as Avro's unscaled two's complement integer, in `size` bytes
    /// or else as few as possible; the inverse of [`Self::print_decimal`]. Returns `None` instead
    /// of rounding.
    pub fn parse_decimal(self, text: &str, size: Option<usize>) -> Option<Vec<u8>> {
        let Self::Decimal { precision, scale } = self else { return None };
        let number = Decimal::parse(text)?;
        let zeros = if number.digits.is_empty() {
            0
        } else {
            usize::try_from(number.exponent + scale as i64).ok()?
        };
        if number.digits.len() + zeros > precision || size > Some(MAX_DECIMAL_LENGTH) {
            return None;
        }
        let mut bytes = vec![0; size.unwrap_or(0).max(precision / 2 + 2)];
        for digit in number.digits.bytes().chain(std::iter::repeat_n(b'0', zeros)) {
            let mut carry = u16::from(digit - b'0');
            for byte in bytes.iter_mut().rev() {
                carry += u16::from(*byte) * 10;
                (*byte, carry) = (carry as u8, carry >> 8);
            }
        }
        if number.is_negative {
            negate(&mut bytes);
        }
        let is_padding = |pair: &&[u8]| matches!(pair, [0, 0..=0x7f] | [0xff, 0x80..=0xff]);
        let needed = bytes.len() - bytes.windows(2).take_while(is_padding).count();
        let size = Some(size.unwrap_or(needed)).filter(|size| *size >= needed)?;
        Some(bytes.split_off(bytes.len() - size))
    }
}

fn negate(bytes: &mut [u8]) {
    let mut carry = true;
    for byte in bytes.iter_mut().rev() {
        (*byte, carry) = (!*byte).overflowing_add(carry.into());
    }
}
