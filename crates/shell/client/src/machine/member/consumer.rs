//! Membership with the consumer group protocol (KIP-848; `ConsumerMembershipManager`). The
//! coordinator assigns. The member reports its subscription and owned partitions, and revokes
//! partitions before it receives new ones.
//!
//! | state | event | next |
//! | --- | --- | --- |
//! | `Outside` | subscribed, then a poll | `Joining`: full heartbeats with epoch 0 |
//! | `Joining` | assignment | `Reconciling`; `Stable` if it equals the current, empty one |
//! | `Reconciling` | poll | returns the partitions to revoke, then, after the commit, those to assign; `Acknowledging` |
//! | `Acknowledging` | heartbeat sent | `Stable`, or `Reconciling` if some topic names were unknown |
//! | any of these | a changed assignment | `Reconciling` |
//! | any of these | FENCED_MEMBER_EPOCH, UNKNOWN_MEMBER_ID | `Fenced`: the next poll drops all partitions, then `Joining` |
//! | any of these | no poll for `max.poll.interval.ms` | leaves, `Stale`: the next poll drops all partitions, then `Joining` |
//! | any of these | a non-retriable error | `Failed`: the next poll drops all partitions; a new subscription rejoins |
//! | any of these | the coordinator has moved, is loading or is unreachable | the same; a full heartbeat after a back-off |
//! | any | the member leaves | `Outside`; responses to earlier requests are ignored |
//!
//! A new subscription, such as a corrected pattern, makes a member in the `Failed` state rejoin the
//! group. In the Java client that state is final.

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition, Uuid};
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;

use super::heartbeat::{Identity, LocalAssignment, Partitions, Sent};
use super::{Effect, Todo};
use crate::error::{Error, ErrorKind, ErrorReason};
use crate::machine::backoff::Backoff;

const NO_PROTOCOL: &str = "The cluster does not support the new CONSUMER group protocol. Set \
    group.protocol=classic on the consumer configs to revert to the CLASSIC protocol until the \
    cluster is upgraded.";
const BAD_PATTERN: &str = "Invalid RE2J SubscriptionPattern provided in the call to subscribe. ";
/// The heartbeat interval until the first response sets one.
const FIRST_INTERVAL_MS: u64 = 1_000;
/// The member epochs that a heartbeat uses to leave the group: -1 normally, and -2 for a static
/// member, which keeps its assignment.
const LEAVE_EPOCH: i32 = -1;
const LEAVE_STATIC_EPOCH: i32 = -2;

/// The member's fixed settings.
#[derive(Clone, Debug)]
pub struct Settings {
    /// `group.id`.
    pub group: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// `client.rack`.
    pub rack: Option<String>,
    /// `group.remote.assignor`.
    pub assignor: Option<String>,
    /// `max.poll.interval.ms`, which is also the rebalance timeout.
    pub max_poll_interval_ms: u64,
    /// `retry.backoff.ms`, `retry.backoff.max.ms`.
    pub backoff: Backoff,
}

/// The member's subscription.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interest {
    /// Topic names, sorted.
    pub topics: Vec<String>,
    /// A regular expression of RE2, which the coordinator resolves.
    pub pattern: Option<String>,
}

/// The membership state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The member is not in the group.
    Outside,
    /// The member sends heartbeats to join the group.
    Joining,
    /// The target assignment differs from the current one.
    Reconciling,
    /// The member has applied the assignment but not acknowledged it yet.
    Acknowledging,
    /// The member consumes its target assignment.
    Stable,
    /// Removed from the group by the coordinator.
    Fenced,
    /// The member left after `max.poll.interval.ms` without a poll.
    Stale,
    /// The member was stopped by a fatal error.
    Failed,
}

/// The heartbeat task's next action.
#[derive(Clone, Debug, PartialEq)]
pub enum Due {
    /// No heartbeat is due until the member's state changes.
    Nothing,
    /// No heartbeat is due before this time.
    At(u64),
    /// Send this heartbeat, and pass its sequence number back with the response so that stale
    /// responses can be ignored.
    Send(u64, ConsumerGroupHeartbeatRequest),
    /// Send this leave heartbeat and ignore the response.
    Leave(ConsumerGroupHeartbeatRequest),
}

