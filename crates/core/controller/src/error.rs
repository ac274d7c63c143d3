//! An error that is returned to a client.

use headwater_base::ErrorCode;

/// Error code and message of a response (`org.apache.kafka.common.requests.ApiError`).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {}", .code.name(), .message.as_deref().unwrap_or(.code.message()))]
pub struct ApiError {
    pub code: ErrorCode,
    /// `None` is encoded as null, and clients then show the error code's default message.
    pub message: Option<String>,
}

impl ApiError {
    /// An error with a custom message.
    #[must_use]
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: Some(message.into()) }
    }

    /// An error with its default message, for responses in which Kafka includes it.
    #[must_use]
    pub fn with_default_message(code: ErrorCode) -> Self {
        Self::new(code, code.message())
    }

    /// An error without a message.
    #[must_use]
    pub const fn of(code: ErrorCode) -> Self {
        Self { code, message: None }
    }
}

pub(crate) fn invalid_config(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidConfig, message)
}
