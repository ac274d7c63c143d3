//! Bounds the time that a backup waits for brokers and topics that are gone. Each request is retried
//! for about a minute, which would add up to hours in a large cluster.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use headwater_client::{Admin, Error, ErrorCode, Runtime, TopicPartition};

use crate::inventory::partition;

/// Longer than the retries of a fetch, which do not depend on `default.api.timeout.ms`.
const OUTAGE_LIMIT: Duration = Duration::from_secs(120);
const PROBE_INTERVAL: Duration = Duration::from_secs(5);
const DELETION_PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// Runs `work`, and closes `admin` once no broker responds. Also returns the error that showed this.
///
/// Cancelling `work` could leave the manifest half updated. With a closed client, each remaining
/// request fails at once instead, and `work` handles that as it handles a timeout.
pub(super) async fn while_reachable<T>(
    runtime: &Runtime,
    admin: &Admin,
    work: impl Future<Output = T>,
) -> (T, Option<Error>) {
    match select(pin!(work), pin!(wait_until_unreachable(runtime, admin))).await {
        Either::Left((outcome, _)) => (outcome, None),
        Either::Right((error, work)) => {
            admin.close();
            (work.await, Some(error))
        }
    }
}

async fn wait_until_unreachable(runtime: &Runtime, admin: &Admin) -> Error {
    // One timeout proves nothing, because a write to a slow backup disk blocks this thread.
    let mut failing_since = None;
    loop {
        runtime.sleep(PROBE_INTERVAL).await;

        let began = runtime.now();
        match (admin.describe_cluster(false).await, failing_since) {
            (Ok(_), _) => failing_since = None,
            (Err(_), None) => failing_since = Some(began),
            (Err(error), Some(since)) if runtime.now() >= since + OUTAGE_LIMIT => return error,
            (Err(_), Some(_)) => {}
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
) -> Result<T, BTreeSet<String>> {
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
