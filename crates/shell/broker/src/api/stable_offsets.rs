//! A broker that may have been fenced confirms its leadership before it returns offsets to a
//! consumer.
//!
//! A consumer starts from these offsets. If they came from a coordinator that has unknowingly lost
//! its leadership, the application would process committed input again, and nothing would fence it.
//! Apache Kafka answers from its local state.
//!
//! A consumer names its partitions or requires stable offsets. Monitoring tools do neither, and get
//! the local state, so that they also work while the cluster has no controller.
//!
//! A broker with a [lease](crate::lease) writes nothing, so consumers can also start while the
//! partition refuses writes. Any other broker must commit a record first, and closes the connection
//! if it cannot. No error code makes every client retry: after NOT_COORDINATOR, a librdkafka consumer
//! never starts, and after UNSTABLE_OFFSET_COMMIT no client looks for another coordinator.

use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_group::{ConfirmLeadership, FetchOffsets};
use headwater_protocol::messages::offset_fetch_response::OffsetFetchResponseGroup;

use crate::broker::Broker;

/// How long the record may take to commit. This is the default of `offsets.commit.timeout.ms`, so
/// that a partition that is fast enough for commits is also fast enough for fetches.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// Fetches a group's offsets from its coordinator; `None` if that cannot confirm its leadership.
/// The fetch is queued before this returns.
pub(super) fn fetch_offsets(
    broker: &Broker,
    fetch: FetchOffsets,
) -> impl Future<Output = Option<Result<OffsetFetchResponseGroup, ErrorCode>>> + 'static + use<> {
    let group = &fetch.request.group_id;
    let is_for_consumer = fetch.stable || fetch.request.topics.is_some();
    let must_confirm =
        is_for_consumer && !has_lease(broker) && !broker.groups.has_only_replica(group);
    let confirm = must_confirm.then(|| ConfirmLeadership { group: group.clone() });

    let fetched = broker.groups.ask(fetch);
    let confirmed = confirm.map(|it| broker.groups.ask(it));
    let runtime = broker.runtime.clone();
    let deadline = runtime.now() + CONFIRM_TIMEOUT;

    async move {
        if let Some(confirmed) = confirmed {
            match runtime.timeout_at(deadline, confirmed).await {
                Ok(Ok(())) => {}
                Ok(Err(ErrorCode::CoordinatorNotAvailable)) | Err(_) => return None,
                Ok(Err(error)) => return Some(Err(error)),
            }
        }
        Some(fetched.await)
    }
}

fn has_lease(broker: &Broker) -> bool {
    // An active controller that is cut off accepts its own broker's heartbeats until it resigns.
    broker.lease.holds_at(broker.runtime.now()) && broker.quorum.status().leader_id.is_some()
}
