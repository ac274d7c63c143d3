//! JoinGroup (key 11), versions 0–9: a member joins the next generation of a classic group.
//!
//! JoinGroup version 1 adds the rebalance timeout, 4 requires new members to rejoin with an
//! assigned id (KIP-394), 5 adds static members, 7 the protocol type in the response, 8 the reason
//! for joining (KIP-800), and 9 lets a static leader skip the assignment (KIP-814).
//!
//! The JoinGroup response is delayed until the new generation begins (`classic/join.rs` in
//! `headwater_group`). As in Kafka, later responses on the connection wait for it.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_group::{Caller, JoinGroup};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::JoinGroup, decides: ApiHandler::Broker(handle) };

/// The first version whose response may have a null protocol name.
const NULL_PROTOCOL_FROM: i16 = 7;

/// The first version with a rebalance timeout of its own.
const REBALANCE_TIMEOUT_FROM: i16 = 1;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: JoinGroupRequest = request.decode(body)?;
    let version = request.version;
    if !request.allows(AclOperation::Read, Resource::Group(&message.group_id)) {
        let answer = refused(version, String::new(), ErrorCode::GroupAuthorizationFailed);
        return Ok(request.answerer.now(&answer));
    }
    if version < REBALANCE_TIMEOUT_FROM {
        message.rebalance_timeout_ms = message.session_timeout_ms;
    }
    let caller = Caller {
        client_id: request.client_id.clone().unwrap_or_default(),
        client_host: format!("/{}", request.peer.host),
        principal: request.peer.principal.clone(),
    };
    let member = message.member_id.clone();
    let broker = Arc::clone(request.broker);
    let asked = broker.groups.ask_confirmed(JoinGroup { request: message, caller, version }, None);
    Ok(request.answerer.later(async move {
        let mut answer = match asked.await {
            Ok(answer) => answer,
            Err(error) => refused(version, member, error),
        };
        if version < NULL_PROTOCOL_FROM {
            answer.protocol_name.get_or_insert_default();
        }
        answer
    }))
}

fn refused(version: i16, member_id: String, error: ErrorCode) -> JoinGroupResponse {
    JoinGroupResponse {
        error_code: error.code(),
        member_id,
        protocol_name: (version < NULL_PROTOCOL_FROM).then(String::new),
        ..JoinGroupResponse::default()
    }
}
