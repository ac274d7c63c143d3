//! Stores the offsets of source connectors. Each key is the JSON array `["CONNECTOR",PARTITION]`,
//! and its value is that source partition's offset.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use headwater_client::shared::{LogEntry, TopicLogBuilder};
use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::{Fields, SourceOffsets};
use serde_json::Value;
use tokio::sync::{Mutex, OnceCell};

use super::gap_records::{GapRecords, NO_CONNECTOR};
use super::notes::{NoteRecords, NoteType, Notes};
use super::topic_ids::{self, KnownTopic, TopicIds};
use super::{State, Table, offset_file};
use crate::clients::connect_error;

/// The most run ids of one connector. An id begins with its time, so the oldest ones sort first.
const MAX_RUNS: usize = 1000;
const IDENTITY: &str = "identity";

struct StoredOffset {
    /// The record key as it was written. Java workers and compaction compare keys as bytes, so
    /// later offsets must reuse it.
    key: String,
    partition: Fields,
    offset: Fields,
}

#[derive(Default)]
pub(crate) struct Offsets {
    /// Source offsets, by connector and canonical source partition.
    sources: BTreeMap<String, BTreeMap<String, StoredOffset>>,
    pub(super) gaps: GapRecords,
    topic_ids: TopicIds,
    notes: NoteRecords,
}

impl State for Offsets {
    fn apply(&mut self, key: &str, value: Option<&[u8]>) -> Option<()> {
        let (connector, partition): (String, Value) = serde_json::from_str(key).ok()?;
        let partition = Fields::from_json(&partition)?;
        if connector == NO_CONNECTOR {
            return match partition.text("type") {
                Some(topic_ids::RECORD_TYPE) => self.topic_ids.apply(&partition, value),
                _ if NoteType::of(&partition).is_some() => self.notes.apply(&partition, value),
                _ => self.gaps.apply(&partition, value),
            };
        }

        let stored = self.sources.entry(connector).or_default();
        match value {
            Some(bytes) => {
                let offset = Fields::from_json(&serde_json::from_slice(bytes).ok()?)?;
                stored.insert(
                    partition.canonical(),
                    StoredOffset { key: key.to_owned(), partition, offset },
                )
            }
            None => stored.remove(&partition.canonical()),
        };
        Some(())
    }
}

/// An offsets topic, or the offsets file of a standalone worker.
pub(crate) struct OffsetStore {
    /// The stored offsets, read from the topic at first use. The read waits for open transactions,
    /// so a task must first fence its killed predecessor.
    table: OnceCell<Table<Offsets>>,
    topic: Option<(String, TopicLogBuilder)>,
    /// The path and all entries of the source offsets file, including entries that cannot be
    /// parsed.
    file: Option<Arc<Mutex<(PathBuf, offset_file::Entries)>>>,
}

impl OffsetStore {
    pub(crate) fn in_topic(name: &str, log: TopicLogBuilder) -> Self {
        Self { table: OnceCell::new(), topic: Some((name.to_owned(), log)), file: None }
    }

    pub(crate) fn in_file(path: PathBuf) -> Result<Self> {
        let entries = offset_file::load(&path).map_err(|error| file_error(&path, error))?;
        let table = Table::in_memory();
        entries.iter().for_each(|(key, value)| super::apply(&table.state, key, Some(value)));
        Ok(Self {
            table: table.into(),
            topic: None,
            file: Some(Arc::new(Mutex::new((path, entries)))),
        })
    }

    /// Returns the name of the offsets topic; empty if offsets are stored in a file.
    pub(crate) fn topic(&self) -> &str {
        self.topic.as_ref().map_or("", |(name, _)| name)
    }

    /// Returns the offsets table. The first call creates, verifies and reads the offsets topic.
    pub(crate) async fn table(&self) -> Result<&Table<Offsets>> {
        let open = || Table::open(self.topic.as_ref().expect("a file's table is set").1.clone());
        self.table.get_or_try_init(open).await.map_err(connect_error)
    }

    pub(super) fn table_if_open(&self) -> Option<&Table<Offsets>> {
        self.table.get()
    }

