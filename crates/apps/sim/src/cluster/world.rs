//! The nodes of one seed, and the passing of time under watch.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::NodeId;
use headwater_runtime::Random;
use headwater_runtime::sim::{Node, Sim};

use super::fault::Fault;
use super::plan::Plan;
use super::quorum::QuorumWatch;
use super::replicas::{ReplicaWatch, look_at_disks};
use super::whole;
use crate::client::Client;
use crate::history::History;
use crate::invariants::{Violation, require};
use crate::routes::Routes;
use crate::server::{Phase, Server};

/// Time between two looks at all replicas.
const LOOK: Duration = Duration::from_millis(20);
/// One look in so many goes to the disks too.
const DISKS_ONE_IN: u64 = 12;
/// Time in which whatever is waited for must happen.
const PATIENCE: Duration = Duration::from_secs(60);
/// Clocks run faster or slower by up to so many millionths.
const DRIFT_PPM: u64 = 10_000;

pub(super) struct World {
    pub sim: Sim,
    pub plan: Plan,
    pub random: Random,
    pub servers: Vec<Server>,
    pub client: Client,
    /// The machine of the clients.
    pub clients: Node,
    /// Nodes whose disks give errors in their present life, so that they may give up.
    pub ailing: BTreeSet<NodeId>,
    /// Nodes that start as soon as their process has ended.
    pub wanted: BTreeSet<NodeId>,
    /// When a voter last came back from a power loss.
    pub voter_mended: Option<Duration>,
    replicas: ReplicaWatch,
    quorum: QuorumWatch,
}

impl World {
    /// Formatted nodes that are off.
    pub(super) fn new(seed: u64, plan: Plan, mut random: Random) -> Self {
        let sim = Sim::with_config(seed, plan.ground.clone());
        let ids: BTreeSet<i32> = plan.roles.voters.iter().chain(&plan.roles.brokers).copied().collect();
        let servers: Vec<Server> =
            ids.into_iter().map(|id| Server::member(&sim, &plan.shape, &plan.roles, id)).collect();
        for server in &servers {
            sim.set_clock_drift(server.node(), random.below(2 * DRIFT_PPM) as i32 - DRIFT_PPM as i32);
        }
        let clients = sim.add_node("clients", 1);
        let brokers = servers
            .iter()
            .map(|server| (server.id().0, server.address()))
            .filter(|(id, _)| plan.roles.brokers.contains(id));
        let routes = Routes::new(brokers.collect());
        let client = Client {
            runtime: sim.start(clients, |_| async {}),
            address: routes.any(0),
            routes: Some(Rc::new(routes)),
            history: Rc::new(RefCell::new(History { replicated: true, ..History::default() })),
        };
        Self {
            sim,
            plan,
            random,
            servers,
            client,
            clients,
            ailing: BTreeSet::new(),
            wanted: BTreeSet::new(),
            voter_mended: None,
            replicas: ReplicaWatch::default(),
            quorum: QuorumWatch::default(),
        }
    }

    /// Lets so much time pass.
    pub(super) async fn pass(&mut self, time: Duration) -> Result<(), Violation> {
        let end = self.sim.elapsed() + time;
        while self.sim.elapsed() < end {
            self.tick().await?;
        }
        Ok(())
    }

    /// Lets time pass until nothing is `missing` any more.
    pub(super) async fn until(&mut self, missing: impl Fn(&Self) -> Option<String>) -> Result<(), Violation> {
        let end = self.sim.elapsed() + PATIENCE;
        while let Some(what) = missing(self) {
            require("converges", self.sim.elapsed() < end, || what)?;
            self.pass(2 * LOOK).await?;
        }
        Ok(())
    }

    /// Starts the nodes that do not run, and waits until all replicas are in sync.
    pub(super) async fn become_whole(&mut self) -> Result<(), Violation> {
        self.wanted.extend(self.servers.iter().map(Server::id));
        self.tick().await?;
        self.until(|world| whole::lack(&world.servers)).await?;
        self.wanted.clear();
        self.client.tell(format_args!("the cluster is whole"));
        Ok(())
    }

    async fn tick(&mut self) -> Result<(), Violation> {
        self.sim.driver().sleep(LOOK).await;
        self.supervise()?;
        self.quorum.look(&self.servers)?;
        self.replicas.look(&self.servers)?;
        if self.random.chance(DISKS_ONE_IN) && !self.plan.faults.contains(&Fault::LyingDisk) {
            look_at_disks(&self.servers, &mut self.random)?;
        }
        Ok(())
    }

    /// Does what a service manager does.
    fn supervise(&mut self) -> Result<(), Violation> {
        for server in &self.servers {
            let id = server.id();
            match server.phase() {
                Phase::Stopped => {
                    self.client.history.borrow_mut().counts.clean_stops += 1;
                    server.kill();
                }
                Phase::Failed(why) => {
                    require("no_node_gives_up", self.ailing.contains(&id), || format!("node {id}: {why}"))?;
                    server.kill();
                }
                Phase::Off if self.wanted.remove(&id) => {
                    self.client.tell(format_args!("node {id} starts"));
                    self.client.history.borrow_mut().counts.starts += 1;
                    self.ailing.remove(&id);
                    server.start(|_, _| async {});
                }
                _ => {}
            }
            if let Some(broker) = server.broker()
                && let Some(why) = broker.data.all().find_map(|directory| directory.failure())
            {
                require("no_node_gives_up", self.ailing.contains(&id), || {
                    format!("a directory of node {id}: {why}")
                })?;
            }
        }
        Ok(())
    }

    /// Ends all processes: their tasks hold the world, which holds them.
    pub(super) fn end(&self) {
        self.client.history.borrow_mut().counts.failovers = self.replicas.failovers();
        self.servers.iter().for_each(Server::kill);
        self.sim.kill(self.clients);
    }
}
