//! Measures the lag of the groups that this node coordinates.
//!
//! Other brokers lead most of their partitions. Each is asked for its offsets with three requests
//! per scrape, however many partitions it has. A record's timestamp comes from a replica on this
//! node, or else from a fetch of one batch.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::{
    LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, TopicPartition,
};
use headwater_metadata::Image;
use headwater_records::batches;
use headwater_runtime::sync::lock;
use headwater_storage::partition::Partition;

use crate::broker::Broker;
use crate::concurrent::join_all;
use crate::inter_broker::{
    InterBrokerSender, InternalConsumer, Leader, RemoteBroker, SpecialOffset, read_replica,
};

/// The number of committed offsets processed per I/O job.
const OFFSETS_PER_JOB: usize = 512;
/// The maximum number of batches that one scrape fetches from other brokers.
const MAX_FETCHES: usize = 64;
/// How long a scrape waits for the leaders' offsets, and again for their batches.
const TIMEOUT: Duration = Duration::from_millis(1500);

#[derive(Clone, Copy)]
struct LogBounds {
    start: Offset,
    local_start: Offset,
    high_watermark: Offset,
}

/// How far a group is behind in a partition.
pub(super) struct Lag {
    pub(super) group: Arc<str>,
    pub(super) partition: TopicPartition,
    pub(super) committed: Offset,
    id: TopicIdPartition,
    leader: NodeId,
    /// `None` if the leader did not provide them.
    bounds: Option<LogBounds>,
    /// The timestamp of the first unconsumed record, if it could be read.
    timestamp_ms: Option<i64>,
}

impl Lag {
    /// The unconsumed records, without those that retention has removed.
    pub(super) fn records(&self) -> Option<i64> {
        self.bounds.map(|it| (it.high_watermark.0 - self.committed.max(it.start).0).max(0))
    }

    /// The age of the first unconsumed record; 0 if there is none, or if it has no timestamp.
    pub(super) fn seconds(&self, now_ms: i64) -> Option<f64> {
        if self.records()? == 0 {
            return Some(0.0);
        }

        self.timestamp_ms.map(|ms| if ms < 0 { 0.0 } else { (now_ms - ms).max(0) as f64 / 1e3 })
    }

    /// The offset whose timestamp is still needed. To avoid a download, the first local record
    /// takes the place of one that is only in remote storage.
    fn offset_to_read(&self) -> Option<Offset> {
        let bounds = self.bounds?;
        let is_needed = self.timestamp_ms.is_none() && self.records()? > 0;
        is_needed.then_some(self.committed.max(bounds.start).max(bounds.local_start))
    }

    /// Fills in what a replica on this node knows. It may read from the disk.
    fn fill_from(&mut self, replica: &Arc<Partition>, now_ms: i64) {
        if let Ok(offsets) = replica.offsets(LeaderEpoch::NONE) {
            self.bounds = Some(LogBounds {
                start: offsets.log_start,
                local_start: offsets.local_start,
                high_watermark: offsets.high_watermark,
            });
        }
        let Some(offset) = self.offset_to_read() else { return };

        if self.bounds.is_some_and(|it| offset >= it.high_watermark) {
            // Every record is only in remote storage, so estimate the age from local retention.
            let retention_ms = replica.settings().topic.tier.local_retention.ms.max(0);
            self.timestamp_ms = Some(now_ms.saturating_sub(retention_ms));
        } else if let Ok(bytes) = read_replica(replica, offset, 1, true) {
            self.timestamp_ms = first_timestamp(&bytes);
        }
    }
}

/// The timestamps that a scrape needed from other brokers, by partition and offset.
type Timestamps = BTreeMap<(TopicIdPartition, Offset), Option<i64>>;

pub(super) struct LagReader {
    broker: Arc<Broker>,
    sender: InterBrokerSender,
    previous_timestamps: Mutex<Timestamps>,
}

impl LagReader {
    pub(super) fn new(broker: Arc<Broker>) -> Self {
        let security = broker.links.brokers.clone();
        let sender =
            InterBrokerSender::new(broker.runtime.clone(), broker.config.file(), security, "lag");
        Self { broker, sender, previous_timestamps: Mutex::default() }
    }

    /// Returns the lags, and the number of committed offsets that exceed the limit of series.
    pub(super) async fn read(&self) -> (Vec<Lag>, usize) {
        let image = self.broker.image();
        let (_, shards) = self.broker.groups.look(headwater_group::Shard::committed_offsets).await;
        let mut all = shards.into_iter().flatten().filter_map(|(group, topic, index, offset)| {
            let partition = PartitionIndex(index);
            let topic_id = image.topics.id_of(&topic)?;
            Some(Lag {
                group,
                partition: TopicPartition { topic: topic.to_string(), partition },
                committed: Offset(offset),
                id: TopicIdPartition { topic_id, partition },
                leader: image.topics.partition(topic_id, partition)?.leader,
                bounds: None,
                timestamp_ms: None,
            })
        });
        let limit = self.broker.config.current().metrics_partitions_max();
        let mut lags: Vec<Lag> = all.by_ref().take(limit).collect();
        let omitted = all.count();

        self.ask_leaders(&image, &mut lags).await;
        let mut lags = self.read_replicas(lags).await;
        self.fetch_timestamps(&image, &mut lags).await;
        (lags, omitted)
    }