/// The progress of a group member's change from its current partitions to a newly received
/// assignment.
#[derive(Debug)]
struct Reconciliation {
    number: u64,
    local: LocalAssignment,
    partitions: Vec<TopicPartition>,
    revoked: bool,
}

/// The state machine of a KIP-848 group member.
#[derive(Debug)]
pub struct ConsumerMember {
    settings: Settings,
    state: State,
    member_id: String,
    epoch: i32,
    interest: Interest,
    subscribed: bool,
    /// All partitions were lost, and no poll has reported that yet.
    losing: bool,
    target: LocalAssignment,
    current: LocalAssignment,
    sent: Sent,
    work: Option<Reconciliation>,
    /// Incremented for each membership and reconciliation, so that results of earlier ones are
    /// ignored.
    number: u64,
    asked: Option<u64>,
    interval_ms: u64,
    next_ms: u64,
    rest_until_ms: u64,
    failures: u32,
    last_poll_ms: u64,
}

impl ConsumerMember {
    /// Creates a member that has not joined yet, with a client-generated id.
    #[must_use]
    pub fn new(settings: Settings, member_id: Uuid) -> ConsumerMember {
        ConsumerMember {
            settings,
            state: State::Outside,
            member_id: member_id.to_string(),
            epoch: 0,
            interest: Interest::default(),
            subscribed: false,
            losing: false,
            target: LocalAssignment::NONE,
            current: LocalAssignment::NONE,
            sent: Sent::default(),
            work: None,
            number: 0,
            asked: None,
            interval_ms: FIRST_INTERVAL_MS,
            next_ms: 0,
            rest_until_ms: 0,
            failures: 0,
            last_poll_ms: 0,
        }
    }

    /// The membership state.
    #[must_use]
    pub fn state(&self) -> State {
        self.state
    }

    /// The member epoch and member id for requests; `None` outside the group.
    #[must_use]
    pub fn identity(&self) -> Option<(i32, &str)> {
        (self.is_inside() && self.epoch > 0).then_some((self.epoch, self.member_id.as_str()))
    }

    fn is_inside(&self) -> bool {
        matches!(
            self.state,
            State::Joining | State::Reconciling | State::Acknowledging | State::Stable
        )
    }

    /// Whether the partitions were lost and the next poll has to report that.
    #[must_use]
    pub fn is_losing(&self) -> bool {
        self.losing
    }

    /// Sets the subscription.
    pub fn subscribe(&mut self, interest: Interest, now_ms: u64) {
        if !self.subscribed {
            self.last_poll_ms = now_ms;
        }
        self.interest = interest;
        self.subscribed = true;
        if self.state == State::Failed {
            self.state = if self.losing { State::Fenced } else { State::Outside };
        }
    }

    /// Resets the `max.poll.interval.ms` timer, during a poll.
    pub fn touched(&mut self, now_ms: u64) {
        self.last_poll_ms = self.last_poll_ms.max(now_ms);
    }

    /// Records that the application has polled, and returns the rebalance step that the poll must
    /// run next. `name` resolves a topic id.
    pub fn polled(&mut self, now_ms: u64, name: impl Fn(Uuid) -> Option<String>) -> Todo {
        self.touched(now_ms);
        if self.losing {
            return Todo::Lose;
        }
        match self.state {
            State::Outside if self.subscribed => self.join(),
            State::Reconciling => return self.reconcile(name),
            _ => {}
        }
        Todo::Nothing
    }

    fn join(&mut self) {
        self.restart();
        self.state = State::Joining;
        self.rest_until_ms = 0;
    }

    /// Resets the epoch, the assignments and the request state.
    fn restart(&mut self) {
        self.epoch = 0;
        (self.target, self.current) = (LocalAssignment::NONE, LocalAssignment::NONE);
        self.sent = Sent::default();
        self.work = None;
        self.asked = None;
        self.number += 1;
    }

