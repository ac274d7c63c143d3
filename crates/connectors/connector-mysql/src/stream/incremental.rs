//! Incremental snapshots: tables are read in key ranges while the stream continues, without a write
//! to the database.
//!
//! An incremental snapshot reads a chunk only once all streamed transactions are visible to
//! queries, so its rows are not older than any emitted event. The chunk is sent when the stream
//! passes the binlog end position recorded at the read. A row that changes in between is dropped,
//! because its change event replaces it.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_change_events::{
    Batch, Change, ChunkBackoff, KeyedRow, Operation, SnapshotMarker, SnapshotQueue,
    SnapshotRequest, kafka_signals,
};
use headwater_connect_data::{ConnectError, Result, Value};
use headwater_connector_api::{Progress, Signal, now_us};

use super::tables::Tables;
use crate::chunks::{self, ChunkQuery, Visibility, visibility};
use crate::events::Source;
use crate::history::Schemas;
use crate::key_range::KeyRange;
use crate::listed_columns;
use crate::offset::Position;
use crate::schema::TableId;
use crate::server::Connection;
use crate::session::Session;
use crate::table::Table;
use crate::types::Cell;

/// The table that the incremental snapshot is reading.
struct TableScan {
    connection: Connection,
    table: Arc<Table>,
    estimated_rows: u64,
    sent_rows: u64,
    backoff: ChunkBackoff,
    /// The snapshot chunk that was read but not yet emitted, and the binlog's end position after
    /// the read. A read error is also held back until streaming reaches that position, because a
    /// preceding DDL statement may have caused it.
    chunk: Option<(Result<Chunk>, Position)>,
}

#[derive(Default)]
struct Chunk {
    rows: Vec<Option<KeyedRow>>,
    by_identity: HashMap<String, usize>,
    /// The key of the chunk's last row; `None` if this is the table's last chunk.
    last_key: Option<Vec<String>>,
}

pub struct Incremental {
    pub queue: SnapshotQueue,
    current: Option<TableScan>,
}

impl Incremental {
    pub fn new(queue: SnapshotQueue) -> Self {
        Self { queue, current: None }
    }

    /// Handles a row of the signal table, with the columns id, type and data.
    pub async fn signal(&mut self, row: &Value, session: &Session) -> Result<()> {
        let signal = [0, 1, 2].map(|index| {
            row.as_struct().and_then(|row| row.values().get(index)?.as_str()).unwrap_or_default()
        });
        if SnapshotQueue::is_watermark(signal[1])
            || kafka_signals::is_only_channel(&session.settings.common)
        {
            return Ok(());
        }
        let tables = self.prepare_signal(session).await?;
        self.queue.signal(signal, tables, &session.context);
        Ok(())
    }

    pub async fn kafka_signal(&mut self, signal: Signal, session: &Session) -> Result<()> {
        let tables = self.prepare_signal(session).await?;
        self.queue.kafka_signal(
            signal,
            &session.settings.common.kafka_signals,
            tables,
            &session.context,
        );
        Ok(())
    }

    /// Prepares to apply an incremental snapshot signal: discards the chunk of rows not yet
    /// emitted, and returns the names of the tables that the connector captures.
    async fn prepare_signal(&mut self, session: &Session) -> Result<Vec<String>> {
        self.current = None;
        let tables = Connection::open(&session.settings).await?.tables(&session.server).await?;
        let captured = tables.iter().filter(|(id, _)| session.settings.captures(id));
        Ok(captured.map(|(id, _)| id.to_string()).collect())
    }

    /// Reads the incremental snapshot's next chunk. Call it only between streamed transactions.
    pub async fn read_chunk(
        &mut self,
        streamed: &Position,
        tables: &mut Tables,
        schemas: &Schemas,
        session: &Session,
    ) -> Result<()> {
        let Some(request) = self.queue.active() else { return Ok(()) };
        let current = match &mut self.current {
            Some(current) => current,
            empty => match TableScan::open(request, tables, schemas, session).await {
                Err(error) if !error.is_retriable() => {
                    self.queue.abandon(&error, &session.context);
                    return Ok(());
                }
                opened => empty.insert(opened?),
            },
        };
        if current.chunk.is_some() || !current.backoff.is_due() {
            return Ok(());
        }

        let locks_rows = match visibility(&mut current.connection, streamed, session).await? {
            Visibility::Pending => return Ok(()),
            other => other == Visibility::Unknown,
        };
        let outcome = current.query(request, self.queue.last_key(), locks_rows, session).await;
        if let Some(chunk) = outcome.transpose() {
            current.chunk = Some((chunk, current.connection.position(&session.server).await?));
        }
        Ok(())
    }

