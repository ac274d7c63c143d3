//! OAUTHBEARER (RFC 7628; `OAuthBearerSaslServer`): parses the client's message and validates the
//! token's claims. The caller, which has the keys, verifies signatures.

mod claims;
#[cfg(test)]
mod tests;

use headwater_base::config::node::SaslMechanism;
use headwater_login::jwt::{UnknownGroups, WrongClaimType, is_bearer_token};

use crate::{Refusal, quoted, sasl_name};
pub use claims::{check_signed, check_unsecured};

/// Why a token is rejected. The message is for the log, and is not sent to the client.
///
/// The fields hold the unquoted text of the token; the message quotes it.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidToken {
    #[error("the listener takes none")]
    NoValidator,
    #[error("it is no JWT")]
    NotJwt,
    #[error("its algorithm {} is not taken", quoted(.algorithm))]
    UnsupportedAlgorithm { algorithm: String },
    #[error("its header has critical extensions")]
    CriticalExtensions,
    #[error("no key {} for {} is known", quoted(.key), quoted(.algorithm))]
    UnknownKey { key: String, algorithm: String },
    #[error("it is not signed by the key {}", quoted(.key))]
    WrongSignature { key: String },
    #[error("it is signed, and this listener has no keys")]
    UnexpectedSignature,
    #[error("its claims cannot be read")]
    UnreadableClaims,
    #[error("it has no claim {name}")]
    MissingClaim { name: String },
    #[error(transparent)]
    WrongClaimType(#[from] WrongClaimType),
    #[error("it is not valid yet")]
    NotYetValid,
    #[error("it expired {since_s} s ago; user {}", quoted(.user))]
    Expired { since_s: i64, user: String },
    #[error("its times contradict each other")]
    InconsistentTimes,
    #[error("its issuer {} is not sasl.oauthbearer.expected.issuer", quoted(.issuer))]
    WrongIssuer { issuer: String },
    #[error("its audience {} is not in sasl.oauthbearer.expected.audience", quoted(.audience))]
    WrongAudience { audience: String },
    #[error("its scope has something empty, or something twice")]
    MalformedScope,
    #[error("its scope lacks {missing}")]
    InsufficientScope { missing: String, required: String },
    #[error("its user {} is in headwater.oauth.reserved.users", quoted(.user))]
    ReservedUser { user: String },
    #[error("its user {} has a password (headwater.oauth.reserve.password.users)", quoted(.user))]
    PasswordUser { user: String },
    #[error("the provider has not verified its email address {}", quoted(.user))]
    UnverifiedEmail { user: String },
    #[error(transparent)]
    Groups(#[from] UnknownGroups),
}

impl From<InvalidToken> for Refusal {
    fn from(error: InvalidToken) -> Self {
        let told = match &error {
            InvalidToken::InsufficientScope { required, .. } => {
                format!(r#"{{"status":"insufficient_scope", "scope":"[{required}]"}}"#)
            }
            _ => r#"{"status":"invalid_token"}"#.to_owned(),
        };
        Self { told, detail: Some(error.to_string()) }
    }
}

/// The client's initial OAUTHBEARER message:
/// `n,[a=AUTHORIZED],^Aauth=Bearer TOKEN^A[KEY=VALUE^A…]^A`. Kafka's built-in handlers ignore the
/// extensions.
pub(crate) struct Message<'a> {
    authorized: &'a str,
    pub(crate) token: &'a str,
}

impl<'a> Message<'a> {
    pub(crate) fn parse(message: &'a [u8]) -> Result<Self, Refusal> {
        let parsed = std::str::from_utf8(message).ok().and_then(Self::of_text);
        parsed.ok_or_else(|| {
            Refusal::invalid(SaslMechanism::OAuthBearer, "the client's message is malformed")
        })
    }

    fn of_text(text: &'a str) -> Option<Self> {
        let (authorized, pairs) = text.strip_prefix("n,")?.split_once(',')?;
        let authorized = if authorized.is_empty() {
            ""
        } else {
            sasl_name::name(authorized.strip_prefix("a=")?)?
        };
        let mut auth = None;
        for pair in pairs.strip_prefix('\x01')?.strip_suffix("\x01\x01")?.split('\x01') {
            let (key, value) = pair.split_once('=').filter(|(key, value)| is_pair(key, value))?;
            if key == "auth" {
                auth = Some(value);
            }
        }
        let (scheme, token) = auth?.split_once(' ')?;
        let token = token.trim_start_matches(' ');
        (scheme.eq_ignore_ascii_case("bearer") && is_bearer_token(token))
            .then_some(Self { authorized, token })
    }

    /// Rejects an authorization id that differs from the token's user.
    pub(crate) fn check_user(&self, user: &str) -> Result<(), Refusal> {
        if self.authorized.is_empty() || self.authorized == user {
            return Ok(());
        }
        Err(Refusal::told(format!(
            "Authentication failed: Client requested an authorization id ({:.256}) that is \
             different from the token's principal name ({:.256})",
            self.authorized.replace(char::is_control, "?"),
            user.replace(char::is_control, "?")
        )))
    }
}

fn is_pair(key: &str, value: &str) -> bool {
    let is_key = !key.is_empty() && key.bytes().all(|it| it.is_ascii_alphabetic());
    is_key
        && !value.is_empty()
        && value.bytes().all(|it| it.is_ascii_graphic() || b" \t\r\n".contains(&it))
}
