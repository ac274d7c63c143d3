//! The error type of the commands.

use std::fmt;

/// An error message for the user. The process then exits with code 1.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Failure(pub String);

impl Failure {
    /// An error whose message needs no context.
    pub fn of(error: impl fmt::Display) -> Self {
        Self(error.to_string())
    }

    /// An error that concerns a file or directory.
    pub fn about(path: impl fmt::Display, error: impl fmt::Display) -> Self {
        Self(format!("{path}: {error}"))
    }
}

impl From<headwater_client::Error> for Failure {
    fn from(error: headwater_client::Error) -> Self {
        // Kafka's error messages omit the cause, so append it.
        let is_caused = std::error::Error::source(&error).is_some();
        Self(if is_caused { format!("{error:#}") } else { error.to_string() })
    }
}

impl From<headwater_base::config::ConfigError> for Failure {
    fn from(error: headwater_base::config::ConfigError) -> Self {
        Self(error.0)
    }
}

impl From<headwater_operations::Error> for Failure {
    fn from(error: headwater_operations::Error) -> Self {
        match error {
            headwater_operations::Error::Client(error) => error.into(),
            other => Self(other.to_string()),
        }
    }
}
