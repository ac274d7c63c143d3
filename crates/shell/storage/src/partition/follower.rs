//! A follower's log operations: appending fetched records, and truncating those that the leader
//! lacks.
//!
//! Each operation is tied to the leader epoch of its fetch, and is rejected if the role has changed
//! since. Operations may block, so they run on an I/O thread; truncation can take seconds and runs
//! without the partition's lock. In disk mode a follower syncs its records before it fetches again,
//! because the next fetch acknowledges all records below its offset.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, Offset, planted};
use headwater_log::{AppendError, AsideKind, Log, LogError};
use headwater_records::{BatchError, batches};
use headwater_runtime::sync::{lock, oneshot};

use super::{
    Committed, Corruption, FollowError, Partition, Refetch, Role, State, Unavailable, Wakes,
};
use crate::committer::Urgency;

/// The offsets that a leader reports with its records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaderOffsets {
    /// Records below this offset are committed.
    pub high_watermark: Offset,
    /// Records below this offset are deleted.
    pub log_start_offset: Offset,
    /// The leader's [`Partition::expired_to`] for the fetch offset.
    pub expired_to: Option<Offset>,
}

/// A follower's fetch position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerPosition {
    /// The follower's log start offset.
    pub log_start_offset: Offset,
    /// The follower's log end offset, which is the fetch offset.
    pub log_end_offset: Offset,
    /// Epoch of the last record, or [`LeaderEpoch::NONE`].
    pub last_epoch: LeaderEpoch,
}

/// Whether, and from which offset, a follower can fetch.
#[derive(Debug)]
pub enum Following {
    /// The follower can fetch from this position.
    From(FollowerPosition),
    /// The follower must first fetch below its log end offset, to verify, repair or rebuild its log
    /// or to learn the leader's log start offset.
    Below(Refetch),
    /// The follower has unsynced records; the receiver signals the sync.
    Syncing(oneshot::Receiver<Committed>),
    /// The replica cannot fetch: it is not a follower in this epoch, its log is being truncated, or
    /// its disk is full.
    Ended,
}

impl Partition {
    /// Returns whether and from where this follower can fetch in leader epoch `epoch`. Requests a
    /// log sync if one must complete before the next fetch.
    pub fn following(self: &Arc<Self>, epoch: LeaderEpoch) -> Following {
        let mut state = self.state();
        if state.check_follows(self, epoch).is_err() || state.is_being_truncated() {
            return Following::Ended;
        }
        if self.is_out_of_space() {
            state.rebuilds.cancel();
        }

        let log_end_offset = state.log.log_end_offset();
        let settings = self.settings.load();
        let last_epoch = state.log.latest_epoch().unwrap_or(LeaderEpoch::NONE);
        let position = FollowerPosition {
            log_start_offset: self.reported_log_start(&state),
            log_end_offset,
            last_epoch,
        };
        planted!(
            settings.planted,
            FetchesBeforeSync,
            return self.refetch(&state, epoch).unwrap_or(Following::From(position))
        );
        if settings.acks_on_disk() && state.log.durable_offset() < log_end_offset {
            state.sync = self.directory().committer.appended(self, state.sync, 0, Urgency::Urgent);
            return Following::Syncing(state.waiters.wait_for_flush(log_end_offset));
        }
        planted!(
            settings.planted,
            EpochUnsaid,
            return Following::From(FollowerPosition { last_epoch: LeaderEpoch::NONE, ..position })
        );
        self.refetch(&state, epoch).unwrap_or(Following::From(position))
    }

    /// The position of a follower that has nothing to do but wait for records: it has all committed
    /// ones, needs no sync, and has nothing to fetch again now or later.
    pub(super) fn idle_position(
        &self,
        state: &State,
        epoch: LeaderEpoch,
    ) -> Option<FollowerPosition> {
        let log = &state.log;
        let log_end_offset = log.log_end_offset();
        let is_idle = state.check_follows(self, epoch).is_ok()
            && !state.is_being_truncated()
            && state.lag().is_none_or(|lag| lag == 0)
            && (log.durable_offset() >= log_end_offset || !self.settings.load().acks_on_disk())
            && log.damage().is_empty()
            && !log.has_stale_prefix()
            && self.refetch(state, epoch).is_none();

        is_idle.then(|| FollowerPosition {
            log_start_offset: log.log_start_offset(),
            log_end_offset,
            last_epoch: log.latest_epoch().unwrap_or(LeaderEpoch::NONE),
        })
    }

    /// Number of committed records that this replica lacks; `None` if it is not a follower.
    #[must_use]
    pub fn lag(&self) -> Option<i64> {
        self.state().lag()
    }

