//! Runs a topology in a test, without a broker.

use std::any::Any;
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use crate::dataflow::{Environment, Subtopology};
use crate::error::{Error, Result};
use crate::format::{Field, Formats, Part};
use crate::record::{Data, Record, Value};
use crate::store::{Entry, MemoryStore, ReadStore, Restorer, Store, StoreSpec};
use crate::task::{CommitOffset, InputRecord, Task, TaskConfig, TaskMetrics};
use crate::topology::Topology;
use crate::window::{Window, to_ms};

/// A record as it is in a topic.
pub type RawRecord = Record<Vec<u8>, Vec<u8>>;

#[derive(Default)]
struct Log {
    records: Vec<RawRecord>,
    /// The number of the topic's records that the test has read.
    read: usize,
}

/// Runs a whole topology synchronously, in memory, with one partition for each topic (Java's
/// `TopologyTestDriver`).
///
/// Each call to the test driver returns once the topology has processed all resulting records. The
/// mock wall clock starts at 0 and moves only by [`TestDriver::advance_clock`]. A `&'static str`
/// can be passed for a `String` key or value.
pub struct TestDriver {
    topology: Topology,
    config: TaskConfig,
    /// All subtopologies merged into one, so that a single task can run them.
    whole: Subtopology,
    task: Task,
    global_stores: Vec<(MemoryStore, Restorer)>,
    produced: BTreeMap<String, Log>,
    next_offsets: Vec<i64>,
    committed: BTreeMap<usize, CommitOffset>,
    commits_each_record: bool,
    now_ms: i64,
}

impl TestDriver {
    /// Creates a test driver with Java's defaults: record caches, and a commit after each record,
    /// which flushes them.
    pub fn new(topology: Topology) -> TestDriver {
        TestDriver {
            commits_each_record: true,
            ..TestDriver::with_cache(topology, TaskConfig::default().cache_bytes)
        }
    }

    /// Creates a test driver without record caches, so that all updates caused by one input record
    /// are emitted.
    pub fn without_cache(topology: Topology) -> TestDriver {
        TestDriver { commits_each_record: true, ..TestDriver::with_cache(topology, 0) }
    }

    /// Creates a test driver with record caches of this size. As in production, they delay updates
    /// until an eviction or [`TestDriver::commit`].
    pub fn with_cache(topology: Topology, cache_bytes: usize) -> TestDriver {
        let config = TaskConfig { cache_bytes, max_idle_ms: -1, emit_interval_ms: 0 };
        let parts = topology.subtopologies();
        let whole = Subtopology {
            inputs: parts.iter().flat_map(|part| part.inputs.clone()).collect(),
            stores: (0..topology.stores().len()).collect(),
            nodes: topology.0.nodes.iter().map(|node| node.id).collect(),
            ..Subtopology::default()
        };
        let stores = whole
            .stores
            .iter()
            .map(|_| Box::new(MemoryStore::default()) as Box<dyn Store>)
            .collect();

        TestDriver {
            task: Task::of(&topology, &whole, 0, stores, config.clone())
                .expect("stores in memory do not fail"),
            global_stores: topology
                .global_stores()
                .iter()
                .map(|spec| (MemoryStore::default(), Restorer::new(spec)))
                .collect(),
            next_offsets: vec![0; whole.inputs.len()],
            produced: BTreeMap::new(),
            committed: BTreeMap::new(),
            commits_each_record: false,
            now_ms: 0,
            topology,
            config,
            whole,
        }
    }

    /// Sends a record whose timestamp is the wall clock.
    pub fn send(&mut self, topic: &str, key: impl Data, value: impl Data) -> Result<()> {
        self.send_at(topic, key, value, self.now_ms)
    }

    /// Sends a record with a timestamp.
    pub fn send_at(
        &mut self,
        topic: &str,
        key: impl Data,
        value: impl Data,
        timestamp: i64,
    ) -> Result<()> {
        self.send_record(
            topic,
            Record { key: Some(key), value: Some(value), timestamp, headers: Vec::new() },
        )
    }

