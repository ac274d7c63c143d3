//! A member of a classic group with a custom protocol type, such as Connect's `connect`. It reports
//! the phases of a [`Rebalancer`] as events, and joins the group only after the application has
//! handled the previous event.
//!
//! | phase | the program asks for an event | gets |
//! | --- | --- | --- |
//! | `Outside`, `Lost` | joins | nothing yet |
//! | `Leading` | the first time | `Elected` |
//! | `Stable` | the first time | `Assigned` |
//! | `Stable`, a rejoin is needed | the first time / again: joins | `Rebalancing` / nothing yet |
//! | any | after the membership has ended | `Lost` |
//!
//! Unlike a consumer, this member considers its membership lost after a whole session timeout
//! without confirmation from the coordinator, so that a leader that is cut off by a network
//! partition steps down by itself.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::sync_group_request::{
    SyncGroupRequest, SyncGroupRequestAssignment,
};
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use super::Effect;
use super::rebalance::{MemberSettings, Phase, Rebalancer, ResponseContext};
use crate::error::{Error, ErrorKind, Result};

/// A membership event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupEvent {
    /// This member leads a rebalance. The group waits until it has called `assign`.
    Elected {
        /// The new group generation that this rebalance starts.
        generation: Generation,
        /// All members, this one included.
        members: Vec<MemberMetadata>,
    },
    /// A rebalance is complete.
    Assigned {
        /// The generation that has begun.
        generation: Generation,
        /// The leader's assignment for this member.
        assignment: Vec<u8>,
    },
    /// A rebalance begins. The member joins it when the program asks for the next event, so the
    /// program can first stop work and update its metadata. It has `rebalance.timeout.ms` for that.
    Rebalancing,
    /// The member has been removed from the group, or could not reach the coordinator for
    /// `session.timeout.ms`. Its assignment may belong to another member already. It joins again
    /// when the program asks for the next event.
    Lost,
}

/// One generation of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Generation {
    /// The generation id.
    pub id: i32,
    /// The protocol that the coordinator has selected from those that all members support.
    pub protocol: String,
    /// The id of this member.
    pub member_id: String,
    /// The id of the member that computes the assignments.
    pub leader_id: String,
}

/// A group member's identity and protocol metadata, as the group leader receives them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemberMetadata {
    /// The member id.
    pub member_id: String,
    /// `group.instance.id` of a static member.
    pub instance_id: Option<String>,
    /// The member's metadata for the selected protocol.
    pub metadata: Vec<u8>,
}

/// A request to the coordinator.
#[derive(Debug)]
pub(crate) enum GroupRequest {
    Join(JoinGroupRequest),
    Sync(SyncGroupRequest),
    Heartbeat(HeartbeatRequest),
}

/// The outcome of a [`GroupRequest`].
#[derive(Debug)]
pub(crate) enum GroupResponse {
    Join(Result<JoinGroupResponse>),
    Sync(Result<SyncGroupResponse>),
    Heartbeat(Result<i16>),
}

/// What the group member's background task must do next: wait, or send a request to the
/// coordinator.
#[derive(Debug)]
pub(crate) enum Action {
    /// The group member has nothing to do until its state changes or the given time, if any, is
    /// reached.
    Wait(Option<u64>),
    /// Send this request, and pass its sequence number back with the response so that stale
    /// responses can be ignored.
    Send(u64, GroupRequest),
}

#[derive(Debug)]
pub(crate) struct CustomMember {
    group: Rebalancer,
    protocols: Vec<JoinGroupRequestProtocol>,
    /// The event for the current rebalance phase that has not been delivered to the application
    /// yet.
    event: Option<GroupEvent>,
    error: Option<Error>,
    /// Whether the application has been told that it joined a generation. If so, it must also get
    /// an event when the membership ends.
    is_known_as_member: bool,
    is_loss_pending: bool,
    is_rebalance_announced: bool,
    /// When the request in flight was sent.
    sent_ms: u64,
    /// The earliest time at which the session can expire.
    session_end_ms: u64,
}

