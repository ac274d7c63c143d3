//! Clients that ask a broker which is cut off from its cluster, and does not know that it has
//! lost its leaderships.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use headwater_base::{NodeId, PartitionIndex, PlantedBug, TopicPartition, Uuid};
use headwater_client::admin::{IsolationLevel, NewTopic, OffsetSpec};
use headwater_client::config::{Properties, properties};
use headwater_client::consumer::{LogPosition, PositionCheck};
use headwater_client::shared::{BaseConfig, ClientThread, ConsumerRecord, LogEntry};
use headwater_client::{Admin, Consumer, Producer, Record, Runtime};
use headwater_metadata::Partition;
use headwater_operations::backup::backup;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::offset_commit_response::OffsetCommitResponse;
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestTopic,
};
use headwater_protocol::messages::offset_fetch_response::OffsetFetchResponse;
use headwater_sim::client::Client;
use headwater_sim::server::Server;
use headwater_testkit::TempDir;

use crate::exact_mirror::Silent;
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

/// Fetches all offsets of the group, which has one; `None` if the node closes the connection.
fn fetch(three: &ThreeNodes, node: &Server, require_stable: bool) -> Option<i64> {
    fetch_with(
        three,
        node,
        OffsetFetchRequest { topics: None, require_stable, ..Default::default() },
    )
}

/// Fetches the offset as a `read_uncommitted` consumer of librdkafka does.
fn fetch_uncommitted(three: &ThreeNodes, node: &Server) -> Option<i64> {
    let topic = OffsetFetchRequestTopic { name: TOPIC.to_owned(), partition_indexes: vec![0] };
    fetch_with(three, node, OffsetFetchRequest { topics: Some(vec![topic]), ..Default::default() })
}

fn fetch_with(three: &ThreeNodes, node: &Server, request: OffsetFetchRequest) -> Option<i64> {
    let request = OffsetFetchRequest { group_id: GROUP.to_owned(), ..request };
    let client = client(three, node);
    let answer: Option<OffsetFetchResponse> = three.sim.run_until(async move {
        let mut connection = client.connect().await.unwrap();
        connection.send(7, &request).await.unwrap();
        // The broker waits longer for its replicas than this client does for a response.
        client.runtime.sleep(5 * SECOND).await;
        let answer = connection.receive().await;
        answer.inspect_err(|lost| assert_ne!(lost.0, "the request timed out")).ok()
    });

    let answer = answer?;
    assert_eq!(answer.error_code, 0);
    Some(answer.topics[0].partitions[0].committed_offset)
}

#[test]
fn a_deposed_coordinator_returns_no_offsets_to_a_consumer() {
    // Each node is the coordinator once, so one of the cases isolates the active controller.
    for replicas in [[1, 2, 3], [2, 3, 1], [3, 1, 2]] {
        let three = cluster(vec![1, 2, 3], replicas.to_vec());
        let deposed = coordinator(&three);
        assert_eq!(fetch(&three, deposed, true), Some(100));

        isolate(&three, deposed);
        three.until(|it| ![deposed.id(), NodeId::NONE].contains(&partition(it).leader));
        three.sim.run_for(SECOND / 2);
        let successor = coordinator(&three);
        commit(&three, successor, 200);

        assert_eq!(fetch(&three, deposed, true), None);
        assert_eq!(fetch(&three, successor, true), Some(200));
        assert_eq!(fetch_uncommitted(&three, deposed), None);
        assert_eq!(fetch_uncommitted(&three, successor), Some(200));

        // The record that cannot commit does not block monitoring tools.
        assert_eq!(fetch(&three, deposed, false), Some(100));
    }
}

#[test]
fn a_coordinator_with_too_few_replicas_returns_stable_offsets_while_it_is_unfenced() {
    let three = cluster(vec![1], vec![2, 3]);
    let [_, leader, follower] = &three.nodes[..] else { panic!("three nodes") };

    // A record that the first fetch appended would never commit, and would delay the second.
    three.sim.set_frozen(follower.node(), true);
    assert_eq!(fetch(&three, leader, true), Some(100));
    three.until(|it| *partition(it).isr == [leader.id()]);
    assert_eq!(fetch(&three, leader, true), Some(100));

    isolate(&three, leader);
    three.until(|it| partition(it).leader != leader.id());
    assert_eq!(fetch(&three, leader, true), None);
}

#[test]
fn stable_offsets_need_no_controller() {
    let three = cluster(vec![1], vec![2, 3]);

    three.nodes[0].kill();
    three.sim.run_for(20 * SECOND);
    assert_eq!(fetch(&three, &three.nodes[1], true), Some(100));
}

#[test]
fn a_backup_has_the_group_offsets_that_a_deposed_coordinator_lacks() {
    let three = cluster(vec![1, 2, 3], vec![1, 2, 3]);
    let deposed = coordinator(&three);
    isolate(&three, deposed);
    three.sim.run_for(20 * SECOND);
    commit(&three, coordinator(&three), 7_654_321);

    let root = TempDir::new("deposed");
    let (runtime, path) = (three.clients.clone(), root.to_path_buf());
    let at_deposed = properties([("bootstrap.servers", deposed.address().to_string().as_str())]);
    three.sim.run_until(async move {
        backup(&runtime, &at_deposed, &path, &[], &mut Silent).await.unwrap();
    });

    let manifest = std::fs::read_to_string(root.join("manifest.json")).unwrap();
    assert!(manifest.contains("7654321"), "{manifest}");
}

fn first_partition() -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
}

/// Clients that know only a deposed leader, and the settings for further clients.
struct Clients {
    admin: Admin,
    /// The consumer is assigned to the leader's partition.
    consumer: Consumer,
    runtime: Runtime,
    at_deposed: Properties,
    at_other: Properties,
}

