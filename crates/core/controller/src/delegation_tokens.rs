//! The life of a delegation token: keys 38 to 40, and its removal (`DelegationTokenControlManager`).
//!
//! Times of tokens are those of the wall clock, so each operation brings the moment at which it was asked.

use headwater_base::config::Value;
use headwater_base::{ErrorCode, Principal};
use headwater_metadata::tokens::DelegationTokenRecord;
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::remove_delegation_token_record::RemoveDelegationTokenRecord;
use headwater_security::delegation::{SecretKey, has_expired};

use crate::decide::{Context, Decision};
use crate::random::Random;
use crate::state::Controller;

/// Tokens that are removed at once (`MAX_RECORDS_PER_EXPIRATION`).
const MOST_REMOVED: usize = 1_000;

const MAX_LIFETIME: &str = "delegation.token.max.lifetime.ms";
const EXPIRY_TIME: &str = "delegation.token.expiry.time.ms";

/// A token that somebody wants.
#[derive(Clone, Debug)]
pub struct CreateDelegationToken {
    /// As whom it logs in.
    pub owner: Principal,
    /// Who asks.
    pub requester: Principal,
    /// Who may renew and end it, beside its owner.
    pub renewers: Vec<Principal>,
    /// For how long it can be renewed; the longest time that is allowed unless positive.
    pub max_lifetime_ms: i64,
    /// Now.
    pub wall_clock_ms: i64,
}

/// A new token.
pub struct CreatedToken {
    /// What is kept of it.
    pub token: DelegationTokenRecord,
    /// Its secret.
    pub hmac: Vec<u8>,
}

/// Another end for a token.
pub struct TokenChange {
    /// Its secret.
    pub hmac: Vec<u8>,
    /// Who asks.
    pub principal: Principal,
    /// From now until that end.
    pub period_ms: i64,
    /// Now.
    pub wall_clock_ms: i64,
}

/// Answered with the new end. A period that is not positive is the longest one that is allowed.
pub struct RenewDelegationToken(pub TokenChange);

/// Answered with the new end. A negative period removes the token.
pub struct ExpireDelegationToken(pub TokenChange);

/// Answered with how many were removed; there may be more.
#[derive(Clone, Copy, Debug)]
pub struct RemoveExpiredTokens {
    /// Now.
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
            let max_timestamp = now_ms.saturating_add(self.period_ms(MAX_LIFETIME, wanted.max_lifetime_ms));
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
            let renewed = ending(token, change.wall_clock_ms, self.period_ms(EXPIRY_TIME, change.period_ms))?;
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
        let expired = self.state.image.tokens.iter().filter(|token| has_expired(token, wall_clock_ms));
        let records: Vec<_> = expired.take(MOST_REMOVED).map(|token| removal(token)).collect();
        let removed = records.len();
        Decision::records(records, removed)
    }

    fn token_key(&self) -> Result<SecretKey, ErrorCode> {
        match self.config().node_value("delegation.token.secret.key") {
            Value::Text(key) if !key.is_empty() => Ok(SecretKey(key)),
            _ => Err(ErrorCode::DelegationTokenAuthDisabled),
        }
    }

    /// The token with this secret. Secrets are kept nowhere, so each is made anew.
    fn token(&self, hmac: &[u8]) -> Result<&DelegationTokenRecord, ErrorCode> {
        let key = self.token_key()?;
        let found = self.state.image.tokens.iter().find(|token| key.is_hmac(&token.token_id, hmac));
        found.map(|token| &**token).ok_or(ErrorCode::DelegationTokenNotFound)
    }

    /// The period of a key, or a shorter one that is wanted.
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

/// The token with another end, and that end.
fn ending(
    token: &DelegationTokenRecord,
    now_ms: i64,
    period_ms: i64,
) -> Result<(MetadataRecord, i64), ErrorCode> {
    if has_expired(token, now_ms) {
        return Err(ErrorCode::DelegationTokenExpired);
    }
    let expiration_timestamp = token.max_timestamp.min(now_ms.saturating_add(period_ms));
    Ok((DelegationTokenRecord { expiration_timestamp, ..token.clone() }.into(), expiration_timestamp))
}

fn removal(token: &DelegationTokenRecord) -> MetadataRecord {
    RemoveDelegationTokenRecord { token_id: token.token_id.clone() }.into()
}
