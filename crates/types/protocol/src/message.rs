//! The traits of messages and requests.

use crate::{ApiKey, DecodeError, EncodeError, Reader, Writer};

/// A message of the protocol. Every message also has `decode` and `encode` of its own, so that only
/// generic code needs this trait.
pub trait Message: Sized + Default + Clone + std::fmt::Debug + PartialEq {
    /// Kafka's name for the message.
    const NAME: &'static str;
    /// The message's API key or record type id; -1 if it has neither.
    const KEY: i16;
    /// The message's lowest version.
    const MIN_VERSION: i16;
    /// The message's highest version.
    const MAX_VERSION: i16;
    /// The first version with compact lengths and tagged fields; `i16::MAX` when there is none.
    const FLEXIBLE_FROM: i16;

    /// Decodes the message's fields. Errors are recorded in the reader instead of being returned.
    #[doc(hidden)]
    fn get_fields(r: &mut Reader<'_>, version: i16) -> Self;

    /// Encodes the message's fields. Errors are recorded in the writer instead of being returned.
    #[doc(hidden)]
    fn put_fields(&self, w: &mut Writer, version: i16);

    /// Calls `visit` with every error code in a response, including `NONE`
    /// (`AbstractResponse.errorCounts`). Does nothing for other messages.
    fn visit_error_codes(&self, visit: &mut dyn FnMut(i16)) {
        let _ = visit;
    }

    /// Decodes the message. Trailing bytes remain in the reader.
    fn decode_message(r: &mut Reader<'_>, version: i16) -> Result<Self, DecodeError> {
        if version < Self::MIN_VERSION || version > Self::MAX_VERSION {
            return Err(DecodeError::Version(version));
        }
        let message = Self::get_fields(r, version);
        r.error().map_or(Ok(message), Err)
    }

    /// Appends the encoded message to the writer.
    fn encode_message(&self, w: &mut Writer, version: i16) -> Result<(), EncodeError> {
        if version < Self::MIN_VERSION || version > Self::MAX_VERSION {
            return Err(EncodeError::Version(version));
        }
        self.put_fields(w, version);
        w.error().map_or(Ok(()), Err)
    }
}

/// A request, with its API key and response type.
pub trait Request: Message {
    /// The request's API key.
    const API: ApiKey;
    /// The response type.
    type Response: Message;
}

/// Implements the `Request` trait for a generated message.
macro_rules! request {
    ($name:ident, $api:ident, $response:ident) => {
        impl $crate::Request for $name {
            const API: $crate::ApiKey = $crate::ApiKey::$api;
            type Response = $response;
        }
    };
}
pub(crate) use request;

/// Implements the `Message` trait for a generated struct.
macro_rules! message {
    ($name:ident, $text:literal, $key:literal, $first:literal..=$last:literal, $flexible:expr $(, $errors:ident)?) => {
        impl $crate::Message for $name {
            const NAME: &'static str = $text;
            const KEY: i16 = $key;
            const MIN_VERSION: i16 = $first;
            const MAX_VERSION: i16 = $last;
            const FLEXIBLE_FROM: i16 = $flexible;

            fn get_fields(r: &mut $crate::Reader<'_>, version: i16) -> Self {
                Self::get(r, version)
            }

            fn put_fields(&self, w: &mut $crate::Writer, version: i16) {
                self.put(w, version);
            }

            $(fn visit_error_codes(&self, visit: &mut dyn FnMut(i16)) {
                self.$errors(visit);
            })?
        }

        impl $name {
            /// Decodes the message. Trailing bytes remain in the reader.
            pub fn decode(r: &mut $crate::Reader<'_>, version: i16) -> Result<Self, $crate::DecodeError> {
                $crate::Message::decode_message(r, version)
            }

            /// Appends the encoded message to the writer.
            pub fn encode(&self, w: &mut $crate::Writer, version: i16) -> Result<(), $crate::EncodeError> {
                $crate::Message::encode_message(self, w, version)
            }
        }
    };
}
pub(crate) use message;

#[cfg(test)]
mod tests {
    use super::Message;
    use crate::messages::metadata_request::MetadataRequest;
    use crate::messages::metadata_response::{
        MetadataResponse, MetadataResponsePartition, MetadataResponseTopic,
    };

    #[test]
    fn every_error_code_of_a_response_is_visited() {
        let partition =
            MetadataResponsePartition { error_code: 5, ..MetadataResponsePartition::default() };
        let topic = |error_code, partitions| MetadataResponseTopic {
            error_code,
            partitions,
            ..MetadataResponseTopic::default()
        };
        let message = MetadataResponse {
            topics: vec![topic(0, vec![partition.clone(), partition]), topic(3, Vec::new())],
            error_code: 35,
            ..MetadataResponse::default()
        };
        let mut seen = Vec::new();
        message.visit_error_codes(&mut |code| seen.push(code));
        seen.sort_unstable();
        assert_eq!(seen, [0, 3, 5, 5, 35]);
        MetadataRequest::default().visit_error_codes(&mut |_| panic!("a request has none"));
    }
}
