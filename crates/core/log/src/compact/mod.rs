//! Log compaction, which keeps the latest record of each key (`Cleaner`, `LogCleanerManager` of
//! Apache Kafka).
//!
//! ```text
//! range.rs     the cleanable range and its dirty ratio
//! keys.rs      first pass, over the dirty part: key → last offset (offset_map.rs), as many keys as memory allows
//! groups.rs    groups of segments to merge
//! filter.rs    second pass, from the log start: selects the records and batches to retain
//! job.rs       both passes as a state machine that reads one chunk per step
//! swap.rs      replaces the old segments while the log stays in use
//! erasure.rs   the same job without the first pass, which removes the records of erased keys (erased.rs)
//! ```
//!
//! Invariants
//! - The last record of a key is never dropped, except a tombstone whose delete horizon has passed,
//!   and by an erasure.
//! - After a crash the log is unchanged or has a compacted prefix: a tombstone is never removed
//!   before the records that it deletes.
//! - Memory: the offset map has at most [`CompactionLimits::slots`] entries, and buffers grow to
//!   the largest batch.
//!
//! This module has no clock, threads or schedule. The caller passes the time once, at the start.

mod erased;
mod erasure;
mod filter;
mod groups;
mod job;
mod keys;
mod offset_map;
mod range;
mod swap;
mod transactions;

use std::collections::BTreeMap;

use headwater_base::{Offset, ProducerEpoch, ProducerId};

use crate::error::LogError;
use crate::log::Log;
use crate::producer::AbortedTransaction;

pub use erased::Erased;
pub use erasure::Erasure;
pub use job::{Compaction, CompactionLimits, Outcome, Statistics, Step};
pub use offset_map::BYTES_PER_ENTRY;
pub use range::{Cleanable, Extent, Reset};
pub use swap::Replacement;

pub use crate::log::WithLog;

/// Identifies a producer's last batch. Compaction never drops it, because the producer state
/// depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastRecord {
    /// The offset of the producer's last data record. `None` if it wrote no data in its current
    /// epoch, in which case compaction retains that epoch's transaction markers.
    pub last_data_offset: Option<Offset>,
    /// The producer's current epoch.
    pub epoch: ProducerEpoch,
}

/// The last record of each producer ID, whose batch log compaction must retain.
pub type LastRecords = BTreeMap<ProducerId, LastRecord>;

/// Gives a running compaction access to the log's current state. Each call is short.
pub trait LogView {
    /// The last record of each producer in the producer state.
    fn last_records(&self) -> LastRecords;

    /// The aborted transactions with records between the offsets `from` and `upper`; see
    /// [`Log::aborted_transactions`].
    ///
    /// # Errors
    /// I/O errors.
    fn aborted_transactions(
        &self,
        from: Offset,
        upper: Offset,
    ) -> Result<Vec<AbortedTransaction>, LogError>;
}

impl LogView for Log {
    fn last_records(&self) -> LastRecords {
        let last = |(id, entry): (ProducerId, &crate::producer::entry::ProducerEntry)| {
            let last_data_offset =
                entry.last_batch().map(|batch| batch.last_offset).filter(|at| at.0 >= 0);
            (id, LastRecord { last_data_offset, epoch: entry.epoch })
        };
        self.producers().iter().map(last).collect()
    }

    fn aborted_transactions(
        &self,
        from: Offset,
        upper: Offset,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        Log::aborted_transactions(self, from, upper)
    }
}
