//! The interface through which the Raft state machine accesses the metadata log.

use headwater_base::{LeaderEpoch, Offset};
use headwater_replica::LogEnd;

use crate::snapshot::retention::SnapshotInfo;

/// A failed append or truncation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFailure {
    /// The error message.
    pub why: String,
    /// The failure is transient, as with a full disk: the log is unchanged and may accept the next write.
    pub is_passing: bool,
}

/// The log and its snapshots. Syncs and reads are slow, so they are [`Action`](crate::Action)s instead of methods.
pub trait RaftLog {
    /// The log start offset.
    fn start_offset(&self) -> Offset;

    /// The log end offset and the last record's epoch. An empty log has the epoch of the latest snapshot, or 0 without one.
    fn end(&self) -> LogEnd;

    /// The largest epoch in the log up to `epoch`, and its end offset. An epoch before the first ends at the log start offset; one
    /// after the last gives `None`.
    fn end_of_epoch(&self, epoch: LeaderEpoch) -> Option<LogEnd>;

    /// The snapshots at or after the log start offset, in ascending order.
    fn snapshots(&self) -> &[SnapshotInfo];

    /// Appends one batch, which gets the next offsets and `epoch`.
    ///
    /// # Errors
    /// If the disk write fails.
    fn append_as_leader(
        &mut self,
        batch: Vec<u8>,
        epoch: LeaderEpoch,
        wall_ms: i64,
    ) -> Result<(), LogFailure>;

    /// Appends one batch, keeping its offsets and epoch.
    ///
    /// # Errors
    /// If the disk write fails.
    fn append_as_follower(&mut self, batch: &[u8], wall_ms: i64) -> Result<(), LogFailure>;

    /// Drops everything from `offset` on, durably.
    ///
    /// # Errors
    /// If the disk operation fails.
    fn truncate_to(&mut self, offset: Offset, wall_ms: i64) -> Result<(), LogFailure>;
}
