//! Loses one of three machines under a materialized view, and lets it return, in simulated time.
//!
//! Each machine has a broker and an instance of the view, with the settings that `headwater start`
//! gives them. A `read_committed` consumer checks every row that the view publishes, and how long it
//! has waited for it. Run with `--nocapture` to print the pauses.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{
    Admin, Consumer, PartitionIndex, Producer, Record, Runtime, TopicPartition, Uuid,
};
use headwater_runtime::sim::{Node, Sim};
use headwater_sim::server::{Phase, Roles, Server, Shape};
use headwater_sql::{Tuning, WriteLimits};
use headwater_streams::{Connect as _, Running, SimulatedState, Status};
use headwater_testkit::{Random, seeds};
use serde_json::Value;

use crate::case::{self, Case, Partitioner, Query, Topic};
use crate::planning::{PlanFormat, Planning};

const SECOND: Duration = Duration::from_secs(1);
const STEP: Duration = Duration::from_millis(100);
/// The longest time from an acknowledged or attempted write to the row that includes it.
const BOUND: Duration = Duration::from_secs(12);
const ROUND_INTERVAL: Duration = Duration::from_millis(700);
const PARTITIONS: i32 = 3;
/// Enough groups to reach each partition of the view.
const GROUPS: usize = 6;

const BROKER_SETTINGS: &[(&str, &str)] = &[
    ("headwater.failover.timeout.ms", "2000"),
    ("default.replication.factor", "3"),
    ("min.insync.replicas", "2"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "3"),
    ("group.streams.initial.rebalance.delay.ms", "0"),
    ("group.streams.min.heartbeat.interval.ms", "1000"),
    ("group.streams.heartbeat.interval.ms", "1000"),
    ("group.streams.min.session.timeout.ms", "6000"),
    ("group.streams.session.timeout.ms", "6000"),
];

/// Each round adds one record to each group, so a row is exact if its count is its last round.
const STATEMENTS: [&str; 2] = [
    "CREATE STREAM R0 (G INT, V BIGINT) WITH (KAFKA_TOPIC='R0', PARTITIONS=3, FORMAT='JSON')",
    "CREATE MATERIALIZED VIEW R1 WITH (VALUE_FORMAT='JSON') AS \
     SELECT G, MAX(G) AS SAME, COUNT(*) AS N, MAX(V) AS LATEST FROM R0 GROUP BY G",
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Frozen,
    Unplugged,
    Killed,
}

struct Machine {
    broker: Server,
    services: Node,
    state: SimulatedState,
    running: Rc<RefCell<Option<Running>>>,
}

/// What the application has written and read.
#[derive(Default)]
struct Progress {
    /// When each round began.
    rounds: RefCell<Vec<Duration>>,
    /// The count in the last row of each group.
    counts: RefCell<[usize; GROUPS]>,
    longest_pause: Cell<Duration>,
    is_ending: Cell<bool>,
}

struct Scene {
    seed: u64,
    sim: Sim,
    planning: Planning,
    machines: Vec<Machine>,
    application: Node,
    progress: Rc<Progress>,
}

fn plan() -> Planning {
    let input = Topic {
        is_table: false,
        key_format: "JSON",
        value_format: "JSON",
        partitioner: Partitioner::OtherHash,
    };
    let case = Case {
        partitions: PARTITIONS,
        topics: vec![input],
        queries: vec![Query { shape: case::Shape::View, ..Query::default() }],
        statements: STATEMENTS.map(str::to_owned).to_vec(),
        ..Case::default()
    };
    Planning::of(&case, PlanFormat::Current).unwrap()
}

