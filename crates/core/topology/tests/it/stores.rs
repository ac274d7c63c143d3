//! Tests of state stores: record caches, restoration from changelogs, retention, and the stored
//! byte format.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_testkit::{Random, seeds};
use headwater_topology::prelude::*;
use headwater_topology::{
    Error, Field, FormatError, InputRecord, MemoryStore, Order, ReadStore, Restorer, Task,
    TaskConfig,
};

use crate::generate;
use crate::script::{self, Line, escape};
use crate::task::{add, at, task_of, topic};

type Tables = BTreeMap<(String, Option<Vec<u8>>), Vec<u8>>;

/// The last value of each key in each sink.
fn final_tables(driver: &mut TestDriver) -> Tables {
    driver.commit().expect("committed");
    let mut tables = Tables::new();
    for topic in driver.produced_topics().into_iter().filter(|topic| topic.starts_with("out-")) {
        for record in driver.read_raw(&topic) {
            match record.value {
                Some(value) => tables.insert((topic.clone(), record.key), value),
                None => tables.remove(&(topic.clone(), record.key)),
            };
        }
    }
    tables
}

#[test]
fn final_tables_do_not_depend_on_the_cache() {
    // Exclude operators that observe a table's intermediate states or update timestamps, because
    // their results depend on the cache.
    let sees_updates = |definitions: &[String], line: &String| {
        let words = Line::new(line).words;
        let table_lookup = words[0] == "join"
            && !line.contains("before=")
            && !definitions.iter().any(|it| it.starts_with(&format!("table {}", words[2])));
        // Exclude inner foreign-key joins: as in Kafka Streams, they keep a stale row if a left row
        // moves to a missing key and changes again before the subscription response.
        let inner_foreign_key_join = words[0] == "foreign-key-join" && !line.contains("+left");
        let operator = ["to-stream", "suppress", "regroup", "process"].contains(&words[0]);
        operator || table_lookup || inner_foreign_key_join || line.contains("history")
    };

    let mut compared = 0;
    for seed in seeds(1000) {
        let mut case = generate::case(seed);
        // Use a long retention, because a cached store, unlike an uncached one, can read windows
        // slightly past their retention.
        let windowed = case
            .definitions
            .iter_mut()
            .filter(|line| line.starts_with("aggregate") && line.contains("grace"));
        windowed.for_each(|line| *line += " retention=1000000000");
        if case.definitions.iter().any(|line| sees_updates(&case.definitions, line)) {
            continue;
        }

        let [uncached, tiny, large] = [0, 700, 1 << 20].map(|bytes| {
            let mut driver = TestDriver::with_cache(script::build(&case.definitions), bytes);
            case.input.iter().for_each(|line| script::feed(&mut driver, &Line::new(line)));
            final_tables(&mut driver)
        });

        // Tolerate differences in table joins where one side can be flushed without the other: as
        // in Kafka Streams, the join can then see a cached row that is deleted before it is ever
        // emitted.
        let has = |word: &str| case.definitions.iter().any(|line| line.contains(word));
        let joins = case
            .definitions
            .iter()
            .any(|line| line.starts_with("join") && !line.contains("before="));
        assert!(
            (uncached == tiny || joins) && (uncached == large || joins && has("+uncached")),
            "seed {seed}: {:?}",
            case.definitions
        );
        compared += 1;
    }

    assert!(compared >= seeds(1000).count() / 20, "only {compared} cases were compared");
}

#[test]
fn a_restart_from_the_changelogs_changes_no_output() {
    for seed in seeds(300) {
        let case = generate::case(seed);
        // Skip topologies that depend on stream time or schedules. A restart resets those, which
        // changes late records, punctuations and when an outer join emits unmatched records.
        let restarts_matter = ["process", "+extractor", "to-stream", "join", "regroup"];
        let has = |word: &str| case.definitions.iter().any(|line| line.contains(word));
        if restarts_matter.into_iter().any(has)
            && ["grace=", "limit=", "history=", "every="].into_iter().any(has)
        {
            continue;
        }

        let mut input: Vec<_> = case.input.iter().filter(|line| line.starts_with("send")).collect();
        input.sort_by_key(|line| {
            line.split([' ', '=']).nth(5).map(|time| time.parse::<i64>().expect("a time"))
        });

        let mut random = Random::new(seed);
        let [steady, restarted] = [false, true].map(|restarts| {
            let mut driver = TestDriver::new(script::build(&case.definitions));
            for line in &input {
                script::feed(&mut driver, &Line::new(line));
                if restarts && random.one_in(5) {
                    driver.restart().expect("restored");
                }
            }
            let sinks =
                driver.produced_topics().into_iter().filter(|topic| topic.starts_with("out-"));
            sinks.map(|topic| driver.read_raw(&topic)).collect::<Vec<_>>()
        });

        assert!(steady == restarted, "seed {seed}: {:?}", case.definitions);
    }
}

