//! Plays a case's schedule, waits until the queries are at rest, and compares their results with
//! the batch evaluation.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::Record;
use headwater_records::partitioner::partition_for_key;
use headwater_sql::{CollectionKind, KeyWindow, RecordReader, RecordWriter, Value};
use headwater_streams::topology::{Part, RawRecord};

use crate::batch::{Batch, Row};
use crate::case::{Case, Event, Partitioner, Step};
use crate::cluster::Cluster;
use crate::planning::{PlanFormat, Planning};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long no offset must have moved before correct results are accepted, and before others are
/// taken for wrong instead of for incomplete.
const QUIET_IF_CORRECT: Duration = Duration::from_secs(2);
const QUIET_IF_WRONG: Duration = Duration::from_secs(7);
const TIME_LIMIT: Duration = Duration::from_secs(60);
/// How far after the last event the records are that close all windows.
const CLOSING_DELAY_MS: i64 = 600_000;

/// Runs a case, and describes the first difference from its expected results.
pub fn difference(case: &Case, format: PlanFormat) -> Option<String> {
    let planning = Planning::of(case, format).unwrap();
    let mut cluster = Cluster::start(case, &planning);
    play(case, &planning, &mut cluster);

    let deadline = cluster.sim.elapsed() + TIME_LIMIT;
    let mut offsets = None;
    let mut changed_at = cluster.sim.elapsed();
    while cluster.sim.elapsed() < deadline && cluster.failure().is_none() {
        cluster.sim.run_for(POLL_INTERVAL);
        let current = cluster.offsets_without_lag();
        if current.is_none() || current != offsets {
            offsets = current;
            changed_at = cluster.sim.elapsed();
        }

        let quiet = cluster.sim.elapsed() - changed_at;
        if quiet >= QUIET_IF_CORRECT {
            let difference = compare(case, &planning, &cluster);
            if difference.is_none() || quiet >= QUIET_IF_WRONG {
                return difference.map(|it| it + &cluster.progress());
            }
            cluster.sim.run_for(QUIET_IF_WRONG - quiet);
        }
    }

    cluster.failure().or_else(|| Some("The queries do not come to rest.".to_owned()))
}

fn play(case: &Case, planning: &Planning, cluster: &mut Cluster) {
    let writer =
        |topic| RecordWriter::new(planning.collection(topic), &planning.as_host()).unwrap();
    let writers: Vec<_> = (0..case.topics.len()).map(writer).collect();

    for step in &case.schedule {
        match *step {
            Step::Send(event) => cluster.send(record(case, &writers[event.topic], event)),
            Step::WaitMs(ms) => cluster.sim.run_for(Duration::from_millis(ms)),
            Step::Start(query) => cluster.start_query(query),
            Step::Stop(query) => cluster.stop_query(query),
            Step::Kill(query) => cluster.kill_query(query),
            Step::KillAndLoseState(query) => {
                cluster.kill_query(query);
                cluster.lose_state(query);
            }
        }
    }

    cluster.close_idle_partitions();

    // A stream's tombstone has no result, but advances the time of its partition.
    let time = case.events().last().map_or(0, |event| event.time) + CLOSING_DELAY_MS;
    for topic in (0..case.topics.len()).filter(|topic| !case.is_table(*topic)) {
        cluster.send(record(case, &writers[topic], Event { topic, time, key: None, value: None }));
    }

    // Start the readers first, so that they run while their writers are behind.
    for query in (0..case.queries.len()).rev() {
        cluster.start_query(query);
        cluster.sim.run_for(POLL_INTERVAL);
    }
}

fn record(case: &Case, writer: &RecordWriter, event: Event) -> Record {
    let int = |number: Option<i64>| Value::from(number.map(|it| it as i32));
    let write = |part, row: &[Value]| writer.write_part(part, row).unwrap();
    let key = event.key.and_then(|key| write(Part::Key, &[int(Some(key))]));
    let value = event.value.and_then(|[g, v]| write(Part::Value, &[int(g), v.into()]));

    let partition = match (&key, case.topics[event.topic].partitioner) {
        (Some(key), Partitioner::Murmur2) => partition_for_key(key, case.partitions),
        (Some(key), Partitioner::OtherHash) => {
            partition_for_key(&[key, &b"other"[..]].concat(), case.partitions)
        }
        _ => partition_for_key(&event.time.to_be_bytes(), case.partitions),
    };
    Record {
        key,
        value,
        partition: Some(partition),
        ..Record::new(&format!("R{}", event.topic), "").with_timestamp(event.time)
    }
}

fn compare(case: &Case, planning: &Planning, cluster: &Cluster) -> Option<String> {
    let mut batch = Batch::new(case);
    for (index, query) in case.queries.iter().enumerate() {
        let relation = case.topics.len() + index;
        let expected = batch.rows(relation);

        let written = rows(planning, relation, &cluster.read(&format!("R{relation}")), true);
        let pulled = cluster.pull(index).map(|it| rows(planning, relation, &it, false));
        for (place, actual) in [("topic", Some(written)), ("store", pulled)] {
            if let Some(actual) = actual.filter(|actual| *actual != expected) {
                let missing = without(&expected, &actual);
                let surplus = without(&actual, &expected);
                return Some(format!(
                    "The {place} of R{relation} lacks {missing:?}, and should not have {surplus:?}."
                ));
            }
        }

        let skipped = cluster.skipped_records(index);
        let null_keys = batch.null_keys(query);
        if !null_keys.contains(&skipped) {
            return Some(format!("R{relation} has counted {skipped} records, not {null_keys:?}."));
        }
    }

    planning.host.complaints.lock().unwrap().first().cloned()
}

/// The rows that a relation's records represent, sorted. With `replaces`, a record of a table
/// replaces the earlier ones of its key.
fn rows(planning: &Planning, relation: usize, records: &[RawRecord], replaces: bool) -> Vec<Row> {
    let source = planning.collection(relation);
    let reader = RecordReader::new(source, &planning.as_host()).unwrap();
    let read = |part, bytes: &[u8]| -> Vec<_> {
        reader.read(part, bytes).unwrap().iter().map(Value::as_i64).collect()
    };

    let is_table = source.kind == CollectionKind::Table;
    let mut kept: Vec<_> = records.iter().collect();
    if is_table && replaces {
        let last: BTreeMap<_, _> = records.iter().map(|record| (&record.key, record)).collect();
        kept = last.into_values().collect();
    }

    let row = |record: &RawRecord| {
        let mut time = if is_table { 0 } else { record.timestamp };
        let mut key = record.key.as_deref();
        if let Some((bytes, window)) = key.zip(source.window) {
            time = i64::from_be_bytes(*bytes.last_chunk().unwrap());
            key = Some(&bytes[..bytes.len() - if window == KeyWindow::Session { 16 } else { 8 }]);
        }

        let value = read(Part::Value, record.value.as_deref()?);
        // A view has K in its value.
        let k = value.get(2).copied().unwrap_or_else(|| read(Part::Key, key?)[0]);
        Some(Row { time, k, g: value[0], v: value[1] })
    };
    let mut rows: Vec<_> = kept.into_iter().filter_map(row).collect();
    rows.sort();
    rows
}

fn without(rows: &[Row], removed: &[Row]) -> Vec<Row> {
    let mut rows = rows.to_vec();
    for row in removed {
        if let Some(index) = rows.iter().position(|it| it == row) {
            rows.remove(index);
        }
    }
    rows
}
