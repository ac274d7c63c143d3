//! RenewDelegationToken (key 39), versions 1 and 2 (KIP-48): extends a token's expiry time.
//!
//! Only a token's owner and renewers may renew it, regardless of ACLs. The controller checks this
//! (`headwater_controller`, `delegation_tokens.rs`).

use headwater_base::ErrorCode;
use headwater_controller::{RenewDelegationToken, TokenChange};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;
use headwater_protocol::messages::renew_delegation_token_response::RenewDelegationTokenResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::RenewDelegationToken, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let RenewDelegationTokenRequest { hmac, renew_period_ms: period_ms } = request.decode(body)?;
    if !request.peer.may_ask_for_tokens() {
        return Ok(request.answerer.now(&answer(ErrorCode::DelegationTokenRequestNotAllowed, -1)));
    }
    let (principal, wall_clock_ms) =
        (request.peer.principal.clone(), request.server.runtime.wall_clock_ms());
    let operation = RenewDelegationToken(TokenChange { hmac, principal, period_ms, wall_clock_ms });
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(operation, None).await.unwrap_or_else(|error| Err(error.code)) {
            Ok(expiry_timestamp_ms) => answer(ErrorCode::None, expiry_timestamp_ms),
            Err(error) => answer(error, 0),
        }
    }))
}

fn answer(error: ErrorCode, expiry_timestamp_ms: i64) -> RenewDelegationTokenResponse {
    RenewDelegationTokenResponse {
        error_code: error.code(),
        expiry_timestamp_ms,
        throttle_time_ms: 0,
    }
}
