//! A streaming HTTP response body, which a background task produces while it is being sent.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use serde::Serialize;
use tokio::sync::mpsc;

/// The maximum number of queued chunks of a streamed response. Beyond it, the writer waits for the
/// client to read.
const MAX_QUEUED: usize = 2;

/// Sends chunks of a response body. An error aborts the connection, so that the client cannot
/// mistake a truncated body for a complete one.
pub(crate) type Sender = mpsc::Sender<io::Result<Vec<u8>>>;

struct ChannelBody(mpsc::Receiver<io::Result<Vec<u8>>>);

impl futures_core::Stream for ChannelBody {
    type Item = io::Result<Vec<u8>>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_recv(context)
    }
}

pub(crate) fn response(content_type: &'static str) -> (Sender, Response) {
    let (sender, receiver) = mpsc::channel(MAX_QUEUED);
    // `x-accel-buffering: no` keeps nginx from buffering the streamed response.
    let headers = [(header::CONTENT_TYPE.as_str(), content_type), ("x-accel-buffering", "no")];
    (sender, (headers, Body::from_stream(ChannelBody(receiver))).into_response())
}

pub(crate) const JSON_LINES: &str = "application/x-ndjson";

pub(crate) fn push_line(out: &mut Vec<u8>, event: &impl Serialize) {
    serde_json::to_writer(&mut *out, event).expect("the API's types have only string keys");
    out.push(b'\n');
}