    /// The index of a streamed row in the pending chunk of the incremental snapshot.
    pub fn place(&mut self, table: &Table, row: &[Cell<'_>]) -> Result<Option<usize>> {
        self.current.take_if(|current| {
            current.table.id == table.id && current.table.definition != table.definition
        });
        match &self.current {
            Some(TableScan { table: read, chunk: Some((Ok(chunk), _)), .. })
                if read.id == table.id =>
            {
                Ok(chunk.by_identity.get(&table.identity(row)?).copied())
            }
            _ => Ok(None),
        }
    }

    /// Removes rows from the pending incremental snapshot chunk, because a streamed change event
    /// supersedes them.
    pub fn supersede(&mut self, places: &[usize]) {
        if let Some(TableScan { chunk: Some((Ok(chunk), _)), .. }) = &mut self.current {
            places.iter().for_each(|place| chunk.rows[*place] = None);
        }
    }

    /// Discards the incremental snapshot's current key range if its table has changed, so that the
    /// range is read again.
    pub fn table_changed(&mut self, id: &TableId) {
        self.current.take_if(|current| current.table.id == *id || id.is_database());
    }

    /// Emits the buffered chunk of incremental snapshot rows, once the binlog stream has reached
    /// the position at which the chunk was read. Call it between transactions, with the current
    /// binlog position. Returns whether that was the table's last chunk.
    pub fn send_chunk(
        &mut self,
        file: &Arc<str>,
        offset: u64,
        session: &Session,
        batch: &mut Batch,
    ) -> Result<bool> {
        let Some(current) = &mut self.current else { return Ok(false) };
        let chunk = match current.chunk.take_if(|(_, end)| end.is_reached_at(file, offset)) {
            None => return Ok(false),
            Some((Err(error), _)) if !error.is_retriable() => {
                self.queue.abandon(&error, &session.context);
                self.current = None;
                return Ok(false);
            }
            Some((chunk, _)) => chunk?,
        };

        let source = Source {
            time_us: now_us(),
            snapshot: Some(SnapshotMarker::Incremental),
            file: file.clone(),
            offset,
            ..Source::default()
        };
        current.sent_rows += chunk.rows.len() as u64;
        for (key, after) in chunk.rows.into_iter().flatten() {
            let change = Change::new(Operation::Read, key, Value::Null, after);
            current.table.push_event(
                &session.events,
                change,
                &source,
                Value::Null,
                &mut batch.records,
            );
        }

        session.context.set_progress(Some(Progress {
            description: format!("incremental snapshot of {}", current.table.id),
            done: current.sent_rows,
            total: Some(current.estimated_rows.max(current.sent_rows)),
        }));

        let is_last = chunk.last_key.is_none();
        if is_last {
            self.current = None;
        }
        self.queue.advance(chunk.last_key, &session.context);
        Ok(is_last)
    }
}

impl TableScan {
    async fn open(
        request: &SnapshotRequest,
        tables: &mut Tables,
        schemas: &Schemas,
        session: &Session,
    ) -> Result<Self> {
        let mut connection = Connection::open(&session.settings).await?;
        let mut all = connection.tables(&session.server).await?.into_iter();
        let found =
            all.find(|(id, _)| id.to_string() == request.table && session.settings.captures(id));
        let (id, estimated_rows) =
            found.ok_or_else(|| ConnectError::data("It is not a captured table."))?;
        let definition = match schemas.get(&id) {
            Some(definition) => definition.clone(),
            None => {
                listed_columns::adopt(&id, connection.definition(&id).await?.1, None, session)
                    .await?
            }
        };

        // A signal's surrogate key or condition may need a long query, so only a repair has limits.
        match request.gap {
            Some(_) => chunks::prepare_for_repair(&mut connection, &session.server).await?,
            None => chunks::prepare(&mut connection).await?,
        }
        Ok(Self {
            connection,
            table: tables.table(&id, &definition, session)?,
            estimated_rows,
            sent_rows: 0,
            backoff: ChunkBackoff::new(session.settings.common.incremental.chunk_rows),
            chunk: None,
        })
    }

    /// Returns `None` if the query gives way to another session.
    async fn query(
        &mut self,
        request: &SnapshotRequest,
        after: Option<&[String]>,
        locks_rows: bool,
        session: &Session,
    ) -> Result<Option<Chunk>> {
        let table = &self.table;
        let range = KeyRange::new(&table.definition, request.surrogate_key.as_deref())?;
        let condition = request.condition.as_deref();
        let size = self.backoff.rows();
        let query = ChunkQuery { table, range: Some(&range), after, condition, size, locks_rows };

        // A query that waited for one row would block the writers of the rows that it has locked.
        let gives_way = request.gap.is_some() || (locks_rows && session.server.has_nowait());
        let rows = match gives_way {
            true => query.try_read(&mut self.connection, &mut self.backoff, session).await?,
            false => Some(query.read(&mut self.connection).await?),
        };
        let Some(rows) = rows else { return Ok(None) };

        let mut chunk = Chunk { last_key: query.last_key(&rows)?, ..Chunk::default() };
        for (place, row) in rows.iter().enumerate() {
            let cells = chunks::cells(row);
            let converted = table.convert_or_skip(&cells)?;
            if converted.is_some() {
                chunk.by_identity.insert(table.identity(&cells)?, place);
            }
            chunk.rows.push(converted);
        }
        Ok(Some(chunk))
    }
}
