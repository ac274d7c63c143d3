//! The records that store the id of each topic that a connector has used, among the source offsets:
//! `["",{"type":"topic-id","connector":NAME,"topic":TOPIC}]`.

use std::collections::BTreeMap;

use headwater_client::shared::LogEntry;
use headwater_connector_api::Fields;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::gap_records::NO_CONNECTOR;
use super::json_entry;

pub(super) const RECORD_TYPE: &str = "topic-id";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KnownTopic {
    pub topic_id: String,
    /// The id of the offsets topic to which this record was written; empty for a file. It has
    /// changed if the offsets were restored or mirrored, which gives every topic a new id.
    pub offsets_topic_id: String,
    /// The number of partitions, if a source writes keys or the change events of tables to the topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<usize>,
    /// For the same topics, the source's [key format](crate::converters::TaskConverter::format).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_format: Option<String>,
    /// For a table of a source of SQL, the log start offset if it is above 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_offset: Option<i64>,
}

/// The known topics, by connector and topic name.
#[derive(Default)]
pub(super) struct TopicIds(BTreeMap<String, BTreeMap<String, KnownTopic>>);

impl TopicIds {
    /// Applies a record of the type [`RECORD_TYPE`]. Returns `None` if it is malformed.
    pub(super) fn apply(&mut self, key: &Fields, value: Option<&[u8]>) -> Option<()> {
        let topics = self.0.entry(key.text("connector")?.to_owned()).or_default();
        let topic = key.text("topic")?;
        match value {
            Some(bytes) => topics.insert(topic.to_owned(), serde_json::from_slice(bytes).ok()?),
            None => topics.remove(topic),
        };
        Some(())
    }

    pub(super) fn of(&self, connector: &str) -> BTreeMap<String, KnownTopic> {
        self.0.get(connector).cloned().unwrap_or_default()
    }
}

/// The record that stores a topic's id, or with `None` deletes it.
pub(super) fn entry(connector: &str, topic: &str, known: Option<&KnownTopic>) -> LogEntry {
    let key =
        Fields::new().with("type", RECORD_TYPE).with("connector", connector).with("topic", topic);
    let key = format!("[{},{key}]", Value::from(NO_CONNECTOR));
    match known {
        Some(known) => json_entry(key, &json!(known)),
        None => LogEntry::delete(key),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_read_and_written() {
        let key = r#"["",{"type":"topic-id","connector":"shop","topic":"orders"}]"#;
        let value = r#"{"offsets_topic_id":"b","topic_id":"a"}"#;
        let (_, fields): (String, Value) = serde_json::from_str(key).expect("a key");

        let mut ids = TopicIds::default();
        ids.apply(&Fields::from_json(&fields).expect("an object"), Some(value.as_bytes()));
        let known = KnownTopic {
            topic_id: "a".to_owned(),
            offsets_topic_id: "b".to_owned(),
            partitions: None,
            key_format: None,
            start_offset: None,
        };
        assert_eq!(ids.of("shop")["orders"], known);
        assert_eq!(entry("shop", "orders", Some(&known)).key, key.as_bytes());

        let keyed = r#"{"offsets_topic_id":"b","topic_id":"a","partitions":2,"key_format":"c"}"#;
        let known = KnownTopic { partitions: Some(2), key_format: Some("c".to_owned()), ..known };
        assert_eq!(serde_json::from_str(keyed).ok().as_ref(), Some(&known));

        let purged = keyed.replace('}', r#","start_offset":7}"#);
        let known = KnownTopic { start_offset: Some(7), ..known };
        assert_eq!(serde_json::from_str(&purged).ok(), Some(known));
    }
}
