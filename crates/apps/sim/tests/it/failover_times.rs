//! How long producers pause when one of three combined nodes goes, in virtual time and with the default settings of nodes and clients.
//! Each node leads one partition and follows two. The bounds are those of `docs/failover.md`; `--nocapture` prints the times.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::PlantedBug;
use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Producer, Record};
use headwater_controller::features::ELIGIBLE_LEADER_REPLICAS;
use headwater_log::disk::{Fault, FaultKind};
use headwater_metadata::{Image, LeaderRecoveryState, Partition};
use headwater_runtime::Runtime;
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_sim::server::{Phase, Roles, Server, Shape};

use crate::seeds::from_environment;

const TOPIC: &str = "t";
const LOOK: Duration = Duration::from_millis(5);
/// Pause between two records of a partition.
const BETWEEN: Duration = Duration::from_millis(20);
/// Longer than anything takes, in milliseconds.
const NEVER_MS: u64 = 60_000;

struct Three {
    sim: Sim,
    nodes: Vec<Server>,
    clients: Runtime,
    /// Acknowledged records by partition.
    written: Rc<RefCell<[u64; 3]>>,
    /// The longest that one of them has taken.
    longest_ms: Rc<Cell<u64>>,
}

fn start(node: &Server) {
    // What is left of a process that has stopped.
    node.kill();
    node.start(|_, _| async {});
}

impl Three {
    /// Nodes that start. `of_third` is what the third one has in its file.
    fn new(seed: u64, of_third: &[(&str, &str)]) -> Self {
        Self::with_bug(seed, of_third, PlantedBug::Nothing)
    }

    fn with_bug(seed: u64, of_third: &[(&str, &str)], planted: PlantedBug) -> Self {
        let sim = Sim::with_config(seed, SimConfig { slow_job_delay: LOOK, planted, ..SimConfig::default() });
        let features = BTreeMap::from([(ELIGIBLE_LEADER_REPLICAS.to_owned(), 1)]);
        let roles = Roles { voters: vec![1, 2, 3], brokers: vec![1, 2, 3], static_voters: false, features };
        let node = |id| {
            let overrides = of_third
                .iter()
                .filter(|_| id == 3)
                .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
            let shape =
                Shape { cores: 1, directories: 1, overrides: overrides.collect(), transaction_version: 0 };
            Server::member(&sim, &shape, &roles, id)
        };
        let nodes: Vec<Server> = (1..=3).map(node).collect();
        nodes.iter().for_each(start);
        let clients = sim.start(sim.add_node("clients", 1), |_| async {});
        Self { sim, nodes, clients, written: Rc::default(), longest_ms: Rc::default() }
    }

    /// Nodes with a topic that is written to.
    fn under_load(seed: u64) -> Self {
        let three = Self::new(seed, &[]);
        three.create_topic();
        (0..3).for_each(|partition| three.write(partition));
        three.pause_ms();
        three
    }

    fn create_topic(&self) {
        self.until(Self::all_serve);
        let (clients, config) = (self.clients.clone(), self.client());
        self.sim.run_until(async move {
            let admin = Admin::from_properties(&clients, &config).unwrap();
            let mut topic = NewTopic::new(TOPIC);
            (topic.partitions, topic.replication_factor) = (Some(3), Some(3));
            topic.configs.push(("min.insync.replicas".to_owned(), Some("2".to_owned())));
            assert!(admin.create_topics(vec![topic], false).await.unwrap()[0].1.is_ok());
            admin.close();
        });
    }

    fn client(&self) -> Properties {
        let servers = self.nodes.iter().map(|node| node.address().to_string()).collect::<Vec<_>>().join(",");
        properties([("bootstrap.servers", servers.as_str())])
    }

    fn write(&self, partition: u8) {
        let (runtime, config) = (self.clients.clone(), self.client());
        let (written, longest_ms) = (self.written.clone(), self.longest_ms.clone());
        let writing = async move {
            let producer = Producer::from_properties(&runtime, &config).unwrap();
            loop {
                let began_ms = runtime.now().as_millis();
                producer.send(Record::new(TOPIC, "value").with_partition(partition.into())).await.unwrap();
                longest_ms.set(longest_ms.get().max(runtime.now().as_millis() - began_ms));
                written.borrow_mut()[usize::from(partition)] += 1;
                runtime.sleep(BETWEEN).await;
            }
        };
        let clients = self.clients.clone();
        self.sim.run_until(async move { clients.spawn_detached("writer", writing) });
    }

    /// How many milliseconds it takes until something holds.
    #[track_caller]
    fn until(&self, holds: impl Fn(&Self) -> bool) -> u64 {
        let began = self.sim.elapsed();
        let passed_ms = || (self.sim.elapsed() - began).as_millis() as u64;
        while !holds(self) {
            assert!(passed_ms() < NEVER_MS, "{:?}", self.nodes.iter().map(Server::phase).collect::<Vec<_>>());
            self.sim.run_for(LOOK);
        }
        passed_ms()
    }

