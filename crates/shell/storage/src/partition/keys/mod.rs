//! Key versions (`headwater.key.versions`): conditional appends (`append.rs`), reads by key
//! (`read.rs`), and the files of the index that both use (`upkeep.rs`). The erasure of a key is a
//! mark in the log (`erase.rs`), which hides the key's records from consumers (`hide.rs`) until they
//! are removed. Before retention deletes records, other marks keep their versions (`keep.rs`).
//!
//! Every replica derives its index by reading its own log, so replication, truncation and recovery
//! do not know of it. Before each use the index is compared with the log and brought to its end.
//! That needs the disk, so all of this runs on I/O threads.
//!
//! A version that a failover could undo is never shown: a refusal or a read that depends on it
//! waits for its commit.
//!
//! The index's lock is taken before the partition's other locks.

mod append;
mod erase;
mod hide;
mod keep;
mod read;
mod upkeep;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, Offset, planted};
use headwater_log::LogSlice;
use headwater_log::keys::{KeyError, KeyIndex, LogMark, Placement, Visible};
use headwater_records::{Scratch, batches};
use headwater_runtime::sync::oneshot;

use super::{Committed, FetchBound, Partition, ReadRequest, State, Waiter};

pub(super) use append::KeyCheck;
pub(super) use keep::KeptVersions;
pub use read::{KeyRead, KeyReadRequest};

/// How many bytes of the log the index reads at a time.
const STEP_BYTES: u64 = 1 << 20;
/// A request catches the index up only within these limits, because syncs wait for its thread.
const MAX_REQUEST_STEPS: usize = 8;
const MAX_REQUEST_OFFSETS: i64 = 100_000;

/// A partition's key index, and the state of its upkeep.
#[derive(Default)]
pub(super) struct Keys {
    slot: Mutex<Slot>,
    /// The bytes that were appended since the upkeep was last requested.
    appended_bytes: AtomicU64,
    is_upkeep_running: AtomicBool,
    /// Whether the next upkeep flushes the index however little it has.
    is_flush_forced: AtomicBool,
    /// Whether the log may have regained records that the index has never seen.
    is_incomplete: AtomicBool,
    /// What consumers need to know of the index. No other lock is taken under this one.
    marks: Mutex<hide::Marks>,
}

#[derive(Default)]
struct Slot {
    index: Option<Box<KeyIndex>>,
    /// Counts the discarded indexes, so that one's files are not installed in the next.
    generation: u64,
    /// Whether the files are damaged, so that the next index must not open them.
    ignores_files: bool,
}

impl Slot {
    fn discard(&mut self) {
        self.index = None;
        self.generation += 1;
    }
}

/// Why the index cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unusable {
    /// It has yet to read much of the log.
    Behind,
    /// The log has keys that belong into other partitions.
    Misplaced,
    /// The partition or the index cannot be read.
    Failed(ErrorCode),
}

impl Unusable {
    /// The error of a read by key.
    fn code(self) -> ErrorCode {
        match self {
            Self::Behind => ErrorCode::OffsetNotAvailable,
            Self::Misplaced => ErrorCode::PolicyViolation,
            Self::Failed(code) => code,
        }
    }
}

impl Partition {
    /// Whether the topic has `headwater.key.versions=true`.
    #[must_use]
    pub fn has_key_versions(&self) -> bool {
        self.settings.load().topic.headwater_key_versions
    }

    fn placement(&self) -> Placement {
        Placement { partition: self.name.partition.0, count: self.settings.load().partition_count }
    }

    fn visible(&self) -> Visible {
        // An erasure and a repair also advance the log's compacted offset, but not the cleaner's.
        let is_compacted = self.settings.load().topic.cleanup_compact;
        let cleaned_to =
            is_compacted.then(|| self.directory().checkpoints.cleaner_offset(&self.name));
        let log = &self.state().log;
        let compacted_to = log.compacted_to().min(cleaned_to.flatten().unwrap_or(Offset::ZERO));
        Visible { log_start: log.log_start_offset(), compacted_to }
    }

