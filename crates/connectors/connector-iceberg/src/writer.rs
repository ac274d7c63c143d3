//! The batch of one table: its buffered rows, the files that it has written, and its commit.

use std::time::Instant;

use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::{Partition, PutContext, RawRecord, SinkRecord, now_ms};
use headwater_iceberg::change::Change;
use headwater_iceberg::commit::{Batch, Offsets, Verdict};
use headwater_iceberg::evolution::{Rules, evolve};
use headwater_iceberg::schema::Schema;

use crate::append::Appends;
use crate::gaps;
use crate::input::HISTORY_START;
use crate::key_index::KeyIndex;
use crate::maintenance::Maintenance;
use crate::receipt::Receipt;
use crate::records::{Mapper, Operation, Shape};
use crate::table::{Table, changed_meanwhile};
use crate::upsert::Upserts;

/// How often a commit is repeated after a conflict before the task starts again.
const MAX_ATTEMPTS: usize = 10;

pub(crate) struct TableWriter {
    pub table: Table,
    pub batch: Batch,
    /// The schema of the buffered rows. It is committed with them.
    schema: Schema,
    last_column_id: i32,
    mapper: Mapper,
    appends: Option<Appends>,
    upserts: Upserts,
    pub buffered_bytes: usize,
    /// The files of the rows that no longer fitted into the buffer, or that had an earlier schema.
    staged: Change,
    pub staged_since: Option<Instant>,
    /// Whether the next commit replaces all rows, because the sink reads its topic from the start.
    pub is_rewriting: bool,
    /// Whether the batch has reported a row that lacks a value.
    has_partial_row: bool,
    /// The time from which a history has every change, unless a gap says that it may not.
    history_start_ms: Option<i64>,
    pub receipt: Option<Receipt>,
    index: KeyIndex,
    maintenance: Maintenance,
}

/// The schema that a record needs. The table gets it only if it accepts that record.
struct Evolution {
    schema: Schema,
    last_column_id: i32,
    /// Whether the key has a new column, so that the earlier rows must go.
    truncates: bool,
}

impl TableWriter {
    pub(crate) async fn open(table: Table) -> Result<Self> {
        table.require_storage()?;
        let settings = &table.catalog.settings;
        let batch =
            Batch::begin(table.metadata(), table.writer()).map_err(|it| table.explain(it))?;
        let has_files = (table.metadata().current_snapshot())
            .is_some_and(|it| it.summary.get("total-data-files").is_none_or(|count| count != "0"));
        let is_of_table = settings.declared.is_some() && settings.config.upserts;
        let is_rewriting = is_of_table && has_files && batch.to == Offsets::default();

        let mut writer = Self {
            batch,
            schema: table.metadata().schema().clone(),
            last_column_id: table.metadata().last_column_id,
            mapper: Mapper::of_table(&table.catalog, &table.name, table.metadata())?,
            appends: None,
            upserts: Upserts::default(),
            buffered_bytes: 0,
            staged: Change { truncates: is_rewriting, ..Change::default() },
            staged_since: None,
            is_rewriting,
            has_partial_row: false,
            history_start_ms: (table.metadata().properties.get(HISTORY_START))
                .and_then(|it| it.parse().ok()),
            receipt: Receipt::load(&table.catalog, &table.name).await?,
            index: KeyIndex::new(settings.config.key_cache_bytes / settings.tables.len().max(1)),
            maintenance: Maintenance::new(&table),
            table,
        };

        // The former task can have ended between a commit and its receipt.
        writer.store_receipt().await?;
        Ok(writer)
    }

