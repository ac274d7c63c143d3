//! The failures of tiered storage. All are retried.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{ErrorCode, NodeId, Offset};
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
    #[error(
        "the store has none of the remote segments that {METADATA_TOPIC} lists, such as {0}; \
         correct its location, or accept it with `headwater tiered adopt`"
    )]
    WrongStore(String),
    #[error(
        "the store has none of the objects of broker {0}; give all brokers the same location, or \
         accept this one with `headwater tiered adopt`"
    )]
    UnsharedStore(NodeId),
    #[error(
        "this data directory is a copy of {0}, or older than it, so no object is deleted; if the \
         other one will never run again, run `headwater tiered adopt`"
    )]
    NotOwner(String),
    /// The failed check of the store, whose result several tasks share.
    #[error(transparent)]
    Shared(Arc<RemoteError>),
    /// The replica's role, log or settings changed during the operation. This is not reported as a
    /// problem.
    #[error("the replica has changed")]
    Outdated,
}

impl RemoteError {
    /// Whether the store has answered that an object is missing, or has returned a damaged one.
    pub(crate) fn is_damage(&self) -> bool {
        matches!(self, Self::Invalid { .. } | Self::Store { cause: StoreError::NotFound, .. })
    }

    /// Whether the metadata topic was unavailable, which is normal for a short time.
    pub(crate) fn is_of_metadata(&self) -> bool {
        match self {
            Self::Shared(error) => error.is_of_metadata(),
            error => matches!(error, Self::Metadata(_)),
        }
    }

    /// Whether the object store error may affect only one object, for example a locked one, so that
    /// requests for others may succeed.
    pub(crate) fn may_concern_one_object(&self) -> bool {
        let Self::Store { cause, .. } = self else { return false };
        !matches!(cause, StoreError::NotFound | StoreError::TimedOut)
    }
}
