//! The Raft leader role (`LeaderState`): it starts its epoch, appends records and advances the high
//! watermark. It resigns if a majority of voters stops fetching.

use std::collections::BTreeSet;

use headwater_base::{NodeId, Offset, planted};

use super::fetch::ParkedFetch;
use super::replicas::Replicas;
use super::voter_change::VoterChange;
use super::{Action, NEVER, Now, Raft, Role, State};
use crate::control;
use crate::history::Membership;
use crate::log::{LogFailure, RaftLog};
use crate::voters::{KRaftVersion, VoterNode, VoterSet};

#[derive(Debug)]
pub(super) struct Leader {
    /// Offset of the control batch with which the epoch begins.
    epoch_start: Offset,
    since_ms: i64,
    /// The time since which every proposal has failed with a transient error, such as a full disk.
    refusing_since_ms: Option<i64>,
    granted: BTreeSet<NodeId>,
    pub replicas: Replicas,
    pub parked: Vec<ParkedFetch>,
    /// When to next send BeginQuorumEpoch to voters that are not fetching.
    pub announce_at_ms: i64,
    pub change: Option<VoterChange>,
    /// At `kraft.version` 0: the voter details reported through UpdateRaftVoter.
    pub described: VoterSet,
}

/// The reason why a proposal was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProposalError {
    /// This node does not lead, or its epoch is not established.
    NotLeader,
    /// Not every voter has reported support for the level of `kraft.version`.
    NotSupported,
    /// The append failed.
    Log(LogFailure),
}

impl<L: RaftLog> Raft<L> {
    pub(super) fn leader(&self) -> Option<&Leader> {
        match &self.state {
            State::Leader(leader) => Some(leader),
            _ => None,
        }
    }

    /// Whether this node is the leader and the first batch of its epoch is committed, which also
    /// commits all records of earlier epochs.
    #[must_use]
    pub fn is_established_leader(&self) -> bool {
        self.leader().is_some_and(|leader| self.high_watermark > leader.epoch_start)
    }

    pub(super) fn become_leader(&mut self, granted: BTreeSet<NodeId>) {
        (self.election.leader_id, self.election.voted) = (Some(self.local_id()), None);
        self.leader_endpoints = self.own_endpoints();
        self.lost_elections = 0;
        self.enter(State::Leader(Box::new(Leader {
            epoch_start: self.log.end().offset,
            since_ms: self.now.monotonic_ms,
            refusing_since_ms: None,
            granted,
            replicas: Replicas::default(),
            parked: Vec::new(),
            announce_at_ms: self.now.monotonic_ms,
            change: None,
            described: VoterSet::new([self.config.local.clone()]),
        })));
    }

    /// Appends the first batch of the epoch. It includes the voters if the log has none yet, or if
    /// the leader's own entry is outdated.
    pub(super) fn begin_epoch(&mut self) {
        let State::Leader(leader) = &mut self.state else { return };
        leader.since_ms = self.now.monotonic_ms;
        let granted = std::mem::take(&mut leader.granted);
        let Membership { kraft_version, voters } = self.membership();
        let is_outdated = self.history.changed_at() == Offset::ZERO || self.is_own_entry_outdated();
        let written = (*kraft_version != KRaftVersion::V0 && is_outdated).then(|| Membership {
            kraft_version: *kraft_version,
            voters: voters.with_updated(self.config.local.clone()),
        });
        let quorum = written.as_ref().map(|it| (it.kraft_version, &it.voters));
        let batch = control::begin_epoch_batch(
            self.now.wall_ms,
            self.local_id(),
            voters.ids(),
            granted.into_iter(),
            quorum,
        );
        if let Err(LogFailure { why, is_passing: true }) = self.append(batch, written) {
            self.actions.push_back(Action::Fail(why));
        }
    }

    /// Appends an application batch to the log. The caller must then execute the pending actions,
    /// as after `step`.
    ///
    /// # Errors
    /// If this node is not an established leader or the append fails. Nothing was appended.
    pub fn propose(&mut self, now: Now, batch: Vec<u8>) -> Result<(), ProposalError> {
        self.propose_with(now, batch, None)
    }

    pub(super) fn propose_with(
        &mut self,
        now: Now,
        batch: Vec<u8>,
        sets: Option<Membership>,
    ) -> Result<(), ProposalError> {
        self.now = now;
        if !self.is_established_leader() {
            return Err(ProposalError::NotLeader);
        }
        let appended = self.append(batch, sets);
        self.resign_if_log_stays_full(appended.as_ref().is_err_and(|failure| failure.is_passing));
        appended.map_err(ProposalError::Log)?;
        self.proceed();
        Ok(())
    }

