//! AlterPartition, key 56 (`ReplicationControlManager.alterPartition`): a leader requests an ISR
//! change.
//!
//! | request | response |
//! |---|---|
//! | a leader epoch or partition epoch newer than the controller's | NOT_CONTROLLER: there must be a newer controller |
//! | an older leader epoch | FENCED_LEADER_EPOCH |
//! | from a broker that is not the leader | INVALID_REQUEST |
//! | an older partition epoch | INVALID_UPDATE_VERSION |
//! | an ISR with non-replicas, without the leader, or with followers while the leader is recovering | INVALID_REQUEST |
//! | a broker that is fenced, shutting down, unregistered or has restarted | INELIGIBLE_REPLICA |
//! | a new member whose log directory is offline (Kafka accepts it) | INELIGIBLE_REPLICA |
//! | an ISR that completes a reassignment which removes the leader | NEW_LEADER_ELECTED; the change is applied |
//! | anything else | the resulting partition state |
//!
//! Beyond Kafka: any member of the ISR can remove itself, by listing itself with [`LEAVING_EPOCH`].
//! If it leads, another member is elected. The response is OPERATION_NOT_ATTEMPTED if no other
//! member can lead.

use headwater_base::{ErrorCode, NodeId, PartitionIndex, planted};
use headwater_metadata::{LeaderRecoveryState, Partition, TopicImage};
use headwater_protocol::messages::alter_partition_request::{
    self as request, AlterPartitionRequest,
};
use headwater_protocol::messages::alter_partition_response::{
    AlterPartitionResponse, PartitionData, TopicData,
};
use headwater_protocol::metadata::MetadataRecord;

use crate::decision::Decision;
use crate::partition_change::PartitionChange;
use crate::state::Controller;

/// A broker epoch that disables the epoch check.
const ANY_EPOCH: i64 = -1;
/// The sentinel that a broker sends as its broker epoch in AlterPartition to ask for its removal
/// from the ISR. Apache Kafka rejects such a request and changes nothing.
pub const LEAVING_EPOCH: i64 = -2;

impl Controller {
    pub(crate) fn alter_partition(
        &self,
        request: &AlterPartitionRequest,
    ) -> Decision<AlterPartitionResponse> {
        if request.topics.is_empty() {
            // The sender of an empty request is not validated (`QuorumController.alterPartition`).
            return Decision::answer(AlterPartitionResponse::default());
        }
        if let Err(error) = self.broker_of_epoch(request.broker_id, request.broker_epoch) {
            let error_code = error.code.code();
            return Decision::answer(AlterPartitionResponse { error_code, ..Default::default() });
        }

        let leader = NodeId(request.broker_id);
        let mut records = Vec::new();
        let mut topics = Vec::with_capacity(request.topics.len());

        for topic in &request.topics {
            let found = self.state.image.topics.by_id(topic.topic_id);
            let mut partitions = Vec::with_capacity(topic.partitions.len());
            for wanted in &topic.partitions {
                let outcome = match found {
                    Some(found) => self.alter_isr(leader, found, wanted, &mut records),
                    None => Err(ErrorCode::UnknownTopicId),
                };
                partitions.push(outcome.unwrap_or_else(|error| PartitionData {
                    partition_index: wanted.partition_index,
                    error_code: error.code(),
                    ..PartitionData::default()
                }));
            }
            topics.push(TopicData { topic_id: topic.topic_id, partitions });
        }

        Decision::records(
            records,
            AlterPartitionResponse { topics, ..AlterPartitionResponse::default() },
        )
    }

    fn alter_isr(
        &self,
        sender: NodeId,
        topic: &TopicImage,
        wanted: &request::PartitionData,
        records: &mut Vec<MetadataRecord>,
    ) -> Result<PartitionData, ErrorCode> {
        let index = PartitionIndex(wanted.partition_index);
        let partition = topic.partition(index).ok_or(ErrorCode::UnknownTopicOrPartition)?;

        let members = wanted.new_isr_with_epochs.iter();
        let (isr, recovery) = if members
            .clone()
            .any(|it| (it.broker_id, it.broker_epoch) == (sender.0, LEAVING_EPOCH))
        {
            (self.isr_without(sender, partition, wanted)?, partition.leader_recovery_state)
        } else {
            (
                members.map(|member| NodeId(member.broker_id)).collect(),
                self.check_isr(sender, partition, wanted)?,
            )
        };

        let successor = self.successor(partition, &isr);
        let acceptable =
            |replica| self.can_lead(partition, replica) && successor.is_none_or(|it| it == replica);
        let rules = self.rules_of(topic);
        let change = PartitionChange::new(partition, rules, index, &acceptable)
            .election(rules.election)
            .target_isr(isr)
            .target_recovery(recovery)
            .build(&|replica| self.state.image.cluster.default_directory(replica));
        let Some(record) = change else { return Ok(partition_response(index, partition)) };

        let after = partition.merge(&record).map_err(|_| ErrorCode::UnknownServerError)?;
        records.push(record.into());
        if after.leader == partition.leader {
            Ok(partition_response(index, &after))
        } else {
            Err(ErrorCode::NewLeaderElected)
        }
    }

