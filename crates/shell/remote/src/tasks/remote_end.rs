//! Looks for remote records after the end of an only replica's log, which a lost or rolled-back disk
//! has made too short.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::Offset;
use headwater_log::LogPrefix;
use headwater_tier::{RemoteLog, policy};

use crate::context::Context;
use crate::error::RemoteError;
use crate::follower::download_prefix;
use crate::replica::{Replica, Tiers};
use crate::verify::{Depth, verify_copy};

/// Makes the partition serve requests, after the later remote records if there are any.
pub(super) async fn adopt(
    context: &Context,
    replica: &Replica,
    tiers: &Tiers,
) -> Result<(), RemoteError> {
    let later = match find_later(context, replica, tiers).await {
        // No other replica can repair the copy, so waiting would keep the partition offline.
        Err(error) if error.is_damage() => {
            tracing::error!(
                partition = %replica.partition.name,
                %error,
                "the only replica continues without its later records in remote storage"
            );
            None
        }
        later => later?,
    };

    let (partition, local) = (Arc::clone(&replica.partition), tiers.local.clone());
    let (threads, now_ms) =
        (partition.directory().background.clone(), context.runtime.wall_clock_ms());
    threads.run(move || partition.continue_after(&local, later, now_ms)).await?;
    replica.retention_due.notify_one();
    replica.transfer_due.notify_one();
    Ok(())
}

/// Downloads the state at the end of the remote log, if that continues the local log and has all of
/// its records.
async fn find_later(
    context: &Context,
    replica: &Replica,
    tiers: &Tiers,
) -> Result<Option<LogPrefix>, RemoteError> {
    let Tiers { local, segments, .. } = tiers;
    let epoch = local.leader_epoch.ok_or(RemoteError::Outdated)?;
    let end = local.offsets.end;
    let candidates = policy::later_segments(segments, end, epoch);
    let needed = local.local_start.max(segments.deleted_end)..end;
    if candidates.is_empty() || tiers.remote.first_gap(needed.clone()).is_some() {
        return Ok(None);
    }

    context.ownership.check(context, Duration::ZERO).await?;
    for span in tiers.remote.spans_from(needed.start) {
        let offsets = span.offsets.start.max(needed.start)..span.offsets.end;
        verify_copy(context, &replica.partition, &span.segment, offsets, Depth::AllBatches).await?;
    }

    let mut damage = None;
    for segment in candidates {
        let mut prefix = match download_prefix(context, segment, local.offsets.start).await {
            Err(error) if error.is_damage() => {
                damage = Some(error);
                continue;
            }
            prefix => prefix?,
        };
        let last = end + -1;
        if !needed.is_empty()
            && prefix.epochs.epoch_for_offset(last) != local.epochs.epoch_for_offset(last)
        {
            continue;
        }

        // A new disk has no checkpoint of the log start offset.
        if end == Offset::ZERO {
            let remote = RemoteLog::new(segments, &prefix.offsets, prefix.epochs.entries());
            let first = remote.spans_from(Offset::ZERO).first();
            prefix.offsets.start = first.map_or(Offset::ZERO, |span| span.offsets.start);
        }
        return Ok(Some(prefix));
    }
    damage.map_or(Ok(None), Err)
}
