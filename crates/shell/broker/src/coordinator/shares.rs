//! Runs a share coordinator for each `__share_group_state` partition that this node leads. The
//! state machine is in `headwater_share::state`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_coordinator::{Operation, Ticket};
use headwater_records::Codec;
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick};
use headwater_share::state::{Context, CoordinatorConfig, Decision, Effect, Event, Shard};
use headwater_share::{ShareError, SharePartitionKey};
use headwater_storage::partition::Partition;
use headwater_storage::partition::table::PartitionTable;

use super::{
    CoordinatorRuntime, CoordinatorService, EffectContext, InternalTopic, Outcome, outcome,
};
use crate::live_config::LiveConfig;

/// The topic that holds the state of share partitions.
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";

/// The share coordinators of this node.
pub type ShareCoordinators = CoordinatorRuntime<ShareService>;

pub struct ShareService {
    config: Arc<LiveConfig>,
}

impl ShareCoordinators {
    /// Creates the share coordinator runtime, before the node's metadata is loaded.
    #[must_use]
    pub fn new(runtime: Runtime, config: Arc<LiveConfig>, table: Arc<PartitionTable>) -> Arc<Self> {
        Self::with_service(runtime, table, ShareService { config })
    }

    /// Queues an operation at the coordinator of a share partition. Its result is
    /// COORDINATOR_NOT_AVAILABLE if it is not committed within
    /// `share.coordinator.write.timeout.ms`.
    pub(crate) fn submit<T, O>(
        &self,
        key: &SharePartitionKey,
        operation: O,
    ) -> impl Future<Output = Result<T, ShareError>> + use<T, O>
    where
        O: Operation<Shard, Answer = Result<T, ShareError>>,
    {
        let queued = self.ask_partition(self.partition_for(&key.to_string()), operation, None);
        let runtime = self.runtime.clone();
        let deadline = runtime.now() + self.service.config.groups().share_write_timeout();
        async move {
            runtime
                .timeout_at(deadline, queued)
                .await
                .unwrap_or(Err(ErrorCode::CoordinatorNotAvailable))?
        }
    }
}

impl ShareService {
    /// The configured definition of `__share_group_state`. The coordinator itself deletes obsolete
    /// records.
    #[must_use]
    pub fn topic(&self) -> InternalTopic {
        let values = self.config.groups().share_coordinator;
        InternalTopic {
            name: SHARE_STATE_TOPIC,
            partitions: values.partitions,
            replication_factor: values.replication_factor,
            configs: vec![
                ("cleanup.policy", "delete".to_owned()),
                ("compression.type", "producer".to_owned()),
                ("min.insync.replicas", values.min_insync_replicas.to_string()),
                ("retention.ms", "-1".to_owned()),
                ("segment.bytes", values.segment_bytes.to_string()),
            ],
        }
    }
}

impl CoordinatorService for ShareService {
    type Machine = Shard;

    const TOPIC: &'static str = SHARE_STATE_TOPIC;
    const NAME: &'static str = "share coordinator";
    const CONTENT: &'static str = "share state";

    fn config(&self) -> Arc<CoordinatorConfig> {
        let values = self.config.groups().share_coordinator;
        Arc::new(CoordinatorConfig {
            updates_per_snapshot: values.updates_per_snapshot.unsigned_abs(),
            prune_interval_ms: values.prune_interval_ms.into(),
            cold_snapshot_interval_ms: values.cold_snapshot_interval_ms.into(),
        })
    }

    fn codec(&self) -> Codec {
        Codec::from_id(self.config.groups().share_coordinator.codec).unwrap_or(Codec::None)
    }

    fn load_buffer_bytes(&self) -> usize {
        self.config.groups().share_coordinator.load_buffer
    }

    /// Returns an empty set. This method is used only to move state that is stored in the wrong
    /// coordinator partition, which share state never is.
    fn keys(_: &Shard) -> BTreeSet<Arc<str>> {
        BTreeSet::new()
    }

    fn loaded(&self, partition: &Partition, machine: &Shard, took: Duration) {
        let share_partitions = machine.share_partition_count();
        let took_ms = took.as_millis() as u64;
        if share_partitions > 0 {
            tracing::info!(
                partition = %partition.name, share_partitions, took_ms, "share state loaded"
            );
        }
    }

    fn happened(&self, _: &Shard, event: Event, _: &LineLimit, _: Tick) {
        let Event::DeletedWithTopics { share_partitions } = event;
        tracing::info!(share_partitions, "deleted the share state of deleted topics");
    }

    fn carry_out(
        &self,
        effect: Effect,
        surroundings: EffectContext,
    ) -> LocalBoxFuture<'static, Outcome<Shard>> {
        let (Effect::DeleteRecordsBefore(offset), partition) = (effect, surroundings.partition);
        if let Err(error) = partition.delete_records(offset) {
            // Only log the failure, because pruning is retried after the next interval.
            tracing::warn!(
                partition = %partition.name, code = error.name(), "cannot prune share state"
            );
        }
        Box::pin(async { outcome(Pruned) })
    }
}

/// The operation submitted after the share state topic has been pruned. It does not change the
/// coordinator's state.
#[derive(Clone)]
struct Pruned;

impl Operation<Shard> for Pruned {
    type Answer = ();

    fn key(&self) -> Option<&str> {
        None
    }

    fn decide(self, _: &Shard, _: &Context<'_>, _: Ticket<()>) -> Decision {
        Decision::default()
    }
}
