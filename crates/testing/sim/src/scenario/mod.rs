//! Runs one single-node seed: the node, its clients, its crashes and the final invariant checks.
//!
//! ```text
//! workloads run ───────────────────────────────→ finish pending work
//! start, crash, start, crash, …  fault-free start │ read all │ clean stop, start │ read all │ invariants
//! ```

mod incarnation;
mod stuck;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::PlantedBug;
use headwater_runtime::sim::{Node, Sim, SimConfig};
use headwater_runtime::{Random, TaskHandle};

use crate::client::Client;
use crate::faults::{self, Swarm};
use crate::history::{Counts, History, Retention};
use crate::invariants::{self, Violation};
use crate::server::{Phase, Server};
use crate::workload::churn::churn;
use crate::workload::delete_records::delete_records;
use crate::workload::groups;
use crate::workload::last_read::read_all;
use crate::workload::topics::{NewTopic, create};
use crate::workload::{
    Stage, Switch, Topic, audit, consumer, moves, producer, retention, transactions,
};
use stuck::Stuck;

/// The first number assigned to the simulated producers that write to short-lived topics.
const PASSING_PRODUCERS: u32 = 1_000;
/// The virtual-time limit for a fault-free node to start serving and for clients to finish.
const REST: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The virtual time for which clients run without faults.
const WORK: Duration = Duration::from_millis(60);

/// A bug that is planted to verify that an invariant detects it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Planted {
    /// The simulation runs without an injected bug.
    #[default]
    Nothing,
    /// Injected bug: syncs of partition files report success without making any data durable.
    SyncsLie,
    /// Injected bug: records are treated as durable although they were acknowledged before being
    /// synced to disk.
    MemoryTakenForDisk,
    /// Injected bug: producers send no sequence numbers, although the checker treats them as
    /// idempotent.
    NoSequences,
    /// Injected bug: disk syncs of committed consumer offsets report success but make nothing
    /// durable.
    OffsetsSyncsLie,
    /// Injected bug: the group leader assigns the same partition to two members.
    AssignsTwice,
    /// Injected bug: topics retain only a tenth of the bytes that the checker expects.
    KeepsTooLittle,
    /// Injected bug: topics retain records for only a tenth of the time that the checker expects.
    KeepsTooShortly,
    /// Topics retain records past their retention limit.
    KeepsTooMuch,
    /// Syncs of the log start offset checkpoint succeed and make nothing durable.
    StartsSyncsLie,
    /// Partitions are moved to the wrong log directory.
    MovesElsewhere,
    /// Injected bug: data appended during a sync is wrongly treated as synced.
    SyncsForget,
    /// A bug injected into Headwater's own code, rather than into the simulation.
    InProduct(PlantedBug),
}

/// The result of running a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The random seed of the simulation run.
    pub seed: u64,
    /// Hash of everything that happened.
    pub trace_hash: u64,
    /// The number of events in the hashed trace.
    pub trace_events: u64,
    /// The run's counters.
    pub counts: Counts,
    /// Invariants that did not hold.
    pub violations: Vec<Violation>,
}

/// The simulation state of one seed.
pub(crate) struct World {
    pub(crate) sim: Sim,
    pub(crate) server: Server,
    pub(crate) clients: Node,
    pub(crate) client: Client,
    pub(crate) history: Rc<RefCell<History>>,
    pub(crate) swarm: Swarm,
    pub(crate) random: Random,
    /// The random stream for record deletion, retention and log directory moves.
    reshaping: Random,
    planted: Planted,
    transactions: Option<transactions::Plan>,
    /// The topic that transactions write to, once it is created.
    transactional: Rc<RefCell<Option<Topic>>>,
}

impl World {
    /// Prints a line of the simulation log, if `HEADWATER_STORY=1` is set.
    pub(crate) fn tell(&self, what: std::fmt::Arguments<'_>) {
        self.client.tell(what);
    }
}

