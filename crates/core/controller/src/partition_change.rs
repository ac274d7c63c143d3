//! Builds the record that changes a partition's ISR, leader, reassignment and directories
//! (`org.apache.kafka.controller.PartitionChangeBuilder`).
//!
//! The leader is the first of these that is alive:
//!
//! | candidate | when | may lose records |
//! |---|---|---|
//! | a member of the ISR | | no |
//! | an eligible leader replica (`eligible_leaders.rs`) | the ISR is empty | no |
//! | the last known leader | the ISR and the ELR are empty | yes |
//! | any replica that has its log | [`Election::Unclean`] | yes |
//! | a replica that has lost its log | [`Election::Unclean`] | all |
//!
//! Differs from Kafka: a replica that has lost its log is never elected as an ISR member, eligible
//! leader replica or last known leader, even if that leaves the ISR empty. A replica that a
//! reassignment removes is not eligible: it deletes its log, and could come back without one.

use std::collections::BTreeMap;

use headwater_base::{NodeId, PartitionIndex, PlantedBug, Uuid, planted};
use headwater_metadata::partition::NO_LEADER_CHANGE;
use headwater_metadata::{LeaderRecoveryState, Partition};
use headwater_protocol::metadata::partition_change_record::PartitionChangeRecord;

use crate::java_hash_map;

/// The type of a leader election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// Make the first replica the leader if possible, else keep the leader.
    Preferred,
    /// Keeps the current leader if possible, and otherwise elects the first replica that is in the
    /// ISR.
    Online,
    /// Like `Online`, but elects any live replica if no ISR member can lead. Loses records.
    Unclean,
}

/// The election and ISR rules for all partitions of a topic.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TopicRules {
    pub(crate) topic_id: Uuid,
    /// The election type that `unclean.leader.election.enable` allows.
    pub(crate) election: Election,
    /// The effective `min.insync.replicas`. `None` if eligible leader replicas are disabled.
    pub(crate) min_isr: Option<usize>,
    pub(crate) planted: PlantedBug,
}

/// A builder of a partition change. Unset fields keep the partition's current values.
pub(crate) struct PartitionChange<'a> {
    partition: &'a Partition,
    rules: TopicRules,
    index: PartitionIndex,
    /// Whether a broker can lead: it is alive and the replica's directory is online.
    acceptable: &'a dyn Fn(NodeId) -> bool,
    election: Election,
    /// A broker that may have lost records.
    crashed: Option<NodeId>,
    /// A broker that is known to have lost committed records.
    lost: Option<NodeId>,
    /// Replicas on live brokers that have reported the loss of their logs.
    empty_replicas: Vec<NodeId>,
    target_isr: Vec<NodeId>,
    target_eligible: Vec<NodeId>,
    target_replicas: Vec<NodeId>,
    target_removing: Vec<NodeId>,
    target_adding: Vec<NodeId>,
    target_directories: BTreeMap<NodeId, Uuid>,
    target_recovery: LeaderRecoveryState,
}

fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

impl<'a> PartitionChange<'a> {
    pub(crate) fn new(
        partition: &'a Partition,
        rules: TopicRules,
        index: PartitionIndex,
        acceptable: &'a dyn Fn(NodeId) -> bool,
    ) -> Self {
        let directories =
            partition.replicas.iter().copied().zip(partition.directories.iter().copied());
        Self {
            partition,
            rules,
            index,
            acceptable,
            election: Election::Online,
            crashed: None,
            lost: None,
            empty_replicas: Vec::new(),
            target_isr: partition.isr.to_vec(),
            target_eligible: Vec::new(),
            target_replicas: partition.replicas.to_vec(),
            target_removing: partition.removing_replicas.to_vec(),
            target_adding: partition.adding_replicas.to_vec(),
            target_directories: directories.collect(),
            target_recovery: partition.leader_recovery_state,
        }
    }

    pub(crate) fn election(mut self, election: Election) -> Self {
        self.election = election;
        self
    }

