//! The settings of a registry client, under the names that Confluent's Java client uses.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_base::config::jaas;
use headwater_base::config::stores::{key_store, trust_store};
use headwater_client::config::Properties;
use headwater_tls::{Authorities, ClientTerms, Connector, Identity, MAX_STORE_BYTES, Protocols};
use hyper::Uri;
use tokio_rustls::TlsConnector;

use super::RegistryClient;
use super::http::{Authorization, Endpoint, Http};
use crate::{Error, Result};

/// Configures a [`RegistryClient`].
///
/// | Setting | Default | Meaning |
/// | --- | --- | --- |
/// | `basic.auth.user.info` | | `USER:PASSWORD`; a URL may also have them in front of its host |
/// | `basic.auth.credentials.source` | | `SASL_INHERIT` takes them from `sasl.jaas.config` |
/// | `bearer.auth.token` | | a bearer token |
/// | `bearer.auth.logical.cluster`, `bearer.auth.identity.pool.id` | | sent as headers, for Confluent Cloud |
/// | `schema.registry.ssl.*` | the system's CAs | trust store, key store and `endpoint.identification.algorithm`, as for a Kafka client |
/// | `http.connect.timeout.ms`, `http.read.timeout.ms` | 10000, 60000 | for one attempt |
/// | `max.retries`, `retries.wait.ms` | 3, 250 | further rounds over all URLs, and the first back-off, which doubles and has 20% jitter |
/// | `cache.capacity` | 1000 | schemas that are kept; at most 64 MiB of text |
/// | `missing.id.cache.ttl.sec` | 0 | how long an unknown id is not requested again |
/// | `latest.cache.ttl.sec` | -1 | how long a serializer keeps the latest version of a subject; -1 is forever |
///
/// Each setting name may have the prefix `schema.registry.`. Unknown settings are ignored, so a
/// producer's whole configuration can be passed.
#[derive(Clone)]
#[must_use]
pub struct Builder {
    urls: String,
    properties: Properties,
    authorization: Option<Authorization>,
}

/// The capacity and expiry times of the registry client's caches.
pub(crate) struct CacheSettings {
    pub capacity: usize,
    pub missing_ttl: Duration,
    pub latest_ttl: Duration,
}

impl Builder {
    pub(super) fn new(urls: &str) -> Self {
        Self { urls: urls.to_owned(), properties: Properties::new(), authorization: None }
    }

    /// Sets one setting.
    pub fn set(mut self, name: &str, value: impl Into<String>) -> Self {
        self.properties.insert(name.to_owned(), value.into());
        self
    }

    /// Adds all of `properties` to the registry client's settings, replacing earlier values with
    /// the same names.
    pub fn properties(mut self, properties: &Properties) -> Self {
        self.properties.extend(properties.clone());
        self
    }

    /// Authenticates with a user name and a password.
    pub fn basic_auth(self, user: &str, password: &str) -> Self {
        self.authorization(basic(format!("{user}:{password}").as_bytes()))
    }

    /// Authenticates with a bearer token. `token` is called for each request, on a thread that may
    /// block.
    pub fn bearer_auth(self, token: impl Fn() -> String + Send + Sync + 'static) -> Self {
        Self { authorization: Some(Arc::new(move || format!("Bearer {}", token()))), ..self }
    }

    /// Sends this `Authorization` header, for a service that acts for its caller.
    pub fn authorization(self, header: impl Into<String>) -> Self {
        Self { authorization: Some(constant(header.into())), ..self }
    }

    /// Checks the settings and reads the TLS stores. It makes no request.
    pub fn build(self) -> Result<RegistryClient> {
        let http = self.http(super::http::REGISTRY)?;
        let latest_ttl = u64::try_from(self.number("latest.cache.ttl.sec", -1_i64)?);
        let cache = CacheSettings {
            capacity: self.number("cache.capacity", 1000)?,
            missing_ttl: Duration::from_secs(self.number("missing.id.cache.ttl.sec", 0)?),
            latest_ttl: latest_ttl.map_or(Duration::MAX, Duration::from_secs),
        };
        Ok(RegistryClient::with(http, cache))
    }

