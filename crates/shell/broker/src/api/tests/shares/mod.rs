//! Tests of share partitions on a complete node: fetch wake-ups, share sessions, connections, and
//! Headwater's extensions.

mod defaults;
mod positions;
mod queue;

use headwater_base::{AclOperation, ErrorCode, Principal, Resource};
use headwater_metadata::ResourceType;
use headwater_protocol::Records;
use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::messages::update_features_request::{
    FeatureUpdateKey, UpdateFeaturesRequest,
};
use headwater_records::{Header, Record};
use headwater_share::AcknowledgeType::{Accept, Reject, Release};

use super::creation;
use super::node::{Client, config_with, with_node, with_node_of};
use crate::api::Scope;
use crate::authorizer::Authorizer;
use crate::coordinator::SHARE_STATE_TOPIC;
use crate::request::Piece;
use queue::{GROUP, Queue, TOPIC, records};

const LETTERS: &str = "dlq.jobs";
const DEAD_LETTERS: [(&str, &str); 2] = [
    ("errors.deadletterqueue.topic.name", LETTERS),
    ("errors.deadletterqueue.copy.record.enable", "true"),
];
const CONSENT: (&str, &str) = ("errors.deadletterqueue.group.enable", "true");

#[test]
fn read_uncommitted_delivers_aborted_records() {
    let one =
        [("transaction.state.log.replication.factor", "1"), ("transaction.state.log.min.isr", "1")];
    with_node_of(config_with(&one), |broker| async move {
        let queue = Queue::new(broker, &[("share.isolation.level", "read_uncommitted")]).await;
        queue.transact("aborting", false).await;
        queue.transact("committing", true).await;
        assert_eq!(queue.consumer("only").fetch(1_000).await, [(0, 1), (1, 1), (2, 1), (3, 1)]);
    });
}

#[test]
fn a_release_and_a_closed_connection_wake_a_waiting_fetch() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.produce(&["a", "b"], b"v", &[]).await;
        let (mut first, mut second) = (queue.consumer("first"), queue.consumer("second"));
        assert_eq!(first.fetch(1_000).await, [(0, 1), (1, 1)]);
        let runtime = &queue.broker.runtime;
        let began = runtime.now();
        let waiting = runtime.spawn_local("second", async move {
            [second.fetch(20_000).await, second.fetch(20_000).await]
        });
        queue.sleep(100).await;
        assert_eq!(first.acknowledge(0, 0, Release).await, ErrorCode::None);
        queue.sleep(100).await;
        drop(first);
        assert_eq!(waiting.await.expect("it ends"), [[(0, 2)], [(1, 2)]]);
        assert!(runtime.now().since(began).as_secs() < 2);
    });
}

#[test]
fn an_expired_lock_goes_to_a_waiting_fetch_and_its_former_owner_is_refused() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[("share.record.lock.duration.ms", "15000")]).await;
        queue.produce(&["a"], b"v", &[]).await;
        let (mut first, mut second) = (queue.consumer("first"), queue.consumer("second"));
        assert_eq!(first.fetch(1_000).await, [(0, 1)]);
        assert_eq!(second.fetch(14_000).await, []);
        let began = queue.broker.runtime.now();
        assert_eq!(second.fetch(20_000).await, [(0, 2)]);
        assert!(queue.broker.runtime.now().since(began).as_secs() < 2);
        assert_eq!(first.acknowledge(0, 0, Accept).await, ErrorCode::InvalidRecordState);
        assert_eq!(second.acknowledge(0, 0, Accept).await, ErrorCode::None);
        assert_eq!(queue.progress().await.1, 0, "no lag");
    });
}

#[test]
fn large_batches_leave_as_file_ranges_and_only_those_with_acquired_records() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        for _ in 0..3 {
            queue.produce(&["k"; 500], &[7; 100], &[]).await;
        }
        let mut consumer = queue.consumer("first");
        let request = consumer.fetch_request(1_000);
        let response = consumer.client.answer(2, &request).await;
        let ranges: Vec<u64> = response
            .pieces
            .iter()
            .filter(|it| matches!(it, Piece::File { .. }))
            .map(Piece::len)
            .collect();
        assert!(matches!(ranges[..], [50_000..60_000]), "{ranges:?}");
    });
}