#[test]
fn records_that_wait_in_joins_survive_a_restart() -> Result<(), Error> {
    let app = Builder::new("app");
    let left = app.stream(&topic("left"));
    let right = app.stream(&topic("right"));
    left.left_join("j", right, Within::of(millis(10)))
        .map_values(|pair| format!("{pair:?}"))
        .to(&topic("pairs"));
    let table = app.table(Materialized::new("t").versioned(seconds(1)), &topic("table"));
    left.join_table_with_grace("g", table, millis(20), |value, row| value + row).to(&topic("rows"));
    let mut test = TestDriver::new(app.build().expect("valid"));
    test.send_at("left", "k", "a", 5)?;
    test.send_at("left", "alone", "b", 5)?;
    test.send_at("table", "k", "2", 6)?;
    test.restart()?;
    // After the restart, send another record with the same key and timestamp. The join store must
    // keep both, whereas Kafka Streams would overwrite the earlier one.
    test.send_at("left", "k", "c", 5)?;
    test.restart()?;
    test.send_at("right", "k", "x", 7)?;
    test.send_at("table", "k", "1", 4)?;
    test.send_at("left", "later", "d", 100)?;
    assert_eq!(
        test.read_values::<String>("pairs")?,
        [r#"("a", Some("x"))"#, r#"("c", Some("x"))"#, r#"("b", None)"#]
    );
    assert_eq!(test.read_values::<String>("rows")?, ["a1", "c1"]);
    Ok(())
}

static FORMAT_CALLS: AtomicUsize = AtomicUsize::new(0);
static CLONES: AtomicUsize = AtomicUsize::new(0);

struct Sum(i64);

impl Clone for Sum {
    fn clone(&self) -> Sum {
        CLONES.fetch_add(1, Ordering::Relaxed);
        Sum(self.0)
    }
}

struct Counting;

impl Format<Sum> for Counting {
    fn encode(&self, field: Field<'_>, value: &Sum, out: &mut Vec<u8>) -> Result<(), FormatError> {
        FORMAT_CALLS.fetch_add(1, Ordering::Relaxed);
        Number.encode(field, &value.0, out)
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Sum, FormatError> {
        FORMAT_CALLS.fetch_add(1, Ordering::Relaxed);
        Number.decode(field, bytes).map(Sum)
    }
}

#[test]
fn a_cached_aggregate_is_neither_serialized_nor_copied_for_each_record() {
    let mut task = task_of(TaskConfig::default(), |app| {
        app.stream(&topic("in")).group_by_key().aggregate(
            "sums",
            Counting,
            || Sum(0),
            |_, _, sum| sum.0 += 1,
        );
    });
    (0..1000).for_each(|offset| add(&mut task, 0, offset, offset, b""));
    task.process(at(0), usize::MAX).expect("processed");
    assert_eq!(task.output_bytes(), 0);
    task.flush(at(0)).expect("flushed");
    let logged: Vec<_> = task.output().map(|record| (record.value, record.timestamp)).collect();
    assert_eq!(logged, [(Some(&1000_i64.to_be_bytes()[..]), 999)]);
    // Expect 11 serializations of the aggregate: 10 to measure its size after 1, 2, 4 … 512
    // updates, and one to write it.
    assert_eq!((FORMAT_CALLS.load(Ordering::Relaxed), CLONES.load(Ordering::Relaxed)), (11, 0));
}

#[test]
fn a_growing_aggregate_counts_against_the_cache() {
    let mut task = task_of(TaskConfig { cache_bytes: 10_000, ..TaskConfig::default() }, |app| {
        app.stream(&topic("in")).group_by_key().reduce("all", |all, next| all.push_str(next));
    });
    (0..200).for_each(|offset| add(&mut task, 0, offset, 0, &[b'x'; 100]));
    task.process(at(0), usize::MAX).expect("processed");
    let first = task.output().next().and_then(|record| record.value).map(<[u8]>::len);
    assert_eq!(first, Some(12_800), "the first measurement above the limit evicts it");
}

#[test]
fn the_cache_stays_within_its_limit_and_keeps_a_hot_key() {
    let mut task = task_of(TaskConfig { cache_bytes: 5000, ..TaskConfig::default() }, |app| {
        app.stream(&topic("in")).group_by_key().count("counts");
    });
    for offset in 0..2000 {
        let key = if offset % 2 == 0 { "hot".to_owned() } else { offset.to_string() };
        task.add(
            0,
            InputRecord {
                offset,
                key: Some(key.as_bytes()),
                value: Some(b""),
                ..InputRecord::default()
            },
        );
        task.process(at(0), 1).expect("processed");
        assert!(task.metrics().cache_bytes <= 5000);
    }
    assert_eq!((task.metrics().cache_hits, task.metrics().cache_misses), (999, 1001));
}

#[test]
fn joins_and_sessions_of_a_hot_key_are_read_from_the_cache_and_give_the_uncached_result() {
    let [(_, uncached), (cached, output)] = [0, 1 << 20].map(|cache_bytes| {
        let mut task = task_of(TaskConfig { cache_bytes, ..TaskConfig::default() }, |app| {
            let stream = app.stream(&topic("in"));
            stream
                .join("join", stream, Within::of(millis(3)))
                .map_values(|(a, b)| a + &b)
                .to(&topic("out"));
            stream.group_by_key().sessions(SessionWindows::with_gap(millis(3))).count("sessions");
        });
        (0..500)
            .for_each(|offset| add(&mut task, 0, offset, offset, offset.to_string().as_bytes()));
        task.process(at(0), usize::MAX).expect("processed");
        task.flush(at(0)).expect("flushed");
        let joined =
            task.output().filter(|record| record.topic == "out").map(|record| escape(record.value));
        (task.metrics(), (joined.collect::<Vec<_>>(), entries(task.store(2))))
    });
    assert_eq!(output, uncached);
    assert_eq!(
        cached.cache_misses, 4,
        "one scan of each store, and the join's first, which is empty"
    );
}

#[test]
fn a_join_caches_a_key_without_matches_from_its_second_read_on() {
    let mut task = task_of(TaskConfig { cache_bytes: 1 << 20, ..TaskConfig::default() }, |app| {
        let stream = app.stream(&topic("in"));
        let joined = stream.join("join", stream.filter(|_, _| false), Within::of(millis(3)));
        joined.map_values(|(a, b)| a + &b).to(&topic("out"));
    });
    let after_each_record = [0, 1, 2].map(|offset| {
        add(&mut task, 0, offset, offset, b"");
        task.process(at(0), 1).expect("processed");
        (task.metrics().cache_bytes > 0, task.metrics().cache_hits)
    });
    assert_eq!(after_each_record, [(false, 0), (true, 0), (true, 1)]);
}

#[test]
fn the_lagging_side_of_a_join_is_cached_unless_many_windows_follow() {
    for (later, hits) in [(8, 1), (9, 0), (20, 0)] {
        let mut task =
            task_of(TaskConfig { cache_bytes: 1 << 20, ..TaskConfig::default() }, |app| {
                let stream = app.stream(&topic("in"));
                let [left, right] =
                    [false, true].map(|lags| stream.filter(move |_, value| (value == "-") == lags));
                let joined = left.join("join", right, Within::of(millis(3)).grace(minutes(4)));
                joined.map_values(|(a, b)| a + &b).to(&topic("out"));
            });
        // Space the records 10 s apart, so that twenty of them span two store segments.
        (0..=later).for_each(|offset| {
            add(&mut task, 0, offset, offset * 10_000, offset.to_string().as_bytes())
        });
        task.process(at(0), usize::MAX).expect("processed");
        let hits_before = task.metrics().cache_hits;
        (1..=2).for_each(|time| add(&mut task, 0, later + time, time, b"-"));
        task.process(at(0), usize::MAX).expect("processed");
        let joined =
            task.output().filter(|record| record.topic == "out").filter_map(|record| record.value);
        assert_eq!(joined.collect::<Vec<_>>(), [b"0-"; 2]);
        assert_eq!(task.metrics().cache_hits - hits_before, hits, "{later} later windows");
    }
}

#[test]
fn a_cached_session_is_extended_at_the_end_of_its_gap() -> Result<(), Error> {
    let app = Builder::new("app");
    app.stream(&topic("in"))
        .group_by_key()
        .sessions(SessionWindows::with_gap(millis(1)))
        .count("sessions");
    let mut test = TestDriver::new(app.build().expect("valid"));
    [("k", 59_999), ("other", 60_000), ("k", 60_000)]
        .into_iter()
        .try_for_each(|(key, time)| test.send_at("in", key, "", time))?;
    assert_eq!(
        test.table::<String, i64>("sessions")?.windows("k")?,
        [(Window { start: 59_999, end: 60_000 }, 2)]
    );
    Ok(())
}

/// A task with a store of each layout, which has processed records with these timestamps.
fn task_with_all_layouts(timestamps: impl IntoIterator<Item = i64>) -> (Task, Topology) {
    let define = |app: &Builder| {
        let stream = app.stream(&topic("in"));
        stream.to_table("key-value");
        stream.to_table(Materialized::new("versioned").versioned(minutes(1)));
        let windowed =
            stream.group_by_key().windowed_by(TimeWindows::tumbling(seconds(10)).grace(millis(0)));
        windowed.count("window");
        windowed.emit_on_close().count("indexed");
        stream
            .group_by_key()
            .sessions(SessionWindows::with_gap(seconds(1)).grace(millis(0)))
            .count("session");
        stream.left_join(
            "join",
            stream.filter(|_, _| false),
            Within::of(seconds(5)).grace(millis(0)),
        );
        _ = stream.to_table("held").suppress("suppressed", Suppressed::until_time_limit(hours(1)));
    };
    let mut task = task_of(TaskConfig { emit_interval_ms: 0, ..TaskConfig::default() }, define);
    for (offset, timestamp) in timestamps.into_iter().enumerate() {
        add(&mut task, 0, offset as i64, timestamp, b"v");
        task.process(at(0), 1).expect("processed");
        task.flush(at(0)).expect("flushed");
    }
    let app = Builder::new("app");
    define(&app);
    (task, app.build().expect("valid"))
}

fn entries(store: &dyn ReadStore) -> Vec<String> {
    let mut lines = Vec::new();
    let mut visit = |key: &[u8], value: &[u8]| {
        lines.push(format!("  {} {}\n", escape(Some(key)), escape(Some(value))));
        true
    };
    store.scan(&[], None, Order::Ascending, &mut visit).expect("scanned");
    lines
}

fn restored(task: &Task, topology: &Topology, index: usize) -> MemoryStore {
    let mut store = MemoryStore::default();
    let mut restorer = Restorer::new(&topology.stores()[index]);
    for record in task.output().filter(|record| record.changelog_of == Some(index)) {
        restorer
            .apply(
                &mut store,
                record.key.expect("a key"),
                record.value,
                record.timestamp,
                record.headers,
            )
            .expect("applied");
    }
    store
}

#[test]
fn the_stored_bytes_are_those_of_the_fixture_and_a_restore_gives_the_same() {
    let (task, topology) = task_with_all_layouts([59_000, 59_500, 61_000]);
    let mut found =
        "# The on-disk format of stores, which must stay readable. A dot is a zero byte.\n"
            .to_owned();
    for (index, spec) in topology.stores().iter().enumerate() {
        assert_eq!(
            entries(&restored(&task, &topology, index)),
            entries(task.store(index)),
            "{}",
            spec.name
        );
        found += &format!("{}\n{}", spec.name, entries(task.store(index)).concat());
    }
    headwater_testkit::script::compare(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/stores.txt"),
        &found,
    );
}

#[test]
fn stores_do_not_grow_with_stream_time() {
    let (task, topology) = task_with_all_layouts((0..1000).map(|step| step * 10_000));
    for (index, spec) in topology.stores().iter().enumerate() {
        let active = entries(task.store(index)).len();
        let standby = entries(&restored(&task, &topology, index)).len();
        assert!(
            active <= 26 && (standby <= 26 || spec.name == "indexed"),
            "{}: {active} and {standby} entries",
            spec.name
        );
    }
}

#[test]
fn extreme_timestamps_do_not_overflow() {
    task_with_all_layouts([0, i64::MAX - 1, i64::MAX, 0]);
    for seed in seeds(100) {
        let case = generate::case(seed);
        let mut driver = TestDriver::new(script::build(&case.definitions));
        for timestamp in [0, i64::MAX - 1, i64::MAX, 0, i64::MAX] {
            for line in case.input.iter().filter(|line| line.starts_with("send")).take(4) {
                script::feed(&mut driver, &Line::new(&format!("{line} at={timestamp}")));
            }
        }
    }
}

#[test]
fn queries_find_windows_sessions_versions_and_ranges() -> Result<(), Error> {
    let (task, topology) = task_with_all_layouts([49_000, 59_000, 59_500, 61_000]);
    let store = |name| {
        let index = topology.stores().iter().position(|spec| spec.name == name).expect("a store");
        (&topology.stores()[index], task.store(index) as &dyn ReadStore)
    };

    let windows = |name, key: Option<&[u8]>, from, to| -> Result<Vec<_>, Error> {
        let entries = store(name).0.windows(store(name).1, key, from, to)?;
        Ok(entries
            .iter()
            .filter_map(|entry| entry.window)
            .map(|window| (window.start, window.end))
            .collect())
    };
    assert_eq!(
        windows("window", Some(b"k"), 50_000, 60_000)?,
        [(50_000, 60_000), (60_000, 70_000)]
    );
    assert_eq!(windows("indexed", None, i64::MIN, 49_999)?, [(40_000, 50_000)]);
    assert_eq!(windows("window", Some(b"other"), 0, i64::MAX)?, []);
    assert_eq!(windows("window", Some(b"k"), 60_000, -1)?, []);
    assert_eq!(windows("session", Some(b"k"), 59_200, 59_300)?, [(59_000, 59_500)]);

    let (spec, versions) = store("versioned");
    let version_at =
        |time| Ok::<_, Error>(spec.get_as_of(versions, b"k", time)?.map(|entry| entry.timestamp));
    assert_eq!(
        [version_at(48_999)?, version_at(59_499)?, version_at(i64::MAX)?],
        [None, Some(59_000), Some(61_000)]
    );

    let (spec, rows) = store("key-value");
    let count =
        |from: &[u8], to: &[u8]| Ok::<_, Error>(spec.range(rows, Some(from), Some(to), 10)?.len());
    assert_eq!([count(b"k", b"k")?, count(b"a", b"j")?, count(b"z", b"a")?], [1, 0, 0]);
    Ok(())
}

#[test]
fn damaged_internal_records_are_errors_and_never_panics() {
    for seed in seeds(300) {
        let case = generate::case(seed);
        let mut random = Random::new(seed);
        let topology = script::build(&case.definitions);
        let mut driver = TestDriver::new(topology.clone());
        case.input.iter().take(20).for_each(|line| script::feed(&mut driver, &Line::new(line)));

        let mut damage = |bytes: &mut Option<Vec<u8>>| {
            let Some(bytes) = bytes.as_mut().filter(|bytes| !bytes.is_empty()) else { return };
            let at = random.below(bytes.len());
            match random.below(4) {
                0 => bytes.truncate(at),
                1 => bytes[at] = random.next_u64() as u8,
                _ => {}
            }
        };

        for (id, part) in topology.subtopologies().iter().enumerate() {
            let mut stores: Vec<Box<dyn headwater_topology::Store>> = Vec::new();
            for spec in part.stores.iter().map(|store| &topology.stores()[*store]) {
                let mut store = MemoryStore::default();
                let mut restorer = Restorer::new(spec);
                for mut record in driver.read_raw(spec.changelog.as_deref().expect("a changelog")) {
                    [&mut record.key, &mut record.value].into_iter().for_each(&mut damage);
                    _ = restorer.apply(
                        &mut store,
                        &record.key.expect("a key"),
                        record.value.as_deref(),
                        record.timestamp,
                        &[],
                    );
                }
                stores.push(Box::new(store));
            }

            let mut task = Task::new(
                &topology,
                id,
                0,
                stores,
                TaskConfig { max_idle_ms: -1, ..TaskConfig::default() },
            )
            .expect("a task");
            for (input, name) in part.inputs.iter().enumerate() {
                add(&mut task, input, 0, 5_000_000, b"v1");
                for (mut record, offset) in driver.read_raw(name).into_iter().zip(1..) {
                    damage(&mut record.value);
                    let key = record.key.as_deref();
                    let value = record.value.as_deref();
                    let timestamp = record.timestamp;
                    task.add(
                        input,
                        InputRecord { offset, timestamp, key, value, headers: Vec::new() },
                    );
                }
            }

            while let Err(Error::BadRecord(_)) = task.process(at(0), usize::MAX) {}
        }
    }
}
