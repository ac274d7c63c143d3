//! The tokens of one sign-on session, and their refresh.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::{HeaderValue, StatusCode};
use headwater_client::config::{Credentials, RenewableToken};
use headwater_login::jwt::Jwt;
use headwater_runtime::sync::lock;
use tokio::time::Instant;

use super::provider::{Provider, Tokens};
use super::tokens::{refusal_hint, remaining_lifetime};
use crate::authentication::{Authenticator, unauthorized};
use crate::caller::Caller;
use crate::clients::Clients;
use crate::cookies::{Digest, digest};
use crate::error::HttpError;

/// The pause after a refresh that the provider did not respond to.
const RETRY_BACKOFF: Duration = Duration::from_secs(2);
/// How long a request waits for a refresh although its token is still valid.
const REFRESH_WAIT: Duration = Duration::from_millis(500);
/// The maximum lifetime of a session.
const MAX_LIFETIME: Duration = Duration::from_secs(86_400);

/// The OAuth token with which a signed-in user's session authenticates to the brokers, with its
/// refresh and expiry times.
struct BrokerToken {
    text: String,
    authorization: HeaderValue,
    digest: Digest,
    refusal_hint: String,
    /// The token is refreshed at half of its lifetime, well before open connections
    /// re-authenticate.
    refresh_due: Instant,
    expiry: Instant,
}

impl BrokerToken {
    fn select(provider: &Provider, tokens: &Tokens) -> Result<Self, HttpError> {
        let (token, unusable) = match provider.registration.uses_id_token {
            true => (&tokens.id_token, "The provider has sent no new ID token."),
            false => (
                &tokens.access_token,
                "The provider's access token is not a JWT. Set headwater.services.oidc.token=id.",
            ),
        };
        let text = token.clone().unwrap_or_default();
        let claims =
            Jwt::parse(&text).and_then(|jwt| jwt.claims()).ok_or_else(|| unauthorized(unusable))?;
        let mut authorization =
            HeaderValue::try_from(format!("Bearer {text}")).map_err(|_| unauthorized(unusable))?;
        authorization.set_sensitive(true);
        let lifetime = remaining_lifetime(&claims).min(MAX_LIFETIME);
        Ok(Self {
            text,
            digest: digest(&authorization),
            authorization,
            refusal_hint: refusal_hint(&claims, &provider.registration),
            refresh_due: Instant::now() + lifetime / 2,
            expiry: Instant::now() + lifetime,
        })
    }
}

struct State {
    token: BrokerToken,
    /// Why the last refresh failed.
    failure: Option<HttpError>,
}

/// Clients whose connections re-authenticate with the session's newest token.
#[derive(Clone)]
struct RenewingClients(Clients);

pub(crate) struct Grant {
    provider: Arc<Provider>,
    user: String,
    state: Mutex<State>,
    /// The OAuth refresh token. It is locked during a refresh, because a provider may end a session
    /// whose refresh token is used twice.
    refresh_token: Arc<tokio::sync::Mutex<Option<String>>>,
    shared_token: RenewableToken,
}

impl Grant {
    /// Creates a sign-in session's token state from the tokens that the OIDC provider issued. Fails
    /// if authenticating to a broker with them fails.
    pub(crate) async fn new(
        provider: Arc<Provider>,
        tokens: Tokens,
        authenticator: &Authenticator,
    ) -> Result<(Arc<Self>, Caller), HttpError> {
        let token = BrokerToken::select(&provider, &tokens)?;
        let caller =
            authenticator.authenticate(Some(&token.authorization)).await.map_err(|error| {
                match error.status {
                    StatusCode::UNAUTHORIZED => {
                        unauthorized(format!("{error} {}", token.refusal_hint))
                    }
                    _ => error,
                }
            })?;
        let grant = Self {
            provider,
            user: caller.name().to_owned(),
            shared_token: RenewableToken::new(&token.text)?,
            state: Mutex::new(State { token, failure: None }),
            refresh_token: Arc::new(tokens.refresh_token.into()),
        };
        Ok((Arc::new(grant), caller))
    }

