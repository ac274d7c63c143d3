//! Polls one table or query.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Record, Result, Schema, SchemaAndValue};
use headwater_connector_api::{Context, SourceBatch, SourceOffsets};
use headwater_database::{Cell, Column, Connection, Dialect, Table, TableName};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

use super::bounds::{Order, Position};
use super::lock_watch::{STALL_LIMIT, interruption, until_blocking};
use super::migrations::{Migrations, removed};
use super::rows;
use super::settings::{Mode, Settings, WAIT_FOR_WRITERS};
use super::tables::Subject;
use super::writers::{Writers, hidden_writers_warning};
use crate::time::{self, MILLISECOND, Nanos, SECOND};

const BATCH_RECORDS: usize = 2000;
const BATCH_BYTES: usize = 1 << 20;

/// How long the poller may wait for open database transactions before it reports the delay.
const LONG_WAIT: Duration = Duration::from_secs(60);

pub(super) type Batches = mpsc::Sender<Result<SourceBatch>>;

/// A range of rows with a fixed upper bound. It is read after the transactions that may write to it
/// have ended.
struct Range {
    end: Position,
    /// A further SQL condition on the rows, beginning with AND, or nothing.
    restriction: String,
    writers: Writers,
    since: Instant,
}

pub(super) struct Poller {
    pub subject: Subject,
    pub due: Instant,
    topic: Arc<str>,
    /// The position up to which all rows have been returned.
    last: Position,
    /// The range that waits for its writers, or that a LIMIT has left partly unread.
    range: Option<Range>,
    has_checked_server: bool,
    migrations: Migrations,
    /// Whether [`Self::migrations`] has yet to see the current columns.
    has_new_shape: bool,
    /// The current columns and their record schema. The schema is reused until the columns change,
    /// because converters cache by schema identity.
    shape: Option<(Vec<Column>, Schema)>,
}

impl Poller {
    pub(super) fn new(subject: Subject, offsets: &SourceOffsets, settings: &Settings) -> Self {
        let topic = match &subject {
            Subject::Table(table) => format!("{}{}", settings.topic_prefix, table.name),
            Subject::Query(_) => settings.topic_prefix.clone(),
        };
        let offset = offsets.get(&subject.partition());
        let last = offset.map(Position::from_offset).unwrap_or_default();
        Self {
            migrations: Migrations::new(subject.clone(), offset),
            has_new_shape: false,
            subject,
            due: Instant::now(),
            topic: topic.into(),
            last,
            range: None,
            has_checked_server: false,
            shape: None,
        }
    }

    /// Looks up the current columns. `None` if the table has been dropped.
    pub(super) async fn describe(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
    ) -> Result<Option<Order>> {
        let context = format!("Cannot poll {}", self.subject);
        self.look_up(connection, settings).await.map_err(|error| error.context(context))
    }

    async fn look_up(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
    ) -> Result<Option<Order>> {
        let (table, name) = match &self.subject {
            Subject::Table(name) => (connection.table(name).await?, Some(name.name.as_str())),
            Subject::Query(query) => {
                let name = TableName { schema: None, name: String::new() };
                (
                    Some(Table {
                        name,
                        columns: connection.describe(query).await?,
                        primary_key: Vec::new(),
                    }),
                    None,
                )
            }
        };

        let Some(table) = table else { return Ok(None) };
        if table.columns.is_empty() {
            return Err(ConnectError::config("it has no columns"));
        }

        let order = Order::new(&table, name.is_some(), settings)?;
        if self.shape.as_ref().is_none_or(|(columns, _)| *columns != table.columns) {
            let schema = rows::schema(name, &table.columns, settings)?;
            self.shape = Some((table.columns, schema));
            self.has_new_shape = true;
        }
        Ok(Some(order))
    }

    /// Queries the database for new rows and emits them as records. Returns whether to poll again
    /// without a pause.
    pub(super) async fn poll(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
        context: &Context,
        batches: &Batches,
    ) -> Result<bool> {
        let Some(order) = self.describe(connection, settings).await? else {
            context.report_gap(removed(&self.subject, self.last));
            return Ok(false);
        };

        let polled = async {
            if std::mem::take(&mut self.has_new_shape)
                && let Some((_, schema)) = &self.shape
            {
                order.require_choice_for_dates(&self.subject, settings)?;
                let position = (&order, self.last);
                self.migrations.check_columns(connection, schema, position, context).await?;
            }

            let Some(sql) = self.next_query(connection, &order, settings, context, batches).await?
            else {
                return Ok(false);
            };
            let subject = self.subject.clone();
            let last_batch = tokio::select! {
                read = self.read(connection, &sql, &order, settings, context, batches) => read?,
                () = until_blocking(&settings.database, &subject) => {
                    return Err(interruption("another session waited for its table"));
                }
            };
            let has_read = last_batch.is_some();
            if let Some(records) = last_batch {
                self.send(records, batches).await?;
            }

            // Poll again immediately if `query.suffix` is set, because it may contain a LIMIT that
            // left rows unread.
            let has_more = settings.mode != Mode::Bulk && !settings.query_suffix.is_empty();
            self.range.take_if(|_| !(has_read && has_more));
            Ok(has_read && has_more)
        };
        let polled: Result<bool> = polled.await;
        polled.map_err(|error| error.context(format_args!("Cannot poll {}", self.subject)))
    }

