//! The leader epoch cache, which maps each leader epoch to its start offset
//! (`LeaderEpochFileCache`).

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};

use crate::checkpoint::EpochEntry;

/// The epochs of a log, oldest first: epochs and start offsets both grow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaderEpochs {
    /// The epoch entries. They are shared with reads, which verify batches without the log's lock.
    entries: Arc<Vec<EpochEntry>>,
}

fn is_increasing(entries: &[EpochEntry]) -> bool {
    entries.is_sorted_by(|a, b| a.epoch < b.epoch && a.start_offset < b.start_offset)
}

impl LeaderEpochs {
    /// Builds the cache from checkpoint entries. `None` unless epochs and offsets strictly
    /// increase.
    #[must_use]
    pub fn from_entries(entries: Vec<EpochEntry>) -> Option<LeaderEpochs> {
        is_increasing(&entries).then(|| LeaderEpochs { entries: Arc::new(entries) })
    }

    /// All leader epochs with their start offsets, oldest first.
    #[must_use]
    pub fn entries(&self) -> &[EpochEntry] {
        &self.entries
    }

    /// The latest leader epoch and its start offset.
    #[must_use]
    pub fn latest(&self) -> Option<EpochEntry> {
        self.entries.last().copied()
    }

    /// Records that `epoch` starts at `start_offset`, and removes conflicting entries. Returns
    /// whether the cache changed. A later start offset for the latest epoch changes nothing.
    pub fn assign(&mut self, epoch: LeaderEpoch, start_offset: Offset) -> bool {
        if epoch.0 < 0 || start_offset.0 < 0 {
            return false;
        }
        if let Some(latest) = self.latest()
            && latest.epoch == epoch
            && start_offset >= latest.start_offset
        {
            return false;
        }
        while self
            .latest()
            .is_some_and(|last| last.epoch >= epoch || last.start_offset >= start_offset)
        {
            Arc::make_mut(&mut self.entries).pop();
        }
        Arc::make_mut(&mut self.entries).push(EpochEntry { epoch, start_offset });
        self.debug_assert_ordered_at(self.entries.len() - 1);
        true
    }

    /// Records the leader epoch of a batch in the middle of the log, unless it conflicts with an
    /// existing cache entry.
    pub(crate) fn insert(&mut self, epoch: LeaderEpoch, start_offset: Offset) {
        let slot = self.entries.partition_point(|entry| entry.start_offset <= start_offset);
        let previous = self.entries[..slot].last();
        let next = self.entries.get(slot);
        if epoch.0 < 0
            || previous.is_some_and(|it| it.epoch >= epoch || it.start_offset == start_offset)
            || next.is_some_and(|it| it.epoch < epoch)
        {
            return;
        }
        let replaced = usize::from(next.is_some_and(|it| it.epoch == epoch));
        Arc::make_mut(&mut self.entries)
            .splice(slot..slot + replaced, [EpochEntry { epoch, start_offset }]);
        self.debug_assert_ordered_at(slot);
    }

    /// Checks an entry against its neighbours. The binary searches need both epochs and start
    /// offsets to increase.
    fn debug_assert_ordered_at(&self, index: usize) {
        debug_assert!(
            is_increasing(
                &self.entries[index.saturating_sub(1)..self.entries.len().min(index + 2)]
            ),
            "leader epochs are out of order: {:?}",
            self.entries
        );
    }

    /// Removes the epochs that start at or after `end_offset`. Returns whether the cache changed.
    pub fn truncate_from_end(&mut self, end_offset: Offset) -> bool {
        let keep = self.entries.partition_point(|entry| entry.start_offset < end_offset);
        let changed = keep < self.entries.len();
        Arc::make_mut(&mut self.entries).truncate(keep);
        changed
    }

    /// Removes the epochs that end at or before `start_offset`, and moves the start of the epoch
    /// that contains it to `start_offset`. Returns whether the cache changed.
    pub fn truncate_from_start(&mut self, start_offset: Offset) -> bool {
        let covered = self.entries.partition_point(|entry| entry.start_offset <= start_offset);
        if covered == 0 || (covered == 1 && self.entries[0].start_offset == start_offset) {
            return false;
        }
        Arc::make_mut(&mut self.entries).drain(..covered - 1);
        Arc::make_mut(&mut self.entries)[0].start_offset = start_offset;
        self.debug_assert_ordered_at(0);
        true
    }

