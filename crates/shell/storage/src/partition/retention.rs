//! Deletion of a log's oldest records by time, by size and by DeleteRecords
//! (`UnifiedLog.deleteOldSegments`, `Partition.deleteRecordsOnLeader`).

use std::sync::Arc;
use std::time::Duration;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_log::{DeletableSegment, LogError, Reason, Removal, SetAside, SyncKind};
use headwater_runtime::{Runtime, Tick};

use super::{Partition, State};
use crate::log_directory::LogDirectory;

/// Segments that were removed from a log. Their files are renamed, and are deleted after a delay
/// for readers.
pub struct Retired {
    /// The log directory that contains the files of the removed segments.
    pub directory: Arc<LogDirectory>,
    /// The files to delete.
    pub removal: Removal,
    /// The delay before deletion (`file.delete.delay.ms`).
    pub delay: Duration,
}

impl Partition {
    /// The offset up to which segments may be deleted for this reason. With key versions, a follower
    /// only adopts its leader's log start.
    fn deletable_end(&self, state: &State, reason: Reason) -> Offset {
        match reason != Reason::Start && self.has_key_versions() {
            true => state.versions_kept_to().min(state.high_watermark),
            false => state.high_watermark,
        }
    }

    fn is_breached(&self, reason: Reason, now_ms: i64) -> Result<bool, LogError> {
        let state = self.state();
        Ok(state.check_open(self).is_ok()
            && !state.log.breached(reason, self.deletable_end(&state, reason), now_ms)?.is_empty())
    }

    /// The end of the segments that breach the topic's retention, if there are any. It closes the
    /// active one if that does, so that the next append does not renew it. Runs on an I/O thread.
    pub(crate) fn expired_end(&self, now_ms: i64) -> Option<Offset> {
        let _reshaping = self.reshaping();
        let mut state = self.state();
        state.check_leads(self).ok()?;
        // The ordinary round of retention reports errors of the disk.
        let (count, _) = state.log.deletable_segments(state.high_watermark, now_ms).ok()??;
        if count == state.log.segment_bases().len() {
            state.log.roll(now_ms).ok()?;
        }
        state.log.segment_bases().nth(count)
    }

    /// Removes the segments that breach the topic's retention settings. Runs on an I/O thread.
    ///
    /// # Errors
    /// I/O errors. Segments that were not renamed are loaded again at the next startup.
    pub fn retain(self: &Arc<Self>, now_ms: i64) -> Result<Vec<Retired>, LogError> {
        let _reshaping = self.reshaping();
        let directory = self.directory();
        let mut retired = Vec::new();

        for reason in Reason::ALL {
            let (deletable, removal, left) = {
                // No sync covers a segment that has left the log, so it leaves the journal first.
                let _syncing = match directory.committer.journal.is_enabled() {
                    true if !self.is_breached(reason, now_ms)? => continue,
                    true => Some(self.syncing()),
                    false => None,
                };

                let mut state = self.state();
                if state.check_open(self).is_err() {
                    return Ok(retired);
                }

                let end = self.deletable_end(&state, reason);
                let mut deletable = state.log.breached(reason, end, now_ms)?;
                if deletable.is_empty() {
                    continue;
                }

                let removal = state.log.delete_segments(deletable.len(), now_ms)?;
                if removal.segments == 0 {
                    continue;
                }
                deletable.truncate(removal.segments);
                (deletable, removal, state.log.size_bytes()?)
            };

            self.log_deletions(reason, &deletable, left);
            // Checkpoint the log start offset first, or the files would count as lost after a
            // crash. Continue after a failure, so that retention still frees a full disk; see
            // `exact_starts.rs`.
            if let Err(error) = self.checkpoint_log_start() {
                directory.checkpoint_failed(&error, "a checkpoint of the log starts");
            }

            removal
                .rename(&*directory.disk)
                .map_err(|source| LogError::Io { path: self.name.to_string(), source })?;
            let delay = self.delete_delay();
            retired.push(Retired { directory: Arc::clone(&directory), removal, delay });
        }

        let old = {
            let mut state = self.state();
            if !state.log.is_dirty(SyncKind::Checkpoint) {
                // Close the files that the retention check has opened in an idle log.
                state.log.close_idle()?;
            }
            state.log.take_old_set_aside(now_ms)
        };
        for SetAside { file, bytes, .. } in old {
            match directory.disk.remove_file(&file) {
                Ok(()) => {
                    tracing::info!(
                        dir = %directory.path, %file, bytes, "deleted a file that was set aside"
                    )
                }
                // Only log the failed deletion, because the next startup deletes the file.
                Err(error) => {
                    tracing::warn!(
                        dir = %directory.path,
                        %file,
                        %error,
                        "cannot delete a file that was set aside"
                    )
                }
            }
        }

        Ok(retired)
    }

