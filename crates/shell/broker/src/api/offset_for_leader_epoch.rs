//! OffsetForLeaderEpoch (key 23), versions 2–4: the end offset of a leader epoch, which lets a
//! fetcher detect log truncation after a leader change (KIP-101, KIP-279, KIP-320).
//!
//! Version 3 adds the replica id. Version 4 uses the flexible encoding.

use headwater_base::{AclOperation, ErrorCode, LeaderEpoch, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition,
};
use headwater_protocol::messages::offset_for_leader_epoch_response::{
    EpochEndOffset, OffsetForLeaderEpochResponse, OffsetForLeaderTopicResult,
};

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;

pub const ROW: Row = Row { key: ApiKey::OffsetForLeaderEpoch, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: OffsetForLeaderEpochRequest = request.decode(body)?;
    // Authorize followers by CLUSTER_ACTION on the cluster, and consumers (KIP-320) by DESCRIBE on
    // each topic.
    let is_replica = request.allows_silently(AclOperation::ClusterAction, Resource::Cluster);
    let topics = message.topics.into_iter().map(|topic| {
        let allowed =
            is_replica || request.allows(AclOperation::Describe, Resource::Topic(&topic.topic));
        let find = |wanted: &OffsetForLeaderPartition| match allowed {
            true => find(request.broker, &topic.topic, wanted),
            false => EpochEndOffset {
                partition: wanted.partition,
                error_code: ErrorCode::TopicAuthorizationFailed.code(),
                ..EpochEndOffset::default()
            },
        };
        let partitions = topic.partitions.iter().map(find).collect();
        OffsetForLeaderTopicResult { partitions, topic: topic.topic }
    });
    let topics = topics.collect();
    Ok(request
        .answerer
        .now(&OffsetForLeaderEpochResponse { topics, ..OffsetForLeaderEpochResponse::default() }))
}

fn find(broker: &Broker, topic: &str, wanted: &OffsetForLeaderPartition) -> EpochEndOffset {
    let found = broker.partition(topic, wanted.partition).and_then(|partition| {
        let client = LeaderEpoch(wanted.current_leader_epoch);
        let epoch = LeaderEpoch(wanted.leader_epoch);
        partition.end_offset_for_epoch(client, epoch)
    });
    let answer = EpochEndOffset { partition: wanted.partition, ..EpochEndOffset::default() };
    match found {
        Ok((epoch, end)) => EpochEndOffset { leader_epoch: epoch.0, end_offset: end.0, ..answer },
        Err(error) => EpochEndOffset { error_code: error.code(), ..answer },
    }
}
