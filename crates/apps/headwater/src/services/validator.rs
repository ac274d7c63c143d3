//! Implements broker-side schema validation of produced records, using the registry state from
//! `headwater-subjects` and the record codecs from `headwater-schema`.
//!
//! A record value must use a schema registered under its subject. Soft-deleted versions count,
//! because running producers cache schema ids. Keys are validated only if the subject `TOPIC-key`
//! exists, because most topics with schemas have plain keys. A subject is resolved in one registry
//! context only, so a subject of the same name in another context cannot bypass validation.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Bound;
use std::sync::{Arc, Mutex};

use headwater_base::config::SubjectNameStrategy;
use headwater_base::config::node::NodeConfig;
use headwater_broker::schema_validation::{BatchCheck, RecordValidator, Violation};
use headwater_records::Record;
use headwater_runtime::sync::lock;
use headwater_schema::{Frame, KEY_ID_HEADER, RecordCodec, SchemaError, SchemaId, VALUE_ID_HEADER};
use headwater_subjects::{Deleted, Entry, Guid, Registry, Subject};

use super::state::SCHEMAS_TOPIC;

/// The maximum total size of the schemas whose codecs are cached. Each schema counts at least
/// [`MIN_SCHEMA_BYTES`].
const MAX_CACHED_BYTES: usize = 32 << 20;
const MIN_SCHEMA_BYTES: usize = 4 << 10;

pub fn record_validator(config: &NodeConfig) -> Option<Arc<dyn RecordValidator>> {
    let topic = config.file_texts().get(SCHEMAS_TOPIC).map_or("_schemas", |topic| topic.trim());
    Some(Arc::new(Validator {
        topic: topic.to_owned(),
        registry: Mutex::default(),
        codecs: Mutex::default(),
    }))
}

struct Validator {
    topic: String,
    registry: Mutex<Arc<Registry>>,
    codecs: Mutex<Codecs>,
}

#[derive(Default)]
struct Codecs {
    /// Codecs, keyed by the GUIDs of a schema and its references. Compilation errors are cached
    /// too.
    compiled: BTreeMap<Vec<Guid>, Result<RecordCodec, CompileError>>,
    bytes: usize,
}

/// Why a registered schema cannot validate records.
#[derive(Clone, Debug, thiserror::Error)]
enum CompileError {
    #[error(transparent)]
    Parse(headwater_subjects::Error),
    #[error(transparent)]
    Codec(SchemaError),
}

impl fmt::Debug for Validator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Validator").field(&self.topic).finish()
    }
}

impl RecordValidator for Validator {
    fn schemas_topic(&self) -> &str {
        &self.topic
    }

    fn reset(&self) {
        *lock(&self.registry) = Arc::default();
    }

    fn apply(&self, record: &Record<'_>) {
        let (key, registry) = (record.key.unwrap_or_default(), &mut *lock(&self.registry));
        if let Err(reason) = Arc::make_mut(registry).apply(key, record.value, record.timestamp) {
            tracing::debug!(
                offset = %record.offset,
                reason = reason.to_string(),
                "skipping a record of the schemas topic"
            );
        }
    }

    fn begin<'a>(
        &'a self,
        topic: &'a str,
        strategy: SubjectNameStrategy,
    ) -> Box<dyn BatchCheck + 'a> {
        let registry = Arc::clone(&lock(&self.registry));
        let key_subject = registry.resolve_alias(Subject::new(&format!("{topic}-key")));
        let checks_keys = registry.versions(&key_subject, Deleted::Exclude).is_ok();
        Box::new(Check {
            validator: self,
            registry,
            topic,
            strategy,
            checks_keys,
            accepted: Default::default(),
        })
    }
}

impl Validator {
    fn codec(&self, registry: &Registry, entry: &Entry) -> Result<RecordCodec, Violation> {
        let dependencies = registry.dependencies(&entry.subject, &entry.definition.references);
        let dependencies = dependencies.map_err(|error| Violation::Unregistered(error.message))?;
        let entries = || dependencies.iter().map(|(_, entry)| *entry).chain([entry]);
        let key: Vec<Guid> = entries().map(|entry| entry.guid()).collect();
        let cached = lock(&self.codecs).compiled.get(&key).cloned();
        let codec = cached.unwrap_or_else(|| {
            let schema =
                registry.parse(&entry.subject, &entry.definition).map_err(CompileError::Parse);
            let codec = schema.and_then(|schema| schema.codec().map_err(CompileError::Codec));
            let bytes = entries()
                .map(|entry| entry.definition.schema.len())
                .sum::<usize>()
                .max(MIN_SCHEMA_BYTES);
            let mut codecs = lock(&self.codecs);
            if codecs.bytes + bytes > MAX_CACHED_BYTES {
                *codecs = Codecs::default();
            }
            codecs.bytes += bytes;
            codecs.compiled.insert(key, codec.clone());
            codec
        });
        codec.map_err(|cause| {
            Violation::Invalid(format!("schema {} cannot be used: {cause}", entry.id))
        })
    }
}

