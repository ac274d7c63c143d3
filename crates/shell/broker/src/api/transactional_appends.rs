//! Appends of transactions, which wait for the transaction's coordinator where nothing of the transaction is in the partition's
//! log yet (`AddPartitionsToTxnManager`).
//!
//! A handler must not wait, and a producer's batches have to be appended in the order in which they came. So an append that waits
//! is a task, and later ones of the same connection to the same partition wait for it.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{NodeId, PartitionIndex, TopicPartition};
use headwater_runtime::sync::oneshot;
use headwater_storage::partition::{
    Acks, Partition, PendingAppend, ProduceTerms, Refused, TransactionalBatch, Verification,
};
use headwater_transaction::{AddPartitions, ProducerIdAndEpoch, VerifyPartitions};

use crate::broker::Broker;
use crate::coordinator::TRANSACTIONS_TOPIC;
use crate::inter_broker::{AddingProducer, Errand, Neighbor, leader_of};
use crate::request::TransactionalAppends;

/// The first version of Produce that adds partitions to transactions.
const ADDS_FROM: i16 = 12;
/// The first version of Produce whose clients know TRANSACTION_ABORTABLE.
const ABORTABLE_FROM: i16 = 11;

/// How soon a producer's last transaction is asked about again. Its markers take as long as the disk, often far less than
/// `add.partitions.to.txn.retry.backoff.ms`, which is the longest pause.
const FIRST_PAUSE: Duration = Duration::from_millis(1);

/// A batch of a transaction, and where it goes.
pub(super) struct VerifiedAppend {
    pub(super) partition: Arc<Partition>,
    pub(super) transaction: TransactionalBatch,
    pub(super) acks: Acks,
    /// Of the Produce request.
    pub(super) version: i16,
}

impl TransactionalAppends {
    /// Appends now if the transaction is open in the log, and else as soon as the coordinator has said yes.
    pub(super) fn append(
        &self,
        broker: &Arc<Broker>,
        transactional_id: &str,
        append: VerifiedAppend,
        batch: &mut [u8],
    ) -> PendingAppend {
        let partition = append.partition.id;
        let verification =
            append.partition.start_verification(append.transaction, append.version >= ADDS_FROM);
        if verification.is_none() && !self.is_waiting(&partition) {
            return append.begin(broker, batch, None);
        }
        let (before, made) = self.enqueue(partition);
        let (sender, result) = oneshot::channel();
        let (broker, id, mut batch) = (Arc::clone(broker), transactional_id.to_owned(), batch.to_vec());
        broker.clone().runtime.spawn_detached("transactional append", async move {
            if let Some(before) = before {
                // Made or refused: either way it is this one's turn.
                let _ = before.await;
            }
            let may_write = match verification {
                Some(_) => append.ask(&broker, id).await,
                None => Ok(()),
            };
            let pending = match may_write {
                Ok(()) => append.begin(&broker, &mut batch, verification),
                Err(error) => PendingAppend::Made(Err(Refused::code(error))),
            };
            // A queued append has its place already. Nobody waits for these if the connection has ended.
            let _ = made.send(());
            let _ = sender.send(pending.made().await);
        });
        PendingAppend::Queued(result)
    }
}

impl VerifiedAppend {
    fn begin(&self, broker: &Broker, batch: &mut [u8], verification: Option<Verification>) -> PendingAppend {
        let terms = ProduceTerms { verification, ..ProduceTerms::default() };
        self.partition.append(&broker.runtime, batch, self.acks, self.version, terms)
    }

    /// Has the coordinator add the partition to the transaction, or asks whether it belongs to it.
    async fn ask(&self, broker: &Broker, transactional_id: String) -> Result<(), ErrorCode> {
        if transactional_id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let producer = ProducerIdAndEpoch { id: self.transaction.producer, epoch: self.transaction.epoch };
        let adds = self.version >= ADDS_FROM;
        let question = Question { transactional_id, producer, partition: self.partition.name.clone(), adds };
        match question.ask(broker).await {
            ErrorCode::None => Ok(()),
            ErrorCode::TransactionAbortable if self.version < ABORTABLE_FROM => {
                Err(ErrorCode::InvalidTxnState)
            }
            ErrorCode::NetworkException => Err(ErrorCode::NotEnoughReplicas),
            error => Err(error),
        }
    }
}