    /// All committed offsets of a connector.
    async fn read(&self, connector: &str) -> Result<SourceOffsets> {
        let table = self.table().await?;
        table.refresh().await.map_err(connect_error)?;
        let mut offsets = SourceOffsets::new();
        table.read(|state| {
            for stored in state.sources.get(connector).into_iter().flat_map(BTreeMap::values) {
                offsets.set(stored.partition.clone(), stored.offset.clone());
            }
        });
        Ok(offsets)
    }

    /// Builds the offsets topic records that store a connector's source `offsets`. A removed offset
    /// becomes a tombstone.
    pub(crate) fn entries(&self, connector: &str, offsets: &SourceOffsets) -> Vec<LogEntry> {
        let entry = |(partition, offset): (&Fields, Option<&Fields>)| {
            let find = |state: &Offsets| {
                Some(state.sources.get(connector)?.get(&partition.canonical())?.key.clone())
            };
            let known = self.table.get().and_then(|table| table.read(find));
            let key = known.unwrap_or_else(|| format!("[{},{partition}]", Value::from(connector)));
            match offset {
                Some(offset) => LogEntry::put(key, offset.to_string()),
                None => LogEntry::delete(key),
            }
        };
        offsets.iter().map(entry).collect()
    }

    async fn write(&self, connector: &str, offsets: &SourceOffsets) -> Result<()> {
        // The entries reuse the stored keys, so the table must be open first.
        self.table().await?;
        self.write_entries(self.entries(connector, offsets)).await
    }

    /// The topics that a connector has used since its offsets were last reset.
    pub(crate) async fn known_topics(
        &self,
        connector: &str,
    ) -> Result<BTreeMap<String, KnownTopic>> {
        Ok(self.table().await?.read(|state| state.topic_ids.of(connector)))
    }

    pub(crate) async fn add_known_topics(
        &self,
        connector: &str,
        topics: &BTreeMap<String, KnownTopic>,
    ) -> Result<()> {
        let entries = topics.iter().map(|(name, it)| topic_ids::entry(connector, name, Some(it)));
        self.write_entries(entries.collect()).await
    }

    /// Replaces the id of an excluded table's topic with a note, so that a new topic is expected.
    pub(crate) async fn note_exclusion(
        &self,
        connector: &str,
        table: &str,
        topic: &str,
    ) -> Result<()> {
        let note =
            NoteType::Excluded.entry(connector, topic, Some(&Fields::new().with("table", table)));
        self.write_entries(vec![note, topic_ids::entry(connector, topic, None)]).await
    }

    pub(crate) async fn forget_known_topics(&self, connector: &str) -> Result<()> {
        self.table().await?.refresh().await.map_err(connect_error)?;
        let known = self.known_topics(connector).await?;
        let entries = known.keys().map(|name| topic_ids::entry(connector, name, None));
        self.write_entries(entries.collect()).await
    }

    pub(crate) async fn notes(&self, connector: &str, note_type: NoteType) -> Result<Notes> {
        self.table().await?;
        Ok(self.notes_if_open(connector, note_type))
    }

    pub(crate) fn notes_if_open(&self, connector: &str, note_type: NoteType) -> Notes {
        let read = |state: &Offsets| state.notes.of(connector, note_type);
        self.table_if_open().map(|table| table.read(read)).unwrap_or_default()
    }

    /// Stores each note under its id, or with `None` deletes it.
    pub(crate) async fn write_notes(
        &self,
        connector: &str,
        note_type: NoteType,
        notes: Vec<(String, Option<Fields>)>,
    ) -> Result<()> {
        let entries = notes.iter().map(|(id, it)| note_type.entry(connector, id, it.as_ref()));
        self.write_entries(entries.collect()).await
    }

    pub(crate) async fn forget_notes(&self, connector: &str, note_type: NoteType) -> Result<()> {
        let ids = self.notes(connector, note_type).await?.into_keys();
        self.write_notes(connector, note_type, ids.map(|id| (id, None)).collect()).await
    }

    pub(crate) async fn add_run_id(&self, connector: &str, id: &str) -> Result<()> {
        let oldest =
            self.notes(connector, NoteType::Run).await?.into_keys().rev().skip(MAX_RUNS - 1);
        let notes = oldest.map(|id| (id, None)).chain([(id.to_owned(), Some(Fields::new()))]);
        self.write_notes(connector, NoteType::Run, notes.collect()).await
    }

