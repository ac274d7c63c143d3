//! Delegation tokens (KIP-48, `DelegationTokenManager`). The metadata contains no token secrets: a
//! token's password is derived from its id and a key in every node's configuration.

use headwater_base::Principal;
use headwater_base::config::node::SaslMechanism;
use headwater_login::base64;
use headwater_login::scram::hmac;
use headwater_metadata::scram::ScramCredential;
use headwater_metadata::tokens::DelegationTokenRecord;
use subtle::ConstantTimeEq as _;

use crate::scram::{self, MIN_ITERATIONS};
use crate::{Authenticated, StoredCredential};

/// `delegation.token.secret.key`.
pub struct SecretKey(pub String);

impl SecretKey {
    /// The secret of the token with this id.
    #[must_use]
    pub fn hmac(&self, id: &str) -> Vec<u8> {
        hmac(SaslMechanism::ScramSha512, self.0.as_bytes(), id.as_bytes())
    }

    /// Whether `shown` is the token's HMAC, compared in constant time.
    #[must_use]
    pub fn is_hmac(&self, id: &str, shown: &[u8]) -> bool {
        self.hmac(id).ct_eq(shown).into()
    }

    /// Derives the SCRAM credential that authenticates the token. This takes milliseconds.
    #[must_use]
    pub fn credential(
        &self,
        mechanism: SaslMechanism,
        id: &str,
        random: [u8; 26],
    ) -> ScramCredential {
        let password = base64::encode(&self.hmac(id));
        let salt = scram::salt(&random);
        let salted = scram::salted_password(mechanism, &password, &salt, MIN_ITERATIONS);
        scram::credential(mechanism, &salted, salt, MIN_ITERATIONS)
    }
}

/// Whether a token is past its expiry time or maximum lifetime.
#[must_use]
pub fn has_expired(token: &DelegationTokenRecord, wall_clock_ms: i64) -> bool {
    token.expiration_timestamp.min(token.max_timestamp) < wall_clock_ms
}

/// The identity of a client that authenticated with this token.
#[must_use]
pub fn holder(token: &DelegationTokenRecord) -> Option<Authenticated> {
    let user = Principal::parse(&token.owner)?.name.into_owned();
    let expires_ms = token.expiration_timestamp;
    let credential = StoredCredential::Token { id: token.token_id.clone(), expires_ms };
    Some(Authenticated { user, expires_ms: Some(expires_ms), credential: Some(credential) })
}
