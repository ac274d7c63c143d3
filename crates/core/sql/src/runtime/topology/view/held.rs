//! Holds a view's results back while it has a row that it cannot compute, so that its topic, and
//! thus its sinks and readers, keep the last complete state.
//!
//! A failure can follow the results of its own transaction, so the decision waits for the commit.
//! Held changes cancel each other in a store, and so take at most the space of the old and the new
//! rows. A view with one task has its failures in that store. The tasks of a partitioned view learn
//! of them through [holds](super::holds).

use bigdecimal::{BigDecimal, Zero};
use headwater_topology::{Processor, Record, RecordContext, Schedule, millis};

use super::changes::{Changes, Context, Failure, Outcome};
use super::failures::{self, HELD_PREFIX};
use super::multiset::{Bucket, Scan, Store};
use crate::builtins::aggregate::exact::decimal;

/// The changes that wait for the commit in memory. A larger transaction is decided in parts.
const MAX_PENDING_BYTES: usize = 16 << 20;
/// The memory of a pending batch, beside its rows.
const BATCH_OVERHEAD_BYTES: usize = 512;
/// A task keeps what it writes in memory, so further held changes wait for the next commit.
const MAX_RELEASED_BYTES: usize = 64 << 20;
/// How often a task of a partitioned view continues a release while it gets no records.
const RELEASE_INTERVAL_MS: u64 = 1_000;

/// In the store of a partitioned view, the key of the sum of the holds.
const HOLDS_KEY: [u8; 1] = [0];
/// There, the key that exists while a release is incomplete.
const RELEASING_KEY: [u8; 1] = [1];

/// It follows the exchange that gives each batch the digest of its rows' key.
pub(super) struct HeldResults {
    store: Store,
    is_partitioned: bool,
    /// Whether the view is to publish its other rows while one fails.
    leaves_out_rows: bool,
    pending: Vec<(Record<Vec<u8>, Changes>, RecordContext)>,
    pending_bytes: usize,
    may_have_held: bool,
}

/// A clone belongs to another task, and shares nothing.
impl Clone for HeldResults {
    fn clone(&self) -> HeldResults {
        HeldResults::new(self.store, self.is_partitioned, self.leaves_out_rows)
    }
}

impl HeldResults {
    pub fn new(store: Store, is_partitioned: bool, leaves_out_rows: bool) -> HeldResults {
        HeldResults {
            store,
            is_partitioned,
            leaves_out_rows,
            pending: Vec::new(),
            pending_bytes: 0,
            may_have_held: true,
        }
    }

    fn holds(&self, cx: &mut Context<'_, '_>) -> Outcome<BigDecimal> {
        let stored = self.store.get(cx, &HOLDS_KEY.into())?;
        Ok(stored.iter().flatten().map(decimal).sum())
    }

    fn has_failures(&self, cx: &mut Context<'_, '_>) -> Outcome<bool> {
        match self.is_partitioned {
            true => Ok(!self.holds(cx)?.is_zero()),
            false => Ok(failures::count(cx, self.store)? > 0),
        }
    }

    /// Adds up the holds of a partitioned view, and passes its failures on.
    fn note_failures(&self, cx: &mut Context<'_, '_>, changes: &mut Changes) -> Outcome {
        let added = changes.take_holds();
        if !added.is_zero() {
            let total = self.holds(cx)? + added;
            self.store.put(cx, &HOLDS_KEY.into(), vec![total.into()])?;
        }

        let failures = std::mem::take(&mut changes.failures);
        Changes { failures, ..Changes::default() }.forward(cx, Vec::new())
    }

    /// An incomplete release of one task counts as a failure of the view, so that it is not read.
    fn report_release(&self, cx: &mut Context<'_, '_>, is_releasing: bool) -> Outcome {
        let key = RELEASING_KEY.into();
        match (self.store.get(cx, &key)?.is_some(), is_releasing) {
            (false, true) => self.store.put(cx, &key, vec![true.into()])?,
            (true, false) => self.store.delete(cx, &key)?,
            _ => return Ok(()),
        }

        let failures = [(Failure::of_release().to_row(), if is_releasing { 1 } else { -1 })].into();
        let now_ms = cx.now_ms();
        Changes { failures, ..Changes::default() }.forward_at(cx, Vec::new(), now_ms)
    }

    fn settle(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        let pending = std::mem::take(&mut self.pending);
        self.pending_bytes = 0;
        let is_incomplete = !self.leaves_out_rows && self.has_failures(cx)?;

        self.may_have_held =
            is_incomplete || self.may_have_held && failures::has_held(cx, self.store)?;
        if !self.may_have_held {
            return pending.into_iter().try_for_each(|(record, context)| {
                cx.with_record_context(context, |cx| cx.forward(record))
            });
        }
        if is_incomplete && pending.is_empty() {
            return Ok(());
        }

        // New changes join the held ones, whose rows they can retract.
        pending.into_iter().try_for_each(|(record, _)| self.hold(cx, record))?;
        if !is_incomplete {
            self.release(cx)?;
        }
        if !self.is_partitioned {
            return failures::summarize(cx, self.store, 0);
        }
        let is_releasing = !is_incomplete && failures::has_held(cx, self.store)?;
        self.report_release(cx, is_releasing)
    }

    fn hold(&self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let key = [&HELD_PREFIX[..], &record.key.unwrap_or_default()].concat();
        let mut bucket = Bucket::read(cx, self.store, key)?;
        for (row, count) in record.value.unwrap_or_default().rows {
            bucket.add(&row, count)?;
        }
        bucket.write(cx, self.store)
    }

    fn release(&self, cx: &mut Context<'_, '_>) -> Outcome {
        let (mut scan, mut bytes) = (Scan::new(self.store, &HELD_PREFIX, usize::MAX), 0);
        while bytes < MAX_RELEASED_BYTES
            && let Some(Bucket { key, members }) = scan.next(cx)?
        {
            self.store.delete(cx, &key)?;
            let rows = members.into_iter().map(|member| (member.row, member.count)).collect();
            let changes = Changes { rows, ..Changes::default() };
            bytes += BATCH_OVERHEAD_BYTES + changes.bytes();

            let now_ms = cx.now_ms();
            changes.forward_at(cx, key[HELD_PREFIX.len()..].to_vec(), now_ms)?;
        }
        Ok(())
    }
}

impl Processor<Vec<u8>, Changes> for HeldResults {
    type Key = Vec<u8>;
    type Value = Changes;

    fn init(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        if self.is_partitioned {
            cx.schedule_maintenance(millis(RELEASE_INTERVAL_MS));
        }
        Ok(())
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, _: Schedule) -> Outcome {
        if self.may_have_held && (self.leaves_out_rows || !self.has_failures(cx)?) {
            cx.request_commit();
        }
        Ok(())
    }

    fn process(
        &mut self,
        cx: &mut Context<'_, '_>,
        mut record: Record<Vec<u8>, Changes>,
    ) -> Outcome {
        let Some(changes) = &mut record.value else { return Ok(()) };
        if self.is_partitioned && !changes.failures.is_empty() {
            self.note_failures(cx, changes)?;
        }
        if changes.rows.is_empty() {
            return Ok(());
        }

        self.pending_bytes += BATCH_OVERHEAD_BYTES + changes.bytes();
        self.pending.push((record, cx.record_context()));

        if self.pending_bytes >= MAX_PENDING_BYTES { self.settle(cx) } else { Ok(()) }
    }

    fn drain(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.settle(cx)
    }
}
