//! Finds the format of a key or value, and converts it to text.
//!
//! Formats are tried in this order: a registered schema identified by a header or the wire-format
//! prefix, if the data matches it; a JSON object or array; text; MessagePack, if it consumes all
//! bytes; an integer, for a key of 4 or 8 bytes; hex.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_export::SchemaExporter;
use headwater_import::SchemaDefinition;
use headwater_schema::{
    Frame, KEY_ID_HEADER, RecordCodec, RecordError, SchemaId, SchemaType, VALUE_ID_HEADER,
};
use headwater_serdes::{Part, topic_subject};
use serde::de::IgnoredAny;
use serde::{Serialize, Serializer};
use tokio::runtime::Handle;

use super::chunk::Stored;
use super::group_records;
use crate::api::{ApiError, Content, ErrorKind, Format, SchemaRef};
use crate::error::Result;
use crate::registry::Registry;

/// The maximum number of schemas that one scan looks up. Without a limit, binary data that begins
/// with a zero byte could cause a lookup of a different schema id for every record.
const MAX_SCHEMAS: usize = 200;
/// The maximum size of a MessagePack value that is decoded. The decoded value needs up to 40 times
/// as much memory.
const MAX_MSGPACK_BYTES: usize = 2 << 20;
const MAX_MSGPACK_DEPTH: usize = 100;

pub(crate) struct Decoded<'a> {
    pub(crate) format: Format,
    /// The decoded key or value as text. Empty for the hex format, because a row of the record list
    /// needs only the beginning of the hex dump.
    pub(crate) text: Cow<'a, str>,
    pub(crate) prefix_bytes: usize,
    pub(crate) schema: Option<SchemaRef>,
    pub(crate) error: Option<String>,
}

impl<'a> Decoded<'a> {
    fn new(format: Format, text: impl Into<Cow<'a, str>>) -> Self {
        Self { format, text: text.into(), prefix_bytes: 0, schema: None, error: None }
    }

    /// Detects the format of a key or value from its bytes alone, without using the schema
    /// registry.
    pub(crate) fn detect(bytes: Option<&'a [u8]>, is_key: bool) -> Self {
        let Some(bytes) = bytes else { return Self::new(Format::Null, "") };
        match as_text(bytes) {
            Some("") => Self::new(Format::Empty, ""),
            Some(text) if text.trim_start().starts_with(['{', '[']) && check_json(text).is_ok() => {
                Self::new(Format::Json, text)
            }
            Some(text) => Self::new(Format::Text, text),
            None => None
                .or_else(|| is_msgpack_container(bytes).then(|| msgpack(bytes).ok()).flatten())
                .or_else(|| is_key.then(|| integer(bytes).ok()).flatten())
                .unwrap_or_else(|| Self::new(Format::Hex, "")),
        }
    }

    pub(crate) fn is_json(&self) -> bool {
        !matches!(self.format, Format::Null | Format::Empty | Format::Text | Format::Hex)
    }

    pub(crate) fn into_content(self, bytes: Option<&[u8]>) -> Content {
        let Self { format, text, prefix_bytes, schema, error } = self;
        let text =
            if format == Format::Hex { hex(bytes.unwrap_or_default()) } else { text.into_owned() };
        let size = bytes.map_or(0, <[u8]>::len);
        let base64 = bytes.map(|bytes| BASE64_STANDARD.encode(bytes));
        Content { format, size, text, base64, prefix_bytes, schema, error }
    }
}

/// Decodes the records of one topic. It blocks while it looks a schema up.
pub(crate) struct Decoder {
    topic: String,
    registry: Result<Arc<Registry>>,
    key_format: Option<Format>,
    value_format: Option<Format>,
    /// The cached results of schema lookups, by subject and schema id.
    schemas: HashMap<(String, SchemaId), Result<KnownSchema>>,
    exporter: Option<SchemaExporter>,
}

struct KnownSchema {
    codec: RecordCodec,
    /// A subject and version under which the schema is registered.
    usage: Option<(String, i32)>,
}

impl Decoder {
    pub(crate) fn new(
        topic: &str,
        registry: Result<Arc<Registry>>,
        key_format: Option<Format>,
        value_format: Option<Format>,
    ) -> Self {
        Self {
            topic: topic.to_owned(),
            exporter: registry.as_ref().ok().map(|it| SchemaExporter::new(it.client.clone())),
            registry,
            key_format,
            value_format,
            schemas: HashMap::new(),
        }
    }

