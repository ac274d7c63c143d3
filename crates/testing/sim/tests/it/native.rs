//! The native client against a simulated node with kills, power losses and disconnects.
//! Acknowledged records are stored once, in order and at the reported offsets. A group reads all of
//! them, each member without gaps, and no member starts before the committed offset or after the
//! highest attempted commit.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::consumer::{Offsets, RebalanceListener};
use headwater_client::{Admin, Consumer, Producer, Record};
use headwater_runtime::sim::{Node, Sim};
use headwater_runtime::{Random, Runtime};
use headwater_sim::faults;
use headwater_sim::server::{Phase, Server};

const TOPIC: &str = "t";
const PARTITIONS: i32 = 3;
const RECORDS: u64 = 200;
/// The virtual-time limit for everything to finish after the last fault.
const REST: Duration = Duration::from_secs(120);

fn at(index: i32) -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(index) }
}

/// The observed state of one partition.
#[derive(Default)]
struct ObservedPartition {
    /// Maps each acknowledged offset to the number of the record that was produced there.
    acked: BTreeMap<i64, u64>,
    delivered: BTreeSet<i64>,
    committed: i64,
    /// The highest offset that any member tried to commit.
    wanted: i64,
}

/// The results that clients received, and the violations found in them.
#[derive(Default)]
struct ClientHistory {
    partitions: Vec<ObservedPartition>,
    wrong: Vec<String>,
    failed: Vec<String>,
    rebalances: u64,
    commits: u64,
    over: bool,
}

type Shared = Rc<RefCell<ClientHistory>>;

struct World {
    sim: Sim,
    server: Server,
    clients: Node,
    runtime: Runtime,
    story: Shared,
    random: Random,
    member: Vec<(&'static str, &'static str)>,
}

impl World {
    fn new(seed: u64) -> World {
        let mut random = Random::new(seed ^ 0x00C1_1E17);
        let sim = Sim::with_config(seed, faults::sim_config(&mut random));
        let server = Server::new(&sim, &faults::shape(&mut random));
        let clients = sim.add_node("clients", 1);
        let runtime = sim.start(clients, |_| async {});
        let assignors = ["range", "roundrobin", "sticky", "cooperative-sticky"];
        let member = match random.below(6) {
            0 | 1 => vec![("group.protocol", "consumer")],
            2 => vec![("group.protocol", "consumer"), ("group.remote.assignor", "range")],
            _ => vec![
                ("session.timeout.ms", "600"),
                ("heartbeat.interval.ms", "50"),
                ("partition.assignment.strategy", assignors[random.below(4) as usize]),
            ],
        };
        let partitions = (0..PARTITIONS).map(|_| ObservedPartition::default()).collect();
        let story = Rc::new(RefCell::new(ClientHistory { partitions, ..ClientHistory::default() }));
        World { sim, server, clients, runtime, story, random, member }
    }

    fn with(&self, pairs: &[(&str, &str)]) -> Properties {
        let address = self.server.address().to_string();
        let mut all = properties([
            ("bootstrap.servers", address.as_str()),
            ("request.timeout.ms", "1500"),
            ("reconnect.backoff.max.ms", "100"),
            ("retry.backoff.max.ms", "200"),
        ]);
        all.extend(properties(pairs.iter().copied()));
        all
    }
}

fn value(partition: i32, number: u64) -> Vec<u8> {
    let mut bytes = [&partition.to_be_bytes()[..], &number.to_be_bytes()].concat();
    bytes.resize(12 + (number % 300) as usize, 7);
    bytes
}

async fn produce(runtime: Runtime, producer: Producer, mut random: Random, story: Shared) {
    for number in 0..RECORDS {
        let partition = random.below(PARTITIONS as u64) as i32;
        let record =
            Record { partition: Some(partition), ..Record::new(TOPIC, value(partition, number)) };
        let told = story.clone();
        let outcome = producer.send_with(record, move |outcome| {
            let mut story = told.borrow_mut();
            match outcome {
                Ok(it) => {
                    let before =
                        story.partitions[partition as usize].acked.insert(it.offset, number);
                    if before.is_some() || it.partition != partition {
                        story.wrong.push(format!(
                            "{number} is acknowledged at {}-{}",
                            it.partition, it.offset
                        ));
                    }
                }
                Err(error) => story.failed.push(format!("{number}: {error}")),
            }
        });
        outcome.await.expect("room");
        runtime.sleep(Duration::from_micros(random.below(12_000))).await;
    }
    producer.flush().await;
}

