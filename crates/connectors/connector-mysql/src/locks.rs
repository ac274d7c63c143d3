//! The locks of a snapshot: the read lock with which it begins, and the guard of its metadata locks.

use std::time::Duration;

use headwater_change_events::{LOCK_BACKOFF, SnapshotGuard, SnapshotSession};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::async_trait;
use mysql_async::prelude::Queryable as _;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::schema::TableId;
use crate::server::{Connection, driver_error};
use crate::session::Session;
use crate::settings::LockingMode;

/// The MySQL error codes for denied access or a missing privilege.
const ACCESS_DENIED: [u16; 4] = [1044, 1045, 1142, 1227];
const LOCK_WAIT_TIMEOUT: u16 = 1205;
const GLOBAL_LOCK: &str = "FLUSH TABLES WITH READ LOCK";
/// The time limit of a whole attempt. The server's own limit applies to each table separately.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(3);
/// How many tables one query of the guard opens.
const PROBED_TABLES: usize = 50;

/// Opens a connection and takes the snapshot's read lock on it. Writes to the captured tables are
/// blocked until the connection is closed. `other` ends an attempt that takes too long.
pub async fn read_lock(other: &mut Connection, session: &Session) -> Result<Connection> {
    let Session { settings, server, context, .. } = session;
    let is_extended = settings.config.locking_mode == LockingMode::Extended;
    let mut connection = Connection::open(settings).await?;

    let tables = connection.tables(server).await?.into_iter().map(|(id, _)| id);
    let tables = tables.filter(|id| settings.captures(id));
    let locks = Vec::from_iter(tables.map(|id| format!("{} READ", id.quoted()))).join(", ");
    let table_locks = match locks.is_empty() {
        true => "DO 0".to_owned(),
        false => format!("LOCK TABLES {locks}"),
    };

    // The global lock waits for every running query. Even after its timeout, the table of such a
    // query stays blocked until that query ends.
    let statements = match is_extended {
        true => [GLOBAL_LOCK, &table_locks],
        false => [&table_locks, GLOBAL_LOCK],
    };

    // A pending request already blocks writers, so it is short unless a setting asks otherwise.
    let is_patient =
        is_extended || settings.config.properties.contains_key("snapshot.lock.timeout.ms");
    let (wait_s, limit) = match is_patient {
        true => (settings.config.lock_timeout.as_secs().max(1), Duration::MAX),
        false => (1, ATTEMPT_LIMIT),
    };
    connection.run(&format!("SET lock_wait_timeout = {wait_s}")).await?;

    tracing::info!("acquiring a read lock for the snapshot, which blocks writers");
    let id = connection.0.id();
    let error = match timeout(limit, take_either(&mut connection, statements, !is_extended)).await {
        Ok(Ok(())) => return Ok(connection),
        Ok(Err(error)) => error,
        Err(_) => {
            other.run(&format!("KILL {id}")).await?;
            ConnectError::retriable("The attempt took too long.")
        }
    };

    context.postpone_retry(LOCK_BACKOFF);
    Err(error.context(
        "Cannot lock the tables for the snapshot, which needs a moment without an open \
         transaction that has written to them",
    ))
}

/// Takes the first lock, or else the second. The table locks also wait for idle transactions that
/// have written, so on a busy server only the global lock can be had.
async fn take_either(
    connection: &mut Connection,
    [first, second]: [&str; 2],
    retries_timeout: bool,
) -> Result<()> {
    let has_code = |error: &mysql_async::Error, codes: &[u16]| matches!(error, mysql_async::Error::Server(error) if codes.contains(&error.code));

    match connection.0.query_drop(first).await {
        Err(error) if has_code(&error, &ACCESS_DENIED) => connection.run(second).await,
        Err(timed_out) if retries_timeout && has_code(&timed_out, &[LOCK_WAIT_TIMEOUT]) => {
            match connection.0.query_drop(second).await {
                Err(error) if has_code(&error, &ACCESS_DENIED) => Err(driver_error(timed_out)),
                outcome => outcome.map_err(driver_error),
            }
        }
        outcome => outcome.map_err(driver_error),
    }
}

struct Reader {
    connection: Connection,
    id: u32,
    locked: watch::Receiver<Vec<TableId>>,
}

/// Starts the guard of the snapshot on the connection `id`, which has metadata locks on `locked`.
pub async fn guard(
    id: u32,
    locked: watch::Receiver<Vec<TableId>>,
    session: &Session,
) -> Result<SnapshotGuard> {
    if session.settings.config.locking_mode == LockingMode::Extended {
        return Ok(SnapshotGuard::disarmed());
    }

    let mut connection = Connection::open(&session.settings).await?;
    connection.run("SET lock_wait_timeout = 1, autocommit = 1").await?;
    Ok(SnapshotGuard::start(Reader { connection, id, locked }))
}

#[async_trait]
impl SnapshotSession for Reader {
    /// Other sessions are visible only with the privilege PROCESS. But a query of a locked table
    /// queues behind a waiting migration, as the application's queries do.
    async fn is_blocking(&mut self) -> Result<bool> {
        let locked = self.locked.borrow().clone();
        if locked.is_empty() {
            // The server would close an idle connection.
            self.connection.run("DO 0").await?;
        }

        for tables in locked.chunks(PROBED_TABLES) {
            let queries =
                tables.iter().map(|id| format!("(SELECT 1 FROM {} LIMIT 0)", id.quoted()));
            let probe = Vec::from_iter(queries).join(" UNION ALL ");
            let outcome = self.connection.0.query_drop(probe).await;

            let is_released = !self.locked.borrow().starts_with(&locked);
            match outcome {
                Ok(()) => {}
                Err(mysql_async::Error::Server(_)) if is_released => break,
                Err(mysql_async::Error::Server(error)) if error.code == LOCK_WAIT_TIMEOUT => {
                    return Ok(true);
                }
                Err(error) => return Err(driver_error(error)),
            }
        }
        Ok(false)
    }

    async fn terminate(&mut self) -> Result<()> {
        self.connection.run(&format!("KILL {}", self.id)).await
    }
}
