//! CreatePartitions (key 37), versions 0–3.
//!
//! Version 1 has the same format as version 0. Version 2 uses the flexible encoding. From version 3
//! the controller mutation quota can reject the request (KIP-599).
//!
//! The controller decides (`headwater_controller`, `create_partitions.rs`). The response is sent
//! once the partitions are committed and this node leads them.

use headwater_base::{AclOperation, ErrorCode};
use headwater_controller::OfClient;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::create_partitions_request::CreatePartitionsRequest;
use headwater_protocol::messages::create_partitions_response::{
    CreatePartitionsResponse, CreatePartitionsTopicResult,
};

use super::topic_names::{DUPLICATE_NAME, occurrences};
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::CreatePartitions, decides: ApiHandler::Controller(handle) };

/// The first version in which the controller mutation quota can reject the request.
const QUOTA_REFUSES_FROM: i16 = 3;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: CreatePartitionsRequest = request.decode(body)?;
    let denied = take_denied(request, &mut message);
    let controller = request.controller();
    let OfClient { operation: message, client } = request.of_client(message, QUOTA_REFUSES_FROM);

    Ok(request.answerer.later(async move {
        let names: Vec<String> = message.topics.iter().map(|topic| topic.name.clone()).collect();
        let timeout_ms = message.timeout_ms;
        // If no authorized topic remains, respond without calling the controller, so that the
        // request cannot time out.
        if names.is_empty() {
            return CreatePartitionsResponse {
                results: denied,
                ..CreatePartitionsResponse::default()
            };
        }

        let operation = OfClient { operation: message, client };
        let mut answer = match controller.ask(operation, Some(timeout_ms)).await {
            Ok(answer) => answer,
            Err(error) => CreatePartitionsResponse {
                results: names
                    .into_iter()
                    .map(|name| CreatePartitionsTopicResult {
                        name,
                        error_code: error.code.code(),
                        error_message: error.message.clone(),
                    })
                    .collect(),
                ..CreatePartitionsResponse::default()
            },
        };

        answer.results.extend(denied);
        answer
    }))
}

/// Removes every topic that the client is not authorized to alter, and returns the results for
/// them.
fn take_denied(
    request: &ControllerRequest<'_>,
    message: &mut CreatePartitionsRequest,
) -> Vec<CreatePartitionsTopicResult> {
    let counts = occurrences(message.topics.iter().map(|topic| topic.name.as_str()));
    let denied = request.peer.denied_topics(AclOperation::Alter, counts.keys().copied());
    let refuse = |name: &String| {
        let (error, error_message) = match counts[name.as_str()] {
            1 => (ErrorCode::TopicAuthorizationFailed, None),
            _ => (ErrorCode::InvalidRequest, Some(DUPLICATE_NAME.to_owned())),
        };
        CreatePartitionsTopicResult { name: name.clone(), error_code: error.code(), error_message }
    };
    let results = denied.iter().map(refuse).collect();
    message.topics.retain(|topic| !denied.contains(&topic.name));
    results
}
