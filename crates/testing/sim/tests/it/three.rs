//! Three combined nodes with the default settings, for scripted tests.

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
use headwater_metadata::{Image, Partition};
use headwater_runtime::Runtime;
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_sim::server::{Phase, Roles, Server, Shape};
use headwater_sim::store::SimStore;

pub const TOPIC: &str = "t";
pub const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The test producer's pause between two records for the same partition.
const BETWEEN: Duration = Duration::from_millis(20);
/// The timeout for every wait, in milliseconds.
const NEVER_MS: u64 = 60_000;

pub struct ThreeNodes {
    pub sim: Sim,
    pub nodes: Vec<Server>,
    pub clients: Runtime,
    /// The simulated object store for tiered storage. Only nodes with
    /// `remote.log.storage.system.enable` use it.
    pub store: SimStore,
    /// Acknowledged records by partition.
    written: Rc<RefCell<[u64; 3]>>,
    /// The highest produce latency.
    longest_ms: Rc<Cell<u64>>,
}

pub fn start(node: &Server) {
    // Kill the node's previous process, if any, before starting a new one.
    node.kill();
    node.start(|_, _| async {});
}

impl ThreeNodes {
    /// Starts three nodes. `of_third` has extra settings for the third.
    pub fn new(seed: u64, of_third: &[(&str, &str)]) -> Self {
        Self::with_bug(seed, of_third, PlantedBug::Nothing)
    }

    pub fn with_bug(seed: u64, of_third: &[(&str, &str)], planted: PlantedBug) -> Self {
        Self::with_voters(seed, of_third, planted, vec![1, 2, 3])
    }

    pub fn with_voters(
        seed: u64,
        of_third: &[(&str, &str)],
        planted: PlantedBug,
        voters: Vec<i32>,
    ) -> Self {
        let features = BTreeMap::from([(ELIGIBLE_LEADER_REPLICAS.to_owned(), 1)]);
        let roles = Roles { voters, brokers: vec![1, 2, 3], static_voters: false, features };
        Self::with_roles(seed, planted, &roles, |id| {
            let overrides = of_third
                .iter()
                .filter(|_| id == 3)
                .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
            Shape {
                cores: 1,
                directories: 1,
                overrides: overrides.collect(),
                transaction_version: 0,
            }
        })
    }

    pub fn with_roles(
        seed: u64,
        planted: PlantedBug,
        roles: &Roles,
        shape_of: impl Fn(i32) -> Shape,
    ) -> Self {
        let sim = Sim::with_config(
            seed,
            SimConfig { slow_job_delay: POLL_INTERVAL, planted, ..SimConfig::default() },
        );
        let store = SimStore::new(&sim, seed);
        let nodes: Vec<Server> = (1..=3)
            .map(|id| {
                Server::member(&sim, &shape_of(id), roles, id).with_store(Some(store.clone()))
            })
            .collect();
        nodes.iter().for_each(start);
        let clients = sim.start(sim.add_node("clients", 1), |_| async {});
        Self { sim, nodes, clients, store, written: Rc::default(), longest_ms: Rc::default() }
    }

    /// Starts three nodes and produces continuously to a topic.
    pub fn under_load(seed: u64) -> Self {
        let three = Self::new(seed, &[]);
        three.create_topic();
        (0..3).for_each(|partition| three.write(partition));
        three.pause_ms();
        three
    }

    pub fn create_topic(&self) {
        let mut topic = NewTopic::new(TOPIC);
        (topic.partitions, topic.replication_factor) = (Some(3), Some(3));
        topic.configs.push(("min.insync.replicas".to_owned(), Some("2".to_owned())));
        self.create(topic);
    }

    pub fn create(&self, topic: NewTopic) {
        self.until(Self::all_serve);
        let clients = self.clients.clone();
        let config = self.client();
        self.sim.run_until(async move {
            let admin = Admin::from_properties(&clients, &config).unwrap();
            admin.create_topics(vec![topic], false).await.unwrap().remove(0).1.unwrap();
            admin.close();
        });
    }

    pub fn client(&self) -> Properties {
        let servers =
            self.nodes.iter().map(|node| node.address().to_string()).collect::<Vec<_>>().join(",");
        properties([("bootstrap.servers", servers.as_str())])
    }

    pub fn write(&self, partition: u8) {
        let runtime = self.clients.clone();
        let config = self.client();
        let written = self.written.clone();
        let longest_ms = self.longest_ms.clone();
        let writing = async move {
            let producer = Producer::from_properties(&runtime, &config).unwrap();
            loop {
                let began_ms = runtime.now().as_millis();
                producer
                    .send(Record::new(TOPIC, "value").with_partition(partition.into()))
                    .await
                    .unwrap();
                longest_ms.set(longest_ms.get().max(runtime.now().as_millis() - began_ms));
                written.borrow_mut()[usize::from(partition)] += 1;
                runtime.sleep(BETWEEN).await;
            }
        };
        let clients = self.clients.clone();
        self.sim.run_until(async move { clients.spawn_detached("writer", writing) });
    }

    /// Runs until the condition holds, and returns the elapsed milliseconds.
    #[track_caller]
    pub fn until(&self, holds: impl Fn(&Self) -> bool) -> u64 {
        let began = self.sim.elapsed();
        let passed_ms = || (self.sim.elapsed() - began).as_millis() as u64;
        while !holds(self) {
            assert!(
                passed_ms() < NEVER_MS,
                "{:?}",
                self.nodes.iter().map(Server::phase).collect::<Vec<_>>()
            );
            self.sim.run_for(POLL_INTERVAL);
        }
        passed_ms()
    }

    /// Acknowledged records by partition.
    pub fn acknowledged(&self) -> [u64; 3] {
        *self.written.borrow()
    }

    /// Waits until all partitions accept records. Returns the highest produce latency since the
    /// last call.
    pub fn pause_ms(&self) -> u64 {
        let before = self.acknowledged();
        self.until(|it| {
            it.written.borrow().iter().zip(before).all(|(now, before)| *now > before + 5)
        });
        self.longest_ms.take()
    }

    pub fn all_serve(&self) -> bool {
        self.nodes.iter().all(|node| node.phase() == Phase::Serving)
    }

    /// Finds a serving node that is the active controller if `is_active`, or a standby otherwise.
    pub fn find(&self, is_active: bool) -> Option<&Server> {
        let mut serving = self.nodes.iter().filter(|node| node.phase() == Phase::Serving);
        serving
            .find(|node| node.broker().is_some_and(|it| it.quorum.status().is_active == is_active))
    }

    pub fn image(&self) -> Option<Arc<Image>> {
        Some(self.find(true)?.broker()?.image())
    }

    pub fn all_partitions(&self, holds: impl Fn(&Partition) -> bool) -> bool {
        self.image().is_some_and(|image| {
            image.topics.by_name(TOPIC).unwrap().partitions().all(|(_, it)| holds(it))
        })
    }

    pub fn all_in_sync(&self) -> bool {
        self.all_serve() && self.all_partitions(|partition| partition.isr.len() == 3)
    }
}