    /// The OffsetForLeaderEpoch result: the largest known epoch that is at most `epoch`, and its
    /// end offset. For an epoch below all known ones, returns that epoch and the first known start
    /// offset. `None` for an epoch that is above all known ones, or negative.
    #[must_use]
    pub fn end_offset_for(
        &self,
        epoch: LeaderEpoch,
        log_end_offset: Offset,
    ) -> Option<(LeaderEpoch, Offset)> {
        let latest = self.latest()?;
        if epoch == LeaderEpoch::NONE || epoch > latest.epoch {
            return None;
        }
        if epoch == latest.epoch {
            return Some((epoch, log_end_offset));
        }
        let higher = self.entries.partition_point(|entry| entry.epoch <= epoch);
        let found = if higher == 0 { epoch } else { self.entries[higher - 1].epoch };
        Some((found, self.entries[higher].start_offset))
    }

    /// The epoch that `offset` belongs to.
    #[must_use]
    pub fn epoch_for_offset(&self, offset: Offset) -> Option<LeaderEpoch> {
        let after = self.entries.partition_point(|entry| entry.start_offset <= offset);
        after.checked_sub(1).map(|index| self.entries[index].epoch)
    }

    /// Removes all leader epochs.
    pub fn clear(&mut self) {
        Arc::make_mut(&mut self.entries).clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn epochs(entries: &[(i32, i64)]) -> LeaderEpochs {
        let mut epochs = LeaderEpochs::default();
        for &(epoch, start) in entries {
            epochs.assign(LeaderEpoch(epoch), Offset(start));
        }
        epochs
    }

    fn listed(epochs: &LeaderEpochs) -> Vec<(i32, i64)> {
        epochs.entries().iter().map(|entry| (entry.epoch.0, entry.start_offset.0)).collect()
    }

    #[test]
    fn assign_keeps_epochs_and_offsets_increasing() {
        let mut some = epochs(&[(1, 0), (2, 10), (4, 20)]);
        assert!(!some.assign(LeaderEpoch(4), Offset(25)), "known");
        assert!(some.assign(LeaderEpoch(5), Offset(20)), "nothing was written in epoch 4");
        assert_eq!(listed(&some), [(1, 0), (2, 10), (5, 20)]);
        assert!(some.assign(LeaderEpoch(2), Offset(12)), "an older epoch replaces the newer ones");
        assert_eq!(listed(&some), [(1, 0), (2, 12)]);
    }

    #[test]
    fn end_offsets() {
        let some = epochs(&[(2, 10), (4, 20), (7, 30)]);
        let end =
            |epoch| some.end_offset_for(LeaderEpoch(epoch), Offset(50)).map(|(e, o)| (e.0, o.0));
        assert_eq!(end(1), Some((1, 10)));
        assert_eq!(end(2), Some((2, 20)));
        assert_eq!(end(3), Some((2, 20)));
        assert_eq!(end(7), Some((7, 50)));
        assert_eq!(end(8), None);
        assert_eq!(end(-1), None);
        let epoch = |offset| some.epoch_for_offset(Offset(offset)).map(|epoch| epoch.0);
        assert_eq!([epoch(9), epoch(10), epoch(29), epoch(99)], [None, Some(2), Some(4), Some(7)]);
    }

    #[test]
    fn truncation_on_both_ends() {
        let mut some = epochs(&[(2, 10), (4, 20), (7, 30)]);
        assert!(!some.truncate_from_end(Offset(31)));
        assert!(some.truncate_from_end(Offset(30)));
        assert_eq!(listed(&some), [(2, 10), (4, 20)]);
        assert!(!some.truncate_from_start(Offset(10)));
        assert!(some.truncate_from_start(Offset(15)));
        assert_eq!(listed(&some), [(2, 15), (4, 20)]);
        assert!(some.truncate_from_start(Offset(20)));
        assert_eq!(listed(&some), [(4, 20)]);
        assert!(some.truncate_from_start(Offset(25)));
        assert_eq!(listed(&some), [(4, 25)]);
    }
}
