//! Decodes `__consumer_offsets` records as JSON. Offset commits become separate fields that a
//! filter can use; other record types become a single string.

use headwater_protocol::FrameError;
use headwater_protocol::group::{RecordKey, RecordValue};
use headwater_serdes::Part;
use serde_json::{Value, json};

pub(super) const TOPIC: &str = "__consumer_offsets";

/// Decodes the key or value of a `__consumer_offsets` record as JSON. A value needs its key, which
/// contains the record type.
pub(super) fn to_json(part: Part, key: &[u8], data: &[u8]) -> Result<Value, FrameError> {
    Ok(match (part, RecordKey::decode(key)?) {
        (Part::Key, RecordKey::OffsetCommit(key)) => {
            json!({"group": key.group, "topic": key.topic, "partition": key.partition})
        }
        (Part::Key, key) => describe(&key),
        (Part::Value, key) => match RecordValue::decode(key.key(), data)? {
            RecordValue::OffsetCommit(value) => json!({
                "offset": value.offset, "leaderEpoch": value.leader_epoch,
                "metadata": value.metadata, "commitTimestamp": value.commit_timestamp,
            }),
            value => describe(&value),
        },
    })
}

/// Converts a decoded group coordinator record to JSON by way of its `Debug` text:
/// `Type(Message { fields })` becomes `{"Type": "fields"}`.
///
/// The names of the generated types and their fields are therefore part of the API. A test pins the
/// JSON of every record type.
fn describe(record: &impl std::fmt::Debug) -> Value {
    let text = format!("{record:?}");
    let (kind, message) = text.split_once('(').unwrap_or_default();
    json!({kind: message.split_once("{ ").and_then(|(_, fields)| fields.strip_suffix(" })"))})
}

#[cfg(test)]
mod tests {
    use base64::prelude::{BASE64_STANDARD, Engine as _};

    use super::*;

    /// One record of each type, with all nested structures: its key and value in Base64, and then
    /// both as JSON.
    const RECORDS: &str = include_str!("../../testdata/group_records.tsv");

    #[test]
    fn every_record_type_keeps_its_json() {
        let mut pinned = Vec::new();
        for line in RECORDS.lines() {
            let columns: Vec<&str> = line.split('\t').collect();
            let [key, value, key_json, value_json] = columns[..] else { panic!("{line}") };
            let [key, value] =
                [key, value].map(|text| BASE64_STANDARD.decode(text).expect("Base64"));
            for (part, data, json) in
                [(Part::Key, &key, key_json), (Part::Value, &value, value_json)]
            {
                let expected: Value = serde_json::from_str(json).expect("JSON");
                assert_eq!(to_json(part, &key, data).expect("a valid record"), expected);
            }
            pinned.push(i16::from_be_bytes([key[0], key[1]]));
        }
        let is_known = |id: &i16| {
            !matches!(RecordKey::decode(&id.to_be_bytes()), Err(FrameError::UnknownKey(_)))
        };
        let known: Vec<i16> = (0..=i16::MAX).filter(is_known).collect();
        assert_eq!(pinned, known, "every record type needs a line");
    }
}
