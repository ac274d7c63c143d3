//! Reads the existing rows, table by table, in one transaction.

use std::mem;
use std::sync::Arc;

use futures_util::future::{BoxFuture, Fuse, FutureExt as _};
use headwater_change_events::time::SECOND_US;
use headwater_change_events::{
    Batch, Change, KeyedRow, Operation, POLL_WAIT, SnapshotGuard, SnapshotMarker, gaps,
};
use headwater_connect_data::{ConnectError, Record, Result, Value};
use headwater_connector_api::{Progress, now_us};
use mysql_async::Value as Wire;
use mysql_async::consts::ColumnType;
use mysql_async::prelude::Queryable as _;
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;
use tracing::info;

use crate::binlog::ChangedTables;
use crate::catalog::{Catalog, Entry};
use crate::events::Source;
use crate::key_range::KeyRange;
use crate::locks;
use crate::offset::{Cursor, Offset, Position};
use crate::schema::{Family, TableId, is_same_name, quoted};
use crate::server::{Connection, driver_error};
use crate::session::Session;
use crate::table::Table;
use crate::types::{Cell, DateTime};

/// MySQL's error codes for an unknown column and an unknown table. During a snapshot they mean that
/// it was dropped or renamed after the snapshot began.
const DEFINITION_CHANGED: [u16; 2] = [1054, 1146];
/// The savepoint at the start of the snapshot's transaction. On MySQL a rollback to it releases the
/// metadata locks, and keeps the transaction's view of the rows.
pub const WITHOUT_LOCKS: &str = "without_locks";

/// A batch of snapshot records with the position of its last row, which is `None` in the snapshot's
/// final batch.
pub type Chunk = (Vec<Record>, Option<Cursor>);

/// A running snapshot. Its reader is a future that `poll` drives, because the driver's result set
/// borrows its connection.
pub struct Snapshot {
    reader: Fuse<BoxFuture<'static, Result<()>>>,
    chunks: mpsc::Receiver<Chunk>,
    pub guard: SnapshotGuard,
    /// The id that MySQL assigned to the connection that reads the snapshot.
    pub connection_id: u32,
}

impl Snapshot {
    /// Starts the snapshot. `connection` is in the snapshot transaction, which sees the changes up
    /// to binlog position `seen`. The `lock` connection stays open until the last row is read.
    pub async fn start(
        connection: Connection,
        lock: Option<Connection>,
        session: Arc<Session>,
        catalog: &Catalog,
        offset: &Offset,
        seen: Position,
    ) -> Result<Self> {
        let common = &session.settings.common;
        let is_read = |entry: &&Entry| {
            let is_listed = common.snapshot_tables.is_empty()
                || common.snapshot_tables.matches(&entry.id.to_string());
            session.settings.reads_rows() && session.settings.captures(&entry.id) && is_listed
        };
        let mut entries: Vec<_> = catalog.tables.iter().filter(is_read).collect();
        entries.sort_by_cached_key(|entry| common.tables.include.position(&entry.id.to_string()));
        let is_valid = |cursor: &Cursor| {
            entries.get(cursor.index).is_some_and(|it| it.id.to_string() == cursor.table)
        };
        let cursor = offset.snapshot.clone().filter(is_valid);
        let mut scans = Vec::new();
        for (index, entry) in
            entries.iter().enumerate().skip(cursor.as_ref().map_or(0, |it| it.index))
        {
            // Periodic migrations could keep a table without a position from ever being read in one
            // query. A source of SQL repairs its gaps by itself, in chunks that continue.
            let begins_again =
                cursor.as_ref().is_some_and(|it| it.index == index && it.key.is_none());
            let has_chunks =
                common.isolates_tables && KeyRange::new(&entry.definition, None).is_ok();
            if entry.is_deferred || (begins_again && has_chunks) {
                let Position { file, offset, .. } = &offset.position;
                session
                    .context
                    .report_gap(gaps::unread(&entry.id).at(format_args!("{file}:{offset}")));
                continue;
            }

            let scan = Scan::new(index, entry, cursor.as_ref(), &session);
            scans.extend(common.isolate(scan, &entry.id, &session.context)?);
        }

        let file = offset.position.file.as_str().into();
        let snapshot = Some(SnapshotMarker::Middle);
        let source = Source {
            time_us: now_us() / SECOND_US * SECOND_US,
            snapshot,
            file,
            offset: offset.position.offset,
            ..Source::default()
        };
        let mut batch = Batch::start();
        if cursor.is_none() {
            batch.records = catalog.records(&session, &source);
        }
        let ((sender, chunks), connection_id) = (mpsc::channel(1), connection.id());
        let (locked, locked_table) = watch::channel(Vec::new());
        let guard = locks::guard(connection_id, locked_table, &session).await?;

        info!(file = seen.file, position = seen.offset, "starting the snapshot");
        let reader = Reader {
            session,
            source,
            batch,
            sender,
            locked,
            held: None,
            rows: 0,
            searched: seen,
            changed: ChangedTables::default(),
        };
        Ok(Self {
            reader: reader.run(connection, lock, scans).boxed().fuse(),
            chunks,
            guard,
            connection_id,
        })
    }

