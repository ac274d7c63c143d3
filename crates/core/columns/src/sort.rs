//! A stable sort of more rows than fit into memory. Joins and groups spill through it too.
//!
//! Each row gets its sort key as a last column. When the memory is full, the rows are written as a
//! sorted run of blocks, and the runs are merged at the end.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::vec::IntoIter;

use arrow_buffer::Buffer;

use crate::batch::{Batch, BatchBuilder};
use crate::column::{Column, span};
use crate::datum::Kind;
use crate::space::{Block, Memory, Reservation, Space};
use crate::{BATCH_ROWS, Error, Result};

const MAX_BLOCK_BYTES: usize = 64 << 10;
/// The number of runs of which a block each fits into the query's memory.
const MIN_RUNS: usize = 2_048;
/// Rows beyond a limit are removed once there are this many, and then at twice the rest.
const MIN_PRUNED_ROWS: usize = 1_024;

/// The start of a row's key, and the row.
type Entry = (u64, u64, u32);

#[derive(Clone, Copy)]
pub struct SortKey {
    pub column: usize,
    pub descending: bool,
    pub nulls_first: bool,
}

impl SortKey {
    /// Some columns, each with NULL and then the least value first.
    pub fn ascending(columns: std::ops::Range<usize>) -> Vec<SortKey> {
        columns.map(|column| SortKey { column, descending: false, nulls_first: true }).collect()
    }
}

fn keys_of(batch: &Batch, order: &[SortKey]) -> Column {
    let mut heap = Vec::new();
    let slots = Vec::from_iter((0..batch.len).map(|row| {
        let start = heap.len();
        for key in order {
            batch.columns[key.column].get(row).write_key(
                key.descending,
                key.nulls_first,
                &mut heap,
            );
        }
        span(start, heap.len() - start)
    }));
    Column::new(Kind::Bytes, slots, None, Some(Buffer::from_vec(heap)))
}

fn last_column(batch: &Batch) -> &Column {
    batch.columns.last().expect("the rows have their keys")
}

fn order_of(keys: &Column) -> Vec<u32> {
    let mut entries = Vec::from_iter((0..keys.len()).map(|row| -> Entry {
        let (key, mut start) = (keys.bytes(row), [0; 16]);
        start[..key.len().min(16)].copy_from_slice(&key[..key.len().min(16)]);
        let start = u128::from_be_bytes(start);
        ((start >> 64) as u64, start as u64, row as u32)
    }));

    entries.sort_unstable();
    for tied in entries.chunk_by_mut(|a, b| (a.0, a.1) == (b.0, b.1)) {
        // No key is the start of another, so if one has ended, all are equal.
        if tied.len() > 1 && keys.bytes(tied[0].2 as usize).len() > 16 {
            tied.sort_unstable_by_key(|it| (keys.bytes(it.2 as usize), it.2));
        }
    }
    entries.iter().map(|entry| entry.2).collect()
}

/// The rows of a batch in an order.
pub fn sorted_rows(batch: &Batch, order: &[SortKey]) -> Vec<u32> {
    order_of(&keys_of(batch, order))
}

/// How many rows of a batch have about this size.
fn rows_in(batch: &Batch, bytes: usize) -> usize {
    (bytes / (batch.byte_size() / batch.len.max(1)).max(1)).clamp(1, BATCH_ROWS)
}

/// Numbers the rows of each partition from 1. They must be sorted by it, and begin with its key.
pub struct Numbering {
    order: Vec<SortKey>,
    key: Vec<u8>,
    count: i64,
}

impl Numbering {
    pub fn new(key_count: usize) -> Numbering {
        Numbering { order: SortKey::ascending(0..key_count), key: Vec::new(), count: 0 }
    }

    pub fn numbers(&mut self, batch: &Batch) -> Vec<i64> {
        let keys = keys_of(batch, &self.order);
        let number = |row| {
            if keys.bytes(row) != self.key {
                keys.bytes(row).clone_into(&mut self.key);
                self.count = 0;
            }
            self.count += 1;
            self.count
        };
        (0..batch.len).map(number).collect()
    }
}

