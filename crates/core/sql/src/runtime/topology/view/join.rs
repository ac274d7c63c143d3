//! The join of a view: inner, outer or mark, with any number of rows for a key on each side.
//!
//! One store has the rows of both sides, under their side and join key. A change is joined with the
//! stored rows of the other side, and then stored itself.
//!
//! If those rows are many, the changes of the key wait for the commit. Most then cancel each other,
//! such as all but the first and the last result of an aggregate. The other side is meanwhile joined
//! with the rows from before these changes, which the changes then retract.

use std::collections::BTreeMap;

use headwater_topology::Error;

use super::changes::{Context, Outcome, Output, add_count, overflow, sum};
use super::deferred::Deferred;
use super::multiset::{Bucket, Member, Scan, Store};
use super::operator::{KeyedOperator, check_fan_out};
use super::steps::holds;
use crate::expr::eval::Program;
use crate::limits::MAX_FAN_OUT_BYTES;
use crate::plan::view::{Join, Matching};
use crate::runtime::relational::{pair, unpaired};
use crate::value::{Row, Value, row_bytes};

/// The fan-out of all changes that one side defers. A task cannot commit between them.
const MAX_DEFERRED_FAN_OUT_BYTES: usize = 8 << 20;
/// The same for keys with one update of a row that changes often, such as an aggregate's result.
const MAX_REPEATED_FAN_OUT_BYTES: usize = MAX_FAN_OUT_BYTES;
/// The number of updates that one key can defer. Their fan-out is estimated before the rows that the
/// other side gets until the commit.
const MAX_DEFERRED_UPDATES: usize = 16;

/// The store key of the number of different rows of each side, in a join with [`Join::max_rows`].
const SIZES_KEY: [u8; 1] = [2];

/// Applies the changes of the left side (0) or the right side (1).
pub(super) struct JoinSide {
    pub side: usize,
    pub plan: Join,
    pub condition: Option<Program>,
    pub store: Store,
    /// Whether many input records are expected to change the same row of this side.
    pub has_repeated_changes: bool,
}

/// The sum of the changes of one key that have not been joined yet.
pub(super) struct WaitingChanges {
    rows: BTreeMap<Row, i64>,
    /// The estimated fan-out of one update, which retracts a row and adds another.
    update_bytes: usize,
    /// The number of updates whose fan-out has been added to [`Deferred::fan_out_bytes`].
    reserved_updates: usize,
}

impl WaitingChanges {
    /// The number of changed rows if `later` were added.
    fn row_count_with(&self, later: &BTreeMap<Row, i64>) -> usize {
        later.iter().fold(self.rows.len(), |row_count, (row, count)| match self.rows.get(row) {
            None => row_count + 1,
            Some(earlier) if earlier.checked_add(*count) == Some(0) => row_count - 1,
            Some(_) => row_count,
        })
    }
}

fn updates_in(row_count: usize) -> usize {
    row_count.div_ceil(2)
}

fn prefix(side: usize, key: &[u8]) -> Vec<u8> {
    [&[side as u8], key].concat()
}

impl JoinSide {
    /// Joins the changes with one stored row of the other side, and updates the matches of all.
    fn visit(
        &self,
        cx: &mut Context<'_, '_>,
        changes: &mut [Member],
        other: &mut Member,
        out: &mut Output,
    ) -> Outcome {
        let other_side = 1 - self.side;
        let mut matches = other.matches;
        for change in changes {
            let row = pair(self.side, &change.row, &other.row);
            let count = change.count.checked_mul(other.count).ok_or_else(overflow)?;
            match self.condition.as_ref().map_or(Ok(true), |it| holds(it, &row)) {
                Ok(true) => {
                    change.matches = sum(change.matches, other.count)?;
                    matches = sum(matches, change.count)?;
                    if self.plan.kind != Matching::Mark {
                        out.add(cx, Ok(row), count)?;
                    }
                }
                Ok(false) => {}
                Err(failure) => out.add(cx, Err(failure), count)?,
            }
        }

        if !self.plan.kind.preserves(other_side) {
            return Ok(());
        }
        if (matches > 0) != (other.matches > 0) {
            for (matches, count) in [(other.matches, -other.count), (matches, other.count)] {
                let row = unpaired(&self.plan, other_side, &other.row, matches > 0);
                row.map_or(Ok(()), |row| out.add(cx, Ok(row), count))?;
            }
        }
        other.matches = matches;
        Ok(())
    }

