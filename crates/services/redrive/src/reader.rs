//! Reads fixed ranges of the partitions of a topic.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{BaseConfig, ConsumerRecord, SharedConsumer};
use headwater_client::{Error, ErrorKind, PartitionIndex, Result, TopicPartition};
use headwater_macros::boxed;

/// The poll timeout, after which the consumer's positions are checked again. They can advance past
/// transaction markers and aborted records without any record being returned.
const POLL_TIMEOUT: Duration = Duration::from_millis(50);
/// A reader fails if no position advances for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
const MAX_FETCH_BYTES: usize = 4 << 20;
const MAX_POLL_RECORDS: usize = 500;

pub(crate) struct Reader {
    consumer: SharedConsumer,
    topic: String,
    /// The offsets of each partition that are still to be read.
    remaining: BTreeMap<i32, Range<i64>>,
    /// The total time spent polling since any partition's position last advanced. Time between
    /// polls is not counted.
    stalled: Duration,
}

fn name(topic: &str, partition: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(partition) }
}

impl Reader {
    pub fn new(clients: &BaseConfig) -> Result<Self> {
        let consumer =
            (clients.consumer().commit_by_hand().isolation(IsolationLevel::ReadCommitted))
                .start_at(ResetPolicy::Earliest)
                .max_poll_records(MAX_POLL_RECORDS)
                .set("allow.auto.create.topics", false)
                .set("fetch.max.bytes", MAX_FETCH_BYTES)
                // Keep the fetch wait short, because a fetch that waits at the end of a partition
                // delays the first fetch after a seek.
                .set("fetch.max.wait.ms", POLL_TIMEOUT.as_millis())
                .build()?;
        Ok(Self {
            consumer,
            topic: String::new(),
            remaining: BTreeMap::new(),
            stalled: Duration::ZERO,
        })
    }

    /// The offsets that can be read now: from the log start offset to the last stable offset.
    #[boxed(Send)]
    pub async fn available(
        &self,
        topic: &str,
        partitions: Range<i32>,
    ) -> Result<BTreeMap<i32, Range<i64>>> {
        let starts = self.list_offsets(topic, partitions.clone(), OffsetSpec::Earliest).await?;
        let ends = self.list_offsets(topic, partitions, OffsetSpec::Latest).await?;
        Ok(starts
            .into_iter()
            .zip(ends.into_values())
            .map(|((partition, start), end)| (partition, start..end))
            .collect())
    }

    async fn list_offsets(
        &self,
        topic: &str,
        partitions: Range<i32>,
        spec: OffsetSpec,
    ) -> Result<BTreeMap<i32, i64>> {
        let wanted = partitions.map(|partition| (name(topic, partition), spec)).collect();
        let found = self.consumer.list_offsets(wanted).await?;
        found.into_iter().map(|(name, listed)| Ok((name.partition.0, listed?.offset))).collect()
    }

    /// Assigns the consumer to the partitions of `topic` in `ranges`, and seeks to the start of
    /// each offset range.
    #[boxed(Send)]
    pub async fn start(&mut self, topic: &str, ranges: BTreeMap<i32, Range<i64>>) -> Result<()> {
        (self.topic, self.remaining, self.stalled) = (topic.to_owned(), ranges, Duration::ZERO);
        self.consumer.assign(self.unfinished()).await?;
        for name in self.unfinished() {
            self.consumer.seek(&name, self.remaining[&name.partition.0].start).await?;
        }
        Ok(())
    }

    fn unfinished(&self) -> Vec<TopicPartition> {
        let unfinished = self.remaining.iter().filter(|(_, range)| !range.is_empty());
        unfinished.map(|(partition, _)| name(&self.topic, *partition)).collect()
    }

    pub fn remaining_offsets(&self) -> u64 {
        self.remaining.values().map(|range| (range.end - range.start).max(0).unsigned_abs()).sum()
    }

    /// The next offset of each partition.
    pub fn positions(&self) -> BTreeMap<i32, i64> {
        self.remaining.iter().map(|(partition, range)| (*partition, range.start)).collect()
    }

    /// The next records; there may be none yet.
    #[boxed(Send)]
    pub async fn poll(&mut self) -> Result<Vec<ConsumerRecord>> {
        let started = Instant::now();
        let polled = self.consumer.poll(POLL_TIMEOUT).await?;
        self.stalled += started.elapsed();

        let is_wanted = |it: &ConsumerRecord| {
            self.remaining.get(&it.partition).is_some_and(|range| range.contains(&it.offset))
        };
        let records = polled.into_iter().filter(is_wanted).collect();

        let mut has_finished_one = false;
        for (name, position) in self.consumer.positions().await? {
            if let Some(range) =
                self.remaining.get_mut(&name.partition.0).filter(|it| position.offset > it.start)
            {
                range.start = position.offset.min(range.end);
                has_finished_one |= range.is_empty();
                self.stalled = Duration::ZERO;
            }
        }
        if has_finished_one {
            self.consumer.assign(self.unfinished()).await?;
        }

        if self.stalled > STALL_TIMEOUT {
            let message = format!(
                "no records arrived for {} s; is a partition offline?",
                STALL_TIMEOUT.as_secs()
            );
            return Err(Error::new(ErrorKind::Timeout, message));
        }
        Ok(records)
    }

    /// Stops fetching until the next [`Reader::start`].
    #[boxed(Send)]
    pub async fn stop(&mut self) -> Result<()> {
        self.consumer.assign(Vec::new()).await
    }
}
