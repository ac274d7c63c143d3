//! The operations that tiered storage performs on a local replica. The `remote` crate schedules
//! them; all except [`Partition::view`] may block on disk I/O.
//!
//! Tiered storage plans each change to a log from a snapshot of its offsets and epochs, a
//! [`LogView`]. The change is skipped if the log has been truncated since.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_log::checkpoint::EpochEntry;
use headwater_log::epochs::LeaderEpochs;
use headwater_log::{
    AbortedTransaction, BatchSearch, ExportedSegment, LogError, LogPrefix, Uncopied,
};
use headwater_records::BatchHeader;

use super::leader::LeaderState;
use super::{FetchBound, FollowError, Partition, Retired, Role, State, Wakes};

/// How long the repair of a copied segment may make no progress before the segment is deleted. That
/// is enough for a damaged leader to hand over, and for the new follower to retry.
const REPAIR_TIMEOUT_MS: u64 = 15_000;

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
    pub high_watermark: Offset,
    /// Whether the replica's disk is full.
    pub is_disk_full: bool,
    /// Whether this replica leads, and too few replicas are in sync to commit records.
    pub is_under_min_isr: bool,
    /// The log's leader epochs, including those of remote records.
    pub epochs: LeaderEpochs,
    /// The current leader epoch, if this replica is the leader.
    pub leader_epoch: Option<LeaderEpoch>,
    /// A counter that changes with each truncation.
    pub generation: u64,
}

/// The node's intervals, which limit how often tiered storage rolls a partition's active segment.
#[derive(Clone, Copy, Debug)]
pub struct RollIntervals {
    /// `remote.log.manager.task.interval.ms`.
    pub task_ms: i64,
    /// `log.retention.check.interval.ms`.
    pub retention_check_ms: i64,
}

impl State {
    /// Rolls the active segment if local retention has passed for it, so that the last records of
    /// an idle log are copied too. As in Apache Kafka, that happens once in a retention check
    /// interval, unless the local retention is shorter.
    fn roll_if_expired(
        &mut self,
        intervals: RollIntervals,
        local_retention_ms: i64,
        now_ms: i64,
    ) -> Result<(), LogError> {
        if !self.log.is_active_segment_expired(now_ms)? {
            return Ok(());
        }
        let min_open_ms = intervals.retention_check_ms.min(local_retention_ms);
        self.log.roll_if_open_for(min_open_ms.max(intervals.task_ms), now_ms)
    }

    /// Advances a follower's high watermark to `tiered_end`, because only committed records are
    /// copied. A follower with a full disk does not learn it from fetches.
    fn commit_copied(&mut self, tiered_end: Offset) -> Wakes {
        let Some(leader) = &mut self.leader else { return Wakes::default() };
        leader.high_watermark = leader.high_watermark.max(tiered_end);
        self.advance_to(self.log.durable_offset())
    }

    /// Whether another replica may still repair this log's damage. A repair is better than the
    /// deletion of a copied segment, which takes all earlier local segments with it.
    fn awaits_repair(&mut self, monotonic_ms: u64) -> bool {
        if self.is_only_replica() || self.log.damage().is_empty() {
            self.unrepaired_since_ms = None;
            return false;
        }
        if matches!(self.role, Role::Follower { leader: NodeId::NONE, .. }) {
            self.unrepaired_since_ms = None;
        }
        monotonic_ms < *self.unrepaired_since_ms.get_or_insert(monotonic_ms) + REPAIR_TIMEOUT_MS
    }

    fn retained_from(
        &mut self,
        view: &LogView,
        tiered_end: Offset,
        awaits_repair: bool,
        now_ms: i64,
    ) -> Result<Option<Offset>, LogError> {
        // The copied part of a missing range can be deleted, so that it is read from its copy.
        if self.is_only_replica() && !self.awaits_remote_log {
            self.log.split_missing(tiered_end)?;
        }
        let start = if view.is_disk_full {
            self.log.local_start_without(tiered_end.min(self.high_watermark))
        } else {
            let deletable_end = tiered_end.min(view.last_stable);
            let damage_end = self.log.copied_damage_end(deletable_end).filter(|_| !awaits_repair);
            self.log.retained_from(deletable_end, now_ms)?.max(damage_end.unwrap_or_default())
        };
        Ok(Some(start).filter(|start| *start > self.log.local_start_offset()))
    }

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

