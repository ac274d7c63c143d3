//! Reads the existing rows in one transaction, and can continue after an interruption.
//!
//! A table is read in physical order, so a snapshot can resume after the `ctid` of the last row
//! sent, even without a primary key. A row's `ctid` changes only on update, and streaming delivers
//! that update because it starts at the first attempt's LSN. The update event may omit an unchanged
//! TOAST value, so a resumed scan also returns the rows written since the first attempt.

use std::sync::Arc;

use headwater_change_events::values::{leading_number, to_hex};
use headwater_change_events::{
    Batch, Change, KeyedRow, Operation, SnapshotGuard, SnapshotMarker, gaps,
};
use headwater_connect_data::{ConnectError, Result, Struct, Value};
use headwater_connector_api::{Context, Fields, Progress, now_us};
use md5::{Digest as _, Md5};
use tracing::info;

use crate::catalog::{Catalog, TableEntry, TableId};
use crate::events::Events;
use crate::offset::{RowAddress, SnapshotCursor, snapshot_fields};
use crate::publication::{Publication, published_part};
use crate::settings::{LockingMode, Settings};
use crate::snapshot_session;
use crate::source::Source;
use crate::table::{Columns, Table};
use crate::wire::{Cell, Connection, Frame, Lsn, column_names, data_row, literal, malformed};

/// One table that the snapshot reads, with the layout of its query's result rows.
struct Scan {
    index: usize,
    table: Table,
    /// Where each of the table's columns is in a result row. A user's own query may lack some.
    /// `None` if the row starts with the columns in their order.
    places: Option<Vec<Option<usize>>>,
    /// Whether a result row ends with its `ctid`.
    has_addresses: bool,
    /// The `source` block of all rows but the first and the last.
    middle_source: Struct,
}

/// A snapshot row that is held back until the next row arrives, because its change event must say
/// whether it is the last row.
struct HeldRow {
    scan: Arc<Scan>,
    converted: KeyedRow,
    address: Option<RowAddress>,
    is_first_in_table: bool,
}

impl HeldRow {
    /// Returns `None` for a row that stops only its table.
    fn parse(scan: &Arc<Scan>, body: &[u8], is_first_in_table: bool) -> Result<Option<Self>> {
        let result = data_row(body)?;
        let cell = |place: &Option<usize>| {
            place.and_then(|place| result.get(place).copied()).unwrap_or(Cell::Null)
        };
        let cells = match &scan.places {
            Some(places) => &Vec::from_iter(places.iter().map(cell)),
            None => result.get(..scan.table.columns.len()).ok_or_else(malformed)?,
        };

        let Some(converted) = scan.table.convert_or_skip(cells)? else { return Ok(None) };
        let address = result.last().filter(|_| scan.has_addresses);
        let address = address.and_then(|cell| row_address(cell.text()?));
        Ok(Some(Self { scan: Arc::clone(scan), converted, address, is_first_in_table }))
    }
}

pub struct Snapshot {
    /// The catalog reader, whose connection is in the snapshot's transaction.
    catalog: Catalog,
    pub guard: SnapshotGuard,
    settings: Arc<Settings>,
    context: Context,
    lsn: Lsn,
    source: Source,
    tables: Vec<TableEntry>,
    next_table: usize,
    scan: Option<Arc<Scan>>,
    held: Option<HeldRow>,
    /// The snapshot position after the last row that was sent.
    cursor: SnapshotCursor,
    rows: u64,
    /// Whether the query of the current table has failed, which stops only that table.
    has_failed_scan: bool,
    /// The index of the table in which an earlier attempt was interrupted.
    interrupted_table: Option<usize>,
    is_complete: bool,
}

