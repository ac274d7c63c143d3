//! Partition reads: log ranges for Fetch, and offset lookups.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_log::producer::ProducerState;
use headwater_log::{
    AbortedTransaction, Found, LogError, LogSlice, ReadError, ReadMode, ReadPlan, SyncKind,
    TimeSearch, TimestampOffset, Verification,
};
use headwater_runtime::sync::oneshot;

use super::integrity::is_not_found;
use super::waiters::Waiter;
use super::{Committed, ParkedFetch, Partition, State};

/// The maximum number of attempts for a read whose segment is replaced concurrently. A retry fails
/// only if another compaction replaces the segment again.
const MAX_LOOKS: usize = 8;

/// How far a reader may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FetchBound {
    /// Up to the high watermark (`read_uncommitted`).
    HighWatermark,
    /// Up to the last stable offset (`read_committed`).
    LastStable,
    /// Reads up to the log end offset, including uncommitted records. A coordinator uses this to
    /// load its partition.
    LogEnd,
}

/// The parameters of a fetch for one partition.
#[derive(Clone, Copy, Debug)]
pub struct ReadRequest {
    /// The fetch offset.
    pub from: Offset,
    /// The maximum number of bytes to return.
    pub max_bytes: u64,
    /// Whether to return the first batch even if it exceeds `max_bytes`.
    pub min_one_batch: bool,
    /// The upper bound of the read.
    pub bound: FetchBound,
    /// Whether a follower may serve the read, for consumers that fetch from the closest replica.
    pub from_follower: bool,
    /// The current leader epoch known to the client.
    pub current_leader_epoch: LeaderEpoch,
    /// The epoch of the client's last fetched record; −1 if the request has none.
    pub last_fetched_epoch: LeaderEpoch,
}

/// The result of a fetch for one partition.
pub struct PartitionRead {
    /// The Kafka error code.
    pub error: ErrorCode,
    /// The high watermark; −1 on error.
    pub high_watermark: Offset,
    /// The last stable offset; −1 on error.
    pub last_stable_offset: Offset,
    /// The log start offset; −1 on error.
    pub log_start_offset: Offset,
    /// The file region of the batches, if any fit the size limit.
    pub slice: Option<LogSlice>,
    /// Readable bytes from the fetch offset on in its segment, ignoring the size limit.
    pub available: u64,
    /// Whether a later segment has more readable data.
    pub goes_on: bool,
    /// Aborted transactions that overlap the slice, in offset order; only with
    /// [`FetchBound::LastStable`].
    pub aborted: Vec<AbortedTransaction>,
    /// The diverging epoch and its end offset: the client's records after it are not in this log
    /// (KIP-595).
    pub diverging: Option<(LeaderEpoch, Offset)>,
    /// The preferred read replica (KIP-392): the broker that the consumer should fetch from instead
    /// of this one.
    pub preferred_replica: Option<NodeId>,
    /// Whether the log has further records that this read could not return only because they are
    /// not yet synced to disk.
    pub unsynced: bool,
    /// Whether the records are being downloaded from remote storage.
    pub is_downloading: bool,
    /// The damaged offsets at which the read has failed.
    pub damaged: Option<Range<Offset>>,
    /// The partition from which records were read, kept to update its bytes-out metric; `None` if
    /// there are no records.
    pub of: Option<Arc<Partition>>,
}

impl PartitionRead {
    /// A result with only an error code.
    #[must_use]
    pub fn error(error: ErrorCode) -> Self {
        Self {
            error,
            high_watermark: Offset::NONE,
            last_stable_offset: Offset::NONE,
            log_start_offset: Offset::NONE,
            slice: None,
            available: 0,
            goes_on: false,
            aborted: Vec::new(),
            diverging: None,
            preferred_replica: None,
            unsynced: false,
            is_downloading: false,
            damaged: None,
            of: None,
        }
    }

    /// The size of the records read, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.slice.as_ref().map_or(0, |slice| slice.len)
    }
}

/// A non-blocking read needed data that is not in the page cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotCached;

/// The result of a timestamp lookup: the record's timestamp and offset, and the leader epoch of its
/// batch.
pub type TimestampMatch = Option<(TimestampOffset, LeaderEpoch)>;

