//! Runs a transaction coordinator, the state machine from `headwater_transaction`, for each
//! `__transaction_state` partition that this broker leads.
//!
//! Once a transaction is decided, a marker goes to each of its partitions: directly into the log if
//! this node leads the partition, otherwise to the leader (`inter_broker`).

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{NodeId, PlantedBug, ProducerId, TopicPartition};
use headwater_protocol::transaction::RecordKey;
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick};
use headwater_storage::partition::Partition;
use headwater_storage::partition::table::PartitionTable;
use headwater_transaction::{
    AbortTimedOut, Effect, Event, EventKind, MarkersWritten, Shard, TransactionConfig, WriteMarkers,
};

use super::{
    CoordinatorRuntime, CoordinatorService, EffectContext, GroupCoordinators, InternalTopic,
    OFFSETS_TOPIC, Outcome, SharedImage, Subject, TransactionEnd, outcome,
};
use crate::concurrent::join_all;
use crate::inter_broker::{BatchSenders, Markers, PartitionOperation, RemoteBroker, leader_of};
use crate::live_config::LiveConfig;
use crate::tls::links::Links;

/// The topic that holds transactional ids and their transactions.
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// The retry delay after a temporary failure.
const RETRY: Duration = Duration::from_millis(100);

/// The transaction coordinators of this node.
pub type TransactionCoordinators = CoordinatorRuntime<TransactionService>;

/// Allocates unused producer ids.
pub type ProducerIdSource =
    Box<dyn Fn() -> LocalBoxFuture<'static, Result<ProducerId, ErrorCode>> + Send + Sync>;

pub struct TransactionService {
    config: Arc<LiveConfig>,
    markers: MarkerWriter,
    producer_ids: Arc<OnceLock<ProducerIdSource>>,
    planted: PlantedBug,
}

impl TransactionCoordinators {
    /// Creates the transaction coordinator runtime, before the node's metadata is loaded.
    #[must_use]
    pub fn new(
        runtime: Runtime,
        config: Arc<LiveConfig>,
        table: Arc<PartitionTable>,
        groups: Arc<GroupCoordinators>,
        links: &Links,
    ) -> Arc<Self> {
        let senders =
            Arc::new(BatchSenders::new(runtime.clone(), config.file(), links.brokers.clone()));
        let markers = MarkerWriter {
            config: Arc::clone(&config),
            partitions: Arc::clone(&table),
            groups,
            senders,
        };
        let planted = runtime.planted();
        let service = TransactionService { config, markers, producer_ids: Arc::default(), planted };
        Self::with_service(runtime, table, service)
    }
}

impl TransactionService {
    /// The configured definition of `__transaction_state`.
    #[must_use]
    pub fn topic(&self) -> InternalTopic {
        let topic = self.config.current().transaction_topic();
        InternalTopic {
            name: TRANSACTIONS_TOPIC,
            partitions: topic.partitions,
            replication_factor: topic.replication_factor,
            configs: vec![
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "uncompressed".to_owned()),
                ("min.insync.replicas", topic.min_insync_replicas.to_string()),
                ("segment.bytes", topic.segment_bytes.to_string()),
                ("unclean.leader.election.enable", "false".to_owned()),
            ],
        }
    }

    /// Writes a transaction marker to a partition that this node leads. The append is ordered
    /// before this returns. The future waits for the commit up to `request.timeout.ms`, like a
    /// remote coordinator.
    ///
    /// # Errors
    /// If the marker was not committed.
    pub fn write_marker(
        &self,
        runtime: &Runtime,
        partition: &TopicPartition,
        end: TransactionEnd,
    ) -> impl Future<Output = Result<(), ErrorCode>> + 'static + use<> {
        let written = self.markers.write_here(runtime, partition, end);
        let (runtime, deadline) =
            (runtime.clone(), runtime.now() + self.config.file().request_timeout());
        async move {
            let outcome = runtime
                .timeout_at(deadline, written)
                .await
                .unwrap_or(Err(ErrorCode::RequestTimedOut));
            outcome.map_err(|error| match error {
                // Map group coordinator errors to NOT_LEADER_OR_FOLLOWER, because the transaction
                // coordinator would not retry them.
                ErrorCode::CoordinatorNotAvailable
                | ErrorCode::CoordinatorLoadInProgress
                | ErrorCode::NotCoordinator => ErrorCode::NotLeaderOrFollower,
                error => error,
            })
        }
    }

    /// Sets where the coordinator gets new producer ids. It needs one to abort a timed-out
    /// transaction whose producer epoch is exhausted.
    pub fn take_producer_ids_from(&self, source: ProducerIdSource) {
        assert!(self.producer_ids.set(source).is_ok(), "a node has one source of producer ids");
    }
}

