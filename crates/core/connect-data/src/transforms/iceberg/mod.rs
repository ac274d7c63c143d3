//! The transforms that Apache Iceberg ships with its sink.

mod debezium;
mod kafka_metadata;

pub(super) use debezium::DebeziumTransform;
pub(super) use kafka_metadata::KafkaMetadataTransform;

use super::fields::{require_map, require_struct, struct_like};
use crate::{Field, Result, Schema, SchemaAndValue, SchemaCache, Struct, Value};

/// Adds fields to a struct, or to a map without a schema. `schemas` must always get the same `fields`.
fn append(
    row: SchemaAndValue,
    (fields, values): (&[Field], Vec<Value>),
    schemas: &mut SchemaCache<Schema>,
    purpose: &str,
) -> Result<SchemaAndValue> {
    if row.schema.is_none() {
        let mut entries = require_map(row.value, purpose)?;
        for (field, value) in fields.iter().zip(values).filter(|(_, value)| !value.is_null()) {
            *entries.entry(&field.name) = value;
        }
        return Ok(SchemaAndValue::schemaless(entries));
    }

    let row = require_struct(row.value, purpose)?;
    let own = row.schema();
    let schema = schemas.get_or_try_insert(own, || {
        struct_like(own).fields(own.fields().iter().chain(fields).cloned()).try_build()
    })?;
    let mut all = row.into_values();
    all.extend(values);
    Ok(Struct::from_values(schema.clone(), all).into())
}

/// A struct of `schema`, or for a record without a schema a map of its values that are not null.
fn nested(schema: &Schema, values: Vec<Value>, has_schema: bool) -> Value {
    if has_schema {
        return Struct::from_values(schema.clone(), values).into();
    }
    let entries = schema.fields().iter().map(|field| field.name.clone().into()).zip(values);
    Value::Map(entries.filter(|(_, value)| !value.is_null()).collect())
}
