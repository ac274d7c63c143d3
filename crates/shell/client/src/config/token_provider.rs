//! OAUTHBEARER tokens that the application supplies.

use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use headwater_base::ErrorCode;
use headwater_base::config::login::Secret;
use headwater_link::{CredentialSource, Credentials, LinkError, LinkErrorKind, PendingCredentials};
use headwater_login::jwt::is_bearer_token;
use headwater_runtime::Runtime;

/// Supplies a token for each authentication and reauthentication, as a login callback handler does
/// in Java.
pub trait TokenProvider: Send + Sync + 'static {
    /// A token that is valid now. The future runs on the client's thread, so it must not block, and
    /// it needs its own time limit.
    fn token(&self) -> PendingToken;
}

/// The result of [`TokenProvider::token`].
pub type PendingToken = Pin<Box<dyn Future<Output = Result<String, TokenError>>>>;

/// Why a [`TokenProvider`] has no token. The text must not contain a secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TokenError {
    /// The token source is temporarily unavailable. The client retries, as after a lost connection.
    #[error("cannot get a token: {0}")]
    Unavailable(String),
    /// The token request was rejected. The client operation that needed the token fails with an
    /// authentication error.
    #[error("cannot get a token: {0}")]
    Refused(String),
}

pub(super) struct ProvidedTokens(pub Box<dyn TokenProvider>);

impl fmt::Debug for ProvidedTokens {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("ProvidedTokens")
    }
}

impl CredentialSource for ProvidedTokens {
    fn credentials(self: Arc<Self>, _: &Runtime, _: &str) -> PendingCredentials {
        Box::pin(async move {
            let error = match self.0.token().await {
                Ok(token) if is_bearer_token(&token) => {
                    let extensions = BTreeMap::new();
                    return Ok(Credentials::Bearer { token: Secret(token), extensions }.into());
                }
                Ok(_) => TokenError::Refused(
                    "it is empty or has a character that RFC 6750 does not allow".to_owned(),
                ),
                Err(error) => error,
            };
            let kind = match error {
                TokenError::Unavailable(_) => LinkErrorKind::Disconnected,
                TokenError::Refused(_) => {
                    LinkErrorKind::Refused(ErrorCode::SaslAuthenticationFailed)
                }
            };
            Err(LinkError::new(kind, error.to_string()))
        })
    }
}
