//! Commits the initial offsets of persistent queries, checks that their committed offsets still
//! exist, and renews them before they expire.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::admin::{CommittedOffset, TopicOrigins};
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::{
    CollectionKind, LeftOut, PersistentQuery, ProcessingError, ProcessingErrorKind,
};
use tokio::sync::watch;

use crate::catalog::State;
use crate::failure::Result;
use crate::properties::{self, OFFSET_RESET};
use crate::server::Server;
use crate::topics::offsets::{partitions, ranges, skip_earlier_results};

/// How often the offsets of inactive queries are committed again, so that they do not expire. This
/// interval plus the commit interval of idle tasks must not exceed the lowest possible
/// `offsets.retention.minutes`.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(15);

pub(crate) type CommittedOffsets = BTreeMap<TopicPartition, CommittedOffset>;

pub(crate) async fn committed(server: &Server, application: &str) -> Result<CommittedOffsets> {
    Ok(server
        .context
        .clients()
        .admin()?
        .last_committed_offsets(&server.name(application))
        .await?
        .into_iter()
        .collect())
}

pub(crate) fn left_out(offsets: &CommittedOffsets) -> LeftOut {
    LeftOut::of(offsets.values().map(|it| it.metadata.as_str()))
}

/// Commits a new query's start offsets, so that they do not depend on how long its group takes to
/// start. If `auto.offset.reset` is `latest`, it processes exactly the stream records written
/// after its statement. Tables are always read from the beginning.
pub(crate) async fn commit_start_offsets(
    server: &Server,
    state: &State,
    query: &PersistentQuery,
) -> Result<()> {
    let properties = properties::effective(server.context.settings(), &query.properties);
    let is_earliest =
        query.plan.is_view() || properties.get(OFFSET_RESET).is_none_or(|it| it == "earliest");
    let admin = server.context.clients().admin()?;
    let mut offsets = Vec::new();
    for source in query.plan.sources() {
        let mut ranges = ranges(&admin, &source.topic).await?;
        // The records from before a view's replacement can have other columns.
        if source.is_view {
            skip_earlier_results(&admin, state, source, &mut ranges).await?;
        }

        for range in ranges {
            let offset = if is_earliest || source.kind == CollectionKind::Table {
                range.start
            } else {
                range.end
            };
            offsets.push((range.partition, offset.into()));
        }
    }
    Ok(admin.alter_group_offsets(&server.name(&state.application(&query.id)), offsets).await?)
}

/// If a topic was restored with its offsets from the one on which a query was created, returns the
/// offset up to which each of that topic's partitions was restored.
pub(crate) async fn restored_ends(
    server: &Server,
    query: &PersistentQuery,
    topic: &str,
) -> Result<Option<Vec<i64>>> {
    let settings = match server.context.clients().admin()?.topic_config(topic).await {
        // Without DESCRIBE_CONFIGS, a restored topic looks like any recreated one.
        Err(error) if !error.retriable() => return Ok(None),
        settings => settings?,
    };
    let setting = settings.into_iter().find(|it| it.name == TopicOrigins::SETTING);
    let origins = TopicOrigins::parse(&setting.and_then(|it| it.value).unwrap_or_default());

    Ok(query.topics.get(topic).and_then(|original| {
        let id = original.id.parse().ok()?;
        (0..original.end_offsets.len() as i32).map(|index| origins.end_offset(id, index)).collect()
    }))
}