/// For each partition, the offset that had been committed when it was assigned to this member.
#[derive(Clone, Default)]
struct Spans(Rc<RefCell<BTreeMap<i32, Span>>>, Shared);

struct Span {
    not_before: i64,
    next: Option<i64>,
}

impl RebalanceListener for Spans {
    fn assigned(&mut self, partitions: &[TopicPartition]) {
        let mut story = self.1.borrow_mut();
        story.rebalances += 1;
        for key in partitions {
            let not_before = story.partitions[key.partition.0 as usize].committed;
            self.0.borrow_mut().insert(key.partition.0, Span { not_before, next: None });
        }
    }

    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        self.lost(partitions);
        Offsets::new()
    }

    fn lost(&mut self, partitions: &[TopicPartition]) {
        for key in partitions {
            self.0.borrow_mut().remove(&key.partition.0);
        }
    }
}

fn take(spans: &Spans, partition: i32, offset: i64) {
    let mut story = spans.1.borrow_mut();
    let mut spans = spans.0.borrow_mut();
    let wanted = story.partitions[partition as usize].wanted;
    let fault = match spans.get_mut(&partition) {
        None => Some("is given to who does not have the partition".to_owned()),
        Some(span) => {
            let fault = match span.next {
                Some(next) => (offset != next).then(|| format!("comes where {next} was next")),
                None if offset < span.not_before => {
                    Some(format!("comes again: {} was committed", span.not_before))
                }
                None if offset > wanted => {
                    Some(format!("is the start position, but no commit exceeded {wanted}"))
                }
                None => None,
            };
            span.next = Some(offset + 1);
            fault
        }
    };
    story.wrong.extend(fault.map(|fault| format!("{partition}-{offset} {fault}")));
    story.partitions[partition as usize].delivered.insert(offset);
}

/// Runs one consumer group member after another until the test ends. Each consumes for a random
/// time, and is then closed or dropped without closing.
async fn read(runtime: Runtime, config: Properties, mut random: Random, story: Shared) {
    while !story.borrow().over {
        let consumer = Consumer::from_properties(&runtime, &config).expect("a configuration");
        let spans = Spans(Rc::default(), story.clone());
        consumer.set_listener(spans.clone());
        consumer.subscribe(&[TOPIC]).expect("a group");
        let until = runtime.now() + Duration::from_millis(500 + random.below(6_000));
        while runtime.now() < until && !story.borrow().over {
            let batch = match consumer.poll(Duration::from_millis(40)).await {
                Ok(batch) => batch,
                Err(error) => {
                    story.borrow_mut().failed.push(format!("poll: {error}"));
                    continue;
                }
            };
            batch.records().for_each(|record| take(&spans, record.partition, record.offset()));
            if random.chance(3) {
                commit(&consumer, &spans, &story).await;
            }
        }
        if random.chance(2) {
            // Ignore errors on close: the final offset commit may fail while the node is down, and
            // other members then reread the records.
            let _ = runtime.timeout(Duration::from_secs(2), consumer.close()).await;
        }
    }
}

async fn commit(consumer: &Consumer, spans: &Spans, story: &Shared) {
    let mut offsets = Offsets::new();
    for (partition, span) in spans.0.borrow().iter() {
        if let Some(next) = span.next {
            let known = &mut story.borrow_mut().partitions[*partition as usize];
            known.wanted = known.wanted.max(next);
            offsets.insert(at(*partition), next.into());
        }
    }
    if consumer.commit_offsets(offsets.clone()).await.is_ok() {
        let mut story = story.borrow_mut();
        story.commits += offsets.len() as u64;
        for (key, it) in offsets {
            story.partitions[key.partition.0 as usize].committed = it.offset;
        }
    }
}

