//! Object keys.

use std::fmt::Write;

use headwater_connect_data::{ConnectError, Result};
use object_store::path::Path;

/// S3's limit on the length of an object key.
const MAX_KEY_BYTES: usize = 1024;
/// The maximum bytes between two slashes of an object key. Object stores that map keys to file
/// names, such as MinIO, have this limit.
const MAX_SEGMENT_BYTES: usize = 255;

/// Escapes text for use as one path segment of an S3 object key. It escapes the same characters as
/// Hive, so that query engines can decode the text.
pub(crate) fn escape(text: &str) -> String {
    let is_relative = matches!(text, "." | "..");
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if is_relative || character.is_ascii_control() || "\"#%'*/:=?\\{[]^".contains(character) {
            write!(escaped, "%{:02X}", u32::from(character)).expect("a string accepts all text");
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// Joins the parts that are not empty.
pub(crate) fn join(parts: &[&str]) -> String {
    parts.iter().copied().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("/")
}

/// Parses an object key. Fails with a data error if an object store could reject it.
pub(crate) fn parse(key: &str) -> Result<Path> {
    if key.len() > MAX_KEY_BYTES || key.split('/').any(|segment| segment.len() > MAX_SEGMENT_BYTES)
    {
        return Err(ConnectError::data(format!(
            "An object key may have {MAX_KEY_BYTES} bytes, and {MAX_SEGMENT_BYTES} between two \
             slashes; this one has {}",
            key.len()
        )));
    }
    Path::parse(key).map_err(|error| {
        ConnectError::data(format!("Invalid object key: {error}")).with_source(error)
    })
}
