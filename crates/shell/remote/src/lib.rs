//! Tiered storage on a broker (`RemoteLogManager`). This crate performs the I/O; the decision logic
//! is in `core/tier`.
//!
//! ```text
//! copy    COPY_SEGMENT_STARTED committed → log, indexes, manifest → read back → COPY_SEGMENT_FINISHED committed
//! retain  local retention expires a segment → its copy is verified → it is deleted, or else uploaded again
//! delete  log start offset advances → the node owns the store → DELETE_SEGMENT_STARTED → objects → DELETE_SEGMENT_FINISHED
//! read    offset below the local log → cached window: respond; else start its download, and wake the fetch afterwards
//! ```
//!
//! Invariants
//! - No lock, connection or thread of a log directory waits for the store, and every request to it
//!   has a time limit.
//! - A failed remote read is a retriable error, never OFFSET_OUT_OF_RANGE, which would make a
//!   consumer skip.
//! - A local segment is deleted only right after its copy was found in the store.
//! - The objects of segments never change, so the store needs no conditional writes, and the broker
//!   never lists it.
//!
//! Tiered storage tasks run on the control core, with checksums and disk reads on this crate's own
//! threads. The broker provides access to the metadata topic ([`MetadataTopic`]), and the
//! executable provides the [`ObjectStore`].

mod context;
mod error;
mod follower;
mod metadata;
mod ownership;
mod pacer;
mod read;
mod replica;
mod segments;
mod standing;
pub mod store;
mod tasks;
mod verify;

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::{ErrorCode, TopicIdPartition};
use headwater_log::{LogPrefix, ReadMode};
use headwater_metadata::Image;
use headwater_runtime::LocalBoxFuture;
use headwater_runtime::sync::{lock, watch};
use headwater_storage::Storage;
use headwater_storage::partition::{
    NotCached, ParkedFetch, Partition, PartitionRead, ReadRequest, TimestampMatch,
};

use context::Context;
pub use context::Counters;
pub use error::RemoteError;
pub use follower::LeaderLog;
pub use metadata::MetadataTopic;
use read::Reader;
pub use read::TimeQuery;
use replica::Replica;
pub use replica::{Activity, ReplicaStatus};
pub use store::{ObjectStore, StoreError};

/// The remote logs of a broker's replicas.
pub struct RemoteLogManager {
    context: Arc<Context>,
    reader: Arc<Reader>,
    replicas: Mutex<BTreeMap<TopicIdPartition, Arc<Replica>>>,
}

impl RemoteLogManager {
    /// Creates the manager, which does nothing until [`RemoteLogManager::run`].
    ///
    /// # Errors
    /// Its threads cannot be started.
    pub fn new(
        storage: Arc<Storage>,
        store: Arc<dyn ObjectStore>,
        topic: Box<dyn MetadataTopic>,
    ) -> io::Result<Arc<Self>> {
        let context = Arc::new(Context::new(storage, store, topic)?);
        Ok(Arc::new(Self {
            reader: Arc::new(Reader::new(Arc::clone(&context))),
            context,
            replicas: Mutex::default(),
        }))
    }

    /// Copies, expires and deletes segments, until the future is dropped.
    pub fn run(
        self: Arc<Self>,
        images: watch::Receiver<Arc<Image>>,
    ) -> LocalBoxFuture<'static, ()> {
        Box::pin(
            async move { tasks::run(&self.context, &self.reader, &self.replicas, images).await },
        )
    }

    fn replica(&self, partition: &Partition) -> Option<Arc<Replica>> {
        lock(&self.replicas)
            .get(&partition.id)
            .filter(|it| std::ptr::eq(&*it.partition, partition))
            .cloned()
    }

    /// The state of a replica's remote log; `None` if its topic is not tiered.
    #[must_use]
    pub fn status(&self, partition: &Partition) -> Option<ReplicaStatus> {
        self.replica(partition)
            .filter(|_| partition.settings().topic.tier.is_enabled)
            .map(|replica| replica.status())
    }

    #[must_use]
    pub fn counters(&self) -> &Counters {
        &self.context.counters
    }

    /// Reads records for a consumer from the local log or from remote storage, without waiting for
    /// a download. If the result [is downloading](PartitionRead::is_downloading), the delayed fetch
    /// `park` is woken when the download ends.
    ///
    /// # Errors
    /// As [`Partition::read_in`].
    pub fn read(
        manager: Option<&Self>,
        partition: &Arc<Partition>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<PartitionRead, NotCached> {
        let read = partition.read_in(mode, request, park)?;
        if read.error != ErrorCode::OffsetMovedToTieredStorage {
            return Ok(read);
        }
        match manager.and_then(|manager| Some((manager, manager.replica(partition)?))) {
            Some((manager, replica)) => manager.reader.fetch(&replica, read, mode, request, park),
            None => Ok(PartitionRead::error(ErrorCode::KafkaStorageError)),
        }
    }

    /// Looks up an offset by timestamp in the remote and local segments of a partition that this
    /// broker leads.
    ///
    /// # Errors
    /// REQUEST_TIMED_OUT after `timeout`, by default `remote.list.offsets.request.timeout.ms`.
    /// KAFKA_STORAGE_ERROR if the store fails.
    pub fn search<'a>(
        &'a self,
        partition: &'a Partition,
        query: TimeQuery,
        timeout: Option<Duration>,
    ) -> LocalBoxFuture<'a, Result<TimestampMatch, ErrorCode>> {
        Box::pin(async move {
            let replica = self.replica(partition).ok_or(ErrorCode::KafkaStorageError)?;
            let timeout = timeout.unwrap_or(self.context.values().list_offsets_timeout);
            let found =
                self.context.runtime.timeout(timeout, self.reader.search(&replica, query)).await;
            found.unwrap_or(Err(ErrorCode::RequestTimedOut))
        })
    }

    /// Downloads the state from which a follower continues after OFFSET_MOVED_TO_TIERED_STORAGE.
    ///
    /// # Errors
    /// The store, the metadata topic or the leader is unavailable, or no remote segment matches the
    /// leader's log.
    pub fn follower_prefix<'a>(
        &'a self,
        partition: &'a Partition,
        leader: &'a mut dyn LeaderLog,
    ) -> LocalBoxFuture<'a, Result<LogPrefix, RemoteError>> {
        Box::pin(follower::find_prefix(&self.context, partition, leader))
    }
}
