//! The Raft state machine.
//!
//! | Role | On | Next |
//! |---|---|---|
//! | any | a later epoch | Follower if its leader is known, else Unattached |
//! | Unattached, Prospective, Candidate | the leader of this epoch | Follower |
//! | Unattached, Follower | timeout, if this replica votes | Prospective |
//! | Prospective | pre-votes of a majority | Candidate in the next epoch |
//! | Candidate | votes of a majority | Leader |
//! | Prospective, Candidate | a majority is impossible, or timeout | Follower if the epoch has a leader, else Unattached |
//! | Leader | no fetches of a majority, its own removal is committed, shutdown | Resigned |
//! | Resigned | all EndQuorumEpoch requests are done, or timeout | Unattached in the next epoch |
//!
//! An observer is always Unattached or Follower. Each step first applies the event to the state. A
//! changed epoch, vote or leader is then persisted before any other action. Finally `proceed`
//! starts the work that is due in the new state.
//!
//! Kafka detects a failed leader only by timeouts. This implementation also treats a refused
//! connection as a failure and requests pre-votes immediately. That cannot depose a leader from
//! which a majority still fetches, because those voters reject the pre-vote.

mod add_voter;
mod begin_epoch;
mod config;
mod download;
mod election;
mod end_epoch;
mod events;
mod fetch;
mod fetch_position;
mod fetch_snapshot;
mod fetcher;
mod invariants;
mod leader;
mod remove_voter;
mod replicas;
mod roles;
mod start;
mod update_voter;
mod upgrade;
mod vote;
mod voter_change;

use std::collections::{BTreeMap, VecDeque};

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, NodeId, Offset, planted};

use crate::election_state::ElectionState;
use crate::history::{Membership, VoterHistory};
use crate::log::RaftLog;
use crate::messages::{Request, Response};
use crate::voters::{Endpoint, VoterSet};
use fetcher::Fetcher;
use roles::State;

pub use config::{Config, Timeouts};
pub use events::{Action, Event, NoResponse, Now, RequestId, Ticket};
pub use leader::ProposalError;
pub use replicas::{ReplicaState, Replication};
pub use roles::Role;
pub use start::StartError;

/// A deadline that never expires.
const NEVER: i64 = i64::MAX;

/// Why a request was sent.
#[derive(Clone, Debug)]
enum Purpose {
    Vote(NodeId),
    BeginEpoch,
    EndEpoch(NodeId),
    Fetch(HostPort),
    /// ApiVersions, to check which levels of `kraft.version` a new voter supports.
    Versions(Ticket),
    /// A request to change this replica's own entry in the voter set.
    OwnEntry,
}

/// The Raft state machine of one replica, driven by a single owner.
#[derive(Debug)]
pub struct Raft<L> {
    config: Config,
    log: L,
    history: VoterHistory,
    state: State,
    /// The time at which the current role times out.
    timeout_at_ms: i64,
    election: ElectionState,
    /// The election state that is on disk or being written.
    persisted: ElectionState,
    /// Where the leader of this epoch listens; empty if that is not known.
    leader_endpoints: Vec<Endpoint>,
    /// Elections that were lost since there last was a leader.
    lost_elections: u32,
    high_watermark: Offset,
    durable_end_offset: Offset,
    /// The log end offset at the start of the sync in progress.
    syncing: Option<Offset>,
    fetcher: Fetcher,
    /// In-flight requests. A role change clears them, so that their responses are ignored.
    requests: BTreeMap<RequestId, Purpose>,
    next_request: u64,
    /// During shutdown: the time until which this replica stays up, because other voters may need
    /// its vote.
    stop_at_ms: Option<i64>,
    /// Whether this voter has detected that the quorum was recovered without it.
    is_superseded: bool,
    now: Now,
    actions: VecDeque<Action>,
}

impl<L: RaftLog> Raft<L> {
    /// Advances the Raft state machine by one event. The caller must then perform all I/O that
    /// [`Raft::next_action`] returns before passing another event, except for the events that this
    /// I/O itself requires.
    pub fn step(&mut self, now: Now, event: Event) {
        self.now = now;
        let first_action = self.actions.len();
        let high_watermark = self.high_watermark;

        match event {
            Event::Time => self.on_time(),
            Event::Request { ticket, listener, request } => {
                self.on_request(ticket, &listener, request)
            }
            Event::Response { id, response } => self.on_response(id, response),
            Event::ElectionStatePersisted => self.on_persisted(),
            Event::Synced => {
                self.durable_end_offset =
                    self.syncing.take().expect("acknowledges a sync that was under way");
                debug_assert!(
                    self.durable_end_offset <= self.log.end().offset || self.has_planted_bug(),
                    "the log was truncated during a sync"
                );
            }
            Event::SnapshotInstalled(header) => self.on_snapshot_installed(header),
            Event::Shutdown => self.on_shutdown(),
        }

        self.assert_invariants(high_watermark);
        if self.election == self.persisted {
            self.proceed();
        } else {
            self.persisted = self.election;
            planted!(self.config.planted, VoteNotPersisted, {
                let without_vote = ElectionState { voted: None, ..self.election };
                return self
                    .actions
                    .insert(first_action, Action::PersistElectionState(without_vote));
            });
            self.actions.insert(first_action, Action::PersistElectionState(self.election));
        }
    }

