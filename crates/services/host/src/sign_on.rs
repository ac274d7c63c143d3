//! Single sign-on with OpenID Connect: the authorization code flow with PKCE.
//!
//! Single sign-on only obtains an OAuth token. The brokers verify it like any client's token, so
//! ACLs remain the only authorization. Tokens never reach the browser.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use headwater_login::base64;
use headwater_macros::boxed;
use headwater_runtime::sync::lock;
use serde::Deserialize;
use tokio::time::Instant;

use crate::audit::{Auditor, Category, Event, Outcome};
use crate::authentication::{Authenticator, unauthorized};
use crate::caller::Caller;
use crate::cookies::{Cookie, Digest, digest, random_token};
use crate::error::{HttpError, StartError};
use crate::oidc::{Grant, Provider, Registration, check_id_token, error_code, form};
use crate::sessions::{SessionCredentials, Sessions};

/// How long a user may take to sign in at the identity provider.
const ATTEMPT_LIFETIME: Duration = Duration::from_secs(600);
/// The maximum number of pending sign-ins. Beyond it, the oldest is dropped.
const MAX_ATTEMPTS: usize = 4_096;
const MAX_PAGE_BYTES: usize = 2_048;
/// How long the reason for a failed sign-in is kept for the sign-in page to show.
const FAILURE_LIFETIME: Duration = Duration::from_secs(60);

/// A pending sign-in: the browser was redirected to the identity provider and has not returned yet.
struct Attempt {
    state: Digest,
    /// The digest of the cookie of the browser that began the sign-in.
    browser: Digest,
    nonce: String,
    verifier: String,
    page: String,
    expiry: Instant,
}

/// The query parameters of the OIDC provider's redirect back to the console.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct SignOnResponse {
    state: String,
    code: String,
    error: Option<String>,
    /// The issuer of the authorization response (RFC 9207).
    iss: Option<String>,
}

/// The single sign-on state of one service host: the identity provider and the pending sign-in
/// attempts.
pub(crate) struct RelyingParty {
    provider: Arc<Provider>,
    /// The pending sign-in attempts, oldest first.
    attempts: Mutex<VecDeque<Attempt>>,
    browser_cookie: Cookie,
    /// The cookie that passes an error message to the sign-in page. A query parameter would let any
    /// link inject text into that page.
    failure_cookie: Cookie,
}

impl RelyingParty {
    pub(crate) fn new(registration: Registration, port: u16) -> Result<Self, StartError> {
        // Use `SameSite=Lax`, because with `Strict` a browser would not send the cookie when it
        // returns from the identity provider.
        let cookie = |purpose| {
            Cookie::new(purpose, port, "Lax", registration.console_url.starts_with("https:"))
        };
        Ok(Self {
            browser_cookie: cookie("sign-on"),
            failure_cookie: cookie("sign-on-failure"),
            provider: Arc::new(Provider::new(registration)?),
            attempts: Mutex::default(),
        })
    }

    /// Whether browsers use HTTPS, which a proxy may terminate.
    pub(crate) fn is_encrypted(&self) -> bool {
        self.provider.registration.console_url.starts_with("https:")
    }

    pub(crate) fn console_host(&self) -> String {
        self.provider.registration.console_host.clone()
    }

    fn take_attempt(&self, headers: &HeaderMap, state: &str) -> Option<Attempt> {
        let wanted = (digest(state), digest(self.browser_cookie.get(headers)?));
        let mut attempts = lock(&self.attempts);
        let index = attempts.iter().position(|it| (it.state, it.browser) == wanted)?;
        attempts.remove(index).filter(|attempt| Instant::now() < attempt.expiry)
    }
}

/// The steps of single sign-on, for the console's routes `/api/session/oidc` and
/// `/api/session/oidc/callback`.
#[derive(Clone, Copy)]
pub struct SignOn<'a> {
    party: &'a RelyingParty,
    authenticator: &'a Authenticator,
    sessions: &'a Sessions,
}

impl<'a> SignOn<'a> {
    pub(crate) fn new(
        party: &'a RelyingParty,
        authenticator: &'a Authenticator,
        sessions: &'a Sessions,
    ) -> Self {
        Self { party, authenticator, sessions }
    }

    fn registration(&self) -> &Registration {
        &self.party.provider.registration
    }

    /// The URL at which a browser starts single sign-on. It is absolute, so that the cookie is set
    /// for the host to which the identity provider redirects.
    #[must_use]
    pub fn url(&self) -> String {
        format!("{}/api/session/oidc", self.registration().console_url)
    }

