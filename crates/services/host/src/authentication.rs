//! Basic and Bearer authentication. The broker checks the credentials: a client with them must
//! complete a SASL exchange.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::http::{HeaderValue, StatusCode};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use headwater_client::shared::{Credentials, SaslMechanism};
use headwater_client::{ErrorCode, ErrorKind};
use headwater_login::jwt::Jwt;
use sha2::{Digest as _, Sha256};
use tokio::sync::{Semaphore, broadcast};
use tokio::time::Instant;

use crate::caller::Caller;
use crate::clients::Clients;
use crate::error::HttpError;
use crate::settings::Settings;

/// The maximum number of authenticated callers in the cache. Each holds a broker connection.
const MAX_CACHED: usize = 256;
/// The maximum number of concurrent credential checks against the broker, so that requests with
/// wrong passwords cannot exhaust its connections.
const MAX_CHECKS: usize = 16;

/// How often the broker connection of a cached user with a password is tested.
const DELETION_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The authentication cache's key: the SHA-256 of the `Authorization` header. Hashing prevents
/// lookup timing from leaking the password.
type Key = [u8; 32];

/// Callers whose credentials the broker has accepted, each with the time when that expires.
#[derive(Default)]
struct Cache(Mutex<HashMap<Key, (Caller, Instant)>>);

impl Cache {
    fn entries(&self) -> MutexGuard<'_, HashMap<Key, (Caller, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self, key: &Key) -> Option<Caller> {
        self.entries()
            .get(key)
            .filter(|(_, expiry)| Instant::now() < *expiry)
            .map(|(caller, _)| caller.clone())
    }

    fn insert(self: &Arc<Self>, key: Key, caller: Caller, lifetime: Duration, has_password: bool) {
        let expiry = Instant::now() + lifetime;
        let mut entries = self.entries();
        if entries.len() >= MAX_CACHED
            && let Some(oldest) =
                entries.iter().min_by_key(|(_, (_, expiry))| *expiry).map(|(key, _)| *key)
        {
            entries.remove(&oldest);
        }
        entries.insert(key, (caller, expiry));
        // Evict the entry on a timer, so that its credentials and connection are freed even if no
        // further request arrives.
        let cache = Arc::clone(self);
        tokio::spawn(async move {
            if has_password {
                let _ = tokio::time::timeout_at(expiry, cache.evict_if_deleted(&key, expiry)).await;
            }
            tokio::time::sleep_until(expiry).await;
            cache.entries().retain(|_, (_, own)| *own > expiry);
        });
    }

    /// Evicts the entry with this expiry as soon as its user is deleted. The brokers then close the
    /// caller's connection, and refuse a new one.
    async fn evict_if_deleted(&self, key: &Key, expiry: Instant) {
        loop {
            tokio::time::sleep(DELETION_CHECK_INTERVAL).await;
            let entry = self.entries().get(key).filter(|(_, own)| *own == expiry).cloned();
            let Some((caller, _)) = entry else { return };

            let outcome = async { caller.clients().admin()?.describe_cluster().await }.await;
            if outcome.is_err_and(|error| error.is(ErrorCode::SaslAuthenticationFailed)) {
                self.entries().remove(key);
                return;
            }
        }
    }
}

pub(crate) struct Authenticator {
    clients: Clients,
    mechanisms: Vec<SaslMechanism>,
    /// The SASL mechanism with which each user last authenticated. It is tried first, because the
    /// broker logs and counts each attempt with a wrong mechanism as a failed authentication.
    last_mechanisms: Mutex<HashMap<String, SaslMechanism>>,
    subject_claim: String,
    groups_claim: Option<String>,
    cache_time: Duration,
    cache: Arc<Cache>,
    checks: Semaphore,
    /// Announces each caller whose token with groups a broker has accepted.
    pub(crate) token_logins: broadcast::Sender<Caller>,
}

impl Authenticator {
    pub(crate) fn new(clients: Clients, settings: &Settings) -> Self {
        Self {
            clients,
            mechanisms: settings
                .list("basic.mechanisms")
                .iter()
                .filter_map(|it| SaslMechanism::of(it))
                .collect(),
            last_mechanisms: Mutex::default(),
            subject_claim: settings.text("bearer.sub.claim.name").unwrap_or_default().to_owned(),
            groups_claim: settings.text("bearer.groups.claim.name").map(str::to_owned),
            cache_time: settings.millis("authentication.cache.ms"),
            cache: Arc::default(),
            checks: Semaphore::new(MAX_CHECKS),
            token_logins: broadcast::Sender::new(MAX_CACHED),
        }
    }

    /// Makes the next use of these credentials ask a broker.
    pub(crate) fn forget(&self, header: &HeaderValue) {
        self.cache.entries().remove(&Key::from(Sha256::digest(header.as_bytes())));
    }

