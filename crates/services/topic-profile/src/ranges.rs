//! Reads offset ranges of one topic.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_client::admin::OffsetSpec;
use headwater_client::shared::{BaseConfig, SharedConsumer};
use headwater_client::{
    Batch, ConsumedRecord, Consumer, Error, ErrorKind, PartitionIndex, Result, TopicPartition,
};

/// The settings of a consumer for this crate's functions. It must have no group.
pub const CONSUMER_SETTINGS: [(&str, &str); 5] = [
    ("allow.auto.create.topics", "false"),
    ("auto.offset.reset", "earliest"),
    ("enable.auto.commit", "false"),
    ("fetch.max.bytes", "4194304"),
    ("fetch.max.wait.ms", "20"),
];
/// A range that ends with a transaction marker is found to be complete only after this time.
const POLL_TIMEOUT: Duration = Duration::from_millis(25);
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Offset ranges by partition.
pub type Ranges = BTreeMap<i32, Range<i64>>;

/// A consumer with [`CONSUMER_SETTINGS`], for a service. It also reads uncommitted records.
pub fn shared_consumer(config: &BaseConfig, client_id: &str) -> Result<SharedConsumer> {
    let builder = config.consumer().client_id(client_id).set("isolation.level", "read_uncommitted");
    CONSUMER_SETTINGS
        .iter()
        .fold(builder, |builder, (name, value)| builder.set(name, value))
        .build()
}

fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// The offsets that these partitions have now, up to the end for the consumer's isolation level.
pub async fn whole_ranges(consumer: &Consumer, topic: &str, indexes: &[i32]) -> Result<Ranges> {
    let ask = |spec| indexes.iter().map(|index| (partition(topic, *index), spec)).collect();
    let mut ranges = Ranges::new();

    for (name, listed) in consumer.list_offsets(ask(OffsetSpec::Earliest)).await {
        ranges.entry(name.partition.0).or_default().start = listed?.offset;
    }
    for (name, listed) in consumer.list_offsets(ask(OffsetSpec::Latest)).await {
        ranges.entry(name.partition.0).or_default().end = listed?.offset;
    }
    Ok(ranges)
}

pub struct RangeReader<'a> {
    consumer: &'a Consumer,
    ranges: Ranges,
    /// The positions of the partitions that have not reached their end.
    unfinished: BTreeMap<TopicPartition, i64>,
    batch: Batch,
}

impl<'a> RangeReader<'a> {
    /// Replaces the consumer's assignment.
    pub fn new(consumer: &'a Consumer, topic: &str, mut ranges: Ranges) -> Result<Self> {
        ranges.retain(|_, range| !range.is_empty());
        let starts = ranges.iter().map(|(index, range)| (partition(topic, *index), range.start));
        let unfinished = BTreeMap::from_iter(starts);

        consumer.assign(unfinished.keys().cloned().collect());
        unfinished.iter().try_for_each(|(name, start)| consumer.seek(name, *start))?;
        Ok(Self { consumer, ranges, unfinished, batch: Batch::default() })
    }

    /// Waits for further [`Self::records`]. Returns false once all ranges have been read.
    pub async fn advance(&mut self) -> Result<bool> {
        if self.advance_until(Instant::now() + STALL_TIMEOUT).await? {
            return Ok(true);
        }

        let Some((name, position)) = self.unfinished.first_key_value() else { return Ok(false) };
        let message = format!("No broker sends the records of {name} at offset {position}.");
        Err(Error::new(ErrorKind::Timeout, message))
    }

    /// Like [`Self::advance`], but also returns false at the deadline.
    pub(crate) async fn advance_until(&mut self, deadline: Instant) -> Result<bool> {
        while !self.unfinished.is_empty() && Instant::now() < deadline {
            self.batch = self.consumer.poll(POLL_TIMEOUT).await?;
            if self.update_positions() || !self.batch.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether a partition has been read to the end of its range.
    pub(crate) fn has_read(&self, index: i32) -> bool {
        self.unfinished.keys().all(|name| name.partition.0 != index)
    }

    /// The offset before which a partition has been read; `None` if its range is empty.
    pub(crate) fn position(&self, index: i32) -> Option<i64> {
        let unfinished = self.unfinished.iter().find(|(name, _)| name.partition.0 == index);
        unfinished.map(|(_, position)| *position).or(self.ranges.get(&index).map(|it| it.end))
    }

    /// The records that the last [`Self::advance`] has read. There may be none.
    pub fn records(&self) -> impl Iterator<Item = ConsumedRecord<'_>> {
        self.batch.records().filter(|it| self.ranges[&it.partition].contains(&it.offset()))
    }

    /// Returns whether a position has moved, which it also does over markers and aborted records.
    fn update_positions(&mut self) -> bool {
        let mut has_moved = false;
        for (name, now) in self.consumer.positions() {
            if let Some(position) = self.unfinished.get_mut(&name) {
                has_moved |= std::mem::replace(position, now.offset) != now.offset;
            }
        }

        let count = self.unfinished.len();
        self.unfinished.retain(|name, position| *position < self.ranges[&name.partition.0].end);
        if self.unfinished.len() < count {
            self.consumer.assign(self.unfinished.keys().cloned().collect());
        }
        has_moved
    }
}
