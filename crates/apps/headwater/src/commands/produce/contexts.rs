//! `produce --input-format export`: records keep their schema ids, but readers look an id up in the
//! schema context of the topic. So in another topic, the same id can mean another schema.

use std::collections::BTreeSet;

use headwater_import::Record;
use headwater_serdes::{Frame, Part, RegistryClient, SchemaId, block_on, id_header, topic_subject};

use super::ProduceArguments;
use super::schema::InputFormat;

/// The maximum number of schema ids that are looked up. Without a limit, binary data that begins
/// with a zero byte could cause a lookup of a different id for every record.
const MAX_CHECKED_IDS: usize = 200;

pub struct ContextCheck {
    /// The schema registry client. `None` after a registry failure, in which case the import
    /// continues without schema id checks.
    registry: Option<RegistryClient>,
    /// The (subject of the exported topic, schema id) pairs already checked against the registry,
    /// so that each is looked up only once.
    checked: BTreeSet<(String, SchemaId)>,
}

impl ContextCheck {
    pub fn new(arguments: &ProduceArguments) -> Self {
        let registry = match arguments.schema.input_format {
            Some(InputFormat::Export) => {
                arguments.registry.find(&arguments.server).unwrap_or_default()
            }
            _ => None,
        };
        Self { registry, checked: BTreeSet::new() }
    }

    /// Checks an exported record that is being produced to a different topic. Warns, once per
    /// schema id, if the id does not identify the same schema for `topic` as for the record's
    /// original topic.
    pub fn check(&mut self, topic: &str, record: &Record) {
        let Some(source) = record.topic.as_deref().filter(|source| *source != topic) else {
            return;
        };

        // Skip dead letters: their schema ids are resolved in the schema context of the source
        // topic named in their headers.
        let headers =
            record.headers.iter().map(|(name, value)| (name.as_bytes(), value.as_deref()));
        if headwater_redrive::source_topic(headers).is_some() {
            return;
        }

        for (part, bytes) in
            [(Part::Key, record.key.as_deref()), (Part::Value, record.value.as_deref())]
        {
            let (Some(registry), Some(bytes)) = (&self.registry, bytes) else { continue };
            let Ok(frame) = Frame::read(id_header(part, &record.headers), bytes) else { continue };

            let (old, new) = (topic_subject(source, part), topic_subject(topic, part));
            if self.checked.len() >= MAX_CHECKED_IDS
                || !self.checked.insert((old.clone(), frame.id))
            {
                continue;
            }

            let outcome = differs(registry, &old, &new, frame.id);
            match outcome {
                Ok(true) => eprintln!(
                    "Warning: line {} has the schema id {}, which means another schema in the \
                     topic {topic}, or none. Register the schema of {old} under {new} in the same \
                     context.",
                    record.line, frame.id
                ),
                Err(error) if !error.is_bad_data() => self.registry = None,
                _ => {}
            }
        }
    }
}

/// Whether a schema id resolves to a different schema, or to none, under subject `new` than under
/// `old`. Fails if the id is unknown under `old`.
fn differs(
    registry: &RegistryClient,
    old: &str,
    new: &str,
    id: SchemaId,
) -> headwater_serdes::Result<bool> {
    let exported = block_on(registry.schema_in(old, id))?;
    match block_on(registry.schema_in(new, id)) {
        Err(error) if error.is_not_found() => Ok(true),
        found => Ok(!found?.is_same(&exported)),
    }
}
