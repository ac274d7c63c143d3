//! Detects open database transactions whose uncommitted rows a poll would otherwise miss.
//!
//! A transaction takes its ids and timestamps before it commits, so a later row can be visible
//! first. The poller therefore fixes the end of its range, and reads the range only after the
//! transactions that were writing at that time have ended.

use std::collections::BTreeSet;

use headwater_database::{Cell, Connection, Database, Dialect, Result};

use super::tables::Subject;

#[derive(Default)]
pub(super) struct Writers {
    /// The virtual transaction ids of the PostgreSQL writers that the poll waits for; `None` before
    /// the first check.
    transactions: Option<BTreeSet<String>>,
}

impl Writers {
    /// Whether all transactions that could still write rows in the range that `condition` selects
    /// have ended. The first call must come after that range was chosen. `keys` lists the SQL
    /// expressions by which the rows are ordered.
    pub(super) async fn have_ended(
        &mut self,
        connection: &mut Connection,
        database: &Database,
        subject: &Subject,
        keys: &str,
        condition: &str,
    ) -> Result<bool> {
        match connection.dialect() {
            Dialect::Postgres => {
                let rows = connection.query(&lock_holders(subject)).await?;
                let current: BTreeSet<String> =
                    rows.into_iter().flatten().filter_map(Cell::into_text).collect();
                let remaining = self.transactions.get_or_insert_with(|| current.clone());
                remaining.retain(|transaction| current.contains(transaction));
                Ok(remaining.is_empty())
            }
            Dialect::MySql => {
                let rows = format!("FROM {} WHERE {condition}", subject.relation(Dialect::MySql));
                are_committed(connection, database, keys, &rows).await
            }
            // With SQLite there is nothing to wait for: it allows one writer at a time, so rows
            // cannot commit out of order.
            Dialect::Sqlite => Ok(true),
        }
    }
}

/// Whether the range of rows has no uncommitted inserts: every key that a READ UNCOMMITTED query
/// finds must have been committed before that query. InnoDB lets any user run such a query, without
/// locks.
async fn are_committed(
    connection: &mut Connection,
    database: &Database,
    keys: &str,
    rows: &str,
) -> Result<bool> {
    const UNCOMMITTED: &str = "SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED";

    let checksum = format!("SELECT COUNT(*), SUM(CRC32(CONCAT_WS(',', {keys}))) {rows}");
    let committed = connection.query(&checksum).await?;
    connection.run(UNCOMMITTED).await?;
    let all = connection.query(&checksum).await?;
    connection.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED").await?;
    if all == committed {
        return Ok(true);
    }

    // Compare the keys seen under READ COMMITTED and READ UNCOMMITTED one by one, so that the poll
    // does not wait for transactions that only remove rows from the polled range.
    let mut second = Connection::open(database).await?;
    second.run(UNCOMMITTED).await?;

    let sql = format!("SELECT {keys} {rows} ORDER BY {keys}");
    let mut committed = connection.cursor(&sql).await?;
    // Fetch a row from the query for committed rows first, so that its snapshot is taken before the
    // READ UNCOMMITTED query starts.
    let mut candidate = committed.next().await?;
    let mut all = second.cursor(&sql).await?;

    while let Some(key) = all.next().await? {
        loop {
            match std::mem::replace(&mut candidate, committed.next().await?) {
                None => return Ok(false),
                Some(found) if found == key => break,
                Some(_) => {}
            }
        }
    }
    Ok(true)
}

/// Builds the PostgreSQL query that lists the transactions with a write lock on the polled table.
/// An INSERT or UPDATE holds that lock from before it evaluates defaults until its transaction
/// ends. If a custom query or a view is polled, its tables are unknown, so the writers of all
/// tables are listed.
fn lock_holders(subject: &Subject) -> String {
    let relation = match subject {
        Subject::Table(_) => {
            let table = Dialect::Postgres.literal(&Cell::Text(subject.relation(Dialect::Postgres)));
            format!(
                "(relation = to_regclass({table}) OR relation IN (SELECT relid FROM \
                 pg_partition_tree(to_regclass({table}))) OR (SELECT relkind = 'v' FROM \
                 pg_catalog.pg_class WHERE oid = to_regclass({table})))"
            )
        }
        Subject::Query(_) => "true".to_owned(),
    };
    format!(
        "SELECT virtualtransaction FROM pg_catalog.pg_locks WHERE mode = 'RowExclusiveLock' AND \
         {relation} AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = \
         current_database())"
    )
}
