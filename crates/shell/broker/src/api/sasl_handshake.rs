//! SaslHandshake (key 17), versions 0–1: a client chooses how it logs in.
//!
//! v0 is followed by the mechanism's messages as they are · v1 by SaslAuthenticate.
//!
//! On a listener with logins it never comes here: see `connection/authentication.rs`. What does is out of place.

use headwater_base::ErrorCode;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::sasl_handshake_response::SaslHandshakeResponse;

use super::{Close, ControllerRequest, Decides, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::SaslHandshake, decides: Decides::Both(handle) };

fn handle(request: &ControllerRequest<'_>, _: &mut [u8]) -> Result<Reply, Close> {
    let error_code = ErrorCode::IllegalSaslState.code();
    Ok(request.answerer.now(&SaslHandshakeResponse { error_code, mechanisms: Vec::new() }))
}
