//! Requests a check when a sink reads a topic with moved keys from its beginning. Such a key has
//! records in two partitions, and the sink can apply the earlier ones last.

use std::collections::BTreeSet;

use headwater_client::TopicPartition;
use headwater_client::admin::OffsetSpec;
use headwater_client::shared::SharedConsumer;
use headwater_connect_data::Result;
use headwater_connector_api::Plugin;

use crate::clients::connect_error;
use crate::store::checks::CheckKind;
use crate::task::Attempt;
use crate::worker::Worker;

pub(super) async fn check_assignment(
    attempt: &Attempt<'_>,
    consumer: &SharedConsumer,
    mut partitions: Vec<TopicPartition>,
) -> Result<()> {
    if !matches!(attempt.connector.plugin, Plugin::Sink(sink) if sink.destination().is_some()) {
        return Ok(());
    }

    // One of a moved key's two partitions is not the first.
    let worker = &attempt.task.worker;
    let topics = topics_with_moved_keys(worker);
    partitions.retain(|it| it.partition.0 > 0 && topics.contains(&it.topic));
    if partitions.is_empty() {
        return Ok(());
    }

    let mut unread = Vec::new();
    for (partition, committed) in consumer.committed(&partitions).await.map_err(connect_error)? {
        if committed.map_err(connect_error)?.is_none_or(|it| it.offset == 0) {
            unread.push((partition, OffsetSpec::Latest));
        }
    }

    let ends = consumer.list_offsets(unread).await.map_err(connect_error)?;
    if ends.into_iter().all(|(_, end)| end.is_ok_and(|it| it.offset == 0)) {
        return Ok(());
    }
    worker.offsets.request_check(attempt.connector.name(), CheckKind::Replay).await
}

fn topics_with_moved_keys(worker: &Worker) -> BTreeSet<String> {
    let names = worker.configs.table.read(|it| Vec::from_iter(it.connectors.keys().cloned()));
    let checks = names.iter().flat_map(|name| worker.offsets.checks(name));
    checks
        .filter_map(|check| match check.kind {
            CheckKind::FormerKeys(topic) => Some(topic),
            _ => None,
        })
        .collect()
}