    /// The log's largest leader epoch that is at most `epoch`, and its end offset.
    #[must_use]
    pub fn end_of_known_epoch(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        self.state().log.end_offset_for_epoch(epoch)
    }

    /// Appends the records fetched at offset `from` in `epoch`. Omits a partial last batch, and
    /// everything from the first batch with a newer epoch: the former leader may have received
    /// those after it built the response (KAFKA-18723). Starts a rebuild of the log instead if the
    /// leader may have removed tombstones before these records, or has given up some of this log.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn append_as_follower(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        from: Offset,
        fetched: &[u8],
        leader: LeaderOffsets,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let most = self.log_config().segment_bytes as usize;
        let pieces = split_into_appends(fetched, epoch, most).map_err(FollowError::Corrupt)?;
        let bytes: u64 = pieces.iter().map(|piece| piece.len() as u64).sum();

        if self.may_miss_tombstones(epoch, from, fetched, leader, now_ms)?
            || self.ends_in_accepted_loss(from, fetched)
        {
            // Adopt only the leader's offsets, so that the new log begins at its log start offset.
            self.append_as_follower(epoch, from, &[], leader, now_ms)?;
            return self.start_rebuild(epoch, now_ms);
        }

        let (outcome, wakes) = {
            self.check_not_moving()?;
            let mut state = self.state();
            state.check_appends_at(self, epoch, from)?;
            if bytes > 0 && !self.take_room(bytes) {
                return Err(FollowError::NoSpace);
            }

            let appended = |piece| {
                state
                    .log
                    .append_as_follower(piece, now_ms)
                    .map(|_| state.verifications.replicated(piece))
            };
            let outcome = pieces.into_iter().try_for_each(appended);
            state.leader = Some(leader);
            planted!(
                self.settings.load().planted,
                FollowerCommitsAlone,
                state.leader =
                    Some(LeaderOffsets { high_watermark: state.log.log_end_offset(), ..leader })
            );
            (outcome, self.start_sync(&mut state, bytes, now_ms))
        };

        wakes.wake();
        self.note_key_growth(bytes);
        outcome.map_err(|error| match error {
            AppendError::Log(error) if error.is_no_space() => {
                self.note_no_space(bytes);
                FollowError::NoSpace
            }
            AppendError::Log(error) => self.disk_failed("an append", error),
            error => FollowError::Corrupt(Corruption::Append(error)),
        })?;
        self.inherit_expired_to(epoch, from, leader)
    }

    /// Schedules an fsync of the follower's newly appended records, if the topic acknowledges
    /// writes only once they are on disk. Advances the high watermark as far as is possible before
    /// that sync.
    fn start_sync(self: &Arc<Self>, state: &mut State, bytes: u64, now_ms: i64) -> Wakes {
        if bytes > 0 {
            state.unflushed_since_ms.get_or_insert(now_ms);
        }
        if !self.settings.load().acks_on_disk() {
            return state.advance_to(state.log.log_end_offset());
        }
        if bytes > 0 {
            // Always sync replicated records immediately, because a Fetch response does not show
            // whether a producer is waiting for them.
            state.sync =
                self.directory().committer.appended(self, state.sync, bytes, Urgency::Urgent);
        }
        state.advance_to(state.log.durable_offset())
    }

    /// Truncates the log at `offset`, where it diverges from the log of the leader of `epoch`.
    ///
    /// A truncation below the high watermark saves the removed records in separate files: the
    /// leader has lost committed records, and this may be their last copy. So does a truncation
    /// that empties the log, because after a crash the high watermark is only that of the last
    /// checkpoint.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn truncate_as_follower(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        offset: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let (high_watermark, start, end) = {
            let state = self.state();
            (state.high_watermark, state.log.log_start_offset(), state.log.log_end_offset())
        };
        let kind = if offset.max(start) < high_watermark {
            AsideKind::Committed
        } else if offset <= start && start < end {
            AsideKind::Uncommitted
        } else {
            return self.truncate_with(epoch, offset, |log| log.truncate_to(offset, now_ms));
        };

        self.truncate_with(epoch, offset, |log| {
            let known = log.set_aside().len();
            log.truncate_and_set_aside(offset, kind, now_ms)?;

            let directory = self.directory();
            let files: Vec<&str> = log.set_aside()[known..].iter().map(|aside| aside.file.as_str()).collect();
            if kind == AsideKind::Committed {
                directory.counters.committed_truncations.add_shared(1);
                tracing::error!(partition = %self.name, dir = %directory.path, %offset, %high_watermark, leader_epoch = %epoch, ?files,
                    "truncated committed records because the leader lacks them; they are set aside \
                     for seven days");
            } else {
                tracing::warn!(partition = %self.name, dir = %directory.path, %offset, log_end = %end, leader_epoch = %epoch, ?files,
                    "truncated the whole log because the leader lacks its records; they are set \
                     aside for seven days");
            }
            Ok(())
        })
    }

    /// Deletes the whole log and restarts it at `offset`, the log start offset of the leader of
    /// `epoch`.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn restart_as_follower(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        offset: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        self.truncate_with(epoch, offset, |log| log.truncate_fully_and_start_at(offset, now_ms))
    }

    /// Runs a truncation, and checkpoints the new offsets before any further append.
    pub(super) fn truncate_with(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        offset: Offset,
        truncate: impl FnOnce(&mut Log) -> Result<(), LogError>,
    ) -> Result<(), FollowError> {
        let (_reshaping, _syncing, _cutting) =
            (self.reshaping(), self.syncing(), lock(&self.truncating));
        self.check_not_moving()?;

        let mut log = {
            let mut state = self.state();
            state.check_follows(self, epoch)?;
            if offset > state.log.log_end_offset() {
                state.verifications.end_all();
            }

            debug_assert!(!state.is_being_truncated(), "truncations do not overlap");
            state.truncations += 1;
            state.reconciliation.forget_proof();
            state.rebuilds.cancel();
            state.log.lend(offset)
        };

        let done = truncate(&mut log);
        let wakes = {
            let mut state = self.state();
            log.set_config(self.log_config());
            state.take_back(log)
        };
        wakes.wake();
        done.map_err(|error| self.disk_failed("a truncation", error))?;

        let directory = self.directory();
        let written = directory.checkpoints.write(&*directory.disk, &[Arc::clone(self)]);
        written.map_err(|error| self.disk_failed("a checkpoint", error))
    }

    /// Fails if the partition is about to switch to another log directory.
    pub(super) fn check_not_moving(&self) -> Result<(), FollowError> {
        let is_moving = lock(&self.queue).worker_running;
        if is_moving { Err(FollowError::NotNow(Unavailable::Moving)) } else { Ok(()) }
    }

    pub(super) fn disk_failed(&self, what: &str, error: LogError) -> FollowError {
        if self.locate_damage(&error) {
            return FollowError::Corrupt(Corruption::LocalLog(error));
        }
        if error.is_passing() {
            return FollowError::NotNow(Unavailable::Exhausted(error));
        }
        self.directory().fail(&format!("{}: {what} of a follower failed: {error}", self.name));
        FollowError::Storage(error)
    }
}

