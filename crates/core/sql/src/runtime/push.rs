//! Runs a push query as an in-memory stream topology, in which a task processes all input
//! partitions instead of one.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, AtomicUsize, Ordering};

use headwater_topology::graph::{self, AnyFormat, AnyTopic, Formats};
use headwater_topology::{
    self as topology, Cause, Environment, InputRecord, MemoryStore, Order, RawRecord, ReadStore,
    Store, StoreError, Task, TaskConfig, Topology, UnusableRecord,
};

use super::decoder::Decoder;
use super::push_results::{self, InitialRows, PushResults};
use super::source::TopicFormat;
use super::source::split_key;
use super::topology::Builder;
use super::{out_of_memory, report};
use crate::error::{Error, ErrorKind, Result};
use crate::format::internal::{Internal, read_row};
use crate::host::Host;
use crate::plan::Step;
use crate::planner::Select;
use crate::value::Row;

/// The in-memory sink topic of a push query; no record reaches a broker.
const RESULTS: &str = "__push-query-results";
/// Expired windows are removed each time this many records have been processed.
const FLUSH_INTERVAL: u64 = 1_000;

pub(super) struct Push {
    topology: Topology,
    /// One task for each subtopology. There are several only if a table is regrouped or joined on a
    /// foreign key.
    tasks: Vec<Task>,
    topics: Vec<String>,
    /// A decoder for each input whose TIMESTAMP column determines the order of its records.
    time_decoders: Vec<Option<Decoder>>,
    is_cached: bool,
    partition: Arc<AtomicI32>,
    stored_bytes: Arc<AtomicUsize>,
    max_bytes: usize,
    host: Arc<dyn Host>,
    fed: u64,
    pub results: PushResults,
}

/// The task environment with a fixed clock, because no step of a push query depends on the wall
/// clock.
const ENVIRONMENT: Environment<'static> = Environment { now_ms: 0, global_stores: &[] };

/// An in-memory queue that replaces a push query's internal topics. Each record has the indexes of
/// its destination task and input.
type Internals = VecDeque<((usize, usize), RawRecord)>;

fn time_decoders(select: &Select, host: &Arc<dyn Host>) -> Result<Vec<Option<Decoder>>> {
    let depends_on_time = select.is_windowed || select.inputs.len() > 1;
    let pipelines = select.pipeline.all().skip(1).chain([&select.pipeline]);
    pipelines
        .map(|it| {
            (depends_on_time && it.source.timestamp.is_some())
                .then(|| Decoder::new(it, TopicFormat::of_source(it, None, host)?, false))
                .transpose()
        })
        .collect()
}

fn failed(error: topology::Error) -> Error {
    if let topology::Error::Unavailable(reason) = error {
        Error::unavailable(reason)
    } else {
        Error::from_cause(ErrorKind::Statement, error)
    }
}

impl Push {
    pub fn new(select: &Select, host: &Arc<dyn Host>, max_bytes: usize) -> Result<Push> {
        let partition = Arc::new(AtomicI32::new(0));
        let stored_bytes = Arc::new(AtomicUsize::new(0));
        let mut builder = Builder::for_push(host, partition.clone(), select.dialect);
        let rows = builder.pipeline(&select.pipeline)?;
        let updates = builder.updates(&rows);

        let key_parts = select.is_table.then(|| select.key_parts.clone());
        let is_windowed = select.is_windowed;
        let results = builder.graph.transform(&updates, false, move |record, out| {
            let key = split_key(record.key.as_ref(), is_windowed);
            let row = record.value.as_ref().map(|row| &row.get::<Row>()[..]);
            match push_results::update(key_parts.as_deref(), key, row) {
                Some(update) => out.emit(record.with(None, Some(graph::Value::new(update)))),
                None => Ok(()),
            }
        });

        builder.graph.sink(
            &results,
            &AnyTopic::new(
                RESULTS,
                Formats { key: AnyFormat::new(Internal), value: AnyFormat::new(Internal) },
            ),
        );
        let topology = builder.graph.build()?;

        let aggregates =
            select.pipeline.steps.iter().any(|step| matches!(step, Step::Aggregate(_)));
        let cache_bytes = if aggregates {
            select.cache_bytes.min(max_bytes / 4) / topology.subtopologies().len()
        } else {
            0
        };
        let tasks = topology.subtopologies().iter().enumerate().map(|(index, part)| {
            let stores = part.stores.iter().map(|_| {
                Box::new(CountedStore(MemoryStore::default(), stored_bytes.clone()))
                    as Box<dyn Store>
            });
            let config = TaskConfig { cache_bytes, max_idle_ms: -1, emit_interval_ms: 0 };
            let mut task = Task::new(&topology, index, 0, stores.collect(), config)?;
            task.report_unusable(false);
            Ok(task)
        });

        Ok(Push {
            tasks: tasks.collect::<Result<_, _>>().map_err(failed)?,
            topology,
            topics: select.inputs.iter().map(|input| input.source.topic.clone()).collect(),
            partition,
            stored_bytes,
            max_bytes,
            host: host.clone(),
            time_decoders: time_decoders(select, host)?,
            is_cached: cache_bytes > 0,
            fed: 0,
            results: PushResults::new(select),
        })
    }

