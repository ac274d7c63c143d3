//! Bounds the pauses of the native client after a node freezes or is unplugged, in simulated time.
//! Run with `--nocapture` to print the measured times.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::consumer::GroupMetadata;
use headwater_client::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use headwater_client::messages::describe_cluster_request::DescribeClusterRequest;
use headwater_client::producer::TransactionalProducer;
use headwater_client::shared::{BaseConfig, ClientThread, GroupEvent};
use headwater_client::{Admin, Consumer, ErrorKind, Producer, Record, Runtime, Target};
use headwater_runtime::sim::{Node, Sim};
use headwater_sim::server::{Roles, Server, Shape};

use crate::three::{TOPIC, ThreeNodes};

const SECOND: Duration = Duration::from_secs(1);
/// The longest pause of a producer or a consumer.
const BOUND: Duration = Duration::from_secs(6);
const GROUP: &str = "g";

#[derive(Clone, Copy, Debug)]
enum Fault {
    Frozen,
    Unplugged,
}

/// A cluster in which node `n + 1` leads partition `n`, and an application's machine.
struct Scene {
    seed: u64,
    three: ThreeNodes,
    machine: Node,
    runtime: Runtime,
}

impl Scene {
    /// `coordinator` is the index of the node that coordinates all groups. The next node
    /// coordinates all transactions.
    fn new(seed: u64, coordinator: usize) -> Rc<Self> {
        let roles = Roles {
            voters: vec![1, 2, 3],
            brokers: vec![1, 2, 3],
            static_voters: false,
            features: BTreeMap::new(),
        };
        let three = ThreeNodes::with_roles(seed, PlantedBug::Nothing, &roles, |_| Shape {
            cores: 1,
            directories: 1,
            overrides: [("headwater.failover.timeout.ms".to_owned(), "2000".to_owned())].into(),
            transaction_version: if seed.is_multiple_of(2) { 2 } else { 0 },
        });

        let led_by = |first: usize| (first..first + 3).map(|index| index as i32 % 3 + 1).collect();
        let topics = [
            (TOPIC, vec![0, 1, 2]),
            ("__consumer_offsets", vec![coordinator]),
            ("__transaction_state", vec![coordinator + 1]),
        ];
        for (name, leaders) in topics {
            let mut topic = NewTopic::new(name);
            topic.assignments = (0..).zip(leaders.into_iter().map(led_by)).collect();
            topic.configs.push(("min.insync.replicas".to_owned(), Some("2".to_owned())));
            three.create(topic);
        }
        three.sim.run_for(SECOND + Duration::from_millis(seed * 130 % 500));

        let machine = three.sim.add_node("application", 1);
        let runtime = three.sim.start(machine, |_| async {});
        Rc::new(Self { seed, three, machine, runtime })
    }

    fn sim(&self) -> &Sim {
        &self.three.sim
    }

    /// Runs `test` on the application's machine.
    fn play<T: 'static>(self: &Rc<Self>, test: impl AsyncFnOnce(Rc<Self>) -> T + 'static) -> T {
        let scene = Rc::clone(self);
        self.sim().run_until(async move {
            let task = scene.runtime.spawn_local("test", test(Rc::clone(&scene)));
            let outcome = scene.sim().driver().timeout(200 * SECOND, task).await;
            // Kill the machine while the simulation runs, because dropping a client spawns a task.
            scene.sim().kill(scene.machine);
            outcome.expect("the test ends in time").unwrap()
        })
    }

    /// The settings of a client that knows only this node. With an odd seed it uses the advertised
    /// address, and otherwise another one.
    fn only(&self, index: usize, more: &[(&str, &str)]) -> Properties {
        let socket = self.three.nodes[index].address();
        let address = match self.seed.is_multiple_of(2) {
            true => socket.to_string(),
            false => format!("node{}:{}", index + 1, socket.port()),
        };
        let mut config = properties([("bootstrap.servers", address.as_str())]);
        config.extend(properties(more.iter().copied()));
        config
    }

    fn set_fault(&self, index: usize, fault: Fault, is_present: bool) {
        let node = self.three.nodes[index].node();
        match fault {
            Fault::Frozen => self.sim().set_frozen(node, is_present),
            Fault::Unplugged => {
                let others = self.three.nodes.iter().map(Server::node).chain([self.machine]);
                others.for_each(|other| self.sim().set_link(node, other, !is_present));
            }
        }
    }

    async fn time<T>(&self, work: impl Future<Output = T>) -> Duration {
        let began = self.runtime.now();
        work.await;
        self.runtime.now().since(began)
    }
}

