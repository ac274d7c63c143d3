//! Tests what a view stores of its inputs, and which record of a key in two partitions wins in a view
//! and in the groups of a table.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use headwater_sql::{Planned, Tuning, WriteLimits};
use headwater_testkit::{Random, seeds};
use headwater_topology::{
    Environment, InputRecord, MemoryStore, RawRecord, Store, Task, TaskConfig, Topology, Watermark,
    WatermarkKind,
};

use super::view::{View, record, world};

const TABLE: &str = "t (id INT PRIMARY KEY, n INT)";
const DAY_MS: i64 = 86_400_000;
const VIEW: &str = "CREATE MATERIALIZED VIEW v AS SELECT id, n FROM t WHERE n > 0";
const FILTER: &str = "CREATE TABLE v AS SELECT id, AS_VALUE(id) AS k, n FROM t WHERE n > 0";
const GROUPS: &str = "CREATE TABLE v AS SELECT id % 2 AS g, SUM(n) AS total, MAX(n) AS top FROM t \
                      WHERE n > 0 GROUP BY id % 2 HAVING COUNT(*) > 0";

/// A query with a task for each partition of its input, and one for each later subtopology.
struct Tasks {
    topology: Topology,
    /// By their subtopology and partition.
    tasks: BTreeMap<(usize, i32), Task>,
    offset: i64,
    rows: BTreeMap<Vec<u8>, String>,
    /// The number of records that have waited for a watermark, or for their expiry.
    buffered: usize,
    now_ms: i64,
    /// The keys of the stores that have an entry for each key of the table, and of the deletions.
    stored: BTreeSet<(String, Vec<u8>)>,
}

impl Tasks {
    fn new(statement: &str, tuning: Tuning) -> Tasks {
        let world = world([TABLE], 2);
        let planned = world.plan(statement).expect(statement);
        let Planned::Command(prepared) = planned else { panic!("CREATE is a command") };
        let plan = &prepared.command.query().expect("it has a query").plan;
        let topology = plan
            .build_tuned("app", &world.host, WriteLimits::NONE, tuning)
            .expect("a valid plan")
            .topology;

        let mut tasks = BTreeMap::new();
        for (index, part) in topology.subtopologies().iter().enumerate() {
            for partition in 0..=i32::from(part.inputs == ["t"]) {
                let stores = part.stores.iter().map(|_| Box::new(MemoryStore::default()) as _);
                let stores: Vec<Box<dyn Store>> = stores.collect();
                let config = TaskConfig { max_idle_ms: -1, ..TaskConfig::default() };
                let mut task =
                    Task::new(&topology, index, partition, stores, config).expect("a task");
                task.expect_watermarks(WatermarkKind::Alignment);
                tasks.insert((index, partition), task);
            }
        }
        let (rows, stored) = Default::default();
        Tasks { topology, tasks, offset: 0, rows, buffered: 0, now_ms: 1_000, stored }
    }

    fn send(&mut self, topic: &str, partition: i32, record: &RawRecord) {
        let (key, value) = (record.key.as_deref(), record.value.as_deref());
        self.buffered += usize::from(
            (topic.contains("-order-") || topic.contains("-deletions-")) && value.is_some(),
        );
        if ["-input-", "-table-2", "-positions-", "-deletions-"].iter().any(|it| topic.contains(it))
        {
            let entry = (topic.to_owned(), key.expect("an entry has a key").to_vec());
            _ = if value.is_some() {
                self.stored.insert(entry)
            } else {
                self.stored.remove(&entry)
            };
        }
        if topic == "V" {
            let id = key.expect("a row has a key").to_vec();
            match value {
                Some(row) => self.rows.insert(id, String::from_utf8(row.to_vec()).expect("JSON")),
                None => self.rows.remove(&id),
            };
        }

        for (index, part) in self.topology.subtopologies().iter().enumerate() {
            if let Some(input) = part.inputs.iter().position(|it| it == topic) {
                self.offset += 1;
                let (offset, timestamp) = (self.offset, record.timestamp);
                let record = InputRecord { offset, timestamp, key, value, headers: Vec::new() };
                self.tasks.get_mut(&(index, partition)).expect("a task").add(input, record);
            }
        }
    }

