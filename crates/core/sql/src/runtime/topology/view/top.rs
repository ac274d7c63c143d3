//! The first rows of each partition, for a view's LIMIT, DISTINCT ON and ROW_NUMBER.
//!
//! The store has all rows in their order, because any of them can become one of the first. The
//! digests of rows that sort equally decide between them, so the order of arrival does not.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_topology::FirstEntries;

use super::changes::{Changes, Context, Outcome, Output};
use super::multiset::{self, Bucket, Store, sorted_key};
use super::operator::Operator;
use crate::plan::view::Top;
use crate::value::{Row, Value};

pub(super) struct FirstRows {
    pub plan: Top,
    pub store: Store,
}

impl FirstRows {
    /// Adds the result for a partition to `changes`, with the count `sign`.
    fn add_result(&self, first: &FirstEntries, sign: i64, changes: &mut Changes) -> Outcome {
        let Top { offset, limit, is_numbered, .. } = self.plan;
        let buckets = first.iter().map(Bucket::of_entry).collect::<Outcome<Vec<_>>>()?;
        let members = buckets.into_iter().flat_map(|bucket| bucket.members);
        let rows = members.flat_map(|it| std::iter::repeat_n(it.row, it.count.max(0) as usize));

        for (mut row, number) in rows.zip(1..).skip(offset as usize).take(limit as usize) {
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
        // A retraction follows its row, so each entry has at least one row.
        let Top { key_count, order, offset, limit, .. } = &self.plan;
        let entry_count = (offset + limit) as usize;
        let before = self.store.first_entries(cx, key, entry_count)?;

        for (row, count) in rows {
            let (sort_values, passed) = row[*key_count..].split_at(order.len());
            match sorted_key(key, sort_values, order) {
                Ok(prefix) => _ = multiset::add(cx, self.store, &prefix, passed, count)?,
                Err(failure) => out.add(cx, Err(failure), count)?,
            }
        }

        let after = self.store.first_entries(cx, key, entry_count)?;
        if Arc::ptr_eq(&before, &after) {
            return Ok(());
        }

        let mut changes = Changes::default();
        self.add_result(&before, -1, &mut changes)?;
        self.add_result(&after, 1, &mut changes)?;
        changes.rows.into_iter().try_for_each(|(row, count)| out.add(cx, Ok(row), count))
    }
}