/// Each node with each fault, so that one of the cases loses the active controller.
fn cases() -> impl Iterator<Item = (u64, usize, Fault)> {
    headwater_testkit::seeds(2).flat_map(|seed| {
        let fault = if seed / 2 % 2 == seed % 2 { Fault::Frozen } else { Fault::Unplugged };
        (0..3).map(move |lost| (seed, lost, fault))
    })
}

fn partition(index: usize) -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(index as i32) }
}

fn record(partition: usize, number: i64) -> Record {
    Record::new(TOPIC, number.to_string()).with_partition(partition as i32)
}

async fn write_to_all(producer: &Producer, number: i64) {
    for index in 0..3 {
        producer.send(record(index, number)).await.unwrap();
    }
}

fn reader(scene: &Scene, index: usize) -> Consumer {
    let settings = [("auto.offset.reset", "earliest"), ("isolation.level", "read_committed")];
    let consumer =
        Consumer::from_properties(&scene.runtime, &scene.only(index, &settings)).unwrap();
    consumer.assign((0..3).map(partition).collect());
    consumer
}

/// Reads until every partition has returned the last number, and checks that each has returned
/// exactly `numbers`.
async fn expect_numbers(consumer: &Consumer, numbers: std::ops::Range<i64>) {
    let mut read: [Vec<i64>; 3] = Default::default();
    while read.iter().any(|read| read.last() != Some(&(numbers.end - 1))) {
        for record in consumer.poll(SECOND).await.unwrap().records() {
            let number = str::from_utf8(record.value().unwrap()).unwrap().parse().unwrap();
            read[record.place().partition.0 as usize].push(number);
        }
    }
    assert_eq!(read.to_vec(), vec![Vec::from_iter(numbers); 3]);
}

#[test]
fn a_producer_and_a_consumer_that_knew_only_the_lost_node_pause_for_seconds() {
    for (seed, lost, fault) in cases() {
        let pause = Scene::new(seed, 0).play(async move |scene| {
            let producer =
                Producer::from_properties(&scene.runtime, &scene.only(lost, &[])).unwrap();
            // Another bootstrap server keeps the consumer from learning anything from the producer.
            let consumer = reader(&scene, (lost + 1) % 3);
            write_to_all(&producer, 0).await;
            expect_numbers(&consumer, 0..1).await;

            scene.set_fault(lost, fault, true);
            let round_trip = async {
                write_to_all(&producer, 1).await;
                expect_numbers(&consumer, 1..2).await;
            };
            scene.time(round_trip).await
        });
        println!("seed {seed}, node {lost} {fault:?}: {pause:?}");
        assert!(pause <= BOUND, "seed {seed}, node {lost} {fault:?}: {pause:?}");
    }
}