    /// Chooses the new leader when the leader has left `isr`: the next eligible replica after it in
    /// assignment order. Always choosing the first replica would let two replicas with the same
    /// damage alternate, and a third that could repair them would never lead.
    fn successor(&self, partition: &Partition, isr: &[NodeId]) -> Option<NodeId> {
        if isr.contains(&partition.leader) || partition.is_reassigning() {
            return None;
        }
        let mut later =
            partition.replicas.iter().copied().skip_while(|replica| *replica != partition.leader);
        later.find(|replica| isr.contains(replica) && self.can_lead(partition, *replica))
    }

    /// The ISR that remains when `sender` leaves it.
    fn isr_without(
        &self,
        sender: NodeId,
        partition: &Partition,
        wanted: &request::PartitionData,
    ) -> Result<Vec<NodeId>, ErrorCode> {
        if (wanted.leader_epoch, wanted.partition_epoch)
            != (partition.leader_epoch.0, partition.partition_epoch)
        {
            return Err(ErrorCode::InvalidUpdateVersion);
        }
        let isr: Vec<NodeId> =
            partition.isr.iter().copied().filter(|member| *member != sender).collect();
        let has_successor = isr.iter().any(|member| self.can_lead(partition, *member));
        if has_successor { Ok(isr) } else { Err(ErrorCode::OperationNotAttempted) }
    }

    /// Validates the proposed ISR and returns the leader recovery state.
    fn check_isr(
        &self,
        leader: NodeId,
        partition: &Partition,
        wanted: &request::PartitionData,
    ) -> Result<LeaderRecoveryState, ErrorCode> {
        if wanted.leader_epoch > partition.leader_epoch.0
            || wanted.partition_epoch > partition.partition_epoch
        {
            return Err(ErrorCode::NotController);
        }
        if wanted.leader_epoch < partition.leader_epoch.0 {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        if leader != partition.leader {
            return Err(ErrorCode::InvalidRequest);
        }
        if self.is_outdated(wanted, partition) {
            return Err(ErrorCode::InvalidUpdateVersion);
        }

        let mut isr: Vec<NodeId> =
            wanted.new_isr_with_epochs.iter().map(|member| NodeId(member.broker_id)).collect();
        isr.sort_unstable();
        let is_distinct = isr.windows(2).all(|pair| pair[0] != pair[1]);
        let is_replicated = isr.iter().all(|member| partition.replicas.contains(member));

        let recovery = LeaderRecoveryState::from_code(wanted.leader_recovery_state);
        let recovery = recovery.ok_or(ErrorCode::InvalidRequest)?;
        let recovers = recovery == LeaderRecoveryState::Recovering;
        let was_recovered = partition.leader_recovery_state == LeaderRecoveryState::Recovered;
        if !is_distinct
            || !is_replicated
            || !isr.contains(&leader)
            || (recovers && (isr.len() > 1 || was_recovered))
        {
            return Err(ErrorCode::InvalidRequest);
        }

        let eligible = wanted.new_isr_with_epochs.iter().all(|member| {
            self.may_be_in_sync(member)
                && !self.joins_from_offline_directory(partition, NodeId(member.broker_id))
        });
        if eligible { Ok(recovery) } else { Err(ErrorCode::IneligibleReplica) }
    }

    fn is_outdated(&self, wanted: &request::PartitionData, partition: &Partition) -> bool {
        planted!(self.planted, IsrOfOldPartitionEpoch, return false);
        wanted.partition_epoch < partition.partition_epoch
    }

    fn may_be_in_sync(&self, member: &request::BrokerState) -> bool {
        let Some(broker) = self.state.image.cluster.broker(NodeId(member.broker_id)) else {
            return false;
        };
        planted!(self.planted, IsrOfOldIncarnation, return broker.is_active());
        broker.is_active() && [ANY_EPOCH, broker.epoch].contains(&member.broker_epoch)
    }

    fn joins_from_offline_directory(&self, partition: &Partition, replica: NodeId) -> bool {
        planted!(self.planted, RejoinsWithoutFetch, return false);
        !partition.isr.contains(&replica) && !self.has_directory_online(partition, replica)
    }
}

fn partition_response(index: PartitionIndex, partition: &Partition) -> PartitionData {
    PartitionData {
        partition_index: index.0,
        error_code: ErrorCode::None.code(),
        leader_id: partition.leader.0,
        leader_epoch: partition.leader_epoch.0,
        isr: partition.isr.iter().map(|member| member.0).collect(),
        leader_recovery_state: partition.leader_recovery_state.code(),
        partition_epoch: partition.partition_epoch,
    }
}
