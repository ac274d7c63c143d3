//! RemoveRaftVoter: a voter becomes an observer (`RemoveVoterHandler`).
//!
//! A leader that removes itself keeps leading, without counting towards the majority, until the
//! change is committed. The last voter cannot be removed.

use headwater_base::{ErrorCode, NodeId};
use headwater_protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;

use super::voter_change::{Stage, VoterChangeError, VoterChangeRequest, all_shown, shown};
use super::{Raft, Ticket};
use crate::log::RaftLog;
use crate::voters::{ReplicaKey, VoterSet};

impl<L: RaftLog> Raft<L> {
    pub(super) fn on_remove_voter(&mut self, ticket: Ticket, request: &RemoveRaftVoterRequest) {
        let stage = self.remove_voter(request);
        self.await_stage(VoterChangeRequest::Remove(ticket), stage);
    }

    fn remove_voter(
        &mut self,
        request: &RemoveRaftVoterRequest,
    ) -> Result<Stage, VoterChangeError> {
        let key = ReplicaKey::new(NodeId(request.voter_id), request.voter_directory_id);
        self.check_change_request("Remove", request.cluster_id.as_deref(), key)?;
        self.check_no_change_pending()?;
        self.check_dynamic("removing")?;
        let voters = self.voters();
        if !voters.contains(key) || voters.len() == 1 {
            let why = format!(
                "Cannot remove voter {} from the set of voters {}",
                shown(key),
                all_shown(voters)
            );
            return Err(VoterChangeError(ErrorCode::VoterNotFound, why));
        }
        self.append_voters(VoterSet::new(
            voters.iter().filter(|voter| voter.key.node_id != key.node_id).cloned(),
        ))
    }
}