    /// Builds the SQL query for the next range of rows; `None` while open transactions may still
    /// add rows to that range.
    async fn next_query(
        &mut self,
        connection: &mut Connection,
        order: &Order,
        settings: &Settings,
        context: &Context,
        batches: &Batches,
    ) -> Result<Option<String>> {
        let dialect = connection.dialect();
        let suffix = &settings.query_suffix;
        let relation = self.subject.relation(dialect);
        let columns = self.shape.iter().flat_map(|(columns, _)| columns);
        let columns =
            columns.map(|column| dialect.quote(&column.name)).collect::<Vec<_>>().join(", ");

        match (&self.subject, settings.mode) {
            (Subject::Query(query), Mode::Bulk) => return Ok(Some(format!("{query}\n{suffix}"))),
            (Subject::Table(_), Mode::Bulk) => {
                return Ok(Some(format!("SELECT {columns} FROM {relation} {suffix}")));
            }
            _ => {}
        }

        if self.range.is_none() {
            self.range = self.choose_range(connection, order, settings, context, batches).await?;
        }
        let Some(range) = &mut self.range else { return Ok(None) };
        let mut condition = order.condition(self.last, range.end) + &range.restriction;
        let keys = order.expressions().join(", ");

        let writers =
            range.writers.have_ended(connection, settings, &self.subject, &keys, &condition);
        let have_ended = writers.await?;
        if range.since.elapsed() > LONG_WAIT {
            let warning = format!(
                "A poll of {} has waited over a minute for an open transaction \
                 ({WAIT_FOR_WRITERS}).",
                self.subject
            );
            match have_ended {
                true => context.withdraw_warning(&warning),
                false => context.warn(warning),
            }
        }
        if !have_ended {
            return Ok(None);
        }

        // A limit must not fall between rows with one timestamp, because the next query begins after
        // that timestamp. So it only chooses the last timestamp to read.
        let mut suffix = suffix.as_str();
        if let (Mode::Timestamp, Some(limit_start)) = (settings.mode, settings.limit_start) {
            let limited = format!(
                "(SELECT {keys} AS polled_at FROM {relation} WHERE {condition} ORDER BY {keys} {}\n)",
                suffix.trim_end_matches([';', ' '])
            );
            let sql = format!("SELECT MAX(polled_at) FROM {limited} limited");
            let last = dialect.literal(&connection.query_cell(&sql).await?);
            condition = format!("{condition} AND {keys} <= {last}");
            suffix = &suffix[..limit_start];
        }

        Ok(Some(format!(
            "SELECT {columns}, {keys} FROM {relation} WHERE {condition} ORDER BY {keys} {suffix}"
        )))
    }

    /// Fixes the end of the next range; `None` if it is known to have no rows.
    async fn choose_range(
        &mut self,
        connection: &mut Connection,
        order: &Order,
        settings: &Settings,
        context: &Context,
        batches: &Batches,
    ) -> Result<Option<Range>> {
        if !self.has_checked_server
            && settings.waits_for_writers
            && let Some(warning) =
                hidden_writers_warning(connection, settings, &self.subject).await?
        {
            if !settings.has_chosen_waiting {
                return Err(ConnectError::config(format!(
                    "{warning} To accept skipped rows instead, set {WAIT_FOR_WRITERS}=true."
                )));
            }
            context.warn(warning);
        }
        self.has_checked_server = true;

        let end = self.choose_end(connection, order, settings, batches).await?;
        if settings.mode == Mode::Incrementing {
            self.migrations.check_ids(connection, (order, self.last), end, context).await?;
            if end.id <= self.last.id {
                return Ok(None);
            }
        }

        let writers = Writers::new(connection, settings).await?;
        let mut restriction = String::new();
        // A standby's clock is ahead of its data, so end the range at the newest row that it has.
        if let (Writers::Unreplayed { .. }, Some(time)) = (&writers, &order.timestamp) {
            let dialect = connection.dialect();
            let relation = self.subject.relation(dialect);
            let condition = order.condition(self.last, end);
            let sql = format!("SELECT MAX({time}) FROM {relation} WHERE {condition}");
            match connection.query_cell(&sql).await? {
                Cell::Null => return Ok(None),
                newest => restriction = format!(" AND {time} <= {}", dialect.literal(&newest)),
            }
        }

        Ok(Some(Range { end, restriction, writers, since: Instant::now() }))
    }

