//! Errors from loading the metadata log, running the KRaft quorum, and submitting controller
//! operations.

use std::io;

use headwater_base::{ErrorCode, Offset};
use headwater_controller::missing::{self, Missing};
use headwater_controller::{ApiError, ApplyError};
use headwater_link::LinkError;
use headwater_log::LogError;
use headwater_metadata::ReplayError;
use headwater_protocol::{EncodeError, FrameError};
use headwater_raft::control::ControlError;
use headwater_raft::snapshot::SnapshotError;
use headwater_raft::{LogFailure, MAX_BATCH_BYTES, QuorumStateError, SnapshotId, StartError};
use headwater_records::{BatchError, RecordsError};
use headwater_runtime::Panicked;

/// Why the metadata log could not be loaded or the node could not become its leader. Nothing was
/// served.
#[derive(Debug, thiserror::Error)]
pub enum QuorumError {
    /// A file operation failed.
    #[error("metadata quorum: {what}: {source}")]
    Io {
        /// A description of the operation that failed, including the file's path relative to the
        /// log directory.
        what: String,
        source: io::Error,
    },
    /// The log itself is damaged or cannot be read.
    #[error("metadata log: {0}")]
    Log(#[from] LogError),
    /// `quorum-state` is damaged, so this replica's epoch and vote are unknown.
    #[error(transparent)]
    QuorumState(QuorumStateError),
    /// The metadata log starts after offset 0, and no usable snapshot covers all the records before
    /// its start.
    #[error(
        "the metadata log begins at offset {log_start_offset} and no usable snapshot reaches it{}",
        snapshot_errors(.damaged)
    )]
    NoSnapshot {
        log_start_offset: Offset,
        /// The snapshots that are there but cannot be used, each with the reason.
        damaged: Vec<(SnapshotId, UnusableSnapshot)>,
    },
    /// This replica cannot join the quorum.
    #[error(transparent)]
    Raft(StartError),
    /// A metadata record cannot be decoded, or is inconsistent with earlier records.
    #[error("metadata record at offset {offset}: {cause}")]
    Record {
        /// The record's offset in the metadata log.
        offset: Offset,
        /// The decoding or replay error.
        cause: InvalidRecord,
    },
    /// The cluster uses features that this version lacks. The list is never empty.
    #[error("{}{}", feature_lines(.0), missing::advice(.0))]
    Missing(Vec<Missing>),
    /// The cluster uses features that this Headwater version does not support. The active
    /// controller is on another node, so the feature levels must be lowered there.
    #[error("{}{}", feature_lines(.0), missing::advice_for_cluster(.0))]
    MissingInCluster(Vec<Missing>),
    /// The controller cannot generate its activation records, for a new cluster or a new leader
    /// epoch.
    #[error("the controller cannot become active: {0}")]
    Activation(String),
    /// The log no longer accepts records.
    #[error("the metadata log failed: {0}")]
    Storage(String),
    /// This node has created a new, empty cluster, but another cluster contacts it as one of its
    /// voters. The node stops so that clients do not write to two clusters.
    #[error(
        "node {caller} of cluster {cluster_id:?} calls this node as its voter {voter}, but this \
         node has created a new cluster. It has no topics, and stops so that clients do not write \
         to two clusters.\n\
         To rejoin, delete this node's data, start it with `headwater start --join HOST:PORT` and \
         a broker of that cluster, then run `headwater cluster remove {voter}`.",
        caller = .0.caller,
        cluster_id = .0.cluster_id,
        voter = .0.voter
    )]
    SecondCluster(super::ForeignCall),
    /// The metadata quorum was recovered without this voter, so the node must rejoin with an empty
    /// metadata log.
    #[error(
        "the metadata quorum was recovered without this voter, which must rejoin with an empty \
         metadata log.\n\
         Run `headwater cluster recover --rejoin HOST:PORT --execute` on this node, with the \
         recovered controller's address."
    )]
    FormerVoter,
    /// The metadata quorum was recovered while this node was running, so the node must restart to
    /// load the recovered metadata.
    #[error(
        "the metadata quorum was recovered while this node was running. Start it again to load the \
         recovered metadata."
    )]
    Recovered,
}

impl QuorumError {
    pub(super) fn io(what: impl Into<String>) -> impl FnOnce(io::Error) -> QuorumError {
        let what = what.into();
        move |source| QuorumError::Io { what, source }
    }
}

fn snapshot_errors(damaged: &[(SnapshotId, UnusableSnapshot)]) -> String {
    Vec::from_iter(damaged.iter().map(|(id, why)| format!("; {}: {why}", id.file_name()))).concat()
}

fn feature_lines(missing: &[Missing]) -> String {
    missing.iter().map(|feature| feature.to_string() + "\n").collect()
}