#[test]
fn idle_and_new_clients_of_the_process_do_not_wait_for_the_lost_node() {
    Scene::new(1, 0).play(async |scene| {
        let config = scene.only(0, &[("group.id", GROUP)]);
        let new_producer = || Producer::from_properties(&scene.runtime, &config).unwrap();
        let (busy, idle, unconnected) = (new_producer(), new_producer(), new_producer());
        let consumer = Consumer::from_properties(&scene.runtime, &config).unwrap();
        write_to_all(&busy, 0).await;
        write_to_all(&idle, 0).await;
        unconnected.partitions_for(TOPIC).await.unwrap();
        consumer.committed(&[partition(0)]).await.unwrap();

        scene.set_fault(0, Fault::Frozen, true);
        write_to_all(&busy, 1).await;
        scene.runtime.sleep(SECOND).await;

        // A client that had to find out by itself would need more than a second.
        let pauses = [
            scene.time(write_to_all(&idle, 1)).await,
            scene.time(write_to_all(&unconnected, 1)).await,
            scene.time(write_to_all(&new_producer(), 1)).await,
            scene.time(async { consumer.committed(&[partition(0)]).await.unwrap() }).await,
        ];
        assert!(pauses.iter().all(|pause| *pause < SECOND / 2), "{pauses:?}");

        // Another process knows nothing of the other brokers.
        let short = [("default.api.timeout.ms", "5000"), ("request.timeout.ms", "5000")];
        let stranger =
            Admin::from_properties(&scene.three.clients, &scene.only(0, &short)).unwrap();
        assert_eq!(stranger.list_topics(false).await.unwrap_err().kind(), ErrorKind::Timeout);

        // The node is used again once it leads partitions again.
        scene.set_fault(0, Fault::Frozen, false);
        let mut topic = NewTopic::new("later");
        topic.assignments = [(0, vec![1])].into();
        scene.runtime.sleep(5 * SECOND).await;
        let admin = Admin::from_properties(&scene.runtime, &scene.only(1, &[])).unwrap();
        admin.create_topics(vec![topic], false).await.unwrap().remove(0).1.unwrap();
        let pause = scene.time(async { idle.send(Record::new("later", "0")).await.unwrap() }).await;
        assert!(pause < SECOND, "{pause:?}");
    });
}

#[test]
fn an_admin_client_that_never_asked_for_metadata_leaves_its_bootstrap_server() {
    for seed in 0..2 {
        Scene::new(seed, 0).play(async move |scene| {
            let admin = Admin::from_properties(&scene.runtime, &scene.only(0, &[])).unwrap();
            admin.describe_cluster(false).await.unwrap();
            scene.runtime.sleep(2 * SECOND).await;

            scene.set_fault(0, Fault::Frozen, true);
            let pause = scene.time(async { admin.describe_cluster(false).await.unwrap() }).await;
            assert!(pause <= BOUND, "seed {seed}: {pause:?}");
        });
    }
}

#[test]
fn a_client_finds_the_brokers_again_that_it_has_left_one_after_the_other() {
    Scene::new(1, 1).play(async |scene| {
        let config = scene.only(1, &[]);
        let admin = Admin::from_properties(&scene.runtime, &config).unwrap();
        let producer = Producer::from_properties(&scene.runtime, &config).unwrap();
        admin.list_group_offsets(GROUP, None, false).await.unwrap();

        for (number, lost) in [(0, 0), (1, 2)] {
            // The client has a connection to the broker, and only the producer needs metadata.
            write_to_all(&producer, number).await;
            let (target, request) =
                (Target::Node(lost as i32 + 1), DescribeClusterRequest::default());
            admin.call(&target, &request).await.unwrap();

            scene.set_fault(lost, Fault::Frozen, true);
            write_to_all(&producer, number).await;
            scene.set_fault(lost, Fault::Frozen, false);
            scene.runtime.sleep(10 * SECOND).await;
        }

        scene.three.nodes[1].kill();
        let call = async { admin.list_group_offsets(GROUP, None, false).await.unwrap() };
        let pause = scene.time(call).await;
        assert!(pause <= BOUND, "{pause:?}");
    });
}

#[test]
fn a_list_of_all_groups_does_not_wait_for_a_broker_that_has_left() {
    for (seed, lost, fault) in cases() {
        Scene::new(seed, lost).play(async move |scene| {
            let config = scene.only((lost + 1) % 3, &[("group.id", GROUP)]);
            let consumer = Consumer::from_properties(&scene.runtime, &config).unwrap();
            consumer.commit_offsets([(partition(0), 0.into())].into()).await.unwrap();
            let admin = Admin::from_properties(&scene.runtime, &config).unwrap();

            scene.set_fault(lost, fault, true);
            let list = async { assert_eq!(admin.list_groups(&[], &[]).await.unwrap().len(), 1) };
            let pause = scene.time(list).await;
            assert!(pause <= BOUND + SECOND, "seed {seed}, node {lost} {fault:?}: {pause:?}");

            // A service's topic that is created now gets its three replicas.
            assert_eq!(admin.count_brokers_for_replicas().await.unwrap(), 3);
        });
    }
}

