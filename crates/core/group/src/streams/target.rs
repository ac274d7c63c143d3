//! Decides when to recompute a streams group's target assignment, computes it, and builds the
//! records that store it (`TargetAssignmentBuilder`).

use std::sync::Arc;

use headwater_protocol::group::streams_group_target_assignment_member_value::{
    StreamsGroupTargetAssignmentMemberValue, TaskIds,
};
use headwater_protocol::group::streams_group_target_assignment_metadata_value::StreamsGroupTargetAssignmentMetadataValue;

use super::assignor::{self, MemberSpec, SubtopologySpec};
use super::update::Update;
use crate::event::EventKind;
use crate::record::streams::StreamsRecord;
use crate::state::streams::member::Member;
use crate::state::streams::task::{Role, TaskOffsets, Tasks, by_subtopology, expand};
use crate::state::streams::topology::{ConfiguredTopology, Topology};

/// The target assignment of one member.
pub(super) struct Target {
    pub(super) epoch: i32,
    pub(super) tasks: Arc<Tasks>,
}

/// The member whose heartbeat is being handled, which the group's state does not reflect yet.
#[derive(Clone, Copy)]
pub(super) struct Sender<'a> {
    pub(super) member: &'a Member,
    pub(super) offsets: Option<&'a TaskOffsets>,
}

impl Update<'_> {
    /// Whether `streams.assignment.interval.ms` has passed since the last target assignment.
    pub(super) fn may_assign(&self) -> bool {
        let last_ms = self.group.assignment_timestamp_ms;
        let interval_ms = self.settings.assignment_interval_ms;
        last_ms == 0 || self.context.since_ms(last_ms) >= i64::from(interval_ms)
    }

    /// Computes and stores the target assignment for the current group epoch. Returns the tasks
    /// assigned to `sender`, the member whose heartbeat is being handled.
    pub(super) fn assign(
        &mut self,
        topology: &Topology,
        configured: &ConfiguredTopology,
        sender: Option<Sender<'_>>,
    ) -> Arc<Tasks> {
        let group = self.group;
        let soft = self.soft;
        let no_tasks = Tasks::new();
        let no_offsets = TaskOffsets::new();
        let reported =
            |id| soft.and_then(|soft| soft.offsets.get(id)).map_or(&no_offsets, |it| &*it.current);
        let others = group
            .members
            .values()
            .filter(|it| sender.is_none_or(|sender| sender.member.id != it.id));
        let mut members: Vec<(&Member, &TaskOffsets)> =
            others.map(|it| (&**it, reported(&it.id))).collect();
        members.extend(sender.map(|sender| (sender.member, sender.offsets.unwrap_or(&no_offsets))));
        members.sort_by_key(|(member, _)| &member.id);
        let specs = members.iter().map(|(member, offsets)| MemberSpec {
            process: &member.metadata.process_id,
            previous: group.targets.get(&member.id).map_or(&no_tasks, |tasks| &**tasks),
            offsets,
        });
        let subtopologies = configured.task_counts.iter().map(|(id, &tasks)| SubtopologySpec {
            id: Arc::clone(id),
            tasks,
            is_stateful: topology
                .subtopologies
                .get(id)
                .is_some_and(|it| !it.state_changelog_topics.is_empty()),
        });
        let standbys = self
            .metadata
            .standby_replicas
            .and_then(|count| usize::try_from(count).ok())
            .unwrap_or(0);
        let assigned = assignor::assign(
            &specs.collect::<Vec<_>>(),
            &subtopologies.collect::<Vec<_>>(),
            standbys,
        );

        let mut of_sender = Tasks::new();
        for ((member, _), tasks) in members.iter().zip(assigned) {
            if group.targets.get(&member.id).is_none_or(|previous| **previous != tasks) {
                self.write(StreamsRecord::Target(member.id.to_string(), Some(to_record(&tasks))));
            }
            if sender.is_some_and(|sender| sender.member.id == member.id) {
                of_sender = tasks;
            }
        }
        self.write(StreamsRecord::TargetMetadata(Some(
            StreamsGroupTargetAssignmentMetadataValue {
                assignment_epoch: self.metadata.epoch,
                assignment_timestamp: self.context.wall_ms,
            },
        )));
        let tasks = configured.task_counts.values().map(|it| i64::from(*it)).sum::<i64>();
        let members = members.len();
        self.event(EventKind::Generation, format!("assigned {tasks} tasks to {members} members"));
        Arc::new(of_sender)
    }
}

pub(super) fn to_record(tasks: &Tasks) -> StreamsGroupTargetAssignmentMemberValue {
    let list = |role| {
        by_subtopology(tasks, role, |subtopology_id, partitions| TaskIds {
            subtopology_id,
            partitions,
        })
    };
    StreamsGroupTargetAssignmentMemberValue {
        active_tasks: list(Role::Active),
        standby_tasks: list(Role::Standby),
        warmup_tasks: list(Role::Warmup),
    }
}

pub(super) fn from_record(value: &StreamsGroupTargetAssignmentMemberValue) -> Tasks {
    [
        (Role::Active, &value.active_tasks),
        (Role::Standby, &value.standby_tasks),
        (Role::Warmup, &value.warmup_tasks),
    ]
    .into_iter()
    .flat_map(|(role, list)| {
        list.iter().flat_map(move |it| expand(role, &it.subtopology_id, &it.partitions))
    })
    .collect()
}
