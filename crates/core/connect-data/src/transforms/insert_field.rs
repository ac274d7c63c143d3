//! `InsertField`: adds the record's topic, partition, offset or timestamp, or a constant.

use super::fields::{Defaults, require_map, require_struct, struct_like};
use super::{Configurable, PartTransform};
use crate::{
    Config, ConfigDef, ConnectError, Field, Record, Result, Schema, SchemaAndValue, SchemaBuilder,
    SchemaCache, SchemaType, Setting, Struct, Value,
};

const PURPOSE: &str = "field insertion";

#[derive(Clone, Copy, PartialEq)]
enum Source {
    Topic,
    Partition,
    Offset,
    Timestamp,
    Static,
}

/// The insertable values and their settings, in the order in which the fields are added.
const SOURCES: [(Source, &str, &str); 5] = [
    (Source::Topic, "topic.field", "the topic"),
    (Source::Partition, "partition.field", "the partition"),
    (Source::Offset, "offset.field", "the offset, in sinks only"),
    (Source::Timestamp, "timestamp.field", "the timestamp"),
    (Source::Static, "static.field", "static.value"),
];

pub(super) struct InsertField {
    fields: Vec<(Source, Field)>,
    static_value: Value,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

impl Configurable for InsertField {
    fn config_def() -> ConfigDef {
        let fields = SOURCES.iter().fold(ConfigDef::new(), |def, (_, name, content)| {
            def.define(
                Setting::string(*name).doc(format!("The field for {content}. A final ! makes it required.")),
            )
        });
        fields
            .define(Setting::string("static.value").doc("The value of static.field."))
            .define(Defaults::setting())
    }

    fn new(config: &Config) -> Result<Self> {
        let field = |(source, setting, _): &(Source, &str, &str)| {
            let spec = config.optional_string(setting)?;
            let builder = match source {
                Source::Topic | Source::Static => SchemaBuilder::new(SchemaType::String),
                Source::Partition => SchemaBuilder::new(SchemaType::Int32),
                Source::Offset => SchemaBuilder::new(SchemaType::Int64),
                Source::Timestamp => SchemaBuilder::timestamp(),
            };
            let name = spec.strip_suffix(['!', '?']).unwrap_or(spec).into();
            Some((*source, Field { name, schema: builder.optional_if(!spec.ends_with('!')).build() }))
        };
        let fields: Vec<_> = SOURCES.iter().filter_map(field).collect();
        if fields.is_empty() {
            return Err(ConnectError::config("No field insertion configured"));
        }
        if config.optional_string("static.field").is_some() && !config.is_set("static.value") {
            return Err(ConnectError::config("static.field is set, but static.value is not"));
        }
        let static_value = config.string("static.value").into();
        Ok(Self { fields, static_value, defaults: Defaults::new(config), schemas: SchemaCache::default() })
    }
}

impl InsertField {
    fn value(&self, source: Source, record: &Record, has_schema: bool) -> Result<Value> {
        Ok(match source {
            Source::Topic => record.topic.clone().into(),
            Source::Partition => record.partition.into(),
            Source::Offset => record
                .offset
                .ok_or_else(|| ConnectError::data("offset.field works only in sink connectors"))?
                .into(),
            Source::Timestamp if has_schema => record.timestamp_ms.map(Value::Timestamp).into(),
            Source::Timestamp => record.timestamp_ms.into(),
            Source::Static => self.static_value.clone(),
        })
    }
}

impl PartTransform for InsertField {
    fn apply(&mut self, data: SchemaAndValue, record: &mut Record) -> Result<SchemaAndValue> {
        if data.value.is_null() {
            return Ok(data);
        }
        if data.schema.is_none() {
            let mut entries = require_map(data.value, PURPOSE)?;
            for (source, field) in &self.fields {
                let value = self.value(*source, record, false)?;
                if !value.is_null() {
                    *entries.entry(&field.name) = value;
                }
            }
            return Ok(SchemaAndValue::schemaless(entries));
        }
        let value = require_struct(data.value, PURPOSE)?;
        let fields =
            value.schema().fields().iter().chain(self.fields.iter().map(|(_, field)| field)).cloned();
        let schema = self
            .schemas
            .get_or_try_insert(value.schema(), || struct_like(value.schema()).fields(fields).try_build())?
            .clone();
        let mut values = self.defaults.values(value);
        for (source, _) in &self.fields {
            values.push(self.value(*source, record, true)?);
        }
        Ok(Struct::from_values(schema, values).into())
    }
}
