//! The JDBC sink task, which maps consumed records to table rows and writes them to the database.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_connect_data::{ErrorKind, Result};
use headwater_connector_api::{
    BadRecords, Context, Durable, SinkRecord, SinkTask, TopicInfo, async_trait,
};
use headwater_database::{Connection, TableName};
use tracing::info;

use super::catalog::{Definition, cascade_warning, has_independent_rows};
use super::event::{Event, SOURCE_FIELD, table_name};
use super::mapping::{Change, Mapping, fields};
use super::plan::{may_move, plan};
use super::settings::{InsertMode, Settings};
use super::tables::Tables;
use super::writer;

/// The maximum number of topic-table pairs whose field-to-column mappings are cached.
const MAX_TARGETS: usize = 4096;

/// The maximum number of record schemas whose field-to-column mappings are cached for one
/// topic-table pair.
const MAX_SCHEMAS: usize = 16;

/// A batch with at most this many statements is written in record order, without querying the
/// catalog for whether it may be reordered.
const FEW_STATEMENTS: usize = 8;

/// The cache key of a target table: the topic, plus the table name if the topic alone does not
/// determine it.
type Route = (Arc<str>, Option<TableName>);

struct Target {
    table: TableName,
    definition: Definition,
    /// The sequence number of the record batch during which the table's definition was last read
    /// from the database.
    batch: u64,
    /// The mappings from record fields to columns, newest first.
    mappings: Vec<Mapping>,
}

pub(super) struct Task {
    settings: Settings,
    context: Context,
    connection: Connection,
    targets: HashMap<Route, Target>,
    /// The partition count of each consumed topic. It is known only with `truncate.enabled`.
    partition_counts: HashMap<String, i32>,
    /// The number of `put` calls so far, used to detect the first use of a table within each call.
    batch: u64,
    /// How long the database catalog queries took when the task last checked whether writes may be
    /// reordered. They can be slow, because MariaDB opens every table on the server for them.
    catalog_time: Duration,
    /// The average time of a statement in the last batch.
    statement_time: Duration,
}

impl Task {
    pub(super) async fn start(settings: Settings, context: Context) -> Result<Self> {
        let connection = match settings.creates_tables {
            true => Connection::open_or_create(&settings.database).await?,
            false => Connection::open(&settings.database).await?,
        };
        info!(dialect = ?connection.dialect(), "connected to the target database");
        Ok(Self {
            settings,
            context,
            connection,
            targets: HashMap::new(),
            partition_counts: HashMap::new(),
            batch: 0,
            catalog_time: Duration::ZERO,
            statement_time: Duration::ZERO,
        })
    }

