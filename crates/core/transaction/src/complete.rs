//! Completes a prepared transaction once its markers are written to all of its partitions (Kafka's
//! `prepareComplete`).

use headwater_base::ProducerId;
use headwater_coordinator::Ticket;

use crate::event::EventKind;
use crate::operation::{Context, Decision, MarkersWritten};
use crate::state::{Shard, answered};
use crate::transaction::{
    EPOCH_PER_TRANSACTION, ProducerIdAndEpoch, Transaction, TransactionState,
};

impl Shard {
    pub(crate) fn complete(
        &self,
        context: &Context<'_>,
        ticket: Ticket<()>,
        request: &MarkersWritten,
    ) -> Decision {
        let is_that = |it: &&Transaction| it.state.is_prepared() && it.producer == request.producer;
        let Some(known) = self.get(&request.transactional_id).filter(is_that) else {
            // Ignore a duplicate notification that the transaction's markers are written.
            return Decision::answer(ticket, ());
        };

        let completed = known.completed(context);
        let mut decision =
            answered(self.write(context, completed.clone(), EventKind::Completed), ticket, ());
        self.end_marker_wait(context, &completed, &mut decision);
        decision
    }
}

impl Transaction {
    /// The producer id and epoch that are valid once this prepared transaction is complete.
    pub(crate) fn next_producer(&self) -> ProducerIdAndEpoch {
        let raises_epoch = self.client_version >= EPOCH_PER_TRANSACTION;
        match self.next_producer_id {
            ProducerId::NONE => self.producer,
            next if raises_epoch => ProducerIdAndEpoch::new(next, 0),
            _ => self.producer,
        }
    }

    /// This prepared transaction after its transition to CompleteCommit or CompleteAbort.
    pub(crate) fn completed(&self, context: &Context<'_>) -> Transaction {
        debug_assert!(
            self.state.is_prepared(),
            "a transaction cannot complete from {:?}",
            self.state
        );
        let state = match self.state {
            TransactionState::PrepareCommit => TransactionState::CompleteCommit,
            _ => TransactionState::CompleteAbort,
        };
        Transaction {
            producer: self.next_producer(),
            next_producer_id: ProducerId::NONE,
            partitions: Default::default(),
            ..self.to(state, context.wall_ms)
        }
    }
}
