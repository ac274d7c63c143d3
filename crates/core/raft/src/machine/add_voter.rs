//! AddRaftVoter: an observer becomes a voter (`AddVoterHandler`).
//!
//! To become a voter, the observer must be caught up and fetching, and a controller that supports
//! the quorum's `kraft.version` must respond at its address. Unlike Kafka, the leader contacts the
//! address last, so that a request for an unknown replica cannot make it connect to an arbitrary
//! host.

use headwater_base::{ErrorCode, NodeId};
use headwater_protocol::messages::add_raft_voter_request::AddRaftVoterRequest;
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::api_versions_response::{
    ApiVersionsResponse, SupportedFeatureKey,
};

use super::voter_change::{
    Stage, VoterChange, VoterChangeError, VoterChangeRequest, all_shown, shown,
};
use super::{Purpose, Raft, State, Ticket};
use crate::log::RaftLog;
use crate::messages::listeners;
use crate::voters::{Endpoint, KRaftVersion, ReplicaKey, VoterNode};

fn aborted(error: ErrorCode, voter: ReplicaKey, since: &str) -> VoterChangeError {
    VoterChangeError(
        error,
        format!("Aborted add voter operation for {} since {since}", shown(voter)),
    )
}

impl<L: RaftLog> Raft<L> {
    pub(super) fn on_add_voter(&mut self, ticket: Ticket, request: &AddRaftVoterRequest) {
        let stage = self.check_new_voter(ticket, request);
        self.await_stage(VoterChangeRequest::Add(ticket), stage);
    }

    fn check_new_voter(
        &mut self,
        ticket: Ticket,
        request: &AddRaftVoterRequest,
    ) -> Result<Stage, VoterChangeError> {
        let key = ReplicaKey::new(NodeId(request.voter_id), request.voter_directory_id);
        self.check_change_request("Add", request.cluster_id.as_deref(), key)?;

        let endpoints = listeners!(request.listeners => Endpoint);
        let listener = &self.config.listener;
        let address = Endpoint::address_on(&endpoints, listener).ok_or_else(|| {
            let why = format!(
                "Add voter request didn't include the endpoint for the default listener {listener}"
            );
            VoterChangeError(ErrorCode::InvalidRequest, why)
        })?;

        self.check_no_change_pending()?;
        self.check_dynamic("adding")?;
        if self.voters().get(key.node_id).is_some() {
            let key = shown(key);
            let voters = all_shown(self.voters());
            let why =
                format!("The voter id for {key} is already part of the set of voters {voters}.");
            return Err(VoterChangeError(ErrorCode::DuplicateVoter, why));
        }

        let lately_ms = self.now.monotonic_ms - self.config.timeouts.fetch_ms;
        let replica = self.leader().and_then(|leader| leader.replicas.of(key));
        if !replica.is_some_and(|replica| {
            replica.last_caught_up_ms >= 0 && replica.heard_at_ms > lately_ms
        }) {
            return Err(aborted(ErrorCode::RequestTimedOut, key, "it is lagging behind"));
        }

        let question = ApiVersionsRequest {
            client_software_name: "headwater".to_owned(),
            client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
            ..ApiVersionsRequest::default()
        };
        self.send(address, Purpose::Versions(ticket), question);

        let voter = VoterNode { key, endpoints, min_kraft_version: 0, max_kraft_version: 0 };
        Ok(Stage::Checking { voter, waits_for_commit: request.ack_when_committed })
    }

    pub(super) fn on_versions(&mut self, ticket: Ticket, response: Option<ApiVersionsResponse>) {
        let State::Leader(leader) = &mut self.state else { return };
        let asker = VoterChangeRequest::Add(ticket);
        let change = leader.change.take_if(|change| change.asker == asker);
        let Some(VoterChange { stage: Stage::Checking { voter, waits_for_commit }, .. }) = change
        else {
            return;
        };
        match self.add_voter(voter, response) {
            Ok(_) if !waits_for_commit => self.answer_change(asker, Ok(())),
            stage => self.await_stage(asker, stage),
        }
    }

    fn add_voter(
        &mut self,
        mut voter: VoterNode,
        response: Option<ApiVersionsResponse>,
    ) -> Result<Stage, VoterChangeError> {
        let Some(response) = response.filter(|response| response.error_code == 0) else {
            return Err(aborted(
                ErrorCode::RequestTimedOut,
                voter.key,
                "it does not respond to API_VERSIONS at its address",
            ));
        };
        if let Some(range) =
            response.supported_features.iter().find(|it| it.name == KRaftVersion::FEATURE_NAME)
        {
            (voter.min_kraft_version, voter.max_kraft_version) =
                (range.min_version, range.max_version);
        }
        if !voter.supports(self.membership().kraft_version) {
            return Err(aborted(
                ErrorCode::InvalidRequest,
                voter.key,
                "it doesn't support the finalized kraft.version",
            ));
        }
        self.append_voters(self.voters().with_updated(voter))
    }

    /// Builds an ApiVersions response that contains only this node's supported range of
    /// `kraft.version`.
    pub(super) fn supported_versions(&self) -> ApiVersionsResponse {
        let range = SupportedFeatureKey {
            name: KRaftVersion::FEATURE_NAME.to_owned(),
            min_version: self.config.local.min_kraft_version,
            max_version: self.config.local.max_kraft_version,
        };
        ApiVersionsResponse { supported_features: vec![range], ..ApiVersionsResponse::default() }
    }
}
