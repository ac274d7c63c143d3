//! SCRAM (RFC 5802, RFC 7677; `ScramSaslServer`, `ScramMessages`, `ScramFormatter`).
//!
//! ```text
//! client  n,,n=user,r=NONCE                      server  r=NONCE+OURS,s=SALT,i=ITERATIONS
//! client  c=biws,r=NONCE+OURS,p=PROOF            server  v=SIGNATURE
//! ```
//!
//! An unknown user gets a stable decoy salt, and is rejected like a user with a wrong password.

use headwater_base::config::node::SaslMechanism;
use headwater_login::base64;
pub use headwater_login::scram::{MIN_ITERATIONS, salted_password};
use headwater_login::scram::{hash, hmac};
use headwater_metadata::scram::ScramCredential;
use subtle::ConstantTimeEq as _;

use crate::credentials::Credentials;
use crate::outcome::{Authenticated, Refusal, check_authorization_id};
use crate::sasl_name::{is_value, name};

/// The maximum iteration count (`ScramMechanism.maxIterations`).
pub const MAX_ITERATIONS: i32 = 16_384;

/// The size limit of a client-first message, of which several copies are kept until the final one.
/// Clients send about 100 bytes.
const MAX_FIRST_BYTES: usize = 4_096;

/// Derives a user's stored credential, which can verify a client's proof but not produce one.
#[must_use]
pub fn credential(
    mechanism: SaslMechanism,
    salted: &[u8],
    salt: Vec<u8>,
    iterations: i32,
) -> ScramCredential {
    let client_key = hmac(mechanism, salted, b"Client Key");
    ScramCredential {
        salt,
        stored_key: hash(mechanism, &client_key),
        server_key: hmac(mechanism, salted, b"Server Key"),
        iterations,
    }
}

/// The server's state between the client-first and client-final messages.
pub(crate) struct Challenge {
    mechanism: SaslMechanism,
    user: String,
    /// The user's credential. For an unknown user, a decoy that no proof matches.
    credential: ScramCredential,
    /// The client's identity if its proof is valid; `None` for an unknown user.
    client: Option<Authenticated>,
    by_token: bool,
    nonce: String,
    /// The start of the `AuthMessage` that the proof signs: the messages exchanged so far.
    said: String,
}

impl Challenge {
    /// Parses the client-first message and builds the server-first message.
    pub(crate) fn new(
        mechanism: SaslMechanism,
        message: &[u8],
        credentials: &dyn Credentials,
        random: [u8; 16],
    ) -> Result<(Self, Vec<u8>), Refusal> {
        let refuse = |why: &str| Refusal::invalid(mechanism, why);
        if message.len() > MAX_FIRST_BYTES {
            return Err(refuse("the client's first message is too long"));
        }

        let first = std::str::from_utf8(message).ok().and_then(ClientFirst::parse);
        let first = first.ok_or_else(|| refuse("the client's first message is malformed"))?;
        let user = first.user.replace("=2C", ",").replace("=3D", "=");
        check_authorization_id(first.authorized, &user)?;

        let (found, client) = if first.by_token {
            credentials.delegation_token(mechanism, &user).unzip()
        } else {
            credentials
                .scram(mechanism, &user)
                .map(|it| (it, Authenticated::by_scram(mechanism, user.clone())))
                .unzip()
        };
        if found.as_ref().is_some_and(|it| it.iterations < MIN_ITERATIONS) {
            return Err(refuse("the stored credential has too few iterations").of_user(&user, true));
        }
        let credential = found.unwrap_or_else(|| decoy(mechanism, &user, credentials.decoy_key()));

        let nonce = format!("{}{:032x}", first.nonce, u128::from_be_bytes(random));
        let answer =
            format!("r={nonce},s={},i={}", base64::encode(&credential.salt), credential.iterations);
        let said = format!("{},{answer}", first.bare);
        Ok((
            Self { mechanism, user, credential, client, by_token: first.by_token, nonce, said },
            answer.into_bytes(),
        ))
    }