    /// Sends a record that may have headers, no key or no value.
    pub fn send_record<K: Data, V: Data>(
        &mut self,
        topic: &str,
        record: Record<K, V>,
    ) -> Result<()> {
        let plan = &self.topology.0;
        let source = plan
            .sources
            .iter()
            .find(|source| plan.topic(source.topic) == topic)
            .map(|source| &source.formats);
        let global =
            plan.global_stores.iter().find(|spec| spec.topic == topic).map(|spec| &spec.formats);
        let formats = source.or(global).ok_or_else(|| not_read(topic))?;
        let key =
            record.key.map(|key| serialize(formats, Field::key(topic), topic, &key)).transpose()?;
        let value = record
            .value
            .map(|value| serialize(formats, Field::value(topic), topic, &value))
            .transpose()?;
        self.send_raw(
            topic,
            Record { key, value, timestamp: record.timestamp, headers: record.headers },
        )
    }

    /// Sends a serialized record.
    pub fn send_raw(&mut self, topic: &str, record: RawRecord) -> Result<()> {
        if !self.deliver(topic, &record)? {
            return Err(not_read(topic));
        }
        self.run()
    }

    /// Moves the wall clock forward and runs the punctuations that are due.
    pub fn advance_clock(&mut self, duration: Duration) -> Result<()> {
        // Run the topology first, so that processors schedule their punctuations before the clock
        // advances.
        self.run()?;
        self.now_ms = self.now_ms.saturating_add(to_ms(duration));
        self.with_task(Task::punctuate)?;
        self.finish_step()?;
        self.run()
    }

    /// Moves the wall clock back, as on another server after a [restart](TestDriver::restart).
    #[doc(hidden)]
    pub fn set_clock_back(&mut self, duration: Duration) {
        self.now_ms = self.now_ms.saturating_sub(to_ms(duration));
    }

    /// Commits and processes the resulting records repeatedly, until no state store cache has
    /// unflushed updates.
    pub fn commit(&mut self) -> Result<()> {
        loop {
            self.commit_once()?;
            self.run()?;
            if !self.task.commit_needed() {
                return Ok(());
            }
        }
    }

    /// Simulates a restart: commits, then replaces the task with a new one whose state stores are
    /// restored from their changelogs.
    pub fn restart(&mut self) -> Result<()> {
        self.commit()?;
        let mut stores: Vec<Box<dyn Store>> = Vec::new();
        for spec in self.topology.stores() {
            let mut store = MemoryStore::default();
            let mut restorer = Restorer::new(spec);
            for record in spec
                .changelog
                .iter()
                .filter_map(|topic| self.produced.get(topic))
                .flat_map(|log| &log.records)
            {
                restore(&mut restorer, &mut store, record)?;
            }
            stores.push(Box::new(store));
        }
        self.task = Task::of(&self.topology, &self.whole, 0, stores, self.config.clone())?;
        self.committed
            .values()
            .for_each(|commit| self.task.resume(commit.input, commit.offset, &commit.metadata));
        Ok(())
    }

    /// The records that the topology has written to a sink or a repartition topic since the last
    /// read.
    pub fn read<K: Data, V: Data>(&mut self, topic: &str) -> Result<Vec<Record<K, V>>> {
        let formats = self.output_formats(topic)?;
        formats.key.expect::<K>(Part::Key, topic)?;
        formats.value.expect::<V>(Part::Value, topic)?;
        let records =
            self.read_raw(topic).into_iter().map(|Record { key, value, timestamp, headers }| {
                let key = key
                    .map(|key| formats.key.read(Field::key(topic), &key).map(Value::take))
                    .transpose()?;
                let value = value
                    .map(|value| formats.value.read(Field::value(topic), &value).map(Value::take))
                    .transpose()?;
                Ok(Record { key, value, timestamp, headers })
            });
        records.collect()
    }

