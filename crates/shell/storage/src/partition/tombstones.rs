//! Detects that a follower of a compacted topic may have missed tombstones or transaction markers.
//! The rules are in `core/replica`, and `rebuild.rs` replaces the log of such a follower.

use headwater_base::config::TimestampType;
use headwater_base::{LeaderEpoch, Offset, planted};
use headwater_log::LogError;
use headwater_records::{BatchHeader, batches};
use headwater_replica::{CatchUp, tombstones_may_have_expired};

use super::{FollowError, LeaderOffsets, Partition};

impl Partition {
    /// The offset after the last tombstone or marker that has expired in this leader's log, if that
    /// decides whether a follower that has fetched at `from` has missed one. Call it after the read.
    #[must_use]
    pub fn expired_to(&self, from: Offset) -> Option<Offset> {
        let is_compacted = self.settings.load().topic.cleanup_compact;
        let state = self.state();
        let expired_to = state.log.expired_to();

        let has_none_expired = is_compacted && from >= state.expiry_known_from;
        (from < expired_to || has_none_expired).then_some(expired_to)
    }

    /// Stores that the records fetched at `from` may lack tombstones, so that this replica can tell
    /// its own followers after an election.
    pub(super) fn inherit_expired_to(
        &self,
        epoch: LeaderEpoch,
        from: Offset,
        leader: LeaderOffsets,
    ) -> Result<(), FollowError> {
        let is_new = |offset: &Offset| *offset > from && *offset > self.stored_expired_to();
        let Some(offset) = leader.expired_to.filter(is_new) else { return Ok(()) };

        let _reshaping = self.reshaping();
        let stored = {
            let mut state = self.state();
            state.check_follows(self, epoch)?;
            // A log without records may not have its directory yet.
            if state.log.log_start_offset() == state.log.log_end_offset() {
                return Ok(());
            }
            state.log.copied_from_expired(offset)
        };
        stored.map_err(|error| self.disk_failed("an append", error))
    }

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

        // Tombstones may have expired before compaction was disabled. A tiered log cannot be
        // fetched from its start.
        let has_expired = leader.expired_to.map(|offset| from < offset);
        if !has_expired.unwrap_or(topic.cleanup_compact) || settings.topic.tier.is_enabled {
            return Ok(false);
        }
        let Ok(first) = BatchHeader::parse(fetched) else { return Ok(false) };
        let gaps_end = end_of_gaps(from, fetched);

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

            state.expiry_known_from = state.expiry_known_from.max(gaps_end.unwrap_or_default());
            if state.log.log_start_offset() >= from
                || state.catch_up.is_some_and(|it| it.is_uninterrupted(epoch, now_ms))
            {
                state.catch_up = Some(CatchUp { epoch, progress_ms: now_ms });
                return Ok(false);
            }
            state.log.plan_time_search()
        };
        if gaps_end.is_none() || has_expired == Some(true) {
            return Ok(gaps_end.is_some());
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

/// An offset after all records that compaction has removed between `from` and the end of `fetched`,
/// or `None` if it has removed none.
fn end_of_gaps(from: Offset, fetched: &[u8]) -> Option<Offset> {
    let (mut expected, mut end) = (from, None);
    for batch in batches(fetched).map_while(Result::ok) {
        if batch.base_offset > expected || batch.record_count <= batch.last_offset_delta {
            end = Some(batch.next_offset());
        }
        expected = batch.next_offset();
    }
    end
}
