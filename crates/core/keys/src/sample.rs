//! The conclusions from a sample of a topic's keys.

use std::collections::{BTreeMap, BTreeSet};

use crate::partitioner::{Fingerprint, fingerprint};
use crate::{KeyFormat, Partitioner};

/// A partitioner is identified if keys in arbitrary partitions would match it at most once in this
/// many samples.
const MIN_ODDS: u64 = 100;
/// The number of keys outside the first partition that identify the partitioner of a grown topic.
const MIN_KEYS_IF_GROWN: usize = 10;
/// The share of the keys that gives a topic its key format. Some integers look like text.
const MIN_FORMAT_PERCENT: usize = 90;

#[derive(Clone, Debug)]
pub struct KeySample {
    partition_count: i32,
    partitions: BTreeMap<Fingerprint, BTreeSet<i32>>,
    /// The number of distinct keys in each format.
    formats: BTreeMap<KeyFormat, usize>,
    /// The partitioners that explain the partition of every record.
    candidates: Vec<Partitioner>,
    /// Those that explain every record that murmur2 does not. Kafka's tools may have added records
    /// to any topic.
    mixed_candidates: Vec<Partitioner>,
    /// The partitioners that explain every record if the topic has grown, with its earlier count.
    grown_candidates: Vec<(Partitioner, i32)>,
}

impl KeySample {
    pub fn new(partition_count: i32) -> Self {
        let grown = (1..partition_count).flat_map(|count| Partitioner::ALL.map(|it| (it, count)));
        Self {
            partition_count: partition_count.max(1),
            partitions: BTreeMap::new(),
            formats: BTreeMap::new(),
            candidates: Partitioner::ALL.to_vec(),
            mixed_candidates: Partitioner::ALL.to_vec(),
            grown_candidates: grown.collect(),
        }
    }

    pub fn add(&mut self, key: &[u8], partition: i32) {
        let count = self.partition_count;
        // librdkafka sends an empty key to a random partition.
        let explains = |it: &Partitioner| {
            it.partition(key, count) == partition || *it == Partitioner::Crc32 && key.is_empty()
        };
        self.candidates.retain(explains);
        if !explains(&Partitioner::Murmur2) {
            self.mixed_candidates.retain(explains);
        }
        for partitioner in Partitioner::ALL.into_iter().filter(|it| !explains(it)) {
            let hash = partitioner.hash(key);
            self.grown_candidates.retain(|(it, earlier_count)| {
                *it != partitioner
                    || hash % earlier_count.unsigned_abs() == partition.unsigned_abs()
            });
        }

        let partitions = self.partitions.entry(fingerprint(key)).or_default();
        if partitions.is_empty() {
            *self.formats.entry(KeyFormat::of(key)).or_default() += 1;
        }
        partitions.insert(partition);
    }

    pub fn contains(&self, key: &[u8]) -> bool {
        self.partitions.contains_key(&fingerprint(key))
    }

    /// Whether the key is in the sample, and only in this partition.
    pub(crate) fn has_only_in(&self, key: &[u8], partition: i32) -> bool {
        self.partitions.get(&fingerprint(key)).is_some_and(|it| it.iter().eq([&partition]))
    }

    pub fn partition_count(&self) -> i32 {
        self.partition_count
    }

    pub fn distinct_keys(&self) -> usize {
        self.partitions.len()
    }

    /// Whether each sampled key is where `partitioner` puts it.
    pub fn agrees_with(&self, partitioner: Partitioner) -> bool {
        self.candidates.contains(&partitioner)
    }

    /// The partitioner of the topic's producers, if the sample leaves no doubt.
    pub fn partitioner(&self) -> Option<Partitioner> {
        let keys = u32::try_from(self.distinct_keys()).unwrap_or(u32::MAX);
        let odds = u64::from(self.partition_count.unsigned_abs()).saturating_pow(keys);

        match self.candidates[..] {
            [only] if odds >= MIN_ODDS => Some(only),
            [] => self.partitioner_if_grown(),
            _ => None,
        }
    }

    fn partitioner_if_grown(&self) -> Option<Partitioner> {
        let (first, _) = *self.grown_candidates.first()?;
        let is_only = self.grown_candidates.iter().all(|(it, _)| *it == first);

        // Every partitioner explains the first partition, which may once have been the only one.
        let keys = self.partitions.values().filter(|it| it.last() != Some(&0)).count();
        let may_be_shared = !self.mixed_candidates.is_empty();
        (is_only && !may_be_shared && keys >= MIN_KEYS_IF_GROWN).then_some(first)
    }