    fn other_broker(&self, image: &Image, id: NodeId) -> Option<RemoteBroker> {
        let listener = &self.broker.config.file().listeners.inter_broker;
        RemoteBroker::find(image, id, listener).filter(|_| id != self.broker.node_id)
    }

    async fn ask_leaders(&self, image: &Image, lags: &mut [Lag]) {
        let mut by_leader: BTreeMap<NodeId, BTreeSet<TopicPartition>> = BTreeMap::new();
        for lag in lags.iter() {
            by_leader.entry(lag.leader).or_default().insert(lag.partition.clone());
        }

        let requests = by_leader.into_iter().filter_map(|(leader, partitions)| {
            Some(self.ask_leader(self.other_broker(image, leader)?, partitions))
        });
        let bounds: BTreeMap<_, _> = join_all(requests).await.into_iter().flatten().collect();
        for lag in lags {
            lag.bounds = bounds.get(&lag.partition).copied();
        }
    }

    async fn ask_leader(
        &self,
        leader: RemoteBroker,
        partitions: BTreeSet<TopicPartition>,
    ) -> Vec<(TopicPartition, LogBounds)> {
        let wanted =
            [SpecialOffset::LogStart, SpecialOffset::LocalLogStart, SpecialOffset::HighWatermark];
        let responses =
            join_all(wanted.map(|it| self.sender.list_offsets(&leader, &partitions, it, TIMEOUT)))
                .await;
        let [Ok(starts), Ok(local_starts), Ok(ends)] = &responses[..] else { return Vec::new() };

        let with_bounds = |partition: TopicPartition| {
            let bounds = LogBounds {
                start: starts.get(&partition)?.ok()?,
                local_start: local_starts.get(&partition)?.ok()?,
                high_watermark: ends.get(&partition)?.ok()?,
            };
            Some((partition, bounds))
        };
        partitions.into_iter().filter_map(with_bounds).collect()
    }

    async fn read_replicas(&self, mut unread: Vec<Lag>) -> Vec<Lag> {
        let mut lags = Vec::with_capacity(unread.len());
        while !unread.is_empty() {
            let mut part: Vec<Lag> = unread.drain(..unread.len().min(OFFSETS_PER_JOB)).collect();
            let table = Arc::clone(&self.broker.partitions);
            let now_ms = self.broker.runtime.wall_clock_ms();
            let read = move || {
                for lag in &mut part {
                    if let Some(replica) = table.partition(&lag.partition) {
                        lag.fill_from(&replica, now_ms);
                    }
                }
                part
            };
            lags.extend(self.broker.cold_reads.run(read).await);
        }

        lags
    }

    async fn fetch_timestamps(&self, image: &Image, lags: &mut [Lag]) {
        let previous = lock(&self.previous_timestamps).clone();
        let mut timestamps = Timestamps::new();
        let mut unknown = Vec::new();
        for lag in lags.iter() {
            let Some(offset) = lag.offset_to_read() else { continue };
            let known = previous.get(&(lag.id, offset)).copied().flatten();
            if timestamps.insert((lag.id, offset), known).is_none() && known.is_none() {
                unknown.push((lag, offset));
            }
        }

        // Offsets that have not moved come first, so that busy groups cannot hide a stalled one.
        unknown.sort_by_key(|(lag, offset)| {
            Reverse((previous.contains_key(&(lag.id, *offset)), lag.records()))
        });
        let fetches = unknown.into_iter().take(MAX_FETCHES).map(|(lag, offset)| async move {
            ((lag.id, offset), self.fetch_timestamp(image, lag, offset).await)
        });
        timestamps.extend(join_all(fetches).await);

        for lag in lags {
            if let Some(offset) = lag.offset_to_read() {
                lag.timestamp_ms = timestamps[&(lag.id, offset)];
            }
        }
        *lock(&self.previous_timestamps) = timestamps;
    }

    async fn fetch_timestamp(&self, image: &Image, lag: &Lag, offset: Offset) -> Option<i64> {
        let consumer = InternalConsumer {
            sender: &self.sender,
            leader: Leader::Remote(self.other_broker(image, lag.leader)?),
            topic: &lag.partition.topic,
            id: lag.id,
        };
        let read = self.broker.runtime.timeout(TIMEOUT, consumer.read_up_to(offset, 1)).await;
        first_timestamp(&read.ok()?.ok()?)
    }
}

/// The maximum timestamp of the first batch.
fn first_timestamp(bytes: &[u8]) -> Option<i64> {
    Some(batches(bytes).next()?.ok()?.max_timestamp)
}
