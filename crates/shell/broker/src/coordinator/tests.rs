//! A minimal example coordinator: it keeps a counter per key and emits a notice at each multiple of
//! ten.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::config::node::{NodeConfig, start_properties};
use headwater_base::error_code::ErrorCode;
use headwater_base::{
    NodeId, Offset, PartitionIndex, PlantedBug, ProducerId, TopicIdPartition, TopicPartition, Uuid,
};
use headwater_coordinator::{ChangedTopics, Machine, Operation, Ticket};
use headwater_log::{Log, OpenContext};
use headwater_metadata::Image;
use headwater_protocol::{EncodeError, FrameError};
use headwater_runtime::sim::{Node, Sim, SimConfig};
use headwater_runtime::sync::lock;
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick};
use headwater_storage::log_directory::{LogDirectory, Threads};
use headwater_storage::partition::table::{PartitionTable, TopicPartitions};
use headwater_storage::partition::{Partition, PartitionSettings, sample};

use super::{CoordinatorRuntime, CoordinatorService, Decision, EffectContext, Outcome, outcome};

// A minimal coordinator state machine for these tests, which keeps named counters.

#[derive(Default)]
struct Counters(BTreeMap<String, u8>);

impl Machine for Counters {
    type Config = ();
    type Record = (String, u8);
    type Soft = Infallible;
    type Event = Infallible;
    type Effect = String;

    fn encode((key, count): &(String, u8)) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        Ok((key.clone().into_bytes(), Some(vec![*count])))
    }

    fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<(String, u8)>, FrameError> {
        let key = String::from_utf8_lossy(key).into_owned();
        Ok(value.and_then(|value| value.first()).map(|count| (key, *count)))
    }

    fn apply(
        &mut self,
        _offset: Offset,
        _transaction: Option<ProducerId>,
        (key, count): &(String, u8),
    ) {
        self.0.insert(key.clone(), *count);
    }

    fn apply_soft(&mut self, soft: Infallible) {
        match soft {}
    }
}

/// Adds to a key's counter and returns the sum.
#[derive(Clone)]
struct Add(&'static str, u8);

impl Operation<Counters> for Add {
    type Answer = u8;

    fn key(&self) -> Option<&str> {
        Some(self.0)
    }

    fn decide(
        self,
        counters: &Counters,
        _context: &super::Context<'_, Counters>,
        ticket: Ticket<u8>,
    ) -> Decision<Counters> {
        let before = counters.0.get(self.0).copied().unwrap_or_default();
        let sum = before + self.1;
        let notice = (sum / 10 > before / 10).then(|| self.0.to_owned());
        let records = if self.1 > 0 { vec![(self.0.to_owned(), sum)] } else { Vec::new() };
        Decision { records, effects: notice.into_iter().collect(), ..Decision::answer(ticket, sum) }
    }
}

// A coordinator service for these tests, which records the side effects that it runs.

/// A test coordinator service that records each emitted notice with the partition's high watermark
/// at that time.
#[derive(Clone, Default)]
struct Notices(Arc<Mutex<Vec<(String, Offset)>>>);

impl CoordinatorService for Notices {
    type Machine = Counters;

    const TOPIC: &'static str = "__counters";
    const NAME: &'static str = "counter coordinator";
    const CONTENT: &'static str = "counters";

    fn config(&self) -> Arc<()> {
        Arc::new(())
    }

    fn keys(counters: &Counters) -> BTreeSet<Arc<str>> {
        counters.0.keys().map(|key| Arc::from(&**key)).collect()
    }

    fn happened(&self, _counters: &Counters, event: Infallible, _lines: &LineLimit, _now: Tick) {
        match event {}
    }

    fn carry_out(
        &self,
        key: String,
        surroundings: EffectContext,
    ) -> LocalBoxFuture<'static, Outcome<Counters>> {
        let high_watermark =
            surroundings.partition.standing().expect("an open partition").high_watermark;
        lock(&self.0).push((key, high_watermark));
        Box::pin(async move {
            surroundings.runtime.sleep(Duration::from_millis(10)).await;
            outcome(Add("notices", 1))
        })
    }
}

// ---- the test fixture ----

struct Fixture {
    partition: Arc<Partition>,
    coordinators: Arc<CoordinatorRuntime<Notices>>,
}

