//! OffsetDelete (key 47), version 0: deletes committed offsets of topics that the group does not
//! subscribe to.

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::offset_delete_request::{
    OffsetDeleteRequest, OffsetDeleteRequestTopic,
};
use headwater_protocol::messages::offset_delete_response::{
    OffsetDeleteResponse, OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::OffsetDelete, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: OffsetDeleteRequest = request.decode(body)?;
    if !request.allows(AclOperation::Delete, Resource::Group(&message.group_id)) {
        let error_code = ErrorCode::GroupAuthorizationFailed.code();
        return Ok(request
            .answerer
            .now(&OffsetDeleteResponse { error_code, ..OffsetDeleteResponse::default() }));
    }

    let image = request.broker.image();
    let mut refused = Vec::new();
    message.topics.retain_mut(|topic| {
        if !request.allows(AclOperation::Read, Resource::Topic(&topic.name)) {
            refused.push(refuse(topic, ErrorCode::TopicAuthorizationFailed));
            return false;
        }

        let count = image.topics.by_name(&topic.name).map_or(0, |known| known.partition_count());
        let exists = |index: i32| usize::try_from(index).is_ok_and(|index| index < count);
        let mut strange = topic.clone();
        strange.partitions.retain(|partition| !exists(partition.partition_index));
        topic.partitions.retain(|partition| exists(partition.partition_index));
        if !strange.partitions.is_empty() {
            refused.push(refuse(&strange, ErrorCode::UnknownTopicOrPartition));
        }
        !topic.partitions.is_empty()
    });

    let asked = request.broker.groups.ask(message);
    Ok(request.answerer.later(async move {
        let mut answer = match asked.await {
            Ok(answer) => answer,
            Err(error) => {
                OffsetDeleteResponse { error_code: error.code(), ..OffsetDeleteResponse::default() }
            }
        };
        if answer.error_code == 0 {
            answer.topics = merged(refused, answer.topics);
        }
        answer
    }))
}

/// Merges the coordinator's results with the earlier rejections, into one entry per topic.
fn merged(
    mut topics: Vec<OffsetDeleteResponseTopic>,
    answered: Vec<OffsetDeleteResponseTopic>,
) -> Vec<OffsetDeleteResponseTopic> {
    for answer in answered {
        match topics.iter_mut().find(|topic| topic.name == answer.name) {
            Some(topic) => topic.partitions.extend(answer.partitions),
            None => topics.push(answer),
        }
    }
    topics
}

fn refuse(topic: &OffsetDeleteRequestTopic, error: ErrorCode) -> OffsetDeleteResponseTopic {
    let partitions = topic.partitions.iter().map(|partition| OffsetDeleteResponsePartition {
        partition_index: partition.partition_index,
        error_code: error.code(),
    });
    OffsetDeleteResponseTopic { name: topic.name.clone(), partitions: partitions.collect() }
}
