//! Compares captured tables with their topics.
//!
//! The source task catches up and pauses before and after the table scan. The scan sees every
//! change produced before the first pause, and every change that it sees is produced before the
//! second. So a key without a record after the first pause must match the scanned row.

use std::time::Duration;

use headwater_client::ConsumedRecord;
use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::gaps::GapState;
use headwater_connector_api::tables::{Absence, Effect, KEYS_MOVED, ScanInterrupted, SourceTables};
use headwater_connector_api::{Context, Fields};
use headwater_host::platform::verification::{Counts, Report};
use headwater_table_repair::{Destination, RecordPosition};
use tokio::sync::mpsc;
use tokio::time::sleep;

use super::Job;
use super::comparison::Comparison;
use super::events::{Consumed, Events, KeyForm};
use super::topics::TopicReader;
use super::verify_repair::{Repair, rekeyed, unreadable};
use super::writers::suspect_topics;
use crate::config::ROLES;
use crate::encoded::EncodedRecords;

/// How often a verification begins again. Periodic DDL could otherwise keep it running for ever.
const MAX_RESTARTS: u32 = 10;
const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// A scan gives way to a migration that waits for it, and the verification then begins again. The
/// next attempts can still meet that migration, or the statements that follow it.
pub(super) async fn verify_with_restarts(
    job: &Job,
    tables: &dyn SourceTables,
    context: &Context,
    repairs: bool,
) -> Result<()> {
    for restarts in 0..MAX_RESTARTS {
        let error = match verify(job, tables, context, repairs).await {
            Err(error) if error.find_source::<ScanInterrupted>().is_some() => error,
            Err(error) if restarts > 0 && error.is_retriable() => error,
            outcome => return outcome,
        };

        let reason = job.connector.secrets.scrub(error.message());
        tracing::info!(reason, "the verification begins again");
        job.report.send_replace(Report { repair: repairs, ..Report::default() });
        job.begin("waiting for a migration");
        sleep(RESTART_PAUSE * (restarts + 1)).await;
    }
    verify(job, tables, context, repairs).await
}

async fn verify(
    job: &Job,
    tables: &dyn SourceTables,
    context: &Context,
    repairs: bool,
) -> Result<()> {
    let properties = job.connector.properties();
    require_one_cluster(properties)?;

    // A task's position describes the tables as the task knew them when it began to catch up, so
    // only that of a second barrier is current. Listing them first refuses unsuitable settings.
    job.begin("listing the tables");
    tables.list(properties, context).await?;
    drop(job.reach_barrier().await?);
    let listed_at = job.reach_barrier().await?.position.clone();
    let listing = tables.list_at(properties, context, &listed_at).await?;
    listing.omissions.iter().for_each(|omission| job.omit(omission));

    let mut events = Events::new(job, listing.tables).await?;
    let topics: Vec<_> = events.topics.keys().map(ToString::to_string).collect();
    if topics.is_empty() {
        return Ok(());
    }
    job.report.send_modify(|report| {
        report.destinations = topics.iter().map(|name| (name.clone(), Counts::default())).collect()
    });

    let mut reader = TopicReader::open(job, topics)?;
    let barrier = job.reach_barrier().await?;
    reader.extend().await?;
    reader.recent = reader.ends.clone();
    let task_position = barrier.position.clone();
    barrier.release(EncodedRecords::default()).await?;
    if repairs {
        tables.check_repair(properties, context, &task_position).await?;
    }

    let mut comparison = Comparison::after_repaired_moves(last_repaired_move_ms(job));
    read_tables(job, tables, context, &task_position, &mut events, &mut comparison).await?;
    drop(job.reach_barrier().await?);
    read_topics(job, &mut reader, &mut events, &mut comparison).await?;

    describe_columns(job, &events, &mut comparison);
    let mut findings = comparison.finish(Destination::Topic, &job.report).await?;

    if repairs {
        let suspects = suspect_topics(job, &events.topics, |_| true).await?;
        suspects.iter().for_each(|(topic, it)| job.note(&it.note(topic)));
        findings.keys.retain(|(topic, _), _| !suspects.contains_key(&**topic));
    }
    if repairs && !findings.keys.is_empty() {
        Repair::new(job, events, reader).run(findings, tables, context, &task_position).await?;
    }
    Ok(())
}