    fn visit_other_side(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        changes: &mut [Member],
        allowed_records: usize,
        out: &mut Output,
    ) -> Outcome {
        let mut scan = Scan::cached(cx, self.store, &prefix(1 - self.side, key))?;
        while let Some(mut bucket) = scan.next(cx)? {
            let mut changed_bytes = 0;
            for other in &mut bucket.members {
                let before = other.matches;
                self.visit(cx, changes, other, out)?;
                changed_bytes += if other.matches == before { 0 } else { row_bytes(&other.row) };
            }

            if changed_bytes > 0 {
                bucket.write(cx, self.store)?;
            }
            out.total_bytes += changed_bytes;
            check_fan_out(out.total_bytes / allowed_records)?;
        }
        Ok(())
    }

    /// Joins and stores changes. They may have the fan-out of `allowed_records` input records.
    fn join(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        allowed_records: usize,
        out: &mut Output,
    ) -> Outcome {
        let Join { kind, key_count, .. } = self.plan;
        // A key with a NULL never has a match, so its rows are not stored.
        let can_match = rows.keys().take(1).all(|row| !row[..key_count].iter().any(Value::is_null));
        let change = |(mut row, count): (Row, i64)| Member {
            row: row.split_off(key_count),
            count,
            matches: 0,
        };
        let mut changes: Vec<Member> = rows.into_iter().map(change).collect();

        if can_match {
            self.visit_other_side(cx, key, &mut changes, allowed_records, out)?;
        }

        let is_preserved = kind.preserves(self.side);
        let mut added_rows = 0;
        for Member { row, count, matches } in changes {
            if can_match {
                let mut bucket = Bucket::of(cx, self.store, &prefix(self.side, key), &row)?;
                let member = bucket.add(&row, count)?;
                member.matches = if is_preserved { matches } else { 0 };
                added_rows += i64::from(member.count != 0) - i64::from(member.count != count);
                bucket.write(cx, self.store)?;
            }
            if let Some(row) = unpaired(&self.plan, self.side, &row, matches > 0) {
                out.add(cx, Ok(row), count)?;
            }
        }
        self.check_size(cx, added_rows)
    }

    /// Stops a join without a key whose sides are both large, because each change of one visits all
    /// rows of the other.
    fn check_size(&self, cx: &mut Context<'_, '_>, added_rows: i64) -> Outcome {
        let Some(max_rows) = self.plan.max_rows.filter(|_| added_rows != 0) else { return Ok(()) };
        let stored = self.store.get(cx, &SIZES_KEY.into())?.unwrap_or_default();
        let mut sizes = [0, 1].map(|side| stored.get(side).and_then(Value::as_i64).unwrap_or(0));
        sizes[self.side] += added_rows;

        if sizes.iter().all(|rows| rows.unsigned_abs() > max_rows) {
            return Err(Error::Processor(format!(
                "Both sides of a join without an equality have more than {max_rows} rows. Add an \
                 equality between them, or filter or aggregate one side. For OR, combine one join \
                 for each equality with UNION."
            )));
        }
        self.store.put(cx, &SIZES_KEY.into(), sizes.map(Value::from).into())
    }

    /// How much more fan-out can be deferred for a key that would then have `updates` updates.
    fn free_bytes(&self, updates: usize, deferred_bytes: usize) -> usize {
        let limit = match updates {
            0..=1 if self.has_repeated_changes => MAX_REPEATED_FAN_OUT_BYTES,
            0..=MAX_DEFERRED_UPDATES => MAX_DEFERRED_FAN_OUT_BYTES,
            _ => 0,
        };
        limit.saturating_sub(deferred_bytes)
    }