impl CustomMember {
    pub(crate) fn new(
        settings: MemberSettings,
        protocols: Vec<(String, Vec<u8>)>,
    ) -> Result<CustomMember> {
        let mut member = CustomMember {
            group: Rebalancer::new(settings),
            protocols: Vec::new(),
            event: None,
            error: None,
            is_known_as_member: false,
            is_loss_pending: false,
            is_rebalance_announced: false,
            sent_ms: 0,
            session_end_ms: 0,
        };
        member.set_protocols(protocols).map(|()| member)
    }

    pub(crate) fn set_protocols(&mut self, protocols: Vec<(String, Vec<u8>)>) -> Result<()> {
        if protocols.is_empty() {
            return Err(Error::new(
                ErrorKind::Config,
                "a group member needs at least one protocol",
            ));
        }
        let protocol = |(name, metadata)| JoinGroupRequestProtocol { name, metadata };
        self.protocols = protocols.into_iter().map(protocol).collect();
        Ok(())
    }

    /// Returns the next membership event, if any. The call signals that the application has handled
    /// the previous event.
    pub(crate) fn next_event(&mut self) -> Option<Result<GroupEvent>> {
        if std::mem::take(&mut self.is_loss_pending) {
            return Some(Ok(GroupEvent::Lost));
        }
        if let Some(error) = self.error.take() {
            return Some(Err(error));
        }
        if let Some(event) = self.event.take() {
            self.is_known_as_member = true;
            return Some(Ok(event));
        }
        match self.group.phase() {
            Phase::Stable if !self.group.needs_rejoin() => {}
            Phase::Stable if !self.is_rebalance_announced => {
                self.is_rebalance_announced = true;
                return Some(Ok(GroupEvent::Rebalancing));
            }
            Phase::Stable | Phase::Outside | Phase::Lost | Phase::Failed => {
                self.is_rebalance_announced = false;
                self.group.join();
            }
            Phase::Joining | Phase::Leading | Phase::Syncing => {}
        }
        None
    }

    /// Whether [`CustomMember::next_event`] has work to do: an event or error to return, or a group
    /// join to start.
    pub(crate) fn has_news(&self) -> bool {
        let is_idle = match self.group.phase() {
            Phase::Stable => !self.group.needs_rejoin(),
            Phase::Joining | Phase::Leading | Phase::Syncing => true,
            Phase::Outside | Phase::Lost | Phase::Failed => false,
        };
        !is_idle || self.is_loss_pending || self.error.is_some() || self.event.is_some()
    }

    /// Submits the leader's assignments. They are ignored unless this member still leads the
    /// rebalance of `generation`.
    pub(crate) fn assign(&mut self, generation: i32, assignments: BTreeMap<String, Vec<u8>>) {
        let is_current = self.group.identity().is_some_and(|(current, _)| current == generation);
        if is_current && self.group.phase() == Phase::Leading {
            let entry =
                |(member_id, assignment)| SyncGroupRequestAssignment { member_id, assignment };
            self.group.assign(assignments.into_iter().map(entry).collect());
        }
    }

    pub(crate) fn rejoin(&mut self) {
        self.group.set_needs_rejoin(true);
    }

    pub(crate) fn leave(&mut self) -> Option<LeaveGroupRequest> {
        self.group.leave("the member is being closed")
    }

    pub(crate) fn next_action(&mut self, now_ms: u64) -> Action {
        let phase = self.group.phase();
        let sends_heartbeats = matches!(phase, Phase::Leading | Phase::Stable);
        // Do not expire the session while a JoinGroup or SyncGroup is pending, because the
        // coordinator keeps the member during that time.
        let can_expire = self.group.identity().is_some()
            && (sends_heartbeats || !self.group.has_request_in_flight());
        if can_expire && now_ms >= self.session_end_ms {
            self.group.lose(true);
            self.note_loss();
            return Action::Wait(None);
        }

        let expiry = can_expire.then_some(self.session_end_ms);
        let due_ms = match phase {
            _ if self.group.has_request_in_flight() => return Action::Wait(expiry),
            Phase::Outside | Phase::Lost | Phase::Failed => return Action::Wait(None),
            Phase::Joining | Phase::Syncing => self.group.backoff_until_ms(),
            Phase::Leading | Phase::Stable => self.group.heartbeat_due_ms(),
        };
        if now_ms < due_ms {
            return Action::Wait(Some(due_ms.min(expiry.unwrap_or(u64::MAX))));
        }

        self.sent_ms = now_ms;
        let request = match phase {
            Phase::Joining => GroupRequest::Join(self.group.join_request(self.protocols.clone())),
            Phase::Syncing => GroupRequest::Sync(self.group.sync_request()),
            _ => GroupRequest::Heartbeat(self.group.heartbeat_request()),
        };
        Action::Send(self.group.begin_request(now_ms), request)
    }

