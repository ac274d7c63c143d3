//! The sink's one task. It routes records to their tables, and decides when those are committed.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result};
use headwater_connector_api::{
    Choice, Durable, Flush, Partition, PutContext, RawRecord, SinkRecord, SinkTask, TopicInfo,
    async_trait,
};

use crate::budget::{self, Share};
use crate::catalog::Catalog;
use crate::gaps;
use crate::records::{Mapper, Route, route};
use crate::settings::{ON_NULL, Settings};
use crate::table::{Table, missing};
use crate::verification::is_being_verified;
use crate::writer::TableWriter;

/// The first records after a pause wait this long for those that follow them.
const LINGER: Duration = Duration::from_secs(1);
/// The most tables that a task with dynamic tables writes.
const MAX_TABLES: usize = 1000;

const TOMBSTONE: Choice = Choice {
    cause: "is a tombstone, which deletes a row only in upsert mode without a route field",
    setting: ON_NULL,
    values: &[("ignore", "skip tombstones"), ("fail", "treat them as bad records")],
};

#[derive(Default)]
struct Topic {
    id: String,
    origins: String,
    partitions: i32,
}

/// Consecutive records of one partition, and the index of the first one in its `put`.
#[derive(Clone, Copy)]
struct Run<'a> {
    first_index: usize,
    records: &'a [SinkRecord],
}

pub(crate) struct Task {
    catalog: Arc<Catalog>,
    topics: HashMap<String, Topic>,
    writers: BTreeMap<String, TableWriter>,
    /// The offset from which the task has read each partition, by topic id.
    first_offsets: BTreeMap<(String, i32), i64>,
    /// The partitions in which the present `put` has skipped records, with their tables' offsets.
    skipped: BTreeMap<Partition, i64>,
    /// When the first record that is not committed arrived.
    pending_since: Option<Instant>,
    last_commit: Option<Instant>,
    is_within_transaction: bool,
    /// Whether raw records were buffered since the last `put`, which decides about their commit.
    has_raw_records: bool,
    memory: Share<'static>,
}

impl Task {
    pub(crate) async fn start(catalog: Arc<Catalog>) -> Result<Self> {
        let mut writers = BTreeMap::new();
        for name in &catalog.settings.tables {
            match Table::open(&catalog, name).await? {
                Some(table) => drop(writers.insert(name.clone(), TableWriter::open(table).await?)),
                None if catalog.settings.config.creates_tables => {}
                None => return Err(missing(name)),
            }
        }

        Ok(Self {
            catalog,
            topics: HashMap::new(),
            writers,
            first_offsets: BTreeMap::new(),
            skipped: BTreeMap::new(),
            pending_since: None,
            last_commit: None,
            is_within_transaction: false,
            has_raw_records: false,
            memory: budget::OF_PROCESS.share(),
        })
    }

