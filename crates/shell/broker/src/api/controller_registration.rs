//! ControllerRegistration (key 70), version 0 (KIP-919): where a controller listens, and which
//! features it has.
//!
//! The active controller processes this request; the logic is in `register_controller.rs` of
//! `headwater_controller`.

use headwater_base::ErrorCode;
use headwater_controller::ApiError;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::controller_registration_request::ControllerRegistrationRequest;
use headwater_protocol::messages::controller_registration_response::ControllerRegistrationResponse;

use super::older_nodes::check_release;
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::ControllerRegistration, decides: ApiHandler::Controller(handle) };

fn failed(error: ErrorCode) -> ControllerRegistrationResponse {
    ControllerRegistrationResponse {
        error_code: error.code(),
        error_message: Some(error.message().to_owned()),
        ..ControllerRegistrationResponse::default()
    }
}

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ControllerRegistrationRequest = request.decode(body)?;
    if let Err(ApiError { code, message }) = check_release(request, message.controller_id) {
        let response = ControllerRegistrationResponse { error_message: message, ..failed(code) };
        return Ok(request.answerer.now(&response));
    }
    Ok(request.asked_by_node(message, failed))
}
