//! Repairs a CDC topic that differs from its table. For each differing key, writes a snapshot read
//! event if the table has the row, and a delete event otherwise.
//!
//! The source task writes repair events while paused after the table scan, and only for keys
//! without a recent record. Such a key has not changed between the scan and the task's position, so
//! a repair never overwrites a newer value.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_connect_data::{ConnectError, Record, Result, Schema, Struct, Value, json};
use headwater_connector_api::tables::{CapturedTable, Effect, SourceTables, TableRow};
use headwater_connector_api::{Context, Fields};
use tokio::sync::mpsc;

use super::comparison::truncated;
use super::digest::bytes_digest;
use super::events::{Consumed, Events, KeyForm};
use super::keys::{KEY_FORMAT, folded};
use super::results::{Finding, Findings, Key};
use super::topics::{SUPERSEDES, TopicReader};
use super::writers::is_own_key;
use super::{Job, commits};
use crate::encoded::EncodedRecords;

/// The size limit for the records of one repair.
const MAX_BYTES: usize = 32 << 20;

// The reasons for which an extra key is not deleted.
pub(super) const ROUTED: &str = "a transform routes records to it, and the keys may belong to \
    another table";
pub(super) const UNPROVEN: &str = "their records do not prove that they come from this table. If \
    the topic has no other writer, repeat with --force";
pub(super) const SIMILAR: &str = "they differ from keys of existing rows only in case, accents or \
    trailing spaces. If every consumer distinguishes such keys, repeat with --force";
pub(super) const UNDELETABLE: &str =
    "with its settings, the connector cannot make a delete for these keys";

pub(super) struct Repair<'a> {
    job: &'a Job,
    events: Events,
    reader: TopicReader<'a>,
    encoded: EncodedRecords,
    /// For each topic and key to repair, the `index` that identifies its encoded repair records.
    planned: HashMap<Key, usize>,
    /// The indexes of the planned keys that have, or will have, records in several partitions.
    moved: HashSet<usize>,
    /// The extra keys that no row resembles, by their [`folded`] text. A sink whose collation takes
    /// two keys for equal would delete the row of one for the other.
    deletable: HashMap<Key, Vec<String>>,
}

impl<'a> Repair<'a> {
    pub(super) fn new(job: &'a Job, events: Events, reader: TopicReader<'a>) -> Self {
        let (encoded, planned, moved, deletable) = Default::default();
        Self { job, events, reader, encoded, planned, moved, deletable }
    }

    pub(super) async fn run(
        mut self,
        mut findings: Findings,
        tables: &dyn SourceTables,
        context: &Context,
        task_position: &Fields,
    ) -> Result<()> {
        self.job.begin("reading the differing rows");

        let properties = self.job.connector.properties();
        let keys = &mut findings.keys;
        let topics: BTreeSet<_> = keys.keys().map(|(topic, _)| topic).collect();
        let names: Vec<_> = topics
            .into_iter()
            .flat_map(|topic| &self.events.topics[topic].tables)
            .map(|table| table.name.clone())
            .collect();
        for (topic, key) in keys.keys() {
            self.deletable.entry((Arc::clone(topic), folded(key))).or_default().push(key.clone());
        }

        let (sender, mut batches) = mpsc::channel(1);
        let scan = tables.scan(properties, context, &names, task_position, sender);
        tokio::try_join!(scan, async {
            while let Some(batch) = batches.recv().await {
                self.job.report.send_modify(|report| report.rows_read += batch.len() as u64);
                for mut event in batch {
                    let scanned = self.events.of_scanned(event.clone()).await?;
                    self.protect(&scanned.row);
                    let finding = keys.remove_entry(&(scanned.row.table, scanned.row.key));
                    if let Some((key, finding)) = finding.filter(|_| scanned.is_writable) {
                        set(&mut event, "source", "snapshot", "incremental".into());
                        self.plan(key, &finding, vec![event]).await?;
                    }
                }
            }
            Ok(())
        })?;

        let reads = self.encoded.records.len();
        // List the tables again, so that delete events have a current log position, and none are
        // written for a renamed or dropped table.
        let listing = tables.list_at(properties, context, task_position).await?;
        self.plan_deletes(findings, listing.tables).await?;

        // Emit the delete events before the snapshot read events that restore missing rows.
        // Otherwise inserting a missing row in a downstream database could violate a unique
        // constraint because of a stale row.
        self.encoded.records.rotate_left(reads);
        self.follow_sinks().await?;
        self.write().await
    }

