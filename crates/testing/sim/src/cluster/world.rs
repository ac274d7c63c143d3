//! The simulated cluster of one run: owns its nodes, and advances virtual time while checking
//! invariants.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{NodeId, TopicIdPartition};
use headwater_metadata::Image;
use headwater_runtime::Random;
use headwater_runtime::sim::{Node, Sim};

use super::copies::Damage;
use super::fault::Fault;
use super::files::Backup;
use super::isr::IsrWatch;
use super::nemesis::LIED_ABOUT;
use super::plan::Plan;
use super::quorum::{QuorumWatch, has_rejoined};
use super::replicas::{ReplicaWatch, look_at_disks};
use super::tiered::hazards::{self, BACKFILL_AGE_MS, Hazard, HazardState};
use super::tiered::watch::{self, TierWatch};
use super::{convergence, disks, operator};
use crate::client::Client;
use crate::history::{Counts, History};
use crate::invariants::{Violation, require};
use crate::routes::Routes;
use crate::server::{Phase, Server};
use crate::store::SimStore;

/// The interval between checks of all replicas.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// On average, one in this many invariant checks also inspects the contents of the nodes' disks.
const DISKS_ONE_IN: u64 = 12;
/// The maximum time that the simulation waits for any expected condition.
const PATIENCE: Duration = Duration::from_secs(60);
/// The maximum clock drift, in parts per million.
const DRIFT_PPM: u64 = 10_000;

/// The reason why a simulation run ends early.
pub(super) enum Abort {
    /// An invariant does not hold.
    Violation(Violation),
    /// The faults together exceed what replication protects against, so acknowledged records may be
    /// lost from here on.
    Unprotected(String),
}

impl From<Violation> for Abort {
    fn from(violation: Violation) -> Self {
        Self::Violation(violation)
    }
}

pub(super) struct World {
    pub sim: Sim,
    pub plan: Plan,
    pub random: Random,
    pub servers: Vec<Server>,
    pub client: Client,
    /// The simulated host on which the clients run.
    pub clients: Node,
    /// Nodes with disk errors in their current incarnation, which are therefore allowed to exit.
    pub ailing: BTreeSet<NodeId>,
    /// The nodes to restart as soon as their process has exited.
    pub wanted: BTreeSet<NodeId>,
    /// The active faults.
    pub outages: Vec<(NodeId, Fault)>,
    /// Nodes with a disk that has no free space at all.
    pub out_of_space: BTreeSet<NodeId>,
    /// Copies of each node's disks from before its last start.
    pub backups: BTreeMap<NodeId, Backup>,
    /// Damaged replicas, at most one per partition.
    pub damaged: BTreeMap<TopicIdPartition, Damage>,
    /// A disk was replaced or damaged since the cluster was last fully healthy.
    pub has_lost_copies: bool,
    /// A voter with a new disk that has not yet replaced its old entry in the voter set.
    pub rejoining: Option<NodeId>,
    /// The node that [may have silently lost records](Fault::comes_alone) since the cluster was
    /// last fully healthy.
    pub forgetful: Option<(NodeId, Fault)>,
    /// The newest metadata that any node has had.
    pub image: Option<Arc<Image>>,
    pub replicas: ReplicaWatch,
    pub store: Option<SimStore>,
    pub tiers: TierWatch,
    pub hazard: HazardState,
    isr: IsrWatch,
    quorum: QuorumWatch,
}

impl World {
    /// Creates and formats the nodes without starting them.
    pub(super) fn new(seed: u64, plan: Plan, mut random: Random) -> Self {
        let sim = Sim::with_config(seed, plan.ground.clone());
        let ids: BTreeSet<i32> =
            plan.roles.voters.iter().chain(&plan.roles.brokers).copied().collect();
        let store = plan.store_faults.as_ref().map(|_| SimStore::new(&sim, seed));
        let servers: Vec<Server> = ids
            .into_iter()
            .map(|id| Server::member(&sim, &plan.shape, &plan.roles, id).with_store(store.clone()))
            .collect();

        for server in &servers {
            sim.set_clock_drift(
                server.node(),
                random.below(2 * DRIFT_PPM) as i32 - DRIFT_PPM as i32,
            );
        }
        if plan.faults.contains(&Fault::FullDisk) {
            servers.iter().for_each(disks::clear);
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
            history: Rc::new(RefCell::new(History {
                replicated: true,
                tiered: store.is_some(),
                record_age_ms: if plan.hazard == Some(Hazard::Backfill) {
                    BACKFILL_AGE_MS
                } else {
                    0
                },
                ..History::default()
            })),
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
            outages: Vec::new(),
            out_of_space: BTreeSet::new(),
            backups: BTreeMap::new(),
            damaged: BTreeMap::new(),
            has_lost_copies: false,
            rejoining: None,
            forgetful: None,
            image: None,
            store,
            tiers: TierWatch::default(),
            hazard: HazardState::default(),
            isr: IsrWatch::default(),
            replicas: ReplicaWatch::default(),
            quorum: QuorumWatch::default(),
        }
    }