    /// Removes failed schema lookups from the cache, so that a live tail retries them after a
    /// schema registry outage.
    pub(crate) fn forget_failures(&mut self) {
        self.schemas.retain(|_, schema| schema.is_ok());
    }

    fn parts<'a>(
        &self,
        part: Part,
        stored: Stored<'a>,
    ) -> (Option<&'a [u8]>, Option<&'a [u8]>, Option<Format>) {
        let (bytes, name, format) = match part {
            Part::Key => (stored.key, KEY_ID_HEADER, self.key_format),
            Part::Value => (stored.value, VALUE_ID_HEADER, self.value_format),
        };
        (
            bytes,
            stored
                .headers()
                .filter(|header| header.0 == name.as_bytes())
                .last()
                .and_then(|header| header.1),
            format,
        )
    }

    /// Decodes a binary key or value to JSON, so that a search filter can match it. Returns
    /// `Some(Err(()))` if decoding fails, and `None` if the raw bytes should be searched instead.
    pub(crate) fn convert(
        &mut self,
        part: Part,
        stored: Stored<'_>,
    ) -> Option<std::result::Result<String, ()>> {
        let (bytes, header, chosen) = self.parts(part, stored);
        let first = *bytes?.first().unwrap_or(&0);
        let may_be_integer = part == Part::Key && matches!(bytes?.len(), 4 | 8);
        if first > 1
            && header.is_none()
            && chosen.is_none()
            && !may_be_integer
            && !is_msgpack_container(bytes?)
        {
            return None;
        }
        let decoded = self.decode(part, stored);
        match decoded.error {
            Some(_) => Some(Err(())),
            None => decoded.is_json().then(|| Ok(decoded.text.into_owned())),
        }
    }

    pub(crate) fn decode<'a>(&mut self, part: Part, stored: Stored<'a>) -> Decoded<'a> {
        let (bytes, header, chosen) = self.parts(part, stored);
        let detected = || Decoded::detect(bytes, part == Part::Key);
        let Some(data) = bytes.filter(|bytes| !bytes.is_empty() || header.is_some()) else {
            return detected();
        };

        let outcome = match chosen {
            Some(Format::Hex) => Ok(Decoded::new(Format::Hex, "")),
            Some(Format::Text) => Ok(Decoded::new(Format::Text, String::from_utf8_lossy(data))),
            Some(Format::Json) => json(data),
            Some(Format::Msgpack) => msgpack(data),
            Some(Format::Integer) => integer(data),
            Some(Format::Avro | Format::Protobuf | Format::JsonSchema) => {
                self.decode_with_schema(self.subject(part, stored), header, data)
            }
            _ if self.topic == group_records::TOPIC => {
                group_records::to_json(part, stored.key.unwrap_or_default(), data)
                    .map(|json| Decoded::new(Format::GroupRecord, json.to_string()))
                    .map_err(FormatError::GroupRecord)
            }
            _ if header.is_some() => {
                self.decode_with_schema(self.subject(part, stored), header, data)
            }
            // Fall back to format detection unless the data has a valid schema id prefix. Exclude
            // id 0: ids begin at 1, and a serialized integer can look like that prefix.
            _ if data[0] > 1
                || !Frame::read(None, data).is_ok_and(|it| it.id != SchemaId::Id(0)) =>
            {
                return detected();
            }
            _ => match self.decode_with_schema(self.subject(part, stored), None, data) {
                Err(_) if data[0] == 1 || part == Part::Key && data.len() == 8 => {
                    return detected();
                }
                outcome => outcome,
            },
        };
        outcome.unwrap_or_else(|error| Decoded { error: Some(error.to_string()), ..detected() })
    }

    /// The label by which a download names the schema of a key or value that has been decoded.
    pub(crate) fn label(&mut self, part: Part, stored: Stored<'_>) -> Option<String> {
        let (bytes, header, _) = self.parts(part, stored);
        let id = Frame::read(header, bytes?).ok()?.id;
        let subject = self.subject(part, stored);
        Handle::current().block_on(self.exporter.as_mut()?.label(&subject, id, bytes?))
    }

    /// The schemas that [`Self::label`] has needed since the last call.
    pub(crate) fn take_definitions(&mut self) -> Vec<SchemaDefinition> {
        self.exporter.as_mut().map(SchemaExporter::take_definitions).unwrap_or_default()
    }

    fn subject(&self, part: Part, stored: Stored<'_>) -> String {
        topic_subject(
            headwater_redrive::source_topic(stored.headers()).unwrap_or(&self.topic),
            part,
        )
    }

    fn decode_with_schema(
        &mut self,
        subject: String,
        header: Option<&[u8]>,
        data: &[u8],
    ) -> Conversion<'static> {
        let frame = Frame::read(header, data).map_err(FormatError::Frame)?;
        let id = if let SchemaId::Id(id) = frame.id { Some(id) } else { None };
        let mismatch = |cause| FormatError::SchemaMismatch { id: frame.id, cause: Box::new(cause) };

        let key = (subject, frame.id);
        self.look_up(&key);
        let schema = self.schemas.get(&key).ok_or(FormatError::TooManySchemas { id: frame.id })?;
        let KnownSchema { codec, usage } = schema.as_ref().map_err(|error| {
            FormatError::SchemaLookup { id: frame.id, cause: Box::new(error.clone()) }
        })?;

        let (codec, record) = codec.open(&frame).map_err(mismatch)?;
        let mut text = String::new();
        codec.to_json(record, &mut text).map_err(mismatch)?;

        let (subject, version) = usage.clone().unzip();
        let format = match codec.kind() {
            SchemaType::Avro => Format::Avro,
            SchemaType::Json => Format::JsonSchema,
            SchemaType::Protobuf => Format::Protobuf,
        };
        let schema =
            Some(SchemaRef { id, name: codec.record_name().map(str::to_owned), subject, version });
        Ok(Decoded {
            prefix_bytes: data.len() - record.len(),
            schema,
            ..Decoded::new(format, text)
        })
    }

    fn look_up(&mut self, key @ (subject, id): &(String, SchemaId)) {
        if self.schemas.contains_key(key) || self.schemas.len() >= MAX_SCHEMAS {
            return;
        }
        // Reuse an earlier outage error, so that an unavailable registry costs one timeout instead
        // of one per schema id.
        let outage = self
            .schemas
            .values()
            .find_map(|it| it.as_ref().err().filter(|it| it.kind == ErrorKind::Unavailable));
        let schema = Handle::current().block_on(async {
            let registry = outage.map_or(self.registry.as_ref(), Err).map_err(ApiError::clone)?;
            let codec = registry.codec(subject, *id).await?;
            let usages = match id {
                SchemaId::Id(id) => registry.client.usages(subject, *id).await.unwrap_or_default(),
                SchemaId::Guid(_) => Vec::new(),
            };
            let usage = usages
                .into_iter()
                .min_by_key(|(name, _)| name.rsplit(':').next() != Some(subject.as_str()));
            Ok(KnownSchema { codec, usage })
        });
        self.schemas.insert(key.clone(), schema);
    }
}