    /// Opens or creates a table, unless it is missing and the first record has no row.
    async fn open(&mut self, name: &str, records: &[SinkRecord]) -> Result<()> {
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
            None => match Mapper::new(catalog, name).columns_of_new_table(records)? {
                Some(fields) => {
                    Table::create(catalog, name, &fields, &records[0].partition.topic).await?
                }
                None => return Ok(()),
            },
        };
        self.writers.insert(name.to_owned(), TableWriter::open(table).await?);
        Ok(())
    }

    async fn add_to(&mut self, name: &str, run: Run<'_>, put: &mut PutContext) -> Result<()> {
        let partition = &run.records[0].partition;
        let mut records = (run.first_index..).zip(run.records).peekable();
        while !self.writers.contains_key(name) {
            let Some(&(index, _)) = records.peek() else { return Ok(()) };
            let rest = &run.records[index - run.first_index..];
            report(Box::pin(self.open(name, rest)).await, index, put)?;
            records.next_if(|_| !self.writers.contains_key(name));
        }

        let stored = self.next_offset(name, partition)?;
        if run.records[0].offset < stored {
            let skipped = self.skipped.entry(partition.clone()).or_default();
            *skipped = stored.max(*skipped);
        }

        let is_ordered =
            self.topics.len() == 1 && self.topics.values().all(|it| it.partitions == 1);
        let writer = self.writers.get_mut(name).expect("it was just opened");
        let mut next = stored;
        for (index, record) in records {
            if record.offset >= next {
                match writer.add(record, is_ordered).await {
                    Ok(()) => next = record.offset + 1,
                    failure => report(failure, index, put)?,
                }
            }
        }

        if next > stored {
            self.advance(name, partition, next);
        }
        Ok(())
    }

    fn note_first_offset(&mut self, partition: &Partition, offset: i64) -> Result<()> {
        let topic_id = topic(&self.topics, &partition.topic)?.id.clone();
        self.first_offsets.entry((topic_id, partition.index)).or_insert(offset);
        Ok(())
    }

    /// The offset at which an open table continues. It reports a gap if the table has lost rows.
    fn next_offset(&mut self, name: &str, partition: &Partition) -> Result<i64> {
        let writer = self.writers.get_mut(name).expect("the table is open");
        let (Topic { id, origins, .. }, index) =
            (topic(&self.topics, &partition.topic)?, partition.index);
        let stored = writer.batch.to.next(id, origins, index);

        if let Some(receipt) = &mut writer.receipt {
            let first_offset = self.first_offsets[&(id.clone(), index)];
            if receipt.finds_loss((id, origins, index), stored, first_offset) {
                self.catalog.context.report_gap(gaps::lost_rows(name));
            }
        }
        Ok(stored)
    }

    /// Notes that a table's batch has the records below `next`. It follows [`Self::next_offset`].
    fn advance(&mut self, name: &str, Partition { topic, index }: &Partition, next: i64) {
        let writer = self.writers.get_mut(name).expect("the table is open");
        writer.batch.to.set(&self.topics[&**topic].id, *index, next);
        if !writer.table.loaded.topics.contains(&**topic) {
            writer.table.loaded.topics.insert(topic.to_string());
        }
        self.pending_since.get_or_insert_with(Instant::now);
    }

    async fn add(&mut self, run: Run<'_>, put: &mut PutContext) -> Result<()> {
        let SinkRecord { partition, offset, .. } = &run.records[0];
        self.note_first_offset(partition, *offset)?;

        // Without a route field, all records have the route of the first.
        let catalog = Arc::clone(&self.catalog);
        let settings = &catalog.settings;
        let length = if settings.config.route_field.is_some() { 1 } else { run.records.len() };
        for (first_index, records) in (run.first_index..).zip(run.records.chunks(length)) {
            let run = Run { first_index, records };
            match route(settings, &records[0].record) {
                Err(error) => report(Err(error), first_index, put)?,
                Ok(Route::Named(name)) => self.add_to(&name, run, put).await?,
                Ok(route) => {
                    for (name, pattern) in settings.tables.iter().zip(&settings.routes) {
                        if route.selects(pattern.as_ref()) {
                            self.add_to(name, run, put).await?;
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// A log that has lost its end reuses offsets, so its new records count as already written.
    async fn check_skipped(&mut self, put: &PutContext) -> Result<()> {
        for (partition, next) in std::mem::take(&mut self.skipped) {
            if put.end_offset(&partition).await?.is_some_and(|end| end < next) {
                self.catalog.context.warn_of_gap(format!(
                    "The table has the records of {}-{} up to offset {next}, which is beyond the end \
                     of that partition. Its new records below that offset are skipped.",
                    partition.topic, partition.index
                ));
            }
        }
        Ok(())
    }

    fn is_rewriting(&self) -> bool {
        self.writers.values().any(|writer| writer.is_rewriting)
    }

    /// Returns the buffered bytes, and notes them in the shared memory.
    fn count_buffers(&mut self) -> usize {
        let bytes = self.writers.values().map(|writer| writer.buffered_bytes).sum();
        if self.catalog.settings.shares_memory {
            self.memory.set(bytes);
        }
        bytes
    }

    fn is_full(&mut self) -> bool {
        self.count_buffers() >= self.catalog.settings.config.buffer_bytes
            || self.memory.is_exceeded()
    }

    fn is_due(&self) -> bool {
        let Some(pending_since) = self.pending_since else { return false };
        let interval = self.catalog.settings.config.commit_interval;
        pending_since.elapsed() >= LINGER.min(interval)
            && (self.last_commit.is_none_or(|last| last.elapsed() >= interval)
                || self.writers.values().any(|writer| writer.staged_since.is_some())
                || is_being_verified(self.catalog.context.connector_name()))
    }

    async fn commit(&mut self, put: Option<&PutContext>) -> Result<()> {
        for writer in self.writers.values_mut() {
            if !writer.commit(put).await? {
                return Ok(());
            }
        }
        (self.pending_since, self.last_commit) = (None, Some(Instant::now()));
        Ok(())
    }

    fn durable(&self) -> Durable {
        if self.pending_since.is_none() { Durable::All } else { Durable::Unchanged }
    }
}

fn topic<'a>(topics: &'a HashMap<String, Topic>, name: &str) -> Result<&'a Topic> {
    let unknown = || ConnectError::fatal(format!("The id of the topic {name} is unknown."));
    topics.get(name).ok_or_else(unknown)
}

/// Reports a data error as the fault of its record, and returns any other.
fn report(outcome: Result<()>, index: usize, put: &mut PutContext) -> Result<()> {
    match outcome {
        Err(error) if error.kind() == ErrorKind::Data => put.report(index, error.message()),
        outcome => outcome,
    }
}

#[async_trait]
impl SinkTask for Task {
    fn writes_keys(&self) -> bool {
        let config = &self.catalog.settings.config;
        config.upserts && config.id_columns.is_empty()
    }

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

    /// SQL skips a record without a value in a stream, and so does its sink.
    fn required_choice(&self, record: &Record, _is_update: bool) -> Option<Choice> {
        let Settings { config, declared, .. } = &self.catalog.settings;
        let deletes = config.upserts && config.route_field.is_none();
        let is_decided = deletes || config.on_null.is_some() || declared.is_some();
        (record.is_tombstone() && !is_decided).then_some(TOMBSTONE)
    }

    /// The worker finds the end of a transaction in one partition, and that of a rewrite in all.
    fn keeps_transactions(&self) -> bool {
        let settings = &self.catalog.settings;
        let is_of_table = settings.declared.is_some()
            && (settings.config.upserts || settings.config.keeps_history());
        self.is_rewriting() || is_of_table && self.topics.values().all(|it| it.partitions == 1)
    }

    fn stages_transactions(&self) -> bool {
        true
    }

    fn has_postponed_writes(&self) -> bool {
        self.is_within_transaction
            || self.has_raw_records
            || self.is_rewriting()
            || self.writers.values().any(TableWriter::needs_maintenance)
    }

    fn reads_raw_records(&self) -> bool {
        self.catalog.settings.raw_key_converter.is_some()
    }

    fn put_raw(&mut self, partition: &Partition, records: &[RawRecord<'_>]) -> usize {
        let catalog = Arc::clone(&self.catalog);
        let ([name], [first, ..]) = (&catalog.settings.tables[..], records) else { return 0 };

        // Only `put` creates a table, and skips the records that it has.
        let is_new = self.writers.contains_key(name)
            && self.note_first_offset(partition, first.offset).is_ok()
            && self.next_offset(name, partition).is_ok_and(|next| next <= first.offset);
        let Some(writer) = self.writers.get_mut(name).filter(|_| is_new) else { return 0 };

        let taken = &records[..writer.add_raw(partition, records)];
        if let Some(last) = taken.last() {
            self.advance(name, partition, last.offset + 1);
            self.has_raw_records = true;
        }
        taken.len()
    }

    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        self.has_raw_records = false;
        if let Some(writer) = self.writers.values_mut().find(|writer| writer.needs_maintenance()) {
            writer.maintain().await?;
        }

        let mut first_index = 0;
        for records in records.chunk_by(|left, right| left.partition == right.partition) {
            self.add(Run { first_index, records }, put).await?;
            first_index += records.len();
        }
        self.check_skipped(put).await?;

        // A commit passes the bad records, so it must follow their dead letters.
        self.is_within_transaction = put.is_within_transaction();
        let may_commit = !self.is_within_transaction && put.iter().next().is_none();
        if may_commit && (self.is_full() || self.is_due() || self.is_rewriting()) {
            self.commit(Some(put)).await?;
        } else if self.is_full() {
            for writer in self.writers.values_mut() {
                writer.stage().await?;
            }
        }
        self.count_buffers();
        Ok(self.durable())
    }

    async fn flush(&mut self, flush: Flush) -> Result<Durable> {
        if !self.is_within_transaction && (flush == Flush::Final || self.is_due()) {
            self.commit(None).await?;
        }

        // The worker delivers an unfinished transaction again, and a batch whose gap it must store.
        let durable = self.durable();
        if flush == Flush::Final {
            (self.pending_since, self.is_within_transaction) = (None, false);
            self.writers.values_mut().for_each(TableWriter::discard);
        }
        self.count_buffers();
        Ok(durable)
    }
}
