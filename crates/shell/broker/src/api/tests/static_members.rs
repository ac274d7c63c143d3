//! Tests that a group coordinator fences a static member only if it still leads the group's
//! `__consumer_offsets` partition.

use std::time::Duration;

use headwater_base::{ErrorCode, NodeId};
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_storage::partition::sample;

use super::node::{Client, config_with, with_node_of};
use super::requests::message;
use super::{GROUP, Scope, TOPIC, creation};
use crate::authorizer::Authorizer;

const OFFSETS_TOPIC: &str = "__consumer_offsets";
const FOLLOWER: NodeId = NodeId(2);

fn join(member_id: &str) -> JoinGroupRequest {
    message!(JoinGroupRequest {
        group_id: GROUP.to_owned(),
        member_id: member_id.to_owned(),
        group_instance_id: Some("instance".to_owned()),
        session_timeout_ms: 60_000,
        rebalance_timeout_ms: 60_000,
        protocol_type: "any".to_owned(),
        protocols: vec![message!(JoinGroupRequestProtocol { name: "any".to_owned() })]
    })
}

/// The error code from each group API for a static member whose member id this coordinator does not
/// know, as if a newer coordinator had assigned it.
async fn errors(client: &Client) -> [ErrorCode; 4] {
    macro_rules! of_member {
        ($request:ident { $($field:ident),* }) => {{
            let JoinGroupRequest { group_id, member_id, group_instance_id, .. } = join("newer");
            $request { group_id, member_id, group_instance_id, $($field,)* ..$request::default() }
        }};
    }
    let partitions = vec![OffsetCommitRequestPartition::default()];
    let topics = vec![message!(OffsetCommitRequestTopic { name: TOPIC.to_owned(), partitions })];
    [
        client.ask(5, &join("newer")).await.error_code,
        client.ask(3, &of_member!(SyncGroupRequest {})).await.error_code,
        client.ask(3, &of_member!(HeartbeatRequest {})).await.error_code,
        client.ask(8, &of_member!(OffsetCommitRequest { topics })).await.topics[0].partitions[0]
            .error_code,
    ]
    .map(ErrorCode::from_code)
}

#[test]
fn only_a_coordinator_that_can_still_commit_fences_a_static_member() {
    with_node_of(config_with(&[("offsets.topic.num.partitions", "1")]), |broker| async move {
        let client = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        assert_eq!(client.ask(7, &creation(TOPIC)).await.topics[0].error_code, 0);
        assert_eq!(
            client
                .ask(3, &message!(FindCoordinatorRequest { key: GROUP.to_owned() }))
                .await
                .error_code,
            0
        );
        assert_eq!(client.ask(5, &join("")).await.error_code, 0);
        let partition = broker.partition(OFFSETS_TOPIC, 0).expect("led");
        let end = partition.extent().1;
        assert_eq!(errors(&client).await, [ErrorCode::FencedInstanceId; 4]);
        assert_eq!(partition.extent().1, end, "the only replica needs no proof");

        let mut registration = sample::registration(broker.node_id, partition.leader_epoch().0);
        registration.replicas = [broker.node_id, FOLLOWER].into();
        registration.isr = [broker.node_id, FOLLOWER].into();
        registration.partition_epoch = 100;
        partition.follow_registration(broker.node_id, &registration).wake();
        let heartbeat = message!(HeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: "newer".to_owned(),
            group_instance_id: Some("instance".to_owned())
        });
        assert_eq!(client.ask(3, &heartbeat).await.error_code, ErrorCode::NotCoordinator.code());

        let follower = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        let runtime = broker.runtime.clone();
        let log = partition.clone();
        let following = broker.runtime.spawn_local("follower", async move {
            loop {
                let partitions = vec![message!(FetchPartition { fetch_offset: log.extent().1.0 })];
                let topics =
                    vec![message!(FetchTopic { topic: OFFSETS_TOPIC.to_owned(), partitions })];
                follower.ask(12, &message!(FetchRequest { replica_id: FOLLOWER.0, topics })).await;
                runtime.sleep(Duration::from_millis(100)).await;
            }
        });
        assert_eq!(errors(&client).await, [ErrorCode::FencedInstanceId; 4]);
        assert_eq!(partition.extent().1, end + 5, "each error has followed a commit");
        following.abort();
    });
}
