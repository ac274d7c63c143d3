//! UpdateRaftVoter, and how a controller keeps its own entry in the voter set up to date
//! (`UpdateVoterHandler`).
//!
//! | This replica | asks the leader |
//! |---|---|
//! | votes at `kraft.version` 0 | to note its directory and levels, which an upgrade needs |
//! | votes, and its entry has other listeners or levels | to update the entry |
//! | observes with `controller.quorum.auto.join.enable` | to remove a voter that has its id and another directory, then to add it |

use headwater_base::{ErrorCode, NodeId};
use headwater_protocol::messages::add_raft_voter_request::{
    AddRaftVoterRequest, Listener as NewListener,
};
use headwater_protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use headwater_protocol::messages::update_raft_voter_request::{
    KRaftVersionFeature, Listener, UpdateRaftVoterRequest,
};
use headwater_protocol::messages::update_raft_voter_response::{
    CurrentLeader, UpdateRaftVoterResponse,
};

use super::{NEVER, Purpose, Raft, State};
use crate::log::RaftLog;
use crate::messages::{Request, listeners};
use crate::voters::{Endpoint, KRaftVersion, ReplicaKey, VoterNode};

impl<L: RaftLog> Raft<L> {
    pub(super) fn is_own_entry_outdated(&self) -> bool {
        self.is_voter()
            && self
                .voters()
                .get(self.local_id())
                .is_some_and(|entry| !entry.is_same(&self.config.local))
    }

    /// Requests a change of this replica's voter entry if needed. It needs no timer, because it
    /// runs after every fetch response.
    pub(super) fn update_own_entry(&mut self) {
        let State::Follower(follower) = &self.state else { return };
        if !self.config.is_controller
            || !self.is_caught_up()
            || self.now.monotonic_ms < follower.own_entry_at_ms
        {
            return;
        }
        let request = match self.membership().kraft_version {
            KRaftVersion::V0 if self.is_voter() && !follower.has_updated_leader => {
                self.update_request()
            }
            KRaftVersion::V1 if self.is_own_entry_outdated() => self.update_request(),
            KRaftVersion::V1 if self.config.auto_join && !self.is_voter() => self.join_request(),
            _ => return,
        };
        if let Some(leader) = self.leader_address()
            && let State::Follower(follower) = &mut self.state
        {
            follower.own_entry_at_ms = NEVER;
            self.send(leader, Purpose::OwnEntry, request);
        }
    }

    fn update_request(&self) -> Request {
        let local = &self.config.local;
        Request::from(UpdateRaftVoterRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            current_leader_epoch: self.election.epoch.0,
            voter_id: local.key.node_id.0,
            voter_directory_id: local.key.directory_id,
            listeners: listeners!(local.endpoints => Listener),
            kraft_version_feature: KRaftVersionFeature {
                min_supported_version: local.min_kraft_version,
                max_supported_version: local.max_kraft_version,
            },
        })
    }

    fn join_request(&self) -> Request {
        let cluster_id = Some(self.config.cluster_id.clone());
        let voter_id = self.local_id().0;
        match self.voters().get(self.local_id()) {
            Some(old) => RemoveRaftVoterRequest {
                cluster_id,
                voter_id,
                voter_directory_id: old.key.directory_id,
            }
            .into(),
            None => Request::from(AddRaftVoterRequest {
                cluster_id,
                timeout_ms: i32::try_from(self.config.timeouts.request_ms).unwrap_or(i32::MAX),
                voter_id,
                voter_directory_id: self.config.local.key.directory_id,
                listeners: listeners!(self.config.local.endpoints => NewListener),
                ack_when_committed: true,
            }),
        }
    }

    /// Handles the response to a request that changes this replica's voter entry. The response
    /// matters only at `kraft.version` 0; otherwise the change arrives through the metadata log.
    pub(super) fn on_own_entry_response(&mut self, update: Option<UpdateRaftVoterResponse>) {
        let State::Follower(follower) = &mut self.state else { return };
        let is_settled = |error| {
            matches!(ErrorCode::from_code(error), ErrorCode::None | ErrorCode::UnsupportedVersion)
        };
        follower.has_updated_leader |=
            update.is_some_and(|response| is_settled(response.error_code));
        follower.own_entry_at_ms = self.now.monotonic_ms + self.config.timeouts.fetch_ms / 8;
    }

    pub(super) fn on_update_voter(
        &mut self,
        listener: &str,
        request: &UpdateRaftVoterRequest,
    ) -> UpdateRaftVoterResponse {
        let error_code = self.update_voter(request).err().map_or(0, ErrorCode::code);
        let told = self.current_leader_info(listener);
        let (host, port) = told.address.unwrap_or_default();
        let current_leader = CurrentLeader {
            leader_id: told.leader_id,
            leader_epoch: told.epoch,
            host: host.to_owned(),
            port: i32::from(port),
        };
        UpdateRaftVoterResponse { throttle_time_ms: 0, error_code, current_leader }
    }

    fn update_voter(&mut self, request: &UpdateRaftVoterRequest) -> Result<(), ErrorCode> {
        self.check_cluster(request.cluster_id.as_deref())?;
        self.check_leader(request.current_leader_epoch)?;

        let voter = VoterNode {
            key: ReplicaKey::new(NodeId(request.voter_id), request.voter_directory_id),
            endpoints: listeners!(request.listeners => Endpoint),
            min_kraft_version: request.kraft_version_feature.min_supported_version,
            max_kraft_version: request.kraft_version_feature.max_supported_version,
        };
        let version = self.membership().kraft_version;
        if request.voter_id < 0
            || request.voter_directory_id.is_zero()
            || Endpoint::address_on(&voter.endpoints, &self.config.listener).is_none()
            || voter.min_kraft_version < 0
            || !voter.supports(version)
        {
            return Err(ErrorCode::InvalidRequest);
        }

        self.check_no_change_pending().map_err(|refusal| refusal.0)?;
        let entry = self
            .voters()
            .iter()
            .find(|entry| entry.key.names(voter.key))
            .ok_or(ErrorCode::VoterNotFound)?;

        let is_news = !entry.is_same(&voter);
        match &mut self.state {
            State::Leader(leader) if version == KRaftVersion::V0 => {
                leader.described = leader.described.with_updated(voter)
            }
            _ if is_news => drop(
                self.append_voters(self.voters().with_updated(voter))
                    .map_err(|refusal| refusal.0)?,
            ),
            _ => {}
        }
        Ok(())
    }
}
