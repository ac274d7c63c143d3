//! Chooses the partition whose next record comes first by time.

use std::collections::BinaryHeap;

use crate::Direction;

/// The readers that have a next record. Among equal timestamps, the greatest reader comes first.
pub struct Merge<R> {
    direction: Direction,
    heads: BinaryHeap<(i64, R)>,
}

impl<R: Ord> Merge<R> {
    #[must_use]
    pub fn new(direction: Direction) -> Self {
        Self { direction, heads: BinaryHeap::new() }
    }

    /// Adds a reader with the timestamp of its next record.
    pub fn push(&mut self, reader: R, timestamp: i64) {
        let rank = match self.direction {
            Direction::Forward => !timestamp,
            Direction::Backward => timestamp,
        };
        self.heads.push((rank, reader));
    }

    /// Adds a reader that goes before the others, whatever their timestamps.
    pub fn push_first(&mut self, reader: R) {
        self.heads.push((i64::MAX, reader));
    }

    pub fn pop(&mut self) -> Option<R> {
        self.heads.pop().map(|(_, reader)| reader)
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.heads.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readers_come_in_the_order_of_their_timestamps() {
        for (direction, expected) in [(Direction::Forward, "mbdca"), (Direction::Backward, "madcb")]
        {
            let mut merge = Merge::new(direction);
            for (reader, timestamp) in [('a', 30), ('b', -1), ('c', 20), ('d', 20)] {
                merge.push(reader, timestamp);
            }
            merge.push_first('m');

            assert_eq!(String::from_iter(std::iter::from_fn(|| merge.pop())), expected);
        }
    }
}
