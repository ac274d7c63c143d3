//! Reads the captured tables for a comparison with their topics, and tells when the stream has caught up.

use std::sync::Arc;

use headwater_change_events::verification::{
    captured_table, fill_required, require_same_server, require_stream, scan_properties,
};
use headwater_change_events::{Batch, Change, Envelopes, Operation, now_us};
use headwater_connect_data::{Properties, Record, Result, Value};
use headwater_connector_api::tables::{CapturedTable, SourceTables};
use headwater_connector_api::{Context, Fields, async_trait};
use tokio::sync::mpsc::Sender;

use crate::PostgresConnector;
use crate::catalog::Catalog;
use crate::events::{Events, Source};
use crate::publication::{Publication, published_part};
use crate::settings::Settings;
use crate::snapshot::Snapshot;
use crate::startup::begin_snapshot;
use crate::table::{Columns, Table};
use crate::wire::{Cell, Lsn};

/// Added to the time within which PostgreSQL flushes an asynchronous commit.
const FLUSH_MARGIN_US: i64 = 2_000_000;
/// The field of an end position that has [`server_identity`].
const SERVER: &str = "server";

#[async_trait]
impl SourceTables for PostgresConnector {
    async fn list(&self, properties: &Properties, context: &Context) -> Result<Vec<CapturedTable>> {
        let settings = Settings::parse(properties, context)?;
        require_stream(settings.streams())?;
        let mut catalog = Catalog::new(settings.connect(false).await?);
        let publication = Publication::find(&mut catalog, &settings).await?.unwrap_or_default();
        let source =
            Source { time_us: now_us(), lsn: Some(catalog.end_of_log().await?), ..Source::default() };
        let envelopes = Envelopes::new("postgresql", &settings.common, context);
        let mut events = Events::new(&settings, context);
        let mut tables = Vec::new();
        for entry in catalog.tables().await? {
            if !settings.captures(&entry.id) || publication.is_part_of_captured(&entry, &settings) {
                continue;
            }
            let (definition, _) = published_part(&mut catalog, &settings, &entry.id).await?;
            let table = Table::new(definition, Columns::Needed, &settings, context)?;
            let mut event = |change| events.change(&table, change, &source, Value::Null);
            let [nulls, unchanged] =
                [Cell::Null, Cell::Unchanged].map(|cell| vec![cell; table.columns.len()]);
            let nulls = (table.key(&nulls)?, table.value(&nulls)?);
            let mut captured =
                captured_table(entry.id.to_string(), nulls, &settings.common, &envelopes, &mut event);
            let mut unchanged = table.value(&unchanged)?;
            fill_required(&mut unchanged);
            captured.placeholders =
                Some(event(Change::new(Operation::Read, captured.blank.key.clone(), Value::Null, unchanged)));
            if publication.delivery(&entry).is_none() {
                captured.obstacle = Some("it is not published");
            } else if entry.is_partitioned && !publication.is_via_root {
                captured.obstacle = Some("its changes go to the topics of its partitions");
            }
            tables.push(captured);
        }
        catalog.connection.close().await;
        Ok(tables)
    }

    async fn scan(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        sender: Sender<Vec<Record>>,
    ) -> Result<()> {
        let settings = Arc::new(Settings::parse(&scan_properties(properties, tables), context)?);
        let mut catalog = Catalog::new(settings.connect(false).await?);
        // Rows that a policy hides would count as extra, and a repair would delete them.
        catalog.connection.query("SET row_security = off").await?;
        begin_snapshot(&mut catalog.connection).await?;
        require_same_server(task_position.text(SERVER), &server_identity(&mut catalog).await?)?;
        let lsn = catalog.end_of_log().await?;
        let mut events = Events::new(&settings, context);
        let mut snapshot = Snapshot::start(catalog.connection, settings, context.clone(), lsn, None).await?;
        while !snapshot.is_complete() {
            let mut batch = Batch::start();
            snapshot.poll(&mut events, &mut batch).await?;
            if sender.send(batch.records).await.is_err() {
                return Ok(());
            }
        }
        snapshot.finish().0.close().await;
        Ok(())
    }
}

/// Queries see an asynchronous commit before it is flushed, so this is the end of the log in memory. Other records may stay there, but
/// a commit is flushed within three times `wal_writer_delay`.
pub async fn end_position(catalog: &mut Catalog) -> Result<Fields> {
    let sql = "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END, setting::int8 * 3000
        FROM pg_settings WHERE name = 'wal_writer_delay'";
    let row = catalog.connection.query_one(sql).await?;
    let flushed_us = now_us() + row.parse::<i64>(1)? + FLUSH_MARGIN_US;
    let position = Fields::new().with("lsn", row.parse::<Lsn>(0)?.signed()).with("flushed_us", flushed_us);
    Ok(position.with(SERVER, server_identity(catalog).await?))
}

/// The microsecond of the server's start, because a standby has the system identifier and the timeline of its primary.
async fn server_identity(catalog: &mut Catalog) -> Result<String> {
    let row = catalog.connection.query_one("SELECT extract(epoch FROM pg_postmaster_start_time())").await?;
    Ok(row.text(0).to_owned())
}

/// Whether the stream has reached `position`, which comes from [`end_position`].
pub async fn is_reached(position: &Fields, streamed: Lsn, catalog: &mut Catalog) -> Result<bool> {
    Ok(Some(streamed.signed()) >= position.integer("lsn")
        || (Some(now_us()) > position.integer("flushed_us") && streamed >= catalog.end_of_log().await?))
}
