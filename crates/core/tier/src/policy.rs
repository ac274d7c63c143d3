//! The tiered storage policies: which local segments to upload, which records have passed
//! retention, and which remote segments to delete.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::config::remote::Limits;
use headwater_base::{LeaderEpoch, Offset};
use headwater_log::Uncopied;
use headwater_log::checkpoint::EpochEntry;

use crate::catalog::PartitionSegments;
use crate::remote_log::RemoteLog;
use crate::segment::{RemoteSegment, SegmentState};

/// Whether the oldest uncopied segment is closed, has no open transaction, and has reached one of
/// the `remote.copy.lag.*` limits.
#[must_use]
pub fn is_copy_due(uncopied: &Uncopied, last_stable: Offset, lag: Limits) -> bool {
    let has_reached = |value: i64, limit: i64| (0..=value.max(0)).contains(&limit);
    uncopied.first_end_offset.is_some_and(|end| end <= last_stable)
        && (has_reached(uncopied.first_age_ms, lag.ms)
            || has_reached(uncopied.later_bytes as i64, lag.bytes))
}

/// Whether no remote segment ends within the local log, so that a new follower has no producer
/// snapshot to start from. That happens if an unclean election truncates the log inside a remote
/// segment. The leader then copies from its local start offset again.
#[must_use]
pub fn lacks_restart_point(
    segments: &PartitionSegments,
    remote_only: Range<Offset>,
    log_end: Offset,
    epochs: &[EpochEntry],
) -> bool {
    let is_usable = |it: &Arc<RemoteSegment>| {
        it.offsets.end >= remote_only.end && it.common_end(epochs, log_end) == Some(it.offsets.end)
    };
    !remote_only.is_empty() && !segments.finished().rev().any(is_usable)
}

/// Computes a log start offset past the remote segments that a leader has deleted, for a replica
/// that missed those deletions, for example because it was killed before a checkpoint.
#[must_use]
pub fn start_after_deletions(
    segments: &PartitionSegments,
    log: &RemoteLog,
    remote_only: Range<Offset>,
) -> Offset {
    let gap = log.first_gap(remote_only.start..remote_only.end.min(segments.deleted_end));
    gap.filter(|gap| gap.start == remote_only.start).map_or(remote_only.start, |gap| gap.end)
}

/// Computes the log start offset after applying `retention.ms` and `retention.bytes` to local and
/// remote storage together. Failed uploads and overlapping data do not count towards the size. Only
/// remote data that starts in the offset range `remote_only` expires here; the local log's
/// retention handles the rest.
#[must_use]
pub fn start_after_retention(
    log: &RemoteLog,
    remote_only: Range<Offset>,
    local_only_bytes: u64,
    retention: Limits,
    now_ms: i64,
) -> Offset {
    let tiered_end = log.covered_end(remote_only.end);
    let mut bytes_left =
        log.bytes_from(remote_only.start) - log.bytes_from(tiered_end) + local_only_bytes;
    let mut start = remote_only.start;
    for span in log.spans_from(start).iter().take_while(|span| span.offsets.start < remote_only.end)
    {
        bytes_left -= span.bytes();
        let is_old =
            retention.ms >= 0 && now_ms.saturating_sub(span.segment.max_timestamp) > retention.ms;
        if !is_old && !u64::try_from(retention.bytes).is_ok_and(|limit| bytes_left >= limit) {
            break;
        }
        start = span.offsets.end;
    }
    start
}

/// The inputs from which a leader selects the remote segments to delete.
pub struct Cleanup<'a> {
    pub log: &'a RemoteLog,
    /// The offset below which remote segments may be deleted: the log start offset, or
    /// `Offset(i64::MAX)` to delete all of them.
    pub needed_from: Offset,
    pub leader_epoch: LeaderEpoch,
    /// The wall-clock cutoff for treating unfinished segment uploads as abandoned. An upload that
    /// started later is kept, because its broker may still be writing objects.
    pub abandoned_before_ms: i64,
}

impl Cleanup<'_> {
    /// Whether the partition leader should delete this segment from remote storage.
    ///
    /// A segment whose upload has not finished is deleted only if finished segments cover its
    /// offsets, because its COPY_SEGMENT_FINISHED record may still be in flight, and replicas that
    /// see that record delete their local segment.
    #[must_use]
    pub fn deletes(&self, segment: &RemoteSegment, state: SegmentState) -> bool {
        let Range { start, end } = segment.offsets;
        match state {
            SegmentState::DeleteStarted | SegmentState::DeleteFinished => true,
            // Keep a remote segment with a later leader epoch: it shows that this replica is no
            // longer the leader.
            _ if segment.last_epoch() > self.leader_epoch => false,
            SegmentState::CopyFinished => end <= self.needed_from,
            SegmentState::CopyStarted => {
                segment.started_ms < self.abandoned_before_ms
                    && end <= self.log.covered_end(start.max(self.needed_from))
            }
        }
    }
}

/// The remote segments after which an only replica that has lost the end of its log may continue,
/// best first: those that end after `log_end`, by leader epoch and end offset.
#[must_use]
pub fn later_segments(
    segments: &PartitionSegments,
    log_end: Offset,
    leader_epoch: LeaderEpoch,
) -> Vec<&Arc<RemoteSegment>> {
    let is_later =
        |it: &&Arc<RemoteSegment>| it.offsets.end > log_end && it.last_epoch() <= leader_epoch;
    let mut later = Vec::from_iter(segments.finished().filter(is_later));
    later.sort_by_key(|it| Reverse((it.last_epoch(), it.offsets.end, it.started_ms)));
    later
}
