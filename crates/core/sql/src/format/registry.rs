//! Compiles registry schemas for reading and writing SQL rows, converts them to SQL types, and
//! derives schemas from SQL types.

use headwater_schema::{JsonValue, RecordCodec, Schema, SchemaType};
use headwater_topology::Part;

use super::resolution::SchemaNode;
use super::{Format, FormatSpec, avro, json_schema, protobuf};
use crate::error::{Error, ErrorKind, Result};
use crate::limits::{MAX_COLUMNS, MAX_TYPE_DEPTH};
use crate::types::{Field, Type};

/// A schema that has been compiled for reading and writing rows.
pub struct WriterSchema(pub(crate) Model);

pub(crate) enum Model {
    Avro(avro::Layout),
    Json(JsonValue),
    Protobuf(protobuf::Layout, RecordCodec),
}

impl WriterSchema {
    pub fn new(schema: &Schema) -> Result<WriterSchema> {
        Ok(WriterSchema(match schema.kind() {
            SchemaType::Avro => {
                Model::Avro(avro::Layout::new(schema.avro_type().expect("it is an Avro schema")))
            }
            SchemaType::Json => Model::Json(
                schema.json_document().ok_or_else(|| Error::new("The schema is not JSON."))?,
            ),
            SchemaType::Protobuf => {
                let codec = schema
                    .codec()
                    .map_err(|error| Error::from_cause(ErrorKind::Statement, error))?;
                Model::Protobuf(protobuf::Layout::new(&codec), codec)
            }
        }))
    }

    pub(crate) fn format(&self) -> Format {
        match self.0 {
            Model::Avro(_) => Format::Avro,
            Model::Json(_) => Format::JsonSr,
            Model::Protobuf(..) => Format::Protobuf,
        }
    }

    /// The codec and layout index of the named Protobuf message, or of the first one if no name is
    /// given. `None` for other schema types.
    pub(crate) fn message(&self, name: Option<&str>) -> Result<Option<(RecordCodec, usize)>> {
        let Model::Protobuf(layout, first) = &self.0 else { return Ok(None) };
        let codec = name
            .map_or(Ok(first.clone()), |name| first.with_message(name))
            .map_err(|error| Error::new(format!("{error}.")).with_cause(error))?;
        Ok(codec.record_name().and_then(|name| layout.message(name)).map(|id| (codec, id)))
    }

    /// The Avro type or the Protobuf message of the schema's records.
    pub(crate) fn root(&self, message: Option<&str>) -> Option<SchemaNode<'_>> {
        match &self.0 {
            Model::Avro(layout) => Some(layout.root()),
            Model::Protobuf(layout, _) => {
                Some(SchemaNode::Protobuf(layout, self.message(message).ok()??.1))
            }
            Model::Json(_) => None,
        }
    }

    /// This schema's version of another schema's record or message, if it has one with its name.
    pub(crate) fn version_of(&self, other: SchemaNode<'_>) -> Option<SchemaNode<'_>> {
        match (&self.0, other) {
            (Model::Avro(layout), SchemaNode::Avro(other, _)) => {
                layout.has_name_of(other).then(|| layout.root())
            }
            (Model::Protobuf(layout, _), SchemaNode::Protobuf(other, id)) => {
                Some(SchemaNode::Protobuf(layout, layout.message(other.full_name(id))?))
            }
            _ => None,
        }
    }

    /// The SQL type of the schema's records, with the schema's field names. A field whose type
    /// contains itself is left out.
    pub(crate) fn to_type(&self, message: Option<&str>) -> Result<Type> {
        let expansion = &mut Expansion::default();
        let ty = self.expand(message, expansion)?;
        let ty = ty.filter(|_| expansion.steps <= Expansion::MAX_STEPS);
        let ty = ty.ok_or_else(|| {
            Error::new(
                "The schema has no SQL type, or is too large. List the columns that you need.",
            )
        })?;
        ty.check_size().map(|()| ty)
    }

    /// A warning if [`Self::to_type`] leaves out a field, because its type contains itself.
    pub(crate) fn recursion_warning(&self, message: Option<&str>, topic: &str) -> Option<String> {
        let expansion = &mut Expansion::default();
        self.expand(message, expansion).ok()?;

        expansion.has_recursion.then(|| {
            format!(
                "The schema of the topic {topic} has a type that contains itself, as Protobuf's \
                 Struct does. SQL leaves out the nested values of that type. `headwater consume` \
                 shows them."
            )
        })
    }

    fn expand(&self, message: Option<&str>, expansion: &mut Expansion) -> Result<Option<Type>> {
        Ok(match &self.0 {
            Model::Avro(layout) => layout.root_type(expansion),
            Model::Json(root) => json_schema::to_type(root, root, expansion),
            Model::Protobuf(layout, _) => {
                self.message(message)?.and_then(|(_, id)| layout.message_type(id, expansion))
            }
        })
    }
}