    /// Buffers a record. A data error means that the record does not fit the table.
    /// `is_ordered` says that all records of the table come from this one's partition.
    pub(crate) async fn add(&mut self, record: &SinkRecord, is_ordered: bool) -> Result<()> {
        let mut evolution = None;
        let operation = match self.read(record, &mut evolution) {
            Ok(operation) => operation,
            Err(error) => {
                if evolution.is_some() {
                    self.mapper.forget_shapes();
                }
                return Err(error);
            }
        };
        if let Some(evolution) = evolution {
            Box::pin(self.adopt(evolution)).await?;
        }
        self.check_compaction(record);

        let (mut row, unchanged, is_delete) = match operation {
            Operation::None => return Ok(()),
            Operation::Truncate => {
                if !is_ordered {
                    let gap = gaps::unordered_truncate(&self.table.name, record);
                    self.table.catalog.context.report_gap(gap);
                }
                self.truncate();
                return Ok(());
            }
            Operation::Write(row, unchanged) => (row, unchanged, false),
            Operation::Delete(row) => (row, Vec::new(), true),
        };
        if !self.table.catalog.settings.config.upserts {
            let appends = Appends::open(&mut self.appends, self.table.metadata(), &self.schema)?;
            self.buffered_bytes += appends.add(&self.schema, &mut row, &[])?;
            return Ok(());
        }

        if self.upserts.key != self.mapper.key {
            Box::pin(self.stage()).await?;
            self.upserts.key.clone_from(&self.mapper.key);
        }
        self.buffered_bytes += self.upserts.add(row, unchanged, is_delete);
        Ok(())
    }

    /// Reads a record with the schema that it needs, which is in `evolution` if it is another one.
    fn read(
        &mut self,
        record: &SinkRecord,
        evolution: &mut Option<Evolution>,
    ) -> Result<Operation> {
        if let Some(shape) = self.mapper.new_shape(&record.record, &self.schema)? {
            self.follow(&shape, &record.record, evolution)?;
        }

        // A record without a schema shows only by its values that it needs other columns.
        let schema = evolution.as_ref().map_or(&self.schema, |it| &it.schema);
        let mut operation = self.mapper.read(record, schema)?;
        if !self.mapper.omitted.is_empty() && self.evolves() {
            let shape = self.mapper.inferred_shape(&record.record, schema)?;
            self.follow(&shape, &record.record, evolution)?;
            let schema = evolution.as_ref().map_or(&self.schema, |it| &it.schema);
            operation = self.mapper.read(record, schema)?;
        }
        self.mapper.require_all_values(record).map(|()| operation)
    }

