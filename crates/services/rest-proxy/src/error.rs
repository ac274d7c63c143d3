//! Errors with the codes of Confluent's REST Proxy.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use headwater_client::{ErrorCode, ErrorKind as ClientError};
use serde::Serialize;

pub(crate) type Result<T> = std::result::Result<T, Error>;

/// The kinds of REST Proxy error. Each variant's value is the response's `error_code`, whose first
/// three digits are the HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(into = "u16")]
pub(crate) enum ErrorKind {
    BadRequest = 400,
    RefusedByBroker = 40002,
    Authentication = 40101,
    Authorization = 40301,
    NotFound = 404,
    TopicNotFound = 40401,
    PartitionNotFound = 40402,
    InstanceNotFound = 40403,
    FormatMismatch = 40601,
    InstanceExists = 40902,
    IllegalState = 40903,
    /// The consumer's position is no longer valid in the log. Confluent's API has no such error and
    /// silently applies `auto.offset.reset`.
    Discontinuity = 40950,
    /// The key does not have the version in `If-Match`.
    VersionConflict = 412,
    TooLarge = 413,
    UnsupportedMediaType = 415,
    InvalidBody = 422,
    KeySchemaMissing = 42201,
    ValueSchemaMissing = 42202,
    Conversion = 42203,
    InvalidConsumerConfig = 42204,
    InvalidSchema = 42205,
    TooManyRequests = 429,
    Kafka = 50002,
    Retriable = 50003,
    NotImplemented = 501,
}

impl ErrorKind {
    pub(crate) fn with(self, message: impl ToString) -> Error {
        Error { kind: self, message: message.to_string(), current_version: None }
    }

    pub(crate) fn status(self) -> StatusCode {
        let code = u16::from(self);
        StatusCode::from_u16(if code < 1000 { code } else { code / 100 })
            .expect("every code begins with a status")
    }
}

impl From<ErrorKind> for u16 {
    fn from(kind: ErrorKind) -> u16 {
        kind as u16
    }
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Error {
    #[serde(rename = "error_code")]
    pub kind: ErrorKind,
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    current_version: Option<u64>,
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        (self.kind.status(), Json(self)).into_response()
    }
}

impl From<headwater_client::Error> for Error {
    fn from(error: headwater_client::Error) -> Error {
        if let current_version @ Some(_) = error.current_version() {
            return Error { current_version, ..ErrorKind::VersionConflict.with(error) };
        }

        let kind = match error.kind() {
            ClientError::Api(
                ErrorCode::TopicAuthorizationFailed
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::ClusterAuthorizationFailed,
            ) => ErrorKind::Authorization,
            ClientError::Api(ErrorCode::SaslAuthenticationFailed) => ErrorKind::Authentication,
            ClientError::Api(ErrorCode::UnknownTopicOrPartition) => ErrorKind::TopicNotFound,
            ClientError::Api(ErrorCode::MessageTooLarge) | ClientError::RecordTooLarge => {
                ErrorKind::TooLarge
            }
            ClientError::Api(ErrorCode::UnknownServerError) => ErrorKind::Kafka,
            _ if error.retriable() => ErrorKind::Retriable,
            ClientError::Api(_) => ErrorKind::RefusedByBroker,
            ClientError::IllegalState => ErrorKind::IllegalState,
            ClientError::Config => ErrorKind::BadRequest,
            _ => ErrorKind::Kafka,
        };

        // A broker can send an empty message, as in a response to FindCoordinator.
        match (format!("{error:#}"), error.kind()) {
            (message, ClientError::Api(code)) if message.is_empty() => kind.with(code.message()),
            (message, _) => kind.with(message),
        }
    }
}

impl From<headwater_serdes::Error> for Error {
    fn from(error: headwater_serdes::Error) -> Error {
        use headwater_serdes::Error::{Record, Refused, Unavailable};
        let kind = match error {
            Record(_) => ErrorKind::Conversion,
            Refused { status: 401, .. } => ErrorKind::Authentication,
            Refused { status: 403, .. } => ErrorKind::Authorization,
            Unavailable(_) => ErrorKind::Retriable,
            _ if error.is_bad_data() => ErrorKind::InvalidSchema,
            _ => ErrorKind::Kafka,
        };
        kind.with(error)
    }
}

impl From<serde_json::Error> for Error {
    fn from(error: serde_json::Error) -> Error {
        let kind = if error.is_data() { ErrorKind::InvalidBody } else { ErrorKind::BadRequest };
        kind.with(format!("Invalid request body: {error}"))
    }
}
