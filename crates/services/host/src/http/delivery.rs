//! Tells a handler what became of its client. A handler outlives a closed connection, so it cannot
//! assume that its response is sent.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::Response;
use hyper::body::{Frame, SizeHint};
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

/// An axum extractor whose token is cancelled when the handler's response can no longer be sent,
/// because the client has disconnected or the request has timed out.
#[derive(Clone, Default)]
pub struct Abandoned(pub CancellationToken);

impl<S: Sync> FromRequestParts<S> for Abandoned {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(parts.extensions.get::<Self>().cloned().unwrap_or_default())
    }
}

/// Returns `response` with a receipt, which completes when an open connection takes the body. The
/// receipt fails if the response is discarded instead.
pub fn with_receipt(response: Response) -> (Response, oneshot::Receiver<()>) {
    let (sender, receipt) = oneshot::channel();
    (response.map(|body| Body::new(Tracked { body, sender: Some(sender) })), receipt)
}

struct Tracked {
    body: Body,
    sender: Option<oneshot::Sender<()>>,
}

impl HttpBody for Tracked {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if let Some(sender) = self.sender.take() {
            let _ = sender.send(());
        }
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
