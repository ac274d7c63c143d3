//! Errors of requests, and of the host's start.

use std::{fmt, io};

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use headwater_base::config::ConfigError;
use headwater_client::{ErrorCode, ErrorKind};
use headwater_tls::Unusable;

/// A failed request. A handler can return it; the host renders it in the format of the handler's
/// service.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct HttpError {
    /// The HTTP status of the error response.
    pub status: StatusCode,
    /// The error message for the HTTP client.
    pub message: String,
}

impl HttpError {
    /// An error with this status.
    pub fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self { status, message: message.into() }
    }

    /// Converts the error to an HTTP response with the default JSON body, as in Kafka Connect:
    /// `{"error_code": 404, "message": "…"}`.
    #[must_use]
    pub fn to_json(&self) -> Response {
        let body = serde_json::json!({"error_code": self.status.as_u16(), "message": self.message});
        (self.status, Json(body)).into_response()
    }
}

/// Renders the error as plain text, like axum's rejections. The host rewrites both with
/// `Service::error_response`.
impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        (self.status, self.message).into_response()
    }
}

impl From<headwater_client::Error> for HttpError {
    fn from(error: headwater_client::Error) -> Self {
        let status = match error.kind() {
            ErrorKind::Api(
                ErrorCode::TopicAuthorizationFailed
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::ClusterAuthorizationFailed
                | ErrorCode::TransactionalIdAuthorizationFailed
                | ErrorCode::DelegationTokenAuthorizationFailed,
            ) => StatusCode::FORBIDDEN,
            ErrorKind::Timeout | ErrorKind::Disconnected => StatusCode::SERVICE_UNAVAILABLE,
            _ => StatusCode::INTERNAL_SERVER_ERROR,
        };
        Self::new(status, format!("{error:#}"))
    }
}

/// Why the services cannot start. The message is for the operator, and includes the cause.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A setting is missing or invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The properties of the services' Kafka clients are invalid.
    #[error("the services' client properties: {0}")]
    Client(headwater_client::Error),
    /// The listeners' key store cannot be loaded.
    #[error("headwater.services.ssl.keystore: {0}")]
    KeyStore(Unusable),
    /// A call to the operating system failed.
    #[error("{context}: {cause}")]
    Io {
        /// The file, address or operation.
        context: String,
        /// The operating system's error.
        cause: io::Error,
    },
}

impl StartError {
    pub(crate) fn config(message: String) -> Self {
        Self::Config(ConfigError(message))
    }

    pub(crate) fn io(context: impl fmt::Display, cause: io::Error) -> Self {
        Self::Io { context: context.to_string(), cause }
    }
}
