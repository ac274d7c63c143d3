//! The SCRAM computations that client and server share (RFC 5802, RFC 7677; `ScramFormatter`).

use headwater_base::config::node::SaslMechanism;
use hmac::digest::Digest as _;
use hmac::{Hmac, Mac as _};
use sha2::{Sha256, Sha512};

/// The minimum and default iteration count (`ScramMechanism.minIterations`).
pub const MIN_ITERATIONS: i32 = 4_096;

fn is_512(mechanism: SaslMechanism) -> bool {
    mechanism == SaslMechanism::ScramSha512
}

/// The hash function `H` of RFC 5802.
#[must_use]
pub fn hash(mechanism: SaslMechanism, bytes: &[u8]) -> Vec<u8> {
    if is_512(mechanism) { Sha512::digest(bytes).to_vec() } else { Sha256::digest(bytes).to_vec() }
}

/// The function `HMAC` of RFC 5802.
#[must_use]
pub fn hmac(mechanism: SaslMechanism, key: &[u8], bytes: &[u8]) -> Vec<u8> {
    const ANY: &str = "a key of HMAC may have any length";
    if is_512(mechanism) {
        let mut mac = Hmac::<Sha512>::new_from_slice(key).expect(ANY);
        mac.update(bytes);
        mac.finalize().into_bytes().to_vec()
    } else {
        let mut mac = Hmac::<Sha256>::new_from_slice(key).expect(ANY);
        mac.update(bytes);
        mac.finalize().into_bytes().to_vec()
    }
}

/// The function `Hi` of RFC 5802. A credential is derived from its result, the salted password.
#[must_use]
pub fn salted_password(
    mechanism: SaslMechanism,
    password: &str,
    salt: &[u8],
    iterations: i32,
) -> Vec<u8> {
    let password = password.as_bytes();
    let rounds = iterations.unsigned_abs();
    if is_512(mechanism) {
        pbkdf2::pbkdf2_hmac_array::<Sha512, 64>(password, salt, rounds).to_vec()
    } else {
        pbkdf2::pbkdf2_hmac_array::<Sha256, 32>(password, salt, rounds).to_vec()
    }
}