#[test]
fn a_slow_broker_that_is_listed_keeps_its_request_timeout() {
    Scene::new(1, 0).play(async |scene| {
        let once = [("enable.idempotence", "false"), ("retries", "0")];
        let producer = Producer::from_properties(&scene.runtime, &scene.only(0, &once)).unwrap();
        write_to_all(&producer, 0).await;

        // The loss of another broker does not end the request either.
        let slow = scene.three.nodes[0].node();
        scene.sim().set_link_delay(scene.machine, slow, 10 * SECOND);
        scene.set_fault(1, Fault::Frozen, true);
        let took = scene.time(async { producer.send(record(0, 1)).await.unwrap() }).await;
        assert!(took >= 20 * SECOND, "{took:?}");

        scene.sim().set_link(scene.machine, slow, false);
        let began = scene.runtime.now();
        assert_eq!(producer.send(record(0, 2)).await.unwrap_err().kind(), ErrorKind::Timeout);
        assert!(scene.runtime.now().since(began) >= 30 * SECOND);
    });
}

#[test]
fn a_slow_bootstrap_server_under_another_name_outlasts_the_loss_of_another_broker() {
    Scene::new(0, 0).play(async |scene| {
        let admin = Admin::from_properties(&scene.runtime, &scene.only(0, &[])).unwrap();
        admin.describe_cluster(false).await.unwrap();
        scene.runtime.sleep(2 * SECOND).await;

        scene.sim().set_link_delay(scene.machine, scene.three.nodes[0].node(), 5 * SECOND);
        scene.set_fault(1, Fault::Frozen, true);
        let request = DescribeClusterRequest::default();
        let call = admin.call_once(&Target::Any, &request, 30 * SECOND);
        let took = scene.time(async { call.await.unwrap() }).await;
        assert!(took >= 10 * SECOND, "another broker has answered after {took:?}");
    });
}

#[test]
fn a_lookup_does_not_wait_for_a_silent_broker_that_is_listed() {
    for silent in 0..3 {
        Scene::new(1, 0).play(async move |scene| {
            let config = scene.three.client();
            let new_producer = || Producer::from_properties(&scene.runtime, &config).unwrap();
            let connected = new_producer();
            connected.send(record(silent, 0)).await.unwrap();

            scene.sim().set_link(scene.machine, scene.three.nodes[silent].node(), false);
            for (index, producer) in [connected, new_producer(), new_producer()].iter().enumerate()
            {
                let topic = format!("created-{index}");
                let pause =
                    scene.time(async { producer.partitions_for(&topic).await.unwrap() }).await;
                assert!(pause < 2 * SECOND, "node {silent}, producer {index}: {pause:?}");
            }
        });
    }
}

/// Commits transactions with a number for each partition and for the group, until `stop` is set.
/// Returns their count and the longest time that one has taken.
async fn commit_numbers(scene: Rc<Scene>, first: usize, stop: Rc<Cell<bool>>) -> (i64, Duration) {
    let config = scene.only(first, &[("transactional.id", "numbers")]);
    let mut producer =
        TransactionalProducer::from_properties(&scene.runtime, &config).await.unwrap();
    let (mut count, mut longest) = (0, Duration::ZERO);
    while !stop.get() {
        let commit = async {
            let transaction = producer.begin().await.unwrap();
            for index in 0..3 {
                drop(transaction.enqueue(record(index, count)).await.unwrap());
            }
            let offsets = [(partition(0), (count + 1).into())].into();
            transaction.send_offsets(&GroupMetadata::new(GROUP, "", -1), offsets).await.unwrap();
            transaction.commit().await.unwrap();
        };
        longest = longest.max(scene.time(commit).await);
        count += 1;
    }
    (count, longest)
}