    async fn choose_end(
        &mut self,
        connection: &mut Connection,
        order: &Order,
        settings: &Settings,
        batches: &Batches,
    ) -> Result<Position> {
        if let (Mode::Incrementing, Some(column)) = (settings.mode, &order.incrementing) {
            let largest = connection
                .query_cell(&format!(
                    "SELECT MAX({column}) FROM {}",
                    self.subject.relation(connection.dialect())
                ))
                .await?;
            return if largest == Cell::Null {
                Ok(Position::default())
            } else {
                order.position(&[largest])
            };
        }

        let now = database_time(connection).await?;
        if let (None, Some(initial_ms)) = (self.last.instant, settings.initial_timestamp_ms) {
            self.last.instant =
                Some(if initial_ms < 0 { now } else { Nanos::from(initial_ms) * MILLISECOND });
            // Store the initial offset immediately, because after a restart the current time would
            // be later and rows would be skipped.
            self.send(Vec::new(), batches).await?;
        }

        // Round the upper bound down to a whole second, because a column without fractional seconds
        // can still get more rows with the current second.
        Ok(Position { instant: Some((now - settings.delay).div_euclid(SECOND) * SECOND), id: None })
    }

    /// Runs the polling query, and sends all its batches but the last, which it returns. That one can
    /// wait for the worker without a lock.
    async fn read(
        &mut self,
        connection: &mut Connection,
        sql: &str,
        order: &Order,
        settings: &Settings,
        context: &Context,
        batches: &Batches,
    ) -> Result<Option<Vec<Record>>> {
        let (columns, schema) = self.shape.clone().expect("the poll has described the columns");
        let key_count = order.expressions().len();
        let mut cursor = connection.cursor(sql).await?;

        let mut records = Vec::new();
        let mut bytes = 0;
        let mut newest = None;
        let mut changed = rows::ChangedValues::default();
        while let Some(mut row) = cursor.next().await? {
            let width = row.len() - key_count;
            let position = order.position(&row[width..])?;
            row.truncate(width);

            // Several rows can share a timestamp, so advance the source offset past a row only once
            // a row that sorts later has been read.
            let is_new_position = newest != Some(position);
            self.last = newest.filter(|_| is_new_position).unwrap_or(self.last);

            let is_full = records.len() >= BATCH_RECORDS || bytes >= BATCH_BYTES;
            if is_full {
                changed.report(&self.subject, context);
                let sent =
                    timeout(STALL_LIMIT, self.send(std::mem::take(&mut records), batches)).await;
                sent.map_err(|_| interruption("the task has made no progress"))??;
                bytes = 0;
            }

            newest = Some(position);
            bytes += row.iter().map(Cell::size).sum::<usize>();
            let value = rows::to_struct(row, &columns, &schema, settings, &mut changed)?;
            records.push(Record::new(Arc::clone(&self.topic), SchemaAndValue::NULL, value.into()));
        }

        let Some(newest) = newest else { return Ok(None) };
        self.last = newest;
        changed.report(&self.subject, context);
        Ok(Some(records))
    }

    async fn send(&self, records: Vec<Record>, batches: &Batches) -> Result<()> {
        let mut batch = SourceBatch { records, ..SourceBatch::default() };
        if self.last != Position::default() {
            let offset = self.migrations.add_to_offset(self.last.to_offset());
            batch.offsets.set(self.subject.partition(), offset);
        }
        batches.send(Ok(batch)).await.map_err(|_| ConnectError::fatal("the task has stopped"))
    }
}

/// Reads the current time from the database server, because its clock is the one that sets the
/// rows' timestamps.
async fn database_time(connection: &mut Connection) -> Result<Nanos> {
    let sql = match connection.dialect() {
        Dialect::Postgres => "SELECT now()",
        Dialect::MySql => "SELECT UTC_TIMESTAMP(6)",
        Dialect::Sqlite => "SELECT strftime('%Y-%m-%d %H:%M:%f', 'now')",
    };
    let now = connection.query_cell(sql).await?.into_text();
    now.as_deref()
        .and_then(time::parse_timestamp)
        .ok_or_else(|| ConnectError::fatal("the database's time is invalid"))
}
