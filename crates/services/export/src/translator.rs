//! Gives imported records the schema ids of the target's registry.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_import::{Decoding, Record, SchemaDefinition, Schemas, may_be_long};
use headwater_schema::{KEY_ID_HEADER, VALUE_ID_HEADER};
use headwater_serdes::{
    Frame, Part, Registration, RegistryClient, ResolvedSchema, SchemaId, SchemaType, Version,
    id_header, topic_subject,
};

use crate::error::is_denied;
use crate::matching::{accepts, gives_json, has_definition};
use crate::registration::Registrar;
use crate::{Error, ErrorKind, MAX_VERSIONS, Mode, Notice, subject};

/// What a schema id means to the target's readers.
#[derive(Clone)]
enum Meaning {
    Schema(Arc<ResolvedSchema>),
    Nothing,
    /// The user may not read the schema.
    Hidden,
}

/// The ids that replace a record's own; `None` if it keeps them.
type Replacement = Option<Registration>;

/// Translates the records of one import.
pub struct SchemaTranslator {
    topic: String,
    target: Option<Target>,
    is_unchecked: bool,
    reported_notices: usize,
    has_reported_unchecked: bool,
    /// The first line with a key or value that was kept because it may be a binary long.
    long_line: Option<u64>,
    has_reported_long: bool,
    has_reported_unconfirmed: bool,
    records: u64,
    /// The value of `records` when an earlier outcome last did not apply to a record.
    deciding_records: u64,
}

struct Target {
    registry: RegistryClient,
    registrar: Registrar,
    /// By the subject of a reader and a schema id.
    meanings: BTreeMap<(String, SchemaId), Meaning>,
    /// The outcomes for carried schemas, by the subject of a reader, schema id and label.
    replacements: BTreeMap<(String, SchemaId, String), Replacement>,
    /// The versions of a subject, newest first.
    versions: BTreeMap<String, Vec<(Registration, Arc<ResolvedSchema>)>>,
    /// The first id that was kept only because its JSON Schema decodes a record, as any does.
    unconfirmed_id: Option<SchemaId>,
}

/// A key or value of an imported record.
struct Content<'a> {
    /// The topic by which readers look the schema id up.
    topic: &'a str,
    part: Part,
    frame: Frame<'a>,
    decoding: &'a Decoding,
}

impl SchemaTranslator {
    pub fn new(registry: Option<RegistryClient>, topic: &str, mode: Mode) -> Self {
        let target = registry.map(|registry| Target {
            registrar: Registrar::new(registry.clone(), mode),
            registry,
            meanings: BTreeMap::new(),
            replacements: BTreeMap::new(),
            versions: BTreeMap::new(),
            unconfirmed_id: None,
        });
        Self {
            topic: topic.to_owned(),
            target,
            is_unchecked: false,
            reported_notices: 0,
            has_reported_unchecked: false,
            long_line: None,
            has_reported_long: false,
            has_reported_unconfirmed: false,
            records: 0,
            deciding_records: 0,
        }
    }

    /// Replaces the schema ids of a record where they mean something else in the target.
    pub async fn translate(&mut self, record: &mut Record, schemas: &Schemas) -> Result<(), Error> {
        self.records += 1;
        for part in [Part::Key, Part::Value] {
            match self.replacement(record, part, schemas).await {
                Ok(Some(registration)) => replace_id(record, part, registration),
                Ok(None) => {}
                Err(kind) => return Err(Error { line: record.line, kind }),
            }
        }
        Ok(())
    }

    /// Whether one of the records so far needs a schema that the registry lacked.
    pub fn changes_registry(&self) -> bool {
        self.target.as_ref().is_some_and(|target| !target.registrar.notices.is_empty())
    }

    /// How many of the first records it takes to meet all schemas so far. The later ones only
    /// repeat their outcomes, so they need not be read to register the schemas.
    pub fn deciding_records(&self) -> u64 {
        self.deciding_records
    }

    /// The notices since the last call.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        let all = self.target.as_ref().map_or(&[][..], |target| &target.registrar.notices);
        let mut notices = all[self.reported_notices..].to_vec();
        self.reported_notices = all.len();