    /// Runs the tasks until they have no more output.
    fn settle(&mut self) {
        let environment = Environment { now_ms: self.now_ms, global_stores: &[] };
        loop {
            let mut output = Vec::new();
            for task in self.tasks.values_mut() {
                while task.process(environment, 100).expect("valid records") > 0 {}
                task.punctuate(environment).expect("valid state");
                task.flush(environment).expect("a commit");
                output.extend(task.output().map(|it| {
                    let [key, value] = [it.key, it.value].map(|part| part.map(<[u8]>::to_vec));
                    let record = RawRecord { key, value, timestamp: it.timestamp, headers: vec![] };
                    (it.topic.to_owned(), record)
                }));
                task.clear_output();
            }
            if output.is_empty() {
                return;
            }
            output.iter().for_each(|(topic, record)| self.send(topic, 0, record));
        }
    }

    fn sorted_rows(&self) -> Vec<String> {
        let mut rows = Vec::from_iter(self.rows.values().cloned());
        rows.sort();
        rows
    }

    fn pass_time(&mut self, time: i64) {
        let watermark = Watermark { kind: WatermarkKind::Alignment, time, end_offsets: Vec::new() };

        // A task gets a watermark only when those before it have released their records.
        for id in Vec::from_iter(self.tasks.keys().copied()) {
            self.tasks.get_mut(&id).expect("a task").add_watermark(watermark.clone());
            self.settle();
        }
    }
}

