//! The embedded formats: how a key or value appears in a request or response.

use std::collections::HashSet;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, PoisonError};

use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::Record;
use headwater_client::shared::ConsumerRecord;
use headwater_host::Caller;
use headwater_serdes::{
    AvroStyle, Encoder, Frame, IdPlacement, JsonOptions, Part, RecordCodec, Registration,
    RegistryClient, ResolvedSchema, SchemaId, SchemaText, SchemaType, Version, id_header,
};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use crate::error::{ErrorKind, Result};
use crate::warnings::Warnings;

/// The most pairs of subject and schema id that are remembered as valid for one caller.
const MAX_CHECKED_IDS: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum Format {
    Binary,
    Json,
    /// Plain text, which only the v3 API supports.
    String,
    Avro,
    JsonSchema,
    Protobuf,
}

impl Format {
    const V2: [(&str, Format); 5] = [
        ("binary", Format::Binary),
        ("json", Format::Json),
        ("avro", Format::Avro),
        ("jsonschema", Format::JsonSchema),
        ("protobuf", Format::Protobuf),
    ];

    pub(crate) fn of_v2_name(name: &str) -> Option<Format> {
        Self::V2
            .iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(name))
            .map(|(_, format)| *format)
    }

    /// The formats that a `Content-Type` or `Accept` header names.
    pub(crate) fn in_header(header: &str) -> Vec<Format> {
        let header = header.to_ascii_lowercase();
        Self::V2
            .iter()
            .map(|(_, format)| *format)
            .filter(|format| header.contains(&format.media_type()))
            .collect()
    }

    pub(crate) fn media_type(self) -> String {
        let name =
            Self::V2.iter().find(|(_, format)| *format == self).map_or("binary", |(name, _)| name);
        format!("application/vnd.kafka.{name}.v2+json")
    }

    pub(crate) fn schema_type(self) -> Option<SchemaType> {
        match self {
            Format::Avro => Some(SchemaType::Avro),
            Format::JsonSchema => Some(SchemaType::Json),
            Format::Protobuf => Some(SchemaType::Protobuf),
            Format::Binary | Format::Json | Format::String => None,
        }
    }
}

/// Returns the JSON conversion options that match Confluent's REST proxy: Avro uses its standard
/// JSON encoding, and Protobuf includes fields with default values.
fn json_options() -> JsonOptions {
    JsonOptions {
        avro_style: AvroStyle::Standard,
        protobuf_defaults: true,
        ..JsonOptions::default()
    }
}

fn part_name(part: Part) -> &'static str {
    match part {
        Part::Key => "key",
        Part::Value => "value",
    }
}

/// How a request names a schema.
pub(crate) enum SchemaChoice {
    Id(i32),
    Version(Version),
    /// A schema's text, which is registered if the subject does not have it.
    Text(SchemaText),
}

/// The schema that keys or values are written with.
#[derive(Clone, Serialize)]
pub(crate) struct UsedSchema {
    pub subject: String,
    pub schema_id: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema_version: Option<i32>,
    #[serde(skip)]
    encoder: Encoder,
}

impl UsedSchema {
    fn encode(&self, json: &str, record: &mut Record, warnings: &Warnings) -> Result<Vec<u8>> {
        let codec = self.encoder.codec();
        Ok(self.encoder.frame(json.len(), &mut record.headers, |out| {
            // A refusal would break valid clients, because bytes can look like digits.
            if codec.encode_json(json, out)?.has_ambiguous && has_quoted_decimal(codec, json) {
                warnings.of_ambiguous_decimal(&record.topic);
            }
            Ok(())
        })?)
    }
}

/// Whether the strings in the Avro decimals of `json` may be meant as numbers. The plain style reads
/// them so, but refuses one with more digits after the point than its scale.
fn has_quoted_decimal(codec: &RecordCodec, json: &str) -> bool {
    let is_fraction = |text: &str| text.contains('.') && text.parse::<f64>().is_ok();
    let plain = JsonOptions { avro_style: AvroStyle::Plain, ..json_options() };
    json.split('"').any(is_fraction)
        || codec.clone().with_options(plain).from_json(json, &mut Vec::new()).is_ok()
}

