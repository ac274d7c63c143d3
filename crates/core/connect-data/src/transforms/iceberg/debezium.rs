//! `DebeziumTransform`: reduces a change event to its row, with the change in the field `_cdc`.
//!
//! Apache's transform fails on a truncate event with a schema, and skips each event without a schema
//! that has no row. This one reports a truncate event as a loss, and fails on the others.

use super::{append, nested};
use crate::change_event::truncated_table;
use crate::loss::Loss;
use crate::transforms::Configurable;
use crate::{
    ConfigDef, ConnectError, Field, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaBuilder, SchemaCache, SchemaType, Transform, Value, settings,
};

const PURPOSE: &str = "Debezium transform";

pub(in crate::transforms) struct DebeziumTransform {
    target_pattern: String,
    /// The field `_cdc` for the last record's key schema, and the schemas of the rows that have it.
    change: Field,
    schemas: SchemaCache<Schema>,
}

settings! {
    struct DebeziumTransformConfig {
        /// The value of _cdc.target, in which {db} and {table} stand for those of the event.
        target_pattern: Option<String> = string("cdc.target.pattern");
    }
}

impl Configurable for DebeziumTransform {
    fn config_def() -> ConfigDef {
        DebeziumTransformConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let pattern = DebeziumTransformConfig::declaration().parse(properties)?.target_pattern;
        Ok(Self {
            target_pattern: pattern.unwrap_or_else(|| "{db}.{table}".to_owned()),
            change: change_field(None),
            schemas: SchemaCache::default(),
        })
    }
}

fn change_field(key: Option<&Schema>) -> Field {
    let schema = SchemaBuilder::structure()
        .field("op", Schema::string())
        .field("ts", SchemaBuilder::timestamp().build())
        .field("offset", Schema::optional(SchemaType::Int64))
        .field("source", Schema::string())
        .field("target", Schema::string())
        .fields(key.map(|key| Field { name: "key".into(), schema: key.clone() }));
    Field { name: "_cdc".into(), schema: schema.build() }
}

fn lacks(field: &str) -> ConnectError {
    ConnectError::data(format!("The record is not a change event of a row: it has no {field}."))
}

impl DebeziumTransform {
    /// The values of `_cdc`, without the key.
    fn change(&self, record: &Record) -> Result<Vec<Value>> {
        let event = &record.value.value;
        let operation = match event.get("op").and_then(Value::as_str).ok_or_else(|| lacks("op"))? {
            "u" => "U",
            "d" => "D",
            _ => "I",
        };
        let time = event.get("ts_ms").and_then(Value::as_i64).ok_or_else(|| lacks("ts_ms"))?;

        let source = |name| event.get("source")?.get(name)?.as_str();
        let database = source("schema").or_else(|| source("db")).ok_or_else(|| lacks("source"))?;
        let table = source("table").ok_or_else(|| lacks("source.table"))?;
        Ok(vec![
            operation.into(),
            if record.value.schema.is_some() { Value::Timestamp(time) } else { time.into() },
            record.offset.into(),
            format!("{database}.{table}").into(),
            self.target_pattern.replace("{db}", database).replace("{table}", table).into(),
        ])
    }
}

impl Transform for DebeziumTransform {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        if record.is_tombstone() {
            return Ok(Some(record));
        } else if truncated_table(&record).is_some() {
            return Ok(None);
        }

        let mut change = self.change(&record)?;
        let image = if change[0].as_str() == Some("D") { "before" } else { "after" };
        let row = record.value.value.get(image).filter(|it| !it.is_null());
        let row = row.ok_or_else(|| lacks(image))?.clone();

        // Without a schema, the key is added if it is a map, and its field's type does not matter.
        let has_schema = record.value.schema.is_some();
        let key_schema = match (has_schema, &record.key.value) {
            (true, _) => record.key.schema.clone(),
            (false, key) => matches!(key, Value::Map(_)).then(Schema::string),
        };
        if self.change.schema.field("key").map(|it| &it.schema) != key_schema.as_ref() {
            self.change = change_field(key_schema.as_ref());
            self.schemas = SchemaCache::default();
        }
        change.extend(key_schema.map(|_| record.key.value.clone()));

        let change = vec![nested(&self.change.schema, change, has_schema)];
        let row = SchemaAndValue { schema: record.value.schema.take(), value: row };
        let added = (std::slice::from_ref(&self.change), change);
        record.value = append(row, added, &mut self.schemas, PURPOSE)?;
        Ok(Some(record))
    }

    fn report_losses(&self, record: &Record, losses: &mut Vec<Loss>) {
        losses.extend(Loss::of_truncate(record));
    }
}