/// Limits the work of converting a schema to a SQL type, because a named type is expanded at every
/// use.
#[derive(Default)]
pub(super) struct Expansion {
    open: Vec<usize>,
    steps: usize,
    has_recursion: bool,
}

impl Expansion {
    const MAX_STEPS: usize = 8 * MAX_COLUMNS;

    pub fn expand(
        &mut self,
        id: usize,
        walk: impl FnOnce(&mut Expansion) -> Option<Type>,
    ) -> Option<Type> {
        self.steps += 1;
        let is_recursive = self.open.contains(&id);
        self.has_recursion |= is_recursive;
        if is_recursive || self.open.len() > 3 * MAX_TYPE_DEPTH || self.steps > Expansion::MAX_STEPS
        {
            return None;
        }
        self.open.push(id);
        let ty = walk(self);
        self.open.pop();
        ty
    }
}

pub(crate) fn subject(topic: &str, part: Part) -> String {
    [topic, if part == Part::Key { "-key" } else { "-value" }].concat()
}

pub(super) fn check_field_name(name: &str, language: &str) -> Result<()> {
    let is_legal = |character: char| character.is_ascii_alphanumeric() || character == '_';
    if name.chars().all(is_legal) && !name.starts_with(|first: char| first.is_ascii_digit()) {
        return Ok(());
    }
    Err(Error::new(format!(
        "`{name}` is not a name in {language}, which takes letters, digits after the first, and \
         '_'. Use an alias."
    )))
}

/// Derives a schema from columns, for a format that uses schemas.
pub(crate) fn derive_schema(spec: &FormatSpec, columns: &[Field]) -> Result<Option<Schema>> {
    derive_schema_with(spec, columns, false)
}

/// Like [`derive_schema`]. `has_microseconds` chooses that unit for the times of Avro.
pub(crate) fn derive_schema_with(
    spec: &FormatSpec,
    columns: &[Field],
    has_microseconds: bool,
) -> Result<Option<Schema>> {
    let ty = spec.record_type(columns);
    let name = spec.schema_name.as_deref();
    let (kind, text) = match spec.format {
        _ if columns.is_empty() => return Ok(None),
        Format::Avro => {
            let name = name.unwrap_or(avro::DEFAULT_NAME);
            (SchemaType::Avro, avro::derive(&ty, name, has_microseconds)?)
        }
        Format::JsonSr => (SchemaType::Json, json_schema::derive(&ty)),
        Format::Protobuf | Format::ProtobufNoSr => {
            (SchemaType::Protobuf, protobuf::derive(columns, name, spec.protobuf_nulls)?)
        }
        _ => return Ok(None),
    };
    let schema = Schema::parse(kind, &text, &[]);
    schema.map(Some).map_err(|error| {
        Error::new(format!("The columns have no {} schema: {error}.", spec.format.name()))
            .with_cause(error)
    })
}
