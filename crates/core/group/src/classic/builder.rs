//! The state of one operation on a classic group: a working copy of the group, and the records and
//! responses so far.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::join_group_response::{
    JoinGroupResponse, JoinGroupResponseMember,
};
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use crate::UNKNOWN_MEMBER;
use crate::decision::{Context, Decision, Soft, Ticket};
use crate::event::{Event, EventKind, Eviction, GroupEvent, Limit};
use crate::state::classic::group::{ClassicGroup, ClassicState};
use crate::state::classic::member::Member;
use crate::timers::{Deadline, TimerKey, Timers};

/// How long a new member may wait for its first JoinGroup request to complete
/// (`CLASSIC_GROUP_NEW_MEMBER_JOIN_TIMEOUT_MS`).
pub(crate) const NEW_MEMBER_JOIN_TIMEOUT_MS: i64 = 5 * 60 * 1_000;

pub(crate) struct DecisionBuilder<'a> {
    pub(crate) context: &'a Context<'a>,
    pub(crate) timers: &'a Timers,
    pub(crate) group: ClassicGroup,
    pub(crate) out: Decision,
}

impl<'a> DecisionBuilder<'a> {
    pub(crate) fn new(context: &'a Context<'a>, timers: &'a Timers, group: ClassicGroup) -> Self {
        Self { context, timers, group, out: Decision::default() }
    }

    /// Finishes a classic group operation. Returns the records to write, the responses to send, and
    /// the group's new in-memory state.
    pub(crate) fn done(mut self) -> Decision {
        self.out.soft.push(Soft::Group(Arc::new(self.group)));
        self.out
    }

