//! Incremental snapshots: tables are read in key ranges while the stream continues. Rows in the
//! signal table start and stop them.
//!
//! A chunk of table rows is read only once all streamed transactions are visible to queries, so it
//! is not older than any emitted event. It is emitted when the stream passes the WAL end position
//! at the time of the read. A row that changes in between is dropped from the chunk, because its
//! change event supersedes it. Both watermarks are WAL positions, so nothing is written to the
//! database.

use std::collections::HashMap;

use headwater_change_events::{
    Batch, ChunkBackoff, SnapshotQueue, SnapshotRequest, gaps, kafka_signals,
};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Progress, Signal, now_us};

use crate::catalog::{TableId, showing_wait};
use crate::chunks::{ChunkQuery, has_ranges, key_of};
use crate::first_rows::{self, FirstRows};
use crate::migrations::writers;
use crate::publication::published_part;
use crate::session::Session;
use crate::table::{ColumnValues, Columns, Table};
use crate::table_scan::{TableScan, send_rows};
use crate::wire::{Cell, Lsn, Row};

struct Chunk {
    rows: Vec<Option<Row>>,
    by_key: HashMap<Vec<String>, usize>,
    /// The key of the chunk's last row; `None` if this is the table's last chunk.
    last_key: Option<Vec<String>>,
    high_watermark: Lsn,
}

#[derive(Default)]
pub struct Incremental {
    pub queue: SnapshotQueue,
    current: Option<TableScan>,
    chunk: Option<Chunk>,
    first_rows: Option<FirstRows>,
}

impl Incremental {
    pub fn new(queue: SnapshotQueue) -> Self {
        Self { queue, ..Self::default() }
    }