    /// Verifies the client's proof. Returns the server-final message and the client's identity.
    pub(crate) fn check(self, message: &[u8]) -> Result<(Vec<u8>, Authenticated), Refusal> {
        let mechanism = self.mechanism;
        let is_known = self.client.is_some();
        let refuse =
            |why: &str| Err(Refusal::invalid(mechanism, why).of_user(&self.user, is_known));

        let text = std::str::from_utf8(message).ok();
        let Some((without_proof, nonce, proof)) = text.and_then(client_final) else {
            return refuse("the client's last message is malformed");
        };
        if nonce != self.nonce {
            return refuse("the client's last message has another nonce");
        }

        let said = format!("{},{without_proof}", self.said);
        let signature = hmac(mechanism, &self.credential.stored_key, said.as_bytes());
        if proof.len() != signature.len() {
            return refuse("the proof has a wrong length");
        }
        let client_key: Vec<u8> =
            proof.iter().zip(&signature).map(|(proof, mask)| proof ^ mask).collect();
        let is_right = hash(mechanism, &client_key).ct_eq(&self.credential.stored_key);
        let client = match self.client.filter(|_| is_right.into()) {
            Some(client) => client,
            None if self.by_token => {
                return refuse("unknown or expired delegation token, or wrong HMAC");
            }
            None => return refuse("unknown user or wrong password"),
        };

        let signature = hmac(mechanism, &self.credential.server_key, said.as_bytes());
        Ok((format!("v={}", base64::encode(&signature)).into_bytes(), client))
    }
}

/// A decoy credential for an unknown user. Its salt is stable and looks like those that Kafka's
/// tools generate.
fn decoy(mechanism: SaslMechanism, user: &str, key: [u8; 16]) -> ScramCredential {
    let bytes =
        hmac(SaslMechanism::ScramSha512, &key, format!("{}{user}", mechanism.name()).as_bytes());
    let salt = salt(&bytes[..26]);
    let stored_key = hash(mechanism, &bytes);
    ScramCredential { salt, server_key: stored_key.clone(), stored_key, iterations: MIN_ITERATIONS }
}

/// Maps random bytes to a salt of digits and lower-case letters, like
/// `ScramFormatter.secureRandomBytes`.
#[must_use]
pub fn salt(random: &[u8]) -> Vec<u8> {
    random
        .iter()
        .map(|byte| b"0123456789abcdefghijklmnopqrstuvwxyz"[usize::from(*byte) % 36])
        .collect()
}

/// The SCRAM client-first message: `n,[a=AUTHORIZED],[m=…,]n=USER,r=NONCE[,extensions]`.
struct ClientFirst<'a> {
    authorized: &'a str,
    user: &'a str,
    nonce: &'a str,
    /// Whether the client authenticates with a delegation token, whose id is then the SCRAM user
    /// name.
    by_token: bool,
    /// `client-first-message-bare`: the message without its GS2 header.
    bare: &'a str,
}

impl<'a> ClientFirst<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (authorized, bare) = text.strip_prefix("n,")?.split_once(',')?;
        let authorized =
            if authorized.is_empty() { "" } else { name(authorized.strip_prefix("a=")?)? };
        let mut fields = bare.split(',').peekable();
        fields.next_if(|field| field.strip_prefix("m=").is_some_and(is_value));
        let user = name(fields.next()?.strip_prefix("n=")?)?;
        let nonce = printable(fields.next()?.strip_prefix("r=")?)?;
        let mut by_token = false;
        for field in fields {
            let (key, value) = extension(field)?;
            by_token |= key == "tokenauth" && value.eq_ignore_ascii_case("true");
        }
        Some(Self { authorized, user, nonce, by_token, bare })
    }
}

/// Parses `c=…,r=NONCE[,extensions],p=PROOF` into the message without the proof, the nonce, and the
/// proof.
fn client_final(text: &str) -> Option<(&str, &str, Vec<u8>)> {
    let (without_proof, proof) = text.rsplit_once(",p=")?;
    let mut fields = without_proof.split(',');
    base64::decode(fields.next()?.strip_prefix("c=")?)?;
    let nonce = printable(fields.next()?.strip_prefix("r=")?)?;
    fields.try_for_each(|field| extension(field).map(drop))?;
    Some((without_proof, nonce, base64::decode(proof)?))
}

fn printable(text: &str) -> Option<&str> {
    (!text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic())).then_some(text)
}

fn extension(field: &str) -> Option<(&str, &str)> {
    let (key, value) = field.split_once('=')?;
    let is_key = !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphabetic());
    (is_key && is_value(value)).then_some((key, value))
}

#[cfg(test)]
mod tests;
