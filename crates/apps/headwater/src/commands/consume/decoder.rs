//! `consume`: keys and values that name a schema are shown as JSON.

use headwater_client::ConsumedRecord;
use headwater_export::SchemaExporter;
use headwater_import::SchemaDefinition;
use headwater_serdes::{Frame, JsonOptions, Part, RegistryClient, header_in, topic_subject};

use crate::failure::Failure;

pub struct Decoder {
    /// The schema registry client; `None` after a registry failure.
    registry: Option<RegistryClient>,
    /// Whether a schema registry error fails the command instead of causing a warning. True with
    /// `--decode`, and always for the filter's decoder.
    is_required: bool,
    has_warned: bool,
    options: JsonOptions,
    schemas: Option<SchemaExporter>,
}

impl Decoder {
    pub fn new(registry: Option<RegistryClient>, is_required: bool) -> Self {
        let schemas = registry.clone().map(SchemaExporter::new);
        Self { registry, is_required, has_warned: false, options: JsonOptions::default(), schemas }
    }

    /// A decoder for evaluating record filters. It uses the declared Protobuf field names, as the
    /// filters of the console and `redrive` do.
    pub fn for_filter(registry: Option<RegistryClient>) -> Self {
        Self {
            options: JsonOptions { protobuf_declared_names: true, ..JsonOptions::default() },
            ..Self::new(registry, true)
        }
    }

    /// Appends a record's key or value to `out`, decoded to JSON. Appends the raw bytes instead if
    /// they have no schema or do not match it.
    pub async fn write(
        &mut self,
        record: &ConsumedRecord<'_>,
        part: Part,
        out: &mut Vec<u8>,
    ) -> Result<(), Failure> {
        let Some(bytes) = (if part == Part::Key { record.key() } else { record.value() }) else {
            return Ok(());
        };
        let json = self.json(record, part, Some(bytes)).await?;
        out.extend_from_slice(json.as_ref().map_or(bytes, String::as_bytes));
        Ok(())
    }

    /// Decodes a key or value to JSON with its registered schema; `None` if it has no schema id or
    /// does not match the schema.
    pub async fn json(
        &mut self,
        record: &ConsumedRecord<'_>,
        part: Part,
        bytes: Option<&[u8]>,
    ) -> Result<Option<String>, Failure> {
        let (Some(registry), Some(bytes)) = (&self.registry, bytes) else { return Ok(None) };
        let header = header_in(part, record.headers());
        let Ok(frame) = Frame::read(header, bytes) else { return Ok(None) };

        match registry.decode_from(schema_topic(record), part, frame, self.options).await {
            Ok(decoded) => return Ok(Some(decoded.json)),
            // Warn only once about undecodable values, and never about keys: a small integer key
            // starts with a zero byte, and so looks like the schema registry's wire format.
            Err(error) if error.is_bad_data() && (part == Part::Key || self.has_warned) => {}
            Err(error) if error.is_bad_data() => {
                self.has_warned = true;
                let partition = record.partition;
                let offset = record.offset();
                eprintln!(
                    "Warning: offset {offset} of partition {partition} cannot be decoded: {error}. \
                     Such values are shown as they are."
                );
            }
            Err(error) if self.is_required => return Err(error.into()),
            Err(error) => {
                self.registry = None;
                eprintln!("Warning: records are shown as they are. {error}");
            }
        }
        Ok(None)
    }

    /// Warns once if a value seems to have a schema, and there is no registry to decode it.
    pub fn warn_of_missing_registry(&mut self, record: &ConsumedRecord<'_>) {
        if self.registry.is_none()
            && !self.has_warned
            && let Some(value) = record.value()
            && Frame::read(header_in(Part::Value, record.headers()), value).is_ok()
        {
            self.has_warned = true;
            eprintln!(
                "Warning: without a schema registry, values are shown with all their bytes. Name \
                 one with --registry, or add --decode to fail instead."
            );
        }
    }

    /// The label by which an export names the schema of a key or value that has been decoded.
    pub async fn label(
        &mut self,
        record: &ConsumedRecord<'_>,
        part: Part,
        bytes: &[u8],
    ) -> Option<String> {
        let frame = Frame::read(header_in(part, record.headers()), bytes).ok()?;
        let subject = topic_subject(schema_topic(record), part);
        self.schemas.as_mut()?.label(&subject, frame.id, bytes).await
    }

    /// The schemas that [`Self::label`] has needed since the last call.
    pub fn take_definitions(&mut self) -> Vec<SchemaDefinition> {
        self.schemas.as_mut().map(SchemaExporter::take_definitions).unwrap_or_default()
    }
}

/// The topic by which a record's schema id is looked up. For a dead letter, it is the original one.
fn schema_topic<'a>(record: &ConsumedRecord<'a>) -> &'a str {
    headwater_redrive::source_topic(record.headers()).unwrap_or(record.topic)
}
