//! Writes values as JSON directly into a buffer, byte for byte as Jackson does.

use std::fmt;
use std::io::Write;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bigdecimal::BigDecimal;

use super::Options;
use crate::java::{FloatText, decimal_text};
use crate::{
    ConnectError, Encoding, Logical, Result, Schema, SchemaType, Struct, Value, decimal_to_bytes,
};

/// Appends `value`, and checks it against `schema` if there is one.
pub fn write(
    out: &mut Vec<u8>,
    schema: Option<&Schema>,
    value: &Value,
    options: Options,
) -> Result<()> {
    match schema {
        Some(schema) if value.is_null() => return write_null(out, schema, options),
        Some(schema) if !value.has_type_of(schema) => return Err(value.mismatch(schema)),
        None if matches!(
            value,
            Value::Decimal(_) | Value::Date(_) | Value::Time(_) | Value::Timestamp(_)
        ) =>
        {
            return Err(ConnectError::data(format!(
                "A {} cannot be written as JSON without a schema",
                value.type_name()
            )));
        }
        _ => {}
    }

    match value {
        Value::Null => out.extend_from_slice(b"null"),
        Value::Boolean(value) => out.extend_from_slice(if *value { b"true" } else { b"false" }),
        Value::Int8(number) => write_integer(out, (*number).into()),
        Value::Int16(number) => write_integer(out, (*number).into()),
        Value::Int32(number) | Value::Date(number) | Value::Time(number) => {
            write_integer(out, (*number).into())
        }
        Value::Int64(number) | Value::Timestamp(number) => write_integer(out, *number),
        Value::Float32(number) => write_float(out, FloatText(*number), number.is_finite()),
        Value::Float64(number) => write_float(out, FloatText(*number), number.is_finite()),
        Value::String(text) => write_string(out, text),
        Value::Bytes(bytes) => write_base64(out, bytes),
        Value::Decimal(decimal) => write_decimal(out, schema, decimal, options)?,
        Value::Array(items) => {
            let item_schema = schema.and_then(Schema::value_schema);
            write_list(out, b"[]", items, |out, item| write(out, item_schema, item, options))?;
        }
        Value::Map(entries) => write_map(out, schema, entries, options)?,
        Value::Struct(value) => write_struct(out, schema, value, options)?,
    }

    Ok(())
}

fn write_null(out: &mut Vec<u8>, schema: &Schema, options: Options) -> Result<()> {
    match options.defaults.replacement(schema) {
        Some(default) => write(out, Some(schema), default, options),
        _ if schema.is_optional() => {
            out.extend_from_slice(b"null");
            Ok(())
        }
        _ => Err(ConnectError::data(
            "Conversion error: null value for field that is required and has no default value",
        )),
    }
}

pub(super) fn write_list<T>(
    out: &mut Vec<u8>,
    brackets: &[u8; 2],
    items: impl IntoIterator<Item = T>,
    mut write_item: impl FnMut(&mut Vec<u8>, T) -> Result<()>,
) -> Result<()> {
    out.push(brackets[0]);
    for (index, item) in items.into_iter().enumerate() {
        if index > 0 {
            out.push(b',');
        }
        write_item(out, item)?;
    }
    out.push(brackets[1]);
    Ok(())
}

fn write_struct(
    out: &mut Vec<u8>,
    schema: Option<&Schema>,
    value: &Struct,
    options: Options,
) -> Result<()> {
    if let Some(schema) = schema.filter(|schema| !value.has_fields_of(schema)) {
        return Err(ConnectError::data(format!(
            "Mismatching schema: the struct does not have the fields of {schema}"
        )));
    }

    let Options { defaults, numeric_decimals } = options;
    let encoding = Encoding::Json { defaults, numeric_decimals };
    let has_plain_names = value.schema().has_plain_field_names();

    out.push(b'{');
    value.write_fields(out, encoding, |out, index, field, value| {
        if index > 0 {
            out.push(b',');
        }
        if has_plain_names {
            out.push(b'"');
            out.extend_from_slice(field.name.as_bytes());
            out.extend_from_slice(b"\":");
        } else {
            write_string(out, &field.name);
            out.push(b':');
        }

        write(out, Some(&field.schema), value, options)
            .map_err(|error| error.context(format_args!("Field \"{}\"", field.name)))
    })?;
    out.push(b'}');
    Ok(())
}