    /// The index at the log's end, for a request. Otherwise the upkeep is started.
    fn current_index<'a>(
        self: &Arc<Self>,
        slot: &'a mut Slot,
        scratch: &mut Scratch,
    ) -> Result<&'a KeyIndex, Unusable> {
        self.catch_up_index(slot, scratch)?;
        let index = slot.index.as_deref().ok_or(Unusable::Behind)?;
        if index.has_misplaced_keys(self.extent().0) { Err(Unusable::Misplaced) } else { Ok(index) }
    }

    /// Brings the index to the log's end within a request's limits, or else starts the upkeep.
    fn catch_up_index(
        self: &Arc<Self>,
        slot: &mut Slot,
        scratch: &mut Scratch,
    ) -> Result<(), Unusable> {
        for _ in 0..MAX_REQUEST_STEPS {
            match self.index_step(slot, MAX_REQUEST_OFFSETS, scratch) {
                Ok(false) => {}
                Ok(true) => return Ok(()),
                Err(Unusable::Behind) => break,
                Err(unusable) => return Err(unusable),
            }
        }
        self.start_key_upkeep();
        Err(Unusable::Behind)
    }

    /// Opens the index, discards it if the log has changed, or adds the log's next batches to it.
    /// Returns true if it was at the log's end already.
    fn index_step(
        self: &Arc<Self>,
        slot: &mut Slot,
        max_lag: i64,
        scratch: &mut Scratch,
    ) -> Result<bool, Unusable> {
        if self.keys.is_incomplete.swap(false, Ordering::AcqRel) {
            slot.discard();
            slot.ignores_files = true;
        }
        let Some(index) = &mut slot.index else {
            return self.open_index(slot).map(|()| false);
        };
        let (from, log_end, truncations) = {
            let state = self.state();
            state.check_indexable(self)?;
            if !index.matches(&state.log, self.placement()) {
                slot.discard();
                return Ok(false);
            }
            if index.is_full() {
                return Err(Unusable::Behind);
            }

            index.skip_deleted(&state.log);
            let (from, log_end) = (index.end_offset(), state.log.log_end_offset());
            if from == log_end {
                index.abort_lost_transactions(&state.log);
                return Ok(true);
            }
            planted!(
                state.log.config().planted,
                StaleKeyVersions,
                log_end - from < 4,
                return Ok(true)
            );
            (from, log_end, state.truncations)
        };
        if log_end - from > max_lag {
            return Err(Unusable::Behind);
        }

        let bytes = self.read_batches(from, STEP_BYTES).map_err(Unusable::Failed)?;
        let last = batches(&bytes).map_while(Result::ok).last();
        // Without a batch, the rest of the log is a gap.
        let end = last.map_or(log_end, |batch| batch.next_offset());
        self.extend_index(slot, (&bytes, end), truncations, scratch).map(|()| false)
    }

    fn open_index(self: &Arc<Self>, slot: &mut Slot) -> Result<(), Unusable> {
        let (directory, dir) = (self.directory(), self.state().log.dir_name().to_owned());
        let mark_at = |offset| {
            let log = &self.state().log;
            (offset <= log.log_end_offset()).then(|| LogMark::at(log, offset))
        };
        self.state().check_indexable(self)?;

        let opened = match std::mem::take(&mut slot.ignores_files) {
            true => Ok(KeyIndex::new(self.placement())),
            false => KeyIndex::open(&*directory.disk, &dir, self.placement(), &mark_at),
        };
        slot.index = Some(Box::new(opened.map_err(|error| self.index_failed(slot, &error))?));
        Ok(())
    }

    /// Adds batches and the offset after them to the index, unless the log has been truncated since
    /// they were read or written.
    fn extend_index(
        self: &Arc<Self>,
        slot: &mut Slot,
        (bytes, end): (&[u8], Offset),
        truncations: u64,
        scratch: &mut Scratch,
    ) -> Result<(), Unusable> {
        let mark = {
            let state = self.state();
            (state.truncations == truncations).then(|| LogMark::at(&state.log, end))
        };
        let (Some(index), Some(mark)) = (&mut slot.index, mark) else { return Ok(()) };
        index.add(bytes, mark, scratch).map_err(|error| self.index_failed(slot, &error))
    }

    /// Reads whole batches, from the first that ends at or after `from`.
    fn read_batches(self: &Arc<Self>, from: Offset, max_bytes: u64) -> Result<Vec<u8>, ErrorCode> {
        let request = ReadRequest {
            from,
            max_bytes,
            min_one_batch: true,
            bound: FetchBound::LogEnd,
            from_follower: true,
            current_leader_epoch: LeaderEpoch::NONE,
            last_fetched_epoch: LeaderEpoch::NONE,
        };
        let read = self.read(&request, None);
        let slice = match (read.error, read.slice) {
            (ErrorCode::None, Some(slice)) => slice,
            (ErrorCode::None, None) => return Ok(Vec::new()),
            (ErrorCode::NotLeaderOrFollower, _) => return Err(read.error),
            // The other errors describe this read, and would mislead a producer.
            _ => return Err(ErrorCode::KafkaStorageError),
        };
        self.read_slice(&slice)
    }

    fn read_slice(&self, slice: &LogSlice) -> Result<Vec<u8>, ErrorCode> {
        let mut bytes = vec![0; slice.len as usize];
        match slice.file.read_at(&mut bytes, slice.position) {
            Ok(count) if count == bytes.len() && batches(&bytes).all(|it| it.is_ok()) => Ok(bytes),
            Ok(_) => Err(ErrorCode::KafkaStorageError),
            Err(error) => {
                self.range_failed(error);
                Err(ErrorCode::KafkaStorageError)
            }
        }
    }

    /// Discards the index after an error. It is derived again if its files are at fault.
    fn index_failed(&self, slot: &mut Slot, error: &KeyError) -> Unusable {
        slot.discard();
        self.keys.forget_marks();
        slot.ignores_files = match error {
            KeyError::Damaged(_) => true,
            KeyError::Log(error) => !error.is_passing(),
            KeyError::Records(..) => false,
        };
        if let Some(unlogged) = self.directory().admit_line() {
            tracing::warn!(
                partition = %self.name, %error, unlogged, "deriving the key index from the log again"
            );
        }
        Unusable::Failed(ErrorCode::KafkaStorageError)
    }

    /// Reports the commit of the record at `offset`; `None` if it is committed.
    fn commit_of(
        self: &Arc<Self>,
        state: &mut State,
        offset: Offset,
    ) -> Option<oneshot::Receiver<Committed>> {
        (offset >= state.high_watermark).then(|| {
            self.expedite_sync(state);
            state.waiters.wait_for(offset + 1, Waiter::default())
        })
    }
}

impl State {
    fn check_indexable(&self, partition: &Partition) -> Result<(), Unusable> {
        self.check_reads(partition, LeaderEpoch::NONE).map_err(Unusable::Failed)
    }
}
