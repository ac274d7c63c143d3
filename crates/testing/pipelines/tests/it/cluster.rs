//! A simulated broker, and a node for each query on which the Streams library runs its plan.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::{CommittedOffset, IsolationLevel, NewTopic, OffsetSpec};
use headwater_client::config::{Properties, properties};
use headwater_client::{
    Admin, Consumer, PartitionIndex, Producer, Record, Runtime, TopicPartition, Uuid,
};
use headwater_runtime::sim::{Node, Sim};
use headwater_sim::server::{Phase, Roles, Server, Shape};
use headwater_sql::{LeftOut, PersistentQuery, TableStore, Tuning, WriteLimits};
use headwater_streams::topology::{Cause, OffsetMetadata, RawRecord, UnusableRecord};
use headwater_streams::{
    Application, Connect as _, Running, SimulatedState, Status, Upstream, unusable_records,
};

use crate::case::Case;
use crate::planning::Planning;

const STEP: Duration = Duration::from_millis(50);
const CATCH_UP_TIME: Duration = Duration::from_secs(4);
const BROKER_SETTINGS: &[(&str, &str)] = &[
    ("log.retention.ms", "-1"),
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("transaction.state.log.num.partitions", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500"),
    ("group.streams.initial.rebalance.delay.ms", "0"),
    ("group.streams.assignment.interval.ms", "0"),
    ("group.streams.min.heartbeat.interval.ms", "400"),
    ("group.streams.heartbeat.interval.ms", "400"),
    ("group.streams.min.session.timeout.ms", "2000"),
    ("group.streams.session.timeout.ms", "2000"),
];

const CLEANING_TIME: Duration = Duration::from_millis(400);
const CLEANING_SETTINGS: &[(&str, &str)] = &[
    ("log.retention.ms", "86400000"),
    ("log.roll.ms", "3600000"),
    ("log.initial.task.delay.ms", "0"),
    ("log.retention.check.interval.ms", "300"),
    ("log.cleaner.backoff.ms", "300"),
    ("log.cleaner.min.cleanable.ratio", "0.01"),
];

struct QueryNode {
    node: Node,
    group: String,
    inputs: Vec<TopicPartition>,
    application: Application,
    /// The application that replaces the first one when the input has ended.
    closing_application: Option<Application>,
    table: Option<TableStore>,
    state: SimulatedState,
    running: Rc<RefCell<Option<Rc<Running>>>>,
}

pub struct Clients {
    pub admin: Admin,
    producer: Producer,
    pub settings: Properties,
}

pub struct Cluster {
    pub sim: Sim,
    partitions: i32,
    queries: Vec<QueryNode>,
    client_node: Node,
    runtime: Runtime,
    clients: Rc<RefCell<Option<Rc<Clients>>>>,
    broker: Server,
    skipped_days: i64,
}

fn partitions_of(topic: &str, count: i32) -> impl Iterator<Item = TopicPartition> {
    (0..count)
        .map(|index| TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) })
}

fn upstream(planning: &Planning, query: &PersistentQuery) -> Upstream {
    Upstream {
        application_id: query.id.clone(),
        source_topics: query.plan.sources().iter().map(|it| it.topic.clone()).collect(),
        followed_topics: planning.catalog.derived_topics(query),
        repartition_topics: query.plan.repartition_topics(&query.id, &planning.as_host()).unwrap(),
        sink_topic: query.plan.sink.as_ref().unwrap().topic.clone(),
    }
}

/// The topics of all relations, and the cut topics.
fn topics_of(case: &Case) -> Vec<NewTopic> {
    const KEEPS_ALL: (&str, &str) = ("retention.ms", "-1");
    let topic = |name: &str, (setting, value): (&str, &str)| NewTopic {
        partitions: Some(case.partitions),
        configs: vec![(setting.to_owned(), Some(value.to_owned()))],
        ..NewTopic::new(name)
    };

    let of_relation = |relation| {
        let setting = match case.cleans_logs && case.is_table(relation) {
            _ if case.uncompacted.contains(&relation) => KEEPS_ALL,
            true => ("cleanup.policy", "compact"),
            false => ("cleanup.policy", "delete"),
        };
        topic(&format!("R{relation}"), setting)
    };
    let relations = (0..case.topics.len() + case.queries.len()).map(of_relation);

    let cuts = case.queries.iter().flat_map(|query| &query.cuts);
    let cuts = cuts.flat_map(|it| it.output.iter().map(|(_, own)| own).chain([&it.source]));
    relations.chain(BTreeSet::from_iter(cuts).into_iter().map(|it| topic(it, KEEPS_ALL))).collect()
}

