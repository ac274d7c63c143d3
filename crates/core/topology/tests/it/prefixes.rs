//! Tests of the cache of the first entries with a key prefix.

use std::any::Any;
use std::collections::BTreeMap;

use headwater_testkit::{Random, seeds};
use headwater_topology::prelude::*;
use headwater_topology::{Error, MemoryStore, Task, TaskConfig};

use crate::task::{add, at, topic};

/// Runs the commands `put KEY VALUE`, `delete KEY` and `first PREFIX COUNT`.
struct Commands(KeyValueStore<String, String>);

impl Processor<String, String> for Commands {
    type Key = String;
    type Value = String;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, String, String>,
        record: Record<String, String>,
    ) -> Result<(), Error> {
        let command = record.value.expect("a command");
        match command.split(' ').collect::<Vec<_>>()[..] {
            ["put", key, value] => self.0.put(cx, &key.to_owned(), value.to_owned()),
            ["delete", key] => self.0.delete(cx, &key.to_owned()),
            ["first", prefix, count] => {
                let count = count.parse().expect("a number");
                let first = self.0.first_entries(cx, prefix.as_bytes(), count)?;
                first.iter().take(count).try_for_each(|(key, value)| {
                    let entry = format!("{}={}", key.escape_ascii(), value.escape_ascii());
                    cx.forward(Record::new("", entry, 0))
                })
            }
            _ => panic!("{command}"),
        }
    }
}

fn open(options: &Materialized, cache_bytes: usize, committed: &MemoryStore) -> Task {
    let app = Builder::new("app");
    let store = app.key_value_store(options.clone().without_changelog(), Text, Text);
    app.stream(&topic("in")).process_values(&[&store], move || Commands(store)).to(&topic("out"));

    let config = TaskConfig { cache_bytes, ..TaskConfig::default() };
    let topology = app.build().expect("valid");
    Task::new(&topology, 0, 0, vec![Box::new(committed.clone())], config).expect("a task")
}

fn run(task: &mut Task, command: &str) -> Vec<String> {
    let offset = task.metrics().processed_records as i64;
    task.clear_output();
    add(task, 0, offset, 0, command.as_bytes());
    task.process(at(0), 1).expect("processed");
    task.output().map(|record| record.value.expect("an entry").escape_ascii().to_string()).collect()
}

#[test]
fn first_entries_follow_writes_evictions_and_aborts() {
    for seed in seeds(40) {
        let random = &mut Random::new(seed);
        let plain = Materialized::new("s");
        let options =
            [plain.clone().without_cache(), plain.clone().without_caching_new_keys(), plain];
        let options = random.pick(&options);
        let cache_bytes = *random.pick(&[0, 1_500, 1 << 20]);
        let mut model = BTreeMap::new();
        let mut committed = (MemoryStore::default(), model.clone());
        let mut task = open(options, cache_bytes, &committed.0);

        for step in 0..600 {
            let length = *random.pick(&[1, 2, 3, 3, 3, 4]);
            let key: String = (0..length).map(|_| *random.pick(&['a', 'b', 'c'])).collect();
            match random.below(100) {
                0 => {
                    task = open(options, cache_bytes, &committed.0);
                    model.clone_from(&committed.1);
                }
                1..5 => {
                    task.flush(at(0)).expect("flushed");
                    let store = (task.store(0) as &dyn Any).downcast_ref::<MemoryStore>();
                    committed = (store.expect("a store in memory").clone(), model.clone());
                }
                5..45 => {
                    run(&mut task, &format!("delete {key}"));
                    model.remove(&key);
                }
                _ => {
                    run(&mut task, &format!("put {key} {step}"));
                    model.insert(key.clone(), step);
                }
            }

            let prefix = &key[..if random.one_in(20) { random.below(length) } else { 1 }];
            let count = if random.one_in(20) { random.below(12) } else { 2 };
            let entries = model.iter().filter(|(key, _)| key.starts_with(prefix)).take(count);
            let expected: Vec<_> = entries.map(|(key, value)| format!("{key}={value}")).collect();
            assert_eq!(run(&mut task, &format!("first {prefix} {count}")), expected, "seed {seed}");
            assert!(task.metrics().cache_bytes <= cache_bytes);
        }
    }
}

#[test]
fn a_new_store_knows_the_prefixes_without_entries() {
    let options = Materialized::new("s").without_cache().suffix_bytes(1);
    let mut task = open(&options, 1_000, &MemoryStore::default());
    for number in 0..100 {
        assert!(run(&mut task, &format!("first {number:03} 1")).is_empty());
        run(&mut task, &format!("put {number:03}a x"));
    }
    assert_eq!(task.metrics().cache_misses, 0);
    assert_eq!(run(&mut task, "first 007 1"), ["007a=x"]);

    let store = (task.store(0) as &dyn Any).downcast_ref::<MemoryStore>();
    let mut restarted = open(&options, 1_000, store.expect("a store in memory"));
    assert_eq!(run(&mut restarted, "first 008 1"), ["008a=x"]);
}

#[test]
fn only_deletions_of_the_first_entries_cause_further_seeks() {
    let mut task = open(&Materialized::new("s").without_cache(), 1_000, &MemoryStore::default());
    for number in 0..500 {
        run(&mut task, &format!("put a{:03} x", number * 7 % 500));
        run(&mut task, "first a 2");
    }
    assert_eq!(task.metrics().cache_misses, 1);

    for number in 0..40 {
        run(&mut task, &format!("delete a{number:03}"));
        assert_eq!(run(&mut task, "first a 2")[0], format!("a{:03}=x", number + 1));
    }
    assert_eq!(task.metrics().cache_misses, 11);
}
