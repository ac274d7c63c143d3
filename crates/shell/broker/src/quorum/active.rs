//! The active controller. It exists only while this node leads the metadata quorum.
//!
//! The active controller handles requests against a state that includes uncommitted metadata
//! records, so each response waits until all those records are committed.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use headwater_base::{LeaderEpoch, NodeId, Offset, PartitionIndex};
use headwater_controller::missing::Waivers;
use headwater_controller::{
    Activate, BalanceLeaders, Bootstrap, Context, Controller, Decision, ElectMissingLeaders,
    FenceStaleBroker, LowerFeatures, Operation,
};
use headwater_metadata::{Image, LeaderRecoveryState, MetadataVersion};
use headwater_protocol::metadata::MetadataRecord;
use headwater_raft::KRaftVersion;
use headwater_runtime::{Tick, exempt};

use super::error::{DecisionError, InternalError, QuorumError, SubmitError};
use super::operation::PendingOperation;
use super::records::{self, EncodedBatch};
use super::replica::Replica;

/// The delay before the controller retries a failed attempt to fence a broker, which gives the disk
/// time to recover.
const FENCE_AGAIN: Duration = Duration::from_millis(100);

pub(super) struct ActiveController {
    controller: Controller,
    epoch: LeaderEpoch,
    /// The log end offset after the activation records.
    activated_at: Offset,
    /// Pending responses in offset order, each with the end offset that must be committed first.
    answers: VecDeque<(Offset, Box<dyn PendingOperation>)>,
    /// The offsets of the uncommitted records that elect a leader uncleanly.
    unclean_elections: Vec<Offset>,
    /// The time of the next preferred leader election.
    balance_at: Tick,
    /// The time of the next election for leaderless partitions.
    elect_at: Tick,
}

impl ActiveController {
    /// Activates the controller of a node that has become the leader. `controller` has applied the
    /// whole log.
    pub(super) async fn activate(
        mut controller: Controller,
        bootstrap: Bootstrap,
        waivers: Waivers,
        replica: &mut Replica,
    ) -> Result<Self, QuorumError> {
        controller.plant(replica.runtime.planted());
        controller.begin_sessions(monotonic_ms(replica));
        controller.set_kraft_version(replica.raft.membership().kraft_version.level());

        let epoch = replica.raft.election().epoch;
        let activated_at = replica.end_offset();
        let mut active = Self {
            controller,
            epoch,
            activated_at,
            answers: VecDeque::new(),
            unclean_elections: Vec::new(),
            balance_at: Tick::NEVER,
            elect_at: replica.runtime.now(),
        };
        active.schedule_leader_balancing(replica.runtime.now());

        let failed = |error: DecisionError| match error {
            DecisionError::Refused(error) => QuorumError::Activation(error.to_string()),
            DecisionError::Fatal(error) => error,
        };
        let activation = Activate(bootstrap);
        let activate =
            |controller: &Controller, context: &Context| controller.decide(context, &activation);
        let what = active.decide(replica, activate).await.map_err(failed)?;
        tracing::info!(%epoch, "{what}");

        let lowering = LowerFeatures(waivers);
        let lower =
            |controller: &Controller, context: &Context| controller.decide(context, &lowering);
        for feature in active.decide(replica, lower).await.map_err(failed)? {
            tracing::warn!(
                feature = feature.name,
                from = feature.level,
                to = 0,
                "feature level lowered by headwater.lower.features"
            );
        }

        Ok(Self { activated_at: replica.end_offset(), ..active })
    }

    pub(super) fn activated_at(&self) -> Offset {
        self.activated_at
    }

    /// Whether this node is still the Raft leader in the epoch in which this controller became
    /// active.
    pub(super) fn leads(&self, replica: &Replica) -> bool {
        replica.raft.is_established_leader() && replica.raft.election().epoch == self.epoch
    }

