//! SASL authentication of a client connection
//! (`org.apache.kafka.common.security.authenticator.SaslServerAuthenticator`).
//!
//! | state | served | next |
//! | --- | --- | --- |
//! | `Start` | ApiVersions, SaslHandshake | `Handshake` after ApiVersions, `Exchange` once a mechanism is chosen |
//! | `Handshake` | SaslHandshake | `Exchange` |
//! | `Exchange` | SASL messages, in SaslAuthenticate or, after SaslHandshake v0, raw | all requests, once authenticated |
//!
//! A request that the current SASL state does not allow closes the connection. A failed
//! authentication gets its response after `connection.failed.authentication.delay.ms`, and the
//! connection is then closed. A client may re-authenticate with the same mechanism and user
//! (KIP-368). A client that used a token must do so before the token expires.
//!
//! An unauthenticated client is limited to [`MAX_LOGIN_BYTES`] of request memory, one response, and
//! [`LOGIN_TIME`].

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::{ListenerLogins, SaslMechanism};
use headwater_base::{ErrorCode, Principal};
use headwater_metadata::Image;
use headwater_metadata::scram::ScramCredential;
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;
use headwater_protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use headwater_protocol::messages::sasl_handshake_response::SaslHandshakeResponse;
use headwater_protocol::{ApiKey, Message, Reader};
use headwater_runtime::Tick;
use headwater_security::acl::Groups;
use headwater_security::bearer::InvalidToken;
use headwater_security::{Authenticated, Credentials, Exchange, Refusal, Step};

use super::input::SCRATCH_BYTES;
use crate::api::{Close, ResponseEncoder};
use crate::logins::kerberos::{GssapiExchange, PendingVerification, Verification};
use crate::request::{Response, Session};
use crate::shared_server::SharedServer;

/// The largest frame from an unauthenticated client, regardless of `sasl.server.max.receive.size`.
pub const MAX_LOGIN_BYTES: i32 = SCRATCH_BYTES as i32 - 4;
/// The time limit for authentication. Kafka's clients give up after 30 seconds.
pub const LOGIN_TIME: Duration = Duration::from_secs(60);

enum State {
    Start,
    Handshake,
    Exchange { exchange: AnyExchange, is_bare: bool },
}

enum AnyExchange {
    BuiltIn(Exchange),
    /// GSSAPI, until the client's ticket has been verified.
    AwaitsTicket,
    Gssapi(GssapiExchange),
}

pub struct Login {
    state: State,
    logins: Arc<ListenerLogins>,
    /// The previous session and principal, during re-authentication.
    renewed: Option<(Session, Principal)>,
    /// The groups in the client's token, once it is accepted.
    groups: Groups,
}

/// The outcome of one request during authentication.
pub(super) enum Progress {
    /// An ApiVersions request, which goes to the normal handler.
    ApiVersions,
    /// Authentication continues after this response.
    Answer(Response),
    /// Another thread verifies a Kerberos ticket. Its result goes to [`Login::verified`].
    Verifying(PendingVerification),
    /// Authentication succeeded.
    Complete(Response, Session, Authenticated),
    /// Authentication failed; the connection is closed after the response.
    Failed(Response, String),
}

/// The context of a request during authentication.
pub struct LoginRequest<'a> {
    pub server: &'a SharedServer,
    pub listener: &'a str,
    pub now: Tick,
    pub answerer: ResponseEncoder,
}

impl Login {
    /// Starts the first authentication.
    #[must_use]
    pub fn new(logins: Arc<ListenerLogins>) -> Self {
        Self { state: State::Start, logins, renewed: None, groups: Groups::new() }
    }

    /// Starts a re-authentication.
    #[must_use]
    pub fn renewing(logins: Arc<ListenerLogins>, session: Session, principal: Principal) -> Self {
        Self {
            state: State::Handshake,
            logins,
            renewed: Some((session, principal)),
            groups: Groups::new(),
        }
    }

