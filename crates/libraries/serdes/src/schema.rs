//! The two forms of a registry schema: the source text that is sent to the registry, and the parsed
//! schema with its references resolved.

use headwater_schema::{Dependency, RecordCodec, Schema, SchemaType};
use serde::{Deserialize, Serialize};

use crate::{Error, Result};

/// A schema as it is sent to a registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SchemaText {
    /// The schema's format: Avro, Protobuf or JSON Schema.
    pub format: SchemaType,
    /// The schema's source text.
    pub text: String,
    /// The registered schemas that this schema references.
    pub references: Vec<Reference>,
}

impl SchemaText {
    /// A schema without references.
    pub fn new(format: SchemaType, text: impl Into<String>) -> Self {
        Self { format, text: text.into(), references: Vec::new() }
    }
}

/// A version of a subject that another schema uses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reference {
    /// The name of an Avro type, the target of a `$ref`, or the path of an import.
    pub name: String,
    /// The subject of the referenced schema.
    pub subject: String,
    /// The version of the referenced schema.
    pub version: i32,
}

impl Reference {
    /// Reads references as the REST API writes them: a JSON array of objects with `name`, `subject`
    /// and `version`.
    pub fn parse_list(json: &str) -> Result<Vec<Self>> {
        serde_json::from_str(json)
            .map_err(|error| Error::Config(format!("Invalid list of references: {error}")))
    }
}

/// A schema that has been parsed together with everything it references.
#[derive(Debug)]
pub struct ResolvedSchema {
    source: SchemaText,
    parsed: Schema,
    dependencies: Vec<(String, String)>,
    /// The schema's record codec. It can be an error for a valid schema, such as a Protobuf file
    /// without messages.
    codec: Result<RecordCodec>,
    bytes: usize,
}

impl ResolvedSchema {
    /// Parses a schema. `dependencies` are the names and texts of its references, each before the
    /// schemas that use it.
    pub(crate) fn new(source: SchemaText, dependencies: &[(String, String)]) -> Result<Self> {
        let borrowed: Vec<_> =
            dependencies.iter().map(|(name, text)| Dependency { name, text }).collect();
        let parsed = Schema::parse(source.format, &source.text, &borrowed)?;
        let bytes = source.text.len() + borrowed.iter().map(|it| it.text.len()).sum::<usize>();
        Ok(Self {
            codec: parsed.codec().map_err(Into::into),
            source,
            parsed,
            dependencies: dependencies.to_vec(),
            bytes,
        })
    }

    /// The schema's format: Avro, Protobuf or JSON Schema.
    pub fn format(&self) -> SchemaType {
        self.source.format
    }

    /// The schema's text and direct references.
    pub fn source(&self) -> &SchemaText {
        &self.source
    }

    /// The names and texts of the schemas that this schema references, directly or indirectly.
    pub fn dependencies(&self) -> &[(String, String)] {
        &self.dependencies
    }

    /// The parsed schema, for normalization and compatibility checks.
    pub fn parsed(&self) -> &Schema {
        &self.parsed
    }

    /// The codec that validates and converts this schema's records. For Protobuf, it uses the first
    /// message type.
    pub fn codec(&self) -> Result<&RecordCodec> {
        self.codec.as_ref().map_err(Clone::clone)
    }

    /// Whether two schemas have the same canonical text and the same references.
    pub fn is_same(&self, other: &Self) -> bool {
        self.parsed.canonical() == other.parsed.canonical()
            && self.source.references == other.source.references
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }
}
