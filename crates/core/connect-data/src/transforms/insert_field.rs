//! `InsertField`: adds the record's topic, partition, offset or timestamp, or a constant.

use super::fields::{Defaults, require_map, require_struct, struct_like};
use super::{Configurable, PartTransform};
use crate::{
    ConfigDef, ConnectError, Field, Named, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaBuilder, SchemaCache, SchemaType, Struct, Value, settings,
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

pub(super) struct InsertField {
    fields: Vec<(Source, Field)>,
    static_value: Value,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

settings! {
    struct InsertFieldConfig {
        /// The name of the field in which to insert the topic name. Append ! to make the field
        /// required.
        topic_field: Option<String> = string("topic.field");
        /// The name of the field in which to insert the record's partition. A trailing ! makes it a
        /// required field.
        partition_field: Option<String> = string("partition.field");
        /// The name of the field in which to insert the record's offset, for sink connectors only.
        /// A trailing ! makes it a required field.
        offset_field: Option<String> = string("offset.field");
        /// The name of the field in which to insert the record's timestamp. Append ! to make the
        /// field required.
        timestamp_field: Option<String> = string("timestamp.field");
        /// The name of the inserted field that holds static.value. End the name with ! to make the
        /// field required in the schema.
        static_field: Option<String> = string("static.field");
        /// The value of static.field.
        static_value: Named<String> = string("static.value");
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for InsertField {
    fn config_def() -> ConfigDef {
        InsertFieldConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = InsertFieldConfig::declaration().parse(properties)?;

        // The order of this list is the order in which the fields are inserted into the record.
        let sources = [
            (Source::Topic, &config.topic_field),
            (Source::Partition, &config.partition_field),
            (Source::Offset, &config.offset_field),
            (Source::Timestamp, &config.timestamp_field),
            (Source::Static, &config.static_field),
        ];

        let field = |(source, spec): (Source, &Option<String>)| {
            let spec = spec.as_deref()?;
            let builder = match source {
                Source::Topic | Source::Static => SchemaBuilder::new(SchemaType::String),
                Source::Partition => SchemaBuilder::new(SchemaType::Int32),
                Source::Offset => SchemaBuilder::new(SchemaType::Int64),
                Source::Timestamp => SchemaBuilder::timestamp(),
            };
            let name = spec.strip_suffix(['!', '?']).unwrap_or(spec).into();
            Some((
                source,
                Field { name, schema: builder.optional_if(!spec.ends_with('!')).build() },
            ))
        };
        let fields: Vec<_> = sources.into_iter().filter_map(field).collect();

        if fields.is_empty() {
            return Err(ConnectError::config("No field insertion configured"));
        }
        if config.static_field.is_some() && !config.static_value.is_set {
            return Err(ConnectError::config("static.field is set, but static.value is not"));
        }

        let static_value = config.static_value.value.into();
        Ok(Self {
            fields,
            static_value,
            defaults: config.defaults,
            schemas: SchemaCache::default(),
        })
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
        let fields = value
            .schema()
            .fields()
            .iter()
            .chain(self.fields.iter().map(|(_, field)| field))
            .cloned();
        let schema = self
            .schemas
            .get_or_try_insert(value.schema(), || {
                struct_like(value.schema()).fields(fields).try_build()
            })?
            .clone();

        let mut values = self.defaults.values(value);
        for (source, _) in &self.fields {
            values.push(self.value(*source, record, true)?);
        }
        Ok(Struct::from_values(schema, values).into())
    }
}
