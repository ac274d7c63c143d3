//! Loads a partition of an internal topic into a coordinator's state machine.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, Offset, ProducerId};
use headwater_coordinator::Machine;
use headwater_log::LogSlice;
use headwater_records::control::ControlType;
use headwater_records::{BatchError, BatchView, Record, Scratch, batches};
use headwater_storage::partition::{FetchBound, Partition, ReadRequest};

/// The limit on the decompressed size of a batch, whether Headwater or Kafka wrote it.
const MAX_BATCH_BYTES: usize = 64 * 1024 * 1024;

/// Why a partition cannot be loaded.
pub(super) enum LoadError {
    /// This node no longer leads the partition.
    Resigned,
    /// The coordinator cannot read its partition, for example because of log damage or a disk failure. Holds the reason.
    Failed(String),
}

impl LoadError {
    fn of(error: ErrorCode, partition: &Partition) -> Self {
        match error {
            ErrorCode::NotLeaderOrFollower => Self::Resigned,
            error => {
                Self::Failed(partition.damage().first().map_or(error.name().to_owned(), ToString::to_string))
            }
        }
    }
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
            // Log and skip an undecodable record: no coordinator can have acknowledged it, and the other records remain valid.
            Err(error) => tracing::error!(%offset, %error, "skipping an unreadable record of a coordinator"),
        }
    }

    fn transaction_end(&mut self, producer: ProducerId, committed: bool) {
        self.apply_transaction_end(producer, committed);
    }
}

/// Replays the partition up to the log end offset, including uncommitted records that may still be lost.
pub(super) async fn load<R: Replay>(
    partition: &Arc<Partition>,
    buffer_bytes: usize,
    mut state: R,
) -> Result<R, LoadError> {
    let Some(standing) = partition.standing() else {
        return Err(LoadError::Failed("the partition is gone".to_owned()));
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
        // Read on a background thread, because the read verifies the batches and so blocks on the disk.
        let shared = Arc::clone(partition);
        let read = partition.directory().background.run(move || shared.read(&request, None)).await;
        if read.error != ErrorCode::None {
            return Err(LoadError::of(read.error, partition));
        }
        let Some(slice) = read.slice else { return Ok(state) };
        let applied = partition.directory().background.run(move || apply_slice(state, from, &slice)).await;
        (state, from) = applied?;
    }
}

/// Replays the batches in a slice of the log into the coordinator's state. Returns the state and the next offset to read, which is
/// greater than `from`.
///
/// A corrupt batch fails the coordinator load, because a partial replay would silently roll back committed offsets and drop members.
fn apply_slice<R: Replay>(mut state: R, from: Offset, slice: &LogSlice) -> Result<(R, Offset), LoadError> {
    let length = usize::try_from(slice.len).map_err(|error| LoadError::Failed(error.to_string()))?;
    let mut bytes = vec![0; length];
    slice.file.read_at(&mut bytes, slice.position).map_err(|error| LoadError::Failed(error.to_string()))?;
    let mut next = from;
    let (mut scratch, mut space) = (Scratch::new(), Vec::new());
    for batch in batches(&bytes) {
        let batch = match batch {
            Ok(batch) => batch,
            // Stop at a batch that the read's size limit truncated; the next read begins with that batch.
            Err(BatchError::Truncated { .. }) if next > from => break,
            Err(error) => return Err(LoadError::Failed(format!("batch at offset {next}: {error}"))),
        };
        let checked = batch.verify_crc().map_err(|error| error.to_string());
        let applied = checked.and_then(|()| apply_batch(&mut state, from, &batch, &mut scratch, &mut space));
        applied
            .map_err(|error| LoadError::Failed(format!("batch at offset {}: {error}", batch.base_offset)))?;
        next = batch.next_offset();
    }
    if next <= from {
        return Err(LoadError::Failed(format!("no batch at offset {from}")));
    }
    Ok((state, next))
}

fn apply_batch<R: Replay>(
    state: &mut R,
    from: Offset,
    batch: &BatchView<'_>,
    scratch: &mut Scratch,
    space: &mut Vec<u8>,
) -> Result<(), String> {
    let header = *batch.header();
    let transaction = header.is_transactional().then_some(header.producer_id);
    let records = batch.records(scratch, space, MAX_BATCH_BYTES).map_err(|error| error.to_string())?;
    for record in records {
        let record = record.map_err(|error| error.to_string())?;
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
