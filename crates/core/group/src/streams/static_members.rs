//! Static members (`group.instance.id`). A member that leaves with epoch −2 keeps its tasks until
//! its session expires, and the next member with its instance id gets them without a rebalance.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;

use super::target;
use super::update::Update;
use crate::event::EventKind;
use crate::record::GroupRecord;
use crate::record::streams::StreamsRecord;
use crate::refusal::{Refusal, refuse};
use crate::state::streams::group::StreamsGroup;
use crate::state::streams::member::{Assignment, JOIN_EPOCH, Member, STATIC_LEAVE_EPOCH};
use crate::timers::TimerKey;

impl StreamsGroup {
    /// Checks that the sender may use its instance id. Returns the member that it replaces, if any.
    pub(super) fn check_instance(
        &self,
        request: &StreamsGroupHeartbeatRequest,
    ) -> Result<Option<&Arc<Member>>, Refusal> {
        let Some(instance) = &request.instance_id else { return Ok(None) };
        let id = request.member_id.as_str();
        let has_instance =
            |member: &&Arc<Member>| member.metadata.instance_id == request.instance_id;
        let owner =
            self.members.get(id).into_iter().chain(self.members.values()).find(has_instance);
        let sender = || format!("Static member {id} with instance id {instance}");

        match (owner, request.member_epoch) {
            (None, JOIN_EPOCH) => Ok(None),
            (None, _) => {
                refuse(ErrorCode::UnknownMemberId, format!("Instance id {instance} is unknown."))
            }
            // No member is replaced if the sender already owns the instance id, for example when a
            // fenced member rejoins.
            (Some(owner), _) if *owner.id == *id => Ok(None),
            (Some(owner), JOIN_EPOCH) if owner.assignment.epoch == STATIC_LEAVE_EPOCH => {
                Ok(Some(owner))
            }
            (Some(owner), JOIN_EPOCH) => refuse(
                ErrorCode::UnreleasedInstanceId,
                format!(
                    "{} cannot join the group because the instance id is owned by {} member.",
                    sender(),
                    owner.id
                ),
            ),
            (Some(owner), _) => refuse(
                ErrorCode::FencedInstanceId,
                format!("{} was fenced by member {}.", sender(), owner.id),
            ),
        }
    }
}

impl Update<'_> {
    /// Gives the metadata and tasks of `previous` to the new member `id`, and returns the group
    /// after that change.
    pub(super) fn replace(&mut self, previous: &Member, id: &str) -> Result<StreamsGroup, Refusal> {
        if self.group.members.contains_key(id) {
            // Reject a member id that is already in use, because overwriting that member's target
            // assignment would leave its tasks without an owner.
            return refuse(
                ErrorCode::InvalidRequest,
                format!("Member {id} cannot take the instance id of another member."),
            );
        }
        let assignment = Assignment {
            assigned: previous.assignment.assigned.clone(),
            ..Assignment::empty(JOIN_EPOCH)
        };
        self.delete_member(previous);
        self.write(StreamsRecord::Member(id.to_owned(), Some(previous.metadata.clone())));
        self.write(StreamsRecord::Target(
            id.to_owned(),
            Some(target::to_record(&self.group.target(&previous.id))),
        ));
        self.write(StreamsRecord::Current(id.to_owned(), Some(assignment.to_record())));
        let mut group = self.group.clone();
        for record in &self.decision.records {
            if let GroupRecord::Streams(_, record) = record {
                group.apply(record);
            }
        }
        Ok(group)
    }

    /// Keeps the assigned tasks of a static member that leaves, and releases those that it was
    /// revoking.
    pub(super) fn leave_temporarily(&mut self, member: &Member) {
        let assigned = member.assignment.assigned.keys().map(|task| (task.clone(), 0)).collect();
        let assignment = Assignment { assigned, ..Assignment::empty(STATIC_LEAVE_EPOCH) };
        self.write(StreamsRecord::Current(member.id.to_string(), Some(assignment.to_record())));
        self.timer(TimerKey::Rebalance(Arc::clone(&self.group.id), Arc::clone(&member.id)), None);
        let client = &member.metadata.client_id;
        self.event(
            EventKind::Left,
            format!("static member {} (client {client}) left and keeps its tasks", member.id),
        );
    }
}

/// Whether a change of a member's metadata bumps the group epoch. For a static member, a new client
/// id, host or endpoint does not, because those may change when it restarts.
pub(super) fn needs_rebalance(before: &Member, after: &Member) -> bool {
    let [old, new] = [before, after].map(|member| &member.metadata);
    if new.instance_id.is_none() {
        return old != new;
    }
    let [old, new] =
        [old, new].map(|it| (it.topology_epoch, &it.rack_id, &it.client_tags, &it.process_id));
    old != new
}
