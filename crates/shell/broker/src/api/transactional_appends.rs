//! Verifies a transaction with its coordinator before the transaction's first batch is appended to
//! a partition (`AddPartitionsToTxnManager`).

use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_base::error_code::ErrorCode;
use headwater_base::{NodeId, PartitionIndex, TopicPartition};
use headwater_storage::partition::{Partition, TransactionalBatch, Verification};
use headwater_transaction::{AddPartitions, ProducerIdAndEpoch, VerifyPartitions};

use crate::broker::Broker;
use crate::coordinator::TRANSACTIONS_TOPIC;
use crate::inter_broker::{AddingProducer, PartitionOperation, RemoteBroker, leader_of};

/// The first version of Produce that adds partitions to transactions.
const ADDS_FROM: i16 = 12;
/// The first version of Produce whose clients know TRANSACTION_ABORTABLE.
const ABORTABLE_FROM: i16 = 11;

/// The first back-off after CONCURRENT_TRANSACTIONS. Markers take one disk write, often far less
/// than `add.partitions.to.txn.retry.backoff.ms`, which is the longest back-off.
const FIRST_PAUSE: Duration = Duration::from_millis(1);

/// A produced batch whose transaction must be verified with the coordinator, because it is not open
/// in the partition's log yet.
pub(super) struct VerifiedAppend {
    operation: VerificationRequest,
    verification: Verification,
    /// The Produce request version.
    version: i16,
}

impl VerifiedAppend {
    /// Starts to verify the batch's transaction; `None` if the transaction is already open in the
    /// log.
    pub(super) fn start(
        partition: &Partition,
        transactional_id: &str,
        transaction: TransactionalBatch,
        version: i16,
    ) -> Option<Self> {
        let adds = version >= ADDS_FROM;
        let verification = partition.start_verification(transaction, adds)?;
        let producer = ProducerIdAndEpoch { id: transaction.producer, epoch: transaction.epoch };
        let operation = VerificationRequest {
            transactional_id: transactional_id.to_owned(),
            producer,
            partition: partition.name.clone(),
            adds,
        };
        Some(Self { operation, verification, version })
    }

    /// Asks the transaction coordinator to add the partition to the producer's transaction, or to
    /// verify that it has already been added.
    pub(super) async fn ask(self, broker: &Broker) -> Result<Verification, ErrorCode> {
        if self.operation.transactional_id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        match self.operation.ask(broker).await {
            ErrorCode::None => Ok(self.verification),
            ErrorCode::TransactionAbortable if self.version < ABORTABLE_FROM => {
                Err(ErrorCode::InvalidTxnState)
            }
            ErrorCode::NetworkException => Err(ErrorCode::NotEnoughReplicas),
            error => Err(error),
        }
    }
}

/// A partition leader's request to verify that the partition belongs to a transaction.
pub(super) struct VerificationRequest {
    pub(super) transactional_id: String,
    pub(super) producer: ProducerIdAndEpoch,
    pub(super) partition: TopicPartition,
    /// Whether to add the partition to the producer's transaction, instead of only verifying that
    /// it was already added.
    pub(super) adds: bool,
}

impl VerificationRequest {
    /// Asks the transaction coordinator to add the partition to the transaction, or to verify that
    /// it was added. Returns the error code for the producer, which is NETWORK_EXCEPTION if a
    /// remote coordinator did not respond.
    pub(super) async fn ask(self, broker: &Broker) -> ErrorCode {
        let values = broker.config.current().transactions();
        if !self.adds && !values.verifies {
            return ErrorCode::None;
        }

        let deadline = broker.runtime.now() + Duration::from_millis(values.retry_max_ms);
        let longest = Duration::from_millis(values.retry_backoff_ms);
        let mut delays = Delays::new(FIRST_PAUSE, longest);
        loop {
            let answer = self.attempt(broker).await;
            // Retry in the broker if the coordinator has not waited for the previous transaction's
            // markers; that is faster than a retry by the producer.
            if answer == ErrorCode::ConcurrentTransactions
                && self.adds
                && broker.runtime.now() < deadline
            {
                broker.runtime.sleep(delays.next_delay()).await;
                continue;
            }

            return match answer {
                ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
                ErrorCode::ConcurrentTransactions if self.adds => answer,
                // Map retriable coordinator errors to NOT_ENOUGH_REPLICAS, which old producers
                // retry without refreshing their metadata.
                ErrorCode::ConcurrentTransactions
                | ErrorCode::CoordinatorLoadInProgress
                | ErrorCode::CoordinatorNotAvailable
                | ErrorCode::NotCoordinator => ErrorCode::NotEnoughReplicas,
                answer => answer,
            };
        }
    }

    /// The transaction's coordinator, if that is another broker.
    fn coordinator(&self, broker: &Broker) -> Result<Option<RemoteBroker>, ErrorCode> {
        let index = broker.transactions.partition_for(&self.transactional_id);
        let index = index.ok_or(ErrorCode::CoordinatorNotAvailable)?;
        let partition = TopicPartition {
            topic: TRANSACTIONS_TOPIC.to_owned(),
            partition: PartitionIndex(index),
        };
        let image = broker.image();
        match leader_of(&image, &partition) {
            None | Some(NodeId::NONE) => Err(ErrorCode::CoordinatorNotAvailable),
            Some(leader) if leader == broker.node_id => Ok(None),
            Some(leader) => {
                let neighbor = RemoteBroker::find(
                    &image,
                    leader,
                    &broker.config.file().listeners.inter_broker,
                );
                neighbor.map(Some).ok_or(ErrorCode::CoordinatorNotAvailable)
            }
        }
    }

    async fn attempt(&self, broker: &Broker) -> ErrorCode {
        match self.coordinator(broker) {
            Ok(None) => self.ask_here(broker).await,
            Ok(Some(neighbor)) => {
                let errand = PartitionOperation {
                    key: self.transactional_id.clone(),
                    terms: AddingProducer { producer: self.producer, adds: self.adds },
                    partition: self.partition.clone(),
                };
                broker.added_partitions.send(neighbor, errand, || broker.image()).await
            }
            Err(error) => error,
        }
    }

    async fn ask_here(&self, broker: &Broker) -> ErrorCode {
        let transactional_id = self.transactional_id.clone();
        let producer = self.producer;
        let partitions = [self.partition.clone()].into();
        if self.adds {
            let operation = AddPartitions {
                transactional_id,
                producer,
                partitions,
                client_version: 2,
                may_wait: true,
            };
            return broker
                .transactions
                .ask_confirmed(operation)
                .await
                .unwrap_or_else(|error| error);
        }
        let operation = VerifyPartitions { transactional_id, producer, partitions };
        match broker.transactions.ask_confirmed(operation).await {
            Ok(verdicts) => {
                verdicts.first().map_or(ErrorCode::UnknownServerError, |(_, verdict)| *verdict)
            }
            Err(error) => error,
        }
    }
}
