//! Aborts transactions that time out, and removes expired transactional ids.

use std::sync::Arc;

use headwater_base::planted;

use crate::event::{Event, EventKind};
use crate::operation::{Context, Decision, Effect, Refusal, Soft};
use crate::record::TransactionRecord;
use crate::state::{Shard, markers};
use crate::timers::TimerKey;
use crate::transaction::{Transaction, TransactionState};

/// The maximum number of expired transactional ids removed in one pass.
const MAX_EXPIRED: usize = 1_000;

/// The retry delay for a timed-out transaction that waits for a new producer id.
const RETRY_MS: i64 = 1_000;

impl Shard {
    /// Handles the earliest deadline.
    pub(crate) fn expire_first(&self, context: &Context<'_>) -> Decision {
        let Some((_, key)) = self.timers.first() else { return Decision::default() };
        match key {
            TimerKey::Transaction(id) => self.time_out(context, id),
            TimerKey::Markers(id) => Decision {
                soft: vec![Soft::Timer(key.clone(), None)],
                effects: self.get(id).and_then(markers).into_iter().collect(),
                ..Decision::default()
            },
            TimerKey::MarkerWait(id) => self.expire_marker_wait(id),
            TimerKey::ExpiredIds => self.expire_ids(context),
        }
    }

    fn time_out(&self, context: &Context<'_>, id: &Arc<str>) -> Decision {
        let key = TimerKey::Transaction(Arc::clone(id));
        let open = self.get(id).filter(|it| it.state == TransactionState::Ongoing);
        let Some(known) = open else {
            return Decision { soft: vec![Soft::Timer(key, None)], ..Decision::default() };
        };
        planted!(context.config.planted, TimeoutWithoutFence, {
            if let Ok(next) = known.ending(context, false, 0, None) {
                return self.write(context, next, EventKind::TimedOut);
            }
        });
        match known.fenced(context, None) {
            Ok(next) => self.write(context, next, EventKind::TimedOut),
            Err(Refusal::NeedsProducerId | Refusal::Error(_)) => Decision {
                soft: vec![Soft::Timer(key, Some(context.now_ms.saturating_add(RETRY_MS)))],
                effects: vec![Effect::AbortWithNewProducerId(Arc::clone(id), known.producer)],
                ..Decision::default()
            },
        }
    }

    fn expire_ids(&self, context: &Context<'_>) -> Decision {
        let is_idle = |it: &&Transaction| {
            it.state != TransactionState::Ongoing
                && !it.state.is_prepared()
                && it.updated_ms <= context.wall_ms.saturating_sub(context.config.id_expiration_ms)
        };
        let expired: Vec<&Transaction> = self.iter().filter(is_idle).take(MAX_EXPIRED).collect();
        // If more ids may have expired, run the next pass immediately.
        let pause_ms =
            if expired.len() == MAX_EXPIRED { 0 } else { context.config.id_expiration_interval_ms };
        let event = |it: &&Transaction| Event {
            id: Arc::clone(&it.id),
            producer: it.producer,
            kind: EventKind::Expired,
        };
        Decision {
            records: expired.iter().map(|it| TransactionRecord::tombstone(&it.id)).collect(),
            independent: expired.len(),
            soft: vec![Soft::Timer(
                TimerKey::ExpiredIds,
                Some(context.now_ms.saturating_add(pause_ms)),
            )],
            events: expired.iter().map(event).collect(),
            ..Decision::default()
        }
    }
}
