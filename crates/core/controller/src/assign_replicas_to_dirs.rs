//! AssignReplicasToDirs, key 73 (`ReplicationControlManager.handleAssignReplicasToDirs`, KIP-858):
//! a broker reports the log directory of a replica.
//!
//! A replica in an offline directory leaves the ISR and loses its leadership.
//!
//! Differs from Kafka: a replica has lost its log if it is assigned to the reserved directory
//! `LOST`, or from a directory that its broker no longer has to another one. It is then not elected
//! cleanly before it has caught up, unless it is the partition's only replica.

use headwater_base::{ErrorCode, PartitionIndex, Uuid, planted};
use headwater_metadata::{BrokerRegistration, Partition, directory};
use headwater_protocol::messages::assign_replicas_to_dirs_request::AssignReplicasToDirsRequest;
use headwater_protocol::messages::assign_replicas_to_dirs_response::{
    AssignReplicasToDirsResponse, DirectoryData, PartitionData, TopicData,
};
use headwater_protocol::metadata::MetadataRecord;

use crate::decision::Decision;
use crate::partition_change::PartitionChange;
use crate::state::Controller;

impl Controller {
    pub(crate) fn assign_replicas_to_dirs(
        &self,
        request: &AssignReplicasToDirsRequest,
    ) -> Decision<AssignReplicasToDirsResponse> {
        let broker = match self.broker_of_epoch(request.broker_id, request.broker_epoch) {
            Ok(broker) => broker,
            Err(error) => {
                let error_code = error.code.code();
                return Decision::answer(AssignReplicasToDirsResponse {
                    error_code,
                    ..Default::default()
                });
            }
        };

        let mut records = Vec::new();
        let mut directories = Vec::with_capacity(request.directories.len());
        for directory in &request.directories {
            let mut topics = Vec::with_capacity(directory.topics.len());
            for topic in &directory.topics {
                let mut partitions = Vec::with_capacity(topic.partitions.len());
                for partition in &topic.partitions {
                    let index = PartitionIndex(partition.partition_index);
                    let code =
                        self.assign(broker, directory.id, (topic.topic_id, index), &mut records);
                    partitions
                        .push(PartitionData { partition_index: index.0, error_code: code.code() });
                }
                topics.push(TopicData { topic_id: topic.topic_id, partitions });
            }
            directories.push(DirectoryData { id: directory.id, topics });
        }

        let response = AssignReplicasToDirsResponse {
            throttle_time_ms: 0,
            error_code: ErrorCode::None.code(),
            directories,
        };
        Decision::records(records, response)
    }

    fn assign(
        &self,
        broker: &BrokerRegistration,
        directory: Uuid,
        (topic_id, index): (Uuid, PartitionIndex),
        records: &mut Vec<MetadataRecord>,
    ) -> ErrorCode {
        let Some(topic) = self.state.image.topics.by_id(topic_id) else {
            return ErrorCode::UnknownTopicId;
        };
        let Some(partition) = topic.partition(index) else {
            return ErrorCode::UnknownTopicOrPartition;
        };
        if !partition.replicas.contains(&broker.id) {
            return ErrorCode::NotLeaderOrFollower;
        }

        let is_online = broker.has_online_directory(directory);
        let acceptable = |replica| {
            if replica == broker.id {
                broker.is_active() && is_online
            } else {
                self.can_lead(partition, replica)
            }
        };
        let rules = self.rules_of(topic);
        let mut change = PartitionChange::new(partition, rules, index, &acceptable)
            .directory(broker.id, directory);
        if self.has_lost_log(broker, partition, directory) {
            change = change.lost(broker.id).election(self.allowed_election(rules, partition, None));
        } else if !is_online {
            let isr = partition.isr.iter().copied().filter(|member| *member != broker.id).collect();
            change = change
                .crashed(Some(broker.id))
                .target_isr(isr)
                .election(self.allowed_election(rules, partition, None));
        }

        let record = change.build(&|replica| self.state.image.cluster.default_directory(replica));
        records.extend(record.map(MetadataRecord::from));
        ErrorCode::None
    }

    fn has_lost_log(
        &self,
        broker: &BrokerRegistration,
        partition: &Partition,
        target: Uuid,
    ) -> bool {
        planted!(self.planted, EmptyLastLeaderElected | EmptyReplicaStaysInSync, return false);
        let was_replaced = |old: Uuid| old != target && !broker.has_online_directory(old);
        partition.replicas.len() > 1
            && (target == directory::LOST
                || partition.directory(broker.id).is_some_and(was_replaced))
    }
}
