//! Writes the JDBC sink's changes in database transactions, and bisects a failed batch to find the
//! rejected rows.

use std::collections::HashSet;

use headwater_connect_data::Result;
use headwater_connector_api::BadRecords;
use headwater_database::{self as database, Cell, Connection, Dialect, ErrorKind, TableName};

use super::mapping::{Change, Layout, Operation};
use super::plan::plan;
use super::settings::InsertMode;
use super::statement;

/// The most rows of one statement.
const MAX_ROWS: usize = 512;

/// The most bytes of a statement with several rows; below MySQL's smallest default for
/// `max_allowed_packet`.
const MAX_BYTES: usize = 2 << 20;

/// Writes all changes in one transaction. If a row is rejected, it writes each half in the same
/// way, down to single rows.
///
/// The batch is bisected in its original record order. So if a record is rejected, an earlier
/// record with the same key is still written, as are two records whose keys only the database
/// considers equal. Returns the number of groups of changes written.
///
/// On an error, the parts of the batch that were already committed are reported as written, so that
/// a restarted task does not insert their rows again.
pub(super) async fn write(
    connection: &mut Connection,
    changes: &[Change],
    independent: &HashSet<&TableName>,
    mode: InsertMode,
    bad: &mut BadRecords,
) -> Result<usize> {
    let mut groups = 0;
    let mut pending = vec![changes];
    // Retry after the first failure even for a single row, because the cause may be a statement
    // that was prepared before a column's type changed.
    let mut has_failed = false;

    while let Some(part) = pending.pop() {
        match transaction(connection, part, independent, mode).await {
            Ok(written) => {
                groups += written;
                continue;
            }
            Err(error) if error.kind() != ErrorKind::BadRow => {
                bad.acknowledge(part[0].index);
                return Err(error.into());
            }
            Err(error) => match part {
                [_] if !has_failed => pending.push(part),
                [change] => {
                    let verdict = bad.report(change.index, error.to_string());
                    verdict.inspect_err(|_| bad.acknowledge(change.index))?;
                }
                _ => {
                    let (first, second) = part.split_at(part.len() / 2);
                    pending.extend([second, first]);
                }
            },
        }

        has_failed = true;
        connection.rollback().await?;
    }

    Ok(groups)
}

async fn transaction(
    connection: &mut Connection,
    changes: &[Change],
    independent: &HashSet<&TableName>,
    mode: InsertMode,
) -> database::Result<usize> {
    connection.begin().await?;
    let groups = plan(changes, independent);
    for group in &groups {
        let written = write_group(connection, group, mode).await;
        written.map_err(|error| {
            error.context(format_args!("Cannot write to the table {}", group[0].layout.table))
        })?;
    }
    connection.commit().await.map(|()| groups.len())
}

async fn write_group(
    connection: &mut Connection,
    mut group: &[&Change],
    mode: InsertMode,
) -> database::Result<()> {
    let layout = &*group[0].layout;
    let dialect = connection.dialect();
    let text: fn(&Layout, usize, Dialect) -> String = match (group[0].operation, mode) {
        (Operation::Truncate, _) => {
            return connection.run(&statement::truncate(layout, dialect)).await;
        }
        (Operation::Delete, _) => statement::delete,
        (Operation::Write, InsertMode::Insert) => statement::insert,
        (Operation::Write, InsertMode::Upsert) if !layout.avoids_upsert => statement::upsert,
        (Operation::Write, _) => return update_each(connection, group, mode).await,
    };
    while !group.is_empty() {
        let (rows, rest) = group.split_at(statement_rows(group));
        let parameters: Vec<&Cell> = rows.iter().flat_map(|change| &change.cells).collect();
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
    let sql = statement::update(layout, dialect);
    for change in group {
        let (key, updated) = layout.key_and_updated(&change.cells);
        let parameters: Vec<&Cell> = updated.iter().chain(key).collect();
        if connection.execute(&sql, &parameters).await? == 0 && mode == InsertMode::Upsert {
            let parameters: Vec<&Cell> = change.cells.iter().collect();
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
