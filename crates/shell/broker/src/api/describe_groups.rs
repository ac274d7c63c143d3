//! DescribeGroups (key 15), versions 0–6: classic groups with their members.
//!
//! DescribeGroups version 3 adds authorized operations, and 4 static members. From version 6, an
//! unknown group gets an error with a message (KIP-1043).

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_group::DescribeGroup;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_protocol::messages::describe_groups_response::{
    DescribeGroupsResponse, DescribedGroup,
};

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::DescribeGroups, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeGroupsRequest = request.decode(body)?;
    let version = request.version;
    let broker = Arc::clone(request.broker);
    let include_operations = message.include_authorized_operations;

    let (allowed, denied): (Vec<_>, Vec<_>) = message
        .groups
        .into_iter()
        .partition(|group| request.allows(AclOperation::Describe, Resource::Group(group)));
    let asked: Vec<_> = allowed
        .into_iter()
        .map(|group| {
            let answer = broker.groups.ask(DescribeGroup { group: group.clone(), version });
            (group, answer)
        })
        .collect();

    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        let refuse = |group| refused(group, ErrorCode::GroupAuthorizationFailed);
        let mut groups: Vec<DescribedGroup> = denied.into_iter().map(refuse).collect();
        for (group_id, answer) in asked {
            match answer.await {
                Ok(mut group) => {
                    if include_operations && group.error_code == 0 {
                        let resource = Resource::Group(&group.group_id);
                        group.authorized_operations = peer.authorized_operations(resource);
                    }
                    groups.push(group);
                }
                Err(error) => groups.push(refused(group_id, error)),
            }
        }

        DescribeGroupsResponse { groups, ..DescribeGroupsResponse::default() }
    }))
}

fn refused(group_id: String, error: ErrorCode) -> DescribedGroup {
    DescribedGroup { group_id, error_code: error.code(), ..DescribedGroup::default() }
}
