//! Moves a member one step toward its target assignment (`CurrentAssignmentBuilder`).
//!
//! A member first revokes the tasks that it must give up, while keeping its old epoch. It then
//! moves to the target assignment's epoch, and gets each new task as soon as the previous owner has
//! released it.

use headwater_base::error_code::ErrorCode;

use super::target::Target;
use crate::refusal::{Refusal, refuse};
use crate::state::streams::group::StreamsGroup;
use crate::state::streams::member::{Assignment, Member, MemberState};
use crate::state::streams::task::{Role, TaskEpochs, Tasks};

/// Computes the member's next assignment; `None` if it is unchanged. `owned` has the tasks that the
/// member reports in its heartbeat.
pub(super) fn next_assignment(
    group: &StreamsGroup,
    member: &Member,
    target: &Target,
    owned: Option<&Tasks>,
) -> Result<Option<Assignment>, Refusal> {
    let current = &member.assignment;
    let may_own_any = |tasks: &TaskEpochs| {
        !tasks.is_empty() && owned.is_none_or(|owned| tasks.keys().any(|it| owned.contains(it)))
    };

    let revocation_epoch = match current.state {
        MemberState::Stable if current.epoch == target.epoch => return Ok(None),
        MemberState::Stable | MemberState::UnreleasedTasks => current.epoch,
        MemberState::UnrevokedTasks if may_own_any(&current.revoking) => return Ok(None),
        MemberState::UnrevokedTasks => current.epoch + 1,
        MemberState::Unknown if owned.is_some_and(Tasks::is_empty) => target.epoch,
        MemberState::Unknown => {
            return refuse(
                ErrorCode::FencedMemberEpoch,
                "The streams group member is in a unknown state. The member must abandon all its \
                 tasks and rejoin.",
            );
        }
    };

    let (mut assigned, revoking): (TaskEpochs, TaskEpochs) =
        current.assigned.clone().into_iter().partition(|(task, _)| target.tasks.contains(task));
    let previous_epoch = current.epoch;
    if may_own_any(&revoking) {
        let state = MemberState::UnrevokedTasks;
        return Ok(Some(Assignment {
            epoch: revocation_epoch,
            previous_epoch,
            state,
            assigned,
            revoking,
        }));
    }

    let mut state = MemberState::Stable;
    for task in target.tasks.iter().filter(|task| !current.assigned.contains_key(task)) {
        if group.is_unreleased(task, &member.metadata.process_id) {
            state = MemberState::UnreleasedTasks;
        } else {
            assigned.insert(task.clone(), if task.0 == Role::Active { target.epoch } else { 0 });
        }
    }

    let next = Assignment {
        epoch: target.epoch,
        previous_epoch,
        state,
        assigned,
        revoking: TaskEpochs::new(),
    };
    Ok((next != *current).then_some(next))
}