    pub(super) fn into_groups(self) -> Groups {
        self.groups
    }

    /// The maximum size of a request frame during SASL authentication.
    #[must_use]
    pub fn max_bytes(&self) -> i32 {
        self.logins.max_receive_bytes.min(MAX_LOGIN_BYTES)
    }

    /// Whether the next frame is a raw SASL message without a Kafka request header, as after
    /// SaslHandshake v0.
    #[must_use]
    pub fn is_bare(&self) -> bool {
        matches!(self.state, State::Exchange { is_bare: true, .. })
    }

    /// Whether the next frame may have the length zero, which only a raw GSSAPI message can have.
    pub(super) fn expects_empty_frame(&self) -> bool {
        matches!(
            &self.state,
            State::Exchange { exchange: AnyExchange::Gssapi(it), is_bare: true }
                if it.expects_empty_message()
        )
    }

    /// The reason why authentication will fail, if it is already known before the SASL exchange
    /// finishes.
    #[must_use]
    pub fn refusal(&self) -> Option<&Refusal> {
        match &self.state {
            State::Exchange { exchange: AnyExchange::BuiltIn(it), .. } => it.refusal(),
            _ => None,
        }
    }

    /// Handles a request during authentication.
    ///
    /// # Errors
    /// The reason to close the connection without responding.
    pub(super) fn request(
        &mut self,
        request: &LoginRequest<'_>,
        body: &[u8],
    ) -> Result<Progress, Close> {
        let ResponseEncoder { key, version, .. } = request.answerer;
        let min = key.row().min_version;
        let max = key.row().max_version;
        if key != ApiKey::ApiVersions && !(min..=max).contains(&version) {
            return Err(Close(format!(
                "{} v{version} is not served, only v{min} to v{max}",
                key.row().name
            )));
        }

        match (&self.state, key) {
            (State::Start, ApiKey::ApiVersions) => {
                // Stay in the initial state if the ApiVersions version is unsupported, because the
                // client then sends ApiVersions again.
                if version <= max {
                    self.state = State::Handshake;
                }
                Ok(Progress::ApiVersions)
            }
            (State::Start | State::Handshake, ApiKey::SaslHandshake) => {
                self.handshake(request, body)
            }
            (State::Exchange { .. }, ApiKey::SaslAuthenticate) => {
                let message: SaslAuthenticateRequest = decode(request, body)?;
                Ok(self.message(request, &message.auth_bytes))
            }
            (State::Exchange { .. }, ApiKey::ApiVersions) if (min..=max).contains(&version) => {
                let error_code = ErrorCode::IllegalSaslState.code();
                let answer = request
                    .answerer
                    .answer(&ApiVersionsResponse { error_code, ..Default::default() });
                Ok(failed(request, answer, "ApiVersions during authentication".to_owned()))
            }
            _ => Err(Close(format!("{} before authentication", key.row().name))),
        }
    }

    fn handshake(&mut self, request: &LoginRequest<'_>, body: &[u8]) -> Result<Progress, Close> {
        let message: SaslHandshakeRequest = decode(request, body)?;
        let enabled = &self.logins.mechanisms;
        let chosen = enabled.iter().copied().find(|it| it.name() == message.mechanism);
        let error_code =
            if chosen.is_some() { ErrorCode::None } else { ErrorCode::UnsupportedSaslMechanism };
        let mechanisms = enabled.iter().map(|it| it.name().to_owned()).collect();
        let answer = request
            .answerer
            .answer(&SaslHandshakeResponse { error_code: error_code.code(), mechanisms });
        let Some(mechanism) = chosen else {
            // Truncate and quote the mechanism name in the error, because the client controls it.
            let named: String = message.mechanism.chars().take(64).collect();
            return Ok(failed(request, answer, format!("Unsupported SASL mechanism {named:?}")));
        };
        if let Some((session, _)) =
            self.renewed.as_ref().filter(|(it, _)| it.mechanism != mechanism)
        {
            return Err(Close(format!(
                "SASL mechanism '{}' requested by client is not supported for re-authentication of \
                 mechanism '{}'",
                mechanism.name(),
                session.mechanism.name()
            )));
        }
        let is_bare = request.answerer.version == 0;
        let exchange = match mechanism {
            SaslMechanism::Gssapi => AnyExchange::AwaitsTicket,
            _ => AnyExchange::BuiltIn(Exchange::new(mechanism)),
        };
        self.state = State::Exchange { exchange, is_bare };
        Ok(Progress::Answer(answer))
    }

