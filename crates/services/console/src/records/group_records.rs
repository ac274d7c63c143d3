//! Decodes `__consumer_offsets` records as JSON. Offset commits become separate fields that a filter can use; other record types become a
//! single string.

use headwater_protocol::FrameError;
use headwater_protocol::group::{RecordKey, RecordValue};
use headwater_serdes::Part;
use serde_json::{Value, json};

pub(super) const TOPIC: &str = "__consumer_offsets";

/// Decodes the key or value of a `__consumer_offsets` record as JSON. A value needs its key, which contains the record type.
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

/// Converts a decoded group coordinator record to JSON by way of its `Debug` text: `Type(Message { fields })` becomes `{"Type":
/// "fields"}`.
fn describe(record: &impl std::fmt::Debug) -> Value {
    let text = format!("{record:?}");
    let (kind, message) = text.split_once('(').unwrap_or_default();
    json!({kind: message.split_once("{ ").and_then(|(_, fields)| fields.strip_suffix(" })"))})
}
