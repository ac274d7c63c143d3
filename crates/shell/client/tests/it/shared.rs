//! Tests of the thread-safe client handles against an in-memory broker.

use std::future::Future;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::Record;
use headwater_client::consumer::{Offsets, RebalanceListener, ResetPolicy};
use headwater_client::shared::{
    ClientThread, ConsumerBuilder, SharedAdmin, SharedConsumer, SharedProducer, TryEnqueueError,
};

use crate::mock::{World, play};

fn at(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

fn may_move<F: Future + Send>(future: F) -> F {
    future
}

async fn write(world: &World, thread: &ClientThread, values: std::ops::Range<i32>) {
    let producer = SharedProducer::builder(&world.bootstrap).thread(thread).build().unwrap();
    for value in values {
        let record = Record::new("t", value.to_string()).with_partition(0).with_timestamp(7);
        may_move(producer.send(record.with_header("n", value.to_string()))).await.unwrap();
    }
    producer.close().await.unwrap();
}

fn reader(world: &World, thread: &ClientThread) -> ConsumerBuilder {
    SharedConsumer::builder(&world.bootstrap)
        .thread(thread)
        .group("g")
        .start_at(ResetPolicy::Earliest)
}

fn committed(world: &World) -> Option<i64> {
    world.broker.borrow().committed.get(&("g".to_owned(), "t".to_owned(), 0)).copied()
}

#[test]
fn commits_cover_only_records_that_the_program_has_taken() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let thread = ClientThread::on(&world.runtime);
        write(&world, &thread, 0..10).await;

        let mut consumer = reader(&world, &thread).commit_by_hand().build().unwrap();
        consumer.subscribe(["t"]).await.unwrap();

        // The first poll fetches all ten records, and the application takes three.
        for expected in 0..3 {
            let record = may_move(consumer.next()).await.unwrap();
            assert_eq!((record.offset, record.timestamp), (expected, 7));
            assert_eq!(record.header("n"), Some(record.text().as_bytes()));
        }
        assert_eq!(consumer.position(&at("t", 0)).await, Ok(3));
        consumer.commit().await.unwrap();
        assert_eq!(committed(&world), Some(3));

        let record = consumer.next().await.unwrap();
        assert_eq!(record.offset, 3);
        consumer.commit_record(&record).await.unwrap();
        assert_eq!(committed(&world), Some(4));

        // Pausing must not lose records that were fetched but not yet returned to the program.
        consumer.pause(&[at("t", 0)]).await.unwrap();
        assert!(consumer.poll(Duration::from_millis(200)).await.unwrap().is_empty());
        consumer.resume(&[at("t", 0)]).await.unwrap();
        assert_eq!(consumer.next().await.unwrap().offset, 4);

        consumer.seek(&at("t", 0), 8).await.unwrap();
        let rest = consumer.poll(Duration::from_secs(5)).await.unwrap();
        assert_eq!(rest.iter().map(|record| record.offset).collect::<Vec<_>>(), [8, 9]);
        assert_eq!(rest.by_partition()[&at("t", 0)].len(), 2);

        consumer.close().await.unwrap();
        assert_eq!(committed(&world), Some(4), "only the program commits");
    });
}

#[test]
fn automatic_commits_leave_out_what_is_still_being_processed() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let thread = ClientThread::on(&world.runtime);
        write(&world, &thread, 0..10).await;
        let build = || {
            reader(&world, &thread).set("auto.commit.interval.ms", 100).max_poll_records(4).build()
        };
        let mut consumer = build().unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        for expected in 0..5 {
            assert_eq!(consumer.next().await.unwrap().offset, expected);
            world.runtime.sleep(Duration::from_millis(200)).await;
        }
        // Expect offset 4: requesting the fifth record marked only the first four as processed,
        // although eight were fetched.
        assert_eq!(committed(&world), Some(4));
        consumer.close().await.unwrap();
        assert_eq!(committed(&world), Some(5), "what was taken counts as processed at the end");
        // A dropped consumer leaves the group without a final commit.
        let mut consumer = build().unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        assert_eq!(consumer.next().await.unwrap().offset, 5);
        drop(consumer);
        world.runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(committed(&world), Some(5));
        assert_eq!(world.broker.borrow().groups["g"].member, None);
    });
}

