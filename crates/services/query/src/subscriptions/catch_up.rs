//! Reads the changes between two states of a copy for one subscriber, a page at a time.

use headwater_sql::{Input, Row, RowKeys, RowQuery, RowReader};
use headwater_table_copy::{Error, RowChange, Snapshot};

use super::feed::Current;
use super::groups::{Change, byte_size, decode};
use crate::failure::Result;
use crate::transient::copy_failure;

const PAGE_BYTES: usize = 128 << 10;
/// A page also ends after this many changes, so that a selective filter gives up its thread.
const PAGE_CHANGES: usize = 4_096;

pub(super) type Changes = Box<dyn Iterator<Item = std::result::Result<RowChange, Error>> + Send>;

/// The old and the new row of the result, or neither if they are the same.
pub(super) fn result_of(query: &RowQuery, [old, new]: &Change) -> Result<Change> {
    let apply = |row: &Option<Row>| row.as_deref().map_or(Ok(None), |row| query.apply(row));
    let (old, new) = (apply(old)?, apply(new)?);

    // Equal values can differ for a client, as 1.0 and 1.00 do.
    let is_same = old == new && format!("{old:?}") == format!("{new:?}");
    Ok(if is_same { [None, None] } else { [old, new] })
}

/// The changes of the rows that `input` can select.
pub(super) fn changes(input: &Input, earlier: Snapshot, later: Snapshot) -> Changes {
    if let Some(keys) = RowKeys::listed(input) {
        let change =
            move |key: Vec<u8>| Ok(RowChange { old: earlier.get(&key)?, new: later.get(&key)? });
        return Box::new(keys.into_iter().map(change));
    }
    match later.diff_from(&earlier) {
        Ok(mut diff) => Box::new(std::iter::from_fn(move || diff.next_change().transpose())),
        Err(error) => Box::new(std::iter::once(Err(error))),
    }
}

/// The next rows of the result on one side of a [`Change`]; `None` at the end.
pub(super) fn next_page(
    changes: &mut Changes,
    (name, reader, query): (&str, &RowReader, &RowQuery),
    side: usize,
) -> Result<Option<Vec<Row>>> {
    let (mut page, mut bytes) = (None, 0);
    for change in changes.take(PAGE_CHANGES) {
        let change = change.map_err(|error| copy_failure(name, error))?;
        let rows = page.get_or_insert_with(Vec::new);
        if [&change.old, &change.new][side].is_some()
            && let Some(row) = result_of(query, &decode(reader, &change)?)?[side].take()
        {
            bytes += byte_size(&row);
            rows.push(row);
        }
        if bytes >= PAGE_BYTES {
            break;
        }
    }
    Ok(page)
}

/// The digest of the rows that the copy has at `end`, which is the offset of `earlier`.
pub(super) fn digest(
    current: &Current,
    earlier: &Snapshot,
    end: i64,
) -> std::result::Result<u64, Error> {
    if let Some(known) = current.digests.get(end) {
        return Ok(known);
    }

    let (mut digest, mut diff) = (current.point.digest, current.snapshot.diff_from(earlier)?);
    while let Some(change) = diff.next_change()? {
        digest = digest.wrapping_sub(change.digest());
    }
    current.digests.insert(end, digest);
    Ok(digest)
}
