//! The end of the log at the start of a verification, and whether the stream has reached it.

use headwater_connect_data::Result;
use headwater_connector_api::{Fields, now_us};

use crate::catalog::Catalog;
use crate::wire::Lsn;

/// Added to the time within which PostgreSQL flushes an asynchronous commit.
const FLUSH_MARGIN_US: i64 = 2_000_000;
/// The field of an end position that has [`server_identity`].
pub const SERVER: &str = "server";

/// The WAL position that the stream must reach. It is the insert LSN, because queries see an asynchronous commit before it is flushed.
/// Other WAL records may stay unflushed, but a commit is flushed within three times `wal_writer_delay`.
pub async fn end_position(catalog: &mut Catalog) -> Result<Fields> {
    let sql = "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END, setting::int8 * 3000
        FROM pg_settings WHERE name = 'wal_writer_delay'";
    let row = catalog.connection.query_one(sql).await?;
    let flushed_us = now_us() + row.parse::<i64>(1)? + FLUSH_MARGIN_US;
    let position = Fields::new().with("lsn", row.parse::<Lsn>(0)?.signed()).with("flushed_us", flushed_us);
    Ok(position.with(SERVER, server_identity(catalog).await?))
}

/// The microsecond of the server's start, because a standby has the system identifier and the timeline of its primary.
pub async fn server_identity(catalog: &mut Catalog) -> Result<String> {
    let row = catalog.connection.query_one("SELECT extract(epoch FROM pg_postmaster_start_time())").await?;
    Ok(row.text(0).to_owned())
}

/// Whether the stream has reached `position`, which comes from [`end_position`].
pub async fn is_reached(position: &Fields, streamed: Lsn, catalog: &mut Catalog) -> Result<bool> {
    Ok(Some(streamed.signed()) >= position.integer("lsn")
        || (Some(now_us()) > position.integer("flushed_us") && streamed >= catalog.end_of_log().await?))
}
