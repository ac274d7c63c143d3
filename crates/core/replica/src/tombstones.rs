//! Decides whether a follower of a compacted topic can have missed a tombstone. The same rules
//! apply to transaction markers.
//!
//! A follower that fetches across a compaction gap cannot see what was removed there. It has missed
//! no tombstone for one of its records if one of these is true:
//!
//! - The leader reports that no tombstone has expired from the fetch offset on.
//! - The leader cannot tell, and the follower's newest record is so young that no later tombstone
//!   can have expired ([`tombstones_may_have_expired`]).
//! - It has copied its whole log from the current leader without a long pause ([`CatchUp`]). The
//!   leader keeps the tombstones ahead of such a follower ([`Leader::tombstones_needed_from`]), so
//!   the copy may take longer than `delete.retention.ms`.

use headwater_base::{LeaderEpoch, NodeId, Offset};

use crate::Leader;

/// How long a leader keeps tombstones for a follower that has stopped catching up.
const LEADER_WAITS_MS: i64 = 60 * 60 * 1_000;
/// The longest pause after which a follower still relies on that. The time between two reads of the
/// leader can span two pauses of the follower.
const MAX_PAUSE_MS: i64 = LEADER_WAITS_MS / 3;

/// Whether any replica can have removed a tombstone that was written after a record with the
/// timestamp `newest_ms`. A timestamp can be up to `max_ahead_ms` later than its record's append.
/// Half of `delete.retention.ms` is a margin for the difference between the brokers' clocks.
#[must_use]
pub fn tombstones_may_have_expired(
    newest_ms: i64,
    max_ahead_ms: i64,
    delete_retention_ms: i64,
    now_ms: i64,
) -> bool {
    let max_age_ms = now_ms.saturating_sub(newest_ms).saturating_add(max_ahead_ms);
    // A negative age means that the timestamp or the clock is wrong.
    !(0..delete_retention_ms / 2).contains(&max_age_ms)
}

/// A follower's progress in copying a leader's log from its start.
#[derive(Clone, Copy, Debug)]
pub struct CatchUp {
    /// The leader epoch in which the copy began.
    pub epoch: LeaderEpoch,
    /// When the follower last received records that it was behind on.
    pub progress_ms: i64,
}

impl CatchUp {
    /// Whether the leader of `epoch` still has every tombstone for the records copied so far.
    #[must_use]
    pub fn is_uninterrupted(self, epoch: LeaderEpoch, now_ms: i64) -> bool {
        self.epoch == epoch && (now_ms - self.progress_ms).abs() <= MAX_PAUSE_MS
    }
}

/// The tombstones that a leader keeps for one follower.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NeededTombstones {
    from: Offset,
    until_ms: i64,
}

impl Leader {
    /// The offset from which compaction must keep expired tombstones and transaction markers,
    /// because a follower is catching up.
    #[must_use]
    pub fn tombstones_needed_from(&self, now_ms: i64) -> Option<Offset> {
        let needed = self.followers.values().filter_map(|follower| follower.needed_tombstones);
        needed.filter(|it| now_ms < it.until_ms).map(|it| it.from).min()
    }

    /// Updates the tombstones that `node` needs after its fetch at offset `from`.
    pub(crate) fn note_needed_tombstones(&mut self, node: NodeId, from: Offset, now_ms: i64) {
        let is_in_sync = from >= self.join_offset() && self.registration.isr.contains(&node);
        let Some(follower) = self.followers.get_mut(&node) else { return };

        match &mut follower.needed_tombstones {
            None if is_in_sync => {}
            // Only progress extends the wait, so a follower with a full disk cannot do so.
            Some(needed) if is_in_sync || needed.from == from => needed.from = from,
            needed => *needed = Some(NeededTombstones { from, until_ms: now_ms + LEADER_WAITS_MS }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Progress, Registration};

    #[test]
    fn only_a_young_and_plausible_timestamp_rules_out_expired_tombstones() {
        for (newest_ms, max_ahead_ms, retention_ms, expected) in [
            (900, 10, 400, false),
            (1_010, 10, 400, false),
            (810, 10, 400, true),
            (1_011, 10, 400, true),
            (1_000, i64::MAX, 400, true),
            (1_000, 0, 0, true),
        ] {
            let found = tombstones_may_have_expired(newest_ms, max_ahead_ms, retention_ms, 1_000);
            assert_eq!(found, expected, "{newest_ms}, {max_ahead_ms}, {retention_ms}");
        }
    }

    #[test]
    fn a_leader_keeps_tombstones_only_for_a_follower_that_is_catching_up() {
        let registration = Registration {
            leader_epoch: LeaderEpoch(1),
            partition_epoch: 1,
            replicas: [1, 2, 3].map(NodeId).into(),
            isr: [1, 2].map(NodeId).into(),
        };
        let mut leader = Leader::new(NodeId(1), registration, Offset(100), Offset(100), 0);
        let mut fetch = |node, from, now_ms| {
            let progress =
                Progress { broker_epoch: 1, log_start_offset: Offset(0), end_offset: Offset(from) };
            assert!(leader.fetched(NodeId(node), progress, now_ms));
            leader.tombstones_needed_from(now_ms).map(|offset| offset.0)
        };

        assert_eq!(fetch(2, 100, 0), None);
        assert_eq!(fetch(3, 0, 0), Some(0));
        assert_eq!(fetch(3, 40, 10), Some(40));
        assert_eq!(fetch(2, 100, LEADER_WAITS_MS + 9), Some(40));
        assert_eq!(fetch(3, 40, LEADER_WAITS_MS + 10), None, "the follower makes no progress");
    }
}
