//! Transactional producers against an in-memory broker that supports both transaction protocols.

use std::error::Error as _;
use std::future::Future;
use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_client::config::properties;
use headwater_client::consumer::Offsets;
use headwater_client::producer::TransactionalProducer;
use headwater_client::shared::{ClientThread, SharedProducer};
use headwater_client::{Consumer, ErrorKind, Record};
use headwater_protocol::ApiKey;

use crate::coordinator::End::{self, Aborted, Committed, TimedOut};
use crate::mock::{World, play};

/// A pause long enough for idle connections to close, so that new ones report the current feature
/// levels.
const IDLE: Duration = Duration::from_secs(5);

async fn producer(world: &World) -> TransactionalProducer {
    let given = properties([
        ("bootstrap.servers", world.bootstrap.as_str()),
        ("transactional.id", "t"),
        ("connections.max.idle.ms", "4000"),
    ]);
    TransactionalProducer::from_properties(&world.runtime, &given).await.unwrap()
}

fn begin(world: &World, level: i16) {
    let mut broker = world.broker.borrow_mut();
    broker.create("t", 2);
    broker.coordinator.level = level;
}

/// Writes to both partitions and commits an offset.
async fn write_and_commit(world: &World, producer: &mut TransactionalProducer) {
    let given = [("bootstrap.servers", world.bootstrap.as_str()), ("group.id", "g")];
    let consumer = Consumer::from_properties(&world.runtime, &properties(given)).unwrap();
    let transaction = producer.begin().await.unwrap();
    for partition in 0..2 {
        drop(transaction.enqueue(Record::new("t", "v").with_partition(partition)).await.unwrap());
    }
    let read = TopicPartition { topic: "from".to_owned(), partition: PartitionIndex(0) };
    let group = consumer.group_metadata().unwrap();
    transaction.send_offsets(&group, Offsets::from([(read, 5.into())])).await.unwrap();
    transaction.commit().await.unwrap();
}

/// The request versions used for an API, without consecutive duplicates.
fn versions(world: &World, key: ApiKey) -> Vec<i16> {
    let asked = &world.broker.borrow().asked;
    let mut versions: Vec<i16> = asked.iter().filter(|it| it.0 == key).map(|it| it.1).collect();
    versions.dedup();
    versions
}

const APIS: [ApiKey; 5] = [
    ApiKey::AddPartitionsToTxn,
    ApiKey::AddOffsetsToTxn,
    ApiKey::Produce,
    ApiKey::TxnOffsetCommit,
    ApiKey::EndTxn,
];

#[test]
fn the_cluster_selects_the_transaction_protocol() {
    for (level, spoken, epochs) in [
        (0, [vec![3], vec![4], vec![11], vec![4], vec![4]], [1, 1, 1]),
        (1, [vec![3], vec![4], vec![11], vec![4], vec![4]], [1, 1, 1]),
        (2, [vec![], vec![], vec![12], vec![5], vec![5]], [1, 2, 3]),
    ] {
        play(async move |world| {
            begin(&world, level);
            let mut producer = producer(&world).await;
            for _ in epochs {
                write_and_commit(&world, &mut producer).await;
            }
            assert_eq!(APIS.map(|key| versions(&world, key)), spoken, "level {level}");
            assert_eq!(
                world.broker.borrow().coordinator.ended,
                epochs.map(|epoch| (epoch, Committed))
            );
            assert_eq!(world.broker.borrow().count(ApiKey::InitProducerId), 1);
        });
    }
}

#[test]
fn an_empty_transaction_ends_without_a_request() {
    play(async |world| {
        begin(&world, 2);
        let mut producer = producer(&world).await;
        producer.begin().await.unwrap().commit().await.unwrap();
        producer.begin().await.unwrap().abort().await.unwrap();
        assert_eq!(world.broker.borrow().count(ApiKey::EndTxn), 0);
    });
}

