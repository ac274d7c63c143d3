//! The source side of a move between log directories: reading batches for the future replica, and
//! switching to it (`Partition.maybeReplaceCurrentWithFutureReplica`).
//!
//! While the partition switches to the future replica, appends are queued and reads continue.
//! Pending syncs finish, the remaining batches are copied, and then the log and its directory are
//! replaced under the partition's lock.

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::{Log, LogError, LogPrefix, ReadError, ReadMode, ReadPlan, Verification};
use headwater_replica::LogEnd;

use super::{Partition, State};
use crate::committer::SyncState;
use crate::log_directory::LogDirectory;

/// The result of reading the source log for a future replica.
pub enum Copied {
    /// Complete record batches to append to the future replica.
    Batches(Vec<u8>),
    /// The copy has caught up, or the source log is being truncated.
    Nothing,
    /// The source log now starts at this offset, which is after the future replica's log end
    /// offset.
    BeginsAt(Offset),
    /// The source's local log begins after the future replica's log end; the records in between are
    /// only in remote storage.
    BeginsAfter(Box<LogPrefix>),
    /// The source log ends at this offset, which is before the future replica's log end offset.
    EndsAt(Offset),
    /// The future replica has diverged from the current log, which was truncated while this replica
    /// was a follower. Holds the end of the last leader epoch that both logs may share.
    PartsAt(LogEnd),
    /// The partition is offline.
    Closed,
}

/// The result of a switch to the future replica.
pub enum Swapped {
    /// The partition is now in the target directory.
    Done,
    /// The future replica did not replace the current log, for example because the partition is
    /// closed or the two logs differ.
    Refused(&'static str),
}

impl Partition {
    /// Reads batches from offset `from` towards the log end, for a future replica whose last batch
    /// has leader epoch `last_epoch`.
    ///
    /// # Errors
    /// I/O errors.
    pub fn copy_from(
        &self,
        from: Offset,
        last_epoch: Option<LeaderEpoch>,
        max_bytes: u64,
    ) -> Result<Copied, LogError> {
        let (plan, truncations) = {
            let mut state = self.state();
            if state.check_open(self).is_err() {
                return Ok(Copied::Closed);
            }
            if state.is_being_truncated() {
                return Ok(Copied::Nothing);
            }

            if let Some(end) = state.truncated_to.take().filter(|end| *end < from) {
                return Ok(Copied::EndsAt(end));
            }
            if let Some(common) =
                last_epoch.and_then(|epoch| state.diverging_epoch(LogEnd { offset: from, epoch }))
            {
                return Ok(Copied::PartsAt(common));
            }
            if from < state.log.local_start_offset() && state.log.has_remote_prefix() {
                return Ok(Copied::BeginsAfter(Box::new(state.log.remote_prefix()?)));
            }

            let end = state.log.log_end_offset();
            match state.log.plan_read(from, end) {
                Ok(Some(plan)) => (plan.verifying(Verification::ByAge), state.truncations),
                Ok(None) => return Ok(Copied::Nothing),
                Err(ReadError::OffsetOutOfRange { log_start_offset, .. })
                    if from < log_start_offset =>
                {
                    return Ok(Copied::BeginsAt(log_start_offset));
                }
                Err(ReadError::OffsetOutOfRange { .. }) => return Ok(Copied::EndsAt(end)),
                Err(ReadError::Log(error)) => return Err(error),
            }
        };

        let copied = self.copy(&plan, max_bytes);
        if self.state().truncations == truncations { copied } else { Ok(Copied::Nothing) }
    }

    fn copy(&self, plan: &ReadPlan, max_bytes: u64) -> Result<Copied, LogError> {
        let Some(slice) = plan.resolve(max_bytes, true, ReadMode::MayWait)?.slice else {
            return Ok(Copied::Nothing);
        };
        let mut bytes = vec![0; usize::try_from(slice.len).unwrap_or(0)];
        let failed = |source| LogError::Io { path: self.name.to_string(), source };
        let read = slice.file.read_at(&mut bytes, slice.position).map_err(failed)?;
        bytes.truncate(read);
        bytes.truncate(whole_batches(&bytes));
        Ok(if bytes.is_empty() { Copied::Nothing } else { Copied::Batches(bytes) })
    }

    /// Returns the offset up to which a future replica matches this log: this log's end offset for
    /// `epoch`, the future replica's last leader epoch. Returns the log start offset if that is
    /// unknown, or if the log is compacted and replicated, since its recorded epoch start offsets
    /// can then be too high to reveal a divergence.
    #[must_use]
    pub fn end_of_copied_epoch(&self, epoch: Option<LeaderEpoch>) -> Offset {
        let state = self.state();
        let is_exact = state.is_only_replica() || !self.settings.load().topic.cleanup_compact;
        let found =
            epoch.filter(|_| is_exact).and_then(|epoch| state.log.end_offset_for_epoch(epoch));
        found.map_or(state.log.log_start_offset(), |(_, end)| end)
    }

