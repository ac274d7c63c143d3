//! JoinGroup, SyncGroup and Heartbeat of the classic group protocol, for any protocol type
//! (`AbstractCoordinator`). Member metadata and assignments are opaque bytes here.
//!
//! | phase | event | next |
//! | --- | --- | --- |
//! | `Outside`, `Stable`, `Lost` | the owner joins | `Joining` |
//! | `Joining` | MEMBER_ID_REQUIRED | the same, with that id |
//! | `Joining` | a generation, as a follower / as the leader | `Syncing` / `Leading` |
//! | `Leading` | the owner has the assignments | `Syncing` |
//! | `Syncing` | an assignment / an error | `Stable` / `Joining` |
//! | `Stable` | REBALANCE_IN_PROGRESS | the same; a rejoin is needed |
//! | any | UNKNOWN_MEMBER_ID (the id is forgotten), ILLEGAL_GENERATION | `Lost` |
//! | any | FENCED_INSTANCE_ID, an error that cannot be retried | `Failed` |
//! | any | the coordinator has moved, is loading or is unreachable | the same, after a back-off |
//!
//! One request is in flight at a time. Each has a sequence number, and a response with a different
//! number is ignored as stale.

use headwater_base::ErrorCode;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_protocol::messages::sync_group_request::{
    SyncGroupRequest, SyncGroupRequestAssignment,
};
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use super::Effect;
use crate::error::{Error, Result};
use crate::machine::backoff::Backoff;

/// The settings of a member.
#[derive(Clone, Debug)]
pub(crate) struct MemberSettings {
    pub(crate) group: String,
    pub(crate) instance_id: Option<String>,
    pub(crate) protocol_type: String,
    pub(crate) session_timeout_ms: u64,
    pub(crate) heartbeat_ms: u64,
    pub(crate) rebalance_timeout_ms: u64,
    pub(crate) backoff: Backoff,
}

/// The member's phase in the classic rebalance protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Outside,
    Joining,
    Leading,
    Syncing,
    Stable,
    Lost,
    Failed,
}

/// The inputs for handling a coordinator response: the current time, and a random number for
/// back-off jitter.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ResponseContext {
    pub(crate) now_ms: u64,
    pub(crate) random: u64,
}

/// The client-side state machine of one classic group member, which sequences its JoinGroup,
/// SyncGroup and Heartbeat requests.
#[derive(Debug)]
pub(super) struct Rebalancer {
    settings: MemberSettings,
    phase: Phase,
    member_id: String,
    generation: i32,
    /// The names of the protocols in the last JoinGroup request.
    offered: Vec<String>,
    /// The JoinGroup response, kept until the SyncGroup response arrives.
    join_response: Option<JoinGroupResponse>,
    assignments: Vec<SyncGroupRequestAssignment>,
    needs_rejoin: bool,
    /// The membership has ended, and `take_lost` has not reported that yet.
    was_lost: bool,
    last_number: u64,
    in_flight: Option<u64>,
    next_heartbeat_ms: u64,
    backoff_until_ms: u64,
    failures: u32,
}

/// Accessors, and the rebalance state transitions that the group member which owns this
/// `Rebalancer` can trigger.
impl Rebalancer {
    pub(super) fn new(settings: MemberSettings) -> Rebalancer {
        Rebalancer {
            settings,
            phase: Phase::Outside,
            member_id: String::new(),
            generation: -1,
            offered: Vec::new(),
            join_response: None,
            assignments: Vec::new(),
            needs_rejoin: false,
            was_lost: false,
            last_number: 0,
            in_flight: None,
            next_heartbeat_ms: 0,
            backoff_until_ms: 0,
            failures: 0,
        }
    }

    pub(super) fn settings(&self) -> &MemberSettings {
        &self.settings
    }

    pub(super) fn phase(&self) -> Phase {
        self.phase
    }

    /// The generation and the member id; `None` outside the group.
    pub(super) fn identity(&self) -> Option<(i32, &str)> {
        (self.generation >= 0).then_some((self.generation, self.member_id.as_str()))
    }

    /// The JoinGroup response of the rebalance in progress.
    pub(super) fn join_response(&self) -> Option<&JoinGroupResponse> {
        self.join_response.as_ref()
    }

    pub(super) fn needs_rejoin(&self) -> bool {
        self.needs_rejoin
    }

    pub(super) fn set_needs_rejoin(&mut self, needed: bool) {
        self.needs_rejoin = needed;
    }

    /// Returns whether this member has lost its group membership since the previous call, and
    /// clears the flag.
    pub(super) fn take_lost(&mut self) -> bool {
        std::mem::take(&mut self.was_lost)
    }