        if self.is_unchecked && !std::mem::replace(&mut self.has_reported_unchecked, true) {
            notices.push(Notice::Unchecked);
        }
        if let Some(line) = self.long_line
            && !std::mem::replace(&mut self.has_reported_long, true)
        {
            notices.push(Notice::MayBeLong { line });
        }
        if let Some(id) = self.target.as_ref().and_then(|target| target.unconfirmed_id)
            && !std::mem::replace(&mut self.has_reported_unconfirmed, true)
        {
            notices.push(Notice::UnconfirmedId(id));
        }
        notices
    }

    async fn replacement(
        &mut self,
        record: &Record,
        part: Part,
        schemas: &Schemas,
    ) -> Result<Replacement, ErrorKind> {
        let (bytes, decoding) = match part {
            Part::Key => (&record.key, &record.key_decoding),
            Part::Value => (&record.value, &record.value_decoding),
        };
        let (Some(bytes), Some(decoding)) = (bytes, decoding) else { return Ok(None) };
        let Ok(frame) = Frame::read(id_header(part, &record.headers), bytes) else {
            return Ok(None);
        };
        let Some(target) = &mut self.target else {
            self.is_unchecked = true;
            return Ok(None);
        };

        let headers = record.headers.iter().map(|(name, it)| (name.as_bytes(), it.as_deref()));
        let topic = headwater_redrive::source_topic(headers).unwrap_or(&self.topic);
        let content = Content { topic, part, frame, decoding };

        let subject = topic_subject(topic, part);
        let meaning = target.meaning(&subject, frame.id).await?;
        let is_hidden = matches!(meaning, Meaning::Hidden);
        let definition = decoding.label.as_ref().and_then(|label| schemas.get(label));
        let key = (subject, frame.id, definition.map_or("", |it| &it.label).to_owned());
        if let Some(replacement) = target.replacements.get(&key) {
            return Ok(*replacement);
        }
        self.deciding_records = self.records;

        let outcome = match definition {
            Some(definition) => target.by_definition(&content, &meaning, definition, schemas).await,
            None => target.by_json(&content, &meaning).await,
        };

        if matches!(outcome, Err(ErrorKind::NoMatchingSchema { .. }))
            && decoding.label.is_none()
            && may_be_long(bytes)
            && id_header(part, &record.headers).is_none()
        {
            self.long_line.get_or_insert(record.line);
            return Ok(None);
        }

        // A user who may only write to the topic can still import to the exporting cluster.
        let is_unchecked = is_hidden && outcome.as_ref().is_err_and(ErrorKind::is_denied);
        self.is_unchecked |= is_unchecked;
        let replacement = if is_unchecked { None } else { outcome? };

        // Without a definition, equal JSON is the only evidence, so each record is compared.
        if definition.is_some() || is_unchecked {
            target.replacements.insert(key, replacement);
        }
        Ok(replacement)
    }
}

impl Target {
    async fn meaning(&mut self, subject: &str, id: SchemaId) -> Result<Meaning, ErrorKind> {
        let key = (subject.to_owned(), id);
        if let Some(meaning) = self.meanings.get(&key) {
            return Ok(meaning.clone());
        }

        let lookup = async {
            // The client remembers an id that `schema_in` does not find, and this import may be
            // about to create it.
            if let SchemaId::Id(id) = id {
                self.registry.usages(subject, id).await?;
            }
            self.registry.schema_in(subject, id).await
        };
        let meaning = match Box::pin(lookup).await {
            Ok(schema) => Meaning::Schema(schema),
            Err(error) if is_denied(&error) => Meaning::Hidden,
            Err(error) if error.is_bad_data() => Meaning::Nothing,
            Err(error) => return Err(error.into()),
        };

        self.meanings.insert(key, meaning.clone());
        Ok(meaning)
    }

