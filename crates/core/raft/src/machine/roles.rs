//! The Raft roles, and the transitions on learning of a new epoch or leader (`QuorumState`).

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};

use super::election::Ballot;
use super::end_epoch::Resigned;
use super::leader::Leader;
use super::{Action, NEVER, Raft, StartError};
use crate::election_state::ElectionState;
use crate::log::RaftLog;
use crate::recovery;
use crate::voters::{Endpoint, KRaftVersion, ReplicaKey};

/// The most that one request may raise the epoch; otherwise a bad request could exhaust all epochs.
/// A replica that really lags this far learns the epoch from the responses to its own requests.
const LARGEST_EPOCH_STEP: i32 = 1_000_000;

/// The current Raft role of a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// The replica has no leader to follow.
    #[default]
    Unattached,
    /// The replica fetches from the leader.
    Follower,
    /// The replica requests pre-votes.
    Prospective,
    /// The replica requests votes in a new epoch.
    Candidate,
    /// The replica has won the election.
    Leader,
    /// The replica has given up its leadership of this epoch.
    Resigned,
}

/// The node's current Raft role, such as follower, candidate or leader, with the state specific to
/// that role.
#[derive(Debug)]
pub(super) enum State {
    Unattached,
    Follower(Follower),
    Prospective(Ballot),
    Candidate(Ballot),
    Leader(Box<Leader>),
    Resigned(Resigned),
}

#[derive(Debug, Default)]
pub(super) struct Follower {
    /// The leader has responded to a fetch, and there has been no sign of its failure since.
    pub is_leader_alive: bool,
    /// The high watermark that the leader last sent; it may exceed the local log end offset.
    pub leader_high_watermark: Option<Offset>,
    /// The leader knows this voter's directory id and supported `kraft.version` levels.
    pub has_updated_leader: bool,
    /// The earliest time at which this follower may send the leader another request to change its
    /// own voter entry.
    pub own_entry_at_ms: i64,
}

/// The leader information in a response.
pub(super) struct LeaderInfo<'a> {
    pub epoch: i32,
    pub leader_id: i32,
    pub address: Option<(&'a str, u16)>,
}

impl<L: RaftLog> Raft<L> {
    #[must_use]
    pub fn role(&self) -> Role {
        match self.state {
            State::Unattached => Role::Unattached,
            State::Follower(_) => Role::Follower,
            State::Prospective(_) => Role::Prospective,
            State::Candidate(_) => Role::Candidate,
            State::Leader(_) => Role::Leader,
            State::Resigned(_) => Role::Resigned,
        }
    }

    /// Whether this voter has detected that the quorum was recovered without it. The node must then
    /// stop and rejoin with an empty log.
    #[must_use]
    pub fn is_superseded(&self) -> bool {
        self.is_superseded
    }

    /// The address of the current epoch's leader, if it is known.
    #[must_use]
    pub fn leader_address(&self) -> Option<HostPort> {
        Endpoint::address_on(&self.leader_endpoints, &self.config.listener)
    }

    /// Switches the replica to a new Raft role: restarts the role's timeout, forgets in-flight
    /// requests, resets fetching, and ends its leadership if it was the leader.
    pub(super) fn enter(&mut self, state: State) {
        let timeout_ms = match state {
            State::Follower(_) => self.config.timeouts.fetch_ms,
            _ => self.election_timeout_ms(),
        };
        self.timeout_at_ms = self.now.monotonic_ms + timeout_ms;
        self.requests.clear();
        self.fetcher.begin_anew();
        if let State::Leader(leader) = std::mem::replace(&mut self.state, state) {
            self.end_leadership(*leader);
        }
    }

    pub(super) fn enter_epoch(&mut self, epoch: LeaderEpoch) {
        debug_assert!(
            epoch > self.election.epoch,
            "entering {epoch:?} would erase {:?}",
            self.election
        );
        self.election = ElectionState::of(epoch);
        self.leader_endpoints.clear();
        self.enter(State::Unattached);
    }

    pub(super) fn enter_next_epoch(&mut self) {
        match self.election.epoch.0.checked_add(1) {
            Some(next) => self.enter_epoch(LeaderEpoch(next)),
            None => self.actions.push_back(Action::Fail(StartError::EpochsExhausted.to_string())),
        }
    }

