//! AddPartitionsToTxn (key 24), versions 0–5: partitions become part of a transaction before
//! anything is written to them.
//!
//! Version 2 adds the PRODUCER_FENCED error. From version 4 only brokers send the request, which
//! batches transactions and has a verify-only mode. Version 5 adds TRANSACTION_ABORTABLE.
//!
//! If one partition cannot be added, the other partitions of its transaction fail with
//! OPERATION_NOT_ATTEMPTED.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{
    AclOperation, PartitionIndex, ProducerEpoch, ProducerId, Resource, TopicPartition,
};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use headwater_protocol::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResponse, AddPartitionsToTxnResult,
    AddPartitionsToTxnTopicResult,
};
use headwater_transaction::{AddPartitions, ProducerIdAndEpoch, VerifyPartitions};

use super::topic_names::is_internal;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;

pub const ROW: Row = Row { key: ApiKey::AddPartitionsToTxn, decides: ApiHandler::Broker(handle) };

/// The first AddPartitionsToTxn version that is sent by brokers rather than clients. It can batch
/// several transactions.
const FROM_BROKERS: i16 = 4;
/// The first version whose clients know PRODUCER_FENCED.
const FENCED_FROM: i16 = 2;
/// The `transaction.version` level that is assumed for AddPartitionsToTxn requests that a broker
/// sends on behalf of a producer.
const BROKERS_VERSION: i16 = 2;

type Verdicts = BTreeMap<TopicPartition, ErrorCode>;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: AddPartitionsToTxnRequest = request.decode(body)?;
    let version = request.version;

    if version < FROM_BROKERS {
        message.transactions = vec![AddPartitionsToTxnTransaction {
            transactional_id: message.v3_and_below_transactional_id,
            producer_id: message.v3_and_below_producer_id,
            producer_epoch: message.v3_and_below_producer_epoch,
            verify_only: false,
            topics: message.v3_and_below_topics,
        }];
    } else if !request.allows(AclOperation::ClusterAction, Resource::Cluster) {
        return Ok(request.answerer.now(&AddPartitionsToTxnResponse {
            error_code: ErrorCode::ClusterAuthorizationFailed.code(),
            ..AddPartitionsToTxnResponse::default()
        }));
    }

    let refused: Vec<Option<Verdicts>> =
        message.transactions.iter().map(|transaction| refuse(request, transaction)).collect();
    let broker = Arc::clone(request.broker);
    let last_heard = request.peer.last_heard.clone();
    // One transaction's markers must not delay the response for the others.
    let may_wait = message.transactions.len() == 1;

    Ok(
        request.answerer.later(async move {
            let broker = &broker;
            let result = |(transaction, refused): (
                AddPartitionsToTxnTransaction,
                Option<Verdicts>,
            )| async move {
                let transactional_id = transaction.transactional_id.clone();
                let verdicts = match refused {
                    Some(verdicts) => verdicts,
                    None => add_or_verify(broker, transaction, version, may_wait).await,
                };
                AddPartitionsToTxnResult { transactional_id, topic_results: by_topic(verdicts) }
            };
            let mut results =
                join_all(message.transactions.into_iter().zip(refused).map(result)).await;

            if version >= FROM_BROKERS {
                return AddPartitionsToTxnResponse {
                    results_by_transaction: results,
                    ..AddPartitionsToTxnResponse::default()
                };
            }

            last_heard.set(broker.runtime.wall_clock_ms());
            let only = results.pop().map(|result| result.topic_results).unwrap_or_default();
            AddPartitionsToTxnResponse {
                results_by_topic_v3_and_below: only,
                ..AddPartitionsToTxnResponse::default()
            }
        }),
    )
}

fn partitions(topics: &[AddPartitionsToTxnTopic]) -> BTreeSet<TopicPartition> {
    let of = |topic: &AddPartitionsToTxnTopic| -> Vec<TopicPartition> {
        let partition = |index: &i32| TopicPartition {
            topic: topic.name.clone(),
            partition: PartitionIndex(*index),
        };
        topic.partitions.iter().map(partition).collect()
    };
    topics.iter().flat_map(of).collect()
}

/// The error of each partition if any is unauthorized or unknown, otherwise `None`.
fn refuse(request: &Request<'_>, transaction: &AddPartitionsToTxnTransaction) -> Option<Verdicts> {
    let partitions = partitions(&transaction.topics);
    let from_client = request.version < FROM_BROKERS;
    let id = Resource::TransactionalId(&transaction.transactional_id);
    if from_client && !request.allows(AclOperation::Write, id) {
        return Some(partitions.into_iter().map(|it| (it, id.authorization_error())).collect());
    }
    let image = request.broker.image();
    let verdict = |partition: &TopicPartition| {
        let name = partition.topic.as_str();
        let exists = image.topics.by_name(name).is_some_and(|topic| {
            usize::try_from(partition.partition.0)
                .is_ok_and(|index| index < topic.partition_count())
        });
        if from_client
            && (is_internal(name) || !request.allows(AclOperation::Write, Resource::Topic(name)))
        {
            ErrorCode::TopicAuthorizationFailed
        } else if exists {
            ErrorCode::OperationNotAttempted
        } else {
            ErrorCode::UnknownTopicOrPartition
        }
    };
    let verdicts: Verdicts = partitions.into_iter().map(|it| (it.clone(), verdict(&it))).collect();
    verdicts.values().any(|error| *error != ErrorCode::OperationNotAttempted).then_some(verdicts)
}

async fn add_or_verify(
    broker: &Broker,
    transaction: AddPartitionsToTxnTransaction,
    version: i16,
    may_wait: bool,
) -> Verdicts {
    let partitions = partitions(&transaction.topics);
    let transactional_id = transaction.transactional_id;
    let producer = ProducerIdAndEpoch {
        id: ProducerId(transaction.producer_id),
        epoch: ProducerEpoch(transaction.producer_epoch),
    };
    let all = |error: ErrorCode| partitions.iter().map(|it| (it.clone(), error)).collect();

    if transactional_id.is_empty() {
        return all(ErrorCode::InvalidRequest);
    }

    if transaction.verify_only {
        let operation =
            VerifyPartitions { transactional_id, producer, partitions: partitions.clone() };
        return match broker.transactions.ask_confirmed(operation).await {
            Ok(verdicts) => verdicts.into_iter().collect(),
            Err(error) => all(error),
        };
    }

    let client_version = if version >= FROM_BROKERS { BROKERS_VERSION } else { 0 };
    let operation = AddPartitions {
        transactional_id,
        producer,
        partitions: partitions.clone(),
        client_version,
        may_wait,
    };
    let error = broker.transactions.ask_confirmed(operation).await.unwrap_or_else(|error| error);
    all(fenced_in(version, FENCED_FROM, error))
}

/// Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for request versions that predate it.
pub(super) fn fenced_in(version: i16, known_from: i16, error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::ProducerFenced if version < known_from => ErrorCode::InvalidProducerEpoch,
        error => error,
    }
}

fn by_topic(verdicts: Verdicts) -> Vec<AddPartitionsToTxnTopicResult> {
    let mut topics: Vec<AddPartitionsToTxnTopicResult> = Vec::new();
    for (partition, error) in verdicts {
        let result = AddPartitionsToTxnPartitionResult {
            partition_index: partition.partition.0,
            partition_error_code: error.code(),
        };
        match topics.last_mut().filter(|topic| topic.name == partition.topic) {
            Some(topic) => topic.results_by_partition.push(result),
            None => topics.push(AddPartitionsToTxnTopicResult {
                name: partition.topic,
                results_by_partition: vec![result],
            }),
        }
    }
    topics
}
