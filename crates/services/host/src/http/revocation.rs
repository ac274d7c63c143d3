//! Ends a streaming response when its credentials or its session are no longer valid.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use hyper::body::Frame;
use tokio_util::task::AbortOnDropHandle;

use crate::context::Common;

/// Most checks end at the authenticator's cache. A broker gets one for each `authentication.cache.ms`.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How a request was authenticated.
#[derive(Clone)]
pub(super) enum Credentials {
    /// By its `Authorization` header.
    Header(HeaderValue),
    /// By the session cookie among these headers.
    Session(HeaderMap),
}

impl Credentials {
    /// Makes a body of unknown length fail once these credentials are revoked. A clean end would look like a complete result.
    pub(super) fn guard(self, common: &Arc<Common>, body: Body) -> Body {
        if body.size_hint().exact().is_some() {
            return body;
        }
        // A task of its own, because the body is not polled while the client does not read.
        let revoked = AbortOnDropHandle::new(tokio::spawn(self.until_revoked(Arc::clone(common))));
        Body::new(Guarded { body, revoked: Some(revoked) })
    }

    async fn until_revoked(self, common: Arc<Common>) {
        let authenticator = common.authenticator.as_ref().expect("it has accepted these credentials");
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let header = match &self {
                Self::Header(header) => Some(header.clone()),
                Self::Session(headers) => common.sessions.authorization(headers),
            };
            // An outage of the brokers revokes nothing.
            let outcome = authenticator.authenticate(header.as_ref()).await;
            if outcome.is_err_and(|error| error.status == StatusCode::UNAUTHORIZED) {
                return tracing::info!("ending a response, because its credentials are no longer valid");
            }
        }
    }
}

struct Guarded {
    body: Body,
    /// `None` after it has completed.
    revoked: Option<AbortOnDropHandle<()>>,
}

impl HttpBody for Guarded {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if self.revoked.as_mut().is_some_and(|revoked| Pin::new(revoked).poll(context).is_pending()) {
            return Pin::new(&mut self.body).poll_frame(context);
        }
        self.revoked = None;
        Poll::Ready(Some(Err(axum::Error::new("the credentials are no longer valid"))))
    }
}
