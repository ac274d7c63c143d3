//! Rebalances as events of the native client, against a simulated node and with both group
//! protocols.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::consumer::{ConsumerEvent, ResetPolicy};
use headwater_client::shared::{BaseConfig, ConsumerBuilder, SharedConsumer};
use headwater_client::{Record, TopicPartition};
use headwater_runtime::Runtime;

use crate::native_support::{ClientFixture, play};

const NODE: &[(&str, &str)] = &[
    ("group.initial.rebalance.delay.ms", "0"),
    ("group.min.session.timeout.ms", "100"),
    ("group.consumer.min.heartbeat.interval.ms", "100"),
    ("group.consumer.heartbeat.interval.ms", "100"),
    ("group.consumer.min.session.timeout.ms", "2000"),
    ("group.consumer.session.timeout.ms", "2000"),
];
/// The rebalance protocols under test: eager, cooperative and KIP-848.
const PROTOCOLS: [&str; 3] = ["range", "cooperative-sticky", "consumer"];
const PARTITIONS: i32 = 4;

fn builder(base: &BaseConfig, protocol: &str) -> ConsumerBuilder {
    let builder = base.consumer().group("sink").commit_by_hand().start_at(ResetPolicy::Earliest);
    match protocol {
        "consumer" => builder.set("group.protocol", protocol),
        _ => builder
            .set("partition.assignment.strategy", protocol)
            .set("session.timeout.ms", 2_000)
            .set("heartbeat.interval.ms", 100),
    }
}

async fn subscribed(builder: ConsumerBuilder) -> SharedConsumer {
    let mut consumer = builder.build().unwrap();
    consumer.subscribe(["t"]).await.unwrap();
    consumer
}

async fn fill(base: &BaseConfig, records_per_partition: i32) {
    let topic = NewTopic { partitions: Some(PARTITIONS), ..NewTopic::new("t") };
    base.admin().build().unwrap().create_topic(topic).await.unwrap();
    let producer = base.producer().build().unwrap();
    for number in 0..records_per_partition * PARTITIONS {
        drop(
            producer
                .enqueue(Record::new("t", "v").with_partition(number % PARTITIONS))
                .await
                .unwrap(),
        );
    }
    producer.close().await.unwrap();
}

/// Returns the consumer's next event, skipping assignments that add no partitions.
async fn next(consumer: &mut SharedConsumer) -> ConsumerEvent {
    fn may_move<F: Future + Send>(future: F) -> F {
        future
    }
    loop {
        match may_move(consumer.next_event()).await.unwrap() {
            ConsumerEvent::Assigned(added) if added.is_empty() => {}
            event => return event,
        }
    }
}

async fn assigned(consumer: &mut SharedConsumer) -> Vec<TopicPartition> {
    match next(consumer).await {
        ConsumerEvent::Assigned(added) => added,
        other => panic!("{other:?}"),
    }
}

#[test]
fn nothing_is_fetched_for_new_partitions_before_the_next_call() {
    for protocol in PROTOCOLS {
        play(1, NODE, async move |ClientFixture { base, runtime, .. }| {
            fill(&base, 10).await;
            // Use no offset reset policy, so that the consumer fails if it looks up a position
            // before the seek.
            let mut consumer =
                subscribed(builder(&base, protocol).start_at(ResetPolicy::None)).await;
            let added = assigned(&mut consumer).await;
            runtime.sleep(Duration::from_secs(5)).await;
            for partition in &added {
                consumer.seek(partition, 9).await.unwrap();
            }
            runtime.sleep(Duration::from_secs(1)).await;
            assert_eq!(consumer.counters().await.unwrap().fetches, 0, "{protocol}");
            let ConsumerEvent::Records(batch) = next(&mut consumer).await else {
                panic!("{protocol}")
            };
            assert!(batch.records().map(|record| record.offset()).eq([9; 4]), "{protocol}");
        });
    }
}

#[test]
fn a_partition_is_given_up_only_after_the_program_has_committed() {
    for protocol in PROTOCOLS {
        play(2, NODE, async move |ClientFixture { base, runtime, .. }| {
            fill(&base, 10).await;
            let mut old = subscribed(builder(&base, protocol)).await;
            assert_eq!(assigned(&mut old).await.len(), 4);
            let mut read = 0;
            while read < 40 {
                let ConsumerEvent::Records(batch) = next(&mut old).await else {
                    panic!("{protocol}")
                };
                read += batch.len();
            }
            let mut new = subscribed(builder(&base, protocol)).await;
            let taken_over = runtime.spawn_local("new", async move {
                let added = assigned(&mut new).await;
                (new.position(&added[0]).await.unwrap(), new)
            });

            let ConsumerEvent::Revoking(revoked) = next(&mut old).await else {
                panic!("{protocol}")
            };
            assert_eq!(revoked.len(), if protocol == "range" { 4 } else { 2 });
            // Simulate an application that takes longer than the session timeout to flush during
            // partition revocation.
            runtime.sleep(Duration::from_secs(6)).await;
            assert_eq!(old.assignment().await.unwrap().len(), 4);
            old.commit().await.unwrap();
            runtime.spawn_detached("old", async move { while old.next_event().await.is_ok() {} });
            assert_eq!(taken_over.await.unwrap().0, 10, "{protocol}");
        });
    }
}

