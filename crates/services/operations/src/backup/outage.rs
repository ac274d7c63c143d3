//! Bounds the time that a backup waits for brokers and topics that are gone. Each request is retried
//! for about a minute, which would add up to hours in a large cluster.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use headwater_client::{Admin, ErrorCode, Runtime, TopicPartition};

use crate::error::{Error, Result};
use crate::inventory::partition;

const PROBE_INTERVAL: Duration = Duration::from_secs(5);
const DELETION_PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// Runs `work`, and abandons it with an error once no broker responds.
pub(super) async fn while_reachable<T>(
    runtime: &Runtime,
    admin: &Admin,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    match select(pin!(work), pin!(wait_until_unreachable(runtime, admin))).await {
        Either::Left((outcome, _)) => outcome,
        Either::Right((error, _)) => Err(Error::Refused(format!(
            "The cluster no longer responds: {error}\nThis run is not part of the backup. Repeat \
             the command to continue it."
        ))),
    }
}

async fn wait_until_unreachable(runtime: &Runtime, admin: &Admin) -> headwater_client::Error {
    // One timeout proves nothing, because a write to a slow backup disk blocks this thread.
    let mut has_failed = false;
    loop {
        runtime.sleep(PROBE_INTERVAL).await;
        match admin.describe_cluster(false).await {
            Err(error) if has_failed => return error,
            outcome => has_failed = outcome.is_err(),
        }
    }
}

/// Runs a request for these partitions. If topics of theirs are deleted meanwhile, it abandons the
/// request and returns their names.
pub(super) async fn unless_deleted<T>(
    runtime: &Runtime,
    admin: &Admin,
    partitions: &[TopicPartition],
    request: impl Future<Output = T>,
) -> std::result::Result<T, BTreeSet<String>> {
    let deletion = async {
        loop {
            runtime.sleep(DELETION_PROBE_INTERVAL).await;

            let topics = BTreeSet::from_iter(partitions.iter().map(|it| it.topic.clone()));
            let mut found =
                admin.describe_topics(&Vec::from_iter(topics)).await.unwrap_or_default();
            found.retain(|(_, topic)| {
                topic.as_ref().is_err_and(|it| it.is(ErrorCode::UnknownTopicOrPartition))
            });
            if !found.is_empty() {
                return found.into_iter().map(|(name, _)| name).collect();
            }
        }
    };

    match select(pin!(request), pin!(deletion)).await {
        Either::Left((response, _)) => Ok(response),
        Either::Right((topics, _)) => Err(topics),
    }
}

/// The partitions of these topics that are known to have no leader.
pub(super) async fn offline_partitions(
    admin: &Admin,
    topics: &[String],
) -> BTreeSet<TopicPartition> {
    let mut offline = BTreeSet::new();
    for (name, described) in admin.describe_topics(topics).await.unwrap_or_default() {
        let partitions = described.iter().flat_map(|topic| &topic.partitions);
        offline.extend(
            partitions.filter(|it| it.leader.is_none()).map(|it| partition(&name, it.index)),
        );
    }
    offline
}
