//! Validates and sanitizes Connect schema and field names for use as Avro and Protobuf identifiers.

use headwater_connect_data::{ConnectError, Result};

/// Validates an Avro or Protobuf name. With `scrubs`, an invalid name is converted as Confluent
/// does: URL-encoded, with `_` for each remaining invalid character.
pub(crate) fn identifier(name: &str, scrubs: bool) -> Result<String> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let starts_with_digit = name.starts_with(|first: char| first.is_ascii_digit());
    if !name.is_empty() && !starts_with_digit && name.bytes().all(is_valid) {
        return Ok(name.to_owned());
    }
    if !scrubs || name.is_empty() {
        return Err(ConnectError::data(format!(
            "\"{name}\" is not a valid name in this format; rename it, or set the converter's \
             scrub.invalid.names=true"
        )));
    }
    let scrubbed = name.bytes().map(|byte| match byte {
        b' ' | b'.' | b'-' | b'*' => "_".to_owned(),
        _ if is_valid(byte) => char::from(byte).to_string(),
        _ => format!("_{byte:02X}"),
    });
    Ok(starts_with_digit.then(|| "x".to_owned()).into_iter().chain(scrubbed).collect())
}

/// Validates or sanitizes a qualified name by applying [`identifier`] to each dot-separated part.
pub(crate) fn full_name(name: &str, scrubs: bool) -> Result<String> {
    Ok(name.split('.').map(|part| identifier(part, scrubs)).collect::<Result<Vec<_>>>()?.join("."))
}

pub(crate) fn last_part(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or(name)
}