    pub(super) fn server(&self, id: NodeId) -> &Server {
        self.servers.iter().find(|server| server.id() == id).expect("a node of the plan")
    }

    /// Updates the report's counters.
    pub(super) fn count(&self, change: impl FnOnce(&mut Counts)) {
        change(&mut self.client.history.borrow_mut().counts);
    }

    /// Advances virtual time by `time`.
    pub(super) async fn pass(&mut self, time: Duration) -> Result<(), Abort> {
        let end = self.sim.elapsed() + time;
        while self.sim.elapsed() < end {
            self.tick().await?;
        }
        Ok(())
    }

    /// Runs the simulation until `missing`, which describes a condition that is still unmet,
    /// returns `None`.
    pub(super) async fn until(
        &mut self,
        missing: impl Fn(&Self) -> Option<String>,
    ) -> Result<(), Abort> {
        self.until_or("converges", missing).await
    }

    /// Like `until`, but reports a timeout as a violation of `invariant`.
    pub(super) async fn until_or(
        &mut self,
        invariant: &'static str,
        missing: impl Fn(&Self) -> Option<String>,
    ) -> Result<(), Abort> {
        let end = self.sim.elapsed() + PATIENCE;
        while let Some(what) = missing(self) {
            require(invariant, self.sim.elapsed() < end, || what)?;
            self.pass(2 * POLL_INTERVAL).await?;
        }
        Ok(())
    }

    /// Starts the nodes that do not run, and waits until all replicas are in sync and undamaged.
    pub(super) async fn wait_until_healthy(&mut self) -> Result<(), Abort> {
        self.wanted.extend(self.servers.iter().map(Server::id));
        self.tick().await?;
        let began = self.sim.elapsed();
        let mut interventions = 0;
        while let Some(what) = self.lack() {
            let waited = self.sim.elapsed() - began;
            require("converges", waited < PATIENCE, || what)?;
            if waited > operator::WAITS * (interventions + 1) {
                interventions += 1;
                operator::intervene(self)?;
            }
            self.pass(2 * POLL_INTERVAL).await?;
        }
        self.wanted.clear();
        (self.has_lost_copies, self.forgetful) = (false, None);
        self.client.tell(format_args!("the cluster has converged"));
        Ok(())
    }

    fn lack(&self) -> Option<String> {
        let unrepaired = |it: &Damage| format!("{} on node {} is not repaired", it.folder, it.node);
        let needs_repair = |it: &&Damage| !it.is_below_log_start(self.server(it.node));
        convergence::lack(&self.servers)
            .or_else(|| self.rejoining.map(|id| format!("node {id} has not become a voter again")))
            .or_else(|| self.damaged.values().find(needs_repair).map(unrepaired))
    }

    async fn tick(&mut self) -> Result<(), Abort> {
        self.sim.driver().sleep(POLL_INTERVAL).await;
        self.look()?;
        hazards::step(self);
        self.supervise()?;
        if self.random.chance(DISKS_ONE_IN) {
            self.note_recoveries();
            if !self.plan.faults.contains(&Fault::LyingDisk) {
                look_at_disks(&self.servers, &self.damaged, &mut self.random)?;
            }
        }
        Ok(())
    }

    /// Checks the invariants that hold at every moment.
    pub(super) fn look(&mut self) -> Result<(), Abort> {
        let images = self.image.take().into_iter().chain(convergence::newest_image(&self.servers));
        self.image = images.max_by_key(|image| image.provenance.offset);
        self.check_protected()?;
        self.quorum.look(&self.servers)?;
        let open = convergence::replicas(&self.servers);
        self.replicas.look(&self.servers, &open, &self.damaged, &self.client.history.borrow())?;
        if self.store.is_some() {
            watch::look(self, &open)?;
        }
        let Some(image) = &self.image else { return Ok(()) };
        let may_delay = self.outages.iter().any(|(_, fault)| fault.delays_requests());
        Ok(self.isr.look((self.sim.elapsed(), may_delay), image, &self.servers, &open)?)
    }

