//! Reads and writes `__remote_log_metadata`. A broker replays only the partitions of that topic
//! that it needs, when it needs them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{ErrorCode, Offset, PartitionIndex, TopicIdPartition, Uuid};
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_runtime::sync::{Permit, Permits, lock};
use headwater_runtime::{IoPool, LocalBoxFuture, Runtime, Tick};
use headwater_tier::records::metadata_partition;
use headwater_tier::{Catalog, PartitionSegments, ReplayError};

use crate::error::RemoteError;

/// The broker's access to the metadata topic. Each call makes one attempt with a time limit.
pub trait MetadataTopic: Send + Sync {
    /// Returns the id and partition count of the remote log metadata topic, creating the topic if
    /// it does not exist.
    fn locate(&self) -> LocalBoxFuture<'_, Result<(Uuid, usize), ErrorCode>>;

    /// Returns the offset range from `from` to the end of a partition's committed records. Its end
    /// is below `from` if the log was truncated.
    fn offsets_from(
        &self,
        partition: TopicIdPartition,
        from: Offset,
    ) -> LocalBoxFuture<'_, Result<Range<Offset>, ErrorCode>>;

    /// Reads committed batches from a partition of the remote log metadata topic, starting with the
    /// batch that contains offset `from`.
    fn read(
        &self,
        partition: TopicIdPartition,
        from: Offset,
    ) -> LocalBoxFuture<'_, Result<Vec<u8>, ErrorCode>>;

    /// Appends a batch with `acks=all`.
    fn append(
        &self,
        partition: TopicIdPartition,
        batch: Vec<u8>,
    ) -> LocalBoxFuture<'_, Result<(), ErrorCode>>;
}

/// The state replayed from one partition of the remote log metadata topic.
struct Shard {
    /// Lets one task at a time read the partition.
    turn: Permits,
    state: Mutex<Replayed>,
}

#[derive(Default)]
struct Replayed {
    catalog: Catalog,
    next_offset: Offset,
    /// The start time and result of the last completed read of the remote log metadata. Tasks that
    /// were waiting to read reuse this result.
    last_read: Option<(Tick, Result<(), ReadFailure>)>,
}

#[derive(Clone, Copy)]
enum ReadFailure {
    Unavailable(ErrorCode),
    Damaged(ReplayError),
}

pub(crate) struct Metadata {
    runtime: Runtime,
    threads: IoPool,
    topic: Box<dyn MetadataTopic>,
    shards: Mutex<BTreeMap<TopicIdPartition, Arc<Shard>>>,
}

impl Metadata {
    pub(crate) fn new(runtime: Runtime, threads: IoPool, topic: Box<dyn MetadataTopic>) -> Self {
        Self { runtime, threads, topic, shards: Mutex::default() }
    }

    async fn shard_of(&self, partition: TopicIdPartition) -> Result<TopicIdPartition, RemoteError> {
        let (topic_id, count) = self.topic.locate().await.map_err(RemoteError::Metadata)?;
        Ok(TopicIdPartition { topic_id, partition: metadata_partition(partition, count) })
    }

    /// Appends a partition's record to the remote log metadata topic and waits until it is
    /// committed. The record may still be committed after an error is returned.
    pub(crate) async fn append(
        &self,
        partition: TopicIdPartition,
        value: &[u8],
    ) -> Result<(), RemoteError> {
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.append(self.runtime.wall_clock_ms(), None, Some(value), &[]);
        self.topic
            .append(self.shard_of(partition).await?, batch.build())
            .await
            .map_err(RemoteError::Metadata)
    }

    /// Returns a partition's remote segments. The result may miss metadata changes that were
    /// committed within the last `max_age`.
    pub(crate) async fn segments(
        &self,
        partition: TopicIdPartition,
        max_age: Duration,
    ) -> Result<Arc<PartitionSegments>, RemoteError> {
        let shard = self.caught_up(self.shard_of(partition).await?, max_age).await?;
        Ok(lock(&shard.0.state).catalog.partition(partition))
    }

