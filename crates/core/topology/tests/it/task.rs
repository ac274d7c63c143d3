//! Tests a stream task through the API that the streams runtime uses: record order, waiting for
//! idle inputs, offsets, bad records and partitioning.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_topology::prelude::*;
use headwater_topology::{
    Environment, Error, Field, FormatError, InputRecord, MemoryStore, Partitioning, Store, Task,
    TaskConfig,
};

pub fn topic(name: &str) -> Topic<String, String> {
    Topic::new(name, Text, Text)
}

pub fn at(now_ms: i64) -> Environment<'static> {
    Environment { now_ms, global_stores: &[] }
}

pub fn task_of(config: TaskConfig, define: impl FnOnce(&Builder)) -> Task {
    let app = Builder::new("app");
    define(&app);
    let topology = app.build().expect("valid");
    let stores = topology.subtopologies()[0]
        .stores
        .iter()
        .map(|_| Box::new(MemoryStore::default()) as Box<dyn Store>);
    Task::new(&topology, 0, 7, stores.collect(), config).expect("a task")
}

pub fn add(task: &mut Task, input: usize, offset: i64, timestamp: i64, value: &[u8]) {
    task.add(
        input,
        InputRecord { offset, timestamp, key: Some(b"k"), value: Some(value), headers: Vec::new() },
    );
}

/// Lets the task process all records that it can, and returns the output values.
fn run(task: &mut Task, now_ms: i64) -> String {
    task.process(at(now_ms), usize::MAX).expect("processed");
    let values =
        task.output().flat_map(|record| record.value.unwrap_or_default().to_vec()).collect();
    task.clear_output();
    String::from_utf8(values).expect("text")
}

fn merging(max_idle_ms: i64) -> Task {
    task_of(TaskConfig { max_idle_ms, ..TaskConfig::default() }, |app| {
        app.stream(&topic("a")).merge(app.stream(&topic("b"))).to(&topic("out"));
    })
}

#[test]
fn the_head_with_the_smallest_timestamp_is_next() {
    let mut task = merging(-1);
    for (input, offset, timestamp, value) in
        [(0, 0, 1, b"a"), (0, 1, 5, b"d"), (0, 2, 2, b"e"), (1, 0, 3, b"b"), (1, 1, 4, b"c")]
    {
        add(&mut task, input, offset, timestamp, value);
    }
    assert_eq!(run(&mut task, 0), "abcde");
    assert_eq!(task.metrics().stream_time, 5);
}

#[test]
fn a_task_waits_for_an_empty_input_that_may_lag() {
    let mut task = merging(0);
    add(&mut task, 0, 0, 10, b"a");
    assert_eq!(run(&mut task, 0), "", "the lag is unknown");
    task.set_position(1, 0, Some(2));
    assert_eq!(run(&mut task, 1_000_000), "", "the lag is 2");
    add(&mut task, 1, 0, 5, b"b");
    assert_eq!(run(&mut task, 0), "b", "one more offset is to be fetched");
    task.set_position(1, 2, Some(2));
    assert_eq!(run(&mut task, 0), "a", "that was a transaction marker");
}

#[test]
fn an_idle_time_starts_when_the_input_has_caught_up_and_again_after_each_record() {
    let mut task = merging(100);
    task.set_position(1, 0, Some(0));
    add(&mut task, 0, 0, 10, b"a");
    assert_eq!([run(&mut task, 1000), run(&mut task, 1099), run(&mut task, 1100)], ["", "", "a"]);
    add(&mut task, 0, 1, 20, b"c");
    add(&mut task, 1, 0, 15, b"b");
    assert_eq!([run(&mut task, 2000), run(&mut task, 2099), run(&mut task, 2100)], ["b", "", "c"]);
}