    /// Handles a response. Returns whether the coordinator has to be looked up again.
    pub(crate) fn handle(
        &mut self,
        number: u64,
        at: ResponseContext,
        response: GroupResponse,
    ) -> bool {
        if !self.group.end_request(number) {
            return false;
        }

        let effect = match response {
            GroupResponse::Join(outcome) => self.handle_join(at, outcome),
            GroupResponse::Sync(outcome) => self.handle_sync(at, outcome),
            GroupResponse::Heartbeat(outcome) => {
                let code = outcome.as_ref().map(|code| ErrorCode::from_code(*code));
                if matches!(code, Ok(ErrorCode::None | ErrorCode::RebalanceInProgress)) {
                    // Extend the session from the heartbeat's send time, the earliest time at which
                    // the coordinator can have restarted its timer.
                    self.extend_session(self.sent_ms);
                }
                self.group.handle_heartbeat(at, outcome)
            }
        };

        if self.group.phase() == Phase::Failed {
            // Back off after a failure, because the next `next_event` call rejoins; a failed
            // authentication would otherwise be retried in a busy loop.
            self.group.back_off(at);
        }
        self.note_loss();

        match effect {
            Some(Effect::FindCoordinator) => return true,
            Some(Effect::Tell(error)) => self.error = Some(error),
            None => {}
        }
        false
    }

    fn handle_join(
        &mut self,
        at: ResponseContext,
        outcome: Result<JoinGroupResponse>,
    ) -> Option<Effect> {
        let effect = self.group.handle_join(at, outcome);
        if matches!(self.group.phase(), Phase::Leading | Phase::Syncing) {
            self.extend_session(at.now_ms);
            self.error = None;
        }
        if let Some(response) =
            self.group.join_response().filter(|_| self.group.phase() == Phase::Leading)
        {
            let members = response.members.iter().map(|member| MemberMetadata {
                member_id: member.member_id.clone(),
                instance_id: member.group_instance_id.clone(),
                metadata: member.metadata.clone(),
            });
            self.event = Some(GroupEvent::Elected {
                generation: generation(response),
                members: members.collect(),
            });
        }
        effect
    }

    fn handle_sync(
        &mut self,
        at: ResponseContext,
        outcome: Result<SyncGroupResponse>,
    ) -> Option<Effect> {
        let generation = self.group.join_response().map(generation)?;
        let is_confirmed = matches!(
            &outcome, Ok(response) if response.error_code == ErrorCode::RebalanceInProgress.code()
        );
        match self.group.handle_sync(at, outcome) {
            Ok(assignment) => {
                self.extend_session(at.now_ms);
                self.event = Some(GroupEvent::Assigned { generation, assignment });
                None
            }
            Err(effect) => {
                if is_confirmed {
                    self.extend_session(at.now_ms);
                }
                effect
            }
        }
    }

    fn extend_session(&mut self, from_ms: u64) {
        self.session_end_ms = from_ms.saturating_add(self.group.settings().session_timeout_ms);
    }

    fn note_loss(&mut self) {
        if self.group.take_lost() {
            self.event = None;
            self.is_loss_pending |= std::mem::take(&mut self.is_known_as_member);
        }
    }
}

fn generation(response: &JoinGroupResponse) -> Generation {
    Generation {
        id: response.generation_id,
        protocol: response.protocol_name.clone().unwrap_or_default(),
        member_id: response.member_id.clone(),
        leader_id: response.leader.clone(),
    }
}
