//! A member of a streams group (`StreamsGroupMember`), and the records that store its metadata and
//! its current assignment.

use std::sync::Arc;

use headwater_protocol::group::streams_group_current_member_assignment_value::{
    StreamsGroupCurrentMemberAssignmentValue, TaskIds,
};
use headwater_protocol::group::streams_group_member_metadata_value::StreamsGroupMemberMetadataValue;

use super::task::{Role, TaskEpochs, TaskId, by_subtopology, expand};

/// The member epoch with which a member joins.
pub(crate) const JOIN_EPOCH: i32 = 0;
/// The member epoch with which a member leaves.
pub(crate) const LEAVE_EPOCH: i32 = -1;
/// The member epoch with which a static member leaves and keeps its tasks.
pub(crate) const STATIC_LEAVE_EPOCH: i32 = -2;

/// How far a streams group member has reconciled its assignment. The numeric values are stored in
/// `__consumer_offsets` records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemberState {
    /// The member has its target assignment.
    Stable = 1,
    /// The member must revoke tasks before it gets the next epoch.
    UnrevokedTasks = 2,
    /// The member waits for tasks that other members have not revoked yet.
    UnreleasedTasks = 3,
    /// An unknown member state, written by a newer version.
    Unknown = 127,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Member {
    pub(crate) id: Arc<str>,
    pub(crate) metadata: StreamsGroupMemberMetadataValue,
    pub(crate) assignment: Assignment,
}

/// The current assignment of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Assignment {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) state: MemberState,
    pub(crate) assigned: TaskEpochs,
    /// Tasks that the member owns until it confirms that it has revoked them.
    pub(crate) revoking: TaskEpochs,
}

impl Member {
    pub(crate) fn new(id: Arc<str>) -> Self {
        let metadata = StreamsGroupMemberMetadataValue {
            instance_id: None,
            rack_id: None,
            topology_epoch: -1,
            ..StreamsGroupMemberMetadataValue::default()
        };
        Self { id, metadata, assignment: Assignment::empty(JOIN_EPOCH) }
    }

    /// The rebalance timeout, while the member has to revoke tasks.
    pub(crate) fn revocation_timeout_ms(&self) -> Option<i32> {
        (self.assignment.state == MemberState::UnrevokedTasks)
            .then_some(self.metadata.rebalance_timeout_ms)
    }
}

impl Assignment {
    pub(crate) fn empty(epoch: i32) -> Self {
        let (assigned, revoking) = (TaskEpochs::new(), TaskEpochs::new());
        Self { epoch, previous_epoch: epoch, state: MemberState::Stable, assigned, revoking }
    }

    pub(crate) fn is_reconciled_to(&self, target_epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == target_epoch
    }

    /// All tasks that the member may still be running.
    pub(crate) fn owned(&self) -> impl Iterator<Item = &(Role, TaskId)> {
        self.assigned.keys().chain(self.revoking.keys())
    }

    pub(crate) fn from_record(value: &StreamsGroupCurrentMemberAssignmentValue) -> Self {
        let known =
            [MemberState::Stable, MemberState::UnrevokedTasks, MemberState::UnreleasedTasks];
        let revoking = [
            &value.active_tasks_pending_revocation,
            &value.standby_tasks_pending_revocation,
            &value.warmup_tasks_pending_revocation,
        ];
        Self {
            epoch: value.member_epoch,
            previous_epoch: value.previous_member_epoch,
            state: known
                .into_iter()
                .find(|state| *state as i8 == value.state)
                .unwrap_or(MemberState::Unknown),
            assigned: read_tasks(
                [&value.active_tasks, &value.standby_tasks, &value.warmup_tasks],
                value.member_epoch,
            ),
            revoking: read_tasks(revoking, value.member_epoch),
        }
    }

    pub(crate) fn to_record(&self) -> StreamsGroupCurrentMemberAssignmentValue {
        StreamsGroupCurrentMemberAssignmentValue {
            member_epoch: self.epoch,
            previous_member_epoch: self.previous_epoch,
            state: self.state as i8,
            active_tasks: write_tasks(&self.assigned, Role::Active),
            standby_tasks: write_tasks(&self.assigned, Role::Standby),
            warmup_tasks: write_tasks(&self.assigned, Role::Warmup),
            active_tasks_pending_revocation: write_tasks(&self.revoking, Role::Active),
            standby_tasks_pending_revocation: write_tasks(&self.revoking, Role::Standby),
            warmup_tasks_pending_revocation: write_tasks(&self.revoking, Role::Warmup),
        }
    }
}

/// Reads the active, standby and warm-up tasks of an assignment record. Kafka 4.1 records have no
/// assignment epochs, so their active tasks get the member epoch.
fn read_tasks(lists: [&Vec<TaskIds>; 3], member_epoch: i32) -> TaskEpochs {
    let mut tasks = TaskEpochs::new();
    for (role, list) in [Role::Active, Role::Standby, Role::Warmup].into_iter().zip(lists) {
        for ids in list {
            let epochs = ids
                .assignment_epochs
                .as_ref()
                .filter(|epochs| epochs.len() == ids.partitions.len());
            for (index, task) in expand(role, &ids.subtopology_id, &ids.partitions).enumerate() {
                let epoch = epochs.map_or(member_epoch, |epochs| epochs[index]);
                tasks.insert(task, if role == Role::Active { epoch } else { 0 });
            }
        }
    }
    tasks
}

fn write_tasks(tasks: &TaskEpochs, role: Role) -> Vec<TaskIds> {
    by_subtopology(tasks.keys(), role, |subtopology_id, partitions| {
        let assignment_epochs = (role == Role::Active)
            .then(|| expand(role, &subtopology_id, &partitions).map(|task| tasks[&task]).collect());
        TaskIds { subtopology_id, partitions, assignment_epochs }
    })
}
