//! The JDBC sink task, which maps consumed records to table rows and writes them to the database.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result, Struct};
use headwater_connector_api::{
    Choice, Context, Durable, Flush, PutContext, SinkRecord, SinkTask, TopicInfo, async_trait,
};
use headwater_database::{Connection, TableName};
use tokio::time::timeout;
use tracing::info;

use super::catalog::has_independent_rows;
use super::choices;
use super::deferral::Deferral;
use super::event::{Event, SOURCE_FIELD, table_name};
use super::gaps::{
    coerced_values, nulled_values, rounded_values, unordered_truncate, unresolved_tombstone,
};
use super::joined::JoinedTransaction;
use super::losses::Losses;
use super::mapping::{Change, Mapping};
use super::owned::Conformer;
use super::plan::{may_move, plan};
use super::restructuring::{self, Step};
use super::settings::{InsertMode, KeyMode, Settings};
use super::tables::Tables;
use super::target::Target;
use super::tombstones::Tombstones;
use super::writer::Writer;

/// The maximum number of topic-table pairs whose field-to-column mappings are cached.
const MAX_TARGETS: usize = 4096;

/// How long a batch may take before the task's status says so.
const LONG_WAIT: Duration = Duration::from_secs(15);

/// How long a `put` retries deferred changes after it has written new ones, which may be what they
/// wait for, and how long if it has none.
const RETRY_TIME: Duration = Duration::from_millis(100);
const IDLE_RETRY_TIME: Duration = Duration::from_secs(1);

/// A batch with at most this many statements is written in record order, without querying the
/// catalog for whether it may be reordered.
const FEW_STATEMENTS: usize = 8;

/// The cache key of a target table: the topic, plus the table name if the topic alone does not
/// determine it.
type Route = (Arc<str>, Option<TableName>);

pub(super) struct Task {
    settings: Settings,
    context: Context,
    connection: Connection,
    targets: HashMap<Route, Target>,
    conformer: Option<Conformer>,
    tombstones: Tombstones,
    deferral: Deferral,
    joined: JoinedTransaction,
    /// The partition count of each consumed topic. It is known only with `truncate.enabled`, or
    /// for an owned table.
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
    pub(super) async fn start(mut settings: Settings, context: Context) -> Result<Self> {
        settings.database.take_over(&context).await?;
        let mut connection = match settings.creates_tables {
            true => Connection::open_or_create(&settings.database).await?,
            false => Connection::open(&settings.database).await?,
        };
        info!(dialect = ?connection.dialect(), "connected to the target database");
        Ok(Self {
            conformer: Conformer::open(&settings, &mut connection).await?,
            settings,
            context,
            connection,
            targets: HashMap::new(),
            tombstones: Tombstones::default(),
            deferral: Deferral::default(),
            joined: JoinedTransaction::default(),
            partition_counts: HashMap::new(),
            batch: 0,
            catalog_time: Duration::ZERO,
            statement_time: Duration::ZERO,
        })
    }

    async fn write(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        if self.targets.len() > MAX_TARGETS {
            self.targets.clear();
            self.tombstones = Tombstones::default();
            // After clearing the table cache, reconnect to drop the prepared statements too,
            // because later DDL on those tables would no longer be detected.
            self.connection = Connection::open(&self.settings.database).await?;
        }

        self.batch += 1;
        let has_old_mappings = !self.targets.is_empty();

        if let Some(owned) = self.settings.owned.as_ref().filter(|_| !records.is_empty()) {
            owned.require(&mut self.connection).await?;
        }

        let (conformed, invalid) =
            self.conformer.as_mut().map(|it| it.conform_all(records)).unzip();
        let mut batch = Batch {
            records: conformed.as_deref().unwrap_or(records),
            invalid: invalid.unwrap_or_default(),
            restructured: None,
            is_tolerant: put.is_tolerant(),
            tables: Tables::new(self.context.clone()),
            losses: Losses::default(),
        };
        let changes = self.convert(&mut batch, put).await?;

        match self.apply(&changes, put, put.is_within_transaction()).await {
            // Make the error retriable, because the cached table definition may be stale. The
            // restarted task reads it again, and fails if the error persists.
            Err(error) if error.kind() == ErrorKind::Fatal && has_old_mappings => {
                Err(error.with_kind(ErrorKind::Retriable))
            }
            Err(error) => Err(error),
            Ok(()) => {
                batch.losses.report(&self.context);
                self.deferral.report(&self.context)?;
                Ok(self.durable(records))
            }
        }
    }

