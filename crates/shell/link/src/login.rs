//! The client side of SASL authentication
//! (`org.apache.kafka.common.security.authenticator.SaslClientAuthenticator`).
//!
//! | state | event | next |
//! | --- | --- | --- |
//! | handshake | the mechanism is enabled | exchange, with the mechanism's first message |
//! | exchange | the server's message | exchange, until the mechanism completes |
//! | any | the server rejects the client, or fails verification | the connection closes |

use headwater_base::ErrorCode;
use headwater_base::config::node::SaslMechanism;
use headwater_login::Exchange;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;
use headwater_protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use headwater_protocol::messages::sasl_handshake_response::SaslHandshakeResponse;

use crate::error::{LinkError, LinkErrorKind, Result};
use crate::kerberos::GssapiExchange;
use crate::security::ConnectionCredentials;

/// A SASL authentication in progress.
#[derive(Debug)]
pub(crate) struct Login {
    mechanism: &'static str,
    exchange: AnyExchange,
    first: Vec<u8>,
}

#[derive(Debug)]
enum AnyExchange {
    BuiltIn(Exchange),
    Gssapi(GssapiExchange),
}

/// The next step after a SaslAuthenticate response.
pub(crate) enum Step {
    Ask(SaslAuthenticateRequest),
    /// Authentication is complete. Holds the session lifetime in milliseconds, if it is limited.
    Complete(Option<u64>),
}

impl Login {
    /// Starts authentication. `random` must be fresh for each call.
    pub(crate) fn begin(
        credentials: ConnectionCredentials,
        random: [u8; 16],
    ) -> (Self, SaslHandshakeRequest) {
        let (mechanism, exchange, first) = match credentials {
            ConnectionCredentials::BuiltIn(credentials) => {
                let (exchange, first) = Exchange::begin(&credentials, random);
                (credentials.mechanism().name(), AnyExchange::BuiltIn(exchange), first)
            }
            ConnectionCredentials::Gssapi(mut exchange) => {
                let first = exchange.take_first_message();
                (SaslMechanism::Gssapi.name(), AnyExchange::Gssapi(exchange), first)
            }
        };

        (
            Self { mechanism, exchange, first },
            SaslHandshakeRequest { mechanism: mechanism.to_owned() },
        )
    }

    /// Handles the SaslHandshake response.
    pub(crate) fn handshaken(
        &mut self,
        answer: &SaslHandshakeResponse,
        is_reauthentication: bool,
    ) -> Result<SaslAuthenticateRequest> {
        let mechanism = self.mechanism;
        let enabled = format!("[{}]", answer.mechanisms.join(", "));

        let (code, message) = match ErrorCode::from_code(answer.error_code) {
            ErrorCode::None => {
                return Ok(SaslAuthenticateRequest { auth_bytes: std::mem::take(&mut self.first) });
            }
            code @ ErrorCode::UnsupportedSaslMechanism => {
                let message = format!(
                    "Client SASL mechanism '{mechanism}' not enabled in the server, enabled \
                     mechanisms are {enabled}"
                );
                (code, message)
            }
            // A broker allows one re-authentication a second, and they become more frequent shortly
            // before a token expires. A new connection has no such limit.
            ErrorCode::IllegalSaslState if is_reauthentication => {
                let message = "the broker refused a re-authentication on this connection";
                return Err(LinkError::new(LinkErrorKind::Disconnected, message));
            }
            code @ ErrorCode::IllegalSaslState => {
                let message = format!(
                    "Unexpected handshake request with client mechanism {mechanism}, enabled \
                     mechanisms are {enabled}"
                );
                (code, message)
            }
            code => {
                let message = format!(
                    "Unknown error code {}, client mechanism is {mechanism}, enabled mechanisms \
                     are {enabled}",
                    code.name()
                );
                (ErrorCode::IllegalSaslState, message)
            }
        };

        Err(LinkError::new(LinkErrorKind::Refused(code), message))
    }

    /// Handles a SaslAuthenticate response.
    pub(crate) fn answered(&mut self, answer: SaslAuthenticateResponse) -> Result<Step> {
        let refused = |code, message| Err(LinkError::new(LinkErrorKind::Refused(code), message));
        match ErrorCode::from_code(answer.error_code) {
            ErrorCode::None => {}
            code => {
                if let AnyExchange::Gssapi(exchange) = &self.exchange {
                    exchange.note_rejection();
                }
                return refused(
                    code,
                    answer.error_message.unwrap_or_else(|| code.message().to_owned()),
                );
            }
        }

        let reply = match &mut self.exchange {
            AnyExchange::BuiltIn(exchange) => exchange.step(&answer.auth_bytes),
            AnyExchange::Gssapi(exchange) => exchange.step(&answer.auth_bytes),
        };
        match reply {
            Ok(Some(auth_bytes)) => Ok(Step::Ask(SaslAuthenticateRequest { auth_bytes })),
            Ok(None) => {
                let lifetime_ms =
                    u64::try_from(answer.session_lifetime_ms).ok().filter(|ms| *ms > 0);
                Ok(Step::Complete(lifetime_ms))
            }
            Err(why) => refused(
                ErrorCode::SaslAuthenticationFailed,
                format!(
                    "An error: ({why}) occurred when evaluating SASL token received from the Kafka \
                     Broker."
                ),
            ),
        }
    }
}