    /// First and end offset of the log.
    #[must_use]
    pub fn extent(&self) -> (Offset, Offset) {
        let state = self.state();
        (state.log.log_start_offset(), state.log.log_end_offset())
    }

    /// The offset below which compaction may have left gaps.
    #[must_use]
    pub fn compacted_to(&self) -> Offset {
        self.state().log.compacted_to()
    }

    /// The log's [`Log::expired_to`], which a future replica inherits.
    pub(crate) fn stored_expired_to(&self) -> Offset {
        self.state().log.expired_to()
    }

    /// Returns true if the log has no running or pending sync. As a side effect, expedites a
    /// pending sync.
    #[must_use]
    pub fn is_at_rest(self: &Arc<Self>) -> bool {
        let mut state = self.state();
        self.expedite_sync(&mut state);
        state.sync == SyncState::Clean
    }

    /// Replaces the log with its future replica. Appends must be paused, syncs finished, and the
    /// future replica durable. The callback `open` must rename the future replica's directory to
    /// the partition's name and return its log.
    ///
    /// # Errors
    /// The error from `open`; the partition is unchanged.
    pub fn exchange(
        &self,
        directory: &Arc<LogDirectory>,
        open: impl FnOnce() -> Result<Log, LogError>,
    ) -> Result<Swapped, LogError> {
        let _syncing = self.syncing();
        let expected = {
            let state = self.state();
            if state.check_open(self).is_err() {
                return Ok(Swapped::Refused("the partition is closed"));
            }
            if state.log.is_claimed() {
                return Ok(Swapped::Refused("segments are being compacted"));
            }
            (state.log.log_start_offset(), state.log.log_end_offset())
        };

        let mut log = open()?;
        if (log.log_start_offset(), log.log_end_offset()) != expected {
            return Ok(Swapped::Refused("the copy is not the same"));
        }

        let mut state = self.state();
        if state.check_open(self).is_err() || state.log.is_claimed() {
            return Ok(Swapped::Refused("the partition is closed or being compacted"));
        }
        // Do not switch to the future replica if the log's offsets have changed: DeleteRecords can
        // run concurrently, and an acknowledged deletion must not be undone.
        if (state.log.log_start_offset(), state.log.log_end_offset()) != expected {
            return Ok(Swapped::Refused("records were deleted meanwhile"));
        }

        log.on_high_watermark(state.high_watermark);
        log.set_config(self.settings.load().log_config());
        log.copy_epochs_of(&state.log);
        state.log = log;
        state.unflushed_since_ms = None;
        self.directory.store(Arc::clone(directory));
        // The copy may be older than the last erasure, so it carries them out itself.
        self.keys.progress_changed();
        directory.keys_changed.notify_one();

        Ok(Swapped::Done)
    }
}

impl State {
    /// Checks whether a future replica whose log ends at `copy` has diverged from this log, and
    /// returns the diverging epoch as a leader would to a follower. Only replicated logs are ever
    /// truncated.
    fn diverging_epoch(&self, copy: LogEnd) -> Option<LogEnd> {
        if (self.truncations == 0 && self.is_only_replica())
            || copy.offset <= self.log.log_start_offset()
        {
            return None;
        }
        let (epoch, offset) =
            self.log.end_offset_for_epoch(copy.epoch.min(self.log.latest_epoch()?))?;
        (epoch < copy.epoch || offset < copy.offset).then_some(LogEnd { offset, epoch })
    }
}

/// The length of the prefix of `bytes` that consists of complete batches.
fn whole_batches(bytes: &[u8]) -> usize {
    let mut whole = 0;
    for batch in headwater_records::batches(bytes) {
        let Ok(batch) = batch else { break };
        whole += batch.header().size();
    }
    whole
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, TopicIdPartition, TopicPartition, Uuid};
    use headwater_runtime::sim::Sim;

    use super::*;
    use crate::partition::sample::{directory, lead, log, settings};

    #[test]
    fn records_that_are_deleted_while_a_copy_takes_its_place_stay_deleted() {
        let sim = Sim::new(1);
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let (from, to) = (directory(&runtime, "from"), directory(&runtime, "to"));
        let settings = settings(&[]);
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let partition =
            Partition::new(name, id, Arc::clone(&from), log(&from, &settings), settings.clone());
        lead(&partition, 1);

        let swapped = partition.exchange(&to, || {
            assert_eq!(partition.delete_records(Offset(2)), Ok(Offset(2)));
            Ok(log(&to, &settings))
        });
        assert!(
            matches!(swapped, Ok(Swapped::Refused(_))),
            "the client was told that they are gone"
        );
        assert_eq!(partition.extent(), (Offset(2), Offset(3)));

        // The move to another log directory succeeds once the copied log has the new log start
        // offset.
        let to = directory(&runtime, "again");
        let swapped = partition.exchange(&to, || {
            let mut log = log(&to, &settings);
            log.increase_log_start_offset(Offset(2)).map(|_| log)
        });
        assert!(matches!(swapped, Ok(Swapped::Done)));
        assert!(Arc::ptr_eq(&partition.directory(), &to));
    }
}
