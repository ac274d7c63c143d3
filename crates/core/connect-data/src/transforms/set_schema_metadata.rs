//! `SetSchemaMetadata`: sets a schema's name and version.

use super::fields::Defaults;
use super::{Configurable, PartTransform};
use crate::{
    ConfigDef, ConnectError, Properties, Record, Result, Schema, SchemaAndValue, SchemaCache,
    Struct, Value, settings,
};

pub(super) struct SetSchemaMetadata {
    name: Option<String>,
    version: Option<i32>,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

settings! {
    struct SetSchemaMetadataConfig {
        /// The name to give the schema.
        name: Option<String> = string("schema.name").high();
        /// The version to set on the schema.
        version: Option<i32> = int("schema.version").high();
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for SetSchemaMetadata {
    fn config_def() -> ConfigDef {
        SetSchemaMetadataConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let SetSchemaMetadataConfig { name, version, defaults } =
            SetSchemaMetadataConfig::declaration().parse(properties)?;
        if name.is_none() && version.is_none() {
            return Err(ConnectError::config("Neither schema name nor version configured"));
        }
        Ok(Self { name, version, defaults, schemas: SchemaCache::default() })
    }
}

impl PartTransform for SetSchemaMetadata {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        let original = match data.schema {
            Some(schema) => schema,
            None if data.value.is_null() => return Ok(SchemaAndValue::NULL),
            None => {
                return Err(ConnectError::data("Schema required for [updating schema metadata]"));
            }
        };
        let schema = self.schemas.get_or_try_insert(&original, || {
            let builder = original.to_builder().name_if(self.name.as_deref().or(original.name()));
            self.version.into_iter().fold(builder, crate::SchemaBuilder::version).try_build()
        })?;
        match data.value {
            Value::Struct(value) if value.has_fields_of(&original) => {
                Ok(Struct::from_values(schema.clone(), self.defaults.values(value)).into())
            }
            value => Ok(SchemaAndValue::new(schema.clone(), value)),
        }
    }
}
