//! Open transactions whose rows a poll would skip.
//!
//! A transaction takes its ids and timestamps before it commits, so a later row can be visible first. The poller therefore fixes
//! the end of its range, and reads the range only after the transactions that were writing at that time have ended.

use std::collections::BTreeSet;

use headwater_database::{Cell, Connection, Dialect, Result};

use super::tables::Subject;

#[derive(Default)]
pub(super) struct Writers {
    /// PostgreSQL's virtual transaction ids; `None` before the first look.
    transactions: Option<BTreeSet<String>>,
}

impl Writers {
    /// Whether the rows that `condition` selects are final. The first call must follow the choice of the range.
    pub(super) async fn have_ended(
        &mut self,
        connection: &mut Connection,
        subject: &Subject,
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
            // InnoDB shows uncommitted rows to any user, without locks.
            Dialect::MySql => {
                let count =
                    format!("SELECT COUNT(*) FROM {} WHERE {condition}", subject.relation(Dialect::MySql));
                let committed = connection.query_cell(&count).await?.to_integer();
                connection.run("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED").await?;
                let all = connection.query_cell(&count).await?.to_integer();
                connection.run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED").await?;
                Ok(all <= committed)
            }
            // There is one writer at a time.
            Dialect::Sqlite => Ok(true),
        }
    }
}

/// An INSERT or UPDATE holds this lock from before it evaluates defaults until its transaction ends. The tables of a query or a
/// view are not known, so the writers of all tables count.
fn lock_holders(subject: &Subject) -> String {
    let relation = match subject {
        Subject::Table(_) => {
            let table = Dialect::Postgres.literal(&Cell::Text(subject.relation(Dialect::Postgres)));
            format!(
                "(relation = to_regclass({table}) OR relation IN (SELECT relid FROM pg_partition_tree(to_regclass({table}))) \
                 OR (SELECT relkind = 'v' FROM pg_catalog.pg_class WHERE oid = to_regclass({table})))"
            )
        }
        Subject::Query(_) => "true".to_owned(),
    };
    format!(
        "SELECT virtualtransaction FROM pg_catalog.pg_locks WHERE mode = 'RowExclusiveLock' AND {relation} \
         AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())"
    )
}
