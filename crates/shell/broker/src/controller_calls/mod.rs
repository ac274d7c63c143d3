//! A broker's own requests to the controller: producer id blocks and topic auto-creation.

pub(crate) mod assign_replicas_to_dirs;
mod error;
pub(crate) mod heartbeat;

use std::sync::Arc;

use headwater_base::ProducerId;
use headwater_base::error_code::ErrorCode;
use headwater_coordinator::Operation;
use headwater_protocol::messages::allocate_producer_ids_request::AllocateProducerIdsRequest;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_runtime::LineLimit;
use headwater_transaction::{Outcome, ProducerIdAndEpoch, Refusal, Shard};

use crate::broker::Broker;

impl Broker {
    /// Submits an operation to a transaction coordinator, and repeats it with a new producer id if
    /// the coordinator needs one.
    ///
    /// # Errors
    /// The error to return to the client.
    pub(crate) async fn ask_transactions<O>(
        &self,
        operation: impl Fn(Option<ProducerId>) -> O,
    ) -> Result<ProducerIdAndEpoch, ErrorCode>
    where
        O: Operation<Shard, Answer = Outcome<ProducerIdAndEpoch>> + Clone,
    {
        let mut new_producer_id = None;
        loop {
            match self.transactions.ask_confirmed(operation(new_producer_id)).await? {
                Ok(producer) => return Ok(producer),
                Err(Refusal::Error(error)) => return Err(error),
                Err(Refusal::NeedsProducerId) => {
                    new_producer_id = Some(self.new_producer_id().await?)
                }
            }
        }
    }

    /// Gives the transaction coordinators a source of producer ids, which aborting a timed-out
    /// transaction may need.
    pub(crate) fn give_producer_ids_to_transactions(self: &Arc<Self>) {
        let broker = Arc::downgrade(self);
        self.transactions.service.take_producer_ids_from(Box::new(move || {
            let broker = broker.upgrade();
            Box::pin(async move {
                match broker {
                    Some(broker) => broker.new_producer_id().await,
                    None => Err(ErrorCode::CoordinatorNotAvailable),
                }
            })
        }));
    }

    /// Allocates an unused producer id.
    ///
    /// # Errors
    /// If the controller does not allocate a new block.
    pub async fn new_producer_id(&self) -> Result<ProducerId, ErrorCode> {
        if let Some(id) = self.producer_ids.take() {
            return Ok(id);
        }
        let _turn = self.refilling.acquire(1).await;
        loop {
            // Try the current producer id block again: another task may have refilled it while this
            // one waited for the permit.
            if let Some(id) = self.producer_ids.take() {
                return Ok(id);
            }
            let request = AllocateProducerIdsRequest {
                broker_id: self.node_id.0,
                broker_epoch: self.broker_epoch(),
            };
            // Report any failure to allocate a producer id block as the retriable
            // COORDINATOR_LOAD_IN_PROGRESS.
            let answer =
                self.quorum.ask(request).await.map_err(|_| ErrorCode::CoordinatorLoadInProgress)?;
            match ErrorCode::from_code(answer.error_code) {
                ErrorCode::None => {
                    self.producer_ids.refill(answer.producer_id_start, answer.producer_id_len);
                }
                error => return Err(error),
            }
        }
    }

    /// Creates topics with the cluster's defaults. The caller checks the metadata for the result,
    /// because another client may have created them first.
    pub async fn auto_create(&self, names: Vec<String>) {
        let topics = names
            .into_iter()
            .map(|name| CreatableTopic {
                name,
                num_partitions: -1,
                replication_factor: -1,
                ..CreatableTopic::default()
            })
            .collect();
        let request = CreateTopicsRequest { topics, ..CreateTopicsRequest::default() };
        match self.quorum.ask(request).await {
            Ok(answer) => {
                for topic in answer.topics {
                    let code = ErrorCode::from_code(topic.error_code);
                    tracing::info!(topic = %topic.name, result = code.name(), "topic auto-created");
                }
            }
            Err(error) => {
                static LINES: LineLimit = LineLimit::new();
                if let Some(unlogged) = LINES.admit(self.runtime.now()) {
                    tracing::warn!(%error, unlogged, "cannot auto-create topics");
                }
            }
        }
    }
}
