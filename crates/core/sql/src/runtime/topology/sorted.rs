//! The steps that keep the rows of each group sorted in a store: ROW_NUMBER, and MIN and MAX of a
//! table. When the first row leaves its group, the store has the next one.
//!
//! Each row is an entry of its own, so the size of a group affects neither memory nor the cost of
//! an update.

use std::sync::Arc;

use headwater_topology::graph::{self, AnyFormat, Flow, Formats, Regrouped, RowChange};
use headwater_topology::{
    Bytes, Cause, Data, FirstEntries, KeyValueStore, Processor, ProcessorContext, Record,
};

use super::{Builder, Rows, stored_row, with_formats};
use crate::ast::Direction;
use crate::error::Result;
use crate::expr::Expr;
use crate::format::internal::Internal;
use crate::limits::MAX_KEY_BYTES;
use crate::plan::{Aggregate, Rank};
use crate::sortable;
use crate::types::Type;
use crate::value::{Row, Value};

type Outcome<T = ()> = Result<T, headwater_topology::Error>;

/// A store whose keys are a group's key followed by a sort key.
#[derive(Clone)]
struct SortedStore {
    store: KeyValueStore<Vec<u8>, Row>,
}

impl SortedStore {
    /// Whether the store can have a key. Reports the current record if it cannot.
    fn accepts<V: Data>(&self, cx: &mut ProcessorContext<'_, '_, Row, V>, key: &[u8]) -> bool {
        if key.len() > MAX_KEY_BYTES {
            let reason = format!(
                "Its group and sort values for ROW_NUMBER, MIN or MAX have more than \
                 {MAX_KEY_BYTES} bytes."
            );
            cx.report_unusable(Cause::Unwritable, reason);
        }
        key.len() <= MAX_KEY_BYTES
    }
}

fn row(value: Option<graph::Value>) -> Option<Row> {
    value.map(graph::Value::take::<Row>)
}

/// Computes the first rows of each partition, and forwards the places whose row has changed.
#[derive(Clone)]
struct TopRows {
    sorted: SortedStore,
    rank: Rank,
    limit: usize,
    /// Whether the input is a stream. No row is then removed, so later ones need not be kept.
    is_append_only: bool,
}

impl TopRows {
    /// Applies a change of a table to the store.
    fn replace(
        &self,
        cx: &mut ProcessorContext<'_, '_, Row, Row>,
        prefix: &[u8],
        change: RowChange,
    ) -> Outcome {
        let key_of = |row: &Row| self.rank.sort_key(sortable::key_buffer(prefix), row);
        let old_key = change.old.map(|row| key_of(row.get()));
        let new = row(change.new).map(|row| (key_of(&row), row));

        if let Some(key) = old_key.filter(|key| key.len() <= MAX_KEY_BYTES)
            && new.as_ref().is_none_or(|(new_key, _)| *new_key != key)
        {
            self.sorted.store.delete(cx, &key)?;
        }
        match new {
            Some((key, row)) if self.sorted.accepts(cx, &key) => {
                self.sorted.store.put(cx, &key, row)
            }
            _ => Ok(()),
        }
    }

    /// Stores a row of a stream if it is among the first, and deletes the row that it displaces.
    fn append(
        &self,
        cx: &mut ProcessorContext<'_, '_, Row, Row>,
        prefix: &[u8],
        row: Row,
        first: &FirstEntries,
    ) -> Outcome {
        // Several rows can come from one record. They are numbered in the order of their arrival.
        let mut key = self.rank.sort_key(sortable::key_buffer(prefix), &row);
        let equal = first.iter().filter(|(known, _)| known.starts_with(&key)).count();
        key.extend((equal as u16).to_be_bytes());

        let Some(last_index) = self.limit.checked_sub(1) else { return Ok(()) };
        let last = first.get(last_index).map(|(last, _)| last);
        if last.is_some_and(|last| *last < *key) || !self.sorted.accepts(cx, &key) {
            return Ok(());
        }
        self.sorted.store.put(cx, &key, row)?;
        last.map_or(Ok(()), |last| self.sorted.store.delete(cx, &last.to_vec()))
    }
}

impl Processor<Row, RowChange> for TopRows {
    type Key = Row;
    type Value = Row;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, Row, Row>,
        record: Record<Row, RowChange>,
    ) -> Outcome {
        let (Some(partition), Some(change)) = (record.key, record.value) else { return Ok(()) };
        let prefix = sortable::prefix(&partition);
        if !self.sorted.accepts(cx, &prefix) {
            return Ok(());
        }

        let before = self.sorted.store.first_entries(cx, &prefix, self.limit)?;
        if !self.is_append_only {
            self.replace(cx, &prefix, change)?;
        } else if let Some(row) = row(change.new) {
            self.append(cx, &prefix, row, &before)?;
        }

        let after = self.sorted.store.first_entries(cx, &prefix, self.limit)?;
        if Arc::ptr_eq(&before, &after) {
            return Ok(());
        }

        for index in 0..self.limit {
            let (old, new) = match [&before, &after].map(|it| it.get(index).map(|(_, row)| row)) {
                [None, None] => break,
                [old, new] if old == new => continue,
                [old, new] => (old.map(stored_row).transpose()?, new.map(stored_row).transpose()?),
            };
            // Equal rows can have different bytes, such as those of 0 and -0.
            if old == new {
                continue;
            }

            let number = Value::BigInt(index as i64 + 1);
            let mut key = if self.rank.is_global { Row::new() } else { partition.clone() };
            key.extend(self.rank.has_number_in_key().then(|| number.clone()));
            let value = new.map(|row| row.into_iter().chain([number]).collect());
            cx.forward(Record {
                key: Some(key),
                value,
                timestamp: record.timestamp,
                headers: vec![],
            })?;
        }
        Ok(())
    }
}

