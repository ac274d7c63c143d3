//! The operations that tiered storage performs on a local replica. The `remote` crate schedules
//! them; all except [`Partition::view`] may block on disk I/O.
//!
//! Tiered storage plans each change to a log from a snapshot of its offsets and epochs, a
//! [`LogView`]. The change is skipped if the log has been truncated since.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::checkpoint::EpochEntry;
use headwater_log::epochs::LeaderEpochs;
use headwater_log::{
    AbortedTransaction, BatchSearch, ExportedSegment, LogError, LogPrefix, Uncopied,
};

use super::{FetchBound, FollowError, Partition, Retired, Role, State};

/// The offsets and leader epochs of a replica's log at one moment.
#[derive(Clone, Debug)]
pub struct LogView {
    /// From the log start offset to the log end offset.
    pub offsets: Range<Offset>,
    /// The first offset on disk.
    pub local_start: Offset,
    /// Consumers read the offsets below this one from remote storage.
    pub remote_read_end: Offset,
    /// The last stable offset.
    pub last_stable: Offset,
    /// The log's leader epochs, including those of remote records.
    pub epochs: LeaderEpochs,
    /// The current leader epoch, if this replica is the leader.
    pub leader_epoch: Option<LeaderEpoch>,
    /// A counter that changes with each truncation.
    pub generation: u64,
}

impl State {
    /// The offset below which reads go to remote storage. For consumers that includes damaged
    /// segments that may have a remote copy.
    pub(super) fn remote_read_end(&self, bound: FetchBound) -> Offset {
        let local_start = self.log.local_start_offset();
        if !self.log.is_tiered() || bound == FetchBound::LogEnd {
            return local_start;
        }
        let tiered_end = self.tiered_end.unwrap_or(Offset(i64::MAX));
        let damage =
            self.log.damage().into_iter().rfind(|damage| damage.offsets.start < tiered_end);
        damage.map_or(local_start, |damage| damage.offsets.end.min(tiered_end).max(local_start))
    }

    fn matches(&self, partition: &Partition, view: &LogView) -> bool {
        self.cuts == view.generation && self.check_open(partition).is_ok()
    }
}

impl Partition {
    /// The log's current state; `None` if the partition is offline or is being truncated.
    #[must_use]
    pub fn view(&self) -> Option<LogView> {
        let state = self.state();
        (state.check_open(self).is_ok() && !state.is_being_cut()).then(|| LogView {
            offsets: state.log.log_start_offset()..state.log.log_end_offset(),
            local_start: state.log.local_start_offset(),
            remote_read_end: state.remote_read_end(FetchBound::HighWatermark),
            last_stable: state.log.last_stable_offset(state.high_watermark),
            epochs: state.log.epochs().clone(),
            leader_epoch: if let Role::Leader { epoch, .. } = state.role {
                Some(epoch)
            } else {
                None
            },
            generation: state.cuts,
        })
    }

    /// Restores the leader epochs of records in remote storage that are missing from the log's
    /// epoch cache. `earlier` lists them newest first.
    pub fn restore_remote_epochs(&self, view: &LogView, earlier: &[EpochEntry]) {
        let mut state = self.state();
        if state.matches(self, view) {
            state.log.restore_remote_epochs(earlier);
        }
    }

    /// Waits until an append needs a producer's earlier batches from remote storage for duplicate
    /// detection, and returns the search to run.
    pub async fn next_batch_search(&self) -> BatchSearch {
        loop {
            if let Some(search) = self.state().log.take_batch_search() {
                return search;
            }
            self.batch_search_due.notified().await;
        }
    }

    /// Adds the batches that a search has found to the producer state.
    pub fn finish_batch_search(&self, view: &LogView, search: &BatchSearch) {
        let mut state = self.state();
        if state.matches(self, view) {
            state.log.finish_batch_search(search);
        }
    }

    /// Advances the log start offset past expired remote records, and checkpoints it before their
    /// objects are deleted.
    ///
    /// # Errors
    /// I/O errors.
    pub fn expire_remote_records(
        self: &Arc<Self>,
        view: &LogView,
        start: Offset,
    ) -> Result<(), LogError> {
        let mut state = self.state();
        let start = start.min(state.high_watermark);
        if !state.matches(self, view) || !state.log.increase_log_start_offset(start)? {
            return Ok(());
        }
        drop(state);
        tracing::info!(
            partition = %self.name,
            "Incremented log start offset to {start} due to remote log retention"
        );
        self.checkpoint_log_start()
    }

    pub(super) fn checkpoint_log_start(self: &Arc<Self>) -> Result<(), LogError> {
        let directory = self.directory();
        directory.checkpoints.write_starts(&*directory.disk, [Arc::clone(self)])
    }

    /// Applies local retention to a tiered partition whose records below `tiered_end` are all in
    /// remote storage. Only segments below `deletable_end` may be deleted. If the disk is full, all
    /// of those are deleted regardless of the retention limits.
    ///
    /// # Errors
    /// I/O errors.
    pub fn retain_locally(
        self: &Arc<Self>,
        view: &LogView,
        tiered_end: Offset,
        deletable_end: Offset,
        now_ms: i64,
    ) -> Result<Option<Retired>, LogError> {
        let _reshaping = self.reshaping();
        let Some(start) =
            self.inspected(self.plan_local_retention(view, tiered_end, deletable_end, now_ms))?
        else {
            return Ok(None);
        };

        if self.state().log.recovery_point() < start {
            self.checkpoint()?;
        }
        self.checkpoint_log_start()?;

        let removal = {
            let mut state = self.state();
            if !state.matches(self, view) {
                return Ok(None);
            }
            state.log.delete_copied_segments(start, now_ms)?
        };
        let directory = self.directory();
        if let Err(source) = removal.rename(&*directory.disk) {
            let error = LogError::Io { path: self.name.to_string(), source };
            directory.checkpoint_failed(&error, "deleting copied segments");
            return Err(error);
        }

        if removal.segments > 0 {
            tracing::info!(partition = %self.name, segments = removal.segments, bytes = removal.bytes,
                "deleted local segments that are in remote storage");
        }
        Ok(Some(Retired { directory, removal, delay: self.delete_delay() }))
    }