    /// Buffers the first of a JSON stream's records, as far as they are plain, and counts them.
    pub(crate) fn add_raw(&mut self, partition: &Partition, records: &[RawRecord<'_>]) -> usize {
        let Self { table, schema, mapper, appends, buffered_bytes, .. } = self;
        let Ok(buffer) = Appends::open(appends, table.metadata(), schema) else { return 0 };
        let count = mapper.read_raw((partition, records), schema, |row, texts| {
            *buffered_bytes += buffer.add(schema, row, texts).expect("no column is required");
        });

        // An empty buffer must not keep its schema.
        appends.take_if(|_| *buffered_bytes == 0);
        count
    }

    /// Compaction removes a record only for a later one, and only if both are older than the lag. So
    /// a history is complete unless it gets such an old record from after its start.
    fn check_compaction(&mut self, record: &SinkRecord) {
        let catalog = &self.table.catalog;
        if let Some(lag) = catalog.settings.config.history_lag
            && let Some((start_ms, time_ms)) = self.history_start_ms.zip(record.record.timestamp_ms)
            && (start_ms..now_ms().saturating_sub(lag.as_millis() as i64)).contains(&time_ms)
        {
            catalog.context.report_gap(gaps::compacted_changes(&self.table.name, record));
            self.history_start_ms = None;
        }
    }

    fn evolves(&self) -> bool {
        let settings = &self.table.catalog.settings;
        settings.config.evolves == Some(true) || settings.declared.is_some()
    }

    /// Begins or extends an evolution for the records of another shape.
    fn follow(
        &mut self,
        shape: &Shape,
        record: &Record,
        evolution: &mut Option<Evolution>,
    ) -> Result<()> {
        if !self.evolves() {
            return Ok(());
        }

        let (schema, mut last_column_id, truncates) = match evolution.as_ref() {
            Some(it) => (&it.schema, it.last_column_id, it.truncates),
            None => (&self.schema, self.last_column_id, false),
        };
        let kept = self.without_retyped_columns(record, schema)?;
        let config = &self.table.catalog.settings.config;
        let (name, replaces_columns) = (&self.table.name, config.replaces_columns());
        let rules = Rules {
            ignores_case: false,
            drops_columns: replaces_columns,
            partition_sources: &self.table.metadata().partition_sources(),
        };

        let wanted = self.mapper.wanted_columns(shape, &kept)?;
        let evolved = evolve(&kept, &wanted, rules, &mut last_column_id);
        if evolved == *schema {
            return Ok(());
        }

        // No earlier row has a value in a new key column. A source then writes all rows again.
        let has_new_key = shape.key.iter().any(|it| rules.position(&kept.fields, it).is_none());
        let has_rows = self.table.metadata().current_snapshot_id.is_some()
            || self.buffered_bytes > 0
            || self.staged_since.is_some();
        let truncates = truncates || has_new_key && has_rows;
        if truncates && !replaces_columns {
            return Err(ConnectError::fatal(format!(
                "The records' key has a column that the rows of {name} lack, so they could not be \
                 replaced. Set iceberg.tables.default-id-columns, or use another table."
            )));
        }

        *evolution = Some(Evolution { schema: evolved, last_column_id, truncates });
        self.mapper.forget_columns();
        Ok(())
    }

    /// The buffered rows have the former schema, so they are written first.
    async fn adopt(&mut self, evolution: Evolution) -> Result<()> {
        match evolution.truncates {
            true => self.truncate(),
            false => self.stage().await?,
        }
        (self.schema, self.last_column_id) = (evolution.schema, evolution.last_column_id);
        Ok(())
    }

    /// Iceberg cannot change the kind of a type, so such a column is dropped and added with a new id.
    /// The source writes all rows again after the migration, as it does for a renamed column.
    fn without_retyped_columns(&self, record: &Record, schema: &Schema) -> Result<Schema> {
        let mut kept = schema.clone();
        for (at, _) in self.mapper.retyped_columns(record, schema) {
            let column = &schema.fields[at];
            let alone = Schema { fields: vec![column.clone()], ..Schema::default() };
            if self.table.metadata().partition_sources().iter().any(|id| alone.find(*id).is_some())
            {
                return Err(ConnectError::fatal(format!(
                    "The records have another kind of type than {} for the column {}, by which {} is \
                     partitioned. Drop the sink with DELETE TABLE, and create it again without that \
                     column in partition-by.",
                    column.ty, column.name, self.table.name
                )));
            }
            kept.fields.retain(|field| field.id != column.id);
        }
        Ok(kept)
    }

    fn truncate(&mut self) {
        self.clear_buffer();
        self.staged = Change::truncation();
    }

    fn clear_buffer(&mut self) {
        self.appends = None;
        self.upserts.clear();
        self.buffered_bytes = 0;
    }

    /// Writes the buffered rows to files that a later commit adds.
    pub(crate) async fn stage(&mut self) -> Result<()> {
        if self.buffered_bytes == 0 {
            return Ok(());
        }

        self.table.refresh().await?;
        if self.batch.judge(self.table.metadata()).map_err(|it| self.table.explain(it))?
            != Verdict::Commit
        {
            return Err(changed_meanwhile(&self.table.name));
        }

        self.staged_since.get_or_insert_with(Instant::now);
        self.stage_appends().await?;
        let staged = std::mem::take(&mut self.staged);
        self.staged = self.write_upserts(staged).await?;
        self.clear_buffer();
        Ok(())
    }

    /// Appended rows depend on no snapshot, so their files are written only once.
    async fn stage_appends(&mut self) -> Result<()> {
        let Some(appends) = self.appends.take() else { return Ok(()) };
        self.staged_since.get_or_insert_with(Instant::now);
        self.buffered_bytes = 0;
        appends.write((&self.table, &self.schema), &mut self.staged).await
    }

    async fn write_upserts(&mut self, mut change: Change) -> Result<Change> {
        if self.upserts.is_empty() {
            return Ok(change);
        }

        if !change.truncates {
            self.batch.note_search(self.table.metadata());
        }
        self.upserts.apply((&self.table, &self.schema), &mut self.index, &mut change).await?;

        let lacks_values = std::mem::take(&mut self.upserts.lacks_values);
        if lacks_values && !std::mem::replace(&mut self.has_partial_row, true) {
            self.table.catalog.context.report_gap(gaps::partial_row(&self.table.name));
        }
        Ok(change)
    }

    /// Returns false, and keeps the batch, if a gap must be stored first. Only a `put` can have the
    /// worker store it, which is otherwise done after the flush.
    pub(crate) async fn commit(&mut self, put: Option<&PutContext>) -> Result<bool> {
        if self.batch.is_empty() && !self.is_rewriting {
            return Ok(true);
        }

        let began = self.staged_since.unwrap_or_else(Instant::now);
        let max_age = self.table.catalog.settings.config.orphan_age / 3;
        let mut written = None;
        for _ in 0..MAX_ATTEMPTS {
            self.table.refresh().await?;
            match self.batch.judge(self.table.metadata()).map_err(|it| self.table.explain(it))? {
                Verdict::Commit => {}
                Verdict::Committed => return self.begin_next_batch().await.map(|()| true),
                // The keys of staged rows are no longer in memory.
                Verdict::SearchAgain if self.staged_since.is_none() => written = None,
                Verdict::SearchAgain | Verdict::Discard => break,
            }

            self.stage_appends().await?;
            let change = match written.take() {
                Some(change) => change,
                None => self.write_upserts(self.staged.clone()).await?,
            };

            // After the commit, no task would pass the records of a gap again.
            if self.table.catalog.context.has_unstored_gaps() {
                let Some(put) = put else { return Ok(false) };
                put.confirm_assignment().await?;
            }

            if began.elapsed() > max_age {
                return Err(ConnectError::retriable(format!(
                    "A batch for {} took more than a third of iceberg.maintenance.orphan-age-ms.",
                    self.table.name
                )));
            }
            if self.table.commit(&change, &self.batch, (&self.schema, self.last_column_id)).await? {
                return self.begin_next_batch().await.map(|()| true);
            }
            written = Some(change);
        }
        Err(changed_meanwhile(&self.table.name))
    }

    async fn begin_next_batch(&mut self) -> Result<()> {
        self.batch.advance();
        self.is_rewriting = false;
        self.discard();
        self.maintenance.note_commit();
        self.table.catalog.context.add_to_gauge("commits", 1);
        self.store_receipt().await
    }

    /// The batch must be empty.
    async fn store_receipt(&mut self) -> Result<()> {
        let Some(receipt) = &mut self.receipt else { return Ok(()) };
        receipt.store((&self.table.catalog, &self.table.name), &self.batch.to).await
    }

    /// Forgets the records that are not committed.
    pub(crate) fn discard(&mut self) {
        self.clear_buffer();
        self.staged = Change { truncates: self.is_rewriting, ..Change::default() };
        (self.staged_since, self.has_partial_row) = (None, false);
        self.batch.rewind();
        self.take_schema();
    }

    /// Continues with the table's schema as it was last loaded.
    fn take_schema(&mut self) {
        let metadata = self.table.metadata();
        if self.schema.fields != metadata.schema().fields {
            self.mapper.forget_shapes();
        }
        (self.schema, self.last_column_id) = (metadata.schema().clone(), metadata.last_column_id);
        self.batch.take_schema_of(metadata);
    }

    /// A compaction would move the rows whose positions a staged file deletes.
    pub(crate) fn needs_maintenance(&self) -> bool {
        self.staged_since.is_none() && self.maintenance.is_due()
    }

    pub(crate) async fn maintain(&mut self) -> Result<()> {
        self.maintenance.step(&mut self.table).await
    }
}
