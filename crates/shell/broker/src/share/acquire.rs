//! Acquires records of one share partition for a fetch.
//!
//! The state machine selects the read offset, the log is read without the lock, and the state
//! machine then acquires records from the batches read. If two fetches read the same batches, the
//! second acquires the remaining records, or reads again if none remain.

use std::io;
use std::sync::Arc;

use headwater_base::{ErrorCode, LeaderEpoch};
use headwater_log::{LogSlice, ReadMode};
use headwater_protocol::messages::share_fetch_response::AcquiredRecords;
use headwater_remote::RemoteLogManager;
use headwater_share::{AcquireRequest, FetchPosition};
use headwater_storage::partition::{
    FetchBound, NotCached, Offsets, ParkedFetch, PartitionRead, ReadRequest,
};

use super::LeaderSharePartition;
use super::batches::{ScannedBatches, Walk, WalkError};

/// The maximum number of log reads in one attempt to acquire records, if they find only records
/// that cannot be delivered yet. The fetch then yields to other requests.
const MAX_READS: usize = 16;
/// If the acquired records are at most `1 / SPARSE_DIVISOR` of the offsets in their stored batches,
/// they are copied into new batches instead of sending the stored ones whole.
const SPARSE_DIVISOR: i64 = 4;

/// A share fetch's request for one partition, with the record and byte limits that remain.
pub(crate) struct Demand<'a> {
    pub(crate) request: AcquireRequest,
    pub(crate) max_bytes: u64,
    /// Whether to return the first batch even if it exceeds `max_bytes`. Set while the ShareFetch
    /// response is still empty.
    pub(crate) min_one_batch: bool,
    pub(crate) mode: ReadMode,
    /// The waiting fetch, which is notified when records may have become available to acquire.
    pub(crate) parked: &'a Arc<ParkedFetch>,
}

/// The records that a ShareFetch acquired from one partition: their offset ranges, and the batches
/// to send.
pub(crate) struct Delivery {
    pub(crate) acquired: Vec<AcquiredRecords>,
    /// The complete batches that contain the acquired records.
    pub(crate) slice: LogSlice,
    /// Record batches rebuilt with only the acquired records. If set, they are sent instead of the
    /// log range `slice`.
    pub(crate) extract: Option<Vec<u8>>,
}

impl Delivery {
    pub(crate) fn record_count(&self) -> i64 {
        self.acquired.iter().map(|range| range.last_offset - range.first_offset + 1).sum()
    }
}

/// The position and bound of a share partition's next read.
#[derive(Clone, Copy)]
struct NextRead {
    position: FetchPosition,
    bound: FetchBound,
    /// Whether the share group's settings, such as ordering by key, can cause only a few records of
    /// a batch to be acquired.
    may_be_sparse: bool,
}

impl LeaderSharePartition {
    /// The current offset bounds of the partition's log. Fails if this broker no longer leads it in
    /// the share partition's leader epoch.
    pub(super) fn offsets(&self) -> Result<Offsets, ErrorCode> {
        self.log.offsets(self.leader_epoch).map_err(deposed)
    }

    /// Registers the fetch as waiting and returns where to read. `None` while the partition loads,
    /// checks for an offset reset, or has a full in-flight window.
    fn next(&self, parked: &Arc<ParkedFetch>) -> Result<Option<NextRead>, ErrorCode> {
        self.park(parked);
        let log_start = self.offsets()?.log_start;
        let next = self.step(|active, _| {
            if active.awaits_reset_check {
                return (None, false);
            }
            active.machine.advance_log_start(log_start);
            let bound = active.settings.bound;
            let may_be_sparse = active.machine.records_can_wait();
            (
                active.machine.fetch_position().map(|position| NextRead {
                    position,
                    bound,
                    may_be_sparse,
                }),
                false,
            )
        })?;
        Ok(next.flatten())
    }

    fn read(&self, next: NextRead, demand: &Demand<'_>) -> Result<PartitionRead, NotCached> {
        let request = ReadRequest {
            from: next.position.offset,
            max_bytes: demand.max_bytes,
            min_one_batch: demand.min_one_batch,
            bound: next.bound,
            from_follower: false,
            current_leader_epoch: self.leader_epoch,
            last_fetched_epoch: LeaderEpoch::NONE,
        };
        RemoteLogManager::read(
            self.context.remote.as_deref(),
            &self.log,
            demand.mode,
            &request,
            Some(demand.parked),
        )
    }

    /// Returns the number of readable bytes, to compare with `fetch.min.bytes`. Returns `u64::MAX`
    /// if waiting for more would not help: after an error, or at the end of a segment that is not
    /// the last.
    pub(crate) fn available_bytes(&self, demand: &Demand<'_>) -> Result<u64, NotCached> {
        let read = match self.next(demand.parked) {
            Ok(Some(next)) => self.read(next, demand)?,
            Ok(None) => return Ok(0),
            Err(_) => return Ok(u64::MAX),
        };
        let has_failed = !matches!(read.error, ErrorCode::None | ErrorCode::OffsetOutOfRange);
        Ok(if has_failed || read.goes_on { u64::MAX } else { read.available })
    }

