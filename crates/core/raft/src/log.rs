//! What the machine needs of the metadata log.

use headwater_base::{LeaderEpoch, Offset};
use headwater_replica::LogEnd;

use crate::snapshot::retention::SnapshotInfo;

/// Why the log was not changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFailure {
    /// One sentence.
    pub why: String,
    /// The log is as it was and may take the next change, as when the disk is full.
    pub is_passing: bool,
}

/// The log with its snapshots. Syncs and reads are no calls but [`Action`](crate::Action)s: they take long.
pub trait RaftLog {
    /// The first offset that it holds.
    fn start_offset(&self) -> Offset;

    /// Its end, with the epoch of the last record: that of the latest snapshot if it is empty, else 0.
    fn end(&self) -> LogEnd;

    /// The largest epoch up to `epoch` that it knows, and where that ends. An epoch before the first one ends at the log's start;
    /// one behind the last one is `None`.
    fn end_of_epoch(&self, epoch: LeaderEpoch) -> Option<LogEnd>;

    /// The snapshots from its start on, ascending.
    fn snapshots(&self) -> &[SnapshotInfo];

    /// Appends one batch, which gets the next offsets and `epoch`.
    ///
    /// # Errors
    /// The disk's.
    fn append_as_leader(
        &mut self,
        batch: Vec<u8>,
        epoch: LeaderEpoch,
        wall_ms: i64,
    ) -> Result<(), LogFailure>;

    /// Appends one batch as it is.
    ///
    /// # Errors
    /// The disk's.
    fn append_as_follower(&mut self, batch: &[u8], wall_ms: i64) -> Result<(), LogFailure>;

    /// Drops everything from `offset` on, durably.
    ///
    /// # Errors
    /// The disk's.
    fn truncate_to(&mut self, offset: Offset, wall_ms: i64) -> Result<(), LogFailure>;
}