    pub(crate) fn answer<A: Send + 'static>(&mut self, ticket: Ticket<A>, answer: A) {
        self.out.replies.push(ticket.reply(answer));
    }

    pub(crate) fn event(&mut self, kind: EventKind, reason: impl Into<String>) {
        let event = GroupEvent::new(kind, &self.group.id, self.group.generation, reason);
        self.out.events.push(Event::Group(event));
    }

    /// Reports the eviction of a member whose `deadline` expired. Returns the reason.
    pub(crate) fn evicted(
        &mut self,
        (limit, limit_ms): (Limit, i64),
        member: &Arc<str>,
        deadline: &TimerKey,
        what: &str,
    ) -> String {
        let now_ms = self.context.now_ms;
        let waited = self.timers.get(deadline);
        let client = self.group.members.get(member).map(|member| member.client_id.clone());
        let eviction = Eviction {
            member: Arc::clone(member),
            client: client.unwrap_or_default(),
            limit,
            limit_value: limit_ms,
            measured: waited.map_or(limit_ms, |waited| waited.waited_ms(now_ms)),
            silent_ms: self.timers.silent_ms(&self.group.id, member, now_ms),
            what: what.to_owned(),
            since_load: waited.is_some_and(|waited| waited.since_load),
        };
        let event = GroupEvent::evicted(&self.group.id, self.group.generation, eviction);
        let reason = event.reason.clone();
        self.out.events.push(Event::Group(event));
        reason
    }

    pub(crate) fn move_to(&mut self, state: ClassicState) {
        self.group.move_to(state, self.context.wall_ms);
    }

    pub(crate) fn timer(&mut self, key: TimerKey, after_ms: Option<i64>) {
        let deadline = after_ms.map(|after_ms| Deadline::after(self.context.now_ms, after_ms));
        self.out.soft.push(Soft::Timer(key, deadline));
    }

    pub(crate) fn join_timer(&mut self, after_ms: Option<i64>) {
        self.timer(TimerKey::Join(Arc::clone(&self.group.id)), after_ms);
    }

    pub(crate) fn sync_timer(&mut self, after_ms: Option<i64>) {
        self.timer(TimerKey::Sync(Arc::clone(&self.group.id)), after_ms);
    }

    pub(crate) fn member_timer(&mut self, member: &Arc<str>, after_ms: Option<i64>) {
        self.timer(TimerKey::Member(Arc::clone(&self.group.id), Arc::clone(member)), after_ms);
    }

    /// Restarts a member's session timer.
    pub(crate) fn heard(&mut self, member: &Arc<str>) {
        if let Some(session_ms) =
            self.group.members.get(member).map(|known| known.session_timeout_ms)
        {
            self.member_timer(member, Some(i64::from(session_ms)));
        }
    }

    pub(crate) fn change(&mut self, id: &str, change: impl FnOnce(&mut Member)) {
        if let Some(member) = self.group.members.get(id) {
            let mut member = Member::clone(member);
            change(&mut member);
            self.group.put(member);
        }
    }

    /// Completes a member's pending JoinGroup request, if any.
    pub(crate) fn answer_join(&mut self, id: &str, answer: JoinGroupResponse) {
        let waiting = self.group.members.get(id).and_then(|member| member.joining);
        if let Some(ticket) = waiting {
            self.change(id, |member| member.joining = None);
            self.answer(ticket, answer);
        }
    }

    /// Completes a member's pending SyncGroup request. Returns whether there was one.
    pub(crate) fn answer_sync(&mut self, id: &str, answer: SyncGroupResponse) -> bool {
        let waiting = self.group.members.get(id).and_then(|member| member.syncing);
        if let Some(ticket) = waiting {
            self.change(id, |member| member.syncing = None);
            self.answer(ticket, answer);
        }
        waiting.is_some()
    }

    /// Builds a member's JoinGroup response for the current generation. Only the group leader's
    /// response lists the members.
    pub(crate) fn joined(&self, member: &str) -> JoinGroupResponse {
        let group = &self.group;
        let protocol = group.protocol.as_deref().unwrap_or_default();
        let members = group.is_leader(member).then(|| {
            group.members.values().map(|member| JoinGroupResponseMember {
                member_id: member.id.to_string(),
                group_instance_id: member.instance_id.as_deref().map(str::to_owned),
                metadata: member.metadata(protocol).to_vec(),
            })
        });
        JoinGroupResponse {
            generation_id: group.generation,
            protocol_type: group.protocol_type.as_deref().map(str::to_owned),
            protocol_name: group.protocol.as_deref().map(str::to_owned),
            leader: group.leader.as_deref().unwrap_or_default().to_owned(),
            member_id: member.to_owned(),
            members: members.into_iter().flatten().collect(),
            ..JoinGroupResponse::default()
        }
    }

    /// The SyncGroup response that carries a member's assignment.
    pub(crate) fn assigned(&self, assignment: Vec<u8>) -> SyncGroupResponse {
        SyncGroupResponse {
            protocol_type: self.group.protocol_type.as_deref().map(str::to_owned),
            protocol_name: self.group.protocol.as_deref().map(str::to_owned),
            assignment,
            ..SyncGroupResponse::default()
        }
    }

    /// Removes a member. Its pending requests get UNKNOWN_MEMBER_ID, so that a live client rejoins.
    pub(crate) fn remove_member(&mut self, id: &Arc<str>) {
        self.member_timer(id, None);
        self.answer_join(id, join_refused(UNKNOWN_MEMBER, ErrorCode::UnknownMemberId));
        self.answer_sync(id, sync_refused(ErrorCode::UnknownMemberId));
        self.group.remove(id);
    }
}

/// A JoinGroup error response.
pub(crate) fn join_refused(member: &str, error: ErrorCode) -> JoinGroupResponse {
    JoinGroupResponse {
        error_code: error.code(),
        protocol_name: None,
        member_id: member.to_owned(),
        ..JoinGroupResponse::default()
    }
}

/// A SyncGroup error response.
pub(crate) fn sync_refused(error: ErrorCode) -> SyncGroupResponse {
    SyncGroupResponse {
        error_code: error.code(),
        protocol_type: None,
        protocol_name: None,
        ..SyncGroupResponse::default()
    }
}