    /// Builds a client for a JSON API other than the schema registry, using this builder's
    /// settings. `name` identifies that service in messages.
    pub fn build_json(self, name: &'static str) -> Result<super::JsonClient> {
        self.http(super::http::Api { name, media_type: "application/json" })
            .map(super::JsonClient::new)
    }

    fn http(&self, api: super::http::Api) -> Result<Http> {
        let urls = self.urls.split(',').map(str::trim).filter(|url| !url.is_empty());
        let endpoints = urls.map(endpoint).collect::<Result<Vec<_>>>()?;
        if endpoints.is_empty() {
            return Err(Error::Config("schema.registry.url is not set.".to_owned()));
        }
        let headers = [
            ("target-sr-cluster", "bearer.auth.logical.cluster"),
            ("confluent-identity-pool-id", "bearer.auth.identity.pool.id"),
        ];
        let header = |(name, setting)| Some((name, self.text(setting)?.to_owned()));
        Ok(Http {
            api,
            tls: endpoints.iter().any(|it| it.is_encrypted).then(|| self.tls()).transpose()?,
            endpoints,
            authorization: self.credentials()?,
            headers: headers.into_iter().filter_map(header).collect(),
            connect_timeout: Duration::from_millis(self.number("http.connect.timeout.ms", 10_000)?),
            read_timeout: Duration::from_millis(self.number("http.read.timeout.ms", 60_000)?),
            max_retries: self.number("max.retries", 3)?,
            retry_wait: Duration::from_millis(self.number("retries.wait.ms", 250)?),
            preferred: 0.into(),
        })
    }

    fn text(&self, name: &str) -> Option<&str> {
        let text =
            self.properties.get(&format!("schema.registry.{name}")).or(self.properties.get(name));
        text.map(|text| text.trim()).filter(|text| !text.is_empty())
    }

    fn number<T: std::str::FromStr>(&self, name: &str, default: T) -> Result<T> {
        let invalid = |text| Error::Config(format!("{name}={text} is not a valid number."));
        self.text(name).map_or(Ok(default), |text| text.parse().map_err(|_| invalid(text)))
    }

    fn credentials(&self) -> Result<Option<Authorization>> {
        if self.authorization.is_some() {
            return Ok(self.authorization.clone());
        }

        for (name, supported) in [
            ("basic.auth.credentials.source", &["URL", "USER_INFO", "SASL_INHERIT"][..]),
            ("bearer.auth.credentials.source", &["STATIC_TOKEN"]),
        ] {
            if let Some(source) = self.text(name).filter(|source| !supported.contains(source)) {
                let supported = supported.join(" or ");
                return Err(Error::Config(format!(
                    "{name}={source} is not supported; use {supported}."
                )));
            }
        }

        if self.text("basic.auth.credentials.source") == Some("SASL_INHERIT") {
            let module = self.text("sasl.jaas.config").and_then(|text| jaas::parse(text).ok());
            let user_info = module.and_then(|it| {
                Some(format!("{}:{}", it.options.get("username")?, it.options.get("password")?))
            });
            let missing = || {
                Error::Config(
                    "SASL_INHERIT needs a username and a password in sasl.jaas.config.".to_owned(),
                )
            };
            return Ok(Some(constant(basic(user_info.ok_or_else(missing)?.as_bytes()))));
        }

        match (self.text("basic.auth.user.info"), self.text("bearer.auth.token")) {
            (Some(_), Some(_)) => Err(Error::Config(
                "Set only one of basic.auth.user.info and bearer.auth.token.".to_owned(),
            )),
            (Some(user), None) => Ok(Some(constant(basic(user.as_bytes())))),
            (None, token) => Ok(token.map(|token| constant(format!("Bearer {token}")))),
        }
    }

