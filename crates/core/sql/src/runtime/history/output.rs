//! DISTINCT, ORDER BY and LIMIT.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use super::Memory;
use crate::ast::Direction;
use crate::error::Result;
use crate::planner::Select;
use crate::runtime::{Interrupter, ResultRow};
use crate::value::{Row, row_bytes};

pub(super) struct Output {
    pub memory: Memory,
    pub interrupter: Interrupter,
    pub ready: Vec<Row>,
    pub ready_bytes: usize,
    /// The number of result columns. The ORDER BY values follow them in each row.
    width: usize,
    order: Vec<Direction>,
    /// The number of rows that the query may still return before it reaches its LIMIT.
    limit: usize,
    /// The number of rows that remain to be skipped for OFFSET. They are included in `limit`.
    offset: usize,
    seen: Option<BTreeSet<Row>>,
    unsorted: Vec<Row>,
}

impl Output {
    pub fn new(select: &Select, memory: Memory, interrupter: Interrupter) -> Output {
        let offset = usize::try_from(select.offset).unwrap_or(usize::MAX);
        Output {
            memory,
            interrupter,
            offset,
            ready: Vec::new(),
            ready_bytes: 0,
            width: select.columns.len(),
            order: select.order.clone(),
            limit: select
                .limit
                .and_then(|limit| limit.try_into().ok())
                .unwrap_or(usize::MAX)
                .saturating_add(offset),
            seen: select.distinct.then(BTreeSet::new),
            unsorted: Vec::new(),
        }
    }

    pub fn is_full(&self) -> bool {
        self.limit == 0
    }

    pub fn add(&mut self, row: Row) -> Result<()> {
        if self.limit == 0 || self.seen.as_mut().is_some_and(|seen| !seen.insert(row.clone())) {
            return Ok(());
        }
        self.memory.add(row_bytes(&row) * (1 + usize::from(self.seen.is_some())))?;
        if self.order.is_empty() {
            self.limit -= 1;
            self.emit(row);
        } else {
            self.unsorted.push(row);
            // Periodically sort and discard the rows beyond the LIMIT, so that memory use does not
            // grow with the input.
            if self.unsorted.len() / 2 > self.limit.max(32) {
                self.sort();
            }
        }
        Ok(())
    }

    /// Sorts the rows by ORDER BY and keeps those within LIMIT. Equal rows stay in arrival order.
    fn sort(&mut self) {
        let width = self.width;
        let order = &self.order;
        self.unsorted.sort_by(|a, b| {
            let mut orders =
                a[width..].iter().zip(&b[width..]).zip(order).map(|((a, b), direction)| {
                    let is_reversed = if a.is_null() || b.is_null() {
                        !direction.nulls_first
                    } else {
                        direction.descending
                    };
                    if is_reversed { b.cmp(a) } else { a.cmp(b) }
                });
            orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
        });
        let dropped = self.unsorted.drain(self.limit.min(self.unsorted.len())..);
        self.memory.release(dropped.map(|row| row_bytes(&row)).sum());
    }

    pub fn finish(&mut self) {
        self.sort();
        std::mem::take(&mut self.unsorted).into_iter().for_each(|row| self.emit(row));
    }

    fn emit(&mut self, row: Row) {
        if self.offset > 0 {
            self.offset -= 1;
            self.memory.release(row_bytes(&row));
        } else {
            self.ready_bytes += row_bytes(&row);
            self.ready.push(row);
        }
    }

    pub fn take(&mut self) -> Vec<ResultRow> {
        self.memory.release(std::mem::take(&mut self.ready_bytes));
        let rows = self.ready.drain(..).map(|mut values| {
            values.truncate(self.width);
            ResultRow { values, tombstone: false }
        });
        rows.collect()
    }
}
