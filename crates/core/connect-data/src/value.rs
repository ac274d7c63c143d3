//! Values, and their validation against a schema.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use bigdecimal::num_bigint::BigInt;
use bigdecimal::{BigDecimal, ToPrimitive as _};

use crate::template::FilledTemplate;
use crate::{ConnectError, Encoding, Field, Logical, Result, Schema, SchemaType};

pub(crate) const DAY_MS: i64 = 86_400_000;

#[derive(Debug, Clone, Default, PartialEq)]
pub enum Value {
    #[default]
    Null,
    Boolean(bool),
    Int8(i8),
    Int16(i16),
    Int32(i32),
    Int64(i64),
    Float32(f32),
    Float64(f64),
    /// A string. It is shared, so that text which many records repeat is not copied.
    String(Arc<str>),
    Bytes(Vec<u8>),
    /// A decimal. If it has a schema, their scales must be equal.
    Decimal(Box<BigDecimal>),
    /// Days since 1970-01-01.
    Date(i32),
    /// Milliseconds since midnight.
    Time(i32),
    /// Milliseconds since 1970-01-01T00:00:00Z.
    Timestamp(i64),
    Array(Vec<Value>),
    /// Entries in insertion order, with distinct keys. An object without a schema is a map with
    /// string keys.
    Map(Vec<(Value, Value)>),
    Struct(Struct),
}

macro_rules! value_from {
    ($($source:ty => $variant:ident),* $(,)?) => {$(
        impl From<$source> for Value {
            fn from(value: $source) -> Self {
                Self::$variant(value.into())
            }
        }
    )*};
}