    /// Dequeues the next operation, such as sending a request or syncing the log, that the caller
    /// must perform for the Raft state machine.
    pub fn next_action(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// When [`Event::Time`] is due, by the clock of [`Now::monotonic_ms`].
    #[must_use]
    pub fn deadline_ms(&self) -> Option<i64> {
        let deadlines = [self.role_ends_at_ms(), self.next_fetch_ms(), self.leader_deadline_ms()];
        deadlines.into_iter().chain(self.stop_at_ms).min().filter(|at_ms| *at_ms != NEVER)
    }

    fn on_time(&mut self) {
        if self.role_ends_at_ms() <= self.now.monotonic_ms {
            self.on_timeout();
        }
    }

    fn on_request(&mut self, ticket: Ticket, listener: &str, request: Request) {
        let response: Response = match request {
            Request::Vote(request) => self.on_vote(listener, &request).into(),
            Request::BeginQuorumEpoch(request) => self.on_begin_epoch(listener, &request).into(),
            Request::EndQuorumEpoch(request) => self.on_end_epoch(listener, &request).into(),
            Request::UpdateRaftVoter(request) => self.on_update_voter(listener, &request).into(),
            Request::ApiVersions(_) => self.supported_versions().into(),
            Request::Fetch(request) => return self.on_fetch(ticket, listener, &request),
            Request::FetchSnapshot(request) => {
                return self.on_fetch_snapshot(ticket, listener, &request);
            }
            Request::AddRaftVoter(request) => return self.on_add_voter(ticket, &request),
            Request::RemoveRaftVoter(request) => return self.on_remove_voter(ticket, &request),
        };
        self.answer(ticket, response);
    }

    fn on_response(&mut self, id: RequestId, response: Result<Response, NoResponse>) {
        fn typed<R: TryFrom<Response>>(response: Result<Response, NoResponse>) -> Option<R> {
            response.ok()?.try_into().ok()
        }
        match self.requests.remove(&id) {
            Some(Purpose::Vote(voter)) => self.on_vote_response(voter, typed(response)),
            Some(Purpose::BeginEpoch) => self.on_begin_epoch_response(typed(response)),
            Some(Purpose::EndEpoch(voter)) => self.on_end_epoch_response(voter, typed(response)),
            Some(Purpose::Fetch(asked)) => self.on_fetch_response(&asked, response),
            Some(Purpose::Versions(ticket)) => self.on_versions(ticket, typed(response)),
            Some(Purpose::OwnEntry) => self.on_own_entry_response(typed(response)),
            None => {}
        }
    }

    /// Starts pending syncs, fetches and leader work. Never changes the epoch, vote or leader.
    fn proceed(&mut self) {
        if self.must_sync() && self.syncing.is_none() {
            self.syncing = Some(self.log.end().offset);
            self.actions.push_back(Action::Sync);
        }
        self.lead();
        self.fetch_if_due();
        self.update_own_entry();
    }

    /// Whether this controller has unsynced records. Observers that may become voters sync too,
    /// because their fetch offsets count towards the high watermark as soon as they are added.
    fn must_sync(&self) -> bool {
        self.config.is_controller && self.durable_end_offset < self.log.end().offset
    }

    fn send(&mut self, to: HostPort, purpose: Purpose, request: impl Into<Request>) {
        let id = RequestId(self.next_request);
        self.next_request += 1;
        self.requests.insert(id, purpose);
        self.actions.push_back(Action::Send { id, to, request: request.into() });
    }

    fn answer(&mut self, ticket: Ticket, response: impl Into<Response>) {
        self.actions.push_back(Action::Answer { ticket, response: response.into() });
    }

    /// Validates a request's cluster id, which is optional.
    fn check_cluster(&self, cluster_id: Option<&str>) -> Result<(), ErrorCode> {
        match cluster_id {
            Some(id) if id != self.config.cluster_id => Err(ErrorCode::InconsistentClusterId),
            _ => Ok(()),
        }
    }

    fn local_id(&self) -> NodeId {
        self.config.local.key.node_id
    }

    pub fn log(&self) -> &L {
        &self.log
    }

    /// Mutable access to the metadata log, for the caller's syncs, reads and snapshot management.
    /// Only the Raft state machine itself may append or truncate.
    pub fn log_mut(&mut self) -> &mut L {
        &mut self.log
    }

    /// The epoch, its leader and this replica's vote.
    #[must_use]
    pub fn election(&self) -> ElectionState {
        self.election
    }

    /// The high watermark: the offset below which records are known to be committed.
    #[must_use]
    pub fn high_watermark(&self) -> Offset {
        self.high_watermark
    }

    /// The voter set and `kraft.version` at the log end.
    #[must_use]
    pub fn membership(&self) -> &Membership {
        self.history.latest()
    }

    /// The voter set and `kraft.version` for a snapshot that ends at `end_offset`.
    #[must_use]
    pub fn membership_at(&self, end_offset: Offset) -> &Membership {
        planted!(self.config.planted, SnapshotWithLatestVoters, return self.membership());
        self.history.at(end_offset)
    }

    fn voters(&self) -> &VoterSet {
        &self.membership().voters
    }

    /// Whether this replica votes.
    #[must_use]
    pub fn is_voter(&self) -> bool {
        self.config.is_controller && self.voters().contains(self.config.local.key)
    }

    /// Whether this replica is the only voter. It then wins every election, and all of its log will
    /// be committed.
    #[must_use]
    pub fn is_only_voter(&self) -> bool {
        self.is_voter() && self.voters().len() == 1
    }
}
