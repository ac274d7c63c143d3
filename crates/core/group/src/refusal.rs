//! The error code and message with which the coordinator rejects a request for a consumer group or
//! streams group.

use headwater_base::ErrorCode;

/// The error code and message of a rejected request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    pub(crate) error: ErrorCode,
    pub(crate) message: String,
}

pub(crate) fn refuse<T>(error: ErrorCode, message: impl Into<String>) -> Result<T, Refusal> {
    Err(Refusal { error, message: message.into() })
}
