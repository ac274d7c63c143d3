//! Warns of what a persistent query waits for, and of why its results can be wrong.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_sql::{Catalog, ColumnRemoval, Error, PersistentQuery, SourceKind};
use headwater_streams::topology::{InputLoss, OffsetMetadata};
use tokio::runtime::Handle;
use tokio::time::{Instant, timeout_at};

use super::StoredWarnings;
use super::creation::is_exactly_once;
use super::launch::closes_idle_partitions;
use super::offsets::{CommittedOffsets, committed, restored_ends};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::Result;
use crate::mutex::lock;
use crate::properties;
use crate::scan::newest_record;
use crate::server::Server;

/// How long the result of comparing a query with its sources' schemas is used.
const SCHEMA_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The warnings that follow from a query's plan and from those of the queries that it reads.
fn of_definition(server: &Server, catalog: &Catalog, query: &PersistentQuery) -> Vec<String> {
    let mut warnings = catalog.cautions(query);
    for source in query.plan.sources().into_iter().filter(|_| is_exactly_once(server, query)) {
        if catalog.topic_writers(&source.topic).any(|writer| !is_exactly_once(server, writer)) {
            warnings.push(format!(
                "The query runs exactly once, but the query that writes {} runs at least once, so \
                 a failure can repeat records. Run CREATE OR REPLACE for that one with \
                 'processing.guarantee' = 'exactly_once_v2'.",
                source.name
            ));
        }
    }
    warnings
}

/// The warnings for a statement that starts `query`, and so changes the catalog from `before` to
/// `after`.
pub(crate) fn of_statement(
    server: &Server,
    [before, after]: [&Catalog; 2],
    query: &PersistentQuery,
) -> Vec<String> {
    let mut warnings = of_definition(server, after, query);
    let Some(sink) = &query.plan.sink else { return warnings };

    let mut readers = (before.queries())
        .filter(|reader| reader.plan.sources().iter().any(|source| source.topic == sink.topic));
    if readers.any(|reader| after.cautions(reader).len() > before.cautions(reader).len()) {
        warnings.push(format!(
            "An older query reads {}, and cannot follow the progress of this one. SHOW QUERIES \
             has the remedy.",
            sink.name
        ));
    }
    warnings
}

/// The warnings about the paused and failed queries that a query waits for. They name such a query
/// only if it is among the `visible` ones.
pub(crate) fn of_stopped_writers(
    server: &Server,
    state: &State,
    query: &PersistentQuery,
    visible: &[&PersistentQuery],
) -> Vec<String> {
    let mut warnings = Vec::new();
    for writer in state.catalog.links(query).upstream.into_iter().filter(|_| !query.paused) {
        let instance = server.persistent.get(&state.application(&writer.id));
        let condition = match instance.and_then(|it| it.error) {
            _ if writer.paused => "is paused",
            Some(_) => "has failed",
            None => continue,
        };
        let name = if visible.contains(&writer) { &writer.id } else { "an upstream query" };
        warnings.push(format!(
            "The query waits for {name}, which {condition}. Results that depend on that query's \
             unprocessed records are held back until it is resumed or terminated."
        ));
    }
    warnings
}

