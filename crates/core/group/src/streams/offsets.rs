//! Which members may commit and fetch offsets (`StreamsGroup.validateOffsetCommit`,
//! `validateOffsetFetch`).

use std::cmp::Ordering;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::offset_commit_request::OffsetCommitRequest;
use headwater_protocol::messages::offset_fetch_request::OffsetFetchRequestGroup;
use headwater_protocol::messages::txn_offset_commit_request::TxnOffsetCommitRequest;

use crate::state::streams::group::StreamsGroup;
use crate::state::streams::member::Member;
use crate::state::streams::task::{Role, TaskId};

/// The first version of OffsetCommit that carries a member epoch.
const MEMBER_EPOCH_FROM: i16 = 9;

impl StreamsGroup {
    pub(crate) fn check_commit(
        &self,
        request: &OffsetCommitRequest,
        version: i16,
    ) -> Result<(), ErrorCode> {
        let epoch = request.generation_id_or_member_epoch;
        let Some(member) = self.committer(&request.member_id, epoch)? else { return Ok(()) };
        if version < MEMBER_EPOCH_FROM {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let partitions = (request.topics.iter()).flat_map(|topic| {
            topic.partitions.iter().map(|it| (topic.name.as_str(), it.partition_index))
        });
        if self.may_commit(member, epoch, partitions) {
            Ok(())
        } else {
            Err(ErrorCode::StaleMemberEpoch)
        }
    }

    pub(crate) fn check_transactional_commit(
        &self,
        request: &TxnOffsetCommitRequest,
    ) -> Result<(), ErrorCode> {
        let epoch = request.generation_id_or_member_epoch;
        let Some(member) = self.committer(&request.member_id, epoch)? else { return Ok(()) };
        let partitions = (request.topics.iter()).flat_map(|topic| {
            topic.partitions.iter().map(|it| (topic.name.as_str(), it.partition_index))
        });
        if self.may_commit(member, epoch, partitions) {
            Ok(())
        } else {
            Err(ErrorCode::StaleMemberEpoch)
        }
    }

    pub(crate) fn check_fetch(&self, request: &OffsetFetchRequestGroup) -> Result<(), ErrorCode> {
        if request.member_id.is_none() && request.member_epoch < 0 {
            return Ok(());
        }
        let member = request.member_id.as_deref().and_then(|id| self.members.get(id));
        let epoch = member.ok_or(ErrorCode::UnknownMemberId)?.assignment.epoch;
        if request.member_epoch == epoch { Ok(()) } else { Err(ErrorCode::StaleMemberEpoch) }
    }

    /// Looks up the member that commits offsets. `None` for an admin client, which may commit while
    /// the group is empty.
    fn committer(&self, id: &str, epoch: i32) -> Result<Option<&Arc<Member>>, ErrorCode> {
        if epoch < 0 && self.members.is_empty() {
            return Ok(None);
        }
        self.members.get(id).map(Some).ok_or(ErrorCode::UnknownMemberId)
    }

    /// Whether a member may commit offsets for these partitions with member epoch `epoch`. An older
    /// epoch is accepted only for active tasks that the member has owned since that epoch.
    fn may_commit<'a>(
        &self,
        member: &Member,
        epoch: i32,
        mut partitions: impl Iterator<Item = (&'a str, i32)>,
    ) -> bool {
        let current = &member.assignment;
        let assigned_in = |topic: &str, partition: i32| {
            let subtopology = Arc::clone(self.topology.as_ref()?.consumer_of(topic)?);
            let task = (Role::Active, TaskId { subtopology, partition });
            current.assigned.get(&task).or_else(|| current.revoking.get(&task)).copied()
        };
        match epoch.cmp(&current.epoch) {
            Ordering::Equal => true,
            Ordering::Greater => false,
            Ordering::Less => partitions
                .all(|(topic, index)| assigned_in(topic, index).is_some_and(|it| epoch >= it)),
        }
    }
}
