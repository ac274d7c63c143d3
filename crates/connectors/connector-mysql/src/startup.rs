//! Task startup: decides whether to take a snapshot or resume streaming, and finds the initial
//! binlog position and table definitions.

use std::sync::Arc;

use headwater_change_events::gaps;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::provisioning::OWNER;
use headwater_connector_api::tables::LOST_LOG;

use crate::binlog::{self, ChangedTables};
use crate::catalog::Catalog;
use crate::history::Schemas;
use crate::listed_columns;
use crate::locks::{self, Start};
use crate::offset::{Cursor, Offset, Position, Progress};
use crate::schema::Definition;
use crate::server::{Connection, Server};
use crate::session::Session;
use crate::settings::{LockingMode, Settings, SnapshotMode};
use crate::snapshot::{Snapshot, WITHOUT_LOCKS};
use crate::streamed_definitions::StreamedDefinitions;

/// Determines how the task starts. Returns the source offset to continue from, and the snapshot to
/// take before streaming, if one is needed.
pub async fn begin(
    mut connection: Connection,
    session: &Arc<Session>,
    stored: Option<Offset>,
    schemas: &mut Schemas,
) -> Result<(Offset, Option<Snapshot>)> {
    let had_offset = stored.is_some();
    let resumed = resumable(&mut connection, session, stored).await?;
    if let Some(mut offset) = resumed.clone().filter(|offset| offset.snapshot.is_none()) {
        if offset.schema_version.is_none() && session.settings.streams() {
            recover(&mut connection, session, &mut offset, schemas).await?;
        }
        add_unique_indexes(&mut connection, session, schemas).await?;
        track_listed_tables(&mut connection, session, &offset.position, schemas).await?;
        return Ok((offset, None));
    }

    let (position, lock) = begin_transaction(&mut connection, session).await?;
    let mut catalog = Catalog::read(&mut connection, session).await?;
    let changed = Catalog::changed_since(&mut connection, session, &position).await?;
    if let Some(table) = catalog
        .tables
        .iter()
        .find(|it| changed.contains(&it.id) && session.settings.captures(&it.id))
    {
        return Err(ConnectError::retriable(format!(
            "The definition of {} changed while the snapshot began.",
            table.id
        )));
    }

    catalog.adopt(schemas, session).await?;
    match &resumed {
        Some(offset) => catalog.defer_altered(&mut connection, session, &offset.position).await?,
        None if had_offset => catalog.mark_listed(session),
        None => {}
    }

    // When resuming an interrupted snapshot, keep the first attempt's binlog position. Streaming
    // from a later one would miss changes to rows that were already sent.
    let offset = resumed.unwrap_or_else(|| {
        schemas.replace(&catalog.schemas(&changed));
        Offset {
            position: position.clone(),
            snapshot: Some(Cursor::default()),
            ..Offset::default()
        }
    });

    let snapshot =
        Snapshot::start(connection, lock, session.clone(), &catalog, &offset, position).await?;
    snapshot.guard.note_poll();
    Ok((offset, Some(snapshot)))
}

/// Begins a snapshot for a verification, which reads each table by the task's definition.
pub async fn begin_scan(
    mut connection: Connection,
    session: &Arc<Session>,
    (streamed, task_position): (&StreamedDefinitions, &Position),
) -> Result<Snapshot> {
    let (position, lock) = begin_transaction(&mut connection, session).await?;
    let mut catalog = Catalog::read(&mut connection, session).await?;
    let changed = Catalog::changed_since(&mut connection, session, &position).await?;

    // The task's definitions do not show whether another table has taken a name since.
    let common = &session.settings.common;
    let unstreamed = match common.identities.is_empty() {
        true => ChangedTables::default(),
        false => Catalog::changed_since(&mut connection, session, task_position).await?,
    };
    for table in &mut catalog.tables {
        let is_uncertain = unstreamed.contains(&table.id) && common.identity(&table.id).is_some();
        if (changed.contains(&table.id) || is_uncertain) && session.settings.captures(&table.id) {
            let message = format!("{} was altered during the verification. Try again.", table.id);
            return Err(ConnectError::retriable(message));
        }
        table.definition =
            streamed.for_scan(&table.id, Arc::clone(&table.definition), session).await?;
    }

    let snapshot = Some(Cursor::default());
    let offset = Offset { position: position.clone(), snapshot, ..Offset::default() };
    Snapshot::start(connection, lock, session.clone(), &catalog, &offset, position).await
}

