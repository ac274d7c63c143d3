//! Simulation tests in virtual time, in which streams instances are killed, paused, disconnected,
//! added and removed while brokers fail. `HEADWATER_SEEDS` sets the number of runs. State stores
//! are in memory, but survive their instance as a state directory would.

mod deposed_brokers;
mod fencing;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Consumer, Producer, Record, Runtime, Uuid};
use headwater_runtime::Random;
use headwater_runtime::sim::{Node, Sim};
use headwater_sim::server::{Phase, Roles, Server, Shape};
use headwater_streams::prelude::*;
use headwater_streams::{Application, SimulatedState, Status, topology};

use crate::support::{partition, text_topic};

const PARTITIONS: i32 = 3;
const WORDS: u64 = 11;
const FAULTS: usize = 12;
const MIN_EVENTS: u64 = 50;
const STEP: Duration = Duration::from_millis(100);
const TIME_LIMIT: Duration = Duration::from_secs(300);
const BROKER_SETTINGS: &[(&str, &str)] = &[
    ("min.insync.replicas", "2"),
    ("default.replication.factor", "3"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "2"),
    ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"),
    ("group.streams.min.heartbeat.interval.ms", "500"),
    ("group.streams.heartbeat.interval.ms", "500"),
    // Use a session timeout shorter than many faults, so that zombie instances keep running after
    // their tasks are reassigned.
    ("group.streams.min.session.timeout.ms", "3000"),
    ("group.streams.session.timeout.ms", "3000"),
];

/// Counts records in a store, and checks that no aborted write stays in the cache of its first
/// entries.
struct CacheCheck(KeyValueStore<String, i64>);

impl Processor<String, String> for CacheCheck {
    type Key = String;
    type Value = String;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, String, String>,
        _: topology::Record<String, String>,
    ) -> Result<(), topology::Error> {
        let key = "count".to_owned();
        let stored = self.0.get(cx, &key)?;
        let first = self.0.first_entries(cx, b"", 1)?;
        assert_eq!(first.get(0).map(|it| i64::from_be_bytes(it.1.try_into().unwrap())), stored);
        self.0.put(cx, &key, stored.unwrap_or(0) + 1)
    }
}

/// The test topology: counts the words in topic `left`, and joins `left` with `right`. Test event
/// `n` has the key `n` in both topics, and a word as its value in `left`.
fn topology() -> Topology {
    let app = Builder::new("app");
    let left = app.stream(&text_topic("left"));
    let store = app.key_value_store(Materialized::new("checked").without_cache(), Text, Number);
    _ = left.process_values(&[&store], move || CacheCheck(store));

    left.group_by("by-word", Text, |_, word| word.clone())
        .count("words")
        .to(&Topic::new("counts", Text, Number));
    let joined =
        left.join("pairs", app.stream(&text_topic("right")), Within::of(hours(1)).grace(hours(1)));
    joined.map_values(|(word, _)| word).to(&text_topic("joined"));
    app.build().unwrap()
}

fn word(event: u64) -> String {
    format!("w{}", event % WORDS)
}

struct Machine {
    node: Node,
    state: SimulatedState,
    running: Rc<RefCell<Option<Rc<Running>>>>,
}

struct World {
    sim: Sim,
    random: Random,
    brokers: Vec<Server>,
    machines: Vec<Machine>,
    clients: (Node, Runtime),
    client_settings: Properties,
    application: Application,
    /// The number of test events whose writes were acknowledged in both topics.
    written: Rc<Cell<u64>>,
    seed: u64,
}

impl World {
    fn new(seed: u64, guarantee: &str) -> World {
        let sim = Sim::new(seed);
        let mut random = Random::new(seed);

        let features = BTreeMap::from([("streams.version".to_owned(), 1)]);
        let roles =
            Roles { voters: vec![1, 2, 3], brokers: vec![1, 2, 3], static_voters: false, features };
        let overrides = properties(BROKER_SETTINGS.iter().copied());
        let shape = Shape {
            cores: 1,
            directories: 1,
            overrides,
            transaction_version: random.pick(&[0, 2]),
        };
        let brokers: Vec<Server> =
            (1..=3).map(|id| Server::member(&sim, &shape, &roles, id)).collect();

        let addresses =
            brokers.iter().map(|it| it.address().to_string()).collect::<Vec<_>>().join(",");
        let application = (topology().connect(&addresses))
            .set("processing.guarantee", guarantee)
            .set("transaction.timeout.ms", 4_000)
            .set("request.timeout.ms", 5_000)
            .set("repartition.purge.interval.ms", 2_000)
            .set("query.secret", "secret")
            .commit_interval(Duration::from_millis(random.pick(&[100, 700])))
            .threads(random.pick(&[1, 2]))
            .cache_bytes(random.pick(&[0, 1 << 20]))
            .standby_replicas(random.pick(&[0, 1]));

        let machine = |index: u128| Machine {
            node: sim.add_node(&format!("instance{index}"), 3),
            state: SimulatedState::new(Uuid(100 + index)),
            running: Rc::default(),
        };
        let machines = (0..4).map(machine).collect();

        let node = sim.add_node("clients", 1);
        let clients = (node, sim.start(node, |_| async {}));
        let client_settings = properties([("bootstrap.servers", addresses.as_str())]);

        World {
            sim,
            random,
            brokers,
            machines,
            clients,
            client_settings,
            application,
            written: Rc::default(),
            seed,
        }
    }

