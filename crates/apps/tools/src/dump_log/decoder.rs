//! Decodes record keys and values to text for `kafka-dump-log`.

use headwater_login::base64;
use headwater_records::Record;

use super::STRING_DECODER;
use crate::console::Thrown;
use crate::java::utf8_text;
use crate::jopt::OptionSet;
use crate::json::Json;
use crate::records::{
    Coordinator, DecodeError, Input, data, decode, metadata_record, read_coordinator_record,
};

/// The decoder for keys and values.
pub(super) enum Decoder {
    Text,
    Coordinator(Coordinator),
    Metadata,
}

/// A record's decoded key and value.
type DecodedKeyValue = (Option<Vec<u8>>, Option<Vec<u8>>);

impl Decoder {
    pub(super) fn of(options: &OptionSet<'_>) -> Result<Self, Thrown> {
        if options.has("offsets-decoder") {
            return Ok(Self::Coordinator(Coordinator::Group));
        }
        if options.has("transaction-log-decoder") {
            return Ok(Self::Coordinator(Coordinator::Transaction));
        }
        if options.has("cluster-metadata-decoder") {
            return Ok(Self::Metadata);
        }
        if options.has("remote-log-metadata-decoder") {
            return Err(Thrown::illegal_argument(
                "remote log metadata cannot be decoded by this program",
            ));
        }
        if options.has("share-group-state-decoder") {
            return Ok(Self::Coordinator(Coordinator::Share));
        }
        for name in ["value-decoder-class", "key-decoder-class"] {
            let class = options.value(name)?.unwrap_or_default();
            if class != STRING_DECODER {
                return Err(Thrown::new(
                    "java.lang.RuntimeException",
                    "Failed to load decoder class",
                ));
            }
        }
        Ok(Self::Text)
    }

    /// Whether keys and values are printed as plain text.
    pub(super) fn is_text(&self) -> bool {
        matches!(self, Self::Text)
    }

    pub(super) fn decode(&self, record: &Record<'_>) -> Result<DecodedKeyValue, Thrown> {
        match self {
            Self::Text => Ok((record.key.map(text), record.value.map(text))),
            Self::Coordinator(of) => coordinator(*of, record),
            Self::Metadata => {
                let shown = metadata(record.value.unwrap_or_default()).unwrap_or_else(|error| {
                    format!("Error at {}, skipping. {error}", record.offset.0)
                });
                Ok((None, Some(shown.into_bytes())))
            }
        }
    }
}

/// Decodes bytes as UTF-8. Invalid sequences become replacement characters, as in Java.
fn text(bytes: &[u8]) -> Vec<u8> {
    utf8_text(bytes).into_bytes()
}

