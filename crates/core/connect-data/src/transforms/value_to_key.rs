//! `ValueToKey`: makes the key from fields of the value.

use std::sync::Arc;

use super::Configurable;
use super::fields::{Defaults, not_a_map, not_a_struct, unknown_field};
use crate::{
    ConfigDef, ConnectError, Properties, Record, Result, Schema, SchemaAndValue, SchemaBuilder,
    SchemaCache, Struct, Transform, Value, settings,
};

const PURPOSE: &str = "copying fields from value to key";

pub(super) struct ValueToKey {
    fields: Vec<Arc<str>>,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

settings! {
    struct ValueToKeyConfig {
        /// The fields of the record value from which the new record key is built.
        fields: Vec<Arc<str>> = list("fields").required().non_empty();
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for ValueToKey {
    fn config_def() -> ConfigDef {
        ValueToKeyConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let ValueToKeyConfig { fields, defaults } =
            ValueToKeyConfig::declaration().parse(properties)?;
        Ok(Self { fields, defaults: defaults.or_always(), schemas: SchemaCache::default() })
    }
}

impl Transform for ValueToKey {
    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        let key = match (&record.value.schema, &record.value.value) {
            // Reject a tombstone, because with its original key it could delete a different row.
            (_, Value::Null) => {
                return Err(ConnectError::data(
                    "A tombstone has no fields for a key; exclude it with the predicate \
                     RecordIsTombstone",
                ));
            }
            (None, map @ Value::Map(_)) => {
                let entries = self
                    .fields
                    .iter()
                    .map(|field| (field.clone().into(), map.get(field).cloned().into()));
                SchemaAndValue::schemaless(Value::map(entries.collect()))
            }
            (None, other) => return Err(not_a_map(other, PURPOSE)),
            (Some(_), Value::Struct(value)) => {
                let schema = self.schemas.get_or_try_insert(value.schema(), || {
                    let fields = self.fields.iter().map(|name| {
                        value.schema().field(name).cloned().ok_or_else(|| unknown_field(name))
                    });
                    SchemaBuilder::structure()
                        .fields(fields.collect::<Result<Vec<_>>>()?)
                        .try_build()
                })?;
                let values = self.fields.iter().map(|name| Ok(self.defaults.field(value, name)?.1));
                Struct::from_values(schema.clone(), values.collect::<Result<_>>()?).into()
            }
            (Some(_), other) => return Err(not_a_struct(other, PURPOSE)),
        };

        Ok(Some(Record { key, ..record }))
    }
}
