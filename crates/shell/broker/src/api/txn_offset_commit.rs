//! TxnOffsetCommit (key 28), versions 0–6: stores offsets that take effect when the transaction
//! commits.
//!
//! Version 3 adds the member id and generation (KIP-447), and version 4 TRANSACTION_ABORTABLE. From
//! version 5 the request also adds the offsets partition to the transaction (KIP-890). Version 6
//! adds topic ids, GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
//!
//! The offsets are written as transactional records to the group's `__consumer_offsets` partition.
//! So the transaction is first verified with its coordinator, as for a Produce request.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, ProducerEpoch, ProducerId, Resource};
use headwater_group::CommitTransactionalOffsets;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestTopic,
};
use headwater_protocol::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponse, TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use headwater_storage::partition::TransactionalBatch;
use headwater_transaction::ProducerIdAndEpoch;

use super::transactional_appends::VerificationRequest;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::coordinator::OFFSETS_TOPIC;

pub const ROW: Row = Row { key: ApiKey::TxnOffsetCommit, decides: ApiHandler::Broker(handle) };

/// The first version whose clients know COORDINATOR_LOAD_IN_PROGRESS.
const LOADING_FROM: i16 = 2;
/// The first version whose clients know TRANSACTION_ABORTABLE.
const ABORTABLE_FROM: i16 = 4;
/// The first TxnOffsetCommit version that implicitly adds the group's offsets to the transaction,
/// without an AddOffsetsToTxn request.
const ADDS_FROM: i16 = 5;
/// The first version that has topic ids instead of names.
const TOPIC_IDS_FROM: i16 = 6;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: TxnOffsetCommitRequest = request.decode(body)?;

    let id = Resource::TransactionalId(&message.transactional_id);
    let group = Resource::Group(&message.group_id);
    let refusal = if !request.allows(AclOperation::Write, id) {
        Some(id.authorization_error())
    } else if !request.allows(AclOperation::Read, group) {
        Some(group.authorization_error())
    } else if message.group_id.is_empty() {
        Some(ErrorCode::InvalidGroupId)
    } else {
        None
    };
    if let Some(error) = refusal {
        return Ok(request.answerer.now(&response(refused(&message.topics, error))));
    }

    let mut topics = take_refused(request, &mut message);
    if message.topics.is_empty() {
        return Ok(request.answerer.now(&response(topics)));
    }

    let broker = Arc::clone(request.broker);
    let version = request.version;
    Ok(request.answerer.later(async move {
        let wanted = message.topics.clone();
        let answered = match commit(&broker, message, version).await {
            Ok(answer) => answer.topics,
            Err(error) => refused(&wanted, error),
        };

        for answer in answered {
            match topics.iter_mut().find(|topic| topic.name == answer.name) {
                Some(topic) => topic.partitions.extend(answer.partitions),
                None => topics.push(answer),
            }
        }

        if version < LOADING_FROM {
            let partitions = topics.iter_mut().flat_map(|topic| &mut topic.partitions);
            partitions
                .filter(|it| it.error_code == ErrorCode::CoordinatorLoadInProgress.code())
                .for_each(|it| it.error_code = ErrorCode::CoordinatorNotAvailable.code());
        }
        response(topics)
    }))
}

async fn commit(
    broker: &Broker,
    message: TxnOffsetCommitRequest,
    version: i16,
) -> Result<TxnOffsetCommitResponse, ErrorCode> {
    let producer = ProducerIdAndEpoch {
        id: ProducerId(message.producer_id),
        epoch: ProducerEpoch(message.producer_epoch),
    };
    let index = broker.groups.partition_for(&message.group_id).ok_or(ErrorCode::NotCoordinator)?;
    let partition =
        broker.partition(OFFSETS_TOPIC, index).map_err(|_| ErrorCode::NotCoordinator)?;

    let offsets = TransactionalBatch::of_coordinator(producer.id, producer.epoch);
    let verification = partition.start_verification(offsets, version >= ADDS_FROM);
    if verification.is_some() {
        let operation = VerificationRequest {
            transactional_id: message.transactional_id.clone(),
            producer,
            partition: partition.name.clone(),
            adds: version >= ADDS_FROM,
        };
        match operation.ask(broker).await {
            ErrorCode::None => {}
            ErrorCode::TransactionAbortable if version < ABORTABLE_FROM => {
                return Err(ErrorCode::InvalidTxnState);
            }
            // Transaction verification reports a retriable failure as NOT_ENOUGH_REPLICAS, for
            // Produce. Return COORDINATOR_NOT_AVAILABLE instead, which TxnOffsetCommit clients
            // retry.
            ErrorCode::NotEnoughReplicas => return Err(ErrorCode::CoordinatorNotAvailable),
            // Map a network error to COORDINATOR_LOAD_IN_PROGRESS, which the client retries without
            // looking up the group coordinator again.
            ErrorCode::NetworkException => return Err(ErrorCode::CoordinatorLoadInProgress),
            error => return Err(error),
        }
    }

    let patience = broker.config.groups().commit_timeout;
    let asked = broker
        .groups
        .ask_confirmed(CommitTransactionalOffsets { request: message, version }, verification);
    broker.runtime.timeout(patience, asked).await.unwrap_or(Err(ErrorCode::CoordinatorNotAvailable))
}

/// Removes unauthorized and unknown topics and partitions, and returns their errors.
fn take_refused(
    request: &Request<'_>,
    message: &mut TxnOffsetCommitRequest,
) -> Vec<TxnOffsetCommitResponseTopic> {
    let image = request.broker.image();
    let mut out = Vec::new();
    message.topics.retain_mut(|topic| {
        if request.version >= TOPIC_IDS_FROM {
            let Some(known) = image.topics.by_id(topic.topic_id) else {
                out.extend(refused(std::slice::from_ref(topic), ErrorCode::UnknownTopicId));
                return false;
            };
            topic.name = known.name.to_string();
        }

        if !request.allows(AclOperation::Read, Resource::Topic(&topic.name)) {
            out.extend(refused(std::slice::from_ref(topic), ErrorCode::TopicAuthorizationFailed));
            return false;
        }

        let count = image.topics.by_name(&topic.name).map_or(0, |known| known.partition_count());
        let exists = |index: i32| usize::try_from(index).is_ok_and(|index| index < count);
        let mut strange = topic.clone();
        strange.partitions.retain(|partition| !exists(partition.partition_index));
        topic.partitions.retain(|partition| exists(partition.partition_index));
        if !strange.partitions.is_empty() {
            out.extend(refused(&[strange], ErrorCode::UnknownTopicOrPartition));
        }
        !topic.partitions.is_empty()
    });

    out
}

fn refused(
    topics: &[TxnOffsetCommitRequestTopic],
    error: ErrorCode,
) -> Vec<TxnOffsetCommitResponseTopic> {
    let refuse = |topic: &TxnOffsetCommitRequestTopic| {
        let partitions =
            topic.partitions.iter().map(|partition| TxnOffsetCommitResponsePartition {
                partition_index: partition.partition_index,
                error_code: error.code(),
            });
        TxnOffsetCommitResponseTopic {
            name: topic.name.clone(),
            topic_id: topic.topic_id,
            partitions: partitions.collect(),
        }
    };
    topics.iter().map(refuse).collect()
}

fn response(topics: Vec<TxnOffsetCommitResponseTopic>) -> TxnOffsetCommitResponse {
    TxnOffsetCommitResponse { topics, ..TxnOffsetCommitResponse::default() }
}