    /// Whether `authorization` is the digest of this session's current `Authorization` header, and
    /// the token in that header has not expired.
    pub(crate) fn has_valid_token(&self, authorization: &Digest) -> bool {
        let token = &lock(&self.state).token;
        token.digest == *authorization && Instant::now() < token.expiry
    }

    /// Authenticates the session's token (the access token or, if configured, the ID token),
    /// refreshing it first if that is due. Returns the caller and the `Authorization` header. A 401
    /// error means that the session has ended.
    pub(crate) async fn authenticate(
        self: Arc<Self>,
        authenticator: &Authenticator,
    ) -> Result<(Caller, HeaderValue), HttpError> {
        self.refresh_if_due().await;
        let authorization = self.authorization()?;
        let caller = authenticator.authenticate(Some(&authorization)).await?;
        if caller.name() != self.user {
            return Err(unauthorized("The refreshed token names another user."));
        }
        let checked = caller.clients();
        let renewing = || {
            RenewingClients(
                checked.with_credentials(Credentials::renewable_bearer(&self.shared_token)),
            )
        };
        let RenewingClients(clients) = checked.cached(|| Ok::<_, HttpError>(renewing()))?;
        Ok((caller.with_clients(clients), authorization))
    }

    fn authorization(&self) -> Result<HeaderValue, HttpError> {
        let state = lock(&self.state);
        let is_valid = Instant::now() < state.token.expiry;
        match &state.failure {
            Some(error) if error.status == StatusCode::UNAUTHORIZED || !is_valid => {
                Err(error.clone())
            }
            None if !is_valid => Err(unauthorized(
                "The token has expired, and the provider has sent no refresh token.",
            )),
            _ => Ok(state.token.authorization.clone()),
        }
    }

    async fn refresh_if_due(self: &Arc<Self>) {
        let is_due = || Instant::now() >= lock(&self.state).token.refresh_due;
        if !is_due() {
            return;
        }

        // While the token is valid, a provider that hangs must not delay requests.
        let is_valid = Instant::now() + REFRESH_WAIT < lock(&self.state).token.expiry;
        let mut refresh_token = match Arc::clone(&self.refresh_token).try_lock_owned() {
            Ok(refresh_token) => refresh_token,
            Err(_) if is_valid => return,
            Err(_) => Arc::clone(&self.refresh_token).lock_owned().await,
        };
        if !is_due() {
            return;
        }

        // The refresh runs in its own task, so that a cancelled request does not lose the new
        // refresh token.
        let grant = Arc::clone(self);
        let task = tokio::spawn(async move {
            let Some(refresh_token) = refresh_token.as_mut() else { return };
            let refreshed = grant.refresh(refresh_token).await;
            let mut state = lock(&grant.state);
            match refreshed {
                Ok(token) => *state = State { token, failure: None },
                Err(error) => {
                    tracing::info!(
                        user = ?grant.user, %error, "cannot refresh the token of a session"
                    );
                    let is_final = error.status == StatusCode::UNAUTHORIZED;
                    state.token.refresh_due =
                        Instant::now() + if is_final { MAX_LIFETIME } else { RETRY_BACKOFF };
                    state.failure = Some(error);
                }
            }
        });

        // Ignore a join error of the token refresh task, which occurs only at shutdown.
        if is_valid {
            let _ = tokio::time::timeout(REFRESH_WAIT, task).await;
        } else {
            let _ = task.await;
        }
    }

    async fn refresh(&self, refresh_token: &mut String) -> Result<BrokerToken, HttpError> {
        let mut tokens = self
            .provider
            .tokens(&[("grant_type", "refresh_token"), ("refresh_token", refresh_token)])
            .await?;
        if let Some(rotated) = tokens.refresh_token.take() {
            *refresh_token = rotated;
        }
        let token = BrokerToken::select(&self.provider, &tokens)?;
        self.shared_token.replace(&token.text)?;
        Ok(token)
    }
}
