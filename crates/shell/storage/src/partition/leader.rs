//! What a leader knows of the other replicas, and asks the controller about them. The rules are `core/replica`'s.
//!
//! There is nothing of this where the partition has one replica: then records are committed as soon as they are held here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset, PlantedBug};
use headwater_metadata::Partition as Registration;
use headwater_replica::{Answer, Leader, Progress, Proposal, Strength, Verdict};
use headwater_runtime::sync::oneshot;

use super::{Committed, Partition, PartitionSettings, Role, State, Wakes};

/// Brokers that may be in sync, neither fenced nor about to stop, with the epochs of their registrations.
pub type EligibleBrokers = Arc<BTreeMap<NodeId, i64>>;

/// The state of a leader with followers.
pub(super) struct Leading {
    rules: Leader,
    /// So much of the log is held here as acks=all promises.
    held: Offset,
    eligible: EligibleBrokers,
    now_ms: i64,
    planted: PlantedBug,
}

impl Leading {
    /// Everything that this replica has is held as it promises.
    pub(super) fn is_held(&self, log_end: Offset) -> bool {
        self.held >= log_end
    }

    /// Fewer replicas are in sync than acks=all asks for.
    pub(super) fn is_under_min_isr(&self) -> bool {
        self.rules.is_under_min_isr()
    }

    /// What is committed, now that everything below `held` is held here.
    pub(super) fn advance(&mut self, log_end: Offset, held: Offset) -> Offset {
        self.held = self.held.max(held);
        self.rules.appended(log_end, self.held);
        self.rules.advance(&self.eligible, self.now_ms);
        if self.planted == PlantedBug::CommitsAlone {
            return self.held;
        }
        self.rules.high_watermark()
    }

    pub(super) fn strength(&self) -> Strength {
        self.rules.strength()
    }

    pub(super) fn configure(&mut self, settings: &PartitionSettings) {
        let min_insync = usize::try_from(settings.topic.min_insync_replicas).unwrap_or(1);
        self.rules.configure(settings.replica_lag_time_max_ms, min_insync);
        self.rules.plant(settings.planted);
    }
}

impl State {
    /// The node stops, and another replica will lead: a record that this one acknowledges alone would be lost.
    pub(super) fn is_draining(&self) -> bool {
        self.is_stopping && self.leading.as_ref().is_some_and(|leading| leading.strength().in_sync > 1)
    }

    /// Where the logs of all replicas at work begin.
    fn low_watermark(&self) -> Offset {
        let start = self.log.log_start_offset();
        self.leading.as_ref().map_or(start, |it| it.rules.low_watermark(start, &it.eligible))
    }

    /// Ends the waits for deletions that are made everywhere.
    fn starts_moved(&mut self, wakes: &mut Wakes) {
        if self.waiters.has_deletions() {
            let low_watermark = self.low_watermark();
            self.waiters.deleted(low_watermark, wakes);
        }
    }

    /// Takes over the replicas of a partition that this node leads.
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
                let (end, high_watermark) = (self.log.log_end_offset(), self.high_watermark);
                let mut leading = Leading {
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
    /// A replica on `node` has fetched in `epoch`. In a later one this log may have other records before that offset.
    ///
    /// # Errors
    /// NOT_LEADER_OR_FOLLOWER where the partition has no replica there, or is not led here; an epoch that is not ours.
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
        let (held, log_end_offset) = (leading.held, state.log.log_end_offset());
        state.stalls.fetched(node, progress.end_offset, log_end_offset);
        let mut wakes = state.advance_to(held);
        state.starts_moved(&mut wakes);
        Ok(wakes)
    }

    /// Where the logs of all replicas begin, and a ticket for the moment when that is `start` or later, if it is not yet. Of
    /// replicas on brokers that are not `at_work` nobody knows when they delete, so they do not count.
    ///
    /// # Errors
    /// Why the partition serves nobody.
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

    /// The follower from which a consumer shall read on at `offset`, where the brokers `nearby` are in its rack; none where it
    /// is to read here.
    #[must_use]
    pub fn closest_replica(&self, nearby: &BTreeSet<NodeId>, offset: Offset) -> Option<NodeId> {
        self.state().leading.as_ref()?.rules.closest_replica(nearby, offset)
    }

    /// Whether `node` has a replica of the partition that this one leads.
    #[must_use]
    pub fn is_followed_by(&self, node: NodeId) -> bool {
        self.state().leading.as_ref().is_some_and(|leading| leading.rules.has_replica(node))
    }

    /// The change of the in-sync replicas that the controller is to be asked for, if one is due, with the leader's epoch.
    pub fn propose_isr(&self, eligible: &EligibleBrokers, now_ms: i64) -> Option<(LeaderEpoch, Proposal)> {
        let mut state = self.state();
        let Role::Leader { epoch, .. } = state.role else { return None };
        let leading = state.leading.as_mut()?;
        leading.now_ms = leading.now_ms.max(now_ms);
        leading.eligible = Arc::clone(eligible);
        let proposal = leading.rules.propose(eligible, now_ms);
        // A broker that is gone holds no deletion up, nor, unless it is in sync, the high watermark.
        let held = leading.held;
        let mut wakes = state.advance_to(held);
        state.starts_moved(&mut wakes);
        drop(state);
        wakes.wake();
        Some((epoch, proposal?))
    }

    /// What became of a proposal that was made in `epoch`.
    pub fn isr_answered(&self, epoch: LeaderEpoch, number: u64, answer: Answer) -> Verdict {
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

    /// Takes no more records with acks=1 where another replica can lead. Gives the offset that the followers have to reach.
    pub fn drain(&self) -> Offset {
        let mut state = self.state();
        state.is_stopping = true;
        state.log.log_end_offset()
    }

    /// Whether each replica that may lead next has the records below `end`. True where this one does not lead.
    #[must_use]
    pub fn is_replicated_to(&self, end: Offset) -> bool {
        let state = self.state();
        state.is_offline() || state.leading.as_ref().is_none_or(|it| it.rules.is_replicated_to(end))
    }

    /// The replicas in sync, as last confirmed; none where this one is alone or does not lead.
    #[must_use]
    pub fn isr(&self) -> BTreeSet<NodeId> {
        self.state().leading.as_ref().map(|leading| leading.rules.isr().clone()).unwrap_or_default()
    }

    /// The same with the epochs, and with a replica that is about to join.
    #[must_use]
    pub fn maximal_registration(&self) -> Option<headwater_replica::Registration> {
        self.state().leading.as_ref().map(|leading| leading.rules.maximal_registration())
    }
}
