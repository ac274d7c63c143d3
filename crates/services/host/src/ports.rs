//! Ports on which a service speaks another protocol than HTTP.
//!
//! A service declares one with a setting named `PROTOCOL.listener`. The host binds it with the same
//! rule for public addresses as its own, and provides the same certificate, users and audit events.

use std::net::{IpAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderValue, StatusCode};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_macros::boxed;
use headwater_runtime::sync::lock;
use tokio_rustls::TlsAcceptor;

use crate::audit::{Auditor, Category, Event, Outcome};
use crate::authentication::unauthorized;
use crate::caller::Caller;
use crate::context::Context;
use crate::error::HttpError;

/// How often the credentials of a connection are checked again, mostly in the cache.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The user of a connection.
#[derive(Clone)]
pub struct Login {
    pub caller: Caller,
    /// The header with which a service acts on the caller's behalf; `None` without authentication.
    pub authorization: Option<HeaderValue>,
}

/// The `Authorization` header for a user name and a password, or for a JWT in place of the password.
fn authorization(user: &str, password: &str) -> Option<HeaderValue> {
    let is_token = password.starts_with("eyJ") && password.matches('.').count() == 2;
    let text = match is_token {
        true => format!("Bearer {password}"),
        false if user.contains(':') => return None,
        false => format!("Basic {}", STANDARD.encode(format!("{user}:{password}"))),
    };

    let mut header = HeaderValue::try_from(text).ok()?;
    header.set_sensitive(true);
    Some(header)
}

impl Context {
    /// Takes the socket of this service's setting `name`; `None` if that is not set. Its
    /// connections have TCP keepalive.
    #[must_use]
    pub fn take_listener(&self, name: &str) -> Option<TcpListener> {
        let socket = lock(&self.common.ports).remove(&format!("headwater.{}.{name}", self.name))?;
        if let Err(error) = rustix::net::sockopt::set_socket_keepalive(&socket, true) {
            tracing::warn!(%error, "cannot enable TCP keepalive");
        }
        Some(socket)
    }

    /// The listeners' certificate, for the ALPN protocol `protocol`; `None` without a key store.
    #[must_use]
    pub fn tls_acceptor(&self, protocol: &str) -> Option<TlsAcceptor> {
        let mut config = (**self.common.tls.as_ref()?.acceptor().config()).clone();
        config.alpn_protocols = vec![protocol.into()];
        Some(Arc::new(config).into())
    }

    /// Authenticates and audits the user of a connection from `client`. Where callers need not
    /// authenticate, the credentials are ignored.
    ///
    /// # Errors
    /// 401 for wrong credentials, 503 if no broker responds.
    #[boxed(Send)]
    pub async fn log_in(
        &self,
        client: IpAddr,
        user: &str,
        password: &str,
    ) -> Result<Login, HttpError> {
        let auditor = Auditor::new(self.common.audit.as_ref(), self.name, client);
        let Some(authenticator) = &self.common.authenticator else {
            let caller = Caller::anonymous(self.clients.clone()).with_auditor(auditor);
            return Ok(Login { caller, authorization: None });
        };

        let authorization = authorization(user, password);
        let outcome = match &authorization {
            Some(header) => authenticator.authenticate(Some(header)).await,
            None => Err(unauthorized("Authentication failed: invalid user name or password.")),
        };

        let event = |outcome| Event::new(Category::Authentication, outcome, "Authenticate");
        match &outcome {
            Ok(caller) => auditor.record(Some(caller.name()), event(Outcome::Success)),
            Err(error) if error.status == StatusCode::UNAUTHORIZED => {
                auditor.record(Some(user), event(Outcome::Failure).detail(&error.message));
            }
            Err(_) => {}
        }
        Ok(Login { caller: outcome?.with_auditor(auditor), authorization })
    }

    /// Completes when a broker no longer accepts the credentials. An outage is no revocation.
    #[boxed(Send)]
    pub async fn until_revoked(&self, login: &Login) {
        let Some(authenticator) = &self.common.authenticator else {
            return std::future::pending().await;
        };
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let outcome = authenticator.authenticate(login.authorization.as_ref()).await;
            if outcome.is_err_and(|error| error.status == StatusCode::UNAUTHORIZED) {
                return;
            }
        }
    }
}