    pub(crate) fn crashed(mut self, broker: Option<NodeId>) -> Self {
        self.crashed = broker;
        self
    }

    /// Removes a replica that has lost committed records from the ISR, the eligible replicas and
    /// the last known leader.
    pub(crate) fn lost(mut self, broker: NodeId) -> Self {
        self.target_isr.retain(|member| *member != broker);
        (self.crashed, self.lost) = (Some(broker), Some(broker));
        self
    }

    pub(crate) fn empty_replicas(mut self, replicas: Vec<NodeId>) -> Self {
        self.empty_replicas = replicas;
        self
    }

    pub(crate) fn target_isr(mut self, isr: Vec<NodeId>) -> Self {
        self.target_isr = isr;
        self
    }

    pub(crate) fn target_replicas(mut self, replicas: Vec<NodeId>) -> Self {
        self.target_replicas = replicas;
        self
    }

    pub(crate) fn target_removing(mut self, replicas: Vec<NodeId>) -> Self {
        self.target_removing = replicas;
        self
    }

    pub(crate) fn target_adding(mut self, replicas: Vec<NodeId>) -> Self {
        self.target_adding = replicas;
        self
    }

    pub(crate) fn target_recovery(mut self, state: LeaderRecoveryState) -> Self {
        self.target_recovery = state;
        self
    }

    pub(crate) fn directory(mut self, replica: NodeId, directory: Uuid) -> Self {
        self.target_directories.insert(replica, directory);
        self
    }

    fn can_lead(&self, replica: NodeId) -> bool {
        let complete =
            if self.target_isr.is_empty() { &self.target_eligible } else { &self.target_isr };
        complete.contains(&replica) && (self.acceptable)(replica)
    }

    /// The replicas outside the target ISR that have all committed records.
    fn eligible(&self) -> Vec<NodeId> {
        let TopicRules { min_isr: Some(min_isr), planted, .. } = self.rules else {
            return Vec::new();
        };
        let before =
            self.partition.eligible_leader_replicas.iter().chain(&self.partition.isr).copied();
        let left = before.filter(|replica| !self.target_isr.contains(replica));
        let eligible = left.filter(|replica| self.keeps_log(*replica)).collect();
        let eligible =
            java_hash_map::order_by_hash(eligible, 16, |replica| replica.0.unsigned_abs());
        planted!(planted, EligibleWhileCommitting, return eligible);
        if self.target_isr.len() < min_isr { eligible } else { Vec::new() }
    }

    fn keeps_log(&self, replica: NodeId) -> bool {
        planted!(self.rules.planted, EligibleWithoutLog, return Some(replica) != self.crashed);
        Some(replica) != self.crashed && self.target_replicas.contains(&replica)
    }

    /// Returns the partition's last known leader as the election candidate of last resort, when
    /// both the ISR and the eligible leader replicas (ELR) are empty.
    fn last_known_leader(&self) -> Option<NodeId> {
        let [last] = *self.partition.last_known_elr else { return None };
        let is_last_resort = self.target_isr.is_empty() && self.target_eligible.is_empty();
        (self.rules.min_isr.is_some() && is_last_resort && Some(last) != self.lost).then_some(last)
    }

    /// Chooses the partition's leader (`NodeId::NONE` if no replica can lead), and returns whether
    /// the election was unclean.
    fn elect(&self) -> (NodeId, bool) {
        if self.election == Election::Preferred
            && let Some(preferred) =
                self.target_replicas.first().filter(|replica| self.can_lead(**replica))
        {
            return (*preferred, false);
        }
        if self.can_lead(self.partition.leader) {
            return (self.partition.leader, false);
        }
        if let Some(replica) = self.target_replicas.iter().find(|replica| self.can_lead(**replica))
        {
            return (*replica, false);
        }
        if let Some(last) = self.last_known_leader().filter(|last| (self.acceptable)(*last)) {
            return (last, true);
        }
        if self.election == Election::Unclean {
            let with_log =
                self.target_replicas.iter().filter(|replica| (self.acceptable)(**replica));
            if let Some(replica) = with_log.chain(&self.empty_replicas).next() {
                return (*replica, true);
            }
        }
        (NodeId::NONE, false)
    }

