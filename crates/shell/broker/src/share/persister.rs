//! Sends operations to the share coordinator (`PersisterStateManager`): directly if it is on this
//! broker, otherwise as share group state requests (API keys 83 to 87).
//!
//! Share state operations are safe to repeat, so one that fails for a transient reason is retried,
//! at the coordinator's new broker if it has moved. The first call creates `__share_group_state`.

use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition};
use headwater_coordinator::Operation;
use headwater_protocol::Request;
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use headwater_protocol::messages::{
    delete_share_group_state_request as delete, initialize_share_group_state_request as initialize,
    read_share_group_state_request as read, read_share_group_state_summary_request as summary,
    write_share_group_state_request as write,
};
use headwater_share::state::{
    DeleteState, InitializeState, ReadState, ReadStateSummary, Shard, StateSummary, StoredState,
    WriteState,
};
use headwater_share::{ShareError, SharePartitionKey, StateBatch};

use super::{Leader, ShareContext};
use crate::coordinator::SHARE_STATE_TOPIC;
use crate::inter_broker::RemoteBroker;

/// How long a share coordinator operation is retried: half of the 30 s for which a client waits for
/// the response to its acknowledgement.
const RETRY_FOR: Duration = Duration::from_secs(15);
/// The first and the longest pause between two attempts.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(500));

const NO_STATE: StoredState =
    StoredState { state_epoch: 0, start_offset: Offset::NONE, batches: Vec::new() };
const NO_SUMMARY: StateSummary = StateSummary {
    state_epoch: 0,
    leader_epoch: LeaderEpoch(0),
    start_offset: Offset::NONE,
    delivery_complete_count: -1,
};

/// An operation of the share coordinator, with the request that carries it to another broker.
pub(crate) trait StateOperation:
    Operation<Shard, Answer = Result<Self::Output, ShareError>> + Clone
{
    type Output: Send + 'static;
    type Request: Request<Response: Send> + Send + 'static;

    /// The operation's result on a broker that stores no share state.
    const WITHOUT_STATE: Self::Output;

    fn share_partition(&self) -> &SharePartitionKey;

    fn request(&self) -> Self::Request;

    fn output(response: <Self::Request as Request>::Response) -> Result<Self::Output, ErrorCode>;
}

/// Defines the five share state operations. Each request names a group and lists topics with
/// partitions; this broker sends one partition per request.
macro_rules! state_operations {
    ($($operation:ty => $output:ty = $without_state:expr, $module:ident::{$request:ident, $topic:ident},
        |$it:ident| {$($field:ident: $value:expr),*}, |$result:ident| $read:expr;)*) => {
        $(impl StateOperation for $operation {
            type Output = $output;
            type Request = $module::$request;

            const WITHOUT_STATE: $output = $without_state;

            fn share_partition(&self) -> &SharePartitionKey {
                &self.key
            }

            fn request(&self) -> Self::Request {
                let $it = self;
                let SharePartitionKey { group, topic_id, partition } = &self.key;
                let partitions = vec![$module::PartitionData { partition: partition.0, $($field: $value),* }];
                let topics = vec![$module::$topic { topic_id: *topic_id, partitions }];
                $module::$request { group_id: group.to_string(), topics }
            }

            fn output(response: <Self::Request as Request>::Response) -> Result<$output, ErrorCode> {
                let mut results = response.results.into_iter().flat_map(|topic| topic.partitions);
                let $result = results.next().ok_or(ErrorCode::UnknownServerError)?;
                match ErrorCode::from_code($result.error_code) {
                    ErrorCode::None => Ok($read),
                    error => Err(error),
                }
            }
        })*
    };
}

state_operations! {
    InitializeState => () = (), initialize::{InitializeShareGroupStateRequest, InitializeStateData},
        |it| { state_epoch: it.state_epoch, start_offset: it.start_offset.0 },
        |result| ();
    ReadState => StoredState = NO_STATE, read::{ReadShareGroupStateRequest, ReadStateData},
        |it| { leader_epoch: it.leader_epoch.0 },
        |result| StoredState {
            state_epoch: result.state_epoch,
            start_offset: Offset(result.start_offset),
            batches: result.state_batches.iter().map(StateBatch::from).collect(),
        };
    WriteState => () = (), write::{WriteShareGroupStateRequest, WriteStateData},
        |it| {
            state_epoch: it.state_epoch,
            leader_epoch: it.leader_epoch.0,
            start_offset: it.write.start_offset.0,
            delivery_complete_count: it.write.delivery_complete_count,
            state_batches: it.write.batches.iter().map(Into::into).collect()
        },
        |result| ();
    DeleteState => () = (), delete::{DeleteShareGroupStateRequest, DeleteStateData},
        |_it| {},
        |result| ();
    ReadStateSummary => StateSummary = NO_SUMMARY,
        summary::{ReadShareGroupStateSummaryRequest, ReadStateSummaryData},
        |_it| { leader_epoch: 0 },
        |result| StateSummary {
            state_epoch: result.state_epoch,
            leader_epoch: LeaderEpoch(result.leader_epoch),
            start_offset: Offset(result.start_offset),
            delivery_complete_count: result.delivery_complete_count,
        };
}

