//! Rebuilds the log of a follower that may have missed tombstones or transaction markers.
//!
//! The follower fetches the leader's log from its start into a second directory. Its fetch offset
//! is the end of that new log, so no leader adds it to the ISR. The new log replaces the old one
//! when it has reached the leader's high watermark and is longer than the old one. `salvage.rs`
//! preserves the old records that the leader has lost.
//!
//! A rebuild stores no state. The old log gets no appends, so after a crash, an election or any
//! error, the new log is deleted and the next fetch finds the same gap again.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::{AppendError, Log, LogError, SyncKind, dir, is_accepted_loss, names};
use headwater_records::batches;
use headwater_replica::CatchUp;
use headwater_runtime::sync::lock;

use super::follower::split_into_appends;
use super::{Corruption, FollowError, LeaderOffsets, Partition};
use crate::log_directory::LogDirectory;

/// The new log is synced after this many bytes, so that no sync delays the fetcher for long.
const SYNC_BYTES: u64 = 16 << 20;
/// The minimum pause after a rebuild has run out of disk space.
const NO_SPACE_PAUSE_MS: u64 = 5_000;

/// The state of a partition's rebuilds since the broker started.
#[derive(Default)]
pub(super) struct Rebuilds {
    running: Option<Rebuild>,
    started: u64,
    /// How often the log was replaced.
    pub(super) completed: u64,
    /// The size at which the last rebuild ran out of disk space.
    needed_bytes: u64,
    /// The earliest monotonic time for the next rebuild.
    not_before_ms: u64,
}

#[derive(Clone)]
struct Rebuild {
    new: Arc<NewLog>,
    end_offset: Offset,
    bytes: u64,
    catch_up: CatchUp,
    /// The offsets whose loss the leader has accepted.
    lost: Vec<Range<Offset>>,
}

struct NewLog {
    directory: Arc<LogDirectory>,
    folder: String,
    start_offset: Offset,
    /// `None` once the rebuild has ended.
    log: Mutex<Option<Log>>,
}

impl Rebuilds {
    /// The fetch offset of the running rebuild.
    pub(super) fn fetch_offset(&self) -> Option<Offset> {
        self.running.as_ref().map(|rebuild| rebuild.end_offset)
    }

    /// Ends the running rebuild, if there is one, and deletes its new log.
    pub(super) fn cancel(&mut self) {
        if let Some(rebuild) = self.running.take() {
            rebuild.new.delete_directory();
        }
    }
}

impl NewLog {
    /// Appends batches, and returns the new end offset.
    fn append(&self, pieces: &[&[u8]], syncs: bool, now_ms: i64) -> Result<Offset, AppendError> {
        let mut log = lock(&self.log);
        let log = log.as_mut().ok_or_else(|| LogError::Replaced(self.folder.clone()))?;
        if log.log_end_offset() < self.start_offset {
            log.truncate_fully_and_start_at(self.start_offset, now_ms)?;
        }
        for piece in pieces {
            log.append_as_follower(piece, now_ms)?;
        }

        if syncs {
            let plan = log.dirty(SyncKind::Checkpoint)?;
            let synced = plan.run(&*self.directory.disk);
            synced.map_err(|source| LogError::Io { path: self.folder.clone(), source })?;
            log.mark_durable(&plan);
            log.close_idle()?;
        }
        Ok(log.log_end_offset())
    }

    fn delete_directory(self: Arc<Self>) {
        self.directory.background.clone().submit_now(Box::new(move || {
            // Taking the lock waits for a running append.
            drop(lock(&self.log).take());
            // After a failure it is unknown which log has this name on the disk.
            if self.directory.failure().is_none()
                && let Err(error) = dir::remove_folder(&*self.directory.disk, &self.folder)
            {
                tracing::warn!(dir = %self.directory.path, folder = %self.folder, %error,
                    "cannot remove the unused log of a rebuild; the next start removes it");
            }
        }));
    }
}

