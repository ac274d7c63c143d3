//! Asks another broker for one offset of each of many partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_base::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};

use super::{InterBrokerSender, RemoteBroker, by_topic};

pub(super) const CONSUMER_ID: i32 = -1;

/// An offset that ListOffsets identifies by a special timestamp.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SpecialOffset {
    HighWatermark = -1,
    LogStart = -2,
    LocalLogStart = -4,
}

/// The offset of each partition, or the leader's error for it.
pub(crate) type ListedOffsets = BTreeMap<TopicPartition, Result<Offset, ErrorCode>>;

impl InterBrokerSender {
    pub(crate) async fn list_offsets(
        &self,
        leader: &RemoteBroker,
        partitions: &BTreeSet<TopicPartition>,
        wanted: SpecialOffset,
        timeout: Duration,
    ) -> Result<ListedOffsets, ErrorCode> {
        let partition = |partition_index| ListOffsetsPartition {
            partition_index,
            timestamp: wanted as i64,
            ..ListOffsetsPartition::default()
        };
        let topics = by_topic(partitions)
            .into_iter()
            .map(|(name, indexes)| ListOffsetsTopic {
                name,
                partitions: indexes.into_iter().map(partition).collect(),
            })
            .collect();
        let request =
            ListOffsetsRequest { replica_id: CONSUMER_ID, topics, ..ListOffsetsRequest::default() };
        let response = self.send(leader.clone(), request, timeout).await?;

        let mut offsets = BTreeMap::new();
        for topic in response.topics {
            for listed in topic.partitions {
                let partition = PartitionIndex(listed.partition_index);
                let offset = match ErrorCode::from_code(listed.error_code) {
                    ErrorCode::None => Ok(Offset(listed.offset)),
                    error => Err(error),
                };
                offsets.insert(TopicPartition { topic: topic.name.clone(), partition }, offset);
            }
        }

        Ok(offsets)
    }
}
