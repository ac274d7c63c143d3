//! The aggregation of a view, which also computes DISTINCT.
//!
//! A group has one store entry with its number of rows, and a count and a sum for each function.
//! Functions that sort or have DISTINCT also keep their arguments as a multiset. A group's entry
//! and result are written once for all its changes before a commit.

use std::collections::BTreeMap;

use super::changes::{Context, Failure, Outcome, Output, sum};
use super::deferred::Deferred;
use super::multiset::{self, Bucket, Scan, Store, sorted_key};
use super::operator::KeyedOperator;
use crate::plan::view::{Aggregate, AggregateCall};
use crate::value::{Row, Value, row_bytes};

// The first byte of a store key.
const GROUP: u8 = 0;
const ARGUMENTS: u8 = 1;

/// The number of rows from which a result that reads all rows of its group is always deferred.
const LARGE_GROUP_ROWS: i64 = 16;

pub(super) struct Grouping {
    pub plan: Aggregate,
    pub store: Store,
    /// Whether a later operator of the task can turn one result into many rows.
    pub precedes_fan_out: bool,
}

/// A group whose multisets have changed, but whose store entry and result have not yet.
pub(super) struct ChangedGroup {
    /// The values of GROUP BY.
    columns: Row,
    /// The result that the next operator has.
    old: Option<Result<Row, Failure>>,
    state: Row,
}

fn group_key(key: &[u8]) -> Vec<u8> {
    [&[GROUP], key].concat()
}

fn arguments_prefix(key: &[u8], call: usize) -> Vec<u8> {
    [&[ARGUMENTS], key, &(call as u32).to_be_bytes()].concat()
}

fn count_of(slot: &Value) -> i64 {
    slot.as_i64().unwrap_or(0)
}

fn members(buckets: impl Iterator<Item = Bucket>) -> impl Iterator<Item = (Row, i64)> {
    buckets.flat_map(|it| it.members).map(|it| (it.row, it.count))
}

impl Grouping {
    /// A task cannot commit between the deferred groups, so it would keep the fan-out of all in
    /// memory. A join knows its fan-out, and therefore combines such results itself. Such a group
    /// waits only while consecutive rows belong to it, as the items of one order do.
    fn may_defer(&self, group: &ChangedGroup) -> bool {
        let is_costly = count_of(&group.state[0]) >= LARGE_GROUP_ROWS
            && self.plan.calls.iter().any(AggregateCall::reads_all_members);
        !self.precedes_fan_out || self.plan.key_count == 0 || is_costly
    }

    /// Adds a row to the state of its group, or retracts it.
    fn add(
        &self,
        cx: &mut Context<'_, '_>,
        (key, state): (&[u8], &mut [Value]),
        (row, count): (&[Value], i64),
        out: &mut Output,
    ) -> Outcome {
        state[0] = sum(count_of(&state[0]), count)?.into();

        let mut rest = &row[self.plan.key_count..];
        for (index, (call, slots)) in
            self.plan.calls.iter().zip(state[1..].chunks_mut(2)).enumerate()
        {
            let args = call.take_arguments(&mut rest);
            if args[0].is_null() {
                continue;
            }

            let mut count = count;
            if let Some((values, order)) = call.sorting(args) {
                match sorted_key(&arguments_prefix(key, index), values, order) {
                    Ok(prefix) if call.is_distinct => {
                        count = multiset::add(cx, self.store, &prefix, args, count)?
                    }
                    Ok(prefix) => _ = multiset::add(cx, self.store, &prefix, args, count)?,
                    Err(failure) => count = out.add(cx, Err(failure), count).map(|()| 0)?,
                }
            }

            slots[0] = sum(count_of(&slots[0]), count)?.into();
            call.add_to_sum(&mut slots[1], &args[0], count);
        }
        Ok(())
    }

    fn result(
        &self,
        cx: &mut Context<'_, '_>,
        (key, state): (&[u8], &[Value]),
        group: &[Value],
    ) -> Outcome<Result<Row, Failure>> {
        let mut row: Vec<_> = group.iter().cloned().map(Ok).collect();
        for (index, (call, slots)) in self.plan.calls.iter().zip(state[1..].chunks(2)).enumerate() {
            let count = count_of(&slots[0]);
            let prefix = arguments_prefix(key, index);
            let result = if call.needs_only_first() && count != 0 {
                let first = self.store.first_entries(cx, &prefix, 1)?;
                let bucket = first.get(0).map(Bucket::of_entry).transpose()?;
                call.result(count, &slots[1], &mut members(bucket.into_iter()))
            } else {
                let mut scan = Scan::new(self.store, &prefix, usize::MAX);
                let mut scanned = Ok(());
                let buckets =
                    std::iter::from_fn(|| scan.next(cx).map_err(|it| scanned = Err(it)).ok()?);
                let result = call.result(count, &slots[1], &mut members(buckets));
                scanned.map(|()| result)?
            };
            row.push(result.map_err(|error| Failure::new(&call.to_string(), error, group)));
        }
        Ok(row.into_iter().collect())
    }
}

impl KeyedOperator for Grouping {
    type Work = ChangedGroup;

    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        deferred: &mut Deferred<ChangedGroup>,
        out: &mut Output,
    ) -> Outcome {
        let mut add_rows = |cx: &mut Context<'_, '_>, state: &mut [Value]| {
            rows.iter().try_for_each(|(row, count)| self.add(cx, (key, state), (row, *count), out))
        };
        if let Some(group) = deferred.get_mut(cx, key) {
            return add_rows(cx, &mut group.state);
        }

        let columns = rows.keys().next().map_or(&[][..], |row| &row[..self.plan.key_count]);
        let stored = self.store.get(cx, &group_key(key))?;
        let old =
            stored.as_ref().map(|state| self.result(cx, (key, state), columns)).transpose()?;
        let mut state = stored.unwrap_or_else(|| vec![Value::Null; 1 + 2 * self.plan.calls.len()]);
        add_rows(cx, &mut state)?;

        let group = ChangedGroup { columns: columns.to_vec(), old, state };
        if deferred.is_full() || !self.may_defer(&group) {
            deferred.begin_run(cx, key, group);
            return Ok(());
        }

        let old_bytes = group.old.iter().flatten().map(|row| row_bytes(row)).sum::<usize>();
        let bytes = old_bytes + row_bytes(&group.columns) + row_bytes(&group.state);
        deferred.insert(cx, key, group, bytes);
        Ok(())
    }

    fn finish(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        ChangedGroup { columns, old, state }: ChangedGroup,
        out: &mut Output,
    ) -> Outcome {
        // A retraction takes the same path as its row, so no count is ever negative, and a group
        // without rows has no other state.
        let mut new = None;
        if count_of(&state[0]) != 0 || self.starts_itself() {
            new = Some(self.result(cx, (key, &state), &columns)?);
            self.store.put(cx, &group_key(key), state)?;
        } else if old.is_some() {
            self.store.delete(cx, &group_key(key))?;
        }

        out.replace(cx, old, new)
    }

    fn starts_itself(&self) -> bool {
        self.plan.key_count == 0
    }
}
