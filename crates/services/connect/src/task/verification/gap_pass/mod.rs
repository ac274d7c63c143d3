//! One pass of the repair of a source's gap. Unlike `verify --repair` it may run unattended, so it
//! reads only the gap's tables, once and in chunks, and then writes all differences.
//!
//! | File | Job |
//! | --- | --- |
//! | `scope.rs` | the gap's tables, and what acknowledgements and settings keep out of the repair |
//! | `reading.rs` | reads the tables between two barriers, and then the topics |
//! | `plan.rs` | the changes that follow from the comparison |
//! | `writing.rs`, `before.rs` | their events, which the task writes |
//! | `outcome.rs` | what was written, and why the gap stays open |
//!
//! A key without a record after the first barrier has had the same row during the whole scan, so the
//! chunks need no common snapshot. Nothing is written before the scan is complete. DDL or a restart
//! of the task ends the pass with a retriable error.

mod before;
mod outcome;
mod plan;
mod reading;
mod scope;
mod writing;

use std::sync::{Arc, Weak};

use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::Plugin;
use headwater_connector_api::gaps::kinds::{Losses, UNSENT_TRUNCATE};
use headwater_connector_api::gaps::{GapSubject, StoredGap};
use headwater_connector_api::tables::KEYS_MOVED;
use headwater_host::platform::verification::Report;
use tokio::sync::{Semaphore, watch};

use super::comparison::Comparison;
use super::digest::bytes_digest;
use super::events::{Events, unless_invalid};
use super::sorter::on_disk;
use super::source::{describe_columns, require_one_cluster};
use super::topics::TopicReader;
use super::verdict::{Destination, Writer};
use super::writers::suspect_topics;
use super::{Job, unsupported};
use crate::capture::Capture;
use crate::config::ConnectorConfig;
use crate::encoded::EncodedRecords;
use crate::status::LiveStatus;
use crate::worker::Worker;
pub(crate) use outcome::{Pass, Written};
use plan::{Plan, Tally};
use reading::{Rows, Source, starts};
use writing::{ChangedKeys, Writing};

const UNCOMPARED: &str = "The verification could not compare the data.";

/// Limits the number of concurrent passes in the process, to bound their memory.
static CONCURRENT: Semaphore = Semaphore::const_new(2);

/// Runs one pass, and adds its events to `written` even if it fails.
pub(crate) async fn run_pass(
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: Weak<LiveStatus>,
    gap: &StoredGap,
    is_forced: bool,
    written: &mut Written,
) -> Result<Pass> {
    let Plugin::Source(plugin) = connector.plugin else { return Err(unsupported()) };
    let tables = plugin.tables().ok_or_else(unsupported)?;
    require_one_cluster(connector.properties())?;

    // The sort stops when the receiver is dropped.
    let (report, _receiver) = watch::channel(Report::default());
    let job = Job { worker, connector, task, report, is_forced };
    let context = job.connector.context(&job.worker.config);
    let capture = Capture::of(&job.worker.config, &job.connector);

    // A task that does not stream reaches no barrier, and listing its tables says so. The first
    // barrier waits for its snapshots, and brings its table definitions up to date.
    let listed = tables.list(job.connector.properties(), &context).await?;
    if scope::tables_of(&job, gap, listed)?.is_empty() {
        return Err(ConnectError::data(format!("{UNCOMPARED} The gap has no captured table.")));
    }
    drop(job.reach_barrier().await?);

    let _permit = CONCURRENT.acquire().await;
    let source = Source { job: &job, gap, capture, tables, context, starts: starts(&job) };
    let mut pass = compare_and_write(&source, written).await?;

    // The scan reports the values that no event can hold.
    if let Some(task) = job.task.upgrade() {
        source.context.open_gaps().into_iter().for_each(|it| task.context.report_gap(it.gap));
    }

    let report = job.report.borrow();
    if report.destinations.values().any(|counts| counts.not_compared > counts.changing) {
        pass.obstacles.insert(UNCOMPARED.to_owned());
    }
    pass.notes.clone_from(&report.notes);
    Ok(pass)
}

