//! The sink's one task. It routes records to their tables, and decides when those are committed.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::{
    Durable, Flush, PutContext, SinkRecord, SinkTask, TopicInfo, async_trait,
};

use crate::catalog::Catalog;
use crate::records::{Mapper, Route, route};
use crate::table::{Table, missing};
use crate::verification::is_being_verified;
use crate::writer::TableWriter;

/// The first records after a pause wait this long for those that follow them.
const LINGER: Duration = Duration::from_secs(1);
/// The most tables that a task with dynamic tables writes.
const MAX_TABLES: usize = 1000;

#[derive(Default)]
struct Topic {
    id: String,
    origins: String,
    partitions: i32,
}

pub(crate) struct Task {
    catalog: Arc<Catalog>,
    topics: HashMap<String, Topic>,
    writers: BTreeMap<String, TableWriter>,
    /// When the first record that is not committed arrived.
    pending_since: Option<Instant>,
    last_commit: Option<Instant>,
    is_within_transaction: bool,
}

impl Task {
    pub(crate) async fn start(catalog: Arc<Catalog>) -> Result<Self> {
        let mut writers = BTreeMap::new();
        for name in &catalog.settings.tables {
            match Table::open(&catalog, name).await? {
                Some(table) => drop(writers.insert(name.clone(), TableWriter::new(table)?)),
                None if catalog.settings.config.creates_tables => {}
                None => return Err(missing(name)),
            }
        }

        Ok(Self {
            catalog,
            topics: HashMap::new(),
            writers,
            pending_since: None,
            last_commit: None,
            is_within_transaction: false,
        })
    }

    /// Opens or creates a table, unless it is missing and the record has no row.
    async fn open(&mut self, name: &str, record: &SinkRecord) -> Result<()> {
        let catalog = &self.catalog;
        catalog.settings.check_name(name).map_err(|it| ConnectError::data(it.message))?;
        if self.writers.len() >= MAX_TABLES {
            return Err(ConnectError::fatal(format!("A sink writes at most {MAX_TABLES} tables.")));
        }

        let table = match Table::open(catalog, name).await? {
            Some(table) => table,
            None if !catalog.settings.config.creates_tables => {
                return Err(missing(name).with_kind(ErrorKind::Data));
            }
            None => match Mapper::new(catalog, name).columns_of_new_table(&record.record)? {
                Some(fields) => {
                    Table::create(catalog, name, &fields, &record.partition.topic).await?
                }
                None => return Ok(()),
            },
        };
        self.writers.insert(name.to_owned(), TableWriter::new(table)?);
        Ok(())
    }

    /// Returns the offset at which the table continues, if the record is below it.
    async fn add_to(&mut self, name: &str, record: &SinkRecord) -> Result<Option<i64>> {
        if !self.writers.contains_key(name) {
            Box::pin(self.open(name, record)).await?;
        }
        let Some(writer) = self.writers.get_mut(name) else { return Ok(None) };

        let (topic_name, partition) = (&*record.partition.topic, record.partition.index);
        let unknown =
            || ConnectError::fatal(format!("The id of the topic {topic_name} is unknown."));
        let topic = self.topics.get(topic_name).ok_or_else(unknown)?;
        let next = writer.batch.to.next(&topic.id, &topic.origins, partition);
        if record.offset < next {
            return Ok(Some(next));
        }

        writer.add(record).await?;
        writer.batch.to.set(&topic.id, partition, record.offset + 1);
        if !writer.table.loaded.topics.contains(topic_name) {
            writer.table.loaded.topics.insert(topic_name.to_owned());
        }
        self.pending_since.get_or_insert_with(Instant::now);
        Ok(None)
    }

    async fn add(&mut self, catalog: &Catalog, record: &SinkRecord) -> Result<Option<i64>> {
        let mut skipped_below = None;
        match route(&catalog.settings, &record.record)? {
            Route::Named(name) => skipped_below = self.add_to(&name, record).await?,
            route => {
                for (name, pattern) in catalog.settings.tables.iter().zip(&catalog.settings.routes)
                {
                    if route.selects(pattern.as_ref()) {
                        skipped_below = skipped_below.max(self.add_to(name, record).await?);
                    }
                }
            }
        }
        Ok(skipped_below)
    }

