//! Repairs a CDC topic that differs from its table. For each differing key, writes a snapshot read
//! event if the table has the row, and a delete event otherwise.
//!
//! The source task writes repair events while paused after the table scan, and only for keys
//! without a recent record. Such a key has not changed between the scan and the task's position, so
//! a repair never overwrites a newer value.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_connect_data::{ConnectError, Record, Result, Struct, Value, json};
use headwater_connector_api::tables::{CapturedTable, Effect, SourceTables};
use headwater_connector_api::{Context, Fields};
use tokio::sync::mpsc;

use super::Job;
use super::comparison::{Keys, truncated};
use super::events::{Events, KEY_FORMAT, unless_invalid};
use super::topics::TopicReader;
use crate::pipeline::EncodedRecords;

/// The size limit for the records of one repair.
const MAX_BYTES: usize = 32 << 20;

pub(super) struct Repair<'a> {
    job: &'a Job,
    events: Events,
    reader: TopicReader<'a>,
    encoded: EncodedRecords,
    /// For each topic and key to repair, the `index` that identifies its encoded repair records.
    planned: HashMap<(Arc<str>, String), usize>,
}

impl<'a> Repair<'a> {
    pub(super) fn new(job: &'a Job, events: Events, reader: TopicReader<'a>) -> Self {
        Self { job, events, reader, encoded: EncodedRecords::default(), planned: HashMap::new() }
    }

    pub(super) async fn run(
        mut self,
        mut keys: Keys,
        tables: &dyn SourceTables,
        context: &Context,
        task_position: &Fields,
    ) -> Result<()> {
        self.job.begin("reading the differing rows");

        let properties = self.job.connector.properties();
        let topics: BTreeSet<_> = keys.iter().map(|(topic, _)| topic).collect();
        let names: Vec<_> = topics
            .into_iter()
            .flat_map(|topic| &self.events.topics[topic].tables)
            .map(|table| table.name.clone())
            .collect();

        let (sender, mut batches) = mpsc::channel(1);
        let scan = tables.scan(properties, context, &names, task_position, sender);
        tokio::try_join!(scan, async {
            while let Some(batch) = batches.recv().await {
                self.job.report.send_modify(|report| report.rows_read += batch.len() as u64);
                for mut event in batch {
                    let row = self.events.of_scanned(event.clone()).await?;
                    if let Some(key) = keys.take(&(row.table, row.key)) {
                        set(&mut event, "source", "snapshot", "incremental".into());
                        self.plan(key, vec![event]).await?;
                    }
                }
            }
            Ok(())
        })?;

        let reads = self.encoded.records.len();
        // List the tables again, so that delete events have a current log position, and none are
        // written for a renamed or dropped table.
        self.plan_deletes(keys, tables.list(properties, context).await?).await?;

        // Emit the delete events before the snapshot read events that restore missing rows.
        // Otherwise inserting a missing row in a downstream database could violate a unique
        // constraint because of a stale row.
        self.encoded.records.rotate_left(reads);
        self.write().await
    }

    async fn plan(&mut self, key: (Arc<str>, String), events: Vec<Record>) -> Result<()> {
        if self.encoded.bytes.len() < MAX_BYTES {
            let index = self.planned.len();
            self.planned.insert(key, index);
            for event in events {
                self.events
                    .pipeline
                    .encode(index, event, &mut self.encoded)
                    .await
                    .map_err(|failure| failure.error)?;
            }
        }
        Ok(())
    }

    async fn plan_deletes(&mut self, keys: Keys, tables: Vec<CapturedTable>) -> Result<()> {
        let tables: HashMap<_, _> =
            tables.into_iter().map(|table| (Arc::clone(&table.blank.topic), table)).collect();
        let mut refusals = BTreeSet::new();
        for (topic, key) in keys {
            let Some(table) = tables.get(&topic) else {
                refusals.insert((
                    topic,
                    "a transform routes records to it, so the keys may belong to other tables or \
                     connectors",
                ));
                continue;
            };
            let events = deletion(table, &key).unwrap_or_default();
            if self.deletes(&events, &key).await? {
                self.plan((topic, key), events).await?;
            } else {
                refusals.insert((
                    topic,
                    "with its settings, the connector cannot make a delete for these keys",
                ));
            }
        }
        for (topic, reason) in refusals {
            self.job.note(&format!("Extra keys of {topic} were not deleted: {reason}."));
        }
        Ok(())
    }

    /// Whether these change events, after the connector's transforms and converters, delete the row
    /// with `key` and have no other effect.
    async fn deletes(&mut self, events: &[Record], key: &str) -> Result<bool> {
        let mut is_deleted = false;
        for event in events {
            match unless_invalid(self.events.of_event(event.clone()).await)? {
                Some(Effect::Delete(row)) if row.key == key && row.table == event.topic => {
                    is_deleted = true
                }
                Some(Effect::None) => {}
                _ => return Ok(false),
            }
        }
        Ok(is_deleted)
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
                match self.events.of_consumed(&record).await? {
                    Effect::Write(row) | Effect::Delete(row) => {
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
fn deletion(table: &CapturedTable, key: &str) -> Option<Vec<Record>> {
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
    let is_hidden = |name: &str| {
        row.field(name).is_some_and(|field| {
            field.schema.parameter("masked").or(field.schema.parameter("truncateLength")).is_some()
        })
    };
    let mut events = table.deletion.clone();
    for event in &mut events {
        event.key = key.clone().into();
        for (field, value) in key.iter().filter(|(field, _)| !is_hidden(&field.name)) {
            set(event, "before", &field.name, value.clone());
        }
    }
    Some(events)
}

/// Sets `field` in the struct `block`, such as `source`, of a Debezium change event. Does nothing
/// if either is missing.
fn set(event: &mut Record, block: &str, field: &str, value: Value) {
    if let Value::Struct(envelope) = &mut event.value.value
        && let Some(index) = envelope.schema().field_index(block)
        && let Value::Struct(block) = &mut envelope.values_mut()[index]
        && let Some(index) = block.schema().field_index(field)
    {
        block.values_mut()[index] = value;
    }
}
