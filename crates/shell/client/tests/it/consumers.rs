//! Consumers against a broker in memory.

use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_client::config::properties;
use headwater_client::{Admin, Consumer, Producer, Record};
use headwater_protocol::data::consumer_protocol_subscription::ConsumerProtocolSubscription;
use headwater_protocol::{ApiKey, Reader};

use crate::mock::{World, play};

fn at(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

fn consumer(world: &World, more: &[(&str, &str)]) -> Consumer {
    let mut given = properties([
        ("bootstrap.servers", world.bootstrap.as_str()),
        ("group.id", "g"),
        ("enable.auto.commit", "false"),
        ("auto.offset.reset", "earliest"),
    ]);
    given.extend(properties(more.iter().copied()));
    Consumer::from_properties(&world.runtime, &given).expect("a configuration")
}

async fn write(world: &World, topic: &str, count: usize) {
    let given = properties([("bootstrap.servers", world.bootstrap.as_str())]);
    let producer = Producer::from_properties(&world.runtime, &given).expect("a configuration");
    for _ in 0..count {
        producer
            .send(Record { partition: Some(0), ..Record::new(topic, "v") })
            .await
            .expect("written");
    }
    producer.close().await;
}

#[test]
fn a_removed_member_cannot_commit() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        write(&world, "t", 3).await;

        let slow = consumer(&world, &[]);
        slow.subscribe(&["t"]).expect("a group");
        assert_eq!(slow.poll(Duration::from_secs(10)).await.expect("records").len(), 3);

        // The member's session expires during processing, and another member commits a later
        // offset.
        {
            let mut broker = world.broker.borrow_mut();
            broker.groups.get_mut("g").expect("the group").member = None;
            broker.committed.insert(("g".to_owned(), "t".to_owned(), 0), 90);
        }

        let asked = slow.commit().await.expect_err("the coordinator refuses");
        assert!(asked.is(ErrorCode::UnknownMemberId) && !asked.retriable(), "{asked}");
        assert!(
            asked
                .message()
                .starts_with("Commit cannot be completed since the group has already rebalanced")
        );

        for told in
            [slow.commit().await, slow.commit_offsets([(at("t", 0), 3.into())].into()).await]
        {
            let told = told.expect_err("it knows that it is no member");
            assert!(told.is(ErrorCode::UnknownMemberId) && !told.retriable(), "{told}");
            assert!(
                told.message().contains("the consumer is not part of an active group"),
                "{told}"
            );
        }
        assert_eq!(world.broker.borrow().committed[&("g".to_owned(), "t".to_owned(), 0)], 90);

        // After a manual assignment the commit succeeds, because it needs no group membership.
        slow.assign(vec![at("t", 0)]);
        slow.commit_offsets([(at("t", 0), 3.into())].into()).await.expect("committed");
        assert_eq!(world.broker.borrow().committed[&("g".to_owned(), "t".to_owned(), 0)], 3);
    });
}

/// For several Kafka releases, the highest supported version of each API in [`OLDER`].
const RELEASES: [(&str, [i16; 13]); 4] = [
    ("2.1", [7, 10, 4, 7, 6, 5, 2, 3, 2, 2, 2, 2, 1]),
    ("2.4", [8, 11, 5, 9, 8, 6, 3, 6, 4, 4, 4, 3, 2]),
    ("2.8", [9, 12, 6, 11, 8, 7, 3, 7, 4, 4, 5, 3, 4]),
    ("3.3", [9, 12, 7, 12, 8, 8, 4, 9, 4, 5, 5, 3, 4]),
];
const OLDER: [ApiKey; 13] = [
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::Metadata,
    ApiKey::OffsetCommit,
    ApiKey::OffsetFetch,
    ApiKey::FindCoordinator,
    ApiKey::JoinGroup,
    ApiKey::Heartbeat,
    ApiKey::LeaveGroup,
    ApiKey::SyncGroup,
    ApiKey::ApiVersions,
    ApiKey::InitProducerId,
];