    /// Authenticates a request by its `Authorization` header. Fails with 401 for missing or wrong
    /// credentials, and with 503 if no broker responds.
    pub(crate) async fn authenticate(
        &self,
        header: Option<&HeaderValue>,
    ) -> Result<Caller, HttpError> {
        let header =
            header.ok_or_else(|| unauthorized("Authentication is required: Basic or Bearer."))?;
        let key = Sha256::digest(header.as_bytes()).into();
        if let Some(caller) = self.cache.get(&key) {
            return Ok(caller);
        }
        let presented = header.to_str().ok().and_then(HeaderCredentials::parse);
        let presented = presented.ok_or_else(|| {
            unauthorized("The Authorization header is not valid Basic or Bearer.")
        })?;
        let _permit = self.checks.acquire().await;
        if let Some(caller) = self.cache.get(&key) {
            return Ok(caller);
        }
        let has_password = matches!(presented, HeaderCredentials::Basic { .. });
        let (caller, lifetime) = match presented {
            HeaderCredentials::Basic { user, password } => {
                (self.check_password(&user, &password).await?, self.cache_time)
            }
            HeaderCredentials::Bearer(token) => self.check_token(token).await?,
        };
        self.cache.insert(key, caller.clone(), lifetime, has_password);
        Ok(caller)
    }

    async fn check_password(&self, user: &str, password: &str) -> Result<Caller, HttpError> {
        let remembered = || self.last_mechanisms.lock().unwrap_or_else(PoisonError::into_inner);
        let last = remembered().get(user).copied();
        let mut mechanisms = self.mechanisms.clone();
        mechanisms.sort_by_key(|mechanism| Some(*mechanism) != last);
        for mechanism in mechanisms {
            let credentials = Credentials::password(user, password).with_mechanism(mechanism);
            let Some(clients) = self.check(credentials).await? else { continue };
            let mut remembered = remembered();
            if last.is_none() && remembered.len() >= MAX_CACHED {
                remembered.clear();
            }
            remembered.insert(user.to_owned(), mechanism);
            return Ok(Caller::authenticated(user, clients).with_mechanism(mechanism));
        }
        Err(unauthorized("Authentication failed: invalid user name or password."))
    }

    /// Authenticates a bearer token at the broker. Its claims are read only after the broker has
    /// accepted it.
    async fn check_token(&self, token: &str) -> Result<(Caller, Duration), HttpError> {
        let clients = self.check(Credentials::bearer(token)).await?;
        let clients = clients
            .ok_or_else(|| unauthorized("Authentication failed: the broker refused the token."))?;
        let claims = Jwt::parse(token).and_then(|jwt| jwt.claims());
        let name = claims.as_ref().and_then(|claims| claims.text(&self.subject_claim).ok()?);
        let name = name.ok_or_else(|| {
            unauthorized(format!("The token has no claim {}.", self.subject_claim))
        })?;

        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let time_ms = |name| claims.as_ref().and_then(|claims| claims.time_ms(name).ok()?);
        let remaining = time_ms("exp").map_or(Duration::MAX, |expiry_ms| {
            Duration::from_millis(u64::try_from(expiry_ms).unwrap_or(0)).saturating_sub(now)
        });

        let mut caller = Caller::authenticated(name, clients).with_expiry(time_ms("exp"));
        if let Some((claims, claim)) = claims.as_ref().zip(self.groups_claim.as_ref()) {
            let groups = claims.groups(claim).into_iter().flatten().map(str::to_owned).collect();
            // A time in the future would make this token newer than all later ones.
            let issued_ms = time_ms("iat").unwrap_or(i64::MAX).min(now.as_millis() as i64);
            caller = caller.with_groups(groups, issued_ms);

            // Sending fails only if no service listens.
            let _ = self.token_logins.send(caller.clone());
        }
        Ok((caller, remaining.min(self.cache_time)))
    }

    /// Verifies credentials against a broker. Returns Kafka clients that use them, or `None` if
    /// they are rejected.
    async fn check(&self, credentials: Credentials) -> Result<Option<Clients>, HttpError> {
        let clients = self.clients.with_credentials(credentials);
        // Test the credentials with DescribeCluster, which needs no ACL.
        let outcome = async { clients.admin()?.describe_cluster().await }.await;
        match outcome {
            Ok(_) => Ok(Some(clients)),
            Err(error) if error.is_handshake_failure() => Err(unavailable(&error)),
            Err(error) => match error.kind() {
                ErrorKind::Config
                | ErrorKind::Api(
                    ErrorCode::SaslAuthenticationFailed | ErrorCode::UnsupportedSaslMechanism,
                ) => Ok(None),
                _ => Err(unavailable(&error)),
            },
        }
    }
}

