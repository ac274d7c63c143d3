//! The keys for which a query's joins with tables have recently found no row.

use std::collections::HashSet;
use std::hash::BuildHasher as _;

/// A full set starts again. The hashes of this many keys take about 1 MiB.
const MAX_KEYS: usize = 100_000;

#[derive(Default)]
pub(crate) struct MissedKeys(HashSet<u64>);

impl MissedKeys {
    pub(crate) fn insert(&mut self, table: &str, key: &[u8]) {
        if self.0.len() >= MAX_KEYS {
            self.0.clear();
        }
        self.0.insert(self.0.hasher().hash_one((table, key)));
    }

    pub(crate) fn remove(&mut self, table: &str, key: &[u8]) -> bool {
        !self.0.is_empty() && self.0.remove(&self.0.hasher().hash_one((table, key)))
    }
}
