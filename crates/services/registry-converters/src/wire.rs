//! The checks and errors that the Avro and Protobuf converters have in common.

use headwater_connect_data::{
    BigDecimal, ConnectError, ErrorKind, Logical, Result, Schema, Value, decimal_to_bytes,
};
use headwater_schema::binary::DecodeError;

use crate::settings::Options;

pub(crate) fn undecodable(error: DecodeError) -> ConnectError {
    ConnectError::from_source(ErrorKind::Data, error)
}

/// Creates a generic error for a record that does not match its schema. It needs no details,
/// because the validation that precedes decoding reports them.
pub(crate) fn malformed() -> ConnectError {
    ConnectError::data("The record does not fit its schema")
}

pub(crate) fn out_of_range(schema: &Schema) -> ConnectError {
    ConnectError::data(format!("A value is out of the range of {schema}"))
}

/// Checks that `value` matches `schema`, and returns the value to serialize. Null becomes the
/// schema's default as the options say.
pub(crate) fn checked<'a>(
    value: &'a Value,
    schema: &'a Schema,
    options: &Options,
) -> Result<&'a Value> {
    let value = options.json.defaults.resolve(value, schema);
    match value {
        Value::Null if schema.is_optional() => Ok(value),
        Value::Null => Err(ConnectError::data("Found null value for non-optional schema")),
        Value::Struct(fields) if !fields.has_fields_of(schema) => {
            Err(ConnectError::data("Mismatching struct schema"))
        }
        _ if value.has_type_of(schema) => Ok(value),
        _ => Err(value.mismatch(schema)),
    }
}

/// Encodes a decimal's unscaled value as bytes. Fails if the decimal's scale differs from its
/// schema's.
pub(crate) fn unscaled(decimal: &BigDecimal, schema: &Schema) -> Result<Vec<u8>> {
    match (schema.logical(), decimal.fractional_digit_count()) {
        (Some(Logical::Decimal { scale }), actual) if i64::from(scale) == actual => {
            Ok(decimal_to_bytes(decimal))
        }
        (_, actual) => Err(ConnectError::data(format!(
            "A decimal has the scale {actual}, which is not that of its schema"
        ))),
    }
}

pub(crate) fn in_field(name: &str) -> impl FnOnce(ConnectError) -> ConnectError {
    move |error| error.context(format_args!("Field \"{name}\""))
}