#[test]
fn min_bytes_holds_a_fetch_back_until_its_time_is_over() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.produce(&["a"], b"v", &[]).await;
        let mut consumer = queue.consumer("first");
        let began = queue.broker.runtime.now();
        let mut request = consumer.fetch_request(3_000);
        request.min_bytes = 1_000;
        let response = consumer.client.ask(2, &request).await;
        assert_eq!(response.responses[0].partitions[0].acquired_records.len(), 1);
        assert_eq!(queue.broker.runtime.now().since(began).as_secs(), 3);
    });
}

#[test]
fn a_reset_and_a_deletion_reach_the_leader_and_the_share_coordinator() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.produce(&["a", "b", "c"], b"v", &[]).await;
        let mut first = queue.consumer("first");
        assert_eq!(first.fetch(1_000).await.len(), 3);
        assert_eq!(first.acknowledge(1, 2, Accept).await, ErrorCode::None);
        assert_eq!(queue.progress().await, (0, 1));
        drop(first);
        queue.sleep(500).await;
        queue.reset(2).await;
        assert_eq!(queue.consumer("second").fetch(1_000).await, [(2, 1)]);
        queue.sleep(500).await;
        let deleted =
            queue.admin.ask(2, &DeleteGroupsRequest { groups_names: vec![GROUP.to_owned()] }).await;
        assert_eq!((deleted.results[0].error_code, queue.progress().await), (0, (-1, -1)));
    });
}

#[test]
fn latest_is_stored_so_that_records_produced_without_a_consumer_are_not_skipped() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.reset(-1).await;
        assert_eq!(queue.consumer("first").fetch(500).await, []);
        queue.sleep(500).await;
        queue.produce(&["a"], b"v", &[]).await;
        assert_eq!(queue.consumer("second").fetch(500).await, [(0, 1)]);
    });
}

#[test]
fn a_topic_that_the_client_may_not_read_is_neither_fetched_nor_acknowledged() {
    fn only_groups(_: &Principal, _: AclOperation, resource: Resource<'_>) -> bool {
        matches!(resource, Resource::Group(_))
    }
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.produce(&["a"], b"v", &[]).await;
        let mut consumer = queue.consumer("first");
        consumer.client = Client::new(&queue.broker, Scope::Broker, Authorizer::Rules(only_groups));
        let data = consumer.fetch_data(1_000).await;
        assert_eq!(
            (data.error_code, data.acquired_records.len()),
            (ErrorCode::TopicAuthorizationFailed.code(), 0)
        );
        assert_eq!(consumer.acknowledge(0, 0, Accept).await, ErrorCode::TopicAuthorizationFailed);
    });
}

#[test]
fn with_order_by_key_a_response_has_only_the_acquired_records_of_a_batch() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[("headwater.share.ordering", "key")]).await;
        queue.produce(&["a", "a", "a", "a", "a", "a", "a", "b"], b"v", &[]).await;
        let mut consumer = queue.consumer("first");
        let Records::Bytes(bytes) = consumer.fetch_data(1_000).await.records else {
            panic!("no records")
        };
        assert_eq!(records(&bytes, |record| record.offset.0), [0, 7]);
        assert_eq!(consumer.fetch(100).await, []);
        assert_eq!(consumer.acknowledge(0, 0, Accept).await, ErrorCode::None);
        assert_eq!(consumer.fetch(100).await, [(1, 1)]);
    });
}

#[test]
fn with_order_by_key_each_record_of_a_large_batch_is_delivered_unchanged() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[("headwater.share.ordering", "key")]).await;
        let headers =
            [Header { key: b"trace", value: Some(b"7") }, Header { key: b"null", value: None }];
        queue.produce(&["a"; 40], b"first", &headers).await;
        queue.produce(&["a"; 40], b"second", &[]).await;
        let shown = |record: Record<'_>| (record.offset.0, record.timestamp, letter(record));
        let mut consumer = queue.consumer("first");
        let mut sent_alone = 0;
        for (offset, written) in (0..).zip(queue.log(TOPIC, shown)) {
            let Records::Bytes(bytes) = consumer.fetch_data(1_000).await.records else {
                panic!("no records")
            };
            // Accept one record or all 40, because a share fetch that misses the page cache sends
            // the whole batch.
            let sent = records(&bytes, shown);
            assert!(sent.contains(&written) && (sent.len() == 1 || sent.len() == 40), "{sent:?}");
            sent_alone += usize::from(sent.len() == 1);
            assert_eq!(consumer.acknowledge(offset, offset, Accept).await, ErrorCode::None);
        }
        assert!(sent_alone > 40, "{sent_alone}");
    });
}

