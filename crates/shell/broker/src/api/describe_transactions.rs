//! DescribeTransactions (key 65), version 0: the transaction state of the given transactional ids.

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use headwater_protocol::messages::describe_transactions_response::{
    DescribeTransactionsResponse, TransactionState,
};
use headwater_transaction::DescribeTransaction;

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;
use crate::request::Peer;

pub const ROW: Row = Row { key: ApiKey::DescribeTransactions, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeTransactionsRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        let described =
            message.transactional_ids.into_iter().map(|id| describe(&broker, &peer, id));
        let transaction_states = join_all(described).await;
        DescribeTransactionsResponse {
            transaction_states,
            ..DescribeTransactionsResponse::default()
        }
    }))
}

async fn describe(broker: &Broker, peer: &Peer, transactional_id: String) -> TransactionState {
    let refused = |error: ErrorCode| TransactionState {
        error_code: error.code(),
        transactional_id: transactional_id.clone(),
        ..TransactionState::default()
    };
    let id = Resource::TransactionalId(&transactional_id);
    if !peer.allows(AclOperation::Describe, id) {
        return refused(id.authorization_error());
    }
    if transactional_id.is_empty() {
        return refused(ErrorCode::InvalidRequest);
    }
    let operation = DescribeTransaction { transactional_id: transactional_id.clone() };
    match broker.transactions.ask(operation).await {
        Ok(mut described) => {
            described.topics.retain(|it| {
                peer.allows_silently(AclOperation::Describe, Resource::Topic(&it.topic))
            });
            described
        }
        Err(error) => refused(error),
    }
}
