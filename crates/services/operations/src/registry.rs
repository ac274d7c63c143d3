//! The state of a Schema Registry, as its topic `_schemas` stores it.

use std::collections::BTreeMap;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::{Admin, ErrorCode, Runtime, Uuid};
use headwater_records::Record;
use serde::Deserialize;
use serde_json::Value;

use crate::error::Result;
use crate::inventory::partition;
use crate::partition_log::PartitionLog;

pub(crate) const SCHEMAS_TOPIC: &str = "_schemas";

/// The parsed JSON key of a record in the schemas topic. Keys cannot be compared as bytes, because
/// registries order the JSON members differently.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(crate) struct Key {
    keytype: String,
    subject: Option<String>,
    version: Option<i64>,
}

impl Key {
    /// Splits the subject of a `_schemas` key into its registry context and unqualified name. The
    /// name is empty for a context-wide setting.
    pub(crate) fn scope(&self) -> (&str, &str) {
        let subject = self.subject.as_deref().unwrap_or_default();
        subject.strip_prefix(":.").and_then(|rest| rest.split_once(':')).unwrap_or(("", subject))
    }

    pub(crate) fn is_schema(&self) -> bool {
        self.keytype == "SCHEMA"
    }

    pub(crate) fn is_setting(&self) -> bool {
        self.keytype == "CONFIG" || self.keytype == "MODE"
    }

    pub(crate) fn covers(&self, schema: &Key) -> bool {
        schema.is_schema() && [schema.scope(), (schema.scope().0, "")].contains(&self.scope())
    }

    pub(crate) fn describe(&self) -> String {
        match (self.version, &self.subject) {
            (Some(version), Some(subject)) => format!("version {version} of {subject}"),
            (None, Some(subject)) => format!("the {} of {subject}", self.keytype.to_lowercase()),
            (_, None) => format!("the global {}", self.keytype.to_lowercase()),
        }
    }
}

pub(crate) struct Entry {
    /// The offset of the key's first record. It orders the writes, so that a schema is written
    /// after those that it references.
    pub offset: i64,
    pub key_bytes: Vec<u8>,
    pub value: Value,
}

impl Entry {
    pub(crate) fn id(&self) -> i64 {
        self.value["id"].as_i64().unwrap_or(-1)
    }

    pub(crate) fn max_id(&self) -> Option<i64> {
        self.value["compatibilityGroup"].as_str()?.parse().ok()
    }

    pub(crate) fn is_deleted(&self) -> bool {
        self.value["deleted"] == true
    }

    /// Returns the fields that define a schema, for comparing schemas between registries. A field
    /// with its default value counts as absent, because only some registries write defaults.
    pub(crate) fn definition(&self) -> [Option<&Value>; 5] {
        let is_default = |it: &Value| {
            it.is_null() || it.as_str() == Some("AVRO") || it.as_array().is_some_and(Vec::is_empty)
        };
        ["schema", "schemaType", "references", "metadata", "ruleSet"]
            .map(|name| self.value.get(name).filter(|it| !is_default(it)))
    }

    /// Returns the non-null JSON fields of a schemas topic record that stores registry settings.
    /// `subject` is excluded, because only some registries include it in the value.
    pub(crate) fn settings(&self) -> BTreeMap<&String, &Value> {
        self.value
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(name, it)| *name != "subject" && !it.is_null())
            .collect()
    }
}

/// A schema registry's state as read from its schemas topic: the latest value of each key.
#[derive(Default)]
pub(crate) struct Registry {
    pub topic_id: Uuid,
    next_offset: i64,
    pub entries: BTreeMap<Key, Entry>,
    pub invalid_offset: Option<i64>,
}

