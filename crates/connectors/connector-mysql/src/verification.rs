//! Reads the captured tables for a comparison with their topics.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_change_events::verification::{
    absent_columns, absent_tables, altered_during_scan, captured_table, needs_long_lock,
    require_same_server, require_stream, scan_properties,
};
use headwater_change_events::{Change, ChunkBackoff, Operation, SnapshotMarker, isolation};
use headwater_connect_data::{ConnectError, Properties, Record, Result, Value};
use headwater_connector_api::tables::{CapturedTable, Listing, SourceTables};
use headwater_connector_api::{Context, Fields, async_trait, now_us};
use tokio::sync::mpsc::Sender;

use crate::catalog::Catalog;
use crate::chunks::{self, ChunkQuery, Visibility, visibility};
use crate::class::BinlogConnector;
use crate::events::{Events, Source};
use crate::history::Schemas;
use crate::key_range::KeyRange;
use crate::offset::{Offset, Position};
use crate::server::{Connection, Server};
use crate::session::Session;
use crate::settings::{LockingMode, Settings};
use crate::startup;
use crate::streamed_definitions::{DEFINITIONS, StreamedDefinitions};
use crate::table::Table;

const LOCKING: &str = "snapshot.locking.mode";

#[async_trait]
impl SourceTables for BinlogConnector {
    async fn list(&self, properties: &Properties, context: &Context) -> Result<Vec<CapturedTable>> {
        Ok(self.list_at(properties, context, &Fields::new()).await?.tables)
    }

    async fn list_at(
        &self,
        properties: &Properties,
        context: &Context,
        task_position: &Fields,
    ) -> Result<Listing> {
        list_tables(*self, properties, context, task_position, None).await
    }

    async fn list_named(
        &self,
        properties: &Properties,
        context: &Context,
        names: &[String],
        task_position: &Fields,
    ) -> Result<Vec<CapturedTable>> {
        Ok(list_tables(*self, properties, context, task_position, Some(names)).await?.tables)
    }

    async fn check_repair(
        &self,
        properties: &Properties,
        context: &Context,
        task_position: &Fields,
    ) -> Result<()> {
        let (_, Session { settings, server, .. }) =
            connect(Settings::parse(*self, properties, context)?, context).await?;
        let position = Offset::parse(task_position)?.position;
        let has_gtids = server.usable_gtids(&settings, &position).is_some();
        if server.is_mariadb || has_gtids || settings.config.locking_mode != LockingMode::None {
            return Ok(());
        }
        Err(ConnectError::config(format!(
            "Without GTIDs and with {LOCKING}=none, a repair could undo a commit that is in the \
             binary log but not yet visible. Set {LOCKING}=minimal, or take an incremental \
             snapshot."
        )))
    }

    async fn scan(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        sender: Sender<Vec<Record>>,
    ) -> Result<()> {
        let (connection, mut session) =
            connect(Settings::parse(*self, properties, context)?, context).await?;
        let end = Offset::parse(task_position)?;
        require_same_server(end.server.as_deref(), session.server.identity())?;

        let mut own = scan_properties(properties, tables);
        // Without GTIDs, set the snapshot locking mode to `minimal`. Only a lock then guarantees
        // that the table scan sees every transaction that the connector has already streamed.
        if session.server.usable_gtids(&session.settings, &end.position).is_none()
            && session.settings.config.locking_mode != LockingMode::None
        {
            own.insert(LOCKING.to_owned(), "minimal".to_owned());
        }
        session.settings = Settings::parse(*self, &own, context)?;
        session.settings.common.require_all_rows();

        let streamed = StreamedDefinitions::parse(task_position)?;
        let session = Arc::new(session);
        let mut snapshot =
            startup::begin_scan(connection, &session, (&streamed, &end.position)).await?;
        loop {
            if let Some((records, cursor)) = snapshot.poll().await?
                && (sender.send(records).await.is_err() || cursor.is_none())
            {
                return Ok(());
            }
        }
    }

    async fn scan_in_chunks(
        &self,
        properties: &Properties,
        context: &Context,
        tables: &[String],
        task_position: &Fields,
        sender: Sender<Vec<Record>>,
    ) -> Result<()> {
        let (mut connection, session) =
            connect(Settings::parse(*self, properties, context)?, context).await?;
        let start = Offset::parse(task_position)?;
        require_same_server(start.server.as_deref(), session.server.identity())?;

        let streamed = StreamedDefinitions::parse(task_position)?;
        let entries = connection.tables(&session.server).await?;
        let mut scanned = Vec::new();
        for name in tables {
            let entry = entries.iter().find(|(id, _)| id.to_string() == *name);
            let (id, _) = entry.ok_or_else(|| altered_during_scan(name))?;
            let (_, definition) = connection.definition(id).await?;
            let definition = streamed.for_scan(id, definition, &session).await?;
            scanned.push(Table::new(id.clone(), definition, &session)?);
        }

        chunks::prepare_for_repair(&mut connection, &session.server).await?;
        let read = async {
            for table in &scanned {
                read_chunks(&mut connection, table, &start.position, &session, &sender).await?;
            }
            Ok(())
        };
        let outcome = read.await;

        // DDL can also be the cause of an error.
        let changed = Catalog::changed_since(&mut connection, &session, &start.position).await?;
        match scanned.iter().find(|table| changed.contains(&table.id)) {
            Some(table) => Err(altered_during_scan(&table.id)),
            None => outcome,
        }
    }

    fn captures_existing_rows(&self, properties: &Properties, context: &Context) -> bool {
        Settings::parse(*self, properties, context).is_ok_and(|settings| settings.reads_rows())
    }