    /// A reassignment is complete when the ISR, excluding the removing replicas, contains all
    /// adding replicas.
    fn complete_reassignment(&mut self) {
        if self.target_removing.is_empty() && self.target_adding.is_empty() {
            return;
        }
        let stays = |replica: &&NodeId| !self.target_removing.contains(replica);
        let isr: Vec<NodeId> = self.target_isr.iter().filter(stays).copied().collect();
        let replicas: Vec<NodeId> = self.target_replicas.iter().filter(stays).copied().collect();
        // Do not wait for an adding replica that a later reassignment is removing. Kafka waits for
        // such a replica forever.
        let has_all =
            |wanted: &[NodeId]| wanted.iter().filter(stays).all(|replica| isr.contains(replica));
        let emptied = !self.target_removing.is_empty() && (isr.is_empty() || replicas.is_empty());
        let shrinks = self.target_adding.len() < self.target_removing.len();
        if emptied || !has_all(&self.target_adding) || (shrinks && !has_all(&replicas)) {
            return;
        }
        self.target_isr = isr;
        self.target_replicas = replicas;
        self.target_removing.clear();
        self.target_adding.clear();
    }

    /// Builds the `PartitionChangeRecord`; `None` if nothing changes. `default_directory` gives the
    /// log directory of a replica without one.
    pub(crate) fn build(
        mut self,
        default_directory: &dyn Fn(NodeId) -> Uuid,
    ) -> Option<PartitionChangeRecord> {
        let mut record = PartitionChangeRecord {
            topic_id: self.rules.topic_id,
            partition_id: self.index.0,
            ..PartitionChangeRecord::default()
        };

        self.complete_reassignment();
        self.target_eligible = self.eligible();
        self.set_leader(&mut record);

        // Removing replicas bumps the leader epoch, which fences requests that are based on the old
        // replica set.
        let loses =
            self.partition.replicas.iter().any(|replica| !self.target_replicas.contains(replica));
        if record.leader == NO_LEADER_CHANGE && loses {
            record.leader = self.partition.leader.0;
        }
        if *self.target_eligible != *self.partition.eligible_leader_replicas {
            record.eligible_leader_replicas = Some(ids(&self.target_eligible));
        }

        // Without eligible leader replicas (ELR), never empty the ISR: keep its last member, the
        // only replica known to have all committed records.
        let keeps_last =
            self.target_isr.is_empty() && self.rules.min_isr.is_none() && self.lost.is_none();
        if record.isr.is_none() && !keeps_last && *self.target_isr != *self.partition.isr {
            record.isr = Some(ids(&self.target_isr));
        }

        if self.rules.min_isr.is_some() {
            self.set_last_known_leader(&mut record);
        }
        self.set_assignment(&mut record, default_directory);
        if self.target_recovery != self.partition.leader_recovery_state {
            record.leader_recovery_state = self.target_recovery.code();
        }

        let nothing = PartitionChangeRecord {
            topic_id: self.rules.topic_id,
            partition_id: self.index.0,
            ..PartitionChangeRecord::default()
        };
        (record != nothing).then_some(record)
    }

    fn set_leader(&mut self, record: &mut PartitionChangeRecord) {
        let (leader, unclean) = self.elect();
        if leader == self.partition.leader {
            return;
        }
        record.leader = leader.0;
        if unclean {
            record.isr = Some(vec![leader.0]);
            self.target_eligible.clear();
            if self.empty_replicas.contains(&leader) {
                // Use the broker's default directory, because a leader's directory must be online.
                self.target_directories.remove(&leader);
            }
            if self.partition.leader_recovery_state != LeaderRecoveryState::Recovering {
                record.leader_recovery_state = LeaderRecoveryState::Recovering.code();
            }
        } else if self.target_eligible.contains(&leader) {
            self.target_isr = vec![leader];
            self.target_eligible.retain(|replica| *replica != leader);
        }
    }

