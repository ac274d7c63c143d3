//! The client side of a SASL exchange, for all mechanisms (`ScramSaslClient`,
//! `com.sun.security.sasl.PlainClient`).
//!
//! ```text
//! PLAIN   client  NUL user NUL password            server  (nothing)
//! SCRAM   client  n,,n=user,r=NONCE                server  r=NONCE+THEIRS,s=SALT,i=ITERATIONS
//!         client  c=biws,r=NONCE+THEIRS,p=PROOF    server  v=SIGNATURE
//! bearer  client  n,,^Aauth=Bearer TOKEN^A^A       server  (nothing), or why not; then the client says ^A
//! ```

use std::collections::BTreeMap;
use std::fmt;

use headwater_base::config::login::{PasswordLogin, Secret};
use headwater_base::config::node::SaslMechanism;
use subtle::ConstantTimeEq as _;

use crate::base64;
use crate::scram::{MIN_ITERATIONS, hash, hmac, salted_password};

/// The highest SCRAM iteration count accepted. Kafka brokers allow at most 16384; the limit bounds
/// the cost of a malicious server.
const MAX_ITERATIONS: i32 = 1_000_000;

/// A client's SASL credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credentials {
    /// A user name and password, for PLAIN or SCRAM.
    Password(PasswordLogin),
    /// A bearer token, for OAUTHBEARER.
    Bearer {
        token: Secret,
        /// The SASL extensions sent with the token.
        extensions: BTreeMap<String, String>,
    },
}

impl Credentials {
    /// The SASL mechanism of these credentials.
    #[must_use]
    pub fn mechanism(&self) -> SaslMechanism {
        match self {
            Self::Password(login) => login.mechanism,
            Self::Bearer { .. } => SaslMechanism::OAuthBearer,
        }
    }
}

/// The reason why the client rejects a server's message. It uses Kafka's wording and contains no
/// secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ServerAuthError(pub String);

/// The client side of one SASL authentication.
pub struct Exchange(State);

enum State {
    /// The state of a SASL PLAIN exchange: the client sends no further message, and does not verify
    /// the server.
    Plain,
    Bearer,
    ScramFirst {
        credentials: PasswordLogin,
        nonce: String,
        /// `client-first-message-bare`: the first message without its GS2 header.
        bare: String,
    },
    /// Waiting for the server's signature, which must equal this value.
    ScramFinal(Vec<u8>),
    Over,
}

impl fmt::Debug for Exchange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Exchange")
    }
}

impl Exchange {
    /// Starts an authentication and returns the first message. `random` must be fresh for each
    /// call.
    #[must_use]
    pub fn begin(credentials: &Credentials, random: [u8; 16]) -> (Self, Vec<u8>) {
        let credentials = match credentials {
            Credentials::Password(login) => login,
            Credentials::Bearer { token: Secret(token), extensions } => {
                let more: String =
                    extensions.iter().flat_map(|(key, value)| [key, "=", value, "\x01"]).collect();
                return (
                    Self(State::Bearer),
                    format!("n,,\x01auth=Bearer {token}\x01{more}\x01").into_bytes(),
                );
            }
        };
        let PasswordLogin { mechanism, user, password: Secret(password), is_delegation_token } =
            credentials;
        if *mechanism == SaslMechanism::Plain {
            return (Self(State::Plain), format!("\0{user}\0{password}").into_bytes());
        }
        let nonce = format!("{:032x}", u128::from_be_bytes(random));
        let extension = if *is_delegation_token { ",tokenauth=true" } else { "" };
        let bare =
            format!("n={},r={nonce}{extension}", user.replace('=', "=3D").replace(',', "=2C"));
        let first = format!("n,,{bare}").into_bytes();
        (Self(State::ScramFirst { credentials: credentials.clone(), nonce, bare }), first)
    }

    /// Processes the server's next message. Returns the reply, or `None` when authentication is
    /// complete.
    ///
    /// # Errors
    /// The server's message is invalid or fails verification.
    pub fn step(&mut self, message: &[u8]) -> Result<Option<Vec<u8>>, ServerAuthError> {
        match std::mem::replace(&mut self.0, State::Over) {
            State::Plain => Ok(None),
            // A non-empty OAUTHBEARER challenge reports an error. Acknowledge it, so that the
            // server sends its error response.
            State::Bearer => Ok((!message.is_empty()).then(|| vec![1])),
            State::ScramFirst { credentials, nonce, bare } => {
                let (signature, last) = prove(&credentials, &nonce, &bare, message)?;
                self.0 = State::ScramFinal(signature);
                Ok(Some(last))
            }
            State::ScramFinal(expected) => check_signature(&expected, message).map(|()| None),
            State::Over => Err(ServerAuthError(
                "Unexpected challenge in Sasl client state COMPLETE".to_owned(),
            )),
        }
    }
}

