//! Where a follower's log parts from its leader's, and where it goes on.

use headwater_base::{LeaderEpoch, Offset};

/// How a log, or an epoch in it, ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogEnd {
    /// Exclusive.
    pub offset: Offset,
    /// Epoch of the last batch before it.
    pub epoch: LeaderEpoch,
}

/// Where a log is cut that parts from its leader's. `diverging` is the leader's end of the last epoch that both may have;
/// `local` is the largest epoch up to that one that this log knows, with its end.
///
/// It is never the high watermark that says where: that of a follower is older than its leader's (KIP-101).
#[must_use]
pub fn truncation_offset(local: Option<LogEnd>, diverging: LogEnd) -> Offset {
    match local {
        // Both have records of the epoch: the shorter part of it is what they have in common.
        Some(local) if local.epoch == diverging.epoch => local.offset.min(diverging.offset),
        // The leader never had what is here of the epochs behind; where this one ends it will say next.
        Some(local) => local.offset,
        None => diverging.offset,
    }
}

/// How a log goes on whose end the leader's log does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reset {
    /// It is cut here: the leader has less.
    TruncateTo(Offset),
    /// It begins anew here: the leader has deleted what comes next.
    StartAt(Offset),
    /// It stays: the leader has got further since it refused.
    Keep,
}

/// What follows from OFFSET_OUT_OF_RANGE (`AbstractFetcherThread.fetchOffsetAndTruncate`). A leader that was elected out of sync may have
/// other records below its end than this log; the reference lives with that too.
#[must_use]
pub fn reset(end_offset: Offset, leader_start: Offset, leader_end: Offset) -> Reset {
    if leader_end < end_offset {
        Reset::TruncateTo(leader_end)
    } else if leader_start > end_offset {
        Reset::StartAt(leader_start)
    } else {
        Reset::Keep
    }
}