pub struct Sorter {
    order: Vec<SortKey>,
    /// The number of leading columns that form a partition, and how many rows of each are needed.
    limit: Option<(usize, usize)>,
    /// No later row is needed unless its key is below this one.
    threshold: Option<Vec<u8>>,
    pruned_len: usize,
    rows: BatchBuilder,
    runs: Vec<Vec<Block>>,
    reservation: Reservation,
}

impl Sorter {
    /// Without keys, it returns the rows in the order of their arrival.
    pub fn new(order: Vec<SortKey>, memory: &Memory) -> Sorter {
        let (limit, threshold, pruned_len, rows, runs) = Default::default();
        Sorter {
            order,
            limit,
            threshold,
            pruned_len,
            rows,
            runs,
            reservation: memory.reservation(),
        }
    }

    /// Lets it drop any of the rows after the first `count` of their partition. The rows and the
    /// order must begin with the `key_count` columns of that.
    pub fn limited(self, key_count: usize, count: usize) -> Sorter {
        Sorter { limit: (count < u32::MAX as usize).then_some((key_count, count)), ..self }
    }

    pub fn push(&mut self, batch: Batch, space: &mut Space) -> Result<()> {
        let keys = keys_of(&batch, &self.order);
        let mut batch = batch.with_column(keys);
        if let Some(threshold) = &self.threshold {
            let is_needed = |row: &u32| last_column(&batch).bytes(*row as usize) < &threshold[..];
            batch = batch.take(&Vec::from_iter((0..batch.len as u32).filter(is_needed)));
        }
        self.append(&batch);

        if let Some((_, count)) = self.limit
            && self.rows.len() > count
            && (self.rows.len() > MIN_PRUNED_ROWS.max(2 * self.pruned_len.max(count))
                || self.reservation.is_full() && self.rows.len() > self.pruned_len / 2 * 3)
        {
            let (rows, order) = self.take_sorted();
            self.append(&rows.take(&order));
            self.pruned_len = order.len();
        }
        if self.reservation.is_full() { self.spill(space) } else { Ok(()) }
    }

    fn append(&mut self, batch: &Batch) {
        self.rows.append(batch);
        self.reservation.resize(self.rows.byte_size() + self.rows.len() * size_of::<Entry>());
    }

    /// Removes the rows from memory, and returns them with the order of those that are needed.
    fn take_sorted(&mut self) -> (Batch, Vec<u32>) {
        let rows = self.rows.finish();
        let mut order = rows.columns.last().map(order_of).unwrap_or_default();
        match self.limit {
            Some((0, count)) if order.len() >= count => {
                order.truncate(count);
                let key = |row: &u32| last_column(&rows).bytes(*row as usize).to_vec();
                self.threshold = order.last().map(key);
            }
            Some((key_count, count)) if order.len() > count => {
                let numbers =
                    Numbering::new(key_count).numbers(&rows.project(0..key_count).take(&order));
                let mut numbers = numbers.into_iter();
                order.retain(|_| numbers.next() <= Some(count as i64));
            }
            _ => {}
        }
        (rows, order)
    }

    fn spill(&mut self, space: &mut Space) -> Result<()> {
        let (rows, order) = self.take_sorted();
        let count = rows_in(&rows, MAX_BLOCK_BYTES.min(space.memory.max / MIN_RUNS));
        let blocks = order.chunks(count).map(|block| space.write(&rows.take(block)));
        self.runs.push(blocks.collect::<Result<_>>()?);

        self.pruned_len = 0;
        self.reservation.resize(0);
        Ok(())
    }

    pub fn finish(mut self, space: &mut Space) -> Result<Sorted> {
        let source = if self.runs.is_empty() {
            let (rows, order) = self.take_sorted();
            let count = rows_in(&rows, space.memory.batch_bytes());
            Source::Memory { rows, order, position: 0, count }
        } else {
            self.spill(space)?;
            let largest = |run: &Vec<Block>| run.iter().map(|it| it.length).max().unwrap_or(0);
            self.reservation.resize(self.runs.iter().map(largest).sum());
            self.reservation.require_room()?;
            Source::Runs(Merge::new(self.runs, space)?)
        };
        Ok(Sorted { source, last_key: Vec::new(), _reservation: self.reservation })
    }
}

