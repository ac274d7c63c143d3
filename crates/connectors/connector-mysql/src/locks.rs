//! The locks of a snapshot: the read lock with which it begins, and the guard of its metadata locks.

use std::time::Duration;

use headwater_change_events::{LOCK_BACKOFF, SnapshotGuard, SnapshotSession};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::async_trait;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::offset::Position;
use crate::schema::TableId;
use crate::server::{Connection, driver_error};
use crate::session::Session;
use crate::settings::LockingMode;

/// The MySQL error codes for denied access or a missing privilege.
const ACCESS_DENIED: [u16; 4] = [1044, 1045, 1142, 1227];
const LOCK_WAIT_TIMEOUT: u16 = 1205;
const GLOBAL_LOCK: &str = "FLUSH TABLES WITH READ LOCK";
/// The time limit of a whole attempt, which ends within a second with its KILL. The server's own
/// limit applies to each table separately.
const ATTEMPT_LIMIT: Duration = Duration::from_millis(950);
/// How many tables one query of the guard opens.
const PROBED_TABLES: usize = 50;

/// How a snapshot gets a position of the binary log before which it sees every transaction.
pub enum Start {
    /// Writes to the captured tables are blocked until this connection is closed.
    Locked(Connection),
    /// The log was rotated after this position. The stream may repeat a few of the snapshot's rows.
    Rotated(Position),
}

pub fn is_denied(error: &ConnectError) -> bool {
    matches!(error.find_source(), Some(mysql_async::Error::Server(it)) if ACCESS_DENIED.contains(&it.code))
}

/// Takes the snapshot's read lock on a new connection, or else rotates the binary log. `other` ends
/// an attempt that takes too long.
pub async fn start(other: &mut Connection, session: &Session) -> Result<Start> {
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

    // A pending request already blocks writers, so it is short unless a setting asks otherwise.
    let is_patient =
        is_extended || settings.config.properties.contains_key("snapshot.lock.timeout.ms");
    let wait_s = if is_patient { settings.config.lock_timeout.as_secs().max(1) } else { 1 };
    connection.run(&format!("SET lock_wait_timeout = {wait_s}")).await?;

    tracing::info!("acquiring a read lock for the snapshot, which blocks writers");
    let outcome = match (is_extended, is_patient) {
        (true, _) => take_either(&mut connection, [GLOBAL_LOCK, &table_locks]).await,
        (_, true) => take_either(&mut connection, [&table_locks, GLOBAL_LOCK]).await,
        _ => take_briefly(&mut connection, &table_locks, other).await,
    };
    let Err(mut error) = outcome else { return Ok(Start::Locked(connection)) };

    // The global lock is no alternative. It waits for every running query, and even after its
    // timeout, the table of such a query stays blocked until that query ends.
    if !is_patient {
        match rotate_log(other, session).await {
            Ok(position) => return Ok(Start::Rotated(position)),
            Err(refusal) if is_denied(&refusal) => {}
            Err(failure) => error = failure,
        }
    }

    context.postpone_retry(LOCK_BACKOFF);
    Err(error.context(
        "Cannot lock the tables for the snapshot, which needs a moment without an open \
         transaction that has written to them",
    ))
}

/// Takes the first lock, or the second if the user may not take the first.
async fn take_either(connection: &mut Connection, [first, second]: [&str; 2]) -> Result<()> {
    match connection.run(first).await {
        Err(error) if is_denied(&error) => connection.run(second).await,
        outcome => outcome,
    }
}

async fn take_briefly(
    connection: &mut Connection,
    locks: &str,
    other: &mut Connection,
) -> Result<()> {
    let id = connection.id();
    if let Ok(outcome) = timeout(ATTEMPT_LIMIT, connection.run(locks)).await {
        return outcome;
    }

    other.run(&format!("KILL {id}")).await?;
    Err(ConnectError::retriable("The attempt took too long."))
}

/// A transaction is in the binary log before queries see it. MySQL closes a file of the log only when
/// all its transactions are visible, and waits for no query and no idle transaction to do so.
async fn rotate_log(connection: &mut Connection, session: &Session) -> Result<Position> {
    let position = connection.position(&session.server).await?;
    connection.run("FLUSH LOCAL BINARY LOGS").await?;
    tracing::info!("rotated the binary log, because the tables could not be locked");
    Ok(position)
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
            let outcome = self.connection.try_run(&probe).await?;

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
