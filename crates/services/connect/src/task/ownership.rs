//! What precedes each start of a task whose connector owns something in its database.

use std::sync::Arc;

use headwater_connect_data::Result;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use headwater_connector_api::{Plugin, Progress, now_us};
use headwater_host::platform::connect::OUTPUT_TOPICS;
use headwater_host::platform::provisioning::{OWNER, OWNER_CLUSTER, OWNER_DENIED};

use super::Attempt;
use super::verification::remove_stale_rows;
use crate::clients::connect_error;
use crate::config::ConnectorConfig;
use crate::provisioning::{address, provisioner};
use crate::store::checks::CheckKind;
use crate::store::notes::NoteType;
use crate::store::statuses::RunState;

/// Never returns in another cluster than the connector's own, or while its owner is denied. A change
/// of those settings replaces the task.
pub(super) async fn prepare(attempt: &Attempt<'_>) -> Result<()> {
    let Attempt { task, connector, properties, .. } = attempt;
    if task.worker.is_of_other_cluster(properties).await? {
        task.status.context.warn(format!(
            "The connector is paused, because it was created in another cluster. Once it has stopped \
             there, adopt it with ALTER SOURCE or ALTER SINK, which sets {OWNER_CLUSTER}."
        ));
        task.status.set_state(RunState::Paused);
        return std::future::pending().await;
    }

    if properties.contains_key(OWNER_DENIED) {
        let reason = "The connector is paused by a DENY for its owner, which SHOW SINKS names.";
        task.status.context.warn(reason.to_owned());
        task.status.set_state(RunState::Paused);
        return std::future::pending().await;
    }

    if matches!(connector.plugin, Plugin::Sink(_)) && properties.contains_key(OWNER) {
        let (admin, group) = task.worker.sink_group(connector)?;
        let offsets = admin.last_committed_offsets(&group).await.map_err(connect_error)?;
        let has_offsets = offsets.into_iter().any(|(_, committed)| committed.offset > 0);
        provisioner(connector)?.prepare(properties, has_offsets, &task.status.context).await?;
        if !has_offsets
            && provisioner(connector)?.has_rows(properties, &task.status.context).await?
        {
            clean_table(attempt).await?;
        }

        // The new address may lead to a copy that lacks the last writes.
        if let Some(address) = address(connector) {
            let (store, name) = (&task.worker.offsets, connector.name());
            let check = store.request_check(name, CheckKind::Destination);
            store.set_address(name, &address, check).await?;
        }
    }
    Ok(())
}

/// Removes the stale rows of a table that the sink is about to write again.
async fn clean_table(Attempt { task, connector, properties, .. }: &Attempt<'_>) -> Result<()> {
    let context = &task.status.context;
    context.set_progress(Some(Progress {
        description: "removing stale rows".to_owned(),
        done: 0,
        total: None,
    }));

    let own = ConnectorConfig::read(&task.worker.config, &task.connector_config)?;
    match remove_stale_rows(Arc::clone(&task.worker), own).await {
        Err(error) if !error.is_retriable() => {
            let reason = connector.secrets.scrub(error.message());
            tracing::info!(
                reason,
                "deleting all rows, because the stale ones cannot be told apart"
            );
            provisioner(connector)?.delete_rows(properties, context).await?;
        }
        outcome => outcome?,
    }

    context.set_progress(None);
    Ok(())
}

/// A table that was dropped from a source and added again has an empty topic. The connector cannot
/// notice that if no task has run in between.
pub(super) async fn request_snapshots_of_returned_tables(attempt: &Attempt<'_>) -> Result<()> {
    let Some(outputs) = attempt.properties.get(OUTPUT_TOPICS) else { return Ok(()) };
    let (store, name) = (&attempt.task.worker.offsets, attempt.connector.name());

    for (topic, note) in store.notes(name, NoteType::Excluded).await? {
        if let Some(table) = note.text("table")
            && outputs.split(',').any(|it| it == topic)
        {
            let cause =
                format!("The rows that {table} had before it was added again have no events.");
            let gap = Gap::new(GapSubject::Table(table.to_owned()), kinds::UNREAD_ROWS, cause)
                .at(format_args!("time {} µs", now_us()))
                .repaired_by(Repair::Task);

            attempt.task.status.context.report_gap(gap);
            attempt.store_gaps().await?;
            store.write_notes(name, NoteType::Excluded, vec![(topic, None)]).await?;
        }
    }
    Ok(())
}