impl Registry {
    /// Reads a cluster's schemas topic; `None` if it has none.
    pub(crate) async fn of_cluster(runtime: &Runtime, admin: &Admin) -> Result<Option<Self>> {
        let topic_id = match admin.describe_topics(&[SCHEMAS_TOPIC.to_owned()]).await?.pop() {
            Some((_, Err(error))) if error.is(ErrorCode::UnknownTopicOrPartition) => {
                return Ok(None);
            }
            Some((_, described)) => described?.id,
            None => return Ok(None),
        };

        let name = &partition(SCHEMAS_TOPIC, 0);
        let mut registry = Self::default();
        registry.catch_up(PartitionLog { runtime, admin, name, topic_id }).await?;
        Ok(Some(registry))
    }

    pub(crate) fn schemas(&self) -> impl Iterator<Item = (&Key, &Entry)> {
        self.entries.iter().filter(|(key, _)| key.is_schema())
    }

    /// The schemas by their context and id.
    pub(crate) fn by_id(&self) -> BTreeMap<(&str, i64), &Entry> {
        self.schemas().map(|(key, entry)| ((key.scope().0, entry.id()), entry)).collect()
    }

    /// The schemas that a schema references. An unqualified subject is in its context.
    pub(crate) fn references(&self, key: &Key, entry: &Entry) -> Vec<(&Key, &Entry)> {
        let find = |reference: &Value| {
            let subject = match (key.scope().0, reference["subject"].as_str()?) {
                (context, name) if context.is_empty() || name.starts_with(":.") => name.to_owned(),
                (context, name) => format!(":.{context}:{name}"),
            };
            let version = reference["version"].as_i64();
            self.entries.get_key_value(&Key { subject: Some(subject), version, ..key.clone() })
        };
        entry.value["references"].as_array().into_iter().flatten().filter_map(find).collect()
    }

    /// Applies the next record of the schemas topic.
    pub(crate) fn add(&mut self, record: &Record<'_>) {
        if self.apply(record.offset.0, record.key.unwrap_or_default(), record.value).is_err() {
            self.invalid_offset = Some(record.offset.0);
        }
    }

    pub(crate) async fn catch_up(&mut self, log: PartitionLog<'_>) -> Result<()> {
        let start = log.list_offset(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
        let end = log.list_offset(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        if self.topic_id != log.topic_id || !(start..=end).contains(&self.next_offset) {
            *self = Self { topic_id: log.topic_id, next_offset: start, ..Self::default() };
        }
        log.for_each_record(self.next_offset..end, |record| self.add(record)).await?;
        self.next_offset = end;
        Ok(())
    }

    pub(crate) fn apply(
        &mut self,
        offset: i64,
        key_bytes: &[u8],
        value: Option<&[u8]>,
    ) -> serde_json::Result<()> {
        let mut key: Key = serde_json::from_slice(key_bytes)?;
        key.subject.take_if(|subject| subject.is_empty());
        let value = value.map(serde_json::from_slice).transpose()?.map(Value::Object);

        match (key.keytype.as_str(), value) {
            // Apply a subject deletion to the in-memory entries. Copying the deletion record to the
            // target registry would also delete schema versions that are registered only there.
            ("DELETE_SUBJECT", Some(value)) => {
                let schema = |version| Key {
                    keytype: "SCHEMA".to_owned(),
                    subject: key.subject.clone(),
                    version,
                };
                for (_, entry) in
                    self.entries.range_mut(schema(None)..=schema(value["version"].as_i64()))
                {
                    entry.value["deleted"] = true.into();
                }
            }
            ("CLEAR_SUBJECT", Some(_)) => {
                self.entries.retain(|it, entry| !(key.covers(it) && entry.is_deleted()))
            }
            (_, value) => {
                if !key.is_schema() && !key.is_setting() {
                    // Identify other record types by their raw key bytes, because their keys have
                    // fields that are not parsed.
                    key.subject = Some(String::from_utf8_lossy(key_bytes).into_owned());
                }
                let offset = self.entries.remove(&key).map_or(offset, |old| old.offset);
                self.entries
                    .extend(value.map(|value| {
                        (key, Entry { offset, key_bytes: key_bytes.to_vec(), value })
                    }));
            }
        }

        Ok(())
    }
}
