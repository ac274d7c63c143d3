//! One share partition on its leader broker: the delivery state machine, protected by a briefly
//! held lock, and the requests that wait for it.
//!
//! Request handlers update the share partition's state machine directly, on the core that received
//! the request. Slow work, such as state writes, runs in the partition's background task
//! (`driver.rs`).
//!
//! Waiting ShareFetch requests form a queue. When records become available, only the first is
//! woken; it wakes the next after it has acquired records or ended. An acknowledgement therefore
//! costs the same with one consumer as with hundreds.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex};

use headwater_base::{ErrorCode, LeaderEpoch};
use headwater_runtime::sync::{Notify, lock, oneshot};
use headwater_share::{
    AckTicket, Acknowledgement, Action, Backoffs, DeadLetter, Now, PartitionStats, SessionKey,
    ShareError, SharePartition, SharePartitionKey, StateWrite,
};
use headwater_storage::partition::{ParkedFetch, Partition};

use super::{ShareContext, ShareSettings};

/// The time without a share fetch after which the share partition checks whether its offsets were
/// reset. A reset needs an empty group, and all members may have been evicted during that time.
const IDLE_MS: i64 = 3_000;

pub(crate) struct LeaderSharePartition {
    pub(crate) key: SharePartitionKey,
    pub(crate) log: Arc<Partition>,
    pub(super) leader_epoch: LeaderEpoch,
    pub(super) context: Arc<ShareContext>,
    /// Wakes the partition's task.
    pub(super) work: Notify,
    /// Wakes the share partition's task to check whether the group's offsets were reset.
    pub(super) check_due: Notify,
    state: Mutex<State>,
}

struct State {
    phase: Phase,
    /// Members that have fetched and whose sessions are open.
    members: BTreeSet<Arc<str>>,
    fetches: VecDeque<Arc<ParkedFetch>>,
    /// The records' redelivery back-offs, kept across reloads of the share partition. Set while it
    /// is loading, and again after it is closed as unused.
    kept: Option<KeptBackoffs>,
}

/// The redelivery back-offs kept while a share partition has no consumers. Without them, consumers
/// whose sessions are shorter than a record's back-off would never receive it.
pub(super) struct KeptBackoffs {
    /// The share state epoch in which the redelivery back-offs were saved. An offset reset bumps
    /// the epoch, which discards them.
    pub(super) state_epoch: i32,
    pub(super) backoffs: Backoffs,
}

enum Phase {
    Loading,
    Active(Box<Active>),
    /// The share partition is closed, and requests fail with this error.
    Closed(ErrorCode),
}

/// The in-memory state of a share partition after it was loaded from the share coordinator:
/// delivery states, settings and pending writes.
pub(super) struct Active {
    pub(super) machine: SharePartition,
    pub(super) settings: ShareSettings,
    state_epoch: i32,
    /// Whether the delivery-complete count still has to be written to the share coordinator. For an
    /// empty log, the start offset is first stored without that count, so that
    /// DescribeShareGroupOffsets omits the offset as Kafka does. The count is written with the
    /// first delivery, or when the last member leaves.
    pub(super) has_unstored_count: bool,
    /// Set when a member joins the share group: no records are acquired until the partition's task
    /// has checked for an offset reset.
    pub(super) awaits_reset_check: bool,
    /// The time of the last share fetch, in monotonic milliseconds.
    last_fetch_ms: Option<i64>,
    /// A share state write that is ready to send, and that the share partition's background task
    /// has not started yet.
    pub(super) write: Option<StateWrite>,
    pub(super) dead_letters: Option<Vec<DeadLetter>>,
    /// When the timer of the share partition's background task next fires, in monotonic
    /// milliseconds.
    pub(super) timer_ms: Option<i64>,
    acknowledgements: BTreeMap<AckTicket, oneshot::Sender<Result<(), ErrorCode>>>,
}

impl Active {
    pub(super) fn new(machine: SharePartition, settings: ShareSettings, state_epoch: i32) -> Self {
        let acknowledgements = BTreeMap::new();
        Self {
            machine,
            settings,
            state_epoch,
            has_unstored_count: false,
            awaits_reset_check: false,
            last_fetch_ms: None,
            write: None,
            dead_letters: None,
            timer_ms: None,
            acknowledgements,
        }
    }

    pub(super) fn store_count(&mut self) {
        if std::mem::take(&mut self.has_unstored_count) {
            self.machine.store_start_offset();
        }
    }

