//! Lets processors read and modify the changes of a regrouped table.

use super::{Flow, Graph, Regrouped};
use crate::record::Value;

/// A change to one group of a regrouped table: a row leaves it, enters it, or is replaced in it.
#[derive(Clone)]
pub struct RowChange {
    /// The row that the group loses.
    pub old: Option<Value>,
    /// The row that the group gets.
    pub new: Option<Value>,
}

impl Graph {
    /// The changes of a regrouped table, as a stream of [`RowChange`]s with the keys of their
    /// groups.
    pub fn changes(&mut self, Regrouped(input): &Regrouped) -> Flow {
        self.transform(input, false, |mut record, out| {
            let change = RowChange { old: record.old.take(), new: record.value.take() };
            record.value = Some(Value::new(change));
            out.emit(record)
        })
    }

    /// The inverse of [`Graph::changes`], for [`Graph::aggregate_table`]. The keys must not have
    /// changed.
    pub fn regrouped(&mut self, changes: &Flow) -> Regrouped {
        Regrouped(self.transform(changes, false, |mut record, out| {
            let Some(change) = record.value.take() else { return Ok(()) };
            RowChange { old: record.old, new: record.value } = change.take();
            out.emit(record)
        }))
    }
}