/// A time after keys last moved, if each such gap was repaired. That repair has waited for the sinks, so a
/// row's later change cannot be overtaken by its records from before the move.
fn last_repaired_move_ms(job: &Job) -> Option<i64> {
    let mut moves = job.worker.gaps.of(job.connector.name())?;
    moves.retain(|it| it.gap.kind == KEYS_MOVED);

    let are_repaired = moves.iter().all(|it| it.state == GapState::Repaired);
    let passed_ms = |id| job.worker.gaps.details(job.connector.name(), id).began_ms;
    moves.iter().map(|it| passed_ms(&it.id).unwrap_or(it.revision)).max().filter(|_| are_repaired)
}

async fn read_tables(
    job: &Job,
    tables: &dyn SourceTables,
    context: &Context,
    task_position: &Fields,
    events: &mut Events,
    comparison: &mut Comparison,
) -> Result<()> {
    job.begin("reading the tables");
    let captured = events.topics.values().flat_map(|topic| &topic.tables);
    let names: Vec<_> = captured.map(|table| table.name.clone()).collect();

    let (sender, mut batches) = mpsc::channel(1);
    let scan = tables.scan(job.connector.properties(), context, &names, task_position, sender);
    tokio::try_join!(scan, async {
        while let Some(batch) = batches.recv().await {
            job.report.send_modify(|report| report.rows_read += batch.len() as u64);
            for event in batch {
                comparison.add_row(events.of_scanned(event).await?.row).await?;
            }
        }
        Ok(())
    })
    .map(drop)
}

async fn read_topics(
    job: &Job,
    reader: &mut TopicReader<'_>,
    events: &mut Events,
    comparison: &mut Comparison,
) -> Result<()> {
    job.begin("reading the topics");
    // Read to the end of the topics, then continue to their new end: compaction may have removed
    // unread records during the first pass in favor of newer ones.
    for _ in 0..2 {
        reader.extend().await?;
        while let Some(batch) = reader.next().await? {
            for record in Vec::from_iter(batch.records()) {
                let consumed = events.of_consumed(&record).await?;
                add_consumed(comparison, &record, consumed, reader.position(&record)).await?;
            }
        }
    }
    Ok(())
}

pub(super) async fn add_consumed(
    comparison: &mut Comparison,
    record: &ConsumedRecord<'_>,
    consumed: Consumed,
    position: RecordPosition,
) -> Result<()> {
    let position = RecordPosition { writer: consumed.writer, ..position };
    match (consumed.effect, consumed.key_form) {
        (Effect::Invalid, _) if position.is_recent => Err(unreadable(record)),
        (effect, KeyForm::Present) => comparison.add_record(effect, position).await,
        (_, KeyForm::Other { .. }) if position.is_recent => Err(rekeyed(record.topic)),
        (effect, KeyForm::Other { successor }) => {
            comparison.add_former_record(effect, position, successor).await
        }
    }
}

/// Applies what the rows and records have shown about their columns.
pub(super) fn describe_columns(job: &Job, events: &Events, comparison: &mut Comparison) {
    for (name, topic) in &events.topics {
        topic.note_changed_columns(name, job);
        for column in &topic.defaulted_columns {
            comparison.set_absence(name, column, Absence::Unknown);
        }
    }
}

pub(super) fn require_one_cluster(properties: &Properties) -> Result<()> {
    let clusters = ROLES.map(|role| properties.get(&format!("{role}.override.bootstrap.servers")));
    if clusters.iter().any(|cluster| *cluster != clusters[0]) {
        return Err(ConnectError::config(
            "A verification needs the same override of bootstrap.servers for producer, consumer \
             and admin.",
        ));
    }
    Ok(())
}