    /// The partitions for which one partition of the metadata topic lists segments.
    pub(crate) async fn partitions(
        &self,
        shard: TopicIdPartition,
    ) -> Result<Vec<Arc<PartitionSegments>>, RemoteError> {
        let shard = self.caught_up(shard, Duration::ZERO).await?;
        let state = lock(&shard.0.state);
        let partitions = state.catalog.partitions().map(|(_, segments)| segments);
        Ok(partitions.filter(|it| it.iter().next().is_some()).cloned().collect())
    }

    /// Reads a partition of the remote log metadata topic to its end. The in-memory segment
    /// metadata does not change while the returned permit is held.
    async fn caught_up(
        &self,
        id: TopicIdPartition,
        max_age: Duration,
    ) -> Result<(Arc<Shard>, Permit), RemoteError> {
        let requested = self.runtime.now();
        let new = || Arc::new(Shard { turn: Permits::new(1), state: Mutex::default() });
        let shard = Arc::clone(lock(&self.shards).entry(id).or_insert_with(new));
        let turn = shard.turn.acquire(1).await;
        let last_read = lock(&shard.state).last_read.take();
        let (started, outcome) = match last_read {
            Some((started, outcome))
                if started > requested
                    || (outcome.is_ok() && requested.since(started) < max_age) =>
            {
                (started, outcome)
            }
            _ => (self.runtime.now(), self.read_to_end(id, &shard).await),
        };
        lock(&shard.state).last_read = Some((started, outcome));
        match outcome {
            Ok(()) => Ok((shard, turn)),
            Err(ReadFailure::Unavailable(error)) => Err(RemoteError::Metadata(error)),
            Err(ReadFailure::Damaged(error)) => Err(RemoteError::Replay(error)),
        }
    }

    async fn read_to_end(
        &self,
        id: TopicIdPartition,
        shard: &Arc<Shard>,
    ) -> Result<(), ReadFailure> {
        let known = lock(&shard.state).next_offset;
        let offsets = self.topic.offsets_from(id, known).await.map_err(ReadFailure::Unavailable)?;

        let mut from = {
            let mut state = lock(&shard.state);
            // If the metadata topic was truncated, the next attempt replays it from the start.
            if offsets.end < state.next_offset {
                *state = Replayed::default();
                return Err(ReadFailure::Unavailable(ErrorCode::OffsetOutOfRange));
            }
            state.catalog.planted = self.runtime.planted();
            state.next_offset = state.next_offset.max(offsets.start);
            state.next_offset
        };

        while from < offsets.end {
            let fetched = self.topic.read(id, from).await.map_err(ReadFailure::Unavailable)?;
            let shard = Arc::clone(shard);
            let next = self
                .threads
                .run(move || lock(&shard.state).replay(id.partition, from, &fetched))
                .await?;
            if std::mem::replace(&mut from, next) == next {
                return Err(ReadFailure::Unavailable(ErrorCode::OffsetNotAvailable));
            }
        }

        Ok(())
    }
}

impl Replayed {
    /// Applies the batches that were fetched at offset `from`, and returns the offset after them.
    fn replay(
        &mut self,
        partition: PartitionIndex,
        from: Offset,
        fetched: &[u8],
    ) -> Result<Offset, ReadFailure> {
        // Replay only batches fetched at the expected offset; others come from a cancelled task's
        // job that finished late.
        if from == self.next_offset {
            self.catalog.replay(&mut self.next_offset, fetched).map_err(ReadFailure::Damaged)?;
        }
        if let count @ 1.. = std::mem::take(&mut self.catalog.invalid_records) {
            tracing::error!(
                %partition, %from, count, "skipped invalid records of {METADATA_TOPIC}"
            );
        }
        Ok(self.next_offset)
    }
}
