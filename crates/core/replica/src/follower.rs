//! Computes where a follower's log diverges from the leader's, and where fetching resumes.

use headwater_base::{LeaderEpoch, Offset};

/// The end of a log or of a leader epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogEnd {
    /// The exclusive end offset of the records in `epoch`.
    pub offset: Offset,
    /// The leader epoch of the last batch before `offset`.
    pub epoch: LeaderEpoch,
}

/// Computes the offset to which a diverged follower truncates its log. `diverging` is the diverging
/// epoch and its end offset as reported by the leader. `local` is the follower's largest epoch that
/// is not above that one, with its end offset.
///
/// The truncation offset is never derived from the high watermark, because a follower's high
/// watermark lags the leader's (KIP-101).
#[must_use]
pub fn truncation_offset(local: Option<LogEnd>, diverging: LogEnd) -> Offset {
    match local {
        // Both logs have this epoch, so they match up to the lower of their end offsets.
        Some(local) if local.epoch == diverging.epoch => local.offset.min(diverging.offset),
        // Truncate to the end of the follower's older epoch, because the leader never had the
        // follower's later epochs. The next fetch checks where the older epoch ends on the leader.
        Some(local) => local.offset,
        None => diverging.offset,
    }
}

/// How a follower continues when its fetch offset is outside the leader's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reset {
    /// Truncate to this offset, because the leader's log is shorter.
    TruncateTo(Offset),
    /// Restart the log at this offset, because the leader has deleted the next records.
    StartAt(Offset),
    /// Keep the follower's log unchanged, because the leader's log has grown since it returned
    /// OFFSET_OUT_OF_RANGE.
    Keep,
}

/// Handles OFFSET_OUT_OF_RANGE (`AbstractFetcherThread.fetchOffsetAndTruncate`). After an unclean
/// election the logs may still differ below the leader's end offset; Apache Kafka has the same
/// limitation.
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
