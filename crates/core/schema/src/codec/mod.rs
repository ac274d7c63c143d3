//! A common API to validate and convert Avro, Protobuf and JSON Schema records. The format-specific
//! code is in each format's `records` module.

mod cell;
mod edit;
mod framing;
mod rows;

use std::sync::Arc;

use crate::SchemaError;
use crate::avro::records::DecimalForms;
use crate::avro::{self, AvroSchema};
use crate::json::records::Validator;
use crate::limits::{MAX_DEPTH, MAX_JSON_VALUES};
use crate::parameters::SchemaType;
use crate::protobuf::records::{self as protobuf, MessageId, Messages};
use crate::record::{
    JsonOptions, JsonWriter, RecordError, Walked, above_limit, check_length, stop,
};
use crate::value::{self, Value};

pub use cell::DecimalSeparator;
pub use framing::{Frame, KEY_ID_HEADER, SchemaId, VALUE_ID_HEADER};
pub use rows::{RowCell, RowEncoder};

/// Validates the records of one schema and converts them to and from JSON. A record is a key or
/// value without its [`Frame`]. Cloning is cheap.
///
/// ```
/// use headwater_schema::{Frame, Schema, SchemaId, SchemaType};
///
/// let text = r#"syntax = "proto3"; message Order { int64 id = 1; }"#;
/// let codec = Schema::parse(SchemaType::Protobuf, text, &[])?.codec()?;
/// let mut value = codec.prefix(SchemaId::Id(7));
/// codec.from_json(r#"{"id": 150}"#, &mut value)?;
/// assert_eq!(value, [0, 0, 0, 0, 7, 0, 8, 150, 1]);
///
/// let frame = Frame::read(None, &value)?;
/// assert_eq!(frame.id, SchemaId::Id(7));
/// let (codec, record) = codec.open(&frame)?;
/// let mut json = String::new();
/// codec.to_json(record, &mut json)?;
/// assert_eq!(json, r#"{"id":"150"}"#);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
pub struct RecordCodec {
    model: Model,
    options: JsonOptions,
}

#[derive(Clone, Debug)]
enum Model {
    Avro(Arc<AvroSchema>),
    Json(Arc<Validator>),
    Protobuf(Arc<Messages>, MessageId),
}

impl RecordCodec {
    pub(crate) fn avro(schema: Arc<AvroSchema>) -> Self {
        Self::new(Model::Avro(schema))
    }

    pub(crate) fn json(validator: Validator) -> Self {
        Self::new(Model::Json(Arc::new(validator)))
    }

    pub(crate) fn protobuf((messages, first): (Messages, MessageId)) -> Self {
        Self::new(Model::Protobuf(Arc::new(messages), first))
    }

    fn new(model: Model) -> Self {
        Self { model, options: JsonOptions::default() }
    }

    #[must_use]
    pub fn with_options(self, options: JsonOptions) -> Self {
        Self { options, ..self }
    }

    /// Returns a codec for the message `name` in the same Protobuf schema. The name may omit the
    /// package.
    pub fn with_message(&self, name: &str) -> Result<Self, SchemaError> {
        let Model::Protobuf(messages, _) = &self.model else {
            return Err(SchemaError::invalid("Only a Protobuf schema has messages to choose from"));
        };
        Ok(Self {
            model: Model::Protobuf(Arc::clone(messages), messages.named(name)?),
            options: self.options,
        })
    }

    pub fn kind(&self) -> SchemaType {
        match self.model {
            Model::Avro(_) => SchemaType::Avro,
            Model::Json(_) => SchemaType::Json,
            Model::Protobuf(..) => SchemaType::Protobuf,
        }
    }

    /// The name for the subject name strategies: the full name of the Avro type or of the Protobuf
    /// message, or the `title` of the JSON Schema.
    pub fn record_name(&self) -> Option<&str> {
        match &self.model {
            Model::Avro(schema) => schema.record_name(),
            Model::Json(validator) => validator.title(),
            Model::Protobuf(messages, id) => Some(messages.name(*id)),
        }
    }

    /// For a Protobuf codec, lists all message types of the schema and of its references.
    /// [`Self::record_name`] names the one that this codec encodes.
    pub fn protobuf_messages(&self) -> Option<Vec<protobuf::ProtobufMessage>> {
        if let Model::Protobuf(messages, _) = &self.model {
            Some(protobuf::describe(messages))
        } else {
            None
        }
    }

    /// Whether a field of one of [`Self::protobuf_messages`] is declared as a group.
    pub fn is_protobuf_group(&self, message: usize, field_number: u64) -> bool {
        matches!(
            &self.model, Model::Protobuf(messages, _) if messages.is_group(message, field_number)
        )
    }