/// Runs the single-node simulation for a seed.
#[must_use]
pub fn run(seed: u64, planted: Planted) -> Report {
    run_with(seed, planted, |swarm| match planted {
        Planted::Nothing => swarm,
        Planted::OffsetsSyncsLie | Planted::AssignsTwice => Swarm {
            kills: false,
            power_losses: true,
            stops: false,
            groups: 2,
            incarnations: 4,
            ..swarm
        },
        Planted::KeepsTooLittle | Planted::KeepsTooShortly => {
            Swarm { kills: true, shrinks: true, ..Swarm::none(2) }
        }
        Planted::KeepsTooMuch => Swarm { kills: true, ..Swarm::none(1) },
        Planted::StartsSyncsLie => Swarm { power_losses: true, shrinks: true, ..Swarm::none(4) },
        Planted::MovesElsewhere => Swarm { kills: true, moves: true, ..Swarm::none(2) },
        Planted::InProduct(bug) => faults_for_bug(bug),
        _ => Swarm { kills: false, power_losses: true, stops: false, ..swarm },
    })
}

/// The faults that expose a planted transaction bug.
fn faults_for_bug(bug: PlantedBug) -> Swarm {
    let swarm = Swarm { transactions: true, ..Swarm::none(3) };
    match bug {
        // Inject power losses, because only they lose a commit or abort decision that was
        // acknowledged before it was synced.
        PlantedBug::AnswersBeforeDecision => {
            Swarm { power_losses: true, incarnations: 16, ..swarm }
        }
        // Crash often, because this bug shows only if a crash falls between a transaction's commit
        // or abort decision and its markers.
        PlantedBug::PreparedForgotten => {
            Swarm { kills: true, power_losses: true, steps: 3, incarnations: 16, ..swarm }
        }
        _ => Swarm { kills: true, power_losses: true, ..swarm },
    }
}

/// Runs the simulation for `seed`, after letting `choose` modify the randomly selected faults.
#[must_use]
pub fn run_with(seed: u64, planted: Planted, choose: impl FnOnce(Swarm) -> Swarm) -> Report {
    let mut random = Random::new(seed ^ 0x5EED_0F5E_ED00);
    let mut reshaping = Random::new(seed ^ 0x5EED_0F5E_ED01);
    let rolled = Swarm::roll(&mut random).reshaping(&mut reshaping);
    let mut transacting = Random::new(seed ^ 0x5EED_0F5E_ED03);
    let rolled =
        rolled.stepping(&mut Random::new(seed ^ 0x5EED_0F5E_ED02)).transacting(&mut transacting);
    let swarm = choose(rolled);

    let sim = Sim::with_config(
        seed,
        SimConfig {
            step_one_in: swarm.steps,
            syncs_forget: planted == Planted::SyncsForget,
            planted: match planted {
                Planted::InProduct(bug) => bug,
                _ => PlantedBug::Nothing,
            },
            ..faults::sim_config(&mut random)
        },
    );

    let mut shape = faults::shape(&mut random);
    faults::reshape(&swarm, &mut reshaping, &mut shape);
    let transactions = swarm.transactions.then(|| swarm.transaction_plan(&mut transacting));
    if let Some(plan) = &transactions {
        faults::transact(plan, &mut transacting, &mut shape);
    }
    if swarm.journal {
        crate::journal::enable(seed, &mut shape);
    }

    let server = Server::new(&sim, &shape);
    plant_in_disks(planted, &server);
    let clients = sim.add_node("clients", 1);
    let runtime = sim.start(clients, |_| async {});
    let history = Rc::new(RefCell::new(History::default()));
    let client =
        Client { runtime, address: server.address(), routes: None, history: history.clone() };
    let world = World {
        sim: sim.clone(),
        server,
        clients,
        client,
        history: history.clone(),
        swarm,
        random,
        reshaping,
        planted,
        transactions,
        transactional: Rc::default(),
    };

    let trace = sim.run_until(async move {
        let sim = world.sim.clone();
        let node = world.server.node();
        let clients = world.clients;
        play(world).await;
        let trace = (sim.trace_hash(), sim.trace_events());
        // Kill both simulated machines, because their tasks and the simulation reference each other
        // and would otherwise leak.
        sim.kill(node);
        sim.kill(clients);
        trace
    });

    let mut history = history.borrow_mut();
    history.counts.meetings = sim.meetings();
    history.counts.lost_rightly = invariants::lost::lost_rightly(&history);
    history.counts.retained = invariants::log_start::retained(&history);
    Report {
        seed,
        trace_hash: trace.0,
        trace_events: trace.1,
        counts: history.counts,
        violations: invariants::check_all(&history),
    }
}