    /// The snapshot's next chunk; `None` if none arrives in time.
    pub async fn poll(&mut self) -> Result<Option<Chunk>> {
        self.guard.check()?;
        let outcome = tokio::select! {
            biased;
            Some(chunk) = self.chunks.recv() => Ok(Some(chunk)),
            Err(error) = &mut self.reader => Err(error),
            () = sleep(POLL_WAIT) => Ok(None),
        };
        if matches!(outcome, Ok(Some((_, None)))) {
            self.guard.disarm();
        }
        self.guard.check().and(outcome)
    }
}

/// The snapshot's SELECT statement for one table, with its sort column and estimated row count.
struct Scan {
    index: usize,
    table: Table,
    sql: String,
    is_custom: bool,
    /// The index of the column by which the snapshot orders the table's rows, so that an
    /// interrupted scan can resume after any row.
    order: Option<usize>,
    estimated_rows: u64,
}

impl Scan {
    fn new(
        index: usize,
        entry: &Entry,
        cursor: Option<&Cursor>,
        session: &Session,
    ) -> Result<Arc<Self>> {
        let Entry { id, definition, estimated_rows, .. } = entry;
        let table = Table::new(id.clone(), definition.clone(), session)?;

        let custom = session.settings.common.snapshot_queries.get(&id.to_string());
        let order = match &definition.key[..] {
            [name] if custom.is_none() => definition.position(name),
            _ => None,
        };
        let order = order.filter(|column| {
            matches!(definition.columns[*column].family(), Family::Integer { .. })
        });

        // Select only the needed columns, because the user may lack the privilege to read the
        // others.
        let needed = (0..definition.columns.len())
            .filter(|column| table.uses(*column) || order == Some(*column));
        let mut columns: Vec<_> =
            needed.map(|column| quoted(&definition.columns[column].name)).collect();
        columns.extend(columns.is_empty().then(|| "1".to_owned()));

        let mut sql = format!("SELECT {} FROM {}", columns.join(", "), id.quoted());
        if let Some(name) = order.map(|column| quoted(&definition.columns[column].name)) {
            sql.extend(
                cursor
                    .filter(|it| it.index == index)
                    .and_then(|it| it.key)
                    .map(|key| format!(" WHERE {name} > {key}")),
            );
            sql = format!("{sql} ORDER BY {name}");
        }

        let sql = custom.cloned().unwrap_or(sql);
        let is_custom = custom.is_some();
        Ok(Arc::new(Self { index, table, sql, is_custom, order, estimated_rows: *estimated_rows }))
    }

    fn error(&self, error: mysql_async::Error) -> ConnectError {
        let error = match error {
            mysql_async::Error::Server(it)
                if DEFINITION_CHANGED.contains(&it.code) && !self.is_custom =>
            {
                ConnectError::retriable(&it.message).with_source(it)
            }
            other => driver_error(other),
        };
        error.context(format_args!("Cannot read {}", self.table.id))
    }
}

