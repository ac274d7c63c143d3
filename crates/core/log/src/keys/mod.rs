//! The key index of a partition with `headwater.key.versions=true`, and the rule for its appends.
//!
//! A key's version is the header `headwater-version` of its last committed record, or 0 if that
//! has none. So the log alone defines it, and the index only finds the record. That can also be a
//! [mark](headwater_key_marks) that has erased the key, or has kept its version beyond retention.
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
//! - Memory holds nothing of a run but its footer and one small level of its tree.

mod check;
mod index;
mod lookup;
mod merge;
mod run;

use headwater_base::key_versions::{HEADER, parse_version};
use headwater_base::{LeaderEpoch, Offset};
use headwater_key_marks::KeyHash;
use headwater_records::partitioner::partition_for_key;
use headwater_records::{Record, RecordsError};

use crate::disk::{Disk, read_whole, replace_whole};
use crate::{Log, LogError};

pub use check::{Verdict, Violation, select_records};
pub use index::{Flush, KeyIndex};
pub use lookup::{KeyVersion, Visible, keys_in};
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

    /// Whether `log` still has the records before this mark, or has deleted them.
    #[must_use]
    pub fn holds(self, log: &Log) -> bool {
        self.offset <= log.log_end_offset() && self.agrees_with(Self::at(log, self.offset))
    }

    /// A log has no epochs before its start, and what it had there no longer matters.
    fn agrees_with(self, present: Self) -> bool {
        self == present || present.epoch == LeaderEpoch::NONE
    }

    /// Reads the mark in a file; `None` if that is missing or malformed.
    ///
    /// # Errors
    /// I/O errors.
    pub fn read(disk: &dyn Disk, path: &str) -> Result<Option<Self>, LogError> {
        let bytes = match read_whole(disk, path, 64) {
            Err(error) if error.kind() == std::io::ErrorKind::InvalidData => None,
            read => read.map_err(LogError::io(path))?,
        };
        Ok(bytes.and_then(|bytes| {
            let (offset, epoch) =
                str::from_utf8(&bytes).ok()?.strip_suffix('\n')?.split_once(' ')?;
            Some(Self {
                offset: Offset(offset.parse().ok()?),
                epoch: LeaderEpoch(epoch.parse().ok()?),
            })
        }))
    }

    /// Atomically and durably stores the mark in a file.
    ///
    /// # Errors
    /// I/O errors.
    pub fn write(self, disk: &dyn Disk, path: &str) -> Result<(), LogError> {
        let text = format!("{} {}\n", self.offset.0, self.epoch.0);
        replace_whole(disk, path, text.as_bytes()).map_err(LogError::io(path))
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

// The index also has lists under hashes that no key has in practice.

/// The records whose keys belong into another partition.
const MISPLACED: KeyHash = KeyHash([0, 0]);
/// The marks with the versions of keys.
const VERSION_MARKS: KeyHash = KeyHash([0, 1]);
/// The marks of erasures, twice: in place of a version, each entry has one half of the key's hash.
const ERASURE_MARKS: [KeyHash; 2] = [KeyHash([0, 2]), KeyHash([0, 3])];

fn is_list(hash: KeyHash) -> bool {
    hash <= ERASURE_MARKS[1]
}

/// The hash under which the index has a key's aborted records, which an erasure must find too.
fn aborted_of(KeyHash([high, low]): KeyHash) -> KeyHash {
    KeyHash([!high, low])
}

/// The hash under which the index has the marks that keep a key's version.
fn kept_of(KeyHash([high, low]): KeyHash) -> KeyHash {
    KeyHash([high, !low])
}

/// The bit of an entry's version that says that the key was erased there. Versions have 63 bits.
const ERASED_BIT: u64 = 1 << 63;

/// One record in the index. Entries are ordered by key, and then by offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    key: KeyHash,
    offset: Offset,
    /// The version, with [`ERASED_BIT`].
    version: u64,
}

impl Entry {
    fn is_erasure(&self) -> bool {
        self.version & ERASED_BIT != 0
    }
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
