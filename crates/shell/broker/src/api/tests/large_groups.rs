//! Tests of groups whose tombstones together exceed `max.message.bytes` of `__consumer_offsets`.
//! They use very long group ids, because every record's key contains the id. The last test is of
//! the limit on idle groups.

use std::sync::Arc;
use std::time::Duration;

use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::offset_delete_request::{
    OffsetDeleteRequest, OffsetDeleteRequestPartition, OffsetDeleteRequestTopic,
};

use super::node::{Client, config_with, with_node, with_node_after_pause, with_node_of};
use super::requests::message;
use super::{Scope, TOPIC, all_offsets, creation};
use crate::authorizer::Authorizer;
use crate::broker::Broker;

/// The number of test groups. Their ids are so long that together they exceed the maximum size of
/// one record batch.
const COUNT: i32 = 40;

fn long_id(number: i32) -> String {
    format!("{number:030000}")
}

async fn client(broker: &Arc<Broker>) -> Client {
    let client = Client::new(broker, Scope::Broker, Authorizer::AllowAll);
    let mut topic = creation(TOPIC);
    topic.topics[0].num_partitions = COUNT;
    topic.timeout_ms = 30_000;
    assert_eq!(client.ask(7, &topic).await.topics[0].error_code, 0);
    assert_eq!(
        client.ask(3, &message!(FindCoordinatorRequest { key: long_id(0) })).await.error_code,
        0
    );
    client
}

async fn commit(client: &Client, group_id: String, partition_index: i32) {
    let partitions = vec![message!(OffsetCommitRequestPartition { partition_index })];
    let topics = vec![message!(OffsetCommitRequestTopic { name: TOPIC.to_owned(), partitions })];
    let committed = client.ask(8, &message!(OffsetCommitRequest { group_id, topics })).await;
    assert_eq!(committed.topics[0].partitions[0].error_code, 0);
}

async fn delete_offsets(client: &Client, group_id: String) {
    let partitions = (0..COUNT)
        .map(|partition_index| OffsetDeleteRequestPartition { partition_index })
        .collect();
    let topics = vec![OffsetDeleteRequestTopic { name: TOPIC.to_owned(), partitions }];
    assert_eq!(client.ask(0, &OffsetDeleteRequest { group_id, topics }).await.error_code, 0);
}

async fn group_count(client: &Client) -> usize {
    client.ask(3, &ListGroupsRequest::default()).await.groups.len()
}

#[test]
fn a_group_and_its_offsets_can_be_deleted_whatever_their_size() {
    with_node(|broker| async move {
        let client = client(&broker).await;
        for partition in 0..COUNT {
            commit(&client, long_id(0), partition).await;
            commit(&client, long_id(1), partition).await;
        }
        let deleted = client.ask(2, &DeleteGroupsRequest { groups_names: vec![long_id(0)] }).await;
        assert_eq!((deleted.results[0].error_code, group_count(&client).await), (0, 1));
        delete_offsets(&client, long_id(1)).await;
        assert!(client.ask(8, &all_offsets(&long_id(1))).await.groups[0].topics.is_empty());
    });
}

#[test]
fn empty_groups_expire_in_one_check_whatever_their_size() {
    with_node_of(
        config_with(&[("offsets.retention.check.interval.ms", "30000")]),
        |broker| async move {
            let client = client(&broker).await;
            for number in 0..COUNT {
                commit(&client, long_id(number), 0).await;
                delete_offsets(&client, long_id(number)).await;
            }
            assert_eq!(group_count(&client).await, 40);
            broker.runtime.sleep(Duration::from_secs(35)).await;
            assert_eq!(group_count(&client).await, 0);
        },
    );
}

#[test]
fn idle_groups_keep_their_offsets_up_to_a_limit_unless_a_retention_is_set() {
    let all = ["app-1", "app-2", "app-3", "billing"];
    for (setting, expected) in [
        (None, &all[..]),
        (Some(("headwater.offsets.idle.groups.max", "2")), &["app-3", "billing"]),
        (Some(("offsets.retention.minutes", "10080")), &[]),
    ] {
        let common = [
            ("offsets.retention.check.interval.ms", "1000"),
            ("offsets.topic.num.partitions", "1"),
        ];
        let config = config_with(&Vec::from_iter(common.into_iter().chain(setting)));
        let expected = expected.to_vec();

        with_node_after_pause(config, Duration::from_hours(8 * 24), move |broker| async move {
            let client = client(&broker).await;
            for group in ["billing", "app-1", "app-2", "app-3"] {
                commit(&client, group.to_owned(), 0).await;
                broker.runtime.sleep(Duration::from_millis(10)).await;
            }
            broker.runtime.sleep(Duration::from_secs(20)).await;

            let mut kept = Vec::new();
            for group in all {
                let offsets = client.ask(8, &all_offsets(group)).await;
                kept.extend((!offsets.groups[0].topics.is_empty()).then_some(group));
            }
            assert_eq!(kept, expected);
        });
    }
}
