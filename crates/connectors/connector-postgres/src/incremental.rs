//! Incremental snapshots: tables are read in key ranges while the stream continues. Rows in the signal table start and stop them.
//!
//! A chunk is read when queries see everything that was streamed so far, so it is not older than any event. It is sent when the stream
//! has passed the end of the log at the time of the read. A row that changes in between is dropped from the chunk, because its event
//! takes its place. These two watermarks are positions in the log, so nothing is written to the database.

use std::collections::{HashMap, VecDeque};
use std::mem;

use headwater_change_events::{Batch, Change, Operation, Patterns, SnapshotMarker, now_us};
use headwater_connect_data::{ConnectError, Result, Value};
use headwater_connector_api::{Fields, Progress};
use serde::{Deserialize, Serialize};

use crate::catalog::TableId;
use crate::events::Source;
use crate::stream::ColumnValues;
use crate::table::{Columns, Table};
use crate::task::Session;
use crate::wire::{Cell, Lsn, Row, literal};

/// Debezium has this field too. Its key is a serialized Java object, so after a handover the current table is read again.
const QUEUE: &str = "incremental_snapshot_collections";
const LAST_KEY: &str = "headwater_incremental_snapshot_key";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Request {
    #[serde(rename = "incremental_snapshot_collections_id")]
    table: String,
    #[serde(rename = "incremental_snapshot_collections_additional_condition")]
    condition: Option<String>,
    #[serde(rename = "incremental_snapshot_collections_surrogate_key")]
    surrogate_key: Option<String>,
}

/// The column `data` of a signal.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Signal {
    r#type: Option<String>,
    data_collections: Vec<String>,
    additional_conditions: Vec<Condition>,
    additional_condition: Option<String>,
    surrogate_key: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Condition {
    data_collection: String,
    filter: String,
}

/// The table at the front of the queue.
struct Current {
    table: Table,
    /// The columns by which it is sorted.
    order: Vec<usize>,
    estimated_rows: u64,
    rows: u64,
}

impl Current {
    /// The columns that tell whether a change is to a row of the chunk.
    fn identity(&self) -> &[usize] {
        if self.table.unique_columns.is_empty() { &self.order } else { &self.table.unique_columns }
    }
}

struct Chunk {
    rows: Vec<Option<Row>>,
    by_key: HashMap<Vec<String>, usize>,
    /// None if this is the table's last chunk.
    last_key: Option<Vec<String>>,
    high_watermark: Lsn,
}

#[derive(Default)]
pub struct Incremental {
    queue: VecDeque<Request>,
    /// The rows up to this one have been sent.
    last_key: Option<Vec<String>>,
    current: Option<Current>,
    chunk: Option<Chunk>,
    is_paused: bool,
    is_modified: bool,
}

impl Incremental {
    pub fn from_offset(offset: Option<&Fields>) -> Self {
        let text = |name| offset.and_then(|offset| offset.text(name)).unwrap_or_default();
        let (queue, last_key) = (serde_json::from_str(text(QUEUE)), serde_json::from_str(text(LAST_KEY)));
        Self { queue: queue.unwrap_or_default(), last_key: last_key.unwrap_or_default(), ..Self::default() }
    }

    pub fn add_to_offset(&self, offset: Fields) -> Fields {
        if self.queue.is_empty() {
            return offset;
        }
        offset
            .with(QUEUE, serde_json::json!(self.queue).to_string())
            .with(LAST_KEY, serde_json::json!(self.last_key).to_string())
    }

    /// Whether its part of the offset has changed since the last call.
    pub fn take_is_modified(&mut self) -> bool {
        mem::take(&mut self.is_modified)
    }

