//! The state of a streams group that its records determine (`StreamsGroup`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::group::streams_group_metadata_value::{
    LastAssignmentConfig, StreamsGroupMetadataValue,
};

use super::member::Member;
use super::task::{Role, TaskId, Tasks};
use super::topology::Topology;
use crate::record::GroupRecord;
use crate::record::streams::StreamsRecord;
use crate::refusal::{Refusal, refuse};
use crate::state::{Group, Shard};

/// The epoch of a group, and of its target assignment, before a record sets one.
const FIRST_EPOCH: i32 = 1;
/// The sentinel value of the validated topology epoch while the topology's topics are missing or
/// wrongly partitioned.
pub(crate) const NOT_VALIDATED: i32 = -1;
/// The name of the task assignor's only setting, the number of standby replicas.
const STANDBY_REPLICAS: &str = "num.standby.replicas";

/// The group epoch, and the inputs of the assignment whose change bumps it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GroupMetadata {
    pub(crate) epoch: i32,
    /// A hash of the metadata of the topology's topics. The group epoch is bumped when it changes.
    pub(crate) metadata_hash: i64,
    pub(crate) validated_topology_epoch: i32,
    /// The `num.standby.replicas` of the last assignment; `None` in records written by Kafka 4.1.
    pub(crate) standby_replicas: Option<i32>,
    /// State of Apache Kafka's topology description plugin, preserved in the group's record so that
    /// a Kafka coordinator can still use it.
    pub(crate) stored_description_epoch: i32,
    pub(crate) failed_description_epoch: i32,
}

impl GroupMetadata {
    pub(crate) fn from_record(value: &StreamsGroupMetadataValue) -> Self {
        let mut configs = value.last_assignment_configs.iter().flatten();
        Self {
            epoch: value.epoch,
            metadata_hash: value.metadata_hash,
            validated_topology_epoch: value.validated_topology_epoch,
            standby_replicas: configs
                .find(|it| it.key == STANDBY_REPLICAS)
                .and_then(|it| it.value.parse().ok()),
            stored_description_epoch: value.stored_description_topology_epoch,
            failed_description_epoch: value.failed_description_topology_epoch,
        }
    }

