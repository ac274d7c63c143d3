//! Syncs a partition for the committer, and wakes its waiters.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_log::journal::Journal;
use headwater_log::{LogError, SyncKind, SyncPlan};
use headwater_runtime::sync::{lock, oneshot};

use super::leader::LeaderState;
use super::{Committed, Partition, State, Wakes};
use crate::committer::{Committer, Journaled, SyncState, SyncedLog, Urgency};

impl SyncedLog for Partition {
    /// Syncs without the partition's lock. A failed sync takes the directory offline and is not
    /// retried: the kernel may have dropped the pages and would report success the next time. A
    /// sync that could not start for lack of a file descriptor is retried.
    fn sync(self: Arc<Self>, committer: &Arc<Committer>) {
        match &mut self.state().sync {
            waiting @ (SyncState::Lazy | SyncState::Queued) => *waiting = SyncState::Syncing,
            // Skip the sync: another entry in the committer's queues has already synced this
            // partition, or is syncing it now.
            SyncState::Clean | SyncState::Syncing | SyncState::SyncingMore { .. } => return,
        }
        let syncing = lock(&self.syncing);
        let Some(plan) = self.plan_sync() else { return };
        let synced = plan.and_then(|plan| {
            committer.timed(plan.bytes(), || self.run(&plan))?;
            Ok(plan)
        });
        let wakes = match synced {
            Ok(plan) => self.synced(&plan, committer),
            Err(error) if error.is_passing() => return self.postpone_sync(&error, committer),
            Err(error) => self.sync_failed(&error),
        };

        // The log may be queued again, and the journal takes it only if this lock is free.
        drop(syncing);
        wakes.wake();
    }

    fn add_to_journal(&self, journal: &mut Journal, committer: &Arc<Committer>) -> Journaled<'_> {
        self.add_unsynced_batches(journal, committer)
    }

    fn journal_synced(
        self: Arc<Self>,
        outcome: Result<&SyncPlan, &LogError>,
        committer: &Arc<Committer>,
    ) {
        match outcome {
            Ok(plan) => self.synced(plan, committer).wake(),
            Err(error) => self.sync_failed(error).wake(),
        }
    }
}

impl Partition {
    fn sync_failed(&self, error: &LogError) -> Wakes {
        self.directory().fail(&format!("a sync failed: {error}"));
        self.close(ErrorCode::KafkaStorageError)
    }

    /// Collects the unsynced log data for the next sync. `None` for a closed log, which has no
    /// waiting requests and whose directory may have been renamed.
    fn plan_sync(&self) -> Option<Result<SyncPlan, LogError>> {
        let mut state = self.state();
        if state.is_offline() {
            state.sync = SyncState::Clean;
            return None;
        }
        // Reset the state to `Syncing`, because this sync also covers the appends that arrived
        // while it waited for a checkpoint.
        state.sync = SyncState::Syncing;
        Some(state.log.dirty(SyncKind::Data))
    }

    fn run(&self, plan: &SyncPlan) -> Result<(), LogError> {
        let run = plan.run(&*self.directory().disk);
        run.map_err(|source| LogError::Io { path: self.name.to_string(), source })
    }

    /// Postpones a sync whose files could not be opened. No sync has failed, so a retry is safe.
    fn postpone_sync(self: &Arc<Self>, error: &LogError, committer: &Arc<Committer>) {
        if let Some(unlogged) = self.directory().admit_line() {
            tracing::warn!(partition = %self.name, %error, unlogged, "a sync is delayed");
        }
        self.state().sync = committer.appended(self, SyncState::Clean, 0, Urgency::Lazy);
    }

    fn synced(self: &Arc<Self>, plan: &SyncPlan, committer: &Arc<Committer>) -> Wakes {
        let mut state = self.state();
        let more = std::mem::replace(&mut state.sync, SyncState::Clean);
        if let Err(why) = state.check_open(self) {
            // Fail the waiting requests if the partition went offline. After another sync in the
            // log directory has failed, this sync's success cannot be trusted.
            return state.waiters.failed(why);
        }
        state.log.mark_durable(plan);
        if let SyncState::SyncingMore { urgency } = more {
            let urgency = if state.waiters.has_fetches() { Urgency::Urgent } else { urgency };
            state.sync = committer.appended(self, SyncState::Clean, 0, urgency);
        }
        state.now_durable()
    }

    /// Schedules a sync if the newly opened log has unsynced records.
    pub(super) fn sync_what_was_found(self: &Arc<Self>) {
        let mut state = self.state();
        if state.log.durable_offset() < state.log.log_end_offset() {
            state.sync =
                self.directory().committer.appended(self, SyncState::Clean, 0, Urgency::Bulk);
        }
    }

