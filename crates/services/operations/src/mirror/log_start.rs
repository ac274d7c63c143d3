//! Decides when a copy may follow its source's log start offset.
//!
//! A leader reports a new log start before its followers have it. If it then fails, the log start
//! moves back, and a copy that had already deleted those records would have to be made again.

use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_client::{ErrorCode, Target};

use crate::error::Result;
use crate::partition_log::{PartitionLog, RETRY_INTERVAL, no_data};

const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the followers are awaited. By then Kafka's default `replica.lag.time.max.ms` has removed
/// a failed one from the ISR, and some services never serve a fetch from a follower.
const MAX_WAIT_MS: i64 = 40_000;

/// The wait for a source partition's followers to adopt its leader's log start.
#[derive(Clone, Copy, Default)]
pub(super) struct StartWait {
    since_ms: Option<i64>,
}

impl StartWait {
    pub(super) fn is_waiting(self) -> bool {
        self.since_ms.is_some()
    }

    /// Whether the copy may delete the records before `start`.
    pub(super) async fn may_adopt(&mut self, source: PartitionLog<'_>, start: i64) -> Result<bool> {
        let now_ms = source.runtime.wall_clock_ms();
        let since_ms = *self.since_ms.get_or_insert(now_ms);
        if now_ms - since_ms >= MAX_WAIT_MS || is_replicated(source, start).await? {
            self.since_ms = None;
            return Ok(true);
        }

        // The next pass begins at once, because the mirror has not settled.
        source.runtime.sleep(RETRY_INTERVAL).await;
        Ok(false)
    }
}

/// Whether every replica that can become the leader has deleted the records before `start`.
async fn is_replicated(log: PartitionLog<'_>, start: i64) -> Result<bool> {
    let mut described = log.admin.describe_topics(std::slice::from_ref(&log.name.topic)).await?;
    let mut partitions = described.pop().ok_or_else(no_data)?.1?.partitions.into_iter();
    let partition = partitions.find(|it| it.index == log.name.partition.0).ok_or_else(no_data)?;
    if partition.replicas.len() == 1 {
        return Ok(true);
    }

    let electable = partition.isr.iter().chain(partition.eligible_leader_replicas.iter().flatten());
    let probes = electable.map(|replica| has_deleted(log, *replica, start - 1));
    Ok(join_all(probes).await.into_iter().all(|has_deleted| has_deleted))
}

/// Whether a replica confirms that it no longer has an offset below the high watermark.
async fn has_deleted(log: PartitionLog<'_>, replica: i32, offset: i64) -> bool {
    let partitions = vec![FetchPartition {
        partition: log.name.partition.0,
        fetch_offset: offset,
        partition_max_bytes: 1,
        ..FetchPartition::default()
    }];
    let topic = FetchTopic { topic: log.name.topic.clone(), topic_id: log.topic_id, partitions };
    let request = FetchRequest { max_bytes: 1, topics: vec![topic], ..FetchRequest::default() };

    let target = Target::Node(replica);
    let probe = log.admin.call_once(&target, &request, PROBE_TIMEOUT);
    let Ok(Ok(response)) = log.runtime.timeout(PROBE_TIMEOUT, probe).await else { return false };

    let mut results = response.responses.iter().flat_map(|it| &it.partitions);
    results.any(|it| ErrorCode::from_code(it.error_code) == ErrorCode::OffsetOutOfRange)
}
