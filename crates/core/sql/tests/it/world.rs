//! An in-memory cluster for SQL tests: topics, a mock schema registry, and persistent queries that
//! run in topology test drivers.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use headwater_schema::{Schema, SchemaId};
use headwater_sql::{
    Catalog, Command, Dialect, Error, Host, KeyPlacement, Planned, Planner, Prepared,
    ProcessingError, RecordWriter, Select, SpillFile, TableStore, TopicInfo, Topics, WarningCode,
    WriteLimits, WriterSchema, parse, parse_in,
};
use headwater_topology::{Cause, RawRecord, TestDriver, UnusableRecord};

/// A mock schema registry and processing log. Its clock is fixed at one day plus 1 ms after 1970,
/// plus `later_ms`.
#[derive(Default)]
pub struct Registry {
    pub schemas: Mutex<BTreeMap<i32, (Schema, Arc<WriterSchema>)>>,
    /// The ids of each subject's versions.
    subjects: Mutex<BTreeMap<String, Vec<i32>>>,
    /// How often each warning has occurred.
    pub warnings: Mutex<BTreeMap<String, u64>>,
    pub log: Mutex<Vec<String>>,
    /// The warnings of statements.
    pub notices: Mutex<Vec<String>>,
    pub later_ms: AtomicI64,
    pub spill_files: AtomicUsize,
    /// Whether the product's default policy applies. Otherwise only an overflow fails a query, so
    /// that a script can show many errors.
    pub is_strict: AtomicBool,
}

impl Registry {
    pub fn add(&self, subject: &str, id: Option<i32>, schema: &Schema) -> Result<i32, Error> {
        let mut schemas = self.schemas.lock().expect("not poisoned");
        let known = schemas
            .iter()
            .find(|(_, (known, _))| known.canonical() == schema.canonical())
            .map(|(id, _)| *id);
        let id = id.or(known).unwrap_or(schemas.keys().last().map_or(1, |last| last + 1));
        schemas.insert(id, (schema.clone(), Arc::new(WriterSchema::new(schema)?)));
        self.subjects.lock().expect("not poisoned").entry(subject.to_owned()).or_default().push(id);
        Ok(id)
    }
}

struct MemoryFile(Vec<u8>);

impl SpillFile for MemoryFile {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        io::Write::write_all(&mut self.0, bytes)
    }

    fn read_at(&self, position: u64, buffer: &mut [u8]) -> io::Result<()> {
        io::Read::read_exact(&mut &self.0[position as usize..], buffer)
    }
}

impl Host for Registry {
    fn spill_file(&self) -> io::Result<Box<dyn SpillFile>> {
        self.spill_files.fetch_add(1, Ordering::Relaxed);
        Ok(Box::new(MemoryFile(Vec::new())))
    }