fn plant_in_disks(planted: Planted, server: &Server) {
    match planted {
        Planted::SyncsLie => server.disks().iter().for_each(|disk| disk.ignore_syncs("steady")),
        Planted::OffsetsSyncsLie => {
            server.disks().iter().for_each(|disk| disk.ignore_syncs("__consumer_offsets"));
        }
        Planted::StartsSyncsLie => {
            server.disks().iter().for_each(|disk| disk.ignore_syncs("log-start-offset-checkpoint"));
        }
        _ => {}
    }
}

async fn play(mut world: World) {
    world.tell(format_args!("{:?}", world.swarm));
    let switch = Switch::default();
    let kept: Rc<RefCell<Vec<Topic>>> = Rc::default();
    let workloads = start_workloads(&mut world, &switch, &kept);
    for _ in 0..world.swarm.incarnations {
        incarnation::run(&mut world).await;
    }
    let rested = finish_without_faults(&mut world, &switch, workloads, &kept).await;
    if let Err(what) = rested {
        world.history.borrow_mut().stuck.push(what.to_string());
    }
    switch.set(Stage::Over);
}

/// Lets the workloads finish without further faults, then reads everything before and after a clean
/// restart.
async fn finish_without_faults(
    world: &mut World,
    switch: &Switch,
    workloads: Vec<TaskHandle<()>>,
    kept: &Rc<RefCell<Vec<Topic>>>,
) -> Result<(), Stuck> {
    let runtime = world.sim.driver();
    let transacts = world.transactions.is_some();
    let topics_at_least = workloads.len() - usize::from(transacts);

    incarnation::begin(world, false);
    serving(world).await?;

    let ending = async {
        // Wait until all topics exist, so that workloads that are still creating theirs also get
        // time to run.
        while kept.borrow().len() < topics_at_least
            || transacts != world.transactional.borrow().is_some()
        {
            runtime.sleep(POLL_INTERVAL).await;
        }
        runtime.sleep(WORK).await;
        switch.set(Stage::Finishing);
        for workload in workloads {
            let _ = workload.await;
        }
    };
    let ended = runtime.timeout(REST, ending).await;
    ended.map_err(|_| Stuck::Clients(world.server.phase()))?;

    let topics = kept.borrow().clone();
    read(world, &topics).await?;

    incarnation::stop(world).await?;
    incarnation::begin(world, false);
    serving(world).await?;
    read(world, &topics).await?;
    settle(world, &topics).await
}

/// Waits for log directory moves and retention to finish.
async fn settle(world: &World, topics: &[Topic]) -> Result<(), Stuck> {
    let settling = async {
        moves::look(&world.client, topics).await?;
        retention::settle(&world.client, topics).await
    };
    let settled = world.sim.driver().timeout(REST, settling).await;
    settled.map_err(|_| Stuck::MovesTimedOut)?.map_err(Stuck::DescribeLogDirs)
}

async fn serving(world: &World) -> Result<(), Stuck> {
    let runtime = world.sim.driver();
    let waiting = async {
        loop {
            match world.server.phase() {
                Phase::Serving => return Ok(()),
                Phase::Failed(reason) => return Err(Stuck::StartFailed { reason }),
                _ => runtime.sleep(POLL_INTERVAL).await,
            }
        }
    };
    runtime.timeout(REST, waiting).await.map_err(|_| Stuck::StartTimedOut)?
}