    /// Converts the batch's records, and returns the changes that are not written yet. The changes
    /// before a record with another key or type are written first, and acknowledged so that a restarted
    /// task does not meet them in a table that has been altered.
    async fn convert(
        &mut self,
        batch: &mut Batch<'_>,
        put: &mut PutContext,
    ) -> Result<Vec<Change>> {
        let mut changes = Vec::with_capacity(batch.records.len());
        let mut index = 0;
        while index < batch.records.len() {
            match self.change(index, batch, put).await {
                Ok(Some(Action::Write(change))) => changes.push(change),
                Ok(Some(Action::Restructure(table, steps))) => {
                    self.apply(&std::mem::take(&mut changes), put, false).await?;
                    put.acknowledge(if self.deferral.is_empty() { index } else { 0 });

                    // A frozen task must not give the table of its successor an earlier shape.
                    if !steps.is_empty() {
                        put.confirm_assignment().await?;
                    }
                    self.restructure(&table, &steps).await?;

                    batch.tables = Tables::new(self.context.clone());
                    batch.restructured = Some(index);
                    continue;
                }
                Ok(None) => {}
                Err(error) if error.kind() == ErrorKind::Data => {
                    // The task is about to fail, and a restart must not repeat the earlier records.
                    // A view's sink would show a part of a transaction.
                    if !batch.is_tolerant && self.settings.owned.is_none() {
                        self.apply(&std::mem::take(&mut changes), put, false).await?;
                        put.acknowledge(if self.deferral.is_empty() { index } else { 0 });
                    }
                    put.report(index, error.message())?
                }
                Err(error) => return Err(error),
            }
            index += 1;
        }
        Ok(changes)
    }

    async fn restructure(&mut self, table: &TableName, steps: &[Step]) -> Result<()> {
        let is_refused =
            match (restructuring::apply(&mut self.connection, table, steps).await, steps) {
                // The key is then written like any other value that does not fit its column.
                (Err(error), [Step::KeyToText(column)]) if !error.is_retriable() => {
                    self.context.warn(format!(
                        "Change the type of the key column {column:?} of {table} to text. The sink \
                     could not: {error}"
                    ));
                    true
                }
                (outcome, _) => outcome.map(|()| false)?,
            };

        for target in self.targets.values_mut().filter(|target| target.table == *table) {
            target.has_fixed_key |= is_refused;
            target.refresh(&mut self.connection, &self.settings).await?;
        }
        Ok(())
    }

    /// Writes new changes, and then retries the deferred ones. With `stays_open`, a later call
    /// commits them.
    async fn apply(
        &mut self,
        changes: &[Change],
        put: &mut PutContext,
        stays_open: bool,
    ) -> Result<()> {
        if changes.is_empty() {
            if !stays_open {
                self.joined.commit(&mut self.connection, put).await?;
            }
            return self.writer().retry(IDLE_RETRY_TIME, put).await;
        }

        let independent = self.independent_tables(changes).await?;
        if (stays_open || self.joined.is_open()) && self.deferral.is_empty() {
            let Self { connection, deferral, settings, context, joined, .. } = self;
            let writer = Writer::new(connection, deferral, settings.insert_mode, context);
            let is_written = joined.append(writer, changes, independent.clone()).await?;
            if !(is_written && stays_open) {
                joined.commit(connection, put).await?;
            }
            if is_written {
                return Ok(());
            }
        }

        let started = Instant::now();
        let groups = self.writer().write(changes, independent, put).await?;
        // Count BEGIN and COMMIT in the average statement time.
        self.statement_time = started.elapsed() / (groups as u32 + 2);

        self.writer().retry(RETRY_TIME, put).await
    }

    /// Notes that `records` are written or deferred, and returns which records are durable.
    fn durable(&mut self, records: &[SinkRecord]) -> Durable {
        if self.joined.is_open() { Durable::Unchanged } else { self.deferral.durable(records) }
    }

