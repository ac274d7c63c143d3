//! The local copy of a table's topic, which can be read as of any recent offset (decision 180).
//!
//! A copy is a list of immutable *runs*. Each has the versions of rows from one range of offsets,
//! sorted by key, in *blocks*. The newest runs are in memory, and merges keep the list short. A
//! reader keeps the runs that it has begun with, so it shares no lock with the writer.
//!
//! | Path | Job |
//! | --- | --- |
//! | `timeline.rs` | the recent cuts of a source and its views, which give the offsets of one state |
//! | `copy.rs` | the writer: appends changes, and plans merges |
//! | `manifest.rs` | what a copy needs to continue after a restart |
//! | `snapshot.rs` | the rows as of one offset: lookups and ranges of an index |
//! | `scan.rs` | all those rows, as ranges of the segments that keep columns |
//! | `diff.rs` | the rows in which two states differ, and the digest of a state |
//! | `gaps.rs` | the offsets at which compaction may have spoiled a state |
//! | `derived.rs` | the indexes and columns of a run, which are computed at their first use |
//! | `cursor.rs` | reads several runs in the order of their keys |
//! | `run.rs`, `page.rs` | the format of a run |
//! | `space.rs` | the limits that all copies share, and the files that count against them |
//!
//! **Invariants.** A snapshot has exactly the last version of each key before its offset, or it is
//! refused. Everything on disk is derived and has a checksum, so nothing is synced, and a copy that
//! is damaged or of another format is opened empty.
//!
//! Keys, records and columns are bytes here. The crate knows neither SQL nor Kafka's client, and
//! all its calls block.

mod copy;
mod cursor;
mod derived;
mod diff;
mod gaps;
mod manifest;
mod page;
mod run;
mod scan;
mod snapshot;
mod space;
mod timeline;

use std::sync::{Mutex, MutexGuard, PoisonError};

pub use copy::{Merge, Merged, TableCopy};
pub use derived::{ColumnId, Index};
pub use diff::{Diff, RowChange};
pub use run::Changes;
pub use scan::{Batch, Records, Scan, Segment};
pub use snapshot::{IndexEntry, IndexRange, Snapshot, Unreadable, Version};
pub use space::{Limits, Space};
pub use timeline::{Absence, Relation, State, Timeline};

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the copies would take more than {0} bytes")]
    OverLimit(u64),
    #[error("less than {0} bytes of the disk would remain free")]
    DiskFull(u64),
    #[error("a file has a wrong checksum")]
    Damaged,
    #[error("the copy has been closed")]
    Closed,
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The function of an [`Index`] has failed.
    #[error(transparent)]
    IndexKey(Box<dyn std::error::Error + Send + Sync>),
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