    /// Acquires the available records for a share fetch. The fetch stays in the wait queues of the
    /// share partition and the log until [`LeaderSharePartition::unpark`].
    ///
    /// # Errors
    /// [`NotCached`] if the disk would have to be waited for, before anything is acquired.
    pub(crate) fn acquire(
        &self,
        demand: &Demand<'_>,
    ) -> Result<Result<Option<Delivery>, ErrorCode>, NotCached> {
        let mut previous = None;
        for _ in 0..MAX_READS {
            let next = match self.next(demand.parked) {
                Ok(Some(next)) if previous != Some(next.position) => next,
                other => return Ok(other.map(|_| None)),
            };
            previous = Some(next.position);

            let read = self.read(next, demand)?;
            let slice = match (read.error, &read.slice) {
                (ErrorCode::None, Some(slice)) => slice,
                (ErrorCode::None, None) => return Ok(Ok(None)),
                // Recompute the read position: retention has just removed the offset, or the start
                // offset was set beyond the log end.
                (ErrorCode::OffsetOutOfRange, _) => continue,
                (error, _) => return Ok(Err(deposed(error))),
            };

            let walk = self.walk(slice, demand.mode);
            let max_records = i64::from(demand.request.max_records);
            let walked = match walk.batches(next.position, max_records, &read.aborted) {
                Ok(walked) => walked,
                Err(error) => return self.read_failed(error).map(Err),
            };
            match self.acquire_among(walked, next, demand) {
                Ok(None) => {}
                Ok(Some(mut delivery)) => {
                    self.extract_if_sparse(&mut delivery, next, demand.mode);
                    return Ok(Ok(Some(delivery)));
                }
                Err(error) => return Ok(Err(error)),
            }
        }

        demand.parked.progress.notify_one();
        Ok(Ok(None))
    }

    fn acquire_among(
        &self,
        walked: ScannedBatches,
        next: NextRead,
        demand: &Demand<'_>,
    ) -> Result<Option<Delivery>, ErrorCode> {
        let ScannedBatches { batches, places } = walked;
        let acquired = self.step(|active, now| {
            active.store_count();
            (active.machine.acquire(now, &demand.request, next.position.offset, batches), false)
        })?;
        let acquired = acquired.unwrap_or_default();
        let Some(slice) = places.covering(&acquired) else { return Ok(None) };
        let delivery = Delivery { acquired, slice, extract: None };
        self.context.metrics.acquired.add_shared(delivery.record_count().cast_unsigned());
        Ok(Some(delivery))
    }

    /// Copies the acquired records out of their batches if they are only a small part. With
    /// ordering by key, a batch of 500 records of one key would otherwise be sent 500 times. If the
    /// copy fails, the whole batches are sent.
    fn extract_if_sparse(&self, delivery: &mut Delivery, next: NextRead, mode: ReadMode) {
        let offsets = delivery.slice.end_offset_bound.0 - delivery.slice.base_offset.0;
        if next.may_be_sparse && delivery.record_count() * SPARSE_DIVISOR <= offsets {
            delivery.extract = self
                .walk(&delivery.slice, mode)
                .extract(&delivery.acquired, &self.context.decoded, self.log.id)
                .ok();
        }
    }

    pub(super) fn walk<'a>(&'a self, slice: &'a LogSlice, mode: ReadMode) -> Walk<'a> {
        let cached = (mode == ReadMode::CachedOnly).then_some(&self.context.server.runtime);
        Walk::new(slice, cached, self.log.settings().topic.max_message_bytes)
    }

    fn read_failed(&self, error: WalkError) -> Result<ErrorCode, NotCached> {
        match error {
            WalkError::NotCached => Err(NotCached),
            // If this broker has lost the leadership, report that instead of the read error,
            // because the log may have been truncated since the read.
            _ if self.offsets().is_err() => Ok(ErrorCode::NotLeaderOrFollower),
            WalkError::Corrupt(why) => {
                tracing::error!(
                    partition = %self.log.name, why, "cannot read a batch for a share group"
                );
                Ok(ErrorCode::CorruptMessage)
            }
            WalkError::Io(error) => Ok(self.range_failed(error)),
        }
    }

    /// Reports a failed read of a segment file to the log directory.
    pub(crate) fn range_failed(&self, error: io::Error) -> ErrorCode {
        self.log.range_failed(error);
        ErrorCode::KafkaStorageError
    }
}

/// Maps leader epoch errors to NOT_LEADER_OR_FOLLOWER, because a share fetch carries no leader
/// epoch.
fn deposed(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::FencedLeaderEpoch | ErrorCode::UnknownLeaderEpoch => {
            ErrorCode::NotLeaderOrFollower
        }
        error => error,
    }
}
