//! `HoistField`: wraps the key or value in a struct or map with one field.

use std::sync::Arc;

use super::{Configurable, PartTransform};
use crate::{
    ConfigDef, Properties, Record, Result, Schema, SchemaAndValue, SchemaBuilder, SchemaCache,
    Struct, Value, settings,
};

pub(super) struct HoistField {
    field: Arc<str>,
    schemas: SchemaCache<Schema>,
}

settings! {
    struct HoistFieldConfig {
        /// The name of the single field in which the record's key or value is wrapped.
        field: Arc<str> = string("field").required();
    }
}

impl Configurable for HoistField {
    fn config_def() -> ConfigDef {
        HoistFieldConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = HoistFieldConfig::declaration().parse(properties)?;
        Ok(Self { field: config.field, schemas: SchemaCache::default() })
    }
}

impl PartTransform for HoistField {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        let Some(inner) = data.schema else {
            return Ok(SchemaAndValue::schemaless(Value::Map(vec![(
                self.field.clone().into(),
                data.value,
            )])));
        };
        let wrap =
            || SchemaBuilder::structure().field(self.field.clone(), inner.clone()).try_build();
        Ok(Struct::from_values(
            self.schemas.get_or_try_insert(&inner, wrap)?.clone(),
            vec![data.value],
        )
        .into())
    }
}