/// Why a metadata snapshot cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum UnusableSnapshot {
    #[error("the file is gone")]
    Missing,
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Format(#[from] SnapshotError),
    #[error(transparent)]
    Decode(#[from] FrameError),
    #[error(transparent)]
    Voters(#[from] ControlError),
    #[error("record {index} of {count}: {cause}")]
    Replay { index: usize, count: usize, cause: ReplayError },
}

/// Why a record of the metadata log cannot be read, applied or written to a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum InvalidRecord {
    #[error("the log ends inside a batch")]
    Truncated,
    #[error(transparent)]
    Batch(#[from] BatchError),
    #[error(transparent)]
    Records(#[from] RecordsError),
    #[error("no value")]
    NoValue,
    #[error(transparent)]
    Decode(#[from] FrameError),
    #[error(transparent)]
    Control(#[from] ControlError),
    #[error(transparent)]
    Replay(#[from] ReplayError),
    #[error(transparent)]
    Apply(#[from] ApplyError),
    #[error(transparent)]
    Encode(#[from] EncodeFailure),
}

/// Why metadata records could not be encoded as record batches.
#[derive(Debug, thiserror::Error)]
pub enum EncodeFailure {
    #[error("{name}: {cause}")]
    Record { name: &'static str, cause: EncodeError },
    #[error("{records} records take {bytes} bytes in one batch; {MAX_BATCH_BYTES} are allowed")]
    TooLarge { records: usize, bytes: usize },
}

/// Why a controller operation failed. It had no effect, unless a variant says otherwise.
#[derive(Debug, thiserror::Error)]
pub enum SubmitError {
    /// This node is not the active controller, or stopped being it before the operation was
    /// committed. The operation may or may not take effect.
    #[error("the controller is not active")]
    NotController,
    /// The controller did not start the operation before its deadline.
    #[error("the controller did not get to it in time")]
    TimedOut,
    /// The records could not be appended.
    #[error("the metadata log took no record: {}", .0.why)]
    Storage(LogFailure),
    /// `kraft.version` cannot be raised: not every voter has told the leader that it supports the
    /// level.
    #[error("Invalid upgrade of kraft.version because not all of the voters support it")]
    VotersNotReady,
    /// An internal error.
    #[error("unexpected: {0}")]
    Unexpected(InternalError),
}

/// Why a controller operation failed with UNKNOWN_SERVER_ERROR.
#[derive(Debug, thiserror::Error)]
pub enum InternalError {
    #[error("{}", .0.message)]
    Panicked(Panicked),
    #[error("kraft.version {0}")]
    UnknownKRaftVersion(i16),
    #[error("{0}")]
    Encode(EncodeFailure),
    #[error("{record} at offset {offset}: {cause}")]
    Apply { record: &'static str, offset: Offset, cause: Box<ApplyError> },
    /// The active controller supports no version of the API that can express the request.
    #[error("{0}")]
    UnsupportedVersion(LinkError),
}

impl SubmitError {
    /// The error code that a controller returns.
    #[must_use]
    pub fn error_code(&self) -> ErrorCode {
        match self {
            SubmitError::NotController => ErrorCode::NotController,
            SubmitError::TimedOut => ErrorCode::RequestTimedOut,
            SubmitError::Storage(_) => ErrorCode::KafkaStorageError,
            SubmitError::VotersNotReady => ErrorCode::InvalidUpdateVersion,
            SubmitError::Unexpected(_) => ErrorCode::UnknownServerError,
        }
    }
}

impl SubmitError {
    /// The error for a broker's client. It is never NOT_CONTROLLER, because brokers retry until the
    /// timeout (`ForwardingManager`). As in Kafka, a timeout has no message.
    #[must_use]
    pub fn client_error(&self) -> ApiError {
        match self {
            SubmitError::NotController | SubmitError::TimedOut => {
                ApiError::of(ErrorCode::RequestTimedOut)
            }
            SubmitError::Storage(_) | SubmitError::VotersNotReady => {
                ApiError::new(self.error_code(), self.to_string())
            }
            SubmitError::Unexpected(_) => ApiError::of(self.error_code()),
        }
    }
}

/// Why a controller decision was not applied.
#[derive(Debug)]
pub(super) enum DecisionError {
    /// The operation is rejected with this error, which is not fatal to the controller.
    Refused(SubmitError),
    /// Applying the controller operation failed with an unrecoverable error, which must stop the
    /// metadata quorum task.
    Fatal(QuorumError),
}

impl From<SubmitError> for DecisionError {
    fn from(error: SubmitError) -> Self {
        DecisionError::Refused(error)
    }
}

impl From<InternalError> for DecisionError {
    fn from(error: InternalError) -> Self {
        DecisionError::Refused(SubmitError::Unexpected(error))
    }
}

impl From<QuorumError> for DecisionError {
    fn from(error: QuorumError) -> Self {
        DecisionError::Fatal(error)
    }
}
