//! Buffers the poll results that the program has not taken from the client thread yet. The result
//! of a dropped future stays here, so nothing is lost.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use headwater_base::TopicPartition;

use crate::consumer::{Batch, ConsumerEvent, Offsets, SharedRecord};
use crate::error::Result;

#[derive(Default)]
pub(super) struct Unread(Mutex<State>);

#[derive(Default)]
struct State {
    records: Batch,
    /// A buffered rebalance event or error. While it is set, no records are buffered.
    other: Option<Result<ConsumerEvent>>,
    /// The number of poll results stored so far.
    results: u64,
}

/// Permission to poll the underlying consumer once. A poll marks all earlier records as processed,
/// so a permit is issued only when no unread records are buffered. A cancelled call's permit
/// expires when the next poll result arrives.
#[derive(Clone, Copy)]
pub(super) struct PollPermit(u64);

impl Unread {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns a permit to poll the consumer again; `None` while the application has not taken the
    /// earlier results.
    pub(super) fn permit(&self) -> Option<PollPermit> {
        let state = self.lock();
        (state.records.is_empty() && state.other.is_none()).then_some(PollPermit(state.results))
    }

    pub(super) fn is_valid(&self, permit: PollPermit) -> bool {
        self.lock().results == permit.0
    }

    pub(super) fn put(&self, polled: Result<ConsumerEvent>) {
        let mut state = self.lock();
        match polled {
            Ok(ConsumerEvent::Records(batch)) if batch.is_empty() => return,
            Ok(ConsumerEvent::Records(batch)) => state.records = batch,
            other => state.other = Some(other),
        }
        state.results += 1;
    }

    /// Takes the buffered result; an empty batch if there is none.
    pub(super) fn take_event(&self) -> Result<ConsumerEvent> {
        let state = &mut *self.lock();
        state
            .other
            .take()
            .unwrap_or_else(|| Ok(ConsumerEvent::Records(std::mem::take(&mut state.records))))
    }

    /// Takes the next buffered record, if any. A buffered error is returned instead; any other
    /// buffered event is discarded, because the application no longer waits for it.
    pub(super) fn take_record(&self) -> Result<Option<SharedRecord>> {
        let mut state = self.lock();
        state.other.take().transpose()?;
        Ok(state.records.pop_front())
    }

    /// Rewinds each partition's entry in `positions` to its first buffered record that the
    /// application has not yet received.
    pub(super) fn hold_back(&self, positions: &mut Offsets) {
        for (partition, offset) in self.lock().records.first_offsets() {
            if let Some(position) = positions.get_mut(&partition) {
                position.offset = offset;
            }
        }
    }

    /// Discards the buffered records, and returns the offset at which each partition must resume.
    pub(super) fn give_back(&self) -> BTreeMap<TopicPartition, i64> {
        std::mem::take(&mut self.lock().records).first_offsets().collect()
    }

    /// Discards an unread rebalance event after the group membership has ended. An unread error is
    /// kept.
    pub(super) fn discard_event(&self) {
        self.lock().other.take_if(|other| other.is_ok());
    }
}
