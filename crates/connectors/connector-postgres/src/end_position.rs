//! Reads the end of the WAL when a table verification starts, and checks whether the replication
//! stream has reached that position.

use headwater_connect_data::Result;
use headwater_connector_api::{Fields, now_us};

use crate::catalog::Catalog;
use crate::wire::Lsn;

/// A safety margin, in microseconds, added to the longest time that PostgreSQL may take to flush an
/// asynchronous commit.
const FLUSH_MARGIN_US: i64 = 2_000_000;
/// The name of the field that holds the [`server_identity`] in a serialized WAL end position.
pub const SERVER: &str = "server";

/// Returns the WAL position that the replication stream must reach to include all commits now
/// visible to queries. This is the insert LSN, because an asynchronous commit is visible before it
/// is flushed. Other WAL records may stay unflushed, so the result also has the time by which those
/// commits are flushed, based on three times `wal_writer_delay`.
pub async fn end_position(catalog: &mut Catalog) -> Result<Fields> {
    let sql = "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END, setting::int8 * 3000
        FROM pg_settings WHERE name = 'wal_writer_delay'";
    let row = catalog.connection.query_one(sql).await?;
    let flushed_us = now_us() + row.parse::<i64>(1)? + FLUSH_MARGIN_US;
    let position =
        Fields::new().with("lsn", row.parse::<Lsn>(0)?.signed()).with("flushed_us", flushed_us);
    Ok(position.with(SERVER, server_identity(catalog).await?))
}

/// Identifies a PostgreSQL server by its start time, to the microsecond. The system identifier and
/// timeline would not do, because a standby shares them with its primary.
pub async fn server_identity(catalog: &mut Catalog) -> Result<String> {
    let row = catalog
        .connection
        .query_one("SELECT extract(epoch FROM pg_postmaster_start_time())")
        .await?;
    Ok(row.text(0).to_owned())
}

/// Whether the stream has reached `position`, which comes from [`end_position`].
pub async fn is_reached(position: &Fields, streamed: Lsn, catalog: &mut Catalog) -> Result<bool> {
    Ok(Some(streamed.signed()) >= position.integer("lsn")
        || (Some(now_us()) > position.integer("flushed_us")
            && streamed >= catalog.end_of_log().await?))
}
