//! The parts of a plan that keep rows sorted: ROW_NUMBER, and MIN and MAX of a table.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::Aggregate;
use crate::ast::Direction;
use crate::expr::{Expr, Op};
use crate::sortable;
use crate::value::Value;

/// ROW_NUMBER over rows that start with their partition columns, followed by their sort columns.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Rank {
    pub partition_count: usize,
    /// Whether there is no PARTITION BY, so that the only partition column is a constant.
    pub is_global: bool,
    /// The direction of each sort column. In a continuous query over a table, these columns include
    /// its key, so no two rows are equal in all of them.
    pub order: Vec<Direction>,
    /// The highest number that the query needs. A continuous query always has one.
    pub limit: Option<u64>,
    /// Whether it has PostgreSQL's dialect, in which the sort keys of times have microseconds.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_standard_values: bool,
}

impl Rank {
    /// Whether the key of the result has the number, after the partition columns.
    pub fn has_number_in_key(&self) -> bool {
        self.is_global || self.limit != Some(1)
    }

    /// Appends to `prefix` the bytes by which a row sorts within its partition.
    pub fn sort_key(&self, mut prefix: Vec<u8>, row: &[Value]) -> Vec<u8> {
        let write =
            if self.has_standard_values { sortable::write_exactly } else { sortable::write };
        for (value, direction) in row[self.partition_count..].iter().zip(&self.order) {
            write(value, *direction, &mut prefix);
        }
        prefix
    }
}

impl fmt::Display for Rank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (partition, order) = (self.partition_count, self.order.len());
        write!(
            f,
            "Number the rows, partitioned by the first {partition} and sorted by the next {order}"
        )?;
        self.limit.iter().try_for_each(|limit| write!(f, ", up to {limit}"))
    }
}

impl Aggregate {
    /// The argument of each MIN and MAX, and whether the function is MAX.
    pub fn extremes(&self) -> impl Iterator<Item = (&Expr, bool)> {
        self.calls.iter().filter_map(|call| match &call.op {
            Op::Call(name) if name == "MIN" || name == "MAX" => {
                Some((&call.args[0], name == "MAX"))
            }
            _ => None,
        })
    }
}
