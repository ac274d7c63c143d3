//! Reads JSON into values in one pass, guided by the schema if there is one.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::{
    self, Deserialize, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Unexpected,
    Visitor,
};
use serde_json::value::RawValue;

use super::Options;
use crate::java::{parse_decimal, parse_float};
use crate::value::DAY_MS;
use crate::{ConnectError, Logical, Result, Schema, SchemaType, Struct, Value, decimal_from_bytes};

/// Parses JSON into a Connect value. Without a schema, an object becomes a map, an integer an
/// `Int64`, and any other number a `Float64`. With a schema, unknown members are ignored, and a
/// value of the wrong type is an error.
pub fn read(text: &str, schema: Option<&Schema>, options: Options) -> Result<Value> {
    let mut parser = serde_json::Deserializer::from_str(text);
    let value = Reader { schema, options }.deserialize(&mut parser);
    value.and_then(|value| parser.end().map(|()| value)).map_err(invalid)
}

fn invalid(error: serde_json::Error) -> ConnectError {
    let problem = if error.is_data() { "The JSON does not fit its schema" } else { "Invalid JSON" };
    ConnectError::data(format!("{problem}: {error}")).with_source(error)
}

/// The members of an object in their order, with their values still as text.
pub struct Members<'a>(Vec<(String, &'a RawValue)>);

impl<'a> Members<'a> {
    /// Splits a JSON object into its members. `None` if the text is JSON but not an object.
    pub fn parse(text: &'a str) -> Result<Option<Self>> {
        if text.trim_start().starts_with('{') {
            return serde_json::from_str(text).map(Some).map_err(invalid);
        }
        serde_json::from_str::<IgnoredAny>(text).map(|_| None).map_err(invalid)
    }

    pub fn get(&self, name: &str) -> Option<&'a str> {
        self.0.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.get())
    }

    /// Deserializes the JSON object's member `name` as `T`; `None` if it is missing or has another
    /// type.
    pub fn typed<T: Deserialize<'a>>(&self, name: &str) -> Option<T> {
        serde_json::from_str(self.get(name)?).ok()
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&str, &'a str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.get()))
    }
}

impl<'de> Deserialize<'de> for Members<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Members(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members<'de> {
    type Value = Self;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Self, A::Error> {
        while let Some(member) = members.next_entry()? {
            self.0.push(member);
        }
        Ok(self)
    }
}

struct Reader<'a> {
    schema: Option<&'a Schema>,
    options: Options,
}

impl<'a> Reader<'a> {
    fn with(&self, schema: Option<&'a Schema>) -> Self {
        Self { schema, options: self.options }
    }

    /// The schema's type, or `default` if there is no schema.
    fn schema_type(&self, default: SchemaType) -> SchemaType {
        self.schema.map_or(default, Schema::schema_type)
    }

    fn null<E: de::Error>(&self, name: &str) -> Result<Value, E> {
        let Some(schema) = self.schema else { return Ok(Value::Null) };
        match self.options.defaults.replacement(schema) {
            Some(default) => Ok(default.clone()),
            _ if schema.is_optional() => Ok(Value::Null),
            _ => Err(E::custom(format_args!(
                "Invalid null value for required {} field {name}",
                schema.schema_type()
            ))),
        }
    }

    /// A type mismatch error. It omits the value, because the message goes to logs and statuses.
    fn unexpected<E: de::Error>(&self, found: &str) -> E {
        E::invalid_type(Unexpected::Other(found), self)
    }

    /// Parses a decimal or a 32-bit float directly from its JSON text, because going through an
    /// `f64` would round it.
    fn exact_number<E: de::Error>(self, text: &str) -> Result<Value, E> {
        if text == "null" {
            return self.null("");
        }
        let quoted = || serde_json::from_str::<String>(text).ok();
        let value = match self.schema.and_then(Schema::logical) {
            Some(Logical::Decimal { scale }) if text.starts_with('"') => {
                let bytes = quoted()
                    .and_then(|text| STANDARD.decode(text).ok())
                    .filter(|bytes| !bytes.is_empty());
                bytes.map(|bytes| decimal_from_bytes(&bytes, scale).into())
            }
            Some(Logical::Decimal { scale }) => parse_decimal(text).map(|decimal| {
                let scaled = decimal.with_scale(scale.into());
                Value::from(if scaled == decimal { scaled } else { decimal })
            }),
            _ if text.starts_with('"') => {
                quoted().and_then(|text| parse_float(&text)).map(Value::Float32)
            }
            _ => text.parse().ok().map(Value::Float32),
        };
        value.ok_or_else(|| self.unexpected("a value that is not such a number"))
    }

    fn structure<'de, A: MapAccess<'de>>(
        self,
        schema: &'a Schema,
        mut members: A,
    ) -> Result<Value, A::Error> {
        let of_absent = self.options.defaults.or_always();
        let absent = schema.fields().iter().map(|it| of_absent.replacement(&it.schema).cloned());
        let mut value =
            Struct::from_values(schema.clone(), absent.map(Option::unwrap_or_default).collect());

        let mut expected = 0;
        while let Some(index) = members.next_key_seed(FieldIndex { schema, expected })? {
            let Some(index) = index else {
                members.next_value::<IgnoredAny>()?;
                continue;
            };
            let reader = self.with(Some(&schema.fields()[index].schema));
            value.values_mut()[index] = members.next_value_seed(reader)?;
            expected = index + 1;
        }
        for (field, value) in
            schema.fields().iter().zip(value.values_mut()).filter(|(_, value)| value.is_null())
        {
            *value = self.with(Some(&field.schema)).null(&field.name)?;
        }
        Ok(value.into())
    }
}