/// The warnings about source topics that were deleted and created again after the query. They last
/// as long as the query, because its results keep what it read from the earlier topics.
pub(crate) async fn of_recreated_sources(
    server: &Server,
    query: &PersistentQuery,
) -> Result<Vec<String>> {
    let admin = server.context.clients().admin()?;
    let mut recreated = BTreeSet::new();
    for (topic, original) in &query.topics {
        match admin.describe_topic(topic).await {
            // A query whose topic is missing or denied fails, and is reported for that.
            Err(error)
                if error.is(ErrorCode::UnknownTopicOrPartition)
                    || error.is(ErrorCode::TopicAuthorizationFailed) => {}
            described => {
                recreated.extend((described?.id.to_string() != original.id).then_some(topic));
            }
        }
    }

    // After a restore or a migration all topics have new ids, including the sink.
    if query.plan.sink.is_some() && recreated.len() == query.topics.len() {
        return Ok(Vec::new());
    }

    let mut warnings = Vec::new();
    for source in query.plan.sources().into_iter().filter(|it| recreated.contains(&it.topic)) {
        let topic = &source.topic;
        if let Some(ends) = restored_ends(server, query, topic).await? {
            // A backup with a record from after the query's creation also has its offsets, and the
            // restore has compared them with its state.
            let at_creation = &query.topics[topic].end_offsets;
            if ends.iter().zip(at_creation).all(|(restored, earlier)| restored <= earlier) {
                warnings.push(format!(
                    "The topic {topic} was restored from a backup that may be older than the \
                     query, so the results can include records twice. Unless the restore or you \
                     have set the query's offsets, DROP or TERMINATE it, and create it again."
                ));
            }
            continue;
        }

        let effect = match source.kind {
            SourceKind::Table => "keep rows that the new topic does not have",
            SourceKind::Stream => "include the earlier topic's records, and lack its unread ones",
        };
        warnings.push(format!(
            "The topic {topic} was deleted and created again, so the results can {effect}. DROP or \
             TERMINATE the query, and create it again."
        ));
    }
    Ok(warnings)
}

/// The warnings about input topics that have lost records. The query's tasks commit each loss with
/// all their later offsets, so the warnings last as long as the query.
pub(crate) fn of_lost_input(offsets: &CommittedOffsets, query: &PersistentQuery) -> Vec<String> {
    let metadata: Vec<_> =
        offsets.values().filter_map(|it| OffsetMetadata::decode(&it.metadata)).collect();
    let topics = |loss| -> BTreeSet<&str> {
        metadata.iter().flat_map(|it| it.topics_with_loss(loss)).collect()
    };

    let truncated = topics(InputLoss::Truncated).into_iter().map(|topic| {
        format!(
            "The log of {topic} was truncated after the query had read it, so the results can \
             include records that it no longer has, or include records twice."
        )
    });
    // Without state, no later result depends on the deleted records, which count as skipped.
    let deleted = topics(InputLoss::Deleted).into_iter().filter(|_| query.plan.is_stateful());
    let deleted = deleted.map(|topic| {
        format!(
            "Records of {topic} were deleted before the query read them, so its state lacks them."
        )
    });

    let remedy = "To compute the results again, DROP them with DELETE TOPIC, and create the query \
                  and its readers again with 'auto.offset.reset' = 'earliest'.";
    truncated.chain(deleted).map(|problem| format!("{problem} {remedy}")).collect()
}

/// The warnings about columns that a source's schema has lost, as after a rename in a captured
/// table. If the registry fails or has not answered by `deadline`, the previous ones stay.
pub(crate) async fn of_removed_columns(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
    removal: ColumnRemoval,
    deadline: Instant,
) -> Vec<String> {
    let Some(instance) = server.persistent.get(application) else { return Vec::new() };
    let check = match removal {
        ColumnRemoval::Written => instance.written_schema_check,
        ColumnRemoval::Registered => instance.registered_schema_check,
    };

    let due_at = timeout_at(deadline, Arc::clone(&check.due_at).lock_owned()).await;
    if let Ok(mut due_at) = due_at
        && due_at.is_none_or(|due_at| due_at <= Instant::now())
    {
        let host = QueryHost::new(server, &query.id, server.context.own_authorization());
        let plan = query.plan.clone();
        let warnings = Arc::clone(&check.warnings);
        let server = Arc::clone(server);
        let newest = move |topic: &str| {
            (Handle::current().block_on(newest_record(server.context.clients(), topic)))
                .map_err(|failure| Error::unavailable(failure.message))
        };

        let comparison = tokio::task::spawn_blocking(move || {
            match plan.removed_column_warnings(&host.as_host(), removal, &newest) {
                Ok(found) => *lock(&warnings) = found,
                Err(error) => {
                    tracing::warn!(query = host.query_id, %error, "cannot check the latest schemas")
                }
            }
            *due_at = Some(Instant::now() + SCHEMA_CHECK_INTERVAL);
        });
        let _ = timeout_at(deadline, comparison).await;
    }

    lock(&check.warnings).clone()
}

