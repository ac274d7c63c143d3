//! An outbox table row, and its conversion to a Kafka record.

use headwater_connect_data::{Header, Record, Schema, SchemaAndValue, SchemaType, Value};

use crate::settings::{Placement, Settings};

/// Kafka's limit for the name of a topic.
const MAX_TOPIC_BYTES: usize = 249;

/// The reason why an outbox row cannot be converted to a record.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EventError {
    #[error("The column that chooses the topic is null.")]
    NullRoute,
    #[error("{topic:?} is not a valid name for a topic.")]
    InvalidTopic { topic: String },
    #[error("The column {column:?} has no partition number.")]
    InvalidPartition { column: String },
    #[error("The payload is not valid UTF-8.")]
    InvalidPayload(#[source] std::str::Utf8Error),
}

pub(crate) struct Event {
    pub sequence: i64,
    /// The number of failed attempts to send the event.
    pub failures: i64,
    pub id: Option<String>,
    /// The value of the outbox row's routing column, from which the destination topic's name is
    /// derived.
    pub route: Option<String>,
    pub key: Option<String>,
    pub payload: Option<Vec<u8>>,
    pub is_binary: bool,
    pub timestamp_ms: Option<i64>,
    /// The value of each configured additional column.
    pub additional: Vec<Option<String>>,
}

impl Event {
    /// Converts the outbox event to a record, or returns the reason why it is invalid.
    pub(crate) fn to_record(&self, settings: &Settings) -> Result<Record, EventError> {
        let payload = self
            .payload
            .as_deref()
            .filter(|it| !(settings.sends_tombstones && it.trim_ascii().is_empty()));
        let value = match payload {
            Some(payload) => payload_value(payload, self.is_binary || settings.sends_bytes)?,
            None => SchemaAndValue::NULL,
        };
        let mut record = Record::new(self.topic(settings)?, text(self.key.as_deref()), value);
        record.timestamp_ms = self.timestamp_ms;
        record.headers.push(Header::new("id", text(self.id.as_deref())));
        for ((column, placement), value) in settings.additional.iter().zip(&self.additional) {
            match placement {
                Placement::Header(name) => {
                    record.headers.push(Header::new(name.clone(), text(value.as_deref())))
                }
                Placement::Partition => {
                    let partition = value
                        .as_deref()
                        .map(|value| value.parse().ok().filter(|number| *number >= 0).ok_or(()));
                    record.partition = partition
                        .transpose()
                        .map_err(|()| EventError::InvalidPartition { column: column.clone() })?;
                }
            }
        }
        Ok(record)
    }

    /// The event's topic, derived from its routing column. As in Debezium, a value that the routing
    /// pattern does not match is used unchanged.
    fn topic(&self, settings: &Settings) -> Result<String, EventError> {
        let route = self.route.as_deref().ok_or(EventError::NullRoute)?;
        let topic = settings.topic_pattern.replace(route, &settings.topic_replacement);
        let has_valid_characters =
            topic.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
        if !has_valid_characters
            || topic.len() > MAX_TOPIC_BYTES
            || ["", ".", ".."].contains(&&*topic)
        {
            return Err(EventError::InvalidTopic { topic: format!("{topic:.300}") });
        }
        Ok(topic.into_owned())
    }
}

pub(crate) fn payload_value(payload: &[u8], as_bytes: bool) -> Result<SchemaAndValue, EventError> {
    if as_bytes {
        return Ok(SchemaAndValue::new(Schema::required(SchemaType::Bytes), payload));
    }
    std::str::from_utf8(payload).map(SchemaAndValue::string).map_err(EventError::InvalidPayload)
}

pub(crate) fn text(value: Option<&str>) -> SchemaAndValue {
    value.map_or_else(
        || SchemaAndValue::new(Schema::optional(SchemaType::String), Value::Null),
        SchemaAndValue::string,
    )
}
