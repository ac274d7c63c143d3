//! The state of a node's broker role. Request handlers use it together with [`SharedServer`], the
//! state that the broker and controller roles share.
//!
//! [`node`](crate::node) builds a [`Broker`] if `process.roles` includes it, and every handler that
//! needs partitions, groups or sessions uses it. It has no logic of its own: that is in the
//! partitions, the quorum and the state machines.

use std::ops::Deref;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_remote::RemoteLogManager;
use headwater_runtime::IoPool;
use headwater_runtime::sync::Permits;
use headwater_storage::Storage;
use headwater_storage::data::DataDirectories;
use headwater_storage::partition::Partition;
use headwater_storage::partition::table::{PartitionTable, TopicPartitions};

use crate::commit_pause::CommitPause;
use crate::coordinator::{GroupCoordinators, ShareCoordinators, TransactionCoordinators};
use crate::copies::ReplicationTraffic;
use crate::fetch_session::FetchSessions;
use crate::inter_broker::{AddedPartitions, BatchSenders};
use crate::lease::Lease;
use crate::producer_ids::ProducerIds;
use crate::schema_validation::SchemaValidation;
use crate::share::SharePartitionManager;
use crate::shared_server::SharedServer;

pub struct Broker {
    /// The state shared with the controller role, also accessible through `Deref`.
    pub shared: Arc<SharedServer>,
    /// This node's log storage.
    pub storage: Arc<Storage>,
    /// The log directories.
    pub data: Arc<DataDirectories>,
    /// The partitions of this node.
    pub partitions: Arc<PartitionTable>,
    /// The I/O threads that read log data that is not in the page cache.
    pub cold_reads: IoPool,
    /// Tiered storage, if it is enabled on this broker.
    pub remote: Option<Arc<RemoteLogManager>>,
    /// Allocates producer ids from the blocks that the controller assigns to this broker.
    pub producer_ids: ProducerIds,
    /// This broker's group coordinators, which manage groups and their committed offsets.
    pub groups: Arc<GroupCoordinators>,
    /// This broker's transaction coordinators.
    pub transactions: Arc<TransactionCoordinators>,
    /// Delays transaction commits while a backup reads a consistent set of offsets.
    pub(crate) commit_pause: CommitPause,
    /// Share sessions, share partitions, and access to share coordinators.
    pub(crate) shares: Arc<SharePartitionManager>,
    /// Senders of AddPartitionsToTxn requests to coordinators on other brokers.
    pub(crate) added_partitions: BatchSenders<AddedPartitions>,
    /// Replication traffic to and from other brokers, and its throttles.
    pub(crate) copies: ReplicationTraffic,
    /// Validates the records of topics with `headwater.schema.validation`.
    pub(crate) schema_validation: SchemaValidation,
    /// Lets only one task at a time fetch a new block of producer ids.
    pub(crate) refilling: Permits,
    /// The time during which this broker assumes that it is unfenced.
    pub(crate) lease: Lease,
    fetch_sessions: Mutex<FetchSessions>,
}

impl Deref for Broker {
    type Target = SharedServer;

    fn deref(&self) -> &SharedServer {
        &self.shared
    }
}

impl Broker {
    /// A broker that is not registered yet.
    #[must_use]
    pub fn new(
        shared: Arc<SharedServer>,
        storage: Arc<Storage>,
        groups: Arc<GroupCoordinators>,
        transactions: Arc<TransactionCoordinators>,
        shares: Arc<ShareCoordinators>,
        cold_reads: IoPool,
        remote: Option<Arc<RemoteLogManager>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            shares: SharePartitionManager::new(
                &shared,
                &storage.partitions,
                shares,
                cold_reads.clone(),
                remote.clone(),
            ),
            remote,
            data: Arc::clone(&storage.data),
            partitions: Arc::clone(&storage.partitions),
            storage,
            groups,
            transactions,
            commit_pause: CommitPause::default(),
            cold_reads,
            producer_ids: ProducerIds::default(),
            added_partitions: BatchSenders::new(
                shared.runtime.clone(),
                shared.config.file(),
                shared.links.brokers.clone(),
            ),
            copies: ReplicationTraffic::new(&shared.runtime, &shared.config),
            schema_validation: SchemaValidation::default(),
            refilling: Permits::new(1),
            lease: Lease::default(),
            fetch_sessions: Mutex::new(FetchSessions::new(shared.limits.fetch_sessions)),
            shared,
        })
    }

    /// The epoch that this broker's registration has; −1 before there is one.
    #[must_use]
    pub fn broker_epoch(&self) -> i64 {
        self.storage.broker_epoch()
    }

    pub fn fetch_sessions(&self) -> MutexGuard<'_, FetchSessions> {
        self.fetch_sessions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A partition that this node leads, by name.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION, or the reason that this broker cannot serve the partition.
    pub fn partition(&self, topic: &str, index: i32) -> Result<Arc<Partition>, ErrorCode> {
        led(self.replica(topic, index)?)
    }

    /// This node's replica of a partition, leader or follower.
    ///
    /// # Errors
    /// As [`Broker::partition`].
    pub fn replica(&self, topic: &str, index: i32) -> Result<Arc<Partition>, ErrorCode> {
        match self.partitions.topic(topic) {
            Some(topic) => in_topic(&topic, index),
            // The topic exists but has no replica on this broker; NOT_LEADER_OR_FOLLOWER makes the
            // client refresh its metadata.
            None if self.image().topics.by_name(topic).is_some() => {
                Err(ErrorCode::NotLeaderOrFollower)
            }
            None => Err(ErrorCode::UnknownTopicOrPartition),
        }
    }

    /// A partition that this node leads, by its topic's id.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_ID, or the reason that this broker cannot serve the partition.
    pub fn partition_by_id(&self, topic: Uuid, index: i32) -> Result<Arc<Partition>, ErrorCode> {
        led(self.replica_by_id(topic, index)?)
    }

    /// This node's replica of a partition, leader or follower, by topic id.
    ///
    /// # Errors
    /// As [`Broker::partition_by_id`].
    pub fn replica_by_id(&self, topic: Uuid, index: i32) -> Result<Arc<Partition>, ErrorCode> {
        match self.partitions.topic_by_id(topic) {
            Some(topic) => in_topic(&topic, index),
            None if self.image().topics.by_id(topic).is_some() => {
                Err(ErrorCode::NotLeaderOrFollower)
            }
            None => Err(ErrorCode::UnknownTopicId),
        }
    }
}

fn in_topic(topic: &TopicPartitions, index: i32) -> Result<Arc<Partition>, ErrorCode> {
    let partition = topic.partition(index)?;
    if partition.directory().failure().is_some() {
        // For a failed log directory, return KAFKA_STORAGE_ERROR even if this broker is no longer
        // the leader, because there may be no other replica to redirect the client to.
        return Err(ErrorCode::KafkaStorageError);
    }
    Ok(Arc::clone(partition))
}

fn led(partition: Arc<Partition>) -> Result<Arc<Partition>, ErrorCode> {
    if partition.leads() { Ok(partition) } else { Err(ErrorCode::NotLeaderOrFollower) }
}
