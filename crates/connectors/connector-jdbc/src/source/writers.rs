//! Detects open database transactions whose uncommitted rows a poll would otherwise miss.
//!
//! A transaction takes its ids and timestamps before it commits, so a later row can be visible
//! first. The poller therefore fixes the end of its range, and reads the range only after the
//! transactions that were writing at that time have ended.

use std::collections::BTreeSet;

use headwater_database::{Cell, Connection, Database, Dialect, ErrorKind, Result};

use super::settings::Settings;
use super::tables::Subject;

/// The number after the last transaction id that a standby has seen in the log. `age` counts from
/// that number. A snapshot's `xmax` would be too low, because it follows only ended transactions.
const NEXT_TRANSACTION_ID: &str = "SELECT xmax + age((xmax % 4294967296)::text::xid) FROM \
                                   txid_snapshot_xmax(txid_current_snapshot()) AS s(xmax)";
const OLDEST_TRANSACTION_ID: &str = "SELECT txid_snapshot_xmin(txid_current_snapshot())";

/// The virtual transaction ids of the other clients of the database. Every user can see them.
const OPEN_TRANSACTIONS: &str = "SELECT virtualtransaction FROM pg_catalog.pg_locks JOIN \
    pg_catalog.pg_stat_activity USING (pid) WHERE locktype = 'virtualxid' AND datname = \
    current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()";

/// The transactions that a poll waits for.
pub(super) enum Writers {
    /// Those of the polled server. For PostgreSQL, their virtual ids from the first check on.
    Local(Option<BTreeSet<String>>),
    /// Those of a PostgreSQL standby's primary, which have no locks on the standby. A writer that
    /// has just taken its id is not in the log yet, so only the second check looks for them.
    Unreplayed {
        is_checked: bool,
    },
    /// Those of a PostgreSQL standby's primary that have a transaction id below this one.
    Before(i64),
    Ended,
}

impl Writers {
    pub(super) async fn new(connection: &mut Connection, settings: &Settings) -> Result<Self> {
        Ok(match settings.waits_for_writers {
            false => Self::Ended,
            true if is_standby(connection).await? => Self::Unreplayed { is_checked: false },
            true => Self::Local(None),
        })
    }

    /// Whether all transactions that could still write rows in the range that `condition` selects
    /// have ended. The first call must come after that range was chosen. `keys` lists the SQL
    /// expressions by which the rows are ordered.
    pub(super) async fn have_ended(
        &mut self,
        connection: &mut Connection,
        settings: &Settings,
        subject: &Subject,
        keys: &str,
        condition: &str,
    ) -> Result<bool> {
        if let Self::Unreplayed { is_checked: true } = self {
            let next = connection.query_cell(NEXT_TRANSACTION_ID).await?;
            *self = Self::Before(next.to_integer().unwrap_or(i64::MAX));
        }

        let have_ended = match (&mut *self, connection.dialect()) {
            // SQLite allows one writer at a time, so rows cannot commit out of order.
            (Self::Ended, _) | (_, Dialect::Sqlite) => true,
            (Self::Unreplayed { is_checked }, _) => std::mem::replace(is_checked, true),
            (Self::Before(next), _) => {
                connection.query_cell(OLDEST_TRANSACTION_ID).await?.to_integer() >= Some(*next)
            }
            (Self::Local(transactions), Dialect::Postgres) => {
                let mut sql = lock_holders(subject);
                if expects_start_times(settings) {
                    sql = format!("{sql} UNION {OPEN_TRANSACTIONS}");
                }

                let rows = connection.query(&sql).await?;
                let current: BTreeSet<String> =
                    rows.into_iter().flatten().filter_map(Cell::into_text).collect();
                let remaining = transactions.get_or_insert_with(|| current.clone());
                remaining.retain(|transaction| current.contains(transaction));
                remaining.is_empty()
            }
            (Self::Local(_), Dialect::MySql) => {
                let rows = format!("FROM {} WHERE {condition}", subject.relation(Dialect::MySql));
                are_committed(connection, &settings.database, keys, &rows).await?
            }
        };

        if have_ended {
            *self = Self::Ended;
        }
        Ok(have_ended)
    }
}

/// Whether a transaction that has not written yet may have taken a row's timestamp: PostgreSQL's
/// `now()` is the start of the transaction. A configured delay is the user's own bound for that.
fn expects_start_times(settings: &Settings) -> bool {
    settings.mode.has_timestamp() && settings.delay == 0
}

async fn is_standby(connection: &mut Connection) -> Result<bool> {
    Ok(connection.dialect() == Dialect::Postgres
        && connection.query_cell("SELECT pg_is_in_recovery()").await?.is_true())
}

/// A warning if the server is a replica on which some writers of the polled rows cannot be seen.
pub(super) async fn hidden_writers_warning(
    connection: &mut Connection,
    settings: &Settings,
    subject: &Subject,
) -> Result<Option<String>> {
    if settings.mode.has_timestamp() && settings.delay != 0 {
        return Ok(None);
    }

    let is_hidden = match connection.dialect() {
        Dialect::Postgres if is_standby(connection).await? => expects_start_times(settings),
        Dialect::Postgres => {
            let table = match subject {
                Subject::Table(_) => format!("srrelid = to_regclass({})", table_literal(subject)),
                Subject::Query(_) => "true".to_owned(),
            };
            let sql =
                format!("SELECT true FROM pg_catalog.pg_subscription_rel WHERE {table} LIMIT 1");
            connection.query_cell(&sql).await?.is_true()
        }
        Dialect::MySql => is_mysql_replica(connection).await?,
        Dialect::Sqlite => false,
    };

    Ok(is_hidden.then(|| {
        "The database is a replica, where a poll cannot see every open transaction of the primary, \
         so rows that commit late can be skipped. Poll the primary, or use a timestamp mode and set \
         timestamp.delay.interval.ms above the longest transaction plus the replica's lag."
            .to_owned()
    }))
}

async fn is_mysql_replica(connection: &mut Connection) -> Result<bool> {
    // The statement needs a privilege, and older servers have only its former name.
    for sql in ["SHOW REPLICA STATUS", "SHOW SLAVE STATUS"] {
        match connection.query(sql).await {
            Ok(sources) if !sources.is_empty() => return Ok(true),
            Err(error) if error.kind() == ErrorKind::Outage => return Err(error),
            _ => {}
        }
    }
    Ok(connection.query_cell("SELECT @@read_only + 0").await?.is_true())
}

fn table_literal(subject: &Subject) -> String {
    Dialect::Postgres.literal(&Cell::Text(subject.relation(Dialect::Postgres)))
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
            let table = table_literal(subject);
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