#[test]
fn a_running_producer_detects_a_change_of_transaction_version() {
    play(async |world| {
        begin(&world, 1);
        let mut producer = producer(&world).await;
        write_and_commit(&world, &mut producer).await;
        world.broker.borrow_mut().coordinator.level = 2;
        // The next transaction still uses the old protocol, because the producer learns the new
        // `transaction.version` only when it reconnects.
        write_and_commit(&world, &mut producer).await;
        assert_eq!(versions(&world, ApiKey::EndTxn), [4]);
        world.runtime.sleep(IDLE).await;
        // Run three transactions. The first still uses the old protocol, because it begins before
        // the producer reconnects.
        write_and_commit(&world, &mut producer).await;
        write_and_commit(&world, &mut producer).await;
        write_and_commit(&world, &mut producer).await;
        assert_eq!(versions(&world, ApiKey::EndTxn), [4, 5]);
        // The producer epoch is bumped when the producer switches to the new transaction protocol
        // version.
        assert_eq!(
            world.broker.borrow().coordinator.ended,
            [1, 1, 1, 2, 3].map(|epoch| (epoch, Committed))
        );
    });
}

#[test]
fn a_timed_out_transaction_fails_and_its_producer_continues() {
    play(async |world| {
        begin(&world, 2);
        let mut producer = producer(&world).await;
        let record = || Record::new("t", "v").with_partition(0);

        // A transaction that the coordinator has timed out must fail on the next send.
        let transaction = producer.begin().await.unwrap();
        transaction.send(record()).await.unwrap();
        world.broker.borrow_mut().coordinator.time_out();
        let refused = transaction.send(record()).await.unwrap_err();
        assert_eq!(
            (refused.code(), refused.is_fenced()),
            (Some(ErrorCode::TransactionAbortable), false)
        );
        assert_eq!(
            refused.source().unwrap().to_string(),
            ErrorCode::InvalidProducerEpoch.message()
        );
        transaction.abort().await.unwrap();

        // A transaction that the coordinator has timed out must fail on commit.
        let transaction = producer.begin().await.unwrap();
        transaction.send(record()).await.unwrap();
        world.broker.borrow_mut().coordinator.time_out();
        let refused = transaction.commit().await.unwrap_err();
        assert_eq!(
            (refused.code(), refused.is_fenced()),
            (Some(ErrorCode::TransactionAbortable), false)
        );

        write_and_commit(&world, &mut producer).await;
        assert_eq!(
            world.broker.borrow().coordinator.ended,
            [(1, TimedOut), (2, TimedOut), (3, Committed)]
        );
    });
}

fn outcomes(world: &World) -> Vec<End> {
    world.broker.borrow().coordinator.ended.iter().map(|(_, end)| *end).collect()
}

#[test]
fn a_producer_survives_a_timed_out_transaction_and_a_coordinator_restart() {
    play(async |world| {
        begin(&world, 2);
        let mut producer = producer(&world).await;
        let transaction = producer.begin().await.unwrap();
        transaction.send(Record::new("t", "v").with_partition(0)).await.unwrap();
        world.broker.borrow_mut().coordinator.time_out();
        assert!(!transaction.commit().await.unwrap_err().is_fenced());
        world.broker.borrow_mut().coordinator.restart();
        write_and_commit(&world, &mut producer).await;
        assert_eq!(outcomes(&world), [TimedOut, Committed]);
    });
}

#[test]
fn a_producer_survives_a_lost_commit_response_and_a_coordinator_restart() {
    for level in [1, 2] {
        play(async move |world| {
            begin(&world, level);
            let mut producer = producer(&world).await;
            let transaction = producer.begin().await.unwrap();
            transaction.send(Record::new("t", "v").with_partition(0)).await.unwrap();
            world.broker.borrow_mut().coordinator.loses_responses = true;
            assert!(
                transaction.commit().await.unwrap_err().may_have_been_written(),
                "level {level}"
            );
            world.broker.borrow_mut().coordinator.restart();
            write_and_commit(&world, &mut producer).await;
            assert_eq!(outcomes(&world), [Committed, Committed], "level {level}");
        });
    }
}

#[test]
fn a_transaction_that_a_lost_response_left_open_is_aborted_before_the_next_epoch() {
    play(async |world| {
        begin(&world, 1);
        let mut producer = producer(&world).await;
        let transaction = producer.begin().await.unwrap();
        world.broker.borrow_mut().coordinator.loses_responses = true;
        transaction.send(Record::new("t", "v").with_partition(0)).await.unwrap_err();
        // Wait for the AddPartitionsToTxn retries to end, which continue a little after the batch
        // has expired.
        world.runtime.sleep(Duration::from_secs(10)).await;
        world.broker.borrow_mut().coordinator.restart();
        transaction.abort().await.unwrap();
        write_and_commit(&world, &mut producer).await;
        assert_eq!(outcomes(&world), [Aborted, Committed]);
    });
}

