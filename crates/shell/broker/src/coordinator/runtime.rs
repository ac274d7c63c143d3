//! The coordinators of one kind on this node (`CoordinatorRuntime`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_coordinator::{ChangedTopics, Operation};
use headwater_metadata::{Image, Loaded};
use headwater_runtime::sync::{lock, oneshot};
use headwater_runtime::{LocalBoxFuture, Runtime};
use headwater_storage::partition::table::PartitionTable;
use headwater_storage::partition::{Partition, Verification};

use super::driver::{self, Start};
use super::place::place;
use super::relocation::Relocations;
use super::shard::{Message, Request, Shard};
use super::{CoordinatorService, TransactionEnd};
use crate::metrics::Histogram;
use crate::quorum::Subscriber;

/// How long metrics collection waits for a coordinator to report its state.
const LOOK_TIMEOUT: Duration = Duration::from_secs(1);

/// How long requests take, over all coordinators of one kind.
#[derive(Debug, Default)]
pub struct CoordinatorMetrics {
    /// The time that requests wait in the queue.
    pub queue_time: Histogram,
    /// The time that a coordinator takes to process an operation and append its records.
    pub processing_time: Histogram,
}

/// The number of coordinators of one kind in each state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CoordinatorCounts {
    /// The number of coordinator partitions that are loaded and serving requests.
    pub active: usize,
    /// Partitions that are loading.
    pub loading: usize,
    /// Partitions that failed to load.
    pub failed: usize,
    /// Requests that wait for a coordinator.
    pub queued: usize,
    /// How long each partition took to be read, in milliseconds.
    pub load_ms: Vec<u64>,
}

/// The current metadata image, shared by all coordinators of one kind.
#[derive(Clone, Default)]
pub struct SharedImage(Arc<Mutex<Arc<Image>>>);

impl SharedImage {
    /// The latest metadata image.
    #[must_use]
    pub fn get(&self) -> Arc<Image> {
        Arc::clone(&lock(&self.0))
    }

    fn set(&self, image: &Image) {
        *lock(&self.0) = Arc::new(image.clone());
    }
}

pub struct CoordinatorRuntime<S: CoordinatorService> {
    pub(super) runtime: Runtime,
    table: Arc<PartitionTable>,
    image: SharedImage,
    shards: Mutex<BTreeMap<i32, Shard<S::Machine>>>,
    relocations: Arc<Relocations>,
    /// The behaviour specific to this kind of coordinator.
    pub service: Arc<S>,
    /// Request latency metrics, shared by all coordinators of this kind on the node.
    pub metrics: Arc<CoordinatorMetrics>,
}

impl<S: CoordinatorService> CoordinatorRuntime<S> {
    /// Creates the runtime for one kind of coordinator, before the node's metadata is loaded.
    #[must_use]
    pub fn with_service(runtime: Runtime, table: Arc<PartitionTable>, service: S) -> Arc<Self> {
        Arc::new(Self {
            runtime,
            relocations: Arc::new(Relocations::new(Arc::clone(&table))),
            table,
            image: SharedImage::default(),
            shards: Mutex::default(),
            service: Arc::new(service),
            metrics: Arc::default(),
        })
    }

    /// The partition that a key belongs to; `None` while the topic does not exist.
    #[must_use]
    pub fn partition_for(&self, key: &str) -> Option<i32> {
        let count = match self.table.topic(S::TOPIC) {
            Some(topic) => topic.partitions.len(),
            // Fall back to the cluster metadata for the partition count, because all partitions may
            // be on other brokers.
            None => self.image.get().topics.by_name(S::TOPIC)?.partition_count(),
        };
        let count = i32::try_from(count).ok()?;
        (count > 0).then(|| place(key, count))
    }

    /// Whether this node leads the partition of a key and no other broker has a replica that could
    /// take over.
    pub(crate) fn has_only_replica(&self, key: &str) -> bool {
        let found = self.partition_for(key).zip(self.table.topic(S::TOPIC));
        found.is_some_and(|(index, topic)| {
            topic.partition(index).is_ok_and(|it| it.leads() && it.is_alone())
        })
    }

