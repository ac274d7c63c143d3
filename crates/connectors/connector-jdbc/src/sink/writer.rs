//! Runs plans in transactions, and finds the rows that the database rejects.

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

/// The most bytes of a statement with several rows; below MySQL's smallest default for `max_allowed_packet`.
const MAX_BYTES: usize = 2 << 20;

/// Writes all changes in one transaction. If a row is rejected, it writes each half in the same way, down to single rows.
///
/// The batch is bisected in its original record order. So a key's record before its rejected record is still written, as are two keys
/// that only the database considers equal. Returns the number of groups written.
///
/// An error acknowledges the halves that were committed before it, so that a restarted task does not insert their rows again.
pub(super) async fn write(
    connection: &mut Connection,
    changes: &[Change],
    independent: &HashSet<&TableName>,
    mode: InsertMode,
    bad: &mut BadRecords,
) -> Result<usize> {
    let mut groups = 0;
    let mut pending = vec![changes];
    // The first failure may come from a prepared statement that is older than a column's type, so that row is tried again.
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
    let (layout, dialect) = (&*group[0].layout, connection.dialect());
    let text: fn(&Layout, usize, Dialect) -> String = match (group[0].operation, mode) {
        (Operation::Truncate, _) => return connection.run(&statement::truncate(layout, dialect)).await,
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
    let (layout, dialect) = (&*group[0].layout, connection.dialect());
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

/// The rows of the next statement: a power of two, so that few statements have to be prepared.
pub(super) fn statement_rows(group: &[&Change]) -> usize {
    let mut bytes = 0;
    let fitting = group.iter().take(MAX_ROWS.min(Dialect::MAX_PARAMETERS / group[0].cells.len())).take_while(
        |change| {
            bytes += change.cells.iter().map(Cell::size).sum::<usize>();
            bytes <= MAX_BYTES
        },
    );
    1 << fitting.count().max(1).ilog2()
}
