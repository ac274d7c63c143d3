//! The JWKS and token endpoints.

use std::fmt;

use super::Settings;
use crate::config::stores::{Store, key_store, trust_store};
use crate::config::value::ConfigError;

/// The default connect and read timeout. Kafka has none.
const TIMEOUT_MS: u64 = 10_000;

/// The target of an OAuth endpoint URL: a local file or an identity provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// The OAuth endpoint is a `file:` URL, which refers to the local file at this path.
    File(String),
    /// The HTTP endpoint of an identity provider.
    Http(Box<HttpEndpoint>),
}

/// The HTTP client settings for an identity provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpEndpoint {
    /// The endpoint's URL, which begins with `http://` or `https://`.
    pub url: String,
    /// The trust store from the login module's options; the system's CAs if unset.
    pub trust_store: Option<Store>,
    /// The client certificate from the login module's options.
    pub key_store: Option<Store>,
    /// `sasl.login.connect.timeout.ms`.
    pub connect_timeout_ms: u64,
    /// `sasl.login.read.timeout.ms`.
    pub read_timeout_ms: u64,
    /// The initial retry backoff in milliseconds. It doubles after each further failure.
    pub backoff_ms: u64,
    /// The total time allowed for retries.
    pub retry_ms: u64,
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => f.write_str(path),
            // Omit the URL's query string, which may contain a secret.
            Self::Http(http) => f.write_str(http.url.split('?').next().unwrap_or_default()),
        }
    }
}

impl Endpoint {
    /// Reads the endpoint whose URL is in the setting `key`. `retries` is the prefix of its retry
    /// settings.
    pub(super) fn read(
        settings: &Settings<'_>,
        key: &str,
        retries: &str,
    ) -> Result<Self, ConfigError> {
        let url = settings.required(key)?;
        let refused = |why: &str| Err(ConfigError(format!("{} {why}", settings.name(key))));

        let (scheme, rest) = url.split_once(':').unwrap_or_default();
        let scheme = scheme.to_ascii_lowercase();
        let host = rest.strip_prefix("//").and_then(|rest| rest.split('/').next());
        match (scheme.as_str(), host) {
            ("file", None) => return Ok(Self::File(rest.to_owned())),
            ("file", Some(host @ ("" | "localhost"))) => {
                return Ok(Self::File(rest[2 + host.len()..].to_owned()));
            }
            ("http" | "https", Some(host)) if host.contains('@') => {
                return refused("cannot have a user in it");
            }
            ("http" | "https", Some(host)) if !host.is_empty() => {}
            _ => return refused("must begin with https://, http:// or file:///"),
        }

        let timeout_ms =
            |key| settings.unsigned(key).map(|ms| if ms == 0 { TIMEOUT_MS } else { ms });
        let of_module = |error: ConfigError| settings.wrong_module(&error.0);
        Ok(Self::Http(Box::new(HttpEndpoint {
            url: format!("{scheme}:{rest}"),
            trust_store: trust_store(&|key| settings.option(key)).map_err(of_module)?,
            key_store: key_store(&|key| settings.option(key)).map_err(of_module)?,
            connect_timeout_ms: timeout_ms("sasl.login.connect.timeout.ms")?,
            read_timeout_ms: timeout_ms("sasl.login.read.timeout.ms")?,
            backoff_ms: settings.unsigned(&format!("{retries}.retry.backoff.ms"))?,
            retry_ms: settings.unsigned(&format!("{retries}.retry.backoff.max.ms"))?,
        })))
    }
}
