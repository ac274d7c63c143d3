//! Finds the gaps that depend on the topics of captured tables, which a connector cannot see.

use std::collections::BTreeSet;

use headwater_client::ErrorCode;
use headwater_client::admin::OffsetSpec;
use headwater_connect_data::Result;
use headwater_connector_api::gaps::kinds::UNSENT_TRUNCATE;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair};
use headwater_connector_api::now_us;
use headwater_connector_api::tables::{LOST_LOG, SourceTables};

use super::Attempt;
use super::verification::{list_offsets, partitions_of};
use crate::clients::connect_error;
use crate::pipeline::Pipeline;

pub(super) const CLEANUP_POLICY: &str = "cleanup.policy";

/// The gap of a task without offsets that starts at the end of its database's log; `None` if its
/// tables' topics never had a record, or if an open gap says so already.
pub(super) async fn earlier_records(
    attempt: &Attempt<'_>,
    tables: &dyn SourceTables,
) -> Result<Option<Gap>> {
    let (worker, connector) = (&attempt.task.worker, attempt.connector);
    if attempt.task.status.context.open_gaps().iter().any(|it| it.gap.kind == LOST_LOG) {
        return Ok(None);
    }

    // If the tables cannot be listed, the task does not stream, or its start has a better message.
    let context = connector.context(&worker.config);
    let tables = match tables.list(connector.properties(), &context).await {
        Err(error) if error.is_retriable() => return Err(error),
        listed => listed.unwrap_or_default(),
    };

    let mut pipeline = Pipeline::new(&worker.config, connector)?;
    let topics = BTreeSet::from_iter(tables.iter().map(|it| pipeline.topic_of(&it.blank)));
    let admin = attempt.topic_admin()?;
    let existing = admin.list_topics().await.map_err(connect_error)?;

    for topic in existing.iter().map(|it| it.name.as_str()) {
        if !topics.contains(topic) {
            continue;
        }

        let partitions = partitions_of(&admin, topic).await?;
        let ends = list_offsets(&admin, &partitions, OffsetSpec::Latest).await?;
        if ends.values().any(|end| *end > 0) {
            let cause = format!(
                "The connector has started without an offset, but {topic} has had records. Its \
                 topics may keep rows that were deleted in between."
            );
            return Ok(Some(repairable_gap(GapSubject::Connector, LOST_LOG, cause)));
        }
    }
    Ok(None)
}

/// `None` if the topic does not exist, or if the connector may not describe its settings.
pub(super) async fn cleanup_policy(attempt: &Attempt<'_>, topic: &str) -> Result<Option<String>> {
    let settings = match attempt.topic_admin()?.topic_config(topic).await {
        Err(error) if error.retriable() && !error.is(ErrorCode::UnknownTopicOrPartition) => {
            return Err(connect_error(error));
        }
        settings => settings.unwrap_or_default(),
    };
    Ok(settings.into_iter().find(|it| it.name == CLEANUP_POLICY).and_then(|it| it.value))
}

pub(super) fn unsent_truncate(table: String, topic: &str) -> Gap {
    let cause = format!(
        "The table {table} was truncated, and the compacted topic {topic} cannot hold that event."
    );
    repairable_gap(GapSubject::Table(table), UNSENT_TRUNCATE, cause)
        .with_remedy("Its repair writes a delete for each row.")
}

/// Only the time distinguishes such a gap from an acknowledged one.
fn repairable_gap(subject: GapSubject, kind: &str, cause: String) -> Gap {
    let gap = Gap::new(subject, kind, cause).repaired_by(Repair::Verification);
    gap.at(format_args!("time {} µs", now_us()))
}