    /// Logs each deleted segment with the retention limit that it breached.
    fn log_deletions(&self, reason: Reason, deletable: &[DeletableSegment], left: u64) {
        let settings = self.settings.load();
        let (start, end) = {
            let state = self.state();
            (state.log.log_start_offset(), state.log.log_end_offset())
        };

        let mut left = left + deletable.iter().map(|segment| segment.bytes).sum::<u64>();
        for DeletableSegment { base_offset, bytes, largest_timestamp } in deletable {
            left -= bytes;
            let why = match reason {
                Reason::Time => {
                    let limit = settings.topic.retention_ms;
                    format!(
                        "log retention time {limit}ms breach based on the largest record timestamp \
                         in the segment"
                    )
                }
                Reason::Size => {
                    let limit = settings.topic.retention_bytes;
                    format!(
                        "log retention size {limit} breach. Log size after deletion will be {left}"
                    )
                }
                Reason::Start => format!("log start offset {start} breach"),
            };

            tracing::info!(
                partition = %self.name, %base_offset, bytes, largest_timestamp, log_start_offset = %start,
                log_end_offset = %end, "Deleting segment due to {why}"
            );
        }
    }

    /// The log start offset that a deletion of the records before `offset` would set.
    fn check_deletion(&self, state: &State, offset: Offset) -> Result<Offset, ErrorCode> {
        state.check_leads(self)?;
        let topic = &self.settings.load().topic;
        if topic.cleanup_compact && !topic.cleanup_delete && !topic.headwater_copy {
            return Err(ErrorCode::PolicyViolation);
        }
        let start = if offset == Offset::NONE { state.high_watermark } else { offset };
        if start < Offset::ZERO || start > state.high_watermark {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        Ok(start)
    }

    /// Whether this log has to keep its keys' versions. A copy gets them from its source.
    fn keeps_versions(&self) -> bool {
        self.has_key_versions() && !self.settings.load().topic.headwater_copy
    }

    /// Keeps the key versions that [`Partition::delete_records`] would delete, and returns the offset
    /// to pass to it.
    ///
    /// # Errors
    /// As [`Partition::delete_records`] and [`Partition::keep_versions`].
    pub async fn prepare_deletion(
        self: &Arc<Self>,
        runtime: &Runtime,
        offset: Offset,
        deadline: Tick,
    ) -> Result<Offset, ErrorCode> {
        if !self.keeps_versions() {
            return Ok(offset);
        }
        let start = self.check_deletion(&self.state(), offset)?;
        self.keep_versions(runtime, start, deadline).await.map(|()| start)
    }

    /// Advances the log start offset to `offset` (−1 for the high watermark) and returns that
    /// offset. [`Partition::wait_for_deletion`] waits for the followers. The next retention check
    /// deletes the files.
    ///
    /// # Errors
    /// OFFSET_OUT_OF_RANGE above the high watermark or for other negative offsets; POLICY_VIOLATION
    /// for compact-only topics. Also fails if the partition is offline or this node is not its
    /// leader, or with key versions has not been since [`Partition::prepare_deletion`].
    pub fn delete_records(&self, offset: Offset) -> Result<Offset, ErrorCode> {
        let mut state = self.state();
        let start = self.check_deletion(&state, offset)?;
        if self.keeps_versions() && start > state.versions_kept_to() {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        match state.log.increase_log_start_offset(start) {
            Ok(moved) => {
                if moved {
                    tracing::info!(
                        partition = %self.name,
                        "Incremented log start offset to {start} due to client delete records \
                         request"
                    );
                }
                Ok(start)
            }
            Err(error) => {
                tracing::error!(partition = %self.name, %error, "cannot delete records");
                Err(ErrorCode::KafkaStorageError)
            }
        }
    }
}