/// A partition's current offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Offsets {
    /// The log start offset.
    pub log_start: Offset,
    /// The first offset on disk. It is above the log start offset only in a tiered log.
    pub local_start: Offset,
    /// The offset after the last record.
    pub log_end: Offset,
    /// The offset after the last committed record.
    pub high_watermark: Offset,
    /// The offset below which all transactions are complete.
    pub last_stable: Offset,
    /// The start offset of the current leader epoch. After an unclean shutdown it exceeds the high
    /// watermark until the recovered records are synced. During that time, the high watermark from
    /// before the restart is unknown.
    pub epoch_start: Offset,
}

impl Partition {
    /// Reads records for a Fetch request, and may block on the disk. If `park` is given, that
    /// waiting fetch is also registered, atomically with the read, to be woken when the partition
    /// next advances.
    pub fn read(
        self: &Arc<Self>,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> PartitionRead {
        self.read_in(ReadMode::MayWait, request, park)
            .expect("only a read that must not wait is not cached")
    }

    /// Reads for a fetch like [`Partition::read`]. The [`ReadMode`] says whether the read may block
    /// on the disk.
    ///
    /// # Errors
    /// [`NotCached`] with [`ReadMode::CachedOnly`]: retry on a thread that may block. The fetch may
    /// already be parked.
    pub fn read_in(
        self: &Arc<Self>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<PartitionRead, NotCached> {
        match request.bound != FetchBound::LogEnd && self.has_key_versions() {
            true => self.read_unerased(mode, request, park),
            false => self.read_stored(mode, request, park),
        }
    }

    /// Reads the batches as they are stored, even if they have erased records.
    pub(super) fn read_stored(
        self: &Arc<Self>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<PartitionRead, NotCached> {
        let (mut park, mut inspected) = (park, false);
        for _ in 0..MAX_LOOKS {
            if let Some(read) = self.try_read(mode, request, park.take(), &mut inspected)? {
                return Ok(read);
            }
        }
        tracing::error!(
            partition = %self.name, "segments are replaced faster than they can be read"
        );
        Ok(PartitionRead::error(ErrorCode::KafkaStorageError))
    }

    /// Tries once to read from the partition. Returns `None` if the caller must retry: either the
    /// segment was replaced or removed during the read, or it has just been checked for damage.
    /// `inspected` limits that check to once per read.
    fn try_read(
        self: &Arc<Self>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
        inspected: &mut bool,
    ) -> Result<Option<PartitionRead>, NotCached> {
        let directory = self.directory();
        let (mut read, plan, truncations) = {
            let mut state = self.state();
            if let Some(fetch) = park {
                state.waiters.park(fetch);
            }

            if let Err(error) = state.check_read(self, request) {
                return Ok(Some(PartitionRead::error(error)));
            }

            state.counts.fetch_requests += 1;
            let planned = match state.plan(request) {
                Ok(planned) => planned,
                Err(error) => {
                    drop(state);
                    return Ok(Some(PartitionRead::error(self.read_failed(&error))));
                }
            };
            if planned.0.unsynced {
                self.expedite_sync(&mut state);
            }
            (planned.0, planned.1, state.truncations)
        };

        // Return without reading the log if the request's size limit is 0 and it does not require
        // at least one batch.
        let Some(plan) = plan.filter(|_| request.max_bytes > 0 || request.min_one_batch) else {
            return Ok(Some(read));
        };

        // Read indexes and batch headers without the lock, so that appends do not wait for a
        // reader's disk I/O.
        let found =
            plan.resolve(request.max_bytes, request.min_one_batch, mode).and_then(|found| {
                if let (Some(slice), FetchBound::LastStable) = (&found.slice, request.bound) {
                    read.aborted = self.aborted_in(&plan, slice, mode)?;
                    plan.check_markers(&read.aborted)?;
                }
                Ok(found)
            });

        Ok(match found {
            Ok(Found { slice, available, goes_on }) => {
                Some(PartitionRead { slice, available, goes_on, ..read })
            }
            Err(error) if mode == ReadMode::CachedOnly && error.is_not_cached() => {
                return Err(NotCached);
            }
            Err(LogError::Replaced(_)) => None,
            // Retry the read, because the partition has moved to another log directory since it
            // started.
            Err(_) if !Arc::ptr_eq(&directory, &self.directory()) => None,
            // Retry the read, because the log was truncated since it started.
            Err(_) if self.state().truncations != truncations => None,
            // Return OFFSET_OUT_OF_RANGE, because the segment was deleted, and its file renamed,
            // during the read.
            Err(_) if self.state().log.log_start_offset() > request.from => {
                Some(PartitionRead::error(ErrorCode::OffsetOutOfRange))
            }
            // The segment was deleted after the read was planned, and its records are in remote
            // storage.
            Err(_) if self.state().log.local_start_offset() > request.from => None,
            Err(LogError::Corrupt { .. }) if mode == ReadMode::CachedOnly => return Err(NotCached),
            Err(error) if is_not_found(&error) && mode == ReadMode::CachedOnly => {
                return Err(NotCached);
            }
            Err(error) if is_not_found(&error) && self.find_deleted_file(request.from) => None,
            Err(error) if !std::mem::replace(inspected, true) && self.locate_damage(&error) => None,
            Err(LogError::Damaged(damage)) => {
                let damaged = Some(damage.offsets.start.max(request.from)..damage.offsets.end);
                let error = self.read_failed(&LogError::Damaged(damage).into());
                Some(PartitionRead { damaged, ..PartitionRead::error(error) })
            }
            Err(error) => Some(PartitionRead::error(self.read_failed(&error.into()))),
        })
    }

    /// The aborted transactions that overlap a slice.
    fn aborted_in(
        &self,
        plan: &ReadPlan,
        slice: &LogSlice,
        mode: ReadMode,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        if let Some(aborted) = plan.aborted_transactions(slice, mode)? {
            return Ok(aborted);
        }
        if mode == ReadMode::CachedOnly {
            return Err(LogError::not_cached(&self.name.to_string()));
        }
        // Rebuild the missing transaction index outside the partition's lock, because that reads a
        // whole segment and must not block appends. Most logs written by Apache Kafka lack some.
        let sealed = self.state().log.sealed();
        sealed.aborted_transactions(slice.base_offset, slice.end_offset_bound)?;
        let aborted =
            self.state().log.aborted_transactions(slice.base_offset, slice.end_offset_bound)?;
        // Retry the read if the segment was compacted meanwhile, because the log may no longer list
        // the aborted transactions of the batches that were read.
        if plan.is_outdated(slice) {
            Err(LogError::Replaced(self.name.to_string()))
        } else {
            Ok(aborted)
        }
    }

    /// Unregisters a parked fetch that has completed.
    pub fn unpark(&self, fetch: &Arc<ParkedFetch>) {
        self.state().waiters.unpark(fetch);
    }

    /// The partition's current offsets.
    ///
    /// # Errors
    /// The partition is offline, this node is not its leader, or the leader epoch does not match.
    pub fn offsets(&self, client_epoch: LeaderEpoch) -> Result<Offsets, ErrorCode> {
        let state = self.state();
        let epoch_start = state.check_epoch(self, client_epoch)?;
        Ok(Offsets {
            log_start: state.log.log_start_offset(),
            local_start: state.log.local_start_offset(),
            log_end: state.log.log_end_offset(),
            high_watermark: state.high_watermark,
            last_stable: state.log.last_stable_offset(state.high_watermark),
            epoch_start,
        })
    }

    /// Whether this is the only replica, so that commits do not depend on other nodes.
    #[must_use]
    pub fn is_alone(&self) -> bool {
        self.state().is_only_replica()
    }

    /// A receiver that signals when all records appended so far are committed. `None` if they
    /// already are, or on a follower.
    pub fn wait_for_end(self: &Arc<Self>) -> Option<oneshot::Receiver<Committed>> {
        let mut state = self.state();
        let end = state.log.log_end_offset();
        if state.is_offline() || state.leader.is_some() || end <= state.high_watermark {
            return None;
        }
        self.expedite_sync(&mut state);
        Some(state.waiters.wait_for(end, Waiter::Patient))
    }

    /// The first record that is not older than `timestamp_ms`. May wait for the disk.
    ///
    /// # Errors
    /// KAFKA_STORAGE_ERROR if the log cannot be read. Also fails if the partition is offline or
    /// this node is not its leader.
    pub fn offset_for_timestamp(&self, timestamp_ms: i64) -> Result<TimestampMatch, ErrorCode> {
        self.search_times(|search| self.verify_timed(search.offset_for_timestamp(timestamp_ms)?))
    }

    /// The first record that has the log's largest timestamp. May block on the disk.
    ///
    /// # Errors
    /// As [`Partition::offset_for_timestamp`].
    pub fn max_timestamp(&self) -> Result<TimestampMatch, ErrorCode> {
        self.search_times(|search| self.verify_timed(search.max_timestamp()?))
    }

    /// As [`TimeSearch::next_in_times`]. May block on the disk.
    ///
    /// # Errors
    /// As [`Partition::offset_for_timestamp`].
    pub fn next_in_times(
        &self,
        times: &std::ops::RangeInclusive<i64>,
        offsets: Range<Offset>,
        is_backward: bool,
    ) -> Result<Option<Range<Offset>>, ErrorCode> {
        self.search_times(|search| search.next_in_times(times, offsets.clone(), is_backward))
    }

    /// Runs a timestamp lookup without the partition's lock, so that appends do not wait for its
    /// disk I/O.
    fn search_times<T>(
        &self,
        find: impl Fn(&TimeSearch) -> Result<T, LogError>,
    ) -> Result<T, ErrorCode> {
        let mut inspected = false;
        for _ in 0..MAX_LOOKS {
            let directory = self.directory();
            let search = {
                let state = self.state();
                state.check_leads(self)?;
                state.log.plan_time_search()
            };
            match find(&search) {
                Ok(found) => return Ok(found),
                // Retry if a segment was replaced, the log was moved, or its oldest records were
                // deleted.
                Err(LogError::Replaced(_)) => {}
                Err(_) if !Arc::ptr_eq(&directory, &self.directory()) => {}
                Err(_) if self.state().log.local_start_offset() > search.from() => {}
                Err(error)
                    if !std::mem::replace(&mut inspected, true) && self.locate_damage(&error) => {}
                Err(error) => return Err(self.read_failed(&error.into())),
            }
        }
        tracing::error!(
            partition = %self.name, "segments are replaced faster than they can be searched"
        );
        Err(ErrorCode::KafkaStorageError)
    }

    /// Verifies the result of a timestamp search by reading its offset as a fetch would, because
    /// the CRC does not cover a batch's base offset.
    fn verify_timed(&self, found: TimestampMatch) -> Result<TimestampMatch, LogError> {
        self.check_complete_before(found.map_or(Offset(i64::MAX), |(found, _)| found.offset))?;
        let Some((TimestampOffset { offset, .. }, _)) = found else { return Ok(None) };
        let planned = {
            let log = &self.state().log;
            log.plan_read(offset, log.log_end_offset())
        };
        if let Ok(Some(plan)) = planned {
            plan.verifying(Verification::ByAge).resolve(0, true, ReadMode::MayWait)?;
        }
        Ok(found)
    }

    /// The epoch of the record at or before an offset; −1 in an empty log.
    pub fn epoch_for_offset(&self, offset: Offset) -> LeaderEpoch {
        let state = self.state();
        state.log.epoch_for_offset(offset).unwrap_or(LeaderEpoch::NONE)
    }

    /// The largest known epoch that is at most `epoch`, and its end offset (KIP-101, KIP-279).
    ///
    /// # Errors
    /// The partition is offline, this node is not its leader, or the leader epoch does not match.
    pub fn end_offset_for_epoch(
        &self,
        client_epoch: LeaderEpoch,
        epoch: LeaderEpoch,
    ) -> Result<(LeaderEpoch, Offset), ErrorCode> {
        let state = self.state();
        state.check_epoch(self, client_epoch)?;
        Ok(state.log.end_offset_for_epoch(epoch).unwrap_or((LeaderEpoch::NONE, Offset::NONE)))
    }

    /// Bytes of the log's segments.
    ///
    /// # Errors
    /// I/O errors.
    pub fn size_bytes(&self) -> Result<u64, LogError> {
        let state = self.state();
        let size = state.log.size_bytes()?;
        if !state.log.is_dirty(SyncKind::Checkpoint) {
            state.log.close_idle()?;
        }
        Ok(size)
    }

    /// Calls `look` with the producer state, under the partition's lock.
    ///
    /// # Errors
    /// The partition is offline.
    pub fn with_producers<T>(
        &self,
        look: impl FnOnce(&ProducerState) -> T,
    ) -> Result<T, ErrorCode> {
        let state = self.state();
        state.check_open(self)?;
        Ok(look(state.log.producers()))
    }

    pub(super) fn read_failed(&self, error: &ReadError) -> ErrorCode {
        match error {
            ReadError::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
            // Do not log a read of a known damaged range: the damage was logged when it was found.
            ReadError::Log(LogError::Damaged(_)) => {
                self.count_failed_fetch();
                self.state().damage_error(self.now_ms())
            }
            ReadError::Log(error) => {
                self.count_failed_fetch();
                tracing::error!(partition = %self.name, %error, "cannot read the log");
                if matches!(error, LogError::Io { .. }) && !error.is_passing() {
                    self.directory().fail(&format!("{}: a read failed: {error}", self.name));
                }
                ErrorCode::KafkaStorageError
            }
        }
    }

    /// Reports an I/O error from reading a range that [`Partition::read`] returned.
    pub fn range_failed(&self, source: io::Error) {
        self.read_failed(&ReadError::Log(LogError::Io { path: self.name.to_string(), source }));
    }
}

impl State {
    /// Checks that this replica may serve a read.
    fn check_read(&self, partition: &Partition, request: &ReadRequest) -> Result<(), ErrorCode> {
        match request.from_follower {
            true => self.check_reads(partition, request.current_leader_epoch),
            false => self.check_epoch(partition, request.current_leader_epoch).map(drop),
        }
    }

    /// Whether a read would succeed without records, and would not have to wait for a sync.
    pub(super) fn reads_nothing(&self, partition: &Partition, request: &ReadRequest) -> bool {
        self.check_read(partition, request).is_ok()
            && self.plan(request).is_ok_and(|(read, plan)| {
                plan.is_none()
                    && read.error == ErrorCode::None
                    && read.diverging.is_none()
                    && !read.unsynced
            })
    }

    /// Validates a read request against the partition's offsets and plans the read. Locating the
    /// batches in the segment files is left to the caller.
    fn plan(&self, request: &ReadRequest) -> Result<(PartitionRead, Option<ReadPlan>), ReadError> {
        let high_watermark = self.high_watermark;
        let log_start_offset = self.log.log_start_offset();
        let last_stable_offset = self.log.last_stable_offset(high_watermark);
        let upper = match request.bound {
            FetchBound::HighWatermark => high_watermark,
            FetchBound::LastStable => last_stable_offset,
            FetchBound::LogEnd => self.log.log_end_offset(),
        };

        let mut read = PartitionRead {
            high_watermark,
            last_stable_offset,
            log_start_offset,
            // Report `unsynced` only if uncommitted records wait for the leader's own disk sync,
            // not if they wait for replication or this replica is a follower.
            unsynced: self.log.log_end_offset() > high_watermark
                && request.bound != FetchBound::LogEnd
                && self.leader.is_none()
                && self
                    .leading
                    .as_ref()
                    .is_none_or(|leading| !leading.is_held(self.log.log_end_offset())),
            ..PartitionRead::error(ErrorCode::None)
        };

        if request.last_fetched_epoch != LeaderEpoch::NONE {
            match self.log.end_offset_for_epoch(request.last_fetched_epoch) {
                None => return Ok((PartitionRead::error(ErrorCode::OffsetOutOfRange), None)),
                // An offset below the log start offset is out of range, whether or not the logs
                // diverge there.
                Some(_) if request.from < log_start_offset => {
                    return Ok((PartitionRead::error(ErrorCode::OffsetOutOfRange), None));
                }
                Some((epoch, end)) if epoch < request.last_fetched_epoch || end < request.from => {
                    if epoch < request.last_fetched_epoch {
                        self.check_epochs_known(end)?;
                    }
                    read.diverging = Some((epoch, end));
                    return Ok((read, None));
                }
                Some(_) => {}
            }
        }

        if request.from >= log_start_offset && request.from < self.remote_read_end(request.bound) {
            return Ok((
                PartitionRead {
                    error: ErrorCode::OffsetMovedToTieredStorage,
                    unsynced: false,
                    ..read
                },
                None,
            ));
        }

        let verification = self.stalls.verification(request.from);
        let plan = self.log.plan_read(request.from, upper)?;
        // A partition's only replica cannot repair missing batches, so reads skip them.
        let skips_missing = self.is_only_replica() && self.log.skips_missing();
        Ok((read, plan.map(|plan| plan.verifying(verification).skipping_missing(skips_missing))))
    }
}