impl<'de> DeserializeSeed<'de> for Reader<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        let is_exact = self.schema.is_some_and(|schema| {
            schema.schema_type() == SchemaType::Float32
                || matches!(schema.logical(), Some(Logical::Decimal { .. }))
        });
        if is_exact {
            return self.exact_number(<&RawValue>::deserialize(deserializer)?.get());
        }
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Reader<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.schema.map_or(Ok(()), |schema| write!(formatter, "{schema}"))
    }

    fn visit_unit<E: de::Error>(self) -> Result<Value, E> {
        self.null("")
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<Value, E> {
        match self.schema_type(SchemaType::Boolean) {
            SchemaType::Boolean => Ok(value.into()),
            _ => Err(self.unexpected("a boolean")),
        }
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<Value, E> {
        let value =
            match (self.schema.and_then(Schema::logical), self.schema_type(SchemaType::Int64)) {
                (Some(Logical::Date), _) => number.try_into().ok().map(Value::Date),
                (Some(Logical::Time), _) => {
                    (0..=DAY_MS).contains(&number).then_some(Value::Time(number as i32))
                }
                (Some(Logical::Timestamp), _) => Some(Value::Timestamp(number)),
                (_, SchemaType::Int8) => number.try_into().ok().map(Value::Int8),
                (_, SchemaType::Int16) => number.try_into().ok().map(Value::Int16),
                (_, SchemaType::Int32) => number.try_into().ok().map(Value::Int32),
                (_, SchemaType::Int64) => Some(Value::Int64(number)),
                (_, SchemaType::Float64) => Some(Value::Float64(number as f64)),
                _ => return Err(self.unexpected("a number")),
            };
        value.ok_or_else(|| self.unexpected("a number out of range"))
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<Value, E> {
        match i64::try_from(number) {
            Ok(number) => self.visit_i64(number),
            Err(_) => self.visit_f64(number as f64),
        }
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<Value, E> {
        const MAX_EXACT_INTEGER: f64 = (1_u64 << f64::MANTISSA_DIGITS) as f64;
        match self.schema_type(SchemaType::Float64) {
            SchemaType::Float64 => Ok(number.into()),
            _ if number.fract() == 0.0 && number.abs() <= MAX_EXACT_INTEGER => {
                self.visit_i64(number as i64)
            }
            _ => Err(self.unexpected("a fraction or a number out of range")),
        }
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Value, E> {
        match self.schema_type(SchemaType::String) {
            SchemaType::String => Ok(text.into()),
            SchemaType::Bytes => STANDARD
                .decode(text)
                .map(Value::Bytes)
                .map_err(|_| self.unexpected("invalid base64")),
            SchemaType::Float64 => {
                parse_float(text).map(Value::Float64).ok_or_else(|| self.unexpected("a string"))
            }
            _ => Err(self.unexpected("a string")),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let keys = self.schema.and_then(Schema::key_schema);
        let values = self.schema.and_then(Schema::value_schema);
        match self.schema_type(SchemaType::Array) {
            SchemaType::Array => {
                std::iter::from_fn(|| items.next_element_seed(self.with(values)).transpose())
                    .collect::<Result<_, _>>()
                    .map(Value::Array)
            }
            SchemaType::Map if keys.is_none_or(|keys| keys.schema_type() != SchemaType::String) => {
                let pairs = std::iter::from_fn(|| {
                    items.next_element_seed(Pair(self.with(keys), self.with(values))).transpose()
                });
                pairs.collect::<Result<_, _>>().map(Value::map)
            }
            _ => Err(self.unexpected("an array")),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
        let keys = self.schema.and_then(Schema::key_schema);
        let values = self.schema.and_then(Schema::value_schema);
        match (self.schema, self.schema_type(SchemaType::Map)) {
            (Some(schema), SchemaType::Struct) => self.structure(schema, members),
            (_, SchemaType::Map)
                if keys.is_none_or(|it| it.schema_type() == SchemaType::String) =>
            {
                let entries = std::iter::from_fn(|| {
                    members.next_entry_seed(self.with(keys), self.with(values)).transpose()
                });
                entries.collect::<Result<_, _>>().map(Value::map)
            }
            _ => Err(self.unexpected("an object")),
        }
    }
}

/// Finds the index of the schema field for a JSON member name, without copying the name. It tries
/// the next field first, because members are usually in schema order.
struct FieldIndex<'a> {
    schema: &'a Schema,
    expected: usize,
}

impl<'de> DeserializeSeed<'de> for FieldIndex<'_> {
    type Value = Option<usize>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for FieldIndex<'_> {
    type Value = Option<usize>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a field name")
    }

    fn visit_str<E>(self, name: &str) -> Result<Self::Value, E> {
        let is_expected =
            self.schema.fields().get(self.expected).is_some_and(|field| &*field.name == name);
        Ok(if is_expected { Some(self.expected) } else { self.schema.field_index(name) })
    }
}

/// Deserializes one entry of a map with non-string keys, which JSON represents as a `[key, value]`
/// pair.
struct Pair<'a>(Reader<'a>, Reader<'a>);

const PAIR: &str = "an array of a key and a value";

impl<'de> DeserializeSeed<'de> for Pair<'_> {
    type Value = (Value, Value);

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de> Visitor<'de> for Pair<'_> {
    type Value = (Value, Value);

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(PAIR)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self::Value, A::Error> {
        let key =
            items.next_element_seed(self.0)?.ok_or_else(|| de::Error::invalid_length(0, &PAIR))?;
        Ok((
            key,
            items.next_element_seed(self.1)?.ok_or_else(|| de::Error::invalid_length(1, &PAIR))?,
        ))
    }
}