impl Partition {
    /// Starts a rebuild, unless the disk still lacks the space that the last one needed.
    pub(super) fn start_rebuild(&self, epoch: LeaderEpoch, now_ms: i64) -> Result<(), FollowError> {
        let directory = self.directory();
        let (start, end) = self.extent();
        let Rebuilds { started, needed_bytes, not_before_ms, .. } = self.state().rebuilds;
        if self.now_ms() < not_before_ms
            || (needed_bytes > 0 && !directory.has_spare_room(needed_bytes))
        {
            return Err(FollowError::NoSpaceToRebuild { needed_bytes });
        }

        let topic_id = self.id.topic_id;
        let unique = topic_id.0 ^ (u128::from(now_ms.unsigned_abs()) << 64) ^ u128::from(started);
        let folder = names::delete_folder_name(&self.name, unique);
        let disk = Arc::clone(&directory.disk);
        let log = Log::create(disk, &folder, self.log_config(), Some(topic_id), now_ms)
            .map_err(|error| self.disk_failed("a rebuild", error))?;
        // On a full disk, the log is created without its directory.
        if !directory.disk.exists(&folder).unwrap_or(false) {
            return Err(FollowError::NoSpaceToRebuild { needed_bytes });
        }

        directory.counters.late_replicas.add_shared(1);
        tracing::info!(partition = %self.name, log_end = %end, leader_epoch = %epoch,
            "rebuilding the log from the leader, because the replica may have missed tombstones, \
             transaction markers or an accepted loss");

        let new =
            Arc::new(NewLog { directory, folder, start_offset: start, log: Mutex::new(Some(log)) });
        let catch_up = CatchUp { epoch, progress_ms: now_ms };
        let mut state = self.state();
        state.rebuilds.cancel();
        state.rebuilds.started += 1;
        state.rebuilds.running =
            Some(Rebuild { new, end_offset: start, bytes: 0, catch_up, lost: Vec::new() });
        state.check_follows(self, epoch).inspect_err(|_| state.rebuilds.cancel())
    }

    /// Appends the records fetched at offset `from` to the new log of a rebuild, and replaces the
    /// old log if the new one is complete. Runs on an I/O thread.
    ///
    /// # Errors
    /// See [`FollowError`]. The rebuild then starts over.
    pub fn continue_rebuild(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        from: Offset,
        fetched: &[u8],
        leader: LeaderOffsets,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        self.inherit_expired_to(epoch, from, leader)?;
        self.advance_rebuild(epoch, from, leader.high_watermark, now_ms, |rebuild| {
            self.extend_new_log(rebuild, fetched, now_ms)
        })?;

        // Apply the leader's high watermark and log start offset.
        self.append_as_follower(epoch, self.extent().1, &[], leader, now_ms)
    }

    /// Appends `salvaged` batches of the old log in place of the leader's `offsets`.
    pub(super) fn append_salvaged(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        offsets: Range<Offset>,
        salvaged: &[u8],
        now_ms: i64,
    ) -> Result<(), FollowError> {
        self.advance_rebuild(epoch, offsets.start, Offset(i64::MAX), now_ms, |rebuild| {
            // A failed fetch does not extend the time for which the leader keeps tombstones.
            let catch_up = rebuild.catch_up;
            self.extend_new_log(rebuild, salvaged, now_ms)?;
            (rebuild.end_offset, rebuild.catch_up) = (offsets.end, catch_up);
            Ok(())
        })
    }

    /// Extends the rebuild that is at offset `from`, and ends it if it fails or reaches `goal`.
    fn advance_rebuild(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        from: Offset,
        goal: Offset,
        now_ms: i64,
        extend: impl FnOnce(&mut Rebuild) -> Result<(), FollowError>,
    ) -> Result<(), FollowError> {
        let running = self.state().rebuilds.running.clone();
        let mut rebuild = running
            .filter(|it| it.catch_up.epoch == epoch && it.end_offset == from)
            .ok_or(FollowError::Outdated)?;
        let extended = extend(&mut rebuild);

        let mut state = self.state();
        let old_end = state.log.log_end_offset();
        let rebuilds = &mut state.rebuilds;
        rebuilds
            .running
            .take_if(|it| Arc::ptr_eq(&it.new, &rebuild.new))
            .ok_or(FollowError::Outdated)?;
        if extended.is_ok() && rebuild.end_offset < goal.max(old_end + 1) {
            rebuilds.running = Some(rebuild);
            return Ok(());
        }
        drop(state);

        let replaced = extended.and_then(|()| self.replace_log(&rebuild, now_ms));
        self.end_rebuild(rebuild, replaced)
    }

