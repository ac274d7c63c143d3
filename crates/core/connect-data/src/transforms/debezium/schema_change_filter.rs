//! `SchemaChangeEventFilter`: drops schema change events by their type.

use std::sync::Arc;

use crate::transforms::Configurable;
use crate::{ConfigDef, Properties, Record, Result, Schema, Transform, Value, settings};

pub(in crate::transforms) struct SchemaChangeEventFilter {
    excluded: Vec<Arc<str>>,
}

settings! {
    struct SchemaChangeEventFilterConfig {
        /// The types of events to drop.
        excluded: Vec<Arc<str>> = list("schema.change.event.exclude.list")
            .required()
            .one_of_exactly(&["CREATE", "ALTER", "DROP", "TRUNCATE", "DATABASE"]);
    }
}

impl Configurable for SchemaChangeEventFilter {
    fn config_def() -> ConfigDef {
        SchemaChangeEventFilterConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = SchemaChangeEventFilterConfig::declaration().parse(properties)?;
        Ok(Self { excluded: config.excluded })
    }
}

impl Transform for SchemaChangeEventFilter {
    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        let name = record.value.schema.as_ref().and_then(Schema::name).unwrap_or_default();
        if record.is_tombstone() || !name.ends_with(".SchemaChangeValue") {
            return Ok(Some(record));
        }
        let Some(Value::Array(changes)) = record.value.value.get("tableChanges") else {
            return Ok(None);
        };
        let kind =
            changes.first().and_then(|change| change.get("type")?.as_str()).unwrap_or("DATABASE");
        Ok(self.excluded.iter().all(|excluded| **excluded != *kind).then_some(record))
    }
}