    /// Handles a row of the signal table, with the columns id, type and data.
    pub async fn signal(&mut self, row: &[Cell<'_>], session: &mut Session) -> Result<()> {
        let signal =
            [0, 1, 2].map(|index| row.get(index).and_then(|cell| cell.text()).unwrap_or_default());
        if SnapshotQueue::is_watermark(signal[1])
            || kafka_signals::is_only_channel(&session.settings.common)
        {
            return Ok(());
        }
        let tables = self.prepare_signal(session).await?;
        self.queue.signal(signal, tables, &session.context);
        Ok(())
    }

    pub async fn kafka_signal(&mut self, signal: Signal, session: &mut Session) -> Result<()> {
        let tables = self.prepare_signal(session).await?;
        self.queue.kafka_signal(
            signal,
            &session.settings.common.kafka_signals,
            tables,
            &session.context,
        );
        Ok(())
    }

    /// Prepares the incremental snapshot for a new signal: discards the chunk of rows that has not
    /// been sent, and returns the names of the captured tables.
    async fn prepare_signal(&mut self, session: &mut Session) -> Result<Vec<String>> {
        self.current = None;
        self.chunk = None;
        let tables = session.catalog.tables().await?;
        let captured = tables.iter().filter(|table| session.settings.captures(&table.id));
        Ok(captured.map(|table| table.id.to_string()).collect())
    }

    /// Reads the incremental snapshot's next chunk, once the recently streamed transactions in
    /// `streamed` are visible to queries.
    pub async fn read_chunk(&mut self, session: &mut Session, streamed: &[u32]) -> Result<()> {
        // A signal can have stopped the request.
        self.first_rows.take_if(|it| self.queue.requests().next() != Some(&it.request));

        let is_due = self.chunk.is_none() && self.first_rows.is_none();
        let Some(request) = self.queue.active().filter(|_| is_due).cloned() else { return Ok(()) };
        if !session.catalog.await_visible(streamed).await? {
            return Ok(());
        }
        match self.query(&request, session).await {
            Err(error) if !error.is_retriable() && first_rows::is_requested(&request) => {
                self.give_up_first_rows(&error, session);
            }
            Err(error) if !error.is_retriable() => {
                self.queue.abandon(&error, &session.context);
                self.current = None;
            }
            outcome => self.chunk = outcome?,
        }
        Ok(())
    }

    fn give_up_first_rows(&mut self, error: &ConnectError, session: &Session) {
        if let Some(SnapshotRequest { table, .. }) = self.queue.requests().next() {
            let position = format!("time {} µs", now_us());
            session.context.report_gap(gaps::late_without_key(table).at(position));
        }
        self.queue.abandon(error, &session.context);
        (self.current, self.first_rows) = (None, None);
    }

    /// Sends some [first rows](first_rows), and returns whether the stream has to wait for them.
    pub async fn send_first_rows(
        &mut self,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<bool> {
        let Some(rows) = self.first_rows.as_mut().filter(|it| it.is_sending()) else {
            return Ok(false);
        };
        match rows.send(&mut self.queue, session, batch).await {
            Err(error) if !error.is_retriable() => self.give_up_first_rows(&error, session),
            outcome => outcome?,
        }
        Ok(true)
    }

    /// Whether a change of the transaction `xid` is left to the table's [first rows](first_rows).
    pub fn has_change(&self, table: &Table, xid: u32) -> bool {
        let is_of_table =
            |it: &SnapshotRequest| first_rows::is_requested(it) && it.table == table.id.to_string();
        match self.first_rows.as_ref().filter(|it| is_of_table(&it.request)) {
            Some(rows) => rows.includes(xid),
            None => self.queue.requests().any(is_of_table),
        }
    }

    /// Returns `None` while the snapshot waits for a transaction.
    async fn query(
        &mut self,
        request: &SnapshotRequest,
        session: &mut Session,
    ) -> Result<Option<Chunk>> {
        let current = match &mut self.current {
            Some(current) => current,
            empty => empty.insert(open(request, session).await?),
        };

        let table = &current.table;
        let is_first = self.queue.last_key().is_none();
        if is_first && !session.catalog.have_ended(&current.writers).await? {
            let description = format!("waiting for open transactions that wrote to {}", table.id);
            session.context.set_progress(Some(Progress { description, done: 0, total: None }));
            return Ok(None);
        }

        if first_rows::is_requested(request) {
            let scan =
                self.current.take().filter(|_| is_first).ok_or_else(first_rows::interrupted)?;
            self.first_rows = Some(FirstRows::open(request.clone(), scan, session).await?);
            return Ok(None);
        }

        let size = current.backoff.rows();
        let condition = request.condition.as_deref().filter(|condition| !condition.is_empty());
        let condition = format!("({}) AND ({})", current.row_filter, condition.unwrap_or("true"));
        let after = self.queue.last_key();
        let query = ChunkQuery { table, order: &current.order, after, condition: &condition, size };

        // A signal's surrogate key or condition may need a long query, so only a repair has limits.
        let connection = &mut session.catalog.connection;
        let rows = match request.gap {
            None => Some(query.read(connection).await?),
            Some(_) if !current.backoff.is_due() => None,
            Some(_) => query.try_read(connection, &mut current.backoff).await?,
        };
        let Some(rows) = rows else { return Ok(None) };

        Ok(Some(Chunk {
            high_watermark: session.catalog.end_of_log().await?,
            last_key: rows.get(size - 1).map(|last| key_of(last, &current.order)),
            by_key: rows
                .iter()
                .enumerate()
                .map(|(index, row)| (key_of(row, current.identity()), index))
                .collect(),
            rows: rows.into_iter().map(Some).collect(),
        }))
    }

    /// Removes a row from the pending incremental snapshot chunk because a streamed change
    /// supersedes it. Returns the removed values, which supply the change's unchanged TOAST
    /// columns.
    pub fn supersede(
        &mut self,
        table: &Table,
        lsn: Lsn,
        old: Option<&[Cell<'_>]>,
        new: Option<&[Cell<'_>]>,
    ) -> Option<ColumnValues> {
        let current =
            self.current.as_ref().filter(|current| current.table.id.oid == table.id.oid)?;
        let chunk = self.chunk.as_mut()?;
        let mut take = |row: Option<&[Cell<'_>]>| {
            let text = |index: &usize| {
                Some(row?[table.column(&current.table.columns[*index].name)?].text()?.to_owned())
            };
            let key: Vec<String> = current.identity().iter().map(text).collect::<Option<_>>()?;
            chunk.rows[*chunk.by_key.get(&key)?].take()
        };
        let (under_old_key, under_new_key) = (take(old), take(new));
        let row = under_old_key.or(under_new_key)?;
        // A change from before a migration lacks the values that the snapshot is to deliver.
        if lsn < current.defined_at {
            self.chunk = None;
            return None;
        }

        let value = |(index, _)| {
            Some((
                index,
                row.optional(current.table.column(&table.columns.get::<usize>(index)?.name)?)
                    .map(str::to_owned),
            ))
        };
        Some(table.unchanged_columns(new?).filter_map(value).collect())
    }

    /// Discards the incremental snapshot's current chunk if its table has changed, so that the key
    /// range is read again.
    pub fn table_changed(&mut self, oid: u32) {
        if self.current.take_if(|current| current.table.id.oid == oid).is_some() {
            self.chunk = None;
        }
    }

    pub fn send_chunk(
        &mut self,
        streamed: Lsn,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        if self.first_rows.take_if(|it| it.is_complete(streamed)).is_some() {
            self.queue.advance(None, &session.context);
        }

        let chunk = self.chunk.take_if(|chunk| chunk.high_watermark <= streamed);
        let Some((chunk, current)) = chunk.zip(self.current.as_mut()) else { return Ok(()) };

        send_rows(current, chunk.rows.iter().flatten(), session, batch)?;

        if chunk.last_key.is_none() {
            self.current = None;
        }
        self.queue.advance(chunk.last_key, &session.context);
        Ok(())
    }
}

/// Whether the table has a key by which it can be read in ranges.
pub async fn can_read(id: &TableId, session: &mut Session) -> Result<bool> {
    let (table, _) = published_part(&mut session.catalog, &session.settings, id).await?;
    Ok(!table.key.is_empty()
        && table
            .columns
            .iter()
            .all(|column| column.is_required || !table.key.contains(&column.name)))
}

async fn open(request: &SnapshotRequest, session: &mut Session) -> Result<TableScan> {
    let is_requested =
        |id: &TableId| id.to_string() == request.table && session.settings.captures(id);
    let entry = session.catalog.tables().await?.into_iter().find(|entry| is_requested(&entry.id));
    let entry = entry.ok_or_else(|| ConnectError::data("It is not a captured table."))?;
    let query = published_part(&mut session.catalog, &session.settings, &entry.id);
    let (definition, row_filter) = showing_wait(query, &entry.id, &session.context).await?;
    let table = Table::new(definition, Columns::Needed, &session.settings, &session.context)?;
    let order: Vec<usize> = match request.surrogate_key.as_deref().filter(|name| !name.is_empty()) {
        // Sort by the surrogate key and then by the table's unique columns, because the surrogate
        // key's values may repeat.
        Some(name) => table
            .column(name)
            .map(|first| [&[first], &table.unique_columns[..]].concat())
            .unwrap_or_default(),
        None => table.unique_columns.clone(),
    };
    if !has_ranges(&table, &order) && !first_rows::is_requested(request) {
        return Err(ConnectError::data(
            "It needs a primary key, or a surrogate-key that is unique and NOT NULL.",
        ));
    }

    // The stream never has what a transaction wrote before its table was published, even if it
    // commits later. Only a table with a gap can have been published that recently.
    let has_gap =
        session.context.open_gaps().iter().any(|it| it.gap.subject.name() == request.table);
    let writers =
        if has_gap { writers(&mut session.catalog, &entry.id).await? } else { Vec::new() };

    let defined_at = session.catalog.end_of_inserts().await?;
    let estimated_rows = entry.estimated_rows;
    let backoff = ChunkBackoff::new(session.settings.common.incremental.chunk_rows);
    Ok(TableScan {
        table,
        order,
        row_filter,
        estimated_rows,
        rows: 0,
        defined_at,
        writers,
        backoff,
    })
}
