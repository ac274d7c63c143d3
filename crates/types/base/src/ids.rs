//! Newtypes for what the protocol carries as bare integers.

use std::fmt;
use std::ops::{Add, Sub};

use crate::Uuid;

macro_rules! id {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl From<$inner> for $name {
            fn from(value: $inner) -> Self {
                Self(value)
            }
        }
    };
}

id! {
    /// Position of a record in a partition; the first is 0. Negative values have special meanings
    /// on the wire.
    Offset(i64)
}
id! {
    /// The leader epoch of a partition or of the quorum, which increases with each new leader. −1
    /// means unknown.
    LeaderEpoch(i32)
}
id! {
    /// `node.id` of a broker or controller. −1 means none.
    NodeId(i32)
}
id! {
    /// Index of a partition inside its topic, from 0.
    PartitionIndex(i32)
}
id! {
    /// Identity of an idempotent or transactional producer. −1 means none.
    ProducerId(i64)
}
id! {
    /// Incarnation of a producer id. −1 means none.
    ProducerEpoch(i16)
}

impl Offset {
    /// The wire value for "no offset" (−1).
    pub const NONE: Offset = Offset(-1);
    /// The first offset of a log.
    pub const ZERO: Offset = Offset(0);
}

impl Add<i64> for Offset {
    type Output = Offset;
    fn add(self, delta: i64) -> Offset {
        Offset(self.0 + delta)
    }
}

impl Sub<Offset> for Offset {
    type Output = i64;
    fn sub(self, other: Offset) -> i64 {
        self.0 - other.0
    }
}

impl LeaderEpoch {
    /// The wire value for an unknown epoch (−1).
    pub const NONE: LeaderEpoch = LeaderEpoch(-1);
}

impl NodeId {
    /// The wire value for "no node" (−1).
    pub const NONE: NodeId = NodeId(-1);
}

impl ProducerId {
    /// The producer id of a batch from a non-idempotent producer (−1).
    pub const NONE: ProducerId = ProducerId(-1);
}

impl ProducerEpoch {
    /// The producer epoch of a batch from a non-idempotent producer (−1).
    pub const NONE: ProducerEpoch = ProducerEpoch(-1);
}

/// A partition identified by topic name, as in clients and directory names (`topic-3`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicPartition {
    /// The topic's name.
    pub topic: String,
    /// The partition's index in its topic.
    pub partition: PartitionIndex,
}

impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// A partition identified by topic id, which distinguishes a re-created topic from its deleted
/// predecessor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicIdPartition {
    /// The topic's id.
    pub topic_id: Uuid,
    /// The partition's index in its topic.
    pub partition: PartitionIndex,
}