    /// Waits until all partitions take records. Gives the longest wait for one since the last call.
    fn pause_ms(&self) -> u64 {
        let before = *self.written.borrow();
        self.until(|it| it.written.borrow().iter().zip(before).all(|(now, before)| *now > before + 5));
        self.longest_ms.take()
    }

    fn all_serve(&self) -> bool {
        self.nodes.iter().all(|node| node.phase() == Phase::Serving)
    }

    /// The node of the active controller, or one of a standby.
    fn find(&self, is_active: bool) -> Option<&Server> {
        let mut serving = self.nodes.iter().filter(|node| node.phase() == Phase::Serving);
        serving.find(|node| node.broker().is_some_and(|it| it.quorum.status().is_active == is_active))
    }

    fn image(&self) -> Option<Arc<Image>> {
        Some(self.find(true)?.broker()?.image())
    }

    fn all_partitions(&self, holds: impl Fn(&Partition) -> bool) -> bool {
        self.image()
            .is_some_and(|image| image.topics.by_name(TOPIC).unwrap().partitions().all(|(_, it)| holds(it)))
    }

    fn all_in_sync(&self) -> bool {
        self.all_serve() && self.all_partitions(|partition| partition.isr.len() == 3)
    }
}

/// Holds the worst time of all seeds against its bound.
#[allow(clippy::print_stdout)]
fn at_most(bound_ms: u64, what: &str, time_ms: impl Fn(u64) -> u64) {
    let seeds = 0..from_environment("HEADWATER_SEEDS").unwrap_or(2);
    let (worst_ms, seed) = seeds.map(|seed| (time_ms(seed), seed)).max().unwrap();
    println!("{what}: {worst_ms} ms");
    assert!(worst_ms <= bound_ms, "{what}: {worst_ms} ms with seed {seed}");
}

/// The same for the node of a standby, and for that of the active controller.
fn of_any_node(bound_ms: u64, what: &str, time_ms: impl Fn(&Three, &Server) -> u64) {
    for (is_active, who) in [(false, "standby"), (true, "active controller")] {
        at_most(bound_ms, &format!("{what}, {who}"), |seed| {
            let three = Three::under_load(seed);
            time_ms(&three, three.find(is_active).unwrap())
        });
    }
}

#[test]
fn fresh_nodes_serve_at_once() {
    at_most(500, "three fresh nodes serve", |seed| Three::new(seed, &[]).until(Three::all_serve));
}

#[test]
fn a_kill_is_noticed_at_once() {
    of_any_node(1_000, "pause after a kill", |three, node| {
        node.kill();
        three.pause_ms()
    });
}

#[test]
fn a_stop_is_hardly_seen() {
    of_any_node(150, "pause at a stop", |three, node| {
        node.stop();
        assert!(
            three.until(|_| node.phase() == Phase::Stopped) < 1_000,
            "it waits for no heartbeat interval"
        );
        three.pause_ms()
    });
}

/// Whether a record is lost that a leader has acknowledged to acks=1 before its stop: the next leader gives its offset to another one.
fn a_stop_loses_records(seed: u64, planted: PlantedBug) -> bool {
    let three = Three::with_bug(seed, &[], planted);
    three.create_topic();
    let mut config = three.client();
    config.extend(properties([("acks", "1"), ("enable.idempotence", "false"), ("linger.ms", "0")]));
    let offsets = Rc::new(RefCell::new(Vec::new()));
    let (runtime, told) = (three.clients.clone(), offsets.clone());
    let writing = async move {
        let producer = Producer::from_properties(&runtime, &config).unwrap();
        loop {
            let sent = producer.send(Record::new(TOPIC, "value").with_partition(0)).await.unwrap();
            told.borrow_mut().push(sent.offset);
        }
    };
    let clients = three.clients.clone();
    three.sim.run_until(async move { clients.spawn_detached("writer", writing) });
    three.until(|_| offsets.borrow().len() > 50);
    let image = three.image().unwrap();
    let leader = image.topics.by_name(TOPIC).unwrap().partitions().next().unwrap().1.leader;
    let node = three.nodes.iter().find(|node| node.id() == leader).unwrap();
    node.stop();
    three.until(|_| node.phase() == Phase::Stopped);
    let before = offsets.borrow().len();
    three.until(|_| offsets.borrow().len() > before + 5);
    !offsets.borrow().is_sorted_by(|earlier, later| earlier < later)
}

#[test]
fn a_stop_loses_nothing_at_acks_1() {
    let seeds = 0..from_environment("HEADWATER_SEEDS").unwrap_or(10);
    assert_eq!(seeds.clone().find(|seed| a_stop_loses_records(*seed, PlantedBug::Nothing)), None);
    assert!((0..100).any(|seed| a_stop_loses_records(seed, PlantedBug::StopsUndrained)));
}