#[test]
fn offsets_are_those_of_the_first_unprocessed_records_with_the_metadata_of_kafka_streams() {
    let offsets = |task: &Task| {
        task.offsets().into_iter().map(|it| (it.input, it.offset, it.metadata)).collect::<Vec<_>>()
    };
    let mut task = merging(-1);
    task.set_position(1, 40, Some(40));
    add(&mut task, 0, 10, 258, b"a");
    add(&mut task, 0, 14, 300, b"b");
    task.set_position(0, 16, Some(16));
    assert!(!task.commit_needed());
    task.process(at(0), 1).expect("processed");
    // The expected commit metadata is the Base64 encoding of format version 2 and partition
    // time 258.
    assert_eq!(offsets(&task), [(0, 14, "AgAAAAAAAAEC".to_owned())]);
    task.mark_committed();
    assert!(!task.commit_needed() && offsets(&task).is_empty());
    run(&mut task, 0);
    assert_eq!(offsets(&task)[0].1, 16, "past the marker");

    let mut resumed = merging(-1);
    resumed.resume(1, 3, "not of a stream task");
    resumed.resume(0, 14, "AgAAAAAAAAEC");
    assert_eq!(resumed.metrics().stream_time, 258);
}

#[test]
fn a_bad_record_is_returned_with_its_bytes_and_then_skipped() {
    let mut task = merging(-1);
    for (offset, timestamp, value) in
        [(0, 1, &b"a"[..]), (1, 2, b"\xff"), (2, -1, b"b"), (3, 3, b"c")]
    {
        add(&mut task, 0, offset, timestamp, value);
    }
    let Err(Error::BadRecord(bad)) = task.process(at(0), 10) else {
        panic!("the value is not text")
    };
    assert_eq!(
        (bad.topic.as_str(), bad.partition, bad.offset, bad.value.as_deref()),
        ("a", 7, 1, Some(&b"\xff"[..]))
    );
    assert_eq!(
        task.process(at(0), 10).expect_err("no timestamp").to_string(),
        "The record at offset 2 of a-7 cannot be read: it has no timestamp; give its topic a \
         timestamp extractor"
    );
    assert_eq!(run(&mut task, 0), "ac");
}

struct Registry(Arc<AtomicBool>);