#[test]
fn a_group_reads_and_commits_with_older_brokers() {
    for (release, versions) in RELEASES {
        play(async move |world| {
            {
                let mut broker = world.broker.borrow_mut();
                broker.create("t", 1);
                broker.highest.extend(OLDER.map(ApiKey::code).into_iter().zip(versions));
            }
            write(&world, "t", 3).await;

            let first = consumer(&world, &[]);
            first.subscribe(&["t"]).expect("a group");
            let read = first.poll(Duration::from_secs(10)).await.expect(release);
            assert_eq!(read.len(), 3, "{release}");
            first.commit().await.expect(release);
            first.close().await.expect(release);

            write(&world, "t", 1).await;
            let second = consumer(&world, &[("isolation.level", "read_committed")]);
            second.subscribe(&["t"]).expect("a group");
            let read = second.poll(Duration::from_secs(10)).await.expect(release);
            assert_eq!(read.records().map(|it| it.offset()).collect::<Vec<_>>(), [3], "{release}");

            let admin = Admin::from_properties(
                &world.runtime,
                &properties([("bootstrap.servers", world.bootstrap.as_str())]),
            );
            let admin = admin.expect("a configuration");
            let committed =
                admin.list_group_offsets("g", Some(&[at("t", 0)]), true).await.expect(release);
            assert_eq!(committed, [(at("t", 0), Ok(Some(3.into())))], "{release}");
            let cluster = admin.describe_cluster(false).await.expect(release);
            assert_eq!((cluster.brokers.len(), cluster.controller_id), (1, 1), "{release}");
        });
    }
}

#[test]
fn a_topic_that_is_made_after_the_subscription_is_read_soon() {
    play(async |world| {
        world.broker.borrow_mut().create("old", 1);
        let consumer = consumer(&world, &[]);
        consumer.subscribe(&["new", "old"]).expect("a group");
        assert!(consumer.poll(Duration::from_secs(8)).await.expect("nothing").is_empty());
        let before = world.broker.borrow().count(ApiKey::Metadata);
        assert!(before < 30, "it asks after a back-off that grows: {before}");
        world.broker.borrow_mut().create("new", 1);
        write(&world, "new", 1).await;
        let read = consumer.poll(Duration::from_secs(5)).await.expect("records");
        assert_eq!(read.records().map(|it| it.topic.to_owned()).collect::<Vec<_>>(), ["new"]);
        // Once all topics exist, metadata is refreshed only when it expires.
        assert!(consumer.poll(Duration::from_secs(2)).await.expect("nothing").is_empty());
        let before = world.broker.borrow().count(ApiKey::Metadata);
        assert!(consumer.poll(Duration::from_secs(10)).await.expect("nothing").is_empty());
        assert_eq!(world.broker.borrow().count(ApiKey::Metadata), before);
    });
}

/// The subscription in the member's last JoinGroup request.
fn said(world: &World) -> ConsumerProtocolSubscription {
    let broker = world.broker.borrow();
    let mut reader = Reader::new(&broker.groups["g"].metadata);
    let version = reader.i16();
    ConsumerProtocolSubscription::decode(&mut reader, version).expect("a subscription")
}

#[test]
fn a_member_without_partitions_still_sends_its_rack_and_generation() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let consumer = consumer(&world, &[("client.rack", "r1")]);
        consumer.subscribe(&["t"]).expect("a group");
        consumer.poll(Duration::from_secs(1)).await.expect("nothing");
        assert_eq!((said(&world).rack_id.as_deref(), said(&world).generation_id), (Some("r1"), -1));
        consumer.subscribe(&["t", "u"]).expect("a group");
        consumer.poll(Duration::from_secs(1)).await.expect("nothing");
        assert_eq!((said(&world).rack_id.as_deref(), said(&world).generation_id), (Some("r1"), 1));
        assert!(said(&world).owned_partitions.is_empty());
    });
}