    pub(crate) fn to_record(self) -> StreamsGroupMetadataValue {
        let config = |count: i32| LastAssignmentConfig {
            key: STANDBY_REPLICAS.to_owned(),
            value: count.to_string(),
        };
        StreamsGroupMetadataValue {
            epoch: self.epoch,
            metadata_hash: self.metadata_hash,
            validated_topology_epoch: self.validated_topology_epoch,
            last_assignment_configs: Some(self.standby_replicas.map(config).into_iter().collect()),
            stored_description_topology_epoch: self.stored_description_epoch,
            failed_description_topology_epoch: self.failed_description_epoch,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct StreamsGroup {
    pub(crate) id: Arc<str>,
    pub(crate) metadata: GroupMetadata,
    /// The group's topology; `None` only while the records of one operation are partly applied.
    pub(crate) topology: Option<Arc<Topology>>,
    pub(crate) assignment_epoch: i32,
    /// When the target assignment was computed, by the wall clock; 0 if unknown.
    pub(crate) assignment_timestamp_ms: i64,
    pub(crate) members: BTreeMap<Arc<str>, Arc<Member>>,
    /// The target assignment, by member.
    pub(crate) targets: BTreeMap<Arc<str>, Arc<Tasks>>,
    /// The members that own each task, also while they revoke it.
    owners: BTreeMap<TaskId, BTreeSet<(Role, Arc<str>)>>,
}

impl StreamsGroup {
    pub(crate) fn new(id: Arc<str>) -> Self {
        let metadata = GroupMetadata {
            epoch: FIRST_EPOCH,
            metadata_hash: 0,
            validated_topology_epoch: 0,
            standby_replicas: None,
            stored_description_epoch: -1,
            failed_description_epoch: -1,
        };
        Self {
            id,
            metadata,
            topology: None,
            assignment_epoch: FIRST_EPOCH,
            assignment_timestamp_ms: 0,
            members: BTreeMap::new(),
            targets: BTreeMap::new(),
            owners: BTreeMap::new(),
        }
    }

    pub(crate) fn epoch(&self) -> i32 {
        self.metadata.epoch
    }

    /// Kafka's name of the group's state.
    pub(crate) fn state_name(&self) -> &'static str {
        if self.members.is_empty() {
            "Empty"
        } else if !self.is_validated() {
            "NotReady"
        } else if self.epoch() > self.assignment_epoch {
            "Assigning"
        } else if self
            .members
            .values()
            .all(|member| member.assignment.is_reconciled_to(self.assignment_epoch))
        {
            "Stable"
        } else {
            "Reconciling"
        }
    }

    /// Whether the last heartbeat found all topics of the topology with the right number of
    /// partitions.
    pub(crate) fn is_validated(&self) -> bool {
        self.topology
            .as_ref()
            .is_some_and(|topology| topology.epoch == self.metadata.validated_topology_epoch)
    }

    /// Whether members consume the topic. An empty group consumes none, so that its offsets can
    /// expire.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        !self.members.is_empty()
            && self.topology.as_ref().is_some_and(|it| it.consumer_of(topic).is_some())
    }

    pub(crate) fn member(&self, id: &str) -> Result<&Arc<Member>, Refusal> {
        match self.members.get(id) {
            Some(member) => Ok(member),
            None => refuse(
                ErrorCode::UnknownMemberId,
                format!("Member {id} is not a member of group {}.", self.id),
            ),
        }
    }

    pub(crate) fn target(&self, member: &str) -> Arc<Tasks> {
        self.targets.get(member).cloned().unwrap_or_default()
    }

    /// Whether a task must be revoked from its current owner before a member of `process` can take
    /// it. That is so if both members would run it as an active task, or if both are in the same
    /// process.
    pub(crate) fn is_unreleased(&self, (role, task): &(Role, TaskId), process: &str) -> bool {
        self.owners.get(task).into_iter().flatten().any(|(owned_as, owner)| {
            (*role == Role::Active && *owned_as == Role::Active)
                || self.members.get(owner).is_some_and(|owner| owner.metadata.process_id == process)
        })
    }

    /// Changes a member, which is added if it does not exist.
    pub(crate) fn update_member(&mut self, id: &str, change: impl FnOnce(&mut Member)) {
        let mut member =
            self.remove_member(id).unwrap_or_else(|| Arc::new(Member::new(Arc::from(id))));
        change(Arc::make_mut(&mut member));
        for (role, task) in member.assignment.owned() {
            self.owners.entry(task.clone()).or_default().insert((*role, Arc::clone(&member.id)));
        }
        self.members.insert(Arc::clone(&member.id), member);
    }

    pub(crate) fn remove_member(&mut self, id: &str) -> Option<Arc<Member>> {
        let member = self.members.remove(id)?;
        for (role, task) in member.assignment.owned() {
            let Some(owners) = self.owners.get_mut(task) else { continue };
            owners.remove(&(*role, Arc::clone(&member.id)));
            if owners.is_empty() {
                self.owners.remove(task);
            }
        }
        Some(member)
    }

    /// The tombstones that delete an empty group, in the order that Apache Kafka's replay requires.
    pub(crate) fn tombstones(&self) -> Vec<GroupRecord> {
        [
            StreamsRecord::TargetMetadata(None),
            StreamsRecord::Metadata(None),
            StreamsRecord::Topology(None),
        ]
        .map(|record| GroupRecord::Streams(self.id.to_string(), record))
        .into()
    }
}

impl Shard {
    pub(crate) fn streams_group(&self, id: &str) -> Result<&Arc<StreamsGroup>, Refusal> {
        match self.groups.get(id) {
            Some(Group::Streams(group)) => Ok(group),
            Some(_) => {
                refuse(ErrorCode::GroupIdNotFound, format!("Group {id} is not a streams group."))
            }
            None => refuse(ErrorCode::GroupIdNotFound, format!("Group {id} not found.")),
        }
    }
}
