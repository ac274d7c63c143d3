//! Records over time, from the offsets at which evenly spaced timestamps begin.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use headwater_client::Uuid;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_runtime::sync::lock;

use crate::api::{Timeline, TimelineQuery};
use crate::kafka::{Kafka, Offsets, TopicMetadata, concurrently, offset_in};

const DEFAULT_BUCKETS: usize = 100;
const MAX_BUCKETS: usize = 200;
/// A topic with many partitions gets fewer buckets, because each costs a lookup in every partition.
const MAX_LOOKUPS: usize = 20_000;
const MAX_CACHED: usize = 256;

type Key = (Uuid, Vec<i32>, Option<i64>, Option<i64>, usize);

/// Timelines, each with the sums of start and end offsets at which it was computed.
#[derive(Default)]
pub(crate) struct Timelines(Mutex<HashMap<Key, (Timeline, i64, i64)>>);

impl Timelines {
    /// A cached timeline is used until the log has changed by a thousandth.
    pub(crate) async fn get(&self, kafka: &Kafka, topic: TopicMetadata, query: &TimelineQuery) -> Timeline {
        let partitions: Vec<_> = topic.partitions.iter().map(|it| it.partition_index).collect();
        let buckets = query
            .buckets
            .unwrap_or(DEFAULT_BUCKETS)
            .min(MAX_LOOKUPS / partitions.len().max(1))
            .clamp(1, MAX_BUCKETS);
        let key = (topic.topic_id, partitions, query.from, query.to, buckets);
        let topics = Arc::new([topic]);
        let list = |spec| {
            let (kafka, topics) = (kafka.clone(), Arc::clone(&topics));
            async move { kafka.offsets(&*topics, spec, IsolationLevel::ReadUncommitted).await }
        };
        let (starts, ends) = tokio::join!(list(OffsetSpec::Earliest), list(OffsetSpec::Latest));
        // For a partition without a record at or after the timestamp, use its end offset.
        let sum = |found: &Offsets| -> i64 {
            ends.keys()
                .filter_map(|it| {
                    offset_in(&ends, it).map(|end| offset_in(found, it).map_or(end, |at| at.min(end)))
                })
                .sum()
        };
        let (start, end) = (sum(&starts), sum(&ends));
        if let Some((timeline, old_start, old_end)) = lock(&self.0).get(&key)
            && ((start - old_start).abs() + (end - old_end).abs()) <= (end - start) / 1_000
        {
            return timeline.clone();
        }
        let (oldest, newest) = tokio::join!(list(OffsetSpec::Timestamp(0)), list(OffsetSpec::MaxTimestamp));
        let times =
            |found: Offsets| found.into_values().flatten().map(|it| it.timestamp).filter(|time| *time >= 0);
        let from = query.from.or(times(oldest).min()).map(|from| from.max(0));
        let to = query.to.or(times(newest).max().map(|time| time.saturating_add(1)));
        let Some((from, to)) = from.zip(to).filter(|(from, to)| from < to) else {
            return Timeline::default();
        };
        let bucket_ms = ((to - from) as u64).div_ceil(buckets as u64);
        let edge =
            |index: u64| OffsetSpec::Timestamp(from.saturating_add_unsigned(index * bucket_ms).min(to));
        let edges = concurrently((0..=((to - from) as u64).div_ceil(bucket_ms)).map(edge), list).await;
        let edges: Vec<i64> = edges.iter().map(sum).collect();
        let counts = edges.windows(2).map(|pair| (pair[1] - pair[0]).max(0)).collect();
        let timeline = Timeline { from, bucket_ms: bucket_ms as i64, counts };
        let mut cache = lock(&self.0);
        if cache.len() >= MAX_CACHED {
            cache.clear();
        }
        cache.insert(key, (timeline.clone(), start, end));
        timeline
    }
}