impl Format<String> for Registry {
    fn encode(
        &self,
        field: Field<'_>,
        value: &String,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        Text.encode(field, value, out)
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<String, FormatError> {
        if self.0.load(Ordering::Relaxed) {
            Text.decode(field, bytes)
        } else {
            Err(FormatError::Unavailable("down".into()))
        }
    }
}

#[test]
fn a_record_whose_schema_is_unavailable_stays_queued() {
    let available = Arc::new(AtomicBool::new(false));
    let input = Topic::new("in", Text, Registry(available.clone()));
    let mut task = task_of(TaskConfig::default(), |app| app.stream(&input).to(&topic("out")));
    add(&mut task, 0, 0, 1, b"a");
    assert_eq!(task.process(at(0), 10), Err(Error::Unavailable("down".into())));
    assert!(task.offsets().is_empty());
    available.store(true, Ordering::Relaxed);
    assert_eq!(run(&mut task, 0), "a");
}

#[test]
fn each_output_says_how_it_is_partitioned() {
    let mut task = task_of(TaskConfig { cache_bytes: 0, ..TaskConfig::default() }, |app| {
        let stream = app.stream(&topic("in"));
        stream.to(&topic("chosen").partitioner(|_, _| 11));
        stream.to_dynamic(&topic("like"), |_, value| format!("for-{}", value.expect("a value")));
        stream.flat_map_records(|record| [Record { key: None, ..record }]).to(&topic("keyless"));
        let counts =
            stream.group_by_key().windowed_by(TimeWindows::tumbling(seconds(1))).count("c");
        counts.to(&Topic::new("windowed", TimeWindowed::new(Text, seconds(1)), Number));
    });
    add(&mut task, 0, 0, 1, b"a");
    task.process(at(0), 1).expect("processed");
    let output: Vec<_> =
        task.output().map(|it| (it.topic, it.topic_id, it.changelog_of, it.partitioning)).collect();
    let expected = [
        ("chosen", Some(0), None, Partitioning::Modulo(11)),
        ("for-a", None, None, Partitioning::Hash(b"k")),
        ("keyless", Some(1), None, Partitioning::Any),
        ("app-c-changelog", Some(3), Some(0), Partitioning::Fixed(7)),
        ("windowed", Some(2), None, Partitioning::Hash(b"k")),
    ];
    assert_eq!(output, expected);
}

#[test]
fn closed_windows_are_looked_for_once_in_an_emit_interval_and_at_a_commit() {
    let mut task = task_of(TaskConfig::default(), |app| {
        let windowed =
            app.stream(&topic("in")).group_by_key().windowed_by(TimeWindows::tumbling(millis(10)));
        let first = windowed
            .emit_on_close()
            .reduce(Materialized::new("first").without_changelog(), |_, _| {});
        first.to(&Topic::new("out", TimeWindowed::new(Text, millis(10)), Text));
    });
    let steps = [(0, b"a", 0), (10, b"b", 999), (1_000_000, b"c", 999), (1_000_001, b"d", 1000)]
        .into_iter()
        .enumerate();
    let emitted = steps.map(|(offset, (timestamp, value, now_ms))| {
        add(&mut task, 0, offset as i64, timestamp, value);
        run(&mut task, now_ms)
    });
    assert_eq!(emitted.collect::<Vec<_>>(), ["", "", "", "ab"]);
    add(&mut task, 0, 4, 2_000_000, b"e");
    assert_eq!(run(&mut task, 1001), "");
    // The flush must emit the closed window before removing it, although it is already past its
    // retention.
    task.flush(at(1001)).expect("flushed");
    assert_eq!(run(&mut task, 1001), "c");
}

#[test]
fn a_cogroup_repartitions_under_the_name_of_its_store_and_renames_apply() {
    let app = Builder::new("app");
    let rekeyed = app.stream(&topic("a")).select_key(|_, value| value.clone()).group_by_key();
    let count = |_: &String, _: &String, count: &mut i64| *count += 1;
    rekeyed.cogroup(count).with(app.stream(&topic("b")).group_by_key(), count).aggregate(
        "both",
        Number,
        || 0,
    );
    app.rename("both", "COGROUP-0003");
    let topology = app.build().expect("valid");
    assert_eq!(topology.subtopologies()[1].copartition_groups, [["b", "app-both-repartition"]]);
    let description = "\
Subtopology 0
  0: source a -> 1
  1: transform -> 3
  3: repartition app-both-repartition
Subtopology 1
  2: source b -> 6
  4: source app-both-repartition -> 5
  5: aggregate -> 7
  6: aggregate -> 7
  7: table [COGROUP-0003]
";
    assert_eq!(topology.to_string(), description);
    assert_eq!(topology.written_topics(), ["app-both-repartition", "app-COGROUP-0003-changelog"]);
}

#[test]
fn a_late_record_fails_its_task_unless_a_grace_period_is_chosen() {
    macro_rules! windows {
        ($is_chosen:expr, $windows:expr) => {
            if $is_chosen { $windows.grace(millis(0)) } else { $windows }
        };
    }

    for (kind, is_chosen) in (0..4).flat_map(|kind| [(kind, false), (kind, true)]) {
        let mut task = task_of(TaskConfig::default(), |app| {
            let (stream, size) = (app.stream(&topic("in")), millis(10));
            let keys = || stream.group_by_key();
            match kind {
                0 => {
                    _ = keys()
                        .windowed_by(windows!(is_chosen, TimeWindows::tumbling(size)))
                        .count("c")
                }
                1 => {
                    _ = keys().windowed_by(windows!(is_chosen, SlidingWindows::of(size))).count("c")
                }
                2 => {
                    _ = keys()
                        .sessions(windows!(is_chosen, SessionWindows::with_gap(size)))
                        .count("c")
                }
                _ => _ = stream.join("j", stream, windows!(is_chosen, Within::of(size))),
            }
        });
        add(&mut task, 0, 0, 100, b"a");
        assert!(task.process(at(0), 1).is_ok());

        add(&mut task, 0, 1, 1, b"b");
        match task.process(at(0), 1) {
            Ok(_) => assert!(is_chosen && task.late_records() > 0, "{kind}"),
            Err(error) => assert!(!is_chosen && error.to_string().contains("grace("), "{error}"),
        }
    }
}