    /// Converts a sink record to a row change, first creating or altering the table if necessary.
    async fn change(
        &mut self,
        index: usize,
        source: &SinkRecord,
        tables: &mut Tables,
    ) -> Result<Option<Change>> {
        let Self { settings, context, connection, targets, partition_counts, batch, .. } = self;
        let record = &source.record;
        let Some(event) = Event::of(record, settings)? else { return Ok(None) };
        let row = event.row();

        let by_source =
            settings.table_format.contains(SOURCE_FIELD).then(|| table_name(record, settings));
        let target = match targets.entry((Arc::clone(&record.topic), by_source.transpose()?)) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let table = table_name(record, settings)?;
                let definition = Definition::read(connection, &table).await?;
                if settings.deletes
                    && let Some(warning) = cascade_warning(connection, &table).await?
                {
                    context.warn(warning);
                }
                entry.insert(Target { table, definition, batch: *batch, mappings: Vec::new() })
            }
        };

        if std::mem::replace(&mut target.batch, *batch) != *batch {
            target.refresh(connection, settings).await?;
        }

        let topic = &*source.partition.topic;
        if matches!(event, Event::Truncate)
            && partition_counts.get(topic).is_some_and(|count| *count > 1)
        {
            context.warn_of_gap(format!(
                "A truncate event of {topic} is not ordered with the records of the topic's other \
                 partitions, so {} can lack newer rows or keep older ones. To find them, run: \
                 headwater connectors verify {}",
                target.table,
                context.connector_name()
            ));
        }

        if !matches!(event, Event::Truncate)
            && let Some(mapping) = target.mappings.iter().find(|it| it.fits(record, row, settings))
        {
            return mapping.change(index, source, row, settings).map(Some);
        }

        // Skip a delete or truncate if the table has not been created yet.
        if row.is_none() && tables.find(connection, &target.table, settings).await?.is_none() {
            return Ok(None);
        }
        if matches!(event, Event::Truncate) {
            return Ok(Some(Change::truncate(index, target.table.clone())));
        }

        let fields = fields(record, row, settings)?;
        let table = tables.provide(connection, &target.table, &fields, settings).await?;
        if table.columns.iter().any(|column| !target.definition.columns.contains_key(&column.name))
        {
            target.refresh(connection, settings).await?;
        }

        let mapping = Mapping::new(record, row, fields, &table, &target.definition, settings)?;
        mapping.warn(settings, context);
        let change = mapping.change(index, source, row, settings);

        target.mappings.truncate(MAX_SCHEMAS - 1);
        target.mappings.insert(0, mapping);
        change.map(Some)
    }

    /// Returns the tables whose row changes may be reordered. Finding them takes a query of the
    /// database's catalog, so none are returned unless reordering can save more time than that
    /// query takes.
    async fn independent_tables<'a>(
        &mut self,
        changes: &'a [Change],
    ) -> Result<HashSet<&'a TableName>> {
        let mut independent = HashSet::new();
        let statements = match self.settings.insert_mode {
            InsertMode::Insert => 0,
            _ => plan(changes, &independent).len(),
        };
        if statements <= FEW_STATEMENTS
            || self.statement_time * (statements as u32) < self.catalog_time
        {
            // Reduce the estimated cost of a catalog query each time the query is skipped, so that
            // one slow measurement does not disable it permanently.
            self.catalog_time -= self.catalog_time / 64;
            return Ok(independent);
        }
        let started = Instant::now();
        let candidates: HashSet<_> =
            changes.iter().filter(|it| may_move(it)).map(|it| &it.layout.table).collect();
        for table in candidates {
            if has_independent_rows(&mut self.connection, table).await? {
                independent.insert(table);
            }
        }
        self.catalog_time = started.elapsed();
        Ok(independent)
    }
}

impl Target {
    /// Rereads the table definition. If it has changed, reconnects, because prepared statements
    /// keep their old parameter types.
    async fn refresh(&mut self, connection: &mut Connection, settings: &Settings) -> Result<()> {
        let definition = Definition::read(connection, &self.table).await?;
        if definition != self.definition && !self.definition.columns.is_empty() {
            info!(table = %self.table, "the target table's definition has changed");
            self.mappings.clear();
            *connection = Connection::open(&settings.database).await?;
        }
        self.definition = definition;
        Ok(())
    }
}

#[async_trait]
impl SinkTask for Task {
    fn needs_topics(&self) -> bool {
        self.settings.truncates
    }

    fn set_topic(&mut self, topic: TopicInfo) {
        self.partition_counts.insert(topic.name, topic.partitions);
    }

    async fn put(&mut self, records: &[SinkRecord], bad: &mut BadRecords) -> Result<Durable> {
        if self.targets.len() > MAX_TARGETS {
            self.targets.clear();
            // After clearing the table cache, reconnect to drop the prepared statements too,
            // because later DDL on those tables would no longer be detected.
            self.connection = Connection::open(&self.settings.database).await?;
        }

        self.batch += 1;
        let has_old_mappings = !self.targets.is_empty();

        let mut tables = Tables::new(self.context.clone());
        let mut changes = Vec::with_capacity(records.len());
        for (index, record) in records.iter().enumerate() {
            match self.change(index, record, &mut tables).await {
                Ok(change) => changes.extend(change),
                Err(error) if error.kind() == ErrorKind::Data => {
                    bad.report(index, error.message())?
                }
                Err(error) => return Err(error),
            }
        }
        if changes.is_empty() {
            return Ok(Durable::All);
        }

        let independent = self.independent_tables(&changes).await?;
        let started = Instant::now();
        let outcome = writer::write(
            &mut self.connection,
            &changes,
            &independent,
            self.settings.insert_mode,
            bad,
        )
        .await;

        match outcome {
            Ok(groups) => {
                // Count BEGIN and COMMIT in the average statement time.
                self.statement_time = started.elapsed() / (groups as u32 + 2);
                Ok(Durable::All)
            }
            // Make the error retriable, because the cached table definition may be stale. The
            // restarted task reads it again, and fails if the error persists.
            Err(error) if error.kind() == ErrorKind::Fatal && has_old_mappings => {
                Err(error.with_kind(ErrorKind::Retriable))
            }
            Err(error) => Err(error),
        }
    }
}
