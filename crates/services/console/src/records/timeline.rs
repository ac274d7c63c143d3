//! Computes a topic's record counts over time by looking up the offsets of evenly spaced
//! timestamps. Records that are only in remote storage are left out, because each time bucket would
//! download part of a segment in each partition.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use headwater_client::Uuid;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_runtime::sync::lock;

use super::{Chunk, Source};
use crate::api::{Timeline, TimelineQuery};
use crate::kafka::{Kafka, Offsets, TopicMetadata, concurrently, offset_in, partitions_of};
use crate::log_bounds::LogBounds;

const DEFAULT_BUCKETS: usize = 100;
const MAX_BUCKETS: usize = 200;
/// The maximum number of offset lookups by timestamp for one topic's record timeline. Each time
/// bucket needs one lookup per partition, so topics with many partitions get fewer buckets.
const MAX_LOOKUPS: usize = 20_000;
const MAX_CACHED: usize = 256;

type Key = (Uuid, Vec<i32>, Option<i64>, Option<i64>, usize);

/// The cache of record timelines. Each entry has the sums of the partitions' start and end offsets
/// when it was computed, to detect changes.
#[derive(Default)]
pub(crate) struct Timelines(Mutex<HashMap<Key, (Timeline, i64, i64)>>);

impl Timelines {
    /// Returns a topic's record counts over time. A cached result is reused until the log has
    /// changed by 0.1 %.
    pub(crate) async fn get(
        &self,
        kafka: &Kafka,
        topic: TopicMetadata,
        query: &TimelineQuery,
    ) -> Timeline {
        let partitions: Vec<_> = topic.partitions.iter().map(|it| it.partition_index).collect();
        let buckets = query
            .buckets
            .unwrap_or(DEFAULT_BUCKETS)
            .min(MAX_LOOKUPS / partitions.len().max(1))
            .clamp(1, MAX_BUCKETS);
        let key = (topic.topic_id, partitions, query.from, query.to, buckets);

        let bounds = LogBounds::of(kafka, std::slice::from_ref(&topic)).await;
        let topics = Arc::new([bounds.local_partitions(&topic)]);
        let list = |spec| {
            let kafka = kafka.clone();
            let topics = Arc::clone(&topics);
            async move { kafka.offsets(&*topics, spec, IsolationLevel::ReadUncommitted).await }
        };
        let LogBounds { starts, ends, .. } = &bounds;

        // For a partition without a record at or after the timestamp, use its end offset.
        let sum = |found: &Offsets| -> i64 {
            ends.keys()
                .filter_map(|it| {
                    offset_in(ends, it)
                        .map(|end| offset_in(found, it).map_or(end, |at| at.min(end)))
                })
                .sum()
        };
        let (start, end) = (sum(starts), sum(ends));
        if let Some((timeline, old_start, old_end)) = lock(&self.0).get(&key)
            && ((start - old_start).abs() + (end - old_end).abs()) <= (end - start) / 1_000
        {
            return timeline.clone();
        }

        let local_only =
            partitions_of(&topic).any(|key| bounds.remote_end(&key).is_some()).then_some(true);
        let empty = Timeline { local_only, ..Timeline::default() };
        let Some(floor) = first_local_time(kafka, &topics[0], &bounds).await else { return empty };

        let (oldest, newest) =
            tokio::join!(list(OffsetSpec::Timestamp(floor)), list(OffsetSpec::MaxTimestamp));
        let times = |found: Offsets| {
            found.into_values().flatten().map(|it| it.timestamp).filter(|time| *time >= 0)
        };
        let from = query.from.or(times(oldest).min()).map(|from| from.max(floor));
        let to = query.to.or(times(newest).max().map(|time| time.saturating_add(1)));
        let Some((from, to)) = from.zip(to).filter(|(from, to)| from < to) else {
            return empty;
        };

        let bucket_ms = ((to - from) as u64).div_ceil(buckets as u64);
        let edge = |index: u64| {
            OffsetSpec::Timestamp(from.saturating_add_unsigned(index * bucket_ms).min(to))
        };
        let edges =
            concurrently((0..=((to - from) as u64).div_ceil(bucket_ms)).map(edge), list).await;
        let edges: Vec<i64> = edges.iter().map(sum).collect();
        let counts = edges.windows(2).map(|pair| (pair[1] - pair[0]).max(0)).collect();
        let timeline = Timeline { from, bucket_ms: bucket_ms as i64, counts, local_only };

        let mut cache = lock(&self.0);
        if cache.len() >= MAX_CACHED {
            cache.clear();
        }
        cache.insert(key, (timeline.clone(), start, end));
        timeline
    }
}

/// The timestamp from which all of the topic's records are on local disk rather than only in tiered
/// storage, assuming ascending timestamps. Returns 0 if none are remote, and `None` if a fetch
/// fails.
async fn first_local_time(kafka: &Kafka, topic: &TopicMetadata, bounds: &LogBounds) -> Option<i64> {
    let mut lookups = Vec::new();
    for key in partitions_of(topic) {
        if let Some(offset) = bounds.remote_end(&key) {
            lookups.push(batch_timestamp(Source::new(kafka, topic, key.partition.0).ok()?, offset));
        }
    }
    let times = concurrently(lookups, |lookup| lookup).await;
    // Add 1 ms to each first local batch's timestamp, because the last record in remote storage may
    // have the same one.
    times.into_iter().try_fold(0_i64, |floor, time| Some(floor.max(time?.saturating_add(1))))
}

/// The largest timestamp of the batch at this offset, committed or not.
async fn batch_timestamp(mut source: Source, offset: i64) -> Option<i64> {
    source.last_stable_offset = 0;
    let mut chunk = Chunk::default();
    source.fetch(offset, 1, offset..offset + 1, &mut chunk).await.ok()?;
    Some(chunk.batch?.max_timestamp)
}