#[test]
fn a_killed_node_is_soon_in_sync_again() {
    of_any_node(2_000, "in sync after its start", |three, node| {
        node.kill();
        three.pause_ms();
        start(node);
        three.until(Three::all_in_sync)
    });
}

#[test]
fn a_node_that_is_back_before_it_is_missed_waits_for_no_session() {
    of_any_node(2_000, "in sync after a kill and a start at once", |three, node| {
        start(node);
        three.until(Three::all_in_sync)
    });
}

#[test]
fn nor_do_all_nodes_after_a_kill() {
    at_most(2_000, "in sync after a kill of all", |seed| {
        let three = Three::under_load(seed);
        three.nodes.iter().for_each(start);
        three.until(Three::all_in_sync)
    });
}

#[test]
fn silence_is_left_to_the_session() {
    of_any_node(14_000, "fenced after a power loss", |three, node| {
        node.power_loss();
        let fenced_ms = three.until(|it| it.image().is_some_and(|image| !image.cluster.is_active(node.id())));
        assert!(fenced_ms >= 7_000, "{fenced_ms} ms");
        fenced_ms
    });
}

/// How many metadata records are written while the connections of a node to the active controller break again and again.
fn records_while_flapping(three: &Three, node: &Server) -> i64 {
    let offset = || three.image().unwrap().provenance.offset.0;
    let before = offset();
    for _ in 0..4 {
        three.sim.reset_connections(node.node(), three.find(true).unwrap().node());
        three.sim.run_for(Duration::from_secs(3));
    }
    offset() - before
}

/// Nodes that serve, of which the third is a standby.
fn third_stands_by(of_third: &[(&str, &str)]) -> Three {
    let three = Three::new(1, of_third);
    three.nodes[2].kill();
    three.until(|it| it.find(true).is_some());
    start(&three.nodes[2]);
    three.until(Three::all_serve);
    three.sim.run_for(Duration::from_secs(1));
    three
}

#[test]
fn broken_connections_fence_nobody() {
    for advertised in ["PLAINTEXT://node3:9092", "PLAINTEXT://node3:1"] {
        let three = third_stands_by(&[("advertised.listeners", advertised)]);
        assert_eq!(records_while_flapping(&three, &three.nodes[2]), 0, "{advertised}");
    }
}

#[test]
fn a_living_broker_whose_proxy_is_gone_is_fenced_once() {
    let three = third_stands_by(&[("advertised.listeners", "PLAINTEXT://proxy:9092")]);
    let proxy = three.sim.add_node("proxy", 1);
    let address = three.sim.address(proxy, 9092);
    three.sim.start(proxy, move |runtime| async move {
        let listener = runtime.listen(address, Default::default()).await.unwrap();
        while listener.accept().await.is_ok() {}
    });
    three.sim.run_for(Duration::from_secs(5));
    three.sim.kill(proxy);
    assert_eq!(records_while_flapping(&three, &three.nodes[2]), 2, "fenced and unfenced");
}

#[test]
fn after_a_stop_of_all_two_nodes_lead_without_the_last() {
    let three = Three::under_load(1);
    for node in &three.nodes {
        node.stop();
        assert!(three.until(|_| node.phase() == Phase::Stopped) < 5_000, "also without a majority");
    }
    // The second has left ISRs of two, and can show that it has stopped cleanly.
    three.nodes[..2].iter().for_each(start);
    three.until(|it| it.all_partitions(|partition| partition.leader == three.nodes[1].id()));
    assert!(three.all_partitions(|it| it.leader_recovery_state == LeaderRecoveryState::Recovered));
}

#[test]
fn d14_nodes_refuse_each_others_disks() {
    let three = Three::under_load(1);
    let two = &three.nodes[1..];
    let swap_and_start = || {
        two.iter().for_each(Server::kill);
        three.sim.swap_disks(two[0].node(), two[1].node());
        two.iter().for_each(start);
    };
    swap_and_start();
    three
        .until(|_| two.iter().all(|node| matches!(node.phase(), Phase::Failed(why) if why.contains("node"))));
    swap_and_start();
    three.until(Three::all_in_sync);
    three.pause_ms();
}

#[test]
fn a_controller_whose_log_fails_while_it_watches_a_silent_broker_gives_up() {
    let three = Three::under_load(1);
    let (active, other) = (three.find(true).unwrap(), three.find(false).unwrap());
    three.sim.set_frozen(other.node(), true);
    three.sim.reset_connections(other.node(), active.node());
    let (path, error) = ("__cluster_metadata".to_owned(), std::io::ErrorKind::Other);
    active.disks()[0].inject(Fault { kind: FaultKind::Sync, path, after: 0, times: 1, error });
    three.until(|_| matches!(active.phase(), Phase::Failed(_)));
}