impl QueryNode {
    fn new(sim: &Sim, broker: &str, case: &Case, planning: &Planning, relation: usize) -> Self {
        let configure =
            |closes_idle| Self::configure(broker, case, planning, relation, closes_idle);
        let query = planning.query(relation);

        // The last windows must close although the input has ended. In half of the cases, each
        // partition closes its own windows until then, as it does by default.
        let waits = query.plan.wait_within_partitions_ms().is_some();
        let closes_later = waits && (case.seed / 4).is_multiple_of(2);
        let (application, inputs, table) = configure(waits && !closes_later);

        QueryNode {
            node: sim.add_node(&format!("query{relation}"), 1),
            group: query.id.clone(),
            inputs,
            application,
            closing_application: closes_later.then(|| configure(true).0),
            table,
            state: SimulatedState::new(Uuid(sim.random_u64().into())),
            running: Rc::default(),
        }
    }

    /// A query's application, its input partitions, and its store for pull queries.
    fn configure(
        broker: &str,
        case: &Case,
        planning: &Planning,
        relation: usize,
        closes_idle_partitions: bool,
    ) -> (Application, Vec<TopicPartition>, Option<TableStore>) {
        let query = planning.query(relation);
        let links = planning.catalog.links(query);
        let tuning = Tuning {
            keeps_versions: links.keeps_versions,
            closes_idle_partitions,
            ..Tuning::default()
        };
        let host = planning.as_host();
        let built = query.plan.build_tuned(&query.id, &host, WriteLimits::NONE, tuning).unwrap();

        let mut inputs = Vec::new();
        for subtopology in built.topology.subtopologies() {
            let fixed = subtopology.repartition_source_topics.iter().find_map(|it| it.partitions);
            let count = fixed.unwrap_or(case.partitions);
            inputs.extend(subtopology.inputs.iter().flat_map(|topic| partitions_of(topic, count)));
        }

        let on_unusable = move |record: &UnusableRecord| {
            if record.cause != Cause::NullKey {
                host.warn(record.to_string());
            }
            ControlFlow::Continue(())
        };

        let settings = case.query_of(relation).unwrap();
        let application = (built.topology.with_planted(&case.planted).connect(broker))
            .exactly_once()
            .follow(links.upstream.iter().map(|it| upstream(planning, it)).collect())
            .threads(settings.threads)
            .cache_bytes(settings.cache_bytes)
            .commit_interval(Duration::from_millis(settings.commit_interval_ms))
            .set("transaction.timeout.ms", 2_500)
            .set("watermark.idle.timeout.ms", 600)
            .set("watermark.max.ahead.ms", 0)
            .set("partition.check.topics", query.plan.hashed_topics().join(","))
            // Small fetches and buffers let the partitions of a backlog overtake each other.
            .set("buffered.records.per.partition", [2, 1_000][case.seed as usize % 2])
            .on_unusable_record(on_unusable);
        let application = match &settings.cuts {
            Some(_) => application.set("transaction.timeout.max.ms", 300_000),
            None => application,
        };
        let application = application.follow_cuts(settings.cuts.clone());

        (application, inputs, built.table)
    }
}

impl Cluster {
    /// Starts the broker, and creates the topics of all relations.
    pub fn start(case: &Case, planning: &Planning) -> Cluster {
        let sim = Sim::new(case.seed);
        let features = BTreeMap::from([("streams.version".to_owned(), 1)]);
        let roles = Roles { voters: vec![1], brokers: vec![1], static_voters: false, features };
        let cleaning = CLEANING_SETTINGS.iter().filter(|_| case.cleans_logs);
        let overrides = properties(BROKER_SETTINGS.iter().chain(cleaning).copied());
        let shape = Shape { cores: 1, directories: 1, overrides, transaction_version: 2 };
        let broker = Server::member(&sim, &shape, &roles, 1);
        broker.start(|_, _| async {});
        while broker.phase() == Phase::Starting {
            sim.run_for(STEP);
        }

        let address = broker.address().to_string();
        let relations = case.topics.len() + case.queries.len();
        let queries = (case.topics.len()..relations)
            .map(|relation| QueryNode::new(&sim, &address, case, planning, relation))
            .collect();

        let client_node = sim.add_node("clients", 1);
        let clients = Rc::<RefCell<Option<Rc<Clients>>>>::default();
        let created = Rc::clone(&clients);
        let partitions = case.partitions;
        let topics = topics_of(case);

        let runtime = sim.start(client_node, |runtime| async move {
            let settings = properties([("bootstrap.servers", address.as_str())]);
            let admin = Admin::from_properties(&runtime, &settings).unwrap();
            let topics = admin.create_topics(topics, false).await;
            assert!(topics.unwrap().iter().all(|(_, it)| it.is_ok()));

            let producer = Producer::from_properties(&runtime, &settings).unwrap();
            created.replace(Some(Rc::new(Clients { admin, producer, settings })));
        });
        while clients.borrow().is_none() {
            sim.run_for(STEP);
        }

        Cluster { sim, partitions, queries, client_node, runtime, clients, broker, skipped_days: 0 }
    }