impl Snapshot {
    /// Starts or resumes a snapshot, after which streaming will start at `lsn`.
    pub async fn start(
        connection: Connection,
        settings: Arc<Settings>,
        context: Context,
        lsn: Lsn,
        stored: Option<SnapshotCursor>,
    ) -> Result<Self> {
        let mut catalog = Catalog::new(connection);
        let guard = snapshot_session::guard(&mut catalog.connection, &settings).await?;

        // Disable synchronized and parallel scans, so that rows arrive in physical order. Avoid
        // `txid_current`, which would make other connectors' new slots wait for this snapshot.
        let sql = "SET LOCAL synchronize_seqscans = off; SET LOCAL max_parallel_workers_per_gather = 0;
            SELECT txid_snapshot_xmin(txid_current_snapshot()), txid_snapshot_xmax(txid_current_snapshot()) - 1";
        let ids = catalog.connection.query_one(sql).await?;

        let mut tables = catalog.tables().await?;
        let publication = match settings.streams() {
            true => Publication::find(&mut catalog, &settings).await?.unwrap_or_default(),
            false => Publication {
                has_all_tables: true,
                is_via_root: settings.config.publishes_via_root.value,
                ..Publication::default()
            },
        };

        let is_wanted = |id: &TableId| settings.captures(id) && settings.snapshots(id);
        let is_read_with_root = |table: &TableEntry| {
            publication
                .delivery(table)
                .is_some_and(|it| *it.table != table.id && is_wanted(it.table))
        };
        tables.retain(|table| is_wanted(&table.id) && !is_read_with_root(table));
        tables.sort_by_cached_key(|table| {
            settings.common.tables.include.position(&table.id.to_string()).unwrap_or(usize::MAX)
        });

        if settings.config.locking_mode == LockingMode::Shared && !tables.is_empty() {
            let names = tables.iter().map(|table| table.id.quoted()).collect::<Vec<_>>().join(", ");
            let timeout_ms = settings.config.lock_timeout.as_millis();
            catalog
                .connection
                .query(&format!(
                    "SET LOCAL lock_timeout = {timeout_ms}; LOCK {names} IN ACCESS SHARE MODE"
                ))
                .await?;
        }

        let hash = to_hex(&Md5::digest(
            tables.iter().flat_map(|table| table.id.oid.to_be_bytes()).collect::<Vec<_>>(),
        ));
        let interrupted_table = stored.as_ref().filter(|it| it.tables == hash).map(|it| it.table);
        let cursor = match stored {
            Some(cursor) if cursor.tables == hash => cursor,
            _ => SnapshotCursor {
                tables: hash,
                table: 0,
                row: None,
                xmin: ids.parse::<u64>(0)? as u32,
            },
        };
        let source = Source {
            time_us: now_us(),
            lsn: Some(lsn),
            xid: Some(ids.parse(1)?),
            ..Source::default()
        };
        let next_table = cursor.table;

        info!(%lsn, tables = tables.len(), completed_tables = next_table, "starting the snapshot");
        Ok(Self {
            catalog,
            guard,
            settings,
            context,
            lsn,
            source,
            tables,
            next_table,
            scan: None,
            held: None,
            cursor,
            rows: 0,
            has_failed_scan: false,
            interrupted_table,
            is_complete: false,
        })
    }

    pub fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The table that is being read, if the next attempt must begin it again.
    pub fn table_without_position(&self) -> Option<&TableId> {
        let scan = self.scan.as_ref()?;
        let begins_again = !scan.has_addresses || !self.settings.streams();
        (begins_again && !self.settings.common.isolates_tables).then_some(&scan.table.id)
    }

    /// Ends the snapshot, and returns its connection and the LSN at which streaming starts.
    pub fn finish(self) -> (Connection, Lsn) {
        (self.catalog.connection, self.lsn)
    }

    /// Fills `batch` with the snapshot's next rows, and returns the source offset to store after
    /// them.
    pub async fn poll(&mut self, events: &Events, batch: &mut Batch) -> Result<Option<Fields>> {
        self.guard.check()?;
        let outcome = self.read(events, batch).await;
        if self.is_complete {
            self.guard.disarm();
        }
        self.guard.check().and(outcome)
    }

    async fn read(&mut self, events: &Events, batch: &mut Batch) -> Result<Option<Fields>> {
        while !batch.is_full() && !self.is_complete {
            let Some(scan) = &self.scan else {
                self.next_scan(events, batch).await?;
                continue;
            };

            let frame = self.catalog.connection.buffered()?.map(Frame::checked).transpose();
            let id = &scan.table.id;
            let frame = frame.map_err(|error| error.context(format_args!("Cannot read {id}")));
            let Some(frame) = self.settings.common.isolate(frame, id, &self.context)? else {
                self.has_failed_scan = true;
                continue;
            };

            match frame {
                Some(Frame { tag: Frame::DATA_ROW, body }) => {
                    batch.bytes += body.len();
                    let is_first_in_table =
                        self.held.as_ref().is_none_or(|held| held.scan.index != scan.index);
                    if let Some(row) = HeldRow::parse(scan, &body, is_first_in_table)?
                        && let Some(previous) = self.held.replace(row)
                    {
                        let marker = self.marker(&previous, is_first_in_table);
                        self.send(previous, marker, is_first_in_table, events, batch);
                    }
                }
                Some(Frame { tag: Frame::ROW_DESCRIPTION, body }) => {
                    self.describe(&column_names(&body)?)
                }
                Some(Frame { tag: Frame::READY_FOR_QUERY, .. }) => self.end_scan().await?,
                Some(_) => {}
                None if self.catalog.connection.receive(batch.deadline()).await? => {}
                None => break,
            }
        }

        self.context.set_progress(self.progress());
        let cursor = (!self.is_complete).then_some(&self.cursor);
        Ok((self.is_complete || !batch.is_empty())
            .then(|| snapshot_fields(self.lsn, self.source.time_us, cursor)))
    }

