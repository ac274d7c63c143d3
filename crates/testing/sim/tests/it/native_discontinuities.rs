//! The consumer's position checks against recreated, truncated and shortened logs.

use std::rc::Rc;
use std::time::Duration;

use headwater_base::{PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::admin::NewTopic;
use headwater_client::config::properties;
use headwater_client::consumer::{DiscontinuityKind, PositionCheck};
use headwater_client::{Admin, Consumer, Producer, Record};

use crate::three::{TOPIC, ThreeNodes, start};

/// The tests' poll timeout. It exceeds the request timeout, so that a consumer can give up on a
/// dead leader within one poll.
const WAIT: Duration = Duration::from_secs(60);

fn partition() -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
}

/// A simulated three-node test cluster: node 1 is the controller, node 2 leads the test partition,
/// and node 3 follows.
struct World(ThreeNodes);

impl World {
    fn with_records(count: usize) -> World {
        let world = World(ThreeNodes::with_voters(1, &[], PlantedBug::Nothing, vec![1]));
        world.create_topic();
        world.produce(count);
        world
    }

    fn create_topic(&self) {
        let configs = [("min.insync.replicas", "1"), ("unclean.leader.election.enable", "true")];
        self.0.create(NewTopic {
            assignments: [(0, vec![2, 3])].into(),
            configs: configs.map(|(name, value)| (name.to_owned(), Some(value.to_owned()))).into(),
            ..NewTopic::new(TOPIC)
        });
    }

    fn produce(&self, count: usize) {
        let runtime = self.0.clients.clone();
        let config = self.0.client();
        self.0.sim.run_until(async move {
            let producer = Producer::from_properties(&runtime, &config).unwrap();
            for _ in 0..count {
                producer.send(Record::new(TOPIC, "value")).await.unwrap();
            }
            producer.close().await;
        });
    }

    fn administer(&self, change: impl AsyncFnOnce(Admin) + 'static) {
        let runtime = self.0.clients.clone();
        let config = self.0.client();
        self.0.sim.run_until(async move {
            change(Admin::from_properties(&runtime, &config).unwrap()).await
        });
    }

    fn consumer(&self, more: &[(&str, &str)]) -> Rc<Consumer> {
        let consumer = self.plain_consumer(&[&[("auto.offset.reset", "earliest")], more].concat());
        consumer.report_discontinuities();
        consumer
    }

    fn plain_consumer(&self, more: &[(&str, &str)]) -> Rc<Consumer> {
        let runtime = self.0.clients.clone();
        let mut config = self.0.client();
        config.extend(properties([
            ("max.poll.records", "1"),
            ("enable.auto.commit", "false"),
            ("allow.auto.create.topics", "false"),
        ]));
        config.extend(properties(more.iter().copied()));
        self.0.sim.run_until(async move {
            let consumer = Consumer::from_properties(&runtime, &config).unwrap();
            consumer.assign(vec![partition()]);
            Rc::new(consumer)
        })
    }

    /// Resumes the consumer, asserts that it receives exactly these offsets, and pauses it again.
    fn expect_offsets(&self, consumer: &Rc<Consumer>, offsets: std::ops::Range<i64>) {
        let consumer = Rc::clone(consumer);
        self.0.sim.run_until(async move {
            consumer.resume(&[]).unwrap();
            for expected in offsets {
                let batch = consumer.poll(WAIT).await.unwrap();
                assert_eq!(batch.records().next().map(|record| record.offset()), Some(expected));
            }
            consumer.pause(&[]).unwrap();
        });
        self.0.sim.run_for(Duration::from_secs(2));
    }

    fn expect_discontinuity(&self, consumer: &Rc<Consumer>, kind: DiscontinuityKind) {
        let consumer = Rc::clone(consumer);
        self.0.sim.run_until(async move {
            consumer.resume(&[]).unwrap();
            let error = consumer.poll(WAIT).await.unwrap_err();
            let found = error.discontinuity().unwrap();
            assert_eq!(found.kind, kind);
            assert_eq!(
                consumer.poll(WAIT).await.unwrap_err(),
                error,
                "it is repeated until it is handled"
            );
            let checked = consumer.check_positions(vec![(partition(), found.position)]).await;
            assert_eq!(checked, [(partition(), Ok(PositionCheck::Invalid(found.clone())))]);
            consumer.resume_after(found);
        });
    }
}

