//! StreamsGroupDescribe (key 89), versions 0–1: streams groups with their topologies, members and
//! tasks (KIP-1071).
//!
//! Version 1 adds the assignor and the topology description (KIP-1331). This broker stores no
//! descriptions, like Kafka without a plugin.

use std::rc::Rc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Resource};
use headwater_group::streams::DescribeStreamsGroup;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use headwater_protocol::messages::streams_group_describe_response::{
    DescribedGroup, StreamsGroupDescribeResponse,
};

use super::streams_group_heartbeat::is_enabled;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::request::Peer;

pub const ROW: Row = Row { key: ApiKey::StreamsGroupDescribe, decides: ApiHandler::Broker(handle) };

/// The status code in the response when the client requested the group's topology description, but
/// none is stored.
const NOT_STORED: i8 = 1;
const HIDDEN_TOPIC: &str =
    "The described group uses topics that the client is not authorized to describe.";

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let StreamsGroupDescribeRequest {
        group_ids,
        include_authorized_operations,
        include_topology_description,
    } = request.decode(body)?;

    if !is_enabled(request.broker) {
        let groups =
            group_ids.into_iter().map(|id| failed(id, ErrorCode::UnsupportedVersion, None));
        return Ok(request
            .answerer
            .now(&StreamsGroupDescribeResponse { groups: groups.collect(), throttle_time_ms: 0 }));
    }

    // List the results in Kafka's order: unauthorized groups, then invalid group ids, then the
    // remaining groups.
    let (allowed, denied): (Vec<String>, Vec<String>) = group_ids
        .into_iter()
        .partition(|id| request.allows(AclOperation::Describe, Resource::Group(id)));
    let (invalid, valid): (Vec<String>, Vec<String>) =
        allowed.into_iter().partition(String::is_empty);
    let denied = denied.into_iter().map(|id| failed(id, ErrorCode::GroupAuthorizationFailed, None));
    let invalid = invalid.into_iter().map(|id| failed(id, ErrorCode::InvalidGroupId, None));
    let mut groups: Vec<DescribedGroup> = denied.chain(invalid).collect();

    let pending: Vec<_> = valid
        .into_iter()
        .map(|id| (request.broker.groups.ask(DescribeStreamsGroup { group: id.clone() }), id))
        .collect();

    let peer = Rc::clone(request.peer);
    Ok(request.answerer.later(async move {
        for (described, id) in pending {
            groups.push(match described.await {
                Err(error) => failed(id, error, None),
                Ok(group) if has_hidden_topic(&peer, &group) => {
                    failed(id, ErrorCode::TopicAuthorizationFailed, Some(HIDDEN_TOPIC))
                }
                Ok(group) if group.error_code == 0 && include_authorized_operations => {
                    DescribedGroup {
                        authorized_operations: peer.authorized_operations(Resource::Group(&id)),
                        ..group
                    }
                }
                Ok(group) => group,
            });
        }

        if include_topology_description {
            for group in groups.iter_mut().filter(|group| group.error_code == 0) {
                group.topology_description_status = NOT_STORED;
            }
        }
        StreamsGroupDescribeResponse { groups, throttle_time_ms: 0 }
    }))
}

fn has_hidden_topic(peer: &Peer, group: &DescribedGroup) -> bool {
    let subtopologies =
        group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten());
    let topics = subtopologies.flat_map(|it| {
        let internal = it.repartition_source_topics.iter().chain(&it.state_changelog_topics);
        it.source_topics
            .iter()
            .chain(&it.repartition_sink_topics)
            .chain(internal.map(|topic| &topic.name))
    });
    !peer.denied_topics(AclOperation::Describe, topics.map(String::as_str)).is_empty()
}

fn failed(group_id: String, error: ErrorCode, message: Option<&str>) -> DescribedGroup {
    let error_message = message.map(str::to_owned);
    DescribedGroup {
        group_id,
        error_code: error.code(),
        error_message,
        ..DescribedGroup::default()
    }
}