    pub fn on_clients<T: 'static>(
        &self,
        work: impl AsyncFnOnce(Runtime, &Clients) -> T + 'static,
    ) -> T {
        let runtime = self.runtime.clone();
        let clients = self.clients.borrow().clone().unwrap();
        self.sim.run_until(async move {
            let inner = runtime.clone();
            runtime.spawn_local("test", async move { work(inner, &clients).await }).await.unwrap()
        })
    }

    pub fn send(&self, record: Record) {
        self.on_clients(async |_, clients| drop(clients.producer.send(record).await.unwrap()));
    }

    pub fn start_query(&self, index: usize) {
        let QueryNode { node, application, state, running, .. } = &self.queries[index];
        if self.sim.is_running(*node) {
            return;
        }

        let application = application.clone();
        let state = state.clone();
        let running = Rc::clone(running);
        self.sim.start(*node, |runtime| async move {
            let started = application.start_simulated(&runtime, &state).await;
            running.replace(Some(Rc::new(started.unwrap())));
        });
    }

    pub fn stop_query(&self, index: usize) {
        if let Some(running) = self.queries[index].running.take() {
            // A failure of the query is also one of its next start, which is reported.
            let _ = self.sim.run_until(async move { running.close().await });
        }
        self.kill_query(index);
    }

    pub fn kill_query(&self, index: usize) {
        // Clients spawn tasks when they are dropped, which only a simulated task may do.
        let sim = self.sim.clone();
        let node = self.queries[index].node;
        self.sim.run_until(async move { sim.kill(node) });
        self.queries[index].running.take();
    }

    /// Lets the queries whose partitions close their own windows run for a while, and then prepares
    /// their next start to close those of idle partitions too.
    pub fn close_idle_partitions(&mut self) {
        for index in 0..self.queries.len() {
            let Some(closing) = self.queries[index].closing_application.take() else { continue };
            self.start_query(index);
            self.sim.run_for(CATCH_UP_TIME);
            self.stop_query(index);
            self.queries[index].application = closing;
        }
    }

    /// Advances all wall clocks, and gives the broker time to clean its logs before and after that.
    pub fn skip_days(&mut self, days: i64) {
        self.sim.run_for(CLEANING_TIME);
        self.skipped_days += days;
        for node in
            self.queries.iter().map(|it| it.node).chain([self.client_node, self.broker.node()])
        {
            self.sim.set_wall_clock_offset(node, self.skipped_days * 86_400_000);
        }
        self.sim.run_for(CLEANING_TIME);
    }

    pub fn lose_state(&mut self, index: usize) {
        self.queries[index].state = SimulatedState::new(Uuid(self.sim.random_u64().into()));
    }

    /// The error of a query that has failed.
    pub fn failure(&self) -> Option<String> {
        self.queries.iter().find_map(|query| match query.running.borrow().as_ref()?.status() {
            Status::Failed(error) => Some(format!("{} has failed: {error}", query.group)),
            _ => None,
        })
    }

    fn committed(&self, index: usize) -> Vec<Option<CommittedOffset>> {
        let QueryNode { group, inputs, .. } = &self.queries[index];
        let (group, inputs) = (group.clone(), inputs.clone());
        self.on_clients(async move |_, clients| {
            let offsets = clients.admin.list_group_offsets(&group, Some(&inputs), false).await;
            let mut offsets: BTreeMap<_, _> = offsets.into_iter().flatten().collect();
            inputs.iter().map(|input| offsets.remove(input)?.ok()?).collect()
        })
    }

    /// The committed offsets of all queries, if all run and have processed all their input.
    pub fn offsets_without_lag(&self) -> Option<Vec<i64>> {
        let mut all = Vec::new();
        for (index, query) in self.queries.iter().enumerate() {
            query.running.borrow().as_ref().filter(|it| it.status() == Status::Running)?;
            let committed = self.committed(index).into_iter().collect::<Option<Vec<_>>>()?;

            let latest = query.inputs.iter().map(|it| (it.clone(), OffsetSpec::Latest)).collect();
            let ends = self.on_clients(async |_, clients| {
                clients.admin.list_offsets(latest, IsolationLevel::ReadUncommitted).await
            });
            let ends: BTreeMap<_, _> = ends.into_iter().collect();
            for (input, committed) in query.inputs.iter().zip(committed) {
                all.push(
                    Some(ends[input].as_ref().ok()?.offset).filter(|it| *it == committed.offset)?,
                );
            }
        }
        Some(all)
    }

    /// The times and watermarks that the queries have committed, which explain a missing result.
    pub fn progress(&self) -> String {
        let mut text = String::new();
        for (index, query) in self.queries.iter().enumerate() {
            for (input, committed) in query.inputs.iter().zip(self.committed(index)) {
                let mut metadata = committed.and_then(|it| OffsetMetadata::decode(&it.metadata));
                metadata.iter_mut().for_each(|it| it.extension.clear());
                text += &format!("\n{} in {input}: {metadata:?}", query.group);
            }
        }
        text
    }

    pub fn skipped_records(&self, index: usize) -> usize {
        let committed = self.committed(index);
        let left_out = LeftOut::of(committed.iter().flatten().map(|it| it.metadata.as_str()));
        (unusable_records(committed.iter().flatten()) + left_out.ungrouped_rows) as usize
    }

    /// The committed records of a topic to which no transaction is being written.
    pub fn read(&self, topic: &str) -> Vec<RawRecord> {
        self.read_with_offsets(topic).into_iter().map(|(_, record)| record).collect()
    }

    pub fn read_with_offsets(&self, topic: &str) -> Vec<(i64, RawRecord)> {
        let partitions = partitions_of(topic, self.partitions).collect();
        self.on_clients(async |runtime, clients| {
            let mut settings = clients.settings.clone();
            settings.extend(properties([
                ("isolation.level", "read_committed"),
                ("auto.offset.reset", "earliest"),
            ]));
            let consumer = Consumer::from_properties(&runtime, &settings).unwrap();
            consumer.assign(partitions);

            let mut records = Vec::new();
            loop {
                let batch = consumer.poll(Duration::from_millis(300)).await.unwrap();
                if batch.is_empty() {
                    return records;
                }
                records.extend(batch.records().map(|record| {
                    (
                        record.offset(),
                        RawRecord {
                            key: record.key().map(<[u8]>::to_vec),
                            value: record.value().map(<[u8]>::to_vec),
                            timestamp: record.timestamp(),
                            headers: Vec::new(),
                        },
                    )
                }));
            }
        })
    }

    /// Whether a query has all partitions of its store. After a kill it runs without tasks until its
    /// former member has expired, and has no lag meanwhile if no record has arrived.
    pub fn serves_store(&self, index: usize) -> bool {
        let QueryNode { table, running, .. } = &self.queries[index];
        let name = table.as_ref().unwrap().name();
        let Some(running) = running.borrow().clone() else { return false };
        let store = running.store(name).unwrap();
        (0..self.partitions).all(|partition| store.page(partition, &[], 1).is_ok())
    }

    /// The rows that pull queries get from a query's store, as records; `None` if it has none.
    pub fn pull(&self, index: usize) -> Option<Vec<RawRecord>> {
        let QueryNode { table, running, .. } = &self.queries[index];
        let table = table.as_ref()?;
        let store = running.borrow().as_ref().unwrap().store(table.name()).unwrap();

        let pages = (0..self.partitions).map(|it| store.page(it, &[], usize::MAX).unwrap());
        let records = pages.flat_map(|page| page.entries).filter_map(|entry| {
            table.record(&entry.key, entry.window, &entry.value, entry.timestamp).unwrap()
        });
        Some(records.collect())
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (0..self.queries.len()).for_each(|index| self.kill_query(index));

        let sim = self.sim.clone();
        let node = self.client_node;
        let clients = self.clients.take();
        self.sim.run_until(async move {
            drop(clients);
            sim.kill(node);
        });
    }
}