#[test]
fn a_program_that_takes_too_long_loses_its_partitions() {
    for protocol in PROTOCOLS {
        play(3, NODE, async move |ClientFixture { base, runtime, .. }| {
            fill(&base, 1).await;
            let mut slow = subscribed(
                builder(&base, protocol)
                    .max_poll_interval(Duration::from_secs(3))
                    .set("allow.auto.create.topics", false),
            )
            .await;
            let all = assigned(&mut slow).await;
            assert!(matches!(next(&mut slow).await, ConsumerEvent::Records(_)));
            slow.subscribe(["other"]).await.unwrap();
            assert!(
                matches!(next(&mut slow).await, ConsumerEvent::Revoking(revoked) if revoked == all)
            );
            runtime.sleep(Duration::from_secs(5)).await;
            assert!(slow.commit().await.is_err(), "{protocol}");
            assert!(
                matches!(next(&mut slow).await, ConsumerEvent::Lost(lost) if lost == all),
                "{protocol}"
            );
            slow.subscribe(["t"]).await.unwrap();
            assert_eq!(assigned(&mut slow).await, all);
        });
    }
}

/// A test sink's mock database. It stores each partition's next offset and the group member that
/// owns the partition.
#[derive(Default)]
struct Database {
    next: BTreeMap<TopicPartition, i64>,
    owners: BTreeMap<TopicPartition, usize>,
    revocations: usize,
}

/// A sink that stores its offsets in the database and often cancels its waits.
async fn sink(
    runtime: Runtime,
    mut consumer: SharedConsumer,
    member: usize,
    database: Rc<RefCell<Database>>,
) {
    let mut owned: BTreeMap<TopicPartition, i64> = BTreeMap::new();
    loop {
        let patience = Duration::from_micros(runtime.random_u64() % 20_000);
        let Ok(event) = runtime.timeout(patience, consumer.next_event()).await else { continue };
        runtime.sleep(Duration::from_millis(runtime.random_u64() % 60)).await;

        match event.unwrap() {
            ConsumerEvent::Assigned(added) => {
                for partition in added {
                    database.borrow_mut().owners.insert(partition.clone(), member);
                    let offset = database.borrow().next.get(&partition).copied().unwrap_or(0);
                    consumer.seek(&partition, offset).await.unwrap();
                    assert!(owned.insert(partition, offset).is_none(), "assigned twice");
                }
            }
            ConsumerEvent::Records(batch) => {
                let database = &mut *database.borrow_mut();
                for record in batch.records() {
                    let expected = owned.insert(record.place(), record.offset() + 1);
                    assert_eq!(expected, Some(record.offset()));
                    if database.owners[&record.place()] == member {
                        database.next.insert(record.place(), record.offset() + 1);
                    }
                }
            }
            ConsumerEvent::Revoking(gone) | ConsumerEvent::Lost(gone) => {
                assert!(
                    gone.iter().all(|partition| owned.remove(partition).is_some()),
                    "never assigned"
                );
                database.borrow_mut().revocations += 1;
            }
        }
    }
}

#[test]
fn events_stay_consistent_through_rebalances_and_kills() {
    for (seed, protocol) in (0..9).zip(PROTOCOLS.into_iter().cycle()) {
        play(seed, NODE, async move |scene| {
            fill(&scene.base, 100).await;
            let runtime = &scene.runtime;
            let database = Rc::new(RefCell::new(Database::default()));
            let crashes = scene.crash_repeatedly(3);
            for member in 0..3 {
                let builder =
                    builder(&scene.base, protocol).start_at(ResetPolicy::None).max_poll_records(2);
                let sink =
                    sink(runtime.clone(), subscribed(builder).await, member, Rc::clone(&database));
                runtime.spawn_detached("sink", sink);
                runtime.sleep(Duration::from_secs(2)).await;
            }
            let is_done = |database: &Database| {
                database.next.values().sum::<i64>() == 400 && database.revocations > 0
            };
            while crashes.is_running() || !is_done(&database.borrow()) {
                runtime.sleep(Duration::from_millis(100)).await;
            }
        });
    }
}