/// Why a record of the metadata log cannot be decoded, with Kafka's messages.
#[derive(Debug, thiserror::Error)]
enum MetadataError {
    #[error(
        "Could not deserialize metadata record with frame version 0. Note that upgrades from the \
         preview release of KRaft in 2.8 to newer versions are not supported."
    )]
    PreviewFrame,
    #[error(
        "Could not deserialize metadata record due to unknown frame version {0}(only frame version \
         1 is supported)"
    )]
    UnknownFrame(i16),
    #[error("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id {0}")]
    UnknownType(i16),
    #[error("Failed to deserialize record with type {key}")]
    Malformed { key: i16, source: Option<DecodeError> },
    #[error("Found {count} byte(s) of garbage after {key}")]
    TrailingBytes { key: i16, count: usize },
    #[error("Error while reading {name}")]
    UnreadableField { name: &'static str, source: DecodeError },
    #[error("Value for {name} was too large.")]
    FieldTooLarge { name: &'static str },
}

fn metadata(value: &[u8]) -> Result<String, MetadataError> {
    let mut input = Input(value);
    let frame = short(&mut input, "frame version")?;
    if frame == 0 {
        return Err(MetadataError::PreviewFrame);
    }
    if frame != 1 {
        return Err(MetadataError::UnknownFrame(frame));
    }

    let key = short(&mut input, "type")?;
    let version = short(&mut input, "version")?;
    let message = metadata_record(key).ok_or(MetadataError::UnknownType(key))?;
    let failed = |source| MetadataError::Malformed { key, source };
    if !message.has_version(version) {
        return Err(failed(None));
    }

    let json = decode(&message, version, &mut input).map_err(|error| failed(Some(error)))?;
    if !input.0.is_empty() {
        return Err(MetadataError::TrailingBytes { key, count: input.0.len() });
    }

    let mut name = String::new();
    for letter in message.name.chars() {
        if letter.is_ascii_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(letter.to_ascii_uppercase());
    }
    let version = Json::integer(i64::from(version));
    Ok(Json::object([("type", Json::String(name)), ("version", version), ("data", json)])
        .to_string())
}

/// Reads a varint field of a metadata record's frame.
fn short(input: &mut Input<'_>, name: &'static str) -> Result<i16, MetadataError> {
    let number =
        input.varint().map_err(|source| MetadataError::UnreadableField { name, source })?;
    // Java reads the varint as signed and truncates it to 16 bits.
    if number.cast_signed() > i32::from(i16::MAX) {
        return Err(MetadataError::FieldTooLarge { name });
    }
    Ok(number as i16)
}

fn coordinator(of: Coordinator, record: &Record<'_>) -> Result<DecodedKeyValue, Thrown> {
    let offset = record.offset.0;
    let Some(key) = record.key else {
        return Err(Thrown::new(
            "java.lang.RuntimeException",
            format!(
                "Failed to decode message at offset {offset} using the specified decoder (message \
                 had a missing key)"
            ),
        ));
    };
    Ok(match coordinator_texts(of, key, record.value) {
        Ok(Some((key, value))) => (Some(key.into_bytes()), Some(value.into_bytes())),
        Ok(None) => {
            let kind = Input(key).int16().unwrap_or_default();
            let shown = format!("Unknown record type {kind} at offset {offset}, skipping.");
            (Some(shown.into_bytes()), None)
        }
        Err(error) => {
            (Some(format!("Error at offset {offset}, skipping. {error}").into_bytes()), None)
        }
    })
}

/// The key and value of a coordinator record as JSON; `None` for an unknown record type.
pub fn coordinator_texts(
    of: Coordinator,
    key: &[u8],
    value: Option<&[u8]>,
) -> Result<Option<(String, String)>, DecodeError> {
    let Some(record) = read_coordinator_record(of, key, value)? else { return Ok(None) };
    let kind = Json::text(record.kind.to_string());
    let key = Json::object([("type", kind), ("data", record.key)]).to_string();
    let Some((version, mut value)) = record.value else {
        return Ok(Some((key, "<DELETE>".to_owned())));
    };
    if record.value_name == "GroupMetadataValue" {
        show_members(&mut value);
    }
    let value =
        Json::object([("version", Json::text(version.to_string())), ("data", value)]).to_string();
    Ok(Some((key, value)))
}

/// Decodes the subscription and assignment bytes of a consumer group's members.
fn show_members(group: &mut Json) {
    if group.get("protocolType") != Some(&Json::text("consumer")) {
        return;
    }
    let Json::Object(fields) = group else { return };
    let Some(Json::Array(members)) = fields.get_mut("members") else { return };
    for member in members {
        let Json::Object(fields) = member else { continue };
        for (name, value) in fields.iter_mut() {
            let message = match name {
                "subscription" => "ConsumerProtocolSubscription",
                "assignment" => "ConsumerProtocolAssignment",
                _ => continue,
            };
            let Some(bytes) = value.as_str().and_then(base64::decode) else { continue };
            let mut input = Input(&bytes);
            let message = data(message).expect("a message of the specification");
            if let Ok(version) = input.int16()
                && message.has_version(version)
                && let Ok(json) = decode(&message, version, &mut input)
            {
                *value = json;
            }
        }
    }
}
