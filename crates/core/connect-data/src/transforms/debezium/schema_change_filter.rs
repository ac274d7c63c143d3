//! `SchemaChangeEventFilter`: drops schema change events by their type.

use std::sync::Arc;

use crate::transforms::Configurable;
use crate::transforms::fields::names;
use crate::{Config, ConfigDef, Record, Result, Schema, Setting, Transform, Validator, Value};

const EXCLUDED: &str = "schema.change.event.exclude.list";

pub(in crate::transforms) struct SchemaChangeEventFilter {
    excluded: Vec<Arc<str>>,
}

impl Configurable for SchemaChangeEventFilter {
    fn config_def() -> ConfigDef {
        let types = Validator::OneOf(&["CREATE", "ALTER", "DROP", "TRUNCATE", "DATABASE"]);
        ConfigDef::new()
            .define(Setting::list(EXCLUDED).required().validator(types).doc("The types of events to drop."))
    }

    fn new(config: &Config) -> Result<Self> {
        Ok(Self { excluded: names(config, EXCLUDED) })
    }
}

impl Transform for SchemaChangeEventFilter {
    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        let name = record.value.schema.as_ref().and_then(Schema::name).unwrap_or_default();
        if record.is_tombstone() || !name.ends_with(".SchemaChangeValue") {
            return Ok(Some(record));
        }
        let Some(Value::Array(changes)) = record.value.value.get("tableChanges") else { return Ok(None) };
        let kind = changes.first().and_then(|change| change.get("type")?.as_str()).unwrap_or("DATABASE");
        Ok(self.excluded.iter().all(|excluded| **excluded != *kind).then_some(record))
    }
}
