//! InitProducerId (key 22), versions 0–5: assigns a producer id and epoch.
//!
//! Version 3 adds the current producer id and epoch to the request. Version 4 adds the
//! PRODUCER_FENCED error.
//!
//! A producer without a transactional id always gets a new producer id with epoch 0. A
//! transactional producer gets the next epoch, which fences the previous instance
//! (`headwater_transaction`, `init_producer_id.rs`).

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, ProducerEpoch, ProducerId, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_transaction::{InitProducerId, ProducerIdAndEpoch};

use super::add_partitions_to_txn::fenced_in;
use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::InitProducerId, decides: ApiHandler::Broker(handle) };

/// The first version whose clients know PRODUCER_FENCED.
const FENCED_FROM: i16 = 4;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: InitProducerIdRequest = request.decode(body)?;
    if let Some(transactional_id) = message.transactional_id.clone() {
        return Ok(init_transactional(request, transactional_id, &message));
    }
    // Require IDEMPOTENT_WRITE on the cluster or WRITE on any topic. The cluster check is repeated
    // at the end only to log the denial.
    if !request.allows_silently(AclOperation::IdempotentWrite, Resource::Cluster)
        && !request.peer.allows_with_some_topic(AclOperation::Write)
        && !request.allows(AclOperation::IdempotentWrite, Resource::Cluster)
    {
        return Ok(request.answerer.now(&refusal(ErrorCode::ClusterAuthorizationFailed)));
    }
    let broker = Arc::clone(request.broker);
    Ok(request.answerer.later(async move {
        match broker.new_producer_id().await {
            Ok(id) => {
                InitProducerIdResponse { producer_id: id.0, ..InitProducerIdResponse::default() }
            }
            Err(error) => refusal(error),
        }
    }))
}

fn init_transactional(
    request: &Request<'_>,
    transactional_id: String,
    message: &InitProducerIdRequest,
) -> Reply {
    let id = Resource::TransactionalId(&transactional_id);
    let expected = match (message.producer_id, message.producer_epoch) {
        (-1, -1) => Ok(None),
        (-1, _) | (_, -1) => Err(ErrorCode::InvalidRequest),
        (id, epoch) => {
            Ok(Some(ProducerIdAndEpoch { id: ProducerId(id), epoch: ProducerEpoch(epoch) }))
        }
    };
    let expected = match expected {
        _ if !request.allows(AclOperation::Write, id) => Err(id.authorization_error()),
        _ if transactional_id.is_empty() => Err(ErrorCode::InvalidRequest),
        expected => expected,
    };
    let expected = match expected {
        Ok(expected) => expected,
        Err(error) => return request.answerer.now(&refusal(error)),
    };

    let broker = Arc::clone(request.broker);
    let version = request.version;
    let timeout_ms = message.transaction_timeout_ms;
    request.answerer.later(async move {
        let operation = |new_producer_id| InitProducerId {
            transactional_id: transactional_id.clone(),
            timeout_ms,
            expected,
            new_producer_id,
        };
        match broker.ask_transactions(operation).await {
            Ok(ProducerIdAndEpoch { id, epoch }) => InitProducerIdResponse {
                producer_id: id.0,
                producer_epoch: epoch.0,
                ..InitProducerIdResponse::default()
            },
            Err(error) => refusal(fenced_in(version, FENCED_FROM, error)),
        }
    })
}

fn refusal(error: ErrorCode) -> InitProducerIdResponse {
    InitProducerIdResponse {
        error_code: error.code(),
        producer_id: -1,
        producer_epoch: -1,
        ..InitProducerIdResponse::default()
    }
}
