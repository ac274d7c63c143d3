//! A consumer in a group of the classic protocol (`ConsumerCoordinator`). `rebalance.rs` has JoinGroup, SyncGroup and
//! Heartbeat; this adds subscriptions, assignors, and the revocation of partitions inside polls.
//!
//! | state | event | next |
//! | --- | --- | --- |
//! | `Outside` | subscribed, then a poll | `Preparing` |
//! | `Preparing` | what has to be given up before is committed (eager: all; cooperative: topics nobody wants) | `Joining` |
//! | `Joining` | MEMBER_ID_REQUIRED | the same, under that id |
//! | `Joining` | generation, as one of many / as leader | `Syncing` / `Leading` |
//! | `Leading` | numbers of partitions are known | `Syncing` |
//! | `Syncing` | assignment | `Adopting` |
//! | `Syncing` | REBALANCE_IN_PROGRESS | `Joining` |
//! | `Adopting` | polls: gives up (cooperative), begins | `Stable`; joins again if something was given up |
//! | `Stable` | REBALANCE_IN_PROGRESS, other topics, other numbers of partitions; then a poll | `Preparing` |
//! | any of these | UNKNOWN_MEMBER_ID (another id), ILLEGAL_GENERATION (the same), not polled for `max.poll.interval.ms` | `Lost`: all is lost with the next poll, then `Preparing` |
//! | any of these | FENCED_INSTANCE_ID, a protocol that is not ours | `Failed` until there is another subscription |
//! | any of these | coordinator gone, loading, not reached | the same, after a pause |
//! | any | left | `Outside`; answers to what was asked before mean nothing |

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::{JoinGroupRequest, JoinGroupRequestProtocol};
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::LeaveGroupRequest;
use headwater_protocol::messages::sync_group_request::{SyncGroupRequest, SyncGroupRequestAssignment};
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use super::rebalance::{MemberSettings, Moment, Phase, Rebalancer};
use super::{Effect, Todo};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::assignor::{Assignor, read_assignment, write_assignment};
use crate::machine::backoff::Backoff;

mod topics;

const GROUP_TYPE: &str = "consumer";

/// What does not change.
#[derive(Clone, Debug)]
pub struct Settings {
    /// `group.id`.
    pub group: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// `partition.assignment.strategy`, best first.
    pub assignors: Vec<Assignor>,
    /// `session.timeout.ms`.
    pub session_timeout_ms: u64,
    /// `heartbeat.interval.ms`.
    pub heartbeat_ms: u64,
    /// `max.poll.interval.ms`, which the coordinator allows for joining, too.
    pub max_poll_interval_ms: u64,
    /// `retry.backoff.ms`, `retry.backoff.max.ms`.
    pub backoff: Backoff,
}

/// Where the member stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// Not in the group.
    Outside,
    /// Gives up what it may not have while it joins.
    Preparing,
    /// Asks for a generation.
    Joining,
    /// Shares out.
    Leading,
    /// Asks for its share.
    Syncing,
    /// Has a share that it does not read yet.
    Adopting,
    /// Reads its share.
    Stable,
    /// Put out, or left because nobody polled.
    Lost,
    /// Cannot be a member.
    Failed,
}

/// What is to be asked.
#[derive(Clone, Debug, PartialEq)]
pub enum Ask {
    /// The answer goes to [`ClassicMember::joined`].
    Join(JoinGroupRequest),
    /// How many partitions these topics have; the answer goes to [`ClassicMember::counted`].
    Count(Vec<String>),
    /// The answer goes to [`ClassicMember::synced`].
    Sync(SyncGroupRequest),
    /// The answer goes to [`ClassicMember::beaten`].
    Heartbeat(HeartbeatRequest),
}

/// What the task of heartbeats does next.
#[derive(Clone, Debug, PartialEq)]
pub enum Due {
    /// Nothing, until something changes.
    Nothing,
    /// Nothing before this moment.
    At(u64),
    /// This is to be asked; the answer comes back with the number.
    Ask(u64, Ask),
    /// Nobody polls: the member is out, and tells the coordinator unless it is a static one.
    Leave(Option<LeaveGroupRequest>),
}

/// A share that is being adopted, or what is given up before joining.
#[derive(Debug, Default)]
struct Work {
    number: u64,
    target: Vec<TopicPartition>,
    /// Something is given up on the way.
    gives_up: bool,
    revoked: bool,
    is_before_join: bool,
}

/// A member.
#[derive(Debug)]
pub struct ClassicMember {
    group: Rebalancer,
    assignors: Vec<Assignor>,
    rack: Option<String>,
    topics: Option<Vec<String>>,
    /// The subscription that was last joined with.
    joined_with: Vec<String>,
    losing: bool,
    /// What it reads while it joins, and what it read last, for assignors that keep it.
    owned: Vec<TopicPartition>,
    remembered: Vec<TopicPartition>,
    remembered_generation: i32,
    /// The leader's view of the topics when it shared them out, and their names, also of those that did not exist.
    led: Option<BTreeMap<String, i32>>,
    led_names: Vec<String>,
    work: Option<Work>,
    last_poll_ms: u64,
}

