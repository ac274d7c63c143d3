//! InitProducerId with a transactional id (`prepareInitProducerIdTransit`).
//!
//! | The id is | What happens |
//! | --- | --- |
//! | not known | a new producer id, epoch 0 |
//! | `Empty`, `Complete…` | the next epoch, or a new producer id after the last epoch |
//! | `Ongoing` | the transaction aborts in the next epoch, and the client retries: CONCURRENT_TRANSACTIONS |
//! | `Prepare…` | the client retries: CONCURRENT_TRANSACTIONS |
//!
//! A client that recovers from an error sends its producer id and epoch, and is fenced if another
//! producer has started since. A retry after a lost response gets the same epoch again.

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerEpoch, ProducerId, planted};
use headwater_coordinator::Ticket;

use crate::event::EventKind;
use crate::operation::{Context, Decision, InitProducerId, Outcome, Refusal};
use crate::state::{Shard, answered};
use crate::transaction::{ProducerIdAndEpoch, Transaction, TransactionState};

impl Shard {
    pub(crate) fn init_producer_id(
        &self,
        context: &Context<'_>,
        ticket: Ticket<Outcome<ProducerIdAndEpoch>>,
        request: &InitProducerId,
    ) -> Decision {
        match self.next_producer(context, request) {
            Ok(next) if next.state == TransactionState::Empty => {
                let producer = next.producer;
                answered(self.write(context, next, EventKind::Initialized), ticket, Ok(producer))
            }
            Ok(aborting) => {
                let refused = Err(Refusal::Error(ErrorCode::ConcurrentTransactions));
                answered(self.write(context, aborting, EventKind::Fenced), ticket, refused)
            }
            Err(refusal) => Decision::answer(ticket, Err(refusal)),
        }
    }

    fn next_producer(
        &self,
        context: &Context<'_>,
        request: &InitProducerId,
    ) -> Outcome<Transaction> {
        if !(1..=context.config.max_timeout_ms).contains(&request.timeout_ms) {
            return Err(ErrorCode::InvalidTransactionTimeout.into());
        }

        let new_producer_id = request.new_producer_id.ok_or(Refusal::NeedsProducerId);
        let created;
        let known = match self.get(&request.transactional_id) {
            Some(known) => known,
            None => {
                created = Transaction::new(&request.transactional_id, new_producer_id?);
                &created
            }
        };

        if known.state.is_prepared() {
            return Err(ErrorCode::ConcurrentTransactions.into());
        }
        if request.expected.is_some_and(|expected| !known.matches_producer_id(expected)) {
            return Err(ErrorCode::ProducerFenced.into());
        }
        if known.state == TransactionState::Ongoing {
            return known.fenced(context, request.new_producer_id);
        }

        let is_newest = |expected: ProducerIdAndEpoch| expected.epoch == known.producer.epoch;
        let (producer, last_epoch) = if known.producer.is_exhausted()
            && request.expected.is_none_or(is_newest)
        {
            let last_epoch = request.expected.map_or(ProducerEpoch::NONE, |_| known.producer.epoch);
            (ProducerIdAndEpoch::new(new_producer_id?, 0), last_epoch)
        } else {
            known.next_epoch(request.expected)?
        };
        let next = Transaction {
            producer,
            last_epoch,
            timeout_ms: request.timeout_ms,
            partitions: Default::default(),
            start_ms: -1,
            ..known.to(TransactionState::Empty, context.wall_ms)
        };

        planted!(
            context.config.planted,
            EpochNotRaised,
            known.producer.epoch != ProducerEpoch::NONE,
            return Ok(Transaction { producer: known.producer, ..next })
        );
        Ok(next)
    }
}

impl Transaction {
    /// Whether the request's producer id is the current one, or the previous one of a producer that
    /// exhausted its epochs and missed the response with the new id.
    fn matches_producer_id(&self, expected: ProducerIdAndEpoch) -> bool {
        self.producer.epoch == ProducerEpoch::NONE
            || expected.id == self.producer.id
            || (expected.id == self.previous_producer_id && expected.is_exhausted())
    }

    /// Bumps the epoch. Also returns the previous epoch if the same producer continues
    /// (`prepareIncrementProducerEpoch`).
    fn next_epoch(
        &self,
        expected: Option<ProducerIdAndEpoch>,
    ) -> Outcome<(ProducerIdAndEpoch, ProducerEpoch)> {
        let epoch = self.producer.epoch;
        if self.producer.is_exhausted() {
            // Return UNKNOWN_SERVER_ERROR for an exhausted producer epoch, to match the exception
            // that Kafka throws.
            return Err(ErrorCode::UnknownServerError.into());
        }
        let next = ProducerIdAndEpoch::new(self.producer.id, epoch.0 + 1);
        match expected {
            None => Ok((next, ProducerEpoch::NONE)),
            Some(expected) if epoch == ProducerEpoch::NONE || expected.epoch == epoch => {
                Ok((next, epoch))
            }
            Some(expected) if expected.epoch == self.last_epoch => {
                Ok((self.producer, self.last_epoch))
            }
            Some(_) => Err(ErrorCode::ProducerFenced.into()),
        }
    }

    /// Aborts the open transaction and fences its producer, by bumping to an epoch that no client
    /// receives.
    pub(crate) fn fenced(
        &self,
        context: &Context<'_>,
        new_producer_id: Option<ProducerId>,
    ) -> Outcome<Transaction> {
        let version = crate::state::server_version(context);
        if version >= crate::transaction::EPOCH_PER_TRANSACTION {
            return self.ending(context, false, version, new_producer_id);
        }
        let epoch = self.producer.epoch.0.saturating_add(1);
        let fenced = Transaction {
            producer: ProducerIdAndEpoch::new(self.producer.id, epoch),
            last_epoch: ProducerEpoch::NONE,
            ..self.clone()
        };
        fenced.ending(context, false, 0, None)
    }
}
