//! AddOffsetsToTxn (key 25), versions 0–4: the offsets of a group become part of a transaction.
//!
//! Version 2 adds the PRODUCER_FENCED error. The handler adds the group's partition of
//! `__consumer_offsets`, which stores the offsets, to the transaction.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{
    AclOperation, PartitionIndex, ProducerEpoch, ProducerId, Resource, TopicPartition,
};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use headwater_protocol::messages::add_offsets_to_txn_response::AddOffsetsToTxnResponse;
use headwater_transaction::{AddPartitions, ProducerIdAndEpoch};

use super::add_partitions_to_txn::fenced_in;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::coordinator::OFFSETS_TOPIC;

pub const ROW: Row = Row { key: ApiKey::AddOffsetsToTxn, decides: ApiHandler::Broker(handle) };

/// The first version whose clients know PRODUCER_FENCED.
const FENCED_FROM: i16 = 2;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AddOffsetsToTxnRequest = request.decode(body)?;
    let id = Resource::TransactionalId(&message.transactional_id);
    let group = Resource::Group(&message.group_id);
    let refusal = if !request.allows(AclOperation::Write, id) {
        Some(id.authorization_error())
    } else if !request.allows(AclOperation::Read, group) {
        Some(group.authorization_error())
    } else if message.transactional_id.is_empty() {
        Some(ErrorCode::InvalidRequest)
    } else {
        None
    };
    if let Some(error) = refusal {
        return Ok(request.answerer.now(&response(error)));
    }
    let broker = Arc::clone(request.broker);
    let version = request.version;
    let last_heard = request.peer.last_heard.clone();
    Ok(request.answerer.later(async move {
        let error = add(&broker, message).await.unwrap_or_else(|error| error);
        last_heard.set(broker.runtime.wall_clock_ms());
        response(fenced_in(version, FENCED_FROM, error))
    }))
}

async fn add(broker: &Broker, message: AddOffsetsToTxnRequest) -> Result<ErrorCode, ErrorCode> {
    // Create `__consumer_offsets` if it is missing: clients of transaction protocol v1 look up the
    // group coordinator only after this request.
    let topic = broker.groups.service.topic();
    topic.ensure(&broker.partitions, &broker.quorum, &broker.runtime).await?;
    let index =
        broker.groups.partition_for(&message.group_id).ok_or(ErrorCode::CoordinatorNotAvailable)?;
    let partition =
        TopicPartition { topic: OFFSETS_TOPIC.to_owned(), partition: PartitionIndex(index) };
    let operation = AddPartitions {
        transactional_id: message.transactional_id,
        producer: ProducerIdAndEpoch {
            id: ProducerId(message.producer_id),
            epoch: ProducerEpoch(message.producer_epoch),
        },
        partitions: [partition].into(),
        // Only clients of the older transaction protocol send AddOffsetsToTxn; in protocol v2,
        // TxnOffsetCommit adds the partition.
        client_version: 0,
        may_wait: true,
    };
    broker.transactions.ask_confirmed(operation).await
}

fn response(error: ErrorCode) -> AddOffsetsToTxnResponse {
    AddOffsetsToTxnResponse { error_code: error.code(), ..AddOffsetsToTxnResponse::default() }
}
