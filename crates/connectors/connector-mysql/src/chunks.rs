//! Reads a table in ranges of its key, each in a transaction of its own.

use headwater_change_events::verification::needs_long_lock;
use headwater_change_events::{CHUNK_TIMEOUT, ChunkBackoff};
use headwater_connect_data::{ConnectError, Result};
use mysql_async::Row;

use crate::key_range::KeyRange;
use crate::offset::Position;
use crate::schema::quoted;
use crate::server::{Connection, Server, driver_error};
use crate::session::Session;
use crate::snapshot::cell;
use crate::table::Table;
use crate::types::Cell;

/// The error codes of a lock timeout, a deadlock, NOWAIT, and the statement timeouts of MySQL and
/// MariaDB.
const BUSY: [u16; 5] = [1205, 1213, 3572, 3024, 1969];

/// Whether queries see the transactions that were read from the binlog. A transaction is written to
/// the binlog before it is visible.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Visibility {
    Visible,
    Pending,
    /// MySQL without GTIDs cannot tell, so a query must lock the rows that it reads.
    Unknown,
}

pub async fn visibility(
    connection: &mut Connection,
    streamed: &Position,
    session: &Session,
) -> Result<Visibility> {
    let is_visible = if session.server.is_mariadb {
        // Outside a transaction, `committed_offset` returns the binlog position of the last commit
        // that queries can see.
        let (file, offset) = connection.committed_offset().await?;
        streamed.is_reached_at(&file, offset)
    } else if let Some(gtids) = session.server.usable_gtids(&session.settings, streamed) {
        let sql = format!("SELECT GTID_SUBSET('{gtids}', @@global.gtid_executed)");
        connection.row::<1>(&sql).await? == ["1"]
    } else {
        return Ok(Visibility::Unknown);
    };
    Ok(if is_visible { Visibility::Visible } else { Visibility::Pending })
}

/// Prepares a connection for [`ChunkQuery::read`].
pub async fn prepare(connection: &mut Connection) -> Result<()> {
    // Disable result conversion, so that text arrives in its column's character set, as it does in
    // the binlog.
    connection.run("SET character_set_results = binary, autocommit = 1").await?;
    connection.run("SET SESSION TRANSACTION READ ONLY").await
}

/// Prepares a connection for [`ChunkQuery::try_read`].
pub async fn prepare_for_repair(connection: &mut Connection, server: &Server) -> Result<()> {
    prepare(connection).await?;

    let time_limit = match server.is_mariadb {
        true => format!("max_statement_time = {}", CHUNK_TIMEOUT.as_secs()),
        false => format!("max_execution_time = {}", CHUNK_TIMEOUT.as_millis()),
    };
    connection.run(&format!("SET lock_wait_timeout = 1, {time_limit}")).await?;

    // At this level a locking read takes no gap locks, which would block inserts.
    connection.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED").await
}

/// The query for the next chunk of a table.
pub struct ChunkQuery<'a> {
    pub table: &'a Table,
    /// Without a range, there is only a first chunk.
    pub range: Option<&'a KeyRange>,
    /// The [last key](Self::last_key) of the previous chunk.
    pub after: Option<&'a [String]>,
    pub condition: Option<&'a str>,
    pub size: usize,
    pub locks_rows: bool,
}

impl ChunkQuery<'_> {
    /// Reads the chunk, however long that takes. It uses a prepared statement, because the text
    /// protocol rounds FLOAT and would allow a second SQL statement in the condition.
    pub async fn read(&self, connection: &mut Connection) -> Result<Vec<Row>> {
        connection.try_prepared(self.sql("LOCK IN SHARE MODE")).await?.map_err(driver_error)
    }

    /// Reads the chunk for a repair. Returns `None` if it meets a lock or is too slow. It never waits
    /// for a row while it has locked others, which could abort a writer as the victim of a deadlock.
    pub async fn try_read(
        &self,
        connection: &mut Connection,
        backoff: &mut ChunkBackoff,
        session: &Session,
    ) -> Result<Option<Vec<Row>>> {
        let id = &self.table.id;
        if self.locks_rows && !session.server.has_nowait() {
            let reason = "the server has neither GTIDs nor NOWAIT";
            return Err(needs_long_lock(id, reason, &session.context));
        }

        let error = match connection.try_prepared(self.sql("FOR SHARE NOWAIT")).await? {
            Ok(rows) => {
                backoff.note_success();
                return Ok(Some(rows));
            }
            Err(error) => error,
        };

        let is_busy = matches!(&error, mysql_async::Error::Server(it) if BUSY.contains(&it.code));
        let error = driver_error(error).context(format_args!("Cannot read {id}"));
        if is_busy { backoff.note_failure(error).map(|()| None) } else { Err(error) }
    }

    /// The key of the chunk's last row; `None` if this is the table's last chunk.
    pub fn last_key(&self, rows: &[Row]) -> Result<Option<Vec<String>>> {
        let Some(last) = rows.get(self.size - 1) else { return Ok(None) };
        let key: Option<_> = (self.table.definition.columns.len()..last.len())
            .map(|index| last.get_opt::<String, _>(index)?.ok())
            .collect();
        key.map(Some).ok_or_else(|| ConnectError::data("A row has NULL in its key."))
    }

    fn sql(&self, locking: &str) -> String {
        let Self { table, range, size, .. } = *self;
        let definition = &table.definition;

        // Select only the needed columns, because the user may lack the privilege to read the
        // others.
        let columns = definition.columns.iter().enumerate().map(|(index, column)| {
            if table.uses(index) || definition.key.contains(&column.name) {
                quoted(&column.name)
            } else {
                "NULL".to_owned()
            }
        });
        let columns = columns.chain(range.into_iter().flat_map(KeyRange::key_texts));

        format!(
            "SELECT {} FROM {} WHERE ({}) AND ({}\n) ORDER BY {} LIMIT {size} {}",
            Vec::from_iter(columns).join(", "),
            table.id.quoted(),
            self.after.and_then(|key| range?.after(key)).as_deref().unwrap_or("true"),
            self.condition.filter(|condition| !condition.is_empty()).unwrap_or("true"),
            range.map(KeyRange::order).as_deref().unwrap_or("NULL"),
            if self.locks_rows { locking } else { "" },
        )
    }
}

pub fn cells(row: &Row) -> Vec<Cell<'_>> {
    let columns = row.columns_ref().iter().enumerate();
    columns.map(|(index, column)| cell(&row[index], column.column_type())).collect()
}
