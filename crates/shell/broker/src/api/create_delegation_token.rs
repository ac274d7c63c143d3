//! CreateDelegationToken (key 38), versions 1 to 3 (KIP-48): creates a temporary secret that
//! authenticates as its owner.
//!
//! In version 3 the owner may differ from the requester (KIP-373). The controller decides
//! (`headwater_controller`, `delegation_tokens.rs`).

use headwater_base::{AclOperation, ErrorCode, Principal, Resource};
use headwater_controller::{CreateDelegationToken, CreatedToken};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use headwater_protocol::messages::create_delegation_token_response::CreateDelegationTokenResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::CreateDelegationToken, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let wanted = operation(request, request.decode(body)?);
    let mut named = CreateDelegationTokenResponse {
        principal_type: wanted.owner.kind.to_string(),
        principal_name: wanted.owner.name.to_string(),
        ..CreateDelegationTokenResponse::default()
    };
    if request.version >= 3 {
        named.token_requester_principal_type = wanted.requester.kind.to_string();
        named.token_requester_principal_name = wanted.requester.name.to_string();
    }

    if let Err(error) = check(request, &wanted) {
        return Ok(request.answerer.now(&CreateDelegationTokenResponse {
            error_code: error.code(),
            issue_timestamp_ms: -1,
            expiry_timestamp_ms: -1,
            max_timestamp_ms: -1,
            ..named
        }));
    }

    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(wanted, None).await.unwrap_or_else(|error| Err(error.code)) {
            Ok(CreatedToken { token, hmac }) => CreateDelegationTokenResponse {
                issue_timestamp_ms: token.issue_timestamp,
                expiry_timestamp_ms: token.expiration_timestamp,
                max_timestamp_ms: token.max_timestamp,
                token_id: token.token_id,
                hmac,
                ..named
            },
            Err(error) => CreateDelegationTokenResponse { error_code: error.code(), ..named },
        }
    }))
}

fn operation(
    request: &ControllerRequest<'_>,
    message: CreateDelegationTokenRequest,
) -> CreateDelegationToken {
    let principal = |kind: String, name: String| Principal { kind: kind.into(), name: name.into() };
    let requester = request.peer.principal.clone();
    CreateDelegationToken {
        owner: match message.owner_principal_name.filter(|name| !name.is_empty()) {
            Some(name) => principal(message.owner_principal_type.unwrap_or_default(), name),
            None => requester.clone(),
        },
        requester,
        renewers: message
            .renewers
            .into_iter()
            .map(|it| principal(it.principal_type, it.principal_name))
            .collect(),
        max_lifetime_ms: message.max_lifetime_ms,
        wall_clock_ms: request.server.runtime.wall_clock_ms(),
    }
}

fn check(request: &ControllerRequest<'_>, wanted: &CreateDelegationToken) -> Result<(), ErrorCode> {
    // Also reject a client that has `Group:` principals: a delegation token does not carry them, so
    // it would bypass a DENY ACL on one of those groups.
    if !request.peer.may_ask_for_tokens() || !request.peer.authorizer.groups().is_empty() {
        return Err(ErrorCode::DelegationTokenRequestNotAllowed);
    }
    let is_own = wanted.owner == wanted.requester;
    if !is_own
        && !request.allows(AclOperation::CreateTokens, Resource::User(&wanted.owner.to_string()))
    {
        return Err(ErrorCode::DelegationTokenAuthorizationFailed);
    }
    // Require the principal type `User`. Kafka accepts an owner of any type and authenticates it as
    // the user of that name, which bypasses an ACL that denies tokens for that user.
    if wanted.renewers.iter().chain([&wanted.owner]).any(|principal| principal.kind != "User") {
        return Err(ErrorCode::InvalidPrincipalType);
    }
    Ok(())
}