    #[track_caller]
    fn until(&self, what: &str, holds: impl Fn() -> bool) {
        let deadline = self.sim.elapsed() + TIME_LIMIT;
        while !holds() {
            assert!(
                self.sim.elapsed() < deadline,
                "seed {}: {what}: {:#?}",
                self.seed,
                self.describe()
            );
            self.run_for(STEP);
        }
    }

    fn instances(&self) -> impl Iterator<Item = Rc<Running>> {
        self.machines.iter().filter_map(|machine| machine.running.borrow().clone())
    }

    fn describe(&self) -> Vec<String> {
        self.instances().map(|it| format!("{:?} {:?}", it.status(), it.metrics())).collect()
    }

    fn run_for(&self, duration: Duration) {
        self.sim.run_for(duration);
        for running in self.instances() {
            // Tolerate an instance that exceeded `close.timeout.ms`, which can happen while the
            // brokers are down.
            let has_failed = matches!(
                running.status(),
                Status::Failed(error) if !error.to_string().contains("close.timeout.ms")
            );
            assert!(!has_failed, "seed {}: {:?}", self.seed, running.status());
        }
    }

    /// Runs a future on the machine of the test's clients.
    fn on_clients<T: 'static>(
        &self,
        work: impl AsyncFnOnce(Runtime, Properties) -> T + 'static,
    ) -> T {
        let runtime = self.clients.1.clone();
        let settings = self.client_settings.clone();
        self.sim.run_until(async move {
            runtime.spawn_local("test", work(runtime.clone(), settings)).await.unwrap()
        })
    }

    fn start_brokers(&self) {
        for broker in
            self.brokers.iter().filter(|it| !matches!(it.phase(), Phase::Starting | Phase::Serving))
        {
            broker.kill();
            broker.start(|_, _| async {});
        }
        self.until("the brokers start", || {
            self.brokers.iter().all(|it| it.phase() == Phase::Serving)
        });
    }

    fn create_topics(&self) {
        self.on_clients(async |runtime, settings| {
            let topic = |name| NewTopic { partitions: Some(PARTITIONS), ..NewTopic::new(name) };
            let topics = ["left", "right", "counts", "joined"].map(topic).to_vec();
            let admin = Admin::from_properties(&runtime, &settings).unwrap();
            assert!(
                admin.create_topics(topics, false).await.unwrap().iter().all(|(_, it)| it.is_ok())
            );
            runtime.sleep(Duration::from_secs(1)).await;
        });
    }

    /// Kills a node from within a simulation task, because its clients spawn tasks when dropped,
    /// which is allowed only there.
    fn kill(&self, node: Node) {
        let sim = self.sim.clone();
        self.sim.run_until(async move { sim.kill(node) });
    }

    fn kill_instance(&self, index: usize) {
        self.kill(self.machines[index].node);
        self.machines[index].running.take();
    }

    fn start_instance(&self, index: usize) {
        self.kill_instance(index);
        let Machine { node, state, running } = &self.machines[index];
        let application =
            self.application.clone().serve_queries(&self.sim.address(*node, 7070).to_string());
        let state = state.clone();
        let running = Rc::clone(running);
        self.sim.start(*node, |runtime| async move {
            while running.borrow().is_none() {
                running.replace(
                    application.clone().start_simulated(&runtime, &state).await.ok().map(Rc::new),
                );
                runtime.sleep(STEP).await;
            }
        });
    }

    /// Starts a task that produces events until the caller sets the returned flag. The task clears
    /// the flag when it stops.
    fn start_writing(&self) -> Rc<Cell<bool>> {
        let stop = Rc::new(Cell::new(false));
        let written = Rc::clone(&self.written);
        let stops = Rc::clone(&stop);
        self.on_clients(async move |runtime, settings| {
            let producer = Producer::from_properties(&runtime, &settings).unwrap();
            runtime.clone().spawn_detached("writer", async move {
                while !stops.take() {
                    let event = written.get();
                    for topic in ["left", "right"] {
                        producer
                            .send(Record::new(topic, word(event)).with_key(event.to_string()))
                            .await
                            .unwrap();
                    }
                    written.set(event + 1);
                    runtime.sleep(Duration::from_millis(150)).await;
                }
            });
        });
        stop
    }

    fn inject_fault(&mut self) {
        let index = self.random.below(4) as usize;
        let broker = &self.brokers[self.random.below(3) as usize];
        let node = self.machines[index].node;
        let duration = Duration::from_millis(self.random.between(200, 6_000));
        match self.random.below(4) {
            0 => broker.kill(),
            1 => broker.power_loss(),
            _ => {}
        }
        match self.random.below(7) {
            0 => self.kill_instance(index),
            1 | 2 => self.start_instance(index),
            3 => {
                self.kill_instance(index);
                self.machines[index].state =
                    SimulatedState::new(Uuid(self.random.next_u64().into()));
                self.start_instance(index);
            }
            // Shut down the streams instance by dropping its handle.
            4 => drop(self.machines[index].running.take()),
            5 if self.sim.is_running(node) => self.sim.set_frozen(node, true),
            _ => self.brokers.iter().for_each(|it| self.sim.set_direction(it.node(), node, false)),
        }
        self.run_for(duration);
        self.sim.set_frozen(node, false);
        self.brokers.iter().for_each(|it| self.sim.set_link(it.node(), node, true));
        self.start_brokers();
    }

    fn inject_faults(&mut self) {
        (0..FAULTS).for_each(|_| self.inject_fault());
        // Inject more faults until enough events are written: the writer stalls while brokers are
        // down, so some seeds take longer.
        for _ in 0..4 * FAULTS {
            if self.written.get() <= MIN_EVENTS {
                self.inject_fault();
            }
        }
    }

    /// Reads all committed records of a topic. Call it only after writes to the topic have stopped.
    fn read(&self, topic: &'static str) -> Vec<(String, Vec<u8>)> {
        self.on_clients(async move |runtime, mut settings| {
            settings.extend(properties([
                ("isolation.level", "read_committed"),
                ("auto.offset.reset", "earliest"),
            ]));
            let consumer = Consumer::from_properties(&runtime, &settings).unwrap();
            consumer.assign((0..PARTITIONS).map(|index| partition(topic, index)).collect());
            let mut records = Vec::new();
            loop {
                let batch = consumer.poll(Duration::from_secs(2)).await.unwrap();
                if batch.is_empty() {
                    return records;
                }
                let key = |record: &headwater_client::ConsumedRecord<'_>| {
                    String::from_utf8(record.key().unwrap().to_vec()).unwrap()
                };
                records.extend(
                    batch.records().map(|record| (key(&record), record.value().unwrap().to_vec())),
                );
            }
        })
    }

    /// The tasks with nothing left to process.
    fn finished_tasks(&self) -> usize {
        let tasks = self.instances().flat_map(|running| running.metrics().tasks);
        tasks
            .filter(|task| {
                task.state == headwater_streams::TaskState::Running && task.lag == Some(0)
            })
            .count()
    }

    /// Runs the simulation: injects faults while events are produced, then lets the three
    /// application instances process the remaining events.
    fn run(&mut self) {
        self.run_with(Self::inject_faults);
    }

    fn run_with(&mut self, disturb: impl FnOnce(&mut Self)) {
        self.start_brokers();
        self.create_topics();
        (0..3).for_each(|index| self.start_instance(index));

        let stop_writing = self.start_writing();
        self.run_for(Duration::from_secs(6));
        disturb(self);

        stop_writing.set(true);
        self.until("the writer stops", || !stop_writing.get());
        assert!(
            self.written.get() > MIN_EVENTS,
            "seed {}: only {} events",
            self.seed,
            self.written.get()
        );

        self.kill_instance(3);
        (0..3)
            .filter(|index| self.machines[*index].running.borrow().is_none())
            .for_each(|it| self.start_instance(it));

        // Wait for the tasks twice, with a pause in which the open transactions of dead instances
        // time out and stop hiding input.
        for _ in 0..2 {
            self.until("all tasks finish", || self.finished_tasks() == 2 * PARTITIONS as usize);
            self.run_for(Duration::from_secs(8));
            // Also wait for the total count, because a lag of 0 ignores records that are not
            // visible to the task yet.
            self.until("all events are counted", || {
                self.total_count() >= self.written.get() as i64
            });
        }
    }

    fn total_count(&self) -> i64 {
        let table = self.instances().next().unwrap().table::<String, i64>("words").unwrap();
        let counts = self.sim.run_until(async move { table.all().await }).unwrap_or_default();
        counts.iter().map(|(_, count)| count).sum()
    }

    /// Queries the word counts through one instance, and asserts that they equal the latest counts
    /// in the output topic.
    fn counts(&self) -> BTreeMap<String, i64> {
        let table = self.instances().next().unwrap().table::<String, i64>("words").unwrap();
        let queried: BTreeMap<_, _> =
            self.sim.run_until(async move { table.all().await }).unwrap().into_iter().collect();
        let number = |(word, bytes): (String, Vec<u8>)| {
            (word, i64::from_be_bytes(bytes.try_into().unwrap()))
        };
        assert_eq!(
            queried,
            self.read("counts").into_iter().map(number).collect(),
            "seed {}",
            self.seed
        );
        queried
    }

    /// Words and their counts, in the order in which they were written.
    fn changelog(&self) -> Vec<(String, i64)> {
        let count = |value: Vec<u8>| i64::from_be_bytes(value.try_into().unwrap());
        self.read("app-words-changelog")
            .into_iter()
            .map(|(word, value)| (word, count(value)))
            .collect()
    }

    fn expected_counts(&self) -> BTreeMap<String, i64> {
        let mut counts = BTreeMap::new();
        (0..self.written.get()).for_each(|event| *counts.entry(word(event)).or_default() += 1);
        counts
    }

    fn joined_events(&self) -> Vec<u64> {
        let mut events: Vec<u64> =
            self.read("joined").iter().map(|(key, _)| key.parse().unwrap()).collect();
        events.sort_unstable();
        events
    }
}

