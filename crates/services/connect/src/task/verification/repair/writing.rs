//! Has the task write the planned changes in batches, each at a barrier.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher as _, RandomState};
use std::io;

use headwater_connect_data::{ConnectError, Record, Result, Struct, Value};
use headwater_connector_api::Fields;
use headwater_connector_api::gaps::kinds::Losses;
use headwater_connector_api::tables::{CapturedTable, Effect, KEYS_MOVED, is_unavailable};
use headwater_host::platform::provisioning::FORMER_KEY_HEADER;
use headwater_records::partitioner::partition_for_key;
use headwater_table_repair::{RecordPosition, RowImages, Writer};

use super::before::before;
use super::former_keys;
use super::outcome::{Pass, Written};
use super::plan::{Change, Changes};
use super::reading::{Rows, Source, set_field};
use super::scope::LimitsByTopic;
use crate::encoded::{EncodedRecord, EncodedRecords};
use crate::task::verification::comparison::truncated;
use crate::task::verification::digest::bytes_digest;
use crate::task::verification::events::{Consumed, Events, KeyForm};
use crate::task::verification::keys::folded;
use crate::task::verification::sorter::on_disk;
use crate::task::verification::topics::{SUPERSEDES, TopicReader};
use crate::task::verification::verify_repair::{
    ROUTED, SIMILAR, UNDELETABLE, UNPROVEN, deletion, rekeyed, set, unreadable,
};
use crate::task::verification::writers::{Suspects, Suspicion, is_own_key};

/// The size of the records that the task writes at one barrier.
const BATCH_BYTES: usize = 16 << 20;
/// The size of the rows that are read from the spool at once.
const LOAD_BYTES: usize = 1 << 20;
/// The most keys that may change while a pass writes. Each takes about 60 bytes.
const MAX_CHANGED_KEYS: usize = 2_000_000;

/// A change with its rows.
struct Loaded {
    change: Change,
    /// The read event of the table's row; `None` for a delete.
    event: Option<Record>,
    last_row: Option<Value>,
    /// The key of each [retained](Change::retained) record.
    retained_keys: Vec<Value>,
}

#[derive(Default)]
struct Batch {
    encoded: EncodedRecords,
    /// The change of each record's index, and whether its event has the right `before`.
    changes: Vec<(Change, bool)>,
}

/// The hashes of the keys that have had a record since the comparison.
#[derive(Default)]
pub(super) struct ChangedKeys {
    hasher: RandomState,
    /// Whether a record of the key has had all its values.
    exact: HashMap<u64, bool>,
    /// The keys whose first such record is a create or a read event.
    added: HashSet<u64>,
    /// The digest of the row that a key's first such record subtracts.
    subtracted: HashMap<u64, u64>,
    /// The [`folded`] keys of the records with a row.
    similar: HashSet<u64>,
    /// The keys of the last batch, whose next records are the repair's own. A key has only one
    /// change in a pass, so they need not be remembered.
    own: HashSet<u64>,
}

impl ChangedKeys {
    fn hash(&self, topic: &str, key: &str) -> u64 {
        self.hasher.hash_one((topic, key))
    }

    /// Whether the event that has overtaken a change fails to subtract the topic's last row.
    fn miscounts(&self, key: u64, change: &Change) -> bool {
        let images = RowImages { before: self.subtracted.get(&key).copied(), after: None };
        images.contradicts(change.last_images)
            || (change.last_row.is_some() && self.added.contains(&key))
    }
}

pub(super) struct Writing<'a> {
    pub source: &'a Source<'a>,
    pub events: Events,
    pub reader: TopicReader<'a>,
    pub limits: LimitsByTopic,
    /// The topics that get no change, each with the reason.
    pub suspects: Suspects,
    /// The connector's stored runs, and those that have written a key that the tables have.
    pub own_writers: HashSet<Writer>,
    /// The task's position at the last barrier.
    pub position: Fields,
    pub changed: ChangedKeys,
    pub pass: Pass,
    pub written: &'a mut Written,
}

