//! Delegation tokens. Brokers accept these requests only from an authenticated client that does not
//! use a token itself.

use std::fmt;

use headwater_base::Principal;
use headwater_login::base64;
use headwater_macros::boxed;
use headwater_protocol::messages::create_delegation_token_request::{
    CreatableRenewers, CreateDelegationTokenRequest,
};
use headwater_protocol::messages::describe_delegation_token_request::{
    DescribeDelegationTokenOwner, DescribeDelegationTokenRequest,
};
use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;

use super::Admin;
use crate::config::Credentials;
use crate::error::{Result, check};
use crate::net::routing::Target;

/// A delegation token. Times are milliseconds since 1970. `Debug` does not show the HMAC.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DelegationToken {
    /// The token id.
    pub id: String,
    /// The secret, which also identifies the token when it is renewed or expired.
    pub hmac: Vec<u8>,
    /// The principal that a client with this token acts as.
    pub owner: Principal,
    /// The principal that created the token.
    pub requester: Principal,
    /// Other principals that may renew the token.
    pub renewers: Vec<Principal>,
    /// When the token was created.
    pub issued_ms: i64,
    /// When the token expires unless it is renewed.
    pub expiry_ms: i64,
    /// The latest time to which the token can be renewed.
    pub max_ms: i64,
}

impl DelegationToken {
    /// Credentials that authenticate with this token.
    #[must_use]
    pub fn credentials(&self) -> Credentials {
        Credentials::delegation_token(&self.id, base64::encode(&self.hmac))
    }
}

impl fmt::Debug for DelegationToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DelegationToken")
            .field("id", &self.id)
            .field("owner", &self.owner)
            .field("expiry_ms", &self.expiry_ms)
            .finish_non_exhaustive()
    }
}

impl Admin {
    /// Creates a token for `owner`, or for the client's own principal. A lifetime of -1 is the
    /// broker's maximum.
    ///
    /// # Errors
    /// DELEGATION_TOKEN_AUTH_DISABLED, a missing permission, or a timeout.
    #[boxed]
    pub async fn create_delegation_token(
        &self,
        owner: Option<&Principal>,
        renewers: Vec<Principal>,
        max_lifetime_ms: i64,
    ) -> Result<DelegationToken> {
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

        let token = self.call(&Target::Any, &request).await?;
        check(token.error_code)?;

        Ok(DelegationToken {
            id: token.token_id,
            hmac: token.hmac,
            owner: principal(token.principal_type, token.principal_name),
            requester: principal(
                token.token_requester_principal_type,
                token.token_requester_principal_name,
            ),
            renewers,
            issued_ms: token.issue_timestamp_ms,
            expiry_ms: token.expiry_timestamp_ms,
            max_ms: token.max_timestamp_ms,
        })
    }

    /// Renews a token for a period from now; -1 is the broker's default. Returns the new expiry
    /// time.
    ///
    /// # Errors
    /// The token is unknown or has expired, the client is neither its owner nor a renewer, or a
    /// timeout.
    #[boxed]
    pub async fn renew_delegation_token(&self, hmac: Vec<u8>, renew_period_ms: i64) -> Result<i64> {
        let response =
            self.call(&Target::Any, &RenewDelegationTokenRequest { hmac, renew_period_ms }).await?;
        check(response.error_code).map(|()| response.expiry_timestamp_ms)
    }

    /// Sets a delegation token to expire after the given period; -1 deletes it immediately. Returns
    /// the new expiry time.
    ///
    /// # Errors
    /// As [`Admin::renew_delegation_token`].
    #[boxed]
    pub async fn expire_delegation_token(
        &self,
        hmac: Vec<u8>,
        expiry_time_period_ms: i64,
    ) -> Result<i64> {
        let request = ExpireDelegationTokenRequest { hmac, expiry_time_period_ms };
        let response = self.call(&Target::Any, &request).await?;
        check(response.error_code).map(|()| response.expiry_timestamp_ms)
    }

    /// The tokens that these principals own or may renew. An empty slice selects all tokens that
    /// the client may see.
    ///
    /// # Errors
    /// As [`Admin::create_delegation_token`].
    #[boxed]
    pub async fn describe_delegation_tokens(
        &self,
        owners: &[Principal],
    ) -> Result<Vec<DelegationToken>> {
        let owner = |it: &Principal| DescribeDelegationTokenOwner {
            principal_type: it.kind.to_string(),
            principal_name: it.name.to_string(),
        };
        let owners = (!owners.is_empty()).then(|| owners.iter().map(owner).collect());

        let response = self.call(&Target::Any, &DescribeDelegationTokenRequest { owners }).await?;
        check(response.error_code)?;

        let tokens = response.tokens.into_iter().map(|token| DelegationToken {
            id: token.token_id,
            hmac: token.hmac,
            owner: principal(token.principal_type, token.principal_name),
            requester: principal(
                token.token_requester_principal_type,
                token.token_requester_principal_name,
            ),
            renewers: token
                .renewers
                .into_iter()
                .map(|it| principal(it.principal_type, it.principal_name))
                .collect(),
            issued_ms: token.issue_timestamp,
            expiry_ms: token.expiry_timestamp,
            max_ms: token.max_timestamp,
        });
        Ok(tokens.collect())
    }
}

fn principal(kind: String, name: String) -> Principal {
    Principal { kind: kind.into(), name: name.into() }
}
