//! JoinGroup (key 11) to a classic group (`GroupMetadataManager.classicGroupJoin…`).
//!
//! | sender | group state | result |
//! |---|---|---|
//! | no member id, no instance | any | since version 4: MEMBER_ID_REQUIRED with a new id; before: joins |
//! | no member id, an instance that is known | any | takes the place of the member that had the instance (`join_static.rs`) |
//! | no member id, a new instance | any | joins |
//! | a pending member | any | joins |
//! | a member | PreparingRebalance | waits with the others |
//! | a member, same protocols | CompletingRebalance | gets the current generation again |
//! | a member, other protocols | CompletingRebalance, Stable | rebalance |
//! | the leader | Stable | rebalance: it may have seen a metadata change |
//! | another member, same protocols | Stable | gets the current generation again |
//! | any other | | UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID |

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;

use super::builder::{DecisionBuilder, NEW_MEMBER_JOIN_TIMEOUT_MS, join_refused};
use crate::UNKNOWN_MEMBER;
use crate::caller::Caller;
use crate::decision::{Context, Decision, Ticket};
use crate::event::{Event, EventKind, Eviction, GroupEvent, Limit};
use crate::state::classic::group::{ClassicGroup, ClassicState};
use crate::state::classic::member::Member;
use crate::state::{Group, Shard};

/// The first version in which a member without an id gets MEMBER_ID_REQUIRED and must rejoin
/// (KIP-394).
pub(crate) const MEMBER_ID_REQUIRED_FROM: i16 = 4;

/// A JoinGroup request and its sender.
pub(super) struct Joining<'a> {
    pub(super) request: &'a JoinGroupRequest,
    pub(super) caller: &'a Caller,
    pub(super) ticket: Ticket<JoinGroupResponse>,
    pub(super) version: i16,
}

impl Joining<'_> {
    /// The client's reason for joining, for the log.
    pub(super) fn reason(&self) -> &str {
        self.request.reason.as_deref().filter(|reason| !reason.is_empty()).unwrap_or("not provided")
    }
}

impl Shard {
    pub(crate) fn join(
        &self,
        context: &Context<'_>,
        ticket: Ticket<JoinGroupResponse>,
        request: JoinGroupRequest,
        caller: &Caller,
        version: i16,
    ) -> Decision {
        let refuse = |error| Decision::answer(ticket, join_refused(&request.member_id, error));

        if request.group_id.is_empty() {
            return refuse(ErrorCode::InvalidGroupId);
        }
        let config = context.config;
        if !(config.min_session_timeout_ms..=config.max_session_timeout_ms)
            .contains(&request.session_timeout_ms)
        {
            return refuse(ErrorCode::InvalidSessionTimeout);
        }
        if let Some(Group::Share(_)) = self.groups.get(request.group_id.as_str()) {
            return Decision::answer(
                ticket,
                join_refused(UNKNOWN_MEMBER, ErrorCode::InconsistentGroupProtocol),
            );
        }

        let mut tombstones = Vec::new();
        if let Some(Group::Consumer(group)) = self.groups.get(request.group_id.as_str()) {
            if !group.members.is_empty() {
                let asked = (ticket, version);
                return self.classic_joins_consumer_group(context, asked, group, &request, caller);
            }
            tombstones = group.tombstones();
        }
        if let Some(Group::Streams(group)) = self.groups.get(request.group_id.as_str()) {
            if !group.members.is_empty() {
                return Decision::answer(
                    ticket,
                    join_refused(UNKNOWN_MEMBER, ErrorCode::InconsistentGroupProtocol),
                );
            }
            tombstones = group.tombstones();
        }

        let known = self.classic(&request.group_id);
        let group = match known {
            Some(group) => ClassicGroup::clone(group),
            None if request.member_id == UNKNOWN_MEMBER => {
                ClassicGroup::new(Arc::from(request.group_id.as_str()), context.wall_ms)
            }
            None => return refuse(ErrorCode::UnknownMemberId),
        };

        let mut work = DecisionBuilder::new(context, &self.timers, group);
        let joining = Joining { request: &request, caller, ticket, version };
        work.join(&joining);
        if known.is_none() && work.out.records.is_empty() {
            // Persist the new group, even if its first rebalance never completes.
            let empty = ClassicGroup::new(Arc::clone(&work.group.id), context.wall_ms);
            work.out.records.push(empty.record(|_| Vec::new()));
        }

        if !tombstones.is_empty() {
            let before = self.protocol_of(&request.group_id).unwrap_or_default();
            work.event(
                EventKind::Migrated,
                format!("the empty {before} group becomes a classic group"),
            );
            tombstones.append(&mut work.out.records);
            work.out.records = tombstones;
        }

        work.done()
    }
}

