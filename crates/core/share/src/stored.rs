//! The stored form of a share partition: a start offset, and ranges of offsets with a delivery
//! state and count.

use std::collections::BTreeMap;

use headwater_base::Offset;
use headwater_protocol::messages::{
    read_share_group_state_response as read_response,
    write_share_group_state_request as write_request,
};
use headwater_protocol::share::{share_snapshot_value, share_update_value};

/// The values of [`StateBatch::delivery_state`].
pub mod delivery_state {
    pub const AVAILABLE: i8 = 0;
    pub const ACKNOWLEDGED: i8 = 2;
    /// The state that Kafka 4.4 stores while it writes a dead letter. It is read, but never
    /// written: Kafka 4.3 cannot advance past it.
    pub const ARCHIVING: i8 = 3;
    pub const ARCHIVED: i8 = 4;
}

/// Consecutive offsets with the same state. Offsets that no batch covers are available.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StateBatch {
    pub first_offset: Offset,
    pub last_offset: Offset,
    pub delivery_state: i8,
    pub delivery_count: i16,
}

macro_rules! convert {
    ($($module:ident),*) => {$(
        impl From<&$module::StateBatch> for StateBatch {
            fn from(batch: &$module::StateBatch) -> Self {
                Self {
                    first_offset: Offset(batch.first_offset),
                    last_offset: Offset(batch.last_offset),
                    delivery_state: batch.delivery_state,
                    delivery_count: batch.delivery_count,
                }
            }
        }

        impl From<&StateBatch> for $module::StateBatch {
            fn from(batch: &StateBatch) -> Self {
                Self {
                    first_offset: batch.first_offset.0,
                    last_offset: batch.last_offset.0,
                    delivery_state: batch.delivery_state,
                    delivery_count: batch.delivery_count,
                }
            }
        }
    )*};
}

convert!(read_response, write_request, share_snapshot_value, share_update_value);

/// The state that a share partition stores with one WriteShareGroupState.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateWrite {
    /// The new start offset; −1 keeps the stored one.
    pub start_offset: Offset,
    /// The number of offsets at or above the share partition's start offset whose delivery is
    /// complete, including those in this write; −1 if unknown.
    pub delivery_complete_count: i32,
    pub batches: Vec<StateBatch>,
}

/// The precedence of a state batch: by delivery count, then state. Of two overlapping batches the
/// greater wins, whichever was written first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    delivery_count: i16,
    delivery_state: i8,
}

/// Batches merged as Kafka's `PersisterStateBatchCombiner` merges them: disjoint, with equal
/// neighbours joined.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MergedBatches {
    /// Maps the first offset of each range to its exclusive end offset and its priority. Where
    /// share state batches overlap, the priority decides which one applies.
    ranges: BTreeMap<i64, (i64, Rank)>,
}

impl MergedBatches {
    pub(crate) fn of(batches: impl IntoIterator<Item = StateBatch>) -> Self {
        let mut merged = Self::default();
        batches.into_iter().for_each(|batch| merged.merge(batch));
        merged
    }

    /// Merges a share state batch into the stored offset ranges. A batch with an empty offset range
    /// is ignored.
    pub(crate) fn merge(&mut self, batch: StateBatch) {
        let first = batch.first_offset.0;
        let end = batch.last_offset.0.saturating_add(1);
        if first >= end {
            return;
        }
        let rank =
            Rank { delivery_count: batch.delivery_count, delivery_state: batch.delivery_state };
        self.split_at(first);
        self.split_at(end);
        let mut offset = first;
        while offset < end {
            let (piece_end, piece_rank) = match self.ranges.remove(&offset) {
                Some((old_end, old_rank)) => (old_end, old_rank.max(rank)),
                None => {
                    (self.ranges.range(offset..end).next().map_or(end, |(next, _)| *next), rank)
                }
            };
            debug_assert!(
                offset < piece_end && piece_end <= end,
                "{offset}..{piece_end} is not in the batch"
            );
            self.ranges.insert(offset, (piece_end, piece_rank));
            self.join_at(offset);
            offset = piece_end;
        }
        self.join_at(end);
    }

    pub(crate) fn remove_below(&mut self, start_offset: Offset) {
        self.split_at(start_offset.0);
        while let Some(first) =
            self.ranges.first_entry().filter(|entry| *entry.key() < start_offset.0)
        {
            first.remove();
        }
    }

    pub(crate) fn batches(&self) -> impl Iterator<Item = StateBatch> {
        self.ranges.iter().map(|(first, (end, rank))| StateBatch {
            first_offset: Offset(*first),
            last_offset: Offset(end - 1),
            delivery_state: rank.delivery_state,
            delivery_count: rank.delivery_count,
        })
    }

    fn split_at(&mut self, offset: i64) {
        if let Some((_, range)) =
            self.ranges.range_mut(..offset).next_back().filter(|(_, range)| range.0 > offset)
        {
            let tail = *range;
            range.0 = offset;
            self.ranges.insert(offset, tail);
        }
    }

    fn join_at(&mut self, offset: i64) {
        let Some(&(end, rank)) = self.ranges.get(&offset) else { return };
        if let Some((_, before)) = self.ranges.range_mut(..offset).next_back()
            && *before == (offset, rank)
        {
            before.0 = end;
            self.ranges.remove(&offset);
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn each_offset_has_the_greatest_rank_that_was_written() {
        for seed in seeds(300) {
            let mut random = Random::new(seed);
            let mut merged = MergedBatches::default();
            let mut model = [None; 40];
            for _ in 0..12 {
                let (first, last) = (random.below(40), random.below(40));
                let rank = (random.below(3) as i16, *random.pick(&[0, 2, 4]));
                merged.merge(StateBatch {
                    first_offset: Offset(first as i64),
                    last_offset: Offset(last as i64),
                    delivery_count: rank.0,
                    delivery_state: rank.1,
                });
                (first..=last).for_each(|offset| model[offset] = model[offset].max(Some(rank)));
            }
            let start = random.below(20);
            merged.remove_below(Offset(start as i64));
            model[..start].fill(None);

            let mut found = [None; 40];
            for batch in merged.batches() {
                let offsets = batch.first_offset.0 as usize..=batch.last_offset.0 as usize;
                found[offsets].fill(Some((batch.delivery_count, batch.delivery_state)));
            }
            assert_eq!(found, model, "seed {seed}");
            let runs = model.chunk_by(|a, b| a == b).filter(|run| run[0].is_some()).count();
            assert_eq!(merged.batches().count(), runs, "seed {seed}: equal neighbours are joined");
        }
    }
}