async fn write(sim: Sim, runtime: Runtime, settings: Properties, progress: Rc<Progress>) {
    let producer = Producer::from_properties(&runtime, &settings).unwrap();

    while !progress.is_ending.get() {
        progress.rounds.borrow_mut().push(sim.elapsed());
        let round = progress.rounds.borrow().len();

        // A group keeps its partition, so that its records stay in order.
        for group in 0..GROUPS {
            let record = Record::new("R0", format!(r#"{{"G":{group},"V":{round}}}"#));
            drop(producer.enqueue(record.with_partition(group as i32 % PARTITIONS)).await.unwrap());
        }
        runtime.sleep(ROUND_INTERVAL).await;
    }
    producer.flush().await;
}

async fn read(sim: Sim, runtime: Runtime, mut settings: Properties, progress: Rc<Progress>) {
    settings.extend(properties([
        ("isolation.level", "read_committed"),
        ("auto.offset.reset", "earliest"),
    ]));
    let consumer = Consumer::from_properties(&runtime, &settings).unwrap();
    let partition =
        |index| TopicPartition { topic: "R1".to_owned(), partition: PartitionIndex(index) };
    consumer.assign((0..PARTITIONS).map(partition).collect());

    loop {
        for record in consumer.poll(SECOND).await.unwrap().records() {
            let row: Value = serde_json::from_slice(record.value().unwrap()).unwrap();
            let [group, count, latest] =
                ["SAME", "N", "LATEST"].map(|column| row[column].as_u64().unwrap() as usize);
            let earlier = std::mem::replace(&mut progress.counts.borrow_mut()[group], count);
            assert!(count == latest && count > earlier, "{row} follows a count of {earlier}");

            let pause = sim.elapsed() - progress.rounds.borrow()[earlier];
            progress.longest_pause.set(progress.longest_pause.get().max(pause));
        }
    }
}

impl Scene {
    fn new(seed: u64, transaction_version: i16) -> Scene {
        let sim = Sim::new(seed);
        let features = BTreeMap::from([("streams.version".to_owned(), 1)]);
        let roles =
            Roles { voters: vec![1, 2, 3], brokers: vec![1, 2, 3], static_voters: false, features };
        let overrides = properties(BROKER_SETTINGS.iter().copied());
        let shape = Shape { cores: 1, directories: 1, overrides, transaction_version };

        let machine = |id: i32| Machine {
            broker: Server::member(&sim, &shape, &roles, id),
            services: sim.add_node(&format!("services{id}"), 1),
            state: SimulatedState::new(Uuid(100 + id as u128)),
            running: Rc::default(),
        };
        let machines = (1..=3).map(machine).collect();
        let application = sim.add_node("application", 1);
        Scene { seed, sim, planning: plan(), machines, application, progress: Rc::default() }
    }

    #[track_caller]
    fn until(&self, what: &str, holds: impl Fn() -> bool) {
        let deadline = self.sim.elapsed() + 90 * SECOND;
        while !holds() {
            assert!(self.sim.elapsed() < deadline, "seed {}: {what}", self.seed);
            self.sim.run_for(STEP);
        }
    }

    /// Starts everything. The application knows only the broker `first`.
    fn start(&self, first: usize) {
        self.machines.iter().for_each(|machine| machine.broker.start(|_, _| async {}));
        self.until("the brokers start", || {
            self.machines.iter().all(|machine| machine.broker.phase() == Phase::Serving)
        });

        let address = self.machines[first].broker.address().to_string();
        let settings = properties([("bootstrap.servers", address.as_str())]);
        let (sim, progress) = (self.sim.clone(), Rc::clone(&self.progress));
        self.sim.start(self.application, |runtime| async move {
            let admin = Admin::from_properties(&runtime, &settings).unwrap();
            let topic = |name| NewTopic { partitions: Some(PARTITIONS), ..NewTopic::new(name) };
            let created = admin.create_topics(["R0", "R1"].map(topic).to_vec(), false).await;
            assert!(created.unwrap().iter().all(|(_, outcome)| outcome.is_ok()));

            let reader = read(sim.clone(), runtime.clone(), settings.clone(), Rc::clone(&progress));
            runtime.spawn_detached("reader", reader);
            runtime.spawn_detached("writer", write(sim, runtime.clone(), settings, progress));
        });
        self.until("the topics are created", || !self.progress.rounds.borrow().is_empty());

        self.machines.iter().for_each(|machine| self.start_view(machine));
        self.until("every instance has tasks", || self.machines.iter().all(Machine::has_tasks));
        self.wait_for_rows();
        self.progress.longest_pause.take();
    }

    /// Starts an instance that knows only the broker of its machine.
    fn start_view(&self, machine: &Machine) {
        let query = self.planning.query(1);
        let tuning = Tuning::default();
        let built =
            query.plan.build_tuned(&query.id, &self.planning.as_host(), WriteLimits::NONE, tuning);
        let application = (built.unwrap().topology.connect(&machine.broker.address().to_string()))
            .exactly_once()
            .commit_interval(STEP)
            .set("transaction.timeout.ms", 10_100);

        let (state, running) = (machine.state.clone(), Rc::clone(&machine.running));
        self.sim.start(machine.services, |runtime| async move {
            running.replace(Some(application.start_simulated(&runtime, &state).await.unwrap()));
        });
    }

    /// Waits until the view includes all rounds that have begun.
    fn wait_for_rows(&self) {
        let rounds = self.progress.rounds.borrow().len();
        let has_all = || self.progress.counts.borrow().iter().all(|count| *count >= rounds);
        self.until("the view has all rows", has_all);
    }

    /// Clients spawn tasks when they are dropped, which only a simulated task may do.
    fn kill(&self, node: Node) {
        let sim = self.sim.clone();
        self.sim.run_until(async move { sim.kill(node) });
    }

    fn set_fault(&self, lost: &Machine, fault: Fault, is_present: bool) {
        match fault {
            Fault::Frozen => {
                lost.nodes().into_iter().for_each(|node| self.sim.set_frozen(node, is_present));
            }
            Fault::Unplugged => {
                let all = self.machines.iter().flat_map(Machine::nodes).chain([self.application]);
                for other in all.filter(|other| !lost.nodes().contains(other)) {
                    for node in lost.nodes() {
                        self.sim.set_link(node, other, !is_present);
                    }
                }
            }
            Fault::Killed if is_present => {
                lost.broker.kill();
                self.kill(lost.services);
                lost.running.take();
            }
            Fault::Killed => {
                lost.broker.start(|_, _| async {});
                self.until("the broker returns", || lost.broker.phase() == Phase::Serving);
                self.start_view(lost);
            }
        }
    }
}

impl Machine {
    fn nodes(&self) -> [Node; 2] {
        [self.broker.node(), self.services]
    }

    fn has_tasks(&self) -> bool {
        let running = self.running.borrow();
        let status = running.as_ref().map(Running::status);
        assert!(!matches!(status, Some(Status::Failed(_))), "{status:?}");

        running.as_ref().is_some_and(|running| !running.metrics().tasks.is_empty())
    }
}

impl Drop for Scene {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.machines.iter().for_each(|machine| self.kill(machine.services));
            self.kill(self.application);
        }
    }
}

