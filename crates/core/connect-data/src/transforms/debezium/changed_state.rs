//! `ExtractChangedRecordState`: adds headers with the fields that an update has changed, and with the others.

use std::sync::Arc;

use super::envelope;
use crate::transforms::Configurable;
use crate::{
    Config, ConfigDef, Header, Record, Result, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Setting,
    Transform, Value,
};

const CHANGED: &str = "header.changed.name";
const UNCHANGED: &str = "header.unchanged.name";

pub(in crate::transforms) struct ExtractChangedRecordState {
    /// The names and schemas of the headers for changed and for unchanged fields.
    headers: [Option<(Arc<str>, Schema)>; 2],
}

impl Configurable for ExtractChangedRecordState {
    fn config_def() -> ConfigDef {
        ConfigDef::new()
            .define(Setting::string(CHANGED).doc("The header that lists the changed fields."))
            .define(Setting::string(UNCHANGED).doc("The header that lists the other fields."))
    }

    fn new(config: &Config) -> Result<Self> {
        let header = |name: &str| {
            (
                name.into(),
                SchemaBuilder::array(Schema::optional(SchemaType::String)).optional().name(name).build(),
            )
        };
        Ok(Self { headers: [CHANGED, UNCHANGED].map(|setting| config.optional_string(setting).map(header)) })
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
            record.headers.extend(
                header.map(|(name, schema)| {
                    Header::new(name, SchemaAndValue::new(schema, Value::Array(names)))
                }),
            );
        }
        Ok(Some(record))
    }
}