pub(crate) fn unauthorized(message: impl Into<String>) -> HttpError {
    HttpError::new(StatusCode::UNAUTHORIZED, message)
}

/// The 503 for credentials that no broker could check. The cause is only logged, because it would
/// reveal broker addresses to an unauthenticated caller.
fn unavailable(error: &headwater_client::Error) -> HttpError {
    tracing::warn!(error = format!("{error:#}"), "cannot verify credentials with a broker");
    HttpError::new(
        StatusCode::SERVICE_UNAVAILABLE,
        "No broker is available to check the credentials.",
    )
}

/// The content of an `Authorization` header (RFC 7617, RFC 6750).
#[cfg_attr(test, derive(Debug, PartialEq))]
enum HeaderCredentials<'a> {
    Basic { user: String, password: String },
    Bearer(&'a str),
}

impl<'a> HeaderCredentials<'a> {
    fn parse(header: &'a str) -> Option<Self> {
        let (scheme, value) = header.split_once(' ')?;
        if scheme.eq_ignore_ascii_case("bearer") {
            return Some(Self::Bearer(value.trim()));
        }
        let bytes = STANDARD_PAD_INDIFFERENT
            .decode(value.trim())
            .ok()
            .filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
        // Fall back to Latin-1, which Python's `requests` and older Java clients use for Basic
        // credentials.
        let text = String::from_utf8(bytes)
            .unwrap_or_else(|error| error.as_bytes().iter().copied().map(char::from).collect());
        let (user, password) = text.split_once(':')?;
        Some(Self::Basic { user: user.to_owned(), password: password.to_owned() })
    }
}

/// The user name in a Basic `Authorization` header.
pub(crate) fn claimed_user(header: &HeaderValue) -> Option<String> {
    match HeaderCredentials::parse(header.to_str().ok()?)? {
        HeaderCredentials::Basic { user, .. } => Some(user),
        HeaderCredentials::Bearer(_) => None,
    }
}

/// The `Authorization` header with the user name and password of a client's `sasl.jaas.config`, if
/// it has them.
#[must_use]
pub fn basic_authorization(client: &headwater_client::config::Properties) -> Option<HeaderValue> {
    let options =
        headwater_base::config::jaas::parse(client.get("sasl.jaas.config")?).ok()?.options;
    let user_info = format!("{}:{}", options.get("username")?, options.get("password")?);
    let mut header =
        HeaderValue::try_from(format!("Basic {}", STANDARD_PAD_INDIFFERENT.encode(user_info)))
            .ok()?;
    header.set_sensitive(true);
    Some(header)
}

#[cfg(test)]
mod tests {
    use headwater_client::shared::BaseConfig;

    use super::*;

    #[test]
    fn headers_are_parsed_as_clients_send_them() {
        let basic = |user: &str, password: &str| {
            Some(HeaderCredentials::Basic { user: user.into(), password: password.into() })
        };
        assert_eq!(HeaderCredentials::parse("Basic YTpiOmM="), basic("a", "b:c"));
        assert_eq!(HeaderCredentials::parse("basic  YTpiOmM"), basic("a", "b:c"));
        assert_eq!(HeaderCredentials::parse("Basic YTrDpA=="), basic("a", "ä"));
        assert_eq!(HeaderCredentials::parse("Basic YTrk"), basic("a", "ä"));
        assert_eq!(
            HeaderCredentials::parse("BEARER a.b.c"),
            Some(HeaderCredentials::Bearer("a.b.c"))
        );
        for invalid in ["", "Basic", "Basic YQ==", "Basic !", "Digest YTpi"] {
            assert_eq!(HeaderCredentials::parse(invalid), None, "{invalid}");
        }
    }

    #[tokio::test]
    async fn the_cache_is_bounded_and_forgets() {
        let base =
            BaseConfig::from_properties(&crate::Options::new("localhost:1").client).expect("valid");
        let caller = Caller::authenticated("a", Clients::new(&base, "test"));
        let key = |index: usize| Key::from(Sha256::digest(index.to_be_bytes()));
        let cache = Arc::<Cache>::default();
        cache.insert(key(0), caller.clone(), Duration::ZERO, false);
        assert!(cache.get(&key(0)).is_none());
        while !cache.entries().is_empty() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        for index in 0..=MAX_CACHED {
            cache.insert(
                key(index),
                caller.clone(),
                Duration::from_secs(3_600 + index as u64),
                false,
            );
        }
        assert_eq!(cache.entries().len(), MAX_CACHED);
        assert!(cache.get(&key(0)).is_none() && cache.get(&key(1)).is_some());
    }
}