    /// Resigns if appends have been failing for as long as followers would wait for a dead leader.
    /// A leader that cannot append still responds to fetches, so its followers would never elect
    /// another.
    fn resign_if_log_stays_full(&mut self, was_refused: bool) {
        let now_ms = self.now.monotonic_ms;
        let State::Leader(leader) = &mut self.state else { return };
        leader.refusing_since_ms = was_refused.then(|| leader.refusing_since_ms.unwrap_or(now_ms));
        let is_due = leader
            .refusing_since_ms
            .is_some_and(|since_ms| now_ms - since_ms >= self.config.timeouts.fetch_ms);
        if is_due && !self.is_only_voter() {
            self.resign();
            self.proceed();
        }
    }

    pub(super) fn append(
        &mut self,
        batch: Vec<u8>,
        sets: Option<Membership>,
    ) -> Result<(), LogFailure> {
        debug_assert_eq!(self.role(), Role::Leader, "only the leader appends new batches");
        debug_assert!(
            self.log.end().epoch <= self.election.epoch || self.has_planted_bug(),
            "the log has a later epoch than its leader"
        );
        if let Err(failure) =
            self.log.append_as_leader(batch, self.election.epoch, self.now.wall_ms)
        {
            if !failure.is_passing {
                self.actions.push_back(Action::Fail(failure.why.clone()));
            }
            return Err(failure);
        }
        if let Some(membership) = sets {
            self.history.push(self.log.end().offset, membership);
        }
        Ok(())
    }

    /// Runs the Raft leader's pending work after each event: advances the high watermark, completes
    /// a voter change, responds to waiting fetches and announces its leadership if due. Resigns if
    /// this node may no longer lead.
    pub(super) fn lead(&mut self) {
        self.advance_high_watermark();
        self.finish_voter_change();
        self.answer_parked_fetches();
        self.announce_if_due();
        if self.is_established_leader() && !self.may_be_candidate() {
            self.resign();
        }
    }

    pub(super) fn leader_deadline_ms(&self) -> i64 {
        let Some(leader) = self.leader() else { return NEVER };
        let announce = (!self.is_only_voter()).then_some(leader.announce_at_ms);
        let change = leader.change.as_ref().map(|change| change.deadline_ms);
        leader
            .parked
            .iter()
            .map(|fetch| fetch.deadline_ms)
            .chain(announce)
            .chain(change)
            .min()
            .unwrap_or(NEVER)
    }

    /// Advances the high watermark to the offset that a majority of voters has on disk; the leader
    /// need not be among them. That offset must be in the current leader epoch, because until then
    /// even a majority's records from earlier epochs can be overwritten.
    fn advance_high_watermark(&mut self) {
        let Some(leader) = self.leader() else { return };
        let on_disk = |voter: &VoterNode| match voter.key.names(self.config.local.key) {
            true => self.own_end_on_disk(),
            false => {
                leader.replicas.of(voter.key).map_or(Offset::ZERO, |replica| replica.log_end_offset)
            }
        };
        let Some(majority) = self.voters().reached_by_majority(on_disk) else { return };
        debug_assert!(
            majority <= self.log.end().offset || self.has_planted_bug(),
            "a majority is at offset {majority}, after the leader's log end offset"
        );
        planted!(self.config.planted, CommitsEarlierEpoch, {
            self.high_watermark = self.high_watermark.max(majority);
            return;
        });
        if majority > leader.epoch_start {
            self.high_watermark = self.high_watermark.max(majority);
        }
    }

    fn own_end_on_disk(&self) -> Offset {
        planted!(self.config.planted, LeaderCountsUnsynced, return self.log.end().offset);
        self.durable_end_offset
    }

    /// The time at which the leader resigns unless a majority fetches. The others may have a new
    /// leader by then.
    pub(super) fn check_quorum_at_ms(&self, leader: &Leader) -> i64 {
        planted!(self.config.planted, NoCheckQuorum, return NEVER);
        let heard_at_ms = |voter: &VoterNode| match voter.key.names(self.config.local.key) {
            true => NEVER,
            false => {
                leader.replicas.of(voter.key).map_or(leader.since_ms, |replica| replica.heard_at_ms)
            }
        };
        let heard = self.voters().reached_by_majority(heard_at_ms);
        heard.unwrap_or(NEVER).saturating_add(self.config.timeouts.check_quorum_ms())
    }

    /// Fails the parked fetches and the pending voter change when leadership ends.
    pub(super) fn end_leadership(&mut self, leader: Leader) {
        leader.parked.into_iter().for_each(|fetch| self.refuse_parked(&fetch));
        if let Some(change) = leader.change {
            self.abandon_voter_change(&change);
        }
    }
}
