//! Contract tests that every source and sink connector must pass. They need no worker and no
//! broker.
//!
//! A connector's crate implements a fixture around its real system and calls [`check_source`] or
//! [`check_sink`] from a `#[tokio::test]`. Items are numbered from 1. Both functions panic with the
//! promise that is broken.

mod faults;

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_connect_data::Record;

use crate::{
    Connector, Context, Durable, FileAccess, Flush, Partition, Properties, PutContext,
    SinkConnector, SinkRecord, SinkTask, SourceBatch, SourceConnector, SourceOffsets, SourceTask,
};

pub use faults::{Faults, FaultySinkFixture, check_sink_under_faults};

/// The timeout for each wait in the connector test suite, long enough that only a broken connector
/// reaches it.
const PATIENCE: Duration = Duration::from_secs(60);

/// An external system, empty at first, from which a source reads.
#[expect(async_fn_in_trait, reason = "a fixture stays on its test's thread")]
pub trait SourceFixture {
    /// Returns valid settings, with a short poll interval, for a source connector that reads this
    /// fixture's test data.
    fn properties(&self) -> Properties;

    /// Inserts test items with these ids into the source system, in order, and commits them.
    async fn append(&mut self, ids: Range<u64>);

    /// The id of the test item in a record; `None` for other records, such as heartbeats.
    fn id_of(&self, record: &Record) -> Option<u64>;
}

/// An external system, empty at first, into which a sink writes.
#[expect(async_fn_in_trait, reason = "a fixture stays on its test's thread")]
pub trait SinkFixture {
    /// A valid configuration for the sink connector under test.
    fn properties(&self) -> Properties;

    /// Builds the test record with this id.
    fn record(&self, id: u64) -> Record;

    /// Builds a test record that the sink always rejects; `None` if there is no such record for
    /// this sink.
    fn bad_record(&self) -> Option<Record> {
        None
    }

    /// Whether a record that is put twice is stored once.
    fn is_idempotent(&self) -> bool {
        false
    }

    /// Reads the ids of the test records from the sink's destination with a separate client, in any
    /// order and including duplicates.
    async fn stored(&mut self) -> Vec<u64>;
}

/// Runs the standard tests on a source connector: configuration validation, record order, restart
/// from stored offsets, and redelivery of uncommitted records.
pub async fn check_source(connector: &dyn SourceConnector, fixture: &mut impl SourceFixture) {
    fixture.append(1..101).await;
    let properties = check_settings(connector, fixture.properties()).await;
    let is_exact = connector.supports_exactly_once(&properties);
    let start = async |offsets: &SourceOffsets| {
        connector.start(&properties, offsets, context()).await.expect("a task starts")
    };
    let mut offsets = SourceOffsets::new();

    let mut task = start(&offsets).await;
    let ids = read(&mut *task, fixture, 100, Some(&mut offsets)).await;
    assert_eq!(ids, Vec::from_iter(1..101), "existing items are read once, in order");
    fixture.append(101..201).await;
    let ids = read(&mut *task, fixture, 200, Some(&mut offsets)).await;
    assert_eq!(ids, Vec::from_iter(101..201), "new items are read once, in order");
    task.stop().await;
    drop(task);

    fixture.append(201..301).await;
    let mut task = start(&offsets).await;
    let ids = read(&mut *task, fixture, 300, Some(&mut offsets)).await;
    assert_continues(&ids, 201..301, is_exact, "after a stop");

    fixture.append(301..401).await;
    let uncommitted = read(&mut *task, fixture, 301, None).await;
    assert_eq!(uncommitted.first(), Some(&301), "a restarted task reads new items");
    // Simulate a crash by dropping the task without committing or stopping it.
    drop(task);
    let mut task = start_after_crash(connector, &properties, &offsets).await;
    let ids = read(&mut *task, fixture, 400, Some(&mut offsets)).await;
    assert_continues(&ids, 301..401, is_exact, "after a crash");
    task.stop().await;
}

