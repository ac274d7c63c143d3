//! BeginQuorumEpoch: a leader announces its epoch and endpoints to the voters that are not fetching
//! from it.

use headwater_base::{ErrorCode, METADATA_TOPIC, NodeId};
use headwater_protocol::messages::begin_quorum_epoch_request::{
    BeginQuorumEpochRequest, LeaderEndpoint, PartitionData, TopicData,
};
use headwater_protocol::messages::begin_quorum_epoch_response::{
    self as response, BeginQuorumEpochResponse,
};

use super::roles::{election_response, told};
use super::{Purpose, Raft, State};
use crate::log::RaftLog;
use crate::messages::{listeners, the_partition};
use crate::voters::Endpoint;

impl<L: RaftLog> Raft<L> {
    pub(super) fn announce_if_due(&mut self) {
        let now_ms = self.now.monotonic_ms;
        let interval_ms = (self.config.timeouts.fetch_ms / 2).max(1);
        if self.leader().is_none_or(|leader| now_ms < leader.announce_at_ms) {
            return;
        }

        let mut silent = self.other_voters();
        let State::Leader(leader) = &mut self.state else { return };
        leader.announce_at_ms = now_ms + interval_ms;
        silent.retain(|(voter, _)| {
            leader.replicas.of(*voter).is_none_or(|it| it.heard_at_ms + interval_ms <= now_ms)
        });

        for (voter, address) in silent {
            let partition = PartitionData {
                partition_index: 0,
                voter_directory_id: voter.directory_id,
                leader_id: self.local_id().0,
                leader_epoch: self.election.epoch.0,
            };
            let request = BeginQuorumEpochRequest {
                cluster_id: Some(self.config.cluster_id.clone()),
                voter_id: voter.node_id.0,
                topics: vec![TopicData {
                    topic_name: METADATA_TOPIC.to_owned(),
                    partitions: vec![partition],
                }],
                leader_endpoints: listeners!(self.leader_endpoints => LeaderEndpoint),
            };
            self.send(address, Purpose::BeginEpoch, request);
        }
    }

    pub(super) fn on_begin_epoch_response(&mut self, response: Option<BeginQuorumEpochResponse>) {
        if let Some(response) = &response
            && let Some(partition) = the_partition!(response)
        {
            self.apply_leader_info(&told!(response, partition));
        }
    }

    pub(super) fn on_begin_epoch(
        &mut self,
        listener: &str,
        request: &BeginQuorumEpochRequest,
    ) -> BeginQuorumEpochResponse {
        let said = the_partition!(request).ok_or(ErrorCode::InvalidRequest);
        let said = match self.check_cluster(request.cluster_id.as_deref()).and(said) {
            Ok(said) => said,
            Err(error) => {
                return BeginQuorumEpochResponse { error_code: error.code(), ..Default::default() };
            }
        };
        let outcome = self.check_sender(said.leader_id, said.leader_epoch).and_then(|()| {
            let endpoints = listeners!(request.leader_endpoints => Endpoint);
            self.hear_from_leader(said.leader_epoch, NodeId(said.leader_id), endpoints);
            self.check_receiver(request.voter_id, said.voter_directory_id)
        });
        election_response!(
            response::BeginQuorumEpochResponse,
            self.current_leader_info(listener),
            outcome
        )
    }
}