/// A snapshot row that is held back until the next one shows whether it is the last of its table or
/// of the snapshot.
struct HeldRow {
    scan: Arc<Scan>,
    row: KeyedRow,
    key: Option<i128>,
    is_first: bool,
}

struct Reader {
    session: Arc<Session>,
    source: Source,
    batch: Batch,
    sender: mpsc::Sender<Chunk>,
    /// The tables on which the snapshot has a metadata lock.
    locked: watch::Sender<Vec<TableId>>,
    held: Option<HeldRow>,
    /// The row count of the table that the snapshot is reading.
    rows: u64,
    /// The position up to which the binlog has been searched for DDL since the snapshot's
    /// transaction began.
    searched: Position,
    changed: ChangedTables,
}

impl Reader {
    async fn run(
        mut self,
        mut connection: Connection,
        _lock: Option<Connection>,
        scans: Vec<Arc<Scan>>,
    ) -> Result<()> {
        // Disable result conversion, so that text arrives in its column's character set, as it does
        // in the binlog.
        connection.run("SET character_set_results = binary").await?;
        for scan in &scans {
            info!(table = %scan.table.id, "reading a table for the snapshot");
            let outcome = match self.lock_unchanged(&mut connection, scan).await {
                Ok(()) => self.read(&mut connection, scan).await,
                failure => failure,
            };
            self.session.settings.common.isolate(outcome, &scan.table.id, &self.session.context)?;

            // While MariaDB writes a binlog, it keeps the locks until the transaction ends.
            if !self.session.server.is_mariadb {
                self.locked.send_modify(Vec::clear);
                connection.run(&format!("ROLLBACK TO {WITHOUT_LOCKS}")).await?;
            }
        }
        if let Some(last) = self.held.take() {
            self.push(last, SnapshotMarker::Last);
        }
        self.session.context.set_progress(None);
        info!("the snapshot is complete");
        self.send(None).await;
        Ok(())
    }

    /// Locks the table and checks that no DDL has changed it since the snapshot began. Without this
    /// check, another table renamed to this name would be read without an error.
    async fn lock_unchanged(&mut self, connection: &mut Connection, scan: &Scan) -> Result<()> {
        let id = &scan.table.id;
        // This query takes a metadata lock on the table, which outlasts the query.
        connection
            .try_run(&format!("SELECT 1 FROM {} LIMIT 0", id.quoted()))
            .await?
            .map_err(|error| scan.error(error))?;
        self.locked.send_modify(|locked| locked.push(id.clone()));

        let end = connection.position(&self.session.server).await?;
        self.changed
            .extend(Catalog::changed_since(connection, &self.session, &self.searched).await?);
        self.searched = end;
        if self.changed.contains(id) {
            return Err(ConnectError::retriable(format!(
                "The table {id} was altered or replaced during the snapshot, and is read again."
            )));
        }
        Ok(())
    }

