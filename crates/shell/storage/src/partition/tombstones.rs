//! Warns when a follower of a compacted topic may have missed tombstones.
//!
//! A leader keeps a tombstone for at least `delete.retention.ms`. A follower that was behind for
//! longer, and then fetches a compacted range, may keep keys that the leader has deleted. It does
//! not discard its log by itself, because it may be the replica that is elected next.

use headwater_base::Offset;
use headwater_records::batches;

use super::Partition;

impl Partition {
    /// Checks the records that a follower has fetched at `from`, before they are appended.
    pub(super) fn check_for_missed_tombstones(&self, from: Offset, fetched: &[u8], now_ms: i64) {
        let settings = self.settings.load();
        let is_old =
            |time_ms: i64| now_ms.saturating_sub(time_ms) > settings.topic.delete_retention_ms;
        if !settings.topic.cleanup_compact {
            return;
        }

        let search = {
            let mut state = self.state();
            if state.log.log_start_offset() >= from {
                // An empty log has no keys.
                state.complete_at_ms = Some(now_ms);
            }
            if !state.complete_at_ms.is_none_or(is_old) || !lacks_offsets(from, fetched) {
                return;
            }
            // One absence is checked once.
            state.complete_at_ms.replace(i64::MAX).is_none().then(|| state.log.plan_time_search())
        };

        // After a restart, the newest record shows since when the replica may have been behind.
        let newest = search.and_then(|search| search.max_timestamp().ok().flatten());
        if newest.is_none_or(|(newest, _)| is_old(newest.timestamp)) {
            self.directory().counters.late_replicas.add_shared(1);
            tracing::warn!(partition = %self.name, offset = %from,
                "the replica may keep deleted keys, because it was behind its leader for longer \
                 than delete.retention.ms");
        }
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
