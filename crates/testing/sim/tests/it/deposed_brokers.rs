//! Consumers that ask a broker which is cut off from its cluster, and does not know that it has
//! lost its leaderships.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, NodeId, PartitionIndex, PlantedBug, TopicPartition, Uuid};
use headwater_client::admin::{IsolationLevel, NewTopic, OffsetSpec};
use headwater_client::config::properties;
use headwater_client::consumer::{LogPosition, PositionCheck};
use headwater_client::{Admin, Consumer, Producer, Record};
use headwater_metadata::Partition;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::offset_commit_response::OffsetCommitResponse;
use headwater_protocol::messages::offset_fetch_request::OffsetFetchRequest;
use headwater_protocol::messages::offset_fetch_response::OffsetFetchResponse;
use headwater_sim::client::Client;
use headwater_sim::server::Server;

use crate::three::{TOPIC, ThreeNodes};

const OFFSETS: &str = "__consumer_offsets";
const GROUP: &str = "g";
const SECOND: Duration = Duration::from_secs(1);

/// Starts a cluster whose offsets topic has one partition on `replicas`, and commits offset 100.
fn cluster(voters: Vec<i32>, replicas: Vec<i32>) -> ThreeNodes {
    let three = ThreeNodes::with_voters(1, &[], PlantedBug::Nothing, voters);
    three.create_topic();

    let mut topic = NewTopic::new(OFFSETS);
    topic.assignments = [(0, replicas)].into();
    topic.configs.push(("min.insync.replicas".to_owned(), Some("2".to_owned())));
    three.create(topic);
    // The brokers get their leases with the second heartbeat.
    three.sim.run_for(5 * SECOND);

    commit(&three, coordinator(&three), 100);
    three
}

/// The offsets partition in the newest metadata that any node has.
fn partition(three: &ThreeNodes) -> Arc<Partition> {
    let brokers = three.nodes.iter().filter_map(Server::broker);
    let image = brokers.max_by_key(|it| it.image().provenance.offset).unwrap().image();
    image.topics.by_name(OFFSETS).unwrap().partitions().next().unwrap().1.clone()
}

fn coordinator(three: &ThreeNodes) -> &Server {
    let leader = partition(three).leader;
    three.nodes.iter().find(|node| node.id() == leader).unwrap()
}

fn isolate(three: &ThreeNodes, node: &Server) {
    for other in three.nodes.iter().filter(|other| other.id() != node.id()) {
        three.sim.set_link(node.node(), other.node(), false);
    }
}

fn client(three: &ThreeNodes, node: &Server) -> Client {
    let runtime = three.clients.clone();
    Client { runtime, address: node.address(), routes: None, history: Default::default() }
}

fn commit(three: &ThreeNodes, node: &Server, committed_offset: i64) {
    let partitions = vec![OffsetCommitRequestPartition { committed_offset, ..Default::default() }];
    let topic =
        OffsetCommitRequestTopic { name: TOPIC.to_owned(), partitions, ..Default::default() };
    let request = OffsetCommitRequest {
        group_id: GROUP.to_owned(),
        topics: vec![topic],
        ..Default::default()
    };

    let client = client(three, node);
    let answer: OffsetCommitResponse =
        three.sim.run_until(async move { client.ask(8, &request).await.unwrap() });
    assert_eq!(answer.topics[0].partitions[0].error_code, 0);
}

fn fetch(three: &ThreeNodes, node: &Server, require_stable: bool) -> Result<i64, ErrorCode> {
    let request = OffsetFetchRequest {
        group_id: GROUP.to_owned(),
        topics: None,
        require_stable,
        ..Default::default()
    };

    let client = client(three, node);
    let answer: OffsetFetchResponse = three.sim.run_until(async move {
        let mut connection = client.connect().await.unwrap();
        connection.send(7, &request).await.unwrap();
        // The broker waits longer for its replicas than this client does for a response.
        client.runtime.sleep(5 * SECOND).await;
        connection.receive().await.unwrap()
    });

    match ErrorCode::from_code(answer.error_code) {
        ErrorCode::None => Ok(answer.topics[0].partitions[0].committed_offset),
        error => Err(error),
    }
}

#[test]
fn a_deposed_coordinator_returns_no_stable_offsets() {
    // Each node is the coordinator once, so one of the cases isolates the active controller.
    for replicas in [[1, 2, 3], [2, 3, 1], [3, 1, 2]] {
        let three = cluster(vec![1, 2, 3], replicas.to_vec());
        let deposed = coordinator(&three);
        assert_eq!(fetch(&three, deposed, true), Ok(100));

        isolate(&three, deposed);
        three.until(|it| ![deposed.id(), NodeId::NONE].contains(&partition(it).leader));
        three.sim.run_for(SECOND / 2);
        let successor = coordinator(&three);
        commit(&three, successor, 200);

        assert_eq!(fetch(&three, deposed, true), Err(ErrorCode::NotCoordinator));
        assert_eq!(fetch(&three, successor, true), Ok(200));
    }
}

