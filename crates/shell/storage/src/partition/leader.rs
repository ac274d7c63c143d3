//! A leader's tracking of its followers, and its ISR proposals. The logic is in `core/replica`.
//!
//! A partition with one replica needs no follower tracking: its records are committed as soon as
//! they are synced or, in memory mode, appended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset, PlantedBug, planted};
use headwater_metadata::Partition as Registration;
use headwater_replica::{AlterPartitionResult, Leader, Progress, Proposal, ReplicaCounts, Verdict};
use headwater_runtime::sync::oneshot;

use super::{Committed, Partition, PartitionSettings, Role, State, Wakes};

/// The brokers that are eligible for an ISR (neither fenced nor shutting down), with their broker
/// epochs.
pub type EligibleBrokers = Arc<BTreeMap<NodeId, i64>>;

/// The state of a leader with followers.
pub(super) struct LeaderState {
    rules: Leader,
    /// The offset below which the leader's own records are durable enough to count for acks=all.
    held: Offset,
    eligible: EligibleBrokers,
    now_ms: i64,
    planted: PlantedBug,
}

impl LeaderState {
    /// Whether the leader's own log, up to `log_end`, is as durable as acks=all requires.
    pub(super) fn is_held(&self, log_end: Offset) -> bool {
        self.held >= log_end
    }

    /// Whether the ISR is too small for acks=all.
    pub(super) fn is_under_min_isr(&self) -> bool {
        self.rules.is_under_min_isr()
    }

    /// Records that the leader's own records below offset `held` are durable enough for acks=all,
    /// and returns the new high watermark.
    pub(super) fn advance(&mut self, log_end: Offset, held: Offset) -> Offset {
        self.held = self.held.max(held);
        self.rules.appended(log_end, self.held);
        self.rules.advance(&self.eligible, self.now_ms);
        planted!(self.planted, CommitsAlone, return self.held);
        self.rules.high_watermark()
    }

    /// See [`Leader::is_idle`].
    pub(super) fn is_idle(&self, node: NodeId, progress: Progress) -> bool {
        self.rules.is_idle(node, progress)
    }

    /// See [`Leader::was_caught_up`].
    pub(super) fn was_caught_up(&mut self, node: NodeId, at_ms: i64) {
        self.rules.was_caught_up(node, at_ms);
    }

    pub(super) fn tombstones_needed_from(&self, now_ms: i64) -> Option<Offset> {
        self.rules.tombstones_needed_from(now_ms)
    }

    pub(super) fn isr(&self) -> &BTreeSet<NodeId> {
        self.rules.isr()
    }

    pub(super) fn replica_counts(&self) -> ReplicaCounts {
        self.rules.replica_counts()
    }

    pub(super) fn configure(&mut self, settings: &PartitionSettings) {
        let min_insync = usize::try_from(settings.topic.min_insync_replicas).unwrap_or(1);
        self.rules.configure(settings.replica_lag_time_max_ms, min_insync);
        self.rules.plant(settings.planted);
    }
}

impl State {
    /// Whether the node is shutting down and another replica will lead, so that a record
    /// acknowledged with acks=1 could be lost.
    pub(super) fn is_draining(&self) -> bool {
        self.is_stopping
            && self.leading.as_ref().is_some_and(|leading| leading.replica_counts().in_sync > 1)
    }

    /// The lowest log start offset of all live replicas.
    fn low_watermark(&self) -> Offset {
        let start = self.log.log_start_offset();
        self.leading.as_ref().map_or(start, |it| it.rules.low_watermark(start, &it.eligible))
    }

    /// Completes the DeleteRecords waiters whose offset the low watermark has reached.
    fn starts_moved(&mut self, wakes: &mut Wakes) {
        if self.waiters.has_deletions() {
            let low_watermark = self.low_watermark();
            self.waiters.deleted(low_watermark, wakes);
        }
    }

    /// Applies the replicas and ISR from the metadata to a partition that this node leads.
    pub(super) fn lead_replicas(
        &mut self,
        node: NodeId,
        registration: &Registration,
        settings: &PartitionSettings,
        now_ms: i64,
    ) {
        let known = headwater_replica::Registration {
            leader_epoch: registration.leader_epoch,
            partition_epoch: registration.partition_epoch,
            replicas: registration.replicas.iter().copied().collect(),
            isr: registration.isr.iter().copied().collect(),
        };
        let is_alone = known.replicas.iter().all(|replica| *replica == node);

        match &mut self.leading {
            leading if is_alone => *leading = None,
            Some(leading) => leading.rules.registered(known, now_ms),
            None => {
                let end = self.log.log_end_offset();
                let high_watermark = self.high_watermark;
                let mut leading = LeaderState {
                    rules: Leader::new(node, known, end, high_watermark, now_ms),
                    held: high_watermark,
                    eligible: EligibleBrokers::default(),
                    now_ms,
                    planted: settings.planted,
                };
                leading.configure(settings);
                self.leading = Some(leading);
            }
        }
    }
}