/// Sends updates of a few keys to both partitions. Returns the latest `n` of each key for which that is
/// positive, and the number of the deletions.
fn send_updates(tasks: &mut Tasks, seed: u64) -> (Vec<(usize, i32)>, usize) {
    let mut random = Random::new(seed);
    let mut partitions = [VecDeque::new(), VecDeque::new()];
    let (mut latest, mut removals) = (BTreeMap::new(), 0);
    for number in 0..12 {
        let (id, partition, timestamp) = (random.below(3), random.below(2), number / 2);
        let n = *random.pick(&[None, Some(0), Some(1), Some(1), Some(2)]);
        let value = n.map(|n| format!(r#"{{"n":{n}}}"#));
        partitions[partition].push_back(RawRecord { timestamp, ..record(id, value.as_deref()) });

        removals += usize::from(n.is_none());
        let update = ((timestamp, partition, number), n);
        let known = latest.entry(id).or_insert(update);
        *known = update.max(*known);
    }

    // One partition is usually far ahead, and the watermark follows at random. With half of the seeds
    // it has passed all records, as if they were backdated.
    while let Some(time) = partitions.iter().filter_map(|it| Some(it.front()?.timestamp)).min() {
        if random.one_in(3) {
            tasks.pass_time(if seed % 4 < 2 { time - 1 } else { 100 });
        }
        let partition = usize::from(random.one_in(4) == seed.is_multiple_of(2));
        if let Some(record) = partitions[partition].pop_front() {
            tasks.send("t", partition as i32, &record);
            tasks.settle();
        }
    }
    tasks.pass_time(100);

    let kept = latest.into_iter().filter_map(|(id, (_, n))| Some((id, n.filter(|n| *n > 0)?)));
    (kept.collect(), removals)
}

#[test]
fn the_later_record_of_a_key_in_two_partitions_wins_in_any_order_of_arrival() {
    for seed in seeds(60) {
        let mut tasks = Tasks::new(VIEW, Tuning::default());
        let (latest, removals) = send_updates(&mut tasks, seed);

        let expected = latest.iter().map(|(id, n)| format!(r#"{{"ID":{id},"N":{n}}}"#));
        assert_eq!(
            (tasks.sorted_rows(), tasks.buffered),
            (expected.collect(), removals),
            "seed {seed}"
        );
    }
}

#[test]
fn the_groups_of_a_table_have_the_later_record_of_a_key_in_two_partitions() {
    for seed in seeds(60) {
        let keeps_versions = seed % 3 == 0;
        let mut tasks = Tasks::new(GROUPS, Tuning { keeps_versions, ..Tuning::default() });
        let (latest, removals) = send_updates(&mut tasks, seed);

        let mut expected = Vec::from_iter((0..2).filter_map(|group| {
            let numbers = latest.iter().filter(|(id, _)| id % 2 == group).map(|(_, n)| *n);
            let (top, total) = (numbers.clone().max()?, numbers.sum::<i32>());
            Some(format!(r#"{{"TOTAL":{total},"TOP":{top}}}"#))
        }));
        expected.sort();
        assert_eq!(tasks.sorted_rows(), expected, "seed {seed}");
        assert!(keeps_versions || tasks.buffered <= removals, "seed {seed}");
    }
}

#[test]
fn a_filtered_table_has_the_later_record_of_a_key_in_two_partitions() {
    for seed in seeds(60) {
        let mut tasks = Tasks::new(FILTER, Tuning::default());
        let (latest, _) = send_updates(&mut tasks, seed);

        let expected = latest.iter().map(|(id, n)| format!(r#"{{"K":{id},"N":{n}}}"#));
        assert_eq!(tasks.sorted_rows(), Vec::from_iter(expected), "seed {seed}");
    }
}

#[test]
fn only_the_position_of_a_deletion_expires_and_not_before_its_tombstone() {
    for statement in [VIEW, FILTER, GROUPS] {
        let tuning = Tuning { tombstone_life_ms: 10 * DAY_MS, ..Tuning::default() };
        let mut tasks = Tasks::new(statement, tuning);
        let mut send_on = |day: i64, updates: &[(usize, i32, i64, Option<i32>)]| {
            tasks.now_ms = day * DAY_MS;
            tasks.settle();
            for &(id, partition, timestamp, n) in updates {
                let value = n.map(|n| format!(r#"{{"n":{n}}}"#));
                tasks.send(
                    "t",
                    partition,
                    &RawRecord { timestamp, ..record(id, value.as_deref()) },
                );
                tasks.settle();
            }
            tasks.pass_time(100);
            (tasks.sorted_rows(), tasks.stored.len())
        };

        // The first key is deleted, the second is rejected, and the third is deleted and comes back.
        let (rows, stored) = send_on(
            1,
            &[(1, 0, 50, None), (2, 0, 50, Some(0)), (3, 0, 50, None), (3, 0, 50, Some(7))],
        );
        assert_eq!(rows.len(), 1, "{statement}");
        assert_eq!(send_on(10, &[(1, 1, 10, Some(1))]), (rows.clone(), stored), "{statement}");

        // Both deletions have left their queue, and the first one has lost its position.
        assert_eq!(send_on(12, &[(2, 1, 10, Some(1))]), (rows, stored - 3), "{statement}");
    }
}

#[test]
fn an_input_with_several_uses_stores_only_the_rows_that_one_of_them_selects() {
    let query = "SELECT id FROM t WHERE n = 1 UNION ALL SELECT id FROM t WHERE 10 / n = 5";
    let mut view = View::create(&world([TABLE], 1), query).unwrap();
    for (id, n) in [(1, 1), (2, 2), (3, 3), (4, 0)] {
        view.send("t", id, Some(&format!(r#"{{"n":{n}}}"#)));
    }
    assert_eq!(view.read().1, 1);
    assert_eq!(view.driver.read_raw("app-input-0-changelog").len(), 3);

    for (id, n) in [(1, 3), (3, 1), (4, 3)] {
        view.send("t", id, Some(&format!(r#"{{"n":{n}}}"#)));
    }
    let (mut rows, failures) = view.read();
    rows.sort();
    assert_eq!((rows.concat().as_str(), failures), (r#"{"ID":2}{"ID":3}"#, 0));
}
