//! Reads the console's JSON Lines downloads and the output of `consume --format json`.
//!
//! In both export formats, a key or value is a string for text and JSON for decoded content. If the
//! raw bytes cannot be derived from that field, a second field has them in Base64, and a third has
//! a checksum of both. A fourth has the label of the schema. Only `consume` includes the topic, and
//! a CRC that makes the checksum unnecessary for an unedited line.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_schema::{
    DecimalForms, Frame, KEY_ID_HEADER, RecordError, SchemaId, SchemaType, VALUE_ID_HEADER,
};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use crate::checksum::{checksum, matches_stored_bytes, text_crc};
use crate::error::{Warnings, json_problem};
use crate::json::{Text, text_of};
use crate::{
    Decoding, ErrorKind, MAX_DOWNLOAD_BYTES, Options, Record, RegisteredSchema, SchemaDefinition,
    Schemas, Warning,
};

#[derive(Deserialize)]
pub(crate) struct Line<'a> {
    #[serde(borrow)]
    topic: Option<Text<'a>>,
    partition: i32,
    offset: i64,
    timestamp: i64,
    #[serde(borrow, default, deserialize_with = "present")]
    key: Option<&'a RawValue>,
    #[serde(borrow, default, deserialize_with = "present")]
    value: Option<&'a RawValue>,
    #[serde(alias = "keyBase64")]
    key_base64: Option<Text<'a>>,
    #[serde(alias = "valueBase64")]
    value_base64: Option<Text<'a>>,
    #[serde(alias = "keyChecksum")]
    key_checksum: Option<Text<'a>>,
    #[serde(alias = "valueChecksum")]
    value_checksum: Option<Text<'a>>,
    #[serde(rename = "keyCrc")]
    key_crc: Option<Text<'a>>,
    #[serde(rename = "valueCrc")]
    value_crc: Option<Text<'a>>,
    #[serde(alias = "keySchema")]
    key_schema: Option<String>,
    #[serde(alias = "valueSchema")]
    value_schema: Option<String>,
    #[serde(alias = "partitionCount")]
    partition_count: Option<i32>,
    #[serde(default)]
    schemas: Vec<SchemaDefinition>,
    #[serde(borrow)]
    headers: Vec<Header<'a>>,
    settings: Option<BTreeMap<String, String>>,
    transaction: Option<String>,
    #[serde(default)]
    truncated: bool,
}

#[derive(Deserialize)]
struct Header<'a> {
    #[serde(alias = "key")]
    name: String,
    #[serde(borrow, default, deserialize_with = "present")]
    value: Option<&'a RawValue>,
    #[serde(alias = "valueBase64")]
    value_base64: Option<Text<'a>>,
    value_checksum: Option<Text<'a>>,
}

/// Deserializes an explicit JSON null as `Some`, to distinguish it from an absent field, which must
/// not be imported as a tombstone.
fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<&'de RawValue>, D::Error> {
    Deserialize::deserialize(deserializer).map(Some)
}

/// Whether a key or value may be the output of Kafka's `LongSerializer`. Every number from 2^24 to
/// 2^56 begins like a schema id, and some schema may read its last three bytes.
pub fn may_be_long(bytes: &[u8]) -> bool {
    bytes.len() == size_of::<i64>() && bytes[0] == 0
}

/// The frame of a key or value that has a schema id. Text is ruled out by its first byte, because
/// wording the error would cost much more.
fn frame<'a>(header: Option<&'a [u8]>, bytes: &'a [u8]) -> Option<Frame<'a>> {
    let is_text = header.is_none() && bytes.first().is_some_and(u8::is_ascii_graphic);
    if is_text { None } else { Frame::read(header, bytes).ok() }
}

pub(crate) fn parse(text: &str) -> Result<Line<'_>, ErrorKind> {
    serde_json::from_str(text).map_err(|error| {
        ErrorKind::InvalidExport(match crate::kcat::record(0, text.as_bytes()) {
            Ok(_) => "kcat wrote it; use --input-format kcat".to_owned(),
            Err(_) => json_problem(&error),
        })
    })
}

/// Whether the text begins with an exported record.
pub fn is_export(text: &str) -> bool {
    let first = serde_json::Deserializer::from_str(text).into_iter::<Line<'_>>().next();
    text.trim_start().starts_with('{')
        && first.is_some_and(|line| {
            line.is_ok_and(|it| it.value.is_some() || it.value_base64.is_some())
        })
}

