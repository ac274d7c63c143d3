//! Where keys and tokens come from.

use std::fmt;

use super::Settings;
use crate::config::stores::{Store, key_store, trust_store};
use crate::config::value::ConfigError;

/// How long a connection and an answer may take where nothing is said. Kafka waits for ever.
const TIMEOUT_MS: u64 = 10_000;

/// What a URL names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// A file, by its path.
    File(String),
    /// An identity provider.
    Http(Box<HttpEndpoint>),
}

/// How an identity provider is asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpEndpoint {
    /// Begins with `http://` or `https://`.
    pub url: String,
    /// Who vouches for it, from the options of the login module; the system's authorities where nothing is said.
    pub trust_store: Option<Store>,
    /// The certificate that it is shown, from the same options.
    pub key_store: Option<Store>,
    /// `sasl.login.connect.timeout.ms`.
    pub connect_timeout_ms: u64,
    /// `sasl.login.read.timeout.ms`.
    pub read_timeout_ms: u64,
    /// The pause after the first failure; it doubles.
    pub backoff_ms: u64,
    /// For how long it is asked again.
    pub retry_ms: u64,
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => f.write_str(path),
            // A query may have a secret.
            Self::Http(http) => f.write_str(http.url.split('?').next().unwrap_or_default()),
        }
    }
}

impl Endpoint {
    /// What the URL of `key` names. The keys of its retries begin with `retries`.
    pub(super) fn read(settings: &Settings<'_>, key: &str, retries: &str) -> Result<Self, ConfigError> {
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
        let timeout_ms = |key| settings.unsigned(key).map(|ms| if ms == 0 { TIMEOUT_MS } else { ms });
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
