//! One pass of the repair of a source's gap. Unlike `verify --repair` it may run unattended, so it
//! reads only the gap's tables, once and in chunks, and then writes all differences.
//!
//! | File | Job |
//! | --- | --- |
//! | `scope.rs` | the gap's tables, and what acknowledgements and settings keep out of the repair |
//! | `reading.rs` | reads the tables between two barriers, and then the topics |
//! | `plan.rs` | orders the corrections that `headwater-table-repair` decides on |
//! | `writing.rs`, `before.rs` | their events, which the task writes |
//! | `former_keys.rs` | the tombstones for the former keys that no row's record can replace |
//! | `outcome.rs` | what was written, and why the gap stays open |
//! | `truncate.rs` | the deletes of a TRUNCATE, which cannot wait for a pass |
//!
//! A key without a record after the first barrier has had the same row during the whole scan, so the
//! chunks need no common snapshot. Nothing is written before the scan is complete. DDL or a restart
//! of the task ends the pass with a retriable error.

mod before;
mod former_keys;
mod outcome;
mod plan;
mod reading;
mod scope;
mod truncate;
mod writing;

use std::collections::HashSet;
use std::sync::{Arc, Weak};

use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::gaps::kinds::{
    FORMER_KEYS, LOST_LOG, Losses, STOPPED_TABLE, UNREAD_ROWS, UNSENT_TRUNCATE,
};
use headwater_connector_api::gaps::{EXPLAINS_DELETES, GapSubject, StoredGap};
use headwater_connector_api::tables::KEYS_MOVED;
use headwater_connector_api::{Fields, Plugin};
use headwater_host::platform::verification::Report;
use headwater_table_repair::{Destination, Limits, Tally, Writer};
use tokio::sync::{Semaphore, watch};

use super::comparison::Comparison;
use super::digest::bytes_digest;
use super::events::{Events, Topics, unless_invalid};
use super::sorter::on_disk;
use super::source::{describe_columns, require_one_cluster};
use super::topics::{TopicReader, has_record_before};
use super::writers::suspect_topics;
use super::{Job, unsupported};
use crate::capture::{Capture, has_truncate_events, may_be_summed};
use crate::config::ConnectorConfig;
use crate::consumers::are_all_pruned;
use crate::encoded::EncodedRecords;
use crate::status::LiveStatus;
use crate::store::notes::NoteType;
use crate::worker::Worker;
pub(crate) use outcome::{Pass, Written};
use plan::Plan;
use reading::{Rows, Source, starts};
pub(crate) use scope::archive_gap;
pub(crate) use truncate::{TruncateDeletes, Truncation};
use writing::{ChangedKeys, Writing};

const UNCOMPARED: &str = "The verification could not compare the data.";

/// Limits the number of concurrent passes in the process, to bound their memory.
static CONCURRENT: Semaphore = Semaphore::const_new(2);

pub(crate) struct PassRequest<'a> {
    pub gap: &'a StoredGap,
    pub is_forced: bool,
    /// Whether each topic's tables get a scan of their own, so that its failure spares the others.
    /// That costs a connection and a listing for each.
    pub skips_unreadable: bool,
    /// The sort stops when its receiver is dropped.
    pub report: watch::Sender<Report>,
    /// Gets the pass's events even if it fails. With `None` the pass only checks, and writes nothing.
    pub written: Option<&'a mut Written>,
}

