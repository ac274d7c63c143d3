//! Validates a replica's fetch offset and epoch (`RaftLog.validateOffsetAndEpoch`,
//! `KafkaRaftLog.endOffsetForEpoch`).

use headwater_base::{LeaderEpoch, Offset};
use headwater_replica::LogEnd;

use crate::snapshot::SnapshotId;

/// The result of validating a fetch position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FetchPosition {
    /// The replica can fetch from this offset.
    Valid,
    /// The replica's log diverges. Holds the leader's end offset of the last epoch that both may
    /// share.
    Diverging(LogEnd),
    /// The replica must fetch this snapshot first.
    Snapshot(SnapshotId),
}

/// The parts of the leader's log state that the validation needs.
pub(super) struct LeaderLog<'a> {
    pub start: Offset,
    pub end: LogEnd,
    /// The ids of the Raft snapshots on disk, in ascending order.
    pub snapshots: &'a [SnapshotId],
    /// Looks up the largest leader epoch up to the given one, and its end offset; see
    /// [`crate::RaftLog::end_of_epoch`].
    pub end_of_epoch: &'a dyn Fn(LeaderEpoch) -> Option<LogEnd>,
}

impl LeaderLog<'_> {
    /// Validates a replica's fetch offset and last epoch (`asked`): the fetch is valid, diverges,
    /// or needs a snapshot.
    pub(super) fn position(&self, asked: LogEnd) -> FetchPosition {
        let earliest = self.snapshots.first().copied();
        let latest = self.snapshots.last().copied();

        if asked.offset == Offset::ZERO {
            // Send a replica with an empty log the latest snapshot, which is smaller than the log
            // that it covers. Skip the bootstrap checkpoint, which has no records.
            return match latest {
                Some(latest) if latest != SnapshotId::BOOTSTRAP => FetchPosition::Snapshot(latest),
                _ => FetchPosition::Valid,
            };
        }

        if let (Some(earliest), Some(latest)) = (earliest, latest) {
            let is_other_start = asked.offset == self.start && asked.epoch != earliest.epoch;
            if asked.offset < self.start || is_other_start || asked.epoch < earliest.epoch {
                return FetchPosition::Snapshot(latest);
            }
        }

        let end = match ((self.end_of_epoch)(asked.epoch), earliest) {
            // If the requested epoch ends where the earliest snapshot ends, report that snapshot's
            // epoch, the oldest one that the log knows.
            (Some(end), Some(first))
                if end.offset == first.end_offset && end.epoch == asked.epoch =>
            {
                LogEnd { offset: first.end_offset, epoch: first.epoch }
            }
            (Some(end), _) => end,
            (None, _) => self.end,
        };

        if end.epoch == asked.epoch && end.offset >= asked.offset {
            FetchPosition::Valid
        } else {
            FetchPosition::Diverging(end)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn end(offset: i64, epoch: i32) -> LogEnd {
        LogEnd { offset: Offset(offset), epoch: LeaderEpoch(epoch) }
    }

    fn snapshot(end_offset: i64, epoch: i32) -> SnapshotId {
        SnapshotId { end_offset: Offset(end_offset), epoch: LeaderEpoch(epoch) }
    }

    /// Validates a fetch position against a test log in which epoch 2 ends at offset 20 and epoch 4
    /// at offset 30.
    fn position(start: i64, snapshots: &[SnapshotId], asked: LogEnd) -> FetchPosition {
        let end_of_epoch = |epoch: LeaderEpoch| match epoch.0 {
            ..=1 => Some(LogEnd { offset: Offset(start), epoch }),
            2 | 3 => Some(end(20, 2)),
            4 => Some(end(30, 4)),
            _ => None,
        };
        let log = LeaderLog {
            start: Offset(start),
            end: end(30, 4),
            snapshots,
            end_of_epoch: &end_of_epoch,
        };
        log.position(asked)
    }

    #[test]
    fn a_matching_log_is_valid_and_others_diverge() {
        use FetchPosition::{Diverging, Valid};
        let all = [SnapshotId::BOOTSTRAP];
        for asked in [end(0, 0), end(20, 2), end(7, 2), end(30, 4), end(25, 4)] {
            assert_eq!(position(0, &all, asked), Valid, "{asked:?}");
        }
        assert_eq!(
            position(0, &all, end(22, 2)),
            Diverging(end(20, 2)),
            "a tail that was never committed"
        );
        assert_eq!(
            position(0, &all, end(22, 3)),
            Diverging(end(20, 2)),
            "an epoch without records here"
        );
        assert_eq!(position(0, &all, end(31, 4)), Diverging(end(30, 4)), "behind the leader's end");
        assert_eq!(
            position(0, &all, end(31, 5)),
            Diverging(end(30, 4)),
            "an epoch that is not known here"
        );
    }

    #[test]
    fn a_position_before_the_log_start_gets_a_snapshot() {
        use FetchPosition::{Snapshot, Valid};
        let two = [snapshot(10, 2), snapshot(25, 4)];
        assert_eq!(position(10, &two, end(0, 0)), Snapshot(two[1]), "an empty log");
        assert_eq!(position(10, &two, end(9, 2)), Snapshot(two[1]), "before the start");
        assert_eq!(
            position(10, &two, end(10, 1)),
            Snapshot(two[1]),
            "another record before the start"
        );
        assert_eq!(
            position(10, &two, end(12, 1)),
            Snapshot(two[1]),
            "an epoch before the oldest snapshot's"
        );
        assert_eq!(position(10, &two, end(10, 2)), Valid, "exactly at the start");
        assert_eq!(position(10, &two, end(26, 4)), Valid);
    }
}