impl Fixture {
    /// Creates a test node that leads the coordinator topic's only partition. The log stays on disk
    /// for a later fixture to load.
    fn new(runtime: &Runtime, notices: &Notices, epoch: i32) -> Self {
        let root = Path::new("/data");
        runtime.create_root(root).expect("a folder");
        let disk = runtime.disk(root).expect("a disk");
        let pool = |name| runtime.io_pool(name, 1, 8).expect("threads");
        let threads = Threads { io: pool("io"), background: pool("background") };
        let directory =
            LogDirectory::new(runtime, "/data".to_owned(), Uuid(7), disk, threads, None);

        let (config, _) =
            NodeConfig::parse(&start_properties("127.0.0.1:0", "d")).expect("a configuration");
        let topic = config.topic_values(&BTreeMap::new());
        let settings = PartitionSettings { topic, ..sample::settings(&[]) };

        let name =
            TopicPartition { topic: Notices::TOPIC.to_owned(), partition: PartitionIndex(0) };
        let disk = Arc::clone(&directory.disk);
        let config = settings.log_config();
        let log = if epoch == 0 {
            Log::create(disk, &name.to_string(), config, None, 1).expect("a log")
        } else {
            let killed = OpenContext::unclean(Offset::ZERO, false, 1);
            Log::open(disk, &name.to_string(), config, &killed).expect("the log").0
        };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let partition = Partition::new(name, id, directory, log, settings);

        let table = Arc::new(PartitionTable::default());
        let partitions = vec![Some(Arc::clone(&partition))];
        table.put(TopicPartitions {
            name: Arc::from(Notices::TOPIC),
            id: Uuid(1),
            partitions,
            elsewhere: BTreeSet::new(),
        });

        let coordinators =
            CoordinatorRuntime::with_service(runtime.clone(), table, notices.clone());
        let ground = Self { partition, coordinators };
        ground.lead(epoch);
        ground
    }

    fn lead(&self, epoch: i32) {
        sample::lead(&self.partition, epoch);
        self.follow_metadata();
    }

    fn follow_metadata(&self) {
        self.coordinators.follow_metadata(&Image::default(), &ChangedTopics::default());
    }

    async fn add(&self, key: &'static str, number: u8) -> Result<u8, ErrorCode> {
        self.coordinators.settled(key, Duration::from_secs(10)).await;
        self.coordinators.ask(Add(key, number)).await
    }
}

/// Starts the simulated node, runs `main` to completion, and kills the node. Its disk is kept for
/// the next start.
fn life<F: Future<Output = ()> + 'static>(
    sim: &Sim,
    node: Node,
    main: impl FnOnce(Runtime) -> F + 'static,
) {
    let over = Arc::new(Mutex::new(false));
    let ended = Arc::clone(&over);
    sim.start(node, |runtime| async move {
        main(runtime).await;
        *lock(&ended) = true;
    });
    sim.run_for(Duration::from_secs(60));
    assert!(*lock(&over), "the life does not come to its end");
    sim.kill(node);
}

#[test]
fn acknowledged_operations_survive_a_kill() {
    let sim = Sim::new(1);
    let node = sim.add_node("node", 2);
    let notices = Notices::default();
    let seen = notices.clone();
    life(&sim, node, |runtime| async move {
        let ground = Fixture::new(&runtime, &seen, 0);
        assert_eq!(ground.add("a", 3).await, Ok(3));
        assert_eq!(ground.add("b", 4).await, Ok(4));
        assert_eq!(ground.add("a", 5).await, Ok(8));
    });
    life(&sim, node, |runtime| async move {
        let ground = Fixture::new(&runtime, &notices, 1);
        assert_eq!(ground.add("a", 1).await, Ok(9));
        assert_eq!(ground.add("b", 0).await, Ok(4));
    });
}

/// After a kill, a coordinator loads its log up to the log end offset, including uncommitted
/// records. It must not respond until they are committed.
#[test]
fn responses_wait_for_records_left_uncommitted_by_a_kill() {
    let mut loaded_before_the_commit = 0;
    for seed in 0..20 {
        let sim = Sim::new(seed);
        let node = sim.add_node("node", 2);
        life(&sim, node, |runtime| async move {
            let ground = Fixture::new(&runtime, &Notices::default(), 0);
            ground.coordinators.settled("a", Duration::from_secs(10)).await;
            let sum = ground.coordinators.ask(Add("a", 1));
            while ground.partition.extent().1 < Offset(1) {
                runtime.sleep(Duration::from_micros(1)).await;
            }
            drop(sum);
        });
        let early = Arc::new(Mutex::new(false));
        let seen = Arc::clone(&early);
        life(&sim, node, move |runtime| async move {
            let ground = Fixture::new(&runtime, &Notices::default(), 1);
            ground.coordinators.settled("a", Duration::from_secs(10)).await;
            let high_watermark = || ground.partition.standing().expect("open").high_watermark;
            *lock(&seen) = high_watermark() < Offset(1);
            assert_eq!(ground.coordinators.ask(Add("a", 0)).await, Ok(1));
            assert_eq!(high_watermark(), Offset(1), "seed {seed}: an answer that could be lost");
        });
        loaded_before_the_commit += i32::from(*lock(&early));
    }
    assert!(loaded_before_the_commit > 0, "no seed shows it");
}

