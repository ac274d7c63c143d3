//! DeleteTopics (key 20), versions 1–6.
//!
//! Version 5 adds error messages, and lets the controller mutation quota reject the request
//! (KIP-599). Version 6 can delete topics by id.
//!
//! The controller validates and performs the deletion (`headwater_controller`, `delete_topics.rs`).
//! When the response is sent, this node no longer serves the topics, and their directories have
//! been renamed.

use headwater_base::{AclOperation, ErrorCode, Resource, Uuid};
use headwater_controller::{ApiError, DeleteTopics, OfClient};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use headwater_protocol::messages::delete_topics_response::{
    DeletableTopicResult, DeleteTopicsResponse,
};
use std::collections::BTreeSet;

use super::topic_names::{DUPLICATE_NAME, occurrences};
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::DeleteTopics, decides: ApiHandler::Controller(handle) };

/// The first version in which the controller mutation quota can reject the request.
const QUOTA_REFUSES_FROM: i16 = 5;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: DeleteTopicsRequest = request.decode(body)?;
    let denied = take_denied(request, &mut message);
    let controller = request.controller();
    let version = request.version;
    let OfClient { operation: message, client } = request.of_client(message, QUOTA_REFUSES_FROM);
    Ok(request.answerer.later(async move {
        let asked = message.clone();
        let timeout_ms = message.timeout_ms;
        let operation = OfClient { operation: DeleteTopics { request: message, version }, client };
        let answer = controller.ask(operation, Some(timeout_ms)).await;
        let mut answer = answer.unwrap_or_else(|error| failed(asked, version, &error));
        answer.responses.extend(denied);
        answer
    }))
}

/// Removes every topic that the client is not authorized to delete, and returns the results for
/// them.
///
/// The controller may know topics that the published metadata image lacks. The image therefore only
/// selects the error code: even an unknown topic is passed to the controller only if the client has
/// DELETE on its name.
fn take_denied(
    request: &ControllerRequest<'_>,
    message: &mut DeleteTopicsRequest,
) -> Vec<DeletableTopicResult> {
    if request.peer.allows_everything() {
        return Vec::new();
    }
    // DELETE on the cluster authorizes deleting any topic except those in
    // `headwater.acl.protected.topics`.
    let has_cluster_acl = request.allows_silently(AclOperation::Delete, Resource::Cluster);
    let image = request.server.image();
    let may = |operation, name: &str| {
        let topic = Resource::Topic(name);
        has_cluster_acl && !request.peer.is_protected(topic) || request.allows(operation, topic)
    };
    let mut results = Vec::new();

    let by_name = message.topics.iter().filter(|topic| topic.topic_id == Uuid::ZERO);
    let names = message.topic_names.iter().chain(by_name.filter_map(|topic| topic.name.as_ref()));
    let mut denied_names = BTreeSet::new();
    for (name, count) in occurrences(names.map(String::as_str)) {
        let may_delete = may(AclOperation::Delete, name);
        let may_describe = may(AclOperation::Describe, name);
        let error = match image.topics.id_of(name) {
            _ if may_delete && may_describe => continue,
            _ if count > 1 => ApiError::new(ErrorCode::InvalidRequest, DUPLICATE_NAME),
            None if may_describe => {
                ApiError::with_default_message(ErrorCode::UnknownTopicOrPartition)
            }
            _ => ApiError::with_default_message(ErrorCode::TopicAuthorizationFailed),
        };
        results.push(result(Some(name.to_owned()), Uuid::ZERO, error));
        denied_names.insert(name.to_owned());
    }

    let by_id =
        message.topics.iter().filter(|topic| topic.name.is_none() && topic.topic_id != Uuid::ZERO);
    let mut denied_ids = BTreeSet::new();
    for (id, count) in occurrences(by_id.map(|topic| topic.topic_id)) {
        let (name, error) = match image.topics.by_id(id) {
            Some(topic) if may(AclOperation::Delete, &topic.name) => continue,
            _ if count > 1 => {
                (None, ApiError::new(ErrorCode::InvalidRequest, "Duplicate topic id."))
            }
            None => (None, ApiError::with_default_message(ErrorCode::UnknownTopicId)),
            Some(topic) => (
                may(AclOperation::Describe, &topic.name).then(|| topic.name.to_string()),
                ApiError::with_default_message(ErrorCode::TopicAuthorizationFailed),
            ),
        };
        results.push(result(name, id, error));
        denied_ids.insert(id);
    }

    message.topic_names.retain(|name| !denied_names.contains(name));
    message.topics.retain(|topic| match (&topic.name, topic.topic_id) {
        (Some(name), Uuid::ZERO) => !denied_names.contains(name),
        (Some(name), id) => {
            let error = "You may not specify both topic name and topic id.";
            results.push(result(
                Some(name.clone()),
                id,
                ApiError::new(ErrorCode::InvalidRequest, error),
            ));
            false
        }
        (None, id) => !denied_ids.contains(&id),
    });
    results
}

fn result(name: Option<String>, topic_id: Uuid, error: ApiError) -> DeletableTopicResult {
    DeletableTopicResult {
        name,
        topic_id,
        error_code: error.code.code(),
        error_message: error.message,
    }
}

fn failed(asked: DeleteTopicsRequest, version: i16, error: &ApiError) -> DeleteTopicsResponse {
    let topics = if version >= 6 {
        asked.topics
    } else {
        let named = |name| DeleteTopicState { name: Some(name), ..DeleteTopicState::default() };
        asked.topic_names.into_iter().map(named).collect()
    };
    let result = |topic: DeleteTopicState| DeletableTopicResult {
        name: topic.name,
        topic_id: topic.topic_id,
        error_code: error.code.code(),
        error_message: error.message.clone(),
    };
    DeleteTopicsResponse {
        responses: topics.into_iter().map(result).collect(),
        ..DeleteTopicsResponse::default()
    }
}
