//! EndQuorumEpoch: a leader resigns and lists its preferred successors, longest log first, so that
//! the election needs no timeout.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use headwater_base::{ErrorCode, METADATA_TOPIC, NodeId};
use headwater_protocol::messages::end_quorum_epoch_request::{
    EndQuorumEpochRequest, LeaderEndpoint, PartitionData, ReplicaInfo, TopicData,
};
use headwater_protocol::messages::end_quorum_epoch_response::{
    self as response, EndQuorumEpochResponse,
};

use super::election::TURN_MS;
use super::roles::{election_response, told};
use super::{Purpose, Raft, State};
use crate::log::RaftLog;
use crate::messages::{listeners, the_partition};
use crate::voters::{Endpoint, ReplicaKey};

#[derive(Debug)]
pub(super) struct Resigned {
    /// The other voters, except those that could not be reached.
    reachable: BTreeSet<NodeId>,
}

impl<L: RaftLog> Raft<L> {
    pub(super) fn resign(&mut self) {
        let Some(leader) = self.leader() else { return };

        let mut successors = self.other_voters();
        successors.sort_by_key(|(voter, _)| {
            Reverse(leader.replicas.of(*voter).map(|it| (it.log_end_offset, it.heard_at_ms)))
        });

        let keys = || successors.iter().map(|(key, _)| *key);
        let candidate = |key: ReplicaKey| ReplicaInfo {
            candidate_id: key.node_id.0,
            candidate_directory_id: key.directory_id,
        };
        let partition = PartitionData {
            partition_index: 0,
            leader_id: self.local_id().0,
            leader_epoch: self.election.epoch.0,
            preferred_successors: keys().map(|key| key.node_id.0).collect(),
            preferred_candidates: keys().map(candidate).collect(),
        };
        let request = EndQuorumEpochRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            topics: vec![TopicData {
                topic_name: METADATA_TOPIC.to_owned(),
                partitions: vec![partition],
            }],
            leader_endpoints: listeners!(self.leader_endpoints => LeaderEndpoint),
        };

        self.enter(State::Resigned(Resigned {
            reachable: keys().map(|key| key.node_id).collect(),
        }));
        for (voter, address) in successors {
            self.send(address, Purpose::EndEpoch(voter.node_id), request.clone());
        }
    }

    pub(super) fn on_end_epoch_response(
        &mut self,
        voter: NodeId,
        response: Option<EndQuorumEpochResponse>,
    ) {
        if let Some(response) = &response
            && let Some(partition) = the_partition!(response)
            && self.apply_leader_info(&told!(response, partition))
        {
            return;
        }
        let State::Resigned(resigned) = &mut self.state else { return };
        if response.is_none() {
            resigned.reachable.remove(&voter);
        }
        let has_majority = self.history.latest().voters.is_majority(&resigned.reachable);
        match &mut self.stop_at_ms {
            // Shut down without waiting for a new leader, because the reachable voters have no
            // majority without this node.
            Some(stop_at_ms) if !has_majority && self.requests.is_empty() => {
                *stop_at_ms = self.now.monotonic_ms
            }
            // Leave the Resigned state soon: a removed leader is an observer, gets no
            // BeginQuorumEpoch and must find the new leader.
            None if self.requests.is_empty() => self.schedule_election_within(TURN_MS),
            _ => {}
        }
    }

    pub(super) fn on_end_epoch(
        &mut self,
        listener: &str,
        request: &EndQuorumEpochRequest,
    ) -> EndQuorumEpochResponse {
        let said = the_partition!(request).ok_or(ErrorCode::InvalidRequest);
        let said = match self.check_cluster(request.cluster_id.as_deref()).and(said) {
            Ok(said) => said,
            Err(error) => {
                return EndQuorumEpochResponse { error_code: error.code(), ..Default::default() };
            }
        };
        let outcome = self.check_sender(said.leader_id, said.leader_epoch);
        let is_standing = matches!(self.state, State::Prospective(_))
            && said.leader_epoch == self.election.epoch.0;
        if outcome.is_ok() && !is_standing {
            let leader = NodeId(said.leader_id);
            self.hear_from_leader(
                said.leader_epoch,
                leader,
                listeners!(request.leader_endpoints => Endpoint),
            );
            if self.election.leader_id == Some(leader) {
                self.take_turn(said);
            }
        }
        election_response!(
            response::EndQuorumEpochResponse,
            self.current_leader_info(listener),
            outcome
        )
    }

    fn take_turn(&mut self, said: &PartitionData) {
        let State::Follower(follower) = &mut self.state else { return };
        follower.is_leader_alive = false;
        // Drop in-flight requests, because a late response from the leader that has resigned would
        // mark it as alive again.
        self.requests.clear();
        self.fetcher.pause_until(self.now.monotonic_ms + TURN_MS);
        let candidates = said.preferred_candidates.iter().map(|it| it.candidate_id);
        let successors = candidates.chain(said.preferred_successors.iter().copied());
        let turn = successors.take_while(|id| *id != self.local_id().0).count() as i64;
        self.timeout_at_ms = self.now.monotonic_ms
            + (turn * TURN_MS).min(self.config.timeouts.election_backoff_max_ms);
    }
}
