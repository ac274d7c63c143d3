//! Appends the broker's own records to a partition, on this node or at another leader.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_base::{ErrorCode, NodeId, TopicIdPartition};
use headwater_metadata::Image;
use headwater_protocol::Records;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_runtime::Runtime;
use headwater_storage::partition::table::PartitionTable;
use headwater_storage::partition::{Acks, Partition, ProduceOptions};

use super::{InterBrokerSender, RemoteBroker};

/// How long one batch may take to be committed.
pub(crate) const PRODUCE_TIMEOUT: Duration = Duration::from_secs(5);
/// The Produce request version whose validation rules apply when the broker appends its own records
/// to a local partition.
const PRODUCE_VERSION: i16 = 12;

/// Where the leader of a partition is.
pub(crate) enum Leader {
    Local(Arc<Partition>),
    Remote(RemoteBroker),
}

impl Leader {
    pub(crate) fn find(
        image: &Image,
        config: &NodeConfig,
        partitions: &PartitionTable,
        id: TopicIdPartition,
    ) -> Result<Self, ErrorCode> {
        let known = image.topics.partition(id.topic_id, id.partition);
        match known.ok_or(ErrorCode::UnknownTopicOrPartition)?.leader {
            NodeId::NONE => Err(ErrorCode::LeaderNotAvailable),
            leader if leader == config.node_id => {
                let topic =
                    partitions.topic_by_id(id.topic_id).ok_or(ErrorCode::NotLeaderOrFollower)?;
                topic.partition(id.partition.0).cloned().map(Self::Local)
            }
            leader => RemoteBroker::find(image, leader, &config.listeners.inter_broker)
                .map(Self::Remote)
                .ok_or(ErrorCode::LeaderNotAvailable),
        }
    }
}

pub(crate) struct InternalProducer<'a> {
    pub(crate) runtime: &'a Runtime,
    pub(crate) config: &'a NodeConfig,
    pub(crate) image: &'a Image,
    pub(crate) partitions: &'a PartitionTable,
    pub(crate) sender: &'a InterBrokerSender,
}

impl InternalProducer<'_> {
    /// Makes one attempt to produce a batch with `acks=all`.
    pub(crate) async fn produce(
        &self,
        topic: &str,
        id: TopicIdPartition,
        mut batch: Vec<u8>,
    ) -> Result<(), ErrorCode> {
        let broker = match Leader::find(self.image, self.config, self.partitions, id)? {
            Leader::Remote(broker) => broker,
            Leader::Local(log) => {
                let runtime = self.runtime;
                let append = log.append(
                    runtime,
                    &mut batch,
                    Acks::All,
                    PRODUCE_VERSION,
                    ProduceOptions::default(),
                );
                let committed = append.committed(runtime, runtime.now() + PRODUCE_TIMEOUT).await;
                return committed.map(drop).map_err(|refused| refused.code);
            }
        };

        let partition =
            PartitionProduceData { index: id.partition.0, records: Records::Bytes(batch) };
        let topic = TopicProduceData {
            name: topic.to_owned(),
            topic_id: id.topic_id,
            partition_data: vec![partition],
        };
        let timeout_ms = PRODUCE_TIMEOUT.as_millis() as i32;
        let request = ProduceRequest {
            transactional_id: None,
            acks: -1,
            timeout_ms,
            topic_data: vec![topic],
        };

        let response =
            self.sender.send(broker, request, PRODUCE_TIMEOUT + Duration::from_secs(1)).await?;
        let result = response.responses.iter().flat_map(|topic| &topic.partition_responses).next();
        match result
            .map_or(ErrorCode::UnknownServerError, |result| ErrorCode::from_code(result.error_code))
        {
            ErrorCode::None => Ok(()),
            error => Err(error),
        }
    }
}
