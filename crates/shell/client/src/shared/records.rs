//! Consumer record types that own their data instead of borrowing it from a fetch response.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_base::{PartitionIndex, TopicPartition, Uuid, key_versions};

use crate::consumer::{Batch, SharedRecord};

/// A record of a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConsumerRecord {
    /// The topic that the record was read from.
    pub topic: Arc<str>,
    /// The id of the topic when the record was fetched; zero with brokers before Kafka 3.1.
    pub topic_id: Uuid,
    /// The index of the partition from which the record was consumed.
    pub partition: i32,
    /// The record's offset.
    pub offset: i64,
    /// The epoch of the leader that wrote the record; −1 if unknown.
    pub leader_epoch: i32,
    /// The record's timestamp in milliseconds since 1970; −1 if it has none.
    pub timestamp: i64,
    /// Whether the timestamp is the broker's (`LogAppendTime`) and not the producer's
    /// (`CreateTime`).
    pub log_append_time: bool,
    /// The record's key.
    pub key: Option<Vec<u8>>,
    /// The value; `None` is a tombstone in a compacted topic.
    pub value: Option<Vec<u8>>,
    /// The record's headers, in order.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

impl ConsumerRecord {
    pub(super) fn copy_of(shared: &SharedRecord) -> ConsumerRecord {
        let record = shared.record();
        ConsumerRecord {
            topic: shared.shared_topic(),
            topic_id: record.topic_id(),
            partition: record.partition,
            offset: record.offset(),
            leader_epoch: record.leader_epoch(),
            timestamp: record.timestamp(),
            log_append_time: record.is_log_append_time(),
            key: record.key().map(<[u8]>::to_vec),
            value: record.value().map(<[u8]>::to_vec),
            headers: record.owned_headers(),
        }
    }

    /// Copies each record of a polled batch into an owned record.
    pub(super) fn copy_all(mut batch: Batch) -> impl Iterator<Item = ConsumerRecord> {
        std::iter::from_fn(move || batch.pop_front()).map(|record| ConsumerRecord::copy_of(&record))
    }

    /// The record's topic and partition.
    #[must_use]
    pub fn topic_partition(&self) -> TopicPartition {
        TopicPartition { topic: self.topic.to_string(), partition: PartitionIndex(self.partition) }
    }

    /// The value as text. Invalid UTF-8 becomes replacement characters, and a null value becomes an
    /// empty string.
    #[must_use]
    pub fn text(&self) -> std::borrow::Cow<'_, str> {
        String::from_utf8_lossy(self.value.as_deref().unwrap_or_default())
    }

    /// Returns the value of the record's last header with this name.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&[u8]> {
        self.headers.iter().rev().find(|(key, _)| key == name)?.1.as_deref()
    }

    /// The record's version, from its header `headwater-version`.
    #[must_use]
    pub fn version(&self) -> Option<u64> {
        key_versions::parse_version(self.header(key_versions::HEADER)?)
    }
}

/// The records of one poll, in order within each partition.
#[derive(Clone, Debug, Default)]
pub struct ConsumerRecords(VecDeque<ConsumerRecord>);

impl ConsumerRecords {
    pub(super) fn copy_of(batch: Batch) -> ConsumerRecords {
        ConsumerRecords(ConsumerRecord::copy_all(batch).collect())
    }

    /// The number of records.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no records, as after a poll timeout.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Iterates over the records by reference.
    pub fn iter(&self) -> impl Iterator<Item = &ConsumerRecord> {
        self.0.iter()
    }

    /// Groups the records by partition.
    #[must_use]
    pub fn by_partition(self) -> BTreeMap<TopicPartition, Vec<ConsumerRecord>> {
        let mut partitions: BTreeMap<_, Vec<ConsumerRecord>> = BTreeMap::new();
        for record in self.0 {
            partitions.entry(record.topic_partition()).or_default().push(record);
        }
        partitions
    }
}

/// Converts a borrowed batch into owned records by copying them.
impl From<Batch> for ConsumerRecords {
    fn from(batch: Batch) -> ConsumerRecords {
        ConsumerRecords::copy_of(batch)
    }
}

impl IntoIterator for ConsumerRecords {
    type Item = ConsumerRecord;
    type IntoIter = std::collections::vec_deque::IntoIter<ConsumerRecord>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}
