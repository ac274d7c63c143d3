//! Records as a consumer gets them: borrowed from a batch, or owned.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_base::{PartitionIndex, TopicPartition, Uuid};

use super::stream::SharedRecord;
use crate::machine::decode::{BatchInfo, StoredRecord};

/// The records of one poll, in order within each partition. They borrow from the fetch responses;
/// nothing is copied until [`ConsumedRecord::to_owned`]. A batch may move to another thread.
#[derive(Debug, Default)]
pub struct Batch {
    pub(super) parts: VecDeque<Part>,
}

#[derive(Debug)]
pub(super) struct Part {
    pub(super) topic: Arc<str>,
    pub(super) partition: i32,
    pub(super) records: VecDeque<StoredRecord>,
}

impl Part {
    fn records(&self) -> impl Iterator<Item = ConsumedRecord<'_>> {
        let topic = &*self.topic;
        let partition = self.partition;
        self.records.iter().map(move |located| ConsumedRecord { topic, partition, located })
    }
}

/// A record, borrowed from its batch.
#[derive(Clone, Copy, Debug)]
pub struct ConsumedRecord<'a> {
    /// The topic that the record was read from.
    pub topic: &'a str,
    /// The partition that the record was read from.
    pub partition: i32,
    pub(super) located: &'a StoredRecord,
}

/// A record that owns its data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnedRecord {
    /// The topic that the record was read from.
    pub topic: String,
    /// The partition that the record was read from.
    pub partition: i32,
    /// The record's offset.
    pub offset: i64,
    /// The epoch of the leader that wrote the record; −1 if unknown.
    pub leader_epoch: i32,
    /// The record's timestamp in milliseconds since 1970; −1 if it has none.
    pub timestamp: i64,
    /// Whether the timestamp is the broker's (`LogAppendTime`).
    pub log_append_time: bool,
    /// The record's key.
    pub key: Option<Vec<u8>>,
    /// The value; `None` is a tombstone in a compacted topic.
    pub value: Option<Vec<u8>>,
    /// The headers in order. Names that are not UTF-8 get replacement characters.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

impl Batch {
    pub(crate) fn of_partition(place: &TopicPartition, records: Vec<StoredRecord>) -> Batch {
        let (topic, partition) = (place.topic.as_str().into(), place.partition.0);
        let part =
            (!records.is_empty()).then(|| Part { topic, partition, records: records.into() });
        Batch { parts: part.into_iter().collect() }
    }

    /// Iterates over the batch's records.
    pub fn records(&self) -> impl Iterator<Item = ConsumedRecord<'_>> {
        self.parts.iter().flat_map(Part::records)
    }

    /// The records of each partition, without a copy of their bytes.
    #[must_use]
    pub fn into_partitions(self) -> Vec<(TopicPartition, Vec<SharedRecord>)> {
        let split = |Part { topic, partition, records }| {
            let shared = |located| SharedRecord::new(Arc::clone(&topic), partition, located);
            let records = records.into_iter().map(shared).collect();
            (
                TopicPartition { topic: topic.to_string(), partition: PartitionIndex(partition) },
                records,
            )
        };
        self.parts.into_iter().map(split).collect()
    }

    /// Removes the first record.
    pub(crate) fn pop_front(&mut self) -> Option<SharedRecord> {
        let part = self.parts.front_mut()?;
        let topic = Arc::clone(&part.topic);
        let partition = part.partition;
        let record = SharedRecord { topic, partition, located: part.records.pop_front()? };
        if part.records.is_empty() {
            self.parts.pop_front();
        }
        Some(record)
    }

    /// The offset of the first record of each partition.
    pub(crate) fn first_offsets(&self) -> impl Iterator<Item = (TopicPartition, i64)> {
        self.parts
            .iter()
            .filter_map(|part| part.records().next())
            .map(|record| (record.place(), record.offset()))
    }

    /// The number of records.
    #[must_use]
    pub fn len(&self) -> usize {
        self.parts.iter().map(|part| part.records.len()).sum()
    }

    /// Whether the batch has no records, as after a poll timeout.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }
}

impl<'a> ConsumedRecord<'a> {
    /// The record's topic and partition.
    #[must_use]
    pub fn place(&self) -> TopicPartition {
        TopicPartition { topic: self.topic.to_owned(), partition: PartitionIndex(self.partition) }
    }

    /// The record's offset.
    #[must_use]
    pub fn offset(&self) -> i64 {
        self.located.offset
    }

    /// The epoch of the leader that wrote the record; −1 if unknown.
    #[must_use]
    pub fn leader_epoch(&self) -> i32 {
        self.located.leader_epoch
    }

    /// The record's timestamp in milliseconds since 1970; −1 if it has none.
    #[must_use]
    pub fn timestamp(&self) -> i64 {
        self.located.timestamp
    }

    /// Whether the timestamp is the broker's (`LogAppendTime`).
    #[must_use]
    pub fn is_log_append_time(&self) -> bool {
        self.located.log_append_time
    }

    /// The id of the topic when the record was fetched. It is zero for a share consumer, and with
    /// brokers before Kafka 3.1.
    #[must_use]
    pub fn topic_id(&self) -> Uuid {
        self.located.source.topic_id
    }

    /// The header of the batch that the record was written in, including its producer and
    /// compression.
    #[must_use]
    pub fn batch_info(&self) -> &'a BatchInfo {
        &self.located.source.info
    }

    /// The record's key.
    #[must_use]
    pub fn key(&self) -> Option<&'a [u8]> {
        self.located.key.clone().map(|range| &self.located.source.bytes[range])
    }

    /// The value; `None` is a tombstone in a compacted topic.
    #[must_use]
    pub fn value(&self) -> Option<&'a [u8]> {
        self.located.value.clone().map(|range| &self.located.source.bytes[range])
    }

    /// The record's headers, in order.
    pub fn headers(&self) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> + use<'a> {
        let located = self.located;
        let bytes = move |range: &std::ops::Range<usize>| &located.source.bytes[range.clone()];
        located.headers.iter().map(move |(key, value)| (bytes(key), value.as_ref().map(bytes)))
    }

    /// An owned copy of the record.
    #[must_use]
    pub fn to_owned(&self) -> OwnedRecord {
        OwnedRecord {
            topic: self.topic.to_owned(),
            partition: self.partition,
            offset: self.offset(),
            leader_epoch: self.leader_epoch(),
            timestamp: self.timestamp(),
            log_append_time: self.is_log_append_time(),
            key: self.key().map(<[u8]>::to_vec),
            value: self.value().map(<[u8]>::to_vec),
            headers: self.owned_headers(),
        }
    }

    /// Copies of the headers; names that are not UTF-8 get replacement characters.
    #[must_use]
    pub fn owned_headers(&self) -> Vec<(String, Option<Vec<u8>>)> {
        self.headers()
            .map(|(key, value)| {
                (String::from_utf8_lossy(key).into_owned(), value.map(<[u8]>::to_vec))
            })
            .collect()
    }
}
