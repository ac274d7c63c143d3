//! The server side of a SASL exchange, for the built-in mechanisms
//! (`javax.security.sasl.SaslServer`).

use headwater_base::config::node::SaslMechanism;

use crate::credentials::Credentials;
use crate::outcome::{Authenticated, Refusal};
use crate::{bearer, plain, scram};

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
