//! The placeholders that change events carry instead of an unchanged PostgreSQL TOAST value. Source
//! connectors write them, and sink connectors recognize them.

use std::sync::Arc;

use headwater_connect_data::{ConfigProblem, FromSetting, RawValue, Value};
use md5::{Digest as _, Md5};

use crate::values::{from_hex, uuid_text};

/// The marker that change events carry instead of an unavailable column value, with a
/// representation for each column type.
#[non_exhaustive]
pub struct UnavailableValue {
    pub bytes: Vec<u8>,
    pub text: Arc<str>,
    /// The unavailable-value marker for an `hstore` encoded as JSON: an object whose only member
    /// has the marker text as both name and value.
    pub json_object: Arc<str>,
    /// The unavailable-value marker as a UUID, for columns that are arrays of UUIDs. It is derived
    /// like Java's `UUID.nameUUIDFromBytes`.
    pub uuid: Arc<str>,
}

/// Debezium's marker, which sinks recognize unless they are given another.
impl Default for UnavailableValue {
    fn default() -> Self {
        Self::new(b"__debezium_unavailable_value".to_vec())
    }
}

impl FromSetting for UnavailableValue {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Self::parse(value.text)
            .ok_or_else(|| value.invalid("Pairs of hexadecimal digits must follow hex:"))
    }
}

impl UnavailableValue {
    /// Parses the configured marker for unavailable values: plain text, or `hex:` and hexadecimal
    /// bytes. `None` if the hexadecimal is invalid.
    pub fn parse(setting: &str) -> Option<Self> {
        setting.strip_prefix("hex:").map_or_else(|| Some(setting.into()), from_hex).map(Self::new)
    }

    pub fn new(bytes: Vec<u8>) -> Self {
        let text: Arc<str> = String::from_utf8_lossy(&bytes).into();
        Self {
            json_object: format!("{{{0}:{0}}}", serde_json::Value::from(&*text)).into(),
            uuid: uuid_text(Md5::digest(&bytes).into(), 3).into(),
            text,
            bytes,
        }
    }

    /// The unavailable-value marker for an array of integers.
    pub fn numbers(&self) -> impl Iterator<Item = i8> {
        self.bytes.iter().map(|byte| byte.cast_signed())
    }

    pub fn matches(&self, value: &Value) -> bool {
        match value {
            Value::String(text) => *text == self.text || *text == self.json_object,
            Value::Bytes(bytes) => *bytes == self.bytes,
            Value::Map(entries) => matches!(&entries[..], [(key, _)] if self.matches(key)),
            Value::Array(items) => {
                matches!(
                    &items[..], [item] if self.matches(item) || item.as_str() == Some(&self.uuid)
                ) || items
                    .iter()
                    .map(Value::as_i64)
                    .eq(self.numbers().map(|number| Some(number.into())))
            }
            _ => false,
        }
    }
}