    /// Whether some keys are not where murmur2 puts them.
    pub fn has_other_partitioner(&self) -> bool {
        !self.agrees_with(Partitioner::Murmur2)
    }

    /// Whether the sample suggests a client with another partitioner than murmur2, so that a key
    /// can be in the partition of either. Added partitions do not count, because all producers
    /// then move the keys.
    pub fn may_have_keys_elsewhere(&self) -> bool {
        let has_grown = self.mixed_candidates.is_empty() && !self.grown_candidates.is_empty();
        self.has_other_partitioner() && !has_grown
    }

    /// Whether the keys have several partitioners or an unknown one, or are too few to tell.
    pub(crate) fn is_mixed(&self) -> bool {
        self.may_have_keys_elsewhere() && self.partitioner().is_none()
    }

    /// The partition to which the topic's producers would send a key, among `count`.
    pub(crate) fn partition_among(&self, key: &[u8], count: i32) -> i32 {
        if let Some(partitioner) = self.partitioner() {
            return partitioner.partition(key, count);
        }

        // If partitions may have been added, or are chosen by other means, a key's earlier
        // partition says nothing about its next one.
        let may_have_grown = self.grown_candidates.iter().any(|it| it.0 == Partitioner::Murmur2);
        let has_other_client = !may_have_grown && !self.mixed_candidates.is_empty();
        let known =
            self.partitions.get(&fingerprint(key)).filter(|_| count == self.partition_count);
        let known = known.filter(|it| it.len() == 1 && has_other_client);
        match known.and_then(BTreeSet::first) {
            Some(partition) => *partition,
            None => Partitioner::Murmur2.partition(key, count),
        }
    }

    /// The format of nearly all keys, if there is one.
    pub fn format(&self) -> Option<KeyFormat> {
        let is_common = |count: usize| count * 100 >= self.distinct_keys() * MIN_FORMAT_PERCENT;
        self.formats.iter().find(|(_, count)| is_common(**count)).map(|(format, _)| *format)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Partitioner::{Crc32, Murmur2};

    impl KeySample {
        fn partition_for(&self, key: &[u8]) -> i32 {
            self.partition_among(key, self.partition_count)
        }
    }

    fn keys(numbers: std::ops::Range<i64>) -> impl Iterator<Item = [u8; 8]> {
        numbers.map(i64::to_be_bytes)
    }

    #[test]
    fn enough_keys_identify_each_partitioner() {
        for partitioner in Partitioner::ALL {
            for count in [2, 3, 6, 50] {
                let mut sample = KeySample::new(count);
                keys(0..30).for_each(|key| sample.add(&key, partitioner.partition(&key, count)));

                assert_eq!(sample.partitioner(), Some(partitioner));
                assert_eq!(sample.format(), Some(KeyFormat::Int64));
                for key in keys(30..60) {
                    assert_eq!(sample.partition_for(&key), partitioner.partition(&key, count));
                }
            }
        }
    }

    #[test]
    fn a_single_key_decides_only_its_own_partition() {
        assert_eq!([Murmur2, Crc32].map(|it| it.partition(b"ann", 6)), [2, 3]);
        let mut sample = KeySample::new(6);
        sample.add(b"ann", 3);

        for key in keys(0..30) {
            assert_eq!(sample.partition_for(b"ann"), 3);
            assert_eq!(sample.partition_for(&key), Murmur2.partition(&key, 6));
            sample.add(&key, Murmur2.partition(&key, 6));
        }

        sample.add(b"ann", 2);
        assert_eq!(sample.partition_for(b"ann"), 2);
    }

    #[test]
    fn a_topic_that_has_grown_keeps_its_partitioner() {
        for partitioner in Partitioner::ALL {
            let mut sample = KeySample::new(6);
            for count in [3, 6] {
                keys(0..30).for_each(|key| sample.add(&key, partitioner.partition(&key, count)));
                assert!(
                    keys(0..60)
                        .all(|key| sample.partition_for(&key) == partitioner.partition(&key, 6))
                );
            }
        }

        // A single key often matches another partitioner by chance.
        for (key, earlier_count) in keys(0..100).zip((1..6).cycle()) {
            let mut sample = KeySample::new(6);
            sample.add(&key, Murmur2.partition(&key, earlier_count));
            assert_eq!(sample.partition_for(&key), Murmur2.partition(&key, 6));
        }
    }
}
