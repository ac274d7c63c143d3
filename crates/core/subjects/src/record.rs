//! The records of `_schemas`, in Confluent's format: JSON without spaces. Compaction compares the
//! bytes of keys, so the order of a key's members is part of the format.

use serde::{Deserialize, Serialize};

use crate::{Config, Definition, Mode, Registry, Subject};

/// A reserved subject whose `compatibilityGroup` setting stores the highest schema id of its
/// context. It is written when the last version with that id is permanently deleted, so that the id
/// is not reused after compaction. Confluent's registry reads it as the configuration of a
/// nonexistent subject.
pub(crate) const MAX_ID_SUBJECT: &str = "__headwater.max.id";

/// The tenant name in `_schemas` records. Only Confluent Cloud uses other tenants.
const TENANT: &str = "default";

/// One record to append. A value of `None` is a tombstone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    pub key: Vec<u8>,
    pub value: Option<Vec<u8>>,
}

impl Record {
    /// A NOOP record for the schemas topic. A new registry leader writes it to find the end of the
    /// log.
    pub fn noop() -> Self {
        Self { key: Key::Noop {}.encode(), value: None }
    }

    pub(crate) fn new(key: &Key, value: &impl Serialize) -> Self {
        Self { key: key.encode(), value: Some(json(value)) }
    }

    pub(crate) fn schema(
        subject: &Subject,
        version: i32,
        id: i32,
        definition: &Definition,
        deleted: bool,
    ) -> Self {
        #[derive(Serialize)]
        struct Value<'a> {
            subject: &'a Subject,
            version: i32,
            id: i32,
            #[serde(flatten)]
            definition: &'a Definition,
            deleted: bool,
        }
        Self::new(
            &Key::Schema { subject: subject.clone(), version },
            &Value { subject, version, id, definition, deleted },
        )
    }

    pub(crate) fn config(subject: &Subject, config: &Config) -> Self {
        Self::new(
            &Key::Config { subject: subject.clone() },
            &Scoped { subject: subject.clone(), value: config },
        )
    }

    pub(crate) fn context(context: &str) -> Self {
        #[derive(Serialize)]
        struct Value<'a> {
            tenant: &'a str,
            context: &'a str,
        }
        Self::new(&Key::context(context), &Value { tenant: TENANT, context })
    }

    pub(crate) fn mode(subject: &Subject, mode: Mode) -> Self {
        Self::new(
            &Key::Mode { subject: subject.clone() },
            &Scoped { subject: subject.clone(), value: ModeValue { mode } },
        )
    }
}

/// The records to append and the response to send for a registry write. The response is valid only
/// once the records are in the log, and only if no other write was appended between computing and
/// appending them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision<T> {
    pub records: Vec<Record>,
    pub response: T,
}

/// The key of a `_schemas` record. Headwater must never add its own key type, because Confluent's
/// registry stops reading the topic at an unknown one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "keytype", rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum Key {
    Schema {
        subject: Subject,
        version: i32,
    },
    Config {
        #[serde(default, skip_serializing_if = "is_global")]
        subject: Subject,
    },
    Mode {
        #[serde(default, skip_serializing_if = "is_global")]
        subject: Subject,
    },
    DeleteSubject {
        subject: Subject,
    },
    ClearSubject {
        #[serde(default, skip_serializing_if = "is_global")]
        subject: Subject,
    },
    Context {
        #[serde(default)]
        tenant: String,
        context: String,
    },
    Noop {},
    /// The key of an association record, which is read but never written.
    Assoc {},
    #[serde(other)]
    Unknown,
}

impl Key {
    pub(crate) fn context(context: &str) -> Self {
        Self::Context { tenant: TENANT.to_owned(), context: context.to_owned() }
    }

    /// A fast parser for a schema version's key as [`Self::encode`] writes it. It may return `None`
    /// for some valid keys.
    pub(crate) fn read_usual_version(bytes: &[u8]) -> Option<(Subject, i32)> {
        let rest =
            str::from_utf8(bytes).ok()?.strip_prefix(r#"{"keytype":"SCHEMA","subject":""#)?;
        let (name, rest) = rest.strip_suffix(r#","magic":1}"#)?.split_once('"')?;
        let version = rest
            .strip_prefix(r#","version":"#)
            .filter(|digits| digits.starts_with(|c| matches!(c, '1'..='9')))?;
        let is_plain =
            !name.starts_with(':') && name.bytes().all(|byte| byte >= b' ' && byte != b'\\');
        is_plain.then_some((Subject::new(name), version.parse().ok()?))
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        #[derive(Serialize)]
        struct WithMagic<'a> {
            #[serde(flatten)]
            key: &'a Key,
            magic: u8,
        }
        json(&WithMagic { key: self, magic: u8::from(matches!(self, Self::Schema { .. })) })
    }
}

fn is_global(subject: &Subject) -> bool {
    subject.as_str().is_empty()
}

fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("records have only strings as map keys")
}

/// The value of a `_schemas` record that also contains the subject named in the record's key.
#[derive(Serialize)]
pub(crate) struct Scoped<T> {
    #[serde(skip_serializing_if = "is_global")]
    pub subject: Subject,
    #[serde(flatten)]
    pub value: T,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ModeValue {
    pub mode: Mode,
}

/// The value of `DELETE_SUBJECT`: every version up to this one is soft-deleted.
#[derive(Serialize, Deserialize)]
pub(crate) struct DeleteSubjectValue {
    pub version: i32,
}

impl Registry {
    /// Tombstones for a `_schemas` key, one for each serialization of it in the log, because other
    /// registries order the JSON fields differently.
    pub(crate) fn tombstones(&self, key: &Key) -> impl Iterator<Item = Record> + use<> {
        let others = self.spellings.get(key).cloned().unwrap_or_default();
        others.into_iter().chain([key.encode()]).map(|key| Record { key, value: None })
    }
}
