//! DISTINCT, ORDER BY and LIMIT.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_columns::{Batch, BatchBuilder, Memory, SortKey, Sorted, Sorter, Space};

use super::input::Shared;
use crate::ast::Direction;
use crate::datums;
use crate::error::Result;
use crate::planner::Select;
use crate::runtime::{Interrupter, ResultRow};
use crate::value::{Row, row_bytes};

/// The maximum size of the result rows that wait to be returned. A query pauses at this size, or at
/// a quarter of its free memory if that is less.
const MAX_READY_BYTES: usize = 1 << 20;
/// Single rows go to the sort once they are this many.
const MAX_UNSORTED_ROWS: usize = 1_024;

pub(super) struct Output {
    pub space: Space,
    pub interrupter: Interrupter,
    pub ready: Vec<Row>,
    ready_bytes: usize,
    /// The number of result columns. The ORDER BY values follow them in each row.
    width: usize,
    /// The number of rows that the query may still return before it reaches its LIMIT.
    limit: usize,
    /// The number of rows that remain to be skipped for OFFSET. They are included in `limit`.
    offset: usize,
    seen: Option<BTreeSet<Row>>,
    /// With ORDER BY, the rows until the input has ended, and the single ones on their way there.
    sorter: Option<(Sorter, BatchBuilder)>,
    /// Afterwards the sorted rows, of which a batch may have been returned in part.
    sorted: Option<(Sorted, Option<Batch>)>,
}

/// The order by the columns from `first` on.
pub(super) fn sort_keys(first: usize, order: &[Direction]) -> Vec<SortKey> {
    let key = |(column, &Direction { descending, nulls_first })| SortKey {
        column,
        descending,
        nulls_first,
    };
    (first..).zip(order).map(key).collect()
}

impl Output {
    pub fn new(select: &Select, shared: &Shared<'_>) -> Output {
        let offset = usize::try_from(select.offset).unwrap_or(usize::MAX);
        let limit = select.limit.and_then(|limit| limit.try_into().ok()).unwrap_or(usize::MAX);
        let (limit, width) = (limit.saturating_add(offset), select.columns.len());

        let host = Arc::clone(shared.host);
        let sorter =
            || Sorter::new(sort_keys(width, &select.order), &shared.memory).limited(0, limit);
        Output {
            space: Space::new(shared.memory.clone(), Box::new(move || host.spill_file())),
            interrupter: shared.interrupter.clone(),
            ready: Vec::new(),
            ready_bytes: 0,
            width,
            limit,
            offset,
            seen: select.distinct.then(BTreeSet::new),
            sorter: (!select.order.is_empty()).then(|| (sorter(), BatchBuilder::default())),
            sorted: None,
        }
    }

    pub fn memory(&self) -> &Memory {
        &self.space.memory
    }

    pub fn is_full(&self) -> bool {
        self.limit == 0
    }

    /// Whether the query should pause until its caller has taken the rows.
    pub fn must_be_taken(&self) -> bool {
        self.ready_bytes > MAX_READY_BYTES.min(self.memory().free() / 4)
    }

    pub fn add(&mut self, row: Row) -> Result<()> {
        if self.is_full() || self.seen.as_mut().is_some_and(|seen| !seen.insert(row.clone())) {
            return Ok(());
        } else if self.seen.is_some() {
            self.memory().add(row_bytes(&row))?;
        }

        let Some((sorter, rows)) = &mut self.sorter else { return self.emit(row) };
        datums::push_row(rows, row.iter());
        if rows.len() >= MAX_UNSORTED_ROWS || rows.byte_size() > self.space.memory.batch_bytes() {
            sorter.push(rows.finish(), &mut self.space)?;
        }
        Ok(())
    }

    /// Returns the rows that have to wait until the caller has taken the earlier ones.
    pub fn add_batch(&mut self, batch: Batch) -> Result<Option<Batch>> {
        if let Some((sorter, _)) = &mut self.sorter {
            sorter.push(batch, &mut self.space)?;
            return Ok(None);
        }

        let skipped = self.offset.min(batch.len);
        (self.offset, self.limit) = (self.offset - skipped, self.limit - skipped);
        let (batch, _) = batch.split(self.width);
        for index in (skipped..batch.len).take(self.limit) {
            self.emit(datums::row(&batch, index))?;
            if self.must_be_taken() {
                return Ok(Some(batch.slice(index + 1..batch.len)));
            }
        }
        Ok(None)
    }

    /// After the last row, makes the next sorted ones ready. Returns false if there are none.
    pub fn release_sorted(&mut self) -> Result<bool> {
        if let Some((mut sorter, mut rows)) = self.sorter.take() {
            if !rows.is_empty() {
                sorter.push(rows.finish(), &mut self.space)?;
            }
            self.sorted = Some((sorter.finish(&mut self.space)?, None));
        }

        let Some((mut sorted, mut rest)) = self.sorted.take() else { return Ok(false) };
        while !self.is_full() {
            self.interrupter.check()?;
            let next = rest.map_or_else(|| sorted.next_up_to(None, &self.space), |it| Ok(Some(it)));
            let Some(batch) = next? else { break };

            rest = self.add_batch(batch)?;
            if rest.is_some() {
                self.sorted = Some((sorted, rest));
                break;
            }
        }
        Ok(true)
    }

    fn emit(&mut self, row: Row) -> Result<()> {
        self.limit -= 1;
        if self.offset > 0 {
            self.offset -= 1;
        } else {
            self.ready_bytes += row_bytes(&row);
            self.memory().add(row_bytes(&row))?;
            self.ready.push(row);
        }
        Ok(())
    }

    pub fn take(&mut self) -> Vec<ResultRow> {
        self.space.memory.release(std::mem::take(&mut self.ready_bytes));
        let rows = self.ready.drain(..).map(|mut values| {
            values.truncate(self.width);
            ResultRow { values, tombstone: false }
        });
        rows.collect()
    }
}
