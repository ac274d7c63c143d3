//! Error responses: `{"error_code": 40401, "message": "…"}` and no other member, because old Java
//! clients refuse unknown ones.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use headwater_client::{ErrorCode, ErrorKind};
use headwater_host::HttpError;
use headwater_host::platform::json::{ErrorBody, to_sorted};

use crate::rest::V1_JSON;

const STORE_ERROR: u32 = 50001;
const STORE_TIMEOUT: u32 = 50002;
const FORWARDING_FAILED: u32 = 50003;
const UNKNOWN_LEADER: u32 = 50004;

/// A request that failed. The first three digits of the code are the HTTP status.
#[derive(Debug)]
pub(crate) struct Failure {
    pub code: u32,
    pub message: String,
}

impl Failure {
    pub(crate) fn http(status: StatusCode, message: impl Into<String>) -> Self {
        Self { code: status.as_u16().into(), message: message.into() }
    }

    pub(crate) fn timeout(message: impl Into<String>) -> Self {
        Self { code: STORE_TIMEOUT, message: message.into() }
    }

    pub(crate) fn forwarding(error: &HttpError) -> Self {
        Self {
            code: FORWARDING_FAILED,
            message: format!("The write could not be forwarded to the leader. {error}"),
        }
    }

    pub(crate) fn unknown_leader(reason: &str) -> Self {
        Self { code: UNKNOWN_LEADER, message: format!("The registry has no leader: {reason}.") }
    }

    /// Whether the request failed with 404, in which case it may succeed after the registry has
    /// read the latest records of the schemas topic.
    pub(crate) fn is_not_found(&self) -> bool {
        self.status() == StatusCode::NOT_FOUND
    }

    fn status(&self) -> StatusCode {
        let status = if self.code < 1000 { self.code } else { self.code / 100 };
        u16::try_from(status)
            .ok()
            .and_then(|it| StatusCode::from_u16(it).ok())
            .unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let status = self.status();
        let body = to_sorted(&ErrorBody { error_code: self.code, message: self.message });
        (status, [(header::CONTENT_TYPE, V1_JSON)], body.to_string()).into_response()
    }
}

impl From<headwater_subjects::Error> for Failure {
    fn from(error: headwater_subjects::Error) -> Self {
        Self { code: error.code as u32, message: error.message }
    }
}

impl From<HttpError> for Failure {
    fn from(error: HttpError) -> Self {
        Self::http(error.status, error.message)
    }
}

impl From<headwater_client::Error> for Failure {
    fn from(error: headwater_client::Error) -> Self {
        let code = match error.kind() {
            ErrorKind::Api(ErrorCode::MessageTooLarge) => {
                headwater_subjects::ErrorCode::SchemaTooLarge as u32
            }
            ErrorKind::Timeout => STORE_TIMEOUT,
            _ => STORE_ERROR,
        };
        Self { code, message: format!("The schemas topic cannot be used: {error:#}") }
    }
}

pub(crate) fn host_error_response(error: &HttpError) -> Response {
    Failure::from(error.clone()).into_response()
}
