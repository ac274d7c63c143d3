//! The failures of tiered storage. All are retried.

use std::ops::Range;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{ErrorCode, Offset};
use headwater_log::LogError;
use headwater_storage::RequestError;
use headwater_tier::ReplayError;

use crate::store::StoreError;

#[derive(Debug, thiserror::Error)]
pub enum RemoteError {
    #[error("object {key}: {cause}")]
    Store { key: String, cause: StoreError },
    #[error("object {key} is invalid: {cause}")]
    Invalid { key: String, cause: String },
    #[error("the topic {METADATA_TOPIC} is unavailable: {}", .0.name())]
    Metadata(ErrorCode),
    #[error("the topic {METADATA_TOPIC} cannot be read: {0}")]
    Replay(ReplayError),
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(
        "offsets {} to {} are neither on disk nor listed in {METADATA_TOPIC}",
        .0.start,
        .0.end.0 - 1
    )]
    Gap(Range<Offset>),
    #[error("the records at offset {0} have no leader epoch, which a remote segment needs")]
    NoLeaderEpoch(Offset),
    #[error("no remote segment matches the leader's log at its local start offset {0}")]
    NoRestartPoint(Offset),
    #[error("a request to the leader failed: {0}")]
    Leader(RequestError),
    /// The replica's role, log or settings changed during the operation. This is not reported as a
    /// problem.
    #[error("the replica has changed")]
    Outdated,
}

impl RemoteError {
    /// Whether the object store error may affect only one object, for example a locked one, so that
    /// requests for others may succeed.
    pub(crate) fn may_concern_one_object(&self) -> bool {
        let Self::Store { cause, .. } = self else { return false };
        !matches!(cause, StoreError::NotFound | StoreError::TimedOut)
    }
}
