//! ExpireDelegationToken (key 40), versions 1 and 2 (KIP-48): expires a token now or changes its
//! expiry time.
//!
//! The token's owner and renewers may send this request, regardless of ACLs. The controller
//! validates and applies it (`delegation_tokens.rs` in `headwater_controller`).

use headwater_base::ErrorCode;
use headwater_controller::{ExpireDelegationToken, TokenChange};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use headwater_protocol::messages::expire_delegation_token_response::ExpireDelegationTokenResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::ExpireDelegationToken, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let ExpireDelegationTokenRequest { hmac, expiry_time_period_ms: period_ms } =
        request.decode(body)?;
    if !request.peer.may_ask_for_tokens() {
        return Ok(request.answerer.now(&answer(ErrorCode::DelegationTokenRequestNotAllowed, -1)));
    }
    let (principal, wall_clock_ms) =
        (request.peer.principal.clone(), request.server.runtime.wall_clock_ms());
    let operation =
        ExpireDelegationToken(TokenChange { hmac, principal, period_ms, wall_clock_ms });
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(operation, None).await.unwrap_or_else(|error| Err(error.code)) {
            Ok(expiry_timestamp_ms) => answer(ErrorCode::None, expiry_timestamp_ms),
            Err(error) => answer(error, 0),
        }
    }))
}

fn answer(error: ErrorCode, expiry_timestamp_ms: i64) -> ExpireDelegationTokenResponse {
    ExpireDelegationTokenResponse {
        error_code: error.code(),
        expiry_timestamp_ms,
        throttle_time_ms: 0,
    }
}