async fn compare_and_write(source: &Source<'_>, written: &mut Written) -> Result<Pass> {
    let Source { job, gap, capture, .. } = *source;
    let mut pass = Pass::default();
    let mut events = describe_tables(source, &mut pass).await?;
    if events.topics.is_empty() {
        return Ok(pass);
    }

    let mut reader =
        TopicReader::open(job, events.topics.keys().map(ToString::to_string).collect())?;
    let barrier = source.reach_barrier().await?;
    reader.extend().await?;
    reader.recent = reader.ends.clone();
    let start = barrier.position.clone();
    barrier.release(EncodedRecords::default()).await?;

    // A key's records in its former partitions matter only to the gap of moved keys.
    let passed_ms = (gap.gap.kind != KEYS_MOVED).then_some(i64::MAX);
    let mut comparison = Comparison::after_repaired_moves(passed_ms);
    let mut rows = Rows::new().await?;
    rows.read_tables(source, &start, &mut events, &mut comparison).await?;
    let position = source.reach_barrier().await?.position.clone();
    rows.read_topics(source, &mut reader, &mut events, &mut comparison).await?;
    describe_columns(job, &events, &mut comparison);

    let losses = Losses::of(&gap.gap);
    let limits = scope::limits(job, gap, capture, &events, &reader.expired_topics);
    let plan = Plan::new(losses, limits.clone());
    let (findings, plan) = comparison.finish_with(Destination::Topic, &job.report, plan).await?;
    for (topic, limits) in &limits {
        pass.add(&gap.gap, topic, limits, plan.tallies.get(&**topic).unwrap_or(&Tally::default()));
    }

    // The settings have asked for the truncate event, which would have deleted all rows.
    let limits_deletes = |topic: &str| {
        losses.deletes && gap.gap.kind != UNSENT_TRUNCATE && limits[topic].archive.is_none()
    };
    let suspects = suspect_topics(job, &events.topics, limits_deletes).await?;

    let (store, name) = (&job.worker.offsets, job.connector.name());
    if let Some(id) = rows.run_id() {
        store.add_run_id(name, id).await?;
    }
    let run_ids = store.run_ids(name).await?;
    let mut own_writers = findings.writers_of_rows;
    own_writers.extend(run_ids.iter().map(|id| Writer::Run(bytes_digest(Some(id.as_bytes())))));

    let writing = Writing {
        source,
        events,
        reader,
        limits,
        suspects,
        own_writers,
        position,
        changed: ChangedKeys::default(),
        pass,
        written,
    };
    writing.run(on_disk(move || plan.into_changes()).await?, rows).await
}

/// Finds the gap's tables that can be compared, and adds the obstacles of the others to `pass`.
async fn describe_tables(source: &Source<'_>, pass: &mut Pass) -> Result<Events> {
    let Source { job, gap, .. } = *source;
    let position = source.reach_barrier().await?.position.clone();
    let tables = scope::tables_of(job, gap, source.list(&position).await?)?;

    let mut events = Events::new(job, tables.clone()).await?;
    let compared: usize = events.topics.values().map(|topic| topic.tables.len()).sum();
    if compared == 0 {
        pass.obstacles.insert(UNCOMPARED.to_owned());
    } else if compared < tables.len() {
        let advice = "Some tables cannot be compared, so the repair covers only the others. Correct \
                      their copies, and then acknowledge this gap.";
        pass.obstacles.insert(advice.to_owned());
    }

    // Right after a column has joined a primary key, the former key is still unique. So an equal
    // topic does not suffice if a transform shortens the key.
    let has_new_key = gap.gap.kind == KEYS_MOVED && !job.is_forced;
    for table in &tables {
        if has_new_key
            && gap.gap.subject == GapSubject::Table(table.name.clone())
            && key_fields(&table.blank) > 1
            && let Some(read) =
                unless_invalid(events.pipeline.read_back(table.blank.clone()).await)?.flatten()
            && key_fields(&read.sent) < key_fields(&table.blank)
        {
            pass.obstacles.insert(format!(
                "A transform omits a column of the primary key of {} from the records' key, so rows \
                 can replace each other. Change the transform, or force the repair if the shorter \
                 key stays unique.",
                table.name
            ));
        }
    }
    Ok(events)
}

/// The number of fields in a record's key. A key that is no struct counts as one.
fn key_fields(record: &Record) -> usize {
    record.key.value.as_struct().map_or(1, |key| key.schema().fields().len())
}
