//! Advances the high watermark (`Partition.maybeIncrementLeaderHW`).

use std::collections::BTreeMap;

use headwater_base::{NodeId, Offset, PlantedBug, planted};

use crate::{Leader, ReplicaCounts};

impl Leader {
    /// The offset below which records are committed.
    #[must_use]
    pub fn high_watermark(&self) -> Offset {
        self.high_watermark
    }

    /// Whether the ISR is smaller than `min.insync.replicas`, capped at the number of replicas.
    #[must_use]
    pub fn is_under_min_isr(&self) -> bool {
        let ReplicaCounts { in_sync, needed, .. } = self.replica_counts();
        in_sync < needed
    }

    /// Whether all followers in the maximal ISR have the records below `end`. Under min ISR this
    /// can be true of uncommitted records.
    #[must_use]
    pub fn is_replicated_to(&self, end: Offset) -> bool {
        let mut in_sync = self.followers.iter().filter(|(node, _)| self.is_maybe_in_sync(**node));
        end <= self.high_watermark || in_sync.all(|(_, follower)| follower.end_offset >= Some(end))
    }

    /// Advances the high watermark to the smallest log end offset in the maximal ISR; true if it
    /// moved.
    ///
    /// While the ISR is below `min.insync.replicas` the high watermark does not advance, or a
    /// consumer could read records that the next leader lacks. A caught-up replica that may join
    /// the ISR also limits it, or that replica could never reach it. `brokers` lists the
    /// ISR-eligible brokers with their epochs.
    pub fn advance(&mut self, brokers: &BTreeMap<NodeId, i64>, now_ms: i64) -> bool {
        planted!(
            self.planted,
            CommitsUnderMinIsr,
            return self.advance_to(self.smallest_end(brokers, now_ms))
        );
        !self.is_under_min_isr() && self.advance_to(self.smallest_end(brokers, now_ms))
    }

    fn smallest_end(&self, brokers: &BTreeMap<NodeId, i64>, now_ms: i64) -> Offset {
        let counts = |node: NodeId| {
            self.is_maybe_in_sync(node)
                || (self.followers[&node].is_caught_up(self.end_offset, now_ms, self.max_lag_ms)
                    && self.is_eligible(node, brokers))
        };
        let ends = self.followers.iter().filter(|(node, _)| counts(**node));
        let ends = ends.map(|(_, follower)| follower.end_offset.unwrap_or(Offset::NONE));
        planted!(
            self.planted,
            CommitsByCount,
            return ends.max().into_iter().fold(self.held, Offset::min)
        );
        planted!(self.planted, CommitsUnheld, return ends.min().unwrap_or(self.held));
        planted!(
            self.planted,
            UnheardNotCounted,
            return ends.filter(|end| *end != Offset::NONE).fold(self.held, Offset::min)
        );
        ends.fold(self.held, Offset::min)
    }

    fn advance_to(&mut self, reached: Offset) -> bool {
        let moves = reached > self.high_watermark;
        if moves {
            debug_assert!(
                reached <= self.held || self.planted != PlantedBug::Nothing,
                "the leader commits only what it holds"
            );
            self.high_watermark = reached;
        }
        moves
    }
}
