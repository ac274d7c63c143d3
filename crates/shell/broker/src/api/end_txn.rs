//! EndTxn (key 26), versions 0–5: a transaction commits or aborts.
//!
//! Version 2 adds the PRODUCER_FENCED error. Version 5 uses transaction protocol v2 (KIP-890): the
//! response has the producer's next epoch.
//!
//! The response is sent once the decision is committed. The markers follow, and requests of the
//! next transaction wait for them.
//!
//! Unlike in Kafka, a deposed coordinator returns NOT_COORDINATOR instead of a fatal error
//! (`coordinator/fatal_errors.rs`). In protocol v2, partition leaders can begin a transaction at
//! the new coordinator while the client still uses the old one.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, ProducerEpoch, ProducerId, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::end_txn_request::EndTxnRequest;
use headwater_protocol::messages::end_txn_response::EndTxnResponse;
use headwater_transaction::{EndTransaction, ProducerIdAndEpoch};

use super::add_partitions_to_txn::fenced_in;
use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::EndTxn, decides: ApiHandler::Broker(handle) };

/// The first version whose clients know PRODUCER_FENCED.
const FENCED_FROM: i16 = 2;
/// The first EndTxn request version that uses transaction protocol v2, and the
/// `transaction.version` level that is assumed for such requests.
const EPOCH_PER_TRANSACTION: (i16, i16) = (5, 2);

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: EndTxnRequest = request.decode(body)?;
    let version = request.version;

    let id = Resource::TransactionalId(&message.transactional_id);
    if !request.allows(AclOperation::Write, id) {
        return Ok(request.answerer.now(&response(Err(id.authorization_error()))));
    }
    if message.transactional_id.is_empty() {
        return Ok(request.answerer.now(&response(Err(ErrorCode::InvalidRequest))));
    }

    // While transaction commits are paused on this broker, return CONCURRENT_TRANSACTIONS, which
    // clients retry.
    if message.committed && request.broker.commit_pause.is_active(request.broker.runtime.now()) {
        return Ok(request.answerer.now(&response(Err(ErrorCode::ConcurrentTransactions))));
    }

    let producer = ProducerIdAndEpoch {
        id: ProducerId(message.producer_id),
        epoch: ProducerEpoch(message.producer_epoch),
    };
    let last_heard = request.peer.last_heard.clone();
    let operation = EndTransaction {
        transactional_id: message.transactional_id,
        producer,
        committed: message.committed,
        client_version: if version >= EPOCH_PER_TRANSACTION.0 {
            EPOCH_PER_TRANSACTION.1
        } else {
            0
        },
        new_producer_id: None,
        sent_after_ms: last_heard.get(),
    };

    let broker = Arc::clone(request.broker);
    Ok(request.answerer.later(async move {
        let with_id = |new_producer_id| EndTransaction { new_producer_id, ..operation.clone() };
        let outcome = broker.ask_transactions(with_id).await;
        last_heard.set(broker.runtime.wall_clock_ms());
        response(outcome.map_err(|error| fenced_in(version, FENCED_FROM, error)))
    }))
}

fn response(outcome: Result<ProducerIdAndEpoch, ErrorCode>) -> EndTxnResponse {
    let producer = outcome.unwrap_or(ProducerIdAndEpoch::NONE);
    EndTxnResponse {
        error_code: outcome.err().unwrap_or(ErrorCode::None).code(),
        producer_id: producer.id.0,
        producer_epoch: producer.epoch.0,
        ..EndTxnResponse::default()
    }
}
