//! Avro, JSON Schema and Protobuf schemas as a Confluent-compatible registry sees them: the stored
//! text, the normal form, the GUID, the compatibility rules and inline tags. A [`RecordCodec`]
//! validates the records of a schema and converts them to and from JSON; [`Frame`] reads the schema
//! id in front of them. A program with its own data model combines [`AvroType`] or
//! [`ProtobufMessage`] with the readers and writers in [`binary`].
//!
//! **Invariants.** The stored text is Confluent's byte for byte, because ids and GUIDs depend on
//! it; `testdata/` has the recordings. Parsing a stored text gives the same text. Every call ends
//! within the [`limits`] on any input, on a stack of 2 MiB.
//!
//! **Out of scope:** subjects, versions, ids and compatibility levels. The crate loads nothing: a
//! reference, `$ref` or import is resolved only from the [`Dependency`] texts that the caller
//! passes.

mod avro;
pub mod binary;
mod codec;
mod error;
mod guid;
mod incompatibility;
mod json;
pub mod limits;
mod outline;
mod parameters;
mod protobuf;
mod record;
mod schema;
mod tags;
mod value;

pub use avro::records::DecimalForms;
pub use avro::view::{AvroField, AvroShape, AvroType};
pub use codec::{
    DecimalSeparator, Frame, KEY_ID_HEADER, RecordCodec, RowCell, RowEncoder, SchemaId,
    VALUE_ID_HEADER,
};
pub use error::SchemaError;
pub use guid::guid;
pub use headwater_json::scanner as json_scanner;
pub use incompatibility::Incompatibility;
pub use outline::{Outline, OutlineField};
pub use parameters::{Dependency, Policy, SchemaType};
pub use protobuf::records::{ProtobufField, ProtobufLabel, ProtobufMessage, ProtobufType};
pub use record::time::with_usual_year;
pub use record::{AvroStyle, JsonOptions, RecordError};
pub use schema::Schema;
pub use tags::{EntityTags, EntityType};
pub use value::{Object as JsonObject, Value as JsonValue};
