//! LeaveGroup (key 13), versions 0–5: members leave a classic group, or an administrator removes
//! them.
//!
//! Version 3 removes several members at once, and identifies static members by group instance id.
//! Version 5 adds the reason for leaving (KIP-800).

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_protocol::messages::leave_group_response::LeaveGroupResponse;

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::LeaveGroup, decides: ApiHandler::Broker(handle) };

/// The first version with a list of members.
const MANY_FROM: i16 = 3;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: LeaveGroupRequest = request.decode(body)?;
    let version = request.version;

    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        let error_code = ErrorCode::GroupAuthorizationFailed.code();
        return Ok(request
            .answerer
            .now(&LeaveGroupResponse { error_code, ..LeaveGroupResponse::default() }));
    }

    if version < MANY_FROM {
        let member_id = std::mem::take(&mut message.member_id);
        message.members = vec![MemberIdentity { member_id, ..MemberIdentity::default() }];
    }
    let asked = request.broker.groups.ask(message);

    Ok(request.answerer.later(async move {
        let mut answer = match asked.await {
            Ok(answer) => answer,
            Err(error) => {
                LeaveGroupResponse { error_code: error.code(), ..LeaveGroupResponse::default() }
            }
        };

        if version < MANY_FROM {
            let of_member = answer.members.drain(..).next().map_or(0, |member| member.error_code);
            if answer.error_code == 0 {
                answer.error_code = of_member;
            }
        }
        answer
    }))
}