/// Converts the keys or the values of a request to bytes.
#[derive(Clone, Serialize)]
pub(crate) struct Serializer {
    #[serde(rename = "type")]
    pub format: Format,
    #[serde(flatten)]
    pub schema: Option<UsedSchema>,
    #[serde(skip)]
    part: Part,
}

impl Serializer {
    /// Creates a serializer without a schema. If the format requires a schema, the serializer
    /// accepts only null.
    pub(crate) fn without_schema(format: Format, part: Part) -> Serializer {
        Serializer { format, schema: None, part }
    }

    pub(crate) async fn with_schema(
        registry: &RegistryClient,
        caller: &Caller,
        topic: &str,
        part: Part,
        subject: String,
        choice: SchemaChoice,
    ) -> Result<Serializer> {
        let (schema_id, schema_version) = match choice {
            SchemaChoice::Id(id) => {
                check_id(caller, registry, topic, &subject, id).await?;
                (id, None)
            }
            SchemaChoice::Text(text) => (registry.register(&subject, &text, false).await?.id, None),
            SchemaChoice::Version(version) => {
                let found = registry.version(&subject, version).await?;
                (found.registration.id, Some(found.version))
            }
        };
        let schema = registry.schema_in(&subject, SchemaId::Id(schema_id)).await?;
        let codec = schema.codec()?.clone().with_options(json_options());
        let encoder = Encoder::new(
            codec,
            Registration { id: schema_id, guid: None },
            part,
            IdPlacement::Prefix,
        )?;
        Ok(Serializer {
            format: format_of(&schema),
            schema: Some(UsedSchema { subject, schema_id, schema_version, encoder }),
            part,
        })
    }

    /// Serializes `data` as the record's key or value, and returns its size. Pass `None` for a JSON
    /// null.
    pub(crate) fn write(
        &self,
        data: Option<&RawValue>,
        record: &mut Record,
        warnings: &Warnings,
    ) -> Result<usize> {
        let Some(json) = data.map(RawValue::get) else { return Ok(0) };
        let name = part_name(self.part);
        let string = || {
            serde_json::from_str::<String>(json)
                .map_err(|_| ErrorKind::Conversion.with(format!("The {name} is not a string.")))
        };
        let bytes = match (&self.schema, self.format) {
            (Some(schema), _) => schema.encode(json, record, warnings)?,
            (None, Format::Binary) => from_base64(name, &string()?)?,
            (None, Format::String) => string()?.into_bytes(),
            (None, Format::Json) => compact(json)?,
            (None, _) => {
                let kind = if self.part == Part::Key {
                    ErrorKind::KeySchemaMissing
                } else {
                    ErrorKind::ValueSchemaMissing
                };
                return Err(kind.with(format!(
                    "The request has a {name}, but neither {name}_schema nor {name}_schema_id."
                )));
            }
        };
        let field = if self.part == Part::Key { &mut record.key } else { &mut record.value };
        Ok(field.insert(bytes).len())
    }
}

/// The pairs of subject and schema id that [`check_id`] has accepted for a caller.
#[derive(Clone, Default)]
struct CheckedIds(Arc<Mutex<HashSet<(String, i32)>>>);

/// Refuses a schema id that `subject` lacks, because it has passed no compatibility check there.
/// The topic's subject `TOPIC-RECORD` counts too, since a v2 request cannot name it.
async fn check_id(
    caller: &Caller,
    registry: &RegistryClient,
    topic: &str,
    subject: &str,
    id: i32,
) -> Result<()> {
    let Ok(CheckedIds(checked)) =
        caller.clients().cached(|| Ok::<_, Infallible>(CheckedIds::default()));
    let checked = || checked.lock().unwrap_or_else(PoisonError::into_inner);
    let pair = (subject.to_owned(), id);
    if checked().contains(&pair) {
        return Ok(());
    }

    let schema = registry.schema_in(subject, SchemaId::Id(id)).await?;
    let usages = registry.usages(subject, id).await?;
    let is_used_by =
        |wanted: &str| usages.iter().any(|(name, _)| name == wanted || unqualified(name) == wanted);
    if !is_used_by(subject) {
        if schema.codec()?.record_name().is_some_and(|name| is_used_by(&format!("{topic}-{name}")))
        {
            return Ok(());
        }

        // The subject may be an alias, which only a lookup resolves.
        match registry.lookup(subject, schema.source(), false).await {
            Ok(version) if version.registration.id == id => {}
            Err(error) if !error.is_not_found() => return Err(error.into()),
            _ => {
                return Err(ErrorKind::InvalidSchema.with(format!(
                    "Schema {id} is not a version of the subject {subject}. Register it there, or \
                     send the schema instead of its id."
                )));
            }
        }
    }

    let mut checked = checked();
    if checked.len() >= MAX_CHECKED_IDS {
        checked.clear();
    }
    checked.insert(pair);
    Ok(())
}

