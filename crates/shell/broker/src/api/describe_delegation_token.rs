//! DescribeDelegationToken (key 41), versions 1 to 3 (KIP-48): tokens with their secrets
//! (`DelegationTokenManager.filterToken`).
//!
//! Version 3 adds the requester (KIP-373). Tokens are sorted by id; Kafka uses hash map order.
//! Kafka's controllers advertise this API but do not handle it; ours do.

use std::collections::BTreeSet;

use headwater_base::{AclOperation, ErrorCode, Principal, Resource};
use headwater_metadata::tokens::DelegationTokenRecord;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
use headwater_protocol::messages::describe_delegation_token_response::{
    DescribeDelegationTokenResponse, DescribedDelegationToken, DescribedDelegationTokenRenewer,
};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::DescribeDelegationToken, decides: ApiHandler::Both(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let (error, tokens) = match tokens(request, request.decode(body)?) {
        Ok(tokens) => (ErrorCode::None, tokens),
        Err(error) => (error, Vec::new()),
    };
    Ok(request.answerer.now(&DescribeDelegationTokenResponse {
        error_code: error.code(),
        tokens,
        throttle_time_ms: 0,
    }))
}

fn tokens(
    request: &ControllerRequest<'_>,
    message: DescribeDelegationTokenRequest,
) -> Result<Vec<DescribedDelegationToken>, ErrorCode> {
    if !request.peer.may_ask_for_tokens() {
        return Err(ErrorCode::DelegationTokenRequestNotAllowed);
    }
    let enabled = request.server.logins.delegation_tokens.as_ref();
    let key = &enabled.ok_or(ErrorCode::DelegationTokenAuthDisabled)?.key;
    let wanted: Option<BTreeSet<String>> = message.owners.map(|owners| {
        owners.iter().map(|it| format!("{}:{}", it.principal_type, it.principal_name)).collect()
    });
    let client = request.peer.principal.to_string();
    let is_wanted =
        |token| wanted.as_ref().is_none_or(|wanted| concerned(token).any(|it| wanted.contains(it)));
    let is_shown = |token: &DelegationTokenRecord| {
        concerned(token).any(|it| *it == client)
            || request
                .allows_silently(AclOperation::Describe, Resource::DelegationToken(&token.token_id))
            || request.allows_silently(AclOperation::DescribeTokens, Resource::User(&token.owner))
    };
    let image = request.server.image();
    let tokens = image
        .tokens
        .iter()
        .map(|token| &**token)
        .filter(|&token| is_wanted(token) && is_shown(token));
    Ok(tokens.map(|token| described(token, key.hmac(&token.token_id), request.version)).collect())
}

/// The token's owner, requester and renewers.
fn concerned(token: &DelegationTokenRecord) -> impl Iterator<Item = &String> {
    [&token.owner, &token.requester].into_iter().chain(&token.renewers)
}

fn described(
    token: &DelegationTokenRecord,
    hmac: Vec<u8>,
    version: i16,
) -> DescribedDelegationToken {
    let parts = |text: &str| {
        Principal::parse(text)
            .map(|it| (it.kind.into_owned(), it.name.into_owned()))
            .unwrap_or_default()
    };
    let (principal_type, principal_name) = parts(&token.owner);
    let requester = parts(if version >= 3 { &token.requester } else { "" });
    let renewer = |(principal_type, principal_name)| DescribedDelegationTokenRenewer {
        principal_type,
        principal_name,
    };
    DescribedDelegationToken {
        principal_type,
        principal_name,
        token_requester_principal_type: requester.0,
        token_requester_principal_name: requester.1,
        issue_timestamp: token.issue_timestamp,
        expiry_timestamp: token.expiration_timestamp,
        max_timestamp: token.max_timestamp,
        token_id: token.token_id.clone(),
        hmac,
        renewers: token.renewers.iter().map(|text| renewer(parts(text))).collect(),
    }
}