    /// Reads a table with a prepared statement, because the text protocol rounds FLOAT.
    async fn read(&mut self, connection: &mut Connection, scan: &Arc<Scan>) -> Result<()> {
        let headwater_database::mysql::Session { driver, watch } = &mut connection.0;
        let result = watch.answer(driver.exec_iter(scan.sql.as_str(), ())).await?;
        let mut result = result.map_err(|error| scan.error(error))?;

        let found = result.columns_ref();
        let find = |name: &str| found.iter().position(|it| is_same_name(&it.name_str(), name));
        let places = scan.table.definition.columns.iter().map(|column| find(&column.name));
        let places: Vec<_> =
            places.map(|place| place.map(|index| (index, found[index].column_type()))).collect();

        self.rows = 0;
        while let Some(row) = watch.answer(result.next()).await?.map_err(|it| scan.error(it))? {
            let cells: Vec<_> = places
                .iter()
                .map(|place| place.map_or(Cell::Null, |(index, kind)| cell(&row[index], kind)))
                .collect();
            let Some(converted) = scan.table.convert_or_skip(&cells)? else { continue };
            let key =
                match scan.order.and_then(|column| places[column]).map(|(index, _)| &row[index]) {
                    Some(Wire::Int(key)) => Some((*key).into()),
                    Some(Wire::UInt(key)) => Some((*key).into()),
                    _ => None,
                };

            self.batch.bytes += cells
                .iter()
                .map(|it| {
                    if let Cell::Bytes(bytes) | Cell::JsonText(bytes) = it {
                        bytes.len()
                    } else {
                        8
                    }
                })
                .sum::<usize>();

            let next =
                HeldRow { scan: scan.clone(), row: converted, key, is_first: self.rows == 0 };
            self.rows += 1;

            if let Some(cursor) = self.hold(next) {
                let description = format!("snapshot of {}", scan.table.id);
                self.session.context.set_progress(Some(Progress {
                    description,
                    done: self.rows,
                    total: Some(scan.estimated_rows.max(self.rows)),
                }));
                self.send(Some(cursor)).await;
            }
        }
        Ok(())
    }

    /// Holds back `next` and adds the previous row to the batch, because a row's snapshot marker
    /// depends on the row after it. If the batch is then full, returns the snapshot position of the
    /// added row.
    fn hold(&mut self, next: HeldRow) -> Option<Cursor> {
        let is_last_in_table = next.is_first;
        let previous = self.held.replace(next)?;
        let marker = match previous.is_first {
            true if previous.scan.index == 0 => SnapshotMarker::First,
            _ if is_last_in_table => SnapshotMarker::LastInTable,
            true => SnapshotMarker::FirstInTable,
            false => SnapshotMarker::Middle,
        };
        let scan = previous.scan.clone();
        let key = previous.key;
        self.push(previous, marker);
        self.batch.is_full().then(|| Cursor {
            index: scan.index,
            table: scan.table.id.to_string(),
            key,
        })
    }

    fn push(&mut self, HeldRow { scan, row: (key, after), .. }: HeldRow, marker: SnapshotMarker) {
        self.source.snapshot = Some(marker);
        let change = Change::new(Operation::Read, key, Value::Null, after);
        scan.table.push_event(
            &self.session.events,
            change,
            &self.source,
            Value::Null,
            &mut self.batch.records,
        );
    }

    async fn send(&mut self, cursor: Option<Cursor>) {
        let records = mem::replace(&mut self.batch, Batch::start()).records;
        self.sender.send((records, cursor)).await.expect("the receiver outlives the reader");
        // Yield, so that `poll` returns this snapshot chunk before the next one is read.
        tokio::task::yield_now().await;
    }
}

pub fn cell(value: &Wire, column_type: ColumnType) -> Cell<'_> {
    let clock_us = |hours: u32, minutes: u8, seconds: u8, us: u32| {
        (i64::from(hours) * 3600 + i64::from(minutes) * 60 + i64::from(seconds)) * SECOND_US
            + i64::from(us)
    };
    match *value {
        Wire::NULL => Cell::Null,
        Wire::Bytes(ref text) if column_type == ColumnType::MYSQL_TYPE_JSON => Cell::JsonText(text),
        Wire::Bytes(ref bytes) => Cell::Bytes(bytes),
        Wire::Int(number) => Cell::Integer { bits: number.cast_unsigned(), bytes: 8 },
        Wire::UInt(bits) => Cell::Integer { bits, bytes: 8 },
        Wire::Float(number) => Cell::Float(number),
        Wire::Double(number) => Cell::Double(number),
        Wire::Date(year, month, day, hours, minutes, seconds, us) => Cell::DateTime(DateTime {
            year,
            month,
            day,
            us: clock_us(hours.into(), minutes, seconds, us),
        }),
        Wire::Time(is_negative, days, hours, minutes, seconds, us) => {
            let us = clock_us(days * 24 + u32::from(hours), minutes, seconds, us);
            Cell::Time(if is_negative { -us } else { us })
        }
    }
}