    fn reconcile(&mut self, name: impl Fn(Uuid) -> Option<String>) -> Todo {
        if let Some(work) = &self.work {
            return if work.revoked {
                Todo::Assign(work.partitions.clone())
            } else {
                Todo::Nothing
            };
        }

        let mut known = Partitions::new();
        let mut partitions = Vec::new();
        for (id, indexes) in &self.target.partitions {
            let Some(topic) = name(*id) else { continue };
            known.insert(*id, indexes.clone());
            let at = |index: &i32| TopicPartition {
                topic: topic.clone(),
                partition: PartitionIndex(*index),
            };
            partitions.extend(indexes.iter().map(at));
        }

        let local = self.target.part(known);
        if local == self.current {
            return Todo::Nothing;
        }

        partitions.sort();
        self.number += 1;
        let number = self.number;
        self.work =
            Some(Reconciliation { number, local, partitions: partitions.clone(), revoked: false });
        Todo::Revoke(number, partitions)
    }

    /// The ids of assigned topics whose names have to be looked up.
    #[must_use]
    pub fn nameless(&self, name: impl Fn(Uuid) -> Option<String>) -> Vec<Uuid> {
        if self.state != State::Reconciling {
            return Vec::new();
        }
        self.target.partitions.keys().copied().filter(|id| name(*id).is_none()).collect()
    }

    /// Reports that the partitions were revoked and their offsets committed.
    pub fn revoked(&mut self, number: u64) {
        if let Some(work) = self.work.as_mut().filter(|work| work.number == number) {
            work.revoked = true;
        }
    }

    /// Reports that the new assignment was applied.
    pub fn assigned(&mut self) {
        if let Some(work) = self.work.take_if(|work| work.revoked) {
            self.current = work.local;
            self.state = State::Acknowledging;
        }
    }

    /// Tells the state machine that the consumer has dropped the partitions that it lost along with
    /// its group membership.
    pub fn released(&mut self) {
        if !std::mem::take(&mut self.losing) {
            return;
        }
        match self.state {
            State::Fenced | State::Stale if self.subscribed => self.join(),
            _ => self.restart(),
        }
    }

    /// The heartbeat task's next action.
    pub fn due(&mut self, now_ms: u64) -> Due {
        if !self.is_inside() {
            return Due::Nothing;
        }

        let patience = self.last_poll_ms.saturating_add(self.settings.max_poll_interval_ms);
        if now_ms > patience {
            let leave = self.leave_request();
            self.restart();
            (self.state, self.losing) = (State::Stale, true);
            return Due::Leave(leave);
        }

        if self.asked.is_some() {
            return Due::At(patience + 1);
        }
        let joining = self.state == State::Joining;
        let urgent = (joining && self.epoch == 0)
            || self.state == State::Acknowledging
            || self.sent.lacks(&self.interest);
        let next = if urgent { self.rest_until_ms } else { self.next_ms.max(self.rest_until_ms) };
        if now_ms < next {
            return Due::At(next.min(patience + 1));
        }

        let who =
            Identity { settings: &self.settings, member_id: &self.member_id, epoch: self.epoch };
        let request = self.sent.request(&who, joining, &self.interest, &self.current);
        if self.state == State::Acknowledging {
            self.settle();
        }

        self.next_ms = now_ms.saturating_add(self.interval_ms);
        self.number += 1;
        self.asked = Some(self.number);
        Due::Send(self.number, request)
    }

    fn settle(&mut self) {
        self.state = if self.current == self.target { State::Stable } else { State::Reconciling };
    }

    fn leave_request(&self) -> ConsumerGroupHeartbeatRequest {
        let is_static = self.settings.instance_id.is_some();
        let epoch = if is_static { LEAVE_STATIC_EPOCH } else { LEAVE_EPOCH };
        Identity { settings: &self.settings, member_id: &self.member_id, epoch }.bare()
    }

