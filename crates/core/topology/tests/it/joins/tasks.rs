//! Runs one task for each subtopology and partition, in the order that a case's steps choose.

use std::collections::{BTreeMap, VecDeque};

use headwater_topology::{
    Environment, InputRecord, MemoryStore, Partitioning, RawRecord, Restorer, Store, Task,
    TaskConfig, Topology,
};

use super::batch::Update;
use super::case::{Case, Step};

const ENVIRONMENT: Environment<'static> = Environment { now_ms: 0, global_stores: &[] };

pub struct Tasks {
    topology: Topology,
    config: TaskConfig,
    partitions: usize,
    tasks: Vec<Task>,
    /// The records of sink topics and changelogs, by topic and partition.
    logs: BTreeMap<(String, usize), Vec<RawRecord>>,
    /// The undelivered records of internal topics, by topic, partition and writing task. Kafka
    /// keeps the order only within each of these queues.
    in_flight: BTreeMap<(String, usize, usize), VecDeque<RawRecord>>,
    /// The next offsets, by task and input.
    offsets: BTreeMap<(usize, usize), i64>,
    /// The number of processed records, which varies the choices that no step makes.
    processed: usize,
}

fn number(bytes: &[u8]) -> i64 {
    i64::from_be_bytes(bytes.try_into().expect("eight bytes"))
}

impl Tasks {
    pub fn start(topology: Topology, case: &Case) -> Tasks {
        let count = topology.subtopologies().len() * case.partitions;
        let mut all = Tasks {
            topology,
            config: TaskConfig {
                cache_bytes: case.cache_bytes,
                max_idle_ms: -1,
                emit_interval_ms: 0,
            },
            partitions: case.partitions,
            tasks: Vec::new(),
            logs: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            offsets: BTreeMap::new(),
            processed: 0,
        };
        all.tasks = (0..count).map(|task| all.restore(task)).collect();
        all
    }

    pub fn run(&mut self, step: Step) {
        match step {
            Step::Write(source, key, value, timestamp) => {
                let partition = key as usize % self.partitions;
                let [key, value] = [Some(key), value].map(|it| Some(it?.to_be_bytes().to_vec()));
                let record = RawRecord { key, value, timestamp, headers: Vec::new() };
                self.process(&format!("in-{source}"), partition, record);
            }
            Step::Deliver(choice) => self.deliver(choice),
            Step::Commit(choice) => self.commit(choice % self.tasks.len()),
            Step::Restart(choice) => {
                let task = choice % self.tasks.len();
                self.commit(task);
                let inputs = self.topology.subtopologies()[task / self.partitions].inputs.len();
                let metadata: Vec<_> =
                    (0..inputs).map(|input| self.tasks[task].offset_metadata(input, &[])).collect();
                self.tasks[task] = self.restore(task);
                for (input, metadata) in metadata.iter().enumerate() {
                    let offset = *self.offsets.entry((task, input)).or_default();
                    self.tasks[task].resume(input, offset, metadata);
                }
            }
            Step::Settle => loop {
                (0..self.tasks.len()).for_each(|task| self.commit(task));
                if self.in_flight.is_empty() {
                    break;
                }
                while !self.in_flight.is_empty() {
                    self.deliver(self.processed / 3);
                }
            },
        }
    }

    pub fn topic(&self, name: &str) -> Vec<Update> {
        let logs = self.logs.iter().filter(|((topic, _), _)| topic == name);
        let updates = logs.flat_map(|(_, records)| records).map(|record| {
            let key = number(record.key.as_deref().expect("a key"));
            (key, record.value.as_deref().map(number), record.timestamp)
        });
        updates.collect()
    }

    pub fn store(&self, name: &str) -> Vec<Update> {
        let mut rows = Vec::new();
        for (index, task) in self.tasks.iter().enumerate() {
            let ids = &self.topology.subtopologies()[index / self.partitions].stores;
            let specs = ids.iter().map(|id| &self.topology.stores()[*id]).enumerate();
            for (store, spec) in specs.filter(|(_, spec)| spec.name == name) {
                let entries = spec.range(task.store(store), None, None, usize::MAX).expect("rows");
                rows.extend(entries.iter().map(|it| (number(&it.key), Some(number(&it.value)), 0)));
            }
        }
        rows
    }

    fn restore(&self, task: usize) -> Task {
        let (part, partition) = (task / self.partitions, task % self.partitions);
        let mut stores = Vec::<Box<dyn Store>>::new();
        for id in &self.topology.subtopologies()[part].stores {
            let spec = &self.topology.stores()[*id];
            let log = self.logs.get(&(spec.changelog.clone().expect("a changelog"), partition));
            let mut store = MemoryStore::default();
            let mut restorer = Restorer::new(spec);
            for RawRecord { key, value, timestamp, headers } in log.into_iter().flatten() {
                let key = key.as_deref().expect("a key");
                restorer
                    .apply(&mut store, key, value.as_deref(), *timestamp, headers)
                    .expect("a valid record");
            }
            stores.push(Box::new(store));
        }
        Task::new(&self.topology, part, partition as i32, stores, self.config.clone())
            .expect("a task")
    }

    /// Returns the subtopology that reads a topic, and the topic's index among its inputs.
    fn reader(&self, topic: &str) -> Option<(usize, usize)> {
        let mut parts = self.topology.subtopologies().iter().enumerate();
        parts.find_map(|(id, part)| Some((id, part.inputs.iter().position(|it| it == topic)?)))
    }

    fn deliver(&mut self, choice: usize) {
        let choice = choice % self.in_flight.len().max(1);
        let Some((route, queue)) = self.in_flight.iter_mut().nth(choice) else { return };
        let (topic, partition, _) = route.clone();
        let record = queue.pop_front().expect("empty queues are removed");
        self.in_flight.retain(|_, queue| !queue.is_empty());
        self.process(&topic, partition, record);
    }

    fn process(&mut self, topic: &str, partition: usize, record: RawRecord) {
        let (part, input) = self.reader(topic).expect("an input topic");
        let task = part * self.partitions + partition;
        let RawRecord { key, value, timestamp, headers } = record;
        let (key, value) = (key.as_deref(), value.as_deref());
        let next_offset = self.offsets.entry((task, input)).or_default();
        let offset = std::mem::replace(next_offset, *next_offset + 1);
        self.processed += 1;

        self.tasks[task].add(input, InputRecord { offset, timestamp, key, value, headers });
        assert_eq!(self.tasks[task].process(ENVIRONMENT, 1), Ok(1));
        self.produce(task);
    }

    fn commit(&mut self, task: usize) {
        self.tasks[task].flush(ENVIRONMENT).expect("a flush");
        self.produce(task);
    }

    fn produce(&mut self, task: usize) {
        for output in self.tasks[task].output() {
            let partition = match output.partitioning {
                Partitioning::Fixed(partition) => partition as usize,
                Partitioning::Hash(key) => number(key) as usize % self.partitions,
                _ => self.processed % self.partitions,
            };
            let record = RawRecord {
                key: output.key.map(<[u8]>::to_vec),
                value: output.value.map(<[u8]>::to_vec),
                timestamp: output.timestamp,
                headers: output.headers.to_vec(),
            };

            let topic = output.topic.to_owned();
            if self.reader(&topic).is_some() {
                self.in_flight.entry((topic, partition, task)).or_default().push_back(record);
            } else {
                self.logs.entry((topic, partition)).or_default().push(record);
            }
        }
        self.tasks[task].clear_output();
    }
}
