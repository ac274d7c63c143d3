//! Reads the captured tables for a comparison with their topics.

use std::sync::Arc;

use headwater_change_events::verification::{
    absent_columns, absent_tables, altered_during_scan, captured_table, fill_required,
    needs_long_lock, require_same_server, require_stream, scan_properties,
};
use headwater_change_events::{
    Batch, Change, ChunkBackoff, Envelopes, Operation, SnapshotMarker, isolation,
};
use headwater_connect_data::{Properties, Record, Result, Value};
use headwater_connector_api::tables::{CapturedTable, Listing, SourceTables};
use headwater_connector_api::{Context, Fields, async_trait, now_us};
use tokio::sync::mpsc::Sender;

use crate::catalog::{Catalog, TableId};
use crate::chunks::{ChunkQuery, has_ranges, key_of};
use crate::connector::PostgresConnector;
use crate::end_position::{SERVER, server_identity};
use crate::events::Events;
use crate::migrations::versions;
use crate::publication::{Publication, published_part};
use crate::settings::{Settings, SnapshotMode};
use crate::snapshot::Snapshot;
use crate::source::Source;
use crate::startup::begin_snapshot;
use crate::table::{Columns, Table};
use crate::wire::{Cell, Row};

#[async_trait]
impl SourceTables for PostgresConnector {
    async fn list(&self, properties: &Properties, context: &Context) -> Result<Vec<CapturedTable>> {
        Ok(self.list_at(properties, context, &Fields::new()).await?.tables)
    }

    async fn list_at(
        &self,
        properties: &Properties,
        context: &Context,
        _: &Fields,
    ) -> Result<Listing> {
        list_tables(properties, context, None).await
    }

    async fn list_named(
        &self,
        properties: &Properties,
        context: &Context,
        names: &[String],
        _: &Fields,
    ) -> Result<Vec<CapturedTable>> {
        Ok(list_tables(properties, context, Some(names)).await?.tables)
    }

    async fn scan(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        sender: Sender<Vec<Record>>,
    ) -> Result<()> {
        let mut settings = Settings::parse(&scan_properties(properties, tables), context)?;
        settings.common.require_all_rows();
        let settings = Arc::new(settings);
        let mut catalog = connect_for_scan(&settings).await?;
        begin_snapshot(&mut catalog.connection).await?;
        require_same_server(task_position.text(SERVER), &server_identity(&mut catalog).await?)?;
        let lsn = catalog.end_of_log().await?;
        let events = Events::new(&settings, context);
        let mut snapshot =
            Snapshot::start(catalog.connection, settings, context.clone(), lsn, None).await?;
        while !snapshot.is_complete() {
            let mut batch = Batch::start();
            snapshot.poll(&events, &mut batch).await?;
            if sender.send(batch.records).await.is_err() {
                return Ok(());
            }
        }
        snapshot.finish().0.close().await;
        Ok(())
    }

    async fn scan_in_chunks(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        sender: Sender<Vec<Record>>,
    ) -> Result<()> {
        let settings = Settings::parse(properties, context)?;
        let mut catalog = connect_for_scan(&settings).await?;
        let entries = catalog.tables().await?;

        let events = Events::new(&settings, context);
        let mut scan = ChunkedScan { catalog, settings, context, task_position, events, sender };
        for name in tables {
            let entry = entries.iter().find(|entry| entry.id.to_string() == *name);
            scan.read(&entry.ok_or_else(|| altered_during_scan(name))?.id).await?;
        }

        scan.catalog.connection.close().await;
        Ok(())
    }

    fn captures_existing_rows(&self, properties: &Properties, context: &Context) -> bool {
        Settings::parse(properties, context)
            .is_ok_and(|settings| settings.config.snapshot_mode != SnapshotMode::NoData)
    }

    fn can_repair_skipped_changes(&self, properties: &Properties, context: &Context) -> bool {
        Settings::parse(properties, context).is_ok_and(|it| it.common.can_repair_every_table())
    }
}