#[test]
fn an_effect_begins_after_the_commit_and_leads_to_an_operation() {
    let sim = Sim::new(2);
    let node = sim.add_node("node", 1);
    life(&sim, node, |runtime| async move {
        let notices = Notices::default();
        let ground = Fixture::new(&runtime, &notices, 0);
        assert_eq!(ground.add("a", 9).await, Ok(9));
        assert!(lock(&notices.0).is_empty());
        let sum = ground.coordinators.ask(Add("a", 1));
        // The side effect must not start before the operation's record is synced.
        while ground.partition.extent().1 < Offset(2) {
            assert!(lock(&notices.0).is_empty());
            runtime.sleep(Duration::from_micros(1)).await;
        }
        assert_eq!(sum.await, Ok(10));
        assert_eq!(*lock(&notices.0), [("a".to_owned(), Offset(2))]);
        while ground.add("notices", 0).await != Ok(1) {
            runtime.sleep(Duration::from_millis(1)).await;
        }
    });
}

/// The coordinator retries the operation that follows a side effect until its records are written.
/// Otherwise a transaction whose markers are written would never complete.
#[test]
fn the_operation_of_an_effect_is_repeated_until_it_is_written() {
    let sim = Sim::new(2);
    let node = sim.add_node("node", 1);
    life(&sim, node, |runtime| async move {
        let ground = Fixture::new(&runtime, &Notices::default(), 0);
        assert_eq!(ground.add("a", 9).await, Ok(9));
        assert_eq!(ground.add("a", 1).await, Ok(10));
        // Add an out-of-sync follower, so that the coordinator's appends fail while the operation's
        // side effect runs.
        let with_replicas = |replicas: &[NodeId], partition_epoch| {
            let registration = headwater_metadata::Partition {
                replicas: replicas.into(),
                partition_epoch,
                ..sample::registration(sample::NODE, 0)
            };
            ground.partition.follow_registration(sample::NODE, &registration).wake();
        };
        ground.partition.configure(sample::settings(&[("min.insync.replicas", "2")]));
        with_replicas(&[sample::NODE, NodeId(2)], 5);
        runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(ground.add("notices", 0).await, Ok(0));
        with_replicas(&[sample::NODE], 6);
        runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(ground.add("notices", 0).await, Ok(1));
    });
}

/// Injects a bug that starts side effects before the commit, to check that it is detected. Markers
/// sent that early could contradict the transaction's outcome after a restart, and the simulation
/// rarely loses power at that moment.
#[test]
fn a_planted_effect_before_the_commit_is_seen() {
    let planted = PlantedBug::MarkersBeforeDecision;
    let sim = Sim::with_config(2, SimConfig { planted, ..SimConfig::default() });
    let node = sim.add_node("node", 1);
    life(&sim, node, |runtime| async move {
        let notices = Notices::default();
        let ground = Fixture::new(&runtime, &notices, 0);
        assert_eq!(ground.add("a", 9).await, Ok(9));
        let sum = ground.coordinators.ask(Add("a", 1));
        while lock(&notices.0).is_empty() {
            runtime.sleep(Duration::from_micros(1)).await;
        }
        let high_watermark = ground.partition.standing().expect("open").high_watermark;
        assert!(high_watermark < Offset(2), "the effect waited for its commit");
        assert_eq!(sum.await, Ok(10));
    });
}

#[test]
fn losing_leadership_fails_requests_and_the_next_epoch_reloads() {
    let sim = Sim::new(3);
    let node = sim.add_node("node", 1);
    life(&sim, node, |runtime| async move {
        let ground = Fixture::new(&runtime, &Notices::default(), 0);
        assert_eq!(ground.add("a", 1).await, Ok(1));
        let waiting = ground.coordinators.ask(Add("a", 1));
        sample::resign(&ground.partition, 1);
        ground.follow_metadata();
        assert_eq!(waiting.await, Err(ErrorCode::NotCoordinator));
        assert_eq!(ground.add("a", 1).await, Err(ErrorCode::NotCoordinator));
        ground.lead(2);
        assert_eq!(
            ground.coordinators.ask(Add("a", 1)).await,
            Err(ErrorCode::CoordinatorLoadInProgress)
        );
        assert_eq!(ground.add("a", 0).await, Ok(1), "what was not answered was not written either");
    });
}