    /// Follows the leader of this epoch. Missing endpoints are taken from the voter set.
    pub(super) fn follow(&mut self, leader: NodeId, mut endpoints: Vec<Endpoint>) {
        let of_voter = self.voters().get(leader).into_iter().flat_map(|voter| &voter.endpoints);
        for known in self.leader_endpoints.iter().chain(of_voter) {
            if endpoints.iter().all(|told| told.name != known.name) {
                endpoints.push(known.clone());
            }
        }
        self.election.leader_id = Some(leader);
        self.leader_endpoints = endpoints;
        if !matches!(self.state, State::Follower(_)) {
            self.enter(State::Follower(Follower::default()));
        }
    }

    /// Handles a request from the leader of `epoch`, which is the current epoch or a later one.
    pub(super) fn hear_from_leader(
        &mut self,
        epoch: i32,
        leader: NodeId,
        endpoints: Vec<Endpoint>,
    ) {
        if epoch > self.election.epoch.0 {
            self.enter_epoch(LeaderEpoch(epoch));
        }
        if self.election.leader_id.is_none_or(|known| known == leader) {
            self.follow(leader, endpoints);
        }
    }

    /// Applies the leader id and epoch reported in a response. Returns true if this replica's role
    /// changed, which makes the rest of the response obsolete.
    pub(super) fn apply_leader_info(&mut self, told: &LeaderInfo<'_>) -> bool {
        if self.may_be_candidate()
            && recovery::lies_between(self.election.epoch, LeaderEpoch(told.epoch))
        {
            self.is_superseded = true;
            return false;
        }

        let leader = Some(NodeId(told.leader_id)).filter(|id| id.0 >= 0 && *id != self.local_id());
        // An observer advances to a later epoch only if that epoch has a known leader. Otherwise it
        // could be stuck, unable to fetch, in an epoch that never elects one.
        let is_later =
            told.epoch > self.election.epoch.0 && (leader.is_some() || self.may_be_candidate());
        if is_later {
            self.enter_epoch(LeaderEpoch(told.epoch));
        }

        let Some(leader) = leader.filter(|_| told.epoch == self.election.epoch.0) else {
            return is_later;
        };

        let is_new = self.election.leader_id.is_none();
        let has_moved = |(host, port)| {
            self.leader_endpoints.iter().all(|it| it.host != host || it.port != port)
        };
        let is_followed =
            matches!(self.state, State::Follower(_)) && self.election.leader_id == Some(leader);
        if is_new || (is_followed && told.address.is_some_and(has_moved)) {
            let name = self.config.listener.clone();
            let endpoint =
                told.address.map(|(host, port)| Endpoint { name, host: host.to_owned(), port });
            self.follow(leader, endpoint.into_iter().collect());
        }

        is_new
    }

