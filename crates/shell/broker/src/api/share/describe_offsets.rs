//! DescribeShareGroupOffsets (key 90), versions 0–1: the start offsets of share partitions.
//!
//! Version 1 adds the lag: the end offset minus the start offset, minus the records in between
//! whose delivery is complete.
//!
//! Differs from Kafka in one point: an unavailable share coordinator is an error of the partition,
//! not "no start offset".

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::{
    AclOperation, ErrorCode, Offset, PartitionIndex, Resource, TopicIdPartition, Uuid,
};
use headwater_group::share::InitializedPartitions;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup as RequestedGroup,
    DescribeShareGroupOffsetsRequestTopic as RequestedTopic,
};
use headwater_protocol::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponse, DescribeShareGroupOffsetsResponseGroup as Group,
    DescribeShareGroupOffsetsResponsePartition as Partition,
    DescribeShareGroupOffsetsResponseTopic as Topic,
};
use headwater_share::state::ReadStateSummary;

use super::group_state::key;
use super::{RequestError, with_message};
use crate::api::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;
use crate::request::Peer;

pub const ROW: Row =
    Row { key: ApiKey::DescribeShareGroupOffsets, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeShareGroupOffsetsRequest = request.decode(body)?;
    let check = |group: RequestedGroup| {
        (request.check_share_group(AclOperation::Describe, &group.group_id), group)
    };
    let requested: Vec<_> = message.groups.into_iter().map(check).collect();
    let broker = Arc::clone(request.broker);
    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        let mut groups = Vec::new();
        for (checked, RequestedGroup { group_id, topics }) in requested {
            let described = async {
                checked?;
                describe_group(&broker, &peer, &group_id, topics).await
            };
            groups.push(match described.await {
                Ok(topics) => Group { group_id, topics, ..Group::default() },
                Err((error, error_message)) => {
                    Group { group_id, error_code: error.code(), error_message, topics: Vec::new() }
                }
            });
        }
        DescribeShareGroupOffsetsResponse { groups, ..DescribeShareGroupOffsetsResponse::default() }
    }))
}

async fn describe_group(
    broker: &Broker,
    peer: &Peer,
    group: &str,
    topics: Option<Vec<RequestedTopic>>,
) -> Result<Vec<Topic>, RequestError> {
    let image = broker.image();
    let topics = match topics {
        Some(topics) => topics,
        None => {
            let all = broker.groups.ask(InitializedPartitions { group: group.to_owned() }).await;
            let named = all.map_err(with_message)?.into_iter().filter_map(|(id, partitions)| {
                Some(RequestedTopic {
                    topic_name: image.topics.by_id(id)?.name.to_string(),
                    partitions,
                })
            });
            named
                .filter(|it| {
                    peer.allows_silently(AclOperation::Describe, Resource::Topic(&it.topic_name))
                })
                .collect()
        }
    };

    let mut described = Vec::new();
    for RequestedTopic { topic_name, partitions } in topics {
        let is_allowed = peer.allows(AclOperation::Describe, Resource::Topic(&topic_name));
        let topic_id = image.topics.id_of(&topic_name).filter(|_| is_allowed);

        let image = &image;
        let name = topic_name.as_str();
        let partitions = partitions.into_iter().map(|index| async move {
            let id = topic_id
                .map(|topic_id| TopicIdPartition { topic_id, partition: PartitionIndex(index) });
            let outcome =
                match id.filter(|id| image.topics.partition(id.topic_id, id.partition).is_some()) {
                    Some(id) => describe_partition(broker, group, name, id).await,
                    None if is_allowed => Ok(without_offset(index)),
                    None => Err(ErrorCode::TopicAuthorizationFailed),
                };
            outcome.unwrap_or_else(|error| Partition {
                error_code: error.code(),
                error_message: Some(error.message().to_owned()),
                ..without_offset(index)
            })
        });

        let partitions = join_all(partitions).await;
        described.push(Topic { topic_name, topic_id: topic_id.unwrap_or(Uuid::ZERO), partitions });
    }

    Ok(described)
}

async fn describe_partition(
    broker: &Broker,
    group: &str,
    topic: &str,
    id: TopicIdPartition,
) -> Result<Partition, ErrorCode> {
    let shares = &broker.shares.context;
    let index = id.partition.0;
    let summary = shares.persist(ReadStateSummary { key: key(group, id.topic_id, index) }).await?;
    let start_offset = summary.start_offset;
    let finished = i64::from(summary.delivery_complete_count);
    let mut described = Partition {
        start_offset: start_offset.0,
        leader_epoch: summary.leader_epoch.0,
        ..without_offset(index)
    };
    if start_offset >= Offset::ZERO && finished >= 0 {
        described.lag = (shares.end_offset(topic, id).await?.0 - start_offset.0 - finished).max(0);
    } else if start_offset == Offset::ZERO {
        // The partition was empty at the group's first fetch. As in Kafka, report no start offset
        // until the partition has a record.
        match shares.end_offset(topic, id).await? {
            Offset::ZERO => described.start_offset = Offset::NONE.0,
            end => described.lag = end.0,
        }
    }
    Ok(described)
}

fn without_offset(partition_index: i32) -> Partition {
    Partition { partition_index, start_offset: Offset::NONE.0, ..Partition::default() }
}
