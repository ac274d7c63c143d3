//! The first rows of each partition, for a view's LIMIT, DISTINCT ON and ROW_NUMBER.
//!
//! The store has all rows in their order, because any of them can become one of the first. The
//! digests of rows that sort equally decide between them, so the order of arrival does not.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_topology::FirstEntries;

use super::changes::{Changes, Context, Outcome, Output};
use super::deferred::Deferred;
use super::multiset::{self, Bucket, Store, sorted_key};
use super::operator::KeyedOperator;
use crate::plan::view::Top;
use crate::value::{Row, Value};

pub(super) struct FirstRows {
    pub plan: Top,
    pub store: Store,
    /// Whether a later operator of the task can turn one result into many rows. The results are then
    /// not deferred, because the task would keep the fan-out of all in memory.
    pub precedes_fan_out: bool,
}

impl FirstRows {
    /// A retraction follows its row, so each entry has at least one row.
    fn first_entries(&self, cx: &mut Context<'_, '_>, key: &[u8]) -> Outcome<Arc<FirstEntries>> {
        self.store.first_entries(cx, key, (self.plan.offset + self.plan.limit) as usize)
    }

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

impl KeyedOperator for FirstRows {
    /// The first entries of which the next operator has the result.
    type Work = Arc<FirstEntries>;

    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        deferred: &mut Deferred<Arc<FirstEntries>>,
        out: &mut Output,
    ) -> Outcome {
        let is_deferred = deferred.get_mut(cx, key).is_some();
        let before = (!is_deferred).then(|| self.first_entries(cx, key)).transpose()?;

        let Top { key_count, order, .. } = &self.plan;
        for (row, count) in rows {
            let (sort_values, passed) = row[*key_count..].split_at(order.len());
            match sorted_key(key, sort_values, order) {
                Ok(prefix) => _ = multiset::add(cx, self.store, &prefix, passed, count)?,
                Err(failure) => out.add(cx, Err(failure), count)?,
            }
        }

        let Some(before) = before else { return Ok(()) };
        if self.precedes_fan_out || deferred.is_full() {
            return self.finish(cx, key, before, out);
        }

        let bytes = before.iter().map(|(key, value)| key.len() + value.len()).sum();
        deferred.insert(cx, key, before, bytes);
        Ok(())
    }

    fn finish(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        before: Arc<FirstEntries>,
        out: &mut Output,
    ) -> Outcome {
        let after = self.first_entries(cx, key)?;
        if Arc::ptr_eq(&before, &after) {
            return Ok(());
        }

        let mut changes = Changes::default();
        self.add_result(&before, -1, &mut changes)?;
        self.add_result(&after, 1, &mut changes)?;
        changes.rows.into_iter().try_for_each(|(row, count)| out.add(cx, Ok(row), count))
    }
}
