//! `output.format.key` and `output.format.value`: a document as JSON text, BSON bytes or a struct.

use std::collections::VecDeque;

use headwater_connect_data::java::parse_decimal;
use headwater_connect_data::{
    BigDecimal, ConfigProblem, ConnectError, Logical, Named, Result, Schema, SchemaAndValue,
    SchemaType, Struct, Value,
};
use mongodb::bson::{Decimal128, RawBsonRef, RawDocument};

use super::avro;
use super::definition::{JsonFormatter, OutputFormat, SourceConfig};
use super::inference::Shape;
use crate::connection::invalid_bson;
use crate::extended_json::{Mode, Style};

/// The number of inferred schemas that are kept for reuse, because converters cache by schema
/// identity.
const MAX_RECENT_SCHEMAS: usize = 32;

enum Kind {
    Json,
    Bson,
    Schema(Schema),
    Inferred(VecDeque<(Shape, Schema)>),
}

impl Kind {
    fn new(
        format: OutputFormat,
        schema: &Named<Option<String>>,
        default: &str,
    ) -> Result<Self, ConfigProblem> {
        match format {
            OutputFormat::Json => Ok(Self::Json),
            OutputFormat::Bson => Ok(Self::Bson),
            OutputFormat::Schema => avro::parse(schema.as_deref().unwrap_or(default))
                .map(Self::Schema)
                .map_err(|why| schema.invalid(why)),
        }
    }
}

pub struct Output {
    kind: Kind,
    style: Style,
}

impl Output {
    pub fn for_keys(config: &SourceConfig) -> Result<Self, ConfigProblem> {
        Ok(Self::new(Kind::new(config.key_format, &config.key_schema, avro::DEFAULT_KEY)?, config))
    }

    pub fn for_values(config: &SourceConfig) -> Result<Self, ConfigProblem> {
        let kind = match config.value_format {
            OutputFormat::Schema if config.infers_value_schema => Kind::Inferred(VecDeque::new()),
            format => Kind::new(format, &config.value_schema, avro::DEFAULT_VALUE)?,
        };
        Ok(Self::new(kind, config))
    }

    fn new(kind: Kind, config: &SourceConfig) -> Self {
        let mode = match config.json_formatter {
            JsonFormatter::Default => Mode::Strict,
            JsonFormatter::Extended => Mode::Canonical,
            JsonFormatter::Simplified => Mode::Simplified,
        };
        Self { kind, style: Style::spaced(mode) }
    }

    pub fn has_schema(&self) -> bool {
        matches!(self.kind, Kind::Schema(_))
    }

    pub fn convert(&mut self, document: &RawDocument) -> Result<SchemaAndValue> {
        let schema = match &mut self.kind {
            Kind::Json => return self.style.document(document).map(SchemaAndValue::string),
            Kind::Bson => {
                return Ok(SchemaAndValue::new(
                    Schema::required(SchemaType::Bytes),
                    document.as_bytes(),
                ));
            }
            Kind::Schema(schema) => schema.clone(),
            Kind::Inferred(recent) => {
                let shape = Shape::of_document(document)?;
                match recent.iter().find(|(known, _)| *known == shape) {
                    Some((_, schema)) => schema.clone(),
                    None => {
                        let schema = shape.root_schema()?;
                        recent.truncate(MAX_RECENT_SCHEMAS - 1);
                        recent.push_front((shape, schema.clone()));
                        schema
                    }
                }
            }
        };
        let value = self.value(&schema, document.into())?;
        Ok(SchemaAndValue::new(schema, value))
    }

