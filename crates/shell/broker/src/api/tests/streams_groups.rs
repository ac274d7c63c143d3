//! Streams groups: internal topics are created with the caller's rights, and a topology's topics
//! are authorized.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{AclOperation, ErrorCode, Principal, Resource};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use headwater_protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, Subtopology, TopicInfo, Topology,
};
use headwater_protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse;

use super::node::{Client, config_with, with_node, with_node_of};
use super::requests::message;
use super::{Scope, creation};
use crate::authorizer::Authorizer;
use crate::broker::Broker;

const CHANGELOG: &str = "app-changelog";

fn no_create(_: &Principal, operation: AclOperation, _: Resource<'_>) -> bool {
    operation != AclOperation::Create
}

fn no_changelog(_: &Principal, _: AclOperation, resource: Resource<'_>) -> bool {
    !matches!(resource, Resource::Topic(CHANGELOG))
}

fn joining(source: &str, replication_factor: i16) -> StreamsGroupHeartbeatRequest {
    let subtopology = message!(Subtopology {
        subtopology_id: "0".to_owned(),
        source_topics: vec![source.to_owned()],
        state_changelog_topics: vec![message!(TopicInfo {
            name: CHANGELOG.to_owned(),
            replication_factor
        })],
    });
    message!(StreamsGroupHeartbeatRequest {
        group_id: "app".to_owned(),
        member_id: "m".to_owned(),
        rebalance_timeout_ms: 1_000,
        topology: Some(Topology { epoch: 0, subtopologies: vec![subtopology] }),
        active_tasks: Some(Vec::new()),
        standby_tasks: Some(Vec::new()),
        warmup_tasks: Some(Vec::new()),
    })
}

/// Creates the source topic, waits for the coordinator, and sends the heartbeat.
async fn send(
    broker: &Arc<Broker>,
    authorizer: Authorizer,
    request: &StreamsGroupHeartbeatRequest,
) -> StreamsGroupHeartbeatResponse {
    let admin = Client::new(broker, Scope::Broker, Authorizer::AllowAll);
    admin.ask(7, &creation("in")).await;
    let client = Client::new(broker, Scope::Broker, authorizer);
    let retriable = [
        ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotCoordinator,
        ErrorCode::CoordinatorLoadInProgress,
    ];
    for _ in 0..100 {
        admin.ask(3, &message!(FindCoordinatorRequest { key: "app".to_owned() })).await;
        let response = client.ask(0, request).await;
        if !retriable.contains(&ErrorCode::from_code(response.error_code)) {
            return response;
        }
        broker.runtime.sleep(Duration::from_millis(100)).await;
    }
    panic!("the coordinator did not load");
}

fn last_status(response: &StreamsGroupHeartbeatResponse) -> &str {
    &response.status.iter().flatten().last().expect("a status").status_detail
}

#[test]
fn internal_topics_are_created_only_for_a_client_that_may_create_them() {
    with_node(|broker| async move {
        let denied = send(&broker, Authorizer::Rules(no_create), &joining("in", 0)).await;
        let missing = "Internal topics are missing: app-changelog";
        assert_eq!(
            last_status(&denied),
            format!("{missing}; Unauthorized to CREATE on topics app-changelog.")
        );
        assert!(broker.image().topics.by_name(CHANGELOG).is_none());
        let allowed = send(&broker, Authorizer::AllowAll, &joining("in", 0)).await;
        assert_eq!(last_status(&allowed), missing);
        assert!(broker.image().topics.by_name(CHANGELOG).is_some());
    });
}

#[test]
fn the_status_says_why_an_internal_topic_was_not_created() {
    with_node(|broker| async move {
        let response = send(&broker, Authorizer::AllowAll, &joining("in", 3)).await;
        let status = last_status(&response);
        assert!(
            status
                .contains("; Creation failed: app-changelog (Unable to replicate the partition 3"),
            "{status}"
        );
    });
}

#[test]
fn a_client_must_be_allowed_to_describe_every_topic_of_the_topology() {
    with_node(|broker| async move {
        let unauthorized = ErrorCode::TopicAuthorizationFailed.code();
        assert_eq!(
            send(&broker, Authorizer::Rules(no_changelog), &joining("in", 0)).await.error_code,
            unauthorized
        );
        assert_eq!(send(&broker, Authorizer::AllowAll, &joining("in", 0)).await.error_code, 0);
        let client = Client::new(&broker, Scope::Broker, Authorizer::Rules(no_changelog));
        let described = client
            .ask(0, &message!(StreamsGroupDescribeRequest { group_ids: vec!["app".to_owned()] }))
            .await;
        let group = &described.groups[0];
        assert_eq!(
            (group.error_code, group.topology.is_some(), group.members.len()),
            (unauthorized, false, 0)
        );
    });
}

#[test]
fn a_topology_cannot_use_the_topics_of_coordinators_or_invalid_names() {
    with_node(|broker| async move {
        for source in ["__consumer_offsets", "a b"] {
            let response = send(&broker, Authorizer::AllowAll, &joining(source, 0)).await;
            assert_eq!(response.error_code, ErrorCode::StreamsInvalidTopology.code());
            assert!(response.error_message.is_some_and(|message| message.contains(source)));
        }
    });
}

#[test]
fn the_rebalance_protocols_can_disable_streams_groups() {
    with_node_of(
        config_with(&[("group.coordinator.rebalance.protocols", "classic")]),
        |broker| async move {
            let response = send(&broker, Authorizer::AllowAll, &joining("in", 0)).await;
            assert_eq!(response.error_code, ErrorCode::UnsupportedVersion.code());
        },
    );
}
