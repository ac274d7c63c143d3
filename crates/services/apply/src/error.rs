//! Why a run ends early.

use std::io;
use std::path::{Path, PathBuf};

use headwater_definition::Problem;

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A request to the brokers failed.
    #[error("Cannot {0}: {1:#}")]
    Client(&'static str, headwater_client::Error),
    /// A request to a service failed.
    #[error("{}", service_message(.0))]
    Service(#[from] headwater_serdes::Error),
    #[error(transparent)]
    Operation(#[from] headwater_operations::Error),
    #[error("{path}: {1}", path = .0.display())]
    File(PathBuf, io::Error),
    /// Errors in files, or writes that were refused.
    #[error("{}", Vec::from_iter(.0.iter().map(Problem::to_string)).join("\n"))]
    Problems(Vec<Problem>),
    /// The text says why, and what to do.
    #[error("{0}")]
    Refused(String),
}

/// The service's own message, without an error code.
fn service_message(error: &headwater_serdes::Error) -> String {
    match error {
        headwater_serdes::Error::Refused { message, .. } => message.clone(),
        other => other.to_string(),
    }
}

impl Error {
    /// Returns a function for `map_err`. `attempt` is such as `list the topics`.
    pub(crate) fn of_client(attempt: &'static str) -> impl FnOnce(headwater_client::Error) -> Self {
        move |error| Self::Client(attempt, error)
    }

    pub(crate) fn of_file(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |error| Self::File(path.to_owned(), error)
    }

    /// The HTTP status with which a service has refused a request.
    pub(crate) fn status(&self) -> Option<u16> {
        match self {
            Self::Service(headwater_serdes::Error::Refused { status, .. }) => Some(*status),
            _ => None,
        }
    }

    pub(crate) fn if_any(problems: Vec<Problem>) -> Result<()> {
        if problems.is_empty() { Ok(()) } else { Err(Self::Problems(problems)) }
    }
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Self {
        Self::Problems(vec![problem])
    }
}