    /// Submits an operation to the coordinator of its key. It is queued before this returns; the
    /// future yields the result.
    pub fn ask<O: Operation<S::Machine>>(
        &self,
        operation: O,
    ) -> impl Future<Output = Result<O::Answer, ErrorCode>> + 'static + use<S, O> {
        self.ask_verified(operation, None)
    }

    /// Submits an operation like [`CoordinatorRuntime::ask`], with the transaction verification
    /// that its transactional records need.
    pub fn ask_verified<O: Operation<S::Machine>>(
        &self,
        operation: O,
        verification: Option<Verification>,
    ) -> impl Future<Output = Result<O::Answer, ErrorCode>> + 'static + use<S, O> {
        let partition = operation.key().and_then(|key| self.partition_for(key));
        self.ask_partition(partition, operation, verification)
    }

    /// Ends a transaction that has records in one of the partitions: writes its marker, and has the
    /// coordinator apply it.
    pub fn end_transaction(
        &self,
        partition: i32,
        end: TransactionEnd,
    ) -> impl Future<Output = Result<(), ErrorCode>> + 'static + use<S> {
        let (sender, outcome) = oneshot::channel();
        let queued = self.send(Some(partition), Message::EndTransaction(end, sender));
        async move {
            queued?;
            outcome.await.unwrap_or(Err(ErrorCode::NotCoordinator))
        }
    }

    /// Submits an operation to all coordinators on this node. One that stops meanwhile or failed to
    /// load is skipped without failing the others.
    pub fn ask_all<O: Operation<S::Machine> + Clone>(
        &self,
        operation: &O,
    ) -> impl Future<Output = Result<Vec<O::Answer>, ErrorCode>> + 'static + use<S, O> {
        let partitions: Vec<i32> = lock(&self.shards).keys().copied().collect();
        let asked = partitions
            .into_iter()
            .map(|index| self.ask_partition(Some(index), operation.clone(), None));
        let asked: Vec<_> = asked.collect();
        async move {
            let mut answers = Vec::new();
            for asked in asked {
                match asked.await {
                    Err(ErrorCode::NotCoordinator) => {}
                    answer => answers.push(answer?),
                }
            }
            Ok(answers)
        }
    }

    pub(super) fn ask_partition<O: Operation<S::Machine>>(
        &self,
        partition: Option<i32>,
        operation: O,
        verification: Option<Verification>,
    ) -> impl Future<Output = Result<O::Answer, ErrorCode>> + 'static + use<S, O> {
        let (sender, reply) = oneshot::channel();
        let operation = Box::new(operation);
        let sent = self.runtime.now();
        let queued = self
            .send(partition, Message::Request(Request { operation, sender, sent, verification }));
        async move {
            queued?;
            // A closed reply channel means that the coordinator has stopped. Return
            // NOT_COORDINATOR, because its successor may be on another node.
            let reply = reply.await.unwrap_or(Err(ErrorCode::NotCoordinator))?;
            Ok(reply.into_answer())
        }
    }

    fn send(&self, partition: Option<i32>, message: Message<S::Machine>) -> Result<(), ErrorCode> {
        let shards = lock(&self.shards);
        let shard = partition.and_then(|partition| shards.get(&partition));
        match shard.filter(|shard| !shard.status.has_failed()) {
            None => Err(ErrorCode::NotCoordinator),
            Some(shard) if !shard.status.takes(&message) => {
                Err(ErrorCode::CoordinatorLoadInProgress)
            }
            Some(shard) => shard.send(message),
        }
    }

    /// Waits up to `patience` until the coordinator of a key has finished loading.
    pub async fn settled(&self, key: &str, patience: Duration) {
        let status = self.partition_for(key).and_then(|partition| {
            lock(&self.shards).get(&partition).map(|shard| Arc::clone(&shard.status))
        });
        if let Some(status) = status {
            // Ignore a timeout: requests get COORDINATOR_LOAD_IN_PROGRESS until the coordinator has
            // loaded.
            let _ = self.runtime.timeout(patience, status.wait_until_settled()).await;
        }
    }

    /// Counts the coordinators by state, and applies `look` to the state machine of each active
    /// one.
    pub async fn look<T: Send + 'static>(
        &self,
        look: fn(&S::Machine) -> T,
    ) -> (CoordinatorCounts, Vec<T>) {
        let mut counts = CoordinatorCounts::default();
        let mut asked = Vec::new();
        for shard in lock(&self.shards).values() {
            let (sender, seen) = oneshot::channel();
            counts.queued += shard.status.queued.load(Ordering::Relaxed);
            // Ignore a failure to send the result: the metrics request may have timed out.
            let look = Message::Inspect(Box::new(move |machine| drop(sender.send(look(machine)))));
            if shard.status.has_failed() {
                counts.failed += 1;
            } else if !shard.status.is_loaded() {
                counts.loading += 1;
            } else if shard.send(look).is_ok() {
                counts.load_ms.push(shard.status.load_ms.load(Ordering::Relaxed));
                asked.push(seen);
            }
        }

        counts.active = asked.len();
        let mut all = Vec::new();
        for seen in asked {
            // Stop collecting after a timeout, so that a coordinator that is blocked on its disk
            // does not delay the metrics.
            let Ok(seen) = self.runtime.timeout(LOOK_TIMEOUT, seen).await else { break };
            all.extend(seen);
        }

        (counts, all)
    }

    /// Starts a coordinator for each internal topic partition that this broker now leads, and stops
    /// those of past leader epochs. The local replicas must already have applied `image`.
    pub(super) fn follow_metadata(&self, image: &Image, changed: &ChangedTopics) {
        self.image.set(image);
        let topic = self.table.topic(S::TOPIC);
        let partitions = topic.iter().flat_map(|topic| topic.partitions.iter().enumerate());
        let led: BTreeMap<i32, Arc<Partition>> = partitions
            .filter_map(|(index, partition)| {
                let partition = partition.as_ref().filter(|partition| partition.leads())?;
                Some((i32::try_from(index).ok()?, Arc::clone(partition)))
            })
            .collect();
        let mut shards = lock(&self.shards);
        shards.retain(|index, shard| {
            led.get(index).is_some_and(|led| led.leader_epoch() == shard.epoch)
        });
        if !changed.names.is_empty() {
            shards.values().for_each(|shard| shard.topics_changed(changed));
        }
        for (index, partition) in led {
            shards.entry(index).or_insert_with(|| self.begin(index, partition));
        }
    }

    fn begin(&self, index: i32, partition: Arc<Partition>) -> Shard<S::Machine> {
        let (shard, messages) = Shard::new(partition.leader_epoch());
        let start = Start {
            service: Arc::clone(&self.service),
            image: self.image.clone(),
            partition,
            metrics: Arc::clone(&self.metrics),
            status: Arc::clone(&shard.status),
            relocations: Arc::clone(&self.relocations),
        };
        let core = usize::try_from(index).unwrap_or(0) % self.runtime.cores().max(1);
        self.runtime.spawn_on(core, S::NAME, move |runtime| {
            Box::pin(driver::run(runtime, start, messages))
        });
        shard
    }
}

impl<S: CoordinatorService> Subscriber for Arc<CoordinatorRuntime<S>> {
    fn publish<'a>(&'a mut self, loaded: &'a Loaded) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let Loaded { image, changes, .. } = loaded;
            let changed = changes.partitions.keys().filter_map(|id| image.topics.by_id(*id));
            let changed = changed.map(|topic| &topic.name).chain(changes.created_topics.values());
            let deleted = changes.deleted_topics.values().map(|topic| &topic.name);
            let names: BTreeSet<Arc<str>> = changed.chain(deleted).map(Arc::clone).collect();
            let changed = ChangedTopics {
                names,
                created: !changes.created_topics.is_empty(),
                deleted: !changes.deleted_topics.is_empty(),
            };
            self.follow_metadata(image, &changed);
        })
    }
}