/// Reads a file of exported records. A download from the console can be in newest-first order, so
/// its records are buffered until the input ends and then sorted by offset.
#[derive(Default)]
pub(crate) struct Export {
    /// The records buffered until the input ends, each with its original offset for sorting.
    held: Vec<(i64, Record)>,
    held_bytes: usize,
    pub schemas: Schemas,
    pub settings: Option<BTreeMap<String, String>>,
}

impl Export {
    /// Converts one exported record, whose text has `bytes`. `None` if it is buffered for sorting or
    /// skipped.
    pub fn record(
        &mut self,
        number: u64,
        (line, bytes): (Line<'_>, usize),
        options: &Options,
        warnings: &mut Warnings,
    ) -> Result<Option<Record>, ErrorKind> {
        line.schemas.into_iter().try_for_each(|definition| self.schemas.add(definition))?;
        self.settings = self.settings.take().or(line.settings);

        if line.truncated {
            warnings.add(number, Warning::Truncated);
        }
        if line.transaction.as_deref() == Some("aborted") {
            warnings.add(number, Warning::Aborted);
            return Ok(None);
        }
        if line.transaction.as_deref() == Some("open") {
            warnings.add(number, Warning::OpenTransaction);
        }

        let mut reader = Reader { is_of_consume: line.topic.is_some(), number, warnings };
        let mut key =
            Content::new("key", line.key, [line.key_base64, line.key_checksum, line.key_crc]);
        let texts = [line.value_base64, line.value_checksum, line.value_crc];
        let mut value = Content::new("value", line.value, texts);

        let headers = reader.headers(line.headers)?;
        let has_header = |name: &str| headers.iter().any(|(other, _)| other == name);
        let (key_schema, value_schema) = (&options.key_schema, &options.value_schema);
        let mut key_bytes = reader.restore(&mut key, key_schema.as_ref(), ErrorKind::Key)?;
        let mut value_bytes =
            reader.restore(&mut value, value_schema.as_ref(), ErrorKind::Value)?;
        let decimals = &mut DecimalForms::default();
        if key_schema.is_some() && !has_header(KEY_ID_HEADER) {
            key.is_unedited = false;
            key_bytes = encoded(key_bytes, key.name, |text| options.encode_key(text, decimals))?;
        }
        if value_schema.is_some() && !has_header(VALUE_ID_HEADER) {
            value.is_unedited = false;
            value_bytes =
                encoded(value_bytes, value.name, |it| options.encode_value(it, decimals))?;
        }

        let mut record = Record {
            line: number,
            key: key_bytes,
            value: value_bytes,
            headers,
            partition: Some(line.partition),
            timestamp: Some(line.timestamp).filter(|timestamp| *timestamp >= 0),
            partition_count: line.partition_count,
            ..Record::default()
        };

        let frame_of = |name: &str, bytes| {
            let header = record.headers.iter().rfind(|(other, _)| other == name);
            frame(header.and_then(|(_, value)| value.as_deref()), bytes)
        };
        let key_frame = record.key.as_deref().and_then(|it| frame_of(KEY_ID_HEADER, it));
        let value_frame = record.value.as_deref().and_then(|it| frame_of(VALUE_ID_HEADER, it));
        let key_decoding =
            key_frame.and_then(|_| key.decoding(record.key.as_deref(), line.key_schema));
        let value_decoding =
            value_frame.and_then(|_| value.decoding(record.value.as_deref(), line.value_schema));

        let has_id = value_frame.is_some_and(|it| matches!(it.id, SchemaId::Id(1..)));
        let key_has_id = key_frame.is_some_and(|it| matches!(it.id, SchemaId::Id(1..)))
            && record.key.as_deref().is_some_and(|key| !may_be_long(key));
        if has_id && !value.has_json() && options.value_schema.is_none()
            || key_has_id && !key.has_json() && options.key_schema.is_none()
        {
            reader.warnings.add(number, Warning::UndecodedSchemaId);
        }

        record.key_decoding = key_decoding;
        record.value_decoding = value_decoding;
        if line.topic.is_some() {
            return Ok(Some(record));
        }

        self.held_bytes += bytes + size_of::<Record>();
        self.held.push((line.offset, record));
        if self.held_bytes > MAX_DOWNLOAD_BYTES {
            Err(ErrorKind::DownloadTooLarge)
        } else {
            Ok(None)
        }
    }

    /// Drains the buffered records of an export, sorted by offset within each partition. The
    /// highest partition comes first, so that a target topic with too few partitions fails before
    /// anything is written.
    pub fn finish(&mut self) -> impl Iterator<Item = Record> {
        self.held.sort_by_key(|(offset, record)| (std::cmp::Reverse(record.partition), *offset));
        self.held.drain(..).map(|(_, record)| record)
    }
}

/// The fields of an exported record that describe one key or value.
struct Content<'a> {
    name: &'static str,
    json: Option<&'a RawValue>,
    base64: Option<Text<'a>>,
    checksum: Option<Text<'a>>,
    /// Whether the checksum is known to fit the JSON and the bytes to import.
    is_unedited: bool,
}

