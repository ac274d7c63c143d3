//! Tests failover from unresponsive brokers after `headwater.failover.timeout.ms`, in simulated
//! time. Run with `--nocapture` to print the measured times.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::{NodeId, PartitionIndex, PlantedBug};
use headwater_client::config::properties;
use headwater_client::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_client::{Admin, Target};
use headwater_client::{Producer, Record};
use headwater_sim::server::{Roles, Server, Shape};

use crate::three::{TOPIC, ThreeNodes};

type Settings = &'static [(&'static str, &'static str)];

/// The failover timeout that `headwater start` and the Helm chart set.
const TIMEOUT: (&str, &str) = ("headwater.failover.timeout.ms", "2000");

fn cluster(seed: u64, voters: &[i32], settings: [Settings; 3]) -> ThreeNodes {
    let roles = Roles {
        voters: voters.to_vec(),
        brokers: vec![1, 2, 3],
        static_voters: false,
        features: BTreeMap::new(),
    };
    let three = ThreeNodes::with_roles(seed, PlantedBug::Nothing, &roles, |id| {
        let overrides = settings[id as usize - 1]
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Shape { cores: 1, directories: 1, overrides: overrides.collect(), transaction_version: 0 }
    });
    three.create_topic();
    three.sim.run_for(Duration::from_millis(1_000 + seed * 130 % 500));
    three
}

fn set_links(three: &ThreeNodes, node: &Server, is_up: bool) {
    three.nodes.iter().for_each(|peer| three.sim.set_link(node.node(), peer.node(), is_up));
}

fn sees_fenced(node: &Server, broker: NodeId) -> bool {
    !node.broker().unwrap().image().cluster.is_active(broker)
}

/// The time until all partitions have accepted a record with acks=all, from a producer that never
/// used the failed node.
fn unavailable_for(three: &ThreeNodes, failed: NodeId) -> Duration {
    let began = three.sim.elapsed();
    let others: Vec<_> = three.nodes.iter().filter(|node| node.id() != failed).collect();
    three.until(|_| others.iter().all(|node| sees_fenced(node, failed)));
    let config = properties([("bootstrap.servers", others[0].address().to_string().as_str())]);
    let runtime = three.clients.clone();
    three.sim.run_until(async move {
        let producer = Producer::from_properties(&runtime, &config).unwrap();
        for partition in 0..3 {
            producer.send(Record::new(TOPIC, "value").with_partition(partition)).await.unwrap();
        }
    });
    three.sim.elapsed() - began
}

#[test]
fn a_frozen_or_unplugged_node_costs_three_seconds_and_the_active_controller_five() {
    for (is_active, bound) in [(false, 3), (true, 5)] {
        let times = (0..headwater_testkit::seed_count(6)).map(|seed| {
            let three = cluster(seed, &[1, 2, 3], [&[TIMEOUT]; 3]);
            let node = three.find(is_active).unwrap();
            if seed % 2 == 0 {
                three.sim.set_frozen(node.node(), true);
            } else {
                set_links(&three, node, false);
            }
            unavailable_for(&three, node.id())
        });
        let worst = times.max().unwrap();
        println!("active controller: {is_active}; unavailable for {worst:?}");
        assert!(worst <= Duration::from_secs(bound), "{worst:?}");
    }
}

/// An isolated broker still serves clients, and its metadata still names it as the leader.
#[test]
fn a_producer_leaves_an_isolated_leader_after_one_timeout() {
    for seed in headwater_testkit::seeds(6) {
        let three = cluster(seed, &[1, 2, 3], [&[TIMEOUT]; 3]);
        let image = three.image().unwrap();
        let leader =
            image.topics.by_name(TOPIC).unwrap().partition(PartitionIndex(0)).unwrap().leader;

        let mut config = three.client();
        config.extend(properties([("request.timeout.ms", "8000"), ("retries", "1")]));
        let sim = three.sim.clone();
        sim.run_until(async move {
            let producer = Producer::from_properties(&three.clients, &config).unwrap();
            let record = || Record::new(TOPIC, "value").with_partition(0);
            producer.send(record()).await.unwrap();

            set_links(&three, three.nodes.iter().find(|it| it.id() == leader).unwrap(), false);
            producer.send(record()).await.unwrap();
            three
        });
    }
}

