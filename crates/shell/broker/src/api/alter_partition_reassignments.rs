//! AlterPartitionReassignments (key 45), versions 0–1 (KIP-455).
//!
//! Version 1 adds a flag that allows or forbids a change of the replication factor (KIP-860).
//!
//! The active controller processes this request; the logic is in `alter_partition_reassignments.rs`
//! of `headwater_controller`.

use headwater_base::AclOperation;
use headwater_controller::ApiError;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignableTopic,
};
use headwater_protocol::messages::alter_partition_reassignments_response::{
    AlterPartitionReassignmentsResponse, ReassignablePartitionResponse, ReassignableTopicResponse,
};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::AlterPartitionReassignments, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AlterPartitionReassignmentsRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&failed(message.topics, &error)));
    }
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        // Respond to an empty request without calling the controller, so that it cannot time out.
        if message.topics.is_empty() {
            return AlterPartitionReassignmentsResponse::default();
        }
        let asked = message.topics.clone();
        let timeout_ms = message.timeout_ms;
        match controller.ask(message, Some(timeout_ms)).await {
            Ok(answer) => answer,
            Err(error) => failed(asked, &error),
        }
    }))
}

fn failed(asked: Vec<ReassignableTopic>, error: &ApiError) -> AlterPartitionReassignmentsResponse {
    let error_code = error.code.code();
    let error_message = error.message.clone();
    let topic = |topic: ReassignableTopic| ReassignableTopicResponse {
        name: topic.name,
        partitions: topic
            .partitions
            .iter()
            .map(|partition| ReassignablePartitionResponse {
                partition_index: partition.partition_index,
                error_code,
                error_message: error_message.clone(),
            })
            .collect(),
    };
    AlterPartitionReassignmentsResponse {
        responses: asked.into_iter().map(topic).collect(),
        error_code,
        error_message: error_message.clone(),
        ..AlterPartitionReassignmentsResponse::default()
    }
}
