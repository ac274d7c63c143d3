//! Requests to the OpenID provider: discovery, tokens and keys. Redirects are not followed, and no
//! error has a token or a secret.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Bytes, to_bytes};
use axum::http::request::Builder;
use axum::http::{Request, StatusCode, header};
use headwater_client::config::properties;
use headwater_login::base64;
use headwater_oauth::KeySet;
use headwater_service_client::percent_encode;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::registration::{Registration, secure_host};
use crate::authentication::unauthorized;
use crate::error::{HttpError, StartError};
use crate::peers::Peers;

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_RESPONSE_BYTES: usize = 1 << 20;
const METADATA_LIFETIME: Duration = Duration::from_secs(600);
/// How long a failed OIDC discovery is cached. Failures are cached because unauthenticated requests
/// can trigger a discovery.
const FAILURE_LIFETIME: Duration = Duration::from_secs(1);

/// The OpenID Connect provider's discovery document: its issuer, endpoints and supported client
/// authentication methods.
#[derive(Deserialize)]
pub(crate) struct Metadata {
    issuer: String,
    pub authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

#[derive(Deserialize)]
pub(crate) struct Tokens {
    pub access_token: Option<String>,
    pub id_token: Option<String>,
    pub refresh_token: Option<String>,
}

type Discovery = Result<Arc<Metadata>, HttpError>;

pub(crate) struct Provider {
    pub registration: Registration,
    http: Peers,
    /// The cached OIDC discovery document, with its expiry.
    discovery: Mutex<Option<(Discovery, Instant)>>,
}

impl Provider {
    pub fn new(registration: Registration) -> Result<Self, StartError> {
        let read = |path: &String| {
            std::fs::read_to_string(path).map_err(|error| StartError::io(path, error))
        };
        let certificates = registration.ca_location.as_ref().map(read).transpose()?;
        let trust = certificates
            .iter()
            .flat_map(|pem| [("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", pem)]);
        Ok(Self {
            http: Peers::trusting(properties(trust), TIMEOUT)?,
            registration,
            discovery: Mutex::default(),
        })
    }

    pub async fn metadata(&self) -> Discovery {
        let mut cached = self.discovery.lock().await;
        if let Some((discovery, _)) = cached.as_ref().filter(|(_, expiry)| Instant::now() < *expiry)
        {
            return discovery.clone();
        }
        let discovery = self.discover().await;
        let lifetime = if discovery.is_ok() { METADATA_LIFETIME } else { FAILURE_LIFETIME };
        cached.insert((discovery, Instant::now() + lifetime)).0.clone()
    }

    async fn discover(&self) -> Discovery {
        let issuer = &self.registration.issuer;
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let metadata: Metadata = self.send("discovery", Request::get(url), String::new()).await?;
        if metadata.issuer != *issuer {
            return Err(failed(
                "discovery",
                format!("its issuer is {:.200}, and oidc.issuer.url is {issuer}", metadata.issuer),
            ));
        }
        let endpoints =
            [&metadata.authorization_endpoint, &metadata.token_endpoint, &metadata.jwks_uri];
        if let Some(url) = endpoints.into_iter().find(|url| secure_host(url).is_none()) {
            return Err(failed("discovery", format!("{url:.200} is not an https URL")));
        }
        Ok(Arc::new(metadata))
    }

    /// Fetches the provider's signing keys (JWKS). They are fetched for each sign-in, so key
    /// rotation needs no handling.
    pub async fn keys(&self) -> Result<KeySet, HttpError> {
        let url = self.metadata().await?.jwks_uri.clone();
        let document = self.send("key", Request::get(url), String::new()).await?;
        KeySet::of(&document).ok_or_else(|| failed("key", "the response is not a JWKS"))
    }

    /// Requests tokens from the token endpoint. Fails with 401 if the provider rejects the
    /// authorization code or refresh token.
    pub async fn tokens(&self, grant: &[(&str, &str)]) -> Result<Tokens, HttpError> {
        let Registration { client_id, client_secret, .. } = &self.registration;
        let metadata = self.metadata().await?;
        let mut request = Request::post(&metadata.token_endpoint)
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let mut fields = grant.to_vec();
        let methods = metadata.token_endpoint_auth_methods_supported.as_deref().unwrap_or_default();
        let supports = |method| methods.iter().any(|it| it == method);
        match client_secret {
            None => fields.push(("client_id", client_id)),
            Some(secret) if supports("client_secret_post") && !supports("client_secret_basic") => {
                fields.extend([("client_id", client_id.as_str()), ("client_secret", secret)]);
            }
            Some(secret) => {
                let pair = [client_id, secret].map(|it| percent_encode(it).to_string()).join(":");
                request = request.header(
                    header::AUTHORIZATION,
                    format!("Basic {}", base64::encode(pair.as_bytes())),
                );
            }
        }
        self.send("token", request, form(&fields)).await
    }

    async fn send<T: DeserializeOwned>(
        &self,
        purpose: &str,
        request: Builder,
        body: String,
    ) -> Result<T, HttpError> {
        let request = request
            .header(header::ACCEPT, "application/json")
            .header(header::USER_AGENT, "headwater");
        let request = request.body(Bytes::from(body)).map_err(|error| failed(purpose, error))?;

        let response = self.http.stream(request).await.map_err(|error| failed(purpose, error))?;
        let status = response.status();
        let body =
            tokio::time::timeout(TIMEOUT, to_bytes(response.into_body(), MAX_RESPONSE_BYTES)).await;
        let body = body
            .map_err(|error| failed(purpose, error))?
            .map_err(|error| failed(purpose, error))?;

        if status.is_success() {
            return serde_json::from_slice(&body)
                .map_err(|_| failed(purpose, "the response is not the expected JSON"));
        }

        // Report only the OAuth error code, because the error description can echo the request.
        match serde_json::from_slice::<Value>(&body).unwrap_or_default()["error"].as_str() {
            Some(code) if matches!(status.as_u16(), 400 | 401 | 403) => Err(unauthorized(format!(
                "The identity provider refused the {purpose} request: {}.",
                error_code(code)
            ))),
            _ => Err(failed(purpose, format!("HTTP {status}"))),
        }
    }
}

fn failed(purpose: &str, cause: impl std::fmt::Display) -> HttpError {
    HttpError::new(
        StatusCode::BAD_GATEWAY,
        format!("The {purpose} request to the identity provider failed: {cause}"),
    )
}

/// Returns `text` if it has the form of an RFC 6749 error code, and otherwise "unknown error".
pub(crate) fn error_code(text: &str) -> &str {
    let is_code = text.len() <= 64 && text.bytes().all(|it| it.is_ascii_lowercase() || it == b'_');
    if is_code { text } else { "unknown error" }
}

/// URL-encodes fields for a form body or a query string.
pub(crate) fn form(fields: &[(&str, &str)]) -> String {
    let pairs = fields.iter().map(|(name, value)| format!("{name}={}", percent_encode(value)));
    Vec::from_iter(pairs).join("&")
}
