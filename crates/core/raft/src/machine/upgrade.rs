//! From static voters to voters in the log (KIP-853, `LeaderState.maybeAppendUpgradedKRaftVersion`).

use super::{Now, ProposalError, Raft};
use crate::control;
use crate::history::Membership;
use crate::log::RaftLog;
use crate::voters::KRaftVersion;

impl<L: RaftLog> Raft<L> {
    /// Raises `kraft.version`, unless it is that high already. The voters are written with all that a static set does not say:
    /// directories, listeners, levels. So each of them must have told this leader. Actions follow as after a step.
    ///
    /// # Errors
    /// Then nothing was appended.
    pub fn upgrade(&mut self, now: Now, kraft_version: KRaftVersion) -> Result<(), ProposalError> {
        let voters = self.leader().ok_or(ProposalError::NotLeader)?.described.clone();
        if kraft_version <= self.membership().kraft_version {
            return Ok(());
        }
        if !voters.ids().eq(self.voters().ids()) || !voters.iter().all(|voter| voter.supports(kraft_version))
        {
            return Err(ProposalError::NotSupported);
        }
        let batch = control::voters_batch(now.wall_ms, Some(kraft_version), &voters);
        self.propose_with(now, batch, Some(Membership { kraft_version, voters }))
    }
}
