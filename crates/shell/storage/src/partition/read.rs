//! Reading: a range of the log for a fetch, and offsets for those who ask where to begin.

use std::io;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_log::producer::ProducerState;
use headwater_log::{
    AbortedTransaction, Found, LogError, LogSlice, ReadError, ReadMode, ReadPlan, SyncKind, TimeSearch,
    TimestampOffset, Verification,
};
use headwater_runtime::sync::oneshot;

use super::waiters::Waiter;
use super::{Committed, ParkedFetch, Partition, State};

/// How often a read looks again because its segment was replaced meanwhile, which takes a compaction each time.
const MAX_LOOKS: usize = 8;

/// How far a reader may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FetchBound {
    /// Up to the high watermark (`read_uncommitted`).
    HighWatermark,
    /// Up to the last stable offset (`read_committed`).
    LastStable,
    /// Up to the log's end, committed or not: a coordinator that loads its partition.
    LogEnd,
}

/// What a fetch asks of one partition.
#[derive(Clone, Copy, Debug)]
pub struct ReadRequest {
    /// From which offset on.
    pub from: Offset,
    /// At most so many bytes,
    pub max_bytes: u64,
    /// unless the first batch alone is larger and this is set.
    pub min_one_batch: bool,
    /// How far.
    pub bound: FetchBound,
    /// Also where another node leads: a consumer that reads from the closest replica.
    pub from_follower: bool,
    /// The epoch that the client believes in.
    pub current_leader_epoch: LeaderEpoch,
    /// The epoch of the last record that the client has; −1 if it does not tell.
    pub last_fetched_epoch: LeaderEpoch,
}

/// What a fetch gets of one partition.
pub struct PartitionRead {
    /// Kafka's code.
    pub error: ErrorCode,
    /// −1 with an error.
    pub high_watermark: Offset,
    /// −1 with an error.
    pub last_stable_offset: Offset,
    /// −1 with an error.
    pub log_start_offset: Offset,
    /// Where the batches lie, if there are any that fit.
    pub slice: Option<LogSlice>,
    /// Bytes that the consumer may read in the segment of its offset, whether they fit or not.
    pub available: u64,
    /// The consumer may read on in a later segment, where this read does not reach.
    pub goes_on: bool,
    /// Aborted transactions that overlap the slice, in offset order; only with [`FetchBound::LastStable`].
    pub aborted: Vec<AbortedTransaction>,
    /// The client's last epoch ended here earlier: what it has behind this is not in the log (KIP-595).
    pub diverging: Option<(LeaderEpoch, Offset)>,
    /// The consumer is to read from this broker instead.
    pub preferred_replica: Option<NodeId>,
    /// Records lie behind the bound that only wait for a sync.
    pub unsynced: bool,
    /// Whose bytes these are, where there are any; counts those that leave.
    pub of: Option<Arc<Partition>>,
}

impl PartitionRead {
    /// An answer that is an error alone.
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
            of: None,
        }
    }

    /// Bytes of records.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.slice.as_ref().map_or(0, |slice| slice.len)
    }
}

/// A read was to wait for nothing, and the page cache does not hold all that it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotCached;

/// A record that was found by its time, and the epoch of its batch.
pub type Timed = Option<(TimestampOffset, LeaderEpoch)>;

/// Where a partition's offsets stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Offsets {
    /// First offset.
    pub log_start: Offset,
    /// Offset behind the last record.
    pub log_end: Offset,
    /// Offset behind the last committed record.
    pub high_watermark: Offset,
    /// Offset behind the last record of no open transaction.
    pub last_stable: Offset,
    /// Where the leader's epoch begins. Behind the high watermark after a kill, until what was found is synced: then
    /// nobody can tell how far records were committed before.
    pub epoch_start: Offset,
}

impl Partition {
    /// Reads for a fetch. With `park`, the fetch hangs here from now on and hears of the next progress; nothing can
    /// happen between the reading and the parking. May wait for the disk.
    pub fn read(self: &Arc<Self>, request: &ReadRequest, park: Option<&Arc<ParkedFetch>>) -> PartitionRead {
        self.read_in(ReadMode::MayWait, request, park).expect("only a read that must not wait is not cached")
    }

    /// The same in a mode.
    ///
    /// # Errors
    /// [`NotCached`] with [`ReadMode::CachedOnly`]: the read has to be made again where waiting holds nobody up. The fetch
    /// may be parked already.
    pub fn read_in(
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
        tracing::error!(partition = %self.name, "segments are replaced faster than they can be read");
        Ok(PartitionRead::error(ErrorCode::KafkaStorageError))
    }

