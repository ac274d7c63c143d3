//! The interface through which the Raft state machine accesses the metadata log.

use headwater_base::{LeaderEpoch, Offset};
use headwater_replica::LogEnd;

use crate::snapshot::retention::SnapshotInfo;

/// A failed append or truncation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFailure {
    /// The error message.
    pub why: String,
    /// The failure is transient, as with a full disk: the log is unchanged and may accept the next
    /// write.
    pub is_passing: bool,
}

/// The Raft state machine's interface to its log and snapshots. Syncs and reads are slow, so the
/// state machine requests them as [`Action`](crate::Action)s instead of calling methods.
pub trait RaftLog {
    /// The log start offset.
    fn start_offset(&self) -> Offset;

    /// The log end offset and the last record's epoch. An empty log has the epoch of the latest
    /// snapshot, or 0 without one.
    fn end(&self) -> LogEnd;

    /// Returns the largest leader epoch in the log that is at most `epoch`, and its end offset. If
    /// `epoch` is older than all epochs in the log, the offset is the log start offset. Returns
    /// `None` if it is newer than all of them.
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