    fn value(&self, schema: &Schema, value: RawBsonRef<'_>) -> Result<Value> {
        let item = |value| {
            schema.value_schema().map_or(Ok(Value::Null), |schema| self.value(schema, value))
        };

        Ok(match (schema.schema_type(), value) {
            (_, RawBsonRef::Null) if schema.is_optional() => Value::Null,
            (SchemaType::Boolean, RawBsonRef::Boolean(value)) => value.into(),
            (SchemaType::String, RawBsonRef::String(text)) => text.into(),
            (SchemaType::String, other) => {
                let text = self.style.text(other)?;
                text.strip_prefix('"')
                    .and_then(|text| text.strip_suffix('"'))
                    .unwrap_or(&text)
                    .into()
            }
            (SchemaType::Bytes, RawBsonRef::Decimal128(number)) if schema.logical().is_some() => {
                decimal(number)?.into()
            }
            (SchemaType::Bytes, RawBsonRef::Binary(binary)) => binary.bytes.into(),
            (SchemaType::Bytes, RawBsonRef::String(text)) => text.as_bytes().into(),
            (SchemaType::Bytes, RawBsonRef::Document(document)) => document.as_bytes().into(),
            (SchemaType::Array, RawBsonRef::Array(items)) => items
                .into_iter()
                .map(|value| item(value.map_err(invalid_bson)?))
                .collect::<Result<Vec<_>>>()?
                .into(),
            (SchemaType::Map, RawBsonRef::Document(document)) => {
                let entries = document.iter().map(|entry| {
                    let (name, value) = entry.map_err(invalid_bson)?;
                    Ok((name.as_str().into(), item(value)?))
                });
                Value::map(entries.collect::<Result<_>>()?)
            }
            (SchemaType::Struct, RawBsonRef::Document(document)) => {
                self.structure(schema, document)?.into()
            }
            _ => number(schema, value).ok_or_else(|| {
                ConnectError::data(format!(
                    "A value of type {:?} does not fit {}",
                    value.element_type(),
                    schema.schema_type()
                ))
            })?,
        })
    }

    fn structure(&self, schema: &Schema, document: &RawDocument) -> Result<Struct> {
        let mut structure = Struct::new(schema.clone());
        let mut is_found = vec![false; schema.fields().len()];
        let in_field =
            |name: &str, error: ConnectError| error.context(format_args!("Field {name}"));
        for element in document {
            let (name, value) = element.map_err(invalid_bson)?;
            if let Some(index) = schema.field_index(name.as_str()) {
                let value = self.value(&schema.fields()[index].schema, value);
                structure.values_mut()[index] =
                    value.map_err(|error| in_field(name.as_str(), error))?;
                is_found[index] = true;
            }
        }
        for (index, field) in
            schema.fields().iter().enumerate().filter(|(index, _)| !is_found[*index])
        {
            let value = match (nested(document, &field.name), field.schema.default_value()) {
                (Some(value), _) => self.value(&field.schema, value),
                (None, Some(default)) => Ok(default.clone()),
                (None, None) if field.schema.is_optional() => Ok(Value::Null),
                (None, None) => Err(ConnectError::data("It is missing")),
            };
            structure.values_mut()[index] = value.map_err(|error| in_field(&field.name, error))?;
        }
        Ok(structure)
    }
}

/// Looks up a dotted field path, such as `a.b`, in nested documents; `None` if the path has no dot.
fn nested<'a>(document: &'a RawDocument, path: &str) -> Option<RawBsonRef<'a>> {
    let (first, rest) = path.split_once('.')?;
    let inner = document.get_document(first).ok()?;
    inner.get(rest).ok()?.or_else(|| nested(inner, rest))
}

/// Converts a BSON number to the schema's type. Unlike in Java, a number that is out of range does
/// not wrap.
fn number(schema: &Schema, value: RawBsonRef<'_>) -> Option<Value> {
    let whole = |number: i64| (Some(number), number as f64);
    let (integer, float) = match value {
        RawBsonRef::Int32(number) => whole(number.into()),
        RawBsonRef::Int64(number) => whole(number),
        RawBsonRef::Double(number) => {
            ((number.abs() < i64::MAX as f64).then_some(number as i64), number)
        }
        RawBsonRef::DateTime(time) => whole(time.timestamp_millis()),
        RawBsonRef::Timestamp(time) => whole(i64::from(time.time) * 1000),
        _ => return None,
    };
    Some(match schema.schema_type() {
        SchemaType::Int64 if schema.logical() == Some(Logical::Timestamp) => {
            Value::Timestamp(integer?)
        }
        SchemaType::Int64 => Value::Int64(integer?),
        SchemaType::Int32 => Value::Int32(integer?.try_into().ok()?),
        SchemaType::Float32 => Value::Float32(float as f32),
        SchemaType::Float64 => Value::Float64(float),
        _ => return None,
    })
}

pub fn decimal(number: Decimal128) -> Result<BigDecimal> {
    parse_decimal(&number.to_string())
        .ok_or_else(|| ConnectError::data(format!("Connect has no decimal for {number}")))
}