impl Writing<'_> {
    pub(super) async fn run(mut self, mut changes: Changes, mut rows: Rows) -> Result<Pass> {
        // The deletes of a new listing have a log position after that of each compared record.
        let tables = self.source.list_unchanged(&self.events.topics, &self.position).await?;
        let tables = self.events.owners(tables);

        self.source.job.begin("writing the repairs");
        let mut batch = Batch::default();
        loop {
            let loaded;
            (loaded, changes, rows) =
                on_disk(move || Ok((load(&mut changes, &rows)?, changes, rows))).await?;
            if loaded.is_empty() {
                self.write(batch).await?;
                return Ok(self.pass);
            }

            for change in loaded {
                let table = tables.get(change.change.topic.as_str());
                self.encode(change, table, &mut batch).await?;
                if batch.encoded.bytes.len() >= BATCH_BYTES {
                    self.write(std::mem::take(&mut batch)).await?;
                }
            }
        }
    }

    async fn encode(
        &mut self,
        loaded: Loaded,
        table: Option<&CapturedTable>,
        batch: &mut Batch,
    ) -> Result<()> {
        let Loaded { change, event, last_row, retained_keys } = loaded;
        if self.pass.unread_topics.contains(&change.topic) {
            return Ok(());
        }
        if let Some(suspicion) = self.suspects.get(&change.topic) {
            self.pass.obstacles.insert(suspicion.note(&change.topic));

            // The snapshot would write the rows of a table that has shrunk, too.
            let allows_rows =
                self.source.replaces_snapshot && matches!(suspicion, Suspicion::MostlyExtra);
            self.pass.has_unwritten_rows |= !allows_rows;
            if !allows_rows || change.row.is_none() {
                return Ok(());
            }
        }

        // A sink's database can take a similar key for that of the row, as in a CHAR(n) column.
        if let Some(table) = table.filter(|_| change.row.is_none() && change.resembles_row)
            && self.source.job.is_forced
            && self.source.replaces_former_keys()
        {
            former_keys::require_snapshot(self.source, &table.name);
        }

        // The topic has the row's delete, which a consumer must not subtract twice.
        if change.row.is_none() && !change.is_in_topic && !retained_keys.is_empty() {
            if change.resembles_row && !self.source.job.is_forced {
                self.refuse_delete(&change, SIMILAR);
            } else {
                self.add_tombstones(&change, retained_keys, None, batch);
                batch.changes.push((change, true));
            }
            return Ok(());
        }

        let mut events = match event {
            Some(event) => vec![event],
            None => self.deletion(&change, table).await?,
        };
        if !change.is_in_topic
            && self.limits[change.topic.as_str()].repeats_only_tombstones
            && events.iter().any(Record::is_tombstone)
        {
            events.retain(Record::is_tombstone);
        }
        let Some(first) = events.first_mut() else { return Ok(()) };

        let blank = table.and_then(|table| table.blank.value.value.get("after")?.as_struct());
        let is_exact = match last_row.zip(blank) {
            Some((last_row, blank)) => set_before(first, &last_row, blank),
            None if first.is_tombstone() => true,
            // With such settings, no consumer can subtract rows.
            None if change.row.is_none() => !self.source.capture.has_update_events,
            None => !change.is_in_topic && !self.limits[change.topic.as_str()].has_lost_records,
        };

        let first_record = batch.encoded.records.len();
        for event in events {
            let encoded =
                self.events.pipeline.encode(batch.changes.len(), event, &mut batch.encoded);
            encoded.await.map_err(|failure| failure.error)?;
        }

        let EncodedRecords { records, bytes, .. } = &mut batch.encoded;
        let written = &records[first_record..];
        let key = written.last().and_then(|it| it.key.clone()).map(|range| &bytes[range]);
        let digest = bytes_digest(key);
        if change.equal_record.zip(key).is_some_and(|(it, key)| self.is_in_place(it, key))
            && change.retained.iter().all(|record| record.key_digest == digest)
        {
            records.truncate(first_record);
            return Ok(());
        }

        let count = written.len();
        if change.row.is_some() {
            // A consumer that compares keys by their values must get the row last.
            self.add_tombstones(&change, retained_keys, Some(digest), batch);
            batch.encoded.records[first_record..].rotate_left(count);
        } else if written.iter().any(|it| it.value.is_none()) {
            self.add_tombstones(&change, retained_keys, None, batch);
        }
        batch.changes.push((change, is_exact));
        Ok(())
    }

    /// Whether a new record with this key would replace `record` in a compaction.
    fn is_in_place(&self, record: RecordPosition, key: &[u8]) -> bool {
        let (partition, count) = self.reader.partition(record.partition);
        record.key_digest == bytes_digest(Some(key)) && partition == partition_for_key(key, count)
    }

    /// Adds a tombstone for each retained record, except one whose key has the digest `kept`.
    fn add_tombstones(
        &self,
        change: &Change,
        keys: Vec<Value>,
        kept: Option<u64>,
        batch: &mut Batch,
    ) {
        let retained = change.retained.iter().zip(keys);
        for (record, key) in retained.filter(|(record, _)| Some(record.key_digest) != kept) {
            let Value::Bytes(key) = key else { unreachable!("a key is spooled as its bytes") };
            let start = batch.encoded.bytes.len();
            batch.encoded.bytes.extend(key);
            batch.encoded.records.push(EncodedRecord {
                index: batch.changes.len(),
                topic: change.topic.as_str().into(),
                partition: Some(self.reader.partition(record.partition).0),
                source_offset: None,
                timestamp_ms: None,
                key: Some(start..batch.encoded.bytes.len()),
                value: None,
                headers: 0..0,
            });
        }
    }

    fn refuse_delete(&mut self, Change { topic, .. }: &Change, reason: &str) {
        self.pass.obstacles.insert(format!("Extra keys of {topic} were not deleted: {reason}."));
    }

    /// The delete event and the tombstone of an extra key; nothing if a guard keeps the key.
    async fn deletion(
        &mut self,
        change: &Change,
        table: Option<&CapturedTable>,
    ) -> Result<Vec<Record>> {
        let is_forced = self.source.job.is_forced;
        // Repeating the delete of a moved key takes no row from another writer.
        let is_own = !change.is_in_topic || is_own_key(&change.writers, &self.own_writers);

        let reason = match table {
            None => ROUTED,
            Some(_) if !is_forced && !is_own => UNPROVEN,
            Some(_) if !is_forced && change.resembles_row => SIMILAR,
            Some(table) => {
                let events = deletion(table, &change.key).unwrap_or_default();
                if self.events.deletes(&events, &change.topic, &change.key).await? {
                    return Ok(events);
                }
                UNDELETABLE
            }
        };
        self.refuse_delete(change, reason);
        Ok(Vec::new())
    }

    async fn write(&mut self, Batch { mut encoded, changes }: Batch) -> Result<()> {
        if changes.is_empty() {
            return Ok(());
        }

        // Most new records are read before the barrier, which keeps the task's pause short.
        self.source.list_unchanged(&self.events.topics, &self.position).await?;
        self.read_changed_keys().await?;
        let barrier = self.source.reach_barrier().await?;
        self.read_changed_keys().await?;

        let is_due = Vec::from_iter(changes.iter().map(|(change, _)| self.is_due(change)));
        encoded.records.retain(|record| is_due[record.index]);
        // The repair of moved keys begins when the sinks have passed their old records.
        encoded.add_header(SUPERSEDES, |_| self.source.gap.gap.kind == KEYS_MOVED);
        encoded.add_header(FORMER_KEY_HEADER, |record| {
            record.value.is_none() && changes[record.index].0.row.is_some()
        });
        self.position = barrier.position.clone();
        barrier.release(encoded).await?;

        self.changed.own.clear();
        for ((change, is_exact), is_due) in changes.into_iter().zip(is_due) {
            let key = self.changed.hash(&change.topic, &change.key);
            if !is_due {
                if self.source.capture.has_update_events && self.changed.miscounts(key, &change) {
                    self.written.topics.entry(change.topic).or_default().miscounted += 1;
                }
                continue;
            }

            self.changed.own.insert(key);

            self.source.job.report.send_modify(|report| {
                let counts = report.destinations.entry(change.topic.clone()).or_default();
                counts.repaired += u64::from(change.equal_record.is_none());
            });

            let counts = self.written.topics.entry(change.topic).or_default();
            counts.inexact += u64::from(!is_exact);
            match (change.row, change.last_row) {
                (None, _) => counts.deletes += 1,
                (Some(_), Some(_)) => counts.updates += 1,
                (Some(_), None) => counts.reads += 1,
            }
        }
        Ok(())
    }

    /// Whether no newer record has replaced the change. Counts it if another pass must decide.
    fn is_due(&mut self, Change { topic, key, row, .. }: &Change) -> bool {
        let changed = &self.changed;
        if let Some(is_whole) = changed.exact.get(&changed.hash(topic, key)) {
            let may_differ = !is_whole && Losses::of(&self.source.gap.gap).updates;
            self.pass.unsettled_keys += u64::from(may_differ);
            return false;
        }

        let resembles_row = row.is_none()
            && !self.source.job.is_forced
            && changed.similar.contains(&changed.hash(topic, &folded(key)));
        self.pass.unsettled_keys += u64::from(resembles_row);
        !resembles_row
    }

    async fn read_changed_keys(&mut self) -> Result<()> {
        self.reader.extend().await?;
        while let Some(batch) = self.reader.next().await? {
            for record in Vec::from_iter(batch.records()) {
                let Consumed { effect, key_form, adds_row, images, .. } =
                    self.events.of_consumed(&record).await?;
                let (row, exists) = match effect {
                    _ if !matches!(key_form, KeyForm::Present) => {
                        return Err(rekeyed(record.topic));
                    }
                    Effect::Write(row) => (row, true),
                    Effect::Delete(row) => (row, false),
                    Effect::Truncate(topic) => return Err(truncated(&topic)),
                    Effect::Invalid => return Err(unreadable(&record)),
                    Effect::None => continue,
                };

                let changed = &mut self.changed;
                let key = changed.hash(&row.table, &row.key);
                if changed.own.contains(&key) {
                    continue;
                }

                if !changed.exact.contains_key(&key) {
                    changed.added.extend(adds_row.then_some(key));
                    changed.subtracted.extend(images.before.map(|row| (key, row)));
                }

                let is_whole = !row.columns.iter().any(|(_, value)| is_unavailable(value));
                *changed.exact.entry(key).or_default() |= is_whole;
                if exists {
                    changed.similar.insert(changed.hash(&row.table, &folded(&row.key)));
                }
            }

            if self.changed.exact.len() > MAX_CHANGED_KEYS {
                return Err(ConnectError::retriable(format!(
                    "More than {MAX_CHANGED_KEYS} keys have changed while the repair was written."
                )));
            }
        }
        Ok(())
    }
}

