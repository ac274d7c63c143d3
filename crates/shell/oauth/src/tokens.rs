//! A client's token cache (`ExpiringCredentialRefreshingLogin`). All its connections share one
//! token, which is refreshed on demand.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_base::ErrorCode;
use headwater_base::config::login::{Login, Secret};
use headwater_base::config::oauth::{BearerLogin, Endpoint, Grant, Refresh, TokenSource};
use headwater_link::{
    CredentialSource, Credentials, KerberosTickets, LinkError, LinkErrorKind, PendingCredentials,
};
use headwater_login::jwt::{self, Jwt};
use headwater_runtime::Runtime;
use headwater_runtime::sync::Permits;

use crate::endpoint::{fetch, read};
use crate::error::{Failure, FailureKind};
use crate::grant;

/// The back-off after a failed token request.
const PAUSE_MS: i64 = 1_000;

/// Creates the credential source for any SASL mechanism.
#[must_use]
pub fn credential_source(login: Login) -> Arc<dyn CredentialSource> {
    match login {
        Login::Password(login) => Arc::new(Credentials::Password(login)),
        Login::Kerberos(login) => Arc::new(KerberosTickets::new(*login)),
        Login::Bearer(login) => {
            Arc::new(Tokens { login: *login, turn: Permits::new(1), known: Mutex::default() })
        }
    }
}

struct Tokens {
    login: BearerLogin,
    /// Allows only one token request at a time.
    turn: Permits,
    known: Mutex<TokenCache>,
}

/// The result of the last token request. Times are wall-clock times, like a token's expiry.
#[derive(Default)]
struct TokenCache {
    outcome: Option<Result<String, Failure>>,
    expires_ms: i64,
    ask_again_ms: i64,
}

impl std::fmt::Debug for Tokens {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.login.fmt(f)
    }
}

impl CredentialSource for Tokens {
    fn credentials(self: Arc<Self>, runtime: &Runtime, _: &str) -> PendingCredentials {
        let runtime = runtime.clone();
        Box::pin(async move {
            let token = self.token(&runtime).await.map_err(|failure| {
                let refused = LinkErrorKind::Refused(ErrorCode::SaslAuthenticationFailed);
                let kind =
                    if failure.is_permanent() { refused } else { LinkErrorKind::Disconnected };
                LinkError::new(kind, format!("no token from {failure}"))
            })?;
            let extensions = self.login.extensions.clone();
            Ok(Credentials::Bearer { token: Secret(token), extensions }.into())
        })
    }
}

impl Tokens {
    async fn token(&self, runtime: &Runtime) -> Result<String, Failure> {
        match &self.login.source {
            TokenSource::Unsecured { claims, lifetime_s } => {
                Ok(jwt::unsecured(claims, runtime.wall_clock_ms(), *lifetime_s))
            }
            TokenSource::File(path) => {
                let token = Some(read(runtime, path)?).filter(|text| jwt::is_bearer_token(text));
                token.ok_or_else(|| Failure::new(path, FailureKind::InvalidTokenFile))
            }
            TokenSource::Provider { endpoint, grant, scope } => {
                let _turn = self.turn.acquire(1).await;
                if let Some(outcome) = self.recent(runtime.wall_clock_ms()) {
                    return outcome;
                }
                self.keep(runtime, ask(runtime, endpoint, grant, scope.as_deref()).await)
            }
        }
    }

    fn known(&self) -> MutexGuard<'_, TokenCache> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn recent(&self, now_ms: i64) -> Option<Result<String, Failure>> {
        let known = self.known();
        known.outcome.clone().filter(|_| now_ms < known.ask_again_ms)
    }

    /// Stores the result of a token request. While refreshing fails, the old token is used until it
    /// expires.
    fn keep(
        &self,
        runtime: &Runtime,
        said: Result<(String, u64), Failure>,
    ) -> Result<String, Failure> {
        let (mut known, now_ms) = (self.known(), runtime.wall_clock_ms());
        known.ask_again_ms = now_ms + PAUSE_MS;
        let outcome = match (said, known.outcome.take()) {
            (Ok((token, life_ms)), _) => {
                let used_ms = used_for_ms(self.login.refresh, life_ms, runtime.random_u64());
                known.ask_again_ms = now_ms.saturating_add_unsigned(used_ms);
                known.expires_ms = now_ms.saturating_add_unsigned(life_ms);
                Ok(token)
            }
            (Err(why), Some(Ok(token))) if known.ask_again_ms < known.expires_ms => {
                tracing::warn!(%why, "cannot refresh the OAuth token; using the previous one");
                Ok(token)
            }
            (Err(why), _) => Err(why),
        };
        known.outcome.insert(outcome).clone()
    }
}

/// Requests a token; returns it with its lifetime in milliseconds.
async fn ask(
    runtime: &Runtime,
    endpoint: &Endpoint,
    grant: &Grant,
    scope: Option<&str>,
) -> Result<(String, u64), Failure> {
    let answer = fetch(runtime, endpoint, Some(&grant::form(runtime, grant, scope)?)).await?;
    let mut tokens = ["access_token", "id_token"]
        .into_iter()
        .filter_map(|name| answer[name].as_str().map(str::trim));
    let token = tokens.find(|token| jwt::is_bearer_token(token));
    let token = token.ok_or_else(|| Failure::new(endpoint, FailureKind::NoAccessToken))?;
    let life_ms = match Jwt::parse(token).and_then(|token| token.claims()?.time_ms("exp").ok()?) {
        Some(expires_ms) => {
            u64::try_from(expires_ms.saturating_sub(runtime.wall_clock_ms())).unwrap_or(0)
        }
        None => answer["expires_in"].as_u64().unwrap_or(0).saturating_mul(1_000),
    };
    Ok((token.to_owned(), life_ms))
}

/// Computes the delay until a token is refreshed, as a randomized fraction of its lifetime. The
/// configured minimum delay and the margin before expiry are enforced only if their sum fits in the
/// lifetime.
fn used_for_ms(refresh: Refresh, life_ms: u64, random: u64) -> u64 {
    let part = refresh.window_factor + refresh.window_jitter * (random as f64 / u64::MAX as f64);
    let used_ms = (life_ms as f64 * part.min(1.0)) as u64;
    if refresh.min_period_ms + refresh.buffer_ms > life_ms {
        return used_ms;
    }
    used_ms.clamp(refresh.min_period_ms, life_ms - refresh.buffer_ms)
}
