//! Reads the captured tables for a comparison with their topics.

use std::sync::Arc;

use headwater_change_events::verification::{
    absent_columns, absent_tables, captured_table, fill_required, require_same_server,
    require_stream, scan_properties,
};
use headwater_change_events::{Batch, Change, Envelopes, Operation};
use headwater_connect_data::{Properties, Record, Result, Value};
use headwater_connector_api::tables::{CapturedTable, Listing, SourceTables};
use headwater_connector_api::{Context, Fields, async_trait, now_us};
use tokio::sync::mpsc::Sender;

use crate::catalog::Catalog;
use crate::connector::PostgresConnector;
use crate::end_position::{SERVER, server_identity};
use crate::events::Events;
use crate::publication::{Publication, published_part};
use crate::settings::Settings;
use crate::snapshot::Snapshot;
use crate::source::Source;
use crate::startup::begin_snapshot;
use crate::table::{Columns, Table};
use crate::wire::Cell;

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
        let settings = Settings::parse(properties, context)?;
        require_stream(settings.streams())?;

        let mut catalog = Catalog::new(settings.connect(false).await?);
        let publication = Publication::find(&mut catalog, &settings).await?.unwrap_or_default();
        let source = Source {
            time_us: now_us(),
            lsn: Some(catalog.end_of_log().await?),
            ..Source::default()
        };
        let envelopes = Envelopes::new("postgresql", &settings.common, context);
        let events = Events::new(&settings, context);

        let entries = catalog.tables().await?;
        let names = Vec::from_iter(entries.iter().map(|entry| entry.id.to_string()));
        let mut listing = Listing::default();
        listing.omissions = absent_tables(properties, &names)?;

        for entry in entries {
            if !settings.captures(&entry.id) || publication.is_part_of_captured(&entry, &settings) {
                continue;
            }

            let (definition, _) = published_part(&mut catalog, &settings, &entry.id).await?;
            let table = Table::new(definition, Columns::Needed, &settings, context)?;
            let source = events.source(Some(&table.id), &source);
            let mut event = |change| events.change(&table, change, source.clone(), Value::Null);
            let [nulls, unchanged] =
                [Cell::Null, Cell::Unchanged].map(|cell| vec![cell; table.columns.len()]);
            let nulls = (table.key(&nulls)?, table.value(&nulls)?);
            let mut captured = captured_table(
                entry.id.to_string(),
                nulls,
                &settings.common,
                &envelopes,
                &mut event,
            );

            let mut unchanged = table.value(&unchanged)?;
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
        // Make queries fail if row-level security would filter them: hidden rows would count as
        // extra records in the topic, and a repair would delete those.
        catalog.connection.query("SET row_security = off").await?;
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
}
