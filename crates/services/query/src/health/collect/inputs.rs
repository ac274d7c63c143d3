//! Finds the changes of its input that have damaged a persistent query's results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_sql::{CollectionKind, ColumnRemoval, Error, PersistentQuery, WarningCode};
use headwater_streams::topology::{InputLoss, OffsetMetadata};
use tokio::runtime::Handle;
use tokio::time::{Instant, timeout_at};

use crate::diagnostics::warnings::QueryWarning;
use crate::engine::QueryHost;
use crate::failure::Result;
use crate::mutex::lock;
use crate::persistent::offsets::{CommittedOffsets, restored_ends};
use crate::server::Server;
use crate::topics::scan::newest_record;

/// How long the result of comparing a query with its sources' schemas is used.
const SCHEMA_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The warnings about source topics that were deleted and created again after the query. They last
/// as long as the query, because its results keep what it read from the earlier topics.
pub(super) async fn of_recreated_sources(
    server: &Server,
    query: &PersistentQuery,
) -> Result<Vec<QueryWarning>> {
    let admin = server.context.clients().admin()?;
    let mut recreated = BTreeMap::new();
    for (topic, original) in &query.topics {
        match admin.describe_topic(topic).await {
            // A query whose topic is missing or denied fails, and is reported for that.
            Err(error)
                if error.is(ErrorCode::UnknownTopicOrPartition)
                    || error.is(ErrorCode::TopicAuthorizationFailed) => {}
            described => {
                let id = described?.id;
                recreated.extend((id.to_string() != original.id).then_some((topic, id)));
            }
        }
    }

    // After a restore or a migration all topics have new ids, including the sink.
    if query.plan.sink.is_some() && recreated.len() == query.topics.len() {
        return Ok(Vec::new());
    }

    let mut warnings = Vec::new();
    for source in query.plan.sources().into_iter().filter(|it| recreated.contains_key(&it.topic)) {
        let topic = &source.topic;
        let incident = i128::from_be_bytes(recreated[topic].to_bytes()) as i64;
        let mut warn = |message: String| {
            warnings.push(QueryWarning {
                incident,
                ..WarningCode::SourceReplaced.with(message).into()
            });
        };

        if let Some(ends) = restored_ends(server, query, topic).await? {
            // A backup with a record from after the query's creation also has its offsets, and the
            // restore has compared them with its state.
            let at_creation = &query.topics[topic].end_offsets;
            if ends.iter().zip(at_creation).all(|(restored, earlier)| restored <= earlier) {
                warn(format!(
                    "The topic {topic} was restored from a backup that may be older than the \
                     query, so the results can include records twice. Unless the restore or you \
                     have set the query's offsets, DROP or TERMINATE it, and create it again."
                ));
            }
            continue;
        }

        let effect = match source.kind {
            CollectionKind::Table => "keep rows that the new topic does not have",
            CollectionKind::Stream => {
                "include the earlier topic's records, and lack its unread ones"
            }
        };
        warn(format!(
            "The topic {topic} was deleted and created again, so the results can {effect}. DROP or \
             TERMINATE the query, and create it again."
        ));
    }
    Ok(warnings)
}

/// The warnings about input topics that have lost records. The query's tasks commit each loss with
/// all their later offsets, so the warnings last as long as the query.
pub(super) fn of_lost_input(
    offsets: &CommittedOffsets,
    query: &PersistentQuery,
) -> Vec<QueryWarning> {
    const REMEDY: &str = "To compute the results again, DROP them with DELETE TOPIC, and create \
                          the query and its readers again with 'auto.offset.reset' = 'earliest'.";

    let mut losses = BTreeMap::<_, BTreeSet<_>>::new();
    for (input, offset) in offsets {
        let Some(metadata) = OffsetMetadata::decode(&offset.metadata) else { continue };
        for loss in [InputLoss::Truncated, InputLoss::Deleted, InputLoss::Compacted] {
            for (topic, at) in metadata.losses(loss) {
                losses.entry((loss, topic.to_owned())).or_default().insert((input.partition, at));
            }
        }
    }

    let mut warnings = Vec::new();
    for ((loss, topic), places) in losses {
        let warning = match loss {
            InputLoss::Truncated => WarningCode::InputLost.with(format!(
                "The log of {topic} was truncated after the query had read it, so the results can \
                 include records that it no longer has, or include records twice. {REMEDY}"
            )),
            InputLoss::Compacted => WarningCode::TombstonesExpired.with(format!(
                "Compaction removed records of {topic} that the query had left unread for longer \
                 than delete.retention.ms, so the results can keep deleted rows. {REMEDY}"
            )),
            // Without state, no later result depends on the deleted records, which count as skipped.
            _ if !query.plan.is_stateful() => continue,
            _ => WarningCode::InputLost.with(format!(
                "Records of {topic} were deleted before the query read them, so its state lacks \
                 them. {REMEDY}"
            )),
        };
        let incident = places.iter().map(|(_, offset)| offset + 1).fold(0, i64::wrapping_add);
        warnings.push(QueryWarning { incident, ..warning.into() });
    }
    warnings
}

/// The warnings about columns that a source's schema has lost, as after a rename in a captured
/// table. If the registry fails or has not answered by `deadline`, the previous ones stay.
pub(super) async fn of_removed_columns(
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