async fn read(world: &World, topics: &[Topic]) -> Result<(), Stuck> {
    let runtime = world.sim.driver();
    let reading = async {
        read_all(&world.client, topics).await?;
        groups::view::view_all(&world.client).await?;
        let transactional = world.transactional.borrow().clone();
        if let Some(topic) = transactional {
            transactions::last_committed(&world.client, &topic).await?;
        }
        audit::audit(&world.client).await
    };
    let read = runtime.timeout(REST, reading).await;
    read.map_err(|_| Stuck::ReadTimedOut)?.map_err(Stuck::ReadFailed)
}

fn start_workloads(
    world: &mut World,
    switch: &Switch,
    kept: &Rc<RefCell<Vec<Topic>>>,
) -> Vec<TaskHandle<()>> {
    let mut workloads = Vec::new();
    let runtime = world.client.runtime.clone();
    for index in 0..1 + world.random.below(2) {
        let mut configs = faults::topic_configs(&mut world.random);
        if world.planted == Planted::MemoryTakenForDisk {
            configs.insert("headwater.acks.all".to_owned(), "memory".to_owned());
        }
        match world.planted {
            Planted::KeepsTooLittle | Planted::KeepsTooShortly => {
                configs.clear();
                let by_time = world.planted == Planted::KeepsTooShortly;
                faults::limit(&mut world.reshaping, &mut configs, by_time);
            }
            // Use the default topic settings, so that the log has one segment and only the
            // checkpoint records its start offset.
            Planted::StartsSyncsLie => configs.clear(),
            _ if world.swarm.shrinks => {
                faults::keep_less(&world.swarm, &mut world.reshaping, &mut configs);
            }
            _ => {}
        }

        let new = NewTopic {
            name: format!("steady{index}"),
            partitions: 1 + world.random.below(3) as i32,
            configs,
        };
        let producers: Vec<producer::Plan> = (0..1 + world.random.below(2))
            .map(|number| producer_plan(world, index as u32 * 10 + number as u32))
            .collect();
        let consumer = consumer_plan(&mut world.random);
        let steady = LongLivedTopic {
            new,
            producers,
            consumer,
            reshapers: reshapers(world),
            planted: world.planted,
        };
        let steady = steady.run(world.client.clone(), switch.clone(), kept.clone());
        workloads.push(runtime.spawn_local("steady", steady));
    }

    let offsets = (!world.random.chance(3)).then(|| faults::offsets_topic(&mut world.random));
    for number in 0..world.swarm.groups {
        let plan = groups::Plan::roll(&mut world.random, number);
        let plan = groups::Plan { assigns_twice: world.planted == Planted::AssignsTwice, ..plan };
        let group = groups::group(
            world.client.clone(),
            switch.clone(),
            plan,
            offsets.clone(),
            kept.clone(),
        );
        workloads.push(runtime.spawn_local("group", group));
    }

    if let Some(plan) = &world.transactions {
        let mut plan = plan.clone();
        plan.internal_topics.extend(offsets);
        let written = world.transactional.clone();
        let transacting =
            transactions::transactions(world.client.clone(), switch.clone(), plan, written);
        workloads.push(runtime.spawn_local("transactions", transacting));
    }

    if world.random.chance(2) {
        let churning = churn(world.client.clone(), switch.clone(), PASSING_PRODUCERS, kept.clone());
        workloads.push(runtime.spawn_local("churn", churning));
    }

    workloads
}

/// The workloads that delete records or move partitions.
struct LogAdminWorkloads {
    deletes_records: bool,
    /// The log directories to move partitions to. Fewer than two disables moves.
    directories: Vec<String>,
}

