//! Rebuilds the leader epoch cache from batches.
//!
//! The batch CRC does not cover the leader epoch. A corrupt epoch in the cache would hide later
//! epochs, and a follower with too high an epoch could never fetch again. Epochs never decrease, so
//! an out-of-order epoch is not cached. The background scrub then detects that batch by its
//! mismatch with the cache.

use std::collections::VecDeque;

use headwater_base::{LeaderEpoch, Offset};

use crate::epochs::LeaderEpochs;

/// The number of later batches that each batch's leader epoch is compared with. A single comparison
/// could not show which of the two epochs is corrupt.
const LOOKAHEAD: usize = 2;

pub(super) struct EpochRecovery {
    epochs: LeaderEpochs,
    undecided: VecDeque<(LeaderEpoch, Offset)>,
}

impl EpochRecovery {
    /// Starts a rebuild that appends to `epochs`.
    pub(super) fn new(epochs: LeaderEpochs) -> Self {
        Self { epochs, undecided: VecDeque::new() }
    }

    pub(super) fn add_batch(&mut self, epoch: LeaderEpoch, base_offset: Offset) {
        if epoch == LeaderEpoch::NONE
            || self.epochs.latest().is_some_and(|it| base_offset < it.start_offset)
        {
            return;
        }
        self.undecided.push_back((epoch, base_offset));
        if self.undecided.len() > LOOKAHEAD {
            self.decide_first();
        }
    }

    pub(super) fn finish(mut self) -> LeaderEpochs {
        while !self.undecided.is_empty() {
            self.decide_first();
        }
        self.epochs
    }

    fn decide_first(&mut self) {
        let Some((stored, base_offset)) = self.undecided.pop_front() else { return };
        let previous = self.epochs.latest().map(|it| it.epoch);
        let lowest = previous.unwrap_or(LeaderEpoch(0));
        let following =
            || self.undecided.iter().map(|(epoch, _)| *epoch).filter(|epoch| *epoch >= lowest);
        let is_in_order =
            stored >= lowest && following().max().is_none_or(|highest| stored <= highest);
        // Replace an out-of-order (corrupt) leader epoch with the neighbouring epoch from which it
        // differs in the fewest bits.
        let neighbours = previous.into_iter().chain(following().next());
        let epoch = if is_in_order {
            Some(stored)
        } else {
            neighbours.min_by_key(|it| (it.0 ^ stored.0).count_ones())
        };
        if let Some(epoch) = epoch.filter(|epoch| Some(*epoch) > previous) {
            self.epochs.assign(epoch, base_offset);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recover(batches: &[i32]) -> Vec<(i32, i64)> {
        let mut recovery = EpochRecovery::new(LeaderEpochs::default());
        for (offset, epoch) in (0..).zip(batches) {
            recovery.add_batch(LeaderEpoch(*epoch), Offset(offset));
        }
        recovery
            .finish()
            .entries()
            .iter()
            .map(|entry| (entry.epoch.0, entry.start_offset.0))
            .collect()
    }

    #[test]
    fn intact_batches_give_the_start_of_each_epoch() {
        assert_eq!(recover(&[-1, 0, 2, 2, 3, 7]), [(0, 1), (2, 2), (3, 4), (7, 5)]);
    }

    #[test]
    fn a_flipped_bit_that_breaks_the_order_changes_nothing() {
        let intact = [8, 8, 8, 11, 11, 13, 13, 13];
        for (index, bit) in
            (0..intact.len() - 1).flat_map(|index| (3..32).map(move |bit| (index, bit)))
        {
            let mut batches = intact;
            batches[index] ^= 1 << bit;
            if batches[0] < 0 || !batches.is_sorted() {
                assert_eq!(recover(&batches), recover(&intact), "{batches:?}");
            }
        }
    }
}
