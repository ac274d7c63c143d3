//! CreateTopics (key 19), versions 2–7.
//!
//! Version 4 accepts −1 for the default partition count and replication factor. Version 5 returns
//! the topic configuration. From version 6 the controller mutation quota can reject the request
//! (KIP-599). Version 7 returns topic ids.
//!
//! The controller validates and creates the topics (`headwater_controller`, `create_topics.rs`).
//! The response is sent once the topics are committed and this node serves them.

use headwater_base::{AclOperation, ErrorCode};
use headwater_controller::OfClient;
use headwater_controller::topic_name::CLUSTER_METADATA;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::create_topics_request::CreateTopicsRequest;
use headwater_protocol::messages::create_topics_response::{
    CreatableTopicResult, CreateTopicsResponse,
};

use super::topic_names::{DUPLICATE_NAME, occurrences};
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::CreateTopics, decides: ApiHandler::Controller(handle) };

/// The first version in which the controller mutation quota can reject the request.
const QUOTA_REFUSES_FROM: i16 = 6;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: CreateTopicsRequest = request.decode(body)?;
    let names = message.topics.iter().map(|topic| topic.name.as_str());
    let hidden = request.peer.denied_topics(AclOperation::DescribeConfigs, names);
    let denied = take_denied(request, &mut message);

    let controller = request.controller();
    let OfClient { operation: message, client } = request.of_client(message, QUOTA_REFUSES_FROM);

    Ok(request.answerer.later(async move {
        let names: Vec<String> = message.topics.iter().map(|topic| topic.name.clone()).collect();
        let timeout_ms = message.timeout_ms;
        let operation = OfClient { operation: message, client };
        let mut answer = match controller.ask(operation, Some(timeout_ms)).await {
            Ok(answer) => answer,
            Err(error) => CreateTopicsResponse {
                topics: names
                    .into_iter()
                    .map(|name| CreatableTopicResult {
                        name,
                        error_code: error.code.code(),
                        error_message: error.message.clone(),
                        ..CreatableTopicResult::default()
                    })
                    .collect(),
                ..CreateTopicsResponse::default()
            },
        };

        let created = answer.topics.iter_mut().filter(|topic| topic.error_code == 0);
        created.filter(|topic| hidden.contains(&topic.name)).for_each(hide_config);
        answer.topics.extend(denied);
        answer
    }))
}

/// Removes the topics that the client is not authorized to create from the request, and returns
/// their error results. `__cluster_metadata` is left in, because the controller rejects it for all
/// clients.
fn take_denied(
    request: &ControllerRequest<'_>,
    message: &mut CreateTopicsRequest,
) -> Vec<CreatableTopicResult> {
    let counts = occurrences(message.topics.iter().map(|topic| topic.name.as_str()));
    let names = counts.keys().copied().filter(|name| *name != CLUSTER_METADATA);
    let denied = request.peer.uncreatable_topics(names);
    let refuse = |name: &String| {
        let (error, text) = match counts[name.as_str()] {
            1 => (ErrorCode::TopicAuthorizationFailed, "Authorization failed."),
            _ => (ErrorCode::InvalidRequest, DUPLICATE_NAME),
        };
        CreatableTopicResult {
            name: name.clone(),
            error_code: error.code(),
            error_message: Some(text.to_owned()),
            ..CreatableTopicResult::default()
        }
    };
    let results = denied.iter().map(refuse).collect();
    message.topics.retain(|topic| !denied.contains(&topic.name));
    results
}

/// Removes the configuration of a created topic from the response, for a client without
/// DESCRIBE_CONFIGS.
fn hide_config(topic: &mut CreatableTopicResult) {
    *topic = CreatableTopicResult {
        name: std::mem::take(&mut topic.name),
        topic_id: topic.topic_id,
        error_message: topic.error_message.take(),
        topic_config_error_code: ErrorCode::TopicAuthorizationFailed.code(),
        ..CreatableTopicResult::default()
    };
}
