//! Loads a partition of an internal topic into a coordinator's state machine.

use std::io;
use std::num::TryFromIntError;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, Offset, ProducerId};
use headwater_coordinator::Machine;
use headwater_log::{Damage, LogSlice};
use headwater_records::control::ControlType;
use headwater_records::{BatchError, BatchView, Record, RecordsError, Scratch, batches};
use headwater_storage::partition::{FetchBound, Partition, ReadRequest};

use crate::corrupt_batch::CorruptBatch;

/// The limit on the decompressed size of a batch, whether Headwater or Kafka wrote it.
const MAX_BATCH_BYTES: usize = 64 * 1024 * 1024;

/// Why a partition cannot be loaded.
pub(super) enum LoadError {
    /// This node no longer leads the partition.
    Resigned,
    /// The coordinator cannot read its partition, for example because of log damage or a disk
    /// failure.
    Failed(ReadError),
}

impl LoadError {
    fn of(error: ErrorCode, partition: &Partition) -> Self {
        match error {
            ErrorCode::NotLeaderOrFollower => Self::Resigned,
            error => Self::Failed(
                partition
                    .damage()
                    .into_iter()
                    .next()
                    .map_or(ReadError::Rejected(error), ReadError::Damaged),
            ),
        }
    }
}

/// Why a coordinator cannot read its partition.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReadError {
    #[error("the partition is gone")]
    Offline,
    #[error("{}", .0.name())]
    Rejected(ErrorCode),
    #[error("{0}")]
    Damaged(Damage),
    #[error(transparent)]
    SliceTooLarge(#[from] TryFromIntError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("batch at offset {offset}: {cause}")]
    Corrupt { offset: Offset, cause: CorruptBatch },
    #[error("no batch at offset {0}")]
    NoBatch(Offset),
}

/// State that is built by replaying a partition's records.
pub(super) trait Replay: Send + 'static {
    /// Applies a record. `transaction` is the producer id if the record is transactional.
    fn record(&mut self, key: &[u8], record: &Record<'_>, transaction: Option<ProducerId>);

    /// Applies a transaction marker.
    fn transaction_end(&mut self, producer: ProducerId, committed: bool);
}

impl<M: Machine> Replay for M {
    fn record(&mut self, key: &[u8], record: &Record<'_>, transaction: Option<ProducerId>) {
        let offset = record.offset;
        match M::decode(key, record.value) {
            Ok(Some(record)) => self.apply(offset, transaction, &record),
            Ok(None) => {}
            // Log and skip an undecodable record: no coordinator can have acknowledged it, and the
            // other records remain valid.
            Err(error) => {
                tracing::error!(%offset, %error, "skipping an unreadable record of a coordinator")
            }
        }
    }

    fn transaction_end(&mut self, producer: ProducerId, committed: bool) {
        self.apply_transaction_end(producer, committed);
    }
}

/// Replays the partition up to the log end offset, including uncommitted records that may still be
/// lost.
pub(super) async fn load<R: Replay>(
    partition: &Arc<Partition>,
    buffer_bytes: usize,
    mut state: R,
) -> Result<R, LoadError> {
    let Some(standing) = partition.standing() else {
        return Err(LoadError::Failed(ReadError::Offline));
    };
    let mut from = standing.log_start_offset;
    loop {
        let request = ReadRequest {
            from,
            max_bytes: buffer_bytes as u64,
            min_one_batch: true,
            bound: FetchBound::LogEnd,
            from_follower: false,
            current_leader_epoch: LeaderEpoch::NONE,
            last_fetched_epoch: LeaderEpoch::NONE,
        };

        // Read on a background thread, because the read verifies the batches and so blocks on the
        // disk.
        let shared = Arc::clone(partition);
        let read = partition.directory().background.run(move || shared.read(&request, None)).await;
        if read.error != ErrorCode::None {
            return Err(LoadError::of(read.error, partition));
        }
        let Some(slice) = read.slice else { return Ok(state) };

        let applied =
            partition.directory().background.run(move || apply_slice(state, from, &slice)).await;
        (state, from) = applied.map_err(LoadError::Failed)?;
    }
}

/// Replays the batches in a slice of the log into the coordinator's state. Returns the state and
/// the next offset to read, which is greater than `from`.
///
/// A corrupt batch fails the coordinator load, because a partial replay would silently roll back
/// committed offsets and drop members.
fn apply_slice<R: Replay>(
    mut state: R,
    from: Offset,
    slice: &LogSlice,
) -> Result<(R, Offset), ReadError> {
    let length = usize::try_from(slice.len)?;
    let mut bytes = vec![0; length];
    slice.file.read_at(&mut bytes, slice.position)?;

    let mut next = from;
    let mut scratch = Scratch::new();
    let mut space = Vec::new();
    for batch in batches(&bytes) {
        let batch = match batch {
            Ok(batch) => batch,
            // Stop at a batch that the read's size limit truncated; the next read begins with that
            // batch.
            Err(BatchError::Truncated { .. }) if next > from => break,
            Err(error) => return Err(ReadError::Corrupt { offset: next, cause: error.into() }),
        };

        let corrupt = |cause| ReadError::Corrupt { offset: batch.base_offset, cause };
        batch.verify_crc().map_err(|error| corrupt(error.into()))?;
        apply_batch(&mut state, from, &batch, &mut scratch, &mut space)
            .map_err(|error| corrupt(error.into()))?;
        next = batch.next_offset();
    }

    if next <= from {
        return Err(ReadError::NoBatch(from));
    }
    Ok((state, next))
}

fn apply_batch<R: Replay>(
    state: &mut R,
    from: Offset,
    batch: &BatchView<'_>,
    scratch: &mut Scratch,
    space: &mut Vec<u8>,
) -> Result<(), RecordsError> {
    let header = *batch.header();
    let transaction = header.is_transactional().then_some(header.producer_id);
    let records = batch.records(scratch, space, MAX_BATCH_BYTES)?;
    for record in records {
        let record = record?;
        let Some(key) = record.key.filter(|_| record.offset >= from) else { continue };
        if header.is_control() {
            match ControlType::from_key(key) {
                Some(ControlType::Commit) => state.transaction_end(header.producer_id, true),
                Some(ControlType::Abort) => state.transaction_end(header.producer_id, false),
                _ => {}
            }
            continue;
        }
        state.record(key, &record, transaction);
    }
    Ok(())
}