    /// `None` when the segment was replaced, or has left the log, since the read was planned, and after it was `inspected` for damage,
    /// which happens once per read.
    fn try_read(
        self: &Arc<Self>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
        inspected: &mut bool,
    ) -> Result<Option<PartitionRead>, NotCached> {
        let directory = self.directory();
        let (mut read, plan, cuts) = {
            let mut state = self.state();
            if let Some(fetch) = park {
                state.waiters.park(fetch);
            }
            let client_epoch = request.current_leader_epoch;
            let allowed = match request.from_follower {
                true => state.check_reads(self, client_epoch),
                false => state.check_epoch(self, client_epoch).map(drop),
            };
            if let Err(error) = allowed {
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
                self.hurry(&mut state);
            }
            (planned.0, planned.1, state.cuts)
        };
        // Where nothing may be given there is nothing to look for.
        let Some(plan) = plan.filter(|_| request.max_bytes > 0 || request.min_one_batch) else {
            return Ok(Some(read));
        };
        // Indexes and headers of batches are looked at without the lock: an append does not wait for a reader's disk.
        let found = plan.resolve(request.max_bytes, request.min_one_batch, mode).and_then(|found| {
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
            Err(error) if mode == ReadMode::CachedOnly && error.is_not_cached() => return Err(NotCached),
            Err(LogError::Replaced(_)) => None,
            // It was moved since the read was planned.
            Err(_) if !Arc::ptr_eq(&directory, &self.directory()) => None,
            // What it was to read has been cut off.
            Err(_) if self.state().cuts != cuts => None,
            // The segment has left the log since the read was planned, and its file its name.
            Err(_) if self.state().log.log_start_offset() > request.from => {
                Some(PartitionRead::error(ErrorCode::OffsetOutOfRange))
            }
            Err(LogError::Corrupt { .. }) if mode == ReadMode::CachedOnly => return Err(NotCached),
            Err(error) if !std::mem::replace(inspected, true) && self.locate_damage(&error) => None,
            Err(error) => Some(PartitionRead::error(self.read_failed(&error.into()))),
        })
    }