/// A subject's name without its context, `:.CONTEXT:`.
fn unqualified(subject: &str) -> &str {
    subject
        .strip_prefix(":.")
        .and_then(|rest| rest.split_once(':'))
        .map_or(subject, |(_, name)| name)
}

fn format_of(schema: &ResolvedSchema) -> Format {
    match schema.format() {
        SchemaType::Avro => Format::Avro,
        SchemaType::Json => Format::JsonSchema,
        SchemaType::Protobuf => Format::Protobuf,
    }
}

pub(crate) fn from_base64(name: &str, text: &str) -> Result<Vec<u8>> {
    STANDARD_PAD_INDIFFERENT
        .decode(text)
        .map_err(|error| ErrorKind::Conversion.with(format!("The {name} is not Base64: {error}")))
}

/// Removes whitespace and unnecessary escapes from valid JSON, so that equal record keys have the
/// same bytes and go to the same partition. Unlike parsing and reserializing, this preserves member
/// order and all digits of numbers.
fn compact(json: &str) -> Result<Vec<u8>> {
    let mut out = Vec::with_capacity(json.len());
    let mut rest = json;
    loop {
        let (tokens, from_string) = rest.split_at(rest.find('"').unwrap_or(rest.len()));
        out.extend(tokens.bytes().filter(|byte| !byte.is_ascii_whitespace()));
        let mut strings = serde_json::Deserializer::from_str(from_string).into_iter::<String>();
        let Some(string) = strings.next() else { return Ok(out) };
        serde_json::to_writer(&mut out, &string?)?;
        rest = &from_string[strings.byte_offset()..];
    }
}

/// Converts the keys and values of a consumer instance to JSON.
pub(crate) enum Deserializer {
    Binary,
    Json,
    Schema(RegistryClient),
}

impl Deserializer {
    pub(crate) async fn read(
        &self,
        record: &ConsumerRecord,
        part: Part,
    ) -> Result<Option<Box<RawValue>>> {
        let Some(bytes) = (if part == Part::Key { &record.key } else { &record.value }) else {
            return Ok(None);
        };
        let json = match self {
            Deserializer::Binary => to_raw_value(&BASE64_STANDARD.encode(bytes)),
            Deserializer::Json => serde_json::from_slice(bytes),
            Deserializer::Schema(registry) => {
                let frame = Frame::read(id_header(part, &record.headers), bytes)
                    .map_err(headwater_serdes::Error::from)?;
                RawValue::from_string(
                    registry.decode_from(&record.topic, part, frame, json_options()).await?.json,
                )
            }
        };
        json.map(Some).map_err(|error| {
            ErrorKind::Conversion.with(format!("The {} is not JSON: {error}", part_name(part)))
        })
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};
    use serde_json::{Value, json};

    use super::compact;

    fn random_json(random: &mut Random, depth: u32) -> Value {
        let text: String = (0..random.below(6))
            .map(|_| *random.pick(&['"', '\\', ' ', '\n', 'é', ':', '😀']))
            .collect();
        match random.below(if depth == 0 { 2 } else { 4 }) {
            0 => json!(text),
            1 => json!(random.below(1000)),
            2 => (0..random.below(4)).map(|_| random_json(random, depth - 1)).collect(),
            _ => json!({ text: random_json(random, depth - 1), "": null }),
        }
    }

    #[test]
    fn compact_json_does_not_depend_on_layout_or_escapes() {
        for seed in seeds(300) {
            let value = random_json(&mut Random::new(seed), 3);
            let spread = format!("{value:#}").replace('é', "\\u00e9");
            assert_eq!(
                compact(&spread).expect("JSON"),
                value.to_string().as_bytes(),
                "seed {seed}"
            );
        }
    }
}
