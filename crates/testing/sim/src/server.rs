//! A node under test: its machine, disks, configuration and process.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::config::node::NodeConfig;
use headwater_base::{NodeId, Uuid};
use headwater_broker::broker::Broker;
use headwater_broker::node::{self, StartOptions};
use headwater_controller::Bootstrap;
use headwater_log::disk::{Disk, MemDisk, OpenMode};
use headwater_metadata::MetadataVersion;
use headwater_raft::format::Format;
use headwater_raft::{Endpoint, METADATA_DIR, ReplicaKey, VoterNode, VoterSet};
use headwater_runtime::sim::{Node, Sim};
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Signal};

use crate::store::SimStore;

const CLUSTER_ID: &str = "c2ltdWxhdGVkLWNsdXN0ZQ";
const CLIENT_PORT: u16 = 9092;
const CONTROLLER_PORT: u16 = 9093;

/// Which nodes a cluster has, by their ids.
#[derive(Clone, Debug)]
pub struct Roles {
    /// The node ids of the metadata quorum's voters (the controllers).
    pub voters: Vec<i32>,
    /// The broker ids. A node may be both a broker and a controller.
    pub brokers: Vec<i32>,
    /// Whether the quorum's voters come from the configuration (`kraft.version` 0) instead of the
    /// metadata log.
    pub static_voters: bool,
    /// Feature levels other than `group.version` and `transaction.version`.
    pub features: BTreeMap<String, i16>,
}

impl Roles {
    /// Whether the cluster can survive the loss of node `id`'s disks: the node is not a voter, or
    /// the quorum is dynamic and has at least three voters.
    #[must_use]
    pub fn can_replace(&self, id: i32) -> bool {
        !self.voters.contains(&id) || (self.voters.len() > 2 && !self.static_voters)
    }

    /// The name and value of the setting by which nodes find the quorum.
    fn quorum(&self) -> (&'static str, String) {
        let listed =
            |entry: fn(&i32) -> String| self.voters.iter().map(entry).collect::<Vec<_>>().join(",");
        match self.static_voters {
            true => (
                "controller.quorum.voters",
                listed(|id| format!("{id}@node{id}:{CONTROLLER_PORT}")),
            ),
            false => (
                "controller.quorum.bootstrap.servers",
                listed(|id| format!("node{id}:{CONTROLLER_PORT}")),
            ),
        }
    }
}

/// The state of the node's process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Phase {
    /// No process is running.
    Off,
    /// The node is loading its metadata and logs.
    Starting,
    /// The node is serving requests.
    Serving,
    /// The node is shutting down.
    Stopping,
    /// The node has shut down cleanly.
    Stopped,
    /// The node exited with this error while it was starting or serving.
    Failed(String),
    /// The shutdown failed with this error.
    StopFailed(String),
}

/// The node parameters that vary between runs.
#[derive(Clone, Debug)]
pub struct Shape {
    /// The number of executor threads that serve connections on each simulated node.
    pub cores: usize,
    /// The number of log directories on each simulated node.
    pub directories: usize,
    /// Configuration beyond what every node needs.
    pub overrides: BTreeMap<String, String>,
    /// The finalized level of `transaction.version`.
    pub transaction_version: i16,
}

#[derive(Clone)]
pub struct Server {
    sim: Sim,
    node: Node,
    config: NodeConfig,
    roots: Vec<String>,
    store: Option<SimStore>,
    phase: Rc<RefCell<Phase>>,
    broker: Rc<RefCell<Option<Arc<Broker>>>>,
}

impl Server {
    /// Creates a simulated single-node server with formatted disks, without starting it.
    #[must_use]
    pub fn new(sim: &Sim, shape: &Shape) -> Self {
        let alone = Roles {
            voters: vec![1],
            brokers: vec![1],
            static_voters: false,
            features: BTreeMap::new(),
        };
        Self::member(sim, shape, &alone, 1)
    }

    /// Creates cluster member `id` with formatted disks, without starting it.
    #[must_use]
    pub fn member(sim: &Sim, shape: &Shape, roles: &Roles, id: i32) -> Self {
        let node = sim.add_node(&format!("node{id}"), shape.cores);
        let roots: Vec<String> =
            (0..shape.directories.max(1)).map(|index| format!("/data{index}")).collect();
        let config = config(id, roles, &roots, &shape.overrides);
        let server = Self {
            sim: sim.clone(),
            node,
            config,
            roots,
            store: None,
            phase: Rc::new(RefCell::new(Phase::Off)),
            broker: Rc::default(),
        };
        for (index, disk) in server.disks().iter().enumerate() {
            format_disk(disk, roles, id, index as u64, shape.transaction_version);
        }
        server
    }