impl Drop for World {
    fn drop(&mut self) {
        self.machines.iter().for_each(|machine| self.kill(machine.node));
        self.kill(self.clients.0);
    }
}

#[test]
fn exactly_once_gives_exact_results_under_faults() {
    for seed in headwater_testkit::seeds(2) {
        let mut world = World::new(seed, "exactly_once_v2");
        world.run();
        assert_eq!(world.counts(), world.expected_counts(), "seed {seed}");
        assert_eq!(
            world.joined_events(),
            (0..world.written.get()).collect::<Vec<_>>(),
            "seed {seed}"
        );
    }
}

/// Without transactions, a zombie instance is not fenced after its tasks are reassigned. Only the
/// expiry of its lease keeps it from overwriting newer counts.
#[test]
fn at_least_once_loses_nothing_under_faults() {
    for seed in headwater_testkit::seeds(1) {
        let mut world = World::new(seed, "at_least_once");
        world.run();
        let mut joined = world.joined_events();
        joined.dedup();
        assert_eq!(joined, (0..world.written.get()).collect::<Vec<_>>(), "seed {seed}");
        let counts = world.counts();
        let expected = world.expected_counts();
        for (word, count) in &expected {
            assert!(
                counts[word] >= *count,
                "seed {seed}: {word} occurs {count} times, and its changelog is {:?}",
                world
                    .changelog()
                    .into_iter()
                    .filter(|it| it.0 == *word)
                    .map(|it| it.1)
                    .collect::<Vec<_>>()
            );
        }
    }
}

