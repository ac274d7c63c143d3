//! A consumer's group membership: the state machine for the configured `group.protocol`, and the
//! rebalance steps that run when the application polls.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::rc::Rc;

use headwater_base::{TopicPartition, Uuid};
use headwater_runtime::sync::Notify;
use headwater_runtime::{Runtime, Tick};

use super::super::config::{ConsumerConfig, GroupProtocol};
use super::super::state::DeferredWork;
use super::super::subscribe::Subscription;
use super::super::{ConsumerEvent, Core};
use super::{LeaveRequest, RebalanceListener, task};
use crate::machine::member::Todo;
use crate::machine::member::classic::{self, ClassicMember};
use crate::machine::member::consumer::{self, ConsumerMember, Interest};

/// The application's subscription and rebalance listener.
#[derive(Default)]
pub(in super::super) struct Membership {
    pub(in super::super) subscription: Option<Subscription>,
    pub(in super::super) listener: Option<Box<dyn RebalanceListener>>,
    /// A counter that is incremented on each subscribe call, so that lookup results for an earlier
    /// subscription can be discarded.
    pub(in super::super) subscribed: u64,
    pub(super) interrupted: Option<Interrupted>,
}

/// The step at which a rebalance is suspended while the program handles an event.
pub(super) enum Interrupted {
    BeforeFetch,
    /// The rebalance is suspended before a revocation; the fields are those of [`Todo::Revoke`].
    BeforeRevocation(u64, Vec<TopicPartition>),
}

/// A group member that uses the classic or the consumer protocol.
pub(in super::super) enum Member {
    Classic(ClassicMember),
    Consumer(ConsumerMember),
}

impl Member {
    /// The generation or member epoch, and the member id; `None` outside the group.
    pub(in super::super) fn identity(&self) -> Option<(i32, &str)> {
        match self {
            Member::Classic(it) => it.identity(),
            Member::Consumer(it) => it.identity(),
        }
    }

    pub(in super::super) fn is_losing(&self) -> bool {
        match self {
            Member::Classic(it) => it.is_losing(),
            Member::Consumer(it) => it.is_losing(),
        }
    }

    pub(in super::super) fn touched(&mut self, now_ms: u64) {
        match self {
            Member::Classic(it) => it.touched(now_ms),
            Member::Consumer(it) => it.touched(now_ms),
        }
    }

    fn revoked(&mut self, number: u64) {
        match self {
            Member::Classic(it) => it.revoked(number),
            Member::Consumer(it) => it.revoked(number),
        }
    }

    fn assigned(&mut self) {
        match self {
            Member::Classic(it) => it.assigned(),
            Member::Consumer(it) => it.assigned(),
        }
    }

    fn released(&mut self) {
        match self {
            Member::Classic(it) => it.released(),
            Member::Consumer(it) => it.released(),
        }
    }

    pub(super) fn leave(&mut self) -> Option<LeaveRequest> {
        match self {
            Member::Classic(it) => it.leave().map(LeaveRequest::Classic),
            Member::Consumer(it) => it.leave().map(LeaveRequest::Modern),
        }
    }
}

/// The member state machine and the state shared by its tasks.
pub(in super::super) struct Group {
    member: RefCell<Member>,
    /// Wakes the heartbeat task.
    pub(super) beat: Notify,
    beats: Cell<bool>,
    /// The time of the next metadata refresh for the subscribed topics.
    pub(super) next_look: Cell<Tick>,
    /// Consecutive metadata refreshes that failed or lacked a subscribed topic.
    pub(super) missed: Cell<u32>,
    pub(super) learning: Cell<bool>,
}

impl Deref for Group {
    type Target = RefCell<Member>;

    fn deref(&self) -> &RefCell<Member> {
        &self.member
    }
}

