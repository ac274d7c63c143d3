//! Verifies that a follower's records above its own high watermark also exist on the leader.
//!
//! Normally the leader reports where the logs diverge (KIP-101). A leader that replicated a
//! compacted log treats an epoch's first remaining batch as the epoch's start, and so misses an
//! earlier divergence. This also affects its current epoch if it moved the log to another
//! directory. The follower therefore neither appends nor advances its high watermark until a
//! fetched batch shows whether the logs match.
//!
//! | first batch of a response without divergence | conclusion |
//! |---|---|
//! | has the epoch of the follower's last batch | proven: one leader wrote both, in this order |
//! | starts after the offset that was fetched | the leader has compacted that offset: fetch again from the high watermark |
//! | any other, or none | fetch the follower's last offset, to see whether the leader has it |
//!
//! Refetching from the high watermark truncates records, which an in-sync replica must not do. But
//! the follower is then already out of sync: compaction keeps the last batch of the range that it
//! cleans, so a gap at the follower's log end means that a later record is committed.

use headwater_base::{LeaderEpoch, Offset, PlantedBug, planted};

use crate::LogEnd;

/// The end of a follower's log (end offset, last epoch and high watermark), and whether its topic
/// is compacted.
#[derive(Clone, Copy, Debug)]
pub struct Tail {
    /// The follower's log end offset and last epoch.
    pub end: LogEnd,
    /// The follower's high watermark.
    pub high_watermark: Offset,
    /// Whether the topic is compacted now. Earlier compaction can be detected only by offset gaps.
    pub is_compacted: bool,
}

/// The data from a Fetch response without a diverging epoch, from which a follower decides whether
/// its log matches the leader's.
#[derive(Clone, Copy, Debug)]
pub struct Evidence {
    /// The fetch offset: the follower's log end offset, or its last record's offset when it checks
    /// for divergence ([`Proof::Probe`]).
    pub from: Offset,
    /// The base offset and leader epoch of the first batch in the leader's Fetch response.
    pub first_batch: Option<(Offset, LeaderEpoch)>,
    /// The current leader epoch.
    pub leader_epoch: LeaderEpoch,
    /// The leader's log start offset.
    pub log_start_offset: Offset,
    /// The leader's high watermark.
    pub high_watermark: Offset,
}

/// What a Fetch response shows about a follower's log: it is a prefix of the leader's, it needs
/// another check, or it must be truncated and fetched again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The follower's log is a prefix of the leader's, for the rest of this leader epoch.
    Proven,
    /// The logs may still diverge: fetch the follower's last offset to check that the leader has
    /// it.
    Probe,
    /// The follower must truncate its log to the high watermark and fetch again from there.
    Refetch,
}

impl Tail {
    /// Decides whether the follower's log is a prefix of the leader's; see the table in the module
    /// docs.
    #[must_use]
    pub fn judge(&self, evidence: &Evidence, planted: PlantedBug) -> Proof {
        let Tail { end, high_watermark, is_compacted } = *self;
        if end.offset <= high_watermark.max(evidence.log_start_offset)
            || end.epoch >= evidence.leader_epoch
        {
            return Proof::Proven;
        }
        planted!(
            planted,
            UnprovenRecordsKept,
            return if is_compacted && end.offset < evidence.high_watermark {
                Proof::Refetch
            } else {
                Proof::Proven
            }
        );
        match evidence.first_batch {
            Some((_, epoch)) if epoch == end.epoch => Proof::Proven,
            Some((base, _)) if base > evidence.from || evidence.from < end.offset => Proof::Refetch,
            _ if is_compacted => Proof::Probe,
            _ => Proof::Proven,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Test fixture: a follower's log with offsets 0 to 9 from leader epoch 1 and high watermark 4.
    /// The current leader epoch is 5.
    const TAIL: Tail = Tail {
        end: LogEnd { offset: Offset(10), epoch: LeaderEpoch(1) },
        high_watermark: Offset(4),
        is_compacted: true,
    };

    fn evidence(from: i64, first_batch: Option<(i64, i32)>) -> Evidence {
        Evidence {
            from: Offset(from),
            first_batch: first_batch.map(|(base, epoch)| (Offset(base), LeaderEpoch(epoch))),
            leader_epoch: LeaderEpoch(5),
            log_start_offset: Offset(0),
            high_watermark: Offset(0),
        }
    }

    #[test]
    fn the_first_fetched_batch_decides() {
        for (from, first_batch, compacted, other) in [
            (10, Some((10, 1)), Proof::Proven, Proof::Proven),
            (10, Some((20, 1)), Proof::Proven, Proof::Proven),
            (10, Some((10, 5)), Proof::Probe, Proof::Proven),
            (10, Some((20, 3)), Proof::Refetch, Proof::Refetch),
            (10, Some((20, 5)), Proof::Refetch, Proof::Refetch),
            (10, Some((10, 3)), Proof::Probe, Proof::Proven),
            (10, None, Proof::Probe, Proof::Proven),
            (9, Some((7, 1)), Proof::Proven, Proof::Proven),
            (9, Some((10, 3)), Proof::Refetch, Proof::Refetch),
            (9, None, Proof::Probe, Proof::Proven),
        ] {
            let judge = |is_compacted| {
                Tail { is_compacted, ..TAIL }
                    .judge(&evidence(from, first_batch), PlantedBug::Nothing)
            };
            assert_eq!(
                (judge(true), judge(false)),
                (compacted, other),
                "from {from}: {first_batch:?}"
            );
        }
    }

    #[test]
    fn committed_deleted_and_current_records_need_no_proof() {
        let gap = evidence(10, Some((20, 3)));
        let committed = Tail { high_watermark: Offset(10), ..TAIL };
        assert_eq!(committed.judge(&gap, PlantedBug::Nothing), Proof::Proven);
        for evidence in [
            Evidence { log_start_offset: Offset(10), ..gap },
            Evidence { leader_epoch: LeaderEpoch(1), ..gap },
        ] {
            assert_eq!(TAIL.judge(&evidence, PlantedBug::Nothing), Proof::Proven);
        }
    }
}
