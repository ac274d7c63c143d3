//! The error of a broker's heartbeats and directory assignments.

use std::io;

use headwater_base::ErrorCode;
use headwater_storage::RequestError;

use crate::quorum::SubmitError;

/// Why a request to the controller failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ControllerError {
    #[error("{}", .0.name())]
    Rejected(ErrorCode),
    #[error(transparent)]
    Submit(SubmitError),
    #[error("no controller responds")]
    NoResponse,
}

impl From<ControllerError> for RequestError {
    fn from(error: ControllerError) -> Self {
        match error {
            ControllerError::Rejected(code) => Self::Rejected(code),
            error => Self::Transport(io::Error::other(error)),
        }
    }
}