/// Describes the `wanted` tables, or all captured ones.
async fn list_tables(
    properties: &Properties,
    context: &Context,
    wanted: Option<&[String]>,
) -> Result<Listing> {
    let settings = Settings::parse(properties, context)?;
    require_stream(settings.streams())?;

    let mut catalog = Catalog::new(settings.connect(false).await?);
    let publication = Publication::find(&mut catalog, &settings).await?.unwrap_or_default();
    let source =
        Source { time_us: now_us(), lsn: Some(catalog.end_of_log().await?), ..Source::default() };
    let envelopes = Envelopes::new("postgresql", &settings.common, context);
    let events = Events::new(&settings, context);

    let entries = catalog.tables().await?;
    let names = Vec::from_iter(entries.iter().map(|entry| entry.id.to_string()));
    let mut listing = Listing::default();
    listing.omissions = absent_tables(properties, &names)?;

    for entry in entries {
        if wanted.is_some_and(|names| !names.contains(&entry.id.to_string()))
            || !settings.captures(&entry.id)
            || publication.is_part_of_captured(&entry, &settings)
        {
            continue;
        }

        let (definition, _) = published_part(&mut catalog, &settings, &entry.id).await?;
        let table = match Table::new(definition, Columns::Needed, &settings, context) {
            Err(error) if wanted.is_none() && settings.common.isolates(&error) => {
                listing.omissions.push(isolation::omission(&entry.id, &error));
                continue;
            }
            table => table?,
        };
        let source = events.source(Some(&table.id), &source);
        let mut event = |change| events.change(&table, change, source.clone(), Value::Null);
        let nulls = table.uniform_row(Cell::Null)?;
        let mut captured =
            captured_table(entry.id.to_string(), nulls, &settings.common, &envelopes, &mut event);

        let (_, mut unchanged) = table.uniform_row(Cell::Unchanged)?;
        fill_required(&mut unchanged);
        captured.placeholders = Some(event(Change::new(
            Operation::Read,
            captured.blank.key.clone(),
            Value::Null,
            unchanged,
        )));

        if publication.delivery(&entry).is_none() {
            captured.obstacle = Some("it is not published");
        } else if entry.is_partitioned && !publication.is_via_root {
            captured.obstacle = Some("its changes go to the topics of its partitions");
        }

        let columns = table.columns.iter().map(|column| column.name.as_str());
        listing.omissions.extend(absent_columns(&captured, columns, &settings.common));
        listing.tables.push(captured);
    }

    catalog.connection.close().await;
    Ok(listing)
}

async fn connect_for_scan(settings: &Settings) -> Result<Catalog> {
    let mut catalog = Catalog::new(settings.connect(false).await?);
    // Make queries fail if row-level security would filter them: hidden rows would count as extra
    // records in the topic, and a repair would delete those.
    catalog.connection.query("SET row_security = off").await?;
    Ok(catalog)
}

struct ChunkedScan<'a> {
    catalog: Catalog,
    settings: Settings,
    context: &'a Context,
    task_position: &'a Fields,
    events: Events,
    sender: Sender<Vec<Record>>,
}

impl ChunkedScan<'_> {
    async fn read(&mut self, id: &TableId) -> Result<()> {
        let version = self.version(id).await?;
        let (definition, filter) = published_part(&mut self.catalog, &self.settings, id).await?;
        let table = Table::new(definition, Columns::Needed, &self.settings, self.context)?;

        let max_rows = self.settings.common.incremental.chunk_rows;
        let is_ordered = has_ranges(&table, &table.unique_columns);
        let order = if is_ordered { &table.unique_columns[..] } else { &[] };
        let mut backoff = ChunkBackoff::new(max_rows);
        let mut last_key: Option<Vec<String>> = None;

        loop {
            backoff.until_due().await;
            let size = if is_ordered { backoff.rows() } else { max_rows };
            let after = last_key.as_deref();
            let query = ChunkQuery { table: &table, order, after, condition: &filter, size };
            let outcome = query.try_read(&mut self.catalog.connection, &mut backoff).await;

            // DDL can also be the cause of an error.
            if self.version(id).await? != version {
                return Err(altered_during_scan(id));
            }
            let Some(rows) = outcome? else { continue };

            last_key = rows.get(size - 1).map(|last| key_of(last, order));
            if last_key.is_some() && !is_ordered {
                let reason = "it has no unique key that is NOT NULL";
                return Err(needs_long_lock(id, reason, self.context));
            }

            let events = self.events(&table, &rows).await?;
            if self.sender.send(events).await.is_err() || last_key.is_none() {
                return Ok(());
            }
        }
    }

    /// A hash that changes with each DDL statement for the table on the task's server.
    async fn version(&mut self, id: &TableId) -> Result<String> {
        let server = server_identity(&mut self.catalog).await?;
        require_same_server(self.task_position.text(SERVER), &server)?;

        let mut tables = versions(&mut self.catalog, &[id.oid].into()).await?.tables;
        let version = tables.remove(&id.oid).filter(|version| version.id == *id);
        version.map(|version| version.hash).ok_or_else(|| altered_during_scan(id))
    }

    async fn events(&mut self, table: &Table, rows: &[Row]) -> Result<Vec<Record>> {
        let source = Source {
            time_us: now_us(),
            lsn: Some(self.catalog.end_of_log().await?),
            snapshot: Some(SnapshotMarker::Incremental),
            ..Source::default()
        };
        let source = self.events.source(Some(&table.id), &source);

        let event = |row: &Row| {
            let (key, after) = table.convert(&row.cells())?;
            let change = Change::new(Operation::Read, key, Value::Null, after);
            Ok(self.events.change(table, change, source.clone(), Value::Null))
        };
        rows.iter().map(event).collect()
    }
}
