//! Finds the state from which a follower continues when its next records are only in remote storage
//! (`TierStateMachine`).

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{LeaderEpoch, Offset, planted};
use headwater_log::LogPrefix;
use headwater_log::checkpoint::parse_epochs;
use headwater_log::epochs::LeaderEpochs;
use headwater_log::producer::{ProducerState, snapshot};
use headwater_runtime::LocalBoxFuture;
use headwater_storage::RequestError;
use headwater_storage::partition::Partition;
use headwater_tier::layout::ObjectKind;
use headwater_tier::{RemoteLog, RemoteSegment};

use crate::context::Context;
use crate::error::RemoteError;
use crate::segments::{get_indexes, invalid};

/// The offset and leader epoch lookups that a follower of a tiered partition sends to its leader.
pub trait LeaderLog {
    /// Requests the offset range that the leader has only in remote storage: from its log start
    /// offset to its local log start offset.
    fn remote_only(&mut self) -> LocalBoxFuture<'_, Result<Range<Offset>, RequestError>>;

    /// Asks the leader for the end offset of `epoch` with an OffsetForLeaderEpoch request, and
    /// returns the epoch and offset from the response.
    fn end_of_epoch(
        &mut self,
        epoch: LeaderEpoch,
    ) -> LocalBoxFuture<'_, Result<(LeaderEpoch, Offset), RequestError>>;
}

/// Prepares a follower to skip tiered records: selects a remote segment that ends within the
/// leader's local log, and downloads the leader epochs and producer state as of its end.
pub(crate) async fn find_prefix(
    context: &Context,
    partition: &Partition,
    leader: &mut dyn LeaderLog,
) -> Result<LogPrefix, RemoteError> {
    let remote_only = leader.remote_only().await.map_err(RemoteError::Leader)?;
    if remote_only.is_empty() || !partition.settings().topic.tier.is_enabled {
        return Err(RemoteError::Outdated);
    }

    let segments = context.metadata.segments(partition.id, Duration::ZERO).await?;
    let mut candidates: Vec<_> =
        segments.finished().filter(|it| it.offsets.end >= remote_only.end).collect();
    if context.values().follows_from_last_tiered {
        candidates.reverse();
    }

    let mut failure = RemoteError::NoRestartPoint(remote_only.end);
    for segment in candidates {
        let (epoch, end) =
            leader.end_of_epoch(segment.last_epoch()).await.map_err(RemoteError::Leader)?;
        if epoch != segment.last_epoch() || end < segment.offsets.end {
            continue;
        }

        match download_prefix(context, segment, remote_only.start).await {
            Ok(prefix) => {
                // The follower may skip records that the leader still has on local disk only if all
                // of them are also in remote storage.
                let remote = RemoteLog::new(&segments, &prefix.offsets, prefix.epochs.entries());
                if remote.covered_end(remote_only.end) >= prefix.offsets.end {
                    return Ok(prefix);
                }
            }
            Err(error) if error.is_damage() => failure = error,
            Err(error) => return Err(error),
        }
    }

    Err(failure)
}

pub(crate) async fn download_prefix(
    context: &Context,
    segment: &Arc<RemoteSegment>,
    log_start: Offset,
) -> Result<LogPrefix, RemoteError> {
    let (_, indexes) = get_indexes(context, segment).await?;
    let invalid = |cause| invalid(segment, ObjectKind::Indexes, &cause);
    let epochs = parse_epochs(&indexes.leader_epochs).ok().and_then(LeaderEpochs::from_entries);
    let epochs = epochs
        .filter(|it| it.epoch_for_offset(segment.offsets.end + -1) == Some(segment.last_epoch()));
    let epochs = epochs.ok_or_else(|| invalid("its leader epochs are damaged"))?;
    let mut producers = snapshot::decode(&indexes.producer_snapshot)
        .map_err(|_| invalid("its producer snapshot is damaged"))?;
    planted!(context.runtime.planted(), RemoteProducersForgotten, producers.clear());
    let producers =
        ProducerState::from_snapshot(segment.offsets.end, producers, i64::MIN, i64::MAX);
    Ok(LogPrefix { offsets: log_start..segment.offsets.end, epochs, producers })
}
