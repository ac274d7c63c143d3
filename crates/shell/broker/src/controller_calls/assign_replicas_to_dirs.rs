//! AssignReplicasToDirs: reports the log directory of each replica (KIP-858).

use std::collections::BTreeMap;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::assign_replicas_to_dirs_request::{
    AssignReplicasToDirsRequest, DirectoryData, PartitionData, TopicData,
};
use headwater_storage::data::DirectoryAssignment;

use super::error::ControllerError;
use crate::broker::Broker;

/// Sends the directory assignments to the controller.
pub(crate) async fn assign_replicas_to_dirs(
    broker: &Broker,
    placed: &[DirectoryAssignment],
) -> Result<(), ControllerError> {
    let mut directories: BTreeMap<Uuid, BTreeMap<Uuid, Vec<PartitionData>>> = BTreeMap::new();
    for DirectoryAssignment { partition, directory } in placed {
        let topics = directories.entry(*directory).or_default();
        let partition_index = partition.partition.0;
        topics.entry(partition.topic_id).or_default().push(PartitionData { partition_index });
    }

    let topics = |topics: BTreeMap<Uuid, Vec<PartitionData>>| {
        topics
            .into_iter()
            .map(|(topic_id, partitions)| TopicData { topic_id, partitions })
            .collect()
    };
    let request = AssignReplicasToDirsRequest {
        broker_id: broker.node_id.0,
        broker_epoch: broker.broker_epoch(),
        directories: directories
            .into_iter()
            .map(|(id, of_it)| DirectoryData { id, topics: topics(of_it) })
            .collect(),
    };

    match broker.quorum.ask(request).await {
        // Check only the response's top-level error. A per-partition error means that the partition
        // has since been deleted.
        Ok(answer) if answer.error_code == 0 => Ok(()),
        Ok(answer) => Err(ControllerError::Rejected(ErrorCode::from_code(answer.error_code))),
        Err(error) => Err(ControllerError::Submit(error)),
    }
}