#[test]
fn delayed_and_released_records_wake_a_fetch_at_their_time_and_do_not_stall_others() {
    with_node(|broker| async move {
        let settings = [
            ("headwater.share.deliver.at.enable", "true"),
            ("headwater.share.retry.backoff.ms", "3000"),
        ];
        let queue = Queue::new(broker, &settings).await;
        let runtime = queue.broker.runtime.clone();
        let (began_ms, mut consumer) = (runtime.wall_clock_ms(), queue.consumer("first"));
        let due = (began_ms + 10_000).to_string();
        queue
            .produce(
                &["a"],
                b"v",
                &[Header { key: b"headwater.deliver-at", value: Some(due.as_bytes()) }],
            )
            .await;
        queue.produce(&["b"], b"v", &[]).await;
        assert_eq!(consumer.fetch(20_000).await, [(1, 1)]);
        assert_eq!(consumer.acknowledge(1, 1, Release).await, ErrorCode::None);
        let seconds = || (runtime.wall_clock_ms() - began_ms) / 1_000;
        assert_eq!((consumer.fetch(20_000).await, seconds()), (vec![(1, 2)], 3));
        assert_eq!((consumer.fetch(20_000).await, seconds()), (vec![(0, 1)], 10));
    });
}

#[test]
fn a_backoff_ends_on_time_although_every_session_is_shorter() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[("headwater.share.retry.backoff.ms", "3000")]).await;
        queue.produce(&["a"], b"v", &[]).await;
        let mut first = queue.consumer("first");
        assert_eq!(first.fetch(1_000).await, [(0, 1)]);
        assert_eq!(first.acknowledge(0, 0, Release).await, ErrorCode::None);
        drop(first);
        for (member, expected) in [("second", &[][..]), ("third", &[]), ("fourth", &[(0, 2)])] {
            queue.sleep(1_000).await;
            assert_eq!(queue.consumer(member).fetch(200).await, expected, "{member}");
        }
        // Unlike an explicit release, closing a share session starts no redelivery back-off.
        queue.sleep(100).await;
        assert_eq!(queue.consumer("fifth").fetch(200).await, [(0, 3)]);
    });
}

#[test]
fn the_error_explains_how_to_enable_share_groups() {
    /// The UpdateFeatures upgrade type for a safe downgrade of a feature level.
    const SAFE_DOWNGRADE: i8 = 2;
    with_node(|broker| async move {
        let admin = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        let off = FeatureUpdateKey {
            feature: "share.version".to_owned(),
            upgrade_type: SAFE_DOWNGRADE,
            ..Default::default()
        };
        let lowered = admin
            .ask(2, &UpdateFeaturesRequest { feature_updates: vec![off], ..Default::default() })
            .await;
        assert_eq!(lowered.error_code, 0);
        let response = admin
            .ask(
                1,
                &ShareGroupHeartbeatRequest { group_id: GROUP.to_owned(), ..Default::default() },
            )
            .await;
        assert_eq!(response.error_code, ErrorCode::UnsupportedVersion.code());
        assert!(
            response
                .error_message
                .is_some_and(|it| it.contains("upgrade --feature share.version=1"))
        );
    });
}

fn letter(record: Record<'_>) -> String {
    let text =
        |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or(b"null")).into_owned();
    // Show only the six dead letter headers of KIP-1191, not the topic id and leader epoch headers
    // after them.
    let headers: Vec<String> = record.headers().take(6).map(|header| text(header.value)).collect();
    format!("{} {} {}", text(record.key), record.value.map_or(0, <[u8]>::len), headers.join("|"))
}

#[test]
fn a_rejected_record_waits_until_its_dead_letter_topic_allows_letters() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &DEAD_LETTERS).await;
        queue.admin.ask(7, &creation(LETTERS)).await;
        queue.produce(&["a"], b"value", &[]).await;
        let mut consumer = queue.consumer("first");
        consumer.fetch(1_000).await;
        assert_eq!(consumer.acknowledge(0, 0, Reject).await, ErrorCode::None);
        assert_eq!(consumer.fetch(3_000).await, []);
        assert_eq!((queue.progress().await, queue.log(LETTERS, letter)), ((0, 1), vec![]));
        queue.configure(ResourceType::TOPIC, LETTERS, &[CONSENT]).await;
        queue.sleep(2_000).await;
        assert_eq!(
            queue.log(LETTERS, letter),
            ["a 5 jobs|0|0|workers|1|Offset rejected by client."]
        );
        assert_eq!(queue.progress().await.1, 0, "no lag");
    });
}

