//! The text of a BYTEA, in PostgreSQL's hex and escape formats.

use crate::cast::invalid;
use crate::types::Type;
use crate::value::{Outcome, Value};

fn digits(digits: &[u8], radix: u32) -> Option<u8> {
    let add = |sum: u32, digit: &u8| Some(sum * radix + char::from(*digit).to_digit(radix)?);
    digits.iter().try_fold(0, add)?.try_into().ok()
}

fn parse(text: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(hex) = text.strip_prefix("\\x") {
        for pair in hex.split_ascii_whitespace().flat_map(|word| word.as_bytes().chunks(2)) {
            bytes.push(digits(pair, 16).filter(|_| pair.len() == 2)?);
        }
        return Some(bytes);
    }

    let mut rest = text.as_bytes();
    loop {
        let (byte, length) = match rest {
            [] => return Some(bytes),
            [b'\\', b'\\', ..] => (b'\\', 2),
            [b'\\', octal @ ..] => (digits(octal.get(..3)?, 8)?, 4),
            [byte, ..] => (*byte, 1),
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
}

/// The cast of a text, or of an array of texts.
pub(crate) fn of_text(value: &Value) -> Outcome {
    match value {
        Value::String(text) => {
            parse(text).map(|it| Value::Bytes(it.into())).ok_or_else(|| invalid(text, &Type::Bytes))
        }
        Value::Array(items) => {
            items.iter().map(of_text).collect::<Result<Vec<_>, _>>().map(Value::from)
        }
        _ => Ok(Value::Null),
    }
}
