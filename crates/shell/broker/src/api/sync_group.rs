//! SyncGroup (key 14), versions 0–5: the group leader submits the assignments, and each member
//! receives its own.
//!
//! Version 3 adds static members. Version 5 adds the protocol type and name.

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::SyncGroup, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: SyncGroupRequest = request.decode(body)?;
    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        let error_code = ErrorCode::GroupAuthorizationFailed.code();
        return Ok(request
            .answerer
            .now(&SyncGroupResponse { error_code, ..SyncGroupResponse::default() }));
    }
    let asked = request.broker.groups.ask_confirmed(message, None);
    Ok(request.answerer.later(async move {
        match asked.await {
            Ok(answer) => answer,
            Err(error) => {
                SyncGroupResponse { error_code: error.code(), ..SyncGroupResponse::default() }
            }
        }
    }))
}