    /// Allocates a new request number.
    pub(super) fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    pub(super) fn join(&mut self) {
        (self.phase, self.in_flight) = (Phase::Joining, None);
    }

    /// Stores the assignments that this member computed as the group leader, and moves on to
    /// SyncGroup.
    pub(super) fn assign(&mut self, assignments: Vec<SyncGroupRequestAssignment>) {
        (self.phase, self.in_flight, self.assignments) = (Phase::Syncing, None, assignments);
    }

    /// Enters `phase`, and discards the group generation, the JoinGroup response and the in-flight
    /// request.
    pub(super) fn reset(&mut self, phase: Phase) {
        (self.phase, self.generation, self.join_response, self.in_flight) = (phase, -1, None, None);
        self.last_number += 1;
    }

    /// Marks the member as removed from the group, so that it rejoins. Clears the member id unless
    /// `keep_id` is set.
    pub(super) fn lose(&mut self, keep_id: bool) {
        self.reset(Phase::Lost);
        if !keep_id {
            self.member_id.clear();
        }
        (self.needs_rejoin, self.was_lost) = (true, true);
    }

    pub(super) fn fail(&mut self, error: Error) -> Option<Effect> {
        self.reset(Phase::Failed);
        self.was_lost = true;
        Some(Effect::Tell(error))
    }

    /// Ends the membership. Returns the LeaveGroup request, if one is needed.
    pub(super) fn leave(&mut self, reason: &str) -> Option<LeaveGroupRequest> {
        let request = self.leave_request(reason);
        self.reset(Phase::Outside);
        self.member_id.clear();
        (self.needs_rejoin, self.was_lost) = (false, false);
        request
    }
}

/// Building and scheduling of requests to the group coordinator.
impl Rebalancer {
    pub(super) fn has_request_in_flight(&self) -> bool {
        self.in_flight.is_some()
    }

    /// The earliest time of the next request.
    pub(super) fn backoff_until_ms(&self) -> u64 {
        self.backoff_until_ms
    }

    pub(super) fn heartbeat_due_ms(&self) -> u64 {
        self.next_heartbeat_ms.max(self.backoff_until_ms)
    }

    /// Notes that a request is sent now, and returns its number.
    pub(super) fn begin_request(&mut self, now_ms: u64) -> u64 {
        let number = self.next_number();
        self.in_flight = Some(number);
        self.schedule_heartbeat(now_ms);
        number
    }

    /// Marks the in-flight request as complete if it has this `number`, and returns whether it did.
    /// Call it before handling a response, to detect a stale one.
    pub(super) fn end_request(&mut self, number: u64) -> bool {
        self.in_flight.take_if(|sent| *sent == number).is_some()
    }

    fn schedule_heartbeat(&mut self, now_ms: u64) {
        self.next_heartbeat_ms = now_ms.saturating_add(self.settings.heartbeat_ms.max(1));
    }

    pub(super) fn join_request(
        &mut self,
        protocols: Vec<JoinGroupRequestProtocol>,
    ) -> JoinGroupRequest {
        let milliseconds = |ms| i32::try_from(ms).unwrap_or(i32::MAX);
        self.offered = protocols.iter().map(|protocol| protocol.name.clone()).collect();
        self.needs_rejoin = false;
        JoinGroupRequest {
            group_id: self.settings.group.clone(),
            session_timeout_ms: milliseconds(self.settings.session_timeout_ms),
            rebalance_timeout_ms: milliseconds(self.settings.rebalance_timeout_ms),
            member_id: self.member_id.clone(),
            group_instance_id: self.settings.instance_id.clone(),
            protocol_type: self.settings.protocol_type.clone(),
            protocols,
            reason: None,
        }
    }

    pub(super) fn sync_request(&self) -> SyncGroupRequest {
        let joined = self.join_response.as_ref();
        SyncGroupRequest {
            group_id: self.settings.group.clone(),
            generation_id: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.settings.instance_id.clone(),
            protocol_type: joined.and_then(|response| response.protocol_type.clone()),
            protocol_name: joined.and_then(|response| response.protocol_name.clone()),
            assignments: self.assignments.clone(),
        }
    }

    pub(super) fn heartbeat_request(&self) -> HeartbeatRequest {
        HeartbeatRequest {
            group_id: self.settings.group.clone(),
            generation_id: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.settings.instance_id.clone(),
        }
    }