impl<'a> Content<'a> {
    fn new(
        name: &'static str,
        json: Option<&'a RawValue>,
        [base64, checksum, crc]: [Option<Text<'a>>; 3],
    ) -> Self {
        let has_crc = || {
            let crc = u64::from_str_radix(crc.as_deref()?, 16).ok()?;
            Some(crc == text_crc(json?.get(), base64.as_deref()?, checksum.as_deref()?))
        };
        Self { name, json, is_unedited: has_crc() == Some(true), base64, checksum }
    }

    /// Whether the export has more than the bytes, as text, in Base64 or in hexadecimal digits.
    fn has_json(&self) -> bool {
        let Some(json) = self.json else { return false };
        let string =
            json.get().starts_with('"').then(|| serde_json::from_str::<String>(json.get()));
        let Some(Ok(text)) = string else { return true };
        let Ok(Some(bytes)) = bytes_of(self.json, self.base64.as_deref()) else { return false };
        text != String::from_utf8_lossy(&bytes) && text != data_encoding::HEXLOWER.encode(&bytes)
    }

    /// How a schema of the exporting cluster read `bytes`, which have a schema id. `None` if the
    /// export did not decode them, or if they have been encoded again.
    fn decoding(&self, bytes: Option<&[u8]>, label: Option<String>) -> Option<Decoding> {
        let (json, bytes) = self.json.zip(bytes)?;
        if !self.is_unedited && *self.checksum.as_deref()? != *checksum(json.get(), bytes) {
            return None;
        }

        // The console also shows a key of eight bytes as a number.
        let as_long = bytes.try_into().map(|bytes| i64::from_be_bytes(bytes).to_string());
        let has_schema = self.has_json() && !as_long.is_ok_and(|number| number == json.get());
        (label.is_some() || has_schema).then(|| Decoding { label, json: json.get().to_owned() })
    }
}

/// Restores the bytes of the key, value and headers of one exported record.
struct Reader<'a> {
    is_of_consume: bool,
    number: u64,
    warnings: &'a mut Warnings,
}

/// A header's name and value.
type RestoredHeader = (String, Option<Vec<u8>>);