    /// The new local start offset, if local retention advances it.
    fn plan_local_retention(
        &self,
        view: &LogView,
        tiered_end: Offset,
        deletable_end: Offset,
        now_ms: i64,
    ) -> Result<Option<Offset>, LogError> {
        let is_full = self.is_out_of_space();
        let mut state = self.state();
        if !state.matches(self, view) || !state.log.is_tiered() {
            return Ok(None);
        }
        state.tiered_end = Some(tiered_end);
        if !is_full && !self.settings.load().tier.is_copy_disabled {
            state.log.roll_for_local_retention(now_ms)?;
        }
        if state.is_only_replica() {
            state.log.split_missing(tiered_end)?;
        }
        let limit = deletable_end.min(view.last_stable);
        let start = if is_full { limit } else { state.log.retained_from(limit, now_ms)? };
        Ok(Some(start).filter(|start| *start > state.log.local_start_offset()))
    }

    /// Describes the local segments that are not yet copied to remote storage: those with records
    /// at or after `tiered_end`.
    ///
    /// # Errors
    /// I/O errors.
    pub fn uncopied(&self, tiered_end: Offset, now_ms: i64) -> Result<Uncopied, LogError> {
        let uncopied = self.state().log.uncopied(tiered_end, now_ms);
        self.inspected(uncopied)
    }

    /// Rolls the active segment, so that its records can be uploaded to remote storage.
    ///
    /// # Errors
    /// I/O errors.
    pub fn roll_for_copy(&self, view: &LogView, now_ms: i64) -> Result<(), LogError> {
        let _reshaping = self.reshaping();
        let mut state = self.state();
        if state.matches(self, view) { state.log.roll(now_ms) } else { Ok(()) }
    }

    /// Prepares the closed segment that contains offset `from` for upload by verifying and indexing
    /// it, without blocking appends. Returns `None` if the segment extends past the last stable
    /// offset.
    ///
    /// # Errors
    /// I/O errors and damage.
    pub fn export(
        &self,
        view: &LogView,
        from: Offset,
    ) -> Result<Option<ExportedSegment>, LogError> {
        let sealed = self.state().log.sealed();
        let exported = sealed.export(from, view.last_stable);
        let is_current = self.state().matches(self, view);
        match exported {
            _ if !is_current => Ok(None),
            Err(LogError::Replaced(_)) => Ok(None),
            exported => self.inspected(exported),
        }
    }

    /// Returns the aborted transactions that began before offset `upper` and whose abort marker is
    /// at or after offset `from`. Returns `None` if `from` is no longer in the local log.
    ///
    /// # Errors
    /// I/O errors, or a missing range that may hold a marker.
    pub fn aborted_from(
        &self,
        from: Offset,
        upper: Offset,
    ) -> Result<Option<Vec<AbortedTransaction>>, LogError> {
        // Load or rebuild the indexes of closed segments first, without the partition's lock.
        let sealed = self.state().log.sealed();
        match sealed.aborted_transactions(from, upper) {
            Err(LogError::Replaced(_)) => return Ok(None),
            loaded => self.inspected(loaded)?,
        };
        let state = self.state();
        let Ok(plan) = state.log.plan_read(from, state.log.log_end_offset()) else {
            return Ok(None);
        };
        let aborted = state.log.aborted_transactions(from, upper)?;
        if let Some(plan) = plan {
            plan.skipping_missing(state.is_only_replica()).check_markers(&aborted)?;
        }
        Ok(Some(aborted).filter(|_| !state.is_being_cut()))
    }

    /// Deletes a follower's local log and restarts it at the first offset after the records that
    /// the leader of `epoch` has in remote storage.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn restart_after(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        prefix: LogPrefix,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        // Checkpoint the new log start offset before creating the local segment that follows the
        // remote records. Do so without lowering the high watermark in between.
        let (start, mut state) = (prefix.offsets.start, self.state());
        state.check_follows(self, epoch)?;
        let advanced =
            (start < state.high_watermark).then(|| state.log.increase_log_start_offset(start));
        drop(state);
        match advanced {
            Some(advanced) => advanced
                .and_then(|_| self.checkpoint_log_start())
                .map_err(|error| self.disk_failed("a checkpoint", error))?,
            None => self.restart_as_follower(epoch, start, now_ms)?,
        }
        self.cut(epoch, prefix.offsets.end, |log| {
            if log.is_tiered() { log.restart_after(prefix, now_ms) } else { Ok(()) }
        })
    }

    /// Returns `result` unchanged. If it is a log corruption error, first locates the damaged
    /// range, which starts its repair.
    fn inspected<T>(&self, result: Result<T, LogError>) -> Result<T, LogError> {
        result.inspect_err(|error| {
            self.locate_damage(error);
        })
    }
}
