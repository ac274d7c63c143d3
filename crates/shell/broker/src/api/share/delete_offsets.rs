//! DeleteShareGroupOffsets (key 92), version 0: deletes what a share group without members has
//! stored about topics.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, Resource, Uuid};
use headwater_group::share::BeginStateDeletion;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest;
use headwater_protocol::messages::delete_share_group_offsets_response::{
    DeleteShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponseTopic as Topic,
};

use super::group_state::delete_state;
use super::{RequestError, with_message};
use crate::api::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row =
    Row { key: ApiKey::DeleteShareGroupOffsets, decides: ApiHandler::Broker(handle) };

const NO_STATE: &str = "There is no offset information to delete.";

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let DeleteShareGroupOffsetsRequest { group_id: group, topics } = request.decode(body)?;
    if let Err(error) = request.check_share_group(AclOperation::Delete, &group) {
        return Ok(request.answerer.now(&failed(error)));
    }
    if group.is_empty() {
        return Ok(request.answerer.now(&failed(with_message(ErrorCode::InvalidGroupId))));
    }

    let broker = Arc::clone(request.broker);
    let image = request.broker.image();
    let admit = |name: &str| match request.allows(AclOperation::Read, Resource::Topic(name)) {
        true => image.topics.id_of(name).ok_or(ErrorCode::UnknownTopicOrPartition),
        false => Err(ErrorCode::TopicAuthorizationFailed),
    };
    let topics: Vec<_> =
        topics.into_iter().map(|topic| (admit(&topic.topic_name), topic.topic_name)).collect();
    let ids = topics.iter().filter_map(|(id, _)| id.ok()).collect();
    let begun = broker.groups.ask(BeginStateDeletion { group: group.clone(), topics: Some(ids) });

    Ok(request.answerer.later(async move {
        let outcomes = match begun.await {
            Ok(Ok(partitions)) => delete_state(&broker, &group, &partitions).await,
            Ok(Err((error, message))) => return failed((error, Some(message))),
            Err(error) => return failed(with_message(error)),
        };

        let responses = topics.into_iter().map(|(id, topic_name)| {
            let (topic_id, (error, error_message)) = match id.map(|id| (id, outcomes.get(&id))) {
                Ok((id, Some(Ok(())))) => (id, (ErrorCode::None, None)),
                Ok((id, Some(Err(error)))) => (id, with_message(*error)),
                Ok((_, None)) => {
                    (Uuid::ZERO, (ErrorCode::UnknownTopicOrPartition, Some(NO_STATE.to_owned())))
                }
                Err(error) => (Uuid::ZERO, with_message(error)),
            };
            Topic { topic_name, topic_id, error_code: error.code(), error_message }
        });

        DeleteShareGroupOffsetsResponse { responses: responses.collect(), ..Default::default() }
    }))
}

fn failed((error, message): RequestError) -> DeleteShareGroupOffsetsResponse {
    let error_message = message.or_else(|| Some(error.message().to_owned()));
    DeleteShareGroupOffsetsResponse {
        error_code: error.code(),
        error_message,
        ..Default::default()
    }
}
