//! Records of the coordinators' topics (`CoordinatorRecordSerde`).

use super::decode::{DecodeError, Input, decode};
use super::lists::{Coordinator, coordinator_record};
use crate::json::Json;

/// A decoded record from a coordinator's internal topic, such as `__consumer_offsets`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CoordinatorRecord {
    /// The record type, which prefixes the key.
    pub kind: i16,
    pub key: Json,
    /// Version and content of its value; `None` is a tombstone.
    pub value: Option<(i16, Json)>,
    /// The name of the message type that encodes the record's value.
    pub value_name: String,
}

/// Decodes a record; `None` for an unknown record type.
pub fn read_coordinator_record(
    of: Coordinator,
    key: &[u8],
    value: Option<&[u8]>,
) -> Result<Option<CoordinatorRecord>, DecodeError> {
    let no_version = |part| move |_| DecodeError::MissingVersion { part };
    let unreadable =
        |part, version| move |cause| DecodeError::Record { part, version, cause: Box::new(cause) };
    let mut input = Input(key);
    let kind = input.int16().map_err(no_version("key"))?;
    let Some((key_message, value_message)) = coordinator_record(of, kind) else { return Ok(None) };
    let key = decode(&key_message, 0, &mut input).map_err(unreadable("key", kind))?;
    let mut record =
        CoordinatorRecord { kind, key, value: None, value_name: value_message.name.clone() };
    if let Some(value) = value {
        let mut input = Input(value);
        let version = input.int16().map_err(no_version("value"))?;
        if !value_message.has_version(version) {
            return Err(DecodeError::UnknownVersion { kind, version });
        }
        let value =
            decode(&value_message, version, &mut input).map_err(unreadable("value", version))?;
        record.value = Some((version, value));
    }
    Ok(Some(record))
}