    /// Stores the identity of a connector's database. If it replaces another one, `on_change` must
    /// succeed first, because the old identity is the only evidence of that.
    pub(crate) async fn set_database(
        &self,
        connector: &str,
        identity: &str,
        on_change: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        self.set_identity(connector, "", identity, on_change).await
    }

    /// The same for the address of a sink's database, which tells apart copies with one identity.
    pub(crate) async fn set_address(
        &self,
        connector: &str,
        address: &str,
        on_change: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        self.set_identity(connector, "address", address, on_change).await
    }

    async fn set_identity(
        &self,
        connector: &str,
        id: &str,
        identity: &str,
        on_change: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let notes = self.notes(connector, NoteType::Database).await?;
        match notes.get(id).and_then(|it| it.text(IDENTITY)) {
            Some(stored) if stored == identity => return Ok(()),
            Some(_) => on_change.await?,
            None => {}
        }

        let note = Fields::new().with(IDENTITY, identity);
        self.write_notes(connector, NoteType::Database, vec![(id.to_owned(), Some(note))]).await
    }

    /// Writes records, and waits until they are durable and applied.
    pub(super) async fn write_entries(&self, entries: Vec<LogEntry>) -> Result<()> {
        let table = self.table().await?;
        if let Some(file) = self.file.as_ref().filter(|_| !entries.is_empty()) {
            let (mut file, changes) = (Arc::clone(file).lock_owned().await, entries.clone());
            let save = tokio::task::spawn_blocking(move || {
                let (path, all) = &mut *file;
                for LogEntry { key, value, .. } in changes {
                    match value {
                        Some(value) => all.insert(key, value),
                        None => all.remove(&key),
                    };
                }
                offset_file::save(path, all).map_err(|error| file_error(path, error))
            });
            save.await.map_err(|error| ConnectError::from_source(ErrorKind::Fatal, error))??;
        }
        table.write(entries).await.map_err(connect_error)
    }
}

fn file_error(path: &std::path::Path, error: std::io::Error) -> ConnectError {
    ConnectError::fatal(format!("The offsets file {} cannot be used: {error}", path.display()))
        .with_source(error)
}

/// The offsets of one connector: in the worker's store, and possibly in a topic of its own, which
/// takes precedence.
pub(crate) struct ConnectorOffsets {
    pub connector: String,
    pub of_worker: Arc<OffsetStore>,
    pub own: Option<OffsetStore>,
}

impl ConnectorOffsets {
    /// The offset store that transactions write to: the connector's own topic if it has one,
    /// otherwise the worker's store.
    pub(crate) fn primary(&self) -> &OffsetStore {
        self.own.as_ref().unwrap_or(&self.of_worker)
    }

    pub(crate) async fn read(&self) -> Result<SourceOffsets> {
        let mut offsets = self.of_worker.read(&self.connector).await?;
        if let Some(own) = &self.own {
            offsets.merge(own.read(&self.connector).await?);
        }
        Ok(offsets)
    }

    pub(crate) async fn write(&self, offsets: &SourceOffsets) -> Result<()> {
        self.primary().write(&self.connector, offsets).await?;
        self.mirror(offsets).await
    }

    /// If the connector has its own offsets topic, also writes these source offsets to the worker's
    /// global offsets topic.
    pub(crate) async fn mirror(&self, offsets: &SourceOffsets) -> Result<()> {
        match self.own {
            Some(_) => self.of_worker.write(&self.connector, offsets).await,
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_partition_keeps_the_key_bytes_that_a_java_worker_wrote() -> Result<()> {
        let store = OffsetStore { table: Table::in_memory().into(), topic: None, file: None };
        let java_key = r#"["c",{"table":"t","protocol":"1"}]"#;
        store
            .table()
            .await?
            .write(vec![LogEntry::put(java_key, r#"{"id":1}"#)])
            .await
            .map_err(connect_error)?;
        let partition = Fields::new().with("protocol", "1").with("table", "t");
        let mut offsets = store.read("c").await?;
        assert_eq!(offsets.get(&partition), Some(&Fields::new().with("id", 1)));
        offsets.set(partition, Fields::new().with("id", 2));
        assert_eq!(store.entries("c", &offsets), [LogEntry::put(java_key, r#"{"id":2}"#)]);
        assert!(store.read("other").await?.is_empty());
        Ok(())
    }
}