    pub fn feed(&mut self, input: usize, partition: i32, record: InputRecord<'_>) -> Result<()> {
        self.partition.store(partition, Ordering::Relaxed);
        self.fed += 1;
        let mut internal = VecDeque::new();
        self.process(self.reader(&self.topics[input]), record, &mut internal)?;
        if !self.is_cached && self.fed.is_multiple_of(FLUSH_INTERVAL) {
            return self.drain(internal).and_then(|()| self.flush());
        }
        self.drain(internal)
    }

    /// The timestamp by which a record is ordered across partitions. An unreadable record comes
    /// first, so that it delays no others.
    pub fn merge_time(&self, input: usize, record: &InputRecord<'_>) -> i64 {
        let Some(decoder) = &self.time_decoders[input] else { return record.timestamp };
        decoder
            .key(record)
            .and_then(|key| {
                decoder
                    .row(&key, 0, record, &mut Vec::new(), &mut Default::default())
                    .map(|(_, time)| time)
            })
            .unwrap_or(-1)
    }

    pub fn flush(&mut self) -> Result<()> {
        loop {
            let mut internal = VecDeque::new();
            for task in 0..self.tasks.len() {
                self.tasks[task].flush(ENVIRONMENT).map_err(failed)?;
                self.collect(task, &mut internal)?;
            }
            if internal.is_empty() {
                return Ok(());
            }
            self.drain(internal)?;
        }
    }

    /// Reports a record that the query cannot process. Its real partition is filled in first,
    /// because a push query passes all records to its task as partition 0.
    fn report(&self, mut unusable: UnusableRecord) -> Result<()> {
        unusable.record.partition = self.partition.load(Ordering::Relaxed);
        report(&*self.host, &unusable)
    }

    fn drain(&mut self, mut internal: Internals) -> Result<()> {
        while let Some((reader, RawRecord { key, value, timestamp, headers })) =
            internal.pop_front()
        {
            let record = InputRecord {
                offset: self.fed as i64,
                timestamp,
                key: key.as_deref(),
                value: value.as_deref(),
                headers,
            };
            self.process(reader, record, &mut internal)?;
        }
        self.check_memory()
    }

    fn check_memory(&self) -> Result<()> {
        let PushResults { last_row_bytes, row_bytes, .. } = self.results;
        let stored_bytes = self.stored_bytes.load(Ordering::Relaxed);
        if stored_bytes + last_row_bytes + row_bytes <= self.max_bytes {
            return Ok(());
        }

        let mut error = out_of_memory(self.max_bytes);
        if last_row_bytes > stored_bytes {
            error.message += " It keeps its rows to report their deletion. Select the key, which \
                              is ROWID in a view, to avoid that.";
        }
        Err(error)
    }

    /// Finds the task that reads `topic`. Returns the task's index, and the topic's index among
    /// that task's inputs.
    fn reader(&self, topic: &str) -> (usize, usize) {
        let mut parts = self.topology.subtopologies().iter().enumerate();
        let found = parts.find_map(|(task, part)| {
            Some((task, part.inputs.iter().position(|input| input == topic)?))
        });
        found.expect("the topology reads its sources and its internal topics")
    }

    fn process(
        &mut self,
        (task, input): (usize, usize),
        record: InputRecord<'_>,
        internal: &mut Internals,
    ) -> Result<()> {
        self.tasks[task].add(input, record);
        match self.tasks[task].process(ENVIRONMENT, 1) {
            Err(topology::Error::BadRecord(record)) => {
                self.report(UnusableRecord { cause: Cause::Unreadable, record: *record })?
            }
            outcome => drop(outcome.map_err(failed)?),
        }
        self.collect(task, internal)
    }

    fn collect(&mut self, task: usize, internal: &mut Internals) -> Result<()> {
        self.tasks[task]
            .take_unusable()
            .into_iter()
            .try_for_each(|unusable| self.report(unusable))?;
        for record in self.tasks[task].output() {
            if record.topic == RESULTS {
                self.results.add(read_row(record.value.unwrap_or_default())?)?;
            } else {
                let key = record.key.map(<[u8]>::to_vec);
                let value = record.value.map(<[u8]>::to_vec);
                internal.push_back((
                    self.reader(record.topic),
                    RawRecord { key, value, timestamp: record.timestamp, headers: Vec::new() },
                ));
            }
        }
        self.tasks[task].clear_output();
        Ok(())
    }

    pub fn hold(&mut self, initial: InitialRows) {
        self.results.hold(initial, self.max_bytes / 2, &self.host);
    }

    pub fn release(&mut self) -> Result<bool> {
        self.flush()?;
        let has_released = self.results.release()?;
        self.check_memory().map(|()| has_released)
    }
}

/// An in-memory state store whose size counts toward the query's memory usage.
struct CountedStore(MemoryStore, Arc<AtomicUsize>);

impl CountedStore {
    const ENTRY_BYTES: usize = 80;

    fn release(&self, key: &[u8]) -> Result<(), StoreError> {
        let bytes =
            self.0.get(key)?.map_or(0, |value| CountedStore::ENTRY_BYTES + key.len() + value.len());
        self.1.fetch_sub(bytes, Ordering::Relaxed);
        Ok(())
    }
}

impl ReadStore for CountedStore {
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StoreError> {
        self.0.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        self.0.scan(from, to, order, visit)
    }
}

impl Store for CountedStore {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.release(key)?;
        self.1.fetch_add(CountedStore::ENTRY_BYTES + key.len() + value.len(), Ordering::Relaxed);
        self.0.put(key, value)
    }

    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError> {
        self.release(key)?;
        self.0.delete(key)
    }
}
