//! The handling of Vote requests (`KafkaRaftClient.handleVoteRequest`).
//!
//! | Role | Pre-vote | Vote |
//! |---|---|---|
//! | Leader, Follower of a leader that is alive | no | no |
//! | other roles in an epoch that has a leader | by the log | no |
//! | any other | by the log | by the log, for one candidate in an epoch |
//!
//! "By the log" means that the vote is granted if the candidate's log ends in a later epoch, or in
//! the same epoch and is not shorter. An observer responds like a voter, because a record that it
//! has not fetched yet may make it one.

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, planted};
use headwater_protocol::messages::vote_request::{PartitionData, VoteRequest};
use headwater_protocol::messages::vote_response::{self, VoteResponse};

use super::election::TURN_MS;
use super::roles::election_response;
use super::{Raft, State};
use crate::log::RaftLog;
use crate::messages::the_partition;
use crate::voters::ReplicaKey;

impl<L: RaftLog> Raft<L> {
    pub(super) fn on_vote(&mut self, listener: &str, request: &VoteRequest) -> VoteResponse {
        let asked = the_partition!(request).ok_or(ErrorCode::InvalidRequest);
        let outcome = match self.check_cluster(request.cluster_id.as_deref()).and(asked) {
            Ok(asked) => self.vote(request.voter_id, asked),
            Err(error) => {
                return VoteResponse { error_code: error.code(), ..VoteResponse::default() };
            }
        };
        let vote_granted = outcome == Ok(true);
        election_response!(
            vote_response::VoteResponse,
            self.current_leader_info(listener),
            outcome,
            vote_granted
        )
    }

    fn vote(&mut self, voter_id: i32, asked: &PartitionData) -> Result<bool, ErrorCode> {
        // Except in a pre-vote, require the candidate's last log epoch to be below its election
        // epoch, which is new and cannot have records yet.
        let latest_epoch = asked.replica_epoch.saturating_sub(i32::from(!asked.pre_vote));
        if asked.last_offset < 0 || !(0..=latest_epoch).contains(&asked.last_offset_epoch) {
            return Err(ErrorCode::InvalidRequest);
        }
        self.check_sender(asked.replica_id, asked.replica_epoch)?;
        if asked.replica_epoch > self.election.epoch.0 {
            self.enter_epoch(LeaderEpoch(asked.replica_epoch));
        }
        self.check_receiver(voter_id, asked.voter_directory_id)?;
        let is_up_to_date = self.is_up_to_date(asked);
        let candidate = ReplicaKey::new(NodeId(asked.replica_id), asked.replica_directory_id);
        Ok(if asked.pre_vote {
            self.pre_vote(is_up_to_date)
        } else {
            self.give_vote(candidate, is_up_to_date)
        })
    }

    fn pre_vote(&mut self, is_up_to_date: bool) -> bool {
        match &self.state {
            State::Leader(_) => return false,
            State::Follower(follower) if follower.is_leader_alive => return false,
            State::Unattached | State::Follower(_) if is_up_to_date => {
                // After granting a pre-vote, delay this replica's own election, because the
                // candidate will send its real Vote request next.
                self.timeout_at_ms = self.timeout_at_ms.max(self.now.monotonic_ms + 2 * TURN_MS);
            }
            // The replica that requested the pre-vote has no leader, and this replica's log is more
            // recent, so start an election soon.
            State::Unattached | State::Follower(_) => self.schedule_election_within(TURN_MS),
            _ => {}
        }
        is_up_to_date
    }

    /// Whether the candidate's log is at least as recent as this one.
    fn is_up_to_date(&self, asked: &PartitionData) -> bool {
        let end = self.log.end();
        planted!(self.config.planted, VoteByOffsetAlone, return asked.last_offset >= end.offset.0);
        (asked.last_offset_epoch, asked.last_offset) >= (end.epoch.0, end.offset.0)
    }

    fn give_vote(&mut self, candidate: ReplicaKey, is_up_to_date: bool) -> bool {
        planted!(
            self.config.planted,
            VotesTwice,
            self.election.leader_id.is_none() && is_up_to_date,
            self.election.voted = None
        );
        match self.election.voted {
            _ if self.election.leader_id.is_some() => false,
            Some(voted) => voted.names(candidate),
            None if is_up_to_date => {
                self.election.voted = Some(candidate);
                self.enter(State::Unattached);
                true
            }
            None => false,
        }
    }
}
