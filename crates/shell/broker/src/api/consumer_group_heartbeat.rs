//! ConsumerGroupHeartbeat (key 68), versions 0–1: a member of a consumer group joins, is alive,
//! reconciles or leaves (KIP-848).
//!
//! From version 1, members generate their own member ids and may subscribe by regular expression.
//!
//! UNSUPPORTED_VERSION while `group.version` is 0 or `group.coordinator.rebalance.protocols` leaves
//! the protocol out.

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_group::consumer::check_heartbeat;
use headwater_group::{Caller, ConsumerGroupHeartbeat};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;

pub const ROW: Row =
    Row { key: ApiKey::ConsumerGroupHeartbeat, decides: ApiHandler::Broker(handle) };

/// The feature that enables the consumer group protocol.
const GROUP_VERSION: &str = "group.version";

/// Whether groups of the consumer protocol are served (`KafkaApis.isConsumerGroupProtocolEnabled`).
pub(super) fn is_enabled(broker: &Broker) -> bool {
    broker.config.groups().serves_consumer_protocol
        && broker.image().features.level(GROUP_VERSION) >= 1
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ConsumerGroupHeartbeatRequest = request.decode(body)?;

    if !is_enabled(request.broker) {
        return Ok(request.answerer.now(&refused(ErrorCode::UnsupportedVersion, None)));
    }
    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        return Ok(request.answerer.now(&refused(ErrorCode::GroupAuthorizationFailed, None)));
    }
    let subscribed = message.subscribed_topic_names.iter().flatten().map(String::as_str);
    if !request.peer.denied_topics(AclOperation::Describe, subscribed).is_empty() {
        return Ok(request.answerer.now(&refused(ErrorCode::TopicAuthorizationFailed, None)));
    }

    let groups = request.broker.config.groups();
    if let Err((error, why)) = check_heartbeat(&message, request.version, &groups.machine) {
        return Ok(request.answerer.now(&refused(error, Some(why))));
    }

    request
        .broker
        .groups
        .service
        .note_user_groups(&request.peer.principal, request.peer.authorizer.groups());
    let caller = Caller {
        client_id: request.client_id.clone().unwrap_or_default(),
        client_host: format!("/{}", request.peer.host),
        principal: request.peer.principal.clone(),
    };
    let asked = request
        .broker
        .groups
        .ask_confirmed(ConsumerGroupHeartbeat { request: message, caller }, None);

    Ok(request.answerer.later(async move {
        match asked.await {
            Ok(answer) => answer,
            Err(error) => refused(error, None),
        }
    }))
}

fn refused(error: ErrorCode, error_message: Option<String>) -> ConsumerGroupHeartbeatResponse {
    ConsumerGroupHeartbeatResponse {
        error_code: error.code(),
        error_message,
        ..ConsumerGroupHeartbeatResponse::default()
    }
}
