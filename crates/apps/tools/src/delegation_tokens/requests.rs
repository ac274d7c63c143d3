//! What the cluster is asked.

use headwater_base::{ErrorCode, Principal};
use headwater_client::{Admin, Target};
use headwater_protocol::Request;
use headwater_protocol::messages::create_delegation_token_request::{
    CreatableRenewers, CreateDelegationTokenRequest,
};
use headwater_protocol::messages::describe_delegation_token_request::{
    DescribeDelegationTokenOwner, DescribeDelegationTokenRequest,
};
use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;

use crate::cluster::code_class;
use crate::console::Thrown;

/// A delegation token.
pub(super) struct Token {
    pub(super) id: String,
    pub(super) hmac: Vec<u8>,
    pub(super) owner: Principal,
    pub(super) requester: Principal,
    pub(super) renewers: Vec<Principal>,
    /// When it was made, when it expires, and until when it can be renewed.
    pub(super) times_ms: [i64; 3],
}

async fn ask<R: Request>(
    admin: &Admin,
    request: &R,
    error_code: fn(&R::Response) -> i16,
) -> Result<R::Response, Thrown> {
    let failed = |cause: Thrown| cause.wrapped("java.util.concurrent.ExecutionException");
    let answer = admin.call(&Target::Any, request).await.map_err(|error| failed(error.into()))?;
    match ErrorCode::from_code(error_code(&answer)) {
        ErrorCode::None => Ok(answer),
        code => Err(failed(Thrown::new(&code_class(code), code.message()))),
    }
}

fn principal(kind: String, name: String) -> Principal {
    Principal { kind: kind.into(), name: name.into() }
}

/// Makes a token; without an owner for who asks.
pub(super) async fn create(
    admin: &Admin,
    owner: Option<&Principal>,
    renewers: Vec<Principal>,
    max_lifetime_ms: i64,
) -> Result<Token, Thrown> {
    let renewer = |it: &Principal| CreatableRenewers {
        principal_type: it.kind.to_string(),
        principal_name: it.name.to_string(),
    };
    let request = CreateDelegationTokenRequest {
        owner_principal_type: Some(owner.map(|it| it.kind.to_string()).unwrap_or_default()),
        owner_principal_name: Some(owner.map(|it| it.name.to_string()).unwrap_or_default()),
        renewers: renewers.iter().map(renewer).collect(),
        max_lifetime_ms,
    };
    let it = ask(admin, &request, |answer| answer.error_code).await?;
    Ok(Token {
        id: it.token_id,
        hmac: it.hmac,
        owner: principal(it.principal_type, it.principal_name),
        requester: principal(it.token_requester_principal_type, it.token_requester_principal_name),
        renewers,
        times_ms: [it.issue_timestamp_ms, it.expiry_timestamp_ms, it.max_timestamp_ms],
    })
}

/// Gives the token's new end.
pub(super) async fn renew(admin: &Admin, hmac: Vec<u8>, renew_period_ms: i64) -> Result<i64, Thrown> {
    let request = RenewDelegationTokenRequest { hmac, renew_period_ms };
    Ok(ask(admin, &request, |answer| answer.error_code).await?.expiry_timestamp_ms)
}

/// Gives the token's new end.
pub(super) async fn expire(admin: &Admin, hmac: Vec<u8>, expiry_time_period_ms: i64) -> Result<i64, Thrown> {
    let request = ExpireDelegationTokenRequest { hmac, expiry_time_period_ms };
    Ok(ask(admin, &request, |answer| answer.error_code).await?.expiry_timestamp_ms)
}

/// The tokens of these owners and renewers; without any, all that the client may see.
pub(super) async fn describe(admin: &Admin, owners: &[Principal]) -> Result<Vec<Token>, Thrown> {
    let owner = |it: &Principal| DescribeDelegationTokenOwner {
        principal_type: it.kind.to_string(),
        principal_name: it.name.to_string(),
    };
    let owners = (!owners.is_empty()).then(|| owners.iter().map(owner).collect());
    let answer = ask(admin, &DescribeDelegationTokenRequest { owners }, |answer| answer.error_code).await?;
    let tokens = answer.tokens.into_iter().map(|it| Token {
        id: it.token_id,
        hmac: it.hmac,
        owner: principal(it.principal_type, it.principal_name),
        requester: principal(it.token_requester_principal_type, it.token_requester_principal_name),
        renewers: it.renewers.into_iter().map(|it| principal(it.principal_type, it.principal_name)).collect(),
        times_ms: [it.issue_timestamp, it.expiry_timestamp, it.max_timestamp],
    });
    Ok(tokens.collect())
}