#[test]
fn the_client_rebootstraps_on_request_or_after_metadata_failures() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let given = properties([
            ("bootstrap.servers", world.bootstrap.as_str()),
            ("metadata.recovery.rebootstrap.trigger.ms", "2000"),
        ]);
        let admin = Admin::from_properties(&world.runtime, &given).expect("a configuration");
        for (code, times) in [(ErrorCode::RebootstrapRequired, 1), (ErrorCode::RequestTimedOut, 6)]
        {
            admin.list_topics(false).await.expect("topics");
            let before = world.broker.borrow().count(ApiKey::ApiVersions);
            for _ in 0..times {
                world.broker.borrow_mut().refuse(ApiKey::Metadata, code);
            }
            let topics = admin.list_topics(false).await.expect("topics");
            assert_eq!(
                topics.iter().map(|it| it.name.as_str()).collect::<Vec<_>>(),
                ["t"],
                "{code:?}"
            );
            assert!(
                world.broker.borrow().count(ApiKey::ApiVersions) > before,
                "{code:?}: another connection"
            );
        }
    });
}

#[test]
fn close_takes_at_most_30_seconds_if_the_commit_fails() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        write(&world, "t", 1).await;
        let consumer = consumer(&world, &[("enable.auto.commit", "true")]);
        consumer.subscribe(&["t"]).expect("a group");
        assert_eq!(consumer.poll(Duration::from_secs(1)).await.expect("a record").len(), 1);
        for _ in 0..1_000 {
            world
                .broker
                .borrow_mut()
                .refuse(ApiKey::OffsetCommit, ErrorCode::CoordinatorLoadInProgress);
        }
        let begun = world.runtime.now();
        let error = consumer.close().await.expect_err("not committed");
        assert!(error.retriable(), "{error}");
        let took = world.runtime.now().since(begun);
        assert!((Duration::from_secs(29)..Duration::from_secs(32)).contains(&took), "{took:?}");
        assert_eq!(world.broker.borrow().groups["g"].member, None, "it has left all the same");
    });
}

#[test]
fn a_topic_id_mismatch_triggers_a_metadata_refresh() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let consumer = consumer(&world, &[]);
        consumer.assign(vec![at("t", 0)]);
        consumer.poll(Duration::from_secs(1)).await.expect("nothing");
        let before = world.broker.borrow().count(ApiKey::Metadata);
        world.broker.borrow_mut().refuse(ApiKey::Fetch, ErrorCode::FetchSessionTopicIdError);
        consumer.poll(Duration::from_secs(1)).await.expect("nothing");
        assert_eq!(world.broker.borrow().count(ApiKey::Metadata), before + 1);
        write(&world, "t", 1).await;
        assert_eq!(consumer.poll(Duration::from_secs(1)).await.expect("a record").len(), 1);
    });
}

#[test]
fn a_connection_with_a_request_in_flight_runs_no_idle_checks() {
    let events = |idle_ms: &'static str| {
        play(async move |world| {
            world.broker.borrow_mut().create("t", 1);
            let consumer = consumer(&world, &[("connections.max.idle.ms", idle_ms)]);
            consumer.assign(vec![at("t", 0)]);
            consumer.poll(Duration::from_secs(10)).await.expect("nothing");
        })
    };
    // While a fetch is in flight, a very short `connections.max.idle.ms` must not cause many more
    // wake-ups than a long one.
    let (short, long) = (events("1"), events("540000"));
    assert!(short < long * 3 / 2, "{short} events, and {long} with another limit");
}

#[test]
fn a_consumer_with_a_full_buffer_sleeps_until_the_next_poll() {
    const SECOND: Duration = Duration::from_secs(1);
    let events = |pause| {
        play(async move |world| {
            world.broker.borrow_mut().create("t", 1);
            let consumer = consumer(&world, &[]);
            consumer.assign(vec![at("t", 0)]);
            for _ in 0..3 {
                write(&world, "t", 1).await;
                world.runtime.sleep(SECOND).await;
            }

            world.runtime.sleep(pause).await;
            assert_eq!(consumer.poll(SECOND).await.expect("the buffered records").len(), 2);
            assert_eq!(consumer.poll(SECOND).await.expect("a new fetch").len(), 1);
        })
    };

    let (short, long) = (events(SECOND), events(20 * SECOND));
    assert!(long < short + 20, "{short} events, and {long} with a longer pause");
}
