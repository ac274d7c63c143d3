//! A parsed schema of any of the three types.

use std::sync::Arc;

use crate::avro::view::AvroType;
use crate::avro::{self, AvroSchema};
use crate::codec::RecordCodec;
use crate::incompatibility::{READER, WRITER};
use crate::json::{self, JsonSchema};
use crate::limits::{MAX_SCHEMA_BYTES, MAX_TOTAL_BYTES, check_size};
use crate::outline::Outline;
use crate::parameters::{Dependency, Policy, SchemaType};
use crate::protobuf::{self, ProtobufSchema};
use crate::{EntityTags, Incompatibility, SchemaError, tags, value};

/// A parsed schema with its references resolved. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Schema(Arc<Parsed>);

#[derive(Debug)]
struct Parsed {
    canonical: String,
    /// The names and texts of the referenced schemas.
    dependencies: Vec<(String, String)>,
    model: Model,
}

#[derive(Debug)]
enum Model {
    Avro(Arc<AvroSchema>),
    Json(JsonSchema),
    Protobuf(ProtobufSchema),
}

impl Schema {
    /// Parses leniently, so that whatever an older registry stored can be read. `dependencies` are
    /// the transitive references, each before the schemas that use it.
    pub fn parse(
        kind: SchemaType,
        text: &str,
        dependencies: &[Dependency<'_>],
    ) -> Result<Self, SchemaError> {
        check_size("The schema", text.len(), MAX_SCHEMA_BYTES)?;
        let total =
            text.len() + dependencies.iter().map(|it| it.name.len() + it.text.len()).sum::<usize>();
        check_size("The schema with its references", total, MAX_TOTAL_BYTES)?;
        if text.trim().is_empty() {
            return Err(SchemaError::invalid("The schema is empty"));
        }

        let (canonical, model) = match kind {
            SchemaType::Avro => {
                let schema = avro::parse(text, dependencies)?;
                (avro::print(&schema, avro::Form::Stored)?, Model::Avro(Arc::new(schema)))
            }
            SchemaType::Protobuf => {
                let schema = ProtobufSchema::parse(text, dependencies)?;
                (schema.stored()?, Model::Protobuf(schema))
            }
            SchemaType::Json => {
                let (canonical, schema) = JsonSchema::parse(text, dependencies)?;
                (canonical, Model::Json(schema))
            }
        };
        check_size("The stored form of the schema", canonical.len(), MAX_SCHEMA_BYTES)?;

        let dependencies =
            dependencies.iter().map(|it| (it.name.to_owned(), it.text.to_owned())).collect();
        Ok(Self(Arc::new(Parsed { canonical, dependencies, model })))
    }

    fn dependencies(&self) -> Vec<Dependency<'_>> {
        self.0.dependencies.iter().map(|(name, text)| Dependency { name, text }).collect()
    }

    /// Runs the checks, beyond parsing, that a schema must pass to be registered.
    pub fn validate(&self) -> Result<(), SchemaError> {
        match &self.0.model {
            Model::Avro(schema) => avro::validate(schema),
            Model::Json(schema) => schema.validate(),
            Model::Protobuf(schema) => schema.validate(),
        }
    }

    /// Runs the additional checks that a schema must pass when a request has `normalize=true`.
    pub fn validate_normalized(&self) -> Result<(), SchemaError> {
        match &self.0.model {
            Model::Avro(schema) => avro::validate_normalized(schema),
            Model::Json(_) => Ok(()),
            Model::Protobuf(schema) => schema.validate(),
        }
    }

    pub fn kind(&self) -> SchemaType {
        match &self.0.model {
            Model::Avro(_) => SchemaType::Avro,
            Model::Json(_) => SchemaType::Json,
            Model::Protobuf(_) => SchemaType::Protobuf,
        }
    }

    /// Returns the schema's canonical text, which is what a schema registry stores.
    pub fn canonical(&self) -> &str {
        &self.0.canonical
    }

    /// Returns the schema text that a registry stores with `normalize=true`. A schema that fails
    /// [`Self::validate_normalized`] may have no normalized form, in which case its unnormalized
    /// text is returned. Store the result unchanged: parsing it again and calling
    /// [`Self::canonical`] can reorder the options of a Protobuf field.
    pub fn normalized(&self) -> String {
        let normalized = match &self.0.model {
            Model::Avro(schema) => avro::print(schema, avro::Form::Normalized),
            Model::Json(_) => json::normalize(&self.0.canonical),
            Model::Protobuf(schema) => schema.normalized(),
        };
        normalized.unwrap_or_else(|_| self.0.canonical.clone())
    }

    /// The first normal form, which stored schemas may have. For Protobuf, it does not merge
    /// options that share a path. An Avro schema has one only if its null namespaces cannot be
    /// inherited.
    #[must_use]
    pub fn formerly_normalized(&self) -> Option<String> {
        match &self.0.model {
            Model::Avro(schema) => avro::print(schema, avro::Form::FormerlyNormalized)
                .ok()
                .filter(|former| *former != self.normalized()),
            Model::Json(_) => None,
            Model::Protobuf(schema) => schema.formerly_normalized().ok(),
        }
    }

