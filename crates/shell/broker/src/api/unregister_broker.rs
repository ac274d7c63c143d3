//! UnregisterBroker (key 64), version 0 (KIP-631).
//!
//! The active controller processes this request; the logic is in `unregister_broker.rs` of
//! `headwater_controller`.

use headwater_base::AclOperation;
use headwater_controller::ApiError;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use headwater_protocol::messages::unregister_broker_response::UnregisterBrokerResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::UnregisterBroker, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: UnregisterBrokerRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&failed(error)));
    }
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(message, None).await {
            Ok(answer) => answer,
            Err(error) => failed(error),
        }
    }))
}

fn failed(error: ApiError) -> UnregisterBrokerResponse {
    UnregisterBrokerResponse {
        error_code: error.code.code(),
        error_message: error.message,
        ..UnregisterBrokerResponse::default()
    }
}
