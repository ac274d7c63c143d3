//! `Flatten`: moves nested fields to the top level, with joined names.

use super::fields::{Defaults, require_map, require_struct, struct_like};
use super::{Configurable, PartTransform};
use crate::{
    ConfigDef, ConnectError, Field, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaCache, SchemaType, Struct, Value, settings,
};

const PURPOSE: &str = "flattening";

pub(super) struct Flatten {
    delimiter: Delimiter,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

struct Delimiter(String);

settings! {
    struct FlattenConfig {
        /// The delimiter with which the names of nested fields are joined into one flattened field
        /// name.
        delimiter: String = string("delimiter").default(".");
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for Flatten {
    fn config_def() -> ConfigDef {
        FlattenConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let FlattenConfig { delimiter, defaults } =
            FlattenConfig::declaration().parse(properties)?;
        Ok(Self { delimiter: Delimiter(delimiter), defaults, schemas: SchemaCache::default() })
    }
}

impl PartTransform for Flatten {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        if data.value.is_null() {
            return Ok(data);
        }
        if data.schema.is_none() {
            let mut flat = Vec::new();
            self.delimiter.entries(require_map(data.value, PURPOSE)?.0, "", &mut flat);
            return Ok(SchemaAndValue::schemaless(Value::map(flat)));
        }
        let original = require_struct(data.value, PURPOSE)?;
        let nested = original.schema().clone();
        let schema = self.schemas.get_or_try_insert(&nested, || {
            let mut fields = Vec::new();
            self.delimiter.fields(
                &nested,
                "",
                nested.is_optional(),
                nested.default_value(),
                &mut fields,
            )?;
            struct_like(&nested).fields(fields).try_build()
        })?;
        let mut values = Vec::with_capacity(schema.fields().len());
        flatten_values(&nested, original.into(), self.defaults, &mut values)?;
        Ok(Struct::from_values(schema.clone(), values).into())
    }
}

impl Delimiter {
    fn join(&self, prefix: &str, name: &str) -> String {
        if prefix.is_empty() { name.to_owned() } else { format!("{prefix}{}{name}", self.0) }
    }

    fn entries(&self, nested: Vec<(Value, Value)>, prefix: &str, flat: &mut Vec<(Value, Value)>) {
        for (key, value) in nested {
            let name = self.join(prefix, &key.to_string());
            match value {
                Value::Map(nested) => self.entries(nested, &name, flat),
                value => flat.push((name.into(), value)),
            }
        }
    }

    /// Appends the flattened fields of the struct schema `nested` to `flat`. A field becomes
    /// optional if any enclosing struct is optional. A field without its own default takes it from
    /// the enclosing struct's default value.
    fn fields(
        &self,
        nested: &Schema,
        prefix: &str,
        optional: bool,
        default: Option<&Value>,
        flat: &mut Vec<Field>,
    ) -> Result<()> {
        for Field { name, schema } in nested.fields() {
            let default = schema.default_value().or_else(|| default?.get(name));
            let name = self.join(prefix, name);
            let optional = optional || schema.is_optional();

            match schema.schema_type() {
                SchemaType::Struct => self.fields(schema, &name, optional, default, flat)?,
                SchemaType::Map => {
                    let message = format!(
                        "Flatten transformation does not support MAP for record with schemas (for \
                         field {name})."
                    );
                    return Err(ConnectError::data(message));
                }
                _ => {
                    let schema = schema
                        .to_builder()
                        .optional_if(optional)
                        .default_value(default.cloned())
                        .build();
                    flat.push(Field { name: name.into(), schema });
                }
            }
        }

        Ok(())
    }
}

/// Appends the values of a struct's fields to `flat`, recursing into nested structs. A null struct
/// yields a null for each of its fields.
fn flatten_values(
    schema: &Schema,
    value: Value,
    defaults: Defaults,
    flat: &mut Vec<Value>,
) -> Result<()> {
    let defaults = if value.is_null() { Defaults::Never } else { defaults };
    let values = match value {
        Value::Null => vec![Value::Null; schema.fields().len()],
        Value::Struct(value) if value.has_fields_of(schema) => value.into_values(),
        other => return Err(other.mismatch(schema)),
    };
    for (field, value) in schema.fields().iter().zip(values) {
        match field.schema.schema_type() {
            SchemaType::Struct => flatten_values(&field.schema, value, defaults, flat)?,
            _ => flat.push(defaults.apply(value, &field.schema)),
        }
    }
    Ok(())
}