    /// Withdraws the deletes that a sink could apply to this existing row. A forced repair keeps
    /// them.
    fn protect(&mut self, row: &TableRow) {
        if self.job.is_forced {
            return;
        }
        let similar = self.deletable.remove(&(Arc::clone(&row.table), folded(&row.key)));
        for key in similar.into_iter().flatten() {
            self.planned.remove(&(Arc::clone(&row.table), key));
        }
    }

    async fn plan(&mut self, key: Key, finding: &Finding, events: Vec<Record>) -> Result<()> {
        if self.encoded.bytes.len() >= MAX_BYTES {
            return Ok(());
        }

        // Every key has at least one record, so their number so far is a new index.
        let index = self.encoded.records.len();
        for event in events {
            let encoded = self.events.pipeline.encode(index, event, &mut self.encoded).await;
            encoded.map_err(|failure| failure.error)?;
        }

        let bytes = self.encoded.records.last().and_then(|record| record.key.clone());
        let key_digest = bytes_digest(bytes.map(|range| &self.encoded.bytes[range]));
        let partitions = self.reader.ends.keys().filter(|it| it.topic == *key.0);
        if finding.is_moved
            || (finding.key_digest.is_some_and(|old| old != key_digest) && partitions.count() > 1)
        {
            self.moved.insert(index);
        }
        self.planned.insert(key, index);
        Ok(())
    }

    async fn plan_deletes(&mut self, findings: Findings, tables: Vec<CapturedTable>) -> Result<()> {
        let tables = self.events.owners(tables);
        let is_forced = self.job.is_forced;
        let mut refusals = BTreeSet::new();

        for ((topic, key), finding) in findings.keys {
            let reason = match tables.get(&topic) {
                None => ROUTED,
                Some(_)
                    if !is_forced && !is_own_key(&finding.writers, &findings.writers_of_rows) =>
                {
                    UNPROVEN
                }
                Some(_) if !self.deletable.contains_key(&(Arc::clone(&topic), folded(&key))) => {
                    SIMILAR
                }
                Some(table) => {
                    let events = deletion(table, &key).unwrap_or_default();
                    if self.events.deletes(&events, &topic, &key).await? {
                        self.plan((topic, key), &finding, events).await?;
                        continue;
                    }
                    UNDELETABLE
                }
            };
            refusals.insert((topic, reason));
        }

        for (topic, reason) in refusals {
            self.job.note(&format!("Extra keys of {topic} were not deleted: {reason}."));
        }
        Ok(())
    }

    /// Waits until the sinks have passed the old records of moved keys, which they could otherwise
    /// apply after the repair, and marks the repair records of those keys.
    async fn follow_sinks(&mut self) -> Result<()> {
        let moved = self.planned.iter().filter(|(_, index)| self.moved.contains(index));
        for topic in BTreeSet::from_iter(moved.map(|((topic, _), _)| Arc::clone(topic))) {
            if let Some(sink) = commits::await_sinks(self.job, &topic, &self.reader.recent).await? {
                self.job.note(&format!(
                    "Moved keys of {topic} were not repaired: connector {sink} has not passed their \
                     earlier records. Repeat the repair when it has caught up."
                ));
                self.planned.retain(|key, index| key.0 != topic || !self.moved.contains(index));
            }
        }

        self.encoded.add_header(SUPERSEDES, |record| self.moved.contains(&record.index));
        Ok(())
    }