/// Whether a partition belongs to a transaction, asked by the leader of the partition.
pub(super) struct Question {
    pub(super) transactional_id: String,
    pub(super) producer: ProducerIdAndEpoch,
    pub(super) partition: TopicPartition,
    /// It is added if it does not.
    pub(super) adds: bool,
}

impl Question {
    /// The answer, in the words that a producer understands; NETWORK_EXCEPTION if another broker has not given any.
    pub(super) async fn ask(self, broker: &Broker) -> ErrorCode {
        let values = broker.config.current().transactions();
        if !self.adds && !values.verifies {
            return ErrorCode::None;
        }
        let deadline = broker.runtime.now() + Duration::from_millis(values.retry_max_ms);
        let longest = Duration::from_millis(values.retry_backoff_ms);
        let mut pause = FIRST_PAUSE.min(longest);
        loop {
            let answer = self.attempt(broker).await;
            // The markers of the producer's last transaction are on their way: sooner than the producer would come again.
            if answer == ErrorCode::ConcurrentTransactions && self.adds && broker.runtime.now() < deadline {
                broker.runtime.sleep(pause).await;
                pause = (pause * 2).min(longest);
                continue;
            }
            return match answer {
                ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
                ErrorCode::ConcurrentTransactions if self.adds => answer,
                // Old producers repeat a request for this alone, and do not ask for metadata before.
                ErrorCode::ConcurrentTransactions
                | ErrorCode::CoordinatorLoadInProgress
                | ErrorCode::CoordinatorNotAvailable
                | ErrorCode::NotCoordinator => ErrorCode::NotEnoughReplicas,
                answer => answer,
            };
        }
    }

    /// The transaction's coordinator, if that is another broker.
    fn coordinator(&self, broker: &Broker) -> Result<Option<Neighbor>, ErrorCode> {
        let index = broker.transactions.partition_for(&self.transactional_id);
        let index = index.ok_or(ErrorCode::CoordinatorNotAvailable)?;
        let partition =
            TopicPartition { topic: TRANSACTIONS_TOPIC.to_owned(), partition: PartitionIndex(index) };
        let image = broker.image();
        match leader_of(&image, &partition) {
            None | Some(NodeId::NONE) => Err(ErrorCode::CoordinatorNotAvailable),
            Some(leader) if leader == broker.node_id => Ok(None),
            Some(leader) => {
                let neighbor = Neighbor::find(&image, leader, &broker.config.file().listeners.inter_broker);
                neighbor.map(Some).ok_or(ErrorCode::CoordinatorNotAvailable)
            }
        }
    }

    async fn attempt(&self, broker: &Broker) -> ErrorCode {
        match self.coordinator(broker) {
            Ok(None) => self.ask_here(broker).await,
            Ok(Some(neighbor)) => {
                let errand = Errand {
                    key: self.transactional_id.clone(),
                    terms: AddingProducer { producer: self.producer, adds: self.adds },
                    partition: self.partition.clone(),
                };
                broker.added_partitions.send(neighbor, errand).await
            }
            Err(error) => error,
        }
    }

    async fn ask_here(&self, broker: &Broker) -> ErrorCode {
        let (transactional_id, producer) = (self.transactional_id.clone(), self.producer);
        let partitions = [self.partition.clone()].into();
        if self.adds {
            let question = AddPartitions { transactional_id, producer, partitions, client_version: 2 };
            return broker.transactions.ask_confirmed(question).await.unwrap_or_else(|error| error);
        }
        let question = VerifyPartitions { transactional_id, producer, partitions };
        match broker.transactions.ask_confirmed(question).await {
            Ok(verdicts) => verdicts.first().map_or(ErrorCode::UnknownServerError, |(_, verdict)| *verdict),
            Err(error) => error,
        }
    }
}
