//! What the operators of the PostgreSQL dialect compute, wherever their rows are kept: in the state
//! stores of a view, or in the memory of a history query.

pub(super) mod aggregate;
pub(super) mod window;

use crate::ast::Direction;
use crate::plan::view::{Join, Matching};
use crate::sortable;
use crate::value::{Row, Value};

/// Bytes that sort as the values do. Those without a direction ascend.
pub(super) fn sort_key(prefix: &[u8], values: &[Value], order: &[Direction]) -> Vec<u8> {
    const NUMBER_BYTES: usize = 9;

    let mut key = Vec::with_capacity(prefix.len() + NUMBER_BYTES * values.len());
    key.extend_from_slice(prefix);
    for (index, value) in values.iter().enumerate() {
        sortable::write(value, order.get(index).copied().unwrap_or(sortable::ASCENDING), &mut key);
    }
    key
}

/// Joins a row of the left side (0) or the right side (1) with one of the other.
pub(super) fn pair(side: usize, own: &[Value], other: &[Value]) -> Row {
    if side == 0 { [own, other] } else { [other, own] }.concat()
}

/// The row that a join's result has for a row of one side, besides its pairs.
pub(super) fn unpaired(join: &Join, side: usize, row: &[Value], has_match: bool) -> Option<Row> {
    match join.kind {
        kind if !kind.preserves(side) => None,
        Matching::Mark => Some(pair(side, row, &[has_match.into()])),
        Matching::Pairs(_) if has_match => None,
        Matching::Pairs(_) => Some(pair(side, row, &vec![Value::Null; join.widths[1 - side]])),
    }
}

pub(super) fn unnested(row: &[Value]) -> impl Iterator<Item = Row> {
    row[0].as_slice().unwrap_or_default().chunks(1).map(|element| [element, &row[1..]].concat())
}
