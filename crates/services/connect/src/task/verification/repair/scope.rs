//! Decides which tables the repair of a gap reads, and what it may write to their topics.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_connect_data::Result;
use headwater_connect_data::transforms::TransformChain;
use headwater_connector_api::Plugin;
use headwater_connector_api::gaps::kinds::{
    FORMER_KEYS, Losses, TOPIC_RECREATED, TRUNCATED, UNSENT_TRUNCATE,
};
use headwater_connector_api::gaps::{Gap, GapState, GapSubject, StoredGap};
use headwater_connector_api::tables::{
    CapturedTable, KEYS_MOVED, LOST_LOG, NEW_TOPIC, RENAMED, UNREAD_ROWS,
};
use headwater_table_repair::Limits;

use crate::capture::Capture;
use crate::config::ConnectorConfig;
use crate::consumers::subscribes;
use crate::pipeline::Pipeline;
use crate::task::table_topics::{tombstone_retention_ms, topic_settings};
use crate::task::verification::Job;
use crate::task::verification::events::Events;
use crate::worker::Worker;

/// Keeps the tables of the gap's subject, and those that share a topic with them.
pub(super) fn tables_of(
    job: &Job,
    gap: &StoredGap,
    tables: Vec<CapturedTable>,
) -> Result<Vec<CapturedTable>> {
    let mut pipeline = Pipeline::new(&job.worker.config, &job.connector)?;
    let routed = Vec::from_iter(tables.into_iter().map(|it| (pipeline.topic_of(&it.blank), it)));

    let gap = &gap.gap;
    let new_topic = gap.details.text(NEW_TOPIC).filter(|_| gap.kind == RENAMED);
    let subjects = routed.iter().filter(|(topic, table)| match &gap.subject {
        GapSubject::Table(name) => table.name == *name,
        GapSubject::Topic(name) => **topic == *new_topic.unwrap_or(name),
        _ => true,
    });

    let topics = BTreeSet::from_iter(subjects.map(|(topic, _)| Arc::clone(topic)));
    Ok(routed.into_iter().filter(|(topic, _)| topics.contains(topic)).map(|(_, it)| it).collect())
}

pub(super) type LimitsByTopic = BTreeMap<Arc<str>, Limits>;

pub(super) fn limits(
    job: &Job,
    gap: &StoredGap,
    capture: Capture,
    events: &Events,
    expired_topics: &BTreeSet<String>,
) -> LimitsByTopic {
    let (store, connector) = (&job.worker.gaps, job.connector.name());
    let gaps = store.of(connector).unwrap_or_default();
    let kind = gap.gap.kind.as_str();

    // Force overrides an operator's decision about a table only through a gap of that table.
    let overrides = job.is_forced && gap.gap.subject != GapSubject::Connector;
    let is_truncation = [TRUNCATED, UNSENT_TRUNCATE].contains(&kind);
    let wants_all_rows = kind == UNREAD_ROWS || (job.is_forced && !is_truncation);

    let limits_of = |name: &str, tables: &[CapturedTable]| {
        let subjects = Vec::from_iter(tables.iter().map(|it| GapSubject::Table(it.name.clone())));
        let acknowledged = Vec::from_iter(gaps.iter().filter(|it| {
            // A lost log can leave rows in any topic. Any forced repair overrides that decision.
            let covers_all = it.gap.kind == LOST_LOG && !job.is_forced;
            (covers_all || subjects.contains(&it.gap.subject))
                && store.details(connector, &it.id).was_acknowledged
        }));
        let is_unread = acknowledged.iter().any(|it| it.gap.kind == UNREAD_ROWS);
        let archive = acknowledged.iter().find(|it| leaves_archive(&it.gap));

        // A recreated topic has all keys again only if it was repaired before this gap began.
        let is_recreated = gaps.iter().any(|it| {
            it.gap.kind == TOPIC_RECREATED
                && it.gap.subject.name() == name
                && (it.state != GapState::Repaired
                    || store.details(connector, &it.id).began_ms.unwrap_or(it.revision)
                        >= gap.opened_ms)
        });

        Limits {
            // A truncate event would have emptied the archive too.
            archive: archive
                .filter(|_| !overrides && kind != UNSENT_TRUNCATE)
                .map(|it| it.id.clone()),
            omits_rows: (capture.omits_existing_rows || is_unread) && !wants_all_rows,
            has_lost_records: expired_topics.contains(name) || is_recreated,
            ..Limits::default()
        }
    };
    events.topics.iter().map(|(name, it)| (Arc::clone(name), limits_of(name, &it.tables))).collect()
}

/// Whether the consumers of `topic` delete a row for a tombstone without a delete event. Those of a
/// compacted topic must, but of this cluster's sinks only a JDBC sink without transforms is known to.
pub(super) async fn do_tombstones_suffice(
    worker: &Worker,
    source: &ConnectorConfig,
    topic: &str,
) -> Result<bool> {
    for sink in worker.sinks() {
        let applies_tombstones = matches!(sink.plugin, Plugin::Sink(it) if it.destination().is_some())
            && TransformChain::new(sink.properties()).is_ok_and(|chain| chain.is_empty());
        if !applies_tombstones && subscribes(&sink, topic)? {
            return Ok(false);
        }
    }

    let settings = topic_settings(&worker.connector_admin(source)?, topic).await?;
    Ok(tombstone_retention_ms(&settings).is_some())
}

/// The acknowledged gap by which an operator has decided that a table's copies keep their rows.
pub(crate) fn archive_gap(
    worker: &Worker,
    connector: &str,
    table: &str,
    topic: &str,
) -> Option<StoredGap> {
    let subjects = [GapSubject::Table(table.to_owned()), GapSubject::Topic(topic.to_owned())];
    worker.gaps.of(connector).unwrap_or_default().into_iter().find(|it| {
        (it.gap.kind == LOST_LOG || subjects.contains(&it.gap.subject))
            && leaves_archive(&it.gap)
            && worker.gaps.details(connector, &it.id).was_acknowledged
    })
}

/// Whether an operator who acknowledges this gap decides to keep the rows that the source has lost.
fn leaves_archive(gap: &Gap) -> bool {
    Losses::of(gap).deletes && ![KEYS_MOVED, FORMER_KEYS, UNREAD_ROWS].contains(&&*gap.kind)
}