    /// Processes the state machine's pending actions: queues state writes and dead letters, and
    /// completes acknowledgements. Returns whether the partition's task has new work.
    pub(super) fn drain(&mut self, now: Now) -> bool {
        while let Some(action) = self.machine.next_action() {
            match action {
                Action::WriteState(write) => self.write = Some(write),
                Action::WriteDeadLetters(letters) => self.dead_letters = Some(letters),
                Action::Respond(ticket, outcome) => {
                    if let Some(sender) = self.acknowledgements.remove(&ticket) {
                        // Ignore a failure to send the acknowledgement result: the client's
                        // connection may have closed.
                        let _ = sender.send(outcome);
                    }
                }
            }
        }
        let is_earlier = |due_ms: i64| self.timer_ms.is_none_or(|timer_ms| due_ms < timer_ms);
        self.write.is_some()
            || self.dead_letters.is_some()
            || self.machine.next_deadline_ms(now).is_some_and(is_earlier)
    }
}

/// The outcome of the acknowledgements for one partition, which may have to wait for the share
/// coordinator.
pub(crate) enum PendingAcknowledgement {
    Done(Result<(), ShareError>),
    Writing(oneshot::Receiver<Result<(), ErrorCode>>),
}

impl PendingAcknowledgement {
    pub(crate) async fn outcome(self) -> Result<(), ShareError> {
        match self {
            Self::Done(outcome) => outcome,
            Self::Writing(written) => written
                .await
                .unwrap_or(Err(ErrorCode::NotLeaderOrFollower))
                .map_err(ShareError::from),
        }
    }
}

impl State {
    fn wake_first_fetch(&mut self) {
        if !self.fetches.is_empty()
            && matches!(
                &self.phase, Phase::Active(active) if active.machine.fetch_position().is_some()
            )
            && let Some(fetch) = self.fetches.pop_front()
        {
            fetch.progress.notify_one();
        }
    }

    fn close(&mut self, error: ErrorCode) {
        if !matches!(self.phase, Phase::Closed(_)) {
            self.phase = Phase::Closed(error);
        }
        self.fetches.drain(..).for_each(|fetch| fetch.progress.notify_one());
    }
}

impl LeaderSharePartition {
    pub(super) fn new(
        context: Arc<ShareContext>,
        session: &SessionKey,
        log: Arc<Partition>,
        kept: Option<KeptBackoffs>,
    ) -> Self {
        let key = SharePartitionKey {
            group: Arc::clone(&session.group),
            topic_id: log.id.topic_id,
            partition: log.id.partition,
        };
        let members = BTreeSet::from([Arc::clone(&session.member)]);
        let state =
            Mutex::new(State { phase: Phase::Loading, members, fetches: VecDeque::new(), kept });
        Self {
            key,
            leader_epoch: log.leader_epoch(),
            log,
            context,
            work: Notify::new(),
            check_due: Notify::new(),
            state,
        }
    }

    pub(super) fn now(&self) -> Now {
        let runtime = &self.context.server.runtime;
        Now {
            monotonic_ms: runtime.now().as_millis().cast_signed(),
            wall_ms: runtime.wall_clock_ms(),
        }
    }

    /// The group's current settings for this partition.
    pub(super) fn settings(&self) -> ShareSettings {
        let server = &self.context.server;
        ShareSettings::of(&server.image(), &server.config.groups().share, &self.key.group)
            .for_topic(&self.log.name.topic, self.key.topic_id)
    }

    /// Whether this share partition belongs to the given replica and its current leader epoch.
    pub(super) fn serves(&self, log: &Arc<Partition>) -> bool {
        Arc::ptr_eq(&self.log, log) && log.leader_epoch() == self.leader_epoch
    }

    /// Applies `change` to the share partition's state machine under its lock. `change` also
    /// returns whether records may have become available to a waiting fetch.
    ///
    /// # Errors
    /// Why the partition is closed. While it loads the result is `None`.
    pub(super) fn step<T>(
        &self,
        change: impl FnOnce(&mut Active, Now) -> (T, bool),
    ) -> Result<Option<T>, ErrorCode> {
        let mut state = lock(&self.state);
        let active = match &mut state.phase {
            Phase::Loading => return Ok(None),
            Phase::Closed(error) => return Err(*error),
            Phase::Active(active) => active,
        };
        let now = self.now();
        let (result, wakes) = change(active, now);
        if active.drain(now) {
            self.work.notify_one();
        }
        if wakes {
            state.wake_first_fetch();
        }
        Ok(Some(result))
    }

    pub(super) fn activate(&self, mut active: Active) {
        let mut state = lock(&self.state);
        if matches!(state.phase, Phase::Loading) {
            if let Some(kept) =
                state.kept.take().filter(|kept| kept.state_epoch == active.state_epoch)
            {
                active.machine.resume_backoffs(kept.backoffs);
            }
            state.phase = Phase::Active(Box::new(active));
            state.wake_first_fetch();
        }
    }

    /// Fails all waiting and later requests.
    pub(super) fn close(&self, error: ErrorCode) {
        lock(&self.state).close(error);
        self.work.notify_one();
    }

