//! Tells fetch sessions and replica fetchers which of their idle partitions have changed, so that
//! a fetch need not visit the others.
//!
//! A reader that finds a partition idle leaves a [`Watch`] on it. Each release of the partition's
//! lock compares the state with what the watches have seen, so no code that changes a partition
//! has to remember them.
//!
//! # Invariants
//! - While the lock is free, the condition of every watch in the partition's list holds.
//! - A watch reports at most once, and does so before the lock is released.
//! - A follower counts as caught up at each fetch of its session while its watch lasts, exactly as
//!   if that fetch had visited the partition.
//!
//! # Not here
//! What changes without the lock: ACLs and the free space of a log directory. Their readers check
//! them for each fetch. The partitions of a failed directory are closed, which takes the lock.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use headwater_base::{LeaderEpoch, NodeId, Offset, planted};
use headwater_replica::Progress;
use headwater_runtime::sync::lock;

use super::{FollowerPosition, ParkedFetch, Partition, ReadRequest, Role, State};

/// The end time of a watch that has not ended.
const NOT_ENDED: i64 = i64::MAX;

/// Collects the changes of the partitions that one fetch session or replica fetcher watches.
#[derive(Debug, Default)]
pub struct Watcher {
    changes: Mutex<Changes>,
    /// The monotonic time of the session's latest Fetch request.
    fetched_ms: AtomicI64,
}

#[derive(Debug, Default)]
struct Changes {
    tokens: Vec<u64>,
    parked: Option<Arc<ParkedFetch>>,
}

impl Watcher {
    /// Creates a watch that reports `token`. It has no effect until a partition gets its
    /// [link](Watch::link).
    #[must_use]
    pub fn watch(self: &Arc<Self>, token: u64) -> Watch {
        Watch(Arc::new(WatchLink {
            watcher: Arc::clone(self),
            token,
            is_silent: AtomicBool::new(false),
            ended_ms: AtomicI64::new(NOT_ENDED),
        }))
    }

    /// Records a Fetch request that covers every watched partition.
    pub fn fetched(&self, now_ms: i64) {
        self.fetched_ms.store(now_ms, Ordering::SeqCst);
    }

    /// Returns the tokens of the partitions that have changed since the last call. The next change
    /// wakes `park`. Another fetch that was waiting for it is woken now.
    pub fn take_changes(&self, park: Option<&Arc<ParkedFetch>>) -> Vec<u64> {
        let mut changes = lock(&self.changes);
        let tokens = std::mem::take(&mut changes.tokens);
        let replaced = std::mem::replace(&mut changes.parked, park.cloned());
        drop(changes);

        if let Some(replaced) = replaced
            && park.is_none_or(|park| !Arc::ptr_eq(park, &replaced))
        {
            replaced.progress.notify_one();
        }
        tokens
    }
}

/// A watcher's interest in one partition. Dropping it ends the watch without taking a lock.
#[derive(Debug)]
pub struct Watch(Arc<WatchLink>);

impl Watch {
    /// The part of the watch that is given to the partition.
    #[must_use]
    pub fn link(&self) -> Arc<WatchLink> {
        Arc::clone(&self.0)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.0.ended_ms.store(self.0.watcher.fetched_ms.load(Ordering::SeqCst), Ordering::SeqCst);
    }
}

/// A partition's reference to a [`Watch`].
#[derive(Debug)]
pub struct WatchLink {
    watcher: Arc<Watcher>,
    token: u64,
    is_silent: AtomicBool,
    /// The time of the last fetch that covered the partition, once the watch has ended.
    ended_ms: AtomicI64,
}

impl WatchLink {
    /// Whether a partition has this link, and has not reported a change.
    #[must_use]
    pub fn is_silent(&self) -> bool {
        self.is_silent.load(Ordering::SeqCst) && !self.has_ended()
    }

    fn has_ended(&self) -> bool {
        self.ended_ms.load(Ordering::SeqCst) != NOT_ENDED
    }

    /// The time of the latest fetch that has covered the partition.
    fn fetched_ms(&self) -> i64 {
        // A session ends its watches before it records a fetch, so read in the opposite order.
        let latest_ms = self.watcher.fetched_ms.load(Ordering::SeqCst);
        latest_ms.min(self.ended_ms.load(Ordering::SeqCst))
    }

    /// Reports a change, and returns the fetch that must be woken.
    fn report(&self) -> Option<Arc<ParkedFetch>> {
        self.is_silent.store(false, Ordering::SeqCst);
        let mut changes = lock(&self.watcher.changes);
        changes.tokens.push(self.token);
        changes.parked.take()
    }
}

/// A fetch of one partition, and what its reader has last been told.
#[derive(Clone, Copy, Debug)]
pub struct IdleFetch {
    /// The read that the fetch would make.
    pub request: ReadRequest,
    /// The high watermark in the last response.
    pub high_watermark: Offset,
    /// The log start offset in the last response.
    pub log_start_offset: Offset,
    /// The follower that fetches, and the progress that it reports.
    pub follower: Option<(NodeId, Progress)>,
}

/// What a watch requires beyond an unchanged [`Observed`].
#[derive(Clone, Copy)]
enum Condition {
    Consumer,
    /// On the leader: another fetch from this follower would change nothing.
    Follower(NodeId, Progress),
    /// On a follower: its next fetch in this epoch would have this position.
    Position(LeaderEpoch, FollowerPosition),
}

/// The state that decides the result of a read which finds no records.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Observed {
    role: Role,
    awaits_remote_log: bool,
    truncations: u64,
    latest_epoch: Option<LeaderEpoch>,
    log_start: Offset,
    local_start: Offset,
    log_end: Offset,
    high_watermark: Offset,
    last_stable: Offset,
}

