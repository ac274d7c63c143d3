//! Requests that begin a transaction while the markers of the previous one are being written.
//!
//! Apache Kafka returns CONCURRENT_TRANSACTIONS, and the sender retries after a back-off. Here the
//! requests wait for the markers. One batch then completes the previous transaction and begins the
//! next, so that both records share a sync. A waiting request changes nothing before that.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_coordinator::{Reply, Ticket};

use crate::event::EventKind;
use crate::operation::{AddPartitions, Context, Decision, Soft};
use crate::state::Shard;
use crate::timers::TimerKey;
use crate::transaction::Transaction;

/// How long requests wait for one transaction's markers. This is the clients' usual back-off after
/// CONCURRENT_TRANSACTIONS.
pub const MARKER_WAIT_MS: i64 = 20;

/// The maximum number of waiting requests of a transactional id. A Produce request causes one for
/// each of its partitions.
const MAX_WAITING: usize = 1_024;

/// The requests that wait for the markers of one prepared transaction.
#[derive(Clone, Debug, Default)]
pub(crate) struct MarkerWait {
    pub(crate) requests: Vec<(Ticket<ErrorCode>, AddPartitions)>,
    /// Whether the markers took too long. Retries then do not wait again, because a waiting request
    /// of another broker delays that broker's later requests.
    pub(crate) has_expired: bool,
}

impl MarkerWait {
    fn replies(&self, code: ErrorCode) -> impl Iterator<Item = Reply> {
        self.requests.iter().map(move |(ticket, _)| ticket.reply(code))
    }
}

impl Shard {
    /// Lets a request wait until `prepared` is complete, or returns CONCURRENT_TRANSACTIONS.
    pub(crate) fn wait_for_markers(
        &self,
        context: &Context<'_>,
        prepared: &Transaction,
        ticket: Ticket<ErrorCode>,
        request: AddPartitions,
    ) -> Decision {
        let wait = self.marker_waits.get(&prepared.id);
        let has_room = wait.is_none_or(|it| !it.has_expired && it.requests.len() < MAX_WAITING);
        if !request.may_wait || !has_room || request.producer != prepared.next_producer() {
            return Decision::answer(ticket, ErrorCode::ConcurrentTransactions);
        }

        let mut soft = vec![Soft::WaitForMarkers(Arc::clone(&prepared.id), ticket, request)];
        if wait.is_none() {
            soft.push(timer(&prepared.id, Some(context.now_ms.saturating_add(MARKER_WAIT_MS))));
        }
        Decision { soft, ..Decision::default() }
    }

    pub(crate) fn expire_marker_wait(&self, id: &Arc<str>) -> Decision {
        let wait = self.marker_waits.get(id).into_iter();
        Decision {
            replies: wait.flat_map(|it| it.replies(ErrorCode::ConcurrentTransactions)).collect(),
            soft: vec![Soft::ExpireMarkerWait(Arc::clone(id)), timer(id, None)],
            ..Decision::default()
        }
    }

    /// Extends the `decision` that writes `completed`, so that it also begins the transaction of
    /// the waiting requests.
    pub(crate) fn end_marker_wait(
        &self,
        context: &Context<'_>,
        completed: &Transaction,
        decision: &mut Decision,
    ) {
        let id = &completed.id;
        let Some(wait) = self.marker_waits.get(id) else { return };
        decision.soft.extend([Soft::EndMarkerWait(Arc::clone(id)), timer(id, None)]);

        let Some((_, last)) = wait.requests.last() else { return };
        let partitions = wait.requests.iter().flat_map(|(_, it)| it.partitions.iter().cloned());
        let next = completed.with_partitions(context, partitions, last.client_version);

        let begun = self.write(context, next, EventKind::PartitionsAdded);
        decision.records.extend(begun.records);
        decision.soft.extend(begun.soft);
        decision.events.extend(begun.events);
        decision.replies.extend(wait.replies(ErrorCode::None));
    }
}

fn timer(id: &Arc<str>, at_ms: Option<i64>) -> Soft {
    Soft::Timer(TimerKey::MarkerWait(Arc::clone(id)), at_ms)
}