    /// Closes the partition if it has no members and nothing left to write. Returns whether it is
    /// closed.
    pub(super) fn close_if_unused(&self) -> bool {
        let mut state = lock(&self.state);
        let State { phase, members, kept, .. } = &mut *state;
        match phase {
            Phase::Closed(_) => return true,
            _ if !members.is_empty() => return false,
            Phase::Loading => {}
            Phase::Active(active) => {
                active.store_count();
                active.drain(self.now());
                if active.write.is_some() || active.dead_letters.is_some() {
                    self.work.notify_one();
                    return false;
                }
                let state_epoch = active.state_epoch;
                *kept = active
                    .machine
                    .backoffs()
                    .map(|backoffs| KeptBackoffs { state_epoch, backoffs });
            }
        }
        state.close(ErrorCode::NotLeaderOrFollower);
        true
    }

    pub(super) fn has_kept_backoffs(&self) -> bool {
        lock(&self.state).kept.is_some()
    }

    /// Takes the redelivery back-offs out of a closed share partition, so that they still apply
    /// when it is loaded again. Also wakes its old task, so that it exits.
    pub(super) fn take_kept_backoffs(&self) -> Option<KeptBackoffs> {
        let kept = lock(&self.state).kept.take();
        self.work.notify_one();
        kept
    }

    /// Registers a member's fetch from this share partition. A new member, or a fetch after an idle
    /// period, triggers a check for an offset reset. Returns false if the share partition is
    /// closed.
    pub(super) fn join(&self, member: &Arc<str>) -> bool {
        let mut state = lock(&self.state);
        let is_new = !state.members.contains(member) && state.members.insert(Arc::clone(member));
        if let Phase::Active(active) = &mut state.phase {
            let now_ms = self.now().monotonic_ms;
            let was_idle = active
                .last_fetch_ms
                .replace(now_ms)
                .is_none_or(|last_ms| now_ms - last_ms >= IDLE_MS);
            // Only a new member makes fetches wait until the broker has checked whether the group's
            // offsets were reset. If they also waited after each idle period, a slow member with
            // `fetch.max.wait.ms=0` would never get records.
            active.awaits_reset_check |= is_new;
            if is_new || was_idle {
                self.check_due.notify_one();
            }
        }
        !matches!(state.phase, Phase::Closed(_))
    }

    pub(super) fn members(&self) -> Vec<Arc<str>> {
        lock(&self.state).members.iter().cloned().collect()
    }

    /// Releases the records of a member whose session has ended.
    pub(super) fn leave(&self, member: &str) {
        // Ignore the error of a closed share partition, which has no acquired records to release.
        let _ = self.step(|active, _| (active.machine.release_member(member), true));
        let mut state = lock(&self.state);
        if state.members.remove(member) && state.members.is_empty() {
            self.work.notify_one();
        }
    }

    /// Applies valid acknowledgements of a member.
    pub(crate) fn acknowledge(
        &self,
        member: &str,
        batches: &[Acknowledgement],
    ) -> PendingAcknowledgement {
        let stepped = self.step(|active, now| {
            let pending = match active.machine.acknowledge(now, member, batches) {
                Err(error) => return (PendingAcknowledgement::Done(Err(error)), false),
                Ok(None) => PendingAcknowledgement::Done(Ok(())),
                Ok(Some(ticket)) => {
                    let (sender, written) = oneshot::channel();
                    active.acknowledgements.insert(ticket, sender);
                    PendingAcknowledgement::Writing(written)
                }
            };
            self.context.metrics.count(batches);
            // Do not wake waiting fetches yet: released records become available only after the
            // share state write completes.
            (pending, false)
        });
        let pending = stepped.and_then(|pending| pending.ok_or(ErrorCode::InvalidRecordState));
        pending.unwrap_or_else(|error| PendingAcknowledgement::Done(Err(error.into())))
    }

    /// Adds a fetch to the partition's wait queue, unless it is already queued.
    pub(super) fn park(&self, fetch: &Arc<ParkedFetch>) {
        let mut state = lock(&self.state);
        if !state.fetches.iter().any(|parked| Arc::ptr_eq(parked, fetch)) {
            state.fetches.push_back(Arc::clone(fetch));
        }
    }

    /// Removes a finished fetch from the wait queue and wakes the next one, because this one may
    /// not have acquired the records that it was woken for.
    pub(crate) fn unpark(&self, fetch: &Arc<ParkedFetch>) {
        self.log.unpark(fetch);
        let mut state = lock(&self.state);
        state.fetches.retain(|parked| !Arc::ptr_eq(parked, fetch));
        state.wake_first_fetch();
    }

    /// The share partition's statistics; `None` unless it is loaded.
    pub(crate) fn stats(&self) -> Option<PartitionStats> {
        match &lock(&self.state).phase {
            Phase::Active(active) => Some(active.machine.stats()),
            Phase::Loading | Phase::Closed(_) => None,
        }
    }
}