    /// The row has the columns id, type and data. A wrong signal gives a warning: it would fail every restart of the task again.
    pub async fn signal(&mut self, row: &[Cell<'_>], session: &mut Session) -> Result<()> {
        let [id, kind, data] =
            [0, 1, 2].map(|index| row.get(index).and_then(|cell| cell.text()).unwrap_or_default());
        let outcome = match kind {
            "execute-snapshot" | "stop-snapshot" => {
                self.change_queue(kind == "execute-snapshot", data, session).await
            }
            "pause-snapshot" | "resume-snapshot" => {
                self.is_paused = kind == "pause-snapshot";
                Ok(())
            }
            // Debezium's own watermarks.
            "snapshot-window-open" | "snapshot-window-close" => Ok(()),
            _ => Err(ConnectError::data(format!("its type {kind} is not supported"))),
        };
        match outcome {
            Err(error) if !error.is_retriable() => {
                session.context.warn(format!("The signal {id} was ignored: {error}."))
            }
            outcome => outcome?,
        }
        Ok(())
    }

    async fn change_queue(&mut self, adds: bool, data: &str, session: &mut Session) -> Result<()> {
        let signal: Signal = serde_json::from_str(if data.is_empty() { "{}" } else { data })
            .map_err(|error| ConnectError::data(format!("its data is invalid: {error}")))?;
        if signal.r#type.is_some_and(|kind| !kind.eq_ignore_ascii_case("incremental")) {
            return Err(ConnectError::data("only incremental snapshots are supported"));
        }
        let patterns = |names: &[String]| {
            Patterns::new(names.iter().map(|name| name.replace('"', ""))).map_err(ConnectError::data)
        };
        let wanted = patterns(&signal.data_collections)?;
        self.is_modified = true;
        if !adds {
            let is_stopped = |request: &Request| wanted.is_empty() || wanted.matches(&request.table);
            if self.queue.front().is_some_and(is_stopped) {
                self.next_table(session);
            }
            self.queue.retain(|request| !is_stopped(request));
            return Ok(());
        }
        let conditions = patterns(
            &signal.additional_conditions.iter().map(|it| it.data_collection.clone()).collect::<Vec<_>>(),
        )?;
        let (tables, before) = (session.catalog.tables().await?, self.queue.len());
        let names = tables
            .iter()
            .filter(|table| session.settings.captures(&table.id))
            .map(|table| table.id.to_string());
        self.queue.extend(names.filter(|name| wanted.matches(name)).map(|table| {
            let filter =
                conditions.position(&table).map(|index| signal.additional_conditions[index].filter.clone());
            Request {
                table,
                condition: filter.or(signal.additional_condition.clone()),
                surrogate_key: signal.surrogate_key.clone(),
            }
        }));
        if self.queue.len() > before {
            Ok(())
        } else {
            Err(ConnectError::data("data-collections matches no captured table"))
        }
    }

    fn next_table(&mut self, session: &Session) {
        self.queue.pop_front();
        (self.last_key, self.current, self.chunk, self.is_modified) = (None, None, None, true);
        session.context.set_progress(None);
    }

    /// `streamed` has the latest transactions of the stream.
    pub async fn read_chunk(&mut self, session: &mut Session, streamed: &[u32]) -> Result<()> {
        let Some(request) = self.queue.front().filter(|_| self.chunk.is_none() && !self.is_paused).cloned()
        else {
            return Ok(());
        };
        if !session.catalog.await_visible(streamed).await? {
            return Ok(());
        }
        match self.query(&request, session).await {
            Err(error) if !error.is_retriable() => {
                session
                    .context
                    .warn(format!("The incremental snapshot of {} was abandoned: {error}", request.table));
                self.next_table(session);
            }
            outcome => self.chunk = Some(outcome?),
        }
        Ok(())
    }

    async fn query(&mut self, request: &Request, session: &mut Session) -> Result<Chunk> {
        let current = match &mut self.current {
            Some(current) => current,
            empty => empty.insert(open(request, session).await?),
        };
        let (table, size) =
            (&current.table, session.settings.common.config.int("incremental.snapshot.chunk.size") as usize);
        let order = table.quoted_columns(current.order.iter().copied());
        let after = self.last_key.as_ref().map(|key| {
            format!("({order}) > ({})", key.iter().map(|text| literal(text)).collect::<Vec<_>>().join(", "))
        });
        let sql = format!(
            "SET TRANSACTION READ ONLY; SELECT {} FROM {} WHERE {} AND ({}) ORDER BY {order} LIMIT {size}",
            table.quoted_columns(0..table.columns.len()),
            table.id.quoted(),
            after.as_deref().unwrap_or("true"),
            request.condition.as_deref().filter(|condition| !condition.is_empty()).unwrap_or("true"),
        );
        let rows = session.catalog.connection.query(&sql).await?;
        let texts = |row: &Row, columns: &[usize]| {
            columns.iter().map(|index| row.text(*index).to_owned()).collect::<Vec<_>>()
        };
        Ok(Chunk {
            high_watermark: session.catalog.end_of_log().await?,
            last_key: rows.get(size - 1).map(|last| texts(last, &current.order)),
            by_key: rows
                .iter()
                .enumerate()
                .map(|(index, row)| (texts(row, current.identity()), index))
                .collect(),
            rows: rows.into_iter().map(Some).collect(),
        })
    }

