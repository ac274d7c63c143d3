//! Finds the gaps that depend on the topics of captured tables, which a connector cannot see.

use std::collections::BTreeSet;

use headwater_client::ErrorCode;
use headwater_client::admin::OffsetSpec;
use headwater_client::shared::SharedAdmin;
use headwater_connect_data::{Properties, Result};
use headwater_connector_api::gaps::kinds::{MISSED_CHANGES, TRUNCATED, UNSENT_TRUNCATE};
use headwater_connector_api::gaps::{Gap, GapState, GapSubject, Repair};
use headwater_connector_api::tables::SourceTables;
use headwater_connector_api::{Context, now_us};

use super::Attempt;
use super::verification::{archive_gap, list_offsets, partitions_of};
use crate::clients::connect_error;
use crate::pipeline::Pipeline;
use crate::store::checks::{Check, CheckKind};

pub(super) const CLEANUP_POLICY: &str = "cleanup.policy";

/// Requests the check of a task without offsets, and returns it if it is new. That precedes the start,
/// because a new replication slot hides from the next attempt that the log was skipped. A task whose
/// topics are empty needs no check, and is noted as a copy instead.
pub(super) async fn request_start_check(
    attempt: &Attempt<'_>,
    tables: &dyn SourceTables,
) -> Result<Option<Check>> {
    let (store, name) = (&attempt.task.worker.offsets, attempt.connector.name());
    let pending = || store.checks(name).into_iter().find(|it| it.kind == CheckKind::EarlierRecords);
    match has_earlier_records(attempt, tables).await? {
        Some(true) => {}
        Some(false) => return attempt.note_copy().await.map(|()| None),
        None => return Ok(None),
    }

    let is_new = pending().is_none();
    store.request_check(name, CheckKind::EarlierRecords).await?;
    Ok(pending().filter(|_| is_new))
}

/// Whether the topics of a task's tables have had records. `None` if no table is known, or if an
/// open gap already covers their lost deletes.
async fn has_earlier_records(
    attempt: &Attempt<'_>,
    tables: &dyn SourceTables,
) -> Result<Option<bool>> {
    let (worker, connector) = (&attempt.task.worker, attempt.connector);
    if attempt.has_lost_log() {
        return Ok(None);
    }

    // If the tables cannot be listed, the task does not stream, or its start has a better message.
    let context = connector.context(&worker.config);
    let tables = match tables.list(connector.properties(), &context).await {
        Err(error) if error.is_retriable() => return Err(error),
        Ok(tables) if !tables.is_empty() => tables,
        _ => return Ok(None),
    };

    let mut pipeline = Pipeline::new(&worker.config, connector)?;
    let topics = BTreeSet::from_iter(tables.iter().map(|it| pipeline.topic_of(&it.blank)));
    let admin = attempt.topic_admin()?;
    let existing = admin.list_topics().await.map_err(connect_error)?;

    for topic in existing.iter().map(|it| it.name.as_str()) {
        if topics.contains(topic) && has_had_records(&admin, topic).await? {
            return Ok(Some(true));
        }
    }
    Ok(Some(false))
}

pub(super) async fn has_had_records(admin: &SharedAdmin, topic: &str) -> Result<bool> {
    let partitions = partitions_of(admin, topic).await?;
    let ends = list_offsets(admin, &partitions, OffsetSpec::Latest).await?;
    Ok(ends.values().any(|end| *end > 0))
}

/// `None` if the topic does not exist, or if the connector may not describe its settings.
pub(super) async fn cleanup_policy(attempt: &Attempt<'_>, topic: &str) -> Result<Option<String>> {
    Ok(topic_settings(&attempt.topic_admin()?, topic).await?.remove(CLEANUP_POLICY))
}

/// A compacted topic's `delete.retention.ms`; `None` if it is not known to be compacted.
pub(crate) fn tombstone_retention_ms(settings: &Properties) -> Option<i64> {
    let is_compacted = settings.get(CLEANUP_POLICY).is_some_and(|it| it.contains("compact"));
    settings.get("delete.retention.ms").filter(|_| is_compacted)?.parse().ok()
}

/// They are empty if the topic does not exist, or if `admin` may not describe them.
pub(crate) async fn topic_settings(admin: &SharedAdmin, topic: &str) -> Result<Properties> {
    let settings = match admin.topic_config(topic).await {
        Err(error) if error.retriable() && !error.is(ErrorCode::UnknownTopicOrPartition) => {
            return Err(connect_error(error));
        }
        settings => settings.unwrap_or_default(),
    };
    Ok(settings.into_iter().filter_map(|it| Some((it.name, it.value?))).collect())
}

/// Whether an operator has decided that the copies of a table keep the rows that it loses.
pub(super) fn is_archive(attempt: &Attempt<'_>, table: &str, topic: &str) -> bool {
    archive_gap(&attempt.task.worker, attempt.connector.name(), table, topic).is_some()
}

/// Reports a truncate event that its topic does not get, and for which the task has written this
/// many `deletes`.
pub(super) fn report_truncate(attempt: &Attempt<'_>, table: String, topic: &str, deletes: u64) {
    let context = &attempt.task.status.context;
    let is_default = context.replaces_truncates();
    let mut cause = match is_default {
        true => format!("The table {table} was truncated, and its topic gets no event for that."),
        false => format!(
            "The table {table} was truncated, and the compacted topic {topic} cannot hold that event."
        ),
    };
    if deletes > 0 {
        cause = format!("{cause} The task wrote {deletes} deletes in its place.");
    }

    // The repair of the first kind spares an archive.
    let kind = match is_default && is_archive(attempt, &table, topic) {
        true => TRUNCATED,
        false => UNSENT_TRUNCATE,
    };
    let gap = repairable_gap(GapSubject::Table(table), kind, cause);
    context.report_gap(gap.with_remedy(
        "Its repair writes a delete for each remaining row. If the table has no key, empty its \
         copies and acknowledge this gap; with skipped.operations=none, it then gets truncate \
         events.",
    ));
}

/// Reports that a change without a key is skipped.
pub(super) fn report_keyless_change(context: &Context, topic: &str) {
    let cause = format!(
        "Changes without a key are skipped, because the compacted topic {topic} cannot hold them."
    );
    let gap = repairable_gap(GapSubject::Topic(topic.to_owned()), MISSED_CHANGES, cause)
        .with_remedy(
            "Give the table a primary key again, and repair this gap. If it is to have none, set \
             the topic's cleanup.policy to delete.",
        );

    // The repair of an open gap has yet to begin, so it will include this change.
    let id = gap.id();
    if !context.open_gaps().iter().any(|it| it.id == id && it.state == GapState::Open) {
        context.report_gap(gap);
    }
}

/// Only the time distinguishes such a gap from an acknowledged one.
pub(crate) fn repairable_gap(subject: GapSubject, kind: &str, cause: String) -> Gap {
    let gap = Gap::new(subject, kind, cause).repaired_by(Repair::Verification);
    gap.at(format_args!("time {} µs", now_us()))
}
