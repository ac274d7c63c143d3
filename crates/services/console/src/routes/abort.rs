//! Aborts the transaction that a user has seen, and no later one of its producer.

use axum::Json;
use axum::http::StatusCode;
use headwater_base::{AclOperation, Resource};
use headwater_client::admin::{TransactionDescription, TransactionState};
use headwater_client::messages::end_txn_request::EndTxnRequest;
use headwater_client::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_client::{Admin, Target};

use super::DONE;
use crate::api::{AbortTransaction, ApiError, ErrorKind};
use crate::console::Call;
use crate::error::Result;
use crate::kafka::only;

/// What has become of the transaction that the user has seen.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Open,
    Committed,
    Aborted,
    /// The coordinator describes only the latest transaction of an id, which is another one.
    Superseded,
}

fn fate(seen: &AbortTransaction, now: &TransactionDescription) -> Fate {
    use TransactionState::{CompleteAbort, CompleteCommit, Ongoing, PrepareAbort, PrepareCommit};

    let is_same_producer =
        (now.producer_id, now.producer_epoch) == (seen.producer_id.0, seen.producer_epoch);
    match now.state {
        _ if now.start_time_ms != Some(seen.started) => Fate::Superseded,
        Ongoing if is_same_producer => Fate::Open,
        PrepareCommit | CompleteCommit => Fate::Committed,
        PrepareAbort | CompleteAbort => Fate::Aborted,
        _ => Fate::Superseded,
    }
}

pub(super) async fn abort(call: Call, Json(seen): Json<AbortTransaction>) -> Result<StatusCode> {
    let id = seen.transactional_id.clone();
    let work = async move |admin: &Admin| {
        let ids = [seen.transactional_id.clone()];
        let before = only(admin.describe_transactions(&ids).await)?;
        if fate(&seen, &before) != Fate::Open {
            return Ok((fate(&seen, &before), None));
        }

        let code = send_abort(admin, &seen, before.timeout_ms).await?;
        Ok((fate(&seen, &only(admin.describe_transactions(&ids).await)?), Some(code)))
    };
    let (fate, code) =
        call.kafka.run_as((AclOperation::Write, Resource::TransactionalId(&id)), work).await?;

    let message = match (fate, code) {
        (Fate::Aborted, Some(_)) => return Ok(DONE),
        (Fate::Aborted, None) => "The transaction was already aborted.",
        (Fate::Committed, _) => "The transaction has committed meanwhile, so it was not aborted.",
        (Fate::Superseded, None) => {
            "The transaction has ended meanwhile, and its producer has gone on. Nothing was \
             aborted."
        }
        (Fate::Superseded, Some(_)) => {
            "The transaction has ended at the moment of the abort, and may have committed. Check \
             whether its producer has to be restarted."
        }
        (Fate::Open, code) => {
            ApiError::check(code.unwrap_or_default()).map_err(|error| {
                call.kafka.explain(error, AclOperation::Write, Resource::TransactionalId(&id))
            })?;
            "The transaction is still open. Try again."
        }
    };
    Err(ApiError::new(ErrorKind::Conflict, message))
}

/// Asks the coordinator once, because a repetition could reach the producer's next transaction.
/// Returns the response's error code.
async fn send_abort(
    admin: &Admin,
    seen: &AbortTransaction,
    timeout_ms: i32,
) -> headwater_client::Result<i16> {
    let coordinator = Target::Transaction(seen.transactional_id.clone());
    let features = admin.api_versions(&coordinator).await?.finalized_features;

    // In this protocol, EndTxn raises the epoch, and is refused if the epoch has changed.
    if features.iter().any(|it| it.name == "transaction.version" && it.max_version_level >= 2) {
        let request = EndTxnRequest {
            transactional_id: seen.transactional_id.clone(),
            producer_id: seen.producer_id.0,
            producer_epoch: seen.producer_epoch,
            committed: false,
        };
        return Ok(admin.call(&coordinator, &request).await?.error_code);
    }

    // In the earlier one, EndTxn would let the producer commit the rest of its transaction.
    let request = InitProducerIdRequest {
        transactional_id: Some(seen.transactional_id.clone()),
        transaction_timeout_ms: timeout_ms,
        producer_id: seen.producer_id.0,
        producer_epoch: seen.producer_epoch,
        ..InitProducerIdRequest::default()
    };
    Ok(admin.call(&coordinator, &request).await?.error_code)
}
