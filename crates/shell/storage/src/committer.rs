//! Makes appends durable: one committer per log directory.
//!
//! The contract is two calls: a log says [`Committer::appended`], and an I/O thread calls its [`SyncedLog::sync`] when its turn
//! has come. The committer knows no more of logs than that.
//!
//! * Somebody waits for the append (acks=all, a parked fetch, ListOffsets(latest)): the partition is synced at once.
//! * Nobody waits: after [`LAZY_DELAY`] or [`LAZY_BYTES`], whichever comes first.
//!
//! Who waits for a few partitions does not wait behind somebody's thousands: those of a request for many partitions, and
//! those that nobody waits for, stand in a queue of their own ([`Urgency::Bulk`]), and the two take turns.
//!
//! Syncs run on the directory's I/O threads, as many side by side as its disk is good at ([`Syncs`]); appends that
//! arrive while their partition waits or is being synced are taken together by the next sync. A partition stands in at
//! most one queue: its own [`SyncState`], kept under its own lock, says in which. The lock order is partition, then
//! committer.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use headwater_runtime::sync::Notify;
use headwater_runtime::{IoPool, Runtime, Tick};

use crate::machine::syncs::Syncs;
use headwater_runtime::metrics::Histogram;

/// How long an append that nobody waits for may stay unsynced.
pub const LAZY_DELAY: Duration = Duration::from_millis(10);
/// How many bytes that nobody waits for may stay unsynced in a directory.
pub const LAZY_BYTES: u64 = 8 * 1024 * 1024;

/// A log whose appends a committer makes durable.
pub trait SyncedLog: Send + Sync {
    /// Makes durable what was appended so far, and tells those who wait for it. Runs on an I/O thread; what waits for the disk
    /// belongs into [`Committer::timed`]. What was appended meanwhile is given to [`Committer::appended`] again.
    fn sync(self: Arc<Self>, committer: &Arc<Committer>);
}

/// How soon an append is to be synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    /// Nobody waits for it.
    Lazy,
    /// Somebody waits for it among many.
    Bulk,
    /// Somebody waits for it.
    Urgent,
}

/// Where a partition stands with its committer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncState {
    /// Everything is durable.
    Clean,
    /// Something is not, and nobody waits for it.
    Lazy,
    /// In the urgent queue or that of the many.
    Queued,
    /// A sync is under way; what it began with is all there is.
    Syncing,
    /// A sync is under way, and something was appended since.
    SyncingMore {
        /// How soon what was appended since is to follow.
        urgency: Urgency,
    },
}

#[derive(Default)]
struct Queues {
    urgent: VecDeque<Arc<dyn SyncedLog>>,
    bulk: VecDeque<Arc<dyn SyncedLog>>,
    /// Whose turn it is, if both have some.
    bulk_is_next: bool,
    lazy: Vec<Arc<dyn SyncedLog>>,
    lazy_bytes: u64,
    workers: usize,
    /// Of the workers those that wait for the disk.
    at_disk: usize,
    syncs: Syncs,
}

impl Queues {
    fn waiting(&self) -> usize {
        self.urgent.len() + self.bulk.len()
    }

    fn pop(&mut self) -> Option<Arc<dyn SyncedLog>> {
        let bulk = self.urgent.is_empty() || (self.bulk_is_next && !self.bulk.is_empty());
        self.bulk_is_next = !bulk;
        if bulk { self.bulk.pop_front() } else { self.urgent.pop_front() }
    }
}

pub struct Committer {
    queues: Mutex<Queues>,
    io: IoPool,
    lazy_began: Notify,
    runtime: Runtime,
    /// How long syncs took (`kafka.log:type=LogFlushStats`).
    pub syncs: Histogram,
}

impl Committer {
    /// A committer that syncs on the threads of `io`.
    #[must_use]
    pub fn new(runtime: Runtime, io: IoPool) -> Arc<Self> {
        let (queues, lazy_began, syncs) = (Mutex::default(), Notify::new(), Histogram::default());
        Arc::new(Self { queues, io, lazy_began, runtime, syncs })
    }

    /// The directory's time.
    #[must_use]
    pub fn now(&self) -> Tick {
        self.runtime.now()
    }