    /// Discards uncommitted state and fails the pending operations. Whether the next leader has
    /// their records is unknown.
    pub(super) fn resign(self, replica: &mut Replica) {
        tracing::info!(epoch = %self.epoch, "metadata quorum resigned");
        replica.proposed.clear();
        self.answers
            .into_iter()
            .for_each(|(_, operation)| operation.refuse(SubmitError::NotController));
    }

    /// Runs a controller operation, and holds its response until the resulting metadata records are
    /// committed.
    pub(super) async fn submit(
        &mut self,
        replica: &mut Replica,
        mut operation: Box<dyn PendingOperation>,
    ) -> Result<(), QuorumError> {
        let decide =
            |controller: &Controller, context: &Context| operation.decide(controller, context);
        match self.decide(replica, decide).await {
            Ok(()) => self.answers.push_back((replica.end_offset(), operation)),
            Err(DecisionError::Refused(error)) => operation.refuse(error),
            Err(DecisionError::Fatal(error)) => return Err(error),
        }
        Ok(())
    }

    /// Removes and returns the responses whose records are below the high watermark.
    pub(super) fn committed(&mut self, high_watermark: Offset) -> Vec<Box<dyn PendingOperation>> {
        let count =
            self.answers.iter().take_while(|(end_offset, _)| *end_offset <= high_watermark).count();
        self.answers.drain(..count).map(|(_, operation)| operation).collect()
    }

    /// The number of unclean leader elections that were committed since the last call.
    pub(super) fn take_unclean_elections(&mut self, high_watermark: Offset) -> u64 {
        self.unclean_elections.extract_if(.., |offset| *offset < high_watermark).count() as u64
    }

    /// The next time at which a session expires or an election is due.
    pub(super) fn deadline(&self) -> Tick {
        self.next_expiry().min(self.balance_at).min(self.elect_at)
    }

    /// Fences expired brokers and runs the elections that are due.
    pub(super) async fn act(&mut self, replica: &mut Replica) -> Result<(), QuorumError> {
        self.fence_stale_brokers(replica).await?;
        let now = replica.runtime.now();
        if now >= self.balance_at && self.elect(replica, &BalanceLeaders).await? {
            self.schedule_leader_balancing(now);
        }
        if now >= self.elect_at && self.elect(replica, &ElectMissingLeaders).await? {
            self.elect_at = after(now, self.controller.config().unclean_election_interval_ms());
        }
        Ok(())
    }

    /// Runs one batch of partition leader elections, and returns false if more remain. Batching
    /// lets other controller operations run in between.
    async fn elect(
        &mut self,
        replica: &mut Replica,
        round: &impl Operation<Answer = bool>,
    ) -> Result<bool, QuorumError> {
        match self.decide(replica, |controller, context| controller.decide(context, round)).await {
            Ok(has_more) => Ok(!has_more),
            Err(DecisionError::Refused(error)) => {
                tracing::error!(%error, "cannot elect leaders");
                Ok(true)
            }
            Err(DecisionError::Fatal(error)) => Err(error),
        }
    }

    fn schedule_leader_balancing(&mut self, now: Tick) {
        self.balance_at =
            self.controller.config().balance_interval_ms().map_or(Tick::NEVER, |ms| after(now, ms));
    }

    /// The earliest expiry of a broker session.
    fn next_expiry(&self) -> Tick {
        self.controller.next_expiry_ms().map_or(Tick::NEVER, |at_ms| after(Tick::default(), at_ms))
    }

    /// Fences the brokers whose sessions have ended.
    async fn fence_stale_brokers(&mut self, replica: &mut Replica) -> Result<(), QuorumError> {
        while self.next_expiry() <= replica.runtime.now() {
            let fence = |controller: &Controller, context: &Context| {
                controller.decide(context, &FenceStaleBroker)
            };
            let before = self.unfenced();
            match self.decide(replica, fence).await {
                // Log the fenced broker and keep looping, because more broker sessions may have
                // expired.
                Ok(true) => {
                    for broker in before.difference(&self.unfenced()) {
                        tracing::info!(%broker, "fenced a broker whose session has expired");
                    }
                }
                Ok(false) => break,
                Err(DecisionError::Refused(error)) => {
                    tracing::error!(%error, "cannot fence a broker whose session has expired");
                    replica.runtime.sleep(FENCE_AGAIN).await;
                    break;
                }
                Err(DecisionError::Fatal(error)) => return Err(error),
            }
        }
        Ok(())
    }

