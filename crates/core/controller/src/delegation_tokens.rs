//! Creation, renewal, expiry (keys 38 to 40) and removal of delegation tokens
//! (`DelegationTokenControlManager`).
//!
//! Token timestamps are wall-clock times, so each operation carries the time of its request.

use headwater_base::config::Value;
use headwater_base::{ErrorCode, Principal};
use headwater_metadata::tokens::DelegationTokenRecord;
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::remove_delegation_token_record::RemoveDelegationTokenRecord;
use headwater_security::delegation::{SecretKey, has_expired};

use crate::decision::{Context, Decision};
use crate::random::Random;
use crate::state::Controller;

/// The maximum number of tokens that one operation removes (`MAX_RECORDS_PER_EXPIRATION`).
const MOST_REMOVED: usize = 1_000;

const MAX_LIFETIME: &str = "delegation.token.max.lifetime.ms";
const EXPIRY_TIME: &str = "delegation.token.expiry.time.ms";

#[derive(Clone, Debug)]
pub struct CreateDelegationToken {
    /// The principal that the token authenticates as.
    pub owner: Principal,
    /// The principal that sent the request.
    pub requester: Principal,
    /// The principals other than the owner that may renew and expire the token.
    pub renewers: Vec<Principal>,
    /// How long the token can be renewed. Zero or less means the configured maximum.
    pub max_lifetime_ms: i64,
    /// The time of the request.
    pub wall_clock_ms: i64,
}

/// A newly created delegation token.
pub struct CreatedToken {
    /// The record that is stored in the metadata log.
    pub token: DelegationTokenRecord,
    /// The token's secret.
    pub hmac: Vec<u8>,
}

/// A change of a token's expiry time.
pub struct TokenChange {
    /// The token's secret.
    pub hmac: Vec<u8>,
    /// The principal that sent the request.
    pub principal: Principal,
    /// The time from now until the delegation token's new expiry, in milliseconds.
    pub period_ms: i64,
    /// The time of the request.
    pub wall_clock_ms: i64,
}

/// Renews a token and returns its new expiry time. A period of zero or less means the configured
/// maximum.
pub struct RenewDelegationToken(pub TokenChange);

/// Sets a token's expiry time and returns it. A negative period removes the token.
pub struct ExpireDelegationToken(pub TokenChange);

/// Removes expired delegation tokens, and returns how many were removed. More expired tokens may
/// remain.
#[derive(Clone, Copy, Debug)]
pub struct RemoveExpiredTokens {
    /// The current time in milliseconds since 1970, against which the tokens' expiry times are
    /// checked.
    pub wall_clock_ms: i64,
}

type Decided<A> = Decision<Result<A, ErrorCode>>;

impl Controller {
    pub(crate) fn create_token(
        &self,
        context: &Context,
        wanted: &CreateDelegationToken,
    ) -> Decided<CreatedToken> {
        decided(self.token_key().map(|key| {
            let now_ms = wanted.wall_clock_ms;
            let max_timestamp =
                now_ms.saturating_add(self.period_ms(MAX_LIFETIME, wanted.max_lifetime_ms));
            let token = DelegationTokenRecord {
                owner: wanted.owner.to_string(),
                requester: wanted.requester.to_string(),
                renewers: wanted.renewers.iter().map(Principal::to_string).collect(),
                issue_timestamp: now_ms,
                max_timestamp,
                expiration_timestamp: max_timestamp
                    .min(now_ms.saturating_add(self.period_ms(EXPIRY_TIME, 0))),
                token_id: Random::new(context.random).uuid().to_string(),
            };
            (token.clone().into(), CreatedToken { hmac: key.hmac(&token.token_id), token })
        }))
    }

    pub(crate) fn renew_token(&self, change: &TokenChange) -> Decided<i64> {
        decided(self.token(&change.hmac).and_then(|token| {
            let renewed =
                ending(token, change.wall_clock_ms, self.period_ms(EXPIRY_TIME, change.period_ms))?;
            check_renewer(token, &change.principal).map(|()| renewed)
        }))
    }

