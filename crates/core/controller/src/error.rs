//! An error that is returned to a client.

use headwater_base::ErrorCode;
use headwater_base::config::group::GroupConfigError;
use headwater_base::config::remote::TieredConfigError;
use headwater_base::config::topic::TopicConfigError;

use crate::topic_name::InvalidTopicName;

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

impl From<InvalidTopicName> for ApiError {
    fn from(error: InvalidTopicName) -> Self {
        Self::new(ErrorCode::InvalidTopicException, error.to_string())
    }
}

impl From<TopicConfigError> for ApiError {
    fn from(error: TopicConfigError) -> Self {
        Self::new(ErrorCode::InvalidConfig, error.to_string())
    }
}

impl From<TieredConfigError> for ApiError {
    fn from(error: TieredConfigError) -> Self {
        Self::new(ErrorCode::InvalidConfig, error.to_string())
    }
}

impl From<GroupConfigError> for ApiError {
    fn from(error: GroupConfigError) -> Self {
        Self::new(ErrorCode::InvalidConfig, error.to_string())
    }
}

pub(crate) fn invalid_config(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidConfig, message)
}
