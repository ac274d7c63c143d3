//! The partitions in which a search has found keys.

use std::collections::BTreeMap;

use crate::Partitioner;
use crate::partitioner::{Fingerprint, fingerprint};

/// The last record of a key in one partition. A later variant is a better reason to stay there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum LastRecord {
    #[default]
    None,
    Tombstone,
    Value,
}

/// For each key, which of its candidate partitions have it. The candidates of a key are the
/// partitions that the known partitioners choose for it.
#[derive(Clone, Debug)]
pub struct KeyLocations {
    partition_count: i32,
    keys: BTreeMap<Fingerprint, [LastRecord; Partitioner::ALL.len()]>,
    keeps_all_keys: bool,
}

impl KeyLocations {
    /// For a writer that does not know its keys in advance.
    pub fn of_all_keys(partition_count: i32) -> Self {
        Self { partition_count, keys: BTreeMap::new(), keeps_all_keys: true }
    }

    /// Ignores the records of all other keys.
    pub fn of_keys(partition_count: i32, keys: &[Vec<u8>]) -> Self {
        let keys = keys.iter().map(|key| (fingerprint(key), Default::default())).collect();
        Self { partition_count, keys, keeps_all_keys: false }
    }

    pub fn key_count(&self) -> usize {
        self.keys.len()
    }

    pub fn candidates(&self, key: &[u8]) -> [i32; Partitioner::ALL.len()] {
        self.candidates_of(fingerprint(key))
    }

    fn candidates_of(&self, hashes: Fingerprint) -> [i32; Partitioner::ALL.len()] {
        hashes.map(|hash| (hash % self.partition_count.unsigned_abs()) as i32)
    }

    /// Adds the next record of a partition.
    pub fn add(&mut self, key: &[u8], partition: i32, has_value: bool) {
        let hashes = fingerprint(key);
        let Some(index) = self.candidates_of(hashes).iter().position(|it| *it == partition) else {
            return;
        };

        if self.keeps_all_keys || self.keys.contains_key(&hashes) {
            self.keys.entry(hashes).or_default()[index] =
                if has_value { LastRecord::Value } else { LastRecord::Tombstone };
        }
    }

    /// The partitions in which the key has a value, or else those in which it has a tombstone. A
    /// new value must follow the tombstone, or a reader could apply the tombstone last.
    pub(crate) fn find(&self, key: &[u8]) -> Found {
        let hashes = fingerprint(key);
        let records = self.keys.get(&hashes).copied().unwrap_or_default();
        let best = records.into_iter().max().filter(|best| *best != LastRecord::None);

        let candidates = self.candidates_of(hashes).into_iter().zip(records);
        let partitions = candidates.filter(|(_, record)| Some(*record) == best);
        Found {
            partitions: partitions.map(|(partition, _)| partition).collect(),
            has_value: best == Some(LastRecord::Value),
        }
    }
}

pub(crate) struct Found {
    pub partitions: Vec<i32>,
    pub has_value: bool,
}
