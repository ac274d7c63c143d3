//! Connect converters that pass byte arrays through unchanged, and encode numbers and booleans in
//! big-endian binary form.

use crate::{ConnectError, Converter, Result, Schema, SchemaAndValue, SchemaType, Value, Written};

pub(super) struct Binary(pub SchemaType);

impl Converter for Binary {
    fn serialize(&mut self, data: &SchemaAndValue, out: &mut Vec<u8>) -> Result<Written> {
        match (self.0, &data.value) {
            (_, Value::Null) => return Ok(Written::Null),
            (SchemaType::Boolean, Value::Boolean(value)) => out.push((*value).into()),
            (SchemaType::Bytes, Value::Bytes(bytes)) => out.extend_from_slice(bytes),
            (SchemaType::Int16, Value::Int16(number)) => out.extend(number.to_be_bytes()),
            (SchemaType::Int32, Value::Int32(number)) => out.extend(number.to_be_bytes()),
            (SchemaType::Int64, Value::Int64(number)) => out.extend(number.to_be_bytes()),
            (SchemaType::Float32, Value::Float32(number)) => out.extend(number.to_be_bytes()),
            (SchemaType::Float64, Value::Float64(number)) => out.extend(number.to_be_bytes()),
            (expected, found) => {
                let found = found.type_name();
                return Err(ConnectError::data(format!(
                    "The converter writes {expected}, but the value is {found}"
                )));
            }
        }
        Ok(Written::Bytes)
    }

    fn deserialize(&mut self, bytes: Option<&[u8]>) -> Result<SchemaAndValue> {
        let schema = Schema::optional(self.0);
        let Some(bytes) = bytes else { return Ok(SchemaAndValue::new(schema, Value::Null)) };
        let value: Option<Value> = match self.0 {
            SchemaType::Boolean => matches!(bytes, [0 | 1]).then(|| (bytes == [1]).into()),
            SchemaType::Int16 => {
                bytes.try_into().ok().map(|bytes| i16::from_be_bytes(bytes).into())
            }
            SchemaType::Int32 => {
                bytes.try_into().ok().map(|bytes| i32::from_be_bytes(bytes).into())
            }
            SchemaType::Int64 => {
                bytes.try_into().ok().map(|bytes| i64::from_be_bytes(bytes).into())
            }
            SchemaType::Float32 => {
                bytes.try_into().ok().map(|bytes| f32::from_be_bytes(bytes).into())
            }
            SchemaType::Float64 => {
                bytes.try_into().ok().map(|bytes| f64::from_be_bytes(bytes).into())
            }
            _ => Some(bytes.into()),
        };
        let invalid =
            || ConnectError::data(format!("The {} bytes are not a valid {}", bytes.len(), self.0));
        Ok(SchemaAndValue::new(schema, value.ok_or_else(invalid)?))
    }
}