    /// Handles a heartbeat response.
    pub fn answered(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        response: &ConsumerGroupHeartbeatResponse,
    ) -> Option<Effect> {
        self.asked.take_if(|asked| *asked == number)?;
        let code = ErrorCode::from_code(response.error_code);
        if code.is_error() {
            return self.handle_heartbeat_error(
                code,
                response.error_message.clone(),
                now_ms,
                random,
            );
        }

        (self.failures, self.rest_until_ms) = (0, 0);
        if let Some(id) = response.member_id.as_ref().filter(|id| !id.is_empty()) {
            self.member_id.clone_from(id);
        }
        if response.member_epoch < 0 {
            return None;
        }
        self.epoch = response.member_epoch;

        // Schedule the next heartbeat with the coordinator's new interval, measured from when the
        // last heartbeat was sent.
        let made_ms = self.next_ms.saturating_sub(self.interval_ms);
        self.interval_ms = u64::try_from(response.heartbeat_interval_ms).unwrap_or(0).max(1);
        self.next_ms = made_ms.saturating_add(self.interval_ms);

        let assignment = response.assignment.as_ref()?;
        let mut partitions = Partitions::new();
        for topic in &assignment.topic_partitions {
            partitions.entry(topic.topic_id).or_default().extend(&topic.partitions);
        }
        if let Some(target) = self.target.next(partitions) {
            self.target = target;
        }

        if self.current != self.target {
            self.state = State::Reconciling;
        } else if matches!(self.state, State::Joining | State::Reconciling) {
            self.state = State::Stable;
        }
        None
    }

    fn handle_heartbeat_error(
        &mut self,
        code: ErrorCode,
        message: Option<String>,
        now_ms: u64,
        random: u64,
    ) -> Option<Effect> {
        self.sent = Sent::default();

        match code {
            ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId => {
                self.restart();
                (self.state, self.losing) = (State::Fenced, true);
                None
            }
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable => {
                self.rest(now_ms, random);
                Some(Effect::FindCoordinator)
            }
            ErrorCode::CoordinatorLoadInProgress => {
                self.rest(now_ms, random);
                None
            }
            ErrorCode::TopicAuthorizationFailed => {
                self.rest(now_ms, random);
                Some(Effect::Tell(Error::api(code, None)))
            }
            ErrorCode::UnsupportedVersion => {
                Some(self.give_up(Error::api(code, Some(NO_PROTOCOL.to_owned()))))
            }
            ErrorCode::InvalidRegularExpression => {
                let message = format!("{BAD_PATTERN}{}", message.unwrap_or_default());
                Some(self.give_up(Error::api(code, Some(message))))
            }
            ErrorCode::GroupAuthorizationFailed => {
                let message = format!("Not authorized to access group: {}", self.settings.group);
                Some(self.give_up(Error::api(code, Some(message))))
            }
            _ => Some(self.give_up(Error::api(code, message))),
        }
    }

    fn rest(&mut self, now_ms: u64, random: u64) {
        self.failures = self.failures.saturating_add(1);
        self.rest_until_ms = now_ms + self.settings.backoff.after(self.failures, random);
    }

    fn give_up(&mut self, error: Error) -> Effect {
        self.restart();
        (self.state, self.losing) = (State::Failed, true);
        Effect::Tell(error)
    }

    /// Handles a heartbeat that got no response.
    pub fn unanswered(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        error: Error,
    ) -> Option<Effect> {
        self.asked.take_if(|asked| *asked == number)?;
        self.sent = Sent::default();
        if error.kind() == ErrorKind::UnsupportedVersion {
            let told = match &self.interest.pattern {
                Some(_) if error.reason() == Some(&ErrorReason::PatternUnsupported) => error,
                _ => Error::new(ErrorKind::UnsupportedVersion, NO_PROTOCOL),
            };
            return Some(self.give_up(told));
        }
        if !error.retriable() {
            return Some(self.give_up(error));
        }
        self.rest(now_ms, random);
        Some(Effect::FindCoordinator)
    }

    /// Ends the membership. Returns the leave heartbeat, if the coordinator may know the member.
    pub fn leave(&mut self) -> Option<ConsumerGroupHeartbeatRequest> {
        let known = self.is_inside() && (self.epoch > 0 || self.asked.is_some());
        let request = known.then(|| self.leave_request());
        self.restart();
        (self.subscribed, self.losing) = (false, false);
        self.interest = Interest::default();
        self.state = State::Outside;
        request
    }
}