    async fn next_scan(&mut self, events: &Events, batch: &mut Batch) -> Result<()> {
        let index = self.next_table;
        let Some(entry) = self.tables.get(index) else {
            if let Some(last) = self.held.take() {
                self.send(last, SnapshotMarker::Last, true, events, batch);
            }
            self.is_complete = true;
            info!(rows = self.rows, "the snapshot is complete");
            return self.catalog.connection.query("COMMIT").await.map(drop);
        };

        let id = entry.id.clone();
        info!(table = %id, "reading a table for the snapshot");
        self.catalog.connection.query("SAVEPOINT scan").await?;

        let outcome = self.begin_scan(events).await;
        self.settings.common.isolate(outcome, &id, &self.context)?;
        if self.scan.is_none() {
            self.leave_table().await?;
        }
        Ok(())
    }

    /// Sends the query for the next table, unless that is left to an incremental snapshot.
    async fn begin_scan(&mut self, events: &Events) -> Result<()> {
        let index = self.next_table;
        let entry = &self.tables[index];
        let own_query = self.settings.common.snapshot_queries.get(&entry.id.to_string());
        if own_query.is_none() {
            lock(&mut self.catalog.connection, &entry.id).await?;
        }
        check_unchanged(&mut self.catalog.connection, &entry.id).await?;

        let (definition, filter) =
            published_part(&mut self.catalog, &self.settings, &entry.id).await?;
        let table = Table::new(definition, Columns::Needed, &self.settings, &self.context)?;

        // Do not track progress by `ctid` if there is a row filter: the server may then use an
        // index, and return rows out of physical order.
        let has_addresses = entry.has_row_addresses
            && filter == "true"
            && own_query.is_none()
            && !table.columns.is_empty();

        // Periodic migrations could keep such a table from ever being read in one query. A source of
        // SQL repairs its gaps by itself, in chunks that give way and that continue.
        if !has_addresses
            && self.interrupted_table == Some(index)
            && self.settings.common.isolates_tables
        {
            let gap = gaps::unread(&entry.id).at(format_args!("LSN {}", self.lsn));
            self.context.report_gap(gap);
            return Ok(());
        }

        let columns = table.quoted_columns(0..table.columns.len());
        let name = &table.rows_sql;
        let sql = match (own_query, self.cursor.row) {
            (Some(query), _) => query.clone(),
            _ if !has_addresses => format!("SELECT {columns} FROM {name} WHERE {filter}"),
            (_, Some((file, (page, item)))) if self.cursor.table == index && file == entry.file => {
                format!(
                    "SELECT {columns}, ctid FROM {name} WHERE ctid > '({page},{item})' OR \
                     age(xmin) <= age('{}'::xid)",
                    self.cursor.xmin
                )
            }
            _ => format!("SELECT {columns}, ctid FROM {name}"),
        };

        self.catalog.connection.send_query(&sql).await?;
        self.source.snapshot = Some(SnapshotMarker::Middle);
        let middle_source = events.shared_source(&table.id, &self.source);
        self.scan =
            Some(Arc::new(Scan { index, table, places: None, has_addresses, middle_source }));
        Ok(())
    }

    fn describe(&mut self, names: &[&str]) {
        if let Some(scan) = self.scan.as_mut().and_then(Arc::get_mut) {
            let places: Vec<_> = scan
                .table
                .columns
                .iter()
                .map(|column| names.iter().position(|name| *name == column.name))
                .collect();
            let is_in_order = places.iter().enumerate().all(|(index, it)| *it == Some(index));
            scan.places = (!is_in_order).then_some(places);
        }
    }

    /// Ends a table's scan and checks the table for DDL again, because a custom snapshot query
    /// takes its locks only when it runs.
    async fn end_scan(&mut self) -> Result<()> {
        if !std::mem::take(&mut self.has_failed_scan) {
            check_unchanged(&mut self.catalog.connection, &self.tables[self.next_table].id).await?;
        }
        self.leave_table().await
    }