/// Processes the server-first message. Returns the expected server signature and the client-final
/// message.
fn prove(
    credentials: &PasswordLogin,
    own_nonce: &str,
    bare: &str,
    message: &[u8],
) -> Result<(Vec<u8>, Vec<u8>), ServerAuthError> {
    let mechanism = credentials.mechanism;
    let invalid = || ServerAuthError("Invalid SCRAM server first message format".to_owned());
    let text = std::str::from_utf8(message).map_err(|_| invalid())?;
    let (nonce, salt, iterations) = server_first(text).ok_or_else(invalid)?;

    if !nonce.starts_with(own_nonce) {
        return Err(ServerAuthError(
            "Invalid server nonce: does not start with client nonce".to_owned(),
        ));
    }
    let named = mechanism.name();
    if iterations < MIN_ITERATIONS {
        let message = format!(
            "Requested iterations {iterations} is less than the minimum {MIN_ITERATIONS} for \
             {named}"
        );
        return Err(ServerAuthError(message));
    }
    if iterations > MAX_ITERATIONS {
        let message =
            format!("Requested iterations {iterations} is more than {MAX_ITERATIONS} for {named}");
        return Err(ServerAuthError(message));
    }

    let salted = salted_password(mechanism, &credentials.password.0, &salt, iterations);
    let without_proof = format!("c=biws,r={nonce}");
    let said = format!("{bare},{text},{without_proof}");
    let client_key = hmac(mechanism, &salted, b"Client Key");
    let mask = hmac(mechanism, &hash(mechanism, &client_key), said.as_bytes());
    let proof: Vec<u8> = client_key.iter().zip(mask).map(|(key, mask)| key ^ mask).collect();

    let signature = hmac(mechanism, &hmac(mechanism, &salted, b"Server Key"), said.as_bytes());
    Ok((signature, format!("{without_proof},p={}", base64::encode(&proof)).into_bytes()))
}

/// Parses SCRAM's server-first message: `r=NONCE,s=SALT,i=ITERATIONS[,extensions]`.
fn server_first(text: &str) -> Option<(&str, Vec<u8>, i32)> {
    let mut fields = text.split(',');
    let nonce = fields.next()?.strip_prefix("r=")?;
    let salt = base64::decode(fields.next()?.strip_prefix("s=")?)?;
    let iterations = fields.next()?.strip_prefix("i=")?.parse().ok()?;
    Some((nonce, salt, iterations))
}

/// Verifies SCRAM's server-final message: `v=SIGNATURE` or `e=ERROR`.
fn check_signature(expected: &[u8], message: &[u8]) -> Result<(), ServerAuthError> {
    let text = String::from_utf8_lossy(message);
    let signature =
        text.split(',').next().and_then(|field| field.strip_prefix("v=")).and_then(base64::decode);
    if signature.is_some_and(|signature| bool::from(signature.ct_eq(expected))) {
        return Ok(());
    }
    Err(ServerAuthError("Invalid server signature in server final message".to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn credentials(mechanism: SaslMechanism) -> PasswordLogin {
        let user = "user".to_owned();
        let password = Secret("pencil".to_owned());
        PasswordLogin { mechanism, user, password, is_delegation_token: false }
    }

    #[test]
    fn a_rejected_token_never_completes_authentication() {
        let extensions = [("pool".to_owned(), "p".to_owned())].into();
        let credentials = Credentials::Bearer { token: Secret("a.b.c".to_owned()), extensions };
        let (mut exchange, first) = Exchange::begin(&credentials, [0; 16]);
        assert_eq!(first, b"n,,\x01auth=Bearer a.b.c\x01pool=p\x01\x01");
        assert_eq!(exchange.step(b"{}"), Ok(Some(vec![1])));
        assert!(exchange.step(b"").is_err());
    }

    #[test]
    fn plain_needs_one_message() {
        let credentials = Credentials::Password(credentials(SaslMechanism::Plain));
        let (mut exchange, first) = Exchange::begin(&credentials, [0; 16]);
        assert_eq!(first, b"\0user\0pencil");
        assert_eq!(exchange.step(b""), Ok(None));
        assert!(!format!("{credentials:?}").contains("pencil"));
    }

    /// The client nonce of the example SCRAM exchange in RFC 7677, section 3.
    const NONCE: &str = "rOprNGfwEbeRWgbNEkqO";
    const FIRST: &str =
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
    const PROOF: &str = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    const SIGNATURE: &str = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

    fn example() -> Exchange {
        let nonce = NONCE.to_owned();
        let bare = format!("n=user,r={NONCE}");
        Exchange(State::ScramFirst {
            credentials: credentials(SaslMechanism::ScramSha256),
            nonce,
            bare,
        })
    }

    #[test]
    fn scram_messages_match_the_rfc_example() {
        let mut exchange = example();
        let last = exchange.step(FIRST.as_bytes()).expect("believed").expect("a proof");
        assert_eq!(String::from_utf8_lossy(&last), PROOF);
        assert_eq!(exchange.step(SIGNATURE.as_bytes()), Ok(None));
        assert!(exchange.step(SIGNATURE.as_bytes()).is_err(), "it is over");
    }

    #[test]
    fn invalid_server_messages_are_rejected() {
        for (first, why) in [
            ("r=x,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "does not start with client nonce"),
            (&FIRST.replace("4096", "4095"), "less than the minimum 4096 for SCRAM-SHA-256"),
            (&FIRST.replace("4096", "2000000000"), "more than 1000000"),
            (&FIRST.replace("i=", "j="), "Invalid SCRAM server first message"),
            ("", "Invalid SCRAM server first message"),
        ] {
            let refused = example().step(first.as_bytes()).expect_err(first);
            assert!(refused.0.contains(why), "{refused}");
        }
        for last in ["", "e=other-error", "v=", "v=AAAA", &SIGNATURE.replace("6rr", "6rs")] {
            let mut exchange = example();
            exchange.step(FIRST.as_bytes()).expect("believed");
            assert!(exchange.step(last.as_bytes()).is_err(), "{last}");
        }
    }

    #[test]
    fn separators_in_user_names_are_escaped() {
        let credentials =
            PasswordLogin { user: "a,b=c".to_owned(), ..credentials(SaslMechanism::ScramSha512) };
        let (_, first) = Exchange::begin(&Credentials::Password(credentials), [1; 16]);
        assert_eq!(first, format!("n,,n=a=2Cb=3Dc,r={}", "01".repeat(16)).into_bytes());
    }
}