struct Check<'a> {
    validator: &'a Validator,
    registry: Arc<Registry>,
    topic: &'a str,
    strategy: SubjectNameStrategy,
    checks_keys: bool,
    /// Caches, separately for values and keys, the codec of each accepted wire-format prefix: the
    /// schema id and, for Protobuf, the message indexes.
    accepted: [BTreeMap<Vec<u8>, RecordCodec>; 2],
}

impl BatchCheck for Check<'_> {
    fn check(&mut self, record: &Record<'_>) -> Result<(), Violation> {
        let about = |part: &str, violation| match violation {
            Violation::Invalid(problem) => Violation::Invalid(format!("{part}: {problem}")),
            Violation::Unregistered(problem) => {
                Violation::Unregistered(format!("{part}: {problem}"))
            }
        };
        if let Some(key) = record.key.filter(|_| self.checks_keys) {
            self.part(true, key, record).map_err(|violation| about("Key", violation))?;
        }
        record
            .value
            .map_or(Ok(()), |value| self.part(false, value, record))
            .map_err(|violation| about("Value", violation))
    }
}

fn invalid(error: impl fmt::Display) -> Violation {
    Violation::Invalid(error.to_string())
}

impl Check<'_> {
    fn part(&mut self, is_key: bool, data: &[u8], record: &Record<'_>) -> Result<(), Violation> {
        let name = if is_key { KEY_ID_HEADER } else { VALUE_ID_HEADER };
        let header =
            record.headers().filter(|it| it.key == name.as_bytes()).last().and_then(|it| it.value);
        // Check whether the schema id header, or else the key or value, starts with an encoded
        // schema id that was already accepted. No accepted id is a prefix of another, so only the
        // last one that sorts at or before these bytes can match.
        let framed = header.unwrap_or(data);
        let up_to_it = (Bound::Unbounded, Bound::Included(framed));
        let known = self.accepted[usize::from(is_key)].range::<[u8], _>(up_to_it).next_back();
        if let Some((prefix, codec)) = known.filter(|(prefix, _)| framed.starts_with(prefix)) {
            return codec
                .validate(if header.is_some() { data } else { &data[prefix.len()..] })
                .map_err(invalid);
        }
        let frame = Frame::read(header, data).map_err(invalid)?;
        let (codec, bytes) = self.open(is_key, &frame)?;
        let prefix = if header.is_some() {
            codec.prefix(frame.id)
        } else {
            data[..data.len() - bytes.len()].to_vec()
        };
        let outcome = codec.validate(bytes).map_err(invalid);
        self.accepted[usize::from(is_key)].insert(prefix, codec);
        outcome
    }

    /// Checks that the schema of a serialized key or value belongs to the expected subject, and
    /// returns its codec and the payload.
    fn open<'d>(
        &self,
        is_key: bool,
        frame: &Frame<'d>,
    ) -> Result<(RecordCodec, &'d [u8]), Violation> {
        let strategy = if is_key { SubjectNameStrategy::Topic } else { self.strategy };
        let subject = |record_name: Option<&str>| {
            Some(self.registry.validating_subject(&strategy.subject(
                self.topic,
                is_key,
                record_name,
            )?))
        };

        let id = frame.id;
        let known_subject = subject(None);
        let entries = match id {
            SchemaId::Id(id) => self
                .registry
                .by_id(id, &known_subject.clone().unwrap_or_default())
                .unwrap_or_default(),
            SchemaId::Guid(guid) => self.registry.by_guid(Guid(guid)),
        };
        let first = entries
            .first()
            .ok_or_else(|| Violation::Unregistered(format!("schema {id} is not registered")))?;

        let open = |entry: &Entry| {
            self.validator.codec(&self.registry, entry)?.open(frame).map_err(invalid)
        };
        // Determine the subject before compiling the schema, because a compile error could reveal
        // the fields of another topic's schema. Compile first only if the subject is derived from
        // the schema's record name.
        let unnamed =
            || Violation::Invalid(format!("schema {id} has no name from which to make a subject"));
        let subject = match known_subject {
            Some(subject) => subject,
            None => subject(open(first)?.0.record_name()).ok_or_else(unnamed)?,
        };

        let foreign = || {
            Violation::Unregistered(format!(
                "schema {id} is not a version of the subject '{subject}'"
            ))
        };
        open(entries.iter().find(|entry| entry.subject == subject).ok_or_else(foreign)?)
    }
}
