//! Infers a value and its schema from text, as Kafka's `Values.parseString` does for headers.

use bigdecimal::{BigDecimal, ToPrimitive};

use super::text::{DATE_PATTERN, TIME_PATTERN, TIMESTAMP_PATTERN};
use super::{SimpleDateFormat, parse_decimal};
use crate::value::DAY_MS;
use crate::{Schema, SchemaAndValue, SchemaBuilder, SchemaType, Value};

/// Text with deeper nesting than this is parsed as a plain string.
const MAX_DEPTH: usize = 64;

/// Infers a value and its schema from text. Anything that is not a boolean, number, date, time,
/// array or map is a string.
pub fn parse_literal(text: &str) -> SchemaAndValue {
    if let Some(keyword) = keyword(text.trim()) {
        return keyword;
    }
    let mut tokens = Tokens { rest: text };
    let parsed = tokens.composite_or_number(0);
    // Keep the text as a string if anything follows the first value. Kafka's Java parser ignores
    // the rest, and so reads `10:30` and `10,30` as 10.
    parsed.filter(|_| tokens.rest.trim().is_empty()).unwrap_or_else(|| SchemaAndValue::string(text))
}

fn keyword(word: &str) -> Option<SchemaAndValue> {
    match word {
        "null" => Some(SchemaAndValue::NULL),
        _ => Some(SchemaAndValue::new(
            Schema::required(SchemaType::Boolean),
            word.parse::<bool>().ok()?,
        )),
    }
}

/// Splits a literal's text into tokens. Each token is either an unescaped delimiter or the text
/// between two delimiters.
#[derive(Clone, Copy)]
struct Tokens<'a> {
    rest: &'a str,
}

impl<'a> Tokens<'a> {
    fn next(&mut self) -> Option<&'a str> {
        let mut escaped = false;
        let delimiter = self.rest.bytes().position(|byte| {
            let is_delimiter = !escaped && b":,{}[]\"".contains(&byte);
            escaped = !escaped && byte == b'\\';
            is_delimiter
        });
        let (token, rest) =
            self.rest.split_at(delimiter.map_or(self.rest.len(), |position| position.max(1)));
        self.rest = rest;
        Some(token).filter(|token| !token.is_empty())
    }

    fn take(&mut self, delimiter: char) -> bool {
        self.rest.trim_start().strip_prefix(delimiter).inspect(|rest| self.rest = rest).is_some()
    }

    fn element(&mut self, depth: usize) -> Option<SchemaAndValue> {
        if self.take('"') {
            let content: String =
                std::iter::from_fn(|| self.next().filter(|token| *token != "\"")).collect();
            return Some(temporal(&content).unwrap_or_else(|| SchemaAndValue::string(content)));
        }
        let mut ahead = *self;
        keyword(ahead.next()?.trim())
            .inspect(|_| *self = ahead)
            .or_else(|| self.composite_or_number(depth))
    }

    fn composite_or_number(&mut self, depth: usize) -> Option<SchemaAndValue> {
        if depth > MAX_DEPTH {
            return None;
        }
        if self.take('[') {
            return self.array(depth + 1);
        }
        if self.take('{') {
            return self.map(depth + 1);
        }
        let token = self.next()?.trim();
        if !token.starts_with(|first: char| first.is_ascii_digit()) {
            return number(token).filter(|_| token.starts_with(['+', '-']));
        }
        // Look ahead four tokens for a time of day, which its two colons split into five tokens.
        let mut ahead = *self;
        let time: Option<String> = (0..4).map(|_| ahead.next()).collect();
        let time =
            time.and_then(|time| temporal(&format!("{token}{time}"))).inspect(|_| *self = ahead);
        time.or_else(|| temporal(token)).or_else(|| number(token))
    }

    fn array(&mut self, depth: usize) -> Option<SchemaAndValue> {
        let mut items = Vec::new();
        while !self.take(']') {
            items.push(self.element(depth)?);
            if !self.take(',') && !self.rest.trim_start().starts_with(']') {
                return None;
            }
        }
        let (schema, items) = align(items)?;
        let builder = schema.map_or(SchemaBuilder::new(SchemaType::Array), SchemaBuilder::array);
        Some(SchemaAndValue::new(builder.build(), items))
    }

    fn map(&mut self, depth: usize) -> Option<SchemaAndValue> {
        let (mut keys, mut values) = (Vec::new(), Vec::new());
        while !self.take('}') {
            keys.push(self.element(depth).filter(|key| !key.value.is_null() && self.take(':'))?);
            values.push(self.element(depth)?);
            self.take(',');
        }
        let ((key_schema, keys), (value_schema, values)) = (align(keys)?, align(values)?);
        let builder = match (key_schema, value_schema) {
            (Some(keys), Some(values)) => SchemaBuilder::map(keys, values),
            _ => SchemaBuilder::new(SchemaType::Map),
        };
        Some(SchemaAndValue::new(
            builder.build(),
            Value::map(keys.into_iter().zip(values).collect()),
        ))
    }
}