/// Writes a map as a JSON object if its keys are strings, and otherwise as an array of key-value
/// pairs.
fn write_map(
    out: &mut Vec<u8>,
    schema: Option<&Schema>,
    entries: &[(Value, Value)],
    options: Options,
) -> Result<()> {
    let keys = schema.and_then(Schema::key_schema);
    let values = schema.and_then(Schema::value_schema);
    let is_object = match keys {
        Some(keys) => keys.schema_type() == SchemaType::String,
        None => entries.iter().all(|(key, _)| key.as_str().is_some()),
    };
    if !is_object {
        return write_list(out, b"[]", entries, |out, (key, value)| {
            write_list(out, b"[]", [(keys, key), (values, value)], |out, (schema, part)| {
                write(out, schema, part, options)
            })
        });
    }
    write_list(out, b"{}", entries, |out, (key, value)| {
        if key.is_null() {
            write_string(out, "null")
        } else {
            write(out, keys, key, options)?
        }
        out.push(b':');
        write(out, values, value, options)
    })
}

fn write_decimal(
    out: &mut Vec<u8>,
    schema: Option<&Schema>,
    decimal: &BigDecimal,
    options: Options,
) -> Result<()> {
    let actual = decimal.fractional_digit_count();
    match schema.and_then(Schema::logical) {
        _ if options.numeric_decimals => out.extend_from_slice(decimal_text(decimal).as_bytes()),
        Some(Logical::Decimal { scale }) if i64::from(scale) != actual => {
            return Err(ConnectError::data(format!(
                "Decimal value has mismatching scale for given Decimal schema. Schema has scale \
                 {scale}, value has scale {actual}."
            )));
        }
        _ => write_base64(out, &decimal_to_bytes(decimal)),
    }
    Ok(())
}

fn write_integer(out: &mut Vec<u8>, number: i64) {
    serde_json::to_writer(out, &number).expect("a vector accepts all bytes");
}

/// Writes a floating-point number. NaN and the infinities are written as strings, because JSON
/// cannot represent them.
fn write_float(out: &mut Vec<u8>, text: impl fmt::Display, is_finite: bool) {
    let quote = if is_finite { "" } else { "\"" };
    write!(out, "{quote}{text}{quote}").expect("a vector accepts all bytes");
}

fn write_base64(out: &mut Vec<u8>, bytes: &[u8]) {
    let start = out.len() + 1;
    out.resize(start + bytes.len().div_ceil(3) * 4 + 1, b'"');
    STANDARD.encode_slice(bytes, &mut out[start..]).expect("the space was just added");
}

/// Whether a byte starts a character that needs a JSON escape. As in Jackson, that includes
/// four-byte UTF-8 characters, which become surrogate pairs.
fn needs_escape(byte: u8) -> bool {
    (byte < b' ') | (byte == b'"') | (byte == b'\\') | (byte >= 0xf0)
}

/// Appends text in quotes.
pub fn write_string(out: &mut Vec<u8>, text: &str) {
    out.reserve(text.len() + 2);
    out.push(b'"');
    // Scan for escapes with `fold` instead of `any`: without an early exit, the compiler vectorizes
    // the loop.
    if text.bytes().fold(false, |found, byte| found | needs_escape(byte)) {
        write_escaped(out, text);
    } else {
        out.extend_from_slice(text.as_bytes());
    }
    out.push(b'"');
}

fn write_escaped(out: &mut Vec<u8>, mut text: &str) {
    while let Some(position) = text.bytes().position(needs_escape) {
        out.extend_from_slice(&text.as_bytes()[..position]);
        let mut rest = text[position..].chars();
        match rest.next().expect("a character starts at the byte that was found") {
            '"' => out.extend_from_slice(b"\\\""),
            '\\' => out.extend_from_slice(b"\\\\"),
            '\x08' => out.extend_from_slice(b"\\b"),
            '\t' => out.extend_from_slice(b"\\t"),
            '\n' => out.extend_from_slice(b"\\n"),
            '\x0c' => out.extend_from_slice(b"\\f"),
            '\r' => out.extend_from_slice(b"\\r"),
            other => {
                for unit in other.encode_utf16(&mut [0; 2]) {
                    write!(out, "\\u{unit:04X}").expect("a vector accepts all bytes");
                }
            }
        }
        text = rest.as_str();
    }
    out.extend_from_slice(text.as_bytes());
}
