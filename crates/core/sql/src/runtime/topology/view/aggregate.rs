//! The aggregation of a view, which also computes DISTINCT.
//!
//! A group has one store entry with its number of rows, and a count and a sum for each function.
//! Functions that sort or have DISTINCT also keep their arguments as a multiset.

use std::collections::BTreeMap;

use super::changes::{Context, Failure, Outcome, Output, sum};
use super::multiset::{self, Bucket, Scan, Store, sorted_key};
use super::operator::Operator;
use crate::plan::view::Aggregate;
use crate::value::{Row, Value};

// The first byte of a store key.
const GROUP: u8 = 0;
const ARGUMENTS: u8 = 1;

pub(super) struct Grouping {
    pub plan: Aggregate,
    pub store: Store,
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

impl Operator for Grouping {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome {
        let group = rows.keys().next().map_or(&[][..], |row| &row[..self.plan.key_count]);
        let group_key = [&[GROUP], key].concat();

        let stored = self.store.get(cx, &group_key)?;
        let old = stored.as_ref().map(|state| self.result(cx, (key, state), group)).transpose()?;
        let mut state = stored.unwrap_or_else(|| vec![Value::Null; 1 + 2 * self.plan.calls.len()]);
        for (row, count) in &rows {
            self.add(cx, (key, &mut state), (row, *count), out)?;
        }

        // A retraction takes the same path as its row, so no count is ever negative, and a group
        // without rows has no other state.
        let mut new = None;
        if count_of(&state[0]) != 0 || self.starts_itself() {
            new = Some(self.result(cx, (key, &state), group)?);
            self.store.put(cx, &group_key, state)?;
        } else {
            self.store.delete(cx, &group_key)?;
        }

        out.replace(cx, old, new)
    }

    fn starts_itself(&self) -> bool {
        self.plan.key_count == 0
    }
}
