//! Browser sessions. A session cookie identifies credentials that the server keeps in memory and
//! verifies like credentials sent with a request.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, StatusCode};
use tokio::time::Instant;

use crate::authentication::{Authenticator, unauthorized};
use crate::caller::Caller;
use crate::cookies::{Cookie, Digest, digest, random_token};
use crate::error::HttpError;
use crate::oidc::Grant;

const LIFETIME: Duration = Duration::from_secs(12 * 3_600);
const MAX_SESSIONS: usize = 1_024;
/// Sessions are limited per user, so that one user's sign-ins cannot evict all other sessions.
const MAX_SESSIONS_PER_USER: usize = 16;

#[derive(Clone)]
pub(crate) enum SessionCredentials {
    /// A password or a token that the user entered, as an `Authorization` header.
    Header(HeaderValue),
    SignOn(Arc<Grant>),
}

struct Session {
    user: String,
    credentials: SessionCredentials,
    expiry: Instant,
}

/// The digest of a session's cookie.
pub(crate) type Key = Digest;

pub(crate) struct Sessions {
    cookie: Cookie,
    open: Mutex<HashMap<Key, Session>>,
}

impl Sessions {
    pub(crate) fn new(port: u16, is_encrypted: bool) -> Self {
        Self {
            cookie: Cookie::new("session", port, "Strict", is_encrypted),
            open: Mutex::default(),
        }
    }

    /// The sessions that have not expired.
    fn current(&self) -> MutexGuard<'_, HashMap<Key, Session>> {
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        open.retain(|_, session| now < session.expiry);
        open
    }

    /// Starts a session and returns the value of its `Set-Cookie` header.
    pub(crate) fn start(&self, user: &str, credentials: SessionCredentials) -> HeaderValue {
        let token = random_token();
        let mut open = self.current();
        let is_at_limit =
            open.values().filter(|it| it.user == user).count() >= MAX_SESSIONS_PER_USER;
        if is_at_limit || open.len() >= MAX_SESSIONS {
            let candidates = open.iter().filter(|(_, it)| !is_at_limit || it.user == user);
            if let Some(oldest) = candidates.min_by_key(|(_, it)| it.expiry).map(|(key, _)| *key) {
                open.remove(&oldest);
            }
        }
        let session =
            Session { user: user.to_owned(), credentials, expiry: Instant::now() + LIFETIME };
        open.insert(digest(&token), session);
        self.cookie.set(&token, LIFETIME)
    }

    /// Ends a request's session, and returns the value of `Set-Cookie` that deletes the cookie.
    pub(crate) fn end(&self, headers: &HeaderMap) -> HeaderValue {
        if let Some(key) = self.find(headers) {
            self.current().remove(&key);
        }
        self.cookie.delete()
    }

    /// The session whose cookie a request has.
    pub(crate) fn find(&self, headers: &HeaderMap) -> Option<Key> {
        self.cookie.get(headers).map(digest).filter(|key| self.current().contains_key(key))
    }

    /// Finds the single sign-on session for a bearer token that the console has forwarded to
    /// another service. The forwarded request can then last as long as the session, beyond the
    /// token's expiry.
    pub(crate) fn find_by_token(&self, authorization: &HeaderValue) -> Option<Key> {
        let wanted =
            authorization.as_bytes().starts_with(b"Bearer ").then(|| digest(authorization))?;
        let has_token = |session: &Session| {
            matches!(
                &session.credentials,
                SessionCredentials::SignOn(grant) if grant.has_valid_token(&wanted)
            )
        };
        self.current().iter().find(|(_, session)| has_token(session)).map(|(key, _)| *key)
    }

    /// A session's caller and current `Authorization` header.
    pub(crate) async fn authenticate(
        &self,
        key: &Key,
        authenticator: &Authenticator,
    ) -> Result<(Caller, HeaderValue), HttpError> {
        let credentials = self.current().get(key).map(|session| session.credentials.clone());
        match credentials.ok_or_else(|| unauthorized("The session has ended."))? {
            SessionCredentials::Header(header) => {
                Ok((authenticator.authenticate(Some(&header)).await?, header))
            }
            SessionCredentials::SignOn(grant) => {
                grant.authenticate(authenticator).await.inspect_err(|error| {
                    if error.status == StatusCode::UNAUTHORIZED {
                        self.current().remove(key);
                    }
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::http::header;

    use super::*;

    #[test]
    fn many_sign_ins_end_only_sessions_of_the_same_user() {
        let sessions = Sessions::new(9021, false);
        let start = |user: &'static str| {
            let cookie =
                sessions.start(user, SessionCredentials::Header(HeaderValue::from_static(user)));
            let pair = cookie.to_str().expect("ASCII").split(';').next().expect("a pair");
            HeaderMap::from_iter([(
                header::COOKIE,
                format!("a=b; {pair}").parse().expect("a header"),
            )])
        };
        let (other, first) = (start("other"), start("eager"));
        let last = (0..2 * MAX_SESSIONS_PER_USER).map(|_| start("eager")).collect::<Vec<_>>().pop();
        let user_of = |headers: &HeaderMap| {
            sessions.find(headers).map(|key| sessions.current()[&key].user.clone())
        };
        assert_eq!(user_of(&other).expect("a session"), "other");
        assert_eq!(user_of(&last.expect("a cookie")).expect("a session"), "eager");
        assert_eq!(user_of(&first), None);
        sessions.end(&other);
        assert_eq!(user_of(&other), None);
    }
}
