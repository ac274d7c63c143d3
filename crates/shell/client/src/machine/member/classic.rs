//! A consumer in a group of the classic protocol (`ConsumerCoordinator`). `rebalance.rs` has
//! JoinGroup, SyncGroup and Heartbeat; this adds subscriptions, assignors, and the revocation of
//! partitions inside polls.
//!
//! | state | event | next |
//! | --- | --- | --- |
//! | `Outside` | subscribed, then a poll | `Preparing` |
//! | `Preparing` | partitions are revoked and committed (eager: all; cooperative: those of unsubscribed topics) | `Joining` |
//! | `Joining` | MEMBER_ID_REQUIRED | the same, under that id |
//! | `Joining` | a generation, as a follower / as the leader | `Syncing` / `Leading` |
//! | `Leading` | the partition counts are known | `Syncing` |
//! | `Syncing` | assignment | `Adopting` |
//! | `Syncing` | REBALANCE_IN_PROGRESS | `Joining` |
//! | `Adopting` | polls revoke (cooperative) and assign partitions | `Stable`; rejoins if any were revoked |
//! | `Stable` | REBALANCE_IN_PROGRESS, or topics or partition counts change; then a poll | `Preparing` |
//! | any of these | UNKNOWN_MEMBER_ID (new id), ILLEGAL_GENERATION (same id), no poll for `max.poll.interval.ms` | `Lost`: the next poll drops all partitions, then `Preparing` |
//! | any of these | FENCED_INSTANCE_ID, an unsupported protocol | `Failed` until the next subscription |
//! | any of these | the coordinator has moved, is loading or is unreachable | the same, after a back-off |
//! | any | the member leaves | `Outside`; responses to earlier requests are ignored |

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, TopicPartition};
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

use super::rebalance::{MemberSettings, Phase, Rebalancer, ResponseContext};
use super::{Effect, Todo};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::assignor::{Assignor, read_assignment, write_assignment};
use crate::machine::backoff::Backoff;

mod topics;

const GROUP_TYPE: &str = "consumer";

/// The member's fixed settings.
#[derive(Clone, Debug)]
pub struct Settings {
    /// `group.id`.
    pub group: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// `partition.assignment.strategy`, in order of preference.
    pub assignors: Vec<Assignor>,
    /// `session.timeout.ms`.
    pub session_timeout_ms: u64,
    /// `heartbeat.interval.ms`.
    pub heartbeat_ms: u64,
    /// `max.poll.interval.ms`, which is also the rebalance timeout.
    pub max_poll_interval_ms: u64,
    /// The back-off between retries of failed group requests, from `retry.backoff.ms` up to
    /// `retry.backoff.max.ms`.
    pub backoff: Backoff,
}

/// The membership state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The member is not in the group.
    Outside,
    /// The member revokes its partitions before joining.
    Preparing,
    /// The member sends JoinGroup.
    Joining,
    /// The member computes the assignment as the group leader.
    Leading,
    /// The member sends SyncGroup.
    Syncing,
    /// The member has received an assignment that a poll has not applied yet.
    Adopting,
    /// The member consumes its assigned partitions.
    Stable,
    /// The member was removed by the coordinator, or left after `max.poll.interval.ms` without a
    /// poll.
    Lost,
    /// The member was stopped by a fatal error.
    Failed,
}

/// A request that the classic group member needs its caller to send: JoinGroup, SyncGroup,
/// Heartbeat or a partition count lookup.
#[derive(Clone, Debug, PartialEq)]
pub enum Ask {
    /// Send JoinGroup, and pass the response to [`ClassicMember::joined`].
    Join(JoinGroupRequest),
    /// A lookup of these topics' partition counts. Pass the result to [`ClassicMember::counted`].
    Count(Vec<String>),
    /// Send SyncGroup, and pass the response to [`ClassicMember::synced`].
    Sync(SyncGroupRequest),
    /// Send Heartbeat, and pass the response to [`ClassicMember::beaten`].
    Heartbeat(HeartbeatRequest),
}

/// What the heartbeat task must do next for a classic group member: wait, send a request, or leave
/// the group.
#[derive(Clone, Debug, PartialEq)]
pub enum Due {
    /// No request is due until the member's state changes.
    Nothing,
    /// No request is due before this time.
    At(u64),
    /// Send this request, and pass its sequence number back with the response so that stale
    /// responses can be ignored.
    Ask(u64, Ask),
    /// `max.poll.interval.ms` has expired and the member has left. A static member sends no
    /// LeaveGroup request.
    Leave(Option<LeaveGroupRequest>),
}