    /// Reads a topic's new records like [`TestDriver::read`], and returns their values, skipping
    /// tombstones.
    pub fn read_values<V: Data>(&mut self, topic: &str) -> Result<Vec<V>> {
        let format = self.output_formats(topic)?.value;
        format.expect::<V>(Part::Value, topic)?;
        let values = self.read_raw(topic).into_iter().filter_map(|record| record.value);
        values.map(|value| format.read(Field::value(topic), &value).map(Value::take)).collect()
    }

    /// The serialized records that the topology has written to any topic since the last read.
    pub fn read_raw(&mut self, topic: &str) -> Vec<RawRecord> {
        let Some(log) = self.produced.get_mut(topic) else { return Vec::new() };
        log.records[std::mem::replace(&mut log.read, log.records.len())..].to_vec()
    }

    /// The topics that the topology has written to, sorted.
    pub fn produced_topics(&self) -> Vec<String> {
        self.produced.keys().cloned().collect()
    }

    /// Looks up a state store by name, so that a test can read it. For a windowed table, `K` is the
    /// key without the window.
    pub fn table<K: Data, V: Data>(&self, name: &str) -> Result<TestTable<'_, K, V>> {
        let named = |spec: &StoreSpec| spec.name == name;
        let local = self.topology.stores();
        let global = self.topology.global_stores();
        let (spec, store): (_, &dyn ReadStore) =
            match (local.iter().position(named), global.iter().position(named)) {
                (Some(index), _) => (&local[index], self.task.store(index)),
                (_, Some(index)) => (&global[index], &self.global_stores[index].0),
                _ => return Err(Error::Usage(format!("The topology has no store \"{name}\"."))),
            };
        spec.formats.key.expect::<K>(Part::Key, name)?;
        spec.formats.value.expect::<V>(Part::Value, name)?;
        Ok(TestTable { spec, store, types: PhantomData })
    }

    /// The counters since the last restart, such as the number of late records.
    pub fn metrics(&self) -> TaskMetrics {
        self.task.metrics()
    }

    /// The records that operators could not use since the last call, such as late ones.
    pub fn take_unusable(&mut self) -> Vec<crate::UnusableRecord> {
        self.task.take_unusable()
    }

    fn output_formats(&self, topic: &str) -> Result<Formats> {
        let known = self
            .topology
            .0
            .topics
            .iter()
            .find(|known| known.name == topic && known.written.is_some());
        known.and_then(|known| known.formats.clone()).ok_or_else(|| {
            Error::Usage(format!(
                "\"{topic}\" is not a sink of the topology. Use read_raw() for internal and \
                 dynamic topics."
            ))
        })
    }

    /// Queues a record for the task or applies it to a global table. Returns false if the topology
    /// does not read its topic.
    fn deliver(&mut self, topic: &str, record: &RawRecord) -> Result<bool> {
        if let Some(input) = self.whole.inputs.iter().position(|input| input == topic) {
            let offset = self.next_offsets[input];
            let timestamp = record.timestamp;
            let headers = record.headers.clone();
            self.next_offsets[input] += 1;
            let key = record.key.as_deref();
            let value = record.value.as_deref();
            self.task.add(input, InputRecord { offset, timestamp, key, value, headers });
            return Ok(true);
        }
        let Some(index) = self.topology.global_stores().iter().position(|spec| spec.topic == topic)
        else {
            return Ok(false);
        };
        let (store, restorer) = &mut self.global_stores[index];
        restore(restorer, store, record).map(|()| true)
    }

    fn run(&mut self) -> Result<()> {
        self.task.report_unusable(false);
        while self.with_task(|task, env| task.process(env, 1))? > 0 || self.task.output_bytes() > 0
        {
            self.finish_step()?;
        }
        self.task.write_through()
    }

    fn finish_step(&mut self) -> Result<()> {
        if self.commits_each_record || self.task.commit_requested() {
            self.commit_once()
        } else {
            self.collect_output()
        }
    }

    fn commit_once(&mut self) -> Result<()> {
        self.with_task(Task::flush)?;
        self.committed.extend(self.task.offsets().into_iter().map(|commit| (commit.input, commit)));
        self.task.mark_committed();
        self.collect_output()
    }

    fn collect_output(&mut self) -> Result<()> {
        let output = self.task.output().map(|record| {
            let key = record.key.map(<[u8]>::to_vec);
            let value = record.value.map(<[u8]>::to_vec);
            (
                record.topic.to_owned(),
                Record {
                    key,
                    value,
                    timestamp: record.timestamp,
                    headers: record.headers.to_vec(),
                },
            )
        });
        for (topic, record) in output.collect::<Vec<_>>() {
            self.deliver(&topic, &record)?;
            self.produced.entry(topic).or_default().records.push(record);
        }
        self.task.clear_output();
        Ok(())
    }

    fn with_task<T>(
        &mut self,
        call: impl FnOnce(&mut Task, Environment<'_>) -> Result<T>,
    ) -> Result<T> {
        let global_stores: Vec<&dyn ReadStore> =
            self.global_stores.iter().map(|(store, _)| store as _).collect();
        call(&mut self.task, Environment { now_ms: self.now_ms, global_stores: &global_stores })
    }
}

