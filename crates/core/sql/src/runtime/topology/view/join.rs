//! The join of a view: inner, outer or mark, with any number of rows for a key on each side.
//!
//! One store has the rows of both sides, under their side and join key. A change is joined with the
//! stored rows of the other side, and then stored itself.

use std::collections::BTreeMap;

use super::changes::{Context, Outcome, Output, overflow, sum};
use super::multiset::{Bucket, Member, Scan, Store};
use super::operator::{Operator, check_fan_out, holds};
use crate::expr::eval::Program;
use crate::plan::view::{Join, Matching};
use crate::runtime::relational::{pair, unpaired};
use crate::value::{Row, Value, row_bytes};

/// Applies the changes of the left side (0) or the right side (1).
pub(super) struct JoinSide {
    pub side: usize,
    pub plan: Join,
    pub condition: Option<Program>,
    pub store: Store,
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
            check_fan_out(out.total_bytes)?;
        }
        Ok(())
    }
}

impl Operator for JoinSide {
    fn apply(
        &self,
        cx: &mut Context<'_, '_>,
        key: &[u8],
        rows: BTreeMap<Row, i64>,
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
            self.visit_other_side(cx, key, &mut changes, out)?;
        }

        let is_preserved = kind.preserves(self.side);
        for Member { row, count, matches } in changes {
            if can_match {
                let mut bucket = Bucket::of(cx, self.store, &prefix(self.side, key), &row)?;
                bucket.add(&row, count)?.matches = if is_preserved { matches } else { 0 };
                bucket.write(cx, self.store)?;
            }
            if let Some(row) = unpaired(&self.plan, self.side, &row, matches > 0) {
                out.add(cx, Ok(row), count)?;
            }
        }
        Ok(())
    }
}
