//! ShareGroupDescribe (key 77), version 1: share groups with their members and assignments.

use std::rc::Rc;

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_group::share::DescribeShareGroup;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use headwater_protocol::messages::share_group_describe_response::{
    DescribedGroup, ShareGroupDescribeResponse,
};

use super::RequestError;
use crate::api::{ApiHandler, Close, Reply, Request, Row};
use crate::request::Peer;

pub const ROW: Row = Row { key: ApiKey::ShareGroupDescribe, decides: ApiHandler::Broker(handle) };

const HIDDEN_TOPIC: &str =
    "The group has described topic(s) that the client is not authorized to describe.";

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ShareGroupDescribeRequest = request.decode(body)?;

    let (mut groups, mut queued) = (Vec::new(), Vec::new());
    for group in message.group_ids {
        match request.check_share_group(AclOperation::Describe, &group) {
            // Omit the error message, as Kafka does when share groups are disabled or the group is
            // unauthorized.
            Err((error, _)) => groups.push(failed(group, (error, None))),
            Ok(()) if group.is_empty() => {
                groups.push(failed(group, (ErrorCode::InvalidGroupId, None)))
            }
            Ok(()) => queued.push((
                request.broker.groups.ask(DescribeShareGroup { group: group.clone() }),
                group,
            )),
        }
    }

    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        for (described, id) in queued {
            groups.push(match described.await {
                Err(error) => failed(id, (error, None)),
                Ok(group) if has_hidden_topic(&peer, &group) => {
                    failed(id, (ErrorCode::TopicAuthorizationFailed, Some(HIDDEN_TOPIC.to_owned())))
                }
                Ok(group) if message.include_authorized_operations && group.error_code == 0 => {
                    DescribedGroup {
                        authorized_operations: peer.authorized_operations(Resource::Group(&id)),
                        ..group
                    }
                }
                Ok(group) => group,
            });
        }
        ShareGroupDescribeResponse { groups, ..ShareGroupDescribeResponse::default() }
    }))
}

fn has_hidden_topic(peer: &Peer, group: &DescribedGroup) -> bool {
    let topics = group.members.iter().flat_map(|member| &member.assignment.topic_partitions);
    !peer
        .denied_topics(AclOperation::Describe, topics.map(|topic| topic.topic_name.as_str()))
        .is_empty()
}

fn failed(group_id: String, (error, error_message): RequestError) -> DescribedGroup {
    DescribedGroup {
        group_id,
        error_code: error.code(),
        error_message,
        ..DescribedGroup::default()
    }
}
