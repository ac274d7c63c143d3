//! Turns the events of the log into records.

use std::sync::Arc;

use headwater_change_events::{Batch, Change, Operation, Truncation, gaps, transaction_block};
use headwater_connect_data::{ConnectError, Result, SchemaAndValue, Value};
use headwater_connector_api::gaps::kinds;
use headwater_connector_api::routing::is_outbox;
use mysql_async::binlog::events::Event;

use super::incremental::Incremental;
use super::migrations::{Before, Reporter};
use super::rollbacks::Rollbacks;
use super::tables::Tables;
use super::transactions::Transactions;
use super::unlogged::CatalogCheck;
use crate::binlog::{Message, Query, Rows, TableMap, extent, malformed, time_us};
use crate::contradictions::corrected;
use crate::ddl::{Statement, written_table};
use crate::events::Source;
use crate::history::Schemas;
use crate::listed_columns;
use crate::offset::Offset;
use crate::schema::TableId;
use crate::schema_changes::{is_published, part_of};
use crate::session::Session;
use crate::table::Table;

pub struct Changes {
    pub transactions: Transactions,
    pub source: Source,
    pub incremental: Incremental,
    pub catalog: CatalogCheck,
    pub rollbacks: Rollbacks,
    /// Whether DDL has changed a captured table since the tables were last inspected.
    pub has_altered_tables: bool,
    /// Whether a rollback was reported since the offset was stored. A task that read it again would
    /// not know its tables.
    pub has_reported_rollback: bool,
    /// Rows that the current event has inserted into the signal table.
    signals: Vec<Value>,
    session: Arc<Session>,
    tables: Tables,
    /// The binlog offset after the last event that reported its position.
    end: u64,
    /// The transaction's commit time, which MySQL's GTID event gives in microseconds.
    commit_time_us: Option<i64>,
    /// The open transaction's id, with `provide.transaction.metadata`.
    transaction_id: Option<Value>,
    has_metadata: bool,
    has_queries: bool,
}

impl Changes {
    pub fn new(session: Arc<Session>, offset: Offset, follows_snapshot: bool) -> Self {
        let config = &session.settings.config;
        Self {
            source: Source { file: offset.position.file.as_str().into(), ..Source::default() },
            end: offset.position.offset,
            incremental: Incremental::new(offset.incremental.clone()),
            catalog: CatalogCheck::default(),
            has_altered_tables: false,
            has_reported_rollback: false,
            signals: Vec::new(),
            rollbacks: Rollbacks::new(follows_snapshot),
            transactions: Transactions::new(offset),
            tables: Tables::default(),
            commit_time_us: None,
            transaction_id: None,
            has_metadata: config.events.has_transaction_metadata,
            has_queries: config.includes_queries,
            session,
        }
    }

    pub async fn read_chunk(&mut self, schemas: &Schemas) -> Result<()> {
        if self.rollbacks.has_undecided_events() {
            return Ok(());
        }
        self.incremental
            .read_chunk(self.transactions.position(), &mut self.tables, schemas, &self.session)
            .await
    }

    /// Corrects the definitions that unlogged DDL has changed before `offset` of the current file.
    /// Call it between transactions.
    pub fn compare_with_catalog(&mut self, offset: u64, schemas: &mut Schemas) -> Result<()> {
        let reporter = Reporter { session: &self.session, file: &self.source.file, offset };
        for (id, catalog) in self.catalog.take_reached(&self.source.file, offset) {
            let Some(tracked) = schemas.get(&id) else { continue };
            let Some(definition) = corrected(tracked, &catalog).map(Arc::new) else { continue };
            let definition = listed_columns::replace(&id, definition, tracked, &self.session);
            reporter.unlogged_ddl(&id, tracked, &definition)?;
            schemas.set(&id, Some(definition));
            self.tables.forget(&id);
            self.incremental.table_changed(&id);
        }
        Ok(())
    }

