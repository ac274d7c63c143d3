//! The Raft invariants that are checked after every event. They are debug assertions, so that a
//! peer's message cannot crash a release build.

use headwater_base::{Offset, PlantedBug};

use super::{Raft, Role};
use crate::log::RaftLog;

impl<L: RaftLog> Raft<L> {
    /// Whether a deliberate bug is enabled for simulation tests. The assertions that it could
    /// violate are then skipped, because the simulation's own checks must find it.
    pub(super) fn has_planted_bug(&self) -> bool {
        self.config.planted != PlantedBug::Nothing
    }

    /// Asserts the Raft invariants after an event, for example that the epoch is not below the
    /// persisted one and that the high watermark has not decreased.
    pub(super) fn assert_invariants(&self, old_high_watermark: Offset) {
        if self.has_planted_bug() {
            return;
        }
        let Self { persisted: before, election: after, high_watermark, .. } = self;
        debug_assert!(
            *high_watermark >= old_high_watermark,
            "the high watermark fell from {old_high_watermark} to {high_watermark}"
        );
        debug_assert!(
            after.epoch >= before.epoch,
            "the epoch decreased from {before:?} to {after:?}"
        );
        if after.epoch == before.epoch {
            debug_assert!(
                (after.voted.is_none() && after.leader_id.is_some())
                    || before.voted.is_none_or(|it| after
                        .voted
                        .is_some_and(|vote| vote.node_id == it.node_id)),
                "the vote changed from {before:?} to {after:?}"
            );
            debug_assert!(
                before.leader_id.is_none() || after.leader_id == before.leader_id,
                "the leader changed from {before:?} to {after:?}"
            );
        }
        debug_assert!(self.role_matches_election_state(), "{:?} in {after:?}", self.role());
    }

    fn role_matches_election_state(&self) -> bool {
        match self.role() {
            Role::Leader | Role::Resigned => self.election.leader_id == Some(self.local_id()),
            Role::Candidate => self.election.voted == Some(self.config.local.key),
            Role::Follower => self.election.leader_id.is_some(),
            Role::Unattached | Role::Prospective => true,
        }
    }
}