/// Returns the stored source offset if the task can resume from it, or `None` if it must start with
/// a new snapshot.
async fn resumable(
    connection: &mut Connection,
    session: &Session,
    stored: Option<Offset>,
) -> Result<Option<Offset>> {
    let mode = session.settings.config.snapshot_mode;
    let Some(offset) = stored else {
        let error = ConnectError::fatal(
            "snapshot.mode=recovery needs an offset, and the connector has none.",
        );
        return if mode == SnapshotMode::Recovery { Err(error) } else { Ok(None) };
    };

    let takes_snapshot = offset.snapshot.is_some() || mode == SnapshotMode::Always;
    let obstacle = match offset.schema_version {
        None if takes_snapshot && !session.settings.streams() => return Ok(None),
        None if takes_snapshot => Some("The offset has no table definitions.".to_owned()),
        _ => missing(connection, &session.settings, &session.server, &offset).await?,
    };

    match obstacle {
        // The stream continues from the stored position also after a repeated snapshot, which
        // cannot show the rows that were deleted since.
        None if takes_snapshot => Ok(Some(Offset {
            snapshot: Some(offset.snapshot.clone().unwrap_or_default()),
            ..offset
        })),
        None => Ok(Some(offset)),
        Some(reason) if takes_snapshot || mode == SnapshotMode::WhenNeeded => {
            let cause = format!(
                "The stream cannot continue, so a new snapshot is taken. Deletes in the gap have \
                 no events. {reason}"
            );
            report_lost_log(cause, &offset.position, session);
            Ok(None)
        }
        Some(reason) => {
            // The gap is stored now, because a reset of the offsets erases its evidence.
            let cause =
                format!("The stream cannot continue, so deletes may have no events. {reason}");
            report_lost_log(cause, &offset.position, session);

            let remedy = match session.settings.config.properties.contains_key(OWNER) {
                true => {
                    "Run DROP SOURCE with DELETE TOPICS, after dropping its sinks and views, and \
                         create them again."
                }
                false => "Reset the offsets, or set snapshot.mode=when_needed.",
            };
            Err(ConnectError::fatal(format!(
                "The server's binary log does not continue from {}:{}, so changes would be lost. \
                 {remedy} {reason}",
                offset.position.file, offset.position.offset
            )))
        }
    }
}

fn report_lost_log(cause: String, Position { file, offset, .. }: &Position, session: &Session) {
    let gap = gaps::of_all_tables(LOST_LOG, cause).at(format_args!("{file}:{offset}"));
    session.context.report_gap(gap);
}

/// Explains why the server's binlog does not continue from `offset`; `None` if it does.
pub async fn missing(
    connection: &mut Connection,
    settings: &Settings,
    server: &Server,
    offset: &Offset,
) -> Result<Option<String>> {
    if !settings.streams() {
        return Ok(None);
    }

    let position = &offset.position;
    if let Some(stored) = offset.server.as_deref().filter(|stored| *stored != server.identity())
        && server.usable_gtids(settings, position).is_none()
    {
        return Ok(Some(format!(
            "Without GTIDs the position belongs to the server {stored}, and this is {}.",
            server.identity()
        )));
    }

    // Check that the server has all GTIDs of the stored position. MySQL itself checks only those
    // with its own server UUID.
    if let Some(gtids) = server.usable_gtids(settings, position).filter(|_| !server.is_mariadb) {
        let [unknown] = connection
            .row(&format!("SELECT GTID_SUBTRACT('{gtids}', @@global.gtid_executed)"))
            .await?;
        if !unknown.is_empty() {
            return Ok(Some(format!(
                "The server does not have the transactions {unknown}, which were sent."
            )));
        }
    }

    binlog::missing(settings, server, position).await
}