#[test]
fn other_brokers_and_configured_sessions_keep_their_timeouts() {
    const SESSION: Settings = &[TIMEOUT, ("broker.session.timeout.ms", "9000")];
    let cases: [(Settings, Settings); 3] =
        [(&[TIMEOUT], &[]), (&[TIMEOUT], SESSION), (SESSION, &[TIMEOUT])];
    for (controller, broker) in cases {
        let three = cluster(1, &[1], [controller, &[TIMEOUT], broker]);
        three.sim.set_frozen(three.nodes[2].node(), true);
        assert!(unavailable_for(&three, NodeId(3)) >= Duration::from_secs(7));
    }
}

/// Fails if the leader of a partition changes during `disturb`, or soon after it.
#[track_caller]
fn assert_no_failover(three: &ThreeNodes, disturb: impl FnOnce()) {
    let leader_epochs = || {
        three.until(|it| it.image().is_some());
        let image = three.image().unwrap();
        image
            .topics
            .by_name(TOPIC)
            .unwrap()
            .partitions()
            .map(|(_, it)| it.leader_epoch)
            .collect::<Vec<_>>()
    };
    let before = leader_epochs();
    disturb();
    three.sim.run_for(Duration::from_secs(5));
    assert_eq!(leader_epochs(), before);
}

#[test]
fn a_stalled_or_disconnected_controller_fences_no_broker() {
    let three = cluster(1, &[1], [&[TIMEOUT]; 3]);
    let controller = &three.nodes[0];
    assert_no_failover(&three, || {
        three.sim.set_frozen(controller.node(), true);
        three.sim.run_for(Duration::from_secs(5));
        three.sim.set_frozen(controller.node(), false);
    });
    assert_no_failover(&three, || {
        set_links(&three, controller, false);
        three.sim.run_for(Duration::from_secs(4));
        set_links(&three, controller, true);
    });
}

/// Creates a topic through one node. A broker responds once it serves the topic, which a slow disk
/// can delay beyond the request's timeout.
fn create_through(three: &ThreeNodes, index: usize, name: String) {
    let (clients, config) = (three.clients.clone(), three.client());
    let topic =
        CreatableTopic { name, num_partitions: -1, replication_factor: -1, ..Default::default() };
    let request =
        CreateTopicsRequest { topics: vec![topic], timeout_ms: 30_000, validate_only: false };

    three.sim.run_until(async move {
        let admin = Admin::from_properties(&clients, &config).unwrap();
        let response = admin.call(&Target::Node(index as i32 + 1), &request).await.unwrap();
        assert_eq!(response.topics[0].error_code, 0, "{response:?}");
        admin.close();
    });
}

#[test]
fn ten_minutes_of_slow_disks_and_short_stalls_cause_no_failover() {
    let three = cluster(1, &[1, 2, 3], [&[TIMEOUT]; 3]);
    let end = three.sim.elapsed() + Duration::from_secs(600);
    for round in (0..).take_while(|_| three.sim.elapsed() < end) {
        let slow = three.nodes[round % 3].node();
        let stalled = three.nodes[round / 3 % 3].node();
        assert_no_failover(&three, || {
            three.sim.set_disk_delay(slow, Duration::from_secs(3));
            // Create a topic, because heartbeat responses wait for the metadata log only while it
            // has new records.
            create_through(&three, (round + 1) % 3, format!("round{round}"));
            for is_frozen in [true, false].repeat(8) {
                three.sim.set_frozen(stalled, is_frozen);
                three.sim.run_for(Duration::from_millis(800));
            }
            three.sim.set_disk_delay(slow, Duration::ZERO);
        });
    }
}
