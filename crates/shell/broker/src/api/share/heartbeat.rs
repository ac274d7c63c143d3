//! ShareGroupHeartbeat (key 76), version 1: a member of a share group joins, stays or leaves, and
//! gets its assignment.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode};
use headwater_group::Caller;
use headwater_group::share::{
    HeartbeatOutcome, Initialization, ShareGroupHeartbeat, check_heartbeat,
};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use headwater_runtime::sync::oneshot;

use super::group_state::initialize_subscribed;
use super::{RequestError, check_member_id};
use crate::api::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;

pub const ROW: Row = Row { key: ApiKey::ShareGroupHeartbeat, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ShareGroupHeartbeatRequest = request.decode(body)?;
    if let Err(error) = check(request, &message) {
        return Ok(request.answerer.now(&failed(error)));
    }

    let caller = Caller {
        client_id: request.client_id.clone().unwrap_or_default(),
        client_host: format!("/{}", request.peer.host),
        principal: request.peer.principal.clone(),
    };
    let broker = Arc::clone(request.broker);
    let group = message.group_id.clone();
    let decided = broker.groups.ask(ShareGroupHeartbeat { request: message, caller });

    // Use a separate task, so that the share state is initialized even if the connection closes
    // before the response.
    let (sender, response) = oneshot::channel();
    request.broker.runtime.spawn_detached("share group heartbeat", async move {
        let (response, initialization) = match decided.await {
            Ok(Ok(HeartbeatOutcome { response, initialization })) => (response, initialization),
            Ok(Err((error, message))) => (failed((error, Some(message))), None),
            Err(error) => (failed((error, None)), None),
        };
        drop(sender.send(response));
        if let Some(initialization) = initialization {
            initialize(&broker, &group, initialization).await;
        }
    });

    Ok(request.answerer.later(async {
        response.await.unwrap_or_else(|_| failed((ErrorCode::NotCoordinator, None)))
    }))
}

fn check(request: &Request<'_>, message: &ShareGroupHeartbeatRequest) -> Result<(), RequestError> {
    request.check_share_group(AclOperation::Read, &message.group_id)?;
    check_member_id(&message.member_id)?;
    let subscribed = message.subscribed_topic_names.iter().flatten().map(String::as_str);
    if !request.peer.denied_topics(AclOperation::Describe, subscribed).is_empty() {
        return Err((ErrorCode::TopicAuthorizationFailed, None));
    }
    check_heartbeat(message).map_err(|why| (ErrorCode::InvalidRequest, Some(why.to_string())))
}

async fn initialize(broker: &Broker, group: &str, initialization: Initialization) {
    let errors = initialize_subscribed(broker, group, initialization).await;
    if let Some(error) = errors.values().next() {
        tracing::warn!(
            group,
            partitions = errors.len(),
            code = error.name(),
            "cannot initialize share state"
        );
    }
}

fn failed((error, error_message): RequestError) -> ShareGroupHeartbeatResponse {
    ShareGroupHeartbeatResponse {
        error_code: error.code(),
        error_message,
        ..ShareGroupHeartbeatResponse::default()
    }
}
