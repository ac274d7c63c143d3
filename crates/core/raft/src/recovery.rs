//! Fences the former voters after a quorum is rebuilt from a single surviving replica.
//!
//! A metadata log recovered from one surviving replica begins with a snapshot whose epoch and
//! offset are far above those of every old replica. Elections never produce such an epoch gap, so
//! it identifies a recovery. A former voter never adopts an epoch beyond the gap, so the new quorum
//! fences all its requests, even if the old majority elects a leader.

use headwater_base::{LeaderEpoch, Offset};

use crate::log::RaftLog;
use crate::snapshot::SnapshotId;

/// A quorum recovery raises the Raft leader epoch by this much, which allows about a hundred
/// recoveries before the epoch overflows.
const EPOCH_STEP: i32 = 20_000_000;
/// A recovered metadata log starts at a multiple of this value, at least this far after the
/// surviving replica's end offset. Offsets must not be reused, because they serve as broker epochs.
const OFFSET_STEP: i64 = 1_000_000_000;

/// Whether the quorum was recovered between an `earlier` and a `later` epoch.
#[must_use]
pub fn lies_between(earlier: LeaderEpoch, later: LeaderEpoch) -> bool {
    later.0.saturating_sub(earlier.0) > EPOCH_STEP / 2
}

/// The id of the snapshot that begins a recovered metadata log, given the surviving replica's end
/// offset and epoch. `None` if the new offset or epoch would overflow.
#[must_use]
pub fn snapshot_id(end_offset: Offset, epoch: LeaderEpoch) -> Option<SnapshotId> {
    let end_offset = Offset((end_offset.0 / OFFSET_STEP + 2).checked_mul(OFFSET_STEP)?);
    let epoch = epoch.0.checked_add(EPOCH_STEP).filter(|it| *it < i32::MAX - EPOCH_STEP)?;
    Some(SnapshotId { end_offset, epoch: LeaderEpoch(epoch) })
}

/// Whether the metadata log contains only the snapshot that a quorum recovery wrote, with no
/// records after it.
#[must_use]
pub fn is_just_recovered(log: &impl RaftLog) -> bool {
    let end = log.end().offset;
    is_recovery_point(end) && log.start_offset() == end
}

/// Whether a quorum recovery may have restarted the metadata log at `offset`, which must be a
/// positive multiple of `OFFSET_STEP`.
#[must_use]
pub fn is_recovery_point(offset: Offset) -> bool {
    offset > Offset::ZERO && offset.0 % OFFSET_STEP == 0
}
