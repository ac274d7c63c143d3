//! Reads the latest metadata snapshot of a recovered quorum, with the credentials of a stopped node
//! and without joining it.

use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, LeaderEpoch, METADATA_TOPIC, NodeId, Offset, Uuid};
use headwater_link::{Link, LinkError};
use headwater_metadata::{Changes, Image, ReplayError};
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_snapshot_request::{
    FetchSnapshotRequest, PartitionSnapshot, SnapshotId, TopicSnapshot,
};
use headwater_protocol::{Records, Request};
use headwater_runtime::Runtime;

use super::probe::{TIMEOUT_MS, connect};
use crate::quorum::quorum_links::send;
use crate::quorum::{QuorumConfig, UnusableSnapshot, storage};

/// The size of one FetchSnapshot chunk, well below the connection's response size limit.
const CHUNK_BYTES: i32 = 512 << 10;

/// Why the controller's snapshot cannot be downloaded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DownloadError {
    #[error(transparent)]
    Link(LinkError),
    #[error("{}", rejection(*.0))]
    Rejected(ErrorCode),
    #[error("the controller's snapshot is unreadable: a response is empty")]
    EmptyResponse,
    #[error("the controller's snapshot is unreadable: {0}")]
    Malformed(UnusableSnapshot),
    #[error("the controller's snapshot is unreadable: {0}")]
    Replay(ReplayError),
}

fn rejection(code: ErrorCode) -> String {
    match code {
        ErrorCode::NotLeaderOrFollower => "that node is not the active controller".to_owned(),
        code => format!("the controller responds with {}", code.name()),
    }
}

/// Downloads the latest metadata snapshot from the controller at `address`, which is the leader in
/// `epoch`. Returns its end offset and metadata image.
pub(crate) async fn latest_snapshot(
    runtime: &Runtime,
    config: &QuorumConfig,
    epoch: LeaderEpoch,
    address: HostPort,
) -> Result<(Offset, Image), DownloadError> {
    let download = Download {
        runtime,
        link: connect(runtime, config, address),
        cluster_id: &config.raft.cluster_id,
        epoch,
    };
    let id = download.snapshot_id().await?;
    let snapshot =
        storage::decode_snapshot(&download.bytes(&id).await?).map_err(DownloadError::Malformed)?;
    let mut image = Image::default();
    let mut changes = Changes::default();
    for record in &snapshot.records {
        image.replay(record, &mut changes).map_err(DownloadError::Replay)?;
    }
    Ok((Offset(id.end_offset), image))
}

struct Download<'a> {
    runtime: &'a Runtime,
    link: Link,
    cluster_id: &'a str,
    epoch: LeaderEpoch,
}

impl Download<'_> {
    /// Gets the id of the leader's snapshot by fetching from offset 0. A recovered metadata log
    /// starts after that offset, so the response names a snapshot.
    async fn snapshot_id(&self) -> Result<SnapshotId, DownloadError> {
        let partition = FetchPartition {
            current_leader_epoch: self.epoch.0,
            last_fetched_epoch: 0,
            ..FetchPartition::default()
        };
        let topic = FetchTopic {
            topic: METADATA_TOPIC.to_owned(),
            topic_id: Uuid::METADATA_TOPIC,
            partitions: vec![partition],
        };
        let request = FetchRequest {
            cluster_id: Some(self.cluster_id.to_owned()),
            topics: vec![topic],
            ..FetchRequest::default()
        };
        let mut response = self.send(&request).await?;
        check(response.error_code)?;
        let partition = response
            .responses
            .pop()
            .and_then(|mut topic| topic.partitions.pop())
            .ok_or(DownloadError::EmptyResponse)?;
        check(partition.error_code)?;
        Ok(SnapshotId {
            end_offset: partition.snapshot_id.end_offset,
            epoch: partition.snapshot_id.epoch,
        })
    }

    async fn bytes(&self, id: &SnapshotId) -> Result<Vec<u8>, DownloadError> {
        let mut bytes = Vec::new();
        loop {
            let partition = PartitionSnapshot {
                current_leader_epoch: self.epoch.0,
                snapshot_id: SnapshotId { end_offset: id.end_offset, epoch: id.epoch },
                position: bytes.len() as i64,
                ..PartitionSnapshot::default()
            };
            let request = FetchSnapshotRequest {
                cluster_id: Some(self.cluster_id.to_owned()),
                replica_id: NodeId::NONE.0,
                max_bytes: CHUNK_BYTES,
                topics: vec![TopicSnapshot {
                    name: METADATA_TOPIC.to_owned(),
                    partitions: vec![partition],
                }],
            };

            let mut response = self.send(&request).await?;
            check(response.error_code)?;
            let chunk = response
                .topics
                .pop()
                .and_then(|mut topic| topic.partitions.pop())
                .ok_or(DownloadError::EmptyResponse)?;
            check(chunk.error_code)?;

            match chunk.unaligned_records {
                Records::Bytes(more) if !more.is_empty() => bytes.extend_from_slice(&more),
                _ => return Err(DownloadError::EmptyResponse),
            }
            if bytes.len() as i64 >= chunk.size {
                return Ok(bytes);
            }
        }
    }

    async fn send<R: Request>(&self, request: &R) -> Result<R::Response, DownloadError> {
        let deadline = self.runtime.now() + Duration::from_millis(TIMEOUT_MS);
        send(&self.link, request, deadline).await.map_err(DownloadError::Link)
    }
}

fn check(code: i16) -> Result<(), DownloadError> {
    match ErrorCode::from_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(DownloadError::Rejected(code)),
    }
}