    /// Redirects to the provider. `page` is where the browser returns to, as a path and query below
    /// the console's URL.
    #[boxed(Send)]
    pub async fn begin(&self, headers: &HeaderMap, page: &str) -> Response {
        let page = if is_page(page) { page } else { "/" };
        let endpoint = match self.party.provider.metadata().await {
            Ok(metadata) => metadata.authorization_endpoint.clone(),
            Err(error) => return self.show_failure(page, &error),
        };

        // Reuse the browser's cookie, so that several tabs can sign in at the same time.
        let browser =
            self.party.browser_cookie.get(headers).map_or_else(random_token, str::to_owned);
        let [state, nonce, verifier] = std::array::from_fn(|_| random_token());
        let registration = self.registration();
        let redirect_uri = registration.redirect_uri();
        let challenge = base64::encode_url(&digest(&verifier));
        let mut fields = vec![
            ("response_type", "code"),
            ("client_id", &registration.client_id),
            ("redirect_uri", &redirect_uri),
            ("scope", &registration.scope),
            ("state", &state),
            ("nonce", &nonce),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ];
        fields.extend(registration.parameters.iter().map(|(name, value)| (&**name, &**value)));
        let query = form(&fields);

        let mut attempts = lock(&self.party.attempts);
        if attempts.len() >= MAX_ATTEMPTS {
            attempts.pop_front();
        }
        let expiry = Instant::now() + ATTEMPT_LIFETIME;
        attempts.push_back(Attempt {
            state: digest(state),
            browser: digest(&browser),
            nonce,
            verifier,
            page: page.to_owned(),
            expiry,
        });

        let separator = if endpoint.contains('?') { '&' } else { '?' };
        redirect(
            format!("{endpoint}{separator}{query}"),
            self.party.browser_cookie.set(&browser, ATTEMPT_LIFETIME),
        )
    }

    /// Completes single sign-on from the identity provider's response. Redirects the browser to the
    /// console, with a session cookie or with the reason for a [failure](Self::take_failure).
    #[boxed(Send)]
    pub async fn complete(
        &self,
        headers: &HeaderMap,
        response: &SignOnResponse,
        auditor: &Auditor,
    ) -> Response {
        let attempt = self.party.take_attempt(headers, &response.state);
        let page = attempt.as_ref().map_or("/", |attempt| &attempt.page);
        let event = |outcome| Event::new(Category::Authentication, outcome, "SignIn");
        match self.redeem(attempt.as_ref(), response).await {
            Ok((grant, caller)) => {
                let groups: String =
                    caller.groups().iter().flat_map(|name| [", Group:", name]).collect();
                auditor.record(
                    Some(caller.name()),
                    event(Outcome::Success).detail(format!("single sign-on{groups}")),
                );
                let cookie = self.sessions.start(caller.name(), SessionCredentials::SignOn(grant));
                redirect(format!("{}{page}", self.registration().console_url), cookie)
            }
            Err(error) => {
                auditor.record(None, event(Outcome::Failure).detail(&error.message));
                self.show_failure(page, &error)
            }
        }
    }

    async fn redeem(
        &self,
        attempt: Option<&Attempt>,
        response: &SignOnResponse,
    ) -> Result<(Arc<Grant>, Caller), HttpError> {
        let attempt = attempt.ok_or_else(|| {
            unauthorized("This sign-in has expired, or began in another browser. Try again.")
        })?;

        let registration = self.registration();
        if response.iss.as_ref().is_some_and(|issuer| *issuer != registration.issuer) {
            return Err(unauthorized("The response is from another identity provider."));
        }
        if let Some(error) = &response.error {
            return Err(unauthorized(format!(
                "The identity provider refused the sign-in: {}.",
                error_code(error)
            )));
        }

        let provider = &self.party.provider;
        let redirect_uri = registration.redirect_uri();
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", &response.code),
            ("redirect_uri", &redirect_uri),
            ("code_verifier", &attempt.verifier),
        ];
        let tokens = provider.tokens(&fields).await?;

        let keys = provider.keys().await?;
        check_id_token(
            tokens.id_token.as_deref().unwrap_or_default(),
            &keys,
            registration,
            &attempt.nonce,
        )?;
        Grant::new(Arc::clone(provider), tokens, self.authenticator).await
    }

    fn show_failure(&self, page: &str, error: &HttpError) -> Response {
        let reason = base64::encode_url(format!("{:.700}", error.message).as_bytes());
        redirect(
            format!("{}{page}", self.registration().console_url),
            self.party.failure_cookie.set(&reason, FAILURE_LIFETIME),
        )
    }

    /// Reads from a cookie why this browser's last single sign-on attempt failed. Returns the
    /// reason and a `Set-Cookie` value that deletes the cookie.
    #[must_use]
    pub fn take_failure(&self, headers: &HeaderMap) -> Option<(String, HeaderValue)> {
        let cookie = &self.party.failure_cookie;
        Some((String::from_utf8(base64::decode_url(cookie.get(headers)?)?).ok()?, cookie.delete()))
    }
}

fn redirect(url: String, cookie: HeaderValue) -> Response {
    (StatusCode::SEE_OTHER, [(header::LOCATION, url)], [(header::SET_COOKIE, cookie)])
        .into_response()
}

/// Whether this path and query are a safe redirect target after sign-in: a page below the console's
/// URL.
fn is_page(text: &str) -> bool {
    let path =
        text.split(['?', '#']).next().unwrap_or_default().to_ascii_lowercase().replace("%2e", ".");
    text.len() <= MAX_PAGE_BYTES
        && text.bytes().all(|byte| byte.is_ascii_graphic())
        && path.starts_with('/')
        && !path.starts_with("//")
        && !path.starts_with("/api/")
        && !path.contains('\\')
        && path.split('/').all(|segment| !matches!(segment, "." | ".."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sign_in_returns_only_to_a_page_of_the_console() {
        for page in ["/", "/topics/a.b?filter=../x#y"] {
            assert!(is_page(page), "{page}");
        }
        for page in [
            "",
            ".a.test",
            "@a.test",
            "//a.test",
            "/\\a.test",
            "/%2E./x",
            "/a\r\nb",
            "/api/session/oidc",
        ] {
            assert!(!is_page(page), "{page}");
        }
    }
}