fn not_read(topic: &str) -> Error {
    Error::Usage(format!("The topology does not read the topic \"{topic}\"."))
}

fn restore(restorer: &mut Restorer, store: &mut MemoryStore, record: &RawRecord) -> Result<()> {
    let Some(key) = &record.key else { return Ok(()) };
    restorer.apply(store, key, record.value.as_deref(), record.timestamp, &record.headers)
}

fn serialize<T: Data>(
    formats: &Formats,
    field: Field<'_>,
    owner: &str,
    value: &T,
) -> Result<Vec<u8>> {
    if let Some(text) = (value as &dyn Any).downcast_ref::<&str>() {
        return serialize(formats, field, owner, &(*text).to_owned());
    }
    let format = if field.part == Part::Key { &formats.key } else { &formats.value };
    format.expect::<T>(field.part, owner)?;
    format.to_vec(field, value)
}

/// A store of a [`TestDriver`], with keys `K` and values `V`.
pub struct TestTable<'a, K, V> {
    spec: &'a StoreSpec,
    store: &'a dyn ReadStore,
    types: PhantomData<fn() -> (K, V)>,
}

impl<K: Data, V: Data> TestTable<'_, K, V> {
    /// Looks up the current value of `key` in the state store under test.
    pub fn get(&self, key: impl Data) -> Result<Option<V>> {
        self.value(self.spec.get(self.store, &self.key(key)?)?)
    }

    /// The value that a key of a versioned table had at a time.
    pub fn get_as_of(&self, key: impl Data, timestamp: i64) -> Result<Option<V>> {
        self.value(self.spec.get_as_of(self.store, &self.key(key)?, timestamp)?)
    }

    /// All rows of a key-value store, in the order of their serialized keys.
    pub fn all(&self) -> Result<Vec<(K, V)>> {
        let entries = self.spec.range(self.store, None, None, usize::MAX)?;
        entries
            .iter()
            .map(|entry| {
                Ok((self.spec.decode_key(&entry.key)?, self.spec.decode_value(&entry.value)?))
            })
            .collect()
    }

    /// The stored windows or sessions of a key, earliest first.
    pub fn windows(&self, key: impl Data) -> Result<Vec<(Window, V)>> {
        let entries = self.spec.windows(self.store, Some(&self.key(key)?), 0, i64::MAX)?;
        entries
            .iter()
            .filter_map(|entry| {
                entry.window.map(|window| Ok((window, self.spec.decode_value(&entry.value)?)))
            })
            .collect()
    }

    fn key(&self, key: impl Data) -> Result<Vec<u8>> {
        serialize(&self.spec.formats, Field::key(&self.spec.topic), &self.spec.name, &key)
    }

    fn value(&self, entry: Option<Entry>) -> Result<Option<V>> {
        entry.map(|entry| self.spec.decode_value(&entry.value)).transpose()
    }
}