/// Repeatedly injects faults into the node and restarts it.
async fn break_things(world: &mut World) {
    let driver = world.sim.driver();
    for _ in 0..1 + world.random.below(4) {
        let end = driver.now() + Duration::from_millis(world.random.below(900));
        while driver.now() < end {
            driver.sleep(Duration::from_millis(5)).await;
            if world.random.chance(30) {
                world.sim.reset_connections(world.server.node(), world.clients);
            }
            if world.random.chance(40) {
                let works = world.random.chance(2);
                world.sim.set_link(world.server.node(), world.clients, works);
            }
        }
        match world.random.below(3) {
            0 => world.server.kill(),
            1 => world.server.power_loss(),
            _ => {
                world.server.stop();
                driver.sleep(Duration::from_millis(world.random.below(400))).await;
                world.server.kill();
            }
        }
        world.sim.set_link(world.server.node(), world.clients, true);
        driver.sleep(Duration::from_millis(world.random.below(300))).await;
        world.server.start(|_, _| async {});
    }
}

async fn serving(world: &World) {
    let driver = world.sim.driver();
    while world.server.phase() != Phase::Serving {
        if let Phase::Failed(why) = world.server.phase() {
            panic!("{why}");
        }
        driver.sleep(Duration::from_millis(2)).await;
    }
}

/// Reads the whole topic with a consumer that has no group.
async fn read_all(world: &World) -> Vec<Vec<(i64, u64)>> {
    let config = world.with(&[("auto.offset.reset", "earliest")]);
    let consumer = Consumer::from_properties(&world.runtime, &config).expect("a configuration");
    consumer.assign((0..PARTITIONS).map(at).collect());
    let mut found: Vec<Vec<(i64, u64)>> = vec![Vec::new(); PARTITIONS as usize];
    loop {
        let batch = consumer.poll(Duration::from_secs(3)).await.expect("readable");
        if batch.is_empty() {
            return found;
        }
        for record in batch.records() {
            let bytes = record.value().expect("a value");
            let number = u64::from_be_bytes(bytes[4..12].try_into().unwrap());
            assert_eq!(bytes, value(record.partition, number), "a record's bytes");
            found[record.partition as usize].push((record.offset(), number));
        }
    }
}

fn check(story: &mut ClientHistory, found: &[Vec<(i64, u64)>]) {
    let mut wrong = Vec::new();
    for (index, (known, found)) in story.partitions.iter().zip(found).enumerate() {
        let there: BTreeMap<i64, u64> = found.iter().copied().collect();
        let numbers: Vec<u64> = found.iter().map(|(_, number)| *number).collect();
        if numbers.windows(2).any(|pair| pair[0] >= pair[1]) {
            wrong.push(format!("{index}: out of order or twice: {numbers:?}"));
        }
        for (offset, number) in &known.acked {
            if there.get(offset) != Some(number) {
                wrong.push(format!(
                    "{index}-{offset}: {number} was acknowledged and {:?} is there",
                    there.get(offset)
                ));
            }
        }
        let missing: Vec<&i64> =
            there.keys().filter(|offset| !known.delivered.contains(offset)).collect();
        if !missing.is_empty() {
            wrong.push(format!("{index}: the group did not get {missing:?}"));
        }
    }
    story.wrong.extend(wrong);
}

/// A bug that is planted to verify that the test detects it.
#[derive(Clone, Copy, PartialEq)]
enum Planted {
    Nothing,
    SyncsLie,
    NoSequences,
}

/// The result of running a seed.
struct SeedResult {
    wrong: Vec<String>,
    rebalances: u64,
    commits: u64,
    trace: u64,
}

