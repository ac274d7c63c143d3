//! How an authentication ends: with the client's identity, or with a refusal.

use std::fmt;

use headwater_base::config::node::SaslMechanism;

use crate::StoredCredential;

/// The identity of an authenticated client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authenticated {
    /// The user's name.
    pub user: String,
    /// The credential's expiry time, in milliseconds since 1970.
    pub expires_ms: Option<i64>,
    /// The credential, if the cluster stores it.
    pub credential: Option<StoredCredential>,
}

impl Authenticated {
    pub(crate) fn by_plain(user: String) -> Self {
        let credential = Some(StoredCredential::Plain { user: user.clone() });
        Self { user, expires_ms: None, credential }
    }

    pub(crate) fn by_scram(mechanism: SaslMechanism, user: String) -> Self {
        let stored = |mechanism| StoredCredential::Scram { mechanism, user: user.clone() };
        Self { credential: mechanism.scram_type().map(stored), user, expires_ms: None }
    }

    /// Whether the credential is a delegation token.
    #[must_use]
    pub fn is_by_delegation_token(&self) -> bool {
        matches!(self.credential, Some(StoredCredential::Token { .. }))
    }
}

/// The maximum number of characters of client-supplied text in a log line.
const MAX_LETTERS_LOGGED: usize = 128;
/// The text that precedes the user name in a logged authentication failure if that user has no
/// credential for the SASL mechanism.
const UNKNOWN_USER: &str = "unknown user";

/// The reason why authentication failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The error message for the client.
    pub told: String,
    /// Further detail for the node's log. It contains no secret.
    pub detail: Option<String>,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.told)?;
        self.detail.iter().try_for_each(|detail| write!(f, " ({detail})"))
    }
}

/// Truncates and escapes client-supplied text, so that it cannot break a log line.
#[must_use]
pub fn quoted(text: &str) -> String {
    format!("{:?}", text.chars().take(MAX_LETTERS_LOGGED).collect::<String>())
}

impl Refusal {
    pub(crate) fn told(told: String) -> Self {
        Self { told, detail: None }
    }

    /// Kafka's generic error for every failure that could reveal whether a user exists.
    pub fn invalid(mechanism: SaslMechanism, detail: impl Into<String>) -> Self {
        let name = mechanism.name();
        let told = format!(
            "Authentication failed during authentication due to invalid credentials with SASL \
             mechanism {name}"
        );
        Self { told, detail: Some(detail.into()) }
    }

    /// Adds the user name that the client sent to the log detail.
    pub(crate) fn of_user(self, user: &str, is_known: bool) -> Self {
        let label = if is_known { "user" } else { UNKNOWN_USER };
        let detail = self.detail.map_or_else(String::new, |detail| format!("{detail}; "));
        Self { detail: Some(format!("{detail}{label} {}", quoted(user))), ..self }
    }

    /// Removes an unknown user's name from an authentication error message, because the name may be
    /// a password that was typed into the wrong field.
    #[must_use]
    pub fn hide_unknown_user(text: &str) -> String {
        match text.split_once(&format!("{UNKNOWN_USER} \"")) {
            Some((start, _)) => format!("{start}{UNKNOWN_USER} [hidden])"),
            None => text.to_owned(),
        }
    }
}

/// Rejects an authorization id that differs from the user name.
pub(crate) fn check_authorization_id(authorized: &str, user: &str) -> Result<(), Refusal> {
    if authorized.is_empty() || authorized == user {
        return Ok(());
    }
    Err(Refusal::told(
        "Authentication failed: Client requested an authorization id that is different from \
         username"
            .to_owned(),
    ))
}