    fn schema(&self, _: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>, Error> {
        let SchemaId::Id(id) = id else { return Ok(None) };
        Ok(self
            .schemas
            .lock()
            .expect("not poisoned")
            .get(&id)
            .map(|(_, compiled)| compiled.clone()))
    }

    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>, Error> {
        let id = self
            .subjects
            .lock()
            .expect("not poisoned")
            .get(subject)
            .and_then(|ids| ids.last().copied());
        Ok(id.map(|id| (id, self.schemas.lock().expect("not poisoned")[&id].0.clone())))
    }

    fn versions(&self, subject: &str) -> Result<Vec<Arc<WriterSchema>>, Error> {
        let ids = self.subjects.lock().expect("not poisoned").get(subject).cloned();
        let schemas = self.schemas.lock().expect("not poisoned");
        Ok(ids.iter().flatten().rev().map(|id| schemas[id].1.clone()).collect())
    }

    fn unusable(&self, record: &UnusableRecord) -> ControlFlow<()> {
        if !self.skips_errors() {
            return ControlFlow::Break(());
        }
        self.log(record.into());
        if record.cause == Cause::Overflow {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }

    fn skips_errors(&self) -> bool {
        !self.is_strict.load(Ordering::Relaxed)
    }

    fn warn(&self, message: String) {
        self.notices.lock().expect("not poisoned").push(message);
    }

    fn count_warning(&self, _: WarningCode, message: &str) {
        *self.warnings.lock().expect("not poisoned").entry(message.to_owned()).or_default() += 1;
    }

    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32, Error> {
        self.add(subject, None, schema)
    }

    fn now_ms(&self) -> i64 {
        86_400_001 + self.later_ms.load(Ordering::Relaxed)
    }

    fn random(&self) -> u64 {
        u64::MAX
    }

    fn log(&self, error: ProcessingError) {
        self.log.lock().expect("not poisoned").push(format!("{:?}: {}", error.kind, error.message));
    }
}

#[derive(Default)]
pub struct Topic {
    pub partitions: i32,
    pub records: Vec<RawRecord>,
}

pub struct Running {
    pub driver: TestDriver,
    pub table: Option<TableStore>,
    /// The records of the query's changelog topics.
    pub changelogs: BTreeMap<String, Vec<RawRecord>>,
}

pub struct World {
    pub catalog: Catalog,
    pub topics: BTreeMap<String, Topic>,
    pub registry: Arc<Registry>,
    pub host: Arc<dyn Host>,
    pub properties: BTreeMap<String, String>,
    pub queries: BTreeMap<String, Running>,
    /// The sizes that the planner is told, by topic.
    pub row_counts: BTreeMap<String, u64>,
}

pub enum Outcome {
    Message(String),
    Select(Box<Select>),
}

impl Topics for World {
    fn key_placement(&self, _: &str) -> Result<KeyPlacement, Error> {
        Ok(KeyPlacement::Murmur2)
    }

    fn row_count(&self, topic: &str) -> Option<u64> {
        self.row_counts.get(topic).copied()
    }

    fn processing_log(&self) -> &str {
        "log"
    }

    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>, Error> {
        Ok(self
            .topics
            .get(topic)
            .map(|topic| TopicInfo { partitions: topic.partitions.max(1), replicas: 1 }))
    }

    fn names(&self) -> Result<Vec<String>, Error> {
        Ok(self.topics.keys().cloned().collect())
    }

    fn sample(&self, topic: &str, count: usize) -> Result<Vec<RawRecord>, Error> {
        Ok(self.topics[topic].records.iter().take(count).cloned().collect())
    }
}

impl World {
    pub fn new() -> World {
        let registry =
            Arc::new(Registry { later_ms: 1_700_000_000_000.into(), ..Registry::default() });
        let (topics, properties, queries) = Default::default();
        World {
            catalog: Catalog::default(),
            topics,
            host: registry.clone(),
            registry,
            properties,
            queries,
            row_counts: BTreeMap::new(),
        }
    }

    /// Tells the planner that all tables are large, in an order that depends on `seed`.
    pub fn claim_sizes(&mut self, seed: u64) {
        let mut random = headwater_testkit::Random::new(seed);
        let claim = |topic: &String| (topic.clone(), 10_000 << random.below(12));
        self.row_counts = self.topics.keys().map(claim).collect();
    }

    pub fn plan(&self, text: &str) -> Result<Planned, Error> {
        let planner = Planner {
            catalog: &self.catalog,
            topics: self,
            host: &self.host,
            properties: &self.properties,
        };
        let search_path = headwater_sql::SearchPath::of(&self.properties);
        let namespace = headwater_sql::Namespace { search_path, ..(&self.catalog).into() };
        let dialect = self.properties.get(Dialect::PROPERTY).and_then(|it| Dialect::named(it));
        planner.plan(&parse_in(dialect, text, namespace)?, text)
    }

    pub fn plan_index(&self, text: &str) -> headwater_sql::Index {
        let Ok(headwater_sql::ast::Statement::CreateIndex(create)) = parse(text, &self.catalog)
        else {
            panic!("{text} creates no index")
        };
        let World { catalog, host, properties, .. } = self;
        Planner { catalog, topics: self, host, properties }.plan_index(&create).expect(text)
    }

    pub fn execute(&mut self, text: &str) -> Result<Outcome, Error> {
        match self.plan(text)? {
            Planned::Nothing(message) => Ok(Outcome::Message(message)),
            Planned::Select(select) => Ok(Outcome::Select(select)),
            Planned::Insert(insert) => {
                let writer = RecordWriter::new(&insert.source, &self.host)?;
                for (row, timestamp) in &insert.rows {
                    let ((key, value), timestamp) = (writer.write(row)?, timestamp.unwrap_or(0));
                    let record = RawRecord { key, value, timestamp, headers: Vec::new() };
                    self.produce(&insert.source.topic, record)?;
                }
                Ok(Outcome::Message(String::new()))
            }
            Planned::Command(prepared) => {
                let Prepared { command, message, create_topic, schemas, delete_topic, .. } =
                    *prepared;
                self.topics.extend(create_topic.map(|topic| {
                    (topic.name, Topic { partitions: topic.partitions, records: Vec::new() })
                }));
                for (subject, schema) in &schemas {
                    self.registry.add(subject, None, schema)?;
                }

                // Round-trip the command through JSON, so that every test query runs from its
                // persisted form.
                self.apply(&serde_json::to_string(&command).expect("a command is JSON"))?;
                self.topics.retain(|name, _| Some(name) != delete_topic.as_ref());
                Ok(Outcome::Message(message))
            }
        }
    }

    /// Applies a stored command. A query that it starts reads only the records produced from now
    /// on.
    pub fn apply(&mut self, json: &str) -> Result<(), Error> {
        let command: Command =
            serde_json::from_str(json).map_err(|error| Error::new(error.to_string()))?;
        self.catalog.apply(&command)?;

        if let Some(query) = command.query() {
            let built = query.plan.build("app", &self.host, WriteLimits::NONE)?;
            let running = Running {
                driver: TestDriver::without_cache(built.topology),
                table: built.table,
                changelogs: BTreeMap::new(),
            };
            self.queries.insert(query.id.clone(), running);
        }
        self.queries.retain(|id, _| self.catalog.query(id).is_some());
        Ok(())
    }

    /// Appends a record to a topic, runs the persistent queries on it, and appends their output in
    /// turn.
    pub fn produce(&mut self, topic: &str, record: RawRecord) -> Result<(), Error> {
        let mut waiting = VecDeque::from([(topic.to_owned(), record)]);
        while let Some((topic, record)) = waiting.pop_front() {
            self.topics.entry(topic.clone()).or_default().records.push(record.clone());
            for query in self
                .catalog
                .queries()
                .filter(|query| query.plan.sources().iter().any(|source| source.topic == topic))
            {
                let Running { driver, changelogs, .. } =
                    self.queries.get_mut(&query.id).expect("it runs");
                match driver.send_raw(&topic, record.clone()) {
                    Err(error @ headwater_topology::Error::BadRecord(_)) => {
                        self.registry.log.lock().expect("not poisoned").push(error.to_string());
                    }
                    outcome => {
                        outcome.map_err(|error| Error::new(format!("The query failed: {error}")))?
                    }
                }
                if let Some(unusable) =
                    driver.take_unusable().iter().find(|it| self.host.unusable(it).is_break())
                {
                    return Err(Error::new(format!("The query failed: {unusable}")));
                }

                if let Some(sink) = &query.plan.sink {
                    waiting.extend(
                        driver
                            .read_raw(&sink.topic)
                            .into_iter()
                            .map(|record| (sink.topic.clone(), record)),
                    );
                }
                for topic in driver
                    .produced_topics()
                    .into_iter()
                    .filter(|topic| topic.ends_with("-changelog"))
                {
                    changelogs.entry(topic.clone()).or_default().extend(driver.read_raw(&topic));
                }
            }
        }

        Ok(())
    }
}