impl Group {
    /// Creates the group membership state; `None` without a `group.id`.
    pub(in super::super) fn new(runtime: &Runtime, config: &ConsumerConfig) -> Option<Group> {
        let group = config.group.clone()?;
        let member = match config.protocol {
            GroupProtocol::Classic => {
                let settings = classic::Settings {
                    group,
                    instance_id: config.instance_id.clone(),
                    assignors: config.assignors.clone(),
                    session_timeout_ms: config.session_timeout_ms,
                    heartbeat_ms: config.heartbeat_ms,
                    max_poll_interval_ms: config.max_poll_interval_ms,
                    backoff: config.client.retry_backoff,
                };
                Member::Classic(ClassicMember::new(settings).in_rack(&config.rack))
            }
            GroupProtocol::Consumer => {
                let settings = consumer::Settings {
                    group,
                    instance_id: config.instance_id.clone(),
                    rack: Some(config.rack.clone()).filter(|rack| !rack.is_empty()),
                    assignor: config.remote_assignor.clone(),
                    max_poll_interval_ms: config.max_poll_interval_ms,
                    backoff: config.client.retry_backoff,
                };
                let id = Uuid::from_random(runtime.random_u64(), runtime.random_u64());
                Member::Consumer(ConsumerMember::new(settings, id))
            }
        };

        Some(Group {
            member: RefCell::new(member),
            beat: Notify::new(),
            beats: Cell::new(false),
            next_look: Cell::new(Tick::default()),
            missed: Cell::new(0),
            learning: Cell::new(false),
        })
    }

    /// Wakes the heartbeat task.
    pub(in super::super) fn wake(&self) {
        self.beat.notify_one();
    }

    /// Sets the subscribed topic names.
    pub(super) fn want(&self, topics: Vec<String>, now: Tick) {
        match &mut *self.member.borrow_mut() {
            Member::Classic(it) => it.subscribe(topics, now.as_millis()),
            Member::Consumer(it) => {
                it.subscribe(Interest { topics, pattern: None }, now.as_millis())
            }
        }
    }
}

impl Core {
    pub(in super::super) fn join_group(
        self: &Rc<Self>,
        group: &Group,
        subscription: &Subscription,
    ) {
        let now = self.cluster.now();
        match subscription {
            Subscription::Names(topics) => group.want(topics.clone(), now),
            Subscription::Pattern(pattern) => {
                if let Member::Consumer(it) = &mut *group.borrow_mut() {
                    let interest = Interest { topics: Vec::new(), pattern: Some(pattern.clone()) };
                    it.subscribe(interest, now.as_millis());
                }
            }
            // For a client-side pattern, do nothing yet: the member joins once a metadata refresh
            // has found the matching topics.
            Subscription::Matching(_) => {}
        }
        group.next_look.set(now);
        group.missed.set(0);
        if !group.beats.replace(true) {
            self.cluster
                .runtime()
                .spawn_detached("consumer-heartbeat", task::run_heartbeats(self.clone()));
        }
        group.wake();
    }

    /// Runs the rebalance steps of a poll: applies assignments, drops lost partitions and starts
    /// joins. With `reports_events` it returns at the first event, and the next call resumes there.
    pub(in super::super) fn run_rebalance_steps(
        self: &Rc<Self>,
        reports_events: bool,
    ) -> Option<ConsumerEvent> {
        let group = self.member.as_ref().filter(|_| self.is_subscribed())?;
        let interrupted = self.membership.borrow_mut().interrupted.take();
        match interrupted {
            Some(Interrupted::BeforeFetch) => {
                self.state
                    .borrow_mut()
                    .partitions
                    .values_mut()
                    .for_each(|it| it.hold = DeferredWork::Nothing);
                self.wake.notify_one();
            }
            // Resume the suspended revocation, unless the partitions were lost meanwhile.
            Some(Interrupted::BeforeRevocation(number, target)) if !group.borrow().is_losing() => {
                self.revoke_except(group, number, &target);
            }
            _ => {}
        }

        let event = loop {
            let event = match self.todo(group) {
                Todo::Nothing => break None,
                Todo::Lose => {
                    let lost = self.assignment();
                    self.lose_all();
                    group.borrow_mut().released();
                    (!lost.is_empty()).then_some(ConsumerEvent::Lost(lost))
                }
                Todo::Revoke(number, target) => {
                    self.begin_revocation(group, number, target, reports_events)
                }
                Todo::Assign(target) => Some(self.adopt(group, target, reports_events)),
            };
            if reports_events && event.is_some() {
                break event;
            }
        };

        group.wake();
        event
    }

