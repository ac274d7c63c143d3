//! The format KAFKA: numbers are big-endian, and strings are UTF-8.

use super::from_number;
use super::internal::text;
use crate::error::ValueError;
use crate::types::Type;
use crate::value::{Outcome, Value};

pub(crate) fn read(bytes: &[u8], ty: &Type) -> Outcome {
    let wrong_length = |size: usize| {
        ValueError::malformed(format!(
            "{ty} has {size} bytes in the format KAFKA, not {}.",
            bytes.len()
        ))
    };
    match ty {
        Type::String => Ok(text(bytes)),
        Type::Bytes => Ok(bytes.into()),
        Type::Double => {
            Ok(f64::from_be_bytes(bytes.try_into().map_err(|_| wrong_length(8))?).into())
        }
        Type::BigInt | Type::Timestamp => {
            from_number(i64::from_be_bytes(bytes.try_into().map_err(|_| wrong_length(8))?), ty)
        }
        _ => from_number(
            i32::from_be_bytes(bytes.try_into().map_err(|_| wrong_length(4))?).into(),
            ty,
        ),
    }
}

pub(crate) fn write(value: &Value, out: &mut Vec<u8>) {
    match value {
        Value::String(text) => out.extend_from_slice(text.as_bytes()),
        Value::Bytes(bytes) => out.extend_from_slice(bytes),
        Value::Double(number) => out.extend(number.to_be_bytes()),
        Value::BigInt(number) | Value::Timestamp(number) => out.extend(number.to_be_bytes()),
        Value::Integer(number) | Value::Date(number) | Value::Time(number) => {
            out.extend(number.to_be_bytes())
        }
        Value::FineTime(..) | Value::FineTimestamp(..) => write(&value.without_microseconds(), out),
        _ => {}
    }
}