/// Why a key or value cannot be decoded in a format.
#[derive(Debug, thiserror::Error)]
pub(super) enum FormatError {
    #[error("This is not JSON: {cause}.")]
    NotJson { cause: serde_json::Error },
    #[error("This is not JSON: {cause}.")]
    JsonNotUtf8 { cause: std::str::Utf8Error },
    #[error("An integer has 4 or 8 bytes, and this has {bytes}.")]
    IntegerSize { bytes: usize },
    #[error("MessagePack is decoded up to {MAX_MSGPACK_BYTES} bytes.")]
    MsgpackTooLarge,
    #[error("This is not MessagePack: {cause}.")]
    NotMsgpack { cause: rmpv::decode::Error },
    #[error("This is not MessagePack: {bytes} bytes follow the value.")]
    MsgpackTrailingBytes { bytes: usize },
    #[error(transparent)]
    GroupRecord(headwater_protocol::FrameError),
    #[error(transparent)]
    Frame(RecordError),
    #[error(transparent)]
    MsgpackToJson(serde_json::Error),
    #[error("Schema {}: one scan looks up no more schemas.", id_text(.id))]
    TooManySchemas { id: SchemaId },
    #[error("Schema {}: {}", id_text(.id), .cause.message)]
    SchemaLookup { id: SchemaId, cause: Box<ApiError> },
    #[error("Schema {}: {cause}", id_text(.id))]
    SchemaMismatch { id: SchemaId, cause: Box<RecordError> },
}

