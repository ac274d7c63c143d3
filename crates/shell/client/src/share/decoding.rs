//! Decodes a ShareFetch response in parts, so that a poll's memory is bounded. The records beyond the
//! bound are kept for the next polls, because a release would count towards their delivery limit.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::TopicIdPartition;
use headwater_protocol::messages::share_fetch_response::AcquiredRecords;
use headwater_records::Scratch;

use super::records::{Acquired, Slot};
use super::{Core, State};
use crate::consumer::SharedRecord;
use crate::error::Result;
use crate::machine::decode::BatchReader;
use crate::machine::poll_budget::PollBudget;
use crate::machine::share::{Acknowledgements, Run, gaps, kind};

/// The part of a ShareFetch response that has not been decoded.
#[derive(Default)]
pub(super) struct Undecoded {
    pub node: i32,
    pub lock_duration: Duration,
    pub partitions: VecDeque<AcquiredBatches>,
}

/// One partition's batches, and the ranges of offsets in them that were acquired.
pub(super) struct AcquiredBatches {
    pub topic: Arc<str>,
    pub partition: TopicIdPartition,
    pub reader: BatchReader,
    pub ranges: VecDeque<AcquiredRecords>,
}

impl AcquiredBatches {
    /// Appends acquired records to `slots`, and removes their offsets from the ranges. Offsets
    /// without a record are added to `missing` as gaps. Those from a corrupt batch onward are
    /// released, so that the delivery count limit ends the retries.
    fn decode(
        &mut self,
        budget: &mut PollBudget,
        slots: &mut Vec<Slot>,
        missing: &mut Vec<Run>,
    ) -> Result<()> {
        let mut records = Vec::new();
        let outcome = self.reader.take_within(budget, &mut Scratch::new(), &mut records);
        let mut records = records.into_iter().peekable();

        let position = self.reader.position();
        let is_finished = outcome.is_err() || self.reader.is_done();
        let last_read = if is_finished { i64::MAX } else { position.saturating_sub(1) };

        while let Some(range) = self.ranges.front_mut().filter(|it| it.first_offset <= last_read) {
            let last = range.last_offset.min(last_read);
            let first_slot = slots.len();
            while let Some(located) = records.next_if(|record| record.offset <= last) {
                if located.offset >= range.first_offset {
                    let topic = Arc::clone(&self.topic);
                    let record = SharedRecord::new(topic, self.partition.partition.0, located);
                    slots.push(Slot::new(record, range.delivery_count));
                }
            }

            let offsets = slots[first_slot..].iter().map(|slot| slot.record.offset());
            missing.extend(gaps(range.first_offset..=last, offsets, kind::GAP));
            if last < range.last_offset {
                range.first_offset = last + 1;
            } else {
                self.ranges.pop_front();
            }
        }

        if outcome.is_err() {
            let unread = missing.iter_mut().filter(|run| run.last >= position);
            unread.for_each(|run| run.kind = kind::RELEASE);
        }
        outcome
    }
}

impl Core {
    /// Decodes the records of the next poll, unless they are ready or no response has any.
    pub(super) fn decode_next(&self, state: &mut State) {
        while state.decoded.is_none()
            && let Some(response) = state.undecoded.front_mut()
        {
            let session = &mut state.nodes.entry(response.node).or_default().session;
            let mut budget = PollBudget::of_fetch(usize::MAX, self.config.fetch_max_bytes);
            let mut acquired = Acquired {
                node: response.node,
                generation: session.generation(),
                lock_duration: response.lock_duration,
                ..Acquired::default()
            };

            while let Some(batches) = response.partitions.front_mut() {
                let partition = batches.partition;
                let first_slot = acquired.slots.len();
                let mut runs = Vec::new();
                if let Err(error) = batches.decode(&mut budget, &mut acquired.slots, &mut runs) {
                    state.error.get_or_insert(error);
                }

                acquired.partitions.push((partition, first_slot..acquired.slots.len()));
                if !runs.is_empty() {
                    session.acknowledge(Acknowledgements { partition, runs, receiver: None });
                }
                if !batches.ranges.is_empty() {
                    break;
                }
                response.partitions.pop_front();
            }

            if response.partitions.is_empty() {
                state.undecoded.pop_front();
            }
            state.decoded = (!acquired.slots.is_empty()).then(|| Arc::new(acquired));
        }
    }
}