    /// Builds the LeaveGroup request; `None` without a member id, and for a static member, which
    /// keeps its assignment if it returns within the session timeout.
    pub(super) fn leave_request(&self, reason: &str) -> Option<LeaveGroupRequest> {
        let known = !self.member_id.is_empty() && self.settings.instance_id.is_none();
        known.then(|| LeaveGroupRequest {
            group_id: self.settings.group.clone(),
            members: vec![MemberIdentity {
                member_id: self.member_id.clone(),
                group_instance_id: None,
                reason: Some(reason.to_owned()),
            }],
            ..LeaveGroupRequest::default()
        })
    }
}

/// Handling of the group coordinator's responses.
impl Rebalancer {
    pub(super) fn handle_join(
        &mut self,
        at: ResponseContext,
        outcome: Result<JoinGroupResponse>,
    ) -> Option<Effect> {
        let response = match outcome {
            Ok(response) => response,
            Err(error) => return self.handle_failure(at, error),
        };
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {}
            ErrorCode::MemberIdRequired => {
                self.member_id = response.member_id;
                return None;
            }
            code => return self.handle_error_code(at, code),
        }
        if !response.protocol_name.as_ref().is_some_and(|name| self.offered.contains(name)) {
            return self.fail(Error::api(ErrorCode::InconsistentGroupProtocol, None));
        }
        self.reset_backoff();
        self.generation = response.generation_id;
        self.member_id.clone_from(&response.member_id);
        self.assignments.clear();
        self.phase =
            if response.leader == response.member_id { Phase::Leading } else { Phase::Syncing };
        self.join_response = Some(response);
        None
    }

    /// Handles a SyncGroup response. Returns the member's assignment, or on failure any action that
    /// the caller must take.
    pub(super) fn handle_sync(
        &mut self,
        at: ResponseContext,
        outcome: Result<SyncGroupResponse>,
    ) -> std::result::Result<Vec<u8>, Option<Effect>> {
        self.assignments.clear();
        // Go back to JoinGroup if SyncGroup fails, because the rebalance may have completed without
        // this member.
        self.phase = Phase::Joining;
        let response = outcome.map_err(|error| self.handle_failure(at, error))?;
        let code = ErrorCode::from_code(response.error_code);
        if code.is_error() {
            return Err(self.handle_error_code(at, code));
        }
        (self.phase, self.join_response) = (Phase::Stable, None);
        self.reset_backoff();
        self.schedule_heartbeat(at.now_ms);
        Ok(response.assignment)
    }

    pub(super) fn handle_heartbeat(
        &mut self,
        at: ResponseContext,
        outcome: Result<i16>,
    ) -> Option<Effect> {
        match outcome.map(ErrorCode::from_code) {
            Ok(ErrorCode::None) => self.reset_backoff(),
            // Rejoin on REBALANCE_IN_PROGRESS, except while computing assignments as the leader:
            // the error may then refer to the current rebalance, and SyncGroup reports a newer one.
            Ok(ErrorCode::RebalanceInProgress) => self.needs_rejoin |= self.phase != Phase::Leading,
            Ok(code) => return self.handle_error_code(at, code),
            Err(error) => return self.handle_failure(at, error),
        }
        None
    }

    fn handle_error_code(&mut self, at: ResponseContext, code: ErrorCode) -> Option<Effect> {
        match code {
            ErrorCode::UnknownMemberId => self.lose(false),
            ErrorCode::IllegalGeneration => self.lose(true),
            ErrorCode::FencedInstanceId | ErrorCode::UnsupportedVersion => {
                return self.fail(Error::api(code, None));
            }
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable => {
                self.back_off(at);
                return Some(Effect::FindCoordinator);
            }
            ErrorCode::RebalanceInProgress => {}
            code if code.is_retriable() => self.back_off(at),
            ErrorCode::GroupAuthorizationFailed => {
                self.back_off(at);
                let message = format!("Not authorized to access group: {}", self.settings.group);
                return Some(Effect::Tell(Error::api(code, Some(message))));
            }
            // Report the error and retry, because other members may leave and the coordinator's
            // limits may change.
            code => {
                self.back_off(at);
                return Some(Effect::Tell(Error::api(code, None)));
            }
        }
        None
    }

    /// Handles a request that got no response.
    fn handle_failure(&mut self, at: ResponseContext, error: Error) -> Option<Effect> {
        if !error.retriable() {
            return self.fail(error);
        }
        self.back_off(at);
        Some(Effect::FindCoordinator)
    }

    pub(super) fn back_off(&mut self, at: ResponseContext) {
        self.failures = self.failures.saturating_add(1);
        self.backoff_until_ms = at.now_ms + self.settings.backoff.after(self.failures, at.random);
    }

    fn reset_backoff(&mut self) {
        (self.failures, self.backoff_until_ms) = (0, 0);
    }
}