#[test]
fn a_view_pauses_for_seconds_and_stays_exact_when_a_node_is_lost_and_returns() {
    for seed in seeds(3) {
        let mut random = Random::new(seed);
        let fault = [Fault::Frozen, Fault::Unplugged, Fault::Killed][seed as usize % 3];
        let lost = random.below(3);
        let scene = Scene::new(seed, *random.pick(&[0, 2, 2]));
        scene.start(lost);

        // The fault begins at any stage of a transaction. The node stays away for the whole
        // failover, or returns at any stage of it.
        let mut random_ms = |limit| Duration::from_millis(random.below(limit) as u64);
        scene.sim.run_for(random_ms(1_000));
        let outage = if seed / 3 % 2 == 0 { BOUND } else { random_ms(12_000) };
        scene.set_fault(&scene.machines[lost], fault, true);
        scene.sim.run_for(outage);
        scene.set_fault(&scene.machines[lost], fault, false);

        scene.sim.run_for(2 * SECOND);
        scene.until("the instance has tasks again", || scene.machines[lost].has_tasks());
        scene.wait_for_rows();
        scene.progress.is_ending.set(true);
        scene.wait_for_rows();

        let pause = scene.progress.longest_pause.get();
        let story = format!("seed {seed}, node {lost} {fault:?} for {outage:?}: {pause:?}");
        println!("{story}");
        assert!(pause <= BOUND, "{story}");
    }
}
