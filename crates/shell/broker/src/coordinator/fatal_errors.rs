//! Before a coordinator returns an error that a producer cannot recover from, it confirms its
//! leadership by committing a record.
//!
//! A coordinator that has unknowingly lost leadership cannot commit, but could still reject a
//! request from stale state with an error that is fatal to the producer. So before returning a
//! fatal error, the coordinator commits a record and evaluates the request again, now seeing
//! everything that any coordinator had committed when the request arrived. Apache Kafka returns the
//! first result.
//!
//! A fenced static group member cannot recover either. For it, the coordinator confirms its
//! leadership with a commit but returns the original result, because repeating a JoinGroup would
//! fence the member's successor.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_coordinator::Operation;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::offset_commit_response::OffsetCommitResponse;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_protocol::messages::txn_offset_commit_response::TxnOffsetCommitResponse;
use headwater_storage::partition::Verification;
use headwater_transaction::{ConfirmLeadership, Outcome, ProducerIdAndEpoch, Refusal, Shard};

use super::groups::GroupCoordinators;
use super::transactions::TransactionCoordinators;

/// How long a coordinator may take to confirm its leadership before the client is told to look up
/// its coordinator again.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(2);

/// A coordinator result that may be fatal to a producer, its transaction or a static member.
pub(crate) trait MayBeFatal {
    fn is_fatal(&self) -> bool;
}

impl MayBeFatal for ErrorCode {
    fn is_fatal(&self) -> bool {
        // TRANSACTION_ABORTABLE also counts as fatal, because older clients receive it as
        // INVALID_TXN_STATE.
        matches!(
            self,
            Self::ProducerFenced
                | Self::InvalidTxnState
                | Self::InvalidProducerIdMapping
                | Self::TransactionAbortable
                | Self::FencedInstanceId
                | Self::UnreleasedInstanceId
        )
    }
}

impl MayBeFatal for Outcome<ProducerIdAndEpoch> {
    fn is_fatal(&self) -> bool {
        matches!(self, Err(Refusal::Error(error)) if error.is_fatal())
    }
}

impl MayBeFatal for Vec<(TopicPartition, ErrorCode)> {
    fn is_fatal(&self) -> bool {
        self.iter().any(|(_, error)| error.is_fatal())
    }
}

macro_rules! fatal_by_error_code {
    ($($response:ty),*) => {$(
        impl MayBeFatal for $response {
            fn is_fatal(&self) -> bool {
                ErrorCode::from_code(self.error_code).is_fatal()
            }
        }
    )*};
}

macro_rules! fatal_by_partition {
    ($($response:ty),*) => {$(
        impl MayBeFatal for $response {
            fn is_fatal(&self) -> bool {
                let mut partitions = self.topics.iter().flat_map(|topic| &topic.partitions);
                partitions.any(|partition| ErrorCode::from_code(partition.error_code).is_fatal())
            }
        }
    )*};
}

fatal_by_error_code!(JoinGroupResponse, SyncGroupResponse, ConsumerGroupHeartbeatResponse);
fatal_by_partition!(OffsetCommitResponse, TxnOffsetCommitResponse);

impl GroupCoordinators {
    /// Submits a group operation, as `ask_verified` does, but confirms that this broker is still
    /// the coordinator before returning a fatal error to a member.
    pub(crate) fn ask_confirmed<O>(
        self: &Arc<Self>,
        operation: O,
        verification: Option<Verification>,
    ) -> impl Future<Output = Result<O::Answer, ErrorCode>> + 'static + use<O>
    where
        O: Operation<headwater_group::Shard, Answer: MayBeFatal>,
    {
        let coordinators = Arc::clone(self);
        let group = operation.key().map(str::to_owned);
        let asked = self.ask_verified(operation, verification);
        async move {
            let answer = asked.await?;
            if let Some(group) =
                group.filter(|id| answer.is_fatal() && !coordinators.has_only_replica(id))
            {
                let confirmed = coordinators.ask(headwater_group::ConfirmLeadership { group });
                let confirmed = coordinators.runtime.timeout(CONFIRM_TIMEOUT, confirmed).await;
                confirmed.unwrap_or(Err(ErrorCode::NotCoordinator))?;
            }
            Ok(answer)
        }
    }
}

impl TransactionCoordinators {
    /// Submits an operation to the transaction coordinator. If the result would be fatal for the
    /// producer, first confirms that this node is still the coordinator, and then repeats the
    /// operation.
    ///
    /// # Errors
    /// A retriable error, also if the coordinator cannot prove its leadership.
    pub(crate) async fn ask_confirmed<O>(&self, operation: O) -> Result<O::Answer, ErrorCode>
    where
        O: Operation<Shard, Answer: MayBeFatal> + Clone,
    {
        let answer = self.ask(operation.clone()).await?;
        let Some(id) = operation.key().filter(|id| answer.is_fatal() && !self.has_only_replica(id))
        else {
            return Ok(answer);
        };
        let confirmed = self.ask(ConfirmLeadership { transactional_id: id.to_owned() });
        self.runtime
            .timeout(CONFIRM_TIMEOUT, confirmed)
            .await
            .unwrap_or(Err(ErrorCode::NotCoordinator))?;
        self.ask(operation).await
    }
}
