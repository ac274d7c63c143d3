//! Running an election: first pre-votes, which change no persistent state (KIP-996), then votes in
//! the next epoch.

use std::collections::BTreeSet;

use headwater_base::{ErrorCode, METADATA_TOPIC, NodeId, Uuid, planted};
use headwater_protocol::messages::vote_request::{PartitionData, TopicData, VoteRequest};
use headwater_protocol::messages::vote_response::VoteResponse;

use super::roles::told;
use super::{Action, Purpose, Raft, State};
use crate::log::RaftLog;
use crate::messages::the_partition;
use crate::voters::ReplicaKey;

/// The delay between the election attempts of successive voters, which avoids split votes.
pub(super) const TURN_MS: i64 = 50;

/// The tally of an election. Each voter gets one request.
#[derive(Debug)]
pub(super) struct Ballot {
    granted: BTreeSet<NodeId>,
    /// The voters that have not responded.
    open: BTreeSet<NodeId>,
}

impl<L: RaftLog> Raft<L> {
    /// Whether this replica may run for leader: it is a voter, or its removal from the voter set is
    /// not known to be committed. The second case prevents a deadlock: if only this replica has the
    /// removal record, the others need its vote, but it rejects them because their logs are
    /// shorter.
    pub(super) fn may_be_candidate(&self) -> bool {
        let changed_at = self.history.changed_at();
        let is_leaving = || {
            changed_at > self.high_watermark
                && self.history.at(changed_at + -1).voters.contains(self.config.local.key)
        };
        self.is_voter() || (self.config.is_controller && is_leaving())
    }

    pub(super) fn election_timeout_ms(&self) -> i64 {
        self.with_jitter(self.config.timeouts.election_ms)
    }

    fn with_jitter(&self, ms: i64) -> i64 {
        let ms = ms.max(1);
        ms + (self.now.random % ms.unsigned_abs()).cast_signed()
    }

    /// Schedules an election when there is no live leader. Voters are staggered by id, and back off
    /// after each lost election.
    pub(super) fn schedule_election(&mut self) {
        let timeouts = self.config.timeouts;
        let is_before = |id: &NodeId| *id < self.local_id() && Some(*id) != self.election.leader_id;
        let turn = self.voters().ids().filter(is_before).count() as i64;
        let backoff_ms = (timeouts.retry_backoff_ms / 2).max(1) << self.lost_elections.min(16);
        self.schedule_election_within(
            turn * TURN_MS + self.with_jitter(backoff_ms.min(timeouts.election_backoff_max_ms / 2)),
        );
    }

    pub(super) fn schedule_election_within(&mut self, ms: i64) {
        self.timeout_at_ms = self.timeout_at_ms.min(self.now.monotonic_ms + ms);
    }

    pub(super) fn become_prospective(&mut self) {
        self.ask_voters(State::Prospective);
    }

    fn become_candidate(&mut self) {
        self.enter_next_epoch();
        self.election.voted = Some(self.config.local.key);
        self.ask_voters(State::Candidate);
    }

    fn ask_voters(&mut self, role: fn(Ballot) -> State) {
        let others = self.other_voters();
        let open = others.iter().map(|(key, _)| key.node_id).collect();
        let granted = self.is_voter().then_some(self.local_id()).into_iter().collect();
        self.enter(role(Ballot { granted, open }));
        for (voter, address) in others {
            self.send(address, Purpose::Vote(voter.node_id), self.vote_request(voter));
        }
        self.count_votes();
    }

    fn vote_request(&self, voter: ReplicaKey) -> VoteRequest {
        let local = self.config.local.key;
        let end = self.log.end();
        let partition = PartitionData {
            partition_index: 0,
            replica_epoch: self.election.epoch.0,
            replica_id: local.node_id.0,
            replica_directory_id: local.directory_id,
            voter_directory_id: self.directory_to_ask(voter),
            last_offset_epoch: end.epoch.0,
            last_offset: end.offset.0,
            pre_vote: matches!(self.state, State::Prospective(_)),
        };
        VoteRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            voter_id: voter.node_id.0,
            topics: vec![TopicData {
                topic_name: METADATA_TOPIC.to_owned(),
                partitions: vec![partition],
            }],
        }
    }

    /// The directory id for a Vote request. The receiver rejects a mismatch, so that a new disk
    /// cannot vote for the old one.
    fn directory_to_ask(&self, voter: ReplicaKey) -> Uuid {
        planted!(self.config.planted, NewDiskVotes, return Uuid::ZERO);
        voter.directory_id
    }

    /// Counts a Vote response. A missing response counts as a rejection.
    pub(super) fn on_vote_response(&mut self, voter: NodeId, response: Option<VoteResponse>) {
        let mut is_granted = false;
        if let Some(response) = &response {
            if response.error_code != 0 {
                let error = ErrorCode::from_code(response.error_code).name();
                self.actions.push_back(Action::Warn(format!(
                    "node {voter} responded to Vote with {error}"
                )));
            } else if let Some(partition) = the_partition!(response) {
                if self.apply_leader_info(&told!(response, partition)) {
                    return;
                }
                is_granted =
                    partition.vote_granted && partition.leader_epoch == self.election.epoch.0;
                if !is_granted
                    && self.election.leader_id == Some(voter)
                    && partition.leader_id == voter.0
                {
                    // The current leader rejected the vote, so it is alive: abandon the election
                    // and follow it again.
                    return self.lose_election();
                }
            }
        }

        if let State::Prospective(ballot) | State::Candidate(ballot) = &mut self.state {
            ballot.open.remove(&voter);
            ballot.granted.extend(is_granted.then_some(voter));
        }
        self.count_votes();
    }

    fn count_votes(&mut self) {
        let (State::Prospective(ballot) | State::Candidate(ballot)) = &self.state else { return };
        if self.voters().is_majority(&ballot.granted) {
            match self.state {
                State::Prospective(_) => self.become_candidate(),
                _ => self.become_leader(ballot.granted.clone()),
            }
        } else if !self.voters().is_majority(&(&ballot.granted | &ballot.open)) {
            self.lose_election();
        }
    }

    pub(super) fn lose_election(&mut self) {
        self.lost_elections = self.lost_elections.saturating_add(1);
        match self.election.leader_id {
            Some(leader) => {
                self.follow(leader, Vec::new());
                // Start the next election after half the usual timeout: if the known leader is
                // alive, it responds to the first Fetch immediately.
                self.schedule_election_within(self.election_timeout_ms() / 2);
            }
            None => {
                self.enter(State::Unattached);
                self.schedule_election();
            }
        }
    }

    pub(super) fn on_persisted(&mut self) {
        match self.state {
            // Restart the election timer: Vote requests are sent only after the disk write, which
            // may be slow.
            State::Candidate(_) => {
                self.timeout_at_ms = self.now.monotonic_ms + self.election_timeout_ms()
            }
            State::Leader(_) => self.begin_epoch(),
            _ => {}
        }
    }
}