/// The current warnings about a query, each beginning with its id. They name another query only if
/// it is among the `visible` ones. Those that need committed offsets are left out after `deadline`.
pub(crate) async fn current(
    server: &Arc<Server>,
    state: &State,
    query: &PersistentQuery,
    visible: &[&PersistentQuery],
    deadline: Instant,
) -> Vec<String> {
    let application = state.application(&query.id);
    let mut warnings = of_stopped_writers(server, state, query, visible);
    let recreated = look_up(of_recreated_sources(server, query), deadline, &mut warnings).await;
    warnings.extend(recreated);

    let offsets = look_up(committed(server, &application), deadline, &mut warnings).await;
    warnings.extend(of_lost_input(&offsets, query));

    let instance = server.persistent.get(&application);
    warnings.extend(instance.iter().flat_map(|it| it.warning_counts.messages()));
    warnings.extend(awaited_partition(server, &offsets, query));
    if let Some(instance) = instance {
        warnings.extend(lock(&instance.diagnostics).warnings.iter().cloned());
    }
    warnings.extend(StoredWarnings::of(&offsets).other_than(&warnings));

    let removal = ColumnRemoval::Written;
    warnings.extend(of_removed_columns(server, &application, query, removal, deadline).await);
    warnings.extend(of_definition(server, &state.catalog, query));
    warnings.into_iter().map(|warning| format!("{}: {warning}", query.id)).collect()
}

/// The result of `lookup`, or else an empty one. A failure is added to `warnings`, whereas the
/// statement reports a passed deadline once for all queries.
async fn look_up<T: Default>(
    lookup: impl Future<Output = Result<T>>,
    deadline: Instant,
    warnings: &mut Vec<String>,
) -> T {
    let Ok(outcome) = timeout_at(deadline, lookup).await else { return T::default() };
    outcome.unwrap_or_else(|failure| {
        warnings
            .push(format!("A check has failed, so warnings can be missing: {}", failure.message));
        T::default()
    })
}

/// Names the partition that is furthest behind, if it keeps windows open that the others have
/// closed.
fn awaited_partition(
    server: &Server,
    offsets: &CommittedOffsets,
    query: &PersistentQuery,
) -> Option<String> {
    let wait_ms = query.plan.wait_within_partitions_ms()?;
    if closes_idle_partitions(&properties::effective(server.context.settings(), &query.properties))
    {
        return None;
    }

    // The time of a task is the latest among its partitions of the joined topics.
    let sources = query.plan.sources();
    let offsets = offsets
        .iter()
        .filter(|(partition, _)| sources.iter().any(|it| it.topic == partition.topic));

    let mut times = BTreeMap::new();
    for (partition, offset) in offsets {
        let time = OffsetMetadata::decode(&offset.metadata).map_or(-1, |it| it.partition_time);
        let latest = times.entry(partition.partition).or_insert((time, partition));
        if time > latest.0 {
            *latest = (time, partition);
        }
    }

    let (earliest, partition) = times.values().filter(|(time, _)| *time >= 0).min()?;
    let behind_ms = times.values().max()?.0 - earliest;
    (behind_ms > wait_ms).then(|| {
        format!(
            "The last windows of the partition {partition} wait for a later record in it. Its time \
             is {behind_ms} ms behind another partition's. To close them by the time of the other \
             partitions, SET 'watermark.idle.enable' = 'true' and run CREATE OR REPLACE."
        )
    })
}
