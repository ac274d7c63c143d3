//! The embedded formats: how a key or value appears in a request or response.

use headwater_serdes::SchemaType;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum Format {
    Binary,
    Json,
    /// Plain text, which only the v3 API supports.
    String,
    Avro,
    JsonSchema,
    Protobuf,
}

impl Format {
    const V2: [(&str, Format); 5] = [
        ("binary", Format::Binary),
        ("json", Format::Json),
        ("avro", Format::Avro),
        ("jsonschema", Format::JsonSchema),
        ("protobuf", Format::Protobuf),
    ];

    pub(crate) fn of_v2_name(name: &str) -> Option<Format> {
        Self::V2
            .iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(name))
            .map(|(_, format)| *format)
    }

    /// The formats that a `Content-Type` or `Accept` header names.
    pub(crate) fn in_header(header: &str) -> Vec<Format> {
        let header = header.to_ascii_lowercase();
        Self::V2
            .iter()
            .map(|(_, format)| *format)
            .filter(|format| header.contains(&format.media_type()))
            .collect()
    }

    pub(crate) fn media_type(self) -> String {
        let name =
            Self::V2.iter().find(|(_, format)| *format == self).map_or("binary", |(name, _)| name);
        format!("application/vnd.kafka.{name}.v2+json")
    }

    pub(crate) fn schema_type(self) -> Option<SchemaType> {
        match self {
            Format::Avro => Some(SchemaType::Avro),
            Format::JsonSchema => Some(SchemaType::Json),
            Format::Protobuf => Some(SchemaType::Protobuf),
            Format::Binary | Format::Json | Format::String => None,
        }
    }
}