    /// Sets the last known leader of a leaderless partition in the change record. If that replica
    /// has lost its log, or none was known when a broker crashed, another ISR or ELR member is
    /// stored instead, because it had all committed records.
    fn set_last_known_leader(&self, record: &mut PartitionChangeRecord) {
        let known = &self.partition.last_known_elr;
        let leader = if record.leader == NO_LEADER_CHANGE {
            self.partition.leader
        } else {
            NodeId(record.leader)
        };
        let mut target = if leader != NodeId::NONE {
            Vec::new()
        } else if known.is_empty() && self.partition.has_leader() {
            vec![self.partition.leader]
        } else {
            known.to_vec()
        };
        target.retain(|replica| Some(*replica) != self.lost);
        if leader == NodeId::NONE && target.is_empty() && self.crashed.is_some() {
            let complete =
                self.partition.isr.iter().chain(&self.partition.eligible_leader_replicas);
            target.extend(complete.filter(|replica| Some(**replica) != self.lost).take(1));
        }
        if *target != **known {
            record.last_known_elr = Some(ids(&target));
        }
    }

    fn set_assignment(
        &self,
        record: &mut PartitionChangeRecord,
        default_directory: &dyn Fn(NodeId) -> Uuid,
    ) {
        if !self.target_replicas.is_empty() {
            let directory = |replica: &NodeId| {
                self.target_directories
                    .get(replica)
                    .copied()
                    .unwrap_or_else(|| default_directory(*replica))
            };
            let directories: Vec<Uuid> = self.target_replicas.iter().map(directory).collect();
            if *directories != *self.partition.directories {
                record.directories = Some(directories);
            }
            if *self.target_replicas != *self.partition.replicas {
                record.replicas = Some(ids(&self.target_replicas));
            }
        }
        if *self.target_removing != *self.partition.removing_replicas {
            record.removing_replicas = Some(ids(&self.target_removing));
        }
        if *self.target_adding != *self.partition.adding_replicas {
            record.adding_replicas = Some(ids(&self.target_adding));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[i32]) -> Box<[NodeId]> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn partition(replicas: &[i32], isr: &[i32], leader: i32) -> Partition {
        Partition {
            replicas: nodes(replicas),
            directories: replicas
                .iter()
                .map(|id| Uuid(1000 + u128::from(id.unsigned_abs())))
                .collect(),
            isr: nodes(isr),
            removing_replicas: Box::default(),
            adding_replicas: Box::default(),
            eligible_leader_replicas: Box::default(),
            last_known_elr: Box::default(),
            leader: NodeId(leader),
            leader_recovery_state: LeaderRecoveryState::Recovered,
            leader_epoch: headwater_base::LeaderEpoch(5),
            partition_epoch: 9,
        }
    }

    struct Case<'a> {
        partition: Partition,
        alive: &'a [i32],
        isr: &'a [i32],
        election: Election,
    }

    fn build(case: &Case<'_>) -> Option<PartitionChangeRecord> {
        let acceptable = |node: NodeId| case.alive.contains(&node.0);
        let rules = TopicRules {
            topic_id: Uuid(7),
            election: case.election,
            min_isr: None,
            planted: PlantedBug::Nothing,
        };
        PartitionChange::new(&case.partition, rules, PartitionIndex(3), &acceptable)
            .election(case.election)
            .target_isr(nodes(case.isr).into_vec())
            .build(&|_| Uuid(1))
    }

    fn expected() -> PartitionChangeRecord {
        PartitionChangeRecord {
            topic_id: Uuid(7),
            partition_id: 3,
            ..PartitionChangeRecord::default()
        }
    }

    #[test]
    fn leader_stays_when_it_can() {
        let partition = partition(&[1, 2, 3], &[1, 2, 3], 2);
        let case =
            Case { partition, alive: &[1, 2, 3], isr: &[1, 2, 3], election: Election::Online };
        assert_eq!(build(&case), None);
    }

