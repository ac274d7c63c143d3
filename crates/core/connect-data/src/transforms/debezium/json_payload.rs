//! Infers a struct from the JSON object in an outbox row.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::json::{self, Options};
use crate::{Field, Schema, SchemaBuilder, SchemaType, Struct, Value};

#[derive(Clone, Copy)]
pub(super) struct JsonPayload {
    pub keeps_nulls: bool,
    pub keeps_empty_arrays: bool,
}

/// An array has items of different types, so that no schema describes the payload.
struct MixedTypes;

impl JsonPayload {
    /// Expands an outbox JSON payload into a struct. `None` if it is not an object that a schema
    /// can describe; as in Debezium, the payload then stays a string.
    pub fn expand(self, name: &str, text: &str) -> Option<Struct> {
        let value =
            json::read(Some(text).filter(|text| text.starts_with('{'))?, None, Options::default())
                .ok()?;
        let schema = self.infer(name, &[&value]).ok()??;
        if let Value::Struct(expanded) = convert(value, &schema) { Some(expanded) } else { None }
    }

    /// Infers the common schema of the values at one JSON path; `None` if that field is omitted.
    fn infer(self, name: &str, values: &[&Value]) -> Result<Option<Schema>, MixedTypes> {
        let present: Vec<&Value> =
            values.iter().copied().filter(|value| !value.is_null()).collect();
        let type_of = |value: &Value| match value {
            Value::Int64(number) if i32::try_from(*number).is_ok() => SchemaType::Int32,
            other => other.schema_type().unwrap_or(SchemaType::Bytes),
        };

        let Some(widest) = present.iter().map(|value| type_of(value)).max() else {
            return Ok(self.keeps_nulls.then(|| Schema::optional(SchemaType::Bytes)));
        };
        if widest > SchemaType::Float64 && present.iter().any(|value| type_of(value) != widest) {
            return Err(MixedTypes);
        }

        match widest {
            SchemaType::Array => {
                let items: Vec<&Value> = present
                    .iter()
                    .flat_map(
                        |value| if let Value::Array(items) = value { &items[..] } else { &[] },
                    )
                    .collect();
                let item_schema = match items[..] {
                    [] => self.keeps_empty_arrays.then(|| Schema::optional(SchemaType::String)),
                    _ => Some(self.infer(name, &items)?.ok_or(MixedTypes)?),
                };
                Ok(item_schema.map(|items| SchemaBuilder::array(items).optional().build()))
            }
            SchemaType::Map => self.infer_struct(name, &present).map(Some),
            primitive => Ok(Some(Schema::optional(primitive))),
        }
    }

    /// Infers a struct schema from JSON objects. It has the fields of all the objects, in order of
    /// first appearance.
    fn infer_struct(self, name: &str, objects: &[&Value]) -> Result<Schema, MixedTypes> {
        let mut order: Vec<&str> = Vec::new();
        let mut members: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
        for (key, value) in objects
            .iter()
            .flat_map(|object| if let Value::Map(entries) = object { &entries[..] } else { &[] })
        {
            let key = key.as_str().unwrap_or_default();
            let values = members.entry(key).or_default();
            order.extend(values.is_empty().then_some(key));
            values.push(value);
        }
        let mut fields = Vec::new();
        for key in order {
            let path = if name.is_empty() { key.to_owned() } else { format!("{name}.{key}") };
            fields.extend(
                self.infer(&path, &members[key])?
                    .map(|schema| Field { name: Arc::from(key), schema }),
            );
        }
        Ok(SchemaBuilder::structure()
            .name_if(Some(name).filter(|name| !name.is_empty()))
            .optional()
            .fields(fields)
            .build())
    }
}

fn convert(value: Value, schema: &Schema) -> Value {
    match (value, schema.value_schema()) {
        (Value::Int64(number), _) if schema.schema_type() == SchemaType::Int32 => {
            Value::Int32(number as i32)
        }
        (Value::Int64(number), _) if schema.schema_type() == SchemaType::Float64 => {
            Value::Float64(number as f64)
        }
        (Value::Array(items), Some(item_schema)) => {
            Value::Array(items.into_iter().map(|item| convert(item, item_schema)).collect())
        }
        (Value::Map(entries), _) => {
            let mut converted = Struct::new(schema.clone());
            for (key, value) in entries {
                if let Some(index) = key.as_str().and_then(|name| schema.field_index(name)) {
                    converted.values_mut()[index] = convert(value, &schema.fields()[index].schema);
                }
            }
            converted.into()
        }
        (value, _) => value,
    }
}
