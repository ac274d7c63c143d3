//! Reads the binary log as a replica does.

mod event;
mod metadata;
mod rows;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::silence::SilenceWatch;
use mysql_async::binlog::events::Event;
use mysql_async::{BinlogStream, BinlogStreamRequest};

pub use event::{Message, Query, extent, time_us};
pub use rows::{Layout, Rows, TableMap};

use crate::gtid::GtidSet;
use crate::offset::Position;
use crate::schema::TableId;
use crate::server::{Connection, Server, driver_error};
use crate::settings::Settings;

/// MySQL's error code when the server cannot read the requested binlog
/// (`ER_SOURCE_FATAL_ERROR_READING_BINLOG`).
const CANNOT_READ_BINLOG: u16 = 1236;
/// MariaDB's error `ER_SLAVE_SAME_ID`: another replication client has connected with the same
/// server id.
const SAME_SERVER_ID: u16 = 4052;

pub enum Error {
    /// The server cannot stream the binlog from the requested position. Holds the server's error
    /// message.
    Unavailable(String),
    Other(ConnectError),
}

impl From<mysql_async::Error> for Error {
    fn from(error: mysql_async::Error) -> Self {
        match error {
            // MySQL reports a duplicate server id with its general code for binary log errors, so
            // only the message identifies it.
            mysql_async::Error::Server(it)
                if it.code == SAME_SERVER_ID
                    || it.message.contains("same server_uuid/server_id") =>
            {
                Self::Other(ConnectError::fatal(
                    "Another connector or replica has connected with the same database.server.id.",
                ))
            }
            mysql_async::Error::Server(it) if it.code == CANNOT_READ_BINLOG => {
                Self::Unavailable(it.message)
            }
            other => Self::Other(driver_error(other)),
        }
    }
}

/// Converts a binlog error to a connector error. An unavailable binlog is retriable, because the
/// restarted task checks whether the server has really lost the stored binlog position.
impl From<Error> for ConnectError {
    fn from(error: Error) -> Self {
        match error {
            Error::Unavailable(reason) => {
                Self::retriable(format!("The server cannot read its binary log: {reason}"))
            }
            Error::Other(error) => error,
        }
    }
}

pub struct Binlog {
    events: BinlogStream,
    watch: SilenceWatch,
}

impl Binlog {
    /// Opens a binlog stream at `position`. With server id 0, the stream ends at the current end of
    /// the binlog and disconnects no other replica.
    pub async fn open(
        settings: &Settings,
        server: &Server,
        position: &Position,
        server_id: u32,
    ) -> Result<Self> {
        let mut connection = Connection::open(settings).await?;
        // Request a heartbeat every second, so that both sides detect a dead connection.
        // `@mariadb_slave_capability` makes MariaDB send its GTIDs.
        connection
            .run(
                "SET @master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000, \
                 @mariadb_slave_capability = 4",
            )
            .await?;
        let mut request = BinlogStreamRequest::new(server_id);
        if server_id == 0 {
            request = request.with_non_blocking();
        }
        request = match server.usable_gtids(settings, position) {
            Some(GtidSet::MySql(set)) => request.with_gtid().with_gtid_set(set.sids()?),
            Some(state @ GtidSet::MariaDb(_)) => {
                connection.run(&format!("SET @slave_connect_state = '{state}'")).await?;
                request
            }
            None => request.with_filename(position.file.as_bytes()).with_pos(position.offset),
        };
        let headwater_database::mysql::Session { driver, mut watch } = connection.0;
        let events =
            watch.answer(driver.get_binlog_stream(request)).await?.map_err(driver_error)?;
        Ok(Self { events, watch })
    }

    /// Reads the next binlog event. It is cancel-safe: dropping the future loses no event.
    pub async fn next(&mut self) -> Result<Option<Event>, Error> {
        Ok(self.watch.answer(self.events.next()).await.map_err(Error::Other)?.transpose()?)
    }
}

pub fn malformed(event: &Event) -> ConnectError {
    let event_type = event.header().event_type_raw();
    let end = event.header().log_pos();
    ConnectError::fatal(format!(
        "The event of type {event_type} that ends at position {end} of the binary log is malformed."
    ))
}

/// Scans the binlog from `position` for DDL, and returns the tables and databases that it changed.
/// For all others, the current definition is also valid at `position`.
pub async fn changed_since(
    settings: &Settings,
    server: &Server,
    position: &Position,
) -> Result<ChangedTables> {
    let mut binlog = Binlog::open(settings, server, position, 0).await?;
    let mut changed = BTreeSet::new();
    while let Some(event) = binlog.next().await? {
        if let Some(Message::Query(query)) = Message::parse(&event) {
            changed.extend(query.statement(server).1.targets());
        }
    }
    Ok(ChangedTables(changed))
}

#[derive(Default)]
pub struct ChangedTables(BTreeSet<TableId>);

impl ChangedTables {
    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub fn contains(&self, id: &TableId) -> bool {
        self.0.contains(id)
    }
}

/// Checks that MySQL can still stream its binlog from `position`. Returns the reason if it cannot.
pub async fn missing(
    settings: &Settings,
    server: &Server,
    position: &Position,
) -> Result<Option<String>> {
    let mut binlog = Binlog::open(settings, server, position, 0).await?;
    // Read three events to verify the position. The first two prove nothing: MySQL sends the rotate
    // event before it opens the binlog file, and the format description before it seeks to the
    // position.
    for _ in 0..3 {
        match binlog.next().await {
            Ok(Some(_)) => {}
            Ok(None) => break,
            Err(Error::Unavailable(reason)) => return Ok(Some(reason)),
            Err(Error::Other(error)) => return Err(error),
        }
    }
    Ok(None)
}