value_from! {
    bool => Boolean, i8 => Int8, i16 => Int16, i32 => Int32, i64 => Int64, f32 => Float32, f64 => Float64,
    &str => String, String => String, Arc<str> => String, Vec<u8> => Bytes, &[u8] => Bytes,
    BigDecimal => Decimal, Vec<Value> => Array, Struct => Struct,
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

impl Value {
    /// Creates a map value from `entries`. A repeated key keeps its first position and gets its
    /// last value.
    pub fn map(entries: Vec<(Value, Value)>) -> Self {
        const MAX_COMPARED_IN_PAIRS: usize = 32;
        let is_new = |(index, (key, _)): (usize, &(Value, Value))| {
            entries[..index].iter().all(|(other, _)| other != key)
        };
        if entries.len() <= MAX_COMPARED_IN_PAIRS && entries.iter().enumerate().all(is_new) {
            return Self::Map(entries);
        }
        let mut positions = BTreeMap::new();
        let mut distinct: Vec<(Value, Value)> = Vec::with_capacity(entries.len());
        for (key, value) in entries {
            let text = if let Self::String(text) = &key {
                text.clone()
            } else {
                format!("{key:?}").into()
            };
            let position = *positions.entry((key.schema_type(), text)).or_insert(distinct.len());
            match distinct.get_mut(position) {
                Some((_, old)) => *old = value,
                None => distinct.push((key, value)),
            }
        }
        Self::Map(distinct)
    }

    #[inline]
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    pub fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    pub fn as_bool(&self) -> Option<bool> {
        if let Self::Boolean(value) = self { Some(*value) } else { None }
    }

    /// Returns the value as an `i64` if it is an integer of any width.
    pub fn as_i64(&self) -> Option<i64> {
        match *self {
            Self::Int8(value) => Some(value.into()),
            Self::Int16(value) => Some(value.into()),
            Self::Int32(value) => Some(value.into()),
            Self::Int64(value) => Some(value),
            _ => None,
        }
    }

    pub fn as_struct(&self) -> Option<&Struct> {
        if let Self::Struct(value) = self { Some(value) } else { None }
    }

    /// A date, time or timestamp as milliseconds since the epoch.
    pub fn epoch_ms(&self) -> Option<i64> {
        match *self {
            Self::Date(days) => Some(i64::from(days) * DAY_MS),
            Self::Time(ms) => Some(ms.into()),
            Self::Timestamp(ms) => Some(ms),
            _ => None,
        }
    }

    /// Looks up `name` in a struct or in a map with string keys. A struct field's default value is
    /// not applied.
    pub fn get(&self, name: &str) -> Option<&Value> {
        match self {
            Self::Struct(value) => value.get(name),
            Self::Map(entries) => {
                entries.iter().find(|(key, _)| key.as_str() == Some(name)).map(|(_, value)| value)
            }
            _ => None,
        }
    }

    /// The type of the schemas that can describe this value; none for null.
    #[inline]
    pub fn schema_type(&self) -> Option<SchemaType> {
        Some(match self {
            Self::Null => return None,
            Self::Boolean(_) => SchemaType::Boolean,
            Self::Int8(_) => SchemaType::Int8,
            Self::Int16(_) => SchemaType::Int16,
            Self::Int32(_) | Self::Date(_) | Self::Time(_) => SchemaType::Int32,
            Self::Int64(_) | Self::Timestamp(_) => SchemaType::Int64,
            Self::Float32(_) => SchemaType::Float32,
            Self::Float64(_) => SchemaType::Float64,
            Self::String(_) => SchemaType::String,
            Self::Bytes(_) | Self::Decimal(_) => SchemaType::Bytes,
            Self::Array(_) => SchemaType::Array,
            Self::Map(_) => SchemaType::Map,
            Self::Struct(_) => SchemaType::Struct,
        })
    }

    /// The kind of value, for messages.
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::Decimal(_) => "Decimal",
            Self::Date(_) => "Date",
            Self::Time(_) => "Time",
            Self::Timestamp(_) => "Timestamp",
            other => other.schema_type().map_or("null", SchemaType::name),
        }
    }

    /// Whether the value's top-level type matches `schema`. Nested items and fields are not
    /// checked.
    #[inline]
    pub fn has_type_of(&self, schema: &Schema) -> bool {
        match (self, schema.logical()) {
            (Self::Decimal(_), Some(Logical::Decimal { .. }))
            | (Self::Date(_), Some(Logical::Date))
            | (Self::Time(_), Some(Logical::Time))
            | (Self::Timestamp(_), Some(Logical::Timestamp)) => true,
            (Self::Decimal(_) | Self::Date(_) | Self::Time(_) | Self::Timestamp(_), _)
            | (_, Some(_)) => false,
            _ => self.schema_type() == Some(schema.schema_type()),
        }
    }

    /// Checks the value and all that it contains against `schema`.
    pub fn validate(&self, schema: &Schema) -> Result<()> {
        if self.is_null() {
            return if schema.is_optional() { Ok(()) } else { Err(null_for_required(schema)) };
        }
        if !self.has_type_of(schema) {
            return Err(self.mismatch(schema));
        }
        let check = |value: &Value, schema: Option<&Schema>| {
            schema.map_or(Ok(()), |schema| value.validate(schema))
        };
        match self {
            Self::Array(items) => {
                items.iter().try_for_each(|item| check(item, schema.value_schema()))
            }
            Self::Map(entries) => entries.iter().try_for_each(|(key, value)| {
                check(key, schema.key_schema()).and_then(|()| check(value, schema.value_schema()))
            }),
            Self::Struct(value) if !value.has_fields_of(schema) => {
                Err(ConnectError::data("Struct schemas do not match."))
            }
            Self::Struct(value) => value.iter().try_for_each(|(field, value)| {
                let checked = value.or_default(&field.schema).validate(&field.schema);
                checked.map_err(|error| error.context(format_args!("Field \"{}\"", field.name)))
            }),
            _ => Ok(()),
        }
    }

    /// Returns this value, or the schema's default if this value is null and the schema has one.
    #[inline]
    pub fn or_default<'a>(&'a self, schema: &'a Schema) -> &'a Value {
        if self.is_null() { schema.default_value().unwrap_or(self) } else { self }
    }

    /// The error for a value that `schema` does not describe.
    pub fn mismatch(&self, schema: &Schema) -> ConnectError {
        ConnectError::data(format!("Invalid value of type {} for {schema}", self.type_name()))
    }
}

fn null_for_required(schema: &Schema) -> ConnectError {
    ConnectError::data(format!(
        "Invalid value: null used for required field, schema type: {}",
        schema.schema_type()
    ))
}

/// A value for each field of a schema, in the schema's order. Types are checked by converters, not
/// when a struct is built.
#[derive(Clone)]
pub struct Struct {
    schema: Schema,
    values: Values,
}

#[derive(Clone)]
enum Values {
    Owned(Vec<Value>),
    Template(Arc<FilledTemplate>),
}

