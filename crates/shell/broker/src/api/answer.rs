//! Encodes response messages.

use std::pin::Pin;

use std::task::{Context, Poll, Waker};

use headwater_protocol::api::ApiKey;
use headwater_protocol::header::write_response_header;
use headwater_protocol::{Gap, Message, Writer};
use headwater_runtime::sync::yield_now;

use super::Reply;
use crate::metrics::requests::ErrorTally;
use crate::request::Response;

/// A pending response.
pub type Answer = Pin<Box<dyn Future<Output = Response>>>;

/// An encoded response, including its length prefix and header.
pub struct Encoded {
    pub bytes: Vec<u8>,
    /// The positions in `bytes` where record data is to be inserted.
    pub gaps: Vec<Gap>,
    /// Counts of the error codes in the response.
    pub errors: ErrorTally,
    /// The byte position of the `throttle_time_ms` field in the encoded response, if it has that
    /// field.
    pub throttle_time_at: Option<usize>,
}

/// The request header fields that are needed to encode the response.
#[derive(Clone, Copy, Debug)]
pub struct ResponseEncoder {
    pub key: ApiKey,
    /// The API version of the response.
    pub version: i16,
    pub correlation_id: i32,
}

impl ResponseEncoder {
    /// Encodes the complete response frame.
    ///
    /// # Panics
    /// If a handler set a field that the version does not support, which is a bug in the handler.
    #[must_use]
    pub fn encode(&self, message: &impl Message) -> Encoded {
        let mut writer = Writer::with_capacity(256);
        let frame = writer.begin_frame();
        let written =
            write_response_header(&mut writer, self.key, self.version, self.correlation_id)
                .and_then(|()| message.encode_message(&mut writer, self.version));
        writer.end_frame(frame);
        if let Err(error) = written {
            panic!("{} v{}: {error}", self.key.row().name, self.version);
        }
        let mut errors = ErrorTally::default();
        message.visit_error_codes(&mut |code| errors.count(code));
        let throttle_time_at = writer.throttle_time_at();
        let (bytes, gaps) = writer.into_parts();
        Encoded { bytes, gaps, errors, throttle_time_at }
    }

    /// Encodes a response that contains no file ranges.
    #[must_use]
    pub fn answer(&self, message: &impl Message) -> Response {
        let Encoded { bytes, errors, throttle_time_at, .. } = self.encode(message);
        Response { errors, throttle_time_at, ..Response::bytes(bytes) }
    }

    /// Responds immediately.
    #[must_use]
    pub fn now(&self, message: &impl Message) -> Reply {
        Reply::Now(self.answer(message))
    }

    /// Responds immediately if `message` resolves without waiting, and otherwise when it does.
    #[must_use]
    pub fn when_ready<M: Message>(self, message: impl Future<Output = M> + 'static) -> Reply {
        let mut response = Box::pin(async move { self.answer(&message.await) });
        match response.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(response) => Reply::Now(response),
            Poll::Pending => Reply::Later(response),
        }
    }

    /// Responds when `message` resolves.
    #[must_use]
    pub fn later<M: Message>(self, message: impl Future<Output = M> + 'static) -> Reply {
        Reply::Later(Box::pin(async move { self.answer(&message.await) }))
    }
}

/// Collects the entries of a response, and yields after every `step` of them. A request may name
/// hundreds of thousands of resources, and must not stall the other connections of its core. The
/// executor polls sockets only once in about 60 steps, so a step should take a few milliseconds.
pub(super) async fn collect_in_steps<T>(entries: impl Iterator<Item = T>, step: usize) -> Vec<T> {
    let mut collected = Vec::with_capacity(entries.size_hint().0);
    for entry in entries {
        collected.push(entry);
        if collected.len() % step == 0 {
            yield_now().await;
        }
    }
    collected
}
