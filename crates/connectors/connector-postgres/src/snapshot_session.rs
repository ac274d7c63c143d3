//! Watches the locks of a snapshot's backend from a second connection.

use headwater_change_events::{SnapshotGuard, SnapshotSession};
use headwater_connect_data::Result;
use headwater_connector_api::async_trait;

use crate::settings::{LockingMode, Settings};
use crate::wire::{Connection, literal};

struct Backend {
    connection: Connection,
    pid: u32,
    /// The time of the backend's start, which distinguishes it from a later one with its `pid`.
    started: String,
    had_waiter: bool,
}

/// Starts the guard of the snapshot that `snapshot` is about to read.
pub async fn guard(snapshot: &mut Connection, settings: &Settings) -> Result<SnapshotGuard> {
    if settings.config.locking_mode == LockingMode::Shared {
        return Ok(SnapshotGuard::disarmed());
    }

    // The role that has logged in may see and end its own backends without any privilege.
    let pid = snapshot.query_one("SELECT pg_backend_pid()").await?.parse(0)?;
    let mut connection = Connection::open(&settings.server, false).await?;
    let sql = format!(
        "SET ROLE NONE; SELECT coalesce(max(backend_start), 'infinity') FROM pg_stat_activity
         WHERE pid = {pid} AND usename = session_user"
    );
    let started = literal(connection.query_one(&sql).await?.text(0));
    Ok(SnapshotGuard::start(Backend { connection, pid, started, had_waiter: false }))
}

#[async_trait]
impl SnapshotSession for Backend {
    async fn is_blocking(&mut self) -> Result<bool> {
        // This also finds CREATE INDEX CONCURRENTLY, which waits for the snapshot's transaction.
        // Waits for rows are left out, because a snapshot locks none and the function is costly.
        let sql = format!(
            "SELECT EXISTS (SELECT FROM pg_locks WHERE CASE
               WHEN granted OR locktype IN ('transactionid', 'tuple', 'advisory') THEN false
               ELSE {} = ANY (pg_blocking_pids(pid)) END)",
            self.pid
        );
        let has_waiter = self.connection.query_one(&sql).await?.flag(0);

        // The scan of a small table ends by itself before the second check.
        Ok(std::mem::replace(&mut self.had_waiter, has_waiter) && has_waiter)
    }

    async fn terminate(&mut self) -> Result<()> {
        let Self { connection, pid, started, .. } = self;
        let sql = format!(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
             WHERE pid = {pid} AND backend_start = {started}"
        );
        connection.query(&sql).await.map(drop)
    }
}