#[test]
fn a_transaction_timeout_fences_the_producer_in_the_first_protocol() {
    play(async |world| {
        begin(&world, 1);
        let mut first = producer(&world).await;
        let transaction = first.begin().await.unwrap();
        transaction.send(Record::new("t", "v").with_partition(0)).await.unwrap();
        world.broker.borrow_mut().coordinator.time_out();
        assert!(transaction.commit().await.unwrap_err().is_fenced());
        assert!(first.begin().await.err().unwrap().is_fenced());
        write_and_commit(&world, &mut producer(&world).await).await;
    });
}

#[test]
fn a_newer_producer_fences_the_older_one_in_both_protocols() {
    for level in [1, 2] {
        play(async move |world| {
            begin(&world, level);
            let mut older = producer(&world).await;
            let transaction = older.begin().await.unwrap();
            transaction.send(Record::new("t", "v").with_partition(0)).await.unwrap();
            let mut newer = producer(&world).await;
            transaction.send(Record::new("t", "v").with_partition(0)).await.unwrap_err();
            assert!(transaction.commit().await.unwrap_err().is_fenced());
            assert!(older.begin().await.err().unwrap().is_fenced());
            write_and_commit(&world, &mut newer).await;
            let ended = world.broker.borrow().coordinator.ended.clone();
            assert_eq!(ended.iter().map(|it| it.1).collect::<Vec<_>>(), [Aborted, Committed]);
        });
    }
}

fn may_move<F: Future + Send>(future: F) -> F {
    future
}

#[test]
fn tasks_of_other_threads_have_transactions_too() {
    play(async |world| {
        begin(&world, 2);
        let thread = ClientThread::on(&world.runtime);
        let builder = SharedProducer::builder(&world.bootstrap).thread(&thread);
        let mut producer = may_move(builder.build_transactional("t")).await.unwrap();
        let record = || Record::new("t", "v").with_partition(0);

        let transaction = may_move(producer.begin()).await.unwrap();
        drop(may_move(transaction.enqueue(record())).await.unwrap());
        may_move(transaction.commit()).await.unwrap();
        let transaction = producer.begin().await.unwrap();
        let offset = may_move(transaction.send(record())).await.unwrap().offset;
        assert_eq!(offset, 1);
        drop(transaction);
        let transaction = producer.begin().await.unwrap();
        transaction.send(record()).await.unwrap();
        world.broker.borrow_mut().coordinator.time_out();
        let refused = transaction.send(record()).await.unwrap_err();
        assert_eq!(refused.code(), Some(ErrorCode::TransactionAbortable));
        assert_eq!(transaction.commit().await, Err(refused));
        producer.begin().await.unwrap().abort().await.unwrap();
        assert_eq!(
            world.broker.borrow().coordinator.ended,
            [(1, Committed), (2, Aborted), (3, TimedOut)]
        );

        let builder = SharedProducer::builder(&world.bootstrap).thread(&thread);
        may_move(builder.build_transactional("t")).await.unwrap().close().await;
        let transaction = producer.begin().await.unwrap();
        transaction.send(record()).await.unwrap_err();
        assert!(transaction.commit().await.unwrap_err().is_fenced());
        let without = SharedProducer::builder(&world.bootstrap)
            .thread(&thread)
            .set("enable.idempotence", false);
        assert_eq!(without.build_transactional("t").await.unwrap_err().kind(), ErrorKind::Config);
    });
}

#[test]
fn a_flush_writes_the_records_and_leaves_the_transaction_open() {
    for level in [0, 2] {
        play(async move |world| {
            begin(&world, level);
            let mut producer = producer(&world).await;
            let transaction = producer.begin().await.unwrap();
            drop(transaction.enqueue(Record::new("t", "v")).await.unwrap());

            transaction.flush().await;
            let count = |key| world.broker.borrow().count(key);
            assert_eq!([ApiKey::Produce, ApiKey::EndTxn].map(count), [1, 0]);

            transaction.commit().await.unwrap();
            assert_eq!(world.broker.borrow().coordinator.ended, [(1, Committed)]);
        });
    }
}