    fn extend_new_log(
        &self,
        rebuild: &mut Rebuild,
        fetched: &[u8],
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let Rebuild { new, end_offset, bytes, catch_up, lost } = rebuild;
        if !catch_up.is_uninterrupted(catch_up.epoch, now_ms) {
            return Err(FollowError::Outdated);
        }

        let most = self.log_config().segment_bytes as usize;
        let pieces =
            split_into_appends(fetched, catch_up.epoch, most).map_err(FollowError::Corrupt)?;
        let added: u64 = pieces.iter().map(|piece| piece.len() as u64).sum();
        if added == 0 {
            return Ok(());
        }

        let syncs = *bytes % SYNC_BYTES + added >= SYNC_BYTES;
        *bytes += added;
        if !new.directory.has_spare_room(added) {
            return Err(FollowError::NoSpace);
        }

        *end_offset = new.append(&pieces, syncs, now_ms).map_err(|error| match error {
            AppendError::Log(LogError::Replaced(_)) => FollowError::Outdated,
            AppendError::Log(error) => self.disk_failed("a rebuild", error),
            error => FollowError::Corrupt(Corruption::Append(error)),
        })?;
        catch_up.progress_ms = now_ms;

        let appended = pieces.iter().flat_map(|piece| batches(piece).map_while(Result::ok));
        let losses = appended.filter(|batch| is_accepted_loss(batch.header()));
        lost.extend(losses.map(|batch| batch.base_offset..batch.next_offset()));
        Ok(())
    }

    fn replace_log(self: &Arc<Self>, rebuild: &Rebuild, now_ms: i64) -> Result<(), FollowError> {
        let NewLog { directory, log, .. } = &*rebuild.new;
        let mut new = lock(log).take().ok_or(FollowError::Outdated)?;
        // Sync the new log first, because reads and elections wait during the replacement.
        let synced = new.close().and_then(|()| self.checkpoint_log_start());
        synced.map_err(|error| self.disk_failed("a rebuild", error))?;

        self.truncate_with(rebuild.catch_up.epoch, rebuild.end_offset, |log| {
            // If the partition was moved meanwhile, the next fetch starts a rebuild there.
            if !Arc::ptr_eq(directory, &self.directory()) {
                return Ok(());
            }

            self.set_aside_lost(log, &new, &rebuild.lost, now_ms)?;

            // The leader may have compacted less of the log than this replica had.
            directory.checkpoints.write_cleaner_offset(&*directory.disk, &**self, None)?;
            self.repeat_erasures()?;
            log.replace_with(new, &self.name, now_ms)?;
            tracing::info!(partition = %self.name, bytes = rebuild.bytes, "rebuilt the log");

            let mut state = self.state();
            state.rebuilds.completed += 1;
            state.expiry_known_from = state.expiry_known_from.max(rebuild.end_offset);
            state.catch_up = Some(rebuild.catch_up);
            // A move to another log directory has copied the old records, and must start over.
            state.truncated_to = Some(Offset::ZERO);
            Ok(())
        })
    }

    /// Deletes the log that is no longer needed, and delays the next rebuild if this one has run
    /// out of disk space.
    fn end_rebuild(
        &self,
        rebuild: Rebuild,
        outcome: Result<(), FollowError>,
    ) -> Result<(), FollowError> {
        rebuild.new.delete_directory();

        let rebuilds = &mut self.state().rebuilds;
        if outcome.as_ref().is_err_and(FollowError::is_no_space) {
            // The whole size is unknown. Asking for more each time limits the number of attempts.
            rebuilds.needed_bytes = rebuild.bytes + rebuild.bytes / 4;
            rebuilds.not_before_ms = self.now_ms() + NO_SPACE_PAUSE_MS;
            return Err(FollowError::NoSpaceToRebuild { needed_bytes: rebuilds.needed_bytes });
        }

        rebuilds.needed_bytes = 0;
        outcome
    }
}