/// Adds the missing index names to stored definitions of tables that use a unique index as their
/// key. The names are needed to apply a later DROP INDEX.
async fn add_unique_indexes(
    connection: &mut Connection,
    session: &Session,
    schemas: &mut Schemas,
) -> Result<()> {
    const WITHOUT_PRIMARY_KEY: &str = "SELECT table_schema, table_name FROM \
        information_schema.statistics WHERE non_unique = 0 GROUP BY table_schema, table_name \
        HAVING SUM(index_name = 'PRIMARY') = 0";

    for [database, name] in connection.rows(WITHOUT_PRIMARY_KEY).await? {
        let id = session.server.table_id(&database, &name);
        let is_incomplete = |it: &&Arc<Definition>| {
            it.has_unique_key && !it.key.is_empty() && it.unique_indexes.is_empty()
        };
        let Some(stored) =
            schemas.get(&id).filter(is_incomplete).filter(|_| session.settings.captures(&id))
        else {
            continue;
        };

        let unique_indexes = connection.definition(&id).await?.1.unique_indexes.clone();
        if unique_indexes.iter().any(|index| index.columns == stored.key) {
            let completed = Definition { unique_indexes, ..Definition::clone(stored) };
            schemas.set(&id, Some(Arc::new(completed)));
        } else {
            session.context.warn(format!(
                "The key of {id} is no longer a unique index, so rows can share it. Set \
                 message.key.columns, or reset the offsets."
            ));
        }
    }

    Ok(())
}

/// Adds the missing definitions of the tables with a column list, so that the stream follows their
/// statements. The user may have had no privilege on such a table when the snapshot was taken.
async fn track_listed_tables(
    connection: &mut Connection,
    session: &Session,
    position: &Position,
    schemas: &mut Schemas,
) -> Result<()> {
    let lists = &session.settings.common.captured_columns;
    if !lists.has_lists() {
        return Ok(());
    }

    let mut found = Vec::new();
    for (id, _) in connection.tables(&session.server).await? {
        if schemas.get(&id).is_none() && lists.baseline(&id.to_string()).is_some() {
            match connection.definition(&id).await {
                Ok((_, definition)) => found.push((id, definition)),
                Err(error) if error.is_retriable() => return Err(error),
                // The table stops at its first change.
                Err(_) => {}
            }
        }
    }
    if found.is_empty() {
        return Ok(());
    }

    let changed = Catalog::changed_since(connection, session, position).await?;
    for (id, definition) in found.into_iter().filter(|(id, _)| !changed.contains(id)) {
        schemas.set(&id, Some(listed_columns::adopt(&id, definition, None, session).await?));
    }
    Ok(())
}

/// Reads the table definitions from the database catalog. This is needed when resuming from a
/// source offset stored by Debezium or set by a user, which has no table definitions.
async fn recover(
    connection: &mut Connection,
    session: &Session,
    offset: &mut Offset,
    schemas: &mut Schemas,
) -> Result<()> {
    let mut catalog = Catalog::read(connection, session).await?;
    catalog.adopt(schemas, session).await?;
    let changed = match session.settings.config.snapshot_mode {
        SnapshotMode::Recovery => ChangedTables::default(),
        _ => Catalog::changed_since(connection, session, &offset.position).await?,
    };
    schemas.replace(&catalog.schemas(&changed));
    // On MariaDB, resend the open transaction from its start: Debezium's event count may include
    // annotate-rows events, which this connector does not receive.
    if session.server.is_mariadb {
        offset.progress = Progress::default();
    }
    Ok(())
}

/// Starts the snapshot's consistent-read transaction. Returns its binlog position and, if a lock
/// must stay held, the connection that holds the lock.
async fn begin_transaction(
    connection: &mut Connection,
    session: &Session,
) -> Result<(Position, Option<Connection>)> {
    const BEGIN: &str = "START TRANSACTION WITH CONSISTENT SNAPSHOT";
    let server = &session.server;
    let mode = session.settings.config.locking_mode;
    let needs_lock = mode == LockingMode::Extended
        || (mode != LockingMode::None && !server.is_mariadb && session.settings.reads_rows());
    connection.run("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ").await?;
    let start = if needs_lock { Some(locks::start(connection, session).await?) } else { None };
    let (mut lock, rotated_at) = match start {
        Some(Start::Locked(lock)) => (Some(lock), None),
        Some(Start::Rotated(position)) => (None, Some(position)),
        None => (None, None),
    };
    let position = if server.is_mariadb {
        connection.run(BEGIN).await?;
        connection.snapshot_position().await?
    } else {
        // Read the binlog position before the snapshot transaction begins. If no table lock is
        // held, changes made in between are then streamed a second time instead of being lost.
        let position = match rotated_at {
            Some(position) => position,
            None => connection.position(server).await?,
        };
        connection.run(BEGIN).await?;
        position
    };
    if let Some(mut lock) = lock.take_if(|_| mode != LockingMode::Extended) {
        lock.run("UNLOCK TABLES").await?;
    }
    connection.run(&format!("SAVEPOINT {WITHOUT_LOCKS}")).await?;
    Ok((position, lock))
}