/// Finds an input partition for which the query's consumer group has lost its committed offset. A
/// recreated topic also has no committed offsets, but is not reported: the query reads it from
/// offset 0. A stream that was restored is reported, because the query may have read its records.
pub(super) async fn find_lost(
    server: &Server,
    application: &str,
    query: &PersistentQuery,
) -> Result<Option<TopicPartition>> {
    let admin = server.context.clients().admin()?;
    let committed = committed(server, application).await?;

    for source in query.plan.sources() {
        let Some(original) = query.topics.get(&source.topic) else {
            // For a query stored in plan format 1, report missing offsets without failing: it has
            // no topic ids to distinguish lost offsets from a recreated topic. Skip stateful
            // queries, which the Streams library checks itself.
            if !query.plan.is_stateful()
                && committed.is_empty()
                && ranges(&admin, &source.topic).await?.iter().any(|it| it.start < it.end)
            {
                report_missing_offsets(server, query, &source.topic);
            }
            continue;
        };

        let mut missing = partitions(&admin, &source.topic).await?;
        missing.truncate(original.end_offsets.len());
        missing.retain(|partition| !committed.contains_key(partition));
        if missing.is_empty() {
            continue;
        }

        if admin.describe_topic(&source.topic).await?.id.to_string() == original.id {
            return Ok(missing.pop());
        }
        if source.kind == CollectionKind::Stream
            && let Some(ends) = restored_ends(server, query, &source.topic).await?
            && let Some(lost) = missing.iter().find(|it| ends[it.partition.0 as usize] > 0)
        {
            return Ok(Some(lost.clone()));
        }

        // The source topic was recreated, which explains why the query has no committed offsets.
        // Warn anyway: only the original topic id is known, so the offsets may instead have been
        // lost after an earlier recreation.
        report_missing_offsets(server, query, &source.topic);
        admin
            .alter_group_offsets(
                &server.name(application),
                missing.into_iter().map(|it| (it, 0.into())).collect(),
            )
            .await?;
    }

    Ok(None)
}

fn report_missing_offsets(server: &Server, query: &PersistentQuery, topic: &str) {
    let message = format!(
        "The query has no committed offsets and reads {topic} from the beginning. If its offsets \
         were lost, it repeats its output."
    );
    tracing::warn!(query = query.id, "{message}");
    server.processing_log.write(
        &query.id,
        &ProcessingError {
            kind: ProcessingErrorKind::Processing,
            message,
            topic: Some(topic.to_owned()),
        },
    );
}

/// A persistent query's lag and count of skipped records across all servers, derived from its
/// committed offsets.
pub(crate) struct Progress {
    /// The query's consumer lag, summed over its source and repartition topics.
    pub lag: i64,
    pub skipped_records: u64,
    /// The part of `skipped_records` that a later change of a table can bring back.
    pub ungrouped_rows: u64,
}

pub(crate) async fn progress(
    server: &Server,
    application: &str,
    query: &PersistentQuery,
) -> Result<Progress> {
    let admin = server.context.clients().admin()?;
    let committed = committed(server, application).await?;
    // Find the repartition topics, which the plan does not name, from the committed offsets. Each
    // task commits its offsets when it starts.
    let mut topics: BTreeSet<&str> = committed.keys().map(|it| it.topic.as_str()).collect();
    topics.extend(query.plan.sources().into_iter().map(|it| it.topic.as_str()));
    let mut lag = 0;
    for topic in topics {
        for range in ranges(&admin, topic).await? {
            lag += (range.end
                - committed
                    .get(&range.partition)
                    .map_or(range.start, |it| range.start.max(it.offset)))
            .max(0);
        }
    }

    let ungrouped_rows = left_out(&committed).ungrouped_rows;
    let skipped_records = headwater_streams::unusable_records(committed.values()) + ungrouped_rows;
    Ok(Progress { lag, skipped_records, ungrouped_rows })
}

/// Commits the offsets of paused and failed queries again, because those of a group without members
/// expire.
pub(crate) async fn keep(
    server: Arc<Server>,
    states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        loop {
            tokio::time::sleep(RENEWAL_INTERVAL).await;
            let state = Arc::clone(&states.borrow());
            for query in state.catalog.queries() {
                let application = state.application(&query.id);
                let is_stopped = !query.is_active()
                    || server
                        .persistent
                        .get(&application)
                        .is_some_and(|it| it.running.is_none() && it.error.is_some());
                if is_stopped && let Err(failure) = renew(&server, &application).await {
                    tracing::warn!(
                        query = query.id,
                        error = failure.message,
                        "cannot renew the offsets of a stopped query"
                    );
                }
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

/// Recommits an empty group's offsets so that they do not expire. The group must already be empty
/// when the offsets are read, or a leaving member's last commit could be overwritten. The broker
/// rejects the commit if a member has joined since.
async fn renew(server: &Server, application: &str) -> Result<()> {
    let admin = server.context.clients().admin()?;
    let group = server.name(application);
    if admin.list_groups().await?.iter().any(|it| it.id == group && it.state == "Empty") {
        admin.alter_group_offsets(&group, admin.list_group_offsets(&group).await?).await?;
    }
    Ok(())
}