#[test]
fn a_coordinator_with_too_few_replicas_returns_stable_offsets_while_it_is_unfenced() {
    let three = cluster(vec![1], vec![2, 3]);
    let [_, leader, follower] = &three.nodes[..] else { panic!("three nodes") };

    // A record that the first fetch appended would never commit, and would delay the second.
    three.sim.set_frozen(follower.node(), true);
    assert_eq!(fetch(&three, leader, true), Ok(100));
    three.until(|it| *partition(it).isr == [leader.id()]);
    assert_eq!(fetch(&three, leader, true), Ok(100));

    isolate(&three, leader);
    three.until(|it| partition(it).leader != leader.id());
    assert_eq!(fetch(&three, leader, true), Err(ErrorCode::CoordinatorNotAvailable));
}

#[test]
fn stable_offsets_need_no_controller() {
    let three = cluster(vec![1], vec![2, 3]);

    three.nodes[0].kill();
    three.sim.run_for(20 * SECOND);
    assert_eq!(fetch(&three, &three.nodes[1], true), Ok(100));
}

fn first_partition() -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
}

/// Runs `test` with an admin client and an assigned consumer that know only a deposed leader. Its
/// log is empty, and its successor has three records.
fn with_deposed_leader(test: impl AsyncFnOnce(Admin, Consumer) + 'static) {
    let three = ThreeNodes::new(1, &[]);
    let mut topic = NewTopic::new(TOPIC);
    topic.assignments = [(0, vec![1, 2, 3])].into();
    three.create(topic);
    three.sim.run_for(SECOND);

    let (sim, clients) = (three.sim.clone(), three.clients.clone());
    let nodes = Vec::from_iter(three.nodes.iter().map(Server::node));
    let [at_deposed, at_other] = [0, 1].map(|index| {
        properties([("bootstrap.servers", three.nodes[index].address().to_string().as_str())])
    });

    three.sim.run_until(async move {
        let admin = Admin::from_properties(&clients, &at_deposed).unwrap();
        let consumer = Consumer::from_properties(&clients, &at_deposed).unwrap();
        consumer.assign(vec![first_partition()]);
        assert!(consumer.poll(SECOND).await.unwrap().is_empty());

        nodes[1..].iter().for_each(|other| sim.set_link(nodes[0], *other, false));
        clients.sleep(20 * SECOND).await;
        let producer = Producer::from_properties(&clients, &at_other).unwrap();
        for _ in 0..3 {
            producer.send(Record::new(TOPIC, "value")).await.unwrap();
        }

        test(admin, consumer).await;
    });
}

async fn polled_offsets(consumer: &Consumer) -> Vec<i64> {
    consumer.poll(10 * SECOND).await.unwrap().records().map(|it| it.offset()).collect()
}

#[test]
fn a_position_after_the_end_of_a_deposed_leader_is_not_reset() {
    with_deposed_leader(async |_, consumer| {
        consumer.seek(&first_partition(), 2).unwrap();
        assert_eq!(polled_offsets(&consumer).await, [2]);
    });
}

#[test]
fn a_position_after_the_end_of_a_deposed_leader_is_valid() {
    with_deposed_leader(async |_, consumer| {
        let position = LogPosition { topic_id: Uuid::ZERO, offset: 2, leader_epoch: -1 };
        let checks = consumer.check_positions(vec![(first_partition(), position)]).await;
        assert!(matches!(checks[0].1, Ok(PositionCheck::Valid(_))), "{checks:?}");
    });
}

#[test]
fn confirmed_leaders_have_every_acknowledged_record() {
    with_deposed_leader(async |admin, consumer| {
        let end = async || {
            let latest = vec![(first_partition(), OffsetSpec::Latest)];
            let listed = admin.list_offsets(latest, IsolationLevel::ReadUncommitted).await;
            listed[0].1.as_ref().unwrap().offset
        };
        assert_eq!((end().await, polled_offsets(&consumer).await), (0, vec![]));

        consumer.confirm_leaders(&admin, vec![TOPIC.to_owned()]).await.unwrap();
        assert_eq!((end().await, polled_offsets(&consumer).await), (3, vec![0, 1, 2]));
    });
}
