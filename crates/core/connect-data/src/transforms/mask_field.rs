//! `MaskField`: replaces fields by the empty value of their type, or by a given one.

use std::sync::Arc;

use bigdecimal::BigDecimal;

use super::fields::{Defaults, require_map, require_struct};
use super::{Configurable, PartTransform};
use crate::java::{parse_decimal, truncate_decimal};
use crate::{
    ConfigDef, ConnectError, Properties, Record, Result, SchemaAndValue, Struct, Value, settings,
};

const PURPOSE: &str = "mask fields";

pub(super) struct MaskField {
    fields: Vec<Arc<str>>,
    replacement: Option<Arc<str>>,
    defaults: Defaults,
}

settings! {
    struct MaskFieldConfig {
        /// The fields to mask.
        fields: Vec<Arc<str>> = list("fields").required().non_empty();
        /// The value that replaces each masked field. If it is set, the masked fields must be
        /// numbers or strings.
        replacement: Option<Arc<str>> = string("replacement").non_empty().low();
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for MaskField {
    fn config_def() -> ConfigDef {
        MaskFieldConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let MaskFieldConfig { fields, replacement, defaults } =
            MaskFieldConfig::declaration().parse(properties)?;
        Ok(Self { fields, replacement, defaults })
    }
}

impl MaskField {
    fn mask(&self, value: Value) -> Result<Value> {
        let digits = self.replacement.as_deref().unwrap_or("0");
        let number = || {
            parse_decimal(digits).ok_or_else(|| {
                ConnectError::data(format!("The replacement {digits} is not a number"))
            })
        };
        let integer = || number().map(|number| truncate_decimal(&number));
        let rescale = |number: BigDecimal, scale| {
            Some(number.with_scale(scale)).filter(|scaled| *scaled == number).unwrap_or(number)
        };

        Ok(match (&value, &self.replacement) {
            (Value::Null, _) => Value::Null,
            (Value::String(_), replacement) => replacement.clone().unwrap_or_default().into(),
            (Value::Int8(_), _) => Value::Int8(integer()? as i8),
            (Value::Int16(_), _) => Value::Int16(integer()? as i16),
            (Value::Int32(_), _) => Value::Int32(integer()? as i32),
            (Value::Int64(_), _) => Value::Int64(integer()?),
            (Value::Float32(_), _) => {
                number().map(|_| Value::Float32(digits.parse().unwrap_or_default()))?
            }
            (Value::Float64(_), _) => {
                number().map(|_| Value::Float64(digits.parse().unwrap_or_default()))?
            }
            // Give the replacement the original decimal's scale, because converters reject a
            // decimal whose scale differs from its schema's.
            (Value::Decimal(decimal), _) => {
                rescale(number()?, decimal.fractional_digit_count()).into()
            }
            (Value::Boolean(_), None) => Value::Boolean(false),
            (Value::Date(_), None) => Value::Date(0),
            (Value::Time(_), None) => Value::Time(0),
            (Value::Timestamp(_), None) => Value::Timestamp(0),
            (Value::Array(_), None) => Value::Array(Vec::new()),
            (Value::Map(_), None) => Value::Map(Vec::new()),
            (_, replacement) => {
                let how = if replacement.is_some() { " with a replacement" } else { "" };
                return Err(ConnectError::data(format!(
                    "Cannot mask a value of type {}{how}",
                    value.type_name()
                )));
            }
        })
    }
}

impl PartTransform for MaskField {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        if data.value.is_null() {
            return Ok(data);
        }
        if data.schema.is_none() {
            let mut entries = require_map(data.value, PURPOSE)?;
            self.fields
                .iter()
                .try_for_each(|field| entries.update(field, |value| self.mask(value)))?;
            return Ok(SchemaAndValue::schemaless(entries));
        }
        let value = require_struct(data.value, PURPOSE)?;
        let schema = value.schema().clone();
        let mut values = self.defaults.values(value);
        for index in self.fields.iter().filter_map(|field| schema.field_index(field)) {
            values[index] = self.mask(std::mem::take(&mut values[index]))?;
        }
        Ok(Struct::from_values(schema, values).into())
    }
}