    fn begin_revocation(
        self: &Rc<Self>,
        group: &Group,
        number: u64,
        target: Vec<TopicPartition>,
        reports_events: bool,
    ) -> Option<ConsumerEvent> {
        let (_, gone) = self.split_assignment(&target);
        if gone.is_empty() || !reports_events {
            self.revoke_except(group, number, &target);
            return None;
        }
        self.membership.borrow_mut().interrupted =
            Some(Interrupted::BeforeRevocation(number, target));
        Some(ConsumerEvent::Revoking(gone))
    }

    fn adopt(
        &self,
        group: &Group,
        target: Vec<TopicPartition>,
        reports_events: bool,
    ) -> ConsumerEvent {
        let added: Vec<TopicPartition> = {
            let state = &mut *self.state.borrow_mut();
            let added: Vec<_> =
                target.iter().filter(|key| !state.partitions.contains_key(key)).cloned().collect();
            state.partitions.replace(target);
            if reports_events {
                for key in &added {
                    let it = state.partitions.get_mut(key).expect("it has just been assigned");
                    it.hold = DeferredWork::Everything;
                }
                self.membership.borrow_mut().interrupted = Some(Interrupted::BeforeFetch);
            }
            added
        };
        group.borrow_mut().assigned();
        self.counters.borrow_mut().rebalances += 1;
        self.with_listener(|listener| listener.assigned(&added));
        self.wake.notify_one();
        ConsumerEvent::Assigned(added)
    }

    /// Splits the current assignment into the partitions that are in `target` and those that are
    /// not.
    fn split_assignment(
        &self,
        target: &[TopicPartition],
    ) -> (Vec<TopicPartition>, Vec<TopicPartition>) {
        let target: BTreeSet<&TopicPartition> = target.iter().collect();
        self.assignment().into_iter().partition(|key| target.contains(key))
    }

    fn todo(&self, group: &Group) -> Todo {
        let now_ms = self.cluster.now().as_millis();
        match &mut *group.borrow_mut() {
            Member::Classic(it) => it.polled(now_ms, &self.assignment()),
            Member::Consumer(it) => {
                let names = self.topic_names();
                it.polled(now_ms, |id| names.get(&id).cloned())
            }
        }
    }

    /// Revokes the partitions that are not in `target` and commits their offsets in the background.
    fn revoke_except(self: &Rc<Self>, group: &Group, number: u64, target: &[TopicPartition]) {
        let (kept, gone) = self.split_assignment(target);
        let offsets = self.revoke(&gone, kept);
        if offsets.is_empty() {
            group.borrow_mut().revoked(number);
            return;
        }
        let core = self.clone();
        self.cluster.runtime().spawn_detached("consumer-commit", async move {
            if let Err(error) = core.commit(offsets, true, Tick::NEVER).await {
                tracing::warn!(%error, "cannot commit the offsets of revoked partitions");
            }
            if let Some(group) = &core.member {
                group.borrow_mut().revoked(number);
                group.wake();
            }
            core.arrived.notify_waiters();
        });
    }

    pub(super) fn topic_names(&self) -> BTreeMap<Uuid, String> {
        let metadata = self.cluster.inner.metadata.borrow();
        metadata.topics().map(|topic| (topic.id, topic.name.clone())).collect()
    }
}