    /// Builds the TLS connector from `schema.registry.ssl.*`. Unprefixed `ssl.*` settings belong to
    /// the Kafka client and are ignored.
    fn tls(&self) -> Result<TlsConnector> {
        let text = |name: &str| {
            self.properties.get(&format!("schema.registry.{name}")).map(|it| it.trim().to_owned())
        };
        let read = |path: &Path| headwater_runtime::read_file(path, MAX_STORE_BYTES);
        let invalid = |problem: String| {
            Error::Config(format!("Invalid schema.registry.ssl settings: {problem}"))
        };
        let trusted = trust_store(&text).map_err(|error| invalid(error.0))?;
        let own = key_store(&text).map_err(|error| invalid(error.0))?;
        let identity = own.map(|store| Identity::load(&store, &read)).transpose();
        let terms = ClientTerms {
            authorities: Authorities::load(trusted.as_ref(), &read)
                .map_err(|error| invalid(error.to_string()))?,
            identity: identity.map_err(|error| invalid(error.to_string()))?,
            protocols: Protocols::new(&[], &[]).map_err(|error| invalid(error.to_string()))?,
            checks_names: text("ssl.endpoint.identification.algorithm")
                .is_none_or(|it| !it.is_empty()),
        };
        Ok(Connector::rustls_config(&terms).into())
    }
}

fn constant(header: String) -> Authorization {
    Arc::new(move || header.clone())
}

fn basic(user_info: &[u8]) -> String {
    format!("Basic {}", STANDARD.encode(user_info))
}

fn endpoint(url: &str) -> Result<Endpoint> {
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let (user_info, rest) =
        rest.rsplit_once('@').map_or((None, rest), |(user, rest)| (Some(user), rest));
    let url = format!("{}://{}", scheme.to_ascii_lowercase(), rest.trim_end_matches('/'));
    let invalid =
        || Error::Config(format!("'{url}' is not a registry URL, such as http://localhost:8081."));
    let uri: Uri = url.parse().map_err(|_| invalid())?;
    let (is_encrypted, default_port) = match uri.scheme_str() {
        Some("http") => (false, 80),
        Some("https") => (true, 443),
        _ => return Err(invalid()),
    };
    let authority = uri.authority().filter(|_| uri.query().is_none()).ok_or_else(invalid)?;
    let has_port = authority.as_str() != authority.host();
    Ok(Endpoint {
        is_encrypted,
        host: authority.host().trim_matches(['[', ']']).to_owned(),
        port: if has_port { authority.port_u16().ok_or_else(invalid)? } else { default_port },
        authority: authority.to_string(),
        path: uri.path().trim_end_matches('/').to_owned(),
        authorization: user_info.map(|user| basic(&percent_decoded(user))),
        url,
    })
}

fn percent_decoded(text: &str) -> Vec<u8> {
    let mut pieces = text.split('%');
    let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
    for piece in pieces {
        match piece.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].iter().chain(&piece.as_bytes()[2..])),
            None => bytes.extend(b"%".iter().chain(piece.as_bytes())),
        }
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_taken_out_of_a_url() {
        let it = endpoint("HTTPS://ann:p%40s/s%@[::1]/registry/").unwrap();
        assert_eq!(
            (it.url.as_str(), it.host.as_str(), it.port),
            ("https://[::1]/registry", "::1", 443)
        );
        assert_eq!((it.path.as_str(), it.authorization), ("/registry", Some(basic(b"ann:p@s/s%"))));
        assert_eq!(endpoint("localhost:8081").unwrap().url, "http://localhost:8081");
        for url in ["ftp://a:secret@b", "http://a:secret@b:99999", "http://a:secret@b c", "http://"]
        {
            let error = endpoint(url).err().unwrap().to_string();
            assert!(
                error.contains("is not a registry URL") && !error.contains("secret"),
                "{error}"
            );
        }
    }

    #[test]
    fn an_unsupported_credentials_source_is_refused_by_name() {
        let builder =
            Builder::new("localhost").set("bearer.auth.credentials.source", "OAUTHBEARER");
        let error = builder.build().unwrap_err().to_string();
        assert!(
            error.starts_with("bearer.auth.credentials.source=OAUTHBEARER is not supported"),
            "{error}"
        );
    }
}