    /// Returns the leader id, epoch and address to include in a response on `listener`. The leader
    /// is omitted if its endpoints are unknown, because an Apache Kafka replica could not connect
    /// to it.
    pub(super) fn current_leader_info(&self, listener: &str) -> LeaderInfo<'_> {
        let leader = self.election.leader_id.filter(|_| !self.leader_endpoints.is_empty());
        let endpoint = self.leader_endpoints.iter().find(|endpoint| endpoint.name == listener);
        LeaderInfo {
            epoch: self.election.epoch.0,
            leader_id: leader.unwrap_or(NodeId::NONE).0,
            address: endpoint.map(|endpoint| (endpoint.host.as_str(), endpoint.port)),
        }
    }

    /// This node's endpoints. Addresses from `controller.quorum.voters` are preferred, as a
    /// listener may be bound to a wildcard.
    pub(super) fn own_endpoints(&self) -> Vec<Endpoint> {
        let is_static = self.membership().kraft_version == KRaftVersion::V0;
        let listed = self
            .voters()
            .get(self.local_id())
            .filter(|_| is_static)
            .map_or(&[][..], |it| &it.endpoints);
        let better =
            |own: &Endpoint| listed.iter().find(|it| it.name == own.name).unwrap_or(own).clone();
        self.config.local.endpoints.iter().map(better).collect()
    }

    /// The other voters, and where they are reached.
    pub(super) fn other_voters(&self) -> Vec<(ReplicaKey, HostPort)> {
        let others = self.voters().iter().filter(|voter| voter.key.node_id != self.local_id());
        others
            .filter_map(|it| {
                Some((it.key, Endpoint::address_on(&it.endpoints, &self.config.listener)?))
            })
            .collect()
    }

    pub(super) fn role_ends_at_ms(&self) -> i64 {
        match &self.state {
            _ if self.stop_at_ms.is_some() => NEVER,
            State::Unattached | State::Follower(_) if !self.may_be_candidate() => NEVER,
            State::Leader(leader) => self.check_quorum_at_ms(leader),
            _ => self.timeout_at_ms,
        }
    }

    pub(super) fn on_timeout(&mut self) {
        match self.state {
            State::Unattached | State::Follower(_) => self.become_prospective(),
            State::Prospective(_) | State::Candidate(_) => self.lose_election(),
            State::Leader(_) => self.resign(),
            State::Resigned(_) => self.enter_next_epoch(),
        }
    }

    /// Validates a request from a candidate or a leader (`validateVoterOnlyRequest`).
    pub(super) fn check_sender(&self, node_id: i32, epoch: i32) -> Result<(), ErrorCode> {
        match self.election.epoch.0 {
            ours if epoch < ours => Err(ErrorCode::FencedLeaderEpoch),
            _ if node_id < 0 || node_id == self.local_id().0 => Err(ErrorCode::InvalidRequest),
            ours if epoch - ours > LARGEST_EPOCH_STEP => Err(ErrorCode::UnknownLeaderEpoch),
            _ => Ok(()),
        }
    }

    /// Fails with INVALID_VOTER_KEY if a request is addressed to another replica, such as one that
    /// previously had this address or node id.
    pub(super) fn check_receiver(&self, node_id: i32, directory_id: Uuid) -> Result<(), ErrorCode> {
        let is_meant = node_id < 0
            || ReplicaKey::new(NodeId(node_id), directory_id).names(self.config.local.key);
        if is_meant { Ok(()) } else { Err(ErrorCode::InvalidVoterKey) }
    }

    /// Validates a request to the leader of `epoch` (`validateLeaderOnlyRequest`).
    pub(super) fn check_leader(&self, epoch: i32) -> Result<(), ErrorCode> {
        match self.election.epoch.0 {
            ours if epoch < ours => Err(ErrorCode::FencedLeaderEpoch),
            ours if epoch > ours => Err(ErrorCode::UnknownLeaderEpoch),
            _ if self.role() != Role::Leader => Err(ErrorCode::NotLeaderOrFollower),
            _ => Ok(()),
        }
    }
}

/// Extracts the current leader from a response: `$said` has the leader id and epoch, and
/// `$response` may have the leader's address.
macro_rules! told {
    ($response:expr, $said:expr) => {
        $crate::machine::roles::LeaderInfo {
            epoch: $said.leader_epoch,
            leader_id: $said.leader_id,
            address: $response
                .node_endpoints
                .iter()
                .find(|endpoint| endpoint.node_id == $said.leader_id)
                .and_then(|endpoint| {
                    Some((endpoint.host.as_str(), u16::try_from(i64::from(endpoint.port)).ok()?))
                }),
        }
    };
}
pub(super) use told;

/// Builds a Vote, BeginQuorumEpoch or EndQuorumEpoch response. The three have the same structure
/// but distinct Rust types.
macro_rules! election_response {
    ($module:ident::$response:ident, $told:expr, $outcome:expr $(, $field:ident)?) => {{
        let told = $told;
        let partition = $module::PartitionData {
            partition_index: 0,
            error_code: $outcome.err().map_or(0, ErrorCode::code),
            leader_id: told.leader_id,
            leader_epoch: told.epoch,
            $($field,)?
        };
        let endpoint = |(host, port): (&str, u16)| $module::NodeEndpoint { node_id: told.leader_id, host: host.to_owned(), port };
        $module::$response {
            error_code: 0,
            topics: vec![$module::TopicData { topic_name: $crate::METADATA_TOPIC.to_owned(), partitions: vec![partition] }],
            node_endpoints: told.address.map(endpoint).into_iter().collect(),
        }
    }};
}
pub(super) use election_response;