#[test]
fn no_transaction_fails_or_is_repeated_when_a_node_is_lost_and_returns() {
    for (seed, lost, fault) in cases() {
        let longest = Scene::new(seed, seed as usize % 3).play(async move |scene| {
            let stop = Rc::new(Cell::new(false));
            let writer = commit_numbers(Rc::clone(&scene), lost, Rc::clone(&stop));
            let writer = scene.runtime.spawn_local("writer", writer);

            // The fault begins during any request. The node returns at any stage of the failover,
            // and then executes the requests that it has received meanwhile.
            let random_ms = |limit| Duration::from_millis(scene.sim().random_u64() % limit);
            scene.runtime.sleep(SECOND + random_ms(200)).await;
            scene.set_fault(lost, fault, true);
            let outlasts_bound = (seed as usize + lost).is_multiple_of(2);
            let outage = if outlasts_bound { 2 * BOUND } else { 2 * SECOND + random_ms(4_000) };
            scene.runtime.sleep(outage).await;
            scene.set_fault(lost, fault, false);
            scene.runtime.sleep(2 * SECOND).await;
            stop.set(true);

            let (count, longest) = writer.await.unwrap();
            expect_numbers(&reader(&scene, lost), 0..count).await;
            let config = scene.only(lost, &[("group.id", GROUP)]);
            let consumer = Consumer::from_properties(&scene.runtime, &config).unwrap();
            let committed = consumer.committed(&[partition(0)]).await.unwrap();
            let offset = committed[0].1.as_ref().unwrap().as_ref().unwrap().offset;
            assert_eq!(offset, count, "seed {seed}");
            longest
        });
        println!("seed {seed}, node {lost} {fault:?}: {longest:?}");
        assert!(longest <= BOUND + SECOND, "seed {seed}, node {lost} {fault:?}: {longest:?}");
    }
}

#[test]
fn a_member_that_knew_only_its_lost_coordinator_stays_in_its_group() {
    for (seed, lost, fault) in cases() {
        Scene::new(seed, lost).play(async move |scene| {
            let base = BaseConfig::from_properties(&scene.only(lost, &[])).unwrap();
            let builder =
                base.thread(&ClientThread::on(&scene.runtime)).group_member(GROUP, "test");
            let builder = builder.session_timeout(6 * SECOND).heartbeat_interval(SECOND);
            let mut member = builder.protocol("v0", "").build().unwrap();

            let events = RefCell::new(Vec::new());
            let mut follow = async |time: Duration| {
                let end = scene.runtime.now() + time;
                while let Ok(event) = scene.runtime.timeout_at(end, member.next()).await {
                    match event.unwrap() {
                        GroupEvent::Elected { generation, .. } => member.assign(&generation, []),
                        event => events.borrow_mut().push(event),
                    }
                }
            };
            follow(5 * SECOND + Duration::from_millis(seed * 370 % 1_000)).await;
            assert!(matches!(events.take()[..], [GroupEvent::Assigned { .. }]));

            scene.set_fault(lost, fault, true);
            follow(20 * SECOND).await;
            let events = events.take();
            assert!(events.is_empty(), "seed {seed}, node {lost} {fault:?}: {events:?}");
        });
    }
}

#[test]
fn a_node_that_returns_does_not_execute_an_abandoned_deletion() {
    for (seed, lost, fault) in cases() {
        Scene::new(seed, 0).play(async move |scene| {
            let admin = Admin::from_properties(&scene.runtime, &scene.only(lost, &[])).unwrap();
            let target = Target::Node(lost as i32 + 1);
            let deletion = |name: &str| DeleteTopicsRequest {
                topics: vec![DeleteTopicState {
                    name: Some(name.to_owned()),
                    ..Default::default()
                }],
                timeout_ms: 30_000,
                ..Default::default()
            };
            admin.call(&target, &deletion("unknown")).await.unwrap();

            scene.set_fault(lost, fault, true);
            let error = admin.call_once(&target, &deletion(TOPIC), 30 * SECOND).await.unwrap_err();
            assert_eq!(
                (error.kind(), error.may_have_been_written()),
                (ErrorKind::Disconnected, true)
            );

            scene.runtime.sleep(SECOND).await;
            scene.set_fault(lost, fault, false);
            scene.runtime.sleep(10 * SECOND).await;
            assert!(scene.three.image().unwrap().topics.by_name(TOPIC).is_some(), "seed {seed}");
        });
    }
}
