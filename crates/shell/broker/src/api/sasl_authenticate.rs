//! SaslAuthenticate (key 36), versions 0–2: a message of the mechanism that SaslHandshake chose.
//!
//! Version 1 adds the session lifetime (KIP-368). Version 2 uses the flexible encoding.
//!
//! `connection/authentication.rs` handles this request during authentication. At any other time it
//! gets ILLEGAL_SASL_STATE here.

use headwater_base::ErrorCode;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::SaslAuthenticate, decides: ApiHandler::Both(handle) };

fn handle(request: &ControllerRequest<'_>, _: &mut [u8]) -> Result<Reply, Close> {
    Ok(request.answerer.now(&SaslAuthenticateResponse {
        error_code: ErrorCode::IllegalSaslState.code(),
        error_message: Some(
            "SaslAuthenticate request received after successful authentication".to_owned(),
        ),
        ..SaslAuthenticateResponse::default()
    }))
}
