//! Encodes the keys, values and headers of the produce form.

use std::collections::HashMap;
use std::num::ParseIntError;
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_schema::{Frame, RecordCodec, RecordError, SchemaId};
use serde_json::Value as Json;
use serde_json::value::RawValue;

use super::format::{AsJson, FormatError, check_json, msgpack_key, read_msgpack};
use crate::api::{ApiError, Input};
use crate::error::Result;
use crate::registry::Registry;

/// Serializes a field of the produce form. A schema id is resolved in the context of
/// `topic_subject`, unless the input names a subject.
pub(crate) async fn encode(
    registry: impl FnOnce() -> Result<Arc<Registry>>,
    topic_subject: &str,
    input: &Input,
) -> Result<Option<Vec<u8>>> {
    let bytes = match input {
        Input::Null => return Ok(None),
        Input::Text { text } => Ok(text.clone().into_bytes()),
        Input::Json { text } => {
            check_json(text).map(|()| text.clone().into_bytes()).map_err(InputError::Format)
        }
        Input::Base64 { text } => from_base64(text),
        Input::Hex { text } => from_hex(text),
        Input::Int32 { text } => integer(text, 32).map(|it: i32| it.to_be_bytes().to_vec()),
        Input::Int64 { text } => integer(text, 64).map(|it: i64| it.to_be_bytes().to_vec()),
        Input::Msgpack { text, original } => to_msgpack(text, original.as_deref()),
        Input::Schema { id, text, subject, original } => {
            let id = SchemaId::Id(*id);
            let codec = registry()?.codec(subject.as_deref().unwrap_or(topic_subject), id).await?;
            let original = original.as_deref().map(from_base64).transpose()?;
            with_schema(&codec, id, text, original.as_deref()).map_err(InputError::Schema)
        }
    };
    Ok(Some(bytes?))
}

/// Why a field of the produce form cannot be encoded.
#[derive(Debug, thiserror::Error)]
enum InputError {
    #[error("This is not Base64: {cause}")]
    NotBase64 { cause: base64::DecodeError },
    #[error("{0} is not a hex digit.")]
    NotHexDigit(char),
    #[error("Hex needs two digits for each byte.")]
    OddHexLength,
    #[error("This is not an integer of {bits} bits.")]
    NotInteger { bits: u8, source: ParseIntError },
    #[error("The member '{name:.60}' occurs twice, as {first:.60} and as {second:.60}.")]
    DuplicateMember { name: String, first: String, second: String },
    #[error(transparent)]
    Format(#[from] FormatError),
    #[error(transparent)]
    Schema(RecordError),
    #[error(transparent)]
    Msgpack(rmpv::encode::Error),
}

impl From<InputError> for ApiError {
    fn from(error: InputError) -> Self {
        Self::invalid(error.to_string())
    }
}

type Encoded = std::result::Result<Vec<u8>, InputError>;

fn with_schema(
    codec: &RecordCodec,
    id: SchemaId,
    json: &str,
    original: Option<&[u8]>,
) -> std::result::Result<Vec<u8>, RecordError> {
    let frame = original.map(|bytes| Frame::read(None, bytes)).transpose()?;
    let Some(frame) = frame.filter(|frame| frame.id == id) else {
        let mut bytes = codec.prefix(id);
        return codec.from_json(json, &mut bytes).map(|()| bytes);
    };
    let (codec, record) = codec.open(&frame)?;
    let mut bytes = codec.prefix(id);
    codec.edit(record, json, &mut bytes).map(|()| bytes)
}

fn from_base64(text: &str) -> Encoded {
    BASE64_STANDARD
        .decode(text.split_whitespace().collect::<String>())
        .map_err(|cause| InputError::NotBase64 { cause })
}

fn from_hex(text: &str) -> Encoded {
    let digits = text.trim().trim_start_matches("0x").chars().filter(|c| !c.is_whitespace());
    let digits = digits.map(|c| c.to_digit(16).ok_or(InputError::NotHexDigit(c)));
    let digits = digits.collect::<std::result::Result<Vec<_>, _>>()?;
    match digits.as_chunks() {
        (pairs, []) => Ok(pairs.iter().map(|[high, low]| (high << 4 | low) as u8).collect()),
        _ => Err(InputError::OddHexLength),
    }
}

fn integer<T: std::str::FromStr<Err = ParseIntError>>(
    text: &str,
    bits: u8,
) -> std::result::Result<T, InputError> {
    text.trim().parse().map_err(|source| InputError::NotInteger { bits, source })
}

fn to_msgpack(text: &str, original: Option<&str>) -> Encoded {
    let json = serde_json::from_str(text).map_err(|cause| FormatError::NotJson { cause })?;
    check_unique_members(text)?;
    let original =
        original.map(from_base64).transpose()?.as_deref().map(read_msgpack).transpose()?;
    let mut bytes = Vec::new();
    rmpv::encode::write_value(&mut bytes, &msgpack_value(json, original.as_ref()))
        .map(|()| bytes)
        .map_err(InputError::Msgpack)
}

/// Rejects JSON objects that repeat a member with different values. The text must have been parsed
/// before, which bounds the recursion depth.
fn check_unique_members(json: &str) -> std::result::Result<(), InputError> {
    let mut members = HashMap::new();
    for (name, value) in headwater_import::members(json) {
        let value = value.get();
        if let Some(first) = members.insert(name.clone(), value).filter(|first| *first != value) {
            return Err(InputError::DuplicateMember {
                name,
                first: first.to_owned(),
                second: value.to_owned(),
            });
        }
        check_unique_members(value)?;
    }
    let items: Vec<&RawValue> = serde_json::from_str(json).unwrap_or_default();
    items.iter().try_for_each(|item| check_unique_members(item.get()))
}

/// Converts edited JSON to MessagePack. JSON shows binary values, extensions and map keys as
/// strings; those that are unchanged from `original` keep their type.
fn msgpack_value(json: Json, original: Option<&rmpv::Value>) -> rmpv::Value {
    let shown =
        |value| serde_json::from_str::<Json>(&serde_json::to_string(&AsJson(value)).ok()?).ok();

    match (json, original) {
        (Json::Array(items), _) => {
            let mut originals = original.and_then(rmpv::Value::as_array).into_iter().flatten();
            rmpv::Value::Array(
                items.into_iter().map(|item| msgpack_value(item, originals.next())).collect(),
            )
        }
        (Json::Object(mut members), _) => {
            let originals = original.and_then(rmpv::Value::as_map).into_iter().flatten();
            let kept = originals.filter_map(|(key, old)| {
                Some((key.clone(), msgpack_value(members.remove(&msgpack_key(key))?, Some(old))))
            });
            let mut entries: Vec<_> = kept.collect();
            entries.extend(
                members.into_iter().map(|(name, value)| (name.into(), msgpack_value(value, None))),
            );
            rmpv::Value::Map(entries)
        }
        (json, Some(original)) if shown(original).as_ref() == Some(&json) => original.clone(),
        (Json::Null, _) => rmpv::Value::Nil,
        (Json::Bool(value), _) => value.into(),
        (Json::Number(number), _) => (number.as_i64().map(rmpv::Value::from))
            .or_else(|| number.as_u64().map(rmpv::Value::from))
            .unwrap_or_else(|| number.as_f64().unwrap_or(f64::NAN).into()),
        (Json::String(text), _) => text.into(),
    }
}
