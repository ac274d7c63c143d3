//! The first rows of each partition, for a view's LIMIT, DISTINCT ON and ROW_NUMBER.
//!
//! The store has all rows in their order, because any of them can become one of the first. The
//! digests of rows that sort equally decide between them, so the order of arrival does not.

use std::collections::BTreeMap;

use super::changes::{Changes, Context, Outcome, Output};
use super::multiset::{self, Store, sorted_key};
use super::operator::Operator;
use crate::plan::view::Top;
use crate::value::{Row, Value};

pub(super) struct FirstRows {
    pub plan: Top,
    pub store: Store,
}

impl FirstRows {
    /// Adds the result for a partition to `changes`, with the count `sign`.
    fn add_result(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        sign: i64,
        changes: &mut Changes,
    ) -> Outcome {
        let Top { offset, limit, is_numbered, .. } = self.plan;
        let rows = multiset::first_rows(cx, self.store, key, (offset + limit) as usize)?;
        for (mut row, number) in rows.into_iter().zip(1..).skip(offset as usize) {
            row.extend(is_numbered.then_some(Value::BigInt(number)));
            *changes.rows.entry(row).or_default() += sign;
        }
        Ok(())
    }
}

impl Operator for FirstRows {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        out: &mut Output,
    ) -> Outcome {
        let Top { key_count, order, .. } = &self.plan;
        let mut changes = Changes::default();
        self.add_result(cx, key, -1, &mut changes)?;

        for (row, count) in rows {
            let (sort_values, passed) = row[*key_count..].split_at(order.len());
            match sorted_key(key, sort_values, order) {
                Ok(prefix) => _ = multiset::add(cx, self.store, &prefix, passed, count)?,
                Err(failure) => out.add(cx, Err(failure), count)?,
            }
        }

        self.add_result(cx, key, 1, &mut changes)?;
        changes.rows.into_iter().try_for_each(|(row, count)| out.add(cx, Ok(row), count))
    }
}
