//! How failures become an [`ApiError`] and a status.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use headwater_client::ErrorCode;
use headwater_host::HttpError;

use crate::api::{ApiError, ErrorKind};

pub(crate) type Result<T> = std::result::Result<T, ApiError>;

impl ApiError {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), kafka_code: None, missing_acl: None, span: None }
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Invalid, message)
    }

    pub(crate) fn not_found(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::NotFound, message)
    }

    pub(crate) fn internal(cause: impl std::fmt::Display) -> Self {
        Self::new(ErrorKind::Internal, cause.to_string())
    }

    /// Converts a response's error code to a `Result`.
    pub(crate) fn check(code: i16) -> Result<()> {
        match ErrorCode::from_code(code) {
            code if code.is_error() => Err(headwater_client::Error::api(code, None).into()),
            _ => Ok(()),
        }
    }

    pub(crate) fn status(&self) -> StatusCode {
        match self.kind {
            ErrorKind::Invalid => StatusCode::BAD_REQUEST,
            ErrorKind::Unauthenticated => StatusCode::UNAUTHORIZED,
            ErrorKind::Forbidden | ErrorKind::ReadOnly => StatusCode::FORBIDDEN,
            ErrorKind::NotFound => StatusCode::NOT_FOUND,
            ErrorKind::Conflict => StatusCode::CONFLICT,
            ErrorKind::Busy => StatusCode::TOO_MANY_REQUESTS,
            ErrorKind::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
            ErrorKind::Unsupported => StatusCode::NOT_IMPLEMENTED,
            ErrorKind::Internal => StatusCode::INTERNAL_SERVER_ERROR,
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        (self.status(), Json(self)).into_response()
    }
}

/// Renders a service host error as an API error. It keeps its HTTP status, such as 413, although
/// several statuses map to the same error kind.
pub(crate) fn host_error_response(error: &HttpError) -> Response {
    (error.status, Json(ApiError::from(error.clone()))).into_response()
}

impl From<HttpError> for ApiError {
    fn from(error: HttpError) -> Self {
        let kind = match error.status.as_u16() {
            401 => ErrorKind::Unauthenticated,
            403 => ErrorKind::Forbidden,
            404 => ErrorKind::NotFound,
            400..500 => ErrorKind::Invalid,
            502..=504 => ErrorKind::Unavailable,
            _ => ErrorKind::Internal,
        };
        Self::new(kind, error.message)
    }
}

impl From<headwater_client::Error> for ApiError {
    fn from(error: headwater_client::Error) -> Self {
        use headwater_client::ErrorKind as Client;
        let kind = match error.kind() {
            Client::Api(code) => match code {
                _ if code.name().ends_with("AUTHORIZATION_FAILED") => ErrorKind::Forbidden,
                ErrorCode::SaslAuthenticationFailed => ErrorKind::Unauthenticated,
                ErrorCode::UnknownTopicOrPartition
                | ErrorCode::UnknownTopicId
                | ErrorCode::GroupIdNotFound
                | ErrorCode::TransactionalIdNotFound
                | ErrorCode::ResourceNotFound => ErrorKind::NotFound,
                ErrorCode::TopicAlreadyExists
                | ErrorCode::NonEmptyGroup
                | ErrorCode::UnknownMemberId => ErrorKind::Conflict,
                ErrorCode::SecurityDisabled | ErrorCode::UnsupportedVersion => {
                    ErrorKind::Unsupported
                }
                ErrorCode::UnknownServerError => ErrorKind::Internal,
                _ if code.is_retriable() => ErrorKind::Unavailable,
                _ => ErrorKind::Invalid,
            },
            Client::Timeout | Client::Disconnected | Client::Closed => ErrorKind::Unavailable,
            Client::UnsupportedVersion => ErrorKind::Unsupported,
            Client::Config | Client::RecordTooLarge => ErrorKind::Invalid,
            _ => ErrorKind::Internal,
        };

        Self {
            kafka_code: error.code().map(|code| code.name().to_owned()),
            ..Self::new(kind, format!("{error:#}"))
        }
    }
}

impl From<headwater_serdes::Error> for ApiError {
    fn from(error: headwater_serdes::Error) -> Self {
        use headwater_serdes::Error as Serdes;
        let kind = match &error {
            _ if error.is_not_found() => ErrorKind::NotFound,
            Serdes::Refused { status: 401 | 403, .. } => ErrorKind::Forbidden,
            Serdes::Unavailable(_) | Serdes::Refused { .. } => ErrorKind::Unavailable,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<tokio::task::JoinError> for ApiError {
    fn from(error: tokio::task::JoinError) -> Self {
        Self::internal(error)
    }
}
