//! The state built from one partition of `__transaction_state`.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_coordinator::Ticket;

use crate::event::{Event, EventKind};
use crate::marker_wait::MarkerWait;
use crate::operation::{Context, Decision, Effect, Soft, WriteMarkers};
use crate::record::TransactionRecord;
use crate::timers::{TimerKey, Timers};
use crate::transaction::{Transaction, TransactionState};

/// The transaction coordinator's state for one partition of `__transaction_state`: each
/// transactional id's transaction, and the timers.
#[derive(Clone, Debug, Default)]
pub struct Shard {
    pub(crate) transactions: BTreeMap<Arc<str>, Transaction>,
    pub(crate) timers: Timers,
    pub(crate) marker_waits: BTreeMap<Arc<str>, MarkerWait>,
}

impl Shard {
    /// Looks up the transaction state of a transactional id.
    #[must_use]
    pub fn get(&self, id: &str) -> Option<&Transaction> {
        self.transactions.get(id)
    }

    /// All transactions.
    pub fn iter(&self) -> impl Iterator<Item = &Transaction> {
        self.transactions.values()
    }

    /// Appends a transaction's new state to the log. For a prepared state, the markers are sent as
    /// soon as that record is committed.
    pub(crate) fn write(
        &self,
        context: &Context<'_>,
        next: Transaction,
        kind: EventKind,
    ) -> Decision {
        let was_ongoing =
            self.get(&next.id).is_some_and(|known| known.state == TransactionState::Ongoing);
        let timer = |at_ms| Soft::Timer(TimerKey::Transaction(Arc::clone(&next.id)), at_ms);
        let mut soft = vec![Soft::Unwritten {
            id: Arc::clone(&next.id),
            last_epoch: next.last_epoch,
            previous_producer_id: next.previous_producer_id,
        }];
        match next.state {
            TransactionState::Ongoing if !was_ongoing => {
                soft.push(timer(Some(context.now_ms.saturating_add(i64::from(next.timeout_ms)))));
            }
            TransactionState::Ongoing => {}
            _ => soft.push(timer(None)),
        }
        Decision {
            records: vec![TransactionRecord::of(&next, server_version(context))],
            soft,
            events: vec![Event { id: Arc::clone(&next.id), producer: next.producer, kind }],
            effects: markers(&next).into_iter().collect(),
            ..Decision::default()
        }
    }
}

/// Returns the instruction to write commit or abort markers to a transaction's partitions; `None`
/// unless its state is PrepareCommit or PrepareAbort.
pub(crate) fn markers(transaction: &Transaction) -> Option<Effect> {
    transaction.state.is_prepared().then(|| {
        Effect::WriteMarkers(WriteMarkers {
            transactional_id: Arc::clone(&transaction.id),
            producer: transaction.producer,
            committed: transaction.state == TransactionState::PrepareCommit,
            partitions: transaction.partitions.clone(),
            transaction_version: transaction.client_version,
        })
    })
}

/// The finalized level of `transaction.version`.
pub(crate) fn server_version(context: &Context<'_>) -> i16 {
    context.image.features.level("transaction.version")
}

/// Returns the coordinator's decision with `answer` as the response to the request that `ticket`
/// identifies.
pub(crate) fn answered<A: Send + 'static>(
    decision: Decision,
    ticket: Ticket<A>,
    answer: A,
) -> Decision {
    Decision { replies: vec![ticket.reply(answer)], ..decision }
}