    async fn leave_table(&mut self) -> Result<()> {
        // The rollback releases the table's lock and keeps the snapshot. If the lock were held during a
        // wait for the next table, PostgreSQL could end a deadlock by aborting a migration.
        self.catalog.connection.query("ROLLBACK TO scan; RELEASE scan").await?;
        (self.scan, self.next_table) = (None, self.next_table + 1);
        Ok(())
    }

    fn marker(&self, row: &HeldRow, is_last_in_table: bool) -> SnapshotMarker {
        let continues_table = self.cursor.table == row.scan.index && self.cursor.row.is_some();
        match row.is_first_in_table && !continues_table {
            true if row.scan.index == 0 => SnapshotMarker::First,
            _ if is_last_in_table => SnapshotMarker::LastInTable,
            true => SnapshotMarker::FirstInTable,
            false => SnapshotMarker::Middle,
        }
    }

    fn send(
        &mut self,
        row: HeldRow,
        marker: SnapshotMarker,
        ends_table: bool,
        events: &Events,
        batch: &mut Batch,
    ) {
        let HeldRow { scan, converted: (key, after), address, .. } = row;
        let Scan { index, table, middle_source, .. } = &*scan;

        let change = Change::new(Operation::Read, key, Value::Null, after);
        self.source.snapshot = Some(marker);
        let source = match marker {
            SnapshotMarker::Middle => middle_source.clone(),
            _ => events.source(Some(&table.id), &self.source),
        };
        batch.records.push(events.change(table, change, source, Value::Null));
        self.rows += 1;

        let file = self.tables[*index].file;
        let is_same_table = self.cursor.table == *index;
        let previous =
            self.cursor.row.filter(|(previous_file, _)| is_same_table && *previous_file == file);
        (self.cursor.table, self.cursor.row) = match ends_table {
            true => (index + 1, None),
            false => (*index, previous.max(address.map(|address| (file, address)))),
        };
    }

    fn progress(&self) -> Option<Progress> {
        let table = self.tables.get(self.next_table)?;
        let estimate: u64 = self.tables.iter().map(|table| table.estimated_rows).sum();
        Some(Progress {
            description: format!(
                "snapshot of {} (table {} of {})",
                table.id,
                self.next_table + 1,
                self.tables.len()
            ),
            done: self.rows,
            total: (estimate > 0).then(|| estimate.max(self.rows)),
        })
    }
}

/// Locks a table against DDL until the transaction ends. It uses an empty SELECT, which, unlike
/// LOCK, needs a privilege on only one column.
async fn lock(connection: &mut Connection, id: &TableId) -> Result<()> {
    let Err(error) = connection
        .query(&format!("SAVEPOINT locking; SELECT FROM {} LIMIT 0; RELEASE locking", id.quoted()))
        .await
    else {
        return Ok(());
    };
    connection.query("ROLLBACK TO locking").await?;
    check_unchanged(connection, id).await?;
    Err(error.context(format_args!("Cannot read {id}")))
}

/// Fails if the table was rewritten or swapped, or a column swapped, since the snapshot began.
/// Names resolve to current objects but rows are read from the snapshot, so the table could appear
/// empty or the column NULL. Catalog tables show the snapshot's state, and catalog functions the
/// current state.
async fn check_unchanged(connection: &mut Connection, id: &TableId) -> Result<()> {
    let sql = format!(
"SELECT CASE WHEN to_regclass({name})::oid IS DISTINCT FROM {oid} THEN true ELSE
           EXISTS (SELECT FROM pg_class WHERE oid IN (SELECT {oid}::oid UNION SELECT relid::oid FROM pg_partition_tree({oid}::regclass))
             AND relfilenode <> pg_relation_filenode(oid))
           OR EXISTS (SELECT FROM pg_attribute, pg_identify_object_as_address('pg_class'::regclass, attrelid, attnum)
             WHERE attrelid = {oid} AND attnum > 0 AND NOT attisdropped AND object_names[3] IS DISTINCT FROM attname::text) END",
name = literal(&id.quoted()), oid = id.oid);
    if connection.query_one(&sql).await?.flag(0) {
        return Err(ConnectError::retriable(format!(
            "The table {id} was rewritten, replaced or altered during the snapshot, and is read \
             again."
        )));
    }
    Ok(())
}

fn row_address(ctid: &str) -> Option<RowAddress> {
    let [b'(', rest @ ..] = ctid.as_bytes() else { return None };
    let (page, [b',', rest @ ..]) = leading_number(rest)? else { return None };
    let (item, [b')']) = leading_number(rest)? else { return None };
    Some((page.try_into().ok()?, item.try_into().ok()?))
}
