//! The `TimestampConverter` transform: converts between formatted strings, Unix time, and Connect's
//! Date, Time and Timestamp types.

use std::sync::Arc;

use super::fields::{Defaults, require_map, require_struct, struct_like};
use super::{Configurable, PartTransform};
use crate::java::SimpleDateFormat;
use crate::value::DAY_MS;
use crate::{
    ConfigDef, ConnectError, Field, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaBuilder, SchemaCache, SchemaType, Struct, Value, choices, settings,
};

const PURPOSE: &str = "converting timestamp formats";

pub(super) struct TimestampConverter {
    /// The field to convert; `None` for the entire value.
    field: Option<Arc<str>>,
    conversion: Conversion,
    defaults: Defaults,
    schemas: SchemaCache<Schema>,
}

choices! {
    enum Target {
        String = "string",
        Unix = "unix",
        Date = "Date",
        Time = "Time",
        Timestamp = "Timestamp",
    }
}

choices! {
    enum UnixPrecision {
        Nanoseconds = "nanoseconds",
        Microseconds = "microseconds",
        Milliseconds = "milliseconds",
        Seconds = "seconds",
    }
}

struct Conversion {
    target: Target,
    format: Option<SimpleDateFormat>,
    unix_unit_ns: i128,
}

settings! {
    struct TimestampConverterConfig {
        /// The field to convert; empty for the entire value.
        field: Option<Arc<str>> = string("field").default("").high();
        /// The type to which the timestamp is converted.
        target: Target = string("target.type").required().one_of_exactly(Target::NAMES);
        /// A SimpleDateFormat pattern in UTC, to read or write strings.
        format: Option<SimpleDateFormat> = string("format").default("");
        /// The unit of Unix timestamps, in both the input and the output of the transform.
        precision: UnixPrecision = string("unix.precision")
            .default("milliseconds")
            .low()
            .one_of_exactly(UnixPrecision::NAMES);
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for TimestampConverter {
    fn config_def() -> ConfigDef {
        TimestampConverterConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let TimestampConverterConfig { field, target, format, precision, defaults } =
            TimestampConverterConfig::declaration().parse(properties)?;
        let unix_unit_ns = match precision {
            UnixPrecision::Nanoseconds => 1,
            UnixPrecision::Microseconds => 1000,
            UnixPrecision::Milliseconds => 1_000_000,
            UnixPrecision::Seconds => 1_000_000_000,
        };
        if target == Target::String && format.is_none() {
            return Err(ConnectError::config(NO_FORMAT));
        }
        Ok(Self {
            field,
            conversion: Conversion { target, format, unix_unit_ns },
            defaults,
            schemas: SchemaCache::default(),
        })
    }
}

const NO_FORMAT: &str =
    "TimestampConverter requires format option to be specified when using string timestamps";

/// Converts a time from one unit to another; each unit is given in nanoseconds. Like Java's
/// `TimeUnit`, it truncates toward zero and saturates on overflow.
fn change_unit(time: i64, from_ns: i128, to_ns: i128) -> i64 {
    (i128::from(time) * from_ns / to_ns).clamp(i64::MIN.into(), i64::MAX.into()) as i64
}

impl Conversion {
    fn schema(&self, original: &Schema) -> Schema {
        let builder = match self.target {
            Target::String => SchemaBuilder::new(SchemaType::String),
            Target::Unix => SchemaBuilder::new(SchemaType::Int64),
            Target::Date => SchemaBuilder::date(),
            Target::Time => SchemaBuilder::time(),
            Target::Timestamp => SchemaBuilder::timestamp(),
        };
        builder.optional_if(original.is_optional()).build()
    }

    fn apply(&self, value: Value) -> Result<Value> {
        let format = || self.format.as_ref().ok_or_else(|| ConnectError::data(NO_FORMAT));

        let epoch_ms = match &value {
            Value::Null => return Ok(Value::Null),
            Value::Int64(time) => change_unit(*time, self.unix_unit_ns, 1_000_000),
            Value::String(text) => {
                let format = format()?;
                let mismatch = || {
                    format!(
                        "Could not parse timestamp: value ({text}) does not match pattern ({})",
                        format.pattern()
                    )
                };
                format.parse(text).ok_or_else(|| ConnectError::data(mismatch()))?
            }
            other => other.epoch_ms().ok_or_else(|| {
                ConnectError::data(format!(
                    "TimestampConverter does not support {} values as timestamps",
                    other.type_name()
                ))
            })?,
        };

        Ok(match self.target {
            Target::String => format()?.format(epoch_ms).into(),
            Target::Unix => change_unit(epoch_ms, 1_000_000, self.unix_unit_ns).into(),
            Target::Date => Value::Date(
                epoch_ms
                    .div_euclid(DAY_MS)
                    .try_into()
                    .map_err(|_| ConnectError::data("The date is out of range"))?,
            ),
            Target::Time => Value::Time(epoch_ms.rem_euclid(DAY_MS) as i32),
            Target::Timestamp => Value::Timestamp(epoch_ms),
        })
    }
}

impl PartTransform for TimestampConverter {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        let conversion = &self.conversion;
        let derive = |original: &Schema| {
            let Some(name) = &self.field else { return conversion.schema(original) };
            let fields = original.fields().iter().map(|field| Field {
                name: field.name.clone(),
                schema: if field.name == *name {
                    conversion.schema(&field.schema)
                } else {
                    field.schema.clone()
                },
            });
            struct_like(original).fields(fields).optional_if(original.is_optional()).build()
        };

        let original = data.value.as_struct().map(Struct::schema).or(data.schema.as_ref());
        let schema = original
            .map(|original| {
                self.schemas.get_or_try_insert(original, || Ok(derive(original))).cloned()
            })
            .transpose()?;

        let value = match (self.field.as_ref().filter(|_| !data.value.is_null()), &schema) {
            (None, _) => conversion.apply(data.value)?,
            (Some(name), None) => {
                let mut entries = require_map(data.value, PURPOSE)?;
                entries.update(name, |value| conversion.apply(value))?;
                entries.into()
            }
            (Some(name), Some(schema)) => {
                let mut values = self.defaults.values(require_struct(data.value, PURPOSE)?);
                if let Some(index) = schema.field_index(name) {
                    values[index] = conversion.apply(std::mem::take(&mut values[index]))?;
                }
                Struct::from_values(schema.clone(), values).into()
            }
        };
        Ok(SchemaAndValue { schema, value })
    }
}
