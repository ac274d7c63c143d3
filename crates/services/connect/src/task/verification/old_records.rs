//! Tells when the sinks have passed the records from before a table's keys moved.
//!
//! Until then, a row's next change can overtake its old records, even if the topic has no
//! difference yet. So the gap of moved keys must not be verified earlier.

use std::sync::Weak;

use headwater_client::admin::OffsetSpec;
use headwater_connect_data::Result;
use headwater_connector_api::Plugin;

use super::commits;
use super::topics::{Offsets, list_offsets, partitions_of};
use crate::clients::{ClientSettings, connect_error};
use crate::config::ConnectorConfig;
use crate::status::LiveStatus;
use crate::status::barrier::Barrier;
use crate::worker::Worker;

/// The end offset of each partition that has records from before the keys moved.
pub(crate) struct OldRecords(Offsets);

impl OldRecords {
    /// Waits until the source has caught up, and notes where the topic of `table` ends.
    pub(crate) async fn find(
        worker: &Worker,
        source: &ConnectorConfig,
        task: &Weak<LiveStatus>,
        table: &str,
    ) -> Result<Self> {
        drop(Barrier::reach(task).await?);

        let admin = worker.connector_admin(source)?;
        let mut partitions = Vec::new();
        for topic in topics(worker, source, table).await? {
            // The records of a single partition stay in order.
            let own = partitions_of(&admin, &topic).await?;
            if own.len() > 1 {
                partitions.extend(own);
            }
        }

        let starts = list_offsets(&admin, &partitions, OffsetSpec::Earliest).await?;
        let mut ends = list_offsets(&admin, &partitions, OffsetSpec::Latest).await?;
        ends.retain(|partition, end| starts.get(partition) != Some(end));
        Ok(Self(ends))
    }

    /// Whether each sink of this Connect cluster has committed the old records of its topics.
    pub(crate) async fn are_consumed(&self, worker: &Worker) -> Result<bool> {
        for sink in worker.sinks() {
            let topics = commits::topics(worker, &sink).await?;
            let ends = Vec::from_iter(self.0.iter().filter(|(it, _)| topics.contains(&it.topic)));
            if ends.is_empty() {
                continue;
            }

            let settings = ClientSettings::new(&worker.base, &worker.config, &sink, "consumer")?;
            let admin = worker.connector_admin(&sink)?;
            let committed = admin.last_committed_offsets(&settings.overrides["group.id"]).await;
            let committed = committed.map_err(connect_error)?.into_iter();
            let committed: Offsets =
                committed.map(|(partition, it)| (partition, it.offset)).collect();
            if ends.into_iter().any(|(partition, end)| committed.get(partition) < Some(end)) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// The topic of a table, which can be named by either. If a transform routes its records, they can be in any topic of the source.
async fn topics(worker: &Worker, source: &ConnectorConfig, table: &str) -> Result<Vec<String>> {
    let Plugin::Source(plugin) = source.plugin else { return Ok(Vec::new()) };
    let Some(tables) = plugin.tables() else { return Ok(Vec::new()) };
    let tables = tables.list(source.properties(), &source.context(&worker.config)).await?;
    let own = tables
        .iter()
        .find(|it| it.name == table || *it.blank.topic == *table)
        .map(|it| it.blank.topic.to_string());

    worker.statuses.refresh().await.map_err(connect_error)?;
    let active = worker.statuses.read(|statuses| statuses.topics.get(source.name()).cloned());
    let active = active.unwrap_or_default();
    Ok(match own {
        Some(topic) if active.is_empty() || active.contains(&topic) => vec![topic],
        _ => Vec::from_iter(active),
    })
}