pub(crate) async fn run_pass(
    worker: Arc<Worker>,
    connector: ConnectorConfig,
    task: Weak<LiveStatus>,
    request: PassRequest<'_>,
) -> Result<Pass> {
    let PassRequest { gap, is_forced, skips_unreadable, report, mut written } = request;
    let Plugin::Source(plugin) = connector.plugin else { return Err(unsupported()) };
    let tables = plugin.tables().ok_or_else(unsupported)?;
    require_one_cluster(connector.properties())?;

    report.send_replace(Report { repair: true, ..Report::default() });
    let job = Job { worker, connector, task, report, is_forced };
    let context = job.connector.context(&job.worker.config);
    let capture = Capture::of(&job.worker.config, &job.connector);

    // A task that does not stream reaches no barrier, and listing its tables says so. The first
    // barrier waits for its snapshots, and brings its table definitions up to date.
    let properties = job.connector.properties();
    let listed = match &gap.gap.subject {
        GapSubject::Table(name) => {
            tables
                .list_named(properties, &context, std::slice::from_ref(name), &Fields::new())
                .await?
        }
        _ => tables.list(properties, &context).await?,
    };
    let Some(table) = scope::tables_of(&job, gap, listed)?.pop() else {
        if written.is_none() {
            return Ok(Pass::default());
        }
        return Err(ConnectError::data(format!("{UNCOMPARED} The gap has no captured table.")));
    };

    // A snapshot survives restarts, so it suits a table that is captured for the first time.
    let replaces_snapshot = job.worker.gaps.details(job.connector.name(), &gap.id).may_snapshot;
    if replaces_snapshot
        && gap.gap.kind == UNREAD_ROWS
        && !has_record_before(&job, &table.blank.topic, gap.opened_ms).await?
    {
        let obstacles = ["The topic has no earlier rows.".to_owned()].into();
        return Ok(Pass { obstacles, ..Pass::default() });
    }
    drop(job.reach_barrier().await?);

    let _permit = CONCURRENT.acquire().await;
    let source = Source {
        job: &job,
        gap,
        capture,
        tables,
        context,
        starts: starts(&job),
        skips_unreadable,
        replaces_snapshot,
    };
    let mut pass = compare_and_write(&source, written.as_deref_mut()).await?;

    if source.replaces_former_keys() && !pass.topics.is_empty() {
        former_keys::remove(&source, written.is_some(), &mut pass).await?;
    }

    // The scan reports the values that no event can hold.
    if let Some(task) = job.task.upgrade() {
        source.context.open_gaps().into_iter().for_each(|it| task.context.report_gap(it.gap));
    }

    let report = job.report.borrow();
    if report.destinations.values().any(|counts| counts.not_compared > counts.changing) {
        pass.has_unwritten_rows = true;
        pass.obstacles
            .insert(format!("{UNCOMPARED} If the copies are right, acknowledge this gap."));
    }
    pass.notes.clone_from(&report.notes);

    if let Some(written) = written {
        written.has_all_rows =
            !pass.has_unwritten_rows && pass.unsettled_keys == 0 && pass.unread_topics.is_empty();
    }
    Ok(pass)
}

