//! The errors of a follower's log operations.

use std::ops::Range;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::{AppendError, LogError, RepairError};
use headwater_records::BatchError;

/// Why a follower's log operation failed, completely or partly.
#[derive(Debug, thiserror::Error)]
pub enum FollowError {
    /// The role or the log end offset has changed since the fetch was sent.
    #[error("the partition has another role by now")]
    Outdated,
    /// The disk is full. The log directory has already logged the condition.
    #[error("the disk is full")]
    NoSpace,
    /// The follower waits for disk space for a second copy of its log.
    #[error(
        "the replica may have missed tombstones and stays out of the ISR, because its disk has no \
         room to rebuild the log; the new log needs {needed_bytes} bytes or more"
    )]
    NoSpaceToRebuild { needed_bytes: u64 },
    /// The log is temporarily unavailable. Retry later.
    #[error(transparent)]
    NotNow(Unavailable),
    /// The records are damaged, or do not continue the log.
    #[error(transparent)]
    Corrupt(Corruption),
    /// The disk failed.
    #[error(transparent)]
    Storage(LogError),
}

impl FollowError {
    pub(super) fn is_no_space(&self) -> bool {
        match self {
            Self::NoSpace | Self::NoSpaceToRebuild { .. } => true,
            Self::NotNow(Unavailable::Exhausted(error)) => error.is_no_space(),
            _ => false,
        }
    }
}

/// Why a follower's log is temporarily unavailable.
#[derive(Debug, thiserror::Error)]
pub enum Unavailable {
    #[error("the log is being moved")]
    Moving,
    #[error("the log is being truncated")]
    Truncating,
    /// Disk space, file descriptors or memory are exhausted.
    #[error(transparent)]
    Exhausted(LogError),
}

/// What is wrong with the fetched batches or with the follower's log.
#[derive(Debug, thiserror::Error)]
pub enum Corruption {
    #[error(
        "the batch at offset {offset} has leader epoch {found}, but the current one is {current}"
    )]
    NewerEpoch { offset: Offset, found: LeaderEpoch, current: LeaderEpoch },
    #[error("no batch at byte {position} of the response: {cause}")]
    Malformed { position: usize, cause: BatchError },
    #[error("the batch at offset {offset}: {cause}")]
    Checksum { offset: Offset, cause: BatchError },
    #[error(transparent)]
    Append(AppendError),
    #[error(transparent)]
    LocalLog(LogError),
    #[error("cannot repair the log: {0}")]
    Repair(RepairError),
    #[error(
        "cannot rebuild the log: the leader's offsets from {} to {} are damaged, and this replica \
         lacks some of them or the outcome of their transactions",
        .0.start,
        .0.end + -1
    )]
    Unsalvageable(Range<Offset>),
}