    pub(crate) fn expire_token(&self, change: &TokenChange) -> Decided<i64> {
        decided(self.token(&change.hmac).and_then(|token| {
            check_renewer(token, &change.principal)?;
            if change.period_ms < 0 {
                return Ok((removal(token), change.wall_clock_ms));
            }
            ending(token, change.wall_clock_ms, change.period_ms)
        }))
    }

    pub(crate) fn remove_expired_tokens(&self, wall_clock_ms: i64) -> Decision<usize> {
        let expired =
            self.state.image.tokens.iter().filter(|token| has_expired(token, wall_clock_ms));
        let records: Vec<_> = expired.take(MOST_REMOVED).map(|token| removal(token)).collect();
        let removed = records.len();
        Decision::records(records, removed)
    }

    /// The records that remove the tokens whose secrets these users have had.
    pub(crate) fn remove_tokens_of(&self, users: &[&str]) -> Vec<MetadataRecord> {
        let is_listed =
            |principal: &str| principal.strip_prefix("User:").is_some_and(|it| users.contains(&it));
        let tokens = self.state.image.tokens.iter();
        tokens
            .filter(|token| is_listed(&token.owner) || is_listed(&token.requester))
            .map(|token| removal(token))
            .collect()
    }

    fn token_key(&self) -> Result<SecretKey, ErrorCode> {
        match self.config().node_value("delegation.token.secret.key") {
            Value::Text(key) if !key.is_empty() => Ok(SecretKey(key)),
            _ => Err(ErrorCode::DelegationTokenAuthDisabled),
        }
    }

    /// Finds the token with this HMAC. HMACs are not stored, so each one is recomputed.
    fn token(&self, hmac: &[u8]) -> Result<&DelegationTokenRecord, ErrorCode> {
        let key = self.token_key()?;
        let found = self.state.image.tokens.iter().find(|token| key.is_hmac(&token.token_id, hmac));
        found.map(|token| &**token).ok_or(ErrorCode::DelegationTokenNotFound)
    }

    /// Caps a requested delegation token period at the value of the setting `key`. That value is
    /// also used if no positive period is requested.
    fn period_ms(&self, key: &str, wanted_ms: i64) -> i64 {
        let most_ms = self.config().number_or(key, None, 0);
        if wanted_ms > 0 { most_ms.min(wanted_ms) } else { most_ms }
    }
}

fn decided<A>(outcome: Result<(MetadataRecord, A), ErrorCode>) -> Decided<A> {
    match outcome {
        Ok((record, answer)) => Decision::atomic(vec![record], Ok(answer)),
        Err(error) => Decision::answer(Err(error)),
    }
}

fn check_renewer(token: &DelegationTokenRecord, principal: &Principal) -> Result<(), ErrorCode> {
    let principal = principal.to_string();
    let may = token.owner == principal || token.renewers.contains(&principal);
    if may { Ok(()) } else { Err(ErrorCode::DelegationTokenOwnerMismatch) }
}

/// Returns the record that changes the token's expiry time, and the new time.
fn ending(
    token: &DelegationTokenRecord,
    now_ms: i64,
    period_ms: i64,
) -> Result<(MetadataRecord, i64), ErrorCode> {
    if has_expired(token, now_ms) {
        return Err(ErrorCode::DelegationTokenExpired);
    }
    let expiration_timestamp = token.max_timestamp.min(now_ms.saturating_add(period_ms));
    Ok((
        DelegationTokenRecord { expiration_timestamp, ..token.clone() }.into(),
        expiration_timestamp,
    ))
}

fn removal(token: &DelegationTokenRecord) -> MetadataRecord {
    RemoveDelegationTokenRecord { token_id: token.token_id.clone() }.into()
}
