//! BrokerHeartbeat (key 63), versions 0–2: a broker renews its session with the controller, or
//! requests a controlled shutdown.
//!
//! Version 1 adds the offline log directories, and version 2 the cordoned ones (KIP-1066).
//!
//! The active controller processes this request; the logic is in `broker_heartbeat.rs` of
//! `headwater_controller`.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, NodeId};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::BrokerHeartbeat, decides: ApiHandler::Controller(handle) };

fn failed(error: ErrorCode) -> BrokerHeartbeatResponse {
    BrokerHeartbeatResponse { error_code: error.code(), ..BrokerHeartbeatResponse::default() }
}

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: BrokerHeartbeatRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::ClusterAction) {
        return Ok(request.answerer.now(&failed(error.code)));
    }
    let incarnation = (NodeId(message.broker_id), message.broker_epoch);
    let server = Arc::clone(request.server);
    let heard = request.peer.heard_brokers.clone();
    let pending = server.heartbeat_ages.heartbeat(incarnation.0);
    Ok(request.answerer.later(async move {
        let answer =
            server.quorum.submit(message).await.unwrap_or_else(|error| failed(error.error_code()));
        drop(pending);
        if answer.error_code == 0 {
            server.broker_connections.count(&heard, incarnation);
        }
        answer
    }))
}
