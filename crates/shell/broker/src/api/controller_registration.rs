//! ControllerRegistration (key 70), version 0 (KIP-919): where a controller listens, and which
//! features it has.
//!
//! The active controller processes this request; the logic is in `register_controller.rs` of
//! `headwater_controller`.

use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::controller_registration_request::ControllerRegistrationRequest;
use headwater_protocol::messages::controller_registration_response::ControllerRegistrationResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::ControllerRegistration, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    request.of_node::<ControllerRegistrationRequest>(body, |error| ControllerRegistrationResponse {
        error_code: error.code(),
        error_message: Some(error.message().to_owned()),
        ..ControllerRegistrationResponse::default()
    })
}
