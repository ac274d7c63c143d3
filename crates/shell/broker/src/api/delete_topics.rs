//! DeleteTopics (key 20), versions 1–6.
//!
//! v5 error messages; refused beyond a quota (KIP-599) · v6 topics by id.
//!
//! The controller decides (`headwater_controller`, `delete_topics.rs`); when the answer comes, this node serves the
//! topics no more, and their folders have lost their names.

use headwater_base::{AclOperation, ErrorCode, Resource, Uuid};
use headwater_controller::{ApiError, DeleteTopics, OfClient};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use headwater_protocol::messages::delete_topics_response::{DeletableTopicResult, DeleteTopicsResponse};
use std::collections::BTreeSet;

use super::topic_names::once;
use super::{Close, ControllerRequest, Decides, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::DeleteTopics, decides: Decides::Controller(handle) };

/// The first version whose clients may be refused for a quota.
const QUOTA_REFUSES_FROM: i16 = 5;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: DeleteTopicsRequest = request.decode(body)?;
    let denied = take_denied(request, &mut message);
    let (controller, version) = (request.controller(), request.version);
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

/// Takes topics out that the client may not delete. What is given twice, or does not exist, is the controller's to refuse, as
/// long as the client may know of it.
fn take_denied(
    request: &ControllerRequest<'_>,
    message: &mut DeleteTopicsRequest,
) -> Vec<DeletableTopicResult> {
    if request.allows_silently(AclOperation::Delete, Resource::Cluster) {
        return Vec::new();
    }
    let image = request.server.image();
    let may = |operation, name: &str| request.allows(operation, Resource::Topic(name));
    let by_name = |name: &str| {
        let may_delete = may(AclOperation::Delete, name) || image.topics.id_of(name).is_none();
        !(may(AclOperation::Describe, name) && may_delete)
    };
    let in_topics = message.topics.iter().filter(|topic| topic.topic_id == Uuid::ZERO);
    let names = message.topic_names.iter().chain(in_topics.filter_map(|topic| topic.name.as_ref()));
    let denied: BTreeSet<String> =
        once(names.map(String::as_str)).filter(|name| by_name(name)).map(str::to_owned).collect();
    message.topic_names.retain(|name| !denied.contains(name));
    let mut results = Vec::new();
    message.topics.retain(|topic| match (&topic.name, image.topics.by_id(topic.topic_id)) {
        (Some(name), _) => topic.topic_id != Uuid::ZERO || !denied.contains(name),
        (None, Some(known)) if !may(AclOperation::Delete, &known.name) => {
            let name = may(AclOperation::Describe, &known.name).then(|| known.name.to_string());
            results.push(unauthorized(name, known.id));
            false
        }
        _ => true,
    });
    results.extend(denied.into_iter().map(|name| unauthorized(Some(name), Uuid::ZERO)));
    results
}

fn unauthorized(name: Option<String>, topic_id: Uuid) -> DeletableTopicResult {
    let error = ErrorCode::TopicAuthorizationFailed;
    let error_message = Some(error.message().to_owned());
    DeletableTopicResult { name, topic_id, error_code: error.code(), error_message }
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
