//! Merges the source's Schema Registry into a target whose `_schemas` has its own records or is
//! already promoted, and so cannot be an exact copy.
//!
//! When a migration switches to the target cluster, it appends the `_schemas` records that the
//! target lacks. The source's schemas keep their ids and versions, and the target's existing
//! schemas do not change.

use headwater_client::{Producer, Record, Uuid};

use super::Clusters;
use crate::error::Result;
use crate::exact::PartitionLog;
use crate::inventory::partition;
use crate::registry::{Entry, Registry, SCHEMAS_TOPIC};

/// The special subject whose configuration stores the highest schema id that a Headwater registry
/// has assigned in the subject's context.
const MAX_ID_SUBJECT: &str = "__headwater.max.id";
const NAMED_CONFLICTS: usize = 10;

#[derive(Default)]
pub(super) struct SchemaMerge {
    source: Registry,
    target: Registry,
    /// Why the registries cannot be merged.
    pub failure: Option<String>,
}

impl SchemaMerge {
    /// Reads the new records of the schemas topic in the source and the target cluster, given their
    /// topic ids, and checks for conflicts.
    pub(super) async fn refresh(
        &mut self,
        clusters: &Clusters,
        [source_id, target_id]: [Uuid; 2],
    ) -> Result<()> {
        let Clusters { runtime, source, target, .. } = clusters;
        let name = &partition(SCHEMAS_TOPIC, 0);
        self.source
            .catch_up(PartitionLog { runtime, admin: source, name, topic_id: source_id })
            .await?;
        self.target
            .catch_up(PartitionLog { runtime, admin: target, name, topic_id: target_id })
            .await?;
        let mut conflicts = self.conflicts();
        if conflicts.len() > NAMED_CONFLICTS {
            let others = conflicts.split_off(NAMED_CONFLICTS).len();
            conflicts.push(format!("and {others} more"));
        }
        self.failure = (!conflicts.is_empty()).then(|| {
            format!(
                "Topic {SCHEMAS_TOPIC} is not mirrored: the target has its own schemas, which \
                 conflict with the source's: {}. Correct that in the target's registry, delete the \
                 topic there, or leave it out with --set topics.exclude={SCHEMAS_TOPIC}.",
                conflicts.join("; ")
            )
        });
        Ok(())
    }

    fn conflicts(&self) -> Vec<String> {
        let Self { source, target, .. } = self;
        let by_id = target.by_id();

        let invalid = target
            .invalid_offset
            .map(|offset| format!("offset {offset} of the target is not a registry's record"));
        let mut conflicts = Vec::from_iter(invalid);
        for (key, entry) in source.entries.iter().filter(|(key, _)| key.scope().1 != MAX_ID_SUBJECT)
        {
            let (context, subject) = key.scope();
            let differs = match target.entries.get(key) {
                Some(own) if key.is_schema() => {
                    own.id() != entry.id() || own.is_deleted() != entry.is_deleted()
                }
                Some(own) => own.settings() != entry.settings(),
                // Treat a new context-wide setting as a conflict if it would also apply to the
                // target's own subjects.
                None => {
                    key.is_setting()
                        && subject.is_empty()
                        && target.entries.keys().any(|it| key.covers(it))
                }
            };
            if differs {
                conflicts.push(format!("{} differs", key.describe()));
            } else if key.is_schema()
                && by_id
                    .get(&(context, entry.id()))
                    .is_some_and(|own| own.definition() != entry.definition())
            {
                conflicts.push(format!(
                    "id {} of {} is another schema in the target",
                    entry.id(),
                    key.describe()
                ));
            }
        }

        conflicts
    }

    fn missing(&self) -> Vec<&Entry> {
        let missing = self.source.entries.iter().filter(|(key, entry)| {
            self.target
                .entries
                .get(key)
                .is_none_or(|own| key.scope().1 == MAX_ID_SUBJECT && own.max_id() < entry.max_id())
        });
        let mut entries = Vec::from_iter(missing.map(|(_, entry)| entry));
        entries.sort_by_key(|entry| entry.offset);
        entries
    }

    pub(super) fn note(&self) -> Option<String> {
        let count = self.missing().len();
        (count > 0 && self.failure.is_none()).then(|| {
            format!(
                "The target has its own {SCHEMAS_TOPIC}, which lacks {count} of the source's \
                 schemas and settings. The switch-over adds them."
            )
        })
    }

    /// Appends the source registry's records that the target's schemas topic lacks, unless the
    /// registries conflict. A concurrent schema registration can also cause a conflict, reported in
    /// `failure`.
    pub(super) async fn merge(&mut self, clusters: &Clusters) -> Result<()> {
        let ids = [self.source.topic_id, self.target.topic_id];
        self.refresh(clusters, ids).await?;
        if self.failure.is_some() {
            return Ok(());
        }
        let mut properties = clusters.target_properties.clone();
        let fixed =
            [("acks", "all"), ("enable.idempotence", "true"), ("max.request.size", "33554432")];
        properties.extend(fixed.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let producer = Producer::from_properties(&clusters.runtime, &properties)?;
        let mut deliveries = Vec::new();
        for entry in self.missing() {
            let record = Record::new(SCHEMAS_TOPIC, entry.value.to_string())
                .with_key(entry.key_bytes.clone());
            deliveries.push(producer.enqueue(record.with_partition(0)).await?);
        }
        for delivery in deliveries {
            delivery.await?;
        }
        self.refresh(clusters, ids).await
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn schema(subject: &str, id: i64, text: &str) -> [Value; 2] {
        [
            json!({"keytype": "SCHEMA", "subject": subject, "version": 1}),
            json!({"id": id, "schema": text}),
        ]
    }

    fn merge(source: &[[Value; 2]], target: &[[Value; 2]]) -> SchemaMerge {
        let [source, target] = [source, target].map(|records| {
            let mut registry = Registry::default();
            for (offset, [key, value]) in (0..).zip(records) {
                let value = (!value.is_null()).then(|| value.to_string().into_bytes());
                registry
                    .apply(offset, key.to_string().as_bytes(), value.as_deref())
                    .expect("a valid record");
            }
            registry
        });
        SchemaMerge { source, target, failure: None }
    }

    #[test]
    fn equal_unrelated_and_removed_schemas_do_not_conflict() {
        let mut equal = schema("a", 1, "int");
        equal[1]["schemaType"] = "AVRO".into();
        let [key, _] = schema("removed", 3, "");
        let deletion =
            [json!({"keytype": "DELETE_SUBJECT", "subject": "c"}), json!({"version": 1})];
        let merge = merge(
            &[schema("a", 1, "int"), schema("c", 2, "long"), schema("b", 3, "float"), deletion],
            &[
                equal,
                schema(":.other:c", 2, "bytes"),
                schema("removed", 3, "bytes"),
                [key, Value::Null],
            ],
        );
        assert_eq!(merge.conflicts().join("; "), "");
        assert_eq!(
            Vec::from_iter(merge.missing().iter().map(|it| (it.id(), it.is_deleted()))),
            [(2, true), (3, false)]
        );
    }

    #[test]
    fn an_id_a_version_or_a_global_setting_with_two_meanings_conflicts() {
        let config =
            [json!({"keytype": "CONFIG", "subject": null}), json!({"compatibilityLevel": "NONE"})];
        for (record, conflict) in [
            (schema("b", 1, "long"), "id 1 of version 1 of b is another schema in the target"),
            (schema("a", 2, "int"), "version 1 of a differs"),
            (config, "the global config differs"),
        ] {
            assert_eq!(merge(&[record], &[schema("a", 1, "int")]).conflicts(), [conflict]);
        }
    }
}