    async fn by_definition(
        &mut self,
        content: &Content<'_>,
        meaning: &Meaning,
        definition: &SchemaDefinition,
        schemas: &Schemas,
    ) -> Result<Replacement, ErrorKind> {
        let subject = subject::for_topic(&definition.subject, content.topic, content.part);
        if matches!(meaning, Meaning::Schema(it) if has_definition(it, definition, schemas)) {
            Box::pin(self.registrar.share(&subject, content.frame.id, definition, schemas)).await;
            return Ok(None);
        }

        Box::pin(self.registrar.register(&subject, definition, schemas)).await
    }

    /// For an export without the schema: finds one that reads the record as the export shows it.
    async fn by_json(
        &mut self,
        content: &Content<'_>,
        meaning: &Meaning,
    ) -> Result<Replacement, ErrorKind> {
        let Content { topic, part, frame, decoding } = content;
        let reads = |schema: &ResolvedSchema| gives_json(schema, frame, &decoding.json);

        let own = match meaning {
            Meaning::Schema(schema) if reads(schema) => Some(schema),
            _ => None,
        };

        // An unrelated JSON Schema with open content accepts any object, so there the topic's
        // subject takes precedence.
        let is_accepted = own.is_some_and(|schema| accepts(schema, frame));
        if is_accepted && own.is_some_and(|schema| schema.format() != SchemaType::Json) {
            return Ok(None);
        }

        let subject = topic_subject(topic, *part);
        if !self.versions.contains_key(&subject) {
            let loaded = Box::pin(self.load_versions(&subject)).await;
            if is_accepted && loaded.as_ref().is_err_and(ErrorKind::is_denied) {
                self.unconfirmed_id.get_or_insert(frame.id);
                return Ok(None);
            }
            loaded?;
        }

        let is_own = |it: &Registration| {
            frame.id == SchemaId::Id(it.id) || it.guid.map(SchemaId::Guid) == Some(frame.id)
        };
        let is_of_subject = self.versions[&subject].iter().any(|(it, _)| is_own(it));
        if is_accepted && is_of_subject {
            return Ok(None);
        }

        let mut versions = self.versions[&subject].iter();
        match versions.find(|(_, schema)| reads(schema) && accepts(schema, frame)) {
            Some((registration, _)) => Ok(Some(*registration)),
            None if own.is_some() => {
                if !is_of_subject {
                    self.unconfirmed_id.get_or_insert(frame.id);
                }
                Ok(None)
            }
            None => Err(ErrorKind::NoMatchingSchema { id: frame.id, subject }),
        }
    }

    async fn load_versions(&mut self, name: &str) -> Result<(), ErrorKind> {
        let subject = self.registrar.existing_subject(name).await?;
        let subject = subject.as_deref().unwrap_or(name);
        let numbers = match self.registry.versions(subject).await {
            Err(error) if error.is_not_found() => Vec::new(),
            outcome => outcome?,
        };

        let mut versions = Vec::new();
        for number in numbers.into_iter().rev().take(MAX_VERSIONS) {
            let version = self.registry.version(subject, Version::Number(number)).await?;
            let schema = self.registry.resolve_in(subject, version.schema).await?;
            versions.push((version.registration, schema));
        }

        self.versions.insert(name.to_owned(), versions);
        Ok(())
    }
}

/// Replaces the schema id in a record's header or prefix. A GUID stays one, if the registry has
/// GUIDs.
fn replace_id(record: &mut Record, part: Part, registration: Registration) {
    let (name, bytes) = match part {
        Part::Key => (KEY_ID_HEADER, &mut record.key),
        Part::Value => (VALUE_ID_HEADER, &mut record.value),
    };
    let header = record.headers.iter_mut().rfind(|(other, _)| other == name);
    let Some(prefix) = header.and_then(|(_, value)| value.as_mut()).or(bytes.as_mut()) else {
        return;
    };

    let (old_bytes, guid) = match Frame::read(None, prefix).map(|frame| frame.id) {
        Ok(SchemaId::Guid(guid)) => (1 + guid.len(), registration.guid),
        Ok(SchemaId::Id(id)) => (1 + size_of_val(&id), None),
        Err(_) => return,
    };
    let id = guid.map_or(SchemaId::Id(registration.id), SchemaId::Guid);
    prefix.splice(..old_bytes, id.to_prefix());
}
