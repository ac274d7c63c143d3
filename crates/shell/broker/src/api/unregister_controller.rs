//! UnregisterController (key 94), version 0 (KIP-1312).
//!
//! The active controller processes this request; the logic is in `unregister_controller.rs` of
//! `headwater_controller`.

use headwater_base::AclOperation;
use headwater_controller::ApiError;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use headwater_protocol::messages::unregister_controller_response::UnregisterControllerResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::UnregisterController, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: UnregisterControllerRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&failed(error)));
    }
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(message, None).await {
            Ok(Ok(())) => UnregisterControllerResponse::default(),
            Ok(Err(error)) | Err(error) => failed(error),
        }
    }))
}

fn failed(error: ApiError) -> UnregisterControllerResponse {
    UnregisterControllerResponse {
        error_code: error.code.code(),
        error_message: error.message,
        ..UnregisterControllerResponse::default()
    }
}
