//! ElectLeaders (key 43), versions 0–2.
//!
//! Version 1 adds unclean elections and a top-level error code; version 2 is the first flexible
//! version.
//!
//! The controller performs the elections (`headwater_controller`, `elect_leaders.rs`). This node
//! responds only after its own metadata shows the new leaders.

use headwater_base::AclOperation;
use headwater_controller::elect_leaders;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::elect_leaders_request::ElectLeadersRequest;
use headwater_protocol::messages::elect_leaders_response::ElectLeadersResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::ElectLeaders, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ElectLeadersRequest = request.decode(body)?;
    let controller = request.controller();
    let version = request.version;
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        let answer = elect_leaders::failed(&message, &error);
        return Ok(request.answerer.now(&for_version(version, answer)));
    }
    Ok(request.answerer.later(async move {
        // Respond to an empty partition list without calling the controller, so that the request
        // cannot time out.
        if message.topic_partitions.as_ref().is_some_and(Vec::is_empty) {
            return ElectLeadersResponse::default();
        }
        let asked = message.clone();
        let timeout_ms = message.timeout_ms;
        let answer = controller.ask(message, Some(timeout_ms)).await;
        for_version(version, answer.unwrap_or_else(|error| elect_leaders::failed(&asked, &error)))
    }))
}

/// Clears the top-level error code for response version 0, which lacks that field.
fn for_version(version: i16, answer: ElectLeadersResponse) -> ElectLeadersResponse {
    ElectLeadersResponse { error_code: if version == 0 { 0 } else { answer.error_code }, ..answer }
}
