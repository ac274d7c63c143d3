//! ConsumerGroupDescribe (key 69), versions 0–1: consumer groups with their members' current and
//! target assignments (KIP-848).
//!
//! Version 1 adds each member's type, which shows whether it uses the classic or the consumer
//! protocol during a group's migration (KIP-1099).

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_group::DescribeConsumerGroup;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use headwater_protocol::messages::consumer_group_describe_response::{
    ConsumerGroupDescribeResponse, DescribedGroup,
};

use super::consumer_group_heartbeat::is_enabled;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::request::Peer;

pub const ROW: Row =
    Row { key: ApiKey::ConsumerGroupDescribe, decides: ApiHandler::Broker(handle) };

/// The error message for a group with a topic that the client may not describe.
const HIDDEN_TOPIC: &str = "The group has topics that the client is not authorized to describe.";

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ConsumerGroupDescribeRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);

    if !is_enabled(&broker) {
        let groups = message
            .group_ids
            .into_iter()
            .map(|group| refused(group, ErrorCode::UnsupportedVersion));
        let answer =
            ConsumerGroupDescribeResponse { groups: groups.collect(), ..Default::default() };
        return Ok(request.answerer.now(&answer));
    }

    let include_operations = message.include_authorized_operations;
    let (allowed, denied): (Vec<String>, Vec<String>) = message
        .group_ids
        .into_iter()
        .partition(|group| request.allows(AclOperation::Describe, Resource::Group(group)));
    // An empty group id is invalid. Kafka lists these errors before the described groups.
    let (named, nameless): (Vec<String>, Vec<String>) =
        allowed.into_iter().partition(|group| !group.is_empty());
    let denied =
        denied.into_iter().map(|group| refused(group, ErrorCode::GroupAuthorizationFailed));
    let nameless = nameless.into_iter().map(|group| refused(group, ErrorCode::InvalidGroupId));
    let mut groups: Vec<DescribedGroup> = denied.chain(nameless).collect();

    let asked: Vec<_> = named
        .into_iter()
        .map(|group| {
            let answer = broker.groups.ask(DescribeConsumerGroup { group: group.clone() });
            (group, answer)
        })
        .collect();

    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        for (group_id, answer) in asked {
            match answer.await {
                Ok(described) => groups.push(described),
                Err(error) => groups.push(refused(group_id, error)),
            }
        }

        for group in groups.iter_mut().filter(|group| group.error_code == 0) {
            if has_hidden_topic(&peer, group) {
                let hidden = refused(group.group_id.clone(), ErrorCode::TopicAuthorizationFailed);
                *group = DescribedGroup { error_message: Some(HIDDEN_TOPIC.to_owned()), ..hidden };
            } else if include_operations {
                group.authorized_operations =
                    peer.authorized_operations(Resource::Group(&group.group_id));
            }
        }

        ConsumerGroupDescribeResponse { groups, ..ConsumerGroupDescribeResponse::default() }
    }))
}

/// Whether a current or target assignment includes a topic that the client may not describe.
fn has_hidden_topic(peer: &Peer, group: &DescribedGroup) -> bool {
    let assignments =
        group.members.iter().flat_map(|member| [&member.assignment, &member.target_assignment]);
    let mut topics = assignments.flat_map(|assignment| &assignment.topic_partitions);
    !peer.allows_everything()
        && topics
            .any(|topic| !peer.allows(AclOperation::Describe, Resource::Topic(&topic.topic_name)))
}

fn refused(group_id: String, error: ErrorCode) -> DescribedGroup {
    DescribedGroup { group_id, error_code: error.code(), ..DescribedGroup::default() }
}