    /// Sets the object store for tiered storage.
    #[must_use]
    pub fn with_store(self, store: Option<SimStore>) -> Self {
        Self { store, ..self }
    }

    /// Replaces all disks of a stopped node with freshly formatted ones. Each `number` yields
    /// different directory ids.
    pub fn replace_disks(&self, roles: &Roles, number: u64) {
        (0..self.roots.len()).for_each(|index| self.replace_disk(roles, index, number));
    }

    /// Replaces the disk of one log directory with a freshly formatted one.
    pub fn replace_disk(&self, roles: &Roles, index: usize, number: u64) {
        let root = &self.roots[index];
        self.sim.replace_disk(self.node, root);
        format_disk(
            &self.sim.disk(self.node, root),
            roles,
            self.id().0,
            (number + 1) << 8 | index as u64,
            0,
        );
    }

    /// Replaces a log directory of a node that is off with the files of `backup`.
    pub fn restore_disk(&self, index: usize, backup: &MemDisk) {
        let root = &self.roots[index];
        self.sim.replace_disk(self.node, root);
        crate::damage::copy_tree(backup, &self.sim.disk(self.node, root), "")
            .expect("disks without faults");
    }

    /// `node.id`.
    #[must_use]
    pub fn id(&self) -> NodeId {
        self.config.node_id
    }

    /// The broker's shared state, once the node is serving.
    #[must_use]
    pub fn broker(&self) -> Option<Arc<Broker>> {
        self.broker.borrow().clone()
    }

    /// Where clients connect.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.sim.address(self.node, CLIENT_PORT)
    }

    /// Returns the simulator's handle for the host on which this server runs.
    #[must_use]
    pub fn node(&self) -> Node {
        self.node
    }

    /// The disks, one per log directory. The first holds the metadata log.
    #[must_use]
    pub fn disks(&self) -> Vec<MemDisk> {
        self.roots.iter().map(|root| self.sim.disk(self.node, root)).collect()
    }

    /// The log directories, by their paths.
    #[must_use]
    pub fn directories(&self) -> Vec<String> {
        self.roots.clone()
    }

    /// The current state of the node's process.
    #[must_use]
    pub fn phase(&self) -> Phase {
        self.phase.borrow().clone()
    }

    /// Starts the simulated node's process. Once the node serves requests, the test callback
    /// `disturb` runs alongside it with access to the broker's shared state.
    pub fn start<F>(&self, disturb: impl FnOnce(Runtime, Arc<Broker>) -> F + 'static)
    where
        F: Future<Output = ()> + 'static,
    {
        let phase = self.phase.clone();
        let config = self.config.clone();
        *phase.borrow_mut() = Phase::Starting;
        let shared = self.broker.clone();
        let store = self.store.clone();
        let disturb = move |runtime, broker: Arc<Broker>| {
            shared.replace(Some(broker.clone()));
            disturb(runtime, broker)
        };
        self.sim.start(self.node, move |runtime| async move {
            let object_store = store.map(|store| store.client(&runtime, config.node_id.0));
            let options = StartOptions { object_store, ..StartOptions::default() };
            let ended = run_node(&runtime, config, options, &phase, disturb).await;
            *phase.borrow_mut() = ended;
        });
    }

    /// Sends the termination signal; [`Phase::Stopped`] follows.
    pub fn stop(&self) {
        self.sim.signal(self.node, Signal::Terminate);
    }

    /// Ends the process, if there is one; what it wrote stays in the page cache.
    pub fn kill(&self) {
        self.sim.kill(self.node);
        self.broker.take();
        *self.phase.borrow_mut() = Phase::Off;
    }

    /// Simulates a power loss on this node: its process ends, and unsynced writes may be lost.
    pub fn power_loss(&self) {
        self.sim.power_loss(self.node);
        self.broker.take();
        *self.phase.borrow_mut() = Phase::Off;
    }
}

