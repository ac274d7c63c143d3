//! The records that a task has produced, serialized into one buffer.

use std::ops::Range;

use crate::error::Result;
use crate::record::{Header, Headers};

/// How the producer chooses a record's partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partitioning<'a> {
    /// The record goes to this partition.
    Fixed(i32),
    /// The partition is chosen by Kafka's murmur2 hash of these bytes.
    Hash(&'a [u8]),
    /// The partition is this number modulo the number of partitions.
    Modulo(u32),
    /// The record has a null key, so the producer may choose any partition.
    Any,
}

/// A serialized record that a stream task has emitted for the Kafka producer to send, with its
/// topic and partitioning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutputRecord<'a> {
    /// The destination topic.
    pub topic: &'a str,
    /// The topic's index in [`Topology::written_topics`](crate::Topology::written_topics); `None`
    /// if the topic was chosen dynamically for this record.
    pub topic_id: Option<usize>,
    /// For a changelog record, the index of its store in the task.
    pub changelog_of: Option<usize>,
    /// How the record's partition is chosen.
    pub partitioning: Partitioning<'a>,
    /// The record's serialized key.
    pub key: Option<&'a [u8]>,
    /// The record's serialized value.
    pub value: Option<&'a [u8]>,
    /// The record's timestamp.
    pub timestamp: i64,
    /// The record's headers.
    pub headers: &'a [Header],
}

pub(crate) enum Destination {
    Written(usize),
    Named(String),
}

#[derive(Clone, Copy)]
pub(crate) enum Route {
    /// Partitions by the key, excluding its last `suffix` bytes.
    Key {
        suffix: usize,
    },
    Fixed(i32),
    Modulo(u32),
    Changelog {
        store: usize,
    },
}

/// An output record that has not been produced yet. Its serialized key and value are byte ranges in
/// the task's output buffer.
pub(crate) struct Pending {
    pub destination: Destination,
    pub route: Route,
    pub key: Option<Range<usize>>,
    pub value: Option<Range<usize>>,
    pub timestamp: i64,
    pub headers: Headers,
}

#[derive(Default)]
pub(crate) struct Output {
    bytes: Vec<u8>,
    records: Vec<Pending>,
}

impl Output {
    /// The capacity in bytes that each of the task's two output buffers retains after a burst of
    /// records.
    const RETAINED_BYTES: usize = 1 << 20;

    /// Calls `write` to append a serialized key or value to the output buffer, and returns the byte
    /// range that it wrote.
    pub fn write(
        &mut self,
        write: impl FnOnce(&mut Vec<u8>) -> Result<()>,
    ) -> Result<Range<usize>> {
        let start = self.bytes.len();
        write(&mut self.bytes).map(|()| start..self.bytes.len())
    }

    pub fn copy(&mut self, bytes: &[u8]) -> Range<usize> {
        self.bytes.extend_from_slice(bytes);
        self.bytes.len() - bytes.len()..self.bytes.len()
    }

    pub fn push(&mut self, record: Pending) {
        self.records.push(record);
    }

    pub fn log(
        &mut self,
        topic: usize,
        store: usize,
        key: &[u8],
        value: Option<&[u8]>,
        timestamp: i64,
        headers: Headers,
    ) {
        let key = Some(self.copy(key));
        let value = value.map(|value| self.copy(value));
        let destination = Destination::Written(topic);
        let route = Route::Changelog { store };
        self.push(Pending { destination, route, key, value, timestamp, headers });
    }

    pub fn byte_size(&self) -> usize {
        self.bytes.len() + self.records.len() * size_of::<Pending>()
    }

    pub fn clear(&mut self) {
        self.bytes.clear();
        self.bytes.shrink_to(Self::RETAINED_BYTES);
        self.records.clear();
        self.records.shrink_to(Self::RETAINED_BYTES / size_of::<Pending>());
    }

    pub fn records<'a>(
        &'a self,
        written_topics: &'a [String],
        partition: i32,
    ) -> impl Iterator<Item = OutputRecord<'a>> {
        self.records.iter().map(move |record| {
            let key = record.key.clone().map(|range| &self.bytes[range]);
            let (topic, topic_id) = match &record.destination {
                Destination::Written(id) => (written_topics[*id].as_str(), Some(*id)),
                Destination::Named(name) => (name.as_str(), None),
            };
            let (partitioning, changelog_of) = match (record.route, key) {
                (Route::Key { suffix }, Some(key)) => {
                    (Partitioning::Hash(&key[..key.len().saturating_sub(suffix)]), None)
                }
                (Route::Key { .. }, None) => (Partitioning::Any, None),
                (Route::Fixed(partition), _) => (Partitioning::Fixed(partition), None),
                (Route::Modulo(number), _) => (Partitioning::Modulo(number), None),
                (Route::Changelog { store }, _) => (Partitioning::Fixed(partition), Some(store)),
            };

            let value = record.value.clone().map(|range| &self.bytes[range]);
            let timestamp = record.timestamp;
            let headers = record.headers.as_slice();
            OutputRecord {
                topic,
                topic_id,
                changelog_of,
                partitioning,
                key,
                value,
                timestamp,
                headers,
            }
        })
    }
}
