//! Code shared by adding, removing and updating a voter (KIP-853).
//!
//! Any majorities of two voter sets that differ in one voter overlap. So a voter change starts only
//! after the previous one is committed, and after the leader has committed a record in its own
//! epoch, which rules out a change that an earlier leader started.

use headwater_base::{ErrorCode, Offset, planted};
use headwater_protocol::messages::add_raft_voter_response::AddRaftVoterResponse;
use headwater_protocol::messages::remove_raft_voter_response::RemoveRaftVoterResponse;

use super::{Raft, State, Ticket};
use crate::control;
use crate::history::Membership;
use crate::log::RaftLog;
use crate::voters::{KRaftVersion, ReplicaKey, VoterNode, VoterSet};

/// The AddRaftVoter or RemoveRaftVoter request that is waiting for a voter change to complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VoterChangeRequest {
    Add(Ticket),
    Remove(Ticket),
}

/// A voter change in progress.
#[derive(Debug)]
pub(super) struct VoterChange {
    pub asker: VoterChangeRequest,
    pub stage: Stage,
    pub deadline_ms: i64,
}

#[derive(Debug)]
pub(super) enum Stage {
    /// Waiting for the new voter's ApiVersions response.
    Checking { voter: VoterNode, waits_for_commit: bool },
    /// Waiting for the commit of the voters record, which ends at this offset.
    Appended(Offset),
}

/// The error of a rejected voter change. The messages are Kafka's, since its tools print them.
pub(super) struct VoterChangeError(pub ErrorCode, pub String);

impl From<ErrorCode> for VoterChangeError {
    fn from(error: ErrorCode) -> Self {
        VoterChangeError(error, error.message().to_owned())
    }
}

/// Formats a replica for an error message.
pub(super) fn shown(key: ReplicaKey) -> String {
    format!("ReplicaKey(id={}, directoryId={})", key.node_id, key.directory_id)
}

/// Formats the voters for an error message.
pub(super) fn all_shown(voters: &VoterSet) -> String {
    format!("[{}]", voters.iter().map(|voter| shown(voter.key)).collect::<Vec<_>>().join(", "))
}

impl<L: RaftLog> Raft<L> {
    /// The initial checks of AddRaftVoter and RemoveRaftVoter; `what` is "Add" or "Remove".
    pub(super) fn check_change_request(
        &self,
        what: &str,
        cluster_id: Option<&str>,
        voter: ReplicaKey,
    ) -> Result<(), VoterChangeError> {
        self.check_cluster(cluster_id).map_err(|error| {
            let given = cluster_id.unwrap_or_default();
            let own = &self.config.cluster_id;
            VoterChangeError(
                error,
                format!("The given id \"{given}\" doesn't match the cluster id \"{own}\""),
            )
        })?;
        self.check_leader(self.election.epoch.0)
            .map_err(|error| VoterChangeError(error, String::new()))?;
        if voter.node_id.0 < 0 || voter.directory_id.is_zero() {
            return Err(VoterChangeError(
                ErrorCode::InvalidRequest,
                format!("{what} voter request didn't include a valid voter"),
            ));
        }
        Ok(())
    }

    /// Checks that no earlier voter change can still be pending.
    pub(super) fn check_no_change_pending(&self) -> Result<(), VoterChangeError> {
        let is_pending = self.leader().is_some_and(|leader| leader.change.is_some());
        planted!(
            self.config.planted,
            TwoVoterChanges,
            !is_pending && self.is_established_leader(),
            return Ok(())
        );
        let waits_for = if is_pending {
            "leader to handle previous voter change request"
        } else if !self.is_established_leader() {
            "leader to establish HWM and fence previous voter changes"
        } else if self.history.changed_at() > self.high_watermark {
            "voters to commit the latest voter change"
        } else {
            return Ok(());
        };
        Err(VoterChangeError(
            ErrorCode::RequestTimedOut,
            format!("Request timed out waiting for {waits_for}"),
        ))
    }

    /// Rejects voter changes at `kraft.version` 0. `doing` is "adding" or "removing", for the
    /// message.
    pub(super) fn check_dynamic(&self, doing: &str) -> Result<(), VoterChangeError> {
        if self.membership().kraft_version == KRaftVersion::V0 {
            let why = format!(
                "Cluster doesn't support {doing} voter because the kraft.version feature is 0"
            );
            return Err(VoterChangeError(ErrorCode::UnsupportedVersion, why));
        }
        Ok(())
    }

    pub(super) fn append_voters(&mut self, voters: VoterSet) -> Result<Stage, VoterChangeError> {
        let batch = control::voters_batch(self.now.wall_ms, None, &voters);
        let membership = Membership { kraft_version: self.membership().kraft_version, voters };
        self.append(batch, Some(membership))
            .map_err(|failure| VoterChangeError(ErrorCode::KafkaStorageError, failure.why))?;
        Ok(Stage::Appended(self.log.end().offset))
    }

    /// Keeps a voter change request pending until `stage` completes. If `stage` is an error,
    /// responds with it immediately.
    pub(super) fn await_stage(
        &mut self,
        asker: VoterChangeRequest,
        stage: Result<Stage, VoterChangeError>,
    ) {
        let deadline_ms = self.now.monotonic_ms + self.config.timeouts.request_ms;
        match (stage, &mut self.state) {
            (Ok(stage), State::Leader(leader)) => {
                leader.change = Some(VoterChange { asker, stage, deadline_ms })
            }
            (Ok(_), _) => unreachable!("only a leader begins a change"),
            (Err(refusal), _) => self.answer_change(asker, Err(refusal)),
        }
    }

    /// Responds to a voter change that is committed or has timed out. One that timed out may still
    /// be committed later.
    pub(super) fn finish_voter_change(&mut self) {
        let State::Leader(leader) = &mut self.state else { return };
        let is_committed = |change: &VoterChange| {
            matches!(
                change.stage, Stage::Appended(end) if end <= self.high_watermark
            )
        };
        if let Some(change) =
            leader.change.take_if(|it| is_committed(it) || it.deadline_ms <= self.now.monotonic_ms)
        {
            let outcome =
                if is_committed(&change) { Ok(()) } else { Err(ErrorCode::RequestTimedOut.into()) };
            self.answer_change(change.asker, outcome);
        }
    }

    pub(super) fn abandon_voter_change(&mut self, change: &VoterChange) {
        self.answer_change(change.asker, Err(ErrorCode::NotLeaderOrFollower.into()));
    }

    pub(super) fn answer_change(
        &mut self,
        asker: VoterChangeRequest,
        outcome: Result<(), VoterChangeError>,
    ) {
        let (error_code, error_message) = match outcome {
            Ok(()) => (0, None),
            Err(VoterChangeError(error, message)) => (error.code(), Some(message)),
        };
        match asker {
            VoterChangeRequest::Add(ticket) => self.answer(
                ticket,
                AddRaftVoterResponse { throttle_time_ms: 0, error_code, error_message },
            ),
            VoterChangeRequest::Remove(ticket) => self.answer(
                ticket,
                RemoveRaftVoterResponse { throttle_time_ms: 0, error_code, error_message },
            ),
        }
    }
}