    /// Runs a sync of so many bytes, and notes how long it took.
    pub fn timed<T>(&self, bytes: u64, sync: impl FnOnce() -> T) -> T {
        let count = {
            let mut queues = self.queues();
            queues.at_disk += 1;
            queues.at_disk
        };
        let began = self.runtime.now();
        let outcome = sync();
        let took = self.runtime.now().since(began);
        self.syncs.record_shared(took);
        let mut queues = self.queues();
        queues.at_disk -= 1;
        if queues.syncs.note(count, bytes, took) {
            tracing::debug!(most = queues.syncs.most(0), "another number of syncs at once suits the disk");
        }
        outcome
    }

    /// Partitions that wait for a sync: at once, and when its time has come.
    #[must_use]
    pub fn waiting(&self) -> (usize, usize) {
        let queues = self.queues();
        (queues.waiting(), queues.lazy.len())
    }

    fn queues(&self) -> std::sync::MutexGuard<'_, Queues> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes note of an append of `bytes` to `log`, whose lock the caller holds, and gives its new state.
    pub fn appended<L: SyncedLog + 'static>(
        self: &Arc<Self>,
        log: &Arc<L>,
        state: SyncState,
        bytes: u64,
        urgency: Urgency,
    ) -> SyncState {
        match state {
            SyncState::Queued => SyncState::Queued,
            SyncState::Syncing => SyncState::SyncingMore { urgency },
            SyncState::SyncingMore { urgency: already } => {
                SyncState::SyncingMore { urgency: already.max(urgency) }
            }
            SyncState::Clean | SyncState::Lazy if urgency > Urgency::Lazy => {
                self.push(log.clone(), urgency);
                SyncState::Queued
            }
            SyncState::Clean => self.push_lazy(Some(log.clone()), bytes),
            SyncState::Lazy => self.push_lazy(None, bytes),
        }
    }

    fn push(self: &Arc<Self>, log: Arc<dyn SyncedLog>, urgency: Urgency) {
        let mut queues = self.queues();
        let queue = if urgency == Urgency::Urgent { &mut queues.urgent } else { &mut queues.bulk };
        queue.push_back(log);
        self.start_worker(&mut queues);
    }

    fn push_lazy(self: &Arc<Self>, log: Option<Arc<dyn SyncedLog>>, bytes: u64) -> SyncState {
        let mut queues = self.queues();
        if let Some(log) = log {
            if queues.lazy.is_empty() {
                self.lazy_began.notify_one();
            }
            queues.lazy.push(log);
        }
        queues.lazy_bytes += bytes;
        if queues.lazy_bytes >= LAZY_BYTES {
            self.promote(&mut queues);
        }
        SyncState::Lazy
    }

    /// Moves the lazy ones to the queue of the many. Those that became urgent meanwhile are found clean by their sync.
    fn promote(self: &Arc<Self>, queues: &mut Queues) {
        let Queues { lazy, bulk, .. } = queues;
        bulk.extend(lazy.drain(..));
        queues.lazy_bytes = 0;
        self.start_worker(queues);
    }

    /// Puts one more thread to work if there is work for one more.
    fn start_worker(self: &Arc<Self>, queues: &mut Queues) {
        if queues.workers < queues.syncs.most(queues.waiting()) && queues.waiting() > 0 {
            queues.workers += 1;
            let committer = Arc::clone(self);
            self.io.submit_now(Box::new(move || committer.work()));
        }
    }

    /// What an I/O thread does: syncs partitions until there are none.
    fn work(self: Arc<Self>) {
        loop {
            let log = {
                let mut queues = self.queues();
                match queues.pop() {
                    Some(log) => {
                        self.start_worker(&mut queues);
                        log
                    }
                    None => {
                        queues.workers -= 1;
                        return;
                    }
                }
            };
            log.sync(&self);
        }
    }

    /// Promotes what has been lazy for [`LAZY_DELAY`]; runs as long as the node does, and sleeps while all is clean.
    pub async fn run_lazy_timer(self: Arc<Self>, runtime: Runtime) {
        loop {
            self.lazy_began.notified().await;
            runtime.sleep(LAZY_DELAY).await;
            self.promote(&mut self.queues());
        }
    }
}