/// Runs the standard tests for a sink connector: setting validation, durability across a crash,
/// redelivered records and bad records.
pub async fn check_sink(connector: &dyn SinkConnector, fixture: &mut impl SinkFixture) {
    let properties = check_settings(connector, fixture.properties()).await;
    let start = async || connector.start(&properties, context()).await.expect("a task starts");
    let mut task = start().await;
    let flushed = task.flush(Flush::Periodic).await;
    flushed.expect("a task without records can be flushed");

    let bad = put_durably(&mut *task, fixture, 1..101, None).await;
    assert_eq!(bad, [0; 0], "good records are not reported");
    // Simulate a crash by dropping the task without stopping it.
    drop(task);
    assert_eq!(
        stored(fixture).await,
        Vec::from_iter(1..101),
        "what is reported as durable is stored once"
    );

    let mut task = start().await;
    put_durably(&mut *task, fixture, 91..201, None).await;
    let mut expected =
        Vec::from_iter((1..201).chain((91..101).filter(|_| !fixture.is_idempotent())));
    expected.sort_unstable();
    assert_eq!(
        stored(fixture).await,
        expected,
        "a restarted task keeps earlier items, and stores only repeated ones twice"
    );

    if let Some(record) = fixture.bad_record() {
        let bad = put_durably(&mut *task, fixture, 201..211, Some((4, record.clone()))).await;
        assert_eq!(bad, [4], "exactly the bad record is reported");
        let ids: Vec<u64> = stored(fixture).await.into_iter().filter(|id| *id > 200).collect();
        assert_eq!(
            ids,
            Vec::from_iter((201..211).filter(|id| *id != 205)),
            "its neighbours are stored once"
        );
        let outcome = task.put(&[sink_record(record, 211)], &mut PutContext::new(false)).await;
        let error = outcome.expect_err("a bad record that is not tolerated fails the task");
        assert!(!error.is_retriable(), "a bad record is no outage: {error}");
    }
    task.stop().await;
}

fn context() -> Context {
    Context::new("suite", 0, FileAccess::Unrestricted)
}

/// Tests the connector's validation, and returns the configuration of its only task.
async fn check_settings(connector: &dyn Connector, mut properties: Properties) -> Properties {
    properties.entry("name".to_owned()).or_insert_with(|| "suite".to_owned());
    for class in [connector.class(), connector.task_class()] {
        assert!(class.contains('.'), "{class} is a qualified class name");
    }

    // Check that `validate` does not panic on empty, malformed or missing settings, because it runs
    // while a user is still typing them.
    connector.validate(&Properties::new(), &context());
    for name in properties.keys() {
        let mut changed = properties.clone();
        changed.insert(name.clone(), "\u{0}%(é".to_owned());
        connector.validate(&changed, &context());
        changed.remove(name);
        connector.validate(&changed, &context());
    }

    let mut problems = connector.validate(&properties, &context());
    problems.extend(connector.check(&properties, &context()).await);
    assert!(
        problems.iter().all(|it| it.is_warning),
        "the fixture's settings are valid: {problems:?}"
    );

    let configs = async |max| {
        connector.task_configs(&properties, max, &context()).await.expect("task configs")
    };
    assert!(configs(3).await.len() <= 3, "there are at most tasks.max tasks");
    let (first, second) = (configs(1).await, configs(1).await);
    assert_eq!(first, second, "task configs do not change without a cause");
    assert_eq!(first.len(), 1, "tasks.max=1 gives one task");

    properties.extend(first.into_iter().flatten());
    properties
}

/// Starts a source task with retries, because the external system may take a moment to notice that
/// the previous task is gone.
async fn start_after_crash(
    connector: &dyn SourceConnector,
    properties: &Properties,
    offsets: &SourceOffsets,
) -> Box<dyn SourceTask> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        match connector.start(properties, offsets, context()).await {
            Ok(task) => return task,
            Err(error) if error.is_retriable() && Instant::now() < deadline => {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            Err(error) => panic!("a task starts after a crash: {error}"),
        }
    }
}

