//! DeleteGroups (key 42): groups without members, with all their offsets
//! (`GroupCoordinatorShard.deleteGroups`).

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::delete_groups_response::DeletableGroupResult;

use crate::decision::{Decision, Ticket};
use crate::record::GroupRecord;
use crate::state::{Group, Shard};

impl Shard {
    /// The tombstones that delete an empty group, excluding its offsets.
    pub(crate) fn group_tombstones(&self, id: &str) -> Vec<GroupRecord> {
        match self.groups.get(id) {
            None => Vec::new(),
            Some(Group::Share(group)) => group.tombstones(),
            Some(Group::Classic(_)) => vec![GroupRecord::group_tombstone(id)],
            Some(Group::Streams(group)) => group.tombstones(),
            Some(Group::Consumer(group)) => group.tombstones(),
        }
    }

    pub(crate) fn delete_group(
        &self,
        ticket: Ticket<DeletableGroupResult>,
        id: String,
    ) -> Decision {
        let error = match self.groups.get(id.as_str()) {
            None => ErrorCode::GroupIdNotFound,
            Some(group) if !group.is_empty() => ErrorCode::NonEmptyGroup,
            // A share group's state at the share coordinator must be deleted first, or it would
            // never be removed.
            Some(Group::Share(group)) if group.has_state() => ErrorCode::CoordinatorNotAvailable,
            Some(_) => ErrorCode::None,
        };
        let mut records = Vec::new();
        let mut independent = 0;
        if error == ErrorCode::None {
            records.extend(self.offsets.tombstones(&id));
            independent = records.len();
            records.extend(self.group_tombstones(&id));
        }
        let answer =
            DeletableGroupResult { group_id: id, error_code: error.code(), error_message: None };
        Decision { records, independent, ..Decision::answer(ticket, answer) }
    }
}
