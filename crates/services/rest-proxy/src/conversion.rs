//! Converts keys and values between the JSON of an embedded format and their bytes.

use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::Record;
use headwater_client::shared::ConsumerRecord;
use headwater_serdes::{
    AvroStyle, Encoder, Frame, IdPlacement, JsonOptions, Part, RecordCodec, Registration,
    RegistryClient, ResolvedSchema, SchemaId, SchemaText, SchemaType, Version, id_header,
};
use serde::Serialize;
use serde_json::value::RawValue;

use crate::call::Call;
use crate::error::{ErrorKind, Result};
use crate::format::Format;
use crate::schema_ids::IdUse;
use crate::settings::REFUSE_QUOTED_DECIMALS;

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
    fn encode(&self, json: &str, record: &mut Record, call: &Call) -> Result<Vec<u8>> {
        let codec = self.encoder.codec();
        let mut has_digits_as_bytes = false;
        let bytes = self.encoder.frame(json.len(), &mut record.headers, |out| {
            let forms = codec.encode_json(json, out)?;
            has_digits_as_bytes =
                forms.has_digits_as_bytes || forms.has_ambiguous && has_quoted_decimal(codec, json);
            Ok(())
        })?;

        if has_digits_as_bytes {
            if call.proxy.context.settings().boolean(REFUSE_QUOTED_DECIMALS) {
                return Err(ErrorKind::Conversion.with(format!(
                    "An Avro decimal is a string of digits, which would be read as its bytes and \
                     give another number. Send the number without quotes. If such strings are \
                     bytes, set headwater.rest.{REFUSE_QUOTED_DECIMALS}=false."
                )));
            }
            call.warn_of_quoted_decimal(&record.topic);
        }
        Ok(bytes)
    }
}

/// Whether the strings in the Avro decimals of `json` may be meant as numbers. The plain style reads
/// them so, but refuses one with more digits after the point than its scale.
fn has_quoted_decimal(codec: &RecordCodec, json: &str) -> bool {
    let is_fraction = |text: &str| text.contains('.') && text.parse::<f64>().is_ok();
    // A character above U+00FF is no byte, so it is valid only where a fraction is text.
    let mark = |text: &str| format!("{}{text}", if is_fraction(text) { "\u{100}" } else { "" });
    let marked = Vec::from_iter(json.split('"').map(mark)).join("\"");

    let plain = JsonOptions { avro_style: AvroStyle::Plain, ..json_options() };
    codec.encode_json(&marked, &mut Vec::new()).is_err()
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
        call: &Call,
        topic: &str,
        part: Part,
        subject: String,
        choice: SchemaChoice,
    ) -> Result<Serializer> {
        let registry = call.registry()?;
        let (schema_id, schema_version) = match choice {
            SchemaChoice::Id(id) => {
                IdUse { topic: topic.to_owned(), subject: subject.clone(), id }
                    .check(call, part)
                    .await?;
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
        call: &Call,
    ) -> Result<usize> {
        let Some(json) = data.map(RawValue::get) else { return Ok(0) };
        let name = part_name(self.part);
        let string = || {
            serde_json::from_str::<String>(json)
                .map_err(|_| ErrorKind::Conversion.with(format!("The {name} is not a string.")))
        };
        let bytes = match (&self.schema, self.format) {
            (Some(schema), _) => schema.encode(json, record, call)?,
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
    if !json.contains('\\') {
        let (mut out, mut is_in_string) = (json.as_bytes().to_vec(), false);
        out.retain(|byte| {
            is_in_string ^= *byte == b'"';
            is_in_string || !byte.is_ascii_whitespace()
        });
        return Ok(out);
    }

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
    Schema(RegistryClient, AvroStyle),
}

impl Deserializer {
    pub(crate) fn new(call: &Call, format: Format, is_plain_json: bool) -> Result<Deserializer> {
        Ok(match format {
            Format::Binary => Deserializer::Binary,
            Format::Json => Deserializer::Json,
            _ if is_plain_json => Deserializer::Schema(call.registry()?, AvroStyle::Plain),
            _ => Deserializer::Schema(call.registry()?, AvroStyle::Standard),
        })
    }

    pub(crate) async fn read(
        &self,
        record: &ConsumerRecord,
        part: Part,
    ) -> Result<Option<Box<RawValue>>> {
        let Some(bytes) = (if part == Part::Key { &record.key } else { &record.value }) else {
            return Ok(None);
        };
        let json = match self {
            // Base64 needs no escapes.
            Deserializer::Binary => {
                RawValue::from_string(["\"", &BASE64_STANDARD.encode(bytes), "\""].concat())
            }
            Deserializer::Json => serde_json::from_slice(bytes),
            Deserializer::Schema(registry, avro_style) => {
                let options = JsonOptions { avro_style: *avro_style, ..json_options() };
                let frame = Frame::read(id_header(part, &record.headers), bytes)
                    .map_err(headwater_serdes::Error::from)?;
                RawValue::from_string(
                    registry.decode_from(&record.topic, part, frame, options).await?.json,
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