    /// Drops the changed row from the chunk, and returns its values for the unchanged TOAST columns of the new row.
    pub fn supersede(
        &mut self,
        table: &Table,
        old: Option<&[Cell<'_>]>,
        new: Option<&[Cell<'_>]>,
    ) -> Option<ColumnValues> {
        let (current, chunk) = (
            self.current.as_ref().filter(|current| current.table.id.oid == table.id.oid)?,
            self.chunk.as_mut()?,
        );
        let mut take = |row: Option<&[Cell<'_>]>| {
            let text = |index: &usize| {
                Some(row?[table.column(&current.table.columns[*index].name)?].text()?.to_owned())
            };
            let key: Vec<String> = current.identity().iter().map(text).collect::<Option<_>>()?;
            chunk.rows[*chunk.by_key.get(&key)?].take()
        };
        let (under_old_key, under_new_key) = (take(old), take(new));
        let row = under_old_key.or(under_new_key)?;
        let value = |(index, _)| {
            Some((
                index,
                row.optional(current.table.column(&table.columns.get::<usize>(index)?.name)?)
                    .map(str::to_owned),
            ))
        };
        Some(table.unchanged_columns(new?).filter_map(value).collect())
    }

    /// The range is read again.
    pub fn table_changed(&mut self, oid: u32) {
        if self.current.take_if(|current| current.table.id.oid == oid).is_some() {
            self.chunk = None;
        }
    }

    pub fn send_chunk(&mut self, streamed: Lsn, session: &mut Session, batch: &mut Batch) -> Result<()> {
        let chunk = self.chunk.take_if(|chunk| chunk.high_watermark <= streamed);
        let Some((chunk, current)) = chunk.zip(self.current.as_mut()) else { return Ok(()) };
        let source =
            Source { time_us: now_us(), snapshot: Some(SnapshotMarker::Incremental), ..Source::default() };
        for row in chunk.rows.iter().flatten() {
            let (table, cells) = (&current.table, row.cells());
            let change = Change {
                operation: Operation::Read,
                header: None,
                key: table.key(&cells)?,
                before: Value::Null,
                after: table.value(&cells)?,
            };
            batch.records.push(session.events.change(table, change, &source, Value::Null));
        }
        current.rows += chunk.rows.len() as u64;
        session.context.set_progress(Some(Progress {
            description: format!("incremental snapshot of {}", current.table.id),
            done: current.rows,
            total: (current.estimated_rows > 0).then(|| current.estimated_rows.max(current.rows)),
        }));
        (self.last_key, self.is_modified) = (chunk.last_key, true);
        if self.last_key.is_none() {
            self.next_table(session);
        }
        Ok(())
    }
}

async fn open(request: &Request, session: &mut Session) -> Result<Current> {
    let is_requested = |id: &TableId| id.to_string() == request.table && session.settings.captures(id);
    let entry = session.catalog.tables().await?.into_iter().find(|entry| is_requested(&entry.id));
    let entry = entry.ok_or_else(|| ConnectError::data("It is not a captured table."))?;
    let table = Table::new(
        session.catalog.define(entry.id).await?,
        Columns::Needed,
        &session.settings,
        &session.context,
    )?;
    let order: Vec<usize> = match request.surrogate_key.as_deref().filter(|name| !name.is_empty()) {
        // The key follows, in case the values of this column repeat.
        Some(name) => {
            table.column(name).map(|first| [&[first], &table.unique_columns[..]].concat()).unwrap_or_default()
        }
        None => table.unique_columns.clone(),
    };
    if order.is_empty() || order.iter().any(|index| !table.columns[*index].is_required) {
        return Err(ConnectError::data(
            "It needs a primary key, or a surrogate-key that is unique and NOT NULL.",
        ));
    }
    Ok(Current { table, order, estimated_rows: entry.estimated_rows, rows: 0 })
}
