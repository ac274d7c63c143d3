//! Errors that go into a response.

use headwater_base::ErrorCode;

/// An error code with the message that Apache Kafka sends beside it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareError {
    pub code: ErrorCode,
    pub message: &'static str,
}

impl ShareError {
    pub(crate) const fn new(code: ErrorCode, message: &'static str) -> Self {
        Self { code, message }
    }
}

impl From<ErrorCode> for ShareError {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: code.message() }
    }
}

/// The error that a share consumer gets when the share coordinator responded with `error`. After
/// `NotLeaderOrFollower` the share partition is fenced, and the broker must drop it.
#[must_use]
pub fn client_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NotCoordinator
        | ErrorCode::CoordinatorNotAvailable
        | ErrorCode::CoordinatorLoadInProgress => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch => {
            ErrorCode::NotLeaderOrFollower
        }
        ErrorCode::GroupIdNotFound | ErrorCode::UnknownTopicOrPartition => error,
        _ => ErrorCode::UnknownServerError,
    }
}
