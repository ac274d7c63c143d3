//! Looks up the offset range of each partition that is on its leader's local disk, as opposed to
//! only in remote storage.
//!
//! The console's statistics and timelines use only the records on the leaders' local disks. A
//! lookup in remote storage downloads megabytes, and while it waits, it delays the later responses
//! on the same connection.

use headwater_client::TopicPartition;
use headwater_client::admin::{IsolationLevel, OffsetSpec};

use crate::kafka::{Kafka, Offsets, TopicMetadata, name_of, offset_in, partition};

pub(crate) struct LogBounds {
    pub(crate) starts: Offsets,
    pub(crate) ends: Offsets,
    /// Each partition's local log start offset. The entries are errors if the brokers are older
    /// than Apache Kafka 3.5.
    local_starts: Offsets,
}

impl LogBounds {
    pub(crate) async fn of(kafka: &Kafka, topics: &[TopicMetadata]) -> Self {
        let list = |spec| kafka.offsets(topics, spec, IsolationLevel::ReadUncommitted);
        let (local_starts, starts, ends) = tokio::join!(
            list(OffsetSpec::EarliestLocal),
            list(OffsetSpec::Earliest),
            list(OffsetSpec::Latest)
        );
        Self { starts, ends, local_starts }
    }

    /// Returns the offset below which the partition's records are only in remote storage, which is
    /// its local log start offset; `None` if it has no such records.
    pub(crate) fn remote_end(&self, key: &TopicPartition) -> Option<i64> {
        let start = offset_in(&self.starts, key)?;
        offset_in(&self.local_starts, key).filter(|local_start| *local_start > start)
    }

    /// Returns the topic's metadata without the partitions whose leader did not respond, or whose
    /// records are all in remote storage.
    pub(crate) fn local_partitions(&self, topic: &TopicMetadata) -> TopicMetadata {
        let mut local = topic.clone();
        local.partitions.retain(|it| {
            let key = partition(name_of(topic), it.partition_index);
            self.remote_end(&key) < offset_in(&self.ends, &key)
        });
        local
    }
}