async fn compare_and_write(source: &Source<'_>, written: Option<&mut Written>) -> Result<Pass> {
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
    rows.read_tables(source, &start, &mut events, &mut comparison, &mut pass).await?;
    let position = source.reach_barrier().await?.position.clone();
    rows.read_topics(source, &mut reader, &mut events, &mut comparison).await?;
    describe_columns(job, &events, &mut comparison);

    let losses = Losses::of(&gap.gap);
    let mut limits = scope::limits(job, gap, capture, &events, &reader.expired_topics);
    for (topic, limits) in &mut limits {
        // In another partition, the tombstone could reach a consumer after the row.
        let partitions = reader.ends.keys().filter(|partition| *partition.topic == **topic).count();
        limits.replaces_former_keys = source.replaces_former_keys() && partitions == 1;
    }

    let mut plan = Plan::new(losses, limits.clone());
    // SQL reads only the records that have a table's present key.
    plan.policy.rewrites_moved_rows =
        gap.gap.kind == KEYS_MOVED && (capture.has_update_events || !may_be_summed(&job.connector));
    let (findings, plan) = comparison.finish_with(Destination::Topic, &job.report, plan).await?;

    // The records under a former key's columns stay in a compacted topic for ever. They matter only
    // if their rows may need deletes, and SQL's views and sinks discard those rows themselves.
    let ignores_former_keys =
        !may_be_summed(&job.connector) || (!losses.deletes && gap.gap.kind != KEYS_MOVED);
    job.report.send_modify(|report| {
        for (topic, counts) in report.destinations.iter_mut().filter(|_| ignores_former_keys) {
            counts.not_compared -= findings.former_keys.get(topic.as_str()).unwrap_or(&0);
        }
        report.destinations.retain(|topic, _| !pass.unread_topics.contains(topic));
        report.differences.retain(|it| !pass.unread_topics.contains(&it.destination));
    });
    limits.retain(|topic, _| !pass.unread_topics.contains(&**topic));
    for (topic, limits) in &mut limits {
        limits.is_pruned = limits.has_lost_records
            && are_all_pruned(&job.worker, &job.connector, topic, gap.revision).await?;
        limits.repeats_only_tombstones = gap.gap.kind == KEYS_MOVED
            && capture.has_update_events
            && scope::do_tombstones_suffice(&job.worker, &job.connector, topic).await?;
        pass.add(&gap.gap, topic, limits, plan.tallies.get(&**topic).unwrap_or(&Tally::default()));
    }

    let Some(written) = written else {
        pass.affected_topic = affected_topic(source, &events.topics, &limits, &plan).await?;
        return Ok(pass);
    };

    for (topic, tally) in plan.tallies.iter().filter(|(_, it)| it.miscounted > 0) {
        written.topics.entry(topic.clone()).or_default().miscounted = tally.miscounted;
    }

    let may_delete_all = may_delete_all(job, gap);
    let limits_deletes =
        |topic: &str| losses.deletes && !may_delete_all && limits[topic].archive.is_none();
    let suspects = suspect_topics(job, &events.topics, limits_deletes).await?;

    if let Some(id) = rows.run_id() {
        job.worker.offsets.add_run_id(job.connector.name(), id).await?;
    }
    let mut own_writers = findings.writers_of_rows;
    own_writers.extend(stored_runs(job).await?);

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

/// Whether the gap's deletes stand for a TRUNCATE, or for something else that empties a table.
fn may_delete_all(job: &Job, StoredGap { gap, .. }: &StoredGap) -> bool {
    let is_source_of_sql = !may_be_summed(&job.connector);
    if gap.details.get(EXPLAINS_DELETES).is_none() {
        // A stopped table's skipped changes can include a TRUNCATE. Another source may feed an archive.
        return gap.kind == UNSENT_TRUNCATE || (gap.kind == STOPPED_TABLE && is_source_of_sql);
    }

    // After a lost log, the connector may be reading another database.
    let Some(task) = job.task.upgrade() else { return false };
    let follows_truncates = is_source_of_sql
        || task.context.replaces_truncates()
        || has_truncate_events(job.connector.properties());
    follows_truncates && task.context.open_gaps().iter().all(|it| it.gap.kind != LOST_LOG)
}

async fn stored_runs(job: &Job) -> Result<HashSet<Writer>> {
    let run_ids = job.worker.offsets.notes(job.connector.name(), NoteType::Run).await?;
    Ok(run_ids.keys().map(|id| Writer::Run(bytes_digest(Some(id.as_bytes())))).collect())
}

/// A topic that has the loss which a check suspects, or that cannot prove that it has not.
async fn affected_topic(
    source: &Source<'_>,
    topics: &Topics,
    limits: &scope::LimitsByTopic,
    plan: &Plan,
) -> Result<Option<String>> {
    // Extra keys are normal in a topic that has another writer, or that gets no deletes.
    let shared = suspect_topics(source.job, topics, |_| false).await?;
    let gets_deletes = |topic: &str| topics[topic].tables.iter().all(|it| !it.deletion.is_empty());

    let empty = Tally::default();
    let is_affected = |topic: &str, limits: &Limits| {
        let tally = plan.tallies.get(topic).unwrap_or(&empty);
        if source.gap.gap.kind == FORMER_KEYS {
            return gets_deletes(topic) && tally.deletes + tally.doubled > 0;
        }

        let may_keep_rows = tally.vanished > 0 || limits.has_lost_records;
        (gets_deletes(topic) && may_keep_rows) || (limits.omits_rows && tally.writes > 0)
    };

    let found =
        limits.iter().find(|(topic, it)| !shared.contains_key(&***topic) && is_affected(topic, it));
    Ok(found.map(|(topic, _)| topic.to_string()))
}

/// Finds the gap's tables that can be compared, and adds the obstacles of the others to `pass`.
async fn describe_tables(source: &Source<'_>, pass: &mut Pass) -> Result<Events> {
    let Source { job, gap, .. } = *source;
    let position = source.reach_barrier().await?.position.clone();
    let tables = scope::tables_of(job, gap, source.list(&position).await?)?;

    let mut events = Events::new(job, tables.clone()).await?;
    let compared: usize = events.topics.values().map(|topic| topic.tables.len()).sum();
    pass.has_unwritten_rows = compared == 0 || compared < tables.len();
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
