//! Delegation tokens (KIP-48, `DelegationTokenManager`). The metadata has no secret of a token: its password is made of its id and of a key
//! that all nodes have in their files.

use headwater_base::Principal;
use headwater_base::config::node::SaslMechanism;
use headwater_login::base64;
use headwater_login::scram::hmac;
use headwater_metadata::scram::ScramCredential;
use headwater_metadata::tokens::DelegationTokenRecord;
use subtle::ConstantTimeEq as _;

use crate::Authenticated;
use crate::scram::{self, MIN_ITERATIONS};

/// `delegation.token.secret.key`.
pub struct SecretKey(pub String);

impl SecretKey {
    /// The secret of the token with this id.
    #[must_use]
    pub fn hmac(&self, id: &str) -> Vec<u8> {
        hmac(SaslMechanism::ScramSha512, self.0.as_bytes(), id.as_bytes())
    }

    /// Whether this is it.
    #[must_use]
    pub fn is_hmac(&self, id: &str, shown: &[u8]) -> bool {
        self.hmac(id).ct_eq(shown).into()
    }

    /// What checks a login with that token. This takes milliseconds.
    #[must_use]
    pub fn credential(&self, mechanism: SaslMechanism, id: &str, random: [u8; 26]) -> ScramCredential {
        let (password, salt) = (base64::encode(&self.hmac(id)), scram::salt(&random));
        let salted = scram::salted_password(mechanism, &password, &salt, MIN_ITERATIONS);
        scram::credential(mechanism, &salted, salt, MIN_ITERATIONS)
    }
}

/// Whether a token's time is over.
#[must_use]
pub fn has_expired(token: &DelegationTokenRecord, wall_clock_ms: i64) -> bool {
    token.expiration_timestamp.min(token.max_timestamp) < wall_clock_ms
}

/// Who a client is that has logged in with a token.
#[must_use]
pub fn holder(token: &DelegationTokenRecord) -> Option<Authenticated> {
    let user = Principal::parse(&token.owner)?.name.into_owned();
    Some(Authenticated { user, expires_ms: Some(token.expiration_timestamp), by_delegation_token: true })
}