impl Reader<'_> {
    fn headers(&mut self, exported: Vec<Header<'_>>) -> Result<Vec<RestoredHeader>, ErrorKind> {
        let mut headers = Vec::new();
        for it in exported {
            let texts = [it.value_base64, it.value_checksum, None];
            headers.push((it.name, self.unedited(&mut Content::new("header", it.value, texts))?));
        }
        Ok(headers)
    }

    fn restore(
        &mut self,
        content: &mut Content<'_>,
        schema: Option<&RegisteredSchema>,
        kind: fn(RecordError) -> ErrorKind,
    ) -> Result<Option<Vec<u8>>, ErrorKind> {
        // Never encode a JSON null with the schema, because it may represent a tombstone.
        let json = content.json.filter(|json| json.get() != "null");
        let is_string = json.is_some_and(|json| json.get().starts_with('"'));
        let lacks_bytes = self.is_of_consume && content.base64.is_none();
        if let Some(json) = json.filter(|_| lacks_bytes && !is_string) {
            let schema = schema.ok_or(ErrorKind::SchemaNeeded)?;
            if schema.codec.kind() == SchemaType::Protobuf {
                self.warnings.add(self.number, Warning::UnknownMessage);
            }
            return schema.encode(json.get()).map(Some).map_err(kind);
        }

        if lacks_bytes && json.is_none() && schema.is_some_and(|it| it.encode("null").is_ok()) {
            self.warnings.add(self.number, Warning::NullAsTombstone);
        }

        if let Some(schema) = schema
            && let Some(stored) = bytes_of(content.json, content.base64.as_deref())?
            && let Some(frame) = frame(None, &stored)
        {
            // Encode the JSON only if the user may have edited it. Otherwise it can be the hex dump
            // of a record that the export could not decode, or belong to another registry's id.
            let is_decoded = |json: &&RawValue| match &content.checksum {
                _ if content.is_unedited => false,
                None if !is_string => true,
                checksum => matches_stored_bytes(json, &stored, checksum.as_deref()) == Some(false),
            };
            if frame.id != schema.id {
                self.warnings.add(self.number, Warning::OtherSchemaId);
            } else if let Some(json) = json.filter(|_| content.base64.is_some()).filter(is_decoded)
            {
                return with_edits(schema, &stored, json.get()).map(Some).map_err(kind);
            }
        }

        self.unedited(content)
    }

    /// Returns the raw bytes of an exported key or value. Fails if the decoded JSON exported
    /// alongside them no longer matches, for example because it was edited.
    fn unedited(&mut self, content: &mut Content<'_>) -> Result<Option<Vec<u8>>, ErrorKind> {
        let bytes = bytes_of(content.json, content.base64.as_deref())?;
        if !content.is_unedited
            && let (Some(json), Some(base64), Some(bytes)) =
                (content.json, content.base64.as_deref(), &bytes)
        {
            match matches_stored_bytes(json, bytes, content.checksum.as_deref()) {
                Some(true) => content.is_unedited = content.checksum.is_some(),
                Some(false) => {
                    return Err(ErrorKind::TwoReadings {
                        part: content.name,
                        json: format!("{:.100}", json.get()),
                        base64: format!("{base64:.100}"),
                    });
                }
                None => self.warnings.add(self.number, Warning::UncheckedJson),
            }
        }
        Ok(bytes)
    }
}

/// Encodes a key or value that has no schema id, such as plain JSON, because the readers of the
/// selected schema could not decode it as it is.
fn encoded(
    bytes: Option<Vec<u8>>,
    part: &'static str,
    encode: impl FnOnce(&str) -> Result<Vec<u8>, ErrorKind>,
) -> Result<Option<Vec<u8>>, ErrorKind> {
    let Some(plain) = bytes.as_deref().filter(|it| frame(None, it).is_none()) else {
        return Ok(bytes);
    };
    let refusal = |cause: String| ErrorKind::NotEncodable { part, cause };

    // The bytes of a small integer are valid UTF-8 too.
    let text = str::from_utf8(plain).ok().filter(|text| !text.contains('\0'));
    let text = text.ok_or_else(|| refusal("it is not text".to_owned()))?;
    encode(text).map(Some).map_err(|error| match error {
        ErrorKind::Key(cause) | ErrorKind::Value(cause) => refusal(cause.to_string()),
        other => other,
    })
}

fn bytes_of(json: Option<&RawValue>, base64: Option<&str>) -> Result<Option<Vec<u8>>, ErrorKind> {
    match (base64, json) {
        (Some(text), _) => BASE64_STANDARD
            .decode(text)
            .map(Some)
            .map_err(|error| ErrorKind::InvalidExport(format!("invalid Base64: {error}"))),
        (None, Some(json)) => Ok(text_of(json).map(String::into_bytes)),
        (None, None) => Err(ErrorKind::InvalidExport("a key or value is missing".to_owned())),
    }
}

/// Returns the bytes to import for an exported key or value: the original bytes, or a new encoding
/// if the user edited its JSON. Fails if the schema id now refers to a different schema than when
/// it was exported.
fn with_edits(
    schema: &RegisteredSchema,
    stored: &[u8],
    json: &str,
) -> Result<Vec<u8>, RecordError> {
    let (codec, record) = schema.codec.open(&Frame::read(None, stored)?)?;
    let print = |record: &[u8]| {
        let mut json = String::new();
        codec.to_json(record, &mut json).map(|()| json)
    };
    let before = print(record)?;
    if before == json {
        return Ok(stored.to_vec());
    }
    let mut edited = Vec::new();
    codec.edit(record, json, &mut edited)?;
    Ok(if print(&edited)? == before {
        stored.to_vec()
    } else {
        [codec.prefix(schema.id), edited].concat()
    })
}
