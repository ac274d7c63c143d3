//! Handles stored share partition state that refers to offsets which were truncated from the log,
//! as after an unclean leader election.
//!
//! After a log truncation the leader reuses the lost offsets for new records, which the stored
//! share state would mark as finished. State written in a leader epoch is therefore valid only up
//! to that epoch's end offset in the current log (KIP-320).

use headwater_base::{LeaderEpoch, Offset};

use super::StoredState;
use crate::stored::{StateBatch, StateWrite, delivery_state};

/// The state epoch of a share partition that was initialized when the group's first member joined.
/// An offset reset after any consumption has a higher epoch.
const FIRST_STATE_EPOCH: i32 = 2;

impl StoredState {
    /// The offset after the last stored state batch, and at least the share partition's start
    /// offset.
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        let ends = self.batches.iter().map(|batch| Offset(batch.last_offset.0.saturating_add(1)));
        ends.fold(self.start_offset, Offset::max)
    }

    /// The latest leader epoch in which this share partition state may have been written; `None` if
    /// it may be from the `current` epoch.
    ///
    /// A `stored` epoch of 0 is ambiguous. An offset reset stores it in any epoch, and Apache
    /// Kafka's coordinator can keep it for the writes that follow. Taking it literally would
    /// deliver all records since epoch 0 again.
    #[must_use]
    pub fn written_in(
        &self,
        stored: LeaderEpoch,
        current: LeaderEpoch,
        log_end: Offset,
    ) -> Option<LeaderEpoch> {
        let was_consumed = !self.batches.is_empty();
        if stored >= current {
            None
        } else if stored.0 > 0 || (was_consumed && self.state_epoch <= FIRST_STATE_EPOCH) {
            Some(stored)
        } else {
            (was_consumed || self.start_offset > log_end).then_some(LeaderEpoch(current.0 - 1))
        }
    }

    /// Builds the share state write that removes all offsets from `end` on, for use after log
    /// truncation; `None` if the state has no such offsets.
    #[must_use]
    pub fn truncated_to(&self, end: Offset) -> Option<StateWrite> {
        if self.end_offset() <= end {
            return None;
        }
        let kept = self.batches.iter().map(|batch| StateBatch {
            first_offset: batch.first_offset.max(self.start_offset),
            last_offset: batch.last_offset.min(Offset(end.0 - 1)),
            ..*batch
        });
        let batches: Vec<_> =
            kept.filter(|batch| batch.first_offset <= batch.last_offset).collect();
        let finished = batches
            .iter()
            .filter(|batch| {
                matches!(
                    batch.delivery_state,
                    delivery_state::ACKNOWLEDGED | delivery_state::ARCHIVED
                )
            })
            .map(|batch| batch.last_offset.0 - batch.first_offset.0 + 1);
        let delivery_complete_count = i32::try_from(finished.sum::<i64>()).unwrap_or(i32::MAX);
        Some(StateWrite {
            start_offset: self.start_offset.min(end),
            delivery_complete_count,
            batches,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(state_epoch: i32, start: i64, accepted: &[(i64, i64)]) -> StoredState {
        let batches = accepted.iter().map(|(first, last)| StateBatch {
            first_offset: Offset(*first),
            last_offset: Offset(*last),
            delivery_state: delivery_state::ACKNOWLEDGED,
            delivery_count: 1,
        });
        StoredState { state_epoch, start_offset: Offset(start), batches: batches.collect() }
    }

    #[test]
    fn only_the_state_below_the_end_is_kept() {
        let stored = state(2, 5, &[(7, 12), (20, 29)]);
        assert_eq!(stored.truncated_to(Offset(30)), None);
        for (end, start, delivery_complete_count, kept) in
            [(10, 5, 3, &[(7, 9)][..]), (7, 5, 0, &[]), (3, 3, 0, &[])]
        {
            let StoredState { start_offset, batches, .. } = state(2, start, kept);
            assert_eq!(
                stored.truncated_to(Offset(end)),
                Some(StateWrite { start_offset, delivery_complete_count, batches })
            );
        }
    }

    #[test]
    fn epoch_zero_counts_only_where_no_reset_can_have_stored_it() {
        let epoch = |state: StoredState, stored| {
            state.written_in(LeaderEpoch(stored), LeaderEpoch(5), Offset(40)).map(|it| it.0)
        };
        assert_eq!(epoch(state(9, 30, &[]), 3), Some(3));
        assert_eq!(epoch(state(9, 50, &[]), 5), None);
        assert_eq!(epoch(state(2, 20, &[(20, 29)]), 0), Some(0));
        assert_eq!(epoch(state(9, 20, &[(20, 29)]), 0), Some(4));
        assert_eq!(epoch(state(1, 30, &[]), 0), None);
        assert_eq!(epoch(state(1, 50, &[]), 0), Some(4));
    }
}