    /// Handles one SASL message.
    pub(super) fn message(&mut self, request: &LoginRequest<'_>, message: &[u8]) -> Progress {
        let State::Exchange { exchange, .. } = &mut self.state else {
            return failed(
                request,
                Response::bytes(Vec::new()),
                "no mechanism is chosen".to_owned(),
            );
        };

        let (mechanism, step) = match exchange {
            AnyExchange::BuiltIn(exchange) => {
                let mut random = [0; 16];
                request.server.runtime.random_bytes(&mut random);

                let image = request.server.image();
                let users = Users {
                    logins: &self.logins,
                    image: &image,
                    server: request.server,
                    listener: request.listener,
                    groups: Cell::default(),
                };
                let step = exchange.step(message, &users, random);
                self.groups = users.groups.take();
                (exchange.mechanism(), step)
            }
            AnyExchange::AwaitsTicket => {
                let tickets = &request.server.logins.tickets;
                return Progress::Verifying(tickets.verify(request.listener, message.to_vec()));
            }
            AnyExchange::Gssapi(exchange) => {
                (SaslMechanism::Gssapi, exchange.step(message).map_err(|it| it.refusal()))
            }
        };

        self.respond(request, mechanism, step.and_then(|step| self.same_principal(step)))
    }

    /// Continues after [`Progress::Verifying`].
    pub(super) fn verified(
        &mut self,
        request: &LoginRequest<'_>,
        verification: Verification,
    ) -> Progress {
        let step = match verification {
            Ok((exchange, message)) => {
                let exchange = AnyExchange::Gssapi(exchange);
                self.state = State::Exchange { exchange, is_bare: self.is_bare() };
                Ok(Step::Continue(message))
            }
            Err(rejection) if rejection.is_retriable() => {
                let why = rejection.refusal().to_string();
                return failed(request, Response::bytes(Vec::new()), why);
            }
            Err(rejection) => Err(rejection.refusal()),
        };

        self.respond(request, SaslMechanism::Gssapi, step)
    }

    fn respond(
        &self,
        request: &LoginRequest<'_>,
        mechanism: SaslMechanism,
        step: Result<Step, Refusal>,
    ) -> Progress {
        let is_bare = self.is_bare();
        let answer = |auth_bytes: Vec<u8>, session_lifetime_ms: i64| {
            // GSSAPI has no final message from the server, whereas PLAIN has an empty one.
            if is_bare && mechanism == SaslMechanism::Gssapi && auth_bytes.is_empty() {
                return Response::bytes(Vec::new());
            }
            if is_bare {
                let length = u32::try_from(auth_bytes.len()).unwrap_or(0).to_be_bytes();
                return Response::bytes([&length[..], &auth_bytes].concat());
            }
            let error_code = ErrorCode::None.code();
            let error_message = None;
            request.answerer.answer(&SaslAuthenticateResponse {
                error_code,
                error_message,
                auth_bytes,
                session_lifetime_ms,
            })
        };

        match step {
            Ok(Step::Continue(bytes)) => Progress::Answer(answer(bytes, 0)),
            Ok(Step::Complete { answer: bytes, client }) => {
                let now_ms = request.server.runtime.wall_clock_ms();
                let left_ms = client
                    .expires_ms
                    .map(|ms| u64::try_from(ms.saturating_sub(now_ms)).unwrap_or(0));
                let lifetime_ms = self
                    .logins
                    .max_reauth_ms
                    .get(&mechanism)
                    .copied()
                    .into_iter()
                    .chain(left_ms)
                    .min();
                let expires =
                    lifetime_ms.map_or(Tick::NEVER, |ms| request.now + Duration::from_millis(ms));

                let is_renewable = !is_bare && request.answerer.version >= 1;
                let repeated = self.renewed.as_ref().map(|_| request.now);
                let session = Session { mechanism, is_renewable, repeated, expires };
                let told = i64::try_from(lifetime_ms.unwrap_or(0)).unwrap_or(i64::MAX);
                Progress::Complete(answer(bytes, told), session, client)
            }
            Err(refusal) => {
                let why = refusal.to_string();
                if is_bare {
                    return failed(request, Response::bytes(Vec::new()), why);
                }

                let error_code = ErrorCode::SaslAuthenticationFailed.code();
                let refused = SaslAuthenticateResponse {
                    error_code,
                    error_message: Some(refusal.told),
                    ..SaslAuthenticateResponse::default()
                };
                failed(request, request.answerer.answer(&refused), why)
            }
        }
    }

