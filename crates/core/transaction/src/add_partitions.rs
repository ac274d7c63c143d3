//! AddPartitionsToTxn and AddOffsetsToTxn: a partition is recorded in the transaction log before
//! the transaction writes to it.

use headwater_base::TopicPartition;
use headwater_base::error_code::ErrorCode;
use headwater_coordinator::Ticket;

use crate::event::EventKind;
use crate::operation::{AddPartitions, Context, Decision, VerifyPartitions};
use crate::state::{Shard, answered};
use crate::transaction::{ProducerIdAndEpoch, Transaction, TransactionState};

impl Shard {
    pub(crate) fn add_partitions(
        &self,
        context: &Context<'_>,
        ticket: Ticket<ErrorCode>,
        request: AddPartitions,
    ) -> Decision {
        let known = match self.get(&request.transactional_id) {
            // Check the state before the producer epoch, because the producer may already use its
            // next epoch.
            Some(known) if known.state.is_prepared() => {
                return self.wait_for_markers(context, known, ticket, request);
            }
            known => match owned(known, request.producer) {
                Ok(known) => known,
                Err(error) => return Decision::answer(ticket, error),
            },
        };

        let is_ongoing = known.state == TransactionState::Ongoing;
        if is_ongoing && request.partitions.is_subset(&known.partitions) {
            return Decision::answer(ticket, ErrorCode::None);
        }

        let next = known.with_partitions(context, request.partitions, request.client_version);
        answered(self.write(context, next, EventKind::PartitionsAdded), ticket, ErrorCode::None)
    }

    pub(crate) fn verify_partitions(
        &self,
        request: VerifyPartitions,
    ) -> Vec<(TopicPartition, ErrorCode)> {
        let known = owned(self.get(&request.transactional_id), request.producer);
        let verdict = |partition: &TopicPartition| match known {
            Err(error) => error,
            Ok(known) if known.state.is_prepared() => ErrorCode::ConcurrentTransactions,
            Ok(known) if known.partitions.contains(partition) => ErrorCode::None,
            Ok(_) => ErrorCode::TransactionAbortable,
        };
        request
            .partitions
            .into_iter()
            .map(|partition| (partition.clone(), verdict(&partition)))
            .collect()
    }
}

impl Transaction {
    /// This transaction with more partitions, or a new one if it is not ongoing.
    pub(crate) fn with_partitions(
        &self,
        context: &Context<'_>,
        partitions: impl IntoIterator<Item = TopicPartition>,
        client_version: i16,
    ) -> Transaction {
        let mut next = self.to(TransactionState::Ongoing, context.wall_ms);
        if self.state != TransactionState::Ongoing {
            next.start_ms = context.wall_ms;
        }
        next.partitions.extend(partitions);
        next.client_version = client_version;
        next
    }
}

/// Returns the transaction if its producer id and epoch match the request's, or else the error code
/// for the response.
fn owned(
    known: Option<&Transaction>,
    producer: ProducerIdAndEpoch,
) -> Result<&Transaction, ErrorCode> {
    match known {
        Some(known) if known.producer.id != producer.id => Err(ErrorCode::InvalidProducerIdMapping),
        Some(known) if known.producer.epoch != producer.epoch => Err(ErrorCode::ProducerFenced),
        Some(known) => Ok(known),
        None => Err(ErrorCode::InvalidProducerIdMapping),
    }
}