    fn unfenced(&self) -> BTreeSet<NodeId> {
        self.controller.image().cluster.brokers().filter(|it| !it.fenced).map(|it| it.id).collect()
    }

    /// Runs a controller decision, appends its records to the metadata log and applies them.
    async fn decide<A>(
        &mut self,
        replica: &mut Replica,
        decide: impl FnOnce(&Controller, &Context) -> Decision<A>,
    ) -> Result<A, DecisionError> {
        let runtime = &replica.runtime;
        let context = Context {
            now_ms: monotonic_ms(replica),
            next_offset: replica.end_offset(),
            random: [runtime.random_u64(), runtime.random_u64()],
        };
        self.controller.set_voters(replica.raft.membership().voters.ids().collect());
        let controller = &self.controller;
        let decision = exempt(|| decide(controller, &context)).map_err(InternalError::Panicked)?;

        if let Some(level) = decision.kraft_version {
            let version =
                KRaftVersion::from_level(level).ok_or(InternalError::UnknownKRaftVersion(level))?;
            replica.upgrade(version).await?;
            self.controller.set_kraft_version(level);
        }

        let version =
            self.controller.image().features.metadata_version().unwrap_or(MetadataVersion::OLDEST);
        let now_ms = replica.runtime.wall_clock_ms();
        let batches = records::encode(decision.records, version, decision.atomic, now_ms)
            .map_err(InternalError::Encode)?;
        for batch in batches {
            self.append(replica, batch).await?;
        }

        for soft in &decision.soft {
            self.controller.apply_soft(soft);
        }
        Ok(decision.answer)
    }

    /// Appends one batch to the metadata log and applies it to the controller's state. On failure,
    /// that state is unchanged.
    async fn append(
        &mut self,
        replica: &mut Replica,
        batch: EncodedBatch,
    ) -> Result<(), DecisionError> {
        let mut next = self.controller.clone();
        let base_offset = replica.end_offset();
        let mut unclean_elections = Vec::new();
        for (offset, record) in (base_offset.0..).map(Offset).zip(&batch.records) {
            if is_unclean_election(next.image(), record) {
                unclean_elections.push(offset);
            }
            if let Err(cause) = next.apply(offset, record) {
                let error =
                    InternalError::Apply { record: record.name(), offset, cause: Box::new(cause) };
                tracing::error!(why = error.to_string(), "cannot apply the controller's records");
                return Err(error.into());
            }
        }
        replica.propose(batch, next.clone()).await?;
        self.controller = next;
        self.unclean_elections.extend(unclean_elections);
        Ok(())
    }
}

/// Whether `record`, applied to `image`, elects a leader that may lack committed records.
fn is_unclean_election(image: &Image, record: &MetadataRecord) -> bool {
    let MetadataRecord::PartitionChange(change) = record else { return false };
    let leader = NodeId(change.leader);

    // The record omits the recovery state if the previous leader has not recovered either.
    let follows_another = || {
        let before = image.topics.partition(change.topic_id, PartitionIndex(change.partition_id));
        before.is_some_and(|it| {
            it.leader_recovery_state == LeaderRecoveryState::Recovering
                && !it.isr.contains(&leader)
                && !it.eligible_leader_replicas.contains(&leader)
        })
    };
    change.leader >= 0
        && (change.leader_recovery_state == LeaderRecoveryState::Recovering.code()
            || follows_another())
}

fn after(moment: Tick, ms: i64) -> Tick {
    moment + Duration::from_millis(u64::try_from(ms).unwrap_or(0))
}

/// Returns the monotonic time in milliseconds, which the controller uses for broker session
/// timeouts.
fn monotonic_ms(replica: &Replica) -> i64 {
    replica.runtime.now().as_millis() as i64
}
