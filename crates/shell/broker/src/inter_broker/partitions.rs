//! AddPartitionsToTxn from a partition leader to a coordinator on another broker
//! (`AddPartitionsToTxnManager`).

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use headwater_protocol::messages::add_partitions_to_txn_response::AddPartitionsToTxnResponse;
use headwater_transaction::ProducerIdAndEpoch;

use super::batching::{BatchedOperations, OperationKind, Verdicts};
use super::by_topic;

pub(crate) struct AddedPartitions;

/// The producer and mode of an AddPartitionsToTxn entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AddingProducer {
    pub(crate) producer: ProducerIdAndEpoch,
    /// Whether to add the partition to the producer's transaction, instead of only verifying that
    /// it was already added.
    pub(crate) adds: bool,
}

impl OperationKind for AddedPartitions {
    /// The transactional id.
    type Key = String;
    type Parameters = AddingProducer;
    type Request = AddPartitionsToTxnRequest;

    const NAME: &'static str = "add-partitions-to-txn";
    /// The first AddPartitionsToTxn version for inter-broker requests.
    const LOWEST: i16 = 4;

    fn request(asked: &BatchedOperations<Self>) -> AddPartitionsToTxnRequest {
        let transactions =
            asked.iter().map(|(id, (terms, partitions))| AddPartitionsToTxnTransaction {
                transactional_id: id.clone(),
                producer_id: terms.producer.id.0,
                producer_epoch: terms.producer.epoch.0,
                verify_only: !terms.adds,
                topics: by_topic(partitions)
                    .into_iter()
                    .map(|(name, partitions)| AddPartitionsToTxnTopic { name, partitions })
                    .collect(),
            });
        AddPartitionsToTxnRequest {
            transactions: transactions.collect(),
            ..AddPartitionsToTxnRequest::default()
        }
    }

    fn verdicts(response: AddPartitionsToTxnResponse) -> Result<Verdicts<Self>, ErrorCode> {
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {}
            // Return INVALID_TXN_STATE, so that the client does not see the authorization failure
            // of this broker's own request.
            ErrorCode::ClusterAuthorizationFailed => return Err(ErrorCode::InvalidTxnState),
            error => return Err(error),
        }
        let mut verdicts = Verdicts::<Self>::new();
        for transaction in response.results_by_transaction {
            for topic in transaction.topic_results {
                for result in topic.results_by_partition {
                    let partition = PartitionIndex(result.partition_index);
                    let partition = TopicPartition { topic: topic.name.clone(), partition };
                    let verdict = ErrorCode::from_code(result.partition_error_code);
                    verdicts.insert((transaction.transactional_id.clone(), partition), verdict);
                }
            }
        }
        Ok(verdicts)
    }
}
