//! AlterShareGroupOffsets (key 91), version 0: sets the start offsets of a share group without
//! members, and discards its delivery state. A group that does not exist is created.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, Offset, PartitionIndex, Resource, Uuid};
use headwater_group::assignor::TopicPartitions;
use headwater_group::share::BeginStateReset;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequest;
use headwater_protocol::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponse, AlterShareGroupOffsetsResponsePartition as Partition,
    AlterShareGroupOffsetsResponseTopic as Topic,
};

use super::group_state::reset_state;
use super::{RequestError, with_message};
use crate::api::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row =
    Row { key: ApiKey::AlterShareGroupOffsets, decides: ApiHandler::Broker(handle) };

type StartOffsets = BTreeMap<(Uuid, i32), Offset>;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AlterShareGroupOffsetsRequest = request.decode(body)?;
    if let Err(error) = request.check_share_group(AclOperation::Read, &message.group_id) {
        return Ok(request.answerer.now(&failed(error)));
    }
    if message.group_id.is_empty() {
        return Ok(request.answerer.now(&failed(with_message(ErrorCode::InvalidGroupId))));
    }

    let (mut responses, offsets) = admit(request, &message);
    let mut partitions = TopicPartitions::new();
    offsets.keys().for_each(|(topic, index)| partitions.entry(*topic).or_default().push(*index));

    let broker = Arc::clone(request.broker);
    let group = message.group_id;
    let begun = broker.groups.ask(BeginStateReset { group: group.clone(), partitions });

    Ok(request.answerer.later(async move {
        let initialization = match begun.await {
            Ok(Ok(initialization)) => initialization,
            Ok(Err((error, message))) => return failed((error, Some(message))),
            Err(error) => return failed(with_message(error)),
        };
        let errors =
            reset_state(&broker, &group, initialization, |topic, index| offsets[&(topic, index)])
                .await;

        for Topic { topic_id, partitions, .. } in &mut responses {
            for partition in partitions {
                if let Some(error) = errors.get(&(*topic_id, partition.partition_index)) {
                    *partition = result(partition.partition_index, *error);
                }
            }
        }
        AlterShareGroupOffsetsResponse { responses, ..AlterShareGroupOffsetsResponse::default() }
    }))
}

/// Validates the request. Returns a result for each partition, and the new start offsets of the
/// partitions that exist and that the client may read.
fn admit(
    request: &Request<'_>,
    message: &AlterShareGroupOffsetsRequest,
) -> (Vec<Topic>, StartOffsets) {
    let image = request.broker.image();
    let mut offsets = StartOffsets::new();
    let topics = message.topics.iter().map(|topic| {
        let is_allowed = request.allows(AclOperation::Read, Resource::Topic(&topic.topic_name));
        let topic_id =
            image.topics.id_of(&topic.topic_name).filter(|_| is_allowed).unwrap_or(Uuid::ZERO);
        let partitions = topic.partitions.iter().map(|partition| {
            let index = partition.partition_index;
            if !is_allowed {
                return result(index, ErrorCode::TopicAuthorizationFailed);
            }
            if image.topics.partition(topic_id, PartitionIndex(index)).is_none() {
                return result(index, ErrorCode::UnknownTopicOrPartition);
            }
            offsets.insert((topic_id, index), Offset(partition.start_offset));
            result(index, ErrorCode::None)
        });
        Topic { topic_name: topic.topic_name.clone(), topic_id, partitions: partitions.collect() }
    });
    (topics.collect(), offsets)
}

fn result(partition_index: i32, error: ErrorCode) -> Partition {
    let error_message = (error != ErrorCode::None).then(|| error.message().to_owned());
    Partition { partition_index, error_code: error.code(), error_message }
}

fn failed((error, message): RequestError) -> AlterShareGroupOffsetsResponse {
    let error_message = message.or_else(|| Some(error.message().to_owned()));
    AlterShareGroupOffsetsResponse { error_code: error.code(), error_message, ..Default::default() }
}
