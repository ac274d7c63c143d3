//! Chooses the partition of a key, and says when that choice is a guess.

use crate::{KeyLocations, KeySample, Partitioner};

/// Why a key may not be in the partition that its other records have, or will have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Doubt {
    UnknownPartitioner,
    IncompleteSearch,
    SeveralPartitions,
}

impl Doubt {
    pub fn message(self) -> &'static str {
        match self {
            Self::UnknownPartitioner => {
                "The topic's keys do not identify one partitioner. A key that was not found is \
                 placed by murmur2, and other producers may choose another partition for it."
            }
            Self::IncompleteSearch => {
                "The topic could not be searched to its end, so a key may also have a value in \
                 another partition."
            }
            Self::SeveralPartitions => {
                "A key has values in several partitions, and only one of them is replaced. \
                 `headwater topics delete-key` removes them all."
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Placement {
    pub partition: i32,
    pub doubt: Option<Doubt>,
}

impl KeySample {
    /// The partition of a key among `count`, which is higher than the sample's if the topic has
    /// grown since.
    pub fn place(&self, key: &[u8], count: i32) -> Placement {
        let partition = self.partition_among(key, count);
        let is_guess = self.is_mixed()
            && Partitioner::ALL.iter().any(|it| it.partition(key, count) != partition)
            && !self.has_only_in(key, partition);
        Placement { partition, doubt: is_guess.then_some(Doubt::UnknownPartitioner) }
    }

    /// Like [`Self::place`], but a key stays where a search has found it. `is_complete` says
    /// whether its candidate partitions were read to their ends.
    pub fn place_after_search(
        &self,
        key: &[u8],
        locations: &KeyLocations,
        is_complete: bool,
    ) -> Placement {
        let by_sample = self.place(key, self.partition_count());
        let found = locations.find(key);

        // The unread part of the expected partition may have the key's latest value.
        let is_expected = found.partitions.contains(&by_sample.partition);
        let first =
            found.partitions.first().filter(|_| is_complete || is_expected || found.has_value);
        let Some(first) = first else {
            let doubt = if is_complete { by_sample.doubt } else { Some(Doubt::IncompleteSearch) };
            return Placement { doubt, ..by_sample };
        };

        let is_split = found.has_value && found.partitions.len() > 1;
        let unread = (!is_complete && !is_expected).then_some(Doubt::IncompleteSearch);
        Placement {
            partition: if is_expected { by_sample.partition } else { *first },
            doubt: is_split.then_some(Doubt::SeveralPartitions).or(unread),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Partitioner::{Crc32, Murmur2};

    const COUNT: i32 = 6;

    fn sample_of(records: impl Iterator<Item = (i64, Partitioner, i32)>) -> KeySample {
        let mut sample = KeySample::new(COUNT);
        for (number, partitioner, count) in records {
            let key = number.to_be_bytes();
            sample.add(&key, partitioner.partition(&key, count));
        }
        sample
    }

    #[test]
    fn a_key_stays_where_a_search_finds_it() {
        assert_eq!([Murmur2, Crc32].map(|it| it.partition(b"ann", COUNT)), [2, 3]);
        let sample = sample_of((0..50).map(|number| (number, Crc32, COUNT)));
        assert!(sample.may_have_keys_elsewhere());

        for mut locations in
            [KeyLocations::of_all_keys(COUNT), KeyLocations::of_keys(COUNT, &[b"ann".into()])]
        {
            let mut place_after = |partition, has_value| {
                locations.add(b"ann", partition, has_value);
                let placement = sample.place_after_search(b"ann", &locations, true);
                (placement.partition, placement.doubt)
            };

            assert_eq!(place_after(2, false), (2, None));
            assert_eq!(place_after(2, true), (2, None));
            assert_eq!(place_after(3, true), (3, Some(Doubt::SeveralPartitions)));
            assert_eq!(place_after(3, false), (2, None));
        }

        let empty = KeyLocations::of_all_keys(COUNT);
        for (is_complete, doubt) in [(true, None), (false, Some(Doubt::IncompleteSearch))] {
            let placement = sample.place_after_search(b"ann", &empty, is_complete);
            assert_eq!(placement, Placement { partition: 3, doubt });
        }
    }

    #[test]
    fn an_incomplete_search_moves_no_key_silently() {
        let sample = sample_of((0..50).map(|number| (number, Crc32, COUNT)));
        let mut locations = KeyLocations::of_all_keys(COUNT);
        let mut place_after = |partition, has_value| {
            locations.add(b"ann", partition, has_value);
            let placement = sample.place_after_search(b"ann", &locations, false);
            (placement.partition, placement.doubt)
        };

        assert_eq!(place_after(2, false), (3, Some(Doubt::IncompleteSearch)));
        assert_eq!(place_after(2, true), (2, Some(Doubt::IncompleteSearch)));
        assert_eq!(place_after(3, true), (3, Some(Doubt::SeveralPartitions)));
    }

    #[test]
    fn only_a_mixed_sample_leaves_doubt() {
        let mixed = sample_of((0..50).map(|it| (it, if it < 6 { Murmur2 } else { Crc32 }, COUNT)));
        assert!(mixed.may_have_keys_elsewhere());
        assert_eq!(mixed.place(b"ann", COUNT).doubt, Some(Doubt::UnknownPartitioner));
        assert_eq!(mixed.place(&7_i64.to_be_bytes(), COUNT).doubt, None);

        for partitioner in Partitioner::ALL {
            let uniform = sample_of((0..50).map(|number| (number, partitioner, COUNT)));
            assert_eq!(uniform.place(b"ann", COUNT).doubt, None);
            assert_eq!(uniform.may_have_keys_elsewhere(), partitioner != Murmur2);

            // After partitions were added, the producers themselves have moved the keys.
            let grown = sample_of((0..50).map(|number| (number, partitioner, 3)));
            assert_eq!(grown.place(b"ann", COUNT).doubt, None);
            assert!(!grown.may_have_keys_elsewhere());
        }
    }
}