/// Runs `test` beside a deposed leader. Its log is empty, and its successor has three records.
fn with_deposed_leader(test: impl AsyncFnOnce(Clients) + 'static) {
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
        let mut resetting = at_deposed.clone();
        resetting.insert("auto.offset.reset".to_owned(), "latest".to_owned());
        let consumer = Consumer::from_properties(&clients, &resetting).unwrap();
        consumer.assign(vec![first_partition()]);
        assert!(consumer.poll(SECOND).await.unwrap().is_empty());

        nodes[1..].iter().for_each(|other| sim.set_link(nodes[0], *other, false));
        clients.sleep(20 * SECOND).await;
        let producer = Producer::from_properties(&clients, &at_other).unwrap();
        for _ in 0..3 {
            producer.send(Record::new(TOPIC, "value")).await.unwrap();
        }

        test(Clients { admin, consumer, runtime: clients, at_deposed, at_other }).await;
    });
}

async fn polled_offsets(consumer: &Consumer) -> Vec<i64> {
    consumer.poll(10 * SECOND).await.unwrap().records().map(|it| it.offset()).collect()
}

#[test]
fn a_position_after_the_end_of_a_deposed_leader_is_not_reset() {
    with_deposed_leader(async |Clients { consumer, .. }| {
        consumer.seek(&first_partition(), 2).unwrap();
        assert_eq!(polled_offsets(&consumer).await, [2]);
    });
}

#[test]
fn a_position_after_the_end_of_a_deposed_leader_is_valid() {
    with_deposed_leader(async |Clients { consumer, .. }| {
        let position = LogPosition { topic_id: Uuid::ZERO, offset: 2, leader_epoch: -1 };
        let checks = consumer.check_positions(vec![(first_partition(), position)]).await;
        assert!(matches!(checks[0].1, Ok(PositionCheck::Valid(_))), "{checks:?}");
    });
}

async fn end_offset(admin: &Admin) -> i64 {
    let latest = vec![(first_partition(), OffsetSpec::Latest)];
    let listed = admin.list_offsets(latest, IsolationLevel::ReadUncommitted).await;
    listed[0].1.as_ref().unwrap().offset
}

#[test]
fn confirmed_leaders_have_every_acknowledged_record() {
    with_deposed_leader(async |Clients { admin, consumer, .. }| {
        assert_eq!((end_offset(&admin).await, polled_offsets(&consumer).await), (0, vec![]));

        consumer.confirm_leaders(&admin, vec![TOPIC.to_owned()]).await.unwrap();
        assert_eq!((end_offset(&admin).await, polled_offsets(&consumer).await), (3, vec![0, 1, 2]));
    });
}

#[test]
fn confirmed_brokers_exclude_the_deposed_one_whichever_answers_last() {
    with_deposed_leader(async |Clients { runtime, at_deposed, .. }| {
        for _ in 0..10 {
            let admin = Admin::from_properties(&runtime, &at_deposed).unwrap();
            assert_eq!(end_offset(&admin).await, 0);

            admin.confirm_brokers().await.unwrap();
            assert_eq!(end_offset(&admin).await, 3);
        }
    });
}

#[test]
fn only_the_clients_on_the_side_of_most_brokers_confirm_a_majority() {
    let three = ThreeNodes::new(1, &[]);
    let nodes = Vec::from_iter(three.nodes.iter().map(Server::node));
    nodes[1..].iter().for_each(|other| three.sim.set_link(nodes[0], *other, false));

    for (own, side) in [(0, &nodes[..1]), (1, &nodes[1..])] {
        let machine = three.sim.add_node(&format!("beside{own}"), 1);
        let others = nodes.iter().filter(|node| !side.contains(node));
        others.for_each(|other| three.sim.set_link(machine, *other, false));

        let runtime = three.sim.start(machine, |_| async {});
        let address = three.nodes[own].address().to_string();
        let settings = properties([("bootstrap.servers", address.as_str())]);
        let confirmed = three.sim.run_until(async move {
            let admin = Admin::from_properties(&runtime, &settings).unwrap();
            admin.confirm_majority(5 * SECOND).await
        });
        assert_eq!(confirmed.is_ok(), side.len() == 2, "{confirmed:?}");
    }
}

#[test]
fn a_consumer_leaves_a_deposed_leader_when_its_metadata_expires() {
    with_deposed_leader(async |Clients { consumer, runtime, .. }| {
        runtime.sleep(330 * SECOND).await;
        assert_eq!(polled_offsets(&consumer).await, [0, 1, 2]);
    });
}

#[test]
fn a_topic_log_finds_a_topic_that_a_deposed_broker_does_not_know() {
    with_deposed_leader(async |Clients { runtime, at_deposed, at_other, .. }| {
        let log_at = |settings| {
            let base = BaseConfig::from_properties(settings).unwrap();
            base.thread(&ClientThread::on(&runtime)).topic_log("table")
        };
        let writer = log_at(&at_other).open(drop).await.unwrap();
        writer.write(LogEntry::put("a", "1")).await.unwrap();

        let (sender, received) = mpsc::channel();
        let apply = move |record: ConsumerRecord| sender.send(record.offset).unwrap();
        let _log = log_at(&at_deposed).open_lazily(apply).await.unwrap();
        assert_eq!(Vec::from_iter(received.try_iter()), [0]);
    });
}

#[test]
fn a_backup_has_the_records_that_a_deposed_leader_lacks() {
    with_deposed_leader(async |Clients { runtime, at_deposed, .. }| {
        let root = TempDir::new("deposed");
        let report = backup(&runtime, &at_deposed, &root, &[], &mut Silent).await.unwrap();
        assert_eq!((report.records, report.losses), (3, vec![]));
    });
}
