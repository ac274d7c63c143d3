//! Holds a view's results back while it has a row that it cannot compute, so that its topic, and
//! thus its sinks and readers, keep the last complete state.
//!
//! A failure can follow the results of its own transaction, so the decision waits for the commit.
//! Held changes cancel each other in the store of the failures, and so take at most the space of
//! the old and the new rows. Only a view with one task knows all its failures at that moment.

use std::sync::Arc;

use headwater_topology::{Processor, Record, RecordContext};

use super::changes::{Changes, Context, Outcome};
use super::failures::{self, HELD_PREFIX};
use super::multiset::{Bucket, Scan, Store};
use crate::host::Host;

/// The changes that wait for the commit in memory. A larger transaction is decided in parts.
const MAX_PENDING_BYTES: usize = 16 << 20;
/// The memory of a pending batch, beside its rows.
const BATCH_OVERHEAD_BYTES: usize = 512;
/// A task keeps what it writes in memory, so further held changes wait for the next commit.
const MAX_RELEASED_BYTES: usize = 64 << 20;

/// It follows the exchange that gives each batch the digest of its rows' key.
pub(super) struct HeldResults {
    store: Store,
    /// Whether the view's policy is to publish its other rows.
    leaves_out_rows: bool,
    pending: Vec<(Record<Vec<u8>, Changes>, RecordContext)>,
    pending_bytes: usize,
    may_have_held: bool,
}

/// A clone belongs to another task, and shares nothing.
impl Clone for HeldResults {
    fn clone(&self) -> HeldResults {
        HeldResults { pending: Vec::new(), pending_bytes: 0, may_have_held: true, ..*self }
    }
}

impl HeldResults {
    pub fn new(store: Store, host: &Arc<dyn Host>) -> HeldResults {
        HeldResults {
            store,
            leaves_out_rows: host.skips_errors(),
            pending: Vec::new(),
            pending_bytes: 0,
            may_have_held: true,
        }
    }

    fn settle(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        let pending = std::mem::take(&mut self.pending);
        self.pending_bytes = 0;
        let is_incomplete = !self.leaves_out_rows && failures::count(cx, self.store)? > 0;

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
        failures::summarize(cx, self.store, 0)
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

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let Some(changes) = record.value.as_ref().filter(|it| !it.rows.is_empty()) else {
            return Ok(());
        };
        self.pending_bytes += BATCH_OVERHEAD_BYTES + changes.bytes();
        self.pending.push((record, cx.record_context()));

        if self.pending_bytes >= MAX_PENDING_BYTES { self.settle(cx) } else { Ok(()) }
    }

    fn drain(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.settle(cx)
    }
}