    fn can_repair_skipped_changes(&self, properties: &Properties, context: &Context) -> bool {
        let settings = Settings::parse(*self, properties, context);
        settings.is_ok_and(|it| it.common.can_repair_every_table())
    }
}

/// Describes the `wanted` tables, or all captured ones.
async fn list_tables(
    connector: BinlogConnector,
    properties: &Properties,
    context: &Context,
    task_position: &Fields,
    wanted: Option<&[String]>,
) -> Result<Listing> {
    let (mut connection, session) =
        connect(Settings::parse(connector, properties, context)?, context).await?;
    let Session { settings, server, events, .. } = &session;
    require_stream(settings.streams())?;

    let end = connection.position(server).await?;
    let source = Source {
        time_us: now_us(),
        file: end.file.into(),
        offset: end.offset,
        ..Source::default()
    };

    let streamed = StreamedDefinitions::parse(task_position)?;
    let entries = connection.tables(server).await?;
    let names = Vec::from_iter(entries.iter().map(|(id, _)| id.to_string()));
    let mut listing = Listing::default();
    listing.omissions = absent_tables(properties, &names)?;

    for (id, _) in entries {
        if wanted.is_some_and(|names| !names.contains(&id.to_string())) || !settings.captures(&id) {
            continue;
        }

        let definition = connection.definition(&id).await;
        let definition = definition.map(|(_, catalog)| streamed.or_catalog(&id, catalog));
        let table = match definition.and_then(|it| Table::new(id.clone(), it, &session)) {
            Err(error) if wanted.is_none() && settings.common.isolates(&error) => {
                listing.omissions.push(isolation::omission(&id, &error));
                continue;
            }
            table => table?,
        };
        let nulls = table.null_row()?;

        let block = events.source(&source, &id.database, id.name.clone().into());
        let event = |change| {
            events.envelopes.change(
                &table.topic,
                &table.envelope,
                change,
                block.clone(),
                Value::Null,
            )
        };
        let captured =
            captured_table(id.to_string(), nulls, &settings.common, &events.envelopes, event);

        let columns = table.definition.columns.iter().map(|column| column.name.as_str());
        listing.omissions.extend(absent_columns(&captured, columns, &settings.common));
        listing.tables.push(captured);
    }

    Ok(listing)
}

/// Sends the read events of a table, after the task has reached `start`.
async fn read_chunks(
    connection: &mut Connection,
    table: &Table,
    start: &Position,
    session: &Session,
    sender: &Sender<Vec<Record>>,
) -> Result<()> {
    // Where the server can tell, the task has waited until its transactions were visible.
    let locks_rows = visibility(connection, start, session).await? == Visibility::Unknown;
    let source = Source {
        time_us: now_us(),
        snapshot: Some(SnapshotMarker::Incremental),
        file: start.file.as_str().into(),
        offset: start.offset,
        ..Source::default()
    };

    let range = KeyRange::new(&table.definition, None).ok();
    let max_rows = session.settings.common.incremental.chunk_rows;
    let mut backoff = ChunkBackoff::new(max_rows);
    let mut last_key: Option<Vec<String>> = None;

    loop {
        backoff.until_due().await;
        let query = ChunkQuery {
            table,
            range: range.as_ref(),
            after: last_key.as_deref(),
            condition: None,
            size: if range.is_some() { backoff.rows() } else { max_rows },
            locks_rows,
        };
        let Some(rows) = query.try_read(connection, &mut backoff, session).await? else { continue };

        last_key = query.last_key(&rows)?;
        if last_key.is_some() && range.is_none() {
            let reason = "it has no unique key that is NOT NULL and not floating-point";
            return Err(needs_long_lock(&table.id, reason, &session.context));
        }

        let mut events = Vec::new();
        for row in &rows {
            let (key, after) = table.convert(&chunks::cells(row))?;
            let change = Change::new(Operation::Read, key, Value::Null, after);
            table.push_event(&session.events, change, &source, Value::Null, &mut events);
        }
        if sender.send(events).await.is_err() || last_key.is_none() {
            return Ok(());
        }
    }
}

/// The binlog's current end, as a source offset. `None` if a new connection reaches a different
/// server than the task's, whose positions are not comparable. GTIDs are included only if the task
/// tracks them, which it does not if they were enabled after its snapshot.
pub async fn end_position(
    task: &Session,
    schemas: &Schemas,
    tracks_gtids: bool,
) -> Result<Option<Fields>> {
    let mut connection = Connection::open(&task.settings).await?;
    let server = Server::inspect(&mut connection).await?;
    if let Err(error) = require_same_server(Some(task.server.identity()), server.identity()) {
        task.context.warn(error.message());
        return Ok(None);
    }
    let mut position = connection.position(&server).await?;
    position.gtids = position.gtids.filter(|_| tracks_gtids);
    let offset =
        Offset { position, server: Some(server.identity().to_owned()), ..Offset::default() };

    let captured = schemas.iter().filter(|(id, _)| !id.is_database() && task.settings.captures(id));
    let definitions = BTreeMap::from_iter(captured.map(|(id, it)| (id.quoted(), it)));
    let json = serde_json::to_string(&definitions).expect("a definition has only strings as keys");
    Ok(Some(offset.to_fields().with(DEFINITIONS, json)))
}

async fn connect(settings: Settings, context: &Context) -> Result<(Connection, Session)> {
    let mut connection = Connection::open(&settings).await?;
    let server = Server::inspect(&mut connection).await?;
    let events = Events::new(&settings, context);
    Ok((
        connection,
        Session { settings, server, context: context.clone(), events, schema_changes: None },
    ))
}