    /// Ends the simulation run if a partition now depends on a node on which an injected fault
    /// silently lost acknowledged records. Such a loss is survivable only while another replica
    /// stays in sync, and the other brokers can be fenced at any time, for example because their
    /// heartbeats went to that node.
    fn check_protected(&self) -> Result<(), Abort> {
        let Some((node, fault)) = self.forgetful else { return Ok(()) };
        for partition in self.assigned() {
            let state = &partition.registration;
            let was_lied_about =
                fault == Fault::LyingDisk && LIED_ABOUT.starts_with(&partition.folder);
            let is_last =
                state.replicas.contains(&node) && state.isr.iter().all(|other| *other == node);
            // Check whether the node has restarted and is in the ISR or ELR. The cluster then
            // assumes that it has all the records that it synced, which is wrong if its simulated
            // disk ignored the syncs.
            let is_trusted = self.server(node).broker().is_some()
                && (state.isr.contains(&node) || state.eligible_leader_replicas.contains(&node));
            let may_forget = was_lied_about || self.replicas.is_in_memory(partition.id);
            if (is_last && may_forget || is_trusted && was_lied_about)
                && !self.has_copy(&partition, node)
            {
                let folder = &partition.folder;
                return Err(Abort::Unprotected(format!(
                    "{folder} depends on node {node} after {fault:?}"
                )));
            }
        }
        Ok(())
    }

    /// Stops tracking damaged replicas that are repaired, and a controller with a new disk that has
    /// rejoined the voter set.
    fn note_recoveries(&mut self) {
        let mut damaged = std::mem::take(&mut self.damaged);
        damaged.retain(|_, damage| !damage.is_gone(self.server(damage.node)));
        self.damaged = damaged;
        let voters: Vec<_> =
            self.plan.roles.voters.iter().map(|id| self.server(NodeId(*id))).collect();
        self.rejoining = self.rejoining.filter(|id| !has_rejoined(self.server(*id), &voters));
    }

    /// Reaps and restarts node processes, like a service manager.
    fn supervise(&mut self) -> Result<(), Violation> {
        for server in &self.servers {
            let id = server.id();
            let has_failed_directory = self.outages.contains(&(id, Fault::FailedDirectory));
            match server.phase() {
                Phase::Stopped => {
                    self.count(|counts| counts.clean_stops += 1);
                    server.kill();
                }
                // Tolerate a failed shutdown on a node with a failed log directory, because the
                // shutdown may make the first write to it.
                Phase::StopFailed(_) if has_failed_directory => server.kill(),
                phase @ (Phase::Failed(_) | Phase::StopFailed(_)) => {
                    require("no_node_gives_up", self.ailing.contains(&id), || {
                        format!("node {id}: {phase:?}")
                    })?;
                    server.kill();
                }
                Phase::Off if self.wanted.remove(&id) => {
                    self.client.tell(format_args!("node {id} starts"));
                    self.count(|counts| counts.starts += 1);
                    if !self.out_of_space.contains(&id) {
                        self.ailing.remove(&id);
                    }
                    if self.plan.faults.contains(&Fault::RolledBackDirectory) {
                        self.backups.insert(id, Backup::of(self, server));
                    }
                    if has_failed_directory {
                        disks::fail_directory(server);
                    }
                    server.start(|_, _| async {});
                }
                _ => {}
            }

            let Some(broker) = server.broker().filter(|_| !self.ailing.contains(&id)) else {
                continue;
            };
            let failed =
                has_failed_directory.then(|| server.directories().swap_remove(disks::last(server)));
            let mut healthy =
                broker.data.all().filter(|directory| Some(&directory.path) != failed.as_ref());
            if let Some(why) = healthy.find_map(|directory| directory.failure()) {
                return Err(Violation {
                    invariant: "no_node_gives_up",
                    what: format!("a directory of node {id}: {why}"),
                });
            }
        }

        Ok(())
    }

    /// Ends all processes, to break the reference cycle between their tasks and the simulation.
    pub(super) fn end(&self) {
        self.client.history.borrow_mut().counts.failovers = self.replicas.failovers();
        self.count(|counts| {
            counts.store_faults = self.store.as_ref().map_or(0, SimStore::injected)
        });
        self.servers.iter().for_each(Server::kill);
        self.sim.kill(self.clients);
    }
}
