//! A parsed schema of any of the three types.

use std::sync::Arc;

use crate::avro::{self, AvroSchema};
use crate::incompatibility::{READER, WRITER};
use crate::limits::{MAX_SCHEMA_BYTES, MAX_TOTAL_BYTES, check_size};
use crate::{Incompatibility, SchemaError};

/// The language of a schema: `schemaType` in the REST API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaType {
    Avro,
    Json,
    Protobuf,
}

impl SchemaType {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Json => "JSON",
            Self::Protobuf => "PROTOBUF",
        }
    }

    /// The inverse of [`Self::as_str`]. Case matters.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Avro, Self::Json, Self::Protobuf].into_iter().find(|kind| kind.as_str() == name)
    }
}

/// A referenced schema.
#[derive(Clone, Copy, Debug)]
pub struct Dependency<'a> {
    /// The name of the reference: an Avro type's name, the target of a `$ref`, or the path of an import.
    pub name: &'a str,
    pub text: &'a str,
}

/// A parsed schema with its references resolved. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Schema(Arc<Parsed>);

#[derive(Debug)]
struct Parsed {
    canonical: String,
    model: Model,
}

#[derive(Debug)]
enum Model {
    Avro(AvroSchema),
}

impl Schema {
    /// Parses leniently, so that whatever an older registry stored can be read. `dependencies` are the transitive
    /// references, each before the schemas that use it.
    pub fn parse(kind: SchemaType, text: &str, dependencies: &[Dependency<'_>]) -> Result<Self, SchemaError> {
        check_size("The schema", text.len(), MAX_SCHEMA_BYTES)?;
        let total = text.len() + dependencies.iter().map(|it| it.name.len() + it.text.len()).sum::<usize>();
        check_size("The schema with its references", total, MAX_TOTAL_BYTES)?;
        if text.trim().is_empty() {
            return Err(SchemaError::invalid("The schema is empty"));
        }
        let (canonical, model) = match kind {
            SchemaType::Avro => {
                let schema = avro::parse(text, dependencies)?;
                (avro::print(&schema, avro::Form::Stored)?, Model::Avro(schema))
            }
            SchemaType::Json | SchemaType::Protobuf => {
                return Err(SchemaError::invalid(format!(
                    "The schema type {} is not supported",
                    kind.as_str()
                )));
            }
        };
        check_size("The stored form of the schema", canonical.len(), MAX_SCHEMA_BYTES)?;
        Ok(Self(Arc::new(Parsed { canonical, model })))
    }

    /// The further checks for a schema that is being registered.
    pub fn validate(&self) -> Result<(), SchemaError> {
        match &self.0.model {
            Model::Avro(schema) => avro::validate(schema),
        }
    }

    /// The further checks for a request with `normalize=true`.
    pub fn validate_normalized(&self) -> Result<(), SchemaError> {
        match &self.0.model {
            Model::Avro(schema) => avro::validate_normalized(schema),
        }
    }

    pub fn kind(&self) -> SchemaType {
        match &self.0.model {
            Model::Avro(_) => SchemaType::Avro,
        }
    }

    /// The text that a registry stores.
    pub fn canonical(&self) -> &str {
        &self.0.canonical
    }

    /// The text that a registry stores with `normalize=true`.
    pub fn normalized(&self) -> String {
        match &self.0.model {
            Model::Avro(schema) => {
                avro::print(schema, avro::Form::Normalized).expect("it is no deeper than the stored form")
            }
        }
    }

    /// The text for the query parameter `format`: `resolved` for Avro. `None` if the format does not apply to the
    /// schema's type, or the text would be above the limits.
    pub fn formatted(&self, format: &str) -> Option<String> {
        match (&self.0.model, format) {
            (Model::Avro(schema), "resolved") => avro::print(schema, avro::Form::Resolved).ok(),
            _ => None,
        }
    }

    /// The reasons why this schema cannot read data that was written with `writer`; none if it can. BACKWARD is
    /// `new.incompatibilities(&old)`, FORWARD is `old.incompatibilities(&new)`.
    pub fn incompatibilities(&self, writer: &Self) -> Vec<Incompatibility> {
        if self.kind() != writer.kind() {
            let (ours, theirs) = (self.kind().as_str(), writer.kind().as_str());
            return vec![Incompatibility::new(
                "SCHEMA_TYPE_CHANGED",
                "/",
                format!(
                    "The {READER} schema has the type {ours} but the {WRITER} schema has the type {theirs}"
                ),
                "Use another subject, or set the compatibility level of this subject to NONE",
            )];
        }
        let found = match (&self.0.model, &writer.0.model) {
            (Model::Avro(reader), Model::Avro(writer)) => avro::incompatibilities(reader, writer),
        };
        found.unwrap_or_else(|exhausted| vec![exhausted.into()])
    }
}