/// Runs one simulation of the Rust client against a node with faults, using this random seed and
/// the injected bug `planted`, if any.
fn play(seed: u64, planted: Planted) -> SeedResult {
    let mut world = World::new(seed);
    if planted == Planted::SyncsLie {
        world.server.disks().iter().for_each(|disk| disk.ignore_syncs("t-"));
    }

    let sim = world.sim.clone();
    sim.clone().run_until(async move {
        let driver = world.sim.driver();
        world.server.start(|_, _| async {});
        serving(&world).await;

        let admin =
            Admin::from_properties(&world.runtime, &world.with(&[])).expect("a configuration");
        let new = NewTopic {
            partitions: Some(PARTITIONS),
            replication_factor: Some(1),
            ..NewTopic::new(TOPIC)
        };
        admin.create_topics(vec![new], false).await.expect("a node").remove(0).1.expect("a topic");

        let sequences = if planted == Planted::NoSequences { "false" } else { "true" };
        let pairs = [
            ("delivery.timeout.ms", "600000"),
            ("linger.ms", "5"),
            ("enable.idempotence", sequences),
        ];
        let patient = world.with(&pairs);
        let producer =
            Producer::from_properties(&world.runtime, &patient).expect("a configuration");
        let random = Random::new(world.random.next_u64());
        let writing = produce(world.runtime.clone(), producer, random, world.story.clone());
        let writing = world.runtime.spawn_local("writing", writing);

        let mut reading = Vec::new();
        for _ in 0..1 + world.random.below(3) {
            let pairs = [
                ("group.id", "g"),
                ("auto.offset.reset", "earliest"),
                ("enable.auto.commit", "false"),
            ];
            let mut config = world.with(&pairs);
            config.extend(properties(world.member.iter().copied()));
            config.insert("max.poll.records".to_owned(), (1 + world.random.below(40)).to_string());
            let random = Random::new(world.random.next_u64());
            let task = read(world.runtime.clone(), config, random, world.story.clone());
            reading.push(world.runtime.spawn_local("reading", task));
        }

        break_things(&mut world).await;
        serving(&world).await;

        let story = world.story.clone();
        let all_read = || {
            let story = story.borrow();
            story
                .partitions
                .iter()
                .all(|it| it.acked.keys().all(|offset| it.delivered.contains(offset)))
        };
        let ending = async {
            writing.await.expect("it ends");
            while !all_read() {
                driver.sleep(Duration::from_millis(20)).await;
            }
            story.borrow_mut().over = true;
            for task in reading {
                task.await.expect("it ends");
            }
        };
        if driver.timeout(REST, ending).await.is_err() {
            story.borrow_mut().wrong.push("clients do not finish".to_owned());
        }

        let found = read_all(&world).await;
        let mut story = story.borrow_mut();
        check(&mut story, &found);
        let failed = std::mem::take(&mut story.failed);
        story.wrong.extend(failed.into_iter().filter(|failed| !failed.starts_with("poll: ")));

        let trace = world.sim.trace_hash();
        world.sim.kill(world.clients);
        world.sim.kill(world.server.node());
        let wrong = std::mem::take(&mut story.wrong);
        SeedResult { wrong, rebalances: story.rebalances, commits: story.commits, trace }
    })
}

#[test]
fn the_native_client_loses_nothing() {
    let count = headwater_testkit::seed_count(20);
    let seeds = match std::env::var("HEADWATER_SEED") {
        Ok(seed) => vec![seed.parse().unwrap()],
        Err(_) => (1..=count).collect(),
    };
    let (mut rebalances, mut commits) = (0, 0);
    for seed in &seeds {
        let played = play(*seed, Planted::Nothing);
        assert!(played.wrong.is_empty(), "seed {seed}: {:#?}", played.wrong);
        rebalances += played.rebalances;
        commits += played.commits;
    }
    println!("{} seeds, {rebalances} rebalances, {commits} commits", seeds.len());
    assert!(rebalances > 2 * seeds.len() as u64 && commits > 5 * seeds.len() as u64);
}

#[test]
fn the_native_client_is_determined_by_its_seed() {
    assert_eq!(play(3, Planted::Nothing).trace, play(3, Planted::Nothing).trace);
}

fn is_found(planted: Planted, sign: &str) -> bool {
    (1..40).any(|seed| play(seed, planted).wrong.iter().any(|wrong| wrong.contains(sign)))
}

#[test]
fn losses_from_ignored_syncs_are_detected() {
    assert!(is_found(Planted::SyncsLie, "was acknowledged"));
}

#[test]
fn duplicates_without_idempotence_are_detected() {
    assert!(is_found(Planted::NoSequences, "out of order or twice"));
}
