//! PLAIN (RFC 4616): user and password in one message (`PlainSaslServer`).

use hmac::digest::Digest as _;
use sha2::Sha256;
use subtle::ConstantTimeEq as _;

use crate::credentials::Credentials;
use crate::outcome::{Refusal, check_authorization_id};

/// Verifies the client's only message and returns the user name.
pub(crate) fn check(message: &[u8], credentials: &dyn Credentials) -> Result<String, Refusal> {
    let text = String::from_utf8_lossy(message);
    let tokens: Vec<&str> = text.splitn(4, '\0').collect();
    let [authorized, user, password] = tokens[..] else {
        let found = tokens.len();
        return Err(Refusal::told(format!(
            "Invalid SASL/PLAIN response: expected 3 tokens, got {found}"
        )));
    };
    for (what, value) in [("username", user), ("password", password)] {
        if value.is_empty() {
            return Err(Refusal::told(format!("Authentication failed: {what} not specified")));
        }
    }
    let known = credentials.password(user);
    // Compare even for an unknown user, so that timing does not reveal whether the user exists.
    let is_right = is_same_secret(password, known.unwrap_or_default());
    if !is_right || known.is_none() {
        let refusal =
            Refusal::told("Authentication failed: Invalid username or password".to_owned());
        return Err(refusal.of_user(user, known.is_some()));
    }
    check_authorization_id(authorized, user)?;
    Ok(user.to_owned())
}

/// Compares secrets in constant time. Hashing them first hides their length.
#[must_use]
pub fn is_same_secret(shown: &str, known: &str) -> bool {
    Sha256::digest(shown.as_bytes()).ct_eq(&Sha256::digest(known.as_bytes())).into()
}
