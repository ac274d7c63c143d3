//! Applies the rule of [`headwater_log::producer::gaps`] to the batches that producers send.

use headwater_log::producer::gaps::Gap;
use headwater_records::BatchHeader;

use super::{Partition, State};

/// From this Produce version on, a transactional producer uses transaction version 2.
const TRANSACTION_V2_FROM: i16 = 12;

/// What the check for a sequence gap needs to know about a batch's request.
#[derive(Clone, Copy, Debug)]
pub(super) struct GapCheck {
    pub produce_version: i16,
    pub is_pipelined: bool,
}

impl GapCheck {
    pub(super) fn run(self, state: &mut State, batch: &BatchHeader, now_ms: i64) -> Gap {
        // Under transaction version 2 each transaction must start at sequence 0, so Kafka's
        // immediate answer loses nothing.
        let starts_at_zero =
            batch.is_transactional() && self.produce_version >= TRANSACTION_V2_FROM;
        if starts_at_zero && !self.is_pipelined {
            state.sequence_gaps.forget(batch);
            return Gap::None;
        }

        let producer = state.log.producers().get(batch.producer_id);
        state.sequence_gaps.check(producer, batch, self.is_pipelined, now_ms)
    }
}

impl Partition {
    /// Counts and logs an append after a confirmed gap. The log allows that only for
    /// a producer that it does not know.
    pub(super) fn note_unknown_producer(&self, state: &mut State, batch: &BatchHeader) {
        state.sequence_gaps.forget(batch);
        state.counts.unknown_producers += 1;

        if let Some(unlogged) = self.directory().admit_line() {
            tracing::info!(
                partition = %self.name,
                producer_id = batch.producer_id.0,
                sequence = batch.base_sequence,
                unlogged,
                "a producer without state continues its sequence, as after an idle period"
            );
        }
    }
}