/// Infers a common schema for the elements of a collection, widening numbers as needed. Other
/// mixtures of types are returned without a schema. Returns `None` if nulls are mixed with values
/// that have a common schema.
fn align(elements: Vec<SchemaAndValue>) -> Option<(Option<Schema>, Vec<Value>)> {
    let is_number =
        |schema: &Schema| schema.schema_type() <= SchemaType::Float64 && schema.logical().is_none();
    let schemas = || elements.iter().filter_map(|element| element.schema.as_ref());
    let first = schemas().next();
    let common = if schemas().all(is_number) {
        schemas().max_by_key(|schema| schema.schema_type())
    } else {
        first.filter(|first| schemas().all(|schema| schema == *first))
    };
    let common = common.cloned();
    let widen =
        |value: Value| match (common.as_ref().map(Schema::schema_type), value.as_i64(), value) {
            (Some(_), _, Value::Null) => None,
            (Some(SchemaType::Int16), Some(integer), _) => Some(Value::Int16(integer as i16)),
            (Some(SchemaType::Int32), Some(integer), _) => Some(Value::Int32(integer as i32)),
            (Some(SchemaType::Int64), Some(integer), _) => Some(Value::Int64(integer)),
            (Some(SchemaType::Float32), Some(integer), _) => Some(Value::Float32(integer as f32)),
            (Some(SchemaType::Float64), Some(integer), _) => Some(Value::Float64(integer as f64)),
            (Some(SchemaType::Float64), _, Value::Float32(narrow)) => {
                Some(Value::Float64(narrow.into()))
            }
            (_, _, value) => Some(value),
        };
    let values = elements.into_iter().map(|element| widen(element.value)).collect::<Option<_>>()?;
    Some((common, values))
}

fn temporal(text: &str) -> Option<SchemaAndValue> {
    let text = text.replace("\\:", ":");
    let parse = |pattern| SimpleDateFormat::constant(pattern).parse(&text);
    let (schema, value) = match text.len() {
        10 => (
            SchemaBuilder::date(),
            Value::Date(parse(DATE_PATTERN)?.div_euclid(DAY_MS).try_into().ok()?),
        ),
        13 => (SchemaBuilder::time(), Value::Time(parse(TIME_PATTERN)?.try_into().ok()?)),
        24 => (SchemaBuilder::timestamp(), Value::Timestamp(parse(TIMESTAMP_PATTERN)?)),
        _ => return None,
    };
    Some(SchemaAndValue::new(schema.build(), value))
}

/// Parses a number as the narrowest type that holds it. A fraction gets the narrowest
/// floating-point type whose range covers it.
fn number(text: &str) -> Option<SchemaAndValue> {
    let decimal = parse_decimal(text)?;
    let wide: f64 = text.parse().ok()?;
    let scale = decimal.fractional_digit_count() as i32;
    let integer = Some(&decimal).filter(|decimal| wide.abs() <= 1e19 && decimal.is_integer());
    let value = match integer.and_then(BigDecimal::to_i64) {
        Some(integer) => (i8::try_from(integer).map(Value::Int8))
            .or_else(|_| i16::try_from(integer).map(Value::Int16))
            .or_else(|_| i32::try_from(integer).map(Value::Int32))
            .unwrap_or(Value::Int64(integer)),
        None if scale != 0 && (wide as f32).is_finite() => Value::Float32(text.parse().ok()?),
        None if scale != 0 && wide.is_finite() => Value::Float64(wide),
        None => return Some(SchemaAndValue::new(SchemaBuilder::decimal(scale).build(), decimal)),
    };
    Some(SchemaAndValue::new(Schema::required(value.schema_type()?), value))
}
