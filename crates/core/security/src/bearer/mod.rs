//! OAUTHBEARER (RFC 7628; `OAuthBearerSaslServer`): parses the client's message and validates the token's claims. The caller, which has
//! the keys, verifies signatures.

mod claims;
#[cfg(test)]
mod tests;

use headwater_base::config::node::SaslMechanism;
use headwater_login::jwt::is_bearer_token;

use crate::{Refusal, scram};
pub use claims::{check_signed, check_unsecured};

/// The reason why a token is rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidToken {
    /// The reason for the log. It is not sent to the client.
    pub why: String,
    /// The required scope, if the token was rejected for lacking it.
    required_scope: Option<String>,
}

impl<T: Into<String>> From<T> for InvalidToken {
    fn from(why: T) -> Self {
        Self { why: why.into(), required_scope: None }
    }
}

impl From<InvalidToken> for Refusal {
    fn from(InvalidToken { why, required_scope }: InvalidToken) -> Self {
        let told = match required_scope {
            None => r#"{"status":"invalid_token"}"#.to_owned(),
            Some(scope) => format!(r#"{{"status":"insufficient_scope", "scope":"[{scope}]"}}"#),
        };
        Self { told, detail: Some(why) }
    }
}

/// The client's initial OAUTHBEARER message: `n,[a=AUTHORIZED],^Aauth=Bearer TOKEN^A[KEY=VALUE^A…]^A`. Kafka's built-in handlers ignore
/// the extensions.
pub(crate) struct Message<'a> {
    authorized: &'a str,
    pub(crate) token: &'a str,
}

impl<'a> Message<'a> {
    pub(crate) fn parse(message: &'a [u8]) -> Result<Self, Refusal> {
        let parsed = std::str::from_utf8(message).ok().and_then(Self::of_text);
        parsed
            .ok_or_else(|| Refusal::invalid(SaslMechanism::OAuthBearer, "the client's message is malformed"))
    }

    fn of_text(text: &'a str) -> Option<Self> {
        let (authorized, pairs) = text.strip_prefix("n,")?.split_once(',')?;
        let authorized =
            if authorized.is_empty() { "" } else { scram::name(authorized.strip_prefix("a=")?)? };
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
            "Authentication failed: Client requested an authorization id ({:.256}) that is different from the token's \
             principal name ({:.256})",
            self.authorized.replace(char::is_control, "?"),
            user.replace(char::is_control, "?")
        )))
    }
}

fn is_pair(key: &str, value: &str) -> bool {
    let is_key = !key.is_empty() && key.bytes().all(|it| it.is_ascii_alphabetic());
    is_key && !value.is_empty() && value.bytes().all(|it| it.is_ascii_graphic() || b" \t\r\n".contains(&it))
}
