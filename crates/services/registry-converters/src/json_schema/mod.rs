//! JSON Schema, with the mapping of Confluent's `JsonSchemaData`. A record is the payload that
//! `JsonConverter` would write.

mod read;
mod read_schema;
mod write;

pub(crate) use read::{Reader, as_text, logical_types};
pub(crate) use write::schema_text;

/// The Connect schema name of a struct that represents a JSON Schema `oneOf`, with one field for
/// each branch.
const ONE_OF: &str = "io.confluent.connect.json.OneOf";
/// The Connect schema name for a string that contains JSON text, used for values whose JSON Schema
/// declares no type. It is Debezium's name, so sink connectors already recognize it.
const JSON_TEXT: &str = "io.debezium.data.Json";