impl ShareContext {
    /// Sends a share state operation to the share coordinator, and retries transient errors with
    /// back-off until a deadline.
    ///
    /// # Errors
    /// The coordinator's, or COORDINATOR_NOT_AVAILABLE if it was not reached in time. The operation
    /// may then still take effect.
    pub(crate) async fn persist<O: StateOperation>(
        &self,
        operation: O,
    ) -> Result<O::Output, ErrorCode> {
        if !self.server.config.groups().share.stores_state {
            return Ok(O::WITHOUT_STATE);
        }
        let runtime = &self.server.runtime;
        let deadline = runtime.now() + RETRY_FOR;
        let mut delays = Delays::new(BACKOFF.0, BACKOFF.1);
        loop {
            match self.attempt(&operation).await {
                Err(error) if is_transient(error) => {
                    tracing::debug!(
                        key = %operation.share_partition(),
                        code = error.name(),
                        "share coordinator is unavailable"
                    );
                }
                outcome => return outcome,
            }
            let backoff = delays.next_delay();
            if runtime.now() + backoff >= deadline {
                return Err(ErrorCode::CoordinatorNotAvailable);
            }
            runtime.sleep(backoff).await;
        }
    }

    async fn attempt<O: StateOperation>(&self, operation: &O) -> Result<O::Output, ErrorCode> {
        let topic_id = self.server.image().topics.id_of(SHARE_STATE_TOPIC);
        let key = operation.share_partition();
        let index = self.coordinators.partition_for(&key.to_string());
        let Some((topic_id, index)) = topic_id.zip(index) else {
            let topic = self.coordinators.service.topic();
            // Try to create the share state topic. Ignore a failure: `ensure` logs it, and the next
            // attempt tries again.
            let _ = topic.ensure(&self.partitions, &self.server.quorum, &self.server.runtime).await;
            return Err(ErrorCode::CoordinatorNotAvailable);
        };
        let leader = self.leader(TopicIdPartition { topic_id, partition: PartitionIndex(index) });
        match leader.map_err(|_| ErrorCode::CoordinatorNotAvailable)? {
            Leader::Local(_) => {
                self.coordinators.submit(key, operation.clone()).await.map_err(|error| error.code)
            }
            Leader::Remote(broker) => {
                let timeout = self.server.config.groups().share_write_timeout();
                O::output(self.state_sender.send(broker, operation.request(), timeout).await?)
            }
        }
    }

    /// The high watermark of a partition, from its leader.
    pub(crate) async fn end_offset(
        &self,
        topic: &str,
        id: TopicIdPartition,
    ) -> Result<Offset, ErrorCode> {
        /// The timestamp that asks for the end of a partition.
        const LATEST: i64 = -1;

        let broker = match self.leader(id)? {
            Leader::Local(partition) => {
                return Ok(partition.offsets(LeaderEpoch::NONE)?.high_watermark);
            }
            Leader::Remote(broker) => broker,
        };

        let partition = ListOffsetsPartition {
            partition_index: id.partition.0,
            timestamp: LATEST,
            ..Default::default()
        };
        let topics = vec![ListOffsetsTopic { name: topic.to_owned(), partitions: vec![partition] }];
        let request = ListOffsetsRequest {
            replica_id: NodeId::NONE.0,
            topics,
            ..ListOffsetsRequest::default()
        };

        let response = self.leader_sender.send(broker.clone(), request, RETRY_FOR).await?;
        let found = response.topics.iter().flat_map(|topic| &topic.partitions).next();
        let found = found.ok_or(ErrorCode::UnknownServerError)?;
        match ErrorCode::from_code(found.error_code) {
            ErrorCode::None => Ok(Offset(found.offset)),
            ErrorCode::TopicAuthorizationFailed => self.log_end_offset(broker, topic, id).await,
            error => Err(error),
        }
    }

    /// Gets a partition's log end offset from its leader with OffsetForLeaderEpoch. Used if the
    /// broker's principal has only CLUSTER_ACTION, which does not authorize ListOffsets.
    async fn log_end_offset(
        &self,
        leader: RemoteBroker,
        topic: &str,
        id: TopicIdPartition,
    ) -> Result<Offset, ErrorCode> {
        let epoch = self
            .server
            .image()
            .topics
            .partition(id.topic_id, id.partition)
            .map(|it| it.leader_epoch.0);
        let leader_epoch = epoch.ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition = OffsetForLeaderPartition {
            partition: id.partition.0,
            current_leader_epoch: leader_epoch,
            leader_epoch,
        };
        let topics =
            vec![OffsetForLeaderTopic { topic: topic.to_owned(), partitions: vec![partition] }];
        let request = OffsetForLeaderEpochRequest { replica_id: NodeId::NONE.0, topics };
        let response = self.leader_sender.send(leader, request, RETRY_FOR).await?;
        let found = response.topics.iter().flat_map(|topic| &topic.partitions).next();
        let found = found.ok_or(ErrorCode::UnknownServerError)?;
        match ErrorCode::from_code(found.error_code) {
            ErrorCode::None => Ok(Offset(found.end_offset)),
            error => Err(error),
        }
    }
}

fn is_transient(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::CoordinatorNotAvailable
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::NotCoordinator
            | ErrorCode::NetworkException
            // An unknown topic is retriable too, because the coordinator's broker may have older
            // metadata than this one.
            | ErrorCode::UnknownTopicOrPartition
    )
}