/// A pending change of the member's partitions: either a new assignment that is being applied, or
/// the revocation that precedes a JoinGroup.
#[derive(Debug, Default)]
struct AssignmentChange {
    number: u64,
    target: Vec<TopicPartition>,
    /// Whether applying the assignment revokes any partition.
    gives_up: bool,
    revoked: bool,
    is_before_join: bool,
}

/// The state machine of a classic group member.
#[derive(Debug)]
pub struct ClassicMember {
    group: Rebalancer,
    assignors: Vec<Assignor>,
    rack: Option<String>,
    topics: Option<Vec<String>>,
    /// The subscription in the last JoinGroup request.
    joined_with: Vec<String>,
    losing: bool,
    /// The partitions that the member still owns while it rejoins the group. `remembered` is its
    /// previous assignment, for sticky assignors.
    owned: Vec<TopicPartition>,
    remembered: Vec<TopicPartition>,
    remembered_generation: i32,
    /// The partition count of each topic when this member computed the assignment as group leader.
    /// Topics that did not exist are only in `led_names`.
    led: Option<BTreeMap<String, i32>>,
    led_names: Vec<String>,
    /// The number of partitions that this member must get, if it is the group's only member and the
    /// coordinator has kept the assignment of its previous run.
    expected_partitions: Option<usize>,
    work: Option<AssignmentChange>,
    last_poll_ms: u64,
}

impl ClassicMember {
    /// Creates a member that has not joined yet.
    #[must_use]
    pub fn new(settings: Settings) -> ClassicMember {
        ClassicMember {
            group: Rebalancer::new(MemberSettings {
                group: settings.group,
                instance_id: settings.instance_id,
                protocol_type: GROUP_TYPE.to_owned(),
                session_timeout_ms: settings.session_timeout_ms,
                heartbeat_ms: settings.heartbeat_ms,
                rebalance_timeout_ms: settings.max_poll_interval_ms,
                backoff: settings.backoff,
            }),
            assignors: settings.assignors,
            rack: None,
            topics: None,
            joined_with: Vec::new(),
            losing: false,
            owned: Vec::new(),
            remembered: Vec::new(),
            remembered_generation: -1,
            led: None,
            led_names: Vec::new(),
            expected_partitions: None,
            work: None,
            last_poll_ms: 0,
        }
    }

    /// Sets the member's rack (`client.rack`), for the rack-aware assignors of other clients.
    #[must_use]
    pub fn in_rack(mut self, rack: &str) -> ClassicMember {
        self.rack = Some(rack.to_owned()).filter(|rack| !rack.is_empty());
        self
    }

    /// The membership state.
    #[must_use]
    pub fn state(&self) -> State {
        match (&self.work, self.group.phase()) {
            (Some(work), _) if work.is_before_join => State::Preparing,
            (Some(_), _) => State::Adopting,
            (None, Phase::Outside) => State::Outside,
            (None, Phase::Joining) => State::Joining,
            (None, Phase::Leading) => State::Leading,
            (None, Phase::Syncing) => State::Syncing,
            (None, Phase::Stable) => State::Stable,
            (None, Phase::Lost) => State::Lost,
            (None, Phase::Failed) => State::Failed,
        }
    }

    /// The generation and member id for requests; `None` outside the group.
    #[must_use]
    pub fn identity(&self) -> Option<(i32, &str)> {
        self.group.identity()
    }

    /// Whether the partitions were lost and the next poll has to report that.
    #[must_use]
    pub fn is_losing(&self) -> bool {
        self.losing
    }

    /// Whether a rebalance cannot continue until the application polls.
    #[must_use]
    pub fn awaits_poll(&self) -> bool {
        self.work.is_some() || self.state() == State::Stable && self.group.needs_rejoin()
    }

    fn is_cooperative(&self) -> bool {
        self.assignors.iter().all(|it| *it == Assignor::CooperativeSticky)
    }

    fn rejoin_if(&mut self, condition: bool) {
        if condition {
            self.group.set_needs_rejoin(true);
        }
    }

    /// Sets the subscribed topics, which must be sorted.
    pub fn subscribe(&mut self, topics: Vec<String>, now_ms: u64) {
        if self.topics.is_none() {
            self.last_poll_ms = now_ms;
        }
        self.rejoin_if(self.topics.as_ref() != Some(&topics));
        self.topics = Some(topics);
        if self.state() == State::Failed {
            self.group.reset(if self.losing { Phase::Lost } else { Phase::Outside });
            self.group.set_needs_rejoin(true);
        }
    }

