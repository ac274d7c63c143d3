//! Finds the consumers of a source's topics, on which the end of some gaps depends.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::ErrorCode;
use headwater_connect_data::{ConnectError, Properties, Result, java};
use headwater_connector_api::{Fields, Plugin};

use crate::clients::{ClientSettings, connect_error};
use crate::config::ConnectorConfig;
use crate::store::notes::NoteType;
use crate::worker::Worker;

/// Fails if a sink of this Connect cluster, or another consumer group that `source` may describe,
/// reads the topic `former` and not `present`. After a table's rename it gets no more changes and
/// no error.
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
    for sink in worker.sinks() {
        if subscribes(&sink, former)? && !subscribes(&sink, present)? {
            return left_behind(format!("sink {}", sink.name()));
        }
    }

    for (group, topics) in other_groups(worker, source).await? {
        if topics.contains(former) && !topics.contains(present) {
            return left_behind(format!("consumer group {group}"));
        }
    }
    Ok(())
}

/// Whether a sink names a topic that begins with the prefix of a source that captures tables.
pub(crate) fn reads_captured_table(worker: &Worker, sink: &ConnectorConfig) -> bool {
    let is_source_of_sink = |source: &Properties| {
        let prefix = source.get("topic.prefix")?.trim();
        let plugin = worker.config.plugin(source.get("connector.class")?).ok()?;
        Some(
            matches!(plugin, Plugin::Source(it) if it.tables().is_some())
                && sink.sink.topics.iter().any(|topic| topic.starts_with(prefix)),
        )
    };
    worker.configs.table.read(|configs| {
        configs.connectors.values().any(|it| is_source_of_sink(&it.config) == Some(true))
    })
}

/// Stores that a sink's copy of `topic` has no row that the source's gaps up to `revision` have left.
pub(crate) async fn note_pruned(
    worker: &Worker,
    source: &str,
    (topic, sink): (&str, &str),
    revision: i64,
) -> Result<()> {
    let note = (format!("{topic}/{sink}"), Some(Fields::new().with("revision", revision)));
    worker.offsets.write_notes(source, NoteType::Pruned, vec![note]).await
}

/// Whether `topic` has consumers, and all are sinks that were pruned after this revision of a gap.
pub(crate) async fn are_all_pruned(
    worker: &Worker,
    source: &ConnectorConfig,
    topic: &str,
    revision: i64,
) -> Result<bool> {
    let notes = worker.offsets.notes(source.name(), NoteType::Pruned).await?;
    let mut has_sink = false;
    for sink in worker.sinks() {
        if subscribes(&sink, topic)? {
            let note = notes.get(&format!("{topic}/{}", sink.name()));
            if note.and_then(|it| it.integer("revision")) < Some(revision) {
                return Ok(false);
            }
            has_sink = true;
        }
    }
    Ok(has_sink && other_groups(worker, source).await?.values().all(|it| !it.contains(topic)))
}

/// The topics of each group that `source` may describe, and that is not a native sink's.
async fn other_groups(
    worker: &Worker,
    source: &ConnectorConfig,
) -> Result<BTreeMap<String, BTreeSet<String>>> {
    let admin = worker.connector_admin(source)?;
    let mut groups = admin.list_groups().await.map_err(connect_error)?;
    for sink in worker.sinks() {
        let settings = ClientSettings::new(&worker.base, &worker.config, &sink, "consumer")?;
        groups.retain(|group| group.id != settings.overrides["group.id"]);
    }

    let mut topics = BTreeMap::new();
    for group in groups {
        let offsets = match admin.last_committed_offsets(&group.id).await {
            // The group was deleted, or is a share group.
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => continue,
            Err(error) if error.is(ErrorCode::GroupAuthorizationFailed) => continue,
            offsets => offsets.map_err(connect_error)?,
        };
        topics.insert(group.id, offsets.into_iter().map(|(it, _)| it.topic).collect());
    }
    Ok(topics)
}

/// Whether a sink's subscription includes a topic, which need not exist.
pub(crate) fn subscribes(sink: &ConnectorConfig, topic: &str) -> Result<bool> {
    Ok(match &sink.sink.topics_regex {
        Some(pattern) => java::full_match_regex(pattern)?.is_match(topic),
        None => sink.sink.topics.iter().any(|name| name == topic),
    })
}
