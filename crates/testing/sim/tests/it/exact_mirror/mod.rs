//! Runs the exact mirror between two clusters of three nodes while nodes, links and the mirror
//! itself fail, and then switches over. A consumer must find the source's committed records at the
//! same offsets in the target. `HEADWATER_FIRST_SEED` and `HEADWATER_SEEDS` select the seeds.

mod ages;
mod comparison;
mod workload;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Producer, Record};
use headwater_controller::features::ELIGIBLE_LEADER_REPLICAS;
use headwater_operations::mirror::{Mirror, MirrorOptions};
use headwater_operations::planner::Choices;
use headwater_operations::{Observer, Result};
use headwater_runtime::Runtime;
use headwater_runtime::sim::{Node, Sim};
use headwater_sim::server::{Phase, Roles, Server, Shape};
use headwater_testkit::{Random, seeds};

use self::workload::Workload;
use crate::three::{POLL_INTERVAL, start};

const FAULTS: usize = 8;
const DEFAULT_TOMBSTONE_LIFETIME_MS: i64 = 86_400_000;
/// The virtual time that the clusters get to recover from the last fault.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(120);
const NODE_SETTINGS: [(&str, &str); 5] = [
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
    ("min.insync.replicas", "2"),
    ("log.cleaner.backoff.ms", "1000"),
    ("auto.create.topics.enable", "false"),
];

struct Cluster(Vec<Server>);

impl Cluster {
    fn start(
        sim: &Sim,
        ids: [i32; 3],
        transaction_version: i16,
        settings: &[(&str, &str)],
    ) -> Self {
        let features = BTreeMap::from([(ELIGIBLE_LEADER_REPLICAS.to_owned(), 1)]);
        let roles =
            Roles { voters: ids.into(), brokers: ids.into(), static_voters: false, features };
        let overrides = properties(NODE_SETTINGS.iter().chain(settings).copied());
        let shape = Shape { cores: 1, directories: 1, overrides, transaction_version };

        let nodes = Vec::from(ids.map(|id| Server::member(sim, &shape, &roles, id)));
        nodes.iter().for_each(start);
        Self(nodes)
    }

    fn serves(&self) -> bool {
        self.0.iter().all(|node| node.phase() == Phase::Serving)
    }

    fn client(&self) -> Properties {
        let servers = Vec::from_iter(self.0.iter().map(|node| node.address().to_string()));
        properties([("bootstrap.servers", servers.join(",").as_str())])
    }
}

struct World {
    sim: Sim,
    source: Cluster,
    target: Cluster,
    mirror_host: Node,
    /// The errors with which the mirror has stopped a topic or exited. No fault here justifies one.
    failures: Rc<RefCell<BTreeSet<String>>>,
}

fn new_mirror(runtime: &Runtime, [source, target]: &[Properties; 2]) -> Mirror<'static> {
    let options = MirrorOptions {
        has_topic: &|_| true,
        has_group: &|_| true,
        is_partial: false,
        replication_factor: Some(3),
        choices: Choices::default(),
    };
    Mirror::new(runtime, source, target, options).unwrap()
}

impl World {
    fn new(seed: u64, settings: &[(&str, &str)]) -> Self {
        let sim = Sim::new(seed);
        let transaction_version = if seed.is_multiple_of(2) { 2 } else { 0 };
        let source = Cluster::start(&sim, [1, 2, 3], transaction_version, settings);
        let target = Cluster::start(&sim, [4, 5, 6], 0, settings);
        let mirror_host = sim.add_node("mirror", 1);
        Self { sim, source, target, mirror_host, failures: Rc::default() }
    }

    fn clients(&self) -> [Properties; 2] {
        [self.source.client(), self.target.client()]
    }

    #[track_caller]
    fn until(&self, holds: impl Fn() -> bool) {
        let deadline = self.sim.elapsed() + RECOVERY_TIMEOUT;
        while !holds() {
            assert!(self.sim.elapsed() < deadline, "the wait has timed out");
            self.sim.run_for(POLL_INTERVAL);
        }
    }

    fn restart_mirror(&self) {
        let (clients, failures) = (self.clients(), Rc::clone(&self.failures));
        self.sim.kill(self.mirror_host);
        self.sim.start(self.mirror_host, async move |runtime| {
            let mut mirror = new_mirror(&runtime, &clients);
            let running = mirror.run(|status| {
                // The mirror waits with a new copy while a broker of the target is stopped.
                let lasting = status.failures.iter().filter(|it| !it.contains("cannot create"));
                failures.borrow_mut().extend(lasting.cloned());
                ControlFlow::Continue(())
            });
            let error = running.await.unwrap_err();
            failures.borrow_mut().insert(format!("The mirror has exited: {error}"));
        });
    }

    /// Injects one fault, and ends it. The next one can begin before the cluster has recovered.
    fn inject_fault(&self, random: &mut Random) {
        self.inject_one_of(6, random);
    }

    /// Injects a fault that does not involve the mirror, and ends it.
    fn inject_node_fault(&self, random: &mut Random) {
        self.inject_one_of(3, random);
    }

