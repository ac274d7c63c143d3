//! A transaction coordinator returns a fatal error only after it has proved that it is still the leader.
//!
//! A deposed coordinator that does not know it yet cannot commit, but it can still reject a request by its stale state, and a producer
//! does not recover from such an error. So the coordinator first commits a record, and then decides again. The second decision sees
//! everything that any coordinator had committed when the request arrived. Apache Kafka returns the first decision.

use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_coordinator::Operation;
use headwater_transaction::{ConfirmLeadership, Outcome, ProducerIdAndEpoch, Refusal, Shard};

use super::transactions::TransactionCoordinators;

/// How long the proof may take before the producer is sent to look up its coordinator again.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(2);

/// An answer of the coordinator that may end a producer or its transaction.
pub(crate) trait MayBeFatal {
    fn is_fatal(&self) -> bool;
}

impl MayBeFatal for ErrorCode {
    fn is_fatal(&self) -> bool {
        // Older clients get TRANSACTION_ABORTABLE as INVALID_TXN_STATE.
        matches!(
            self,
            Self::ProducerFenced
                | Self::InvalidTxnState
                | Self::InvalidProducerIdMapping
                | Self::TransactionAbortable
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

impl TransactionCoordinators {
    /// As `ask`, for an operation of a producer. See the module.
    ///
    /// # Errors
    /// A retriable error, also if the coordinator cannot prove its leadership.
    pub(crate) async fn ask_confirmed<O>(&self, operation: O) -> Result<O::Answer, ErrorCode>
    where
        O: Operation<Shard, Answer: MayBeFatal> + Clone,
    {
        let answer = self.ask(operation.clone()).await?;
        let Some(id) = operation.key().filter(|id| answer.is_fatal() && !self.has_only_replica(id)) else {
            return Ok(answer);
        };
        let confirmed = self.ask(ConfirmLeadership { transactional_id: id.to_owned() });
        self.runtime.timeout(CONFIRM_TIMEOUT, confirmed).await.unwrap_or(Err(ErrorCode::NotCoordinator))?;
        self.ask(operation).await
    }
}