    /// Rejects a re-authentication as a different user.
    fn same_principal(&self, step: Step) -> Result<Step, Refusal> {
        let (Step::Complete { client: Authenticated { user, .. }, .. }, Some((_, before))) =
            (&step, &self.renewed)
        else {
            return Ok(step);
        };
        if *user == before.name {
            return Ok(step);
        }
        let told = format!(
            "Cannot change principals during re-authentication from {}.{}: User.{user}",
            before.kind, before.name
        );
        Err(Refusal { told, detail: None })
    }
}

fn decode<M: Message>(request: &LoginRequest<'_>, body: &[u8]) -> Result<M, Close> {
    let ResponseEncoder { key, version, .. } = request.answerer;
    M::decode_message(&mut Reader::new(body), version)
        .map_err(|error| Close(format!("{} v{version}: {error}", key.row().name)))
}

/// Fails the authentication, with a delay that slows down password guessing.
fn failed(request: &LoginRequest<'_>, answer: Response, why: String) -> Progress {
    let delay_ms = request.server.config.current().connection_failed_authentication_delay_ms();
    Progress::Failed(Response { delay: Duration::from_millis(delay_ms), ..answer }, why)
}

/// The credentials that a listener accepts.
struct Users<'a> {
    logins: &'a ListenerLogins,
    image: &'a Image,
    server: &'a SharedServer,
    listener: &'a str,
    /// Set during authentication to the user groups in the accepted bearer token.
    groups: Cell<Groups>,
}

impl Credentials for Users<'_> {
    fn password(&self, user: &str) -> Option<&str> {
        self.logins.password(user)
    }

    fn scram(&self, mechanism: SaslMechanism, user: &str) -> Option<ScramCredential> {
        let found = self.image.scram.of(mechanism.scram_type()?, user)?;
        Some(ScramCredential::clone(found))
    }

    fn delegation_token(
        &self,
        mechanism: SaslMechanism,
        id: &str,
    ) -> Option<(ScramCredential, Authenticated)> {
        self.server.logins.delegation_tokens.as_ref()?.credential(
            &self.server.runtime,
            self.image,
            mechanism,
            id,
        )
    }

    fn bearer(&self, token: &str) -> Result<Authenticated, InvalidToken> {
        let validator =
            self.server.logins.validators.get(self.listener).ok_or(InvalidToken::NoValidator)?;
        let has_password = |user: &str| {
            let scram = [SaslMechanism::ScramSha256, SaslMechanism::ScramSha512];
            self.password(user).is_some()
                || scram.into_iter().any(|it| self.scram(it, user).is_some())
        };
        let (client, groups) =
            validator.check(token, self.server.runtime.wall_clock_ms(), has_password)?;
        self.groups.set(groups);
        Ok(client)
    }

    fn decoy_key(&self) -> [u8; 16] {
        self.server.decoy_key
    }
}
