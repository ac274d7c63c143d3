//! Failed requests, with ksqlDB's error codes.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use headwater_host::HttpError;
use headwater_sql::{may_have_password, without_password};
use serde_json::Value;

use crate::ksql::ErrorBody;

pub(crate) type Result<T> = std::result::Result<T, Failure>;

pub(crate) const BAD_STATEMENT: u32 = 40_001;
/// The ksqlDB error code for a query that was sent to the statement endpoint `/ksql` instead of a
/// query endpoint.
pub(crate) const QUERY_ENDPOINT: u32 = 40_002;
pub(crate) const TOO_MANY_PUSH_QUERIES: u32 = 40_003;
/// A transaction can no longer read what it has read before.
pub(crate) const SNAPSHOT_LOST: u32 = 40_901;
/// A subscription cannot continue at its position.
pub(crate) const POSITION_LOST: u32 = 41_000;
pub(crate) const ASSERTION_FAILED: u32 = 41_700;
pub(crate) const TOO_MANY_REQUESTS: u32 = 42_900;

#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Failure {
    /// The ksqlDB error code: the HTTP status times 100, plus a subcode.
    pub code: u32,
    pub message: String,
    /// The underlying SQL error, if any, which has the position in the statement.
    pub cause: Option<Box<headwater_sql::Error>>,
}

impl Failure {
    pub(crate) fn new(code: u32, message: impl Into<String>) -> Failure {
        Failure { code, message: message.into(), cause: None }
    }

    pub(crate) fn http(status: StatusCode, message: impl Into<String>) -> Failure {
        Failure::new(u32::from(status.as_u16()) * 100, message)
    }

    pub(crate) fn statement(message: impl Into<String>) -> Failure {
        Failure::new(BAD_STATEMENT, message)
    }

    pub(crate) fn of_connect_response(error: serde_json::Error) -> Failure {
        let message = format!("Kafka Connect sent an unexpected response: {error}");
        Failure::http(StatusCode::BAD_GATEWAY, message)
    }

    pub(crate) fn unavailable(message: impl Into<String>) -> Failure {
        Failure::http(StatusCode::SERVICE_UNAVAILABLE, message)
    }

    /// Adds the error's line number and an excerpt of the SQL statement to the failure.
    /// `lines_before` is the number of script lines that precede the statement.
    pub(crate) fn located(mut self, statement: &str, lines_before: usize) -> Failure {
        if let Some(cause) = &mut self.cause
            && let Some(excerpt) = cause.excerpt(statement)
            && let Some(position) = &mut cause.position
        {
            position.line += lines_before as u32;
            self.message = match may_have_password(statement) {
                true => cause.to_string(),
                false => format!("{cause}\n{excerpt}"),
            };
        }
        self
    }

    pub(crate) fn line(&self) -> Option<usize> {
        Some(self.cause.as_ref()?.position?.line as usize)
    }

    pub(crate) fn status(&self) -> StatusCode {
        StatusCode::from_u16((self.code / 100) as u16).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    pub(crate) fn body(&self) -> ErrorBody<'_> {
        ErrorBody::Generic { error_code: self.code, message: &self.message }
    }

    /// Builds the error response for a failed statement. `entities` are the results of the
    /// request's earlier statements.
    pub(crate) fn in_statement(&self, text: &str, entities: Vec<Value>) -> Response {
        let body = ErrorBody::Statement {
            entities,
            error_code: self.code,
            message: &self.message,
            statement_text: &without_password(text),
        };
        (self.status(), Json(body)).into_response()
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        (self.status(), Json(self.body())).into_response()
    }
}

pub(crate) fn host_error_response(error: &HttpError) -> Response {
    Failure::from(error.clone()).into_response()
}

impl From<HttpError> for Failure {
    fn from(error: HttpError) -> Failure {
        Failure::http(error.status, error.message)
    }
}

impl From<headwater_client::Error> for Failure {
    fn from(error: headwater_client::Error) -> Failure {
        let is_refusal =
            matches!(error.kind(), headwater_client::ErrorKind::Api(_)) && !error.retriable();
        match HttpError::from(error) {
            error if is_refusal && error.status.is_server_error() => {
                Failure::statement(error.message)
            }
            error => error.into(),
        }
    }
}

impl From<headwater_sql::Error> for Failure {
    fn from(error: headwater_sql::Error) -> Failure {
        let failure = match error.kind {
            headwater_sql::ErrorKind::Statement | headwater_sql::ErrorKind::Misfit => {
                Failure::statement(error.to_string())
            }
            headwater_sql::ErrorKind::Unavailable => Failure::unavailable(error.to_string()),
            // An authorization failure is reported without a position, because the statement's text
            // is not wrong.
            headwater_sql::ErrorKind::Forbidden => {
                return Failure::http(StatusCode::FORBIDDEN, error.message);
            }
        };
        Failure { cause: Some(Box::new(error)), ..failure }
    }
}

#[cfg(test)]
mod tests {
    use headwater_sql::{Error, ErrorKind, Position};

    use super::*;

    #[test]
    fn the_kind_of_a_planner_error_determines_the_error_code() {
        let position = Some(Position { line: 1, column: 1, length: 1 });
        for (kind, code, message) in [
            (ErrorKind::Forbidden, 40_300, "Not authorized."),
            (ErrorKind::Unavailable, 50_300, "line 1:1: Not authorized.\nx\n^"),
            (ErrorKind::Statement, 40_001, "line 1:1: Not authorized.\nx\n^"),
        ] {
            let error = Error { kind, position, ..Error::new("Not authorized.") };
            let failure = Failure::from(error).located("x", 0);
            assert_eq!((failure.code, &*failure.message), (code, message));
        }
    }
}
