//! The credentials that the cluster stores, and that can therefore be revoked.

use headwater_metadata::Image;

/// The stored credential with which a client has authenticated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoredCredential {
    /// A user of PLAIN, in the settings of the client's listener.
    Plain { user: String },
    /// A user's password for one SCRAM mechanism.
    Scram { mechanism: i8, user: String },
    /// A delegation token, with its expiry time at the authentication.
    Token { id: String, expires_ms: i64 },
}

impl StoredCredential {
    /// Whether the credential has been deleted, or a token's life has been shortened. A new password
    /// revokes nothing, so that running clients survive until they are given it.
    /// `has_password` says whether the listener has a user of PLAIN.
    #[must_use]
    pub fn is_revoked(&self, image: &Image, has_password: impl Fn(&str) -> bool) -> bool {
        match self {
            Self::Plain { user } => !has_password(user),
            Self::Scram { mechanism, user } => image.scram.of(*mechanism, user).is_none(),
            Self::Token { id, expires_ms } => {
                image.tokens.of(id).is_none_or(|token| token.expiration_timestamp < *expires_ms)
            }
        }
    }
}