    /// Syncs records, indexes and producer state, and advances the recovery point to the log end.
    /// Returns false if it was already there. Runs on an I/O thread.
    ///
    /// # Errors
    /// I/O errors. Unless the error is transient, the directory must be taken offline.
    pub fn checkpoint(&self) -> Result<bool, LogError> {
        let _syncing = self.syncing();
        let plan = {
            let mut state = self.state();
            if state.check_open(self).is_err() {
                return Ok(false);
            }

            if !state.log.is_dirty(SyncKind::Checkpoint) {
                // The log needs no checkpoint. Only close the files that readers have opened since
                // the last one; they reopen on demand.
                state.log.close_idle()?;
                return Ok(false);
            }
            state.log.dirty(SyncKind::Checkpoint)?
        };

        if let Err(error) = self.run(&plan) {
            if !error.is_passing() {
                // Take the log directory offline immediately after a failed sync, so that no other
                // thread syncs these files again.
                self.directory().fail(&format!("a sync failed: {error}"));
            }
            return Err(error);
        }

        let wakes = {
            let mut state = self.state();
            if state.check_open(self).is_err() {
                return Ok(false);
            }

            state.log.mark_durable(&plan);
            if !state.log.is_dirty(SyncKind::Checkpoint) {
                // An idle log keeps no file descriptors. Close them only after the sync, because
                // closing a file with unsynced data can lose its writeback error.
                state.log.close_idle()?;
            }
            state.now_durable()
        };

        wakes.wake();
        Ok(true)
    }

    /// Schedules a sync if a record has been unsynced for `flush.ms`.
    pub fn flush_if_old(self: &Arc<Self>, now_ms: i64) {
        let mut state = self.state();
        let limit = self.settings.load().topic.flush_ms;
        let old =
            state.unflushed_since_ms.is_some_and(|since| now_ms.saturating_sub(since) >= limit);
        if old && state.check_open(self).is_ok() {
            state.sync = self.directory().committer.appended(self, state.sync, 0, Urgency::Bulk);
        }
    }

    /// Closes the files of a log whose records are all synced; they are reopened on demand.
    /// Buffered index entries may be written without a sync, and the next checkpoint's sync reports
    /// any error. If no file descriptor is available to write them, they stay buffered and no
    /// warning is logged.
    pub fn rest(&self) {
        self.close_idle_key_index();
        let state = self.state();
        if state.check_open(self).is_ok()
            && state.sync == SyncState::Clean
            && let Err(error) = state.log.close_idle()
            && !error.is_passing()
        {
            tracing::warn!(partition = %self.name, %error, "cannot close the files of an idle log");
        }
    }

    /// Starts a sync and returns a receiver for its result, unless the records below `end` are on
    /// disk or the log is closed.
    pub(crate) fn wait_for_sync(
        self: &Arc<Self>,
        end: Offset,
    ) -> Option<oneshot::Receiver<Committed>> {
        let mut state = self.state();
        let log_end = state.log.log_end_offset();
        if state.check_open(self).is_err() || state.log.durable_offset() >= end.min(log_end) {
            return None;
        }
        state.sync = self.directory().committer.appended(self, state.sync, 0, Urgency::Bulk);
        Some(state.waiters.wait_for_flush(log_end))
    }

    /// Makes a pending sync urgent, because a request now waits for its records.
    pub(super) fn expedite_sync(self: &Arc<Self>, state: &mut State) {
        if state.sync != SyncState::Clean {
            state.sync = self.directory().committer.appended(self, state.sync, 0, Urgency::Urgent);
        }
    }
}

impl State {
    /// After a sync, advances the high watermark and collects the waiters to wake.
    fn now_durable(&mut self) -> Wakes {
        let durable = self.log.durable_offset();
        if durable == self.log.log_end_offset() {
            self.unflushed_since_ms = None;
        }
        let mut wakes = self.advance_to(durable);
        self.waiters.flushed(durable, self.high_watermark, &mut wakes);
        wakes
    }

    /// Whether commits are independent of other nodes, because this is the only replica.
    pub(super) fn is_only_replica(&self) -> bool {
        self.leader.is_none() && self.leading.is_none()
    }

    /// Advances the high watermark toward `end`, as far as replication allows. Returns the waiting
    /// requests to wake.
    pub(super) fn advance_to(&mut self, end: Offset) -> Wakes {
        if self.is_offline() {
            return Wakes::default();
        }
        let end = match (&mut self.leading, self.leader) {
            (Some(leading), _) => leading.advance(self.log.log_end_offset(), end),
            (None, Some(leader)) => end.min(leader.high_watermark),
            (None, None) => end,
        };
        let moved = end > self.high_watermark;
        if moved {
            self.high_watermark = end;
            self.log.on_high_watermark(end);
        }
        self.follow_log_start();
        let mut wakes = if moved { self.waiters.advanced(end) } else { Wakes::default() };
        if self.leading.as_ref().is_some_and(LeaderState::is_under_min_isr) {
            self.waiters.too_few_in_sync(&mut wakes);
        }
        wakes
    }
}
