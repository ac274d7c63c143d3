//! Handles OFFSET_MOVED_TO_TIERED_STORAGE: the follower restarts its log at the end of a remote
//! segment.
//!
//! The follower downloads the remote segment's state in a separate task with its own leader
//! connection, so that a slow object store does not delay the replication of other partitions, and
//! thus their producers.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::config::node::ReplicaFetchValues;
use headwater_base::{LeaderEpoch, Offset, TopicIdPartition};
use headwater_log::LogPrefix;
use headwater_metadata::MetadataVersion;
use headwater_remote::{LeaderLog, RemoteError, RemoteLogManager};
use headwater_runtime::sync::Permits;
use headwater_runtime::{LocalBoxFuture, Runtime, TaskHandle};
use headwater_storage::RequestError;
use headwater_storage::partition::Partition;

use super::leader_endpoint::{LeaderEndpoint, LogBound};

/// The number of downloads that one fetcher runs at once.
const CONCURRENT_DOWNLOADS: u64 = 8;

/// The endpoint and settings with which a follower queries a partition's leader during one leader
/// epoch.
pub(super) struct PartitionLeader {
    pub(super) endpoint: LeaderEndpoint,
    pub(super) partition: Arc<Partition>,
    pub(super) epoch: LeaderEpoch,
    pub(super) values: ReplicaFetchValues,
    pub(super) version: MetadataVersion,
}

impl LeaderLog for PartitionLeader {
    fn remote_only(&mut self) -> LocalBoxFuture<'_, Result<Range<Offset>, RequestError>> {
        let Self { endpoint, partition, epoch, values, version } = self;
        Box::pin(async move {
            let local_start = endpoint
                .offset(&partition.name, *epoch, LogBound::EarliestLocal, values, *version)
                .await?;
            Ok(endpoint
                .offset(&partition.name, *epoch, LogBound::Earliest, values, *version)
                .await?..local_start)
        })
    }

    fn end_of_epoch(
        &mut self,
        epoch: LeaderEpoch,
    ) -> LocalBoxFuture<'_, Result<(LeaderEpoch, Offset), RequestError>> {
        Box::pin(async move {
            Ok(self
                .endpoint
                .end_of_epoch(&self.partition.name, self.epoch, epoch, &self.values)
                .await?)
        })
    }
}

/// A running or finished download; aborted on drop.
struct Download {
    id: TopicIdPartition,
    epoch: LeaderEpoch,
    task: TaskHandle<Result<LogPrefix, RemoteError>>,
}

impl Drop for Download {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A replica fetcher's pending downloads from remote storage. A follower that is behind the
/// leader's local log needs one before it can start a new local log after the tiered records.
pub(super) struct RemoteRestarts {
    downloads: Vec<Download>,
    permits: Permits,
}

impl RemoteRestarts {
    pub(super) fn new() -> Self {
        Self { downloads: Vec::new(), permits: Permits::new(CONCURRENT_DOWNLOADS) }
    }

    /// Cancels the remote storage downloads for partitions that this broker no longer follows in
    /// the leader epoch in which the download began.
    pub(super) fn retain(&mut self, is_followed: impl Fn(&TopicIdPartition, LeaderEpoch) -> bool) {
        self.downloads.retain(|download| is_followed(&download.id, download.epoch));
    }

    /// Takes the result of a partition's download if it has finished, and starts one if there is
    /// none. It does not wait.
    pub(super) async fn poll(
        &mut self,
        runtime: &Runtime,
        remote: &Arc<RemoteLogManager>,
        mut leader: PartitionLeader,
    ) -> Option<Result<LogPrefix, RemoteError>> {
        let partition = Arc::clone(&leader.partition);
        let id = leader.partition.id;
        let epoch = leader.epoch;
        match self.downloads.iter().position(|download| download.id == id) {
            Some(at) if self.downloads[at].task.is_finished() => {
                (&mut self.downloads.swap_remove(at).task).await.ok()
            }
            Some(_) => None,
            None => {
                let remote = Arc::clone(remote);
                let permit = self.permits.acquire(1);
                let task = runtime.spawn_local("remote restart", async move {
                    let _permit = permit.await;
                    remote.follower_prefix(&partition, &mut leader).await
                });
                self.downloads.push(Download { id, epoch, task });
                None
            }
        }
    }
}