#[test]
fn an_instance_that_resumes_after_its_session_writes_no_outdated_counts() {
    let mut world = World::new(0, "at_least_once");
    world.application =
        world.application.clone().cache_bytes(1 << 20).commit_interval(seconds(2)).threads(1);
    world.start_brokers();
    world.create_topics();
    (0..2).for_each(|index| world.start_instance(index));
    let stop_writing = world.start_writing();

    let tasks_of = |index: usize| {
        let tasks = world.machines[index]
            .running
            .borrow()
            .iter()
            .flat_map(|it| it.metrics().tasks)
            .collect::<Vec<_>>();
        tasks.iter().filter(|task| task.state == headwater_streams::TaskState::Running).count()
    };
    world.until("both have tasks", || tasks_of(0) == 3 && tasks_of(1) == 3);
    world.run_for(seconds(3));

    world.sim.set_frozen(world.machines[0].node, true);
    world.until("the tasks move", || tasks_of(1) == 6);
    world.run_for(seconds(5));

    stop_writing.set(true);
    world.sim.set_frozen(world.machines[0].node, false);
    world.run_for(seconds(3));

    let mut latest = BTreeMap::new();
    for (word, count) in world.changelog() {
        let previous = latest.insert(word.clone(), count);
        assert!(previous < Some(count), "the count of {word} went from {previous:?} to {count}");
    }
    assert_eq!(latest.len() as u64, WORDS);
}
