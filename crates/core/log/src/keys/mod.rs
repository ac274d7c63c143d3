//! The key index of a partition with `headwater.key.versions=true`, and the rule for its appends.
//!
//! A key's version is the header `headwater-version` of its last committed record, or 0 if that
//! has none. So the log alone defines it, and the index only finds the record.
//!
//! ```text
//! log → open transactions ── commit ──▶ recent entries ── flush ──▶ runs ── merge ──▶ fewer runs
//!       (memory)                        (memory)                    (sorted files)
//! ```
//!
//! Invariants
//! - The index never changes the log, and the log does not know the index. The index's files may be
//!   deleted at any time.
//! - The index and each run name the log that they were derived from by a [`LogMark`]. After a
//!   truncation or a loss of records the mark no longer holds, and they are derived again.
//! - A run has only entries below the high watermark, so an ordinary failover invalidates none.
//! - Memory holds nothing of a run but its footer.

mod check;
mod index;
mod merge;
mod run;

use headwater_base::key_versions::{HEADER, parse_version};
use headwater_base::{LeaderEpoch, Offset};
use headwater_records::partitioner::partition_for_key;
use headwater_records::{Record, RecordsError};
use siphasher::sip128::SipHasher24;

use crate::{Log, LogError};

pub use check::{Verdict, Violation, select_records};
pub use index::{Flush, KeyIndex, KeyVersion, Visible};
pub use merge::Merge;
pub use run::{Run, is_run_name};

/// The maximum uncompressed size of a batch's records. The batch is in the log already, or has been
/// validated against the topic's own limit.
const RECORDS_LIMIT: usize = 1 << 30;

/// Why the index cannot answer.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// A file of the index is unreadable or has a wrong checksum, so the index must be rebuilt.
    #[error("{0}: the key index is damaged")]
    Damaged(String),
    /// A batch of the log cannot be decoded.
    #[error("the batch at offset {0} is unreadable: {1}")]
    Records(Offset, RecordsError),
    /// A disk operation failed.
    #[error(transparent)]
    Log(#[from] LogError),
}

/// Identifies the records of a log before an offset. Two logs of a partition that have a record of
/// the same leader epoch at one offset are equal up to there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogMark {
    /// The offset after the last record.
    pub offset: Offset,
    epoch: LeaderEpoch,
}

impl LogMark {
    /// The mark of `log` at `offset`.
    #[must_use]
    pub fn at(log: &Log, offset: Offset) -> Self {
        Self { offset, epoch: log.epoch_for_offset(offset + -1).unwrap_or(LeaderEpoch::NONE) }
    }

    fn holds(self, log: &Log) -> bool {
        self.offset <= log.log_end_offset() && self == Self::at(log, self.offset)
    }
}

/// A partition's place in its topic, which determines the keys that it may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The partition's index.
    pub partition: i32,
    /// The topic's number of partitions, which is positive.
    pub count: i32,
}

impl Placement {
    /// The key's partition, if it is another one.
    #[must_use]
    pub fn other_partition(self, key: &[u8]) -> Option<i32> {
        Some(partition_for_key(key, self.count)).filter(|it| *it != self.partition)
    }
}

/// Stands for a key. With 128 bits, two keys of a partition do not collide in practice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct KeyHash([u64; 2]);

impl KeyHash {
    /// Stands for all keys that belong into another partition.
    const MISPLACED: Self = Self([0, 0]);

    fn of(key: &[u8]) -> Self {
        let hash = SipHasher24::new().hash(key);
        Self([hash.h1, hash.h2])
    }
}

/// One record in the index. Entries are ordered by key, and then by offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    key: KeyHash,
    offset: Offset,
    version: u64,
}

/// The value of a record's last version header, which is empty if it is null.
fn version_header<'a>(record: &Record<'a>) -> Option<&'a [u8]> {
    let header = record.headers().filter(|it| it.key == HEADER.as_bytes()).last()?;
    Some(header.value.unwrap_or_default())
}

/// The version of a record in the log; 0 if it has no valid one.
fn version_of(record: &Record<'_>) -> u64 {
    version_header(record).and_then(parse_version).unwrap_or(0)
}
