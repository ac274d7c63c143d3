//! `HeaderToValue`: copies or moves headers into fields of the value.

use std::mem;
use std::sync::Arc;

use crate::transforms::Configurable;
use crate::transforms::fields::{Operation, require_struct, struct_like, unknown_field};
use crate::{
    ConfigDef, ConnectError, Field, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaCache, SchemaType, Struct, Transform, Value, settings,
};

const PURPOSE: &str = "Header field insertion";

pub(in crate::transforms) struct HeaderToValue {
    insertions: Vec<Insertion>,
    moves: bool,
}

struct Insertion {
    header: Arc<str>,
    /// The target field, with dots between the names of nested structs.
    path: Arc<str>,
    /// The header's schema, and a cache that maps each input value schema to the output schema with
    /// the header's field added.
    schemas: (Schema, SchemaCache<Schema>),
}

settings! {
    struct HeaderToValueConfig {
        /// The headers to read.
        headers: Vec<Arc<str>> = list("headers").required().non_empty();
        /// The names of the fields to add to the record value, one for each selected header, such
        /// as origin or after.origin.
        fields: Vec<Arc<str>> = list("fields").required().non_empty();
        /// Whether the headers are copied or moved into the record's value. With move, the original
        /// headers are removed.
        operation: Operation = string("operation").required();
    }
}

impl Configurable for HeaderToValue {
    fn config_def() -> ConfigDef {
        HeaderToValueConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = HeaderToValueConfig::declaration().parse(properties)?;
        if config.headers.len() != config.fields.len() {
            return Err(ConnectError::config(
                "The settings headers and fields must have the same number of names.",
            ));
        }
        let pairs = config.headers.into_iter().zip(config.fields);
        let insertion = |(header, path)| Insertion {
            header,
            path,
            schemas: (Schema::string(), SchemaCache::default()),
        };
        Ok(Self {
            insertions: pairs.map(insertion).collect(),
            moves: config.operation == Operation::Move,
        })
    }
}

impl Transform for HeaderToValue {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        if record.is_tombstone() {
            return Ok(Some(record));
        }
        for Insertion { header, path, schemas: (field, schemas) } in &mut self.insertions {
            let Some(SchemaAndValue { schema, value }) = record.header(header).cloned() else {
                continue;
            };
            let schema =
                schema.or_else(|| value.is_null().then(|| Schema::optional(SchemaType::String)));
            let schema = schema
                .ok_or_else(|| ConnectError::data(format!("The header {header} has no schema.")))?;
            if *field != schema {
                *field = schema;
                *schemas = SchemaCache::default();
            }
            let original = require_struct(mem::take(&mut record.value.value), PURPOSE)?;
            let schema = schemas.get_or_try_insert(original.schema(), || {
                extend_schema(original.schema(), path, field, false)
            })?;
            record.value = extend_value(original, schema, path, value).into();
        }
        if self.moves {
            record
                .headers
                .retain(|header| self.insertions.iter().all(|it| it.header != header.key));
        }
        Ok(Some(record))
    }
}

fn extend_schema(schema: &Schema, path: &str, new: &Schema, is_optional: bool) -> Result<Schema> {
    let mut fields = schema.fields().to_vec();
    if let Some((name, rest)) = path.split_once('.') {
        let parent = fields
            .iter_mut()
            .find(|field| &*field.name == name && field.schema.schema_type() == SchemaType::Struct);
        let parent = &mut parent.ok_or_else(|| unknown_field(name))?.schema;
        *parent = extend_schema(parent, rest, new, parent.is_optional())?;
    } else {
        fields.push(Field { name: path.into(), schema: new.clone() });
    }
    struct_like(schema).optional_if(is_optional).fields(fields).try_build()
}

/// Inserts the value `new` into a struct at the dotted field `path`. `schema` is the struct's new
/// schema, from [`extend_schema`]. If a struct along the path is null, it stays null.
fn extend_value(original: Struct, schema: &Schema, path: &str, new: Value) -> Struct {
    let mut values = original.into_values();
    if let Some((name, rest)) = path.split_once('.') {
        let index = schema.field_index(name).expect("the schema was extended by the same path");
        if let Value::Struct(parent) = mem::take(&mut values[index]) {
            values[index] = extend_value(parent, &schema.fields()[index].schema, rest, new).into();
        }
    } else {
        values.push(new);
    }
    Struct::from_values(schema.clone(), values)
}