    fn reporter(&self) -> Reporter<'_> {
        Reporter { session: &self.session, file: &self.source.file, offset: self.source.offset }
    }

    pub async fn apply(
        &mut self,
        event: &Event,
        message: Message<'_>,
        schemas: &mut Schemas,
        batch: &mut Batch,
    ) -> Result<()> {
        (self.source.offset, self.end) = extent(event).unwrap_or((self.source.offset, self.end));
        self.source.time_us = self.commit_time_us.unwrap_or_else(|| time_us(event));
        (self.source.server_id, self.source.row) = (event.header().server_id(), 0);

        let unreadable = |setting| {
            ConnectError::fatal(format!(
                "The binary log has an event that was written with {setting}, which is not \
                 supported."
            ))
        };

        match message {
            Message::Rotate { file, position } => {
                self.transactions.rotate(&file, position);
                self.source.file = file.into();
            }
            Message::Gtid { gtid, commit_time_us, begins } => {
                (self.source.gtid, self.commit_time_us) =
                    (gtid.as_ref().map(ToString::to_string).into(), commit_time_us);
                self.transactions.set_gtid(gtid, self.source.offset);
                if begins {
                    self.source.time_us = time_us(event);
                    self.begin(batch);
                }
            }
            Message::Query(query) => self.query(&query, schemas, batch).await?,
            Message::Commit { is_only_prepared } => {
                if is_only_prepared {
                    self.rollbacks.prepare();
                }
                self.end(batch);
            }
            Message::RowsQuery(sql) if self.has_queries => {
                self.source.query = (&*String::from_utf8_lossy(sql)).into()
            }
            Message::TableMap(data) => {
                let map = TableMap::parse(data).ok_or_else(|| malformed(event))?;
                self.tables
                    .map(data, map, self.transactions.position(), schemas, &self.session)
                    .await?;
            }
            Message::Rows(operation, rows) => {
                self.rows(event, operation, rows, batch)?;
                for signal in std::mem::take(&mut self.signals) {
                    self.incremental.signal(&signal, &self.session).await?;
                }
            }
            Message::UnreadableRows { table_number, setting } => {
                self.tables.report_if_stopped(table_number, &self.session);
                if let Some(captured) = self.tables.captured(table_number)? {
                    self.stop_table(&captured.table.id, unreadable(setting))?;
                }
            }
            Message::Unreadable { setting } => return Err(unreadable(setting)),
            Message::Incident if self.session.settings.common.isolates_tables => {
                let cause =
                    "The binary log has an incident event: the server has left changes out.";
                self.reporter().report(gaps::of_all_tables(kinds::LOST_LOG, cause.to_owned()));
            }
            Message::Incident => {
                return Err(ConnectError::fatal(
                    "The binary log has an incident event: the server has left changes out. Reset \
                     the offsets for a new snapshot.",
                ));
            }
            Message::RowsQuery(_) | Message::Heartbeat | Message::Other => {}
        }

        self.transactions.count_event();
        Ok(())
    }

    /// Skips a change of the table, or fails if the connector does not let a table stop alone.
    fn stop_table(&mut self, id: &TableId, reason: ConnectError) -> Result<()> {
        self.incremental.table_changed(id);
        let Session { settings, context, .. } = &*self.session;
        settings.common.isolate::<()>(Err(reason), id, context).map(drop)
    }

    fn begin(&mut self, batch: &mut Batch) {
        let is_new = self.transactions.begin(&self.source.file, self.source.offset);
        self.transaction_id = self.has_metadata.then(|| self.transactions.id().into());
        let id = self.transaction_id.clone().filter(|_| is_new);
        batch
            .records
            .extend(id.map(|id| self.session.events.envelopes.begin(id, self.source.time_us)));
    }

    fn end(&mut self, batch: &mut Batch) {
        let counts = self.transactions.end(&self.source.file, self.end).counts;
        let id = self.transaction_id.take();
        batch.records.extend(
            id.map(|id| self.session.events.envelopes.end(id, &counts, self.source.time_us)),
        );
        (self.source.thread, self.source.query) = (None, Value::Null);
        self.rollbacks.end_transaction();
        self.tables.limit();
    }

    async fn query(
        &mut self,
        query: &Query,
        schemas: &mut Schemas,
        batch: &mut Batch,
    ) -> Result<()> {
        let sql = &query.sql[..];
        if sql == b"BEGIN" || sql.starts_with(b"XA START") {
            self.source.thread = Some(query.thread.into());
            if !self.transactions.is_open() {
                self.begin(batch);
            }
            return Ok(());
        }

        for gap in self.rollbacks.statement(sql) {
            self.reporter().report(gap);
            self.has_reported_rollback = true;
        }
        let is_outcome = sql == b"COMMIT" || sql.starts_with(b"ROLLBACK");
        if !is_outcome && self.transactions.sent_rows() != i64::MAX {
            self.statement(query, schemas, batch).await?;
        }
        if sql == b"COMMIT" || sql == b"ROLLBACK" || !self.transactions.is_open() {
            self.end(batch);
        }
        Ok(())
    }

    async fn statement(
        &mut self,
        query: &Query,
        schemas: &mut Schemas,
        batch: &mut Batch,
    ) -> Result<()> {
        let session = self.session.clone();
        let (sql, statement) = query.statement(&session.server);

        match &statement {
            Statement::Truncate(id) if session.settings.captures(id) => {
                self.incremental.table_changed(id);
                return self.truncate(id, schemas, batch);
            }
            Statement::ChangeRows if may_change_captured_table(&sql, query, schemas, &session) => {
                let cause = "A session whose binlog_format is not ROW has changed rows. Those \
                             changes have no events.";
                self.reporter()
                    .report(gaps::of_all_tables(kinds::LOGGED_STATEMENT, cause.to_owned()));
            }
            _ => {}
        }

        let before = Before::new(&statement, schemas);
        for id in statement.targets() {
            self.tables.forget(&id);
            self.incremental.table_changed(&id);
            self.catalog.forget(&id);
            self.has_altered_tables |= session.settings.captures(&id);
        }

        for (index, change) in schemas.apply(&statement).iter().enumerate() {
            if let Some(topic) = &session.schema_changes
                && is_published(
                    (&statement, index),
                    &change.id,
                    &before.replaced,
                    &session.settings,
                )
            {
                batch.records.push(topic.record(
                    &session.events,
                    &self.source,
                    &part_of(&sql, &statement, index),
                    change,
                ));
            }
        }

        let reporter =
            Reporter { session: &session, file: &self.source.file, offset: self.source.offset };
        reporter.mark_replaced_columns(&statement, query.sql_mode, &before, schemas);
        reporter.mark_replaced_tables(&statement, &before, schemas)?;
        reporter.statement(&statement, query.sql_mode, &before, schemas).await
    }

    fn truncate(&mut self, id: &TableId, schemas: &Schemas, batch: &mut Batch) -> Result<()> {
        let Session { settings, context, .. } = &*self.session;
        let truncation = settings.common.truncation(context);
        let topic = settings.common.topic(&[&settings.common.prefix, &id.database, &id.name]);
        if truncation == Truncation::Gap && !is_outbox(&settings.config.properties, &topic) {
            self.reporter().report(gaps::truncated(id));
        }
        // Use an empty table definition if none is known: a truncate event has no row data, so it
        // needs no columns.
        let table = match self.tables.table(
            id,
            &schemas.get(id).cloned().unwrap_or_default(),
            &self.session,
        ) {
            Ok(table) => table,
            Err(reason) => return self.stop_table(id, reason),
        };

        let change =
            Change::new(Operation::Truncate, SchemaAndValue::NULL, Value::Null, Value::Null);
        if truncation == Truncation::Deletes {
            let events = &self.session.events;
            table.push_event(events, change, &self.source, Value::Null, &mut batch.records);
        } else {
            self.send(&table, change, batch);
        }
        Ok(())
    }

    fn rows(
        &mut self,
        event: &Event,
        operation: Operation,
        mut rows: Rows<'_>,
        batch: &mut Batch,
    ) -> Result<()> {
        let sent = self.transactions.sent_rows();
        let is_wanted = sent != i64::MAX && !self.session.settings.common.skips(operation.code());
        self.tables.report_if_stopped(rows.table_number, &self.session);
        let Some(captured) = self.tables.captured(rows.table_number)? else { return Ok(()) };
        self.rollbacks.note_change(&captured.table.id);
        if !is_wanted {
            return Ok(());
        }

        if !rows.has_all_columns {
            let reason = ConnectError::fatal(format!(
                "A change of {} lacks columns. Every session needs binlog_row_image=FULL.",
                captured.table.id
            ));
            return self.stop_table(&captured.table.id, reason);
        }

        batch.bytes += event.data().len();
        let mut cells = Vec::new();
        while !rows.images.rest().is_empty() {
            let mut places = Vec::new();
            let mut is_skipped = false;
            let mut image = || -> Result<_> {
                captured
                    .layout
                    .read_image(&mut rows.images, &mut cells)
                    .ok_or_else(|| malformed(event))?;
                let row = captured.table.convert_or_skip(&cells)?;
                match row {
                    Some(_) => places.extend(self.incremental.place(&captured.table, &cells)?),
                    None => is_skipped = true,
                }
                Ok(row)
            };

            let old = (operation != Operation::Create).then(&mut image).transpose()?.flatten();
            let new = (operation != Operation::Delete).then(image).transpose()?.flatten();

            if is_skipped {
                self.incremental.table_changed(&captured.table.id);
            } else if i64::from(self.source.row) >= sent {
                if captured.is_signal_table && operation == Operation::Create {
                    self.signals.extend(new.iter().map(|(_, row)| row.clone()));
                }
                for change in self.session.events.envelopes.changes_of_row(operation, old, new) {
                    self.incremental.supersede(&places);
                    self.send(&captured.table, change, batch);
                }
            }

            self.source.row += 1;
        }
        Ok(())
    }

    fn send(&mut self, table: &Table, change: Change, batch: &mut Batch) {
        if self.session.settings.common.skips(change.operation.code()) {
            return;
        }
        let block = self.transaction_id.clone().map(|id| {
            let counts = &mut self.transactions.progress().counts;
            let order =
                *counts.entry(table.id.to_string()).and_modify(|count| *count += 1).or_insert(1);
            transaction_block(id, counts.values().sum(), order)
        });
        table.push_event(
            &self.session.events,
            change,
            &self.source,
            block.into(),
            &mut batch.records,
        );
    }
}

