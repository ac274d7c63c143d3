//! Handles EndTxn requests, which commit or abort a transaction (Kafka's `endTransaction` and
//! `endTransactionWithTV1`).
//!
//! Transaction protocol V1 rejects any epoch but the current one with PRODUCER_FENCED:
//!
//! | State | Commit | Abort |
//! | --- | --- | --- |
//! | `Ongoing` | commits | aborts |
//! | `CompleteCommit` | done already | INVALID_TXN_STATE |
//! | `CompleteAbort` | INVALID_TXN_STATE | done already |
//! | `Empty` | INVALID_TXN_STATE | INVALID_TXN_STATE |
//!
//! A request that may have been sent before the ongoing transaction began gets
//! CONCURRENT_TRANSACTIONS, because it may be meant for the previous one. Kafka executes it.
//!
//! In V2, ending a transaction bumps the epoch, so a retry carries the previous epoch. An abort in
//! the current epoch is accepted in every state: after an error, a client may not know whether it
//! has begun a transaction.
//!
//! | State | Commit again | Commit | Abort again | Abort |
//! | --- | --- | --- | --- | --- |
//! | `Ongoing` | PRODUCER_FENCED | commits | PRODUCER_FENCED | aborts |
//! | `CompleteCommit` | done already | INVALID_TXN_STATE | INVALID_TXN_STATE | next epoch |
//! | `CompleteAbort` | INVALID_TXN_STATE | INVALID_TXN_STATE | done already | next epoch |
//! | `Empty` | PRODUCER_FENCED | INVALID_TXN_STATE | PRODUCER_FENCED | next epoch |
//!
//! Ending a transaction under protocol V1 does not bump the producer epoch, so a later EndTxn with
//! the previous epoch is from a fenced producer. Apache Kafka instead treats it as a retry, and
//! returns the new producer's epoch to the fenced one.
//!
//! In transaction protocols V1 and V2, EndTxn for a transaction in a prepare state gets
//! CONCURRENT_TRANSACTIONS until its markers are written.

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerId, planted};
use headwater_coordinator::Ticket;

use crate::event::EventKind;
use crate::operation::{AbortTimedOut, Context, Decision, EndTransaction, Outcome, Refusal};
use crate::state::{Shard, answered};
use crate::transaction::{
    EPOCH_PER_TRANSACTION, LAST_EPOCH, ProducerIdAndEpoch, Transaction, TransactionState,
};

/// The outcome of a valid EndTxn request.
enum End {
    /// A retry of a completed request. Holds the producer id and epoch for the response.
    Retry(ProducerIdAndEpoch),
    /// End the transaction now, by moving it to PrepareCommit or PrepareAbort.
    Now,
}

impl Shard {
    pub(crate) fn end_transaction(
        &self,
        context: &Context<'_>,
        ticket: Ticket<Outcome<ProducerIdAndEpoch>>,
        request: &EndTransaction,
    ) -> Decision {
        let Some(known) = self.get(&request.transactional_id) else {
            return Decision::answer(ticket, Err(ErrorCode::InvalidProducerIdMapping.into()));
        };

        let raises_epoch = request.client_version >= EPOCH_PER_TRANSACTION;
        let next = match known.how_to_end(context, request) {
            Ok(End::Now) => known.ending(
                context,
                request.committed,
                request.client_version,
                request.new_producer_id,
            ),
            Ok(End::Retry(producer)) => return Decision::answer(ticket, Ok(producer)),
            Err(error) => Err(error.into()),
        };

        match next {
            Ok(next) => {
                // Return the id and epoch for the next transaction, without waiting for the
                // markers.
                let producer =
                    if raises_epoch { next.next_producer() } else { ProducerIdAndEpoch::NONE };
                answered(self.write(context, next, EventKind::Ended), ticket, Ok(producer))
            }
            Err(refusal) => Decision::answer(ticket, Err(refusal)),
        }
    }

    pub(crate) fn abort_timed_out(
        &self,
        context: &Context<'_>,
        ticket: Ticket<()>,
        request: &AbortTimedOut,
    ) -> Decision {
        let is_open = |it: &&Transaction| {
            it.state == TransactionState::Ongoing && it.producer == request.producer
        };
        let known = self.get(&request.transactional_id).filter(is_open);
        match known.map(|known| known.fenced(context, Some(request.new_producer_id))) {
            Some(Ok(next)) => answered(self.write(context, next, EventKind::TimedOut), ticket, ()),
            // Nothing to abort: the transaction has ended since its timeout fired.
            Some(Err(_)) | None => Decision::answer(ticket, ()),
        }
    }
}

