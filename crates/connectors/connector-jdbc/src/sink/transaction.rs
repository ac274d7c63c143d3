//! Begins and ends the sink's database transactions so that a task that has lost its partitions,
//! for example in a frozen worker, neither overwrites nor blocks its successor.
//!
//! The task confirms its assignment after its last statement and before COMMIT. It then holds the
//! locks on all its rows, so a successor can only write after it. The database ends a transaction
//! that stays idle, which releases those locks.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use headwater_connector_api::{Context, PutContext};
use headwater_database::{Connection, Dialect, Result};

use super::mapping::Change;

/// How long the database keeps a transaction whose client sends nothing.
const IDLE_TIMEOUT_S: u32 = 30;

pub(super) async fn begin(
    connection: &mut Connection,
    changes: &[Change],
    context: &Context,
) -> Result<()> {
    let sql = match connection.dialect() {
        Dialect::Postgres => format!(
            "BEGIN; SET LOCAL idle_in_transaction_session_timeout = '{IDLE_TIMEOUT_S}s'{}",
            partition_locks(changes, context)
        ),
        // MySQL has no timeout for idle transactions only, so the transaction's end resets this one.
        Dialect::MySql => format!("SET SESSION wait_timeout = {IDLE_TIMEOUT_S}; BEGIN"),
        Dialect::Sqlite => return connection.begin().await,
    };
    connection.run(&sql).await
}

/// Commits if the task still has its partitions.
pub(super) async fn confirm_and_commit(
    connection: &mut Connection,
    put: &PutContext,
) -> headwater_connect_data::Result<()> {
    if let Err(error) = put.confirm_assignment().await {
        // Release the locks now, because the worker keeps the task while it tries to commit.
        roll_back(connection).await?;
        return Err(error);
    }
    Ok(commit(connection).await?)
}

async fn commit(connection: &mut Connection) -> Result<()> {
    match connection.dialect() {
        Dialect::MySql => connection.run("COMMIT; SET SESSION wait_timeout = DEFAULT").await,
        _ => connection.commit().await,
    }
}

pub(super) async fn roll_back(connection: &mut Connection) -> Result<()> {
    match connection.dialect() {
        Dialect::MySql => connection.run("ROLLBACK; SET SESSION wait_timeout = DEFAULT").await,
        _ => connection.rollback().await,
    }
}

/// The statement that takes an advisory lock for each partition of the changes. Row locks are not
/// enough on PostgreSQL, where a DELETE does not wait for an uncommitted INSERT of its key.
fn partition_locks(changes: &[Change], context: &Context) -> String {
    let runs = changes.chunk_by(|left, right| left.partition == right.partition);
    let partitions: BTreeSet<_> = runs.map(|run| &run[0].partition).collect();

    let mut sql = String::new();
    for partition in partitions {
        let name = format!("headwater/{}/{}", context.connector_name(), partition.topic);
        let name = Dialect::Postgres.literal(&name.as_str().into());
        write!(sql, "; SELECT pg_advisory_xact_lock(hashtext({name}), {})", partition.index)
            .expect("writing to a string cannot fail");
    }
    sql
}