    /// Estimates the fan-out of an update of `row`, but stops counting above `max_bytes`. Returns
    /// `None` if the other side has so few rows that deferring would save nothing.
    fn update_bytes(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        row: &[Value],
        max_bytes: usize,
    ) -> Outcome<Option<usize>> {
        let mut scan = Scan::cached(cx, self.store, &prefix(1 - self.side, key))?;
        if scan.is_in_memory() {
            return Ok(None);
        }

        let own_bytes = row_bytes(row);
        let mut bytes = own_bytes;
        while bytes <= max_bytes
            && let Some(bucket) = scan.next(cx)?
        {
            let pairs = bucket.members.iter().map(|other| own_bytes + row_bytes(&other.row));
            bytes += 2 * pairs.sum::<usize>();
        }
        Ok(Some(bytes))
    }

    /// Defers the changes of a key that has no waiting ones, or else returns them.
    fn defer(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        deferred: &mut Deferred<WaitingChanges>,
    ) -> Outcome<Option<BTreeMap<Row, i64>>> {
        // A row that is only inserted is seldom changed again before the commit.
        let may_cancel = self.has_repeated_changes || rows.values().any(|count| *count < 0);
        let Some(first) = rows.keys().next().filter(|_| may_cancel && !deferred.is_full()) else {
            return Ok(Some(rows));
        };

        let updates = updates_in(rows.len());
        let max_bytes = self.free_bytes(updates, deferred.fan_out_bytes) / updates;
        let Some(update_bytes) = self.update_bytes(cx, key, first, max_bytes)? else {
            return Ok(Some(rows));
        };

        // One update costs the same now and at the commit, however large its fan-out is.
        let is_only = self.has_repeated_changes && updates == 1 && deferred.fan_out_bytes == 0;
        if update_bytes > max_bytes && !is_only {
            return Ok(Some(rows));
        }

        let memory_bytes = rows.keys().map(|row| row_bytes(row)).sum();
        deferred.fan_out_bytes += updates * update_bytes;
        let waiting = WaitingChanges { rows, update_bytes, reserved_updates: updates };
        deferred.insert(cx, key, waiting, memory_bytes);
        Ok(None)
    }
}

impl KeyedOperator for JoinSide {
    type Work = WaitingChanges;

    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
        deferred: &mut Deferred<WaitingChanges>,
        out: &mut Output,
    ) -> Outcome {
        let deferred_bytes = deferred.fan_out_bytes;
        let Some(waiting) = deferred.get_mut(cx, key) else {
            let refused = self.defer(cx, key, rows, deferred)?;
            return refused.map_or(Ok(()), |rows| self.join(cx, key, rows, 1, out));
        };

        let updates = updates_in(waiting.row_count_with(&rows));
        let added_bytes = updates.saturating_sub(waiting.reserved_updates) * waiting.update_bytes;
        if added_bytes <= self.free_bytes(updates, deferred_bytes) {
            rows.into_iter()
                .try_for_each(|(row, count)| add_count(&mut waiting.rows, row, count))?;
            waiting.reserved_updates = updates.max(waiting.reserved_updates);
            deferred.fan_out_bytes += added_bytes;
            return Ok(());
        }

        // A retraction must follow its row, so the waiting changes go first. They are not part of
        // the current record's fan-out.
        let waiting = deferred.remove(key).expect("the key has waiting changes");
        deferred.fan_out_bytes -= waiting.reserved_updates * waiting.update_bytes;
        let record_bytes = std::mem::take(&mut out.total_bytes);
        self.finish(cx, key, waiting, out)?;
        out.total_bytes = record_bytes;
        self.join(cx, key, rows, 1, out)
    }

    fn finish(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        WaitingChanges { rows, .. }: WaitingChanges,
        out: &mut Output,
    ) -> Outcome {
        match updates_in(rows.len()) {
            0 => Ok(()),
            updates => self.join(cx, key, rows, updates, out),
        }
    }
}