#[test]
fn a_wait_that_is_dropped_loses_nothing() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let thread = ClientThread::on(&world.runtime);
        let mut consumer = reader(&world, &thread).build().unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        write(&world, &thread, 0..200).await;
        let mut next = 0;
        for wait_us in (0..).map(|turn| turn * 37 % 5_000) {
            let waited =
                world.runtime.timeout(Duration::from_micros(wait_us), consumer.next()).await;
            if let Ok(record) = waited {
                assert_eq!(record.unwrap().offset, next);
                next += 1;
            }
            if next == 200 {
                break;
            }
        }
        consumer.close().await.unwrap();
        assert_eq!(committed(&world), Some(200));
    });
}

struct ChannelListener(std::sync::mpsc::Sender<Vec<TopicPartition>>);

impl RebalanceListener for ChannelListener {
    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        self.0.send(partitions.to_vec()).unwrap();
        Offsets::new()
    }
}

#[test]
fn the_listener_is_called_and_partitions_can_be_assigned_manually() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let thread = ClientThread::on(&world.runtime);
        write(&world, &thread, 0..3).await;
        let mut consumer = reader(&world, &thread).build().unwrap();
        let (sender, told) = std::sync::mpsc::channel();
        consumer.set_listener(ChannelListener(sender)).await.unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        assert_eq!(consumer.poll(Duration::from_secs(10)).await.unwrap().len(), 3);
        assert_eq!(consumer.assignment().await.unwrap(), [at("t", 0)]);
        consumer.close().await.unwrap();
        assert_eq!(told.try_recv(), Ok(vec![at("t", 0)]));
        let mut alone = SharedConsumer::builder(&world.bootstrap).thread(&thread).build().unwrap();
        alone.assign(vec![at("t", 0)]).await.unwrap();
        alone.seek_to_beginning(&[]).await.unwrap();
        assert_eq!(alone.next().await.unwrap().offset, 0);
        let error = alone.subscribe(["t"]).await.unwrap_err();
        assert_eq!(error.kind(), headwater_client::ErrorKind::IllegalState);
    });
}

#[test]
fn a_full_queue_returns_the_record() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 1);
        let thread = ClientThread::on(&world.runtime);
        let producer = SharedProducer::builder(&world.bootstrap).thread(&thread).build().unwrap();
        let mut deliveries = Vec::new();
        // Fill the producer's queue, which is not drained until this task yields.
        let refused = loop {
            match producer.try_enqueue(Record::new("t", deliveries.len().to_string())) {
                Ok(delivery) => deliveries.push(delivery),
                Err(refused) => break refused,
            }
        };
        assert_eq!(refused, TryEnqueueError::Full(Record::new("t", deliveries.len().to_string())));
        for (offset, delivery) in (0..).zip(deliveries) {
            assert_eq!(delivery.await.unwrap().offset, offset);
        }
        producer.try_enqueue(refused.into_record()).unwrap().await.unwrap();
        producer.close().await.unwrap();
    });
}

#[test]
fn the_shared_admin_client_works_from_any_thread() {
    play(async |world| {
        world.broker.borrow_mut().create("t", 3);
        let thread = ClientThread::on(&world.runtime);
        let admin = SharedAdmin::builder(&world.bootstrap).thread(&thread).build().unwrap();
        let topics = may_move(admin.list_topics()).await.unwrap();
        assert_eq!(topics.iter().map(|topic| topic.name.as_str()).collect::<Vec<_>>(), ["t"]);
        assert_eq!(may_move(admin.describe_topic("t")).await.unwrap().partitions.len(), 3);
        assert!(admin.describe_topic("gone").await.is_err());
        let cluster = may_move(admin.describe_cluster()).await.unwrap();
        assert_eq!((cluster.brokers.len(), cluster.controller), (1, Some(1)));
        assert_eq!(admin.run(async |_| 7).await, Ok(7));
    });
}