impl ClassicMember {
    /// Nobody's member yet.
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
            work: None,
            last_poll_ms: 0,
        }
    }

    /// The same member in this rack (`client.rack`), of which leaders of other clients may think when they share out.
    #[must_use]
    pub fn in_rack(mut self, rack: &str) -> ClassicMember {
        self.rack = Some(rack.to_owned()).filter(|rack| !rack.is_empty());
        self
    }

    /// Where it stands.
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

    /// Generation and id for requests, while it is a member.
    #[must_use]
    pub fn identity(&self) -> Option<(i32, &str)> {
        self.group.identity()
    }

    /// Whether what is read may be with others and the next poll says so.
    #[must_use]
    pub fn is_losing(&self) -> bool {
        self.losing
    }

    fn is_cooperative(&self) -> bool {
        self.assignors.iter().all(|it| *it == Assignor::CooperativeSticky)
    }

    fn rejoin_if(&mut self, condition: bool) {
        if condition {
            self.group.set_needs_rejoin(true);
        }
    }

    /// Wants these topics from now on; sorted.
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

    /// Somebody polls, or waits in a poll.
    pub fn touched(&mut self, now_ms: u64) {
        self.last_poll_ms = self.last_poll_ms.max(now_ms);
    }

    /// What a poll has to do, of who reads `owned`.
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
            // What is given up can be given to others: they wait for this member to join again.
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
        self.work = Some(Work { number, target: target.clone(), is_before_join: true, ..Work::default() });
        Todo::Revoke(number, target)
    }

    /// What was to be given up is given up and committed.
    pub fn revoked(&mut self, number: u64) {
        let Some(work) = self.work.as_mut().filter(|work| work.number == number) else { return };
        work.revoked = true;
        if work.is_before_join {
            self.work = None;
            self.group.join();
        }
    }

    /// What was to be read is read.
    pub fn assigned(&mut self) {
        let Some(work) = self.work.take_if(|work| work.revoked) else { return };
        self.rejoin_if(work.gives_up || self.topics.as_ref() != Some(&self.joined_with));
        self.remembered = work.target;
        self.remembered_generation = self.identity().map_or(-1, |(generation, _)| generation);
    }

    /// Nothing is read any more.
    pub fn released(&mut self) {
        self.losing = false;
        self.owned.clear();
    }

    fn forget_generation(&mut self) {
        self.work = None;
        self.led = None;
        self.led_names.clear();
    }

    /// If the membership has ended, the next poll gives up all partitions.
    fn note_loss(&mut self) {
        if self.group.take_lost() {
            self.forget_generation();
            self.losing = true;
        }
    }

    /// What the task of heartbeats has to do.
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

    /// A generation, or none.
    pub fn joined(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        answer: Result<JoinGroupResponse>,
    ) -> Option<Effect> {
        self.group.end_request(number).then_some(())?;
        let effect = self.group.handle_join(Moment { now_ms, random }, answer);
        if self.group.phase() != Phase::Joining {
            self.forget_generation();
        }
        self.note_loss();
        effect
    }

    /// The numbers of partitions, or none.
    pub fn counted(&mut self, number: u64, now_ms: u64, random: u64, counts: Option<BTreeMap<String, i32>>) {
        if !self.group.end_request(number) {
            return;
        }
        let Some(counts) = counts else {
            self.group.back_off(Moment { now_ms, random });
            return;
        };
        let answer = self.group.join_response().filter(|it| !it.skip_assignment);
        let assignor = answer.and_then(|it| Assignor::from_name(it.protocol_name.as_deref()?));
        let shares = assignor.map(|assignor| assignor.assign(&self.members(), &counts)).unwrap_or_default();
        let one = |(member_id, share): (String, Vec<TopicPartition>)| SyncGroupRequestAssignment {
            member_id,
            assignment: write_assignment(&share),
        };
        self.led_names = self.names();
        self.led = Some(counts);
        self.group.assign(shares.into_iter().map(one).collect());
    }

    /// A share, or none.
    pub fn synced(
        &mut self,
        number: u64,
        now_ms: u64,
        random: u64,
        answer: Result<SyncGroupResponse>,
    ) -> Option<Effect> {
        self.group.end_request(number).then_some(())?;
        let assignment = self.group.handle_sync(Moment { now_ms, random }, answer);
        let effect = match assignment.map(|bytes| read_assignment(&bytes)) {
            Ok(Some(target)) => {
                self.work = Some(Work { target, ..Work::default() });
                None
            }
            Ok(None) => self.group.fail(Error::new(ErrorKind::Protocol, "an assignment that cannot be read")),
            Err(effect) => effect,
        };
        self.note_loss();
        effect
    }

    /// The answer to a heartbeat: a code, or none.
    pub fn beaten(&mut self, number: u64, now_ms: u64, random: u64, answer: Result<i16>) -> Option<Effect> {
        self.group.end_request(number).then_some(())?;
        let effect = self.group.handle_heartbeat(Moment { now_ms, random }, answer);
        self.note_loss();
        effect
    }

    /// A commit in this generation was refused.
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

    /// The membership ends; what tells the coordinator, if it knows of the member.
    pub fn leave(&mut self) -> Option<LeaveGroupRequest> {
        self.forget_generation();
        (self.topics, self.losing) = (None, false);
        self.group.leave("the consumer is being closed")
    }
}
