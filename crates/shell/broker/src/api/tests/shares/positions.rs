//! Where a share group starts and continues: added partitions, empty partitions, and offset resets.

use headwater_base::{ErrorCode, Offset, PartitionIndex};
use headwater_protocol::messages::create_partitions_request::{
    CreatePartitionsRequest, CreatePartitionsTopic,
};
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_share::AcknowledgeType::Accept;
use headwater_share::SharePartitionKey;
use headwater_share::state::ReadStateSummary;

use super::queue::{Consumer, GROUP, Queue, TOPIC};
use crate::api::tests::node::with_node;

const JOIN: i32 = 0;
const LEAVE: i32 = -1;

async fn heartbeat(queue: &Queue, member_epoch: i32) {
    let request = ShareGroupHeartbeatRequest {
        group_id: GROUP.to_owned(),
        member_id: "first".to_owned(),
        member_epoch,
        rack_id: None,
        subscribed_topic_names: Some(vec![TOPIC.to_owned()]),
    };
    assert_eq!(queue.admin.ask(1, &request).await.error_code, 0);
}

/// The start offset that the next leader would load.
async fn stored_start(queue: &Queue, index: i32) -> Offset {
    let key = SharePartitionKey {
        group: GROUP.into(),
        topic_id: queue.topic_id,
        partition: PartitionIndex(index),
    };
    queue
        .broker
        .shares
        .context
        .persist(ReadStateSummary { key })
        .await
        .expect("a summary")
        .start_offset
}

#[test]
fn an_added_partition_starts_at_its_first_record() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        let topics =
            vec![CreatePartitionsTopic { name: TOPIC.to_owned(), count: 2, assignments: None }];
        queue
            .admin
            .ask(3, &CreatePartitionsRequest { topics, timeout_ms: 5_000, validate_only: false })
            .await;
        heartbeat(&queue, JOIN).await;
        queue.sleep(1_000).await;
        assert_eq!(stored_start(&queue, 1).await, Offset::ZERO);
    });
}

#[test]
fn the_start_of_an_empty_partition_is_stored_while_its_consumer_polls() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.reset(-1).await;
        let mut consumer = queue.consumer("first");
        assert_eq!(consumer.fetch(500).await, []);
        assert_eq!(stored_start(&queue, 0).await, Offset::ZERO);
        assert_eq!(queue.progress().await, (-1, -1), "it is described as in Apache Kafka");
        queue.produce(&["a", "b"], b"v", &[]).await;
        assert_eq!(queue.progress().await, (0, 2));
    });
}

/// Returns a test share consumer that has accepted offsets 0 and 1 and has left the group, but
/// still has its share session.
async fn evicted_consumer(queue: &Queue) -> Consumer {
    heartbeat(queue, JOIN).await;
    queue.produce(&["a", "b"], b"v", &[]).await;
    let mut consumer = queue.consumer("first");
    assert_eq!(consumer.fetch(1_000).await.len(), 2);
    assert_eq!(consumer.acknowledge(0, 1, Accept).await, ErrorCode::None);
    heartbeat(queue, LEAVE).await;
    consumer
}

/// Fetches twice after an offset reset: the first fetch must fail with a retriable error, and the
/// second loads the new share state.
async fn fetch_after_reset(consumer: &mut Consumer) -> Vec<(i64, i16)> {
    assert_eq!(consumer.fetch_data(1_000).await.error_code, ErrorCode::NotLeaderOrFollower.code());
    consumer.fetch(1_000).await
}

#[test]
fn a_reset_reaches_a_new_member_while_an_evicted_one_keeps_its_session() {
    for (start, expected) in [(1, vec![(1, 1), (2, 1), (3, 1)]), (3, vec![(3, 1)])] {
        with_node(move |broker| async move {
            let queue = Queue::new(broker, &[]).await;
            let _frozen = evicted_consumer(&queue).await;
            queue.produce(&["c", "d"], b"v", &[]).await;
            queue.reset(start).await;
            assert_eq!(fetch_after_reset(&mut queue.consumer("second")).await, expected);
        });
    }
}

#[test]
fn a_reset_reaches_an_evicted_member_that_resumes_its_session() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        let mut frozen = evicted_consumer(&queue).await;
        queue.sleep(10_000).await;
        queue.reset(1).await;
        assert_eq!(fetch_after_reset(&mut frozen).await, [(1, 1)]);
    });
}
