//! ListTransactions (key 66), versions 0–2: the transactions that this broker coordinates.
//!
//! Version 1 adds a filter by transaction duration, and version 2 a regular expression filter on
//! transactional ids.
//!
//! As a Headwater extension, a special state filter in ListTransactions pauses transaction commits
//! during a backup (`commit_pause.rs`). It requires ALTER on the cluster.

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::extensions::PAUSE_COMMITS_FILTER;
use headwater_base::{AclOperation, ProducerId, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::list_transactions_request::ListTransactionsRequest;
use headwater_protocol::messages::list_transactions_response::{
    ListTransactionsResponse, TransactionState as ListedState,
};
use headwater_transaction::{ListTransactions, ListedTransaction, TransactionState};

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::ListTransactions, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ListTransactionsRequest = request.decode(body)?;
    let refused = |error: ErrorCode| ListTransactionsResponse {
        error_code: error.code(),
        ..Default::default()
    };

    if message.state_filters == [PAUSE_COMMITS_FILTER] {
        if !request.allows(AclOperation::Alter, Resource::Cluster) {
            return Ok(request.answerer.now(&refused(ErrorCode::ClusterAuthorizationFailed)));
        }
        request.broker.commit_pause.set(request.broker.runtime.now(), message.duration_filter);
        return Ok(request.answerer.now(&ListTransactionsResponse::default()));
    }

    let pattern = match ListTransactions::pattern(
        message.transactional_id_pattern.as_deref().unwrap_or_default(),
    ) {
        Ok(pattern) => pattern,
        Err(error) => return Ok(request.answerer.now(&refused(error))),
    };

    let (known, unknown): (Vec<String>, Vec<String>) = message
        .state_filters
        .iter()
        .cloned()
        .partition(|name| TransactionState::from_name(name).is_some());
    let operation = ListTransactions {
        producer_ids: message.producer_id_filters.iter().copied().map(ProducerId).collect(),
        states: known.iter().filter_map(|name| TransactionState::from_name(name)).collect(),
        filters_states: !message.state_filters.is_empty(),
        duration_ms: message.duration_filter,
        pattern,
    };

    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        let listed = match broker.transactions.ask_all(&operation).await {
            Ok(listed) => listed,
            Err(error) => return refused(error),
        };

        let may_see = |it: &ListedTransaction| {
            peer.allows_silently(AclOperation::Describe, Resource::TransactionalId(&it.id))
        };
        let state = |it: ListedTransaction| ListedState {
            transactional_id: it.id,
            producer_id: it.producer_id.0,
            transaction_state: it.state.name().to_owned(),
        };
        ListTransactionsResponse {
            unknown_state_filters: unknown,
            transaction_states: listed.into_iter().flatten().filter(may_see).map(state).collect(),
            ..ListTransactionsResponse::default()
        }
    }))
}