impl Partition {
    /// Updates a follower's replication progress from its Fetch request. The update applies only if
    /// `epoch` is still the leader epoch, because in a later epoch this log may have different
    /// records below the fetch offset.
    ///
    /// # Errors
    /// NOT_LEADER_OR_FOLLOWER if `node` has no replica or this node is not the leader; a leader
    /// epoch mismatch.
    pub fn fetched_by(
        &self,
        node: NodeId,
        epoch: LeaderEpoch,
        progress: Progress,
        now_ms: i64,
    ) -> Result<Wakes, ErrorCode> {
        let mut state = self.state();
        state.check_epoch(self, epoch)?;
        let leading = state.leading.as_mut().ok_or(ErrorCode::NotLeaderOrFollower)?;
        leading.now_ms = leading.now_ms.max(now_ms);
        if !leading.rules.fetched(node, progress, now_ms) {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        let held = leading.held;
        let log_end_offset = state.log.log_end_offset();
        state.stalls.fetched(node, progress.end_offset, log_end_offset);
        let mut wakes = state.advance_to(held);
        state.starts_moved(&mut wakes);
        Ok(wakes)
    }

    /// Returns the low watermark and, if it is below `start`, a receiver that is notified when it
    /// reaches `start`. Only replicas on the brokers in `at_work` count, because it is unknown when
    /// the others will delete their records.
    ///
    /// # Errors
    /// The partition is offline, or this node is not its leader.
    pub fn wait_for_deletion(
        &self,
        start: Offset,
        at_work: &EligibleBrokers,
    ) -> Result<(Offset, Option<oneshot::Receiver<Committed>>), ErrorCode> {
        let mut state = self.state();
        state.check_leads(self)?;
        if let Some(leading) = &mut state.leading {
            leading.eligible = Arc::clone(at_work);
        }
        let low_watermark = state.low_watermark();
        let ticket = (low_watermark < start).then(|| state.waiters.wait_for_deletion(start));
        Ok((low_watermark, ticket))
    }

    /// The preferred read replica for a consumer at `offset`, among the brokers `nearby` in its
    /// rack; `None` for the leader.
    #[must_use]
    pub fn closest_replica(&self, nearby: &BTreeSet<NodeId>, offset: Offset) -> Option<NodeId> {
        self.state().leading.as_ref()?.rules.closest_replica(nearby, offset)
    }

    /// Whether this node is the leader and `node` has a follower replica.
    #[must_use]
    pub fn is_followed_by(&self, node: NodeId) -> bool {
        self.state().leading.as_ref().is_some_and(|leading| leading.rules.has_replica(node))
    }

    /// The ISR change to send to the controller, if one is due, with the leader epoch.
    pub fn propose_isr(
        &self,
        eligible: &EligibleBrokers,
        now_ms: i64,
    ) -> Option<(LeaderEpoch, Proposal)> {
        let mut state = self.state();
        let Role::Leader { epoch, .. } = state.role else { return None };
        let leading = state.leading.as_mut()?;
        leading.now_ms = leading.now_ms.max(now_ms);
        leading.eligible = Arc::clone(eligible);
        let proposal = leading.rules.propose(eligible, now_ms);
        // Recompute the high and low watermarks: a fenced or stopping broker no longer delays
        // DeleteRecords, and delays the high watermark only while it is in the ISR.
        let held = leading.held;
        let mut wakes = state.advance_to(held);
        state.starts_moved(&mut wakes);
        drop(state);
        wakes.wake();
        Some((epoch, proposal?))
    }

    /// Handles the controller's response to an ISR proposal from `epoch`.
    pub fn isr_answered(
        &self,
        epoch: LeaderEpoch,
        number: u64,
        answer: AlterPartitionResult,
    ) -> Verdict {
        let mut state = self.state();
        match (state.role, &mut state.leading) {
            (Role::Leader { epoch: known, .. }, Some(leading)) if known == epoch => {
                let verdict = leading.rules.answered(number, answer);
                let held = leading.held;
                let wakes = state.advance_to(held);
                drop(state);
                wakes.wake();
                verdict
            }
            _ => Verdict::Settled,
        }
    }

    /// Prepares for shutdown: acks=1 appends are rejected from now on if another replica can become
    /// leader. Returns the log end offset, which the followers must reach.
    pub fn drain(&self) -> Offset {
        let mut state = self.state();
        state.is_stopping = true;
        state.log.log_end_offset()
    }

    /// Whether every replica that could become the next leader has all records below the offset
    /// `end`. True if this node is not the leader.
    #[must_use]
    pub fn is_replicated_to(&self, end: Offset) -> bool {
        let state = self.state();
        state.is_offline() || state.leading.as_ref().is_none_or(|it| it.rules.is_replicated_to(end))
    }

    /// The last confirmed ISR; empty if this is the only replica or not the leader.
    #[must_use]
    pub fn isr(&self) -> BTreeSet<NodeId> {
        self.state().leading.as_ref().map(|leading| leading.rules.isr().clone()).unwrap_or_default()
    }

    /// Whether this replica leads, and the controller has yet to answer its ISR change.
    #[must_use]
    pub fn has_pending_isr_change(&self) -> bool {
        self.state().leading.as_ref().is_some_and(|leading| leading.rules.has_pending_change())
    }

    /// The leader's partition state with the maximal ISR, which includes a replica that is about to
    /// join.
    #[must_use]
    pub fn maximal_registration(&self) -> Option<headwater_replica::Registration> {
        self.state().leading.as_ref().map(|leading| leading.rules.maximal_registration())
    }
}