    /// The aborted transactions of what a read has found.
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
        // An index is missing, as in most folders of the reference. To build it a whole segment is read, for which no append
        // shall wait.
        let sealed = self.state().log.sealed();
        sealed.aborted_transactions(slice.base_offset, slice.end_offset_bound)?;
        let aborted = self.state().log.aborted_transactions(slice.base_offset, slice.end_offset_bound)?;
        // Of a segment that was compacted meanwhile the log knows less than belongs to the old one.
        if plan.is_outdated(slice) { Err(LogError::Replaced(self.name.to_string())) } else { Ok(aborted) }
    }

    /// Takes a fetch away that was answered.
    pub fn unpark(&self, fetch: &Arc<ParkedFetch>) {
        self.state().waiters.unpark(fetch);
    }

    /// Where the offsets stand.
    ///
    /// # Errors
    /// Why the partition serves nobody, or an epoch that is not ours.
    pub fn offsets(&self, client_epoch: LeaderEpoch) -> Result<Offsets, ErrorCode> {
        let state = self.state();
        let epoch_start = state.check_epoch(self, client_epoch)?;
        Ok(Offsets {
            log_start: state.log.log_start_offset(),
            log_end: state.log.log_end_offset(),
            high_watermark: state.high_watermark,
            last_stable: state.log.last_stable_offset(state.high_watermark),
            epoch_start,
        })
    }

    /// Whether records are committed as soon as they are held here: no other node has a replica.
    #[must_use]
    pub fn is_alone(&self) -> bool {
        self.state().decides_alone()
    }

    /// A ticket for the moment when everything appended so far is committed; none if it is, and none where that is for another node to
    /// say.
    pub fn wait_for_end(self: &Arc<Self>) -> Option<oneshot::Receiver<Committed>> {
        let mut state = self.state();
        let end = state.log.log_end_offset();
        if state.is_offline() || state.leader.is_some() || end <= state.high_watermark {
            return None;
        }
        self.hurry(&mut state);
        Some(state.waiters.wait_for(end, Waiter::Patient))
    }

    /// The first record that is not older than `timestamp_ms`. May wait for the disk.
    ///
    /// # Errors
    /// KAFKA_STORAGE_ERROR if the log cannot be read, or why the partition serves nobody.
    pub fn offset_for_timestamp(&self, timestamp_ms: i64) -> Result<Timed, ErrorCode> {
        self.search_times(|search| search.offset_for_timestamp(timestamp_ms))
    }

    /// The record with the largest timestamp; of several the first. May wait for the disk.
    ///
    /// # Errors
    /// As [`Partition::offset_for_timestamp`].
    pub fn max_timestamp(&self) -> Result<Timed, ErrorCode> {
        self.search_times(TimeSearch::max_timestamp)
    }

    /// Searches without the lock: an append does not wait for a reader's disk.
    fn search_times(
        &self,
        find: impl Fn(&TimeSearch) -> Result<Timed, LogError>,
    ) -> Result<Timed, ErrorCode> {
        let mut inspected = false;
        for _ in 0..MAX_LOOKS {
            let directory = self.directory();
            let search = {
                let state = self.state();
                state.check_leads(self)?;
                state.log.plan_time_search()
            };
            match find(&search).and_then(|found| self.verify_timed(found)) {
                Ok(found) => return Ok(found),
                // A segment was replaced, the log was moved, or its oldest records have left it: there is a new one to ask.
                Err(LogError::Replaced(_)) => {}
                Err(_) if !Arc::ptr_eq(&directory, &self.directory()) => {}
                Err(_) if self.state().log.log_start_offset() > search.from() => {}
                Err(error) if !std::mem::replace(&mut inspected, true) && self.locate_damage(&error) => {}
                Err(error) => return Err(self.read_failed(&error.into())),
            }
        }
        tracing::error!(partition = %self.name, "segments are replaced faster than they can be searched");
        Err(ErrorCode::KafkaStorageError)
    }

    /// The CRC does not cover the base offset of the batch that a search found, so the offset is read as a fetch would read it.
    fn verify_timed(&self, found: Timed) -> Result<Timed, LogError> {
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

    /// Where an epoch ended: the largest epoch not above the one asked for, and the offset behind its last record
    /// (KIP-101, KIP-279).
    ///
    /// # Errors
    /// Why the partition serves nobody, or an epoch that is not ours.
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
    /// The disk's.
    pub fn size_bytes(&self) -> Result<u64, LogError> {
        let state = self.state();
        let size = state.log.size_bytes()?;
        if !state.log.is_dirty(SyncKind::Checkpoint) {
            state.log.close_idle()?;
        }
        Ok(size)
    }

    /// Looks at what is known of the producers.
    ///
    /// # Errors
    /// Why the partition serves nobody.
    pub fn with_producers<T>(&self, look: impl FnOnce(&ProducerState) -> T) -> Result<T, ErrorCode> {
        let state = self.state();
        state.check_open(self)?;
        Ok(look(state.log.producers()))
    }

    fn read_failed(&self, error: &ReadError) -> ErrorCode {
        match error {
            ReadError::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
            // It was logged when it was found.
            ReadError::Log(LogError::Damaged(_)) => {
                self.count_failed_fetch();
                self.state().damage_error()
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

    /// A range that [`Partition::read`] gave could not be read.
    pub fn range_failed(&self, source: io::Error) {
        self.read_failed(&ReadError::Log(LogError::Io { path: self.name.to_string(), source }));
    }
}

impl State {
    /// Everything about a read but the look-up in the files.
    fn plan(&self, request: &ReadRequest) -> Result<(PartitionRead, Option<ReadPlan>), ReadError> {
        let (high_watermark, log_start_offset) = (self.high_watermark, self.log.log_start_offset());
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
            // What waits for other replicas does not wait for a sync here, nor does what the leader has not called committed.
            unsynced: self.log.log_end_offset() > high_watermark
                && request.bound != FetchBound::LogEnd
                && self.leader.is_none()
                && self.leading.as_ref().is_none_or(|leading| !leading.is_held(self.log.log_end_offset())),
            ..PartitionRead::error(ErrorCode::None)
        };
        if request.last_fetched_epoch != LeaderEpoch::NONE {
            match self.log.end_offset_for_epoch(request.last_fetched_epoch) {
                None => return Ok((PartitionRead::error(ErrorCode::OffsetOutOfRange), None)),
                // What has left the log is gone, whether or not the histories part there.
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
        let verification = self.stalls.verification(request.from);
        let plan = self.log.plan_read(request.from, upper)?;
        // The only replica cannot get missing batches back, so it serves the rest.
        Ok((read, plan.map(|plan| plan.verifying(verification).skipping_missing(self.decides_alone()))))
    }
}
