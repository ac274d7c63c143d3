//! Converts a sink record's key and value to MongoDB documents.

use headwater_change_events::UnavailableValue;
use headwater_connect_data::java::decimal_text;
use headwater_connect_data::{ConnectError, Record, Result, SchemaAndValue, Value};
use mongodb::bson::raw::RawIter;
use mongodb::bson::spec::BinarySubtype;
use mongodb::bson::{Binary, Bson, DateTime, Document, RawBsonRef, RawDocument};

use crate::connection::invalid_bson;
use crate::extended_json::{MAX_DEPTH, parse_document};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Key,
    Value,
}

impl Part {
    pub fn name(self) -> &'static str {
        if self == Self::Key { "key" } else { "value" }
    }
}

pub struct Documents {
    /// The record's key as a document. A conversion error, as for plain text, is reported only if
    /// the key is used.
    key: Result<Option<Document>>,
    pub value: Option<Document>,
    /// The markers that the record's row has in place of unchanged values.
    markers: Vec<Bson>,
}

impl Documents {
    pub fn of(record: &Record, unavailable: &UnavailableValue) -> Result<Self> {
        let key = document(&record.key).map_err(|error| error.context("The key"));
        Ok(Self {
            key,
            value: document(&record.value).map_err(|error| error.context("The value"))?,
            markers: markers(&record.value.value, unavailable)?,
        })
    }

    /// The fields of `row` that have only a marker. They are found by value, because a processor
    /// may have renamed them.
    pub fn unavailable_fields(&self, row: &Document) -> Vec<String> {
        let marked = row.iter().filter(|(_, value)| self.markers.contains(value));
        marked.map(|(name, _)| name.clone()).collect()
    }

    /// The record's key or value as a document; `None` if it is null.
    pub fn get(&mut self, part: Part) -> Result<Option<&mut Document>> {
        match part {
            Part::Key => self.key.as_mut().map(Option::as_mut).map_err(|error| error.clone()),
            Part::Value => Ok(self.value.as_mut()),
        }
    }

    pub fn required(&mut self, part: Part) -> Result<&mut Document> {
        self.get(part)?
            .ok_or_else(|| ConnectError::data(format!("The record has no {}.", part.name())))
    }
}

/// The markers among the fields of a flat row, or of a change event's `after`.
fn markers(value: &Value, unavailable: &UnavailableValue) -> Result<Vec<Bson>> {
    let marker = |value: &Value| unavailable.matches(value).then(|| bson(value));
    match value.get("op").and(value.get("after")).unwrap_or(value) {
        Value::Struct(row) => row.values().iter().filter_map(marker).collect(),
        Value::Map(row) => row.iter().filter_map(|(_, value)| marker(value)).collect(),
        _ => Ok(Vec::new()),
    }
}

/// Converts a key or value to a document. A string is parsed as JSON, and bytes as BSON.
fn document(data: &SchemaAndValue) -> Result<Option<Document>> {
    match &data.value {
        Value::Null => Ok(None),
        Value::String(text) => parse_document(text).map(Some),
        Value::Bytes(bytes) => from_bytes(bytes).map(Some),
        other => match bson(other)? {
            Bson::Document(document) => Ok(Some(document)),
            _ => Err(ConnectError::data(format!(
                "A value of type {} is not a document.",
                other.type_name()
            ))),
        },
    }
}

fn from_bytes(bytes: &[u8]) -> Result<Document> {
    let raw = RawDocument::from_bytes(bytes).map_err(invalid_bson)?;
    check_depth(raw.iter_elements(), 1)?;
    raw.try_into().map_err(invalid_bson)
}

/// Rejects BSON that is nested too deeply, because the conversion to `Document` is recursive and
/// has no depth limit.
fn check_depth(elements: RawIter<'_>, depth: usize) -> Result<()> {
    if depth > MAX_DEPTH {
        return Err(ConnectError::data("The document is nested too deeply."));
    }
    for element in elements {
        match element.and_then(|element| element.value()).map_err(invalid_bson)? {
            RawBsonRef::Document(inner) => check_depth(inner.iter_elements(), depth + 1)?,
            RawBsonRef::Array(inner) => check_depth(inner.iter_elements(), depth + 1)?,
            RawBsonRef::JavaScriptCodeWithScope(code) => {
                check_depth(code.scope.iter_elements(), depth + 1)?
            }
            _ => {}
        }
    }
    Ok(())
}

fn bson(value: &Value) -> Result<Bson> {
    Ok(match value {
        Value::Null => Bson::Null,
        Value::Boolean(value) => Bson::Boolean(*value),
        Value::Int8(number) => Bson::Int32((*number).into()),
        Value::Int16(number) => Bson::Int32((*number).into()),
        Value::Int32(number) => Bson::Int32(*number),
        Value::Int64(number) => Bson::Int64(*number),
        Value::Float32(number) => Bson::Double((*number).into()),
        Value::Float64(number) => Bson::Double(*number),
        Value::String(text) => Bson::String(text.to_string()),
        Value::Bytes(bytes) => {
            Binary { subtype: BinarySubtype::Generic, bytes: bytes.clone() }.into()
        }
        Value::Decimal(number) => {
            let number = decimal_text(number).parse();
            Bson::Decimal128(
                number.map_err(|_| ConnectError::data("A decimal does not fit Decimal128."))?,
            )
        }
        Value::Date(_) | Value::Time(_) | Value::Timestamp(_) => {
            DateTime::from_millis(value.epoch_ms().unwrap_or_default()).into()
        }
        Value::Array(items) => Bson::Array(items.iter().map(bson).collect::<Result<_>>()?),
        Value::Map(entries) => {
            let entry = |(key, value): &(Value, Value)| {
                let name = key
                    .as_str()
                    .ok_or_else(|| ConnectError::data("A map has a key that is not a string."))?;
                Ok((name.to_owned(), bson(value)?))
            };
            Bson::Document(entries.iter().map(entry).collect::<Result<_>>()?)
        }
        Value::Struct(structure) => {
            let fields = structure.iter().map(|(field, value)| {
                // The converter decides whether an optional field's null becomes its default.
                let is_optional = field.schema.is_optional();
                let value = if is_optional { value } else { value.or_default(&field.schema) };
                Ok((field.name.to_string(), bson(value)?))
            });
            Bson::Document(fields.collect::<Result<_>>()?)
        }
    })
}

/// Looks up the document field whose name is exactly `path`, or else follows `path` as a dotted
/// path through nested documents.
pub fn lookup<'a>(document: &'a Document, path: &str) -> Option<&'a Bson> {
    document.get(path).or_else(|| {
        let (first, rest) = path.split_once('.')?;
        lookup(document.get_document(first).ok()?, rest)
    })
}

/// Visits a document, or the documents in an array.
pub fn each_document(value: &mut Bson, mut visit: impl FnMut(&mut Document)) {
    match value {
        Bson::Document(document) => visit(document),
        Bson::Array(items) => items.iter_mut().filter_map(Bson::as_document_mut).for_each(visit),
        _ => {}
    }
}

/// Keeps the fields for which `keep` returns true. It may change their values.
pub fn retain(document: &mut Document, mut keep: impl FnMut(&str, &mut Bson) -> bool) {
    let fields = std::mem::take(document).into_iter();
    *document = fields
        .filter_map(|(name, mut value)| keep(&name, &mut value).then_some((name, value)))
        .collect();
}