impl Transaction {
    /// Validates EndTxn against the current state, by the rules of the client's protocol version.
    fn how_to_end(
        &self,
        context: &Context<'_>,
        request: &EndTransaction,
    ) -> Result<End, ErrorCode> {
        planted!(
            context.config.planted,
            DecidesAnew,
            self.producer.id == request.producer.id,
            return Ok(End::Now)
        );
        if request.client_version >= EPOCH_PER_TRANSACTION {
            return self.end_v2(request);
        }
        self.end(request, context.wall_ms)
    }

    /// EndTxn in transaction protocol V1.
    fn end(&self, request: &EndTransaction, wall_ms: i64) -> Result<End, ErrorCode> {
        use TransactionState::{
            CompleteAbort, CompleteCommit, Empty, Ongoing, PrepareAbort, PrepareCommit,
        };
        if self.producer.id != request.producer.id {
            return Err(ErrorCode::InvalidProducerIdMapping);
        }
        if self.producer.epoch != request.producer.epoch {
            return Err(ErrorCode::ProducerFenced);
        }
        // Detect a delayed EndTxn that may have been sent before this transaction began. Skip the
        // check if the start time is in the future, because it then comes from another
        // coordinator's clock.
        let may_be_late = request.sent_after_ms < self.start_ms && self.start_ms <= wall_ms;
        match (self.state, request.committed) {
            (Ongoing, _) if may_be_late => Err(ErrorCode::ConcurrentTransactions),
            (PrepareCommit | PrepareAbort, _) => Err(ErrorCode::ConcurrentTransactions),
            (Ongoing, _) => Ok(End::Now),
            (CompleteCommit, true) | (CompleteAbort, false) => {
                Ok(End::Retry(ProducerIdAndEpoch::NONE))
            }
            (CompleteCommit | CompleteAbort | Empty, _) => Err(ErrorCode::InvalidTxnState),
        }
    }

    /// EndTxn in transaction protocol V2 (KIP-890).
    fn end_v2(&self, request: &EndTransaction) -> Result<End, ErrorCode> {
        use TransactionState::{
            CompleteAbort, CompleteCommit, Empty, Ongoing, PrepareAbort, PrepareCommit,
        };
        if self.state.is_prepared() {
            return Err(ErrorCode::ConcurrentTransactions);
        }

        let asked = request.producer;
        let epoch = self.producer.epoch.0;
        // Recognize an EndTxn retry after epoch exhaustion: it has the previous producer id,
        // because the response with the new id was lost.
        let repeated_across_ids =
            asked.id == self.previous_producer_id && asked.epoch.0 == LAST_EPOCH && epoch == 0;
        if asked.id != self.producer.id && !repeated_across_ids {
            return Err(ErrorCode::InvalidProducerIdMapping);
        }

        let has_raised_epoch = matches!(self.state, CompleteCommit | CompleteAbort)
            && self.client_version >= EPOCH_PER_TRANSACTION;
        let repeated = has_raised_epoch
            && (repeated_across_ids || i32::from(epoch) == i32::from(asked.epoch.0) + 1);
        if !repeated && asked.epoch.0 != epoch {
            return Err(ErrorCode::ProducerFenced);
        }

        match (self.state, request.committed, repeated) {
            (Ongoing, _, _) | (CompleteCommit | CompleteAbort | Empty, false, false) => {
                Ok(End::Now)
            }
            (CompleteCommit, true, true) | (CompleteAbort, false, true) => {
                Ok(End::Retry(self.producer))
            }
            (CompleteCommit | CompleteAbort | Empty, _, _) => Err(ErrorCode::InvalidTxnState),
            (PrepareCommit | PrepareAbort, _, _) => Err(ErrorCode::ConcurrentTransactions),
        }
    }

    /// This transaction after its transition to PrepareCommit or PrepareAbort (Kafka's
    /// `prepareAbortOrCommit`).
    pub(crate) fn ending(
        &self,
        context: &Context<'_>,
        committed: bool,
        client_version: i16,
        new_producer_id: Option<ProducerId>,
    ) -> Outcome<Transaction> {
        let state = if committed {
            TransactionState::PrepareCommit
        } else {
            TransactionState::PrepareAbort
        };
        let next = Transaction { client_version, ..self.to(state, context.wall_ms) };
        if client_version < EPOCH_PER_TRANSACTION {
            return Ok(Transaction { next_producer_id: ProducerId::NONE, ..next });
        }

        let next_producer_id = match self.producer.is_exhausted() {
            true => new_producer_id.ok_or(Refusal::NeedsProducerId)?,
            false => ProducerId::NONE,
        };
        let has_begun = self.state == TransactionState::Ongoing;
        Ok(Transaction {
            // Saturate, so that a transaction can end even at the maximum epoch, which should be
            // unreachable.
            producer: ProducerIdAndEpoch::new(
                self.producer.id,
                self.producer.epoch.0.saturating_add(1),
            ),
            last_epoch: self.producer.epoch,
            next_producer_id,
            start_ms: if has_begun { self.start_ms } else { context.wall_ms },
            ..next
        })
    }
}