impl CoordinatorService for TransactionService {
    type Machine = Shard;

    const TOPIC: &'static str = TRANSACTIONS_TOPIC;
    const NAME: &'static str = "transaction coordinator";
    const CONTENT: &'static str = "transactions";
    /// Any number of transactions may write markers concurrently, so that an unwritable partition
    /// delays only its own transactions.
    const EFFECTS_AT_ONCE: usize = usize::MAX;

    fn config(&self) -> Arc<TransactionConfig> {
        let values = self.config.current().transactions();
        Arc::new(TransactionConfig {
            max_timeout_ms: values.max_timeout_ms,
            id_expiration_ms: i64::from(values.id_expiration_ms),
            id_expiration_interval_ms: i64::from(values.id_expiration_interval_ms),
            planted: self.planted,
        })
    }

    fn load_buffer_bytes(&self) -> usize {
        self.config.current().transactions().load_buffer
    }

    fn keys(machine: &Shard) -> BTreeSet<Arc<str>> {
        machine.iter().map(|transaction| Arc::clone(&transaction.id)).collect()
    }

    fn subject(record_key: &[u8]) -> Option<Subject> {
        let RecordKey::TransactionLog(key) = RecordKey::decode(record_key).ok()?;
        Some(Subject { key: key.transactional_id, part: None })
    }

    fn loaded(&self, partition: &Partition, machine: &Shard, took: Duration) {
        let ids = machine.iter().count();
        if ids > 0 {
            let unfinished = machine.iter().filter(|it| it.state.is_prepared()).count();
            let took_ms = took.as_millis() as u64;
            tracing::info!(
                partition = %partition.name, ids, unfinished, took_ms, "transactional ids loaded"
            );
        }
    }

    fn happened(&self, _: &Shard, event: Event, lines: &LineLimit, now: Tick) {
        let id = &*event.id;
        let producer_id = event.producer.id.0;
        let epoch = event.producer.epoch.0;
        let what = match event.kind {
            EventKind::Initialized => "a producer begins to use a transactional id",
            EventKind::Fenced => "a new producer fences the one before, whose transaction aborts",
            EventKind::TimedOut => "a transaction took too long and aborts",
            EventKind::Expired => "an unused transactional id expired",
            EventKind::PartitionsAdded | EventKind::Ended | EventKind::Completed => {
                return tracing::debug!(id, producer_id, epoch, event = ?event.kind, "transaction");
            }
        };
        match lines.admit(now) {
            Some(unlogged) => tracing::info!(id, producer_id, epoch, unlogged, "{what}"),
            None => tracing::debug!(id, producer_id, epoch, "{what}"),
        }
    }

    fn carry_out(
        &self,
        effect: Effect,
        surroundings: EffectContext,
    ) -> LocalBoxFuture<'static, Outcome<Shard>> {
        match effect {
            Effect::WriteMarkers(markers) => {
                let writer = self.markers.clone();
                Box::pin(async move {
                    let id = markers.transactional_id.to_string();
                    let producer = markers.producer;
                    writer.write(markers, &surroundings).await;
                    outcome(MarkersWritten { transactional_id: id, producer })
                })
            }
            Effect::AbortWithNewProducerId(id, producer) => {
                let source = Arc::clone(&self.producer_ids);
                Box::pin(async move {
                    let new_producer_id = loop {
                        match source.get() {
                            Some(source) => match source().await {
                                Ok(id) => break id,
                                Err(_) => surroundings.runtime.sleep(RETRY).await,
                            },
                            None => surroundings.runtime.sleep(RETRY).await,
                        }
                    };

                    let transactional_id = id.to_string();
                    outcome(AbortTimedOut { transactional_id, producer, new_producer_id })
                })
            }
        }
    }
}

/// Writes transaction markers to local and remote partitions.
#[derive(Clone)]
struct MarkerWriter {
    config: Arc<LiveConfig>,
    partitions: Arc<PartitionTable>,
    groups: Arc<GroupCoordinators>,
    senders: Arc<BatchSenders<Markers>>,
}

