//! Applies the records of `_schemas` to the registry's state. It accepts what other registries
//! write: JSON fields in any order, unknown fields and key types, and schemas that no longer parse.

use std::ops::Range;
use std::sync::Arc;

use serde::Deserialize;

use crate::metadata::or_default;
use crate::record::{DeleteSubjectValue, Key, MAX_ID_SUBJECT, ModeValue};
use crate::state::Ids;
use crate::{
    Association, Config, Context, Definition, Entry, Metadata, Reference, Registry, RuleSet,
    SchemaRequest, SchemaText, Subject, VersionSelector,
};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct SchemaValue {
    id: i32,
    schema: String,
    /// The schema text before JSON unescaping, which is used instead of `schema` if set.
    #[serde(skip)]
    undecoded: Option<SchemaText>,
    schema_type: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    references: Vec<Reference>,
    metadata: Option<Metadata>,
    rule_set: Option<RuleSet>,
    #[serde(default, deserialize_with = "or_default")]
    deleted: bool,
}

/// Why a record of `_schemas` is skipped.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    #[error("invalid key: {cause}")]
    Key { cause: serde_json::Error },
    #[error(transparent)]
    Value(serde_json::Error),
    #[error("id {id} already names version {version} of '{subject}'")]
    IdInUse { id: i32, subject: Subject, version: i32 },
}

fn decode<'a, T: Deserialize<'a>>(value: &'a [u8]) -> Result<T, ApplyError> {
    serde_json::from_slice(value).map_err(ApplyError::Value)
}

impl SchemaValue {
    fn decode(bytes: Vec<u8>) -> Result<Self, ApplyError> {
        match Self::decode_around_text(&bytes) {
            Some((value, text)) => {
                Ok(Self { undecoded: Some(SchemaText::within(bytes, text)), ..value })
            }
            None => decode(&bytes),
        }
    }

