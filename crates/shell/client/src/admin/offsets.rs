//! Offset lookups (ListOffsets) and record deletion (DeleteRecords).

use headwater_base::TopicPartition;
use headwater_macros::boxed;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};

use super::{Admin, Each};
use crate::error::check;
use crate::net::cluster::Cluster;
use crate::net::spread::{PartitionResults, Routing, by_topic};
use headwater_runtime::Tick;

/// Selects the offset to look up in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OffsetSpec {
    /// The log start offset.
    Earliest,
    /// The offset of the next record; with `read_committed`, the last stable offset.
    Latest,
    /// The offset of the record with the largest timestamp.
    MaxTimestamp,
    /// The first offset on the leader's local disks (KIP-405).
    EarliestLocal,
    /// The last offset in tiered storage.
    LatestTiered,
    /// The first offset that awaits upload to tiered storage.
    EarliestPendingUpload,
    /// The offset of the first record with at least this timestamp, in milliseconds.
    Timestamp(i64),
}

impl OffsetSpec {
    pub(crate) fn timestamp(self) -> i64 {
        match self {
            OffsetSpec::Latest => -1,
            OffsetSpec::Earliest => -2,
            OffsetSpec::MaxTimestamp => -3,
            OffsetSpec::EarliestLocal => -4,
            OffsetSpec::LatestTiered => -5,
            OffsetSpec::EarliestPendingUpload => -6,
            OffsetSpec::Timestamp(timestamp) => timestamp,
        }
    }

    /// The first ListOffsets version that supports this lookup.
    fn lowest_version(self) -> i16 {
        match self {
            OffsetSpec::MaxTimestamp => 7,
            OffsetSpec::EarliestLocal => 8,
            OffsetSpec::LatestTiered => 9,
            OffsetSpec::EarliestPendingUpload => 11,
            _ => 1,
        }
    }
}

/// Selects the records that are visible to a consumer or an offset lookup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IsolationLevel {
    /// All records, including those of open and aborted transactions.
    #[default]
    ReadUncommitted,
    /// Transactional records are visible only once committed.
    ReadCommitted,
}

/// The result of a ListOffsets lookup for one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedOffset {
    /// The offset; −1 if no record has the requested timestamp or a later one.
    pub offset: i64,
    /// The record's timestamp, −1 where there is none.
    pub timestamp: i64,
    /// Epoch of the leader that wrote the record, −1 when it is not known.
    pub leader_epoch: i32,
}

impl Cluster {
    /// Looks up offsets at the partition leaders.
    pub(crate) async fn list_offsets(
        &self,
        questions: Vec<(TopicPartition, OffsetSpec)>,
        isolation: IsolationLevel,
        deadline: Tick,
    ) -> PartitionResults<ListedOffset> {
        self.list_offsets_at(Routing::Leader, questions, isolation, deadline).await
    }

    async fn list_offsets_at(
        &self,
        routing: Routing,
        partitions: Vec<(TopicPartition, OffsetSpec)>,
        isolation: IsolationLevel,
        deadline: Tick,
    ) -> PartitionResults<ListedOffset> {
        self.spread_at(routing, "listOffsets", partitions, deadline, async |link, batch| {
            let specs = batch.iter().map(|(_, spec)| spec.lowest_version());
            let lowest =
                specs.chain([if isolation == IsolationLevel::ReadCommitted { 2 } else { 1 }]).max();
            let version =
                link.ready().await?.pick(ApiKey::ListOffsets, lowest.unwrap_or(1), i16::MAX)?;

            let partition = |(partition_index, spec): (i32, OffsetSpec)| ListOffsetsPartition {
                partition_index,
                timestamp: spec.timestamp(),
                ..ListOffsetsPartition::default()
            };
            let timeout_ms = self.request_deadline(deadline).since(self.now()).as_millis();
            let request = ListOffsetsRequest {
                replica_id: -1,
                isolation_level: i8::from(isolation == IsolationLevel::ReadCommitted),
                topics: by_topic(batch)
                    .into_iter()
                    .map(|(name, partitions)| ListOffsetsTopic {
                        name,
                        partitions: partitions.into_iter().map(partition).collect(),
                    })
                    .collect(),
                timeout_ms: if version >= 10 {
                    i32::try_from(timeout_ms).unwrap_or(i32::MAX)
                } else {
                    0
                },
            };
            let response = self.exchange(link, version, &request, deadline).await?;

            let mut answers = Vec::new();
            for topic in response.topics {
                for it in topic.partitions {
                    let found = ListedOffset {
                        offset: it.offset,
                        timestamp: it.timestamp,
                        leader_epoch: it.leader_epoch,
                    };
                    let key = super::partition(&topic.name, it.partition_index);
                    answers.push((key, check(it.error_code).map(|()| found)));
                }
            }
            Ok(answers)
        })
        .await
    }
}

impl Admin {
    /// Looks offsets up, each at its partition's leader.
    #[boxed]
    pub async fn list_offsets(
        &self,
        questions: Vec<(TopicPartition, OffsetSpec)>,
        isolation: IsolationLevel,
    ) -> Each<TopicPartition, ListedOffset> {
        self.cluster.list_offsets(questions, isolation, self.api_deadline()).await
    }

    /// As [`Admin::list_offsets`], but the partitions of an unknown topic fail at once with
    /// UNKNOWN_TOPIC_OR_PARTITION. Use it after listing topics: one that was deleted in between
    /// does not delay the others' results until the timeout.
    #[boxed]
    pub async fn list_offsets_of_existing_topics(
        &self,
        partitions: Vec<(TopicPartition, OffsetSpec)>,
        isolation: IsolationLevel,
    ) -> Each<TopicPartition, ListedOffset> {
        self.cluster
            .list_offsets_at(
                Routing::LeaderOfExistingTopic,
                partitions,
                isolation,
                self.api_deadline(),
            )
            .await
    }

    /// Deletes the records before an offset (−1: the high watermark). Returns the new log start
    /// offsets.
    #[boxed]
    pub async fn delete_records(
        &self,
        before: Vec<(TopicPartition, i64)>,
    ) -> Each<TopicPartition, i64> {
        let deadline = self.api_deadline();
        self.cluster
            .spread("deleteRecords", before, deadline, async |link, batch| {
                let topic = |(name, partitions): (String, Vec<(i32, i64)>)| DeleteRecordsTopic {
                    name,
                    partitions: partitions
                        .into_iter()
                        .map(|(partition_index, offset)| DeleteRecordsPartition {
                            partition_index,
                            offset,
                        })
                        .collect(),
                };

                let timeout_ms = self.timeout_ms(deadline);
                let topics = by_topic(batch).into_iter().map(topic).collect();
                let request = DeleteRecordsRequest { topics, timeout_ms };
                let response = self.cluster.ask(link, &request, deadline).await?;

                let mut answers = Vec::new();
                for topic in response.topics {
                    for it in topic.partitions {
                        let key = super::partition(&topic.name, it.partition_index);
                        answers.push((key, check(it.error_code).map(|()| it.low_watermark)));
                    }
                }
                Ok(answers)
            })
            .await
    }
}