/// Whether a logged statement may have written a captured table. pt-table-checksum only reads them,
/// and writes its table `checksums` in another database.
fn may_change_captured_table(
    sql: &str,
    query: &Query,
    schemas: &Schemas,
    session: &Session,
) -> bool {
    let Session { settings, server, .. } = session;
    // Any other table may be a view of a captured one, or have a trigger that writes one.
    let is_unrelated = |written: TableId| {
        &*written.name == "checksums"
            && !settings.captures(&written)
            && !schemas.tables().any(|id| id.database == written.database && settings.captures(id))
    };

    !written_table(sql, query.session(server)).is_some_and(is_unrelated)
        && (settings.captures(&TableId::of_database(&query.database))
            || names_captured_table(sql, schemas, session))
}

/// Whether the SQL statement mentions a captured table as `DATABASE.TABLE`. Such a name applies
/// regardless of the session's default database.
fn names_captured_table(sql: &str, schemas: &Schemas, session: &Session) -> bool {
    let unquoted = sql.replace(['`', '"'], "");
    unquoted
        .split(|character: char| !character.is_alphanumeric() && !"_$-.".contains(character))
        .filter_map(|word| word.split_once('.'))
        .map(|(database, name)| session.server.table_id(database, name))
        .any(|id| schemas.get(&id).is_some() && session.settings.captures(&id))
}
