//! Recovers the values of TOAST columns that an update did not change, which PostgreSQL omits from
//! the replication stream.

use headwater_change_events::gaps;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::now_us;

use crate::catalog::showing_wait;
use crate::session::Session;
use crate::table::{ColumnValues, Table};
use crate::wire::{Cell, literal};

/// Copies unchanged TOAST values from the old row, which has them under REPLICA IDENTITY FULL, and
/// always for key columns.
pub fn complete_from_old<'a>(new: &mut [Cell<'a>], old: Option<&[Cell<'a>]>) {
    for (new, old) in new.iter_mut().zip(old.unwrap_or_default()) {
        if let (Cell::Unchanged, Cell::Text(_)) = (*new, old) {
            *new = *old;
        }
    }
}

/// Queries the table for the unchanged TOAST values that PostgreSQL omits from an update. If the
/// row has changed again meanwhile, the events for those changes follow. Returns `None` if the row
/// must have no event, because its delete or the repair of a gap follows.
///
/// A user who has chosen the marker still gets the values after a key change, since consumers have
/// no earlier value under the new key, and those of types that have no marker.
pub async fn reread_unchanged(
    table: &Table,
    old: Option<&[Cell<'_>]>,
    new: &[Cell<'_>],
    xid: Option<i64>,
    session: &mut Session,
) -> Result<Option<ColumnValues>> {
    let reads_all = session.settings.reselects_unchanged();
    let is_key_change = changes_key(table, old, new);
    let wanted = table
        .unchanged_columns(new)
        .filter(|(_, has_placeholder)| reads_all || is_key_change || !has_placeholder);
    let wanted: Vec<usize> = wanted.map(|(index, _)| index).collect();
    if wanted.is_empty() || table.unique_columns.is_empty() {
        return Ok(Some(Vec::new()));
    }

    let key: Option<Vec<_>> =
        table.unique_columns.iter().map(|index| new[*index].text().map(literal)).collect();
    let Some(key) = key else { return Ok(Some(Vec::new())) };

    let is_visible = session.catalog.await_visible(xid.map(|xid| xid as u32).as_slice()).await?;
    let sql = format!(
        "SELECT {} FROM {} WHERE {} AND ({}) = ({}) LIMIT 1",
        table.quoted_columns(wanted.iter().copied()),
        table.rows_sql,
        table.identity_sql,
        table.quoted_columns(table.unique_columns.iter().copied()),
        key.join(", ")
    );
    let query = session.catalog.connection.query(&sql);
    let outcome = match showing_wait(query, &table.id, &session.context).await {
        Err(error) if error.is_retriable() => return Err(error),
        Ok(_) if reads_all && !is_visible => {
            Err(ConnectError::fatal("their transaction is not visible yet."))
        }
        outcome => outcome,
    };

    let rows = outcome.unwrap_or_else(|error| {
        let cause = format!("Cannot read unchanged TOAST values of {}: {error}", table.id);
        match reads_all {
            true => session.context.report_gap(
                gaps::missed_changes(&table.id, cause).at(format_args!("time {} µs", now_us())),
            ),
            false => session.context.warn(cause),
        }
        Vec::new()
    });
    let Some(row) = rows.first() else {
        // The marker is true of a row that is gone, and an archive needs the row's last update.
        let has_marker = session.settings.config.reselects_unchanged.is_none()
            && !is_key_change
            && table.unchanged_columns(new).all(|(_, has_placeholder)| has_placeholder);
        return Ok((has_marker || !reads_all).then(Vec::new));
    };

    let value = |(place, index)| (index, row.optional(place).map(str::to_owned));
    Ok(Some(wanted.into_iter().enumerate().map(value).collect()))
}

pub fn changes_key(table: &Table, old: Option<&[Cell<'_>]>, new: &[Cell<'_>]) -> bool {
    old.is_some_and(|old| table.key_columns().any(|index| old[index] != new[index]))
}