struct Run {
    block: Batch,
    row: usize,
    later: IntoIter<Block>,
}

struct Merge {
    runs: Vec<Run>,
    /// The next key of each run that has not ended. Of equal ones, the earliest run is first.
    heads: BinaryHeap<Reverse<(Vec<u8>, usize)>>,
}

impl Merge {
    fn new(runs: Vec<Vec<Block>>, space: &Space) -> Result<Merge> {
        let mut merge = Merge { runs: Vec::new(), heads: BinaryHeap::new() };
        for mut later in runs.into_iter().map(Vec::into_iter) {
            let Some(first) = later.next() else { continue };
            let block = space.read(first)?;
            merge.heads.push(Reverse((last_column(&block).bytes(0).to_vec(), merge.runs.len())));
            merge.runs.push(Run { block, row: 0, later });
        }
        Ok(merge)
    }

    fn next(&mut self, space: &Space, is_wanted: impl Fn(&[u8]) -> bool) -> Result<Batch> {
        let (mut rows, max_bytes) = (BatchBuilder::default(), space.memory.batch_bytes());
        while rows.len() < BATCH_ROWS
            && rows.byte_size() <= max_bytes
            && let Some(mut head) = self.heads.peek_mut().filter(|head| is_wanted(&head.0.0))
        {
            let Reverse((key, index)) = &mut *head;
            let run = &mut self.runs[*index];
            let keys = last_column(&run.block);
            let end = (run.row + 1..run.block.len).find(|row| keys.bytes(*row) != &key[..]);
            let end = end.unwrap_or(run.block.len);
            rows.extend(&run.block.columns, run.row..end);

            run.row = end;
            if end == run.block.len {
                let Some(block) = run.later.next() else {
                    PeekMut::pop(head);
                    continue;
                };
                (run.block, run.row) = (space.read(block)?, 0);
            }
            last_column(&run.block).bytes(run.row).clone_into(key);
        }
        Ok(rows.finish())
    }
}

enum Source {
    /// It returns `count` rows at a time.
    Memory {
        rows: Batch,
        order: Vec<u32>,
        position: usize,
        count: usize,
    },
    Runs(Merge),
}

/// The result of a [`Sorter`].
pub struct Sorted {
    source: Source,
    last_key: Vec<u8>,
    _reservation: Reservation,
}

impl Sorted {
    pub fn has_ended(&self) -> bool {
        match &self.source {
            Source::Memory { order, position, .. } => *position == order.len(),
            Source::Runs(merge) => merge.heads.is_empty(),
        }
    }

    /// The next rows, but none whose key is above `last`.
    pub fn next_up_to(&mut self, last: Option<&[u8]>, space: &Space) -> Result<Option<Batch>> {
        let is_wanted = |key: &[u8]| last.is_none_or(|last| key <= last);
        let mut batch = match &mut self.source {
            Source::Memory { rows, order, position, count } => {
                let next = &order[*position..order.len().min(*position + *count)];
                let len =
                    next.partition_point(|it| is_wanted(last_column(rows).bytes(*it as usize)));
                *position += len;
                rows.take(&next[..len])
            }
            Source::Runs(merge) => merge.next(space, is_wanted)?,
        };

        let Some(keys) = batch.columns.pop().filter(|_| batch.len > 0) else { return Ok(None) };
        keys.bytes(batch.len - 1).clone_into(&mut self.last_key);
        Ok(Some(batch))
    }

    /// Passes rows to `add` until that returns true because it is full, and then the others with
    /// the last key. Returns that key, unless no rows remain.
    pub fn next_part<E: From<Error>>(
        &mut self,
        space: &mut Space,
        mut add: impl FnMut(Batch, &mut Space) -> Result<bool, E>,
    ) -> Result<Option<Vec<u8>>, E> {
        let mut last = None;
        while let Some(batch) = self.next_up_to(last.as_deref(), space)? {
            if add(batch, space)? && last.is_none() {
                last = Some(self.last_key.clone());
            }
        }
        Ok(last.filter(|_| !self.has_ended()))
    }
}
