//! The window functions of a view.
//!
//! One change can affect every row of its partition, so the whole partition is computed again. To
//! do that once for many changes, they wait in the store for a punctuation.

use headwater_topology::{Clock, Processor, Record, Schedule, millis};

use super::changes::{Changes, Context, Failure, Outcome, Output};
use super::multiset::{self, Scan, Store};
use super::operator::check_fan_out;
use crate::plan::view::Window;
use crate::runtime::relational::sort_key;
use crate::runtime::relational::window::Results;
use crate::sortable;
use crate::value::{Row, Value, row_bytes};

// The first byte of a store key.
const APPLIED: u8 = 0;
const WAITING: u8 = 1;

const MIN_DELAY_MS: u64 = 50;
/// The delay grows with the rows of the last computation, so that a backlog still advances.
const ROWS_PER_DELAY_MS: u64 = 100;
/// A punctuation leaves further changes to the next one once it has written this much.
const PUNCTUATION_BYTES: usize = 32 << 20;

#[derive(Clone)]
pub(super) struct WindowFunctions {
    plan: Window,
    store: Store,
    max_row_bytes: usize,
    is_scheduled: bool,
    computed_rows: u64,
    /// The store key at which the next punctuation continues, so that each partition gets its turn.
    next_key: Vec<u8>,
}

impl WindowFunctions {
    pub fn new(plan: Window, store: Store, max_row_bytes: usize) -> WindowFunctions {
        WindowFunctions {
            plan,
            store,
            max_row_bytes,
            is_scheduled: false,
            computed_rows: 0,
            next_key: Vec::new(),
        }
    }

    fn schedule(&mut self, cx: &mut Context<'_, '_>) {
        if !std::mem::replace(&mut self.is_scheduled, true) {
            cx.schedule(
                millis(MIN_DELAY_MS + self.computed_rows / ROWS_PER_DELAY_MS),
                Clock::WallClock,
            );
        }
    }

    fn applied_rows(&self, cx: &mut Context<'_, '_>, prefix: &[u8]) -> Outcome<Vec<Row>> {
        let (mut rows, mut bytes) = (Vec::new(), 0_usize);
        let mut scan = Scan::new(self.store, prefix, usize::MAX);
        while let Some(bucket) = scan.next(cx)? {
            for member in bucket.members {
                let copies = member.count.max(0) as usize;
                bytes = bytes.saturating_add(row_bytes(&member.row).saturating_mul(copies));
                check_fan_out(bytes)?;
                rows.extend(std::iter::repeat_n(member.row, copies));
            }
        }
        Ok(rows)
    }

    /// The next partition that has waiting changes.
    fn next_partition(&mut self, cx: &mut Context<'_, '_>) -> Outcome<Option<Row>> {
        for start in [std::mem::take(&mut self.next_key), Vec::new()] {
            if let Some(bucket) =
                Scan::new(self.store, &[WAITING], 1).starting_at(start).next(cx)?
            {
                let key = &bucket.members[0].row[..self.plan.key_count];
                self.next_key = sortable::end_of(&sort_key(&[WAITING], key, &[]));
                return Ok(Some(key.to_vec()));
            }
        }
        Ok(None)
    }

    /// Applies the waiting changes of one partition, and emits the difference between its results.
    /// Returns the size of both.
    fn update(&mut self, cx: &mut Context<'_, '_>, key: &[Value]) -> Outcome<usize> {
        let [applied, waiting] = [APPLIED, WAITING].map(|kind| sort_key(&[kind], key, &[]));
        let mut old = Results::new(&self.plan, self.applied_rows(cx, &applied)?);

        let mut out = Output::new(self.max_row_bytes);
        let mut scan = Scan::new(self.store, &waiting, usize::MAX);
        while out.total_bytes < PUNCTUATION_BYTES
            && let Some(mut bucket) = scan.next(cx)?
        {
            for member in bucket.members.drain(..) {
                multiset::add(cx, self.store, &applied, &member.row[key.len()..], member.count)?;
                out.total_bytes += row_bytes(&member.row);
            }
            bucket.write(cx, self.store)?;
        }
        let mut new = Results::new(&self.plan, self.applied_rows(cx, &applied)?);

        // Both results are in the order of their input rows, so they are merged.
        let failure = |error| Failure::new("a window function", error, key);
        loop {
            let (takes_old, takes_new) = match (old.upcoming(), new.upcoming()) {
                (None, None) => return out.flush(cx).map(|()| out.total_bytes),
                (Some(old), Some(new)) => (old <= new, new <= old),
                (old, new) => (old.is_some(), new.is_some()),
            };
            let [before, after] =
                [(takes_old, &mut old), (takes_new, &mut new)].map(|(takes, results)| {
                    takes.then_some(results)?.next().map(|row| row.map_err(failure))
                });

            self.computed_rows += 1;
            out.replace(cx, before, after)?;
            check_fan_out(out.total_bytes)?;
        }
    }
}

impl Processor<Vec<u8>, Changes> for WindowFunctions {
    type Key = Vec<u8>;
    type Value = Changes;

    /// Changes can have been committed while they waited.
    fn init(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.schedule(cx);
        Ok(())
    }

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let Changes { rows, failures } = record.value.unwrap_or_default();
        let prefix = [&[WAITING][..], &record.key.unwrap_or_default()].concat();
        for (row, count) in rows {
            multiset::add(cx, self.store, &prefix, &row, count)?;
            self.schedule(cx);
        }
        Changes { failures, ..Changes::default() }.forward(cx, Vec::new())
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, schedule: Schedule) -> Outcome {
        cx.cancel(schedule);
        (self.is_scheduled, self.computed_rows) = (false, 0);

        let mut bytes = 0;
        while bytes < PUNCTUATION_BYTES {
            let Some(key) = self.next_partition(cx)? else { return Ok(()) };
            bytes += self.update(cx, &key)?;
        }
        self.schedule(cx);
        Ok(())
    }
}
