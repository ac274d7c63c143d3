//! Ends a streaming response when its credentials or its session are no longer valid.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::{HeaderValue, StatusCode};
use hyper::body::Frame;
use tokio_util::task::AbortOnDropHandle;

use crate::caller::Caller;
use crate::context::Common;
use crate::error::HttpError;
use crate::sessions;

/// How often a streaming response's credentials are rechecked. Most checks hit the authentication
/// cache; a broker is contacted once per `authentication.cache.ms`.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How a request was authenticated.
#[derive(Clone)]
pub(super) enum Credentials {
    /// The request was authenticated by its `Authorization` header.
    Header(HeaderValue),
    Session(sessions::Key),
}

impl Credentials {
    /// Wraps a streaming response body so that it fails when these credentials are revoked. If it
    /// ended normally instead, the client would mistake it for a complete result.
    pub(super) fn guard(self, common: &Arc<Common>, body: Body) -> Body {
        if body.size_hint().exact().is_some() {
            return body;
        }
        // Recheck the credentials in a separate task, because the response body is not polled while
        // the client does not read.
        let revoked = AbortOnDropHandle::new(tokio::spawn(self.until_revoked(Arc::clone(common))));
        Body::new(Guarded { body, revoked: Some(revoked) })
    }

    /// Authenticates the request's credentials. Returns the caller, and the `Authorization` header
    /// with which a service can act on the caller's behalf.
    pub(super) async fn authenticate(
        &self,
        common: &Common,
    ) -> Result<(Caller, HeaderValue), HttpError> {
        let authenticator =
            common.authenticator.as_ref().expect("without one, no credentials are read");
        match self {
            Self::Header(header) => {
                Ok((authenticator.authenticate(Some(header)).await?, header.clone()))
            }
            Self::Session(key) => common.sessions.authenticate(key, authenticator).await,
        }
    }

    /// Periodically re-authenticates the credentials, and returns when they are rejected. This also
    /// refreshes the token of a single sign-on session.
    async fn until_revoked(self, common: Arc<Common>) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            // Treat only HTTP 401 as revoked credentials. Other errors, such as a broker outage,
            // must not end the streaming response.
            let outcome = self.authenticate(&common).await;
            if outcome.is_err_and(|error| error.status == StatusCode::UNAUTHORIZED) {
                return tracing::info!(
                    "ending a response, because its credentials are no longer valid"
                );
            }
        }
    }
}

struct Guarded {
    body: Body,
    /// A task that completes when the caller's credentials are revoked; `None` once it has
    /// completed.
    revoked: Option<AbortOnDropHandle<()>>,
}

impl HttpBody for Guarded {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if self.revoked.as_mut().is_some_and(|revoked| Pin::new(revoked).poll(context).is_pending())
        {
            return Pin::new(&mut self.body).poll_frame(context);
        }
        self.revoked = None;
        Poll::Ready(Some(Err(axum::Error::new("the credentials are no longer valid"))))
    }
}