impl DecisionBuilder<'_> {
    fn join(&mut self, joining: &Joining<'_>) {
        let request = joining.request;
        let member = request.member_id.as_str();

        if !self.accepts(member) {
            self.report_size_limit_eviction(member);
            self.group.remove(member);
            return self.refuse(joining, UNKNOWN_MEMBER, ErrorCode::GroupMaxSizeReached);
        }
        if !self.group.supports(&request.protocol_type, &request.protocols) {
            return self.refuse(joining, member, ErrorCode::InconsistentGroupProtocol);
        }

        if member == UNKNOWN_MEMBER {
            self.join_unknown(joining);
        } else if self.group.pending_joins.contains(member) {
            if request.group_instance_id.is_some() {
                // Reject a pending member id that comes with an instance id, because only dynamic
                // members can be pending.
                return self.refuse(joining, member, ErrorCode::UnknownServerError);
            }
            self.add(joining, Arc::from(member));
        } else {
            match self.group.known(member, request.group_instance_id.as_deref()) {
                Ok(known) => {
                    let known = Arc::clone(known);
                    self.join_again(joining, &known);
                }
                Err(error) => self.refuse(joining, member, error),
            }
        }
    }

    /// Whether the group has room for a member. In PreparingRebalance only members that have
    /// rejoined count, so that the last ones are excluded after `group.max.size` was lowered.
    fn accepts(&self, member: &str) -> bool {
        let group = &self.group;
        let max = self.context.config.max_size;
        let known = group.members.get(member);
        match group.state {
            ClassicState::Empty => true,
            ClassicState::PreparingRebalance => {
                known.is_some_and(|member| member.joining.is_some()) || group.joining < max
            }
            ClassicState::CompletingRebalance | ClassicState::Stable => {
                known.is_some() || group.members.len() < max
            }
        }
    }

    /// Reports the eviction of a member that rejoins a full group after `group.max.size` was
    /// lowered.
    fn report_size_limit_eviction(&mut self, member: &str) {
        let Some(known) = self.group.members.get(member) else { return };
        let eviction = Eviction {
            member: Arc::clone(&known.id),
            client: known.client_id.clone(),
            limit: Limit::Size,
            limit_value: i64::try_from(self.context.config.max_size).unwrap_or(i64::MAX),
            measured: i64::try_from(self.group.joining).unwrap_or(i64::MAX),
            silent_ms: self.timers.silent_ms(&self.group.id, &known.id, self.context.now_ms),
            what: "joins again when there is no room left".to_owned(),
            since_load: false,
        };
        self.out.events.push(Event::Group(GroupEvent::evicted(
            &self.group.id,
            self.group.generation,
            eviction,
        )));
    }

    fn refuse(&mut self, joining: &Joining<'_>, member: &str, error: ErrorCode) {
        self.answer(joining.ticket, join_refused(member, error));
    }

    fn join_unknown(&mut self, joining: &Joining<'_>) {
        let named = joining.request.group_instance_id.as_deref();
        let id: Arc<str> = Arc::from(format!(
            "{}-{}",
            named.unwrap_or(&joining.caller.client_id),
            hyphenated(self.context.random)
        ));
        match named.and_then(|instance| self.group.instances.get(instance)).cloned() {
            Some(before) => self.replace_static(joining, &before, id),
            None if named.is_none() && joining.version >= MEMBER_ID_REQUIRED_FROM => {
                self.group.pending_joins.insert(Arc::clone(&id));
                self.member_timer(&id, Some(i64::from(joining.request.session_timeout_ms)));
                self.refuse(joining, &id, ErrorCode::MemberIdRequired);
            }
            None => self.add(joining, id),
        }
    }

    fn add(&mut self, joining: &Joining<'_>, id: Arc<str>) {
        let group = &mut self.group;
        if group.members.is_empty() {
            group.protocol_type = Some(Arc::from(joining.request.protocol_type.as_str()));
        }
        if let Some(initial) = group.initial.as_mut() {
            initial.member_added = true;
        }
        group.put(Member::joined(Arc::clone(&id), joining.request, joining.caller, joining.ticket));
        // Start a timer that removes the new member if its join does not complete in time. It sends
        // no heartbeats before the JoinGroup response, so its departure could not be detected
        // otherwise.
        self.member_timer(&id, Some(NEW_MEMBER_JOIN_TIMEOUT_MS));
        self.rebalance_or_complete(&format!(
            "member {id} joins; client reason: {}",
            joining.reason()
        ));
    }

    /// Handles JoinGroup from an existing member.
    fn join_again(&mut self, joining: &Joining<'_>, member: &Arc<Member>) {
        let same = member.protocols == joining.request.protocols;
        let reason = match self.group.state {
            ClassicState::Empty => {
                return self.refuse(joining, &member.id, ErrorCode::UnknownMemberId);
            }
            ClassicState::PreparingRebalance => "joins while the group rebalances",
            ClassicState::CompletingRebalance if same => {
                return self.resend_generation(joining, &member.id);
            }
            ClassicState::Stable if same && !self.group.is_leader(&member.id) => {
                return self.resend_generation(joining, &member.id);
            }
            ClassicState::Stable if self.group.is_leader(&member.id) => {
                "leads the group and joins again"
            }
            ClassicState::CompletingRebalance | ClassicState::Stable => "joins with other metadata",
        };
        let reason = format!("member {} {reason}; client reason: {}", member.id, joining.reason());
        self.update(joining, &member.id);
        self.rebalance_or_complete(&reason);
    }

    /// Updates a member's protocols and timeouts from its JoinGroup request.
    pub(super) fn update(&mut self, joining: &Joining<'_>, id: &str) {
        let superseded = self.group.members.get(id).and_then(|member| member.joining);
        if let Some(ticket) = superseded {
            // Fail the member's pending JoinGroup, which this retry supersedes. It needs a response
            // to unblock its connection.
            self.answer(ticket, join_refused(id, ErrorCode::RebalanceInProgress));
        }
        self.change(id, |member| {
            member.protocols.clone_from(&joining.request.protocols);
            member.rebalance_timeout_ms = joining.request.rebalance_timeout_ms;
            member.session_timeout_ms = joining.request.session_timeout_ms;
            member.joining = Some(joining.ticket);
        });
    }

    /// Resends the current generation to one member, without a rebalance.
    fn resend_generation(&mut self, joining: &Joining<'_>, member: &str) {
        let mut answer = self.joined(member);
        if self.group.state == ClassicState::Stable {
            answer.members.clear();
        }
        self.answer(joining.ticket, answer);
    }
}

/// Formats random bits as a hyphenated version 4 UUID (RFC 9562), like Java's `UUID.toString`.
fn hyphenated(random: u128) -> String {
    let version_4 = (random & !(0xf << 76) & !(0x3 << 62)) | (0x4 << 76) | (0x2 << 62);
    let hex = format!("{version_4:032x}");
    format!("{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
}

#[cfg(test)]
mod tests {
    #[test]
    fn ids_look_like_javas() {
        assert_eq!(super::hyphenated(0), "00000000-0000-4000-8000-000000000000");
        assert_eq!(super::hyphenated(u128::MAX), "ffffffff-ffff-4fff-bfff-ffffffffffff");
    }
}