impl Struct {
    /// A struct whose fields are all null.
    pub fn new(schema: Schema) -> Self {
        let values = vec![Value::Null; schema.fields().len()];
        Self { schema, values: Values::Owned(values) }
    }

    /// Builds a struct from one value per field, in schema order. This is faster than setting
    /// fields by name.
    ///
    /// # Panics
    /// If the number of values is not the number of fields.
    pub fn from_values(schema: Schema, values: Vec<Value>) -> Self {
        assert_eq!(values.len(), schema.fields().len(), "a value for each field of {schema}");
        Self { schema, values: Values::Owned(values) }
    }

    pub(crate) fn from_template(schema: Schema, filled: FilledTemplate) -> Self {
        Self { schema, values: Values::Template(Arc::new(filled)) }
    }

    #[inline]
    pub fn schema(&self) -> &Schema {
        &self.schema
    }

    /// Whether `schema` has the same fields as this struct's schema. The schemas need not be equal,
    /// because a struct that is the default value of `schema` cannot itself refer to `schema`.
    #[inline]
    pub fn has_fields_of(&self, schema: &Schema) -> bool {
        self.schema.is_same(schema) || self.schema.fields() == schema.fields()
    }

    #[inline]
    pub fn values(&self) -> &[Value] {
        match &self.values {
            Values::Owned(values) => values,
            Values::Template(filled) => filled.values(),
        }
    }

    pub fn values_mut(&mut self) -> &mut [Value] {
        if let Values::Template(filled) = &self.values {
            self.values = Values::Owned(filled.to_values());
        }
        let Values::Owned(values) = &mut self.values else { unreachable!("they were just copied") };
        values
    }

    pub fn into_values(self) -> Vec<Value> {
        match self.values {
            Values::Owned(values) => values,
            Values::Template(filled) => filled.to_values(),
        }
    }

    fn value(&self, index: usize) -> &Value {
        match &self.values {
            Values::Owned(values) => &values[index],
            Values::Template(filled) => filled.value(index),
        }
    }

    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = (&Field, &Value)> {
        self.schema.fields().iter().zip(self.values())
    }

    /// Appends each field with `write_field`, which gets its index, definition and value. The bytes
    /// of a [template's](crate::StructTemplate) constant fields are reused, so they must depend
    /// only on those arguments and on `encoding`.
    #[inline]
    pub fn write_fields(
        &self,
        out: &mut Vec<u8>,
        encoding: Encoding,
        write_field: impl Fn(&mut Vec<u8>, usize, &Field, &Value) -> Result<()>,
    ) -> Result<()> {
        if let Values::Template(filled) = &self.values
            && filled.try_write(out, encoding, &write_field)?
        {
            return Ok(());
        }

        let values = self.values();
        for (index, field) in self.schema.fields().iter().enumerate() {
            write_field(out, index, field, &values[index])?;
        }
        Ok(())
    }

    /// Returns the value of a struct's field, or `None` if there is no such field. A null value is
    /// not replaced by the field's default.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.schema.field_index(name).map(|index| self.value(index))
    }

    pub fn put(&mut self, name: &str, value: impl Into<Value>) -> Result<()> {
        let index = self.schema.field_index(name);
        let index =
            index.ok_or_else(|| ConnectError::data(format!("{name} is not a valid field name")))?;
        self.values_mut()[index] = value.into();
        Ok(())
    }
}

impl PartialEq for Struct {
    fn eq(&self, other: &Self) -> bool {
        self.schema == other.schema && self.values() == other.values()
    }
}

impl fmt::Debug for Struct {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Struct")
            .field("schema", &self.schema)
            .field("values", &self.values())
            .finish()
    }
}

/// A decimal's unscaled value in big-endian two's complement, as Kafka and Avro store it.
pub fn decimal_to_bytes(decimal: &BigDecimal) -> Vec<u8> {
    let (unscaled, _) = decimal.as_bigint_and_scale();
    let Some(small) = unscaled.to_i64() else { return unscaled.to_signed_bytes_be() };

    // Leave out the leading bytes that only repeat the sign bit.
    let sign_bits = if small < 0 { small.leading_ones() } else { small.leading_zeros() };
    small.to_be_bytes()[(sign_bits as usize - 1) / 8..].to_vec()
}

pub fn decimal_from_bytes(bytes: &[u8], scale: i32) -> BigDecimal {
    BigDecimal::new(BigInt::from_signed_bytes_be(bytes), scale.into())
}
