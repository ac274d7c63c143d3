//! How a quorum that was rebuilt from one replica is kept apart from the quorum before it.
//!
//! The recovered log begins with a snapshot whose epoch and offset are far beyond the survivor's, and so beyond those of every other
//! replica. The gap between the epochs identifies a recovery: elections never produce it. A former voter does not enter an epoch
//! across the gap, so the new quorum rejects all of its requests as fenced, even if a former majority elects a leader.

use headwater_base::{LeaderEpoch, Offset};

use crate::log::RaftLog;
use crate::snapshot::SnapshotId;

/// A recovery raises the epoch by this much, which allows about a hundred recoveries.
const EPOCH_STEP: i32 = 20_000_000;
/// A recovered log begins at a multiple of this, at least this far after the survivor's end. Broker epochs are offsets.
const OFFSET_STEP: i64 = 1_000_000_000;

/// Whether the quorum was recovered between an `earlier` and a `later` epoch.
#[must_use]
pub fn lies_between(earlier: LeaderEpoch, later: LeaderEpoch) -> bool {
    later.0.saturating_sub(earlier.0) > EPOCH_STEP / 2
}

/// The snapshot with which the log of a survivor in `epoch` restarts. `None` if the epochs are used up.
#[must_use]
pub fn snapshot_id(end_offset: Offset, epoch: LeaderEpoch) -> Option<SnapshotId> {
    let end_offset = Offset((end_offset.0 / OFFSET_STEP + 2).checked_mul(OFFSET_STEP)?);
    let epoch = epoch.0.checked_add(EPOCH_STEP).filter(|it| *it < i32::MAX - EPOCH_STEP)?;
    Some(SnapshotId { end_offset, epoch: LeaderEpoch(epoch) })
}

/// Whether a log consists of the snapshot of a recovery and nothing else.
#[must_use]
pub fn is_just_recovered(log: &impl RaftLog) -> bool {
    let end = log.end().offset;
    is_recovery_point(end) && log.start_offset() == end
}

/// Whether a recovered log may begin at `offset`.
#[must_use]
pub fn is_recovery_point(offset: Offset) -> bool {
    offset > Offset::ZERO && offset.0 % OFFSET_STEP == 0
}
