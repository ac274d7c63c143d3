//! The formats of keys and values in topics.
//!
//! A reader matches the fields of a record with the columns by name, whatever their case, and
//! converts their values. `resolution` handles a column that the record's schema lacks, `logical`
//! the types of Kafka Connect and Debezium, and `narrowing` a value that its column cannot hold. A
//! writer writes the schema that the source names, or else one that it derives from the columns.

pub(crate) mod avro;
pub(crate) mod correction;
pub(crate) mod delimited;
pub(crate) mod dictionary;
mod family;
pub(crate) mod internal;
pub(crate) mod json;
pub(crate) mod json_envelope;
pub(crate) mod json_logical;
pub(crate) mod json_object;
pub(crate) mod json_schema;
pub(crate) mod kafka;
pub(crate) mod logical;
pub(crate) mod microseconds;
mod narrowing;
pub(crate) mod path;
pub(crate) mod protobuf;
pub(crate) mod registry;
pub(crate) mod resolution;
mod survey;

use std::collections::BTreeMap;

use headwater_schema::json_scanner;
use serde::{Deserialize, Serialize};

use crate::cast::{cast, fit_number, parse};
use crate::error::{Error, Result, ValueError};
use crate::temporal::{self, DAY_MS};
use crate::types::{Field, Type};
use crate::value::{Outcome, Value};

pub use json::{JsonStyle, read_json, write_json};
pub use registry::WriterSchema;
pub(crate) use registry::{derive_schema, derive_schema_with, subject};
pub use survey::TypeSurvey;

/// The format of a key or value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    None,
    /// Kafka's own serializers for one number, string or bytes.
    Kafka,
    Delimited,
    Json,
    JsonSr,
    Avro,
    Protobuf,
    ProtobufNoSr,
}

impl Format {
    pub const ALL: [Format; 8] = [
        Format::None,
        Format::Kafka,
        Format::Delimited,
        Format::Json,
        Format::JsonSr,
        Format::Avro,
        Format::Protobuf,
        Format::ProtobufNoSr,
    ];

    pub fn name(self) -> &'static str {
        ["NONE", "KAFKA", "DELIMITED", "JSON", "JSON_SR", "AVRO", "PROTOBUF", "PROTOBUF_NOSR"]
            [self as usize]
    }

    /// Whether the format's records refer to a schema in the registry.
    pub fn uses_registry(self) -> bool {
        matches!(self, Format::JsonSr | Format::Avro | Format::Protobuf)
    }

    pub(crate) fn is_protobuf(self) -> bool {
        matches!(self, Format::Protobuf | Format::ProtobufNoSr)
    }

    /// Whether the format can serialize a single column either wrapped in a record or as a bare
    /// value.
    pub(crate) fn has_optional_wrapping(self) -> bool {
        matches!(self, Format::Json | Format::JsonSr | Format::Avro)
    }
}

/// A format with its options.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormatSpec {
    pub format: Format,
    /// Whether a key or value with a single column is serialized as a bare value, instead of as a
    /// record with one field.
    pub unwrapped: bool,
    pub delimiter: char,
    /// The registry id of the schema with which records are written.
    pub schema_id: Option<i32>,
    /// The full name of the Avro record or of the Protobuf message.
    pub schema_name: Option<String>,
    pub protobuf_nulls: ProtobufNulls,
    /// Whether the column types were inferred from sample records. If so, a fractional number in a
    /// BIGINT column is an error instead of being truncated.
    pub sampled: bool,
    /// The Avro field of each captured column whose own name Avro does not allow.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub field_names: BTreeMap<String, String>,
}

/// How a derived Protobuf schema represents NULL.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProtobufNulls {
    /// NULL is written as the Protobuf default: zero or an empty string.
    Default,
    Optional,
    Wrapper,
}

impl FormatSpec {
    pub fn new(format: Format) -> FormatSpec {
        FormatSpec {
            format,
            unwrapped: format == Format::Kafka,
            delimiter: ',',
            schema_id: None,
            schema_name: None,
            protobuf_nulls: ProtobufNulls::Default,
            sampled: false,
            field_names: BTreeMap::new(),
        }
    }

    /// Refuses columns that the format cannot hold.
    pub(crate) fn check(&self, columns: &[Field]) -> Result<()> {
        let name = self.format.name();
        let is_unsupported = |ty: &Type| match self.format {
            Format::None => true,
            Format::Kafka => ty.is_nested() || matches!(ty, Type::Boolean | Type::Decimal { .. }),
            Format::Delimited => ty.is_nested(),
            _ => ty.contains(&|ty| matches!(ty, Type::Map(key, _) if **key != Type::String)),
        };
        match columns.iter().find(|column| is_unsupported(&column.ty)) {
            Some(column)
                if column.ty.is_nested() && self.format as usize >= Format::Json as usize =>
            {
                Err(Error::new(format!(
                    "The keys of a map must be STRING in the format {name}, unlike those in \
                     {column}."
                )))
            }
            Some(column) => Err(Error::new(format!(
                "The format {name} cannot hold the column {column}. JSON and AVRO can."
            ))),
            None if self.format == Format::Kafka && columns.len() > 1 => Err(Error::new(format!(
                "The format KAFKA holds one column, not {}. JSON and AVRO hold more.",
                columns.len()
            ))),
            None => Ok(()),
        }
    }