    async fn write(mut self) -> Result<()> {
        if self.encoded.bytes.len() >= MAX_BYTES {
            self.job.note(&format!(
                "A repair writes at most {} MiB. Repeat it, or take an incremental snapshot.",
                MAX_BYTES >> 20
            ));
        }

        let planned = self.planned.len();
        // Drop the repairs of keys that have newer records in the topic. This is repeated while the
        // source task is paused; doing it now keeps that pause short.
        self.discard_changed().await?;

        let barrier = self.job.reach_barrier().await?;
        self.job.begin("writing the repairs");
        self.discard_changed().await?;

        let kept: BTreeSet<_> = self.planned.values().collect();
        self.encoded.records.retain(|record| kept.contains(&record.index));
        barrier.release(self.encoded).await?;
        tracing::info!(keys = kept.len(), "wrote the repair records");

        if kept.len() < planned {
            self.job.note(&format!(
                "Keys that changed before their repair: {}. Verify again.",
                planned - kept.len()
            ));
        }
        self.job.report.send_modify(|report| {
            for (topic, _) in self.planned.keys() {
                report.destinations.entry(topic.to_string()).or_default().repaired += 1;
            }
        });
        Ok(())
    }

    async fn discard_changed(&mut self) -> Result<()> {
        self.reader.extend().await?;
        while let Some(batch) = self.reader.next().await? {
            for record in Vec::from_iter(batch.records()) {
                let Consumed { effect, key_form, .. } = self.events.of_consumed(&record).await?;
                match effect {
                    _ if !matches!(key_form, KeyForm::Present) => {
                        return Err(rekeyed(record.topic));
                    }
                    Effect::Write(row) | Effect::Delete(row) => {
                        self.protect(&row);
                        self.planned.remove(&(row.table, row.key));
                    }
                    Effect::Truncate(topic) => return Err(truncated(&topic)),
                    Effect::Invalid => return Err(unreadable(&record)),
                    Effect::None => {}
                }
            }
        }
        Ok(())
    }
}

pub(super) fn rekeyed(topic: &str) -> ConnectError {
    ConnectError::retriable(format!(
        "The key of {topic} changed during the verification. Try again."
    ))
}

/// Creates the error that stops a repair when a topic record cannot be parsed as a change event.
/// The record may be newer than the table scan, and could have changed any key.
pub(super) fn unreadable(record: &ConsumedRecord<'_>) -> ConnectError {
    ConnectError::data(format!(
        "The new record at offset {} of {} is not a change event with a key.",
        record.offset(),
        record.place()
    ))
}

/// Builds the table's delete event and tombstone for a key given as JSON. As with PostgreSQL's
/// default replica identity, the event's `before` field has only the key columns' values.
pub(super) fn deletion(table: &CapturedTable, key: &str) -> Option<Vec<Record>> {
    let schema = table.blank.key.schema.as_ref()?;
    let key = match (json::read(key, Some(schema), KEY_FORMAT), schema.fields()) {
        (Ok(Value::Struct(key)), _) => key,
        // Rebuild a single-field key struct from its bare value, which the `ExtractField$Key`
        // transform produces.
        (_, [field]) => Struct::from_values(
            schema.clone(),
            vec![json::read(key, Some(&field.schema), KEY_FORMAT).ok()?],
        ),
        _ => return None,
    };
    let row = table.blank.value.value.get("after")?.as_struct()?.schema();
    let is_hidden = |name: &str| row.field(name).is_some_and(|field| is_masked(&field.schema));
    let mut events = table.deletion.clone();
    for event in &mut events {
        event.key = key.clone().into();
        for (field, value) in key.iter().filter(|(field, _)| !is_hidden(&field.name)) {
            set(event, "before", &field.name, value.clone());
        }
    }
    Some(events)
}

/// Whether the settings mask or truncate the values of the column with this schema.
pub(super) fn is_masked(schema: &Schema) -> bool {
    schema.parameter("masked").or(schema.parameter("truncateLength")).is_some()
}

/// Sets `field` in the struct `block`, such as `source`, of a Debezium change event. Does nothing
/// if either is missing.
pub(super) fn set(event: &mut Record, block: &str, field: &str, value: Value) {
    if let Value::Struct(envelope) = &mut event.value.value
        && let Some(index) = envelope.schema().field_index(block)
        && let Value::Struct(block) = &mut envelope.values_mut()[index]
        && let Some(index) = block.schema().field_index(field)
    {
        block.values_mut()[index] = value;
    }
}