#[test]
fn a_recreated_topic_is_reported_to_a_running_consumer_and_after_a_late_commit() {
    for new_records in [3, 10, 30] {
        let world = World::with_records(10);
        let running = world.consumer(&[("group.id", "g")]);
        world.expect_offsets(&running, 0..10);
        world.administer(async |admin| {
            drop(admin.delete_topics(&[TOPIC.to_owned()]).await.unwrap())
        });
        world.create_topic();
        world.produce(new_records);
        let committer = Rc::clone(&running);
        world.0.sim.run_until(async move { committer.commit().await }).unwrap();
        for consumer in [running, world.consumer(&[("group.id", "g")])] {
            world.expect_discontinuity(&consumer, DiscontinuityKind::TopicRecreated);
            world.expect_offsets(&consumer, 0..new_records as i64);
        }
    }
}

#[test]
fn without_a_reset_policy_a_consumer_reports_the_records_that_its_group_has_missed() {
    let world = World::with_records(6);
    world.administer(async |admin| {
        admin.alter_group_offsets("g", vec![(partition(), 2.into())]).await.unwrap();
        drop(admin.delete_records(vec![(partition(), 3)]).await);
    });

    let consumer = world.plain_consumer(&[("group.id", "g")]);
    world.expect_discontinuity(&consumer, DiscontinuityKind::RecordsDeleted);
    world.expect_offsets(&consumer, 3..6);
}

#[test]
fn with_a_reset_policy_a_consumer_keeps_its_offset_in_a_recreated_topic_and_counts_that() {
    let world = World::with_records(10);
    let consumer = world.plain_consumer(&[("auto.offset.reset", "earliest")]);
    world.expect_offsets(&consumer, 0..10);
    assert_eq!(consumer.passed_recreations(), 0);

    world.administer(async |admin| drop(admin.delete_topics(&[TOPIC.to_owned()]).await.unwrap()));
    world.create_topic();
    world.produce(12);
    world.expect_offsets(&consumer, 10..12);
    assert_eq!(consumer.passed_recreations(), 1);
}

#[test]
fn deleted_records_and_a_position_after_the_end_are_reported() {
    let world = World::with_records(5);
    let consumer = world.consumer(&[]);
    world.expect_offsets(&consumer, 0..5);
    world.produce(10);
    world.administer(async |admin| drop(admin.delete_records(vec![(partition(), 12)]).await));
    world.expect_discontinuity(&consumer, DiscontinuityKind::RecordsDeleted);
    world.expect_offsets(&consumer, 12..15);
    consumer.seek(&partition(), 16).unwrap();
    world.expect_discontinuity(&consumer, DiscontinuityKind::BeyondEnd);
    world.expect_offsets(&consumer, 12..15);
}

#[test]
fn a_poll_in_place_counts_its_records_and_lends_none_if_it_fails() {
    let world = World::with_records(2);
    let consumer = world.consumer(&[]);

    world.0.sim.run_until(async move {
        let mut offsets = Vec::new();
        for expected_count in [1, 1, 0] {
            let poll = consumer.poll_in_place(WAIT, |topic, partition, records| {
                assert_eq!((topic, partition), (TOPIC, 0));
                offsets.extend(records.map(|record| record.offset()));
            });
            assert_eq!(poll.await.unwrap(), expected_count);
        }
        assert_eq!(offsets, [0, 1]);

        consumer.seek(&partition(), 3).unwrap();
        let error = consumer.poll_in_place(WAIT, |_, _, _| panic!("no records")).await.unwrap_err();
        assert_eq!(error.discontinuity().unwrap().kind, DiscontinuityKind::BeyondEnd);
    });
}

#[test]
fn a_new_epoch_is_reported_only_after_the_point_of_divergence() {
    let world = World::with_records(10);
    let [_, leader, follower] = &world.0.nodes[..] else { panic!("three nodes") };
    follower.kill();
    world.0.until(|it| it.all_partitions(|partition| *partition.isr == [leader.id()]));
    world.produce(20);
    let running = world.consumer(&[]);
    world.expect_offsets(&running, 0..10);
    let before = running.log_position(&partition()).unwrap();
    world.expect_offsets(&running, 10..30);
    let after = running.log_position(&partition()).unwrap();
    leader.power_loss();
    start(follower);
    world.0.until(|it| it.all_partitions(|partition| partition.leader == follower.id()));
    world.produce(25);

    let restarted = world.consumer(&[]);
    restarted.seek_to_position(&partition(), before).unwrap();
    world.expect_offsets(&restarted, 10..35);
    restarted.seek_to_position(&partition(), after).unwrap();
    for consumer in [running, restarted] {
        world.expect_discontinuity(&consumer, DiscontinuityKind::Truncated);
        world.expect_offsets(&consumer, 10..35);
    }
}
