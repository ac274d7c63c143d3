//! The server side of a SASL exchange, for the built-in mechanisms
//! (`javax.security.sasl.SaslServer`).

use std::fmt;

use headwater_base::config::node::SaslMechanism;
use headwater_metadata::scram::ScramCredential;

use crate::bearer::{self, InvalidToken};
use crate::{StoredCredential, plain, scram};

/// The server's credential store.
pub trait Credentials {
    /// Returns the password of a SASL/PLAIN user.
    fn password(&self, user: &str) -> Option<&str>;

    /// The stored credential of a SCRAM user.
    fn scram(&self, mechanism: SaslMechanism, user: &str) -> Option<ScramCredential>;

    /// The SCRAM credential and the owner of an unexpired delegation token.
    fn delegation_token(
        &self,
        mechanism: SaslMechanism,
        id: &str,
    ) -> Option<(ScramCredential, Authenticated)>;

    /// Validates an OAUTHBEARER token and returns its user.
    ///
    /// # Errors
    /// The reason why the token is rejected.
    fn bearer(&self, token: &str) -> Result<Authenticated, InvalidToken>;

    /// The secret from which decoy SCRAM challenges for unknown users are derived. It is constant
    /// while the node runs.
    fn decoy_key(&self) -> [u8; 16];
}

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
    fn by_plain(user: String) -> Self {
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

/// The result of processing a client's message.
#[derive(Debug, PartialEq, Eq)]
pub enum Step {
    /// Send this challenge and wait for another message.
    Continue(Vec<u8>),
    /// Authentication succeeded.
    Complete {
        /// The server's final SASL message to the client; may be empty.
        answer: Vec<u8>,
        /// The client's identity.
        client: Authenticated,
    },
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

/// The server side of one SASL authentication. After a [`Refusal`] it accepts no more messages.
pub struct Exchange {
    mechanism: SaslMechanism,
    state: State,
}

enum State {
    First,
    ScramProof(Box<scram::Challenge>),
    /// The token was rejected, and the client has to acknowledge the error challenge.
    Refused(Refusal),
    Over,
}

impl Exchange {
    /// Starts an authentication.
    #[must_use]
    pub fn new(mechanism: SaslMechanism) -> Self {
        Self { mechanism, state: State::First }
    }

    #[must_use]
    pub fn mechanism(&self) -> SaslMechanism {
        self.mechanism
    }

    /// Returns the authentication failure if it is already decided while the exchange still awaits
    /// the client's final message. Some clients disconnect without sending that message.
    #[must_use]
    pub fn refusal(&self) -> Option<&Refusal> {
        if let State::Refused(refusal) = &self.state { Some(refusal) } else { None }
    }

    /// Processes the client's next message. `random` must be fresh for each call.
    ///
    /// # Errors
    /// The reason why authentication failed.
    pub fn step(
        &mut self,
        message: &[u8],
        credentials: &dyn Credentials,
        random: [u8; 16],
    ) -> Result<Step, Refusal> {
        match (std::mem::replace(&mut self.state, State::Over), self.mechanism) {
            (State::First, SaslMechanism::Plain) => {
                let client = Authenticated::by_plain(plain::check(message, credentials)?);
                Ok(Step::Complete { answer: Vec::new(), client })
            }
            (State::First, SaslMechanism::OAuthBearer) => {
                let message = bearer::Message::parse(message)?;
                match credentials.bearer(message.token) {
                    Ok(client) => message
                        .check_user(&client.user)
                        .map(|()| Step::Complete { answer: Vec::new(), client }),
                    Err(invalid) => {
                        let refusal = Refusal::from(invalid);
                        let answer = refusal.told.clone().into_bytes();
                        self.state = State::Refused(refusal);
                        Ok(Step::Continue(answer))
                    }
                }
            }
            (State::Refused(refusal), _) if message == [1] => Err(refusal),
            (State::Refused(refusal), mechanism) => {
                Err(Refusal::invalid(mechanism, refusal.to_string()))
            }
            (
                State::First,
                mechanism @ (SaslMechanism::ScramSha256 | SaslMechanism::ScramSha512),
            ) => {
                let (challenge, answer) =
                    scram::Challenge::new(mechanism, message, credentials, random)?;
                self.state = State::ScramProof(Box::new(challenge));
                Ok(Step::Continue(answer))
            }
            (State::First, mechanism) => {
                Err(Refusal::invalid(mechanism, "the mechanism has an exchange of its own"))
            }
            (State::ScramProof(challenge), _) => {
                let (answer, client) = challenge.check(message)?;
                Ok(Step::Complete { answer, client })
            }
            (State::Over, _) => Err(Refusal::told("Authentication has ended".to_owned())),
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
