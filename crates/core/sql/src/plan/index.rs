//! The keys of an index, and the part of them that a query reads.
//!
//! A key is the [`sortable`](crate::sortable) encoding of the values by which PostgreSQL's rules
//! compare the index's columns. Servers send each other ranges of keys, so it must not change.

use std::fmt;

use headwater_topology::Part;

use super::Pipeline;
use crate::ast::Direction;
use crate::collection::Collection;
use crate::expr::Expr;

/// A longer key is cut to this size, so rows with equal keys of this size can differ.
pub(crate) const MAX_KEY_BYTES: usize = 2_048;

/// One column of an index.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct KeyColumn {
    /// The position of the column in the view's rows.
    pub position: usize,
    /// The compared value, computed from a row as a SELECT reads it.
    pub value: Expr,
    pub direction: Direction,
}

/// The keys from the first, and before the second.
pub type KeyRange = (Vec<u8>, Vec<u8>);

/// The ranges of an index that have all rows which a query can need. The query still applies its
/// whole WHERE clause, and sorts the rows itself.
#[derive(Clone, Debug)]
pub struct IndexScan {
    pub name: String,
    pub id: u64,
    pub ranges: Vec<KeyRange>,
    /// Whether each range is read from its end.
    pub is_reversed: bool,
    pub(crate) columns: Vec<KeyColumn>,
    pub(crate) limit: Option<RangeLimit>,
}

/// The number of rows that a query needs of each range in each partition.
#[derive(Clone, Debug)]
pub(crate) struct RangeLimit {
    pub rows: u64,
    /// Whether ORDER BY continues after the columns of the index.
    pub needs_ties: bool,
    pub input: Pipeline,
    /// Only the rows that satisfy it count.
    pub condition: Option<Expr>,
}

impl fmt::Display for IndexScan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = |count: u64| if count == 1 { "" } else { "s" };
        let count = self.ranges.len() as u64;
        write!(f, "{count} range{} of the index {}", plural(count), self.name)?;

        match &self.limit {
            Some(RangeLimit { rows, .. }) => {
                write!(f, ", up to {rows} matching row{}", plural(*rows))
            }
            None => Ok(()),
        }
    }
}

/// The position of a column in the rows of a view. The hidden key column has none.
pub(crate) fn column_position(view: &Collection, name: &str) -> Option<usize> {
    view.fields(Part::Value).iter().position(|field| field.name == name)
}

/// The first key after all that begin with `prefix`, which begins with a value.
pub(crate) fn successor(prefix: &[u8]) -> Vec<u8> {
    let last = prefix.iter().rposition(|byte| *byte < u8::MAX).expect("a value has a low tag");
    [&prefix[..last], &[prefix[last] + 1]].concat()
}

/// Widens a range to the cut keys of its rows.
pub(crate) fn cut_range((mut from, to): KeyRange) -> KeyRange {
    from.truncate(MAX_KEY_BYTES);
    let to = if to.len() > MAX_KEY_BYTES { successor(&to[..MAX_KEY_BYTES]) } else { to };
    (from, to)
}