/// Polls a source task until the test record with id `last` arrives. If `stored` is given, commits
/// each batch's source offsets to it as the worker does, and continues until that record is
/// committed.
async fn read(
    task: &mut dyn SourceTask,
    fixture: &impl SourceFixture,
    last: u64,
    mut stored: Option<&mut SourceOffsets>,
) -> Vec<u64> {
    let deadline = Instant::now() + PATIENCE;
    let mut ids = Vec::new();
    loop {
        assert!(
            Instant::now() < deadline,
            "item {last} and offsets after it arrive; read so far: {ids:?}"
        );
        let polled = tokio::time::timeout(PATIENCE, task.poll())
            .await
            .expect("a poll returns without records too");
        let SourceBatch { records, offsets, confirm, .. } = polled.expect("a poll succeeds");
        ids.extend(records.iter().filter_map(|record| fixture.id_of(record)));
        let is_settled = stored.is_none() || confirm || !offsets.is_empty();
        if let Some(stored) = stored.as_deref_mut().filter(|_| is_settled) {
            task.committed(&offsets).await.expect("a commit notification succeeds");
            stored.merge(through_json(&offsets));
        }
        if is_settled && ids.contains(&last) {
            return ids;
        }
    }
}

/// Serializes source offsets to JSON and parses them again, to simulate a round trip through the
/// offsets topic.
fn through_json(offsets: &SourceOffsets) -> SourceOffsets {
    let reread = |fields: &crate::Fields| {
        let is_flat = fields.iter().all(|(_, value)| !value.is_array() && !value.is_object());
        assert!(is_flat, "Kafka allows only primitive values in partitions and offsets: {fields}");
        let json = serde_json::from_str(&fields.to_string()).expect("fields are written as JSON");
        crate::Fields::from_json(&json).expect("fields are written as an object")
    };
    let mut reread_offsets = SourceOffsets::new();
    for (partition, offset) in offsets.iter() {
        reread_offsets.set(reread(partition), offset.map(reread));
    }
    reread_offsets
}

fn assert_continues(ids: &[u64], expected: Range<u64>, is_exact: bool, when: &str) {
    let mut seen = BTreeSet::new();
    let is_kept = |id: &u64| is_exact || (*id >= expected.start && seen.insert(*id));
    let ids: Vec<u64> = ids.iter().copied().filter(is_kept).collect();
    assert_eq!(ids, Vec::from_iter(expected), "a task continues at its stored offsets {when}");
}

fn sink_record(record: Record, id: u64) -> SinkRecord {
    let partition = Partition { topic: (*record.topic).into(), index: 0 };
    SinkRecord { record, partition, offset: id.cast_signed() }
}

/// Puts test records, optionally replacing one, and flushes unless they are already durable.
/// Returns the indexes of the records that the sink rejected.
async fn put_durably(
    task: &mut dyn SinkTask,
    fixture: &impl SinkFixture,
    ids: Range<u64>,
    replacement: Option<(usize, Record)>,
) -> Vec<usize> {
    let mut records: Vec<_> = ids.clone().map(|id| sink_record(fixture.record(id), id)).collect();
    if let Some((index, record)) = replacement {
        records[index].record = record;
    }
    let is_complete = |durable: Durable| match durable {
        Durable::All => true,
        Durable::Unchanged => false,
        Durable::Before(offsets) => {
            offsets.get(&records[0].partition) == Some(&ids.end.cast_signed())
        }
    };
    let mut bad = PutContext::new(true);
    if !is_complete(task.put(&records, &mut bad).await.expect("a put succeeds")) {
        let durable = task.flush(Flush::Final).await.expect("a flush succeeds");
        assert!(is_complete(durable), "a final flush makes the fixture's records durable");
    }
    bad.iter().map(|(index, _)| index).collect()
}

async fn stored(fixture: &mut impl SinkFixture) -> Vec<u64> {
    let mut ids = fixture.stored().await;
    ids.sort_unstable();
    ids
}

#[cfg(test)]
mod tests;
