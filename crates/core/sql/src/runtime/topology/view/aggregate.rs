//! The aggregation of a view, which also computes DISTINCT.
//!
//! A group has one store entry with its number of rows, and a count and a sum for each function.
//! MIN, MAX, STRING_AGG and functions with DISTINCT also keep their arguments as a multiset.

use std::collections::BTreeMap;

use bigdecimal::BigDecimal;

use super::changes::{Context, Failure, Outcome, Output, sum};
use super::multiset::{self, Scan, Store, sorted_key};
use super::operator::Operator;
use crate::ast::Direction;
use crate::builtins::aggregate::exact;
use crate::expr::postgres::cast::from_decimal;
use crate::limits::MAX_VIEW_ROW_BYTES;
use crate::plan::view::{Aggregate, AggregateCall, AggregateFunction};
use crate::types::Type;
use crate::value::{Row, Value};

// The first byte of a store key.
const GROUP: u8 = 0;
const ARGUMENTS: u8 = 1;

const DESCENDING: Direction = Direction { descending: true, nulls_first: false };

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
            let (width, sorted, order) = match &call.function {
                AggregateFunction::StringAgg(order) => (2 + order.len(), 2.., &order[..]),
                AggregateFunction::Min => (1, 0.., &[][..]),
                AggregateFunction::Max => (1, 0.., &[DESCENDING][..]),
                AggregateFunction::Count | AggregateFunction::Sum => (1, 1.., &[][..]),
            };
            let args = rest.split_off(..width).expect("a row has the arguments of each function");
            if args[0].is_null() {
                continue;
            }

            let sort_values = &args[sorted];
            let mut count = count;
            if call.is_distinct || !sort_values.is_empty() {
                count = match sorted_key(&arguments_prefix(key, index), sort_values, order) {
                    Ok(prefix) => multiset::add(cx, self.store, &prefix, args, count)?,
                    Err(failure) => out.add(cx, Err(failure), count).map(|()| 0)?,
                };
            }

            slots[0] = sum(count_of(&slots[0]), count)?.into();
            match (&call.function, &call.ty) {
                (AggregateFunction::Sum, Type::Double) => {
                    exact::add_to_sum(&mut slots[1], &args[0], count);
                }
                (AggregateFunction::Sum, _) => {
                    let term = exact::decimal(&args[0]) * BigDecimal::from(count);
                    slots[1] = (exact::decimal(&slots[1]) + term).into();
                }
                _ => {}
            }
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
            let prefix = arguments_prefix(key, index);
            row.push(match call.function {
                AggregateFunction::Count => Ok(count_of(&slots[0]).into()),
                _ if count_of(&slots[0]) == 0 => Ok(Value::Null),
                AggregateFunction::Sum if call.ty == Type::Double => Ok(exact::sum(&slots[1])),
                AggregateFunction::Sum => from_decimal(exact::decimal(&slots[1]), &call.ty)
                    .map_err(|error| Failure::new("SUM", error, group)),
                AggregateFunction::Min | AggregateFunction::Max => {
                    Ok(multiset::first_rows(cx, self.store, &prefix, 1)?.concat().pop().into())
                }
                AggregateFunction::StringAgg(_) => (self.joined_text(cx, &prefix, call)?)
                    .ok_or_else(|| Failure::too_large("a STRING_AGG", MAX_VIEW_ROW_BYTES, group)),
            });
        }
        Ok(row.into_iter().collect())
    }

    /// The result of STRING_AGG; `None` if it is too long.
    fn joined_text(
        &self,
        cx: &mut Context<'_, '_>,
        prefix: &[u8],
        call: &AggregateCall,
    ) -> Outcome<Option<Value>> {
        let mut joined = String::new();
        let mut first_separator = None;
        let mut scan = Scan::new(self.store, prefix, usize::MAX);
        while let Some(bucket) = scan.next(cx)? {
            for member in bucket.members {
                let [text, separator] = [0, 1].map(|it| member.row[it].as_str().unwrap_or(""));
                first_separator.get_or_insert(separator.len());

                let part = [separator, text].concat();
                let copies = if call.is_distinct { 1 } else { member.count.max(0) as usize };
                if part.len().saturating_mul(copies) > MAX_VIEW_ROW_BYTES - joined.len() {
                    return Ok(None);
                }
                joined.push_str(&part.repeat(copies));
            }
        }
        Ok(Some(first_separator.and_then(|length| joined.get(length..)).into()))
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

        if old != new {
            old.map_or(Ok(()), |row| out.add(cx, row, -1))?;
            new.map_or(Ok(()), |row| out.add(cx, row, 1))?;
        }
        Ok(())
    }

    fn starts_itself(&self) -> bool {
        self.plan.key_count == 0
    }
}