    /// Resets the `max.poll.interval.ms` timer, during a poll.
    pub fn touched(&mut self, now_ms: u64) {
        self.last_poll_ms = self.last_poll_ms.max(now_ms);
    }

    /// Records a poll by the application, and returns the rebalance work that it must do with its
    /// `owned` partitions, such as revoking or assigning.
    pub fn polled(&mut self, now_ms: u64, owned: &[TopicPartition]) -> Todo {
        self.touched(now_ms);
        if self.losing {
            return Todo::Lose;
        }

        if let Some(work) = self.work.as_mut() {
            if !work.is_before_join && work.revoked {
                return Todo::Assign(work.target.clone());
            }
            if work.number > 0 {
                return Todo::Nothing;
            }

            work.number = self.group.next_number();
            // Remember whether the assignment revokes any partition: the member must then rejoin so
            // that it can be reassigned.
            work.gives_up = owned.iter().any(|key| !work.target.contains(key));
            return Todo::Revoke(work.number, work.target.clone());
        }

        let Some(topics) = self.topics.as_ref().filter(|_| self.group.needs_rejoin()) else {
            return Todo::Nothing;
        };
        if !matches!(self.state(), State::Outside | State::Stable | State::Lost) {
            return Todo::Nothing;
        }

        let keeps = self.is_cooperative();
        let wanted = |key: &&TopicPartition| keeps && topics.contains(&key.topic);
        let target: Vec<TopicPartition> = owned.iter().filter(wanted).cloned().collect();

        let number = self.group.next_number();
        self.group.set_needs_rejoin(false);
        self.owned.clone_from(&target);
        self.work = Some(AssignmentChange {
            number,
            target: target.clone(),
            is_before_join: true,
            ..AssignmentChange::default()
        });
        Todo::Revoke(number, target)
    }

    /// Reports that the partitions were revoked and their offsets committed.
    pub fn revoked(&mut self, number: u64) {
        let Some(work) = self.work.as_mut().filter(|work| work.number == number) else { return };
        work.revoked = true;
        if work.is_before_join {
            self.work = None;
            self.group.join();
        }
    }

    /// Reports that the new assignment was applied.
    pub fn assigned(&mut self) {
        let Some(work) = self.work.take_if(|work| work.revoked) else { return };
        self.rejoin_if(work.gives_up || self.topics.as_ref() != Some(&self.joined_with));
        self.remembered = work.target;
        self.remembered_generation = self.identity().map_or(-1, |(generation, _)| generation);
    }

    /// Tells the state machine that the consumer has dropped the partitions that it lost along with
    /// its group membership.
    pub fn released(&mut self) {
        self.losing = false;
        self.owned.clear();
    }

    fn forget_generation(&mut self) {
        self.work = None;
        self.led = None;
        self.led_names.clear();
        self.expected_partitions = None;
    }

    /// If the membership has ended, clears the generation and makes the next poll drop all
    /// partitions as lost.
    fn note_loss(&mut self) {
        if self.group.take_lost() {
            self.forget_generation();
            self.losing = true;
        }
    }

    /// The heartbeat task's next action.
    pub fn due(&mut self, now_ms: u64) -> Due {
        let phase = self.group.phase();
        let beats = phase == Phase::Stable;
        let patience = self.last_poll_ms.saturating_add(self.group.settings().rebalance_timeout_ms);
        if beats && now_ms > patience {
            let leave = self.group.leave_request("consumer poll timeout has expired.");
            self.group.lose(false);
            self.note_loss();
            return Due::Leave(leave);
        }

        let asks = matches!(phase, Phase::Joining | Phase::Leading | Phase::Syncing);
        if self.group.has_request_in_flight() || !(beats || asks) {
            return if beats { Due::At(patience + 1) } else { Due::Nothing };
        }

        let next = if beats {
            self.group.heartbeat_due_ms().min(patience + 1)
        } else {
            self.group.backoff_until_ms()
        };
        if now_ms < next {
            return Due::At(next);
        }

        let ask = match phase {
            Phase::Joining => Ask::Join(self.join_request()),
            Phase::Leading => Ask::Count(self.names()),
            Phase::Syncing => Ask::Sync(self.group.sync_request()),
            _ => Ask::Heartbeat(self.group.heartbeat_request()),
        };
        Due::Ask(self.group.begin_request(now_ms), ask)
    }

    fn join_request(&mut self) -> JoinGroupRequest {
        let topics = self.topics.clone().unwrap_or_default();
        let generation = self.remembered_generation;
        let rack = self.rack.as_deref();
        let protocols = self.assignors.iter().map(|assignor| {
            let reads = if *assignor == Assignor::Sticky { &self.remembered } else { &self.owned };
            let metadata = assignor.subscription_in(rack, &topics, reads, generation);
            JoinGroupRequestProtocol { name: assignor.name().to_owned(), metadata }
        });
        let request = self.group.join_request(protocols.collect());
        self.joined_with = topics;
        request
    }