impl MarkerWriter {
    /// Writes a transaction's markers, and returns once every partition has its marker or no longer
    /// exists.
    async fn write(&self, markers: WriteMarkers, surroundings: &EffectContext) {
        let end = TransactionEnd {
            producer_id: markers.producer.id,
            producer_epoch: markers.producer.epoch,
            committed: markers.committed,
            coordinator_epoch: surroundings.partition.leader_epoch().0,
            transaction_version: markers.transaction_version,
        };
        let runtime = &surroundings.runtime;
        // Start all writes before awaiting any: their syncs overlap, and each is retried
        // independently.
        let writing: Vec<_> = markers
            .partitions
            .into_iter()
            .map(|partition| self.begin(runtime, &surroundings.image, partition, end))
            .collect();
        join_all(writing).await;
    }

    fn begin(
        &self,
        runtime: &Runtime,
        image: &SharedImage,
        partition: TopicPartition,
        end: TransactionEnd,
    ) -> LocalBoxFuture<'static, ()> {
        let writer = self.clone();
        let runtime = runtime.clone();
        let image = image.clone();
        let mut first = Some(writer.attempt(&runtime, &image, &partition, end));

        Box::pin(async move {
            loop {
                let again = || writer.attempt(&runtime, &image, &partition, end);
                match first.take().unwrap_or_else(again).await {
                    Ok(()) => return,
                    // Stop retrying: a newer coordinator or producer epoch has superseded this
                    // marker.
                    Err(
                        ErrorCode::InvalidProducerEpoch | ErrorCode::TransactionCoordinatorFenced,
                    ) => return,
                    // Skip the marker, because this partition cannot contain transactional records.
                    Err(ErrorCode::UnsupportedForMessageFormat | ErrorCode::UnsupportedVersion) => {
                        return;
                    }
                    // Skip the marker, because the partition was deleted along with the
                    // transaction's records.
                    Err(ErrorCode::UnknownTopicOrPartition)
                        if leader_of(&image.get(), &partition).is_none() =>
                    {
                        return;
                    }
                    Err(error) => {
                        tracing::debug!(%partition, code = error.name(), "a marker has to wait");
                        runtime.sleep(RETRY).await;
                    }
                }
            }
        })
    }

    /// Writes the marker locally or sends it to the partition's current leader.
    fn attempt(
        &self,
        runtime: &Runtime,
        images: &SharedImage,
        partition: &TopicPartition,
        end: TransactionEnd,
    ) -> LocalBoxFuture<'static, Result<(), ErrorCode>> {
        let image = &*images.get();
        let config = self.config.file();
        let leader = match leader_of(image, partition) {
            None => return Box::pin(async { Err(ErrorCode::UnknownTopicOrPartition) }),
            Some(leader) if leader == config.node_id => {
                return self.write_here(runtime, partition, end);
            }
            Some(NodeId::NONE) => None,
            Some(leader) => RemoteBroker::find(image, leader, &config.listeners.inter_broker),
        };
        let Some(leader) = leader else {
            return Box::pin(async { Err(ErrorCode::LeaderNotAvailable) });
        };
        let operation =
            PartitionOperation { key: end.producer_id, terms: end, partition: partition.clone() };
        let images = images.clone();
        let outcome = self.senders.send(leader, operation, move || images.get());
        Box::pin(async move {
            match outcome.await {
                ErrorCode::None => Ok(()),
                error => Err(error),
            }
        })
    }

    fn write_here(
        &self,
        runtime: &Runtime,
        partition: &TopicPartition,
        end: TransactionEnd,
    ) -> LocalBoxFuture<'static, Result<(), ErrorCode>> {
        let index = partition.partition.0;
        if partition.topic == OFFSETS_TOPIC {
            return Box::pin(self.groups.end_transaction(index, end));
        }
        let topic =
            self.partitions.topic(&partition.topic).ok_or(ErrorCode::UnknownTopicOrPartition);
        let found = match topic.and_then(|topic| topic.partition(index).cloned()) {
            Ok(found) => found,
            Err(error) => return Box::pin(async move { Err(error) }),
        };
        let mut marker = end.batch(runtime.wall_clock_ms());
        let append =
            found.append_as_coordinator(runtime, &mut marker, end.transaction_version, None);
        let runtime = runtime.clone();
        Box::pin(async move {
            append.committed(&runtime, Tick::NEVER).await.map(drop).map_err(|refused| refused.code)
        })
    }
}
