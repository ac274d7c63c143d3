//! Commits the small appends of many logs through their log directory's journal.
//!
//! One worker takes the queued logs, adds their unsynced batches to the journal, and syncs it once.
//! A log that the journal cannot take goes to the committer's other queues.
//!
//! The lock order is a log's sync lock, the journal, the log's state. The worker has the journal
//! first, so it only tries the sync locks.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use headwater_log::SyncPlan;
use headwater_log::journal::{Journal, MAX_APPEND_BYTES};
use headwater_runtime::sync::{Notify, lock};

use super::{Committer, SyncedLog, Urgency};

/// The most logs that one sync takes from each of the urgent and the bulk queue.
const MAX_LOGS_PER_SYNC: usize = 256;
/// The fewest logs that must need a sync at the same time for a journal to be faster.
const MIN_CONCURRENT_LOGS: usize = 8;
/// The number of small syncs among that many logs after which a directory wants a journal.
const SYNCS_UNTIL_WANTED: u64 = 1_000;

/// The state that a log's sync lock protects.
#[derive(Default)]
pub(crate) struct SyncLock {
    /// Whether the journal may have entries of the log.
    pub(crate) may_be_journaled: bool,
}

/// A log's part in a sync of the journal. It holds the log's sync lock.
pub struct JournaledSync<'a> {
    pub(crate) plan: SyncPlan,
    pub(crate) _guard: MutexGuard<'a, SyncLock>,
}

/// The result of [`SyncedLog::add_to_journal`].
pub enum Journaled<'a> {
    Added(Box<JournaledSync<'a>>),
    /// The log must sync its own files.
    Refused,
    /// Another queue entry has synced the log, or is syncing it.
    NotNeeded,
}

#[derive(Default)]
pub(crate) enum JournalState {
    #[default]
    NotCreated,
    Open(Journal),
    /// The node is stopping.
    Closed,
}

/// A log directory's journal, and the logs that wait for it.
#[derive(Default)]
pub(crate) struct SharedJournal {
    state: Mutex<JournalState>,
    /// Whether this process may create a journal. It is set before any log is opened.
    is_enabled: AtomicBool,
    /// False without a journal, and while it is being emptied.
    is_accepting: AtomicBool,
    /// The number of syncs that a journal would have combined with many others.
    combinable_syncs: AtomicU64,
    /// Notified once, when a journal would be worthwhile. Supports a single waiter.
    pub(crate) wanted: Notify,
    /// Notified when the journal is full, or must be erased. Supports a single waiter.
    pub(crate) filled: Notify,
    queues: Mutex<Queues>,
}

#[derive(Default)]
struct Queues {
    urgent: VecDeque<Arc<dyn SyncedLog>>,
    bulk: VecDeque<Arc<dyn SyncedLog>>,
    has_worker: bool,
}

impl SharedJournal {
    /// Waits for a running sync of the journal.
    pub(crate) fn state(&self) -> MutexGuard<'_, JournalState> {
        lock(&self.state)
    }

    /// Runs `work` if the journal is open.
    pub(crate) fn with<T>(&self, work: impl FnOnce(&mut Journal) -> T) -> Option<T> {
        match &mut *self.state() {
            JournalState::Open(journal) => Some(work(journal)),
            _ => None,
        }
    }

    pub(crate) fn is_enabled(&self) -> bool {
        self.is_enabled.load(Ordering::Acquire)
    }

    pub(crate) fn set_enabled(&self, is_enabled: bool) {
        self.is_enabled.store(is_enabled, Ordering::Release);
    }

    pub(super) fn is_accepting(&self) -> bool {
        self.is_accepting.load(Ordering::Acquire)
    }

    pub(crate) fn set_accepting(&self, is_accepting: bool) {
        self.is_accepting.store(is_accepting, Ordering::Release);
    }

    /// Records that a log syncs `bytes` of its own files while `logs` logs need a sync.
    pub(super) fn note_own_sync(&self, bytes: u64, logs: usize) {
        let is_combinable = (1..=MAX_APPEND_BYTES).contains(&bytes) && logs >= MIN_CONCURRENT_LOGS;
        if is_combinable
            && self.combinable_syncs.fetch_add(1, Ordering::Relaxed) == SYNCS_UNTIL_WANTED
        {
            self.wanted.notify_one();
        }
    }

    pub(super) fn waiting(&self) -> usize {
        let queues = lock(&self.queues);
        queues.urgent.len() + queues.bulk.len()
    }

    /// Takes the logs of the next sync. If there are none, the worker must end.
    fn take_queued(&self) -> Option<Vec<(Arc<dyn SyncedLog>, Urgency)>> {
        let Queues { urgent, bulk, has_worker } = &mut *lock(&self.queues);
        let mut logs = Vec::new();
        for (queue, urgency) in [(urgent, Urgency::Urgent), (bulk, Urgency::Bulk)] {
            let count = queue.len().min(MAX_LOGS_PER_SYNC);
            logs.extend(queue.drain(..count).map(|log| (log, urgency)));
        }

        *has_worker = !logs.is_empty();
        has_worker.then_some(logs)
    }
}

impl Committer {
    pub(super) fn push_to_journal(
        self: &Arc<Self>,
        logs: impl IntoIterator<Item = Arc<dyn SyncedLog>>,
        urgency: Urgency,
    ) {
        let mut queues = lock(&self.journal.queues);
        let queue = if urgency == Urgency::Urgent { &mut queues.urgent } else { &mut queues.bulk };
        queue.extend(logs);
        if std::mem::replace(&mut queues.has_worker, true) {
            return;
        }
        drop(queues);

        let committer = Arc::clone(self);
        self.io.submit_now(Box::new(move || {
            while let Some(logs) = committer.journal.take_queued() {
                committer.sync_together(&logs);
            }
        }));
    }

    fn sync_together(self: &Arc<Self>, logs: &[(Arc<dyn SyncedLog>, Urgency)]) {
        let mut state = self.journal.state();
        let (JournalState::Open(journal), true) = (&mut *state, self.journal.is_accepting()) else {
            return logs.iter().for_each(|(log, urgency)| self.push(Arc::clone(log), *urgency));
        };

        let mut added = Vec::with_capacity(logs.len());
        for (log, urgency) in logs {
            match log.add_to_journal(journal, self) {
                Journaled::Added(sync) => added.push((log, sync)),
                Journaled::Refused => self.push(Arc::clone(log), *urgency),
                Journaled::NotNeeded => {}
            }
        }
        if journal.is_full() {
            self.journal.set_accepting(false);
            self.journal.filled.notify_one();
        }
        if added.is_empty() {
            return;
        }

        let began = self.now();
        let outcome = journal.commit();
        self.syncs.record_shared(self.now().since(began));
        drop(state);

        for (log, sync) in added {
            Arc::clone(log).journal_synced(outcome.as_ref().map(|()| &sync.plan), self);
        }
    }
}