/// Runs the node from start to exit, as the command-line binary does.
async fn run_node<F>(
    runtime: &Runtime,
    config: NodeConfig,
    options: StartOptions,
    phase: &RefCell<Phase>,
    disturb: impl FnOnce(Runtime, Arc<Broker>) -> F,
) -> Phase
where
    F: Future<Output = ()> + 'static,
{
    let mut node = match select2(
        runtime.shutdown_signal(),
        node::start_with(runtime, config, options),
    )
    .await
    {
        Either::First(_) => return Phase::Failed("stopped while starting".to_owned()),
        Either::Second(Ok(node)) => node,
        Either::Second(Err(error)) => return Phase::Failed(error.to_string()),
    };

    *phase.borrow_mut() = Phase::Serving;
    let disturbing = disturb(runtime.clone(), node.broker().clone());
    runtime.spawn_detached("disturbance", disturbing);
    match select2(runtime.shutdown_signal(), node.failed()).await {
        Either::First(_) => {}
        Either::Second(why) => return Phase::Failed(why),
    }

    *phase.borrow_mut() = Phase::Stopping;
    match node.stop().await {
        Ok(()) => Phase::Stopped,
        Err(error) => Phase::StopFailed(error.to_string()),
    }
}

fn config(
    id: i32,
    roles: &Roles,
    roots: &[String],
    overrides: &BTreeMap<String, String>,
) -> NodeConfig {
    let parts = [
        ("broker", "PLAINTEXT", CLIENT_PORT, &roles.brokers),
        ("controller", "CONTROLLER", CONTROLLER_PORT, &roles.voters),
    ];
    let (own, listeners): (Vec<_>, Vec<_>) = parts
        .into_iter()
        .filter(|(.., nodes)| nodes.contains(&id))
        .map(|(role, listener, port, _)| (role, format!("{listener}://node{id}:{port}")))
        .unzip();

    let mut texts: BTreeMap<String, String> = [
        ("node.id", id.to_string()),
        ("process.roles", own.join(",")),
        ("listeners", listeners.join(",")),
        ("controller.listener.names", "CONTROLLER".to_owned()),
        roles.quorum(),
        (
            "controller.quorum.auto.join.enable",
            (roles.voters.contains(&id) && roles.can_replace(id)).to_string(),
        ),
        ("log.dirs", roots.join(",")),
        ("headwater.metrics.listener", "off".to_owned()),
        // The invariants take a topic's replication from its scenario, or else assume Kafka's.
        ("default.replication.factor", "1".to_owned()),
        ("min.insync.replicas", "1".to_owned()),
    ]
    .into_iter()
    .map(|(name, value)| (name.to_owned(), value))
    .collect();
    texts.extend(overrides.clone());

    NodeConfig::parse(&texts).expect("the scenario's configuration is valid").0
}

fn directory_id(node: i32, index: u64) -> Uuid {
    let place = index | u64::from(node.unsigned_abs() - 1) << 32;
    Uuid::from_random(0x5851_F42D_4C95_7F2D ^ place, 0x1405_7B7E_F767_814F)
}

/// Formats a node's simulated disk: durably writes the files that `headwater storage format` would
/// create.
fn format_disk(disk: &MemDisk, roles: &Roles, node: i32, index: u64, transaction_version: i16) {
    let voter = |id: &i32| VoterNode {
        key: ReplicaKey::new(NodeId(*id), directory_id(*id, 0)),
        endpoints: vec![Endpoint {
            name: "CONTROLLER".to_owned(),
            host: format!("node{id}"),
            port: CONTROLLER_PORT,
        }],
        min_kraft_version: 0,
        max_kraft_version: 1,
    };
    let voters = VoterSet::new(roles.voters.iter().map(voter));

    let mut features = roles.features.clone();
    features.insert("group.version".to_owned(), 1);
    features.insert("streams.version".to_owned(), 1);
    if transaction_version > 0 {
        features.insert("transaction.version".to_owned(), transaction_version);
    }
    let records: Vec<Vec<u8>> =
        Bootstrap::new(MetadataVersion::DEFAULT, &features, &BTreeMap::new())
            .records()
            .iter()
            .map(|record| record.to_value().expect("a record of the protocol"))
            .collect();

    let format = Format {
        cluster_id: CLUSTER_ID,
        node_id: NodeId(node),
        bootstrap_records: &records,
        initial_voters: Some(&voters),
        now_ms: 1_700_000_000_000,
    };

    let holds_metadata = index == 0 && roles.voters.contains(&node) && !roles.static_voters;
    if holds_metadata {
        disk.create_dir(METADATA_DIR).expect("an empty disk");
    }
    for file in format.files(directory_id(node, index), holds_metadata) {
        let handle = disk.open(&file.path, OpenMode::CreateNew).expect("an empty disk");
        handle.write_at(&file.content, 0).expect("a disk without faults");
        handle.sync_data().expect("a disk without faults");
    }
    if holds_metadata {
        disk.sync_dir(METADATA_DIR).expect("a disk without faults");
    }
    disk.sync_dir("").expect("a disk without faults");
}