    /// A log that has lost its end reuses offsets, so its new records count as already written.
    async fn check_skipped(&self, record: &SinkRecord, next: i64, put: &PutContext) -> Result<()> {
        if put.end_offset(&record.partition).await?.is_some_and(|end| end < next) {
            self.catalog.context.warn_of_gap(format!(
                "The table has the records of {}-{} up to offset {next}, which is beyond the end of \
                 that partition. Its new records below that offset are skipped.",
                record.partition.topic, record.partition.index
            ));
        }
        Ok(())
    }

    fn is_full(&self) -> bool {
        let bytes: usize = self.writers.values().map(|writer| writer.buffered_bytes).sum();
        bytes >= self.catalog.settings.config.buffer_bytes
    }

    fn is_due(&self) -> bool {
        let Some(pending_since) = self.pending_since else { return false };
        let interval = self.catalog.settings.config.commit_interval;
        pending_since.elapsed() >= LINGER.min(interval)
            && (self.last_commit.is_none_or(|last| last.elapsed() >= interval)
                || self.writers.values().any(|writer| writer.staged_since.is_some())
                || is_being_verified(self.catalog.context.connector_name()))
    }

    async fn commit(&mut self) -> Result<()> {
        for writer in self.writers.values_mut() {
            writer.commit().await?;
        }
        (self.pending_since, self.last_commit) = (None, Some(Instant::now()));
        Ok(())
    }

    fn durable(&self) -> Durable {
        if self.pending_since.is_none() { Durable::All } else { Durable::Unchanged }
    }
}

#[async_trait]
impl SinkTask for Task {
    fn needs_topics(&self) -> bool {
        true
    }

    fn set_topic(&mut self, TopicInfo { name, id, partitions }: TopicInfo) {
        // Brokers before Kafka 2.8 give every topic the zero id.
        let id = if id.bytes().all(|byte| byte == b'A') { format!("name:{name}") } else { id };
        self.topics.insert(name, Topic { id, partitions, origins: String::new() });
    }

    fn needs_topic_origins(&self) -> bool {
        true
    }

    fn set_topic_origins(&mut self, topic: &str, origins: String) {
        self.topics.entry(topic.to_owned()).or_default().origins = origins;
    }

    /// The worker finds the end of a transaction in one partition.
    fn keeps_transactions(&self) -> bool {
        let settings = &self.catalog.settings;
        let is_of_table = settings.declared.is_some() && settings.config.upserts;
        is_of_table && self.topics.values().all(|topic| topic.partitions == 1)
    }

    fn has_postponed_writes(&self) -> bool {
        self.is_within_transaction || self.writers.values().any(TableWriter::needs_maintenance)
    }

    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        if let Some(writer) = self.writers.values_mut().find(|writer| writer.needs_maintenance()) {
            writer.maintain().await?;
        }

        let catalog = Arc::clone(&self.catalog);
        let mut skipped = BTreeMap::new();
        for (index, record) in records.iter().enumerate() {
            match self.add(&catalog, record).await {
                Ok(None) => {}
                Ok(Some(next)) => drop(skipped.insert(&record.partition, (record, next))),
                Err(error) if error.kind() == ErrorKind::Data => {
                    put.report(index, error.message())?
                }
                Err(error) => return Err(error),
            }
        }
        for (record, next) in Vec::from_iter(skipped.into_values()) {
            self.check_skipped(record, next, put).await?;
        }

        // A commit passes the bad records, so it must follow their dead letters.
        self.is_within_transaction = put.is_within_transaction();
        let may_commit = !self.is_within_transaction && put.iter().next().is_none();
        if may_commit && (self.is_full() || self.is_due()) {
            self.commit().await?;
        } else if self.is_full() {
            for writer in self.writers.values_mut() {
                writer.stage().await?;
            }
        }
        Ok(self.durable())
    }

    async fn flush(&mut self, flush: Flush) -> Result<Durable> {
        if !self.is_within_transaction && (flush == Flush::Final || self.is_due()) {
            self.commit().await?;
        }

        // The worker delivers the unfinished transaction again.
        let durable = self.durable();
        if flush == Flush::Final && std::mem::take(&mut self.is_within_transaction) {
            self.pending_since = None;
            self.writers.values_mut().for_each(TableWriter::discard);
        }
        Ok(durable)
    }
}