    /// The SQL type of a record key or value with these columns: a struct, or the type of a single
    /// unwrapped column.
    pub(crate) fn record_type(&self, columns: &[Field]) -> Type {
        match columns {
            [only] if self.unwrapped => only.ty.clone(),
            _ => Type::Struct(columns.to_vec()),
        }
    }
}

/// Finds a field's index by name. The search starts at `hint`, the expected index if the record's
/// fields and the columns have the same order.
pub(crate) fn find_field(fields: &[Field], name: &str, hint: usize) -> Option<usize> {
    if fields.get(hint).is_some_and(|field| field.name == name) {
        return Some(hint);
    }

    let (before, after) = fields.split_at(hint.min(fields.len()));
    let similar =
        after.iter().chain(before).position(|field| field.name.eq_ignore_ascii_case(name));
    match similar.map(|index| (index + before.len()) % fields.len()) {
        // If the field matched only when ignoring case, prefer another field with exactly this
        // name.
        Some(index) if fields[index].name != name => {
            fields.iter().position(|field| field.name == name).or(Some(index))
        }
        None if !name.is_ascii() => {
            fields.iter().position(|field| field.name == name.to_uppercase())
        }
        found => found,
    }
}

/// What becomes of a string that is not UTF-8.
#[derive(Clone, Copy)]
pub(crate) enum InvalidText {
    /// It gets U+FFFD, as in Java. No result may depend on such a string.
    Replace,
    /// Its record is unreadable.
    Refuse,
}

impl InvalidText {
    #[inline]
    pub(crate) fn read(self, bytes: &[u8]) -> Outcome {
        match (self, str::from_utf8(bytes)) {
            (_, Ok(text)) => Ok(text.into()),
            (InvalidText::Replace, Err(_)) => Ok(internal::text(bytes)),
            (InvalidText::Refuse, Err(_)) => Err(ValueError::malformed("A string is not UTF-8.")),
        }
    }
}

/// Converts a scalar value, decoded according to the record's schema, to the SQL type `ty` of its
/// column.
fn adapt(value: Value, ty: &Type) -> Outcome {
    match (&value, ty, value.as_i64()) {
        (Value::Null, ..)
        | (_, &microseconds::AS_STORED, _)
        | (Value::Boolean(_), Type::Boolean, _)
        | (Value::Double(_), Type::Double, _)
        | (Value::String(_), Type::String, _)
        | (Value::Bytes(_), Type::Bytes, _) => Ok(value),
        (Value::Decimal(_), &Type::Decimal { precision, scale }, _) => {
            fit_number(&value, precision, scale)
        }
        (Value::Decimal(number), Type::Integer | Type::BigInt, _) if number.big().is_integer() => {
            parse(&number.to_plain_string(), ty)
        }
        (Value::String(text), ..) if ty.is_temporal() || ty.is_numeric() => {
            logical::parse_text(text, ty)
        }
        (Value::Date(_), Type::Timestamp, _)
        | (Value::Timestamp(_) | Value::FineTimestamp(..), Type::Date | Type::Time, _) => {
            cast(&value, &Type::Null, ty)
        }
        (
            _,
            Type::Integer | Type::BigInt | Type::Date | Type::Time | Type::Timestamp,
            Some(number),
        ) => Ok(from_number(number, ty)?.with_micros(value.micros())),
        (
            Value::Integer(_) | Value::BigInt(_) | Value::Double(_) | Value::Decimal(_),
            Type::Double | Type::Decimal { .. },
            _,
        )
        | (_, Type::String, _) => cast(&value.with_micros(0), &Type::Null, ty),
        _ => Err(mismatch("a value of another type", ty)),
    }
}

/// Converts an integer to a SQL value of type `ty`: INTEGER, BIGINT, DATE, TIME or TIMESTAMP. Fails
/// if it is out of range for that type.
fn from_number(number: i64, ty: &Type) -> Outcome {
    let value = match ty {
        Type::Integer => i32::try_from(number).ok().map(Value::Integer),
        Type::Date => i32::try_from(number).ok().map(Value::Date),
        Type::Time => (0..DAY_MS).contains(&number).then_some(Value::Time(number as i32)),
        Type::Timestamp => Some(Value::Timestamp(number)),
        _ => Some(Value::BigInt(number)),
    };
    value.ok_or_else(|| ValueError::out_of_range(format!("{number} is outside the range of {ty}.")))
}

/// Reads a TIME or a TIMESTAMP from milliseconds that have a fraction; `None` for any other text.
fn from_fractional_ms(text: &str, ty: &Type) -> Option<Outcome> {
    let (ms, micros) = ty.has_time().then(|| temporal::parse_fractional_ms(text))??;
    Some(from_number(ms, ty).map(|time| time.with_micros(micros)))
}

/// The error of a writer. `holder` is its format or its schema.
pub(crate) fn lost_microseconds(holder: &str) -> ValueError {
    ValueError::mismatch(format!(
        "It has microseconds, which {holder} cannot hold. The formats JSON and PROTOBUF can. To \
         cut them from a timestamp t, write DATE_TRUNC('milliseconds', t)."
    ))
}

fn mismatch(found: &str, ty: &Type) -> ValueError {
    ValueError::mismatch(format!("Expected {}, found {found}.", ty.base_name()))
}

/// Adds a field's name to an error.
fn in_field(name: &str) -> impl Fn(ValueError) -> ValueError + '_ {
    move |error| error.in_field(name)
}