/// Counts the values of each MIN and MAX of a group. In both rows of a change, it then replaces the
/// function's argument by the group's new result.
#[derive(Clone)]
struct Extremes {
    /// The entries have a value and its count.
    sorted: SortedStore,
    /// The position of each function's argument, and whether the function is MAX.
    arguments: Vec<(usize, bool)>,
    has_standard_values: bool,
}

impl Extremes {
    fn count(
        &self,
        cx: &mut ProcessorContext<'_, '_, Row, RowChange>,
        key: &Vec<u8>,
        value: &Value,
        by: i64,
    ) -> Outcome {
        let store = self.sorted.store;
        let count = store.get(cx, key)?.and_then(|entry| entry[1].as_i64()).unwrap_or(0) + by;
        if count > 0 {
            store.put(cx, key, vec![value.clone(), count.into()])
        } else {
            store.delete(cx, key)
        }
    }
}

impl Processor<Row, RowChange> for Extremes {
    type Key = Row;
    type Value = RowChange;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, Row, RowChange>,
        mut record: Record<Row, RowChange>,
    ) -> Outcome {
        let (Some(group), Some(change)) = (&record.key, &mut record.value) else { return Ok(()) };
        let mut rows = [&mut change.old, &mut change.new]
            .map(|row| row.as_mut().map(graph::Value::get_mut::<Row>));

        for &(position, descending) in &self.arguments {
            let mut prefix = sortable::prefix(group);
            sortable::write(&Value::Integer(position as i32), sortable::ASCENDING, &mut prefix);
            let values = rows.each_ref().map(|row| row.as_ref().map(|row| &row[position]));
            let has_changed = values[0] != values[1];

            for (value, by) in values.into_iter().zip([-1, 1]).filter(|_| has_changed) {
                let Some(value) = value.filter(|value| !value.is_null()) else { continue };
                let mut key = sortable::key_buffer(&prefix);
                let write = if self.has_standard_values {
                    sortable::write_exactly
                } else {
                    sortable::write
                };
                write(value, Direction { descending, nulls_first: false }, &mut key);
                if self.sorted.accepts(cx, &key) {
                    self.count(cx, &key, value, by)?;
                }
            }

            let first = self.sorted.store.first_entries(cx, &prefix, 1)?;
            let first = first.get(0).map(|(_, entry)| stored_row(entry)).transpose()?;
            let extreme = first.map_or(Value::Null, |mut entry| entry.swap_remove(0));
            rows.iter_mut().flatten().for_each(|row| row[position] = extreme.clone());
        }
        cx.forward(record)
    }
}

impl Builder {
    /// Runs a processor of changes on a sorted store of its own.
    fn with_sorted_store<P: Processor<Row, RowChange> + Clone + Sync>(
        &mut self,
        changes: &Flow,
        (name, changes_keys): (&str, bool),
        processor: impl FnOnce(SortedStore) -> P,
    ) -> Flow {
        let options = self.options(&format!("{name}-sorted")).without_cache();
        let formats = Formats { key: AnyFormat::new(Bytes), value: AnyFormat::new(Internal) };
        let id = self.graph.key_value_store(options, formats);
        let processor = processor(SortedStore { store: KeyValueStore::new(id) });
        self.graph.process(changes, changes_keys, &[id], move || processor.clone())
    }

    pub(super) fn rank(&mut self, rows: &Rows, rank: &Rank) -> Result<Rows> {
        let name = self.name("rank");
        let changes = if rows.is_table {
            let keys = (0..rank.partition_count).map(|index| Expr::column(index, "", Type::Null));
            let regrouped = self.regroup(rows, &keys.collect::<Vec<_>>(), None, &name)?;
            self.graph.changes(&regrouped)
        } else {
            // The result may later be joined with a stream, which needs its versions.
            let input = self.restore_order(&rows.flow, self.tuning.keeps_versions);
            self.graph.transform(&input, false, |mut record, out| {
                let change = RowChange { old: None, new: record.value.take() };
                record.value = Some(graph::Value::new(change));
                out.emit(record)
            })
        };

        let limit = rank.limit.expect("the planner has checked it") as usize;
        let is_append_only = !rows.is_table;
        let flow = self.with_sorted_store(&changes, (&name, rank.has_number_in_key()), |sorted| {
            TopRows { sorted, rank: rank.clone(), limit, is_append_only }
        });
        let flow = with_formats(flow, Some(AnyFormat::new(Internal)));
        self.table(&Rows::stream(flow, false), None)
    }

    /// Prepares the changes of a table for the MIN and MAX of its aggregation, if that has any.
    pub(super) fn track_extremes(
        &mut self,
        regrouped: Regrouped,
        aggregate: &Aggregate,
        name: &str,
    ) -> Regrouped {
        let arguments = aggregate.extremes().map(|(argument, is_max)| {
            (argument.as_column().expect("the planner projects the arguments"), is_max)
        });
        let arguments: Vec<_> = arguments.collect();
        if arguments.is_empty() {
            return regrouped;
        }

        let changes = self.graph.changes(&regrouped);
        let changes = self.with_sorted_store(&changes, (name, false), |sorted| Extremes {
            sorted,
            arguments,
            has_standard_values: aggregate.has_standard_values,
        });
        self.graph.regrouped(&changes)
    }
}