fn reshapers(world: &mut World) -> LogAdminWorkloads {
    let directories = if world.swarm.moves { world.server.directories() } else { Vec::new() };
    let deletes_records = match world.planted {
        // Disable DeleteRecords, which would mask an injected retention bug.
        Planted::KeepsTooLittle | Planted::KeepsTooShortly => false,
        Planted::StartsSyncsLie => true,
        _ => world.swarm.shrinks && !world.reshaping.chance(3),
    };
    LogAdminWorkloads { deletes_records, directories }
}

/// A long-lived topic with producers and a consumer.
struct LongLivedTopic {
    new: NewTopic,
    producers: Vec<producer::Plan>,
    consumer: consumer::Plan,
    reshapers: LogAdminWorkloads,
    planted: Planted,
}

impl LongLivedTopic {
    async fn run(self, client: Client, switch: Switch, kept: Rc<RefCell<Vec<Topic>>>) {
        let Some(mut topic) = create(&client, &switch, &self.new).await else { return };
        kept.borrow_mut().push(topic.clone());
        plant(self.planted, &client, &mut topic);

        let topics = std::slice::from_ref(&topic);
        let runtime = &client.runtime;
        let mut tasks = Vec::new();
        for plan in self.producers {
            let producer = producer::Producer::new(client.clone(), plan, switch.clone(), topics);
            tasks.push(runtime.spawn_local("producer", producer.run()));
        }
        let consumer =
            consumer::Consumer::new(client.clone(), self.consumer, switch.clone(), topics);
        tasks.push(runtime.spawn_local("consumer", consumer.run()));

        // Send no DeleteRecords to a compact-only topic, which rejects it as in Apache Kafka.
        let only_compacted =
            self.new.configs.get("cleanup.policy").is_some_and(|policy| policy == "compact");
        if self.reshapers.deletes_records && !only_compacted {
            let deleting = delete_records(client.clone(), switch.clone(), topic.clone());
            tasks.push(runtime.spawn_local("deleter of records", deleting));
        }
        if self.reshapers.directories.len() > 1 {
            let directories = self.reshapers.directories;
            let astray = self.planted == Planted::MovesElsewhere;
            let moving =
                moves::move_about(client.clone(), switch, topic.clone(), directories, astray);
            tasks.push(runtime.spawn_local("mover", moving));
        }

        for task in tasks {
            let _ = task.await;
        }
    }
}

/// Injects a bug by making the invariant checker expect different topic settings from those that
/// the topic really has.
fn plant(planted: Planted, client: &Client, topic: &mut Topic) {
    let mut history = client.history.borrow_mut();
    let Some(history) = history.topics.get_mut(&topic.id) else { return };
    match (planted, history.retention) {
        (Planted::MemoryTakenForDisk, _) => {
            topic.on_disk = true;
            history.on_disk = true;
        }
        (Planted::KeepsTooLittle, Retention::Bytes(bytes)) => {
            history.retention = Retention::Bytes(bytes * 10);
        }
        (Planted::KeepsTooShortly, Retention::Time(ms)) => {
            history.retention = Retention::Time(ms * 10)
        }
        (Planted::KeepsTooMuch, Retention::All) if !topic.compacted => {
            history.retention = Retention::Time(100)
        }
        _ => {}
    }
}

fn producer_plan(world: &mut World, number: u32) -> producer::Plan {
    let planted = world.planted;
    let random = &mut world.random;
    producer::Plan {
        number,
        idempotent: !random.chance(4),
        without_sequences: planted == Planted::NoSequences,
        version: random.between(3, 13) as i16,
        max_under_way: 1 + random.below(5) as usize,
        max_records: 1 + random.below(12),
        think: Duration::from_micros(random.below(10_000)),
        max_batches: 200,
    }
}

pub(crate) fn consumer_plan(random: &mut Random) -> consumer::Plan {
    consumer::Plan {
        version: random.between(10, 17) as i16,
        session: random.chance(2),
        max_wait_ms: random.below(300) as i32,
        max_bytes: 1_000 + random.below(200_000) as i32,
        think: Duration::from_millis(random.below(20)),
        rewind_one_in: [0, 10, 40][random.below(3) as usize],
    }
}
