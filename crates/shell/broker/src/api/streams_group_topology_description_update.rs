//! StreamsGroupTopologyDescriptionUpdate (key 93), version 0 (KIP-1331).
//!
//! Kafka stores topology descriptions only through a Java plugin. This broker responds as Kafka
//! does without one, and its heartbeat responses never ask for a description.

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest;
use headwater_protocol::messages::streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse;

use super::streams_group_heartbeat::is_enabled;
use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row =
    Row { key: ApiKey::StreamsGroupTopologyDescriptionUpdate, decides: ApiHandler::Broker(handle) };

const NO_PLUGIN: &str = "The broker has no streams group topology description plugin configured.";

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: StreamsGroupTopologyDescriptionUpdateRequest = request.decode(body)?;
    let (error, error_message) = if !is_enabled(request.broker) {
        (ErrorCode::UnsupportedVersion, None)
    } else if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        (ErrorCode::GroupAuthorizationFailed, None)
    } else {
        (ErrorCode::UnsupportedVersion, Some(NO_PLUGIN.to_owned()))
    };
    Ok(request.answerer.now(&StreamsGroupTopologyDescriptionUpdateResponse {
        throttle_time_ms: 0,
        error_code: error.code(),
        error_message,
    }))
}