impl State {
    pub(super) fn check_follows(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
    ) -> Result<(), FollowError> {
        match self.role {
            Role::Follower { epoch: known, .. }
                if known == epoch && self.check_open(partition).is_ok() =>
            {
                Ok(())
            }
            _ => Err(FollowError::Outdated),
        }
    }

    /// Fails unless the records that were fetched at `from` in `epoch` continue the log.
    pub(super) fn check_appends_at(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        from: Offset,
    ) -> Result<(), FollowError> {
        self.check_follows(partition, epoch)?;
        if self.is_being_truncated() {
            return Err(FollowError::NotNow(Unavailable::Truncating));
        }
        if self.log.log_end_offset() == from { Ok(()) } else { Err(FollowError::Outdated) }
    }

    /// Whether a truncation is running. It takes the log out of the partition's lock, so the `log`
    /// field holds a temporary substitute until it ends.
    pub(super) fn is_being_truncated(&self) -> bool {
        self.truncations % 2 == 1
    }

    /// Puts the log back into the partition state after a truncation, and fails all waiting
    /// requests with NOT_LEADER_OR_FOLLOWER.
    fn take_back(&mut self, log: Log) -> Wakes {
        debug_assert!(self.is_being_truncated(), "the log was moved out for a truncation");
        (self.log, self.truncations) = (log, self.truncations + 1);
        let start = self.log.local_start_offset();
        let end = self.log.log_end_offset();
        self.tiered_end = None;
        self.truncated_to = Some(self.truncated_to.map_or(end, |earlier| earlier.min(end)));
        // Clamp the high watermark to the truncated log. It decreases only after an unclean leader
        // election.
        self.high_watermark = self.high_watermark.clamp(start, end);
        if let Some(leader) = &mut self.leader {
            leader.high_watermark = leader.high_watermark.min(end);
        }
        self.waiters.failed(ErrorCode::NotLeaderOrFollower)
    }

    /// Advances the log start offset to the leader's, capped at the local high watermark.
    pub(super) fn follow_log_start(&mut self) {
        if let Some(leader) = self.leader {
            let start = leader.log_start_offset.min(self.high_watermark);
            // Ignore a failure to advance the log start offset: a failed log returns its error
            // again at the next append.
            let _ = self.log.increase_log_start_offset(start);
        }
    }
}

