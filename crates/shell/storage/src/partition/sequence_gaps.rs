//! Applies the rule of [`headwater_log::producer::gaps`] to the batches that producers send.

use headwater_log::producer::gaps::Gap;
use headwater_records::BatchHeader;

use super::{Partition, State};

/// From this Produce version on, a transactional producer uses transaction version 2.
const TRANSACTION_V2_FROM: i16 = 12;

/// What a connection shows about the batches that a producer has sent before one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Arrival {
    /// No lower batch precedes it on this connection, but one may have gone to another broker.
    #[default]
    First,
    /// It follows a lower batch on this connection.
    Pipelined,
    /// Its client has no earlier batch in flight.
    Alone,
}

/// What the check for a sequence gap needs to know about a batch's request.
#[derive(Clone, Copy, Debug)]
pub(super) struct GapCheck {
    pub produce_version: i16,
    pub arrival: Arrival,
}

impl GapCheck {
    pub(super) fn run(self, state: &mut State, batch: &BatchHeader, now_ms: i64) -> Gap {
        let is_pipelined = self.arrival == Arrival::Pipelined;

        // Under transaction version 2 each transaction must start at sequence 0, so Kafka's
        // immediate answer loses nothing.
        let starts_at_zero =
            batch.is_transactional() && self.produce_version >= TRANSACTION_V2_FROM;
        if starts_at_zero && !is_pipelined {
            state.sequence_gaps.forget(batch);
            return Gap::None;
        }

        let producer = state.log.producers().get(batch.producer_id);
        match state.sequence_gaps.check(producer, batch, is_pipelined, now_ms) {
            Gap::Suspected if self.arrival == Arrival::Alone => Gap::Confirmed,
            gap => gap,
        }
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