    fn writer(&mut self) -> Writer<'_> {
        let Self { connection, deferral, settings, context, .. } = self;
        Writer::new(connection, deferral, settings.insert_mode, context)
    }

    /// Converts the record at `index` to a row change, first creating or altering the table if
    /// necessary.
    async fn change(
        &mut self,
        index: usize,
        batch: &mut Batch<'_>,
        put: &PutContext,
    ) -> Result<Option<Action>> {
        if let Some(error) = batch.invalid.remove(&index) {
            return Err(error);
        }

        let source = &batch.records[index];
        let Some(event) = self.event(source, &mut batch.losses)? else { return Ok(None) };
        let Some(route) = self.route(source, batch).await? else { return Ok(None) };

        let Self { settings, context, connection, targets, tombstones, joined, .. } = self;
        let record = &source.record;
        let target = match targets.entry(route) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let table =
                    entry.key().1.clone().map_or_else(|| table_name(record, settings), Ok)?;
                tombstones.learn(record, &table);
                entry.insert(Target::open(table, self.batch, connection, settings, context).await?)
            }
        };
        if std::mem::replace(&mut target.batch, self.batch) != self.batch {
            target.begin_batch(source, connection, settings, context).await?;
        }

        let partitions = self.partition_counts.get(&*source.partition.topic).copied();
        target.is_ordered = partitions == Some(1);

        let row = event.row();
        let is_truncate = matches!(event, Event::Truncate);
        let known = target.mapping(record, row, settings).filter(|_| !is_truncate);

        // Skip a delete or truncate if the table has not been created yet.
        if known.is_none()
            && row.is_none()
            && batch.tables.find(connection, &target.table, settings).await?.is_none()
        {
            return Ok(None);
        }
        if is_truncate {
            return Ok(Some(truncate(index, source, &target.table, partitions, context)));
        }

        let may_restructure = batch.restructured != Some(index);
        if known.is_none()
            && may_restructure
            && let Some(steps) =
                target.steps_before(record, row, &mut batch.tables, connection, settings).await?
        {
            return Ok(Some(Action::Restructure(target.table.clone(), steps)));
        }

        let mut mapping = if let Some(mapping) = known {
            mapping
        } else {
            target.map(source, row, &mut batch.tables, connection, settings, context).await?;
            target.newest_mapping()
        };
        if may_restructure
            && !target.has_fixed_key
            && let Some(column) = mapping.key_needing_text(
                record,
                &target.typed_key_fields,
                batch.is_tolerant,
                settings.dialect(),
            )
        {
            let step = Step::KeyToText(column.to_owned());
            return Ok(Some(Action::Restructure(target.table.clone(), vec![step])));
        }

        let mut change = mapping.change(index, source, row, settings)?;

        let narrow = mapping.columns_to_widen(&change, settings.dialect());
        if !narrow.is_empty() {
            joined.commit(connection, put).await?;
            for (column, sql_type) in &narrow {
                batch.tables.widen(connection, &target.table, column, sql_type).await?;
            }
            target.refresh(connection, settings).await?;
            target.map(source, row, &mut batch.tables, connection, settings, context).await?;
            mapping = target.newest_mapping();
            change = mapping.change(index, source, row, settings)?;
        }

        batch.check_changed_values(mapping, &change, row, settings, context)?;

        let relaxed = mapping.columns_to_relax(&change);
        if !relaxed.is_empty() {
            joined.commit(connection, put).await?;
            for column in &relaxed {
                batch.tables.relax(connection, &target.table, column).await?;
            }
            target.refresh(connection, settings).await?;
        }
        Ok(Some(Action::Write(change)))
    }

    /// The operation that the settings allow for a record; `None` if the record is skipped.
    fn event<'a>(
        &mut self,
        source: &'a SinkRecord,
        losses: &mut Losses,
    ) -> Result<Option<Event<'a>>> {
        match Event::of(&source.record)? {
            Some(Event::Delete) if self.tombstones.is_repetition(source) => {}
            Some(Event::Delete) if !self.settings.deletes => losses.deletes += 1,
            Some(Event::Truncate) if !self.settings.truncates => losses.truncates += 1,
            event => return Ok(event),
        }
        Ok(None)
    }

    /// The key of a record's target; `None` for a tombstone whose table is unknown, which is a gap.
    async fn route(&mut self, source: &SinkRecord, batch: &mut Batch<'_>) -> Result<Option<Route>> {
        let Self { settings, context, connection, tombstones, .. } = self;
        let record = &source.record;
        let topic = Arc::clone(&record.topic);
        if !settings.table_format.contains(SOURCE_FIELD) {
            return Ok(Some((topic, None)));
        }
        if !record.value.value.is_null() {
            return Ok(Some((topic, Some(table_name(record, settings)?))));
        }

        let table = tombstones.table(record, batch.records, connection, settings).await?;
        if table.is_none() {
            batch.losses.unresolved_tombstones += 1;
            context.report_gap(unresolved_tombstone(source, context));
        }
        Ok(table.map(|table| (topic, Some(table))))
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

/// The records of one `put`, and what their conversion has found.
struct Batch<'a> {
    records: &'a [SinkRecord],
    /// The errors of the records that do not fit an owned table, by index.
    invalid: BTreeMap<usize, ConnectError>,
    /// The index of the last record for which a table was restructured.
    restructured: Option<usize>,
    is_tolerant: bool,
    tables: Tables,
    losses: Losses,
}

