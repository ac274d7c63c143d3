//! Upgrades the quorum from static voters to a voter set stored in the metadata log (KIP-853,
//! `LeaderState.maybeAppendUpgradedKRaftVersion`).

use super::{Now, ProposalError, Raft};
use crate::control;
use crate::history::Membership;
use crate::log::RaftLog;
use crate::voters::KRaftVersion;

impl<L: RaftLog> Raft<L> {
    /// Upgrades `kraft.version` to the requested level, if the current one is lower. Every voter
    /// must first have reported its directory id, listeners and supported levels to this leader,
    /// because the voters record needs them and a static voter set lacks them. The caller must then
    /// execute the pending actions, as after `step`.
    ///
    /// # Errors
    /// If this node is not an established leader, a voter's support is unconfirmed, or the append
    /// fails. Nothing was appended.
    pub fn upgrade(&mut self, now: Now, kraft_version: KRaftVersion) -> Result<(), ProposalError> {
        let voters = self.leader().ok_or(ProposalError::NotLeader)?.described.clone();
        if kraft_version <= self.membership().kraft_version {
            return Ok(());
        }
        if !voters.ids().eq(self.voters().ids())
            || !voters.iter().all(|voter| voter.supports(kraft_version))
        {
            return Err(ProposalError::NotSupported);
        }
        let batch = control::voters_batch(now.wall_ms, Some(kraft_version), &voters);
        self.propose_with(now, batch, Some(Membership { kraft_version, voters }))
    }
}
