//! Detects that a follower of a compacted topic may have missed tombstones or transaction markers.
//! The rules are in `core/replica`, and `rebuild.rs` replaces the log of such a follower.

use headwater_base::config::TimestampType;
use headwater_base::{LeaderEpoch, Offset, planted};
use headwater_log::LogError;
use headwater_records::{BatchHeader, batches};
use headwater_replica::{CatchUp, tombstones_may_have_expired};

use super::{FollowError, LeaderOffsets, Partition};

impl Partition {
    /// Whether appending the records fetched at `from` could skip a tombstone or a marker that
    /// applies to a record of this log.
    pub(super) fn may_miss_tombstones(
        &self,
        epoch: LeaderEpoch,
        from: Offset,
        fetched: &[u8],
        leader: LeaderOffsets,
        now_ms: i64,
    ) -> Result<bool, FollowError> {
        let settings = self.settings.load();
        let topic = &settings.topic;
        planted!(settings.planted, MissedTombstonesIgnored, return Ok(false));
        if !topic.cleanup_compact {
            return Ok(false);
        }
        let Ok(first) = BatchHeader::parse(fetched) else { return Ok(false) };

        let search = {
            let mut state = self.state();
            state.check_appends_at(self, epoch, from)?;

            // Only committed records are compacted; a gap in others comes from a restore or a
            // mirror. A restarted leader may not know yet that its older records are committed.
            let may_be_committed =
                from < leader.high_watermark || (first.leader_epoch < epoch && !state.is_electable);
            if !may_be_committed {
                return Ok(false);
            }

            if state.log.log_start_offset() >= from
                || state.catch_up.is_some_and(|it| it.is_uninterrupted(epoch, now_ms))
            {
                state.catch_up = Some(CatchUp { epoch, progress_ms: now_ms });
                return Ok(false);
            }
            state.log.plan_time_search()
        };
        if !lacks_offsets(from, fetched) {
            return Ok(false);
        }

        let max_ahead_ms = match topic.message_timestamp_type {
            TimestampType::CreateTime => topic.message_timestamp_after_max_ms,
            TimestampType::LogAppendTime => 0,
        };
        let newest = match search.max_timestamp() {
            Err(LogError::Replaced(_)) => return Err(FollowError::Outdated),
            // A log whose timestamps cannot be read may have any age.
            newest => newest.ok().flatten(),
        };
        Ok(newest.is_none_or(|(newest, _)| {
            tombstones_may_have_expired(
                newest.timestamp,
                max_ahead_ms,
                topic.delete_retention_ms,
                now_ms,
            )
        }))
    }
}

/// Whether compaction has removed any record between `from` and the end of `fetched`.
fn lacks_offsets(from: Offset, fetched: &[u8]) -> bool {
    let mut next = from;
    batches(fetched).map_while(Result::ok).any(|batch| {
        let header = batch.header();
        let expected = std::mem::replace(&mut next, header.next_offset());
        header.base_offset > expected || header.record_count <= header.last_offset_delta
    })
}
