//! The share coordinator's APIs, which only brokers call: InitializeShareGroupState (key 83),
//! ReadShareGroupState (84), WriteShareGroupState (85), DeleteShareGroupState (86) and
//! ReadShareGroupStateSummary (87).
//!
//! Version 1 of WriteShareGroupState and ReadShareGroupStateSummary adds the count of records whose
//! delivery is complete. Each partition is submitted separately to its coordinator. A request
//! without a group, or with a topic without partitions, gets an empty response, as in Kafka.

use headwater_base::{AclOperation, ErrorCode, LeaderEpoch, Offset, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::{
    delete_share_group_state_request::DeleteShareGroupStateRequest,
    delete_share_group_state_response as delete,
    initialize_share_group_state_request::InitializeShareGroupStateRequest,
    initialize_share_group_state_response as initialize,
    read_share_group_state_request::ReadShareGroupStateRequest,
    read_share_group_state_response as read,
    read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest,
    read_share_group_state_summary_response as summary,
    write_share_group_state_request::WriteShareGroupStateRequest,
    write_share_group_state_response as write,
};
use headwater_share::state::{
    DeleteState, InitializeState, ReadState, ReadStateSummary, WriteState,
};
use headwater_share::{ShareError, StateBatch, StateWrite};

use super::group_state::key;
use crate::api::{ApiHandler, Request, Row};
use crate::share::StateOperation;

/// Submits an operation to this broker's share coordinator. Fails with CLUSTER_AUTHORIZATION_FAILED
/// unless `is_allowed` says that the sender is authorized as a broker.
fn queue<O: StateOperation>(
    request: &Request<'_>,
    is_allowed: bool,
    operation: O,
) -> impl Future<Output = Result<O::Output, ShareError>> + use<O> {
    let key = operation.share_partition().clone();
    let queued =
        is_allowed.then(|| request.broker.shares.context.coordinators.submit(&key, operation));
    async move { queued.ok_or(ErrorCode::ClusterAuthorizationFailed)?.await }
}

/// Defines the handler of each share state API from two conversions: request partition to
/// coordinator operation, and operation output to partition result.
macro_rules! state_apis {
    ($($row:ident: $api:ident, $request:ident, $module:ident::{$response:ident, $topic:ident},
        |$key:ident, $data:ident| $operation:expr, |$output:pat_param| {$($field:ident: $value:expr),*};)*) => {
        $(pub const $row: Row = Row { key: ApiKey::$api, decides: ApiHandler::Broker(|request, body| {
            let $request { group_id, mut topics } = request.decode(body)?;
            let is_allowed = request.allows(AclOperation::ClusterAction, Resource::Cluster);
            if is_allowed && (group_id.is_empty() || topics.iter().any(|topic| topic.partitions.is_empty())) {
                topics.clear();
            }
            let queued = topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|$data| {
                    let $key = key(&group_id, topic.topic_id, $data.partition);
                    ($data.partition, queue(request, is_allowed, $operation))
                });
                (topic.topic_id, partitions.collect::<Vec<_>>())
            });
            let queued: Vec<_> = queued.collect();
            Ok(request.answerer.later(async move {
                let mut results = Vec::new();
                for (topic_id, queued) in queued {
                    let mut partitions = Vec::new();
                    for (partition, outcome) in queued {
                        partitions.push(match outcome.await {
                            Ok($output) => $module::PartitionResult { partition, $($field: $value,)* ..Default::default() },
                            Err(error) => {
                                let mut result = $module::PartitionResult { partition, ..Default::default() };
                                (result.error_code, result.error_message) = (error.code.code(), Some(error.message.into()));
                                result
                            }
                        });
                    }
                    results.push($module::$topic { topic_id, partitions });
                }
                $module::$response { results }
            }))
        })};)*
    };
}

state_apis! {
    INITIALIZE: InitializeShareGroupState, InitializeShareGroupStateRequest,
        initialize::{InitializeShareGroupStateResponse, InitializeStateResult},
        |key, data| InitializeState {
            key,
            state_epoch: data.state_epoch,
            start_offset: Offset(data.start_offset)
        },
        |()| {};
    READ: ReadShareGroupState, ReadShareGroupStateRequest, read::{
        ReadShareGroupStateResponse,
        ReadStateResult
    },
        |key, data| ReadState { key, leader_epoch: LeaderEpoch(data.leader_epoch) },
        |state| {
            state_epoch: state.state_epoch,
            start_offset: state.start_offset.0,
            state_batches: state.batches.iter().map(Into::into).collect()
        };
    WRITE: WriteShareGroupState, WriteShareGroupStateRequest, write::{
        WriteShareGroupStateResponse,
        WriteStateResult
    },
        |key, data| WriteState {
            key,
            state_epoch: data.state_epoch,
            leader_epoch: LeaderEpoch(data.leader_epoch),
            write: StateWrite {
                start_offset: Offset(data.start_offset),
                delivery_complete_count: data.delivery_complete_count,
                batches: data.state_batches.iter().map(StateBatch::from).collect(),
            },
        },
        |()| {};
    DELETE: DeleteShareGroupState, DeleteShareGroupStateRequest,
        delete::{DeleteShareGroupStateResponse, DeleteStateResult},
        |key, data| DeleteState { key },
        |()| {};
    READ_SUMMARY: ReadShareGroupStateSummary, ReadShareGroupStateSummaryRequest,
        summary::{ReadShareGroupStateSummaryResponse, ReadStateSummaryResult},
        |key, data| ReadStateSummary { key },
        |state| {
            state_epoch: state.state_epoch,
            leader_epoch: state.leader_epoch.0,
            start_offset: state.start_offset.0,
            delivery_complete_count: state.delivery_complete_count
        };
}
