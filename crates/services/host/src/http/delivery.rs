//! Tells a handler what became of its client. A handler outlives a closed connection, so it cannot
//! assume that its response is sent.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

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

/// Returns `response` with a receipt, which completes when a connection has written the whole body.
/// The receipt fails if the response is discarded, or if the connection ends before that. The body
/// must have a known size.
pub fn with_receipt(response: Response) -> (Response, oneshot::Receiver<()>) {
    let (sender, receipt) = oneshot::channel();
    (response.map(|body| Body::new(Tracked { body, held: None, sender: Some(sender) })), receipt)
}

/// A body that holds its last byte back until the connection has released the bytes before it. A
/// connection takes a frame of any size at once, and reports neither its write nor a failure. But
/// it asks for the next frame only while it is open.
struct Tracked {
    body: Body,
    /// The last byte, and a channel that closes when the bytes before it are released.
    held: Option<(Bytes, oneshot::Receiver<()>)>,
    sender: Option<oneshot::Sender<()>>,
}

struct Lent {
    bytes: Bytes,
    _in_use: oneshot::Sender<()>,
}

impl AsRef<[u8]> for Lent {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl HttpBody for Tracked {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if let Some((last, released)) = &mut self.held {
            let _ = ready!(Pin::new(released).poll(context));
            let frame = Frame::data(std::mem::take(last));
            self.held = None;
            if let Some(sender) = self.sender.take() {
                let _ = sender.send(());
            }
            return Poll::Ready(Some(Ok(frame)));
        }

        let mut next = ready!(Pin::new(&mut self.body).poll_frame(context));
        if self.body.is_end_stream()
            && let Some(Ok(frame)) = &mut next
            && let Some(data) = frame.data_mut()
        {
            let (in_use, released) = oneshot::channel();
            self.held = Some((data.split_off(data.len().saturating_sub(1)), released));
            *data = Bytes::from_owner(Lent { bytes: std::mem::take(data), _in_use: in_use });
        }
        Poll::Ready(next)
    }

    fn is_end_stream(&self) -> bool {
        self.held.is_none() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        match &self.held {
            Some((last, _)) => SizeHint::with_exact(last.len() as u64),
            None => self.body.size_hint(),
        }
    }
}