/// Splits the complete, valid fetched batches up to leader epoch `epoch` into chunks that fit into
/// a segment of `most` bytes.
pub(super) fn split_into_appends(
    fetched: &[u8],
    epoch: LeaderEpoch,
    most: usize,
) -> Result<Vec<&[u8]>, Corruption> {
    let mut pieces = Vec::new();
    let mut begin = 0;
    let mut end = 0;

    for batch in batches(fetched) {
        let batch = match batch {
            Ok(batch) if batch.header().leader_epoch <= epoch => batch,
            Ok(batch) if end == 0 => {
                let offset = batch.header().base_offset;
                let found = batch.header().leader_epoch;
                return Err(Corruption::NewerEpoch { offset, found, current: epoch });
            }
            Ok(_) | Err(BatchError::Truncated { .. }) => break,
            Err(cause) => return Err(Corruption::Malformed { position: end, cause }),
        };
        batch
            .verify_crc()
            .map_err(|cause| Corruption::Checksum { offset: batch.header().base_offset, cause })?;

        let size = batch.bytes().len();
        if end > begin && end - begin + size > most {
            pieces.push(&fetched[begin..end]);
            begin = end;
        }
        end += size;
    }

    if end > begin {
        pieces.push(&fetched[begin..end]);
    }
    Ok(pieces)
}

#[cfg(test)]
mod tests {
    use headwater_base::{NodeId, PartitionIndex, TopicIdPartition, TopicPartition, Uuid};
    use headwater_records::{BatchBuilder, BatchOptions, patch};
    use headwater_runtime::sim::Sim;

    use super::super::{Copied, FetchBound, ReadRequest, sample};
    use super::*;

    /// A truncation can be slow, so reads, metrics and other metadata changes must not wait for it.
    #[test]
    fn a_log_is_cut_without_the_lock() {
        const EPOCH: LeaderEpoch = LeaderEpoch(2);
        let sim = Sim::new(1);
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let directory = sample::directory(&runtime, "d");
        let settings = sample::settings(&[]);
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let log = sample::log(&directory, &settings);
        let partition = Partition::replicated(name, id, directory, log, settings, Offset(2));
        let other = headwater_metadata::Partition {
            replicas: [sample::NODE, NodeId(2)].into(),
            ..sample::registration(NodeId(2), EPOCH.0)
        };
        partition.follow_registration(sample::NODE, &other).wake();
        let request = ReadRequest {
            from: Offset(0),
            max_bytes: 1 << 20,
            min_one_batch: true,
            bound: FetchBound::HighWatermark,
            from_follower: true,
            current_leader_epoch: EPOCH,
            last_fetched_epoch: LeaderEpoch::NONE,
        };
        let said = LeaderOffsets {
            high_watermark: Offset(2),
            log_start_offset: Offset(0),
            expired_to: None,
        };
        partition
            .truncate_with(EPOCH, Offset(1), |log| {
                assert!(partition.state.try_lock().is_ok(), "everybody waits for the disk");
                assert_eq!(partition.read(&request, None).error, ErrorCode::NotLeaderOrFollower);
                assert!(
                    matches!(partition.following(EPOCH), Following::Ended),
                    "it would claim what goes"
                );
                let append = partition.append_as_follower(EPOCH, Offset(1), &[], said, 1);
                assert!(matches!(append, Err(FollowError::NotNow(_))), "{append:?}");
                assert_eq!(partition.extent(), (Offset(0), Offset(1)));
                log.truncate_to(Offset(1), 1)
            })
            .expect("truncated");
        assert!(matches!(
            partition.following(EPOCH), Following::From(it) if it.log_end_offset == Offset(1)
        ));
        let read = partition.read(&request, None);
        assert_eq!(
            (read.error, read.high_watermark, read.bytes() > 0),
            (ErrorCode::None, Offset(1), true)
        );

        // Append after an offset gap, as left by compaction on the leader. A log directory move
        // then cannot detect the truncation from the log's leader epochs.
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.append(1, Some(b"key"), Some(b"value"), &[]);
        let mut batch = batch.build();
        patch::set_base_offset(&mut batch, Offset(5));
        patch::set_leader_epoch(&mut batch, EPOCH);
        partition.append_as_follower(EPOCH, Offset(1), &batch, said, 1).expect("appended");
        let copied = partition.copy_from(Offset(2), Some(LeaderEpoch(0)), 1 << 20).expect("read");
        assert!(matches!(copied, Copied::EndsAt(Offset(1))));
    }
}
