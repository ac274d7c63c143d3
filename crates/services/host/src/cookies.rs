//! Handles `HttpOnly` cookies, which browser scripts cannot read, and the random tokens that they
//! carry.

use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, header};
use headwater_login::base64;
use ring::rand::{SecureRandom as _, SystemRandom};
use sha2::{Digest as _, Sha256};

/// The SHA-256 digest of a secret. Comparing digests instead of secrets prevents timing attacks.
pub(crate) type Digest = [u8; 32];

pub(crate) fn digest(secret: impl AsRef<[u8]>) -> Digest {
    Sha256::digest(secret).into()
}

/// 256 random bits in URL-safe Base64.
pub(crate) fn random_token() -> String {
    let mut random = [0; 32];
    SystemRandom::new().fill(&mut random).expect("the system has random numbers");
    base64::encode_url(&random)
}

pub(crate) struct Cookie {
    name: String,
    attributes: String,
}

impl Cookie {
    /// Defines a cookie. Its name includes the port, because browsers share cookies between the
    /// ports of a host.
    pub(crate) fn new(purpose: &str, port: u16, same_site: &str, is_encrypted: bool) -> Self {
        let secure = if is_encrypted { "; Secure" } else { "" };
        Self {
            name: format!("headwater-{purpose}-{port}"),
            attributes: format!("Path=/; HttpOnly; SameSite={same_site}{secure}"),
        }
    }

    pub(crate) fn get<'a>(&self, headers: &'a HeaderMap) -> Option<&'a str> {
        let mut cookies = headers
            .get_all(header::COOKIE)
            .iter()
            .flat_map(|it| it.as_bytes().split(|byte| *byte == b';'));
        let value = cookies.find_map(|it| {
            it.trim_ascii().strip_prefix(self.name.as_bytes())?.strip_prefix(b"=")
        })?;
        str::from_utf8(value).ok().filter(|value| !value.is_empty())
    }

    /// Builds the `Set-Cookie` header value. `value` must have no control characters, which holds
    /// for Base64 and for text read from a header.
    pub(crate) fn set(&self, value: &str, lifetime: Duration) -> HeaderValue {
        let text =
            format!("{}={value}; Max-Age={}; {}", self.name, lifetime.as_secs(), self.attributes);
        HeaderValue::try_from(text).expect("no part has a control character")
    }

    pub(crate) fn delete(&self) -> HeaderValue {
        self.set("", Duration::ZERO)
    }
}