/// The watches on one partition.
#[derive(Default)]
pub(super) struct Watches {
    links: Vec<(Arc<WatchLink>, Condition)>,
    /// The state at the last release of the lock, unless `links` is empty.
    observed: Option<Observed>,
}

impl Partition {
    /// Whether `fetch` would return nothing new, wait for no sync, and tell the leader nothing new.
    #[must_use]
    pub fn is_idle_for(&self, fetch: &IdleFetch) -> bool {
        self.state().is_idle_for(self, fetch)
    }

    /// Reports to the watch as soon as the partition may not be [idle](Self::is_idle_for) for
    /// `fetch`, which can be at once.
    pub fn watch(&self, link: Arc<WatchLink>, fetch: &IdleFetch) {
        let mut state = self.state();
        if !state.is_idle_for(self, fetch) {
            state.woken.0.extend(link.report());
            return;
        }

        let condition = match fetch.follower {
            Some((node, progress)) => Condition::Follower(node, progress),
            None => Condition::Consumer,
        };
        state.add_watch(link, condition);
    }

    /// If this follower has nothing to do but wait for records at `position`, returns a watch that
    /// reports `token` as soon as that may no longer be so.
    #[must_use]
    pub fn watch_position(
        &self,
        epoch: LeaderEpoch,
        position: FollowerPosition,
        watcher: &Arc<Watcher>,
        token: u64,
    ) -> Option<Watch> {
        let mut state = self.state();
        if self.idle_position(&state, epoch) != Some(position) {
            return None;
        }

        let watch = watcher.watch(token);
        state.add_watch(watch.link(), Condition::Position(epoch, position));
        Some(watch)
    }
}

impl State {
    fn is_idle_for(&self, partition: &Partition, fetch: &IdleFetch) -> bool {
        let told = (fetch.high_watermark, fetch.log_start_offset);
        self.reads_nothing(partition, &fetch.request)
            && (self.high_watermark, self.log.log_start_offset()) == told
            && fetch.follower.is_none_or(|(node, progress)| self.is_follower_idle(node, progress))
    }

    fn is_follower_idle(&self, node: NodeId, progress: Progress) -> bool {
        progress.end_offset == self.log.log_end_offset()
            && self.leading.as_ref().is_some_and(|leading| leading.is_idle(node, progress))
    }

    fn observed(&self) -> Observed {
        Observed {
            role: self.role,
            awaits_remote_log: self.awaits_remote_log,
            truncations: self.truncations,
            latest_epoch: self.log.latest_epoch(),
            log_start: self.log.log_start_offset(),
            local_start: self.log.local_start_offset(),
            log_end: self.log.log_end_offset(),
            high_watermark: self.high_watermark,
            last_stable: self.log.last_stable_offset(self.high_watermark),
        }
    }

    fn add_watch(&mut self, link: Arc<WatchLink>, condition: Condition) {
        if self.watches.links.is_empty() {
            self.watches.observed = Some(self.observed());
        }
        link.is_silent.store(true, Ordering::SeqCst);
        self.watches.links.push((link, condition));
    }

    /// Removes the watches that have ended, and reports to those whose condition may have.
    fn check_watches(&mut self, partition: &Partition, woken: &mut Woken) {
        let mut now = self.observed();
        let before = self.watches.observed.replace(now).expect("it is set with the first watch");
        planted!(
            partition.settings.load().planted,
            MissedWakeUp,
            (now.high_watermark, now.last_stable) = (before.high_watermark, before.last_stable)
        );

        let mut links = std::mem::take(&mut self.watches.links);
        links.retain(|(link, condition)| {
            let has_ended = link.has_ended();
            if !has_ended && now == before && self.holds(partition, *condition) {
                return true;
            }

            if let (Condition::Follower(node, _), Some(leading)) = (condition, &mut self.leading)
                && now.role == before.role
            {
                leading.was_caught_up(*node, link.fetched_ms());
            }
            if !has_ended {
                woken.0.extend(link.report());
            }
            false
        });
        self.watches.links = links;
    }

    fn holds(&self, partition: &Partition, condition: Condition) -> bool {
        match condition {
            Condition::Consumer => true,
            Condition::Follower(node, progress) => self.is_follower_idle(node, progress),
            Condition::Position(epoch, position) => {
                partition.idle_position(self, epoch) == Some(position)
            }
        }
    }
}

/// A partition's locked state. Dropping it checks the watches, unlocks, and wakes their fetches.
pub(super) struct StateGuard<'a> {
    partition: &'a Partition,
    // Fields are dropped in this order, so the lock is free before any fetch is woken.
    state: MutexGuard<'a, State>,
    woken: Woken,
}

/// The fetches that are woken when this is dropped.
#[derive(Default)]
struct Woken(Vec<Arc<ParkedFetch>>);

impl<'a> StateGuard<'a> {
    pub(super) fn lock(partition: &'a Partition) -> Self {
        Self { partition, state: lock(&partition.state), woken: Woken::default() }
    }
}

impl Deref for StateGuard<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        &self.state
    }
}

impl DerefMut for StateGuard<'_> {
    fn deref_mut(&mut self) -> &mut State {
        &mut self.state
    }
}

impl Drop for StateGuard<'_> {
    fn drop(&mut self) {
        if !self.state.watches.links.is_empty() {
            self.state.check_watches(self.partition, &mut self.woken);
        }
    }
}

impl Drop for Woken {
    fn drop(&mut self) {
        for fetch in &self.0 {
            fetch.progress.notify_one();
        }
    }
}