impl Batch<'_> {
    /// Refuses a change whose values the database would alter, or counts them if that is accepted.
    fn check_changed_values(
        &mut self,
        mapping: &Mapping,
        change: &Change,
        row: Option<&Struct>,
        settings: &Settings,
        context: &Context,
    ) -> Result<()> {
        let rounded = mapping.rounded_columns(change, settings.dialect());
        let coerced = mapping.coerced_columns(change, settings.dialect());
        if !settings.accepts_changed_values {
            let refusal = |column: &str, problem: &str| {
                Err(ConnectError::data(format!(
                    "The column {column:?} of {} would {problem}. To accept such values, set \
                     headwater.accept.changed.values=true for the connector {}.",
                    change.layout.table,
                    context.connector_name()
                )))
            };
            if let Some((column, reason)) = change.nulled.first() {
                return refusal(column, &format!("get NULL for a value: {reason}"));
            }
            if let Some((column, sql_type)) = coerced.first() {
                let problem = format!("store another kind of value. Change its type to {sql_type}");
                return refusal(column, &problem);
            }
            if let Some(column) = rounded.first() {
                return refusal(column, "round a value. Widen it");
            }
        }

        self.losses.replaced_nulls +=
            i64::from(row.is_some_and(|row| mapping.replaces_null(row, settings)));
        for column in rounded {
            self.losses.rounded_values += 1;
            context.report_gap(rounded_values(&change.layout.table, &column));
        }
        for (column, reason) in &change.nulled {
            self.losses.coerced_values += 1;
            context.report_gap(nulled_values(&change.layout.table, column, reason));
        }
        for (column, sql_type) in coerced {
            self.losses.coerced_values += 1;
            context.report_gap(coerced_values(&change.layout.table, &column, &sql_type));
        }
        Ok(())
    }
}

/// What a record needs next.
enum Action {
    Write(Change),
    /// The earlier changes must be written, and then the table altered by these steps, if any.
    Restructure(TableName, Vec<Step>),
}

/// The action for a truncate event, which is a gap if the topic has several partitions.
fn truncate(
    index: usize,
    source: &SinkRecord,
    table: &TableName,
    partitions: Option<i32>,
    context: &Context,
) -> Action {
    if partitions > Some(1) {
        context.report_gap(unordered_truncate(source, table, context));
    }
    Action::Write(Change::truncate(index, source, table.clone()))
}

/// Awaits `work`, and warns if it takes long. Database locks give no other sign of a wait.
async fn warn_if_slow<T>(work: impl Future<Output = T>, context: &Context) -> T {
    let mut work = pin!(work);
    if let Ok(outcome) = timeout(LONG_WAIT, &mut work).await {
        return outcome;
    }

    let warning = format!(
        "A batch has waited over {} s for the database. Another transaction may hold locks on its \
         tables or rows.",
        LONG_WAIT.as_secs()
    );
    context.warn(&warning);
    context.set_gauge("blocked_batches", 1);
    let outcome = work.await;
    context.set_gauge("blocked_batches", 0);
    context.withdraw_warning(&warning);
    outcome
}

#[async_trait]
impl SinkTask for Task {
    fn writes_keys(&self) -> bool {
        self.settings.key_mode == KeyMode::RecordKey
    }

    fn needs_topics(&self) -> bool {
        self.settings.truncates || self.settings.owned.is_some()
    }

    fn set_topic(&mut self, topic: TopicInfo) {
        self.partition_counts.insert(topic.name, topic.partitions);
    }

    fn required_choice(&self, record: &Record, is_update: bool) -> Option<Choice> {
        choices::required(record, is_update, &self.settings)
    }

    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        let context = self.context.clone();
        warn_if_slow(self.write(records, put), &context).await
    }

    fn has_postponed_writes(&self) -> bool {
        !self.deferral.is_empty() || self.joined.is_open()
    }

    fn keeps_transactions(&self) -> bool {
        self.settings.owned.as_ref().is_some_and(|table| table.is_of_view())
            && self.partition_counts.values().eq([&1])
    }

    async fn flush(&mut self, flush: Flush) -> Result<Durable> {
        let durable = self.durable(&[]);
        if flush == Flush::Final {
            self.joined.roll_back(&mut self.connection).await?;
            self.deferral.clear();
            self.deferral.report(&self.context)?;
        }
        Ok(durable)
    }
}
