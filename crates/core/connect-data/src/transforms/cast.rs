//! `Cast`: changes the type of fields, or of the whole key or value.

use std::sync::Arc;

use super::fields::{Defaults, require_map, require_struct, struct_like};
use super::{Configurable, PartTransform};
use crate::java::{decimal_text, literal_text, parse_float, truncate_decimal};
use crate::{
    ConfigDef, ConnectError, Field, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaBuilder, SchemaCache, SchemaType, Struct, Value, parsed_by, settings,
};

const PURPOSE: &str = "cast types";

pub(super) struct Cast {
    spec: Spec,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

enum Spec {
    Whole(SchemaType),
    Fields(Vec<(Arc<str>, SchemaType)>),
}

impl Spec {
    fn parse(text: &str) -> Result<Self> {
        let target = |name: &str| {
            let mut types =
                SchemaType::PRIMITIVES.into_iter().filter(|target| *target != SchemaType::Bytes);
            types.find(|target| target.name().eq_ignore_ascii_case(name.trim())).ok_or_else(|| {
                ConnectError::config(format!(
                    "Cannot cast to \"{}\"; the types are int8, int16, int32, int64, float32, \
                     float64, boolean and string",
                    name.trim()
                ))
            })
        };
        if !text.contains([':', ',']) {
            return target(text).map(Self::Whole);
        }
        let casts = text.split(',').map(|cast| {
            let (field, name) = cast.split_once(':').ok_or_else(|| {
                ConnectError::config("A cast of the entire value must be the only cast")
            })?;
            Ok((field.trim().into(), target(name)?))
        });
        casts.collect::<Result<_>>().map(Self::Fields)
    }

    fn target(&self, field: &str) -> Option<SchemaType> {
        let Self::Fields(casts) = self else { return None };
        casts.iter().rfind(|(name, _)| &**name == field).map(|(_, target)| *target)
    }

    fn schema(&self, original: &Schema) -> Result<Schema> {
        let finish = |builder: SchemaBuilder, original: &Schema, target| {
            let default = cast(original.default_value().cloned().unwrap_or_default(), target)?;
            Ok(builder.optional_if(original.is_optional()).default_value(default).build())
        };
        if let Self::Whole(target) = *self {
            // Drop the schema name and parameters of a logical type, because they would not
            // describe the value after the cast.
            let builder = SchemaBuilder::new(target);
            return finish(
                if original.logical().is_some() { builder } else { builder.basics_of(original) },
                original,
                target,
            );
        }
        let fields = original.fields().iter().map(|field| match self.target(&field.name) {
            Some(target) => Ok(Field {
                name: field.name.clone(),
                schema: finish(SchemaBuilder::new(target), &field.schema, target)?,
            }),
            None => Ok(field.clone()),
        });
        Ok(struct_like(original)
            .fields(fields.collect::<Result<Vec<_>>>()?)
            .optional_if(original.is_optional())
            .build())
    }
}

parsed_by!(Spec, Spec::parse);

settings! {
    struct CastConfig {
        /// Fields and their new types, such as id:int64,price:float64, or one type for the entire
        /// value.
        spec: Spec = list("spec").required();
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for Cast {
    fn config_def() -> ConfigDef {
        CastConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let CastConfig { spec, defaults } = CastConfig::declaration().parse(properties)?;
        Ok(Self { spec, defaults, schemas: SchemaCache::default() })
    }
}

impl PartTransform for Cast {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        if data.value.is_null() {
            return Ok(data);
        }

        let mut schema_of = |original: &Schema| {
            self.schemas.get_or_try_insert(original, || self.spec.schema(original)).cloned()
        };
        let in_field =
            |name: &str, error: ConnectError| error.context(format_args!("Field \"{name}\""));

        match (&self.spec, data.schema) {
            (Spec::Whole(target), schema) => Ok(SchemaAndValue {
                schema: schema.as_ref().map(schema_of).transpose()?,
                value: cast(data.value, *target)?,
            }),
            (Spec::Fields(casts), None) => {
                let mut entries = require_map(data.value, PURPOSE)?;
                for (name, target) in casts {
                    entries
                        .update(name, |value| cast(value, *target))
                        .map_err(|error| in_field(name, error))?;
                }
                Ok(SchemaAndValue::schemaless(entries))
            }
            (Spec::Fields(_), Some(_)) => {
                let value = require_struct(data.value, PURPOSE)?;
                let schema = schema_of(value.schema())?;
                let values = self.defaults.values(value).into_iter().zip(schema.fields()).map(
                    |(value, field)| match self.spec.target(&field.name) {
                        Some(target) => {
                            cast(value, target).map_err(|error| in_field(&field.name, error))
                        }
                        None => Ok(value),
                    },
                );
                let values = values.collect::<Result<_>>()?;
                Ok(Struct::from_values(schema, values).into())
            }
        }
    }
}

fn cast(value: Value, target: SchemaType) -> Result<Value> {
    let unsupported = || {
        ConnectError::data(format!(
            "Cast transformation does not support casting from {} to {target}",
            value.type_name()
        ))
    };

    // Compute the value's Java `int`, `long` and floating-point conversions separately, because
    // Java narrows a float through `int`, not through `long`.
    let (int, long, wide) = match &value {
        Value::Null => return Ok(Value::Null),
        Value::Array(_) | Value::Map(_) | Value::Struct(_) => return Err(unsupported()),
        _ if target == SchemaType::String => return Ok(literal_text(&value).into()),
        Value::String(text) => return parse(text, target),
        Value::Bytes(_) => return Err(unsupported()),
        Value::Float32(number) => (*number as i32, *number as i64, Some(f64::from(*number))),
        Value::Float64(number) => (*number as i32, *number as i64, Some(*number)),
        Value::Decimal(decimal) => (
            truncate_decimal(decimal) as i32,
            truncate_decimal(decimal),
            decimal_text(decimal).parse().ok(),
        ),
        Value::Boolean(value) => ((*value).into(), (*value).into(), None),
        Value::Date(number) | Value::Time(number) => (*number, (*number).into(), None),
        other => {
            let long = other.as_i64().or(other.epoch_ms()).unwrap_or_default();
            (long as i32, long, None)
        }
    };

    Ok(match target {
        SchemaType::Int8 => Value::Int8(int as i8),
        SchemaType::Int16 => Value::Int16(int as i16),
        SchemaType::Int32 => Value::Int32(int),
        SchemaType::Int64 => Value::Int64(long),
        SchemaType::Float32 => Value::Float32(wide.map_or(long as f32, |wide| wide as f32)),
        SchemaType::Float64 => Value::Float64(wide.unwrap_or(long as f64)),
        _ => Value::Boolean(long != 0),
    })
}

fn parse(text: &str, target: SchemaType) -> Result<Value> {
    let value = match target {
        SchemaType::Int8 => text.parse().ok().map(Value::Int8),
        SchemaType::Int16 => text.parse().ok().map(Value::Int16),
        SchemaType::Int32 => text.parse().ok().map(Value::Int32),
        SchemaType::Int64 => text.parse().ok().map(Value::Int64),
        SchemaType::Float32 => parse_float(text).map(Value::Float32),
        SchemaType::Float64 => parse_float(text).map(Value::Float64),
        _ => Some(Value::Boolean(text.eq_ignore_ascii_case("true"))),
    };
    value.ok_or_else(|| {
        ConnectError::data(format!("The string is not a number in the range of {target}"))
    })
}
