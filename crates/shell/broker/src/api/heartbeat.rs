//! Heartbeat (key 12), versions 0–4: keeps a classic group member's session alive and reports a
//! rebalance.
//!
//! Version 3 adds `group.instance.id` for static membership.

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::heartbeat_response::HeartbeatResponse;

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::Heartbeat, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: HeartbeatRequest = request.decode(body)?;
    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        let error_code = ErrorCode::GroupAuthorizationFailed.code();
        return Ok(request
            .answerer
            .now(&HeartbeatResponse { error_code, ..HeartbeatResponse::default() }));
    }
    let asked = request.broker.groups.ask_confirmed(message, None);
    Ok(request.answerer.later(async move {
        let error = match asked.await {
            Ok(error) => error,
            // Report success while the coordinator loads (Kafka's `handleOperationException`). If
            // the group is lost, members rejoin.
            Err(ErrorCode::CoordinatorLoadInProgress) => ErrorCode::None,
            Err(error) => error,
        };
        HeartbeatResponse { error_code: error.code(), ..HeartbeatResponse::default() }
    }))
}