    /// Parses a `_schemas` value without decoding its schema text, and returns the text's byte
    /// range. It relies on registries writing `schema` as the second-to-last JSON member.
    fn decode_around_text(bytes: &[u8]) -> Option<(Self, Range<usize>)> {
        const MEMBER: &[u8] = br#","schema":"#;
        let ends = [&br#","deleted":false}"#[..], br#","deleted":true}"#];
        let (rest, end) = ends.into_iter().find_map(|end| Some((bytes.strip_suffix(end)?, end)))?;
        let start = rest.windows(MEMBER.len()).position(|window| window == MEMBER)? + MEMBER.len();
        let text = SchemaText::is_simple_json(&rest[start..]).then_some(start..rest.len())?;
        let others = [&rest[..start], br#""""#, end].concat();
        // Parse from `str`, so that the JSON parser does not check each string for UTF-8 again.
        Some((serde_json::from_str(str::from_utf8(&others).ok()?).ok()?, text))
    }
}

impl Registry {
    /// Applies the next record. An error says why the record was skipped; the state is then
    /// unchanged.
    pub fn apply(
        &mut self,
        key_bytes: &[u8],
        value: Option<&[u8]>,
        timestamp_ms: i64,
    ) -> Result<(), ApplyError> {
        self.apply_owned(key_bytes, value.map(<[u8]>::to_vec), timestamp_ms)
    }

    /// Applies a `_schemas` record like [`Self::apply`], but takes ownership of the value to avoid
    /// copying the schema text.
    pub fn apply_owned(
        &mut self,
        key_bytes: &[u8],
        mut value: Option<Vec<u8>>,
        timestamp_ms: i64,
    ) -> Result<(), ApplyError> {
        // Fast path: nearly all `_schemas` records are schema versions whose key is serialized as
        // we would write it.
        if let Some((subject, version)) = Key::read_usual_version(key_bytes)
            && let Some(value) = value.take()
        {
            return self.put_version(&subject, version, SchemaValue::decode(value)?, timestamp_ms);
        }
        let key: Key =
            serde_json::from_slice(key_bytes).map_err(|cause| ApplyError::Key { cause })?;
        match &value {
            Some(value) => self.put(&key, key_bytes, value, timestamp_ms)?,
            None => self.remove(&key, key_bytes),
        }
        if !matches!(key, Key::Assoc {} | Key::Unknown) {
            self.track_spelling(key, key_bytes, value.is_some());
        }
        Ok(())
    }

    fn put(
        &mut self,
        key: &Key,
        key_bytes: &[u8],
        value: &[u8],
        timestamp_ms: i64,
    ) -> Result<(), ApplyError> {
        match key {
            Key::Schema { subject, version } => self.put_version(
                subject,
                *version,
                SchemaValue::decode(value.to_vec())?,
                timestamp_ms,
            )?,
            Key::Config { subject } if subject.unqualified() == MAX_ID_SUBJECT => {
                let max =
                    decode::<Config>(value)?.compatibility_group.and_then(|text| text.parse().ok());
                let ids = self.ids_mut(subject);
                ids.max = ids.max.max(max.unwrap_or(0));
            }
            Key::Config { subject } => {
                drop(self.configs.insert(subject.clone(), Arc::new(decode(value)?)))
            }
            Key::Mode { subject } => {
                self.modes.insert(subject.clone(), decode::<ModeValue>(value)?.mode);
            }
            Key::DeleteSubject { subject } => {
                let last = decode::<DeleteSubjectValue>(value)?.version;
                let live: Vec<Entry> = self
                    .live_entries(subject)
                    .filter(|entry| entry.version <= last)
                    .cloned()
                    .collect();
                for entry in live {
                    self.insert(Entry { deleted: true, ..entry });
                }
            }
            Key::ClearSubject { subject } => {
                let deleted: Vec<Entry> =
                    self.entries_in(subject).filter(|entry| entry.deleted).cloned().collect();
                for entry in deleted {
                    self.remove_version(&entry.subject, entry.version);
                }
            }
            Key::Context { context, .. } => drop(self.contexts.insert(Context::new(context))),
            Key::Assoc {} => {
                let association = Association { update_ts: timestamp_ms, ..decode(value)? };
                self.associations.insert(key_bytes.to_vec(), association);
            }
            Key::Noop {} | Key::Unknown => {}
        }

        Ok(())
    }

    fn remove(&mut self, key: &Key, key_bytes: &[u8]) {
        match key {
            Key::Schema { subject, version } => self.remove_version(subject, *version),
            Key::Config { subject } => drop(self.configs.remove(subject)),
            Key::Mode { subject } => _ = self.modes.remove(subject),
            Key::Context { context, .. } => drop(self.contexts.remove(&Context::new(context))),
            Key::Assoc {} => drop(self.associations.remove(key_bytes)),
            Key::DeleteSubject { .. } | Key::ClearSubject { .. } | Key::Noop {} | Key::Unknown => {}
        }
    }

    fn put_version(
        &mut self,
        subject: &Subject,
        version: i32,
        value: SchemaValue,
        timestamp_ms: i64,
    ) -> Result<(), ApplyError> {
        let SchemaValue {
            id,
            schema,
            undecoded,
            schema_type,
            references,
            metadata,
            rule_set,
            deleted,
        } = value;
        let mut definition = Definition::from(SchemaRequest {
            schema,
            schema_type,
            references,
            metadata,
            rule_set,
            id: None,
            version,
        });
        definition.schema = undecoded.unwrap_or(definition.schema);

        let may_be_known = id <= self.max_id(subject.context());
        let (definition, guid) = match may_be_known
            .then(|| self.entries_with_id(subject.context(), id).next())
            .flatten()
        {
            // Skip a schema whose id already belongs to a different schema, as Confluent's registry
            // does, because produced records may already carry that id.
            Some(first) if first.definition.schema != definition.schema => {
                return Err(ApplyError::IdInUse {
                    id,
                    subject: first.subject.clone(),
                    version: first.version,
                });
            }
            Some(first) if *first.definition == definition => {
                (first.definition.clone(), first.guid.clone())
            }
            _ => (Arc::new(definition), Arc::default()),
        };

        self.insert(Entry {
            subject: subject.clone(),
            version,
            id,
            guid,
            reprinted: Arc::default(),
            definition,
            deleted,
            timestamp_ms: Some(timestamp_ms),
        });
        Ok(())
    }

    /// Adds an entry to every index, in place of the one with the same subject and version.
    fn insert(&mut self, entry: Entry) {
        let entry = Arc::new(entry);
        if let Some(replaced) =
            self.versions.insert((entry.subject.clone(), entry.version), entry.clone())
        {
            self.remove_from_indexes(&replaced);
        }
        self.references.extend(reference_pairs(&entry));
        let ids = self.ids_mut(&entry.subject);
        ids.max = ids.max.max(entry.id);
        if let Some(index) = ids.by_guid.0.get_mut() {
            index.insert((entry.guid(), entry.id));
        }
        ids.entries.insert((entry.id, entry.subject.clone(), entry.version), entry);
    }

    fn remove_version(&mut self, subject: &Subject, version: i32) {
        // Look the version up first: removing a missing key would copy map nodes that a snapshot
        // shares.
        let Some(entry) = self.entry(subject, VersionSelector::Number(version)).cloned() else {
            return;
        };
        self.versions.remove(&(subject.clone(), version));
        self.remove_from_indexes(&entry);
    }

    fn remove_from_indexes(&mut self, entry: &Entry) {
        let subject = &entry.subject;
        for pair in reference_pairs(entry) {
            self.references.remove(&pair);
        }
        self.ids_mut(subject).entries.remove(&(entry.id, subject.clone(), entry.version));
        if self
            .entries_with_id(subject.context(), entry.id)
            .all(|other| other.guid() != entry.guid())
            && let Some(index) = self.ids_mut(subject).by_guid.0.get_mut()
        {
            index.remove(&(entry.guid(), entry.id));
        }
    }

    fn ids_mut(&mut self, subject: &Subject) -> &mut Ids {
        if !self.ids.contains_key(subject.context()) {
            self.ids.insert(Context::new(subject.context()), Ids::default());
        }
        self.ids.get_mut(subject.context()).expect("inserted above")
    }

    fn track_spelling(&mut self, key: Key, bytes: &[u8], is_live: bool) {
        if key.encode() == bytes {
            return;
        }
        let mut spellings = self.spellings.remove(&key).unwrap_or_default();
        spellings.retain(|other| other != bytes);
        spellings.extend(is_live.then(|| bytes.to_vec()));
        if !spellings.is_empty() {
            self.spellings.insert(key, spellings);
        }
    }
}

fn reference_pairs(entry: &Entry) -> impl Iterator<Item = ((Subject, i32), (Subject, i32))> {
    let references = entry.definition.references.iter();
    references.map(|it| {
        ((entry.subject.sibling(&it.subject), it.version), (entry.subject.clone(), entry.version))
    })
}
