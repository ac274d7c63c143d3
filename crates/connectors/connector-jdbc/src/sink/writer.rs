//! Writes the JDBC sink's changes in database transactions, and bisects a failed batch to find the
//! rejected rows.

use std::collections::HashSet;
use std::slice;
use std::time::{Duration, Instant};

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::{Context, PutContext};
use headwater_database::{self as database, Cell, Connection, Dialect, TableName, is_conflict};

use super::deferral::{Deferral, row_id};
use super::gaps::{CHANGED_KEY_REMEDY, partial_row};
use super::mapping::{Change, Layout, Operation};
use super::plan::plan;
use super::settings::InsertMode;
use super::{statement, transaction};

/// The most rows of one statement.
const MAX_ROWS: usize = 512;
const MERGED_KEY_REMEDY: &str = "If this is about the primary key, the table has a key that differs \
    only in case, accents or trailing spaces. Give its columns the collation utf8mb4_0900_bin or \
    utf8mb4_nopad_bin, or let such rows overwrite each other with \
    headwater.accept.changed.values=true.";

/// The most bytes of a statement with several rows; below MySQL's smallest default for
/// `max_allowed_packet`.
const MAX_BYTES: usize = 2 << 20;

/// Writes the changes of one `put`.
pub(super) struct Writer<'a> {
    pub(super) connection: &'a mut Connection,
    deferral: &'a mut Deferral,
    mode: InsertMode,
    context: &'a Context,
    independent: HashSet<&'a TableName>,
    /// The indexes of the partial writes whose rows a later change of the batch replaces.
    replaced: HashSet<usize>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(
        connection: &'a mut Connection,
        deferral: &'a mut Deferral,
        mode: InsertMode,
        context: &'a Context,
    ) -> Self {
        let (independent, replaced) = Default::default();
        Self { connection, deferral, mode, context, independent, replaced }
    }

    /// Writes all changes in one transaction. If a row is rejected, it writes each half in the same
    /// way, down to single rows. Only changes to the `independent` tables may be reordered.
    ///
    /// The batch is bisected in its original record order. So if a record is rejected, an earlier
    /// record with the same key is still written, as are two records whose keys only the database
    /// considers equal. Returns the number of groups of changes written.
    ///
    /// On an error, the parts of the batch that were already committed are reported as written, so
    /// that a restarted task does not insert their rows again.
    pub(super) async fn write(
        mut self,
        changes: &[Change],
        independent: HashSet<&'a TableName>,
        put: &mut PutContext,
    ) -> Result<usize> {
        self.independent = independent;
        self.replaced = replaced_partial_writes(changes);

        let mut groups = 0;
        let mut pending = vec![changes];
        // Retry after the first failure even for a single row, because the cause may be a statement
        // that was prepared before a column's type changed.
        let mut has_failed = false;

        while let Some(part) = pending.pop() {
            // An acknowledgement would also cover the deferred records.
            let acknowledged = if self.deferral.is_empty() { part[0].index } else { 0 };
            let overlaps = part.iter().any(|change| self.deferral.overlaps(change));

            let outcome = match part {
                [change] if has_failed || overlaps => self.write_one(change, put).await.map(Some),
                _ if overlaps => Ok(None),
                _ => match self.transaction(part, put).await {
                    Err(error) if error.kind() == ErrorKind::Data => Ok(None),
                    other => other.map(Some),
                },
            };

            match outcome.inspect_err(|_| put.acknowledge(acknowledged))? {
                Some(written) => groups += written,
                None => {
                    let (first, second) = part.split_at(part.len() / 2);
                    pending.extend([second, first].into_iter().filter(|half| !half.is_empty()));
                    has_failed = true;
                }
            }
        }

        Ok(groups)
    }

    /// Writes, defers or rejects one change.
    async fn write_one(&mut self, change: &Change, put: &mut PutContext) -> Result<usize> {
        let candidate = self.deferral.replace(change);
        let error = match self.transaction(slice::from_ref(&candidate.change), put).await {
            Err(error) if error.kind() == ErrorKind::Data => error,
            outcome => return outcome,
        };

        // A tolerant task hands the record to the dead-letter queue at once. Without an exact key,
        // a later change of the same row could not be recognized.
        let may_wait = self.mode == InsertMode::Upsert
            && change.is_change_event
            && change.has_exact_key
            && !put.is_tolerant();
        match may_wait && is_conflict(&error) {
            true => self.deferral.insert(candidate, &error)?,
            false => put.report(change.index, error.to_string())?,
        }
        Ok(0)
    }

    /// Tries the deferred changes again for about `budget`, continuing where the last call ended.
    /// The size of a transaction doubles after a success and halves after a conflict.
    pub(super) async fn retry(mut self, budget: Duration, put: &PutContext) -> Result<()> {
        let started = Instant::now();
        let mut count = 1;

        while started.elapsed() < budget {
            let changes = self.deferral.next(count);
            if changes.is_empty() {
                break;
            }

            match (self.transaction(&changes, put).await, &changes[..]) {
                (Ok(_), _) => {
                    self.deferral.finish(&changes);
                    count = MAX_ROWS.min(count * 2);
                }
                (Err(error), _) if !is_conflict(&error) => return Err(error),
                (Err(_), [change]) => self.deferral.skip(change),
                (Err(_), _) => count = changes.len() / 2,
            }
        }
        Ok(())
    }

    /// Commits the changes, or rolls them back. Returns the number of their groups.
    async fn transaction(&mut self, changes: &[Change], put: &PutContext) -> Result<usize> {
        let outcome = self.commit(changes, put).await;
        // After any other error the task drops its connection, which ends the transaction.
        if outcome.as_ref().is_err_and(|error| error.kind() == ErrorKind::Data) {
            transaction::roll_back(self.connection).await?;
        }
        outcome
    }

    async fn commit(&mut self, changes: &[Change], put: &PutContext) -> Result<usize> {
        self.begin(changes).await?;
        let (groups, incomplete) = self.execute(changes).await?;
        transaction::confirm_and_commit(self.connection, put).await?;

        incomplete.into_iter().for_each(|change| self.context.report_gap(partial_row(change)));
        Ok(groups)
    }

    pub(super) async fn begin(&mut self, changes: &[Change]) -> Result<()> {
        Ok(transaction::begin(self.connection, changes, self.context).await?)
    }

    /// Writes changes in the open transaction.
    pub(super) async fn append(
        &mut self,
        changes: &[Change],
        independent: HashSet<&'a TableName>,
    ) -> Result<()> {
        (self.independent, self.replaced) = (independent, replaced_partial_writes(changes));
        let (_, incomplete) = self.execute(changes).await?;
        incomplete.into_iter().for_each(|change| self.context.report_gap(partial_row(change)));
        Ok(())
    }

    /// Runs the statements of the changes. Returns the number of their groups, and the changes that
    /// have created an incomplete row.
    async fn execute<'c>(&mut self, changes: &'c [Change]) -> Result<(usize, Vec<&'c Change>)> {
        let groups = plan(changes, &self.independent);
        let mut incomplete = Vec::new();
        for group in &groups {
            let failure = |error: database::Error| {
                let Layout { table, has_other_key, guarded_keys, .. } = &*group[0].layout;
                let error = ConnectError::from(
                    error.context(format_args!("Cannot write to the table {table}")),
                );
                let remedy = match (has_other_key, guarded_keys) {
                    _ if error.is_retriable() => return error,
                    (true, _) => CHANGED_KEY_REMEDY,
                    (false, 0) => return error,
                    (false, _) => MERGED_KEY_REMEDY,
                };
                ConnectError::new(error.kind(), format!("{error}. {remedy}")).with_source(error)
            };
            if self.inserts_partial_row(group).await.map_err(failure)? {
                incomplete.push(group[0]);
            }
            write_group(self.connection, group, self.mode).await.map_err(failure)?;
        }
        Ok((groups.len(), incomplete))
    }

    /// Whether a record that has a marker in place of a value will create its row, which then has no
    /// earlier value to keep.
    async fn inserts_partial_row(&mut self, group: &[&Change]) -> database::Result<bool> {
        let layout = &*group[0].layout;
        if !layout.is_partial || self.mode != InsertMode::Upsert {
            return Ok(false);
        }

        let lasting = group.iter().filter(|change| !self.replaced.contains(&change.index));
        for keys in Vec::from_iter(lasting.map(|change| change.key())).chunks(MAX_ROWS) {
            let sql = statement::count(layout, keys, self.connection.dialect());
            if self.connection.query_cell(&sql).await?.to_integer() < Some(keys.len() as i64) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Finds the partial writes that a later delete or complete write replaces. After a restart, such a
/// write can be repeated for a row that has been deleted since.
fn replaced_partial_writes(changes: &[Change]) -> HashSet<usize> {
    let first = changes.iter().position(|change| change.layout.is_partial);
    let mut rows = HashSet::new();
    let mut replaced = HashSet::new();

    for change in changes[first.unwrap_or(changes.len())..].iter().rev() {
        if !change.layout.is_partial {
            rows.insert(row_id(change));
        } else if rows.contains(&row_id(change)) {
            replaced.insert(change.index);
        }
    }
    replaced
}

async fn write_group(
    connection: &mut Connection,
    mut group: &[&Change],
    mode: InsertMode,
) -> database::Result<()> {
    let layout = &*group[0].layout;
    let dialect = connection.dialect();
    let (text, skipped): (fn(&Layout, usize, Dialect) -> String, _) =
        match (group[0].operation, mode) {
            (Operation::Truncate, _) => {
                return connection.run(&statement::truncate(layout, dialect)).await;
            }
            (Operation::Delete, _) => (statement::delete, 0),
            (Operation::Write, InsertMode::Insert) => (statement::insert, layout.generated_count),
            (Operation::Write, InsertMode::Upsert) if !layout.avoids_upsert => {
                (statement::upsert, layout.generated_count)
            }
            (Operation::Write, _) => return update_each(connection, group, mode).await,
        };
    while !group.is_empty() {
        let (rows, rest) = group.split_at(statement_rows(group));
        let parameters: Vec<&Cell> = rows.iter().flat_map(|it| &it.cells[skipped..]).collect();
        connection.execute(&text(layout, rows.len(), dialect), &parameters).await?;
        group = rest;
    }
    Ok(())
}

async fn update_each(
    connection: &mut Connection,
    group: &[&Change],
    mode: InsertMode,
) -> database::Result<()> {
    let layout = &*group[0].layout;
    let dialect = connection.dialect();
    let sql = statement::guarded_update(layout, dialect);
    for change in group {
        let (key, updated) = layout.key_and_updated(&change.cells);
        let parameters: Vec<&Cell> = updated.iter().chain(key).chain(layout.guarded(key)).collect();
        if connection.execute(&sql, &parameters).await? == 0 && mode == InsertMode::Upsert {
            let parameters: Vec<&Cell> = layout.inserted(&change.cells).iter().collect();
            connection.execute(&statement::insert(layout, 1, dialect), &parameters).await?;
        }
    }
    Ok(())
}

/// The number of rows for the next statement. It is a power of two, so that few distinct statements
/// have to be prepared.
pub(super) fn statement_rows(group: &[&Change]) -> usize {
    let mut bytes = 0;
    let fitting = group
        .iter()
        .take(MAX_ROWS.min(Dialect::MAX_PARAMETERS / group[0].cells.len()))
        .take_while(|change| {
            bytes += change.cells.iter().map(Cell::size).sum::<usize>();
            bytes <= MAX_BYTES
        });
    1 << fitting.count().max(1).ilog2()
}