    /// Handles the result of a JoinGroup request.
    pub fn joined(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        answer: Result<JoinGroupResponse>,
    ) -> Option<Effect> {
        self.group.end_request(number).then_some(())?;
        let effect = self.group.handle_join(ResponseContext { now_ms, random }, answer);
        if self.group.phase() != Phase::Joining {
            self.forget_generation();
        }
        self.note_loss();
        effect
    }

    /// Computes the assignment from the partition counts. `None` means that the lookup failed.
    pub fn counted(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        counts: Option<BTreeMap<String, i32>>,
    ) {
        if !self.group.end_request(number) {
            return;
        }
        let Some(counts) = counts else {
            self.group.back_off(ResponseContext { now_ms, random });
            return;
        };
        let answer = self.group.join_response().filter(|it| !it.skip_assignment);
        let assignor = answer.and_then(|it| Assignor::from_name(it.protocol_name.as_deref()?));
        let shares =
            assignor.map(|assignor| assignor.assign(&self.members(), &counts)).unwrap_or_default();
        let one = |(member_id, share): (String, Vec<TopicPartition>)| SyncGroupRequestAssignment {
            member_id,
            assignment: write_assignment(&share),
        };

        let is_kept = |it: &JoinGroupResponse| it.skip_assignment && it.members.len() == 1;
        let partitions = counts.values().map(|count| usize::try_from(*count).unwrap_or(0)).sum();
        self.expected_partitions =
            self.group.join_response().is_some_and(is_kept).then_some(partitions);
        self.led_names = self.names();
        self.led = Some(counts);
        self.group.assign(shares.into_iter().map(one).collect());
    }

    /// Handles the result of a SyncGroup request.
    pub fn synced(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        answer: Result<SyncGroupResponse>,
    ) -> Option<Effect> {
        self.group.end_request(number).then_some(())?;
        let assignment = self.group.handle_sync(ResponseContext { now_ms, random }, answer);
        let effect = match assignment.map(|bytes| read_assignment(&bytes)) {
            Ok(Some(mut target)) => {
                self.reject_outdated(&mut target);
                self.work = Some(AssignmentChange { target, ..AssignmentChange::default() });
                None
            }
            Ok(None) => self
                .group
                .fail(Error::new(ErrorKind::Protocol, "an assignment that cannot be read")),
            Err(effect) => effect,
        };
        self.note_loss();
        effect
    }

    /// A static member gets the assignment of its previous run without a rebalance, even if its
    /// subscription or the topics have changed since. It then drops the partitions that it no longer
    /// subscribes to, and rejoins.
    fn reject_outdated(&mut self, target: &mut Vec<TopicPartition>) {
        if self.group.settings().instance_id.is_none() {
            return;
        }

        let assigned = target.len();
        target.retain(|partition| self.joined_with.contains(&partition.topic));

        let is_incomplete = self.expected_partitions.is_some_and(|count| count != assigned);
        self.rejoin_if(is_incomplete || target.len() != assigned);
    }

    /// Handles the result of a heartbeat: the response's error code, or a failure.
    pub fn beaten(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        answer: Result<i16>,
    ) -> Option<Effect> {
        self.group.end_request(number).then_some(())?;
        let effect = self.group.handle_heartbeat(ResponseContext { now_ms, random }, answer);
        self.note_loss();
        effect
    }

    /// Updates the membership after the coordinator rejected an offset commit with `code`. Ignored
    /// unless `generation` is the current one.
    pub fn commit_refused(&mut self, generation: i32, code: ErrorCode) {
        if self.identity().is_none_or(|(current, _)| current != generation) {
            return;
        }
        match code {
            ErrorCode::UnknownMemberId => self.group.lose(false),
            ErrorCode::IllegalGeneration => self.group.lose(true),
            ErrorCode::RebalanceInProgress => self.group.set_needs_rejoin(true),
            ErrorCode::FencedInstanceId => {
                self.group.fail(Error::api(code, None));
            }
            _ => {}
        }
        self.note_loss();
    }

    /// Ends the membership. Returns the LeaveGroup request, if one is needed.
    pub fn leave(&mut self) -> Option<LeaveGroupRequest> {
        self.forget_generation();
        (self.topics, self.losing) = (None, false);
        self.group.leave("the consumer is being closed")
    }
}