    #[test]
    fn the_first_replica_leads_when_it_is_preferred_and_in_sync() {
        let build = |alive, isr| {
            let partition = partition(&[1, 2, 3], isr, 2);
            build(&Case { partition, alive, isr, election: Election::Preferred })
        };
        assert_eq!(
            build(&[1, 2, 3], &[1, 2, 3]),
            Some(PartitionChangeRecord { leader: 1, ..expected() })
        );
        assert_eq!(build(&[2, 3], &[1, 2, 3]), None, "not alive: the leader stays");
        assert_eq!(build(&[1, 2, 3], &[2, 3]), None, "not in sync: the leader stays");
    }

    #[test]
    fn isr_shrinks_without_a_new_epoch_when_a_follower_goes() {
        let partition = partition(&[1, 2, 3], &[1, 2, 3], 1);
        let case = Case { partition, alive: &[1, 2], isr: &[1, 2], election: Election::Online };
        assert_eq!(
            build(&case),
            Some(PartitionChangeRecord { isr: Some(vec![1, 2]), ..expected() })
        );
    }

    #[test]
    fn next_replica_in_sync_leads_when_the_leader_goes() {
        let partition = partition(&[1, 2, 3], &[3, 1], 1);
        let case = Case { partition, alive: &[2, 3], isr: &[3], election: Election::Unclean };
        assert_eq!(
            build(&case),
            Some(PartitionChangeRecord { leader: 3, isr: Some(vec![3]), ..expected() })
        );
    }

    #[test]
    fn last_member_stays_in_the_isr_without_leader() {
        let partition = partition(&[1, 2], &[1], 1);
        let case = Case { partition, alive: &[2], isr: &[], election: Election::Online };
        assert_eq!(build(&case), Some(PartitionChangeRecord { leader: -1, ..expected() }));
    }

    #[test]
    fn unclean_election_is_marked() {
        let partition = partition(&[1, 2], &[1], 1);
        let case = Case { partition, alive: &[2], isr: &[], election: Election::Unclean };
        let record = PartitionChangeRecord {
            leader: 2,
            isr: Some(vec![2]),
            leader_recovery_state: 1,
            ..expected()
        };
        assert_eq!(build(&case), Some(record));
    }

    #[test]
    fn reassignment_completes_when_the_new_replicas_are_in_sync() {
        let mut before = partition(&[3, 4, 1, 2], &[1, 2], 1);
        before.adding_replicas = nodes(&[3, 4]);
        before.removing_replicas = nodes(&[1, 2]);
        let alive = &[1, 2, 3, 4];
        let case =
            Case { partition: before.clone(), alive, isr: &[1, 2, 3], election: Election::Online };
        assert_eq!(
            build(&case),
            Some(PartitionChangeRecord { isr: Some(vec![1, 2, 3]), ..expected() })
        );
        let case =
            Case { partition: before, alive, isr: &[1, 2, 3, 4], election: Election::Online };
        let record = PartitionChangeRecord {
            leader: 3,
            isr: Some(vec![3, 4]),
            replicas: Some(vec![3, 4]),
            directories: Some(vec![Uuid(1003), Uuid(1004)]),
            removing_replicas: Some(vec![]),
            adding_replicas: Some(vec![]),
            ..expected()
        };
        assert_eq!(build(&case), Some(record));
    }

    #[test]
    fn leftover_eligible_replicas_are_cleared() {
        let mut before = partition(&[1, 2], &[1], 1);
        before.eligible_leader_replicas = nodes(&[2]);
        let case =
            Case { partition: before, alive: &[1, 2], isr: &[1, 2], election: Election::Online };
        let record = PartitionChangeRecord {
            isr: Some(vec![1, 2]),
            eligible_leader_replicas: Some(vec![]),
            ..expected()
        };
        assert_eq!(build(&case), Some(record));
    }
}
