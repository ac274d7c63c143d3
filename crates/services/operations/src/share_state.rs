//! Reads and writes a share group's in-flight state: the delivery state and delivery count of each
//! record after the group's start offsets.
//!
//! Per-record delivery states are accessible only through ReadShareGroupState and
//! WriteShareGroupState, which require CLUSTER_ACTION.

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_client::messages::read_share_group_state_response::{
    PartitionResult, ReadShareGroupStateResponse,
};
use headwater_client::messages::{
    read_share_group_state_request as read, write_share_group_state_request as write,
};
use headwater_client::{ErrorCode, Request, Result, Runtime, Target};
use serde::{Deserialize, Serialize};

use crate::partition_log::{
    PartitionLog, REQUEST_TIMEOUT, RETRY_INTERVAL, RETRY_TIMEOUT, check_code, no_data,
};

/// The FindCoordinator key type that selects a share coordinator.
const SHARE_COORDINATOR: i8 = 2;
/// The epoch −1 in a share state request, which skips epoch validation and does not fence the share
/// partition's leader.
const ANY_EPOCH: i32 = -1;
/// The delivery states "acknowledged" and "archived".
const FINISHED: [i8; 2] = [2, 4];

/// The state of consecutive records in a share group.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Deliveries {
    first_offset: i64,
    last_offset: i64,
    state: i8,
    count: i16,
}

/// Reads a share group's state in one partition, without disturbing its members.
pub(crate) async fn read(group: &str, log: PartitionLog<'_>) -> Result<Vec<Deliveries>> {
    let partition = SharePartition { group, log };
    let batches = retry(log.runtime, async || partition.read(ANY_EPOCH).await).await?.state_batches;
    let deliveries = batches.into_iter().map(|it| Deliveries {
        first_offset: it.first_offset,
        last_offset: it.last_offset,
        state: it.delivery_state,
        count: it.delivery_count,
    });
    Ok(deliveries.collect())
}

/// Writes a share group's state in one partition. The group must have no members, and must have
/// been reset to `start_offset`.
pub(crate) async fn write(
    group: &str,
    log: PartitionLog<'_>,
    start_offset: i64,
    deliveries: &[Deliveries],
) -> Result<()> {
    let partition = SharePartition { group, log };
    retry(log.runtime, async || partition.write(start_offset, deliveries).await).await
}

async fn retry<T>(runtime: &Runtime, attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
    let deadline = runtime.now() + RETRY_TIMEOUT;
    loop {
        match attempt().await {
            Err(error) if error.retriable() && runtime.now() < deadline => {
                runtime.sleep(RETRY_INTERVAL).await
            }
            outcome => return outcome,
        }
    }
}

/// Whether the user may read and write share group state in the cluster of `log`. The probe can go
/// to any broker, because authorization is checked first.
pub(crate) async fn is_allowed(group: &str, log: PartitionLog<'_>) -> Result<bool> {
    let request = SharePartition { group, log }.read_request(ANY_EPOCH);
    match log.admin.call(&Target::Any, &request).await {
        Ok(response) => {
            Ok(!state_of(response)
                .is_err_and(|error| error.is(ErrorCode::ClusterAuthorizationFailed)))
        }
        Err(error) if error.retriable() => Err(error),
        // Treat any other permanent error as no access, because a hosted Kafka service may not
        // offer the share state API.
        Err(_) => Ok(false),
    }
}

fn state_of(response: ReadShareGroupStateResponse) -> Result<PartitionResult> {
    let mut state =
        response.results.into_iter().flat_map(|it| it.partitions).next().ok_or_else(no_data)?;
    check_code(state.error_code, state.error_message.take())?;
    Ok(state)
}

struct SharePartition<'a> {
    group: &'a str,
    log: PartitionLog<'a>,
}

impl SharePartition<'_> {
    fn read_request(&self, leader_epoch: i32) -> read::ReadShareGroupStateRequest {
        let partitions =
            vec![read::PartitionData { partition: self.log.name.partition.0, leader_epoch }];
        let topics = vec![read::ReadStateData { topic_id: self.log.topic_id, partitions }];
        read::ReadShareGroupStateRequest { group_id: self.group.to_owned(), topics }
    }

    async fn read(&self, leader_epoch: i32) -> Result<PartitionResult> {
        state_of(self.call(&self.read_request(leader_epoch)).await?)
    }

    async fn write(&self, start_offset: i64, deliveries: &[Deliveries]) -> Result<()> {
        let PartitionLog { admin, name, topic_id, .. } = self.log;
        let latest = vec![(name.clone(), OffsetSpec::Latest)];
        let end = admin
            .list_offsets(latest, IsolationLevel::ReadUncommitted)
            .await
            .pop()
            .ok_or_else(no_data)?
            .1?;

        let batches = deliveries.iter().map(|it| write::StateBatch {
            first_offset: it.first_offset.max(start_offset),
            last_offset: it.last_offset.min(end.offset - 1),
            delivery_state: it.state,
            delivery_count: it.count,
        });
        let state_batches = Vec::from_iter(batches.filter(|it| it.first_offset <= it.last_offset));
        if state_batches.is_empty() {
            return Ok(());
        }

        let finished = state_batches.iter().filter(|it| FINISHED.contains(&it.delivery_state));
        let finished: i64 = finished.map(|it| it.last_offset - it.first_offset + 1).sum();

        // Read the share state first, because a read makes the share coordinator store the current
        // leader epoch. A partition leader discards share state beyond the end offset of the stored
        // epoch.
        let state_epoch = self.read(end.leader_epoch).await?.state_epoch;
        let partitions = vec![write::PartitionData {
            partition: name.partition.0,
            state_epoch,
            leader_epoch: end.leader_epoch,
            start_offset,
            delivery_complete_count: i32::try_from(finished).unwrap_or(i32::MAX),
            state_batches,
        }];
        let topics = vec![write::WriteStateData { topic_id, partitions }];

        let response = self
            .call(&write::WriteShareGroupStateRequest { group_id: self.group.to_owned(), topics })
            .await?;
        let result =
            response.results.into_iter().flat_map(|it| it.partitions).next().ok_or_else(no_data)?;
        check_code(result.error_code, result.error_message)
    }

    async fn call<R: Request>(&self, request: &R) -> Result<R::Response> {
        let PartitionLog { admin, name, topic_id, .. } = self.log;
        let find = FindCoordinatorRequest {
            key_type: SHARE_COORDINATOR,
            coordinator_keys: vec![format!("{}:{topic_id}:{}", self.group, name.partition.0)],
            ..FindCoordinatorRequest::default()
        };
        let coordinator =
            admin.call(&Target::Any, &find).await?.coordinators.pop().ok_or_else(no_data)?;
        check_code(coordinator.error_code, coordinator.error_message)?;
        admin.call_once(&Target::Node(coordinator.node_id), request, REQUEST_TIMEOUT).await
    }
}
