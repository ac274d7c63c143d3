//! ListPartitionReassignments (key 46), version 0 (KIP-455).
//!
//! The controller responds from committed state (`headwater_controller`,
//! `list_partition_reassignments.rs`).

use headwater_base::AclOperation;
use headwater_controller::ApiError;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::list_partition_reassignments_request::{
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsTopics,
};
use headwater_protocol::messages::list_partition_reassignments_response::{
    ListPartitionReassignmentsResponse, OngoingPartitionReassignment, OngoingTopicReassignment,
};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::ListPartitionReassignments, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ListPartitionReassignmentsRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Describe) {
        return Ok(request.answerer.now(&failed(message.topics.unwrap_or_default(), error)));
    }
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        let asked = message.topics.clone().unwrap_or_default();
        // Wait for the controller without a timeout, because Kafka ignores this request's
        // `timeout_ms`.
        match controller.ask(message, None).await {
            Ok(answer) => answer,
            Err(error) => failed(asked, error),
        }
    }))
}

fn failed(
    asked: Vec<ListPartitionReassignmentsTopics>,
    error: ApiError,
) -> ListPartitionReassignmentsResponse {
    let partition = |index: &i32| OngoingPartitionReassignment {
        partition_index: *index,
        ..OngoingPartitionReassignment::default()
    };
    let topic = |topic: ListPartitionReassignmentsTopics| OngoingTopicReassignment {
        name: topic.name,
        partitions: topic.partition_indexes.iter().map(partition).collect(),
    };
    ListPartitionReassignmentsResponse {
        topics: asked.into_iter().map(topic).collect(),
        error_code: error.code.code(),
        error_message: error.message,
        ..ListPartitionReassignmentsResponse::default()
    }
}
