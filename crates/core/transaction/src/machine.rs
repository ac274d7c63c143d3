//! Implements the coordinator state machine trait, `Machine`, for one partition of
//! `__transaction_state`.

use std::sync::Arc;

use headwater_base::{Offset, ProducerId, planted};
use headwater_coordinator::Machine;
use headwater_protocol::{EncodeError, FrameError};

use crate::config::TransactionConfig;
use crate::event::Event;
use crate::marker_wait::MarkerWait;
use crate::operation::{Context, Decision, Effect, Soft};
use crate::record::TransactionRecord;
use crate::state::Shard;
use crate::timers::TimerKey;
use crate::transaction::{Transaction, TransactionState};

impl Machine for Shard {
    type Config = TransactionConfig;
    type Record = TransactionRecord;
    type Soft = Soft;
    type Event = Event;
    type Effect = Effect;

    fn encode(record: &TransactionRecord) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        record.encode()
    }

    fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<TransactionRecord>, FrameError> {
        TransactionRecord::decode(key, value)
    }

    fn apply(&mut self, _: Offset, _: Option<ProducerId>, record: &TransactionRecord) {
        match record.transaction() {
            Some(transaction) => {
                drop(self.transactions.insert(Arc::clone(&transaction.id), transaction))
            }
            None => drop(self.transactions.remove(record.id.as_str())),
        }
    }

    fn apply_soft(&mut self, soft: Soft) {
        match soft {
            Soft::Unwritten { id, last_epoch, previous_producer_id } => {
                if let Some(transaction) = self.transactions.get_mut(&id) {
                    transaction.last_epoch = last_epoch;
                    transaction.previous_producer_id = previous_producer_id;
                }
            }
            Soft::Timer(key, at_ms) => self.timers.set(key, at_ms),
            Soft::WaitForMarkers(id, ticket, request) => {
                self.marker_waits.entry(id).or_default().requests.push((ticket, request));
            }
            Soft::ExpireMarkerWait(id) => {
                let expired = MarkerWait { requests: Vec::new(), has_expired: true };
                self.marker_waits.insert(id, expired);
            }
            Soft::EndMarkerWait(id) => drop(self.marker_waits.remove(&id)),
        }
    }

    /// Restarts the timers of open transactions with their remaining time, and resends the markers
    /// of prepared ones.
    fn loaded(&mut self, context: &Context<'_>) {
        for Transaction { id, state, start_ms, timeout_ms, .. } in self.transactions.values() {
            planted!(context.config.planted, PreparedForgotten, state.is_prepared(), continue);
            if *state == TransactionState::Ongoing {
                // Cap the transaction's remaining time at its full timeout, in case the wall clock
                // was set back.
                let timeout_ms = i64::from(*timeout_ms).max(0);
                let left_ms = start_ms
                    .saturating_add(timeout_ms)
                    .saturating_sub(context.wall_ms)
                    .clamp(0, timeout_ms);
                let at_ms = context.now_ms.saturating_add(left_ms);
                self.timers.set(TimerKey::Transaction(Arc::clone(id)), Some(at_ms));
            } else if state.is_prepared() {
                self.timers.set(TimerKey::Markers(Arc::clone(id)), Some(context.now_ms));
            }
        }
        let interval_ms = context.config.id_expiration_interval_ms;
        self.timers.set(TimerKey::ExpiredIds, Some(context.now_ms.saturating_add(interval_ms)));
    }

    fn next_deadline_ms(&self) -> Option<i64> {
        self.timers.first().map(|(at_ms, _)| *at_ms)
    }

    fn expire(&self, context: &Context<'_>) -> Decision {
        self.expire_first(context)
    }

    fn postpone(&mut self, until_ms: i64) {
        if let Some((_, key)) = self.timers.first().cloned() {
            self.timers.set(key, Some(until_ms));
        }
    }
}
