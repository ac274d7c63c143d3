//! Keeps the change events that violate a foreign key or a unique index until they can be written.
//!
//! Their rows satisfied the constraints at the source, so the violation comes from the order in
//! which the sink reads them: a child before its parent, or a value before another row has given it
//! up. The change is written once the other row has changed, or is replaced by a later change of its
//! own row. No offset is committed past a deferred change.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Context, Durable, Partition, SinkRecord};
use headwater_database::{Cell, TableName};

use super::mapping::{Change, Layout, Operation};

const MAX_BYTES: usize = 128 << 20;
/// The approximate size of a deferred change without its values.
const ENTRY_BYTES: usize = 400;
const MAX_WAIT: Duration = Duration::from_secs(600);
const LONG_WAIT: Duration = Duration::from_secs(15);

const REMEDY: &str = "Remove that constraint from the target, or write the rows that it refers to \
                      first.";

type RowId = (TableName, String);

pub(super) struct Deferred {
    pub change: Change,
    /// When the row's first change was deferred.
    pub since: Instant,
}

#[derive(Default)]
pub(super) struct Deferral {
    /// The changes by a sequence number, in the order in which they were deferred.
    changes: BTreeMap<u64, Deferred>,
    numbers: HashMap<RowId, u64>,
    next_number: u64,
    /// The sequence number at which the next retry continues.
    cursor: u64,
    bytes: usize,
    /// The database's latest refusal for each table.
    refusals: HashMap<TableName, String>,
    /// The offset after the last record that the task has received from each partition.
    ends: BTreeMap<Partition, i64>,
}

impl Deferral {
    pub(super) fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// Whether `change` applies to a row that has a deferred change.
    pub(super) fn overlaps(&self, change: &Change) -> bool {
        !self.is_empty()
            && (change.operation == Operation::Truncate
                || self.numbers.contains_key(&row_id(change)))
    }

    /// Removes the deferred changes that `change` replaces, and returns the change to write instead
    /// of both.
    pub(super) fn replace(&mut self, change: &Change) -> Deferred {
        if change.operation == Operation::Truncate {
            let of_table = self.numbers.iter().filter(|(row, _)| row.0 == change.layout.table);
            for number in Vec::from_iter(of_table.map(|(_, number)| *number)) {
                self.remove(number);
            }
        }

        match self.numbers.get(&row_id(change)).copied().and_then(|number| self.remove(number)) {
            Some(old) => Deferred { change: merged(&old.change, change), since: old.since },
            None => Deferred { change: change.clone(), since: Instant::now() },
        }
    }

    pub(super) fn insert(&mut self, deferred: Deferred, refusal: &ConnectError) -> Result<()> {
        let change = &deferred.change;
        self.bytes += size(change);
        if self.bytes > MAX_BYTES {
            return Err(ConnectError::data(format!(
                "More than {} MiB of change events wait for other rows. {refusal}. {REMEDY}",
                MAX_BYTES >> 20
            )));
        }

        self.refusals.insert(change.layout.table.clone(), refusal.to_string());
        self.numbers.insert(row_id(change), self.next_number);
        self.changes.insert(self.next_number, deferred);
        self.next_number += 1;
        Ok(())
    }

    /// Copies of up to `count` changes to retry; none once a pass over all of them has ended.
    pub(super) fn next(&mut self, count: usize) -> Vec<Change> {
        let rest = self.changes.range(self.cursor..);
        let changes: Vec<Change> = rest.take(count).map(|(_, it)| it.change.clone()).collect();
        if changes.is_empty() {
            self.cursor = 0;
        }
        changes
    }

    /// Forgets the changes from [`Self::next`], which have been written.
    pub(super) fn finish(&mut self, changes: &[Change]) {
        for change in changes {
            self.remove(self.numbers[&row_id(change)]);
        }
    }

    /// Leaves a change from [`Self::next`] to the next pass.
    pub(super) fn skip(&mut self, change: &Change) {
        self.cursor = self.numbers[&row_id(change)] + 1;
    }

    /// Shows the deferred changes in the task's status, and fails if one has waited too long.
    pub(super) fn report(&self, context: &Context) -> Result<()> {
        if self.next_number > 0 {
            context.set_gauge("deferred_records", self.changes.len() as i64);
        }

        let Some(oldest) = self.changes.values().min_by_key(|it| it.since) else { return Ok(()) };
        let Change { partition, offset, layout, .. } = &oldest.change;
        let refusal = &self.refusals[&layout.table];
        if oldest.since.elapsed() > MAX_WAIT {
            return Err(ConnectError::data(format!(
                "The record at offset {offset} of {}-{} has waited {} minutes for other rows. \
                 {refusal}. {REMEDY}",
                partition.topic,
                partition.index,
                MAX_WAIT.as_secs() / 60
            )));
        }
        if oldest.since.elapsed() > LONG_WAIT {
            context.warn(format!(
                "Change events for {} have waited for other rows because of a foreign key or a \
                 unique index. The gauge deferred_records counts those that still wait.",
                layout.table
            ));
        }
        Ok(())
    }

    /// Notes that `records` are written or deferred, and returns which records are durable.
    pub(super) fn durable(&mut self, records: &[SinkRecord]) -> Durable {
        if self.is_empty() {
            self.ends.clear();
            return Durable::All;
        }

        self.ends.extend(records.iter().map(|it| (it.partition.clone(), it.offset + 1)));
        let mut ends = self.ends.clone();
        for Deferred { change, .. } in self.changes.values() {
            let end = ends.get_mut(&change.partition).expect("its record was received");
            *end = change.offset.min(*end);
        }
        Durable::Before(ends)
    }

    /// Discards the deferred changes, whose records the worker will deliver again.
    pub(super) fn clear(&mut self) {
        *self = Self { next_number: self.next_number, ..Self::default() };
    }

    fn remove(&mut self, number: u64) -> Option<Deferred> {
        let deferred = self.changes.remove(&number)?;
        self.numbers.remove(&row_id(&deferred.change));
        self.bytes -= size(&deferred.change);
        Some(deferred)
    }
}

pub(super) fn row_id(change: &Change) -> RowId {
    (change.layout.table.clone(), format!("{:?}", change.key()))
}

fn size(change: &Change) -> usize {
    ENTRY_BYTES + change.cells.iter().map(|cell| size_of::<Cell>() + cell.size()).sum::<usize>()
}

/// The change that has the effect of `old` and then `new`. If it needs values of `old`, it keeps
/// that record's position, so that both are read again after a restart.
fn merged(old: &Change, new: &Change) -> Change {
    let mut change = new.clone();
    if old.operation != Operation::Write || new.operation != Operation::Write {
        return change;
    }

    let mut layout = Layout::clone(&new.layout);
    let (_, columns) = old.layout.key_and_updated(&old.layout.columns);
    let (_, cells) = old.layout.key_and_updated(&old.cells);
    for (column, cell) in columns.iter().zip(cells) {
        if !layout.columns.contains(column) {
            layout.columns.insert(layout.key_count, column.clone());
            change.cells.insert(layout.key_count, cell.clone());
            (change.partition, change.offset) = (old.partition.clone(), old.offset);
        }
    }

    layout.is_partial &= old.layout.is_partial;
    change.layout = Arc::new(layout);
    change
}
