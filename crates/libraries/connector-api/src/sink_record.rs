//! The records that a sink receives, and their positions in the consumed topics.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connect_data::Record;

/// A partition of a topic.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Partition {
    /// The topic that was consumed, before any transform.
    pub topic: Arc<str>,
    /// The partition's number.
    pub index: i32,
}

/// A consumed topic's name, id and partition count. A sink that relies on offsets needs them,
/// because offsets restart when the topic is recreated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicInfo {
    /// The topic that is consumed, before any transform.
    pub name: String,
    /// The topic id, which changes if the topic is recreated.
    pub id: String,
    /// The topic's partition count.
    pub partitions: i32,
}

/// A record after its converters and transforms.
#[derive(Clone, Debug)]
pub struct SinkRecord {
    /// The converted record. Transforms may have changed its topic.
    pub record: Record,
    /// The Kafka topic and partition from which the record was consumed.
    pub partition: Partition,
    /// The record's offset in the partition from which it was consumed.
    pub offset: i64,
}

/// A record without its headers, before the converters.
#[derive(Clone, Copy, Debug)]
pub struct RawRecord<'a> {
    /// The record's offset in its partition.
    pub offset: i64,
    /// The record's timestamp, if it has one.
    pub timestamp_ms: Option<i64>,
    /// The bytes of the key.
    pub key: Option<&'a [u8]>,
    /// The bytes of the value; `None` for a tombstone.
    pub value: Option<&'a [u8]>,
}

/// A sink task's report of which records are durable, meaning that they would survive a crash of
/// the worker and of the external system. Only their offsets are committed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Durable {
    /// Every record that was put so far is durable.
    All,
    /// No further records have become durable since the sink's last report.
    Unchanged,
    /// In each listed partition, the records before the given offset are durable.
    Before(BTreeMap<Partition, i64>),
}