#[test]
fn a_group_cannot_be_given_an_existing_topic_that_does_not_allow_letters() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.admin.ask(7, &creation(LETTERS)).await;
        assert_eq!(
            queue.try_configure(ResourceType::GROUP, GROUP, &DEAD_LETTERS).await,
            ErrorCode::InvalidConfig
        );
        queue.configure(ResourceType::TOPIC, LETTERS, &[CONSENT]).await;
        queue.configure(ResourceType::GROUP, GROUP, &DEAD_LETTERS).await;
        // After the dead letter topic stops accepting dead letters, a group that already uses it
        // can still change its other settings.
        queue.configure(ResourceType::TOPIC, LETTERS, &[(CONSENT.0, "false")]).await;
        queue.configure(ResourceType::GROUP, GROUP, &[("share.delivery.count.limit", "3")]).await;
    });
}

#[test]
fn a_record_of_the_dead_letter_topic_itself_gets_no_letter() {
    with_node_of(
        config_with(&[("errors.deadletterqueue.topic.name.prefix", TOPIC)]),
        |broker| async move {
            let queue = Queue::new(broker, &[]).await;
            queue.configure(ResourceType::TOPIC, TOPIC, &[CONSENT]).await;
            queue.configure(ResourceType::GROUP, GROUP, &[(DEAD_LETTERS[0].0, TOPIC)]).await;
            queue.produce(&["a"], b"v", &[]).await;
            let mut consumer = queue.consumer("first");
            assert_eq!(consumer.fetch(1_000).await, [(0, 1)]);
            assert_eq!(consumer.acknowledge(0, 0, Reject).await, ErrorCode::None);
            assert_eq!((consumer.fetch(1_000).await, queue.progress().await.1), (vec![], 0));
        },
    );
}

#[test]
fn a_record_that_is_too_large_for_the_dead_letter_topic_gets_a_letter_without_its_copy() {
    with_node(|broker| async move {
        let queue = Queue::new(broker, &DEAD_LETTERS).await;
        queue.admin.ask(7, &creation(LETTERS)).await;
        queue
            .configure(ResourceType::TOPIC, LETTERS, &[CONSENT, ("max.message.bytes", "1000")])
            .await;
        queue.produce(&["small"], b"v", &[]).await;
        queue.produce(&["large"], &[0; 2_000], &[]).await;
        let mut consumer = queue.consumer("first");
        consumer.fetch(1_000).await;
        assert_eq!(consumer.acknowledge(0, 1, Reject).await, ErrorCode::None);
        assert_eq!(queue.log(LETTERS, |record| record.key.map(<[u8]>::len)), [Some(5), None]);
    });
}

#[test]
fn the_delivery_limit_writes_to_a_dead_letter_topic_that_the_broker_creates() {
    with_node_of(
        config_with(&[("errors.deadletterqueue.auto.create.topics.enable", "true")]),
        |broker| async move {
            let queue =
                Queue::new(broker, &[DEAD_LETTERS[0], ("share.delivery.count.limit", "2")]).await;
            queue.produce(&["a"], b"value", &[]).await;
            let mut consumer = queue.consumer("first");
            for delivery in 1..=2 {
                assert_eq!(consumer.fetch(1_000).await, [(0, delivery)]);
                assert_eq!(consumer.acknowledge(0, 0, Release).await, ErrorCode::None);
            }
            let expected =
                "null 0 jobs|0|0|workers|2|Offset delivery count exceeded the threshold.";
            assert_eq!(queue.log(LETTERS, letter), [expected]);
        },
    );
}

#[test]
fn the_state_topic_is_pruned_up_to_the_last_snapshot() {
    let config = config_with(&[
        ("share.coordinator.state.topic.num.partitions", "1"),
        ("share.coordinator.snapshot.update.records.per.snapshot", "2"),
        ("share.coordinator.state.topic.prune.interval.ms", "1000"),
    ]);
    with_node_of(config, |broker| async move {
        let queue = Queue::new(broker, &[]).await;
        queue.produce(&["k"; 10], b"v", &[]).await;
        let mut consumer = queue.consumer("first");
        consumer.fetch(1_000).await;
        for offset in 0..10 {
            assert_eq!(consumer.acknowledge(offset, offset, Accept).await, ErrorCode::None);
        }
        queue.sleep(2_000).await;
        let (start, end) =
            queue.broker.partition(SHARE_STATE_TOPIC, 0).expect("it is led here").extent();
        assert!(end.0 > 10 && end.0 - start.0 <= 3, "{start} to {end}");
    });
}