    pub(super) fn matches(&self, partition: &Partition, view: &LogView) -> bool {
        self.truncations == view.generation && self.check_open(partition).is_ok()
    }
}

impl Partition {
    /// The log's current state; `None` if the partition is offline or is being truncated.
    #[must_use]
    pub fn view(&self) -> Option<LogView> {
        let state = self.state();
        (state.check_open(self).is_ok() && !state.is_being_truncated()).then(|| LogView {
            offsets: state.log.log_start_offset()..state.log.log_end_offset(),
            local_start: state.log.local_start_offset(),
            remote_read_end: state.remote_read_end(FetchBound::HighWatermark),
            last_stable: state.log.last_stable_offset(state.high_watermark),
            high_watermark: state.high_watermark,
            is_disk_full: self.is_out_of_space(),
            is_under_min_isr: state.leading.as_ref().is_some_and(LeaderState::is_under_min_isr),
            epochs: state.log.epochs().clone(),
            leader_epoch: if let Role::Leader { epoch, .. } = state.role {
                Some(epoch)
            } else {
                None
            },
            generation: state.truncations,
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

    /// Deletes the local segments that end at or below `offset`. The caller must just have verified
    /// their copies in remote storage.
    ///
    /// # Errors
    /// I/O errors.
    pub fn delete_copied(
        self: &Arc<Self>,
        view: &LogView,
        offset: Offset,
        now_ms: i64,
    ) -> Result<Option<Retired>, LogError> {
        let _reshaping = self.reshaping();
        let start = {
            let state = self.state();
            let start = state.log.local_start_without(offset);
            if !state.matches(self, view) || start <= state.log.local_start_offset() {
                return Ok(None);
            }
            start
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

    /// Returns the local start offset that local retention allows, if it is above the current one
    /// and the records below `tiered_end` are all in remote storage. A full disk keeps no copied
    /// segment. Rolls the active segment if its records should leave the disk too.
    ///
    /// # Errors
    /// I/O errors.
    pub fn plan_local_retention(
        &self,
        view: &LogView,
        tiered_end: Offset,
        intervals: RollIntervals,
        now_ms: i64,
    ) -> Result<Option<Offset>, LogError> {
        let (_reshaping, settings) = (self.reshaping(), self.settings());
        let mut state = self.state();
        if !state.matches(self, view) || !state.log.is_tiered() {
            return Ok(None);
        }
        state.tiered_end = Some(tiered_end);

        let wakes =
            if view.is_disk_full { state.commit_copied(tiered_end) } else { Wakes::default() };
        let rolled = match () {
            () if settings.topic.tier.is_copy_disabled => Ok(()),
            () if view.is_disk_full => state.log.roll_if_open_for(intervals.task_ms, now_ms),
            () => state.roll_if_expired(intervals, settings.topic.tier.local_retention.ms, now_ms),
        };
        let awaits_repair = state.awaits_repair(self.now_ms());
        // A disk that has no space for a new segment must still delete the old ones.
        let start = rolled
            .or_else(|error| if error.is_passing() { Ok(()) } else { Err(error) })
            .and_then(|()| state.retained_from(view, tiered_end, awaits_repair, now_ms));
        drop(state);
        wakes.wake();
        self.inspected(start)
    }

    /// The header of the batch that contains `offset`, if a closed segment has it intact.
    ///
    /// # Errors
    /// I/O errors and new damage.
    pub fn batch_at(&self, offset: Offset) -> Result<Option<BatchHeader>, LogError> {
        let sealed = self.state().log.sealed();
        self.inspected(sealed.batch_at(offset))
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
    /// offset. An urgent upload does not wait for open transactions, and ends at the high watermark
    /// if the segment ends later.
    ///
    /// # Errors
    /// I/O errors and damage.
    pub fn export(
        &self,
        view: &LogView,
        from: Offset,
        is_urgent: bool,
    ) -> Result<Option<ExportedSegment>, LogError> {
        let sealed = self.state().log.sealed();
        let exported = if is_urgent {
            sealed.export_part(from, view.high_watermark)
        } else {
            sealed.export(from, view.last_stable)
        };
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
        Ok(Some(aborted).filter(|_| !state.is_being_truncated()))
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
        self.truncate_with(epoch, prefix.offsets.end, |log| {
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