/// Reads the next changes with blocking I/O; none after the last.
fn load(changes: &mut Changes, rows: &Rows) -> io::Result<Vec<Loaded>> {
    let mut loaded = Vec::new();
    let mut bytes = 0;
    while bytes < LOAD_BYTES
        && let Some(change) = changes.next().transpose()?
    {
        let places = [change.row, change.last_row];
        bytes += size_of::<Loaded>() + change.key.len();
        bytes += places.iter().flatten().map(|place| place.bytes).sum::<usize>();

        let [row, last_row] = places.map(|it| it.map(|place| rows.spool.read(place)).transpose());
        let event = row?.map(|packed| rows.unpack(&packed));
        let retained_keys = change
            .retained
            .iter()
            .filter_map(|it| it.key_bytes)
            .map(|place| rows.spool.read(place))
            .collect::<io::Result<_>>()?;
        loaded.push(Loaded { change, event, last_row: last_row?, retained_keys });
    }
    Ok(loaded)
}

/// Gives a delete its `before`, or turns a read event into an update. Returns whether it is exact.
fn set_before(event: &mut Record, last_row: &Value, blank: &Struct) -> bool {
    let after = event.value.value.get("after").and_then(Value::as_struct);
    let before = before(last_row, blank, after.unwrap_or(blank));

    if after.is_some() {
        set_field(event, "op", "u".into());
        set(event, "source", "snapshot", "false".into());
    }
    set_field(event, "before", before.row.into());
    before.is_exact
}
