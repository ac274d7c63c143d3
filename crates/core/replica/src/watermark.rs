//! Which records are committed (`Partition.maybeIncrementLeaderHW`).

use std::collections::BTreeMap;

use headwater_base::{NodeId, Offset, PlantedBug};

use crate::{Leader, Strength};

impl Leader {
    /// Records below it are committed.
    #[must_use]
    pub fn high_watermark(&self) -> Offset {
        self.high_watermark
    }

    /// Fewer replicas are in sync than `min.insync.replicas` asks for, or than there are.
    #[must_use]
    pub fn is_under_min_isr(&self) -> bool {
        let Strength { in_sync, needed, .. } = self.strength();
        in_sync < needed
    }

    /// Whether all followers that are in sync, or may be held for it, have the records below `end`. With too few in sync this can be
    /// true of records that are not committed.
    #[must_use]
    pub fn is_replicated_to(&self, end: Offset) -> bool {
        let mut in_sync = self.followers.iter().filter(|(node, _)| self.is_maybe_in_sync(**node));
        end <= self.high_watermark || in_sync.all(|(_, follower)| follower.end_offset >= Some(end))
    }

    /// Moves the high watermark as far as all hold the records who are in sync or may be held for it; true if it moved.
    ///
    /// With too few in sync it stands still: a consumer would else read what the next leader may not have. A replica that has caught up
    /// and may join holds it back too; else it could never reach it. `brokers` are those that may be in sync, with their epochs.
    pub fn advance(&mut self, brokers: &BTreeMap<NodeId, i64>, now_ms: i64) -> bool {
        if self.is_under_min_isr() && self.planted != PlantedBug::CommitsUnderMinIsr {
            return false;
        }
        let counts = |node: NodeId| {
            self.is_maybe_in_sync(node)
                || (self.followers[&node].is_caught_up(self.end_offset, now_ms, self.max_lag_ms)
                    && self.is_eligible(node, brokers))
        };
        let ends = self.followers.iter().filter(|(node, _)| counts(**node));
        let ends = ends.map(|(_, follower)| follower.end_offset.unwrap_or(Offset::NONE));
        let reached = match self.planted {
            PlantedBug::CommitsByCount => ends.max().into_iter().fold(self.held, Offset::min),
            PlantedBug::CommitsUnheld => ends.min().unwrap_or(self.held),
            PlantedBug::UnheardNotCounted => {
                ends.filter(|end| *end != Offset::NONE).fold(self.held, Offset::min)
            }
            _ => ends.fold(self.held, Offset::min),
        };
        let moves = reached > self.high_watermark;
        if moves {
            self.high_watermark = reached;
        }
        moves
    }
}
