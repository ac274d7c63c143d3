//! The `ExtractChangedRecordState` transform: adds headers that list the changed and the unchanged
//! fields of an update event.

use std::sync::Arc;

use super::envelope;
use crate::transforms::Configurable;
use crate::{
    ConfigDef, Header, Properties, Record, Result, Schema, SchemaAndValue, SchemaBuilder,
    SchemaType, Transform, Value, settings,
};

pub(in crate::transforms) struct ExtractChangedRecordState {
    /// The names and schemas of the headers for changed and for unchanged fields.
    headers: [Option<(Arc<str>, Schema)>; 2],
}

settings! {
    struct ExtractChangedRecordStateConfig {
        /// The header that lists the changed fields.
        changed: Option<String> = string("header.changed.name");
        /// The name of the header that lists the fields that an update did not change.
        unchanged: Option<String> = string("header.unchanged.name");
    }
}

impl Configurable for ExtractChangedRecordState {
    fn config_def() -> ConfigDef {
        ExtractChangedRecordStateConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = ExtractChangedRecordStateConfig::declaration().parse(properties)?;
        let header = |name: &str| {
            (
                name.into(),
                SchemaBuilder::array(Schema::optional(SchemaType::String))
                    .optional()
                    .name(name)
                    .build(),
            )
        };
        Ok(Self {
            headers: [config.changed, config.unchanged].map(|name| name.as_deref().map(header)),
        })
    }
}

impl Transform for ExtractChangedRecordState {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        let Some(event) = envelope(&record) else { return Ok(Some(record)) };
        let mut lists = [Vec::new(), Vec::new()];
        if let (Some(Value::Struct(before)), Some(Value::Struct(after))) =
            (event.get("before"), event.get("after"))
        {
            for ((field, new), old) in after.iter().zip(before.values()) {
                lists[usize::from(new == old)].push(field.name.clone().into());
            }
        }
        for (header, names) in self.headers.clone().into_iter().zip(lists) {
            record.headers.extend(header.map(|(name, schema)| {
                Header::new(name, SchemaAndValue::new(schema, Value::Array(names)))
            }));
        }
        Ok(Some(record))
    }
}
