//! SaslHandshake (key 17), versions 0–1: a client selects a SASL mechanism.
//!
//! After a version 0 handshake the client sends raw SASL messages; after version 1 it sends
//! SaslAuthenticate requests.
//!
//! `connection/authentication.rs` handles this request during authentication. At any other time it
//! gets ILLEGAL_SASL_STATE here.

use headwater_base::ErrorCode;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::sasl_handshake_response::SaslHandshakeResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::SaslHandshake, decides: ApiHandler::Both(handle) };

fn handle(request: &ControllerRequest<'_>, _: &mut [u8]) -> Result<Reply, Close> {
    let error_code = ErrorCode::IllegalSaslState.code();
    Ok(request.answerer.now(&SaslHandshakeResponse { error_code, mechanisms: Vec::new() }))
}