fn id_text(id: &SchemaId) -> String {
    match id {
        SchemaId::Id(id) => id.to_string(),
        SchemaId::Guid(guid) => hex(guid),
    }
}

type Conversion<'a> = std::result::Result<Decoded<'a>, FormatError>;

/// Returns the bytes as text if they are valid UTF-8 with few control characters. UTF-8 validity
/// alone is not enough, because many small binary integers are valid UTF-8 too.
pub(super) fn as_text(bytes: &[u8]) -> Option<&str> {
    let controls =
        bytes.iter().filter(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace()).count();
    str::from_utf8(bytes)
        .ok()
        .filter(|text| !text.starts_with('\0') && controls * 8 < bytes.len().max(1))
}

pub(super) fn check_json(text: &str) -> std::result::Result<(), FormatError> {
    serde_json::from_str::<IgnoredAny>(text)
        .map(drop)
        .map_err(|cause| FormatError::NotJson { cause })
}

fn json(bytes: &[u8]) -> Conversion<'_> {
    let text = str::from_utf8(bytes).map_err(|cause| FormatError::JsonNotUtf8 { cause })?;
    check_json(text).map(|()| Decoded::new(Format::Json, text))
}

fn integer(bytes: &[u8]) -> Conversion<'static> {
    let number = bytes
        .try_into()
        .map(i64::from_be_bytes)
        .or_else(|_| bytes.try_into().map(|it| i32::from_be_bytes(it).into()));
    let number = number.map_err(|_| FormatError::IntegerSize { bytes: bytes.len() })?;
    Ok(Decoded::new(Format::Integer, number.to_string()))
}

/// Whether the first byte begins a map or an array. Almost any other byte is a whole MessagePack
/// value.
fn is_msgpack_container(bytes: &[u8]) -> bool {
    matches!(bytes, [0x80..=0x9f | 0xdc..=0xdf, _, ..])
}

pub(super) fn read_msgpack(mut bytes: &[u8]) -> std::result::Result<rmpv::Value, FormatError> {
    if bytes.len() > MAX_MSGPACK_BYTES {
        return Err(FormatError::MsgpackTooLarge);
    }
    let value = rmpv::decode::read_value_with_max_depth(&mut bytes, MAX_MSGPACK_DEPTH);
    let value = value.map_err(|cause| FormatError::NotMsgpack { cause })?;
    if !bytes.is_empty() {
        return Err(FormatError::MsgpackTrailingBytes { bytes: bytes.len() });
    }
    Ok(value)
}

fn msgpack(bytes: &[u8]) -> Conversion<'static> {
    let value = read_msgpack(bytes)?;
    Ok(Decoded::new(
        Format::Msgpack,
        serde_json::to_string(&AsJson(&value)).map_err(FormatError::MsgpackToJson)?,
    ))
}

/// Serializes a MessagePack value as JSON. Binary and extension values become hexadecimal strings,
/// and map keys are converted to strings.
pub(super) struct AsJson<'a>(pub &'a rmpv::Value);

pub(super) fn msgpack_key(key: &rmpv::Value) -> String {
    key.as_str().map_or_else(|| key.to_string(), str::to_owned)
}

impl Serialize for AsJson<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> std::result::Result<S::Ok, S::Error> {
        use rmpv::Value;
        match self.0 {
            Value::Nil => out.serialize_unit(),
            Value::Boolean(value) => out.serialize_bool(*value),
            Value::Integer(it) => out.serialize_i128(
                it.as_i64().map_or_else(|| it.as_u64().unwrap_or(0).into(), i128::from),
            ),
            Value::F32(value) => out.serialize_f32(*value),
            Value::F64(value) => out.serialize_f64(*value),
            Value::String(text) => out.serialize_str(&String::from_utf8_lossy(text.as_bytes())),
            Value::Binary(bytes) | Value::Ext(_, bytes) => out.serialize_str(&hex(bytes)),
            Value::Array(items) => out.collect_seq(items.iter().map(AsJson)),
            Value::Map(entries) => out
                .collect_map(entries.iter().map(|(key, value)| (msgpack_key(key), AsJson(value)))),
        }
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    let digit = |nibble: u8| char::from(b"0123456789abcdef"[usize::from(nibble)]);
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}