    fn inject_one_of(&self, kinds: usize, random: &mut Random) {
        let cluster = *random.pick(&[&self.source, &self.target]);
        let server = random.pick(&cluster.0);
        // Only a long fault ends a broker's session, and so moves its leaderships.
        let longest_ms = if random.one_in(4) { 12_000 } else { 1_000 };
        let duration = Duration::from_millis(random.below(longest_ms) as u64);

        match random.below(kinds) {
            0 => {
                server.kill();
                self.sim.run_for(duration);
                start(server);
            }
            1 => {
                server.power_loss();
                self.sim.run_for(duration);
                start(server);
            }
            2 => {
                let peers = cluster.0.iter().filter(|it| it.id() != server.id());
                peers.clone().for_each(|it| self.sim.set_link(server.node(), it.node(), false));
                self.sim.run_for(duration);
                peers.for_each(|it| self.sim.set_link(server.node(), it.node(), true));
            }
            // The node executes the mirror's requests, but its responses are lost.
            3 => {
                self.sim.set_direction(server.node(), self.mirror_host, false);
                self.sim.run_for(duration);
                self.sim.reset_connections(server.node(), self.mirror_host);
                self.sim.set_direction(server.node(), self.mirror_host, true);
            }
            4 => {
                self.sim.kill(self.mirror_host);
                self.sim.run_for(duration);
                self.restart_mirror();
            }
            _ => self.restart_mirror(),
        }
    }
}

pub struct Silent;

impl Observer for Silent {
    fn say(&mut self, _: &str) {}

    fn progress(&mut self, _: &str, _: u64, _: u64) {}
}

/// Switches over as soon as the plan has no blockers.
async fn switch_over(runtime: Runtime, clients: [Properties; 2]) -> Result<()> {
    let deadline = runtime.now() + RECOVERY_TIMEOUT;
    let mut mirror = new_mirror(&runtime, &clients);
    let plan = loop {
        let plan = mirror.plan_switch().await.unwrap();
        if plan.blockers.is_empty() {
            break plan;
        }
        assert!(runtime.now() < deadline, "{:?}", plan.blockers);
    };
    mirror.switch(&plan, false, &mut Silent).await.map(drop)
}

fn run(seed: u64) {
    let mut random = Random::new(seed);
    let world = World::new(seed, &[]);
    let sim = &world.sim;
    world.until(|| world.source.serves() && world.target.serves());

    let runtime = sim.start(sim.add_node("clients", 1), |_| async {});
    let workload = sim.run_until(Workload::start(runtime.clone(), world.source.client(), seed));
    sim.run_for(Duration::from_millis(random.below(2_000) as u64));
    world.restart_mirror();
    for _ in 0..FAULTS {
        sim.run_for(Duration::from_millis(random.below(1_500) as u64));
        world.inject_fault(&mut random);
    }

    workload.stop();
    world.until(|| workload.has_ended() && world.source.serves() && world.target.serves());
    sim.kill(world.mirror_host);
    assert_eq!(*world.failures.borrow(), BTreeSet::new());

    sim.run_until(switch_over(runtime.clone(), world.clients())).unwrap();
    sim.run_until(comparison::check(
        runtime,
        world.clients(),
        workload,
        DEFAULT_TOMBSTONE_LIFETIME_MS,
    ));
}

fn for_each_seed(default_count: u64, run: impl Fn(u64)) {
    for seed in seeds(default_count) {
        println!("seed {seed}");
        run(seed);
    }
}

#[test]
fn the_target_has_the_sources_records_at_their_offsets() {
    for_each_seed(8, run);
}

/// The source's leader deletes records, and fails before its followers have deleted them.
#[test]
fn a_log_start_that_moves_back_does_not_stop_the_copy() {
    run(10_044);
}

#[test]
fn a_switch_over_copies_the_records_that_a_deposed_leader_lacks() {
    let world = World::new(0, &[]);
    world.until(|| world.source.serves() && world.target.serves());
    let runtime = world.sim.start(world.sim.add_node("clients", 1), |_| async {});

    let (sim, target) = (world.sim.clone(), world.target.client());
    let nodes = Vec::from_iter(world.source.0.iter().map(Server::node));
    let [at_deposed, at_other] = [0, 1].map(|index| {
        properties([("bootstrap.servers", world.source.0[index].address().to_string().as_str())])
    });

    world.sim.run_until(async move {
        let topic = NewTopic { assignments: [(0, vec![1, 2, 3])].into(), ..NewTopic::new("t") };
        let admin = Admin::from_properties(&runtime, &at_other).unwrap();
        admin.create_topics(vec![topic], false).await.unwrap().remove(0).1.unwrap();
        runtime.sleep(Duration::from_secs(1)).await;

        nodes[1..].iter().for_each(|other| sim.set_link(nodes[0], *other, false));
        runtime.sleep(Duration::from_secs(20)).await;
        let producer = Producer::from_properties(&runtime, &at_other).unwrap();
        producer.send(Record::new("t", "value")).await.unwrap();

        switch_over(runtime.clone(), [at_deposed, target.clone()]).await.unwrap();
        let producer = Producer::from_properties(&runtime, &target).unwrap();
        assert_eq!(producer.send(Record::new("t", "value")).await.unwrap().offset, 1);
    });
}
