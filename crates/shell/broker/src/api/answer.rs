//! Encodes response messages.

use std::pin::Pin;

use headwater_protocol::api::ApiKey;
use headwater_protocol::header::write_response_header;
use headwater_protocol::{Gap, Message, Writer};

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

    /// Responds when `message` resolves.
    #[must_use]
    pub fn later<M: Message>(self, message: impl Future<Output = M> + 'static) -> Reply {
        Reply::Later(Box::pin(async move { self.answer(&message.await) }))
    }
}