    /// Prints the schema as the registry's `format` query parameter requests: `resolved` for Avro,
    /// and `serialized` or `ignore_extensions` for Protobuf. `None` if the format does not apply to
    /// the schema's type, the result would exceed the limits, or the schema uses an undefined type.
    pub fn formatted(&self, format: &str) -> Option<String> {
        match (&self.0.model, format) {
            (Model::Avro(schema), "resolved") => avro::print(schema, avro::Form::Resolved).ok(),
            (Model::Protobuf(schema), "serialized") => schema.serialized().ok(),
            (Model::Protobuf(schema), "ignore_extensions") => schema.without_extensions().ok(),
            _ => None,
        }
    }

    /// Compiles the schema into a codec that validates and converts records. This costs about as
    /// much as parsing, so cache the result. A Protobuf schema uses its first message type. Fails
    /// if there is no such type, or if the schema exceeds a limit.
    pub fn codec(&self) -> Result<RecordCodec, SchemaError> {
        Ok(match &self.0.model {
            Model::Avro(schema) => RecordCodec::avro(Arc::clone(schema)),
            Model::Json(_) => {
                RecordCodec::json(json::records::compile(&self.0.canonical, &self.dependencies())?)
            }
            Model::Protobuf(schema) => RecordCodec::protobuf(protobuf::records::compile(schema)?),
        })
    }

    /// The root type of an Avro schema.
    pub fn avro_type(&self) -> Option<AvroType<'_>> {
        if let Model::Avro(schema) = &self.0.model { Some(schema.root_type()) } else { None }
    }

    /// The stored text of a JSON Schema as a tree, with the members in their written order; `None`
    /// for the other types.
    pub fn json_document(&self) -> Option<value::Value> {
        (self.kind() == SchemaType::Json).then(|| value::parse_first(self.canonical()).ok())?
    }

    /// The fields and an example record; for Protobuf, those of the first message.
    pub fn outline(&self) -> Result<Outline, SchemaError> {
        match &self.0.model {
            Model::Avro(schema) => Ok(avro::outline(schema)),
            Model::Json(_) => json::outline(&self.0.canonical),
            Model::Protobuf(schema) => protobuf::records::compile(schema)
                .map(|(messages, first)| protobuf::records::outline(&messages, first)),
        }
    }

    /// Lists the schema's record types and fields that have inline tags. For Avro, this includes
    /// the types that the schema uses from referenced schemas.
    pub fn tags(&self) -> Result<Vec<EntityTags>, SchemaError> {
        match &self.0.model {
            Model::Avro(schema) => {
                let mut json = value::parse(&avro::print(schema, avro::Form::Resolved)?)?;
                tags::list(|walk| avro::walk_entities(walk, &mut json, ""))
            }
            Model::Json(_) => {
                let mut json = value::parse(self.canonical())?;
                tags::list(|walk| json::walk_entities(walk, &mut json))
            }
            Model::Protobuf(schema) => schema.tags(),
        }
    }

    /// Returns a copy of the schema after adding the inline tags in `add` and then removing those
    /// in `remove`. Fails if a tag's path does not name a record or field that this schema itself
    /// defines.
    pub fn with_tags(
        &self,
        add: &[EntityTags],
        remove: &[EntityTags],
    ) -> Result<Self, SchemaError> {
        let text = if let Model::Protobuf(schema) = &self.0.model {
            schema.with_tags(add, remove)?
        } else {
            let mut json = value::parse(self.canonical())?;
            tags::edit(add, remove, |walk| match self.kind() {
                SchemaType::Avro => avro::walk_entities(walk, &mut json, ""),
                _ => json::walk_entities(walk, &mut json),
            })?;
            json.to_string()
        };
        Self::parse(self.kind(), &text, &self.dependencies())
    }

    /// The reasons why this schema cannot read data that was written with `writer`; none if it can.
    /// BACKWARD is `new.incompatibilities(&old)`, FORWARD is `old.incompatibilities(&new)`.
    pub fn incompatibilities(&self, writer: &Self) -> Vec<Incompatibility> {
        self.incompatibilities_with(writer, Policy::Strict)
    }

    /// Lists the reasons why this schema cannot read data of `writer`, like
    /// [`Self::incompatibilities`]. `policy` selects the compatibility rules for JSON Schemas.
    pub fn incompatibilities_with(&self, writer: &Self, policy: Policy) -> Vec<Incompatibility> {
        let found = match (&self.0.model, &writer.0.model) {
            (Model::Avro(reader), Model::Avro(writer)) => avro::incompatibilities(reader, writer),
            (Model::Json(reader), Model::Json(writer)) => {
                json::incompatibilities(reader, writer, policy)
            }
            (Model::Protobuf(reader), Model::Protobuf(writer)) => {
                protobuf::incompatibilities(reader, writer)
            }
            _ => Ok(vec![schema_type_changed(self.kind().as_str(), writer.kind().as_str())]),
        };
        found.unwrap_or_else(|exhausted| vec![exhausted.into()])
    }
}

fn schema_type_changed(ours: &str, theirs: &str) -> Incompatibility {
    Incompatibility::new(
        "SCHEMA_TYPE_CHANGED",
        "/",
        format!(
            "The {READER} schema has the type {ours} but the {WRITER} schema has the type {theirs}"
        ),
        "Use another subject, or set the compatibility level of this subject to NONE",
    )
}