    /// Returns a message for each JSON Schema keyword that cannot be enforced, such as a `pattern`
    /// with unsupported syntax. A record is rejected if validating it needs such a keyword.
    pub fn unusable_keywords(&self) -> Vec<&str> {
        if let Model::Json(validator) = &self.model {
            validator.unusable_keywords()
        } else {
            Vec::new()
        }
    }

    /// Checks that the bytes are exactly one record of the schema.
    ///
    /// Validation ignores Avro's logical types and JSON Schema's `format`. Protobuf records may
    /// have unknown fields, but a known field must have its declared wire type.
    pub fn validate(&self, record: &[u8]) -> Result<(), RecordError> {
        let result = match &self.model {
            Model::Avro(schema) => avro::records::validate(schema, record),
            Model::Json(validator) => {
                parse_bytes(record).and_then(|value| validator.check(&value, record.len()))
            }
            Model::Protobuf(messages, id) => protobuf::validate(messages, *id, record),
        };
        result.map_err(|stop| stop.finish(self.kind()))
    }

    /// Appends the record as one line of JSON; after an error `out` is unchanged. A JSON Schema
    /// record only has to be JSON. Unknown Protobuf fields are left out.
    pub fn to_json(&self, record: &[u8], out: &mut String) -> Result<(), RecordError> {
        let start = out.len();
        let mut writer = JsonWriter::new(out, self.options.max_bytes);
        let result = match &self.model {
            Model::Avro(schema) => {
                avro::records::to_json(schema, record, self.options.avro_style, writer)
            }
            Model::Json(_) => parse_bytes(record).and_then(|value| writer.put(value)),
            Model::Protobuf(messages, id) => {
                protobuf::to_json(messages, *id, record, self.options, writer)
            }
        };
        result.inspect_err(|_| out.truncate(start)).map_err(|stop| stop.finish(self.kind()))
    }

    /// Appends the record that a JSON text describes; after an error `out` is unchanged. A member
    /// that an Avro record or a Protobuf message does not have is an error. An absent Avro field
    /// gets its default, or else null.
    pub fn from_json(&self, text: &str, out: &mut Vec<u8>) -> Result<(), RecordError> {
        self.encode_json(text, out).map(drop)
    }

    /// Like [`Self::from_json`], and also tells how the text writes Avro decimals.
    #[doc(hidden)]
    pub fn encode_json(&self, text: &str, out: &mut Vec<u8>) -> Result<DecimalForms, RecordError> {
        parse(text)
            .and_then(|value| self.encode(&value, text.len(), out))
            .map_err(|stop| stop.finish(self.kind()))
    }

    /// Converts an Avro record from the schema `writer` to this schema using Avro's schema
    /// resolution, and appends it to `out`, which is unchanged on error. A field that the writer
    /// schema lacks gets its default, or else null.
    pub fn resolve(
        &self,
        writer: &Self,
        record: &[u8],
        out: &mut Vec<u8>,
    ) -> Result<(), RecordError> {
        let start = out.len();
        let result = match (&self.model, &writer.model) {
            (Model::Avro(reader), Model::Avro(writer)) => {
                avro::records::resolve(reader, writer, record, out)
            }
            _ => Err(stop("schema resolution needs two Avro schemas")),
        };
        result.inspect_err(|_| out.truncate(start)).map_err(|stop| stop.finish(writer.kind()))
    }

    /// Encodes a JSON value as a record. `text_bytes` is the size of the value's source text, which
    /// bounds the work.
    fn encode(&self, value: &Value, text_bytes: usize, out: &mut Vec<u8>) -> Walked<DecimalForms> {
        let start = out.len();
        let result = match &self.model {
            Model::Avro(schema) => {
                avro::records::encode(schema, value, text_bytes, self.options.avro_style, out)
            }
            Model::Json(validator) => validator.check(value, text_bytes).map(|()| {
                out.extend_from_slice(value.to_string().as_bytes());
                DecimalForms::default()
            }),
            Model::Protobuf(messages, id) => {
                protobuf::encode(messages, *id, value, out).map(|()| DecimalForms::default())
            }
        };
        result
            .and_then(|decimals| check_length(out.len() - start).map(|()| decimals))
            .inspect_err(|_| out.truncate(start))
    }
}

fn parse_bytes(record: &[u8]) -> Walked<Value> {
    let text = str::from_utf8(record)
        .map_err(|error| stop("the text is not UTF-8").at(error.valid_up_to()))?;
    parse_with(value::parse_record, text)
}

fn parse(text: &str) -> Walked<Value> {
    parse_with(value::parse_input, text)
}

fn parse_with(parser: fn(&str) -> Result<Value, SchemaError>, text: &str) -> Walked<Value> {
    check_length(text.len())?;
    parser(text).map_err(|error| {
        if error.is_limit() {
            above_limit(format_args!(
                "its JSON has more than {MAX_DEPTH} levels or {MAX_JSON_VALUES} values"
            ))
        } else {
            stop(format_args!("it is not JSON. {error}"))
        }
    })
}
