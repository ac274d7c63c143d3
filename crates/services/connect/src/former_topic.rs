//! Finds the consumers that a table's rename has left behind.
//!
//! A renamed table has a new topic. A consumer of only the former one gets no more changes and no
//! error, so the gap of the rename must stay open while there is one.

use std::collections::BTreeSet;

use headwater_client::ErrorCode;
use headwater_connect_data::{ConnectError, Result, java};

use crate::clients::{ClientSettings, connect_error};
use crate::config::ConnectorConfig;
use crate::worker::Worker;

/// Fails if a sink of this Connect cluster, or another consumer group that `source` may describe,
/// reads the topic `former` and not `present`.
pub(crate) async fn require_consumers_moved(
    worker: &Worker,
    source: &ConnectorConfig,
    former: &str,
    present: &str,
) -> Result<()> {
    let left_behind = |consumer: String| {
        Err(ConnectError::config(format!(
            "The {consumer} reads {former} and not {present}, so it gets no more changes."
        )))
    };

    // A sink is judged by its settings, because it may not have found the new topic yet.
    let configs = worker.configs.table.read(|configs| {
        Vec::from_iter(configs.connectors.values().map(|stored| stored.config.clone()))
    });
    let mut sink_groups = BTreeSet::new();
    for sink in configs.iter().filter_map(|it| ConnectorConfig::read_sink(&worker.config, it)) {
        if subscribes(&sink, former)? && !subscribes(&sink, present)? {
            return left_behind(format!("sink {}", sink.name()));
        }

        let settings = ClientSettings::new(&worker.base, &worker.config, &sink, "consumer")?;
        sink_groups.insert(settings.overrides["group.id"].clone());
    }

    let admin = worker.connector_admin(source)?;
    let groups = admin.list_groups().await.map_err(connect_error)?;
    for group in groups.iter().filter(|group| !sink_groups.contains(&group.id)) {
        let offsets = match admin.last_committed_offsets(&group.id).await {
            // The group was deleted, or is a share group.
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => continue,
            Err(error) if error.is(ErrorCode::GroupAuthorizationFailed) => continue,
            offsets => offsets.map_err(connect_error)?,
        };

        let reads = |topic: &str| offsets.iter().any(|(partition, _)| partition.topic == topic);
        if reads(former) && !reads(present) {
            return left_behind(format!("consumer group {}", group.id));
        }
    }
    Ok(())
}

/// Whether a sink's subscription includes a topic, which need not exist.
fn subscribes(sink: &ConnectorConfig, topic: &str) -> Result<bool> {
    Ok(match &sink.sink.topics_regex {
        Some(pattern) => java::full_match_regex(pattern)?.is_match(topic),
        None => sink.sink.topics.iter().any(|name| name == topic),
    })
}
